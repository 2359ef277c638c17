"""Tables through the HTTP API: buyers, guests, staff and door devices."""

import json
from dataclasses import dataclass
from typing import Any, Self

import httpx
import pytest

from client import Person, local_date
from in_process.backend import Backend
from services.contracts.orders import EMAILED_HELD_TICKET_PATH, EMAILED_TICKETS_PATH
from ticketing.door.harness import Phone
from ticketing.live_sale import OTHER_VENUE, LiveSale
from ticketing.sale_setups.nights import Series, other_event

BOOTH = {"name": "Booth", "minParty": 4, "maxParty": 10}
RATE = {"name": "Bottle", "price": 300, "includedGuests": 4, "minimumSpend": 150, "deposit": 100}
ZONE: dict[str, Any] = {"tables": [BOOTH], "rates": [RATE], "holdMinutes": 120}


async def zones_of(sale: LiveSale) -> Any:
    return (await sale.call("GET", "table-zones"))["items"]


@dataclass
class Terrace:
    """A zone with one table for 4 to 10 guests, and a member who books it."""

    sale: LiveSale
    zone: Any
    buyer: Person

    @classmethod
    async def add_to(cls, sale: LiveSale) -> Self:
        zone = await sale.call("POST", "table-zones", name="Terrace", **ZONE)
        return cls(sale, zone, await sale.backend.register())

    def items(self, size: int) -> list[dict[str, str]]:
        rate_id = self.zone["rates"][0]["id"]
        return [
            {"ticketTypeId": self.zone["id"], "attendeeName": "Ada", "tableRateId": rate_id}
        ] * size

    async def check_out(self, items: list[dict[str, str]], **fields: Any) -> httpx.Response:
        return await self.sale.backend.checkout(self.buyer, "", items=items, **fields)

    async def book(self, size: int = 4) -> Any:
        order, _ = await self.sale.buy(self.buyer, items=self.items(size), expectedTotal=100)
        return order

    async def parties(self) -> Any:
        return (await self.sale.call("GET", "table-bookings"))["items"]


@pytest.fixture
async def terrace(backend: Backend) -> Terrace:
    return await Terrace.add_to(await LiveSale.open(backend, hours=3))


async def test_table_for_4_to_10_is_rejected_for_2_or_20_or_with_other_tickets(
    terrace: Terrace,
) -> None:
    standard = {"ticketTypeId": terrace.sale.type_id, "attendeeName": "Ada"}
    with_rate = {**terrace.items(1)[0], **standard}
    selections = [
        terrace.items(2),
        terrace.items(20),
        [*terrace.items(4), standard],
        [with_rate] * 4,
    ]

    responses = [await terrace.check_out(items) for items in selections]

    assert [response.status_code for response in responses] == [400] * 4
    assert "for a party of 4 to 10" in responses[1].text
    [zone] = await zones_of(terrace.sale)
    assert (zone["bookedTables"], zone["partySizes"]) == (0, list(range(4, 11)))


async def test_zone_is_no_ticket_type_for_clients_carts_codes_or_waiting_lists(
    terrace: Terrace,
) -> None:
    sale = terrace.sale
    zone_id = terrace.zone["id"]
    await sale.call(
        "POST",
        f"/organizations/{sale.club.id}/promo-codes",
        code="FREE",
        percentOff=100,
        ticketTypeNames=["Terrace"],
    )

    responses = [
        await sale.send("POST", "promo-codes", code="VIP", ticketTypeIds=[zone_id]),
        await sale.send("PUT", f"/ticket-types/{zone_id}", price=1, quantity=5, isHidden=False),
        await sale.send("PUT", f"/table-zones/{sale.type_id}", **ZONE),
        await sale.send(
            "PUT", f"/ticket-types/{zone_id}/waiting-list-entry", terrace.buyer, quantity=1
        ),
        await sale.backend.ticketing(
            "POST", "/carts", json={"ticketTypeIds": [zone_id] * 4, "code": "FREE"}
        ),
    ]

    assert [response.status_code for response in responses] == [400, 404, 404, 404, 404]
    assert [item["id"] for item in await sale.call("GET", "ticket-types")] == [sale.type_id]
    assert (await sale.visit(f"/events/{sale.event_id}")).json()["hasTables"]
    checkout = (await terrace.check_out(terrace.items(4), code="FREE")).json()
    assert checkout["prices"]["total"]["amount"] == 100


async def test_guest_gets_a_ticket_with_the_table_but_without_amounts(terrace: Terrace) -> None:
    sale = terrace.sale
    backend = sale.backend
    order = await terrace.book()
    ticket_id = order["ticketIds"][0]
    friend = await backend.register()
    await sale.transfer(ticket_id, terrace.buyer, friend)
    await sale.call("PUT", f"table-bookings/{order['id']}/table", tableName="Booth")

    ticket = await sale.call("GET", f"/tickets/{ticket_id}", friend)
    paths = [
        EMAILED_TICKETS_PATH.format(order_id=order["id"]),
        EMAILED_HELD_TICKET_PATH.format(user_id=friend.id, ticket_id=ticket_id),
    ]
    headers = await backend.service()
    to_buyer, to_friend = [
        (await backend.ticketing("GET", path, headers=headers)).json()["entryRule"]
        for path in paths
    ]

    assert (ticket["table"]["tableName"], ticket["table"]["partySize"]) == ("Booth", 4)
    assert "amount" not in json.dumps(ticket["table"])
    assert "Table for 4. Arrive by" in to_friend
    assert to_buyer == f"{to_friend} To pay at the door: $200.00. Minimum spend: $150.00."
    assert [party["name"] for party in await terrace.parties()] == ["Ada"]

    added = await sale.call("POST", "door/devices", name="Phone", kind="scanner", gateId="main")
    pairing = {"code": added["pairingUrl"].partition("#")[2]}
    paired = (await backend.ticketing("POST", "/door/pairing", json=pairing)).json()
    phone = Phone(backend, paired["token"], paired["config"], {})
    await phone.sync()
    [looked_up] = (await phone.post("order-lookup", code=ticket["code"])).json()["tickets"]

    for row in (looked_up, *(phone.tickets[key] for key in order["ticketIds"])):
        assert (row["table"]["tableName"], row["table"]["balanceDue"]["amount"]) == ("Booth", 200)


async def test_booking_of_another_event_is_not_found(terrace: Terrace) -> None:
    order = await terrace.book()
    rival = await LiveSale.open(terrace.sale.backend)

    response = await rival.send("PUT", f"table-bookings/{order['id']}/arrival")

    assert response.status_code == 404


async def test_hidden_event_offers_no_table_and_suspension_hides_names(terrace: Terrace) -> None:
    sale = terrace.sale
    await terrace.book()

    await sale.backend.restrict("event", sale.event_id, "hide")
    responses = [await sale.visit("table-zones"), await terrace.check_out(terrace.items(2))]
    await sale.backend.restrict("profile", sale.club.id, "suspend")

    assert [response.status_code for response in responses] == [404, 404]
    assert [party["name"] for party in await terrace.parties()] == [""]


async def test_suspended_organizer_still_holds_and_seats_a_party(terrace: Terrace) -> None:
    sale = terrace.sale
    path = f"table-bookings/{(await terrace.book())['id']}"
    await sale.backend.restrict("profile", sale.club.id, "suspend")

    await sale.call("PUT", f"{path}/cut-off", holdMinutes=600)
    await sale.call("PUT", f"{path}/table", tableName="Booth")
    party = await sale.call("PUT", f"{path}/arrival")

    assert (party["name"], party["booking"]["state"]) == ("", "arrived")


async def test_suspended_buyer_cancels_the_table_after_a_move(terrace: Terrace) -> None:
    sale = terrace.sale
    order = await terrace.book()
    await sale.edit(days=7)
    await sale.backend.restrict("profile", terrace.buyer.id, "suspend")

    response = await sale.backend.ticketing(
        "POST",
        f"/orders/{order['id']}/return",
        json={"expectedAmount": 100, "ticketIds": [ticket["id"] for ticket in order["tickets"]]},
        headers=terrace.buyer.auth,
    )

    assert response.is_success, response.text
    assert await terrace.parties() == []


async def test_erased_buyer_keeps_the_table_without_a_name(terrace: Terrace) -> None:
    backend = terrace.sale.backend
    await terrace.book()

    (await backend.delete_account(terrace.buyer)).raise_for_status()
    await backend.drain()

    [party] = await terrace.parties()
    assert (party["name"], party["booking"]["balanceDue"]["amount"]) == ("", 200)


async def test_deleted_event_refunds_the_deposit(terrace: Terrace) -> None:
    order = await terrace.book()

    await terrace.sale.cancel_or_delete()

    order = await terrace.sale.backend.order(terrace.buyer, order["id"], "CANCELLED")
    assert (order["refunded"]["amount"], order["table"]["balanceDue"]["amount"]) == (100, 0)


async def test_duplicate_gets_the_zones_and_the_venue_offers_them(terrace: Terrace) -> None:
    sale = terrace.sale
    await terrace.book()
    backend = sale.backend
    draft_id = await backend.create_event(sale.club, status="DRAFT", date=local_date(days=7))
    draft = LiveSale(backend, sale.club, draft_id, "", sale.start)
    elsewhere = await other_event(sale, location=OTHER_VENUE)
    rival = await LiveSale.open(backend)

    offered = [
        (await item.call("GET", "venue-table-zones"))["items"] for item in (draft, elsewhere, rival)
    ]
    await draft.call("PUT", "sale-setup", sourceEventId=sale.event_id)

    assert [[zone["name"] for zone in zones] for zones in offered] == [["Terrace"], [], []]
    [copy] = await zones_of(draft)
    assert copy == {**terrace.zone, "id": copy["id"]}


async def test_series_changes_rates_but_removes_no_table_of_a_booked_zone(backend: Backend) -> None:
    series = await Series.open(backend)
    source = await Terrace.add_to(series.first)
    await series.take(series.first)
    night = await series.add_night()
    await Terrace(night, (await zones_of(night))[0], source.buyer).book(10)

    async def apply(**fields: Any) -> set[str]:
        await series.first.call("PUT", f"/table-zones/{source.zone['id']}", **{**ZONE, **fields})
        await series.take(series.first)
        return await series.apply(night)

    assert await apply(rates=[{**RATE, "price": 400}]) == {"ticket-type changed Terrace"}
    assert await apply(tables=[{**BOOTH, "minParty": 1, "maxParty": 2}]) == {
        "ticket-type blocked Terrace"
    }
    [zone] = await zones_of(night)
    assert (zone["tables"], zone["rates"][0]["price"]) == ([BOOTH], 400)
