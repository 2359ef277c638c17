"""Paid rushes over HTTP, against the payment simulator with the rate limit of test mode."""

import asyncio
import sys
import time
import uuid
from collections import Counter
from typing import Any
from unittest.mock import AsyncMock
from urllib.parse import urlsplit

import aiohttp
import pytest
from prometheus_client import REGISTRY

from client import Person, eventually
from in_process.backend import Backend
from services.ticketing.__main__ import statement
from services.ticketing.payments.application import sessions
from services.ticketing.payments.storage.session_queue import MongoSessionQueue
from ticketing.guest_checkout.buyer import Buyer, bearer

ASYNC = {"Prefer": "respond-async"}
QUEUE_ENTRY = "/checkout-sessions/queue-entry"
RUSH_SECONDS = 600


def queued_count() -> float:
    return REGISTRY.get_sample_value("eventonight_queued_checkouts_total") or 0


class Rush:
    """Buyers of one ticket each. They use aiohttp, because httpx is slow with many connections."""

    def __init__(self, backend: Backend, http: aiohttp.ClientSession, type_id: str) -> None:
        self._servers = backend.servers
        self._http = http
        self._purchase = Buyer(backend).purchase(type_id)
        self.statuses: Counter[int] = Counter()
        self.outcomes: Counter[str] = Counter()

    async def _send(self, method: str, path: str, **options: Any) -> Any:
        """Send a request, and repeat it only after a 429."""
        url = self._servers.url("ticketing") + path
        while True:
            async with self._http.request(method, url, **options) as response:
                body = await response.json()
            self.statuses[response.status] += 1
            if response.status != 429:
                assert response.status in {200, 201, 409}, body
                return body
            await asyncio.sleep(int(response.headers["Retry-After"]))

    async def buy(self, buyer: Person, *, is_old_client: bool) -> None:
        extra_headers = {} if is_old_client else {**ASYNC, "Idempotency-Key": uuid.uuid4().hex}
        checkout = await self._send(
            "POST",
            "/checkout-sessions",
            json={**self._purchase, "userId": buyer.id},
            headers={**buyer.auth, **extra_headers},
        )
        if "orderId" not in checkout:
            self.outcomes[checkout["code"]] += 1
            return
        self.outcomes["queue page" if "queuePosition" in checkout else "payment page"] += 1
        token = urlsplit(checkout["redirectUrl"]).fragment
        while position := checkout.get("queuePosition"):
            await asyncio.sleep(1 + position / 200)  # The poll interval of the queue's page.
            checkout = await self._send("GET", QUEUE_ENTRY, headers=bearer(token))
        page = f"{self._servers.url('payments')}/pay{urlsplit(checkout['redirectUrl']).path}"
        async with self._http.post(page, data={"do": "pay"}, allow_redirects=False) as paid:
            assert paid.status == 303

    async def use_up_rate_limit(self, until_queued: float) -> None:
        """Compete for the rate limit until a checkout is queued, even on a slow machine."""
        headers = bearer(self._servers.setup.paths.secret("payments")["secretKey"])
        url = f"{self._servers.url('payments')}/v1/checkout/sessions/cs_none"

        async def read() -> None:
            async with self._http.get(url, headers=headers) as response:
                await response.read()

        while queued_count() < until_queued:
            await asyncio.gather(*(read() for _ in range(25)))


@pytest.mark.parametrize(
    ("buyer_count", "tickets"), [(60, 30), pytest.param(1_000, 500, marks=pytest.mark.long)]
)
async def test_paid_rush_at_the_rate_limit_sells_every_ticket_without_a_server_error(
    backend: Backend, buyer_count: int, tickets: int
) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club)
    type_id = await backend.sell(club, event_id, quantity=tickets)
    buyers = [backend.unregistered_member() for _ in range(buyer_count)]
    queued_before = queued_count()
    started = time.monotonic()
    async with (
        asyncio.timeout(RUSH_SECONDS),
        aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0, force_close=True)) as http,
        asyncio.TaskGroup() as tasks,
    ):
        rush = Rush(backend, http, type_id)
        tasks.create_task(rush.use_up_rate_limit(until_queued=queued_before + 1))
        for number, buyer in enumerate(buyers):
            tasks.create_task(rush.buy(buyer, is_old_client=number % 2 == 0))

    async def are_all_confirmed() -> bool:
        pending = {"eventId": event_id, "status": "PENDING"}
        return await backend.databases["ticketing"]["orders"].find_one(pending) is None

    await eventually(are_all_confirmed, seconds=120)
    # Otherwise, the next test would have to wait for these messages.
    await backend.drain(seconds=300)
    report = await statement(backend.servers.environment("ticketing")["MONGO_URL"], event_id)
    sys.stdout.write(
        f"{buyer_count} buyers, {report.types[0].sold} sold in {time.monotonic() - started:.0f} s, "
        f"{queued_count() - queued_before:.0f} queued\n"
        f"statuses: {dict(rush.statuses)}\noutcomes: {dict(rush.outcomes)}\n"
    )
    assert (report.problems, report.types[0].sold) == ([], tickets)
    assert report.received == tickets * 1_500
    assert rush.outcomes["in-carts"] + rush.outcomes["sold-out"] == buyer_count - tickets
    assert max(rush.statuses) < 500


@pytest.fixture
async def type_id(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> str:
    """A ticket type whose buyers all join the queue."""
    club = await backend.register("organization")
    type_id = await backend.sell(club, await backend.create_event(club))
    monkeypatch.setattr(MongoSessionQueue, "is_active", AsyncMock(return_value=True))
    return type_id


async def payment_page_of(backend: Backend, checkout: dict[str, Any]) -> str:
    """Follow a queue link like the web app, and return the payment page's HTML."""
    link = urlsplit(checkout["redirectUrl"])
    assert link.path.endswith("/queue")
    assert checkout["queuePosition"] == 1

    async def payment_url() -> str | None:
        entry = (await backend.ticketing("GET", QUEUE_ENTRY, headers=bearer(link.fragment))).json()
        return None if "queuePosition" in entry else entry["redirectUrl"]

    return (await backend.payment_page("GET", await eventually(payment_url, every=0.05))).text


async def test_queued_guest_buyer_gets_a_link_that_leads_to_the_payment_page(
    backend: Backend, type_id: str
) -> None:
    guest = Buyer(backend)
    options = {"json": guest.purchase(type_id), "headers": await guest.auth() | ASYNC}
    response = await backend.ticketing("POST", "/checkout-sessions", **options)
    assert "value=pay" in await payment_page_of(backend, response.json())
    headers = bearer(response.json()["orderToken"])
    assert (await backend.ticketing("GET", QUEUE_ENTRY, headers=headers)).status_code == 404


async def test_old_client_gets_the_payment_page_or_a_queue_link_if_the_wait_is_long(
    backend: Backend, type_id: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sessions, "POLL_SECONDS", 0.02)
    buyer = await backend.register()
    assert (await backend.buy(buyer, type_id))["status"]["value"] == "COMPLETED"
    monkeypatch.setattr(sessions, "WAIT_SECONDS", 0)
    response = await backend.checkout(buyer, type_id)
    assert response.status_code == 201
    assert "value=pay" in await payment_page_of(backend, response.json())
