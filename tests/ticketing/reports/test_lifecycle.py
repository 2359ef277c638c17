"""What the organizer's reports, promoter totals and order tools show after each change."""

from typing import Any

from in_process.backend import Backend
from ticketing.live_sale import LiveSale, wait_for

MESSAGE: dict[str, Any] = {"subject": "Doors", "text": "We open at ten."}


async def totals(sale: LiveSale) -> tuple[int, float]:
    """Return the sold tickets and the revenue, after checking that all reports agree."""
    report = await sale.call("GET", "sales")
    overview_path = f"/organizations/{sale.club.id}/sales/events?eventIds={sale.event_id}"
    rows = [
        report,
        *report["days"],
        *report["sources"],
        *(await sale.call("GET", overview_path))["items"],
        *(await sale.call("GET", "promoters"))["items"],
    ]
    assert {row["source"] for row in report["sources"]} <= {"promoter"}
    (figures,) = {(row["sold"], row["revenue"]["amount"]) for row in rows}
    return figures


async def attendees(sale: LiveSale) -> list[str]:
    return [row["attendeeName"] for row in (await sale.call("GET", "attendees"))["items"]]


async def search(sale: LiveSale, query: str) -> list[Any]:
    page = await sale.call("GET", f"/organizations/{sale.club.id}/orders?{query}")
    return [order["id"] for order in page["items"]]


async def test_reports_agree_after_each_change_of_a_ticket(backend: Backend) -> None:
    sale = await LiveSale.open(backend, hours=8, quantity=4)
    await sale.call("POST", "promoters", name="Owl", ref="owl")
    buyer, friend = [await backend.register() for _ in range(2)]
    order, payment_page = await sale.buy(buyer, 4, ref="owl")
    given, listed, used, refunded = order["ticketIds"]

    await sale.transfer(given, buyer, friend)
    assert await totals(sale) == (4, 60)
    assert await attendees(sale) == ["Zelda", *[buyer.username] * 3]
    assert await search(sale, "query=zelda") == [order["id"]]

    await sale.call("PUT", f"/tickets/{listed}/resale", buyer)
    assert (await totals(sale), len(await attendees(sale))) == ((3, 60), 3)
    await sale.call("DELETE", f"/tickets/{listed}/resale", buyer)

    await sale.call("PUT", f"/ticket-types/{sale.type_id}", price=30, quantity=4)
    await sale.call("POST", f"/tickets/{used}/admission")
    assert (await sale.call("GET", "sales"))["types"][0]["admitted"] == 1
    await sale.call("POST", f"/orders/{order['id']}/refund", ticketIds=[refunded])
    assert (await totals(sale), len(await attendees(sale))) == ((3, 45), 3)

    await sale.dispute(order["id"], payment_page)
    assert (await totals(sale), len(await attendees(sale))) == ((3, 45), 1)
    assert (await sale.call("GET", f"/ticket-types/{sale.type_id}"))["availableQuantity"] == 1
    assert (await sale.send("POST", f"/orders/{order['id']}/resend")).status_code == 409
    assert (await sale.send("POST", f"/tickets/{listed}/reissue", generation=0)).status_code == 409

    await backend.delete_account(buyer)
    await backend.drain()
    assert (await totals(sale), await attendees(sale)) == ((3, 45), [""])


async def test_holder_of_listed_ticket_can_be_messaged_but_gets_no_code(backend: Backend) -> None:
    sale = await LiveSale.open(backend, quantity=1)
    buyer = await backend.register()
    order, _ = await sale.buy(buyer)
    ticket_path = f"/tickets/{order['ticketIds'][0]}"
    await sale.call("PUT", f"{ticket_path}/resale", buyer)

    assert (await sale.call("POST", "messages", **MESSAGE))["recipientCount"] == 1
    assert (await sale.send("POST", f"/orders/{order['id']}/resend")).status_code == 409
    assert (await sale.send("POST", f"{ticket_path}/reissue", generation=0)).status_code == 409


async def test_reports_follow_the_event_and_outlive_it(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    link = (await sale.call("POST", "promoters", name="Owl", ref="owl"))["salesUrl"]
    promoter = {"Authorization": f"Bearer {link.partition('#')[2]}"}
    buyer = await backend.register()
    order, _ = await sale.buy(buyer, ref="owl")

    for days in (-3, 30):
        await sale.edit(days=days)
        own_sales = await backend.ticketing("GET", "/promoter/sales", headers=promoter)
        assert own_sales.json()["date"] == sale.start.isoformat()
    await backend.sell(sale.club, sale.event_id, type="Late")
    assert [row["sold"] for row in (await sale.call("GET", "sales"))["types"]] == [1, 0]

    for target in (("event", sale.event_id), ("profile", sale.club.id)):
        await backend.restrict(*target, "hide" if target[0] == "event" else "suspend")
        assert (await totals(sale), await search(sale, "")) == ((1, 15), [order["id"]])
        own_sales = await backend.ticketing("GET", "/promoter/sales", headers=promoter)
        assert own_sales.status_code == 404
        await backend.restrict(*target)

    await sale.cancel_or_delete()
    await wait_for(lambda: search(sale, "orderState=refunded"), [order["id"]])
    assert (await sale.send("POST", "messages", **MESSAGE)).status_code == 409
    await sale.cancel_or_delete()
    assert (await totals(sale), await attendees(sale)) == ((0, 0), [])
    assert await search(sale, "") == [order["id"]]
