"""Returns after a move, and the settlements of moved, cancelled and orphaned events."""

from typing import Any

import pytest

from business_rules.club import Club, error
from client import eventually

VENUE = {"name": "Teatro Brina", "city": "Cesena", "road": "Via Roma", "house_number": "1"}
SETTLEMENT = "ticketing GET /events/{event}/settlement"


async def booked_order(club: Club, type_id: str) -> dict[str, Any]:
    order = await club.backend.buy(club.guest, type_id)
    await club.backend.receipts(club.guest, order["id"])
    return order


@pytest.mark.parametrize(
    ("change", "is_move"),
    [
        pytest.param({"date": "2099-05-08T22:00:00"}, True, id="another date"),
        pytest.param({"location": VENUE | {"road": "Via Emilia"}}, True, id="another address"),
        pytest.param({"date": "2099-05-01T23:00:00"}, False, id="later in the same night"),
        pytest.param({"location": VENUE | {"name": "Brina Club"}}, False, id="renamed venue"),
    ],
)
async def test_only_move_lets_earlier_buyers_withdraw_in_full(
    club: Club, change: dict[str, Any], *, is_move: bool
) -> None:
    await club.publish(date="2099-05-01T22:00:00", location=VENUE)
    type_id = await club.sell()
    await club.backend.set_refund_policy(club.organizer, club.event_id, 20)
    await club.backend.drain()
    earlier = await booked_order(club, type_id)

    assert (await club.edit(**change)).status_code == 200
    await club.backend.drain()

    later = await booked_order(club, type_id)
    by_policy = ("policy", 3)
    for order, expected in ((earlier, ("moved", 15) if is_move else by_policy), (later, by_policy)):
        quote = await club.json(f"ticketing GET /orders/{order['id']}/return-quote", club.guest)
        assert (quote["reason"], quote["amount"]["amount"]) == expected


@pytest.mark.parametrize(
    ("location", "status"),
    [
        pytest.param({"name": "Arena", "city": "Cesena"}, 200, id="another venue in the city"),
        pytest.param({"name": "Teatro Brina", "city": "Rimini"}, 200, id="another city"),
        pytest.param(VENUE, 409, id="street is added"),
    ],
)
async def test_venue_without_street_is_identified_by_name_and_city(
    club: Club, location: dict[str, str], status: int
) -> None:
    await club.publish(location={"name": "Teatro Brina", "city": "Cesena"})
    await club.backend.drain()
    order = await club.backend.buy(club.guest, await club.sell())

    assert (await club.edit(location=location)).status_code == 200
    await club.backend.drain()

    response = await club.call(f"ticketing GET /orders/{order['id']}/return-quote", club.guest)
    assert response.status_code == status


async def test_holder_withdraws_after_move_and_both_sides_are_notified(club: Club) -> None:
    await club.publish(date="2099-05-01T22:00:00", location=VENUE)
    await club.backend.drain()
    order = await club.backend.buy(club.guest, await club.sell())
    path = f"/tickets/{order['ticketIds'][0]}"
    friend = await club.backend.register()
    token = (await club.json(f"ticketing POST {path}/transfer", club.guest))["token"]
    await club.json("ticketing POST /transfer-acceptance", friend, token=token, attendeeName="Bea")
    policy = "ticketing PUT /events/{event}/transfer-policy"
    assert (await club.call(policy, club.organizer, allowsTransfers=False)).is_success
    assert (await club.edit(date="2099-05-08T22:00:00")).status_code == 200
    await club.backend.drain()

    terms = await club.json(f"ticketing GET {path}/return-terms", friend)
    assert (terms.pop("percent"), terms.pop("reason"), list(terms)) == (
        100,
        "moved",
        ["validUntil"],
    )
    assert (await club.call(f"ticketing POST {path}/return", friend)).status_code == 204

    assert (await club.notifications(club.guest))["order-refunded"]["amount"] == 15
    assert "received-ticket-revoked" in await club.notifications(friend)


async def test_returned_ticket_goes_back_on_sale_and_buyer_is_notified(club: Club) -> None:
    type_id = await club.sell(quantity=1)
    await club.backend.set_refund_policy(club.organizer, club.event_id, 20)
    order = await booked_order(club, type_id)

    route = f"ticketing POST /orders/{order['id']}/return"
    await club.json(route, club.guest, ticketIds=order["ticketIds"], expectedAmount=3)

    assert (await club.notifications(club.guest))["order-refunded"]["amount"] == 3
    await club.wait_for(SETTLEMENT, "owed", 12)
    assert error(await club.backend.checkout(club.guest, type_id)) == (201, None)


async def test_postponing_event_postpones_its_payout(club: Club) -> None:
    await club.publish(date="2099-05-01T22:00:00", endDate="2099-05-02T02:00:00")
    await booked_order(club, await club.sell())
    due_at = (await club.json(SETTLEMENT, club.organizer))["dueAt"]
    assert due_at.startswith("2099-05-05")

    await club.edit(date="2099-06-01T22:00:00", endDate="2099-06-02T02:00:00")

    await club.wait_for(SETTLEMENT, "dueAt", due_at.replace("2099-05", "2099-06"))


async def test_cancelled_event_owes_organizer_nothing_and_credits_receipt(club: Club) -> None:
    order = await booked_order(club, await club.sell(vatRate=7))

    await club.json("events DELETE /{event}", club.organizer)

    receipts = await club.backend.receipts(club.guest, order["id"], count=2)
    assert [receipt["kind"] for receipt in receipts] == ["receipt", "credit-note"]
    settlement = await club.json(SETTLEMENT, club.organizer)
    assert [settlement[field] for field in ("refunded", "vat", "owed")] == [15, 0, 0]


async def test_deleting_buyer_changes_neither_settlement_nor_receipt(club: Club) -> None:
    order = await booked_order(club, await club.sell())
    (receipt,) = await club.backend.receipts(club.guest, order["id"])
    settlement = await club.json(SETTLEMENT, club.organizer)

    await club.backend.delete_account(club.guest)
    orders = club.backend.databases["ticketing"]["orders"]
    anonymized = {"_id": order["id"], "userId": {"$ne": club.guest.id}}
    await eventually(lambda: orders.find_one(anonymized))

    assert await club.json(SETTLEMENT, club.organizer) == settlement
    route = f"ticketing GET /receipts/{receipt['id']}/pdf"
    assert (await club.call(route, club.organizer)).status_code == 200
    assert (await club.call(route, club.guest)).status_code == 403
