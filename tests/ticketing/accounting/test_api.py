"""Onboarding, fees, receipts, returns and statements through the HTTP API and the simulator."""

import asyncio
import csv
import io
import json
import os
import sys
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import Any

import httpx
import pypdfium2
import pytest

from client import Person, eventually, local_date
from in_process.backend import Backend, running
from servers import Servers
from services.kit.runtime.clock import utc_now

SETTINGS = {
    "PAYOUT_MODE": "connect",
    "PLATFORM_FEE_PERCENT": "2.5",
    "PLATFORM_FEE_FIXED": "EUR=0.37",
    "SETTLEMENT_CURRENCIES": "EUR,GBP",
}
DETAILS = {
    "legalName": "Notte Srl",
    "address": "Via Roma 1, Cesena",
    "country": "IT",
    "email": "office@example.org",
    "vatNumber": "IT12345670017",
}
TERMS: dict[str, Any] = {
    "type": "STANDARD",
    "price": 34,
    "quantity": 100,
    "vatRate": 7,
    "passesFee": True,
}


@pytest.fixture(scope="module")
async def connect(servers: Servers) -> AsyncIterator[Backend]:
    """The services with Connect payouts and a fee of 2.5 % plus 0.37 EUR."""
    names = ("users", "events", "media", "ticketing")
    async with running(servers, names, settings=SETTINGS) as backend:
        yield backend


@dataclass
class Shop:
    """An organization with one event, and a member who buys its tickets."""

    backend: Backend
    club: Person
    buyer: Person
    event_id: str

    @classmethod
    async def open(cls, backend: Backend, **fields: Any) -> "Shop":
        club = await backend.register("organization")
        event_id = await backend.create_event(club, **fields)
        buyer = await backend.register()
        await backend.drain()
        return cls(backend, club, buyer, event_id)

    async def call(self, route: str, caller: Person, key: str = "", **body: Any) -> httpx.Response:
        method, path = route.format(club=self.club.id, event=self.event_id).split()
        headers = caller.auth | ({"Idempotency-Key": key} if key else {})
        return await self.backend.ticketing(method, path, json=body or None, headers=headers)

    async def json(self, route: str, caller: Person, **body: Any) -> Any:
        response = await self.call(route, caller, **body)
        assert response.is_success, response.text
        return response.json() if response.content else None

    async def onboard(self, choice: str) -> str:
        """Press a button on the provider's onboarding page, and return the account's state."""
        await self.json("PUT /organizations/{club}/seller", self.club, **DETAILS)
        route = "POST /organizations/{club}/seller/onboarding"
        link = await self.json(route, self.club, returnUrl="http://localhost/payouts")
        await self.backend.submit_payment(link["url"], choice)
        return str((await self.json("GET /organizations/{club}/seller", self.club))["accountState"])

    async def sell(self) -> str:
        await self.onboard("complete")
        return await self.backend.sell(self.club, self.event_id, **TERMS)

    async def order_with(self, order_id: str, receipts: int) -> Any:
        """Wait until an order has this many documents and no unfinished refund."""

        async def order() -> Any:
            view = await self.json(f"GET /orders/{order_id}", self.buyer)
            is_refunded = all(refund.get("id") for refund in view["refunds"])
            return view if len(view["receipts"]) == receipts and is_refunded else None

        return await eventually(order)

    async def buy(self, type_id: str, count: int) -> Any:
        return await self.order_with((await self.backend.buy(self.buyer, type_id, count))["id"], 1)

    async def text(self, route: str, caller: Person) -> str:
        response = await self.call(route, caller)
        assert response.status_code == 200, response.text
        (page,) = pypdfium2.PdfDocument(response.content)
        return str(page.get_textpage().get_text_range())

    async def finish(self, state: str) -> Any:
        """Move the event four days into the past, and wait for its settlement's state."""
        database = self.backend.databases["ticketing"]
        past = utc_now() - timedelta(days=4)
        end = past.replace(tzinfo=None).isoformat()
        query = {"_id": self.event_id}
        await database["events"].update_one(query, {"$set": {"date": end, "endDate": end}})
        await self.backend.dependency("ticketing", "events").settlements.wake(self.event_id)

        async def settlement() -> Any:
            view = await self.json("GET /events/{event}/settlement", self.club)
            return view if view["state"] == state else None

        return await eventually(settlement)

    async def command(self, *arguments: str) -> tuple[int | None, str]:
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "services", *arguments),
            env={**os.environ, **self.backend.servers.environment("ticketing")},
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )
        output, _ = await asyncio.wait_for(process.communicate(), 60)
        return process.returncode, output.decode()


@pytest.fixture
async def shop(connect: Backend) -> Shop:
    return await Shop.open(connect)


async def test_paid_tickets_need_an_account_that_the_provider_reports_as_active(shop: Shop) -> None:
    create = "POST /events/{event}/ticket-types"
    sellers = shop.backend.databases["ticketing"]["sellers"]
    free = await shop.json(create, shop.club, type="LIST", price=0, quantity=5)

    assert await shop.onboard("back") == "onboarding"
    abandoned = await sellers.find_one({"userId": shop.club.id}) or {}
    created = await shop.call(create, shop.club, **TERMS)
    priced = await shop.call(f"PUT /ticket-types/{free['id']}", shop.club, price=5, quantity=5)
    for response in (created, priced):
        assert (response.status_code, response.json()["code"]) == (409, "payout-account-required")

    assert await shop.onboard("complete") == "active"
    assert await sellers.count_documents({"accountId": abandoned["accountId"]}) == 1
    paid = await shop.json(create, shop.club, **TERMS)
    assert await shop.onboard("restrict") == "restricted"
    await shop.json(f"PUT /ticket-types/{paid['id']}", shop.club, price=34, quantity=1)


async def test_currency_must_be_one_that_the_installation_settles_in(shop: Shop) -> None:
    create = "POST /events/{event}/ticket-types"
    terms: dict[str, Any] = {"type": "LIST", "price": 0, "quantity": 5}

    rejected = await shop.call(create, shop.club, currency="USD", **terms)

    assert (rejected.status_code, "EUR, GBP" in rejected.text) == (400, True)
    assert (await shop.json(create, shop.club, **terms))["currency"] == "EUR"


async def test_listed_price_includes_the_fee_and_survives_a_legacy_update(shop: Shop) -> None:
    type_id = await shop.sell()
    listed = await shop.json(f"GET /ticket-types/{type_id}", shop.buyer)

    route = f"PUT /ticket-types/{type_id}"
    saved = await shop.json(route, shop.club, price=listed["price"], quantity=50)

    assert (listed["price"], listed["basePrice"], listed["fee"]) == (35.22, 34, 1.22)
    assert saved["price"] == 35.22
    stored = await shop.backend.databases["ticketing"]["ticket_types"].find_one({"_id": type_id})
    assert (stored or {})["currentPrice"] == 3_522


async def test_quote_order_receipt_and_statement_show_the_same_net_and_vat(shop: Shop) -> None:
    type_id = await shop.sell()

    quote = await shop.json(f"GET /events/{{event}}/quote?tickets={type_id}:2", shop.buyer)
    order = await shop.buy(type_id, 2)

    for view in (quote, order):
        amounts = [view[name]["amount"] for name in ("total", "bookingFee", "net")]
        assert (*amounts, view["taxes"][0]["vat"]["amount"]) == (70.07, 2.07, 65.49, 4.58)
    settlement = await shop.json("GET /events/{event}/settlement", shop.club)
    assert (settlement["net"], settlement["vat"], settlement["owed"]) == (65.49, 4.58, 68)
    receipt = await shop.text(f"GET /receipts/{order['receipts'][0]['id']}/pdf", shop.buyer)
    statement = await shop.text("GET /events/{event}/settlement/pdf", shop.club)
    for text in (receipt, statement):
        assert all(part in text for part in ("70.07", "2.07", "65.49", "4.58", "Notte Srl"))


async def test_receipt_is_private_and_does_not_change_with_the_seller(shop: Shop) -> None:
    type_id = await shop.sell()
    route = f"GET /receipts/{(await shop.buy(type_id, 1))['receipts'][0]['id']}/pdf"

    renamed = {**DETAILS, "legalName": "Giorno Srl"}
    await shop.json("PUT /organizations/{club}/seller", shop.club, **renamed)

    first = await shop.call(route, shop.buyer)
    assert "Notte Srl" in await shop.text(route, shop.buyer)
    assert (await shop.call(route, shop.club)).content == first.content
    assert (await shop.call(route, await shop.backend.register())).status_code == 403
    assert (await shop.call("GET /events/{event}/settlement", shop.buyer)).status_code == 403


async def test_concurrent_sales_get_receipt_numbers_without_gaps(shop: Shop) -> None:
    type_id = await shop.sell()

    orders = await asyncio.gather(*(shop.buy(type_id, 1) for _ in range(6)))

    numbers = sorted(order["receipts"][0]["number"] for order in orders)
    assert numbers == [f"00000{number}" for number in range(1, 7)]


async def test_sale_return_and_payout_give_a_statement_that_adds_up(shop: Shop) -> None:
    type_id = await shop.sell()
    tiers = [{"hoursBefore": 24, "percent": 50}]
    await shop.json("PUT /events/{event}/refund-policy", shop.club, tiers=tiers)
    order = await shop.buy(type_id, 2)
    await shop.json("PUT /events/{event}/refund-policy", shop.club, tiers=[])
    ticket_ids = order["ticketIds"][:1]
    path = f"/orders/{order['id']}/return"

    quote = await shop.json(f"GET {path}-quote?ticketIds={ticket_ids[0]}", shop.buyer)
    assert quote["amount"]["amount"] == 17.52
    stale = await shop.call(f"POST {path}", shop.buyer, ticketIds=ticket_ids, expectedAmount=35.04)
    assert stale.json()["code"] == "amount-changed"
    body: dict[str, Any] = {"ticketIds": ticket_ids, "expectedAmount": 17.52}
    assert (await shop.call(f"POST {path}", shop.club, **body)).status_code == 403
    twice = await asyncio.gather(*(shop.call(f"POST {path}", shop.buyer, **body) for _ in range(2)))
    assert sorted(response.status_code for response in twice) == [200, 409]

    order = await shop.order_with(order["id"], 2)
    assert [(item["state"], item["amount"]["amount"]) for item in order["refunds"]] == [
        ("succeeded", 17.52)
    ]
    assert "17.52" in await shop.text(f"GET /receipts/{order['receipts'][1]['id']}/pdf", shop.buyer)
    sales = await shop.json("GET /events/{event}/sales", shop.club)
    assert (sales["sold"], sales["revenue"]["amount"]) == (1, 52.55)
    assert [(day["sold"], day["revenue"]["amount"]) for day in sales["days"]] == [(1, 52.55)]
    settlement = await shop.finish("sent")
    assert (settlement["revenue"], settlement["fee"], settlement["owed"]) == (52.55, 1.55, 0)
    assert [payout["amount"] for payout in settlement["payouts"]] == [51]
    export = await shop.call("GET /events/{event}/settlement/csv", shop.club)
    rows = list(csv.DictReader(io.StringIO(export.content.decode("utf-8-sig"))))
    assert [(row["kind"], Decimal(row["owed"])) for row in rows] == [
        ("order", Decimal(51)),
        ("payout", Decimal(-51)),
    ]
    (balance,) = (await shop.json("GET /organizations/{club}/balance", shop.club))["items"]
    assert (balance["paid"], balance["due"], balance["accruing"]) == (51, 0, 0)


@pytest.mark.smoke
async def test_amount_is_refunded_once_per_idempotency_key(shop: Shop) -> None:
    order = await shop.buy(await shop.sell(), 1)
    route = f"POST /orders/{order['id']}/refund"

    repeats = await asyncio.gather(*(shop.call(route, shop.club, "a", amount=5) for _ in range(3)))

    assert [response.status_code for response in repeats] == [200] * 3
    order = await shop.order_with(order["id"], 2)
    assert (order["refunded"]["amount"], order["refundable"]["amount"]) == (5, 30.22)
    assert order["tickets"][0]["status"]["value"] == "ACTIVE"
    rejected = [
        await shop.call(route, shop.club, amount=5),
        await shop.call(route, shop.club, "a", amount=6),
        await shop.call(route, shop.club, "b", amount=30.23),
        await shop.call(route, shop.buyer, "c", amount=1),
    ]
    assert [response.status_code for response in rejected] == [400, 422, 400, 403]


async def test_moving_the_event_lets_earlier_buyers_withdraw_in_full(shop: Shop) -> None:
    type_id = await shop.sell()
    earlier = f"GET /orders/{(await shop.buy(type_id, 1))['id']}/return-quote"
    assert (await shop.call(earlier, shop.buyer)).json()["code"] == "not-refundable"

    event = (await shop.backend.events("GET", f"/{shop.event_id}")).json()
    fields = {name: event[name] for name in ("title", "tags", "location", "status")}
    moved = fields | {"date": local_date(days=40)}
    saved = await shop.backend.events(
        "PUT", f"/{shop.event_id}", json=moved, headers=shop.club.auth
    )
    assert saved.is_success, saved.text
    await shop.backend.drain()

    quote = await shop.json(earlier, shop.buyer)
    assert (quote["amount"]["amount"], quote["reason"]) == (35.22, "moved")
    later = await shop.buy(type_id, 1)
    assert (
        await shop.call(f"GET /orders/{later['id']}/return-quote", shop.buyer)
    ).status_code == 409


async def test_organizer_opens_the_dashboard_and_sees_a_failed_bank_payout(
    connect: Backend,
) -> None:
    shop = await Shop.open(connect)
    link = "POST /organizations/{club}/seller/dashboard-link"
    await shop.onboard("back")
    assert (await shop.call(link, shop.club)).json()["code"] == "payout-account-required"
    await shop.buy(await shop.sell(), 1)
    await shop.finish("sent")
    assert (await shop.call(link, shop.buyer)).status_code == 403

    url = (await shop.json(link, shop.club))["url"]
    assert "Notte Srl" in (await connect.payment_page("GET", url)).text
    await connect.submit_payment(url, "fail")
    seller = "GET /organizations/{club}/seller"
    [payout] = (await shop.json(seller, shop.club))["failedBankPayouts"]
    assert payout["amount"] == {"amount": 34, "currency": "EUR"}
    await connect.submit_payment(url, "update")
    await connect.submit_payment(url, "pay-out")
    assert "failedBankPayouts" not in await shop.json(seller, shop.club)


async def test_manual_payout_is_listed_and_recorded_by_command(backend: Backend) -> None:
    shop = await Shop.open(backend)
    await shop.buy(await backend.sell(shop.club, shop.event_id), 1)
    record = ("payouts", "record", shop.event_id, "--amount", "15", "--reference", "SEPA 1")
    assert await shop.command(*record) == (2, "the settlement is accruing, not due\n")
    await shop.finish("due")

    _, listed = await shop.command("payouts", "list")
    _, recorded = await shop.command(*record)

    (line,) = [json.loads(line) for line in listed.splitlines() if shop.event_id in line]
    assert (line["owed"], json.loads(recorded)["state"]) == (15, "sent")
    assert await shop.command("reconciliation", "accept", "x") == (2, "x has no mismatch\n")
