"""Stopped sales and held payouts, on a real MongoDB and the payment simulator."""

from functools import partial

import pytest

from services.contracts.errors import ConflictError
from services.kit.http.paging import Window
from services.kit.statements import Reasons
from services.ticketing.core.domain.orders import Payment
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, CREATE_TRANSFER, LIST_TRANSFERS, Platform, as_user

pytestmark = pytest.mark.shared_database
platform = money_harness.platform

EVENT = "event"
UNTIL_DUE = {"days": 5}


async def test_stopping_sales_releases_holds_and_refunds_payments_except_debits(
    platform: Platform,
) -> None:
    await platform.onboard()
    await platform.publish(EVENT, hours=30 * 24)
    type_id = await platform.add_ticket_type(EVENT, 20)
    unpaid, just_paid, debit, replayed = [await platform.check_out([type_id]) for _ in range(4)]
    sessions = platform.simulator.sessions
    sessions.pay_slowly(debit.checkout.id)
    await platform.run_jobs()

    await platform.restrict("profile", CLUB, "stop-sales")
    sessions.pay(just_paid.checkout.id)
    sessions.finish(debit.checkout.id, succeeded=True)
    sessions.pay(replayed.checkout.id)
    await platform.pod.payments.settle(replayed.id, Payment(received=2_000), at=platform.clock())
    await platform.run_jobs()

    orders = [await platform.order(order.id) for order in (unpaid, just_paid, debit, replayed)]
    assert [(order.status, order.payment.refunded) for order in orders] == [
        ("CANCELLED", 0),
        ("CANCELLED", 2_000),
        ("COMPLETED", 0),
        ("COMPLETED", 0),
    ]
    await platform.restrict("profile", CLUB)
    assert (await platform.buy(type_id)).status == "COMPLETED"


async def test_hold_placed_during_payout_pass_blocks_every_path_until_lifted(
    platform: Platform,
) -> None:
    await platform.onboard()
    await platform.sell(EVENT, 80)
    hold = partial(platform.restrict, "event", EVENT, "hold-payouts")
    platform.network.delays[LIST_TRANSFERS] = hold
    await platform.wait(**UNTIL_DUE)
    assert (platform.transferred(), (await platform.settlement(EVENT)).state) == ([], "due")
    assert await platform.metric("held_payouts") == 1
    with pytest.raises(ConflictError, match="on hold"):
        await platform.pod.payout_commands.record(EVENT, 80, "SEPA 1")
    platform.clock.advance(hours=23)
    assert not await platform.pod.workers.payouts.process_next_due()

    platform.empty_balance()
    await platform.restrict("event", EVENT)
    await platform.run_payouts()
    assert await platform.metric("stuck_payouts", state="failed") == 1
    platform.simulator.balance.top_up(10_000, "eur")
    await hold()
    with pytest.raises(ConflictError, match="on hold"):
        await platform.pod.payout_commands.retry(EVENT)
    await platform.wait(days=2)
    assert platform.transferred() == []
    assert await platform.metric("stuck_payouts", state="failed") == 0

    platform.network.lose(CREATE_TRANSFER, "response")
    await platform.restrict("event", EVENT)
    await platform.run_payouts()
    await hold()
    await platform.run_payouts()
    assert (platform.transferred(), (await platform.settlement(EVENT)).state) == ([8_000], "sent")
    await audit(platform)


async def test_account_hold_can_be_lifted_and_placed_after_deletion(platform: Platform) -> None:
    await platform.restrict("profile", CLUB, "hold-payouts")
    await platform.onboard()
    await platform.sell(EVENT, 80)
    await platform.publish("later", hours=24 * 5)
    await platform.buy(await platform.add_ticket_type("later", 20))
    await platform.pod.users.delete(CLUB)
    await platform.pod.event_store.remove_organizer(CLUB)
    await platform.pod.accounting.feature.personal_data[0].erase(CLUB)
    await platform.wait(**UNTIL_DUE)
    assert platform.transferred() == []

    await platform.restrict("profile", CLUB)
    await platform.run_payouts()
    assert platform.transferred() == [8_000]

    await platform.restrict("profile", CLUB, "hold-payouts")
    await platform.restrict("profile", CLUB, version=1)
    await platform.wait(**UNTIL_DUE)
    assert platform.transferred() == [8_000]
    reports = platform.pod.admin_reports
    (held,) = await reports.list_payouts("on-hold", CLUB, Window(10, 0))
    assert (held.settlement.id, held.seller.user_id) == ("later", "")


async def test_admin_refund_of_ended_event_appears_in_timeline(platform: Platform) -> None:
    await platform.onboard()
    (order,) = await platform.sell(EVENT, 80)
    for status in ("needs_response", "won"):
        platform.simulator.sessions.dispute(order.payment.id, status)
        await platform.wait(hours=1)
    await platform.wait(**UNTIL_DUE)
    platform.simulator.balance.top_up(50_000, "eur")
    await platform.wait(days=1)

    for _ in range(2):
        await platform.pod.events.refund_as_administrator(
            as_user("admin"), EVENT, reasons=Reasons("fraud"), case_id=None
        )
        await platform.run_jobs()

    assert (await platform.seller()).debt("EUR") == 8_000
    _, entries = await platform.pod.admin_reports.timeline(order.id)
    assert [(entry.type, entry.state) for entry in entries if entry.type != "payment-event"] == [
        ("order-placed", None),
        ("hold-started", None),
        ("payment-received", None),
        ("dispute", "open"),
        ("dispute", "won"),
        ("payout", "sent"),
        ("refund-requested", None),
        ("refund", "succeeded"),
    ]
    webhook_states = {entry.state for entry in entries if entry.type == "payment-event"}
    assert webhook_states == {"paid", "disputed", "refunded"}
