"""What a restore does to shifts, counts and decisions on voids."""

from collections.abc import AsyncIterator, Awaitable, Callable
from unittest.mock import AsyncMock, Mock

import pytest

from services.kit.storage import revocations
from services.ticketing.box_office import wiring
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, PRICE
from ticketing.box_office.night import Night
from ticketing.box_office.test_shifts import BALANCE, balance, book_table
from ticketing.wiring import UseCases, core_on

night = fixtures.night
COLLECTIONS = (
    *("orders", "ticket_types", "allotments", "ledger"),
    *("door_devices", "door_scans", "door_shifts", "door_entries"),
)
Restore = Callable[[], Awaitable[None]]
BackUp = Callable[[], Awaitable[Restore]]


@pytest.fixture
async def back_up(night: Night) -> AsyncIterator[BackUp]:
    """Yield a function that backs up the event's data, and returns the restore of that backup."""
    database = night.database
    query = {"$or": [{"eventId": night.event_id}, {"_id": {"$regex": f"^door_{night.event_id}"}}]}
    logged = {"_id": {"$regex": night.event_id}}
    pod = UseCases(core_on(database))
    pod.wire(None)
    built = wiring.build(pod.core, order_writer=pod.order_writer, ticket_type_writer=Mock())

    async def create() -> Restore:
        backup = {name: await database[name].find(query).to_list() for name in COLLECTIONS}

        async def restore() -> None:
            for name in COLLECTIONS:
                await database[name].delete_many(query)
            backup[revocations.RESTORED] = await database["revocations"].find(logged).to_list()
            for name, rows in backup.items():
                for row in rows:
                    await database[name].replace_one({"_id": row["_id"]}, row, upsert=True)
            for hook in [*built.feature.reapply_revocations] * 2:
                await hook(Mock(), AsyncMock())

        return restore

    yield create
    await database[revocations.RESTORED].delete_many(logged)


async def test_phone_that_is_paired_again_after_a_restore_rebuilds_its_shift(
    night: Night, back_up: BackUp
) -> None:
    restore = await back_up()
    till = await night.till()
    sale = await till.sell(2)

    await restore()

    assert await till.pay(till.sale(1)) == "unknown-device"
    paired = await night.device(can_sell=True)
    paired.shift_id = till.shift_id
    assert await paired.upload(till.opening, {**sale, "isOnline": True}) == ["stored", "stored"]
    assert (await paired.close(FLOAT + 2 * PRICE))["difference"] == 0
    assert (await night.inside(), await night.stock()) == (2, (98, 0, 2))


async def test_restore_reopens_no_void_even_if_the_device_uploads_it_again(
    night: Night, back_up: BackUp
) -> None:
    till = await night.till()
    sales = [await till.sell(quantity) for quantity in (1, 2, 3, 4)]
    voids = [till.entry("void", targetId=sale["id"], reason="Left") for sale in sales[:3]]
    await till.upload(voids[0])
    restore = await back_up()
    await till.upload(*voids)
    for void, is_approved in zip(voids, (True, False, True), strict=True):
        await night.call("POST", f"box-office/voids/{void['id']}/decision", isApproved=is_approved)

    await restore()

    assert await night.inside() == 9
    assert await till.upload(*voids[:2]) == ["duplicate", "stored"]
    await till.upload({**voids[2], "targetId": sales[3]["id"]})
    states = {void["id"]: void["state"] for void in (await till.sync())["shift"]["voids"]}
    assert [states[void["id"]] for void in voids] == ["approved", "rejected", "pending"]


@pytest.mark.parametrize("is_shift_lost", [False, True])
async def test_restore_repeats_a_count_and_accepts_only_the_entries_before_it(
    night: Night, back_up: BackUp, *, is_shift_lost: bool
) -> None:
    till = await night.device(can_sell=True)
    restore = await back_up()
    opening = till.entry("open", cashier="Ada", amount=FLOAT)
    await till.upload(opening)
    restore = restore if is_shift_lost else await back_up()
    sale = {**await till.sell(2), "isOnline": True}
    movement = till.entry("movement", amount=-500, reason="Ice")
    await till.upload(movement)
    path = f"box-office/shifts/{till.shift_id}/count"
    counted = await night.call("POST", path, counted=100)
    ledger = await night.ledger()

    await restore()

    assert (await night.send("POST", path, counted=125)).status_code == 409
    assert (await till.upload(opening, sale, movement))[1:] == ["stored", "stored"]
    assert (await night.shifts())[0]["result"] == counted["result"]
    assert await night.ledger() == ledger
    assert await till.upload(till.entry("movement", amount=-2_500, reason="Ice")) == [
        "shift-closed"
    ]
    log = await night.database["revocations"].find({"_id": {"$regex": night.event_id}}).to_list()
    assert [word for word in ("Ada", "Phone", "Ice") if word in str(log)] == []


@pytest.mark.parametrize("is_voided", [False, True])
async def test_repayment_counts_if_it_is_uploaded_again_before_its_payment(
    night: Night, back_up: BackUp, *, is_voided: bool
) -> None:
    order_id = await book_table(night)
    first, second = await night.till(), await night.till()
    await second.upload(balance(second, order_id))
    restore = await back_up()
    excess = balance(first, order_id)
    entries = [balance(second, order_id, -BALANCE)]
    assert await first.upload(excess) + await second.upload(*entries) == ["already-paid", "stored"]
    if is_voided:
        entries.append(second.entry("void", targetId=entries[0]["id"], reason="Mistake"))
        await second.upload(entries[1])
        await night.call("POST", f"box-office/voids/{entries[1]['id']}/decision", isApproved=True)
    entries.append(second.entry("close", amount=FLOAT + BALANCE if is_voided else FLOAT))
    await second.upload(entries[-1])
    ledger = await night.ledger()

    await restore()

    assert (await second.upload(*entries))[0] == "wrong-price"
    assert await first.upload(excess) == ["already-paid"]
    assert (await second.sync())["shift"]["result"]["difference"] == 0
    assert await night.ledger() == ledger
    is_owed = await first.pay(balance(first, order_id, -BALANCE)) == "accepted"
    assert is_owed == is_voided


async def test_cash_repayment_counts_once_an_earlier_cash_payment_arrives(night: Night) -> None:
    order_id = await book_table(night)
    first, second = await night.till(), await night.till()
    lost = balance(first, order_id, 1_000)
    await first.upload(balance(first, order_id), {**balance(first, order_id), "tender": "card"})
    assert await second.upload(balance(second, order_id, -1_000)) == ["wrong-tender"]

    assert await first.upload(lost) == ["already-paid"]

    assert (await second.close(FLOAT - 1_000))["difference"] == 0


@pytest.mark.parametrize("is_payment_first", [False, True])
async def test_repayment_counts_if_its_booking_has_ended_before_both_uploads(
    night: Night, *, is_payment_first: bool
) -> None:
    """After a restore, the refund is reconciled before any device uploads its entries again."""
    order_id = await book_table(night)
    first, second = await night.till(), await night.till()
    uploads = [
        (first, balance(first, order_id, FLOAT)),
        (second, balance(second, order_id, -FLOAT)),
    ]
    await night.call("POST", f"/orders/{order_id}/refund")

    for till, entry in uploads if is_payment_first else reversed(uploads):
        await till.upload(entry)

    assert await first.pay(balance(first, order_id, -FLOAT)) == "price-changed"
    await second.close(0)
    assert (await second.sync())["shift"]["result"]["difference"] == 0
