"""Counts, voids, table balances and the ledger."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import pytest

from in_process.backend import Backend
from services.kit.runtime.clock import utc_now
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.box_office.application.personal_data import BoxOfficeData
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.tables.application.bookings import NoShows
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, PRICE, Till
from ticketing.box_office.night import START_MINUTES, Night
from ticketing.moderation import audit_entries, error_of

night = fixtures.night
BALANCE = 30_000


async def test_expected_cash_is_hidden_until_the_count_which_is_final(night: Night) -> None:
    till = await night.till()
    await till.sell(3)
    await till.sell(1, tender="card")
    movements = [
        till.entry("movement", amount=-2_000, reason="To the safe"),
        till.entry("movement", amount=700, reason="Change"),
        till.entry("open", cashier="Eve", amount=0),
    ]
    assert await till.upload(*movements) == ["stored", "stored", "already-open"]
    path = f"box-office/shifts/{till.shift_id}"
    assert "result" not in (await till.sync())["shift"]
    assert "result" not in (await night.shifts())[0]
    assert error_of(await night.send("GET", f"{path}/entries")) == (409, "shift-open")

    result = await till.close(13_000)

    assert result == {"counted": 13_000, "expected": 13_200, "difference": -200, "card": PRICE}
    assert await till.upload(till.entry("close", amount=13_200)) == ["shift-closed"]
    assert error_of(await night.send("POST", f"{path}/count", counted=132)) == (409, "shift-closed")
    (shift,) = await night.shifts()
    assert (shift["cashier"], shift["result"]["difference"]["amount"]) == ("Ada", -2)
    assert await night.ledger() == {
        "door_cash": 13_000,
        "door_card": PRICE,
        "door_tickets": -4 * PRICE,
        "door_movements": 2_000 - 700 - FLOAT,
        "door_differences": 200,
    }


async def test_door_money_enters_neither_a_settlement_nor_the_reconciliation(night: Night) -> None:
    await (await night.till()).sell(2)
    (order,) = await night.orders()

    subjects = [subject async for subject in MongoMatches(night.database).iter_open_subjects()]

    assert await night.ledger() == {
        "door_cash": FLOAT + 2 * PRICE,
        "door_tickets": -2 * PRICE,
        "door_movements": -FLOAT,
    }
    assert [item for item in subjects if night.event_id in item or item == order["_id"]] == []
    assert {"payment", "bookAt", "booking"}.isdisjoint(order)


async def test_entries_after_the_organizers_count_change_the_difference_visibly(
    night: Night,
) -> None:
    till = await night.till()
    path = f"box-office/shifts/{till.shift_id}/count"
    assert await night.call("POST", path, counted=130) == await night.call(
        "POST", path, counted=130
    )

    assert await till.upload(till.sale(2)) == ["shift-closed"]

    result = (await night.shifts())[0]["result"]
    amounts = [result[name]["amount"] for name in ("expectedAtCount", "expected", "difference")]
    assert (amounts, result["isClosedByOrganizer"]) == ([100, 130, 0], True)
    assert "door_differences" not in await night.ledger()


async def test_void_counts_only_after_another_lead_has_approved_it(night: Night) -> None:
    till = await night.till("lead")
    scanner = await night.device()
    lead = await night.device("lead")
    sale = await till.sell(2)
    void_id = await till.void(sale)

    assert error_of(await till.decide(void_id)) == (403, "own-void")
    assert error_of(await scanner.decide(void_id)) == (403, "forbidden")
    pending = [(await device.sync())["pendingVoids"] for device in (till, scanner, lead)]
    assert [[void["id"] for void in voids] for voids in pending] == [[], [], [void_id]]
    assert till.shift_id not in str(pending)
    assert await night.inside() == 2

    responses = await asyncio.gather(lead.decide(void_id), lead.decide(void_id))

    assert [response.status_code for response in responses] == [200, 200]
    assert error_of(await lead.decide(void_id, is_approved=False)) == (409, "void-decided")
    again = till.entry("void", targetId=sale["id"], reason="Again")
    assert (await till.upload(again), await till.pay(sale)) == (["already-voided"], "invalid")
    assert (await till.close(FLOAT))["difference"] == 0
    assert (await night.inside(), await night.stock()) == (0, (100, 0, 0))
    _, sold, void, *_ = await night.entries(till)
    assert (sold["amount"]["amount"], void["voidState"]) == (30, "approved")
    assert (void["reason"], void["decidedBy"]) == ("Wrong tender", "Lea")
    assert await night.ledger() == {"door_cash": FLOAT, "door_movements": -FLOAT}
    actions = [entry["action"] for entry in await audit_entries(night.backend, night.club.id)]
    assert [action for action in actions if action.startswith("shift.")] == [
        *("shift.open", "shift.approve-void", "shift.close")
    ]


async def test_rejected_void_leaves_the_sale_and_can_be_requested_again(night: Night) -> None:
    till = await night.till()
    other = await night.till()
    sale = await till.sell(1)
    void_id = await till.void(sale)
    (pending,) = (await night.call("GET", "box-office/voids"))["items"]

    await night.call("POST", f"box-office/voids/{void_id}/decision", isApproved=False)

    assert (pending["entry"]["id"], pending["cashier"]) == (void_id, "Ada")
    assert (await till.sync())["shift"]["voids"][0]["state"] == "rejected"
    assert await other.upload(other.entry("void", targetId=sale["id"], reason="x")) == ["invalid"]
    await till.void(sale)
    assert ((await till.close(0))["expected"], await night.inside()) == (FLOAT + PRICE, 1)


async def test_abandoned_sale_is_never_stored_later_and_a_stored_one_needs_a_lead(
    night: Night,
) -> None:
    till = await night.till()
    delayed = till.sale(1)
    stored = await till.sell(2)

    abandons = [till.entry("abandon", targetId=sale["id"]) for sale in (delayed, stored)]
    assert await till.upload(*abandons) == ["stored", "stored"]

    assert await till.pay(delayed) == "invalid"
    (void,) = (await till.sync())["shift"]["voids"]
    assert (void["targetId"], void["state"], await night.inside()) == (stored["id"], "pending", 2)


async def test_co_host_can_neither_sell_nor_decide_a_void(night: Night) -> None:
    co_host = await night.backend.register("organization")
    collaborators = {"$set": {"collaboratorIds": [co_host.id]}}
    await night.database["events"].update_one({"_id": night.event_id}, collaborators)
    till = await night.till()
    void_id = await till.void(await till.sell(1))
    device: dict[str, Any] = {"name": "Phone", "kind": "lead", "gateId": "main"}

    selling = await night.sale.send("POST", "door/devices", co_host, **device, canSell=True)
    lead = await night.pair(await night.sale.call("POST", "door/devices", co_host, **device))

    assert (selling.status_code, (await lead.decide(void_id)).status_code) == (403, 403)
    assert (await lead.sync())["pendingVoids"] == []


async def book_table(night: Night, **fields: Any) -> str:
    """Book a table for 300 USD without a deposit, and return the order's ID."""
    zone = await night.call(
        "POST",
        "table-zones",
        name="Terrace",
        tables=[{"name": "T1", "minParty": 1, "maxParty": 4}],
        rates=[{"name": "Bottle", "price": 300, "includedGuests": 4}],
        **fields,
    )
    buyer = await night.backend.register()
    item = {
        "ticketTypeId": zone["id"],
        "attendeeName": "Bea",
        "tableRateId": zone["rates"][0]["id"],
    }
    checkout = await night.backend.checkout(buyer, zone["id"], items=[item])
    assert checkout.is_success, checkout.text
    return str((await night.backend.order(buyer, checkout.json()["orderId"], "COMPLETED"))["id"])


def balance(till: Till, order_id: str, amount: int = BALANCE) -> dict[str, Any]:
    return till.entry("balance", orderId=order_id, amount=amount, tender="cash")


@pytest.mark.smoke
async def test_table_balance_is_paid_once_and_is_due_again_after_its_void(night: Night) -> None:
    order_id = await book_table(night)
    first = await night.till()
    second = await night.till()
    payment = balance(first, order_id)
    duplicate = balance(second, order_id)

    async def void(till: Till, entry: dict[str, Any]) -> None:
        path = f"box-office/voids/{await till.void(entry)}/decision"
        await night.call("POST", path, isApproved=True)

    assert await first.pay(balance(first, order_id, 100)) == "price-changed"
    assert await first.pay(payment) == "accepted"
    assert await second.pay(balance(second, order_id)) == "already-paid"
    assert await second.upload(duplicate) == ["already-paid"]
    assert (await night.ledger())["door_tables"] == -2 * BALANCE
    await void(first, payment)
    assert await first.pay(balance(first, order_id)) == "already-paid"
    await void(second, duplicate)
    assert await first.pay(balance(first, order_id)) == "accepted"
    assert (await first.close(FLOAT + BALANCE))["difference"] == 0
    assert len((await night.call("GET", "box-office/prices"))["items"]) == 1


async def bookings(night: Night) -> list[Any]:
    return [item["booking"] for item in (await night.call("GET", "table-bookings"))["items"]]


async def test_rest_of_a_partly_paid_balance_is_taken_once(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    part = balance(till, order_id, 1)

    assert await till.upload(part) == ["wrong-price"]
    assert await till.pay(balance(till, order_id)) == "price-changed"
    assert await till.pay(balance(till, order_id, BALANCE - 1)) == "accepted"
    assert await till.pay(balance(till, order_id, BALANCE - 1)) == "already-paid"
    await night.call("POST", f"box-office/voids/{await till.void(part)}/decision", isApproved=True)

    [booking] = await bookings(night)
    assert (booking["balancePaid"]["amount"], booking["balanceDue"]["amount"]) == (299.99, 0.01)


async def test_ended_booking_is_listed_until_its_balance_is_returned(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    payment = balance(till, order_id)
    assert await till.pay(payment) == "accepted"

    await night.call("POST", f"/orders/{order_id}/refund")

    [booking] = await bookings(night)
    assert (booking["isEnded"], booking["balanceToReturn"]["amount"]) == (True, 300)
    [row] = (await night.call("GET", "night-report"))["tables"]
    assert row["state"] == "balance-to-return"
    path = f"box-office/voids/{await till.void(payment)}/decision"
    await night.call("POST", path, isApproved=True)
    assert await bookings(night) == []


async def test_balance_of_a_counted_shift_is_paid_back_once_from_another_drawer(
    night: Night,
) -> None:
    order_id = await book_table(night)
    first = await night.till()
    second = await night.till()
    assert await first.pay(balance(first, order_id)) == "accepted"
    await first.close(FLOAT + BALANCE)
    assert await second.pay(balance(second, order_id, -BALANCE)) == "price-changed"
    await night.call("POST", f"/orders/{order_id}/refund")
    (ticket,) = (await second.post("/door/sync", unsentScans=0)).json()["tickets"]
    assert ticket["table"]["balanceToReturn"]["amount"] == 300

    assert await first.upload(balance(first, order_id, -BALANCE)) == ["shift-closed"]
    assert await second.pay(balance(second, order_id, -BALANCE)) == "accepted"

    assert await second.pay(balance(second, order_id, -BALANCE)) == "price-changed"
    assert await bookings(night) == []
    assert (await second.close(0))["expected"] == FLOAT - BALANCE
    assert "door_tables" not in await night.ledger()
    report = await night.call("GET", "night-report")
    assert [(row["kind"], row["amount"]) for row in report["adjustments"]] == [("repayment", 300)]
    (line,) = (line for line in report["lines"] if line["kind"] == "table-balance")
    assert (line["quantity"], line["revenue"], line["returned"]) == (0, 0, 300)
    assert "Table balance paid back" in (await night.send("GET", "night-report/csv")).text


async def test_balance_that_was_paid_back_is_not_returned_again_by_a_void(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    payment = balance(till, order_id)
    repayment = balance(till, order_id, -BALANCE)
    await till.pay(payment)
    await night.call("POST", f"/orders/{order_id}/refund")
    assert await till.upload(repayment, balance(till, order_id, -1)) == ["stored", "wrong-price"]

    path = f"box-office/voids/{await till.void(payment)}/decision"
    assert error_of(await night.send("POST", path, isApproved=True)) == (409, "balance-returned")

    path = f"box-office/voids/{await till.void(repayment)}/decision"
    await night.call("POST", path, isApproved=True)
    assert [item["balanceToReturn"]["amount"] for item in await bookings(night)] == [300]


async def test_balance_that_is_uploaded_after_a_no_show_reinstates_it(night: Night) -> None:
    order_id = await book_table(night, holdMinutes=0)
    till = await night.till()
    staff = night.backend.dependency("ticketing", "table_bookings")
    no_shows = NoShows(
        events=staff.events,
        orders=staff.orders,
        tables=staff.tables,
        devices=AsyncMock(list_by_event=AsyncMock(return_value=[])),
        writer=staff.writer,
        transaction=staff.transaction,
    )
    # The job itself would release the bookings of other tests too.
    later = replace(no_shows, clock=lambda: utc_now() + timedelta(minutes=START_MINUTES + 60))
    await staff.transaction(lambda: later._release(order_id))
    assert [item["state"] for item in await bookings(night)] == ["no-show"]

    assert await till.pay(balance(till, order_id)) == "not-found"
    assert await till.upload(balance(till, order_id)) == ["stored"]
    await no_shows.process_due()

    [booking] = await bookings(night)
    assert (booking["state"], booking["isEnded"]) == ("arrived", False)
    assert (booking["balanceDue"]["amount"], booking["balanceToReturn"]["amount"]) == (0, 0)


async def test_balance_of_another_event_or_a_cancelled_booking_is_not_taken(
    backend: Backend, night: Night
) -> None:
    order_id = await book_table(night)
    till = await night.till()
    stranger = await (await Night.open(backend)).till()

    assert await stranger.pay(balance(stranger, order_id)) == "not-found"
    assert await stranger.upload(balance(stranger, order_id)) == ["unknown-booking"]
    await night.call("POST", f"/orders/{order_id}/refund")

    assert await till.pay(balance(till, order_id)) == "not-found"
    assert await till.upload(balance(till, order_id)) == ["unknown-booking"]
    order = await night.database["orders"].find_one({"_id": order_id}) or {}
    assert "balanceEntryId" not in order["table"]
    [booking] = await bookings(night)
    assert (booking["isEnded"], booking["balanceToReturn"]["amount"]) == (True, BALANCE / 100)
    assert await till.pay(balance(till, order_id, -BALANCE)) == "accepted"
    assert await till.pay(balance(till, order_id, -BALANCE)) == "price-changed"


async def test_names_are_erased_after_the_retention_period_but_the_sums_remain(
    night: Night,
) -> None:
    till = await night.till()
    await (await night.device("lead")).decide(await till.void(await till.sell(1)))
    await till.close(FLOAT)
    data = BoxOfficeData(shifts=MongoShifts(night.database))
    await data.erase_expired()
    assert "Ada" in str([line async for line in data.export(night.club.id)])
    expired = {"$set": {"updatedAt": utc_now() - timedelta(days=91)}}
    await night.database["door_shifts"].update_one({"shiftId": till.shift_id}, expired)

    await data.erase_expired()

    query = {"eventId": night.event_id}
    rows = [
        await night.database[name].find(query).to_list() for name in ("door_shifts", "door_entries")
    ]
    assert [word for word in ("'Ada'", "'Lea'", "Wrong tender", "Phone") if word in str(rows)] == []
    assert (await night.shifts())[0]["result"]["voids"] == 1
