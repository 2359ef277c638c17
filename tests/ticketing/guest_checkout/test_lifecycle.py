"""What a guest buyer's link shows and allows after changes of the event and the tickets."""

from typing import Any

import pytest

from in_process.backend import Backend
from ticketing.guest_checkout.buyer import Buyer
from ticketing.live_sale import OTHER_VENUE, LiveSale


@pytest.mark.parametrize("move", [{"days": -3}, {"days": 30}, {"location": OTHER_VENUE}], ids=str)
async def test_move_during_the_payment_lets_guest_withdraw_in_full(
    backend: Backend, move: dict[str, Any]
) -> None:
    sale = await LiveSale.open(backend)
    link = await Buyer(backend).buy(sale.type_id)
    await sale.call("PUT", f"/ticket-types/{sale.type_id}", price=40, quantity=100)
    await sale.edit(**move)
    await backend.submit_payment((await link.order())["paymentUrl"], "pay")
    order = await link.wait_for("receipts")
    await backend.drain()
    assert not any(item.get("isRefundExcluded") for item in order["tickets"] + await link.tickets())

    event = await link.own(f"events/{sale.event_id}")
    venue = move.get("location", {"name": "Teatro Brina"})["name"]
    assert (event["date"], event["locationName"]) == (sale.start.isoformat(), venue)
    inbox = await backend.notifications("GET", "/v2/notifications", headers=sale.club.auth)
    assert [item["metadata"].get("hasEventMoved") for item in inbox.json()["items"]] == [True]
    body = {"ticketIds": order["ticketIds"], "expectedAmount": 15}
    assert (await link.call("POST", "/return", json=body)).status_code == 200
    assert (await link.order())["refunded"]["amount"] == 15


async def test_link_shows_tickets_and_refund_whatever_happens_to_the_organizer(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, hours=8)
    link = await Buyer(backend).buy(sale.type_id, 2, pays=True)
    tickets = (await link.order())["tickets"] + await link.tickets()
    assert all(ticket["isRefundExcluded"] for ticket in tickets)
    await sale.call("POST", f"/tickets/{(await link.order())['ticketIds'][0]}/admission")

    for *target, measure in (
        ("event", sale.event_id, "hide"),
        ("profile", sale.club.id, "suspend"),
    ):
        await backend.restrict(*target, measure)
        used, valid = await link.tickets()
        assert (used["status"]["value"], bool(valid["code"])) == ("USED", True)
        assert (await Buyer(backend).checkout(sale.type_id)).status_code == 404
        await backend.restrict(*target)

    await backend.delete_account(sale.club)
    assert (await link.wait_for("refunded"))["refunded"]["amount"] == 30


async def test_link_shows_the_refund_of_a_cancelled_and_deleted_event(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    link = await Buyer(backend).buy(sale.type_id, pays=True)
    await sale.cancel_or_delete()
    await link.wait_for("refunded")
    await sale.cancel_or_delete()
    event = await link.own(f"events/{sale.event_id}")
    assert (event["status"], (await link.order())["refunded"]["amount"]) == ("CANCELLED", 15)
