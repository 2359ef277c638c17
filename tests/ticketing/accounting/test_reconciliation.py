"""Reconciliation of the ledger with the payment simulator's balance, on a real MongoDB."""

import asyncio

import pytest

from fault_injection import SimulatedCrashError
from services.contracts.errors import NotFoundError
from services.ticketing.accounting.domain.reconciliation import TOTAL
from services.ticketing.core.domain.orders import Order
from ticketing import money_harness
from ticketing.money_audit import audit
from ticketing.money_harness import CREATE_TRANSFER, Platform

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
EVENT = "event"
LIST_TRANSACTIONS = "GET /v1/balance_transactions"


@pytest.fixture
async def order(platform: Platform) -> Order:
    """Sell one ticket for 100 euros, without a platform fee."""
    await platform.onboard()
    [order] = await platform.sell(EVENT, 100)
    return order


def charge_unknown_buyer(platform: Platform) -> str:
    """Take a payment of 10 euros that has no order, and return its balance transaction's ID."""
    sessions = platform.simulator.sessions
    price = {"currency": "eur", "unit_amount": 1_000, "product_data": {"name": "Shirt"}}
    session = sessions.create({"line_items": [{"quantity": 1, "price_data": price}]})
    return str(
        sessions.charge(sessions.pay(session["id"])["payment_intent"])["balance_transaction"]
    )


async def assert_balances_equal(platform: Platform) -> None:
    ledger = await platform.ledger()
    assert (ledger["provider"], ledger.total()) == (platform.simulator.balance.total("eur"), 0)


@pytest.mark.parametrize("is_run_before_webhook", [False, True])
async def test_first_import_includes_a_payment_whose_webhook_is_days_late(
    platform: Platform, *, is_run_before_webhook: bool
) -> None:
    await platform.onboard()
    await platform.publish(EVENT, hours=240)
    order = await platform.check_out([await platform.add_ticket_type(EVENT, 100)])
    platform.simulator.sessions.pay(order.checkout.id)
    platform.clock.advance(days=2)
    if is_run_before_webhook:
        await platform.reconcile()
    await platform.run_jobs()
    assert await platform.reconcile() == {}


async def test_provider_fees_come_from_balance_transactions_and_are_booked_once(
    platform: Platform, order: Order
) -> None:
    assert (await platform.ledger())["provider_fees"] == 0
    platform.simulator.sessions.dispute(order.payment.id, "lost")
    await platform.run_jobs()
    for _ in range(2):
        await audit(platform)
        assert (await platform.ledger())["provider_fees"] == 175 + 2_000


@pytest.mark.usefixtures("order")
async def test_run_is_hourly_and_on_one_pod(platform: Platform) -> None:
    jobs = [platform.new_pod().workers.reconciliation for _ in range(3)]
    assert sum(await asyncio.gather(*(job.run_if_due() for job in jobs))) == 1
    platform.clock.advance(minutes=59)
    assert not await jobs[0].run_if_due()
    platform.clock.advance(minutes=1)
    assert await jobs[0].run_if_due()


@pytest.mark.usefixtures("order")
async def test_outage_leaves_the_timestamp_and_the_next_run_catches_up(platform: Platform) -> None:
    await platform.reconcile()
    finished_at = platform.clock().timestamp()
    await platform.wait(days=5)
    platform.network.lose(LIST_TRANSACTIONS, "response")
    await platform.reconcile()
    assert await platform.metric("reconciliation_timestamp_seconds") == finished_at
    platform.clock.advance(days=2)
    await audit(platform)
    assert await platform.metric("reconciliation_timestamp_seconds") == platform.clock().timestamp()


@pytest.mark.smoke
@pytest.mark.usefixtures("order")
async def test_crash_at_any_transaction_of_a_run_books_nothing_twice(platform: Platform) -> None:
    await platform.wait(days=5)
    for crash_point in (1, 2, 3, 2, 2):
        platform.database.crash_in = crash_point
        with pytest.raises(SimulatedCrashError):
            await platform.reconcile()
    await audit(platform)


async def test_transaction_without_ledger_entry_raises_the_metric_after_24_hours(
    platform: Platform, order: Order
) -> None:
    platform.simulator.sessions.refund(order.payment.id, 1_500)
    assert await platform.reconcile() == {order.id: {"EUR": -1_500}}
    platform.clock.advance(hours=24)
    await platform.reconcile()
    assert await platform.metric("reconciliation_unmatched") == 0
    platform.clock.advance(seconds=1)
    assert await platform.metric("reconciliation_unmatched") == 1

    await platform.run_jobs()  # The delayed webhook events arrive.
    await audit(platform)
    assert await platform.metric("reconciliation_unmatched") == 0


async def test_ledger_entry_without_transaction_is_reported(
    platform: Platform, order: Order
) -> None:
    await audit(platform)
    entry = {"currency": "EUR", "moved": {"provider": 1, "tickets": -1}}
    subjects = (order.id, "order_unknown")
    await platform.database["ledger"].insert_many({**entry, "_id": f"{key}:9"} for key in subjects)
    assert await platform.reconcile() == {subject: {"EUR": -1} for subject in subjects}


async def test_differences_of_other_orders_or_currencies_do_not_cancel_out(
    platform: Platform, order: Order
) -> None:
    [other] = await platform.sell("other", 100)
    ledger = platform.database["ledger"]
    await ledger.update_one({"eventId": EVENT}, {"$set": {"currency": "USD"}})
    await ledger.update_one({"eventId": "other"}, {"$inc": {"moved.provider": 10_000}})
    assert await platform.reconcile() == {
        order.id: {"EUR": 10_000, "USD": -10_000},
        other.id: {"EUR": -10_000},
    }


@pytest.mark.usefixtures("order")
@pytest.mark.parametrize(
    ("collection", "query", "field", "difference"),
    [
        ("ledger", {"eventId": EVENT}, "moved.provider", -1),
        ("balance_transactions", {"kind": "payment"}, "amount", 1),
    ],
)
async def test_change_to_a_matched_item_is_reported_and_can_be_accepted(
    platform: Platform, collection: str, query: dict[str, str], field: str, difference: int
) -> None:
    await audit(platform)
    await platform.database[collection].update_one(query, {"$inc": {field: 1}})
    assert await platform.reconcile() == {TOTAL: {"EUR": difference}}
    await platform.pod.adjustments.accept(TOTAL)
    assert await platform.reconcile() == {}
    assert (await platform.ledger())["adjustments"] == -difference


@pytest.mark.usefixtures("order")
async def test_deleted_ledger_entry_is_reported(platform: Platform) -> None:
    await audit(platform)
    await platform.database["ledger"].delete_one({"eventId": EVENT})
    assert await platform.reconcile() == {TOTAL: {"EUR": 10_000}}


@pytest.mark.usefixtures("order")
async def test_accepted_foreign_payment_is_booked_to_adjustments_once(platform: Platform) -> None:
    subject = charge_unknown_buyer(platform)
    assert await platform.reconcile() == {subject: {"EUR": 1_000}}
    await platform.pod.adjustments.accept(subject)
    with pytest.raises(NotFoundError):
        await platform.pod.adjustments.accept(subject)
    assert await platform.reconcile() == {}
    assert (await platform.ledger())["adjustments"] == -1_000
    await assert_balances_equal(platform)


async def test_open_dispute_explains_only_its_own_amount(platform: Platform, order: Order) -> None:
    platform.simulator.sessions.refund(order.payment.id, 1)
    refund_webhooks = platform.take_webhooks()
    platform.simulator.sessions.dispute(order.payment.id, "needs_response")
    await platform.run_jobs()
    assert await platform.reconcile() == {order.id: {"EUR": -10_001}}
    for body in refund_webhooks:
        await platform.receive_webhook(body)
    await platform.run_jobs()
    assert await platform.reconcile() == {}


async def test_dispute_lost_after_a_refund_is_a_loss_of_the_platform(
    platform: Platform, order: Order
) -> None:
    await platform.refund(order)
    platform.simulator.sessions.dispute(order.payment.id, "lost")
    await platform.run_jobs()
    await audit(platform)
    assert (await platform.ledger())["dispute_losses"] == 10_000


@pytest.mark.usefixtures("order")
async def test_transfer_with_unknown_outcome_is_reported_until_it_is_found(
    platform: Platform,
) -> None:
    platform.network.lose(CREATE_TRANSFER, "response")
    await platform.wait(days=5)
    assert await platform.reconcile() == {f"payout_{EVENT}_1": {"EUR": -10_000}}
    await platform.wait(minutes=1)
    await audit(platform)


@pytest.mark.usefixtures("order")
async def test_transfer_made_by_hand_counts_as_paid_and_is_matched(platform: Platform) -> None:
    destination = (await platform.seller()).account_id
    params = {"amount": 3_000, "currency": "eur", "destination": destination}
    platform.simulator.transfers.create({**params, "transfer_group": EVENT})
    assert list((await platform.reconcile()).values()) == [{"EUR": -3_000}]
    await platform.wait(days=5)
    assert platform.transferred() == [3_000, 7_000]
    await audit(platform)


async def test_reversal_in_the_dashboard_repays_the_debt_once(
    platform: Platform, order: Order
) -> None:
    await platform.wait(days=5)
    platform.clock.advance(days=1)
    await platform.refund(order)
    platform.simulator.transfers.funds.credit((await platform.seller()).account_id, 4_000, "eur")
    platform.simulator.transfers.reverse(platform.transfers()[0]["id"], 4_000)
    for _ in range(2):
        await audit(platform)
        assert (await platform.seller()).debt("EUR") == 6_000
    await platform.sell("next", 70)
    await platform.wait(days=5)
    assert platform.transferred() == [10_000, 1_000]


async def test_reversal_without_debt_is_reported_and_repays_nothing_once_accepted(
    platform: Platform, order: Order
) -> None:
    await platform.wait(days=5)
    reversal = platform.simulator.transfers.reverse(platform.transfers()[0]["id"], 4_000)
    subject = reversal["balance_transaction"]
    assert await platform.reconcile() == {subject: {"EUR": 4_000}}

    await platform.pod.adjustments.accept(subject)
    platform.clock.advance(days=1)
    await platform.refund(order)
    assert await platform.reconcile() == {}
    assert (await platform.seller()).debt("EUR") == 10_000
    await assert_balances_equal(platform)
