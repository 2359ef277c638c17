"""A continuous ticket sale that records every failed request and never retries one."""

import contextlib
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import urlsplit

import httpx

from client import picture
from e2e.cluster import GatewayClient, Object, wait_until
from e2e.journey import prepare_purchase, publish_event
from e2e.measurements import Measurements

# These pauses leave a small machine enough CPU to start new pods.
READ_PAUSE_SECONDS = 0.05
PURCHASE_PAUSE_SECONDS = 1.0
TICKETS = 10_000


async def put_on_sale(
    public: GatewayClient, organizer: Object, buyer: Object
) -> tuple[Object, Object]:
    """Publish an event that one buyer can sell out. Return it and the checkout request body."""
    event_id = await publish_event(public, organizer, "Notte", picture())
    checkout = await prepare_purchase(public, organizer, buyer, event_id, quantity=TICKETS)
    response = await public(
        "PUT",
        f"/api/ticketing/events/{event_id}/buyer-limit",
        json={"buyerLimit": TICKETS},
        headers={"Authorization": f"Bearer {organizer['accessToken']}"},
    )
    assert response.status_code == 204, response.text
    event = (await public("GET", f"/api/events/{event_id}")).raise_for_status().json()
    return event, checkout


class Sale:
    """One thread buys tickets while another reads from every service.

    Args:
        main_host: A client for the main host.
        buyer: The account that sends all requests.
        event: The event on sale, as the events service returns it.
        checkout: The checkout request body for one ticket.
    """

    def __init__(
        self, main_host: httpx.Client, buyer: Object, event: Object, checkout: Object
    ) -> None:
        self._main_host = main_host
        self._buyer = buyer
        self._event = event
        self._checkout = checkout
        self._auth = {"Authorization": f"Bearer {buyer['accessToken']}"}
        self._stopping = threading.Event()
        self._durations: list[float] = []
        self.paid_order_ids: list[str] = []
        self.failures: list[str] = []

    def _pages(self) -> list[str]:
        event_id = self._event["eventId"]
        return [
            "/en/explore",
            "/api/events/search?query=notte",
            f"/api/events/{event_id}",
            f"/api/media{urlsplit(self._event['poster']).path}",
            f"/api/ticketing/events/{event_id}/ticket-types",
            f"/api/interactions/events/{event_id}/likes",
            f"/api/users/{self._buyer['id']}",
            f"/api/chat/users/{self._buyer['id']}/unread/count",
            "/api/notifications/unread-count",
        ]

    @contextlib.contextmanager
    def running(self, name: str, measurements: Measurements) -> Iterator[None]:
        """Send traffic for the duration of the block, then report the figures."""
        for path in self._pages():
            self._wait_for_page(path)
        started = time.monotonic()
        with ThreadPoolExecutor() as pool:
            workers = [pool.submit(self._repeat, action) for action in (self._browse, self._buy)]
            try:
                self.wait_for_purchases()
                yield
                self.wait_for_purchases()
            finally:
                self._stopping.set()
                for worker in workers:
                    worker.result()
                measurements.lines.append(
                    f"{name}: {len(self._durations)} requests in "
                    f"{time.monotonic() - started:.0f} s, {len(self.failures)} failed, "
                    f"slowest {max(self._durations):.1f} s, {len(self.paid_order_ids)} paid orders"
                )
                measurements.lines += [f"  failed: {failure}" for failure in self.failures[:10]]

    def _wait_for_page(self, path: str) -> None:
        """Wait until the new event and accounts have been replicated to a service."""
        wait_until(lambda: self._main_host.get(path, headers=self._auth).is_success, seconds=30)

    def wait_for_purchases(self) -> None:
        """Wait for three more purchases."""
        count = len(self.paid_order_ids) + 3
        wait_until(lambda: len(self.paid_order_ids) >= count, seconds=60)

    def _repeat(self, action: Callable[[], None]) -> None:
        while not self._stopping.is_set():
            action()

    def _browse(self) -> None:
        for path in self._pages():
            self._send("GET", path, 200, headers=self._auth)
            self._stopping.wait(READ_PAUSE_SECONDS)

    def _buy(self) -> None:
        path = "/api/ticketing/checkout-sessions"
        headers = self._auth | {"Idempotency-Key": str(uuid.uuid4())}
        response = self._send("POST", path, 201, json=self._checkout, headers=headers)
        if response is not None:
            page = urlsplit(response.json()["redirectUrl"])
            headers = {"Host": page.netloc}
            if self._send("POST", page.path, 303, data={"do": "pay"}, headers=headers) is not None:
                self.paid_order_ids.append(response.json()["orderId"])
                self._wait_for_confirmation(self.paid_order_ids[-1])
        self._stopping.wait(PURCHASE_PAUSE_SECONDS)

    def _wait_for_confirmation(self, order_id: str) -> None:
        """Poll the order like the confirmation page. A buyer may have only a few unpaid orders."""

        def is_completed() -> bool:
            path = f"/api/ticketing/orders/{order_id}"
            response = self._send("GET", path, 200, headers=self._auth)
            return response is not None and response.json()["status"]["value"] == "COMPLETED"

        # After an outage, the provider can wait another minute before it repeats the webhook.
        wait_until(is_completed, seconds=300)

    def _send(
        self, method: str, path: str, expected: int, *, headers: dict[str, str], **content: Any
    ) -> httpx.Response | None:
        """Send a request. Record a failure and return None on an unexpected result."""
        # A stopping gateway may close an idle connection just as it is reused (RFC 9112, 9.5).
        # Browsers then repeat the request. This client repeats nothing, so it reuses no connection.
        headers = headers | {"Connection": "close"}
        request = f"{time.strftime('%T')} {method} {path}"
        started = time.monotonic()
        try:
            response = self._main_host.request(method, path, headers=headers, **content)
        except httpx.HTTPError as error:
            self.failures.append(f"{request} {error!r}")
            return None
        finally:
            self._durations.append(time.monotonic() - started)
        if response.status_code != expected:
            self.failures.append(f"{request} {response.status_code} {response.text[:150]}")
            return None
        return response

    def _read(self, path: str) -> Object:
        # The pause keeps a series of reads below the gateway's rate limit.
        time.sleep(0.01)
        return dict(self._main_host.get(path, headers=self._auth).raise_for_status().json())

    def assert_no_data_lost(self) -> None:
        """Assert that every paid order has its ticket, and that the stock and the event match."""
        path = f"/api/ticketing/ticket-types/{self._checkout['items'][0]['ticketTypeId']}"
        count = len(self.paid_order_ids)
        wait_until(lambda: self._read(path)["soldQuantity"] >= count, seconds=90)
        assert self._read(path)["soldQuantity"] == count
        for order_id in self.paid_order_ids:
            order = self._read(f"/api/ticketing/orders/{order_id}")
            assert order["status"]["value"] == "COMPLETED", order
            assert [ticket["status"]["value"] for ticket in order["tickets"]] == ["ACTIVE"], order
        event = self._read(f"/api/events/{self._event['eventId']}")
        for field in ("title", "date", "status", "poster", "tags"):
            assert event[field] == self._event[field]
