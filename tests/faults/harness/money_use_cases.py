"""The use cases that move money, for the crash point tests.

Background jobs do most of their writes. An attempt therefore waits a moment for those jobs, and the
findings wait until the claims of a crashed process have expired.
"""

import asyncio
import uuid
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import Any
from urllib.parse import urlsplit

import httpx

from client import Person, eventually, seller_details
from faults.harness.load_clients import LoadClients
from faults.harness.use_cases import Run, SetUp
from services.kit.runtime import poller
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Document

CONNECT = {
    "PAYOUT_MODE": "connect",
    "SETTLEMENT_CURRENCIES": "USD",
    # The sellers are new and have no second factor, which would hold their payouts.
    "PAYOUT_OBJECTION_HOURS": "0",
    "PAYOUT_REQUIRE_SECOND_FACTOR": "false",
}
JOB_SECONDS = 3.0
RATE_LIMIT_ATTEMPTS = 20
RATE_LIMIT_SECONDS = 0.5
CLAIM_EXPIRY_SECONDS = 150.0
# In minor units. The stack's platform fee is 2.5 % plus 0.37.
PRICE = 2_000
FEE = 87

Check = Callable[[], Awaitable[list[str]]]


@dataclass
class Sale:
    """An order for one ticket of a new organization's only event."""

    clients: LoadClients
    organizer: Person
    event_id: str = ""
    order_id: str = ""
    payment_url: str = ""

    async def send(self, method: str, path: str, body: object = None) -> Any:
        """Send a request to ticketing once. Return its result, or the response if it failed."""
        headers = {
            **self.organizer.auth,
            "Idempotency-Key": uuid.uuid5(uuid.NAMESPACE_URL, path).hex,
        }
        response = await self.clients.request("ticketing", method, path, json=body, headers=headers)
        if not response.is_success:
            return response
        return response.json() if response.content else True

    async def call(self, method: str, path: str, body: object = None) -> Any:
        return await self.clients.retry(lambda: self.send(method, path, body))

    async def provider(self, method: str, path: str, **options: Any) -> httpx.Response:
        """Send a request to the payment simulator, and wait if it exceeds the rate limit."""
        paths = self.clients.stack.setup.paths
        headers = {"Authorization": f"Bearer {paths.secret('payments')['secretKey']}"}
        url = f"http://127.0.0.1:{paths.ports['payments']}{path}"
        for _ in range(RATE_LIMIT_ATTEMPTS):
            response = await self.clients.http.request(method, url, headers=headers, **options)
            if response.status_code != httpx.codes.TOO_MANY_REQUESTS:
                break
            await asyncio.sleep(RATE_LIMIT_SECONDS)
        return response

    async def submit_page(self, url: str, choice: str) -> None:
        path = f"/pay{urlsplit(url).path}"
        await self.provider("GET", path)
        await self.provider("POST", path, data={"do": choice})

    async def check_out(self) -> None:
        """Publish an event that refunds half of the price, and reserve a ticket."""
        self.event_id = await self.clients.publish(self.organizer)
        terms = {"type": "STANDARD", "price": PRICE / 100, "quantity": 1}
        ticket_type = await self.call("POST", f"/events/{self.event_id}/ticket-types", terms)
        policy = {"tiers": [{"hoursBefore": 0, "percent": 50}]}
        await self.call("PUT", f"/events/{self.event_id}/refund-policy", policy)
        purchase = {
            "userId": self.organizer.id,
            "items": [{"ticketTypeId": ticket_type["id"], "attendeeName": "Ada"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/y",
        }
        checkout = await self.call("POST", "/checkout-sessions", purchase)
        self.order_id = checkout["orderId"]
        self.payment_url = checkout["redirectUrl"]

    async def pay(self) -> None:
        await self.submit_page(self.payment_url, "pay")

    async def buy(self) -> None:
        await self.check_out()
        await self.pay()
        assert await findings_after(self.book_findings, CLAIM_EXPIRY_SECONDS) == []

    async def end_event(self) -> bool:
        """Make the payout due. This writes to MongoDB, because the API rejects past dates."""
        database = self.clients.stack.database("ticketing")
        start = (utc_now() - timedelta(days=10)).replace(tzinfo=None).isoformat()
        await database["events"].update_one({"_id": self.event_id}, {"$set": {"date": start}})
        query = {"_id": self.event_id, "isDue": None}
        await database["settlements"].update_one(query, {"$set": {"dueAt": utc_now()}})
        return True

    async def row(self, collection: str, row_id: str) -> Document:
        rows = self.clients.stack.database("ticketing")[collection]
        return await rows.find_one({"_id": row_id}) or {}

    async def book_findings(self) -> list[str]:
        """Compare the order, its settlement and its receipts with the provider's refunds."""
        order = await self.row("orders", self.order_id)
        if "booking" not in order or "bookAt" in order or "dueAt" in order:
            return [f"{self.order_id} is waiting for a background job"]
        query = {"payment_intent": order["payment"]["id"]}
        refunds = (await self.provider("GET", "/v1/refunds", params=query)).json()["data"]
        amounts = [refund["amount"] for refund in refunds]
        totals = (await self.row("settlements", self.event_id))["totals"]
        receipts = self.clients.stack.database("ticketing")["receipts"]
        numbers = sorted(await receipts.distinct("number", {"orderId": self.order_id}))
        if (
            amounts in ([], [PRICE // 2])
            and (totals["received"], totals["refunded"]) == (PRICE, sum(amounts))
            and numbers == ["000001", "000002"][: 1 + len(amounts)]
        ):
            return []
        return [f"{self.order_id}: refunds {amounts}, receipts {numbers}, settlement {totals}"]


async def new_sale(clients: LoadClients) -> Sale:
    return Sale(clients, await clients.register("organization"))


async def findings_after(check: Check, seconds: float) -> list[str]:
    """Return a check's findings as soon as there are none, or after a time."""

    async def passes() -> bool:
        return not await check()

    with suppress(AssertionError):
        await eventually(passes, seconds=seconds)
    return await check()


def run_with_jobs(
    send: Callable[[], Awaitable[Any]],
    clients: LoadClients,
    check: Check,
    *,
    seconds: float = JOB_SECONDS,
) -> Run:
    """Return a run whose attempt waits up to `seconds` for the check to have no findings."""

    async def attempt() -> None:
        with suppress(httpx.HTTPError):
            await send()
        await findings_after(check, seconds)

    async def retry() -> None:
        await clients.retry(send)

    return Run(attempt, retry, lambda: findings_after(check, CLAIM_EXPIRY_SECONDS))


def booking_a_payment(clients: LoadClients) -> SetUp:
    """Prepare a payment, which opens a settlement and gets the seller's first receipt."""

    async def set_up() -> Run:
        sale = await new_sale(clients)
        await sale.check_out()

        async def send() -> bool:
            await sale.pay()
            return True

        return run_with_jobs(send, clients, sale.book_findings)

    return set_up


def refunding_half(clients: LoadClients, *, as_return: bool) -> SetUp:
    """Prepare the buyer's return of a ticket, or else the organizer's refund of an amount."""

    async def set_up() -> Run:
        sale = await new_sale(clients)
        await sale.buy()
        path = f"/orders/{sale.order_id}"
        half = PRICE / 200
        ticket_ids = (await sale.call("GET", path))["ticketIds"]

        async def send() -> Any:
            if not as_return:
                return await sale.send("POST", f"{path}/refund", {"amount": half})
            body = {"ticketIds": ticket_ids, "expectedAmount": half}
            result = await sale.send("POST", f"{path}/return", body)
            is_repeated = isinstance(result, httpx.Response) and result.status_code == 409
            return is_repeated or result

        return run_with_jobs(send, clients, sale.book_findings)

    return set_up


async def _start_onboarding(sale: Sale) -> Any:
    path = f"/organizations/{sale.organizer.id}/seller"
    # Sellers with the same legal name are linked, so one's debt would hold the others' payouts.
    details = {**seller_details(sale.organizer), "legalName": f"{sale.organizer.username} Srl"}
    result = await sale.send("PUT", path, details)
    if isinstance(result, httpx.Response):
        return result
    return await sale.send("POST", f"{path}/onboarding", {"returnUrl": "http://localhost/x"})


async def onboard(sale: Sale) -> None:
    link = await sale.clients.retry(lambda: _start_onboarding(sale))
    await sale.submit_page(link["url"], "complete")


def onboarding(clients: LoadClients) -> SetUp:
    """Prepare an onboarding, which the organization must be able to resume. Needs `CONNECT`."""

    async def set_up() -> Run:
        sale = await new_sale(clients)

        async def attempt() -> None:
            with suppress(httpx.HTTPError):
                await _start_onboarding(sale)

        async def retry() -> None:
            await clients.retry(lambda: _start_onboarding(sale))

        async def findings() -> list[str]:
            await clients.sign_in(sale.organizer)
            await onboard(sale)
            seller = await sale.call("GET", f"/organizations/{sale.organizer.id}/seller")
            state = seller["accountState"]
            return [] if state == "active" else [f"the account is {state} after onboarding"]

        return Run(attempt, retry, findings)

    return set_up


def paying_out(clients: LoadClients) -> SetUp:
    """Prepare a settlement that becomes due. Needs `CONNECT`."""

    async def set_up() -> Run:
        sale = await new_sale(clients)
        await onboard(sale)
        await sale.buy()

        async def findings() -> list[str]:
            query = {"transfer_group": sale.event_id}
            transfers = (await sale.provider("GET", "/v1/transfers", params=query)).json()["data"]
            amounts = [transfer["amount"] for transfer in transfers]
            state = (await sale.row("settlements", sale.event_id))["state"]
            # A payout that was recorded but never sent is looked up for an hour.
            is_consistent = (state, amounts) in (("sent", [PRICE - FEE]), ("unknown", []))
            return [] if is_consistent else [f"{sale.event_id} is {state}, transfers: {amounts}"]

        # The job finds work that is written directly to MongoDB at its next poll.
        return run_with_jobs(
            sale.end_event, clients, findings, seconds=poller.MAX_SECONDS + JOB_SECONDS
        )

    return set_up
