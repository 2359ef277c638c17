"""Offering and buying add-ons through the API."""

import asyncio
import csv

import pytest

from in_process.backend import Backend
from services.ticketing.accounting.application.sellers import SellerUseCases
from ticketing.add_ons.bar import DRINK, Bar
from ticketing.guest_checkout.buyer import Buyer
from ticketing.live_sale import LiveSale
from ticketing.moderation import audit_entries, error_of
from ticketing.sale_setups.nights import Series, other_event


async def test_organizer_manages_add_ons_and_buyers_see_those_on_sale(backend: Backend) -> None:
    bar = await Bar.open(backend)
    sale = bar.sale
    path = f"add-ons/{bar.drink_id}"
    assert error_of(await sale.send("POST", "add-ons", name="drink", price=1))[1] == "name-taken"
    too_cheap = await sale.send("POST", "add-ons", name="Ice", price=0.01)
    assert too_cheap.status_code == 400
    assert "price: expected 0, or at least" in too_cheap.text
    coat = await sale.call("POST", "add-ons", name="Cloakroom", price=2)
    listed = (await sale.visit("add-ons")).json()["items"]
    assert [item.get("available") for item in listed] == [5, None]
    other = await other_event(sale)
    assert (await other.send("PUT", path, **DRINK)).status_code == 404

    order, _ = await bar.buy(2)
    lowered = await sale.send("PUT", path, **DRINK | {"capacity": 1})
    assert error_of(lowered) == (409, "below-taken")
    assert error_of(await sale.send("DELETE", path)) == (409, "add-on-ordered")
    renamed = await sale.send("PUT", path, **DRINK | {"name": "Water"})
    assert error_of(renamed) == (409, "add-on-ordered")
    for export in ("attendees/csv", f"/organizations/{sale.club.id}/orders/csv"):
        (row,) = csv.DictReader((await sale.send("GET", export)).text.splitlines())
        assert (row["add-ons"], row["zone"]) == ("2 \N{MULTIPLICATION SIGN} Drink", "")
    await sale.call("PUT", path, name="DRINK", price=9, isOnSale=False)
    await sale.call("DELETE", f"add-ons/{coat['id']}")
    assert (await sale.visit("add-ons")).json()["items"] == []
    assert error_of(await bar.checkout(1)) == (409, "add-on-unavailable")
    ticket = await bar.ticket(order["ticketIds"][0])
    assert (ticket["price"]["amount"], ticket["addOns"][0]["name"]) == (27, "Drink")
    actions = [entry["action"] for entry in await audit_entries(backend, sale.club.id)]
    assert {"add-on.create", "add-on.update", "add-on.delete"} <= set(actions)


async def test_paid_add_on_needs_a_payout_account_even_with_free_tickets(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def may_not_charge(*_: object) -> bool:
        return False

    monkeypatch.setattr(SellerUseCases, "may_charge", may_not_charge)
    sale = await LiveSale.open(backend, price=0)
    free = await sale.call("POST", "add-ons", name="Water", price=0)
    for method, path in (("POST", "add-ons"), ("PUT", f"add-ons/{free['id']}")):
        response = await sale.send(method, path, **DRINK)
        assert error_of(response) == (409, "payout-account-required")


async def test_add_on_without_a_ticket_of_its_event_is_rejected(backend: Backend) -> None:
    bar = await Bar.open(backend)
    other = await LiveSale.open(backend)
    (item,) = bar.items(1)
    bodies = [
        ({"items": []}, 400),
        ({"items": [], "addOns": item["addOns"]}, 400),
        ({"items": [{"attendeeName": "Ada", "addOns": item["addOns"]}]}, 400),
        ({"items": [{"ticketTypeId": bar.drink_id, "attendeeName": "Ada"}]}, 404),
        ({"items": [{**item, "ticketTypeId": other.type_id}]}, 409),
        ({"items": [{**item, "addOns": item["addOns"] * 2}]}, 400),
        ({"items": bar.items(3)}, 400),
    ]
    for body, status in bodies:
        response = await backend.checkout(bar.buyer, "", **body)
        assert response.status_code == status, body
    assert await bar.figures() == (5, 0, 0, 0)


async def test_competing_buyers_get_no_more_than_the_stock(backend: Backend) -> None:
    bar = await Bar.open(backend)
    buyers = await asyncio.gather(*(backend.register() for _ in range(4)))
    responses = await asyncio.gather(*(bar.checkout(2, buyer=buyer) for buyer in buyers))
    assert sorted(response.status_code for response in responses) == [201, 201, 409, 409]
    rejected = next(response for response in responses if response.status_code == 409)
    assert rejected.json()["code"] == "add-on-unavailable"
    assert await bar.figures() == (1, 0, 0, 0)
    ticket_type = await bar.sale.call("GET", f"/ticket-types/{bar.sale.type_id}")
    assert ticket_type["availableQuantity"] == 98

    buyer, held = next(pair for pair in zip(buyers, responses, strict=True) if pair[1].is_success)
    await bar.sale.call("POST", f"/orders/{held.json()['orderId']}/cancellation", buyer)
    assert await bar.figures() == (3, 0, 0, 0)


async def test_add_ons_are_not_people_and_earn_no_discount_or_commission(backend: Backend) -> None:
    bar = await Bar.open(backend, quantity=2, vatRate=10)
    sale = bar.sale
    await sale.call("PUT", "capacity", capacity=2)
    await backend.set_buyer_limit(sale.club, sale.event_id, 2)
    await sale.call("POST", "promo-codes", code="HALF", percentOff=50)
    await sale.call("POST", "promoters", name="Owl", ref="owl", commission={"percent": 10})

    order, _ = await bar.buy(2, 1, code="HALF", ref="owl", expectedTotal=33)

    assert [(tax["rate"], tax["vat"]["amount"]) for tax in order["taxes"]] == [
        (10, 1.36),
        (22, 3.25),
    ]
    assert await bar.figures() == (2, 3, 0, 18)
    (row,) = (await sale.call("GET", "sales"))["types"]
    assert (row["sold"], len((await sale.call("GET", "attendees"))["items"])) == (2, 2)
    (promoter,) = (await sale.call("GET", "promoters"))["items"]
    assert promoter["totals"][0]["earned"]["amount"] == 1.5


async def test_redeemed_unit_of_a_returned_ticket_earns_no_commission(backend: Backend) -> None:
    bar = await Bar.open(backend)
    sale = bar.sale
    await backend.set_refund_policy(sale.club, sale.event_id, 100)
    await sale.call("POST", "promoters", name="Owl", ref="owl", commission={"percent": 10})
    order, _ = await bar.buy(2, ref="owl")
    ids = order["ticketIds"]
    await bar.redeem(await bar.phone("lead"), None, ticketId=ids[0])

    path = f"/orders/{order['id']}/return"
    await sale.call("POST", path, bar.buyer, ticketIds=ids, expectedAmount=21)

    assert await bar.figures() == (4, 1, 1, 6)
    (promoter,) = (await sale.call("GET", "promoters"))["items"]
    assert promoter["totals"][0]["earned"]["amount"] == 0


async def test_guest_buyer_adds_add_ons_to_a_cart_at_the_checkout(backend: Backend) -> None:
    bar = await Bar.open(backend)
    await bar.buy(2, 2)
    guest = Buyer(backend)
    type_id = bar.sale.type_id
    cart = await guest.cart(type_id)

    too_many = await guest.check_out(cart, type_id, items=bar.items(2))
    assert error_of(too_many) == (409, "add-on-unavailable")
    outdated = await guest.check_out(cart, type_id, items=bar.items(1), expectedTotal=15)
    assert error_of(outdated) == (409, "price-changed")
    for _ in range(2):
        checkout = await guest.check_out(cart, type_id, items=bar.items(1), expectedTotal=21)
        assert checkout.json()["prices"]["addOns"][0]["quantity"] == 1
    assert (await bar.figures())[0] == 0


async def test_series_and_duplicates_get_add_ons_and_nights_keep_their_edits(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    first = series.first
    drink = await first.call("POST", "add-ons", **DRINK)
    coat = await first.call("POST", "add-ons", name="Cloakroom", price=2)
    await series.take(first)
    night = await series.add_night()

    async def offers(sale: LiveSale) -> list[tuple[str, float, int | None]]:
        items = (await sale.call("GET", "add-on-sales"))["items"]
        return [(item["name"], item["price"]["amount"], item.get("capacity")) for item in items]

    assert await offers(night) == [("Drink", 6, 5), ("Cloakroom", 2, None)]
    own_id = (await night.call("GET", "add-ons"))["items"][0]["id"]
    await night.call("PUT", f"add-ons/{own_id}", **DRINK | {"capacity": 50})
    await first.call("PUT", f"add-ons/{drink['id']}", **DRINK | {"price": 7, "capacity": 9})
    await first.call("DELETE", f"add-ons/{coat['id']}")
    await series.take(first)
    await series.apply(night)
    assert await offers(night) == [("Drink", 7, 50)]

    draft_id = await backend.create_event(first.club, status="DRAFT")
    draft = LiveSale(backend, first.club, draft_id, "", first.start)
    for _ in range(2):
        await draft.call("PUT", "sale-setup", sourceEventId=first.event_id)
    assert await offers(draft) == [("Drink", 7, 9)]
