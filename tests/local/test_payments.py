"""The simulated provider where things go wrong around it."""

import asyncio
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import httpx
import pytest

from local.payments import server
from local.payments.sessions import Sessions
from local.payments.store import MAX_TRIES, Store
from local.ports import free_ports


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with closing(Store(tmp_path / "payments.db")) as opened:
        yield opened


def client(store: Store) -> httpx.AsyncClient:
    app: Any = server.build(server.Provider(store, Sessions(store, ""), "key"))
    login = {"authorization": "Bearer key"}
    return httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://x", headers=login)


async def test_the_open_page_reads_no_long_form_and_fails_on_no_odd_one(store: Store) -> None:
    async with client(store) as caller:
        for body, status in ((b"a[" * 5_000 + b"=1", 413), (b"=x", 404), (b"do=\xff", 404)):
            assert (await caller.post("/pay/any", content=body)).status_code == status


@pytest.mark.parametrize(("payment", "status"), [(f"pi_{'a' * 32}", 200), ("pi_3OfStripe", 404)])
async def test_a_payment_of_an_earlier_pod_is_refunded_and_a_real_one_is_not(
    store: Store, payment: str, status: int
) -> None:
    asked = {"payment_intent": payment}
    async with client(store) as caller:
        assert (await caller.get("/v1/charges", params=asked)).status_code == status
        assert (await caller.post("/v1/refunds", data=asked)).status_code == status


def test_news_that_nobody_takes_is_given_up(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("local.payments.store.MAX_PAUSE_SECONDS", -1)
    with store.transaction():
        store.tell("charge.refunded", {})
        assert sum(len(store.due(1)) for _ in range(MAX_TRIES + 5)) == MAX_TRIES


async def test_it_ends_when_it_can_send_no_more_webhooks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Store, "due", Mock(side_effect=sqlite3.OperationalError("disk is full")))
    port = free_ports()["payments"]
    keys = ("sk_test_1", "whsec_1")
    serving = server.serve(tmp_path, bind="127.0.0.1", port=port, address="", shop="", keys=keys)
    with pytest.raises(sqlite3.OperationalError):
        await asyncio.wait_for(serving, 30)
