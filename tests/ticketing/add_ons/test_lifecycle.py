"""What happens to add-ons when their event, ticket or buyer changes."""

from in_process.backend import Backend
from ticketing.add_ons.bar import DRINK, Bar, upload
from ticketing.live_sale import OTHER_VENUE, wait_for
from ticketing.moderation import error_of


async def test_add_ons_follow_a_transfer_and_a_reissue(backend: Backend) -> None:
    bar = await Bar.open(backend)
    ticket = await bar.held_ticket(2)
    phone = await bar.phone()
    friend = await backend.register()
    await bar.redeem(phone, ticket["code"])

    await bar.sale.transfer(ticket["id"], bar.buyer, friend)
    assert await bar.redeem(phone, ticket["code"]) == "replaced"
    await upload(phone, bar.redemption(ticket["code"]))
    assert await bar.conflicts() == ["replaced"]
    received = await bar.ticket(ticket["id"], friend)
    assert received["addOns"] == [
        {"id": bar.drink_id, "name": "Drink", "quantity": 2, "redeemed": 1}
    ]

    await bar.sale.call("POST", f"/tickets/{ticket['id']}/reissue", generation=1)
    assert await bar.redeem(phone, received["code"]) == "replaced"
    assert await bar.redeem(phone, (await bar.ticket(ticket["id"], friend))["code"]) == "accepted"
    order = await bar.sale.call("GET", f"/orders/{ticket['orderId']}", bar.buyer)
    assert order["tickets"][0]["addOns"][0]["redeemed"] == 0


async def test_refund_returns_the_price_and_only_unredeemed_units(backend: Backend) -> None:
    bar = await Bar.open(backend)
    order, _ = await bar.buy(2, 1)
    ticket = await bar.ticket(order["ticketIds"][0])
    phone = await bar.phone()
    await phone.scan(None, code=ticket["code"])
    assert await bar.redeem(phone, ticket["code"]) == "accepted"

    path = f"/orders/{order['id']}/refund"
    refunded = await bar.sale.call("POST", path, ticketIds=[ticket["id"]])

    assert refunded["refunded"]["amount"] == 27
    assert await bar.figures() == (3, 2, 1, 6)
    assert await bar.redeem(phone, ticket["code"]) == "refunded"
    await upload(phone, bar.redemption(ticket["code"]))
    assert (await bar.figures(), await bar.conflicts()) == ((2, 3, 2, 6), ["refunded"])


async def test_resale_refunds_the_add_ons_and_returns_them_to_stock(backend: Backend) -> None:
    bar = await Bar.open(backend, quantity=2)
    order, _ = await bar.buy(2, 1)
    listed, used = [await bar.ticket(ticket_id) for ticket_id in order["ticketIds"]]
    phone = await bar.phone()
    await bar.redeem(phone, used["code"])
    response = await bar.sale.send("PUT", f"/tickets/{used['id']}/resale", bar.buyer)
    assert error_of(response) == (409, "not-resellable")

    await bar.sale.call("PUT", f"/tickets/{listed['id']}/resale", bar.buyer)
    assert await bar.redeem(phone, listed["code"]) == "cancelled"
    assert await bar.figures() == (2, 3, 1, 18)
    next_order, _ = await bar.sale.buy(await backend.register())

    assert next_order["total"]["amount"] == 15
    await wait_for(bar.figures, (4, 1, 1, 6))
    order = await bar.sale.call("GET", f"/orders/{order['id']}", bar.buyer)
    assert order["refunded"]["amount"] == 27


async def test_dispute_suspends_add_ons_and_erasure_keeps_their_figures(backend: Backend) -> None:
    bar = await Bar.open(backend)
    order, page = await bar.buy(2)
    code = (await bar.ticket(order["ticketIds"][0]))["code"]
    phone = await bar.phone()
    await bar.redeem(phone, code)
    await bar.sale.dispute(order["id"], page)
    assert await bar.redeem(phone, code) == "disputed"

    path = f"/internal/people/{bar.buyer.id}"
    export = await backend.ticketing("GET", path, headers=await backend.service())
    assert '"name":"Drink","quantity":2,"redeemedAt":["' in export.text
    await backend.delete_account(bar.buyer)
    await backend.drain()
    assert await bar.figures() == (3, 2, 1, 12)


async def test_move_keeps_redemptions_and_the_withdrawal(backend: Backend) -> None:
    bar = await Bar.open(backend)
    ticket = await bar.held_ticket(2)
    phone = await bar.phone()
    assert await bar.redeem(phone, ticket["code"]) == "accepted"

    await bar.sale.edit(days=20, location=OTHER_VENUE)

    assert await bar.redeem(phone, ticket["code"]) == "too-early"
    quote = await bar.sale.call("GET", f"/orders/{ticket['orderId']}/return-quote", bar.buyer)
    assert (quote["amount"]["amount"], await bar.figures()) == (21, (3, 2, 1, 12))


async def test_add_ons_follow_their_event(backend: Backend) -> None:
    bar = await Bar.open(backend, hours=240)
    sale = bar.sale
    ticket = await bar.held_ticket(2)
    phone = await bar.phone()
    assert await bar.redeem(phone, ticket["code"]) == "too-early"
    await upload(phone, bar.redemption(ticket["code"]))
    assert await bar.figures() == (3, 2, 0, 12)

    for target in (("event", sale.event_id, "hide"), ("profile", sale.club.id, "suspend")):
        await backend.restrict(*target)
        assert (await sale.visit("add-ons")).status_code == 404
        await backend.restrict(*target[:2])

    await sale.edit(days=-3)
    assert (await bar.ticket(ticket["id"]))["addOns"] == ticket["addOns"]

    await sale.cancel_or_delete()
    await wait_for(bar.figures, (5, 0, 0, 0))
    assert (await sale.send("POST", "add-ons", **DRINK | {"name": "Late"})).status_code == 409
    await sale.cancel_or_delete()
    assert (await sale.visit("add-ons")).status_code in {403, 404}
