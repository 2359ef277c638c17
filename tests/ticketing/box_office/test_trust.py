"""What a dishonest cashier, a lead or the finder of a phone can do to a shift."""

from typing import Any

import httpx
import pytest

from client import Person
from services.ticketing.box_office import storage
from teams.steps import acting_for, join, verify_email
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, MINUTE, PRICE, Till, new_id, now
from ticketing.box_office.night import START_MINUTES, Night
from ticketing.box_office.test_shifts import BALANCE, balance, book_table
from ticketing.moderation import error_of

night = fixtures.night


async def count(night: Night, till: Till, counted: float) -> Any:
    path = f"box-office/shifts/{till.shift_id}/count"
    return (await night.call("POST", path, counted=counted))["result"]


async def test_member_who_added_the_selling_device_cannot_approve_its_voids(night: Night) -> None:
    await verify_email(night.backend, night.club)
    member = await join(night.backend, night.club, "door-lead")
    colleague = await join(night.backend, night.club, "door-lead")

    async def post(person: Person, path: str, **body: Any) -> httpx.Response:
        path = f"/events/{night.event_id}/{path}"
        headers = acting_for(night.club, person)
        return await night.backend.ticketing("POST", path, json=body, headers=headers)

    device = {"name": "Phone", "kind": "lead", "gateId": "main"}
    till = await night.pair((await post(member, "door/devices", **device, canSell=True)).json())
    lead = await night.pair((await post(member, "door/devices", **device)).json())
    void_id = await till.void(await till.sell(2))
    path = f"box-office/voids/{void_id}/decision"

    assert error_of(await lead.decide(void_id)) == (403, "own-device")
    assert error_of(await post(member, path, isApproved=True)) == (403, "own-device")
    assert (await post(colleague, path, isApproved=True)).status_code == 204
    await till.close(0)
    assert (await night.entries(till))[1]["deciderId"] == colleague.id


async def test_lead_who_sells_on_the_owners_device_cannot_approve_under_the_same_name(
    night: Night,
) -> None:
    await verify_email(night.backend, night.club)
    member = await join(night.backend, night.club, "door-lead")
    colleague = await join(night.backend, night.club, "door-lead")
    till = await night.device(can_sell=True)
    await till.upload(till.entry("open", cashier=member.username.upper(), amount=FLOAT))
    void_id = await till.void(await till.sell(2))
    path = f"/events/{night.event_id}"
    device = {"name": "Phone", "kind": "lead", "gateId": "main"}
    added = await night.backend.ticketing(
        "POST", f"{path}/door/devices", json=device, headers=acting_for(night.club, colleague)
    )
    lead = await night.pair(added.json())

    in_workspace = await night.backend.ticketing(
        "POST",
        f"{path}/box-office/voids/{void_id}/decision",
        json={"isApproved": True},
        headers=acting_for(night.club, member),
    )
    on_device = await lead.post(
        "void-decisions", voidId=void_id, isApproved=True, decidedBy=member.username
    )
    added = await night.backend.ticketing(
        "POST", f"{path}/door/devices", json=device, headers=acting_for(night.club, member)
    )
    under_another_name = await (await night.pair(added.json())).decide(void_id)

    rejections = [in_workspace, on_device, under_another_name]
    assert [response.status_code for response in rejections] == [403] * 3
    assert {error_of(response) for response in rejections} == {(403, "own-shift")}
    assert (await lead.decide(void_id)).is_success
    await till.close(FLOAT)
    account = await night.database["users"].find_one({"_id": colleague.id}) or {}
    (void,) = (await night.call("GET", "night-report"))["adjustments"]
    assert void["decidedBy"] == f"Lea ({account.get('name') or colleague.username})"


async def test_cashier_cannot_approve_by_reordering_the_name(night: Night) -> None:
    till, lead = await night.device(can_sell=True), await night.device("lead")
    await till.upload(till.entry("open", cashier="Ada Rossi", amount=FLOAT))
    decision = {"voidId": await till.void(await till.sell(1)), "isApproved": True}

    for name in ("Rossi Ada", "rossi, ada"):
        response = await lead.post("void-decisions", **decision, decidedBy=name)
        assert response.status_code == 403
        assert error_of(response) == (403, "own-shift")
    assert (await lead.post("void-decisions", **decision, decidedBy="Ben Rossi")).is_success


@pytest.mark.parametrize("tender", ["cash", "card"])
async def test_repayment_that_is_not_owed_lowers_no_sum(night: Night, tender: str) -> None:
    order_id = await book_table(night)
    till = await night.till()
    never_paid, twice, no_booking = (
        {**balance(till, booking_id, -amount), "tender": tender}
        for booking_id, amount in [(order_id, 1_000), (order_id, BALANCE), (new_id(), 2_000)]
    )
    assert await till.upload(never_paid, no_booking) == ["wrong-price", "unknown-booking"]
    assert await till.pay(balance(till, order_id)) == "accepted"
    await night.call("POST", f"/orders/{order_id}/refund")
    assert await till.upload(never_paid, no_booking) == ["duplicate"] * 2
    assert await till.upload(balance(till, order_id, -BALANCE), twice) == ["stored", "wrong-price"]

    result = await till.close(FLOAT - 3_000)

    assert (result["expected"], result["difference"], result["card"]) == (FLOAT, -3_000, 0)
    assert "door_tables" not in await night.ledger()
    report = await night.call("GET", "night-report")
    assert (report["revenue"], report["shiftConflicts"]) == (0, 3)
    assert [(row["kind"], row["amount"]) for row in report["adjustments"]] == [("repayment", 300)]
    (line,) = (line for line in report["lines"] if line["kind"] == "table-balance")
    assert (line["quantity"], line["revenue"]) == (0, 0)


async def test_backdated_payment_does_not_make_an_unrelated_repayment_count(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    backdated = balance(till, order_id, 1)
    await till.upload(balance(till, order_id), balance(till, order_id, -BALANCE))
    await night.call("POST", f"/orders/{order_id}/refund")
    await till.close(FLOAT)

    await till.upload(backdated)

    assert (await till.sync())["shift"]["result"]["difference"] == -BALANCE - 1


def card_balance(till: Till, order_id: str, amount: int = BALANCE) -> dict[str, Any]:
    return {**balance(till, order_id, amount), "tender": "card"}


@pytest.mark.parametrize("is_card_first", [False, True])
async def test_excess_from_an_invented_card_payment_is_not_repaid_in_cash(
    night: Night, *, is_card_first: bool
) -> None:
    order_id = await book_table(night)
    till = await night.till()
    payments = [balance(till, order_id), card_balance(till, order_id)]
    results = await till.upload(*(reversed(payments) if is_card_first else payments))
    assert results == ["stored", "already-paid"]

    assert await till.pay(balance(till, order_id, -BALANCE)) == "wrong-tender"
    assert await till.upload(balance(till, order_id, -BALANCE)) == ["wrong-tender"]

    assert await till.pay(card_balance(till, order_id, -BALANCE)) == "accepted"
    assert (await till.close(FLOAT))["difference"] == -BALANCE


async def test_ended_booking_is_repaid_in_cash_only_up_to_its_cash_payments(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    await till.upload(balance(till, order_id, 1_000), card_balance(till, order_id, BALANCE - 1_000))
    await night.call("POST", f"/orders/{order_id}/refund")

    repayments = [balance(till, order_id, -amount) for amount in (BALANCE, 1_000, 1)]

    assert await till.upload(*repayments) == ["wrong-tender", "stored", "wrong-tender"]
    assert (await till.close(FLOAT))["difference"] == 0


async def test_many_small_payments_do_not_hide_a_card_payment(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(storage, "MAX_VOIDS", 2)
    order_id = await book_table(night)
    till = await night.till()
    await till.upload(balance(till, order_id, 1), balance(till, order_id, 1))
    await till.upload(card_balance(till, order_id))
    await night.call("POST", f"/orders/{order_id}/refund")

    assert await till.upload(balance(till, order_id, -BALANCE)) == ["wrong-tender"]


async def test_voided_card_payment_does_not_prevent_a_cash_repayment(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    mistake = card_balance(till, order_id)
    await till.upload(mistake, balance(till, order_id))
    path = f"box-office/voids/{await till.void(mistake)}/decision"
    await night.call("POST", path, isApproved=True)
    await night.call("POST", f"/orders/{order_id}/refund")

    assert await till.pay(balance(till, order_id, -BALANCE)) == "accepted"


async def test_void_is_to_be_checked_unless_the_organization_approved_it_in_the_workspace(
    night: Night,
) -> None:
    await verify_email(night.backend, night.club)
    member = await join(night.backend, night.club, "door-lead")
    till = await night.till()
    lead = await night.device("lead")
    void_ids = [await till.void(await till.sell(1)) for _ in range(4)]
    paths = [f"/events/{night.event_id}/box-office/voids/{key}/decision" for key in void_ids]
    await night.call("POST", paths[0], isApproved=True)
    await lead.decide(void_ids[1], is_approved=False)
    await till.close(FLOAT + PRICE)
    assert (await night.call("GET", "night-report"))["staffOutflows"] == 0

    await lead.decide(void_ids[2])
    await night.backend.ticketing(
        "POST", paths[3], json={"isApproved": True}, headers=acting_for(night.club, member)
    )

    report = await night.call("GET", "night-report")
    assert (report["takings"]["difference"], report["staffOutflows"]) == (0, 2)
    csv = (await night.send("GET", "night-report/csv")).text
    assert 'paid-outs and repayments by staff",2' in csv


async def test_paid_out_and_repayment_are_to_be_checked_after_the_count(night: Night) -> None:
    order_id = await book_table(night)
    till = await night.till()
    await till.pay(balance(till, order_id))
    await night.call("POST", f"/orders/{order_id}/refund")
    movements = [till.entry("movement", amount=amount, reason="Ice") for amount in (500, -500)]
    await till.upload(*movements, balance(till, order_id, -BALANCE))
    assert (await night.call("GET", "night-report"))["staffOutflows"] == 0

    await till.close(FLOAT)

    assert (await night.call("GET", "night-report"))["staffOutflows"] == 2


async def test_shifts_of_a_revoked_phone_are_not_open_and_shrink_no_allotment(night: Night) -> None:
    await night.set_prices({"amount": 15}, quota=100)
    stolen = await night.device(can_sell=True)
    await night.call("DELETE", f"door/devices/{stolen.id}")
    await stolen.upload(stolen.entry("open", cashier="Eve", amount=0))

    till = await night.till()

    report = await night.call("GET", "night-report")
    assert [shift["cashier"] for shift in report["shifts"]] == ["Ada"]
    assert (report["openShifts"], report["shiftConflicts"]) == (1, 1)
    assert await till.allotment() == 33


async def test_revoked_device_closes_no_shift_and_changes_no_sum(night: Night) -> None:
    till = await night.till()
    await till.sell(4)
    await night.call("DELETE", f"door/devices/{till.id}")
    theft = [till.entry("movement", amount=-4 * PRICE, reason="Ice"), till.entry("close", amount=0)]

    assert await till.upload(*theft) == ["revoked-device"] * 2
    result = await count(night, till, 100)
    till.shift_id = new_id()
    invented = [
        till.entry("open", cashier="Eve", amount=0),
        till.sale(50, tender="card"),
        till.entry("close", amount=0),
    ]
    assert await till.upload(*invented) == ["revoked-device"] * 3

    assert (result["difference"]["amount"], result["disregardedCash"]["amount"]) == (-60, -60)
    assert "result" not in (await night.shifts())[1]
    assert (await count(night, till, 0))["cardSales"]["amount"] == 0
    assert [entry["isDisregarded"] for entry in await night.entries(till)] == [True] * 3 + [False]
    assert "door_card" not in await night.ledger()
    assert (await night.call("GET", "night-report"))["revenue"] == 60


async def test_uploads_of_a_revoked_phone_count_once_it_is_paired_again(night: Night) -> None:
    till = await night.till()
    await night.call("DELETE", f"door/devices/{till.id}")
    queue = [till.sale(2), till.entry("movement", amount=-500, reason="Ice")]
    await till.upload(*queue)
    assert await till.upload(*queue) == ["duplicate"] * 2
    paired = await night.device(can_sell=True)
    paired.shift_id = till.shift_id

    assert await paired.upload(till.opening, *queue) == ["duplicate", "over-allotment", "stored"]

    assert await paired.upload(*queue) == ["duplicate"] * 2
    assert (await paired.close(FLOAT + 2 * PRICE - 500))["difference"] == 0
    assert ((await night.shifts())[0]["result"]["disregarded"], await night.inside()) == (0, 2)


async def test_entries_after_the_count_do_not_erase_a_shortage(night: Night) -> None:
    till = await night.till()
    sale = await till.sell(2)
    await till.close(FLOAT)
    late = [
        till.entry("movement", amount=-2 * PRICE, reason="Ice"),
        till.entry("void", targetId=sale["id"], reason="Left"),
        till.entry("abandon", targetId=sale["id"]),
    ]

    assert await till.upload(*late) == ["shift-closed"] * 3

    assert (await till.sync())["shift"]["result"]["difference"] == -2 * PRICE
    assert (await night.call("GET", "box-office/voids"))["items"] == []


async def test_device_cannot_write_to_or_close_the_shift_of_another(night: Night) -> None:
    till = await night.till()
    other = await night.till()
    other.shift_id = till.shift_id
    entries = [
        other.entry("open", cashier="Eve", amount=0),
        other.entry("movement", amount=5_000, reason="Change"),
        other.entry("close", amount=0),
    ]

    assert "shift" not in await other.sync()
    assert await other.upload(*entries) == ["other-device"] * 3
    assert await other.upload(*entries) == ["duplicate"] * 3
    assert await other.pay(other.sale(1)) == "forbidden"

    assert (await till.close(FLOAT))["difference"] == 0


async def test_sale_dated_before_the_opening_or_the_last_complete_sync_is_a_conflict(
    night: Night,
) -> None:
    await night.set_prices({"amount": 10, "untilMinutes": -START_MINUTES - 30}, {"amount": 15})
    till = await night.device(can_sell=True)
    opened_at = now() - 60 * MINUTE

    def early_sale(minutes: int) -> dict[str, Any]:
        return till.sale(1, 1_000, deviceTime=opened_at + minutes * MINUTE, isOnline=True)

    opening = till.entry("open", cashier="Ada", amount=0, deviceTime=opened_at)

    results = await till.upload(opening, early_sale(-10), early_sale(10))

    assert results == ["stored", "backdated", "stored"]
    assert await till.upload(early_sale(10)) == ["backdated"]


async def test_shift_that_is_closed_without_its_device_records_the_last_contact(
    night: Night,
) -> None:
    till = await night.till()
    await till.post("sync", shiftId=till.shift_id, unsentEntries=7)
    await night.call("DELETE", f"door/devices/{till.id}")
    await night.use_cases.states.allotments.release_unused()

    device = (await count(night, till, 100))["device"]

    assert (device["unsentEntries"], device["allotment"], "lastSeenAt" in device) == (7, 5, True)


async def test_lead_is_asked_to_poll_for_voids_if_the_event_has_only_tables(night: Night) -> None:
    await night.set_prices()
    await book_table(night)
    device = {"name": "Phone", "kind": "lead", "gateId": "main"}
    code = (await night.call("POST", "door/devices", **device))["pairingUrl"].split("#")[1]

    paired = await night.call("POST", "/door/pairing", code=code)

    assert paired["config"]["hasDoorPayments"]
