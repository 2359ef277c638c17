"""Limits per buyer, holds, prices, order lists and failed refunds."""

import asyncio

from business_rules.club import Club, error
from client import eventually, local_date


async def test_buyer_limit_holds_across_types_and_concurrent_checkouts(club: Club) -> None:
    type_ids = [await club.sell(price=0), await club.sell(type="VIP")]
    responses = await asyncio.gather(
        *(
            club.backend.checkout(club.guest, type_ids[n % 2], count=2, key=str(n))
            for n in range(12)
        )
    )
    assert sorted(map(error, responses)) == [(201, None)] * 5 + [(409, "buyer-limit")] * 7

    await club.backend.set_buyer_limit(club.organizer, club.event_id, 11)
    await club.edit(title="An edit keeps the limit")
    await club.backend.drain()
    statuses = [(await club.backend.checkout(club.guest, type_ids[0])).status_code for _ in "12"]
    assert statuses == [201, 409]


async def test_higher_limit_of_one_type_does_not_raise_limit_of_another(club: Club) -> None:
    group = await club.sell(type="Group", price=0, buyerLimit=40)
    standard = await club.sell(price=0)
    items = [{"ticketTypeId": key, "attendeeName": "Ada"} for key in [group, *[standard] * 11]]
    assert error(await club.backend.checkout(club.guest, group, items=items)) == (
        409,
        "buyer-limit",
    )
    for type_id, count in ((group, 40), (standard, 10)):
        assert (await club.backend.checkout(club.guest, type_id, count=count)).status_code == 201


async def test_third_abandoned_hold_starts_cool_down(club: Club) -> None:
    type_id = await club.sell()
    for _ in range(3):
        order_id = (await club.backend.checkout(club.guest, type_id)).json()["orderId"]
        await club.json(f"ticketing POST /orders/{order_id}/cancellation", club.guest)

    response = await club.backend.checkout(club.guest, type_id)
    assert error(response) == (429, "cool-down")
    assert 0 < int(response.headers["Retry-After"]) <= 300


async def test_hold_is_offered_to_its_buyer_and_released_by_organizer(club: Club) -> None:
    type_id = await club.sell(quantity=3)
    other = await club.backend.register()
    hold = (await club.backend.checkout(club.guest, type_id, count=2)).json()
    assert error(await club.backend.checkout(club.guest, type_id, count=3)) == (409, "own-hold")
    assert error(await club.backend.checkout(other, type_id, count=3)) == (409, "in-carts")
    assert error(await club.backend.checkout(other, type_id, count=4)) == (409, "sold-out")

    (own,) = (await club.json("ticketing GET /users/{guest}/orders", club.guest))["items"]
    assert own["paymentUrl"] == hold["redirectUrl"]
    route = "ticketing GET /events/{event}/orders?orderStatus=PENDING"
    (listed,) = (await club.json(route, club.organizer))["items"]
    assert "paymentUrl" not in listed
    await club.json(f"ticketing POST /orders/{listed['id']}/cancellation", club.organizer)
    assert (await club.backend.checkout(other, type_id, count=3)).status_code == 201


async def test_quantity_below_sold_tickets_does_not_resell_released_hold(club: Club) -> None:
    type_id = await club.sell()
    await club.backend.buy(club.guest, type_id, 4)
    hold = (await club.backend.checkout(club.guest, type_id)).json()
    await club.json(f"ticketing PUT /ticket-types/{type_id}", club.organizer, price=15, quantity=1)
    await club.json(f"ticketing POST /orders/{hold['orderId']}/cancellation", club.guest)

    assert error(await club.backend.checkout(club.guest, type_id)) == (409, "sold-out")
    view = await club.json(f"ticketing GET /ticket-types/{type_id}")
    assert [view[f"{name}Quantity"] for name in ("available", "total", "requested")] == [0, 4, 1]


async def test_free_tickets_are_released_by_return_and_account_deletion(club: Club) -> None:
    type_id = await club.sell(price=0, quantity=3)
    paid = await club.backend.buy(club.guest, await club.sell(type="VIP"))
    order_id = (await club.backend.checkout(club.guest, type_id, count=3)).json()["orderId"]
    free = await club.backend.order(club.guest, order_id, "COMPLETED")
    for order, status in ((paid, 409), (free, 204), (free, 204)):
        route = f"ticketing POST /tickets/{order['ticketIds'][0]}/return"
        assert (await club.call(route, club.guest)).status_code == status
    await club.wait_for(f"ticketing GET /ticket-types/{type_id}", "availableQuantity", 1)

    await club.backend.delete_account(club.guest)
    await club.wait_for(f"ticketing GET /ticket-types/{type_id}", "availableQuantity", 3)


async def test_checkout_with_outdated_total_is_rejected(club: Club) -> None:
    type_id = await club.sell(price=1.1)
    outdated = await club.backend.checkout(club.guest, type_id, count=3, expectedTotal=3)
    assert error(outdated) == (409, "price-changed")
    current = await club.backend.checkout(club.guest, type_id, count=3, expectedTotal=1.1 * 3)
    assert current.status_code == 201


async def test_organizer_finds_order_by_attendee_or_buyer_name(club: Club) -> None:
    type_id = await club.sell(price=0)
    items = [{"ticketTypeId": type_id, "attendeeName": "Łukasz D'Angelo"}]
    order_id = (await club.backend.checkout(club.guest, type_id, items=items)).json()["orderId"]
    totals = {"lukasz": 1, "d\u2019angelo LUK": 1, club.guest.username: 1, "lukasz rossi": 0}
    for query, total in totals.items():
        for path in (f"attendees?name={query}", f"orders?query={query}"):
            page = await club.json("ticketing GET /events/{event}/" + path, club.organizer)
            assert len(page["items"]) == page["totalItems"] == total, path

    order = await club.json(f"ticketing GET /orders/{order_id}", club.organizer)
    assert order["buyerUsername"] == club.guest.username
    assert "code" not in order["tickets"][0]


async def test_refund_of_no_tickets_is_rejected_with_the_field(club: Club) -> None:
    order = await club.backend.buy(club.guest, await club.sell())
    response = await club.backend.ticketing(
        "POST", f"/orders/{order['id']}/refund", json={"ticketIds": []}, headers=club.organizer.auth
    )
    assert (response.status_code, response.json()["errors"][0]["field"]) == (400, "ticketIds")


async def test_failed_refund_is_owed_reported_and_paid_once_on_retry(club: Club) -> None:
    checkout = (await club.backend.checkout(club.guest, await club.sell(), count=2)).json()
    await club.backend.submit_payment(checkout["redirectUrl"], "pay")
    order = await club.backend.order(club.guest, checkout["orderId"], "COMPLETED")
    path = f"/orders/{order['id']}"
    orders = club.backend.databases["ticketing"]["orders"]
    refunded = {"_id": order["id"], "payment.refunded": 1500}
    await club.json(
        f"ticketing POST {path}/refund", club.organizer, ticketIds=order["ticketIds"][:1]
    )

    for user in (club.organizer, club.guest):
        await eventually(lambda: orders.find_one(refunded))
        await club.backend.submit_payment(checkout["redirectUrl"], "refund-fails")
        await club.wait_for(f"ticketing GET {path}", "owed", {"amount": 15, "currency": "USD"})
        assert "refunded" not in await club.json(f"ticketing GET {path}", user)
        assert (await club.notifications(user))["refund-failed"]["amount"] == 15
        await asyncio.gather(
            *(club.json(f"ticketing POST {path}/refund/retry", user) for _ in range(3))
        )

    stored = await eventually(lambda: orders.find_one(refunded))
    assert [ticket["status"] for ticket in stored["tickets"]] == ["REFUNDED", "ACTIVE"]


async def test_price_filter_converts_currencies_and_ignores_unavailable_types(club: Club) -> None:
    type_id = await club.sell(price=1500, currency="JPY", quantity=1)
    await club.sell(type="Closed", price=9000, saleEnd=local_date(days=-1) + "Z")
    await club.backend.drain()
    assert await club.is_listed("price=5,20&currency=EUR")
    assert await club.is_listed("price=1500,1500&currency=JPY")
    assert not await club.is_listed("price=30,Infinity&currency=EUR")

    await club.backend.buy(club.guest, type_id)
    while await club.backend.dependency("ticketing", "types").reprice_next():
        pass
    await club.backend.drain()
    assert not await club.is_listed("price=0,20&currency=EUR")
    assert not (await club.json("events GET /{event}"))["isFree"]
