"""Allotments and late guests do not keep the last places of an event from being sold."""

from datetime import timedelta
from typing import Any

import pytest

from in_process.backend import Backend
from services.kit.runtime.clock import instant_text, utc_now
from ticketing.box_office.night import Night


async def test_online_device_sells_the_places_that_it_set_aside_for_another_type(
    backend: Backend,
) -> None:
    night = await Night.open(backend, quota=20)
    vip_id = await backend.sell(night.club, night.event_id, type="VIP", price=0, quantity=100)
    await night.call("PUT", f"box-office/prices/{vip_id}", prices=[{"amount": 50}])
    await night.call("PUT", "capacity", capacity=40)
    till = await night.till()

    offers = (await till.sync())["offers"]
    assert [(offer["left"], offer["allotment"]) for offer in offers] == [(40, 6), (40, 6)]
    assert await till.pay(till.sale(41)) == "sold-out"
    assert (await night.stock())[1] == 6
    await till.sell(40)

    assert await till.pay(till.sale(1)) == "sold-out"
    assert (await night.stock())[1:] == (0, 40)


async def test_devices_share_a_third_and_give_tickets_back_as_the_event_fills(
    backend: Backend,
) -> None:
    night = await Night.open(backend, quantity=40, quota=20)
    tills = [await night.till() for _ in range(3)]
    for _ in range(2):
        allotments = [await till.allotment() for till in tills]
    assert allotments == [3, 3, 3]

    await tills[0].sell(34)
    assert [await till.allotment() for till in tills] == [0, 0, 0]
    await tills[0].sell(6)

    assert await night.stock() == (0, 0, 40)


async def add_guest(night: Night, minutes: int, **fields: Any) -> str:
    """List a guest whose cut-off is in so many minutes, and return the ID of a ticket."""
    cut_off = instant_text(utc_now() + timedelta(minutes=minutes))
    guest = {"name": "Lena", "ticketTypeId": night.type_id, "validUntil": cut_off}
    added = await night.call("POST", "guests", **guest, **fields)
    order = await night.database["orders"].find_one({"_id": added["id"]})
    assert order is not None
    return str(order["tickets"][0]["id"])


@pytest.mark.parametrize("is_online", [True, False])
async def test_sale_after_the_cut_off_takes_the_guests_place_once(
    backend: Backend, *, is_online: bool
) -> None:
    night = await Night.open(backend, quantity=2)
    if is_online:
        await night.call("PUT", f"guest-reservations/{night.type_id}", size=2)
    ticket_id = await add_guest(night, -10, plusOnes=1)
    till = await night.till()
    assert await till.pay(till.sale(2, replacesTicketId=ticket_id)) == "sold-out"
    assert await night.stock() == (0, 0, 2)

    if is_online:
        await till.sell(1, replacesTicketId=ticket_id)
    else:
        assert await till.upload(till.sale(1, replacesTicketId=ticket_id)) == ["stored"]

    assert await till.pay(till.sale(1, replacesTicketId=ticket_id)) == "sold-out"
    assert (await night.inside(), await night.stock()) == (1, (0, 0, 2))
    assert [item["quantity"] for item in (await night.call("GET", "guests"))["items"]] == [1]


async def test_sale_replaces_no_ticket_that_is_still_valid_or_of_another_event(
    backend: Backend,
) -> None:
    night, other = await Night.open(backend, quantity=3), await Night.open(backend)
    (await backend.checkout(await backend.register(), night.type_id)).raise_for_status()
    bought_id = (await night.call("GET", "attendees"))["items"][0]["ticketId"]
    ticket_ids = [bought_id, await add_guest(night, 60), await add_guest(other, -10), "unknown"]
    till = await night.till()

    for ticket_id in ticket_ids:
        await till.upload(till.sale(1, replacesTicketId=ticket_id))

    assert ((await night.stock())[2], (await other.stock())[2]) == (6, 1)
