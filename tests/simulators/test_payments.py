"""Error handling of the payment simulator."""

import asyncio
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import httpx
import pytest

from local.ports import free_ports
from simulators.payments import server
from simulators.payments.sessions import Sessions
from simulators.payments.store import MAX_TRIES, Store


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with closing(Store(tmp_path / "payments.db")) as opened:
        yield opened


def client(store: Store) -> httpx.AsyncClient:
    app: Any = server.build(server.Provider(store, Sessions(store, ""), "key"))
    login = {"authorization": "Bearer key"}
    return httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://x", headers=login)


async def test_checkout_page_rejects_oversized_and_malformed_forms(store: Store) -> None:
    async with client(store) as caller:
        for body, status in ((b"a[" * 5_000 + b"=1", 413), (b"=x", 404), (b"do=\xff", 404)):
            assert (await caller.post("/pay/any", content=body)).status_code == status


@pytest.mark.parametrize(("payment", "status"), [(f"pi_{'a' * 32}", 200), ("pi_3OfStripe", 404)])
async def test_refund_of_unknown_payment_succeeds_only_for_simulated_ids(
    store: Store, payment: str, status: int
) -> None:
    params = {"payment_intent": payment}
    async with client(store) as caller:
        assert (await caller.get("/v1/charges", params=params)).status_code == status
        assert (await caller.post("/v1/refunds", data=params)).status_code == status


def test_new_webhook_event_wakes_sender(store: Store) -> None:
    store.enqueue_event("charge.refunded", {})
    assert store.enqueued.is_set()


def test_webhook_event_is_dropped_after_max_attempts(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("simulators.payments.store.MAX_PAUSE_SECONDS", -1)
    with store.transaction():
        store.enqueue_event("charge.refunded", {})
        assert sum(len(store.due(1)) for _ in range(MAX_TRIES + 5)) == MAX_TRIES


async def test_simulator_exits_when_webhook_delivery_crashes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Store, "due", Mock(side_effect=sqlite3.OperationalError("disk is full")))
    port = free_ports()["payments"]
    keys = ("sk_test_1", "whsec_1")
    serving = server.serve(
        tmp_path, bind="127.0.0.1", port=port, public_url="", webhook_url="", keys=keys
    )
    with pytest.raises(sqlite3.OperationalError):
        await asyncio.wait_for(serving, 30)
