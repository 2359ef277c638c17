"""Booking, seating and releasing tables, with real payments and a fake clock."""

import asyncio
import dataclasses
from datetime import timedelta

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.kit.storage.documents import from_document
from services.ticketing.accounting.domain.receipts import Receipt
from services.ticketing.accounting.gateways.text import receipt_document
from services.ticketing.core.domain import table_bookings
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.core.domain.zones import Table
from services.ticketing.core.http.booking_cells import booking_cells
from services.ticketing.core.storage.sales_commit import SalesCommit
from services.ticketing.door.domain.scans import ScanReport
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.guest_list.domain import Invitation
from services.ticketing.payments.gateways.stripe import _session_params
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, WITH_FEE, Platform, as_user
from ticketing.simulation_door import Entrance
from ticketing.tables.lounge import BOOTH, EVENT, RATE, SMALL, Lounge, zone_terms

pytestmark = pytest.mark.shared_database
platform = money_harness.platform
SELLER = as_user(CLUB)
CUT_OFF_HOURS = 26
NO_SHOW = ("no-show", {"CANCELLED"})
EXPECTED = ("expected", {"ACTIVE"})


async def test_only_the_deposit_and_its_fee_are_charged_and_paid_out(platform: Platform) -> None:
    platform.restart(replace(WITH_FEE, fixed_fees={}))
    lounge = await Lounge.open(platform, passes_fee=True, vat_rate=22)

    order = await lounge.book(7)
    await lounge.arrive(order)
    await lounge.wait(days=5)

    assert (len(order.tickets), order.payment.received, order.booking_fee) == (7, 10_250, 250)
    assert table_bookings.balance_due(order) == 30_000 + 3 * 2_500 - 10_000
    assert platform.transferred(EVENT) == [10_000]
    assert await platform.reconcile() == {}


@pytest.mark.smoke
@pytest.mark.parametrize("is_grouped", [False, True], ids=["transactions", "group commit"])
async def test_concurrent_buyers_never_share_a_table(
    platform: Platform, *, is_grouped: bool
) -> None:
    if is_grouped:
        pod = platform.pod
        pod.core = dataclasses.replace(pod.core, sales_commit=SalesCommit(platform.database))
        pod.wire(platform.provider)
    lounge = await Lounge.open(platform, BOOTH, replace(BOOTH, name="Other"))

    results = await asyncio.gather(*(lounge.hold(4) for _ in range(5)), return_exceptions=True)

    outcomes = [item.code if isinstance(item, ConflictError) else type(item) for item in results]
    assert (outcomes.count(Order), outcomes.count("sold-out")) == (2, 3)


async def test_party_above_the_capacity_holds_neither_places_nor_a_table(
    platform: Platform,
) -> None:
    lounge = await Lounge.open(platform)
    await platform.pod.sale_settings.set_capacity(SELLER, EVENT, 6)
    type_id = await platform.add_ticket_type(EVENT, 10)
    await platform.buy(type_id)

    with pytest.raises(ConflictError, match="sold out"):
        await lounge.hold(6)
    assert await lounge.party_sizes() == [4, 5]
    await lounge.hold(5)

    with pytest.raises(ConflictError, match="sold out"):
        await platform.check_out([type_id])


async def test_unassigned_party_makes_room_and_an_assigned_one_does_not(platform: Platform) -> None:
    lounge = await Lounge.open(platform, SMALL, BOOTH)
    four = await lounge.book(4)
    assert await lounge.party_sizes() == list(range(2, 11))
    await lounge.assign(four, "Small")
    assert await lounge.party_sizes() == list(range(4, 11))
    await lounge.assign(four, None)
    eight = await lounge.book(8)

    with pytest.raises(ConflictError, match="without a table"):
        await lounge.assign(four, "Booth")
    with pytest.raises(InvalidError, match="seats 8"):
        await lounge.assign(eight, "Small")
    await lounge.assign(eight, "Booth")
    with pytest.raises(ConflictError, match="another party"):
        await lounge.assign(four, "Booth")


@pytest.mark.smoke
async def test_concurrent_assignments_give_a_table_to_one_party(platform: Platform) -> None:
    lounge = await Lounge.open(platform, SMALL, BOOTH)
    orders = [await lounge.book(4) for _ in range(2)]

    results = await asyncio.gather(
        *(lounge.assign(order, "Booth") for order in orders), return_exceptions=True
    )

    assert {type(item) for item in results} == {Order, ConflictError}


async def test_late_payment_is_refunded_if_the_table_is_taken(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    late = await lounge.hold(4)
    await lounge.wait(minutes=40)
    await lounge.book(4)

    platform.simulator.sessions.pay(late.checkout.id, late=True)
    await platform.run_jobs()

    late = await platform.order(late.id)
    assert (late.status, late.payment.refunded) == ("CANCELLED", 10_000)


async def test_buyer_gets_two_tables_besides_the_ticket_limit(platform: Platform) -> None:
    tables = [Table(name=name, min_party=1, max_party=12) for name in "ABC"]
    lounge = await Lounge.open(platform, *tables)
    await lounge.book(12, "ada", "first")
    await lounge.book(12, "ada", "second")

    await platform.check_out([await platform.add_ticket_type(EVENT, 10)] * 10, "ada")
    with pytest.raises(ConflictError, match="at most 2 tables"):
        await lounge.hold(2, "ada", "third")


async def test_zone_gives_no_ticket_without_a_table(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    zone_id = lounge.ticket_type.id
    invitation = Invitation(kind="guest-list", type_id=zone_id, name="Ada", quantity=1)

    with pytest.raises(NotFoundError):
        await platform.check_out([zone_id] * 4)
    with pytest.raises(InvalidError, match="ticketTypeId"):
        await platform.pod.guests.invite(SELLER, EVENT, invitation, None)
    with pytest.raises(NotFoundError):
        await platform.pod.sale_settings.reserve_for_guests(SELLER, EVENT, zone_id, 1)


async def test_new_rate_applies_only_to_buyers_who_saw_it(platform: Platform) -> None:
    lounge = await Lounge.open(platform, SMALL, BOOTH)
    order = await lounge.book(8)
    change = platform.pod.tables.zones.change

    await change(
        SELLER, lounge.ticket_type.id, zone_terms(SMALL, BOOTH, rate=replace(RATE, price=900))
    )

    assert await platform.order(order.id) == order
    with pytest.raises(ConflictError, match="rates have changed"):
        await lounge.hold(2)
    with pytest.raises(ConflictError, match="a fitting table for each party"):
        await change(SELLER, lounge.ticket_type.id, zone_terms(SMALL))
    await lounge.assign(order, "Booth")
    with pytest.raises(ConflictError, match="Booth is assigned"):
        await change(SELLER, lounge.ticket_type.id, zone_terms(replace(BOOTH, name="Renamed")))


async def test_buyer_cancels_only_the_whole_table_and_cannot_resell(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    await platform.pod.events.set_refund_policy(SELLER, EVENT, (Tier(1, 100),))
    order = await lounge.book(10, "ada")
    ticket_ids = [ticket.id for ticket in order.tickets]
    refunds = platform.pod.refunds

    with pytest.raises(ConflictError, match="as a whole"):
        await refunds.quote_return(as_user("ada"), order.id, ticket_ids[1:])
    with pytest.raises(ConflictError, match="can only be transferred"):
        await platform.pod.waiting_list.resales.quote(as_user("ada"), ticket_ids[0])
    await refunds.return_tickets(as_user("ada"), order.id, ticket_ids, 100)

    assert await lounge.party_sizes() == list(range(4, 11))


async def test_refunded_share_of_the_deposit_is_added_to_the_balance(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)

    await platform.refund(order, [order.tickets[0].id])
    assert table_bookings.balance_due(await platform.order(order.id)) == 22_500
    assert await lounge.party_sizes() == []
    await platform.refund(order)

    assert table_bookings.balance_due(await platform.order(order.id)) == 0
    assert await lounge.party_sizes() == list(range(4, 11))


async def test_disputed_booking_keeps_its_table_until_the_dispute_is_lost(
    platform: Platform,
) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)

    platform.simulator.sessions.dispute(order.payment.id, "needs_response")
    await platform.run_jobs()
    assert await lounge.party_sizes() == []
    platform.simulator.sessions.dispute(order.payment.id, "lost")
    await platform.run_jobs()
    await lounge.book(4)
    platform.simulator.sessions.dispute(order.payment.id, "won")
    await platform.run_jobs()

    assert (await platform.order(order.id)).payment.refunded == 10_000


@pytest.mark.parametrize("outcome", ["won", "lost"])
async def test_disputed_no_show_is_reinstated_only_if_the_deposit_stays(
    platform: Platform, outcome: str
) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)
    platform.simulator.sessions.dispute(order.payment.id, "needs_response")
    await platform.run_jobs()
    await lounge.wait(hours=CUT_OFF_HOURS)
    assert await lounge.state(order) == NO_SHOW

    platform.simulator.sessions.dispute(order.payment.id, outcome)
    await platform.run_jobs()

    if outcome == "won":
        await lounge.arrive(order)
        assert await lounge.state(order) == ("arrived", {"ACTIVE"})
    else:
        with pytest.raises(ConflictError, match="refunded"):
            await lounge.arrive(order)
    assert (await platform.order(order.id)).payment.refunded == 0
    await audit(platform)


async def test_cancellation_refunds_the_deposit_and_causes_no_no_show(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)

    await platform.cancel(EVENT)
    await lounge.wait(hours=CUT_OFF_HOURS)

    order = await platform.order(order.id)
    assert order.table is not None
    assert (order.table.state, order.payment.refunded) == ("expected", 10_000)


async def test_no_show_frees_the_table_and_forfeits_the_deposit(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(10)

    await lounge.wait(hours=CUT_OFF_HOURS, seconds=-1)
    assert await lounge.state(order) == EXPECTED
    await lounge.wait(seconds=1)
    assert await lounge.state(order) == NO_SHOW
    walk_in = await lounge.book(10)
    await lounge.wait(minutes=59)

    assert await lounge.state(walk_in) == EXPECTED
    with pytest.raises(ConflictError, match="no table"):
        await lounge.arrive(order)
    [message] = await platform.published("order.refunded")
    assert (message["payload"]["reason"], message["payload"]["retained"]) == ("no-show", 100)
    await lounge.wait(days=5)
    assert platform.transferred(EVENT) == [20_000]


@pytest.mark.parametrize("deposit", [100, 0])
async def test_staff_hold_a_table_longer_and_reinstate_a_no_show(
    platform: Platform, deposit: int
) -> None:
    lounge = await Lounge.open(platform, rate=replace(RATE, deposit=deposit))
    order = await lounge.book(4)
    hold = platform.pod.tables.bookings.hold
    with pytest.raises(InvalidError, match="later cut-off"):
        await hold(SELLER, EVENT, order.id, 119)
    await hold(SELLER, EVENT, order.id, 150)

    await lounge.wait(hours=CUT_OFF_HOURS)
    assert await lounge.state(order) == EXPECTED
    await lounge.wait(minutes=30)
    assert await lounge.state(order) == NO_SHOW
    order = await lounge.arrive(order)

    assert await lounge.state(order) == ("arrived", {"ACTIVE"})
    assert table_bookings.balance_due(order) == 30_000 - deposit * 100
    assert await lounge.party_sizes() == []


async def test_no_show_whose_deposit_was_refunded_is_not_reinstated(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)
    await lounge.wait(hours=CUT_OFF_HOURS)

    await platform.pod.refunds.refund_amount(SELLER, order.id, 100, "key")

    with pytest.raises(ConflictError, match="refunded"):
        await lounge.arrive(order)


@pytest.mark.parametrize("offline_minutes", [29, 31])
async def test_entry_on_an_offline_device_keeps_the_table(
    platform: Platform, offline_minutes: int
) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4, "ada")
    entrance = Entrance(platform)
    await entrance.connect()
    door = entrance.door
    platform.clock.advance(hours=CUT_OFF_HOURS - 1)
    _, url = await door.management.add_device(
        SELLER, EVENT, name="Phone", kind="scanner", gate_id="main"
    )
    token, session = await door.sessions.pair(url.partition("#")[2])
    await door.sync.devices.record_sync(
        session.device.id, session.now, unsent_scans=0, clock_offset=0
    )
    scan = ScanReport(
        id="scan",
        sequence=1,
        action="in",
        device_time=to_millis(platform.clock()),
        clock_offset=0,
        code=await entrance.display("ada", order.tickets[0].id),
        verdict="accepted",
    )

    await lounge.wait(minutes=60 + offline_minutes)
    assert await lounge.state(order) == (EXPECTED if offline_minutes < 30 else NO_SHOW)
    await door.uploads.upload(
        await door.sessions.authenticate(token), [scan], to_millis(platform.clock())
    )
    await lounge.wait(seconds=1)

    assert await lounge.state(order) == ("arrived", {"USED", "ACTIVE"})


async def test_earlier_start_does_not_bring_the_cut_off_forward(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)

    await platform.publish(EVENT, hours=22)

    await lounge.wait(hours=CUT_OFF_HOURS, seconds=-1)
    assert await lounge.state(order) == EXPECTED
    await lounge.wait(seconds=1)
    assert await lounge.state(order) == NO_SHOW


async def test_cut_off_follows_a_postponement(
    platform: Platform,
) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4, "ada")
    postponement = timedelta(days=30)

    await platform.publish(EVENT, hours=24 + postponement / timedelta(hours=1))

    await lounge.wait(hours=CUT_OFF_HOURS)
    assert await lounge.state(order) == EXPECTED
    await lounge.wait(days=postponement.days)
    assert await lounge.state(order) == NO_SHOW


async def test_no_show_who_may_still_withdraw_gets_the_deposit_back(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)
    await platform.publish(EVENT, hours=1)

    await lounge.wait(hours=3)

    assert await lounge.state(order) == ("no-show", {"REFUNDED"})
    assert (await platform.order(order.id)).payment.refunded == 10_000


async def test_restore_after_the_event_forfeits_nothing(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)
    backup = await platform.back_up()
    await lounge.arrive(order)
    platform.clock.advance(days=2)

    await platform.restore(backup)
    await lounge.wait(seconds=1)

    assert await lounge.state(order) == EXPECTED


async def store(platform: Platform, changed: Order) -> None:
    """Store a change that another feature makes, such as a transfer or a payment at the door."""
    before = await platform.order(changed.id)
    writer = platform.pod.tables.bookings.writer
    await platform.pod.core.transaction(lambda: writer.write(before, changed))


@pytest.mark.parametrize("deposit", [100, 0])
async def test_only_the_buyer_withdraws_and_only_the_whole_table(
    platform: Platform, deposit: int
) -> None:
    lounge = await Lounge.open(platform, rate=replace(RATE, deposit=deposit))
    order = await lounge.book(4, "ada")
    ids = [ticket.id for ticket in order.tickets]
    await store(platform, order.with_ticket(replace(order.tickets[0], holder_id="bea")))
    await platform.publish(EVENT, hours=240)
    refunds = platform.pod.refunds

    with pytest.raises(ConflictError, match="as a whole"):
        await refunds.quote_return(as_user("ada"), order.id, ids[1:])
    for holder, ticket_id in (("bea", ids[0]), ("ada", ids[1])):
        with pytest.raises(ConflictError, match="as a whole"):
            await refunds.return_held_ticket(as_user(holder), ticket_id)
    await refunds.return_tickets(as_user("ada"), order.id, ids, deposit)

    assert await lounge.party_sizes() == list(range(4, 11))


@pytest.mark.parametrize("deposit", [100, 0])
async def test_arrival_ends_the_refund_policy_once_the_door_can_be_open(
    platform: Platform, deposit: int
) -> None:
    lounge = await Lounge.open(platform, rate=replace(RATE, deposit=deposit))
    await platform.publish(EVENT, hours=240)
    await platform.pod.events.set_refund_policy(SELLER, EVENT, (Tier(1, 100),))
    platform.clock.advance(minutes=1)
    order = await lounge.arrive(await lounge.book(4, "ada"))
    quote_return = platform.pod.refunds.quote_return

    assert len((await quote_return(as_user("ada"), order.id, None)).ticket_ids) == 4
    platform.clock.advance(hours=237)

    with pytest.raises(ConflictError, match="has arrived"):
        await quote_return(as_user("ada"), order.id, None)


async def test_arrived_party_is_expected_again_after_a_move(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.arrive(await lounge.book(4))
    await store(platform, table_bookings.with_balance_payment(order, "entry", 20_000))

    await platform.publish(EVENT, hours=24 + 240)

    await lounge.wait(hours=CUT_OFF_HOURS + 240, seconds=-1)
    assert await lounge.state(order) == EXPECTED
    assert table_bookings.balance_due(await platform.order(order.id)) == 0
    await lounge.wait(seconds=1)
    await lounge.wait(seconds=1)
    assert (await lounge.state(order))[0] == "no-show"
    assert table_bookings.balance_to_return(await platform.order(order.id)) == 20_000


async def test_share_that_is_refunded_after_the_balance_is_due_again(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(4)
    await store(platform, table_bookings.with_balance_payment(order, "entry", 20_000))

    await platform.refund(order, [ticket.id for ticket in order.tickets[:3]])

    assert table_bookings.balance_due(await platform.order(order.id)) == 7_500


async def test_receipt_and_payment_page_have_one_line_for_the_deposit(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.book(7)
    name = "Table deposit: Lounge, party of 7"

    row = await platform.database["receipts"].find_one({"orderId": order.id}) or {}

    line, _ = receipt_document(from_document(row, Receipt)).tables[0].rows
    assert line.cells == [name, "0%", "1", "€100.00", "€100.00"]
    [item] = _session_params(order, "")["line_items"]
    price = item["price_data"]
    assert (price["product_data"]["name"], price["unit_amount"]) == (name, 10_000)


async def test_exports_have_the_zone_the_table_and_the_balance(platform: Platform) -> None:
    lounge = await Lounge.open(platform)
    order = await lounge.assign(await lounge.book(), "Booth")
    assert booking_cells(order, order.tickets) == ("", "Lounge", "Booth", "200.00")
