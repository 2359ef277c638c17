"""The HTTP API of promo codes, hidden ticket types and quantity phases."""

import asyncio
import csv
import io
from typing import Any

import httpx
import pytest

from client import eventually, random_ip_header
from in_process.backend import Backend
from services.ticketing.promo_codes.application import lookup
from ticketing.order_management.test_api import Sale


class Promotion(Sale):
    """An event with 100 tickets at 15 USD."""

    async def call(self, method: str, path: str = "", key: str = "", **body: Any) -> httpx.Response:
        headers = {**self.club.auth, **({"Idempotency-Key": key} if key else {})}
        url = f"/events/{self.event_id}/promo-codes{path}"
        return await self.backend.ticketing(method, url, json=body or None, headers=headers)

    async def add(self, code: str, **rules: Any) -> Any:
        response = await self.call("POST", code=code, **rules)
        assert response.status_code == 201, response.text
        return response.json()

    async def visit(
        self, path: str, headers: dict[str, str] | None = None, **params: str
    ) -> httpx.Response:
        url = f"/events/{self.event_id}/{path}"
        headers = headers or random_ip_header()
        return await self.backend.ticketing("GET", url, params=params, headers=headers)

    async def public_type_ids(self) -> list[str]:
        return [item["id"] for item in (await self.visit("ticket-types")).json()]


@pytest.fixture
async def sale(backend: Backend) -> Promotion:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, unlisted=True)
    type_id = await backend.sell(club, event_id)
    await backend.drain()
    return Promotion(backend, club, event_id, type_id)


def error_of(response: httpx.Response) -> tuple[int, str, str]:
    body = response.json()
    return response.status_code, body["code"], body.get("detail") or body["message"]


async def test_discount_agrees_in_quote_order_list_and_exports(sale: Promotion) -> None:
    backend = sale.backend
    await sale.add("friends", percentOff=20, maxTicketsPerOrder=2)
    assert (await sale.call("POST", code="Friends", amountOff=1)).json()["code"] == (
        "promo-code-taken"
    )
    quote = (await sale.visit("quote", tickets=f"{sale.type_id}:3", code="friends")).json()
    assert (quote["total"]["amount"], quote["discount"]["amount"]) == (39, 6)
    assert [(line["quantity"], line["price"]["amount"]) for line in quote["lines"]] == [(3, 15)]
    buyer = await backend.register()
    checkout = await backend.checkout(
        buyer, sale.type_id, count=3, code="friends", expectedTotal=39
    )
    order = await backend.order(buyer, checkout.json()["orderId"], "PENDING")
    assert (order["promoCode"], order["discount"]["amount"]) == ("FRIENDS", 6)
    (listed,) = (await sale.call("GET")).json()["items"]
    assert (listed["uses"], listed["discountGiven"]["amount"]) == (1, 6)
    assert "FRIENDS,6.00," in (await sale.get("/organizations/{club}/orders/csv")).text


async def test_total_below_minimum_charge_confirms_without_payment(sale: Promotion) -> None:
    await sale.add("almost", amountOff=14.9)
    quote = (await sale.visit("quote", tickets=f"{sale.type_id}:1", code="almost")).json()
    assert quote["total"]["amount"] == 0
    buyer = await sale.backend.register()
    checkout = await sale.backend.checkout(buyer, sale.type_id, code="almost", expectedTotal=0)
    await sale.backend.order(buyer, checkout.json()["orderId"], "COMPLETED")


async def test_all_unusable_codes_get_same_error_on_every_route(sale: Promotion) -> None:
    buyer = await sale.backend.register()
    await sale.add("used", percentOff=100, maxUses=1)
    await sale.backend.checkout(buyer, sale.type_id, code="used")
    await sale.add("expired", percentOff=5, endsAt="2020-01-01T00:00:00Z")
    await sale.add("scheduled", percentOff=5, startsAt="2999-01-01T00:00:00Z")
    disabled = await sale.add("disabled", percentOff=5)
    await sale.call("PUT", f"/{disabled['id']}", percentOff=5, isDisabled=True)
    errors = set()
    for code in ("unknown", "used", "expired", "scheduled", "disabled", "$é"):
        errors.add(error_of(await sale.visit("promo-code", code=code)))
        errors.add(error_of(await sale.visit("quote", tickets=f"{sale.type_id}:1", code=code)))
        errors.add(error_of(await sale.backend.checkout(buyer, sale.type_id, code=code)))
    assert errors == {(409, "invalid-promo-code", "code: is not valid")}


async def test_guesses_from_one_ip_address_block_valid_code(
    sale: Promotion, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lookup, "GUESSES_PER_IP_ADDRESS", 4)
    await sale.add("valid", percentOff=5)
    address = random_ip_header()
    tickets = f"{sale.type_id}:1"
    for number in range(2):
        await sale.visit("promo-code", address, code=f"A{number}")
        await sale.visit("quote", address, tickets=tickets, code=f"B{number}")
    assert (await sale.visit("promo-code", address, code="valid")).status_code == 429
    assert (await sale.visit("quote", address, tickets=tickets, code="valid")).status_code == 429
    assert (await sale.visit("quote", address, tickets=tickets)).status_code == 200
    assert (await sale.visit("promo-code", code="valid")).status_code == 200
    signed_in = address | sale.backend.unregistered_member().auth
    assert (await sale.visit("promo-code", signed_in, code="valid")).status_code == 200


async def test_hidden_type_needs_code_that_names_it(sale: Promotion) -> None:
    backend = sale.backend
    hidden_id = await backend.sell(sale.club, sale.event_id, type="Crew", quantity=1, isHidden=True)
    await sale.add("general", percentOff=20)
    reservation = {"ticketTypeId": hidden_id, "quantity": 1}
    await sale.add("crew", ticketTypeIds=[hidden_id], reservation=reservation)
    assert await sale.public_type_ids() == [sale.type_id]
    assert len((await sale.visit("ticket-types", sale.club.auth)).json()) == 2
    assert (await backend.ticketing("GET", f"/ticket-types/{hidden_id}")).status_code == 404
    assert len((await sale.visit("promo-code", code="general")).json()["ticketTypes"]) == 1
    offer = (await sale.visit("promo-code", code="crew")).json()
    assert [item["availableQuantity"] for item in offer["ticketTypes"]] == [100, 1]

    buyer = await backend.register()
    for code in ("", "general", "unknown"):
        responses = [
            (
                error_of(await backend.checkout(buyer, type_id, code=code)),
                error_of(await sale.visit("quote", tickets=f"{type_id}:1", code=code)),
            )
            for type_id in (hidden_id, "ett_unknown")
        ]
        assert responses[0] == responses[1]
    assert (await backend.checkout(buyer, hidden_id, code="crew")).status_code == 201


async def test_hiding_and_showing_type_updates_public_prices(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club)
    type_id = await backend.sell(club, event_id, price=617, isHidden=True)
    sale = Promotion(backend, club, event_id, type_id)

    async def is_shown(*, expected: bool) -> bool:
        await backend.drain()
        event = (await backend.events("GET", f"/{event_id}")).json()
        by_price = await backend.ticketing("GET", "/events?minPrice=616&maxPrice=618")
        assert not event["isFree"]
        return {
            "617.0" in str(event),
            event_id in by_price.json()["items"],
            type_id in await sale.public_type_ids(),
        } == {expected}

    await backend.drain()
    await eventually(lambda: is_shown(expected=False))
    for is_hidden in (False, True):
        body = {"price": 617, "quantity": 100, "isHidden": is_hidden}
        await backend.ticketing("PUT", f"/ticket-types/{type_id}", json=body, headers=club.auth)
        await eventually(lambda shown=not is_hidden: is_shown(expected=shown))  # type: ignore[misc]


async def test_batch_is_generated_once_and_exported(sale: Promotion) -> None:
    await sale.add("other", percentOff=5)
    body: dict[str, Any] = {"count": 1_000, "prefix": "press-", "percentOff": 100}
    first, second = await asyncio.gather(
        *(sale.call("POST", "/batches", "k", **body) for _ in range(2))
    )
    batch = first.json()
    assert (second.json(), len(set(batch["codes"]))) == (batch, 1_000)
    assert (await sale.call("POST", "/batches", "k", count=1, percentOff=1)).status_code == 422
    export = await sale.call("GET", f"/csv?batchId={batch['batchId']}")
    rows = list(csv.reader(io.StringIO(export.text)))[1:]
    assert sorted(row[0] for row in rows) == batch["codes"]
    assert {row[5] for row in rows} == {"1"}
    assert (await sale.call("GET", "?prefix=press")).json()["totalItems"] == 1_000
    assert (await sale.call("GET", "?prefix=(")).json()["totalItems"] == 0


async def test_code_is_confined_to_its_event_and_creator(sale: Promotion) -> None:
    backend = sale.backend
    code = await sale.add("mine", percentOff=5)
    rival = await backend.register("organization")
    assert (await sale.visit("promo-codes", rival.auth)).status_code == 403
    event_id = await backend.create_event(rival, unlisted=True)
    other = Promotion(backend, rival, event_id, await backend.sell(rival, event_id))
    assert (await other.call("PUT", f"/{code['id']}", percentOff=100)).status_code == 404
    assert (await other.call("POST", code="abc", ticketTypeIds=[sale.type_id])).status_code == 400
    await other.add("theirs", percentOff=100)
    assert (await backend.checkout(rival, sale.type_id, code="theirs")).status_code == 409


async def test_quantity_phase_shows_tickets_left_at_price(sale: Promotion) -> None:
    backend = sale.backend
    path = f"/ticket-types/{sale.type_id}"

    async def set_phases(**phase: Any) -> httpx.Response:
        body = {"price": 15, "quantity": 100, "phases": [{"price": 10, **phase}]}
        return await backend.ticketing("PUT", path, json=body, headers=sale.club.auth)

    assert (await set_phases()).status_code == 400
    assert "phases: " in (await set_phases(quantity=3, name="x" * 61)).text
    await set_phases(quantity=3, name=" Early bird ")
    await backend.checkout(await backend.register(), sale.type_id, count=2)
    view = (await sale.get(path)).json()
    (phase,) = view["phases"]
    assert phase.pop("until").startswith("9999"), "the API requires this field"
    assert phase == {"quantity": 3, "price": 10, "totalPrice": 10, "name": "Early bird"}
    assert (view["price"], view["currentPhase"], view["leftAtPrice"]) == (10, 0, 1)
    assert (await sale.visit("quote", tickets=f"{sale.type_id}:2")).json()["total"]["amount"] == 25


async def test_generated_free_code_gives_one_ticket_by_default(sale: Promotion) -> None:
    (code,) = (await sale.call("POST", "/batches", count=1, percentOff=100)).json()["codes"]
    quote = (await sale.visit("quote", tickets=f"{sale.type_id}:10", code=code)).json()
    assert (quote["discount"]["amount"], quote["total"]["amount"]) == (15, 135)


async def test_default_tickets_per_order_depend_on_the_kind_of_code(sale: Promotion) -> None:
    access = {"ticketTypeIds": [sale.type_id], "maxUses": 1}
    table = {**access, "reservation": {"ticketTypeId": sale.type_id, "quantity": 6}}
    cases: list[tuple[dict[str, Any], int | None]] = [
        ({"percentOff": 100}, 1),
        ({"percentOff": 20, "maxUses": 1}, 1),
        (access, 1),
        (table, 6),
        ({"percentOff": 20, "maxUses": 50}, None),
        ({"amountOff": 30, "maxUses": 1}, None),
        ({"percentOff": 100, "maxTicketsPerOrder": 2}, 2),
        ({"percentOff": 100, "maxTicketsPerOrder": None}, None),
    ]
    for number, (rules, expected) in enumerate(cases):
        code = await sale.add(f"code{number}", **rules)
        assert code.get("maxTicketsPerOrder") == expected, rules
