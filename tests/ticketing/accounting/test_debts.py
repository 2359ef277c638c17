"""Refunds after a payout: recovery, the debt limit, and the debts that hold payouts."""

import asyncio
import json
from typing import Any

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError
from services.contracts.messages import ActionAudited, AdverseActionTaken
from services.kit.http.paging import Window
from services.kit.statements import Reasons
from services.ticketing.accounting.application.debt_cases import Ruling
from services.ticketing.accounting.domain.identities import legal_keys, shared_kinds
from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.core.http.money_schemas import refund_views
from services.ticketing.core.storage.upgrade import MongoUpgrade
from ticketing import money_harness
from ticketing.accounting.test_payouts import EVENT, MANUAL, UNTIL_DUE, notifications
from ticketing.money_audit import audit
from ticketing.money_harness import CLUB, CREATE_TRANSFER, NO_FEE, Platform, as_user

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
NEW_CLUB = "new-club"
DETAILS = SellerDetails(legal_name="Other Srl", address="Via Po 2", country="IT", email="a@b.org")


async def paid_out(platform: Platform, *prices: float, is_withdrawn: bool = True) -> list[Order]:
    """Sell an order at each price and pay the event out, by default as far as the bank account."""
    await platform.onboard()
    orders = await platform.sell(EVENT, *prices)
    await platform.wait(**UNTIL_DUE)
    if is_withdrawn:
        platform.clock.advance(days=1)
    return orders


def refunded(platform: Platform, *orders: Order) -> int:
    return sum(item["amount"] for order in orders for item in platform.refunds(order.payment.id))


def reversed_amounts(platform: Platform) -> list[int]:
    return [transfer["amount_reversed"] for transfer in platform.transfers()]


async def sell_as(platform: Platform, user_id: str, event_id: str, price: float) -> Order:
    await platform.publish(event_id, user_id)
    return await platform.buy(await platform.add_ticket_type(event_id, price, user_id))


async def set_details(platform: Platform, user_id: str, **fields: str) -> None:
    sellers = platform.pod.accounting.seller_use_cases
    await sellers.set_details(as_user(user_id), user_id, replace(DETAILS, **fields))


async def test_event_refund_after_payout_waits_for_an_administrator(platform: Platform) -> None:
    await platform.onboard()
    await platform.publish(EVENT)
    order = await platform.buy(*[await platform.add_ticket_type(EVENT, 500)] * 10)
    orders = [order, *[await platform.buy(*[order.tickets[0].type_id] * 10) for _ in range(9)]]
    await platform.wait(**UNTIL_DUE)
    assert platform.transferred() == [5_000_000]
    platform.clock.advance(days=1)

    await platform.pod.events.refund(as_user(CLUB), EVENT)
    await platform.run_jobs()
    await platform.wait(days=2)
    assert refunded(platform, *orders) == 0
    held = await platform.order(order.id)
    assert [(view.state, view.is_held) for view in refund_views(held)] == [("pending", True)]
    assert held.returned_amount == 0
    assert await platform.metric("undecided_debts") == 1

    await platform.decide_debt("approve-refunds")
    await platform.run_jobs()
    assert refunded(platform, *orders) == 5_000_000
    assert await platform.metric("undecided_debts") == 0
    rows = platform.database["outbox"].find({"routingKey": ActionAudited.routing_key})
    entries = [json.loads(row["body"])["payload"] async for row in rows]
    by_admin = [item for item in entries if item.get("actorId") == "admin"]
    assert [item["action"] for item in by_admin] == ["seller.approve-refunds"]
    await audit(platform)


@pytest.mark.parametrize("is_guest", [False, True])
async def test_held_refund_is_announced_to_its_buyer_once(
    platform: Platform, *, is_guest: bool
) -> None:
    small, large = await paid_out(platform, 100, 900)
    if is_guest:
        guest_buyer = {"$set": {"guestBuyer": {"email": "a@b.org"}}}
        await platform.database["orders"].update_one({"_id": large.id}, guest_buyer)
    await platform.refund(small)
    await platform.refund(large)
    for minutes in (2, 61):
        await platform.wait(minutes=minutes)
        rows = platform.database["outbox"].find({"routingKey": {"$regex": "refund-held"}})
        [message] = [json.loads(row["body"]) async for row in rows]
        assert message["payload"]["orderId"] == large.id
        assert ("guest-order" in message["eventType"]) == is_guest
    assert await notifications(platform) == [("sent", 1000), ("debt", 100), ("debt", 1000)]


async def test_held_refund_blocks_the_rollback(platform: Platform) -> None:
    small, large = await paid_out(platform, 100, 900)
    upgrade = MongoUpgrade(platform.database)
    await upgrade.remove_block()
    await platform.refund(small)
    assert await upgrade.get_block() is None
    await platform.refund(large)
    await platform.wait(minutes=2)
    assert await upgrade.get_block() is not None


@pytest.mark.parametrize("repayment", [0, 500, 900], ids=["approved", "within limit", "repaid"])
@pytest.mark.parametrize("is_guest", [False, True])
async def test_release_of_a_held_refund_is_announced_once(
    platform: Platform, repayment: int, *, is_guest: bool
) -> None:
    [order] = await paid_out(platform, 900)
    if is_guest:
        await platform.make_guest_order(order)
    await platform.refund(order)
    await platform.wait(minutes=2)
    assert await platform.published("refund-released") == []

    platform.network.lose("POST /v1/refunds", "request")
    if repayment:
        await platform.decide_debt("record-repayment", amount=repayment, currency="EUR")
    else:
        await platform.decide_debt("approve-refunds")
    await platform.run_jobs()
    await platform.wait(minutes=2)

    [message] = await platform.published("refund-released")
    assert (message["payload"]["amount"], refunded(platform, order)) == (900, 90_000)
    assert ("guest-order" in message["eventType"]) == is_guest


async def test_refund_after_payout_first_reverses_the_transfer(platform: Platform) -> None:
    orders = await paid_out(platform, 900, 800, is_withdrawn=False)
    await platform.pod.refunds.refund(as_user(CLUB), orders[0].id, None)
    await platform.run_order_jobs()
    assert (reversed_amounts(platform), refunded(platform, *orders)) == ([90_000], 90_000)
    assert (await platform.seller()).debt("EUR") == 0
    await platform.run_jobs()
    await audit(platform)


async def test_reversal_takes_what_is_left_and_the_limit_applies_to_the_rest(
    platform: Platform,
) -> None:
    [order] = await paid_out(platform, 900, is_withdrawn=False)
    platform.simulator.transfers.funds.debit((await platform.seller()).account_id, 50_000, "eur")
    await platform.refund(order)
    assert (reversed_amounts(platform), refunded(platform, order)) == ([40_000], 90_000)
    assert (await platform.seller()).debt("EUR") == 50_000
    await audit(platform)


@pytest.mark.smoke
@pytest.mark.parametrize("loss", ["request", "response"])
async def test_lost_reversal_is_made_once(platform: Platform, loss: money_harness.Loss) -> None:
    orders = await paid_out(platform, 600, 900, is_withdrawn=False)
    platform.network.lose(f"POST /v1/transfers/{platform.transfers()[0]['id']}/reversals", loss)
    await platform.refund(orders[0])
    await platform.wait(minutes=1)
    assert (reversed_amounts(platform), refunded(platform, *orders)) == ([60_000], 60_000)
    await audit(platform)


@pytest.mark.smoke
async def test_concurrent_workers_reverse_a_debt_once(platform: Platform) -> None:
    orders = await paid_out(platform, 600, 900, is_withdrawn=False)
    await platform.pod.refunds.refund(as_user(CLUB), orders[0].id, None)
    await platform.pod.workers.bookkeeping.book(orders[0].id)
    settlement = await platform.settlement(EVENT)
    workers = [platform.new_pod().workers.payouts.recovery for _ in range(3)]
    await asyncio.gather(*(worker.recover(settlement) for worker in workers))
    assert (reversed_amounts(platform), (await platform.seller()).debt("EUR")) == ([60_000], 0)


async def test_reversal_whose_refund_a_restore_lost_is_paid_out_again(platform: Platform) -> None:
    [order] = await paid_out(platform, 900, is_withdrawn=False)
    backup = await platform.back_up()
    await platform.pod.refunds.refund(as_user(CLUB), order.id, None)
    await platform.pod.workers.bookkeeping.book(order.id)
    await platform.run_payouts()
    await platform.restore(backup)
    await platform.pod.accounting.settlements.wake(EVENT)
    await platform.run_jobs()
    assert (platform.transferred(), reversed_amounts(platform)) == ([90_000] * 2, [90_000, 0])
    await audit(platform)


async def test_small_refunds_add_up_to_the_limit_and_approval_covers_no_later_one(
    platform: Platform,
) -> None:
    [order] = await paid_out(platform, 900)

    async def refund(amount: float) -> int:
        key = str(platform.next_number())
        await platform.pod.refunds.refund_amount(as_user(CLUB), order.id, amount, key)
        await platform.wait(hours=1)
        return refunded(platform, order)

    assert [await refund(amount) for amount in (250, 250, 1)] == [25_000, 50_000, 50_000]
    reviewed = await platform.debt_case()
    await refund(99)
    with pytest.raises(ConflictError, match="changed"):
        await platform.pod.accounting.debt_cases.decide(
            as_user("admin"), reviewed.seller.id, Ruling("approve-refunds", reviewed.fingerprint)
        )
    await platform.decide_debt("approve-refunds")
    await platform.run_jobs()
    assert await refund(1) == 60_000


async def test_limit_counts_the_debts_in_all_currencies(platform: Platform) -> None:
    await platform.onboard()
    orders = [*await platform.sell(EVENT, 400), *await platform.sell("usd", 400, currency="USD")]
    await platform.wait(**UNTIL_DUE)
    platform.clock.advance(days=1)
    for order in orders:
        await platform.refund(order)
    assert [refunded(platform, order) for order in orders] == [40_000, 0]


@pytest.mark.parametrize("path", ["return", "cancellation", "administrator"])
async def test_other_paths_to_a_refund_are_held_too(platform: Platform, path: str) -> None:
    await platform.onboard()
    await platform.publish(EVENT)
    await platform.pod.events.set_refund_policy(as_user(CLUB), EVENT, [Tier(0, 100)])
    order = await platform.buy(await platform.add_ticket_type(EVENT, 900))
    await platform.wait(**UNTIL_DUE)
    platform.clock.advance(days=1)
    if path == "return":
        await platform.publish(EVENT)
        ticket_ids = [order.tickets[0].id]
        await platform.pod.refunds.return_tickets(as_user(order.user_id), order.id, ticket_ids, 900)
    elif path == "cancellation":
        await platform.cancel(EVENT)
    else:
        events = platform.pod.events
        await events.refund_as_administrator(
            as_user("admin"), EVENT, reasons=Reasons("fraud"), case_id=None
        )
    await platform.run_jobs()
    assert refunded(platform, order) == 0
    assert (await platform.order(order.id)).has_held_refund


async def test_recording_a_bank_refund_does_not_send_a_held_refund(platform: Platform) -> None:
    [order] = await paid_out(platform, 900)
    await platform.refund(order)
    with pytest.raises(ConflictError, match="no failed refund"):
        await platform.pod.accounting.bank_refunds.record(None, order.id, 900, "SEPA 1")
    assert refunded(platform, order) == 0


async def test_refund_during_a_payout_waits_for_its_outcome(platform: Platform) -> None:
    await platform.onboard()
    [order] = await platform.sell(EVENT, 900)

    async def refund() -> None:
        await platform.pod.refunds.refund(as_user(CLUB), order.id, None)
        await platform.run_order_jobs()

    platform.network.delays[CREATE_TRANSFER] = refund
    await platform.wait(**UNTIL_DUE)
    assert refunded(platform, order) == 0
    await platform.wait(minutes=1)
    assert (reversed_amounts(platform), refunded(platform, order)) == ([90_000], 90_000)


@pytest.mark.smoke
async def test_held_refund_is_sent_once_a_later_payout_covers_it(platform: Platform) -> None:
    [order] = await paid_out(platform, 900)
    await platform.refund(order)
    await platform.decide_debt("keep-waiting")
    unpaid, _ = await platform.sell("next", 700, 900)
    await platform.refund(unpaid)
    assert (refunded(platform, order), refunded(platform, unpaid)) == (0, 70_000)
    assert await platform.metric("undecided_debts") == 0

    await platform.wait(**UNTIL_DUE)
    await platform.wait(hours=1)
    assert (refunded(platform, order), platform.transferred("next")) == (90_000, [])
    await audit(platform)


async def test_refund_after_manual_payout_waits_for_the_repayment(platform: Platform) -> None:
    platform.restart(replace(MANUAL, debt_limit=0))
    [order] = await platform.sell(EVENT, 90)
    await platform.sell("usd", 50, currency="USD")
    await platform.wait(**UNTIL_DUE)
    await platform.pod.payout_commands.record(EVENT, 90, "bank 1")
    await platform.refund(order)
    assert refunded(platform, order) == 0
    with pytest.raises(ConflictError, match="for a debt"):
        await platform.pod.payout_commands.record("usd", 50, "bank 2")

    invalid: list[dict[str, Any]] = [{"amount": 91, "currency": "EUR"}, {"currency": "EUR"}, {}]
    for repayment in invalid:
        with pytest.raises(InvalidError):
            await platform.decide_debt("record-repayment", **repayment)
    await platform.decide_debt("record-repayment", amount=90, currency="EUR")
    await platform.run_jobs()
    ledger = await platform.ledger()
    assert (refunded(platform, order), ledger["bank"], ledger["organizer_debt"]) == (9_000, 0, 0)
    await platform.pod.payout_commands.record("usd", 50, "bank 2")


async def test_restore_keeps_a_recorded_repayment(platform: Platform) -> None:
    [order] = await paid_out(platform, 90)
    await platform.refund(order)
    backup = await platform.back_up()
    await platform.decide_debt("record-repayment", amount=40, currency="EUR")
    await platform.recover(backup)
    await platform.recover(await platform.back_up())
    assert (await platform.seller()).debt("EUR") == 5_000


async def test_dispute_after_payout_is_reversed_and_paid_again_if_won(platform: Platform) -> None:
    _, order = await paid_out(platform, 80, 20, is_withdrawn=False)
    platform.simulator.sessions.dispute(order.payment.id, "needs_response")
    await platform.run_jobs()
    assert (reversed_amounts(platform), (await platform.seller()).debt("EUR")) == ([2_000], 0)
    platform.simulator.sessions.dispute(order.payment.id, "won")
    await platform.run_jobs()
    assert platform.transferred() == [10_000, 2_000]
    await audit(platform)


async def test_lost_dispute_counts_towards_the_limit(platform: Platform) -> None:
    disputed, order = await paid_out(platform, 490, 20)
    platform.simulator.sessions.dispute(disputed.payment.id, "lost")
    await platform.run_jobs()
    await platform.refund(order)
    assert refunded(platform, order) == 0


async def test_debt_holds_payouts_in_other_currencies_until_released(platform: Platform) -> None:
    [order] = await paid_out(platform, 20)
    await platform.refund(order)
    await platform.sell("usd", 50, currency="USD")
    await platform.wait(**UNTIL_DUE)
    await platform.wait(days=2)
    assert platform.transferred("usd") == []
    assert (await notifications(platform))[2:] == [("held", 50)]
    assert await platform.metric("undecided_debts") == 1

    await platform.decide_debt("release-payouts")
    await platform.run_payouts()
    assert platform.transferred("usd") == [5_000]
    await audit(platform)


@pytest.mark.parametrize("match", ["name", "vat-number", "bank-account"])
async def test_debt_follows_an_erased_seller_into_a_new_organization(
    platform: Platform, match: str
) -> None:
    funds = platform.simulator.transfers.funds
    funds.set_bank_account(await platform.onboard(), "IT60X0542811101000000123456")
    await set_details(platform, CLUB, legal_name="Notte S.r.l.", vat_number="IT12345670017")
    [order] = await platform.sell(EVENT, 900)
    await set_details(platform, CLUB, legal_name="Disguise")
    await platform.wait(**UNTIL_DUE)
    platform.clock.advance(days=1)
    await platform.refund(order)
    await platform.pod.accounting.feature.personal_data[0].erase(CLUB)

    account_id = await platform.onboard(NEW_CLUB)
    if match == "bank-account":
        funds.set_bank_account(account_id, "IT60X0542811101000000123456")
    else:
        same = {"legal_name": "NOTTE srl"} if match == "name" else {"vat_number": "12345670017"}
        await set_details(platform, NEW_CLUB, **same)
    await sell_as(platform, NEW_CLUB, "next", 1_000)
    await platform.wait(**UNTIL_DUE)
    assert platform.transferred("next") == []
    case = await platform.debt_case(NEW_CLUB)
    [debtor] = case.linked_debtors
    assert shared_kinds(case.seller.identity_keys, debtor.identity_keys) == [match]

    await platform.decide_debt("take-over", NEW_CLUB, debtor_id=debtor.id)
    statement = {"routingKey": AdverseActionTaken.routing_key, "key": NEW_CLUB}
    assert await platform.database["outbox"].count_documents(statement) == 1
    await platform.wait(hours=1)
    await platform.wait(hours=1)
    assert (platform.transferred("next"), refunded(platform, order)) == ([10_000], 90_000)
    await audit(platform)


async def test_impostor_cannot_charge_its_debt_to_the_real_organization(platform: Platform) -> None:
    [order] = await paid_out(platform, 400)
    await platform.refund(order)
    await platform.onboard(NEW_CLUB)
    await set_details(platform, NEW_CLUB, legal_name=CLUB)
    await sell_as(platform, NEW_CLUB, "next", 100)
    await platform.wait(**UNTIL_DUE)
    cases = await platform.pod.accounting.debt_cases.list_cases(Window(10, 0))
    assert [item.case.seller.user_id for item in cases] == [NEW_CLUB, CLUB]

    with pytest.raises(InvalidError, match="debtorId"):
        await platform.decide_debt("take-over", NEW_CLUB, debtor_id="seller_other")
    await platform.decide_debt("unlink", NEW_CLUB, debtor_id=(await platform.seller()).id)
    await platform.run_payouts()
    assert platform.transferred("next") == [10_000]
    assert (await platform.seller()).debt("EUR") == 40_000


async def test_linked_sellers_share_one_limit(platform: Platform) -> None:
    await platform.onboard(NEW_CLUB)
    await set_details(platform, NEW_CLUB, legal_name=CLUB)
    orders = [await sell_as(platform, NEW_CLUB, "twin", 400), *await paid_out(platform, 400)]
    await platform.pod.refunds.refund(as_user(NEW_CLUB), orders[0].id, None)
    await platform.run_jobs()
    await platform.refund(orders[1])
    assert [refunded(platform, order) for order in orders] == [40_000, 0]


async def test_debtor_from_the_previous_release_gets_identity_keys_at_startup(
    platform: Platform,
) -> None:
    [order] = await paid_out(platform, 20)
    await platform.refund(order)
    await platform.pod.accounting.feature.personal_data[0].erase(CLUB)
    await platform.database["sellers"].update_many({}, {"$unset": {"identityKeys": ""}})
    for step in platform.pod.accounting.feature.prepare:
        await step()
    [seller] = [item async for item in platform.pod.accounting.sellers.iter_debtors()]
    assert set(seller.identity_keys) == legal_keys(legal_name=CLUB, country="IT", vat_number="")


async def test_event_moved_earlier_is_paid_after_its_announced_end_unless_advanced(
    platform: Platform,
) -> None:
    await platform.onboard()
    for event_id in (EVENT, "advanced"):
        await platform.publish(event_id, hours=24 * 100)
        await platform.buy(await platform.add_ticket_type(event_id, 100))
        for hours in (24 * 50, 1):
            await platform.publish(event_id, hours=hours)
    await platform.wait(days=100)
    assert platform.transfers() == []

    await platform.pod.accounting.debt_cases.advance_payout(as_user("admin"), "advanced")
    await platform.run_payouts()
    assert (platform.transferred(EVENT), platform.transferred("advanced")) == ([], [10_000])
    await platform.wait(days=4)
    assert platform.transferred(EVENT) == [10_000]


async def test_payout_waits_for_its_own_pending_funds(platform: Platform) -> None:
    platform.restart(replace(NO_FEE, payout_delay=NO_FEE.payout_delay * 0))
    for user_id in (CLUB, NEW_CLUB):
        await platform.onboard(user_id)
    platform.empty_balance()
    platform.simulator.balance.top_up(1_000, "eur")  # For the provider's fees.
    await sell_as(platform, NEW_CLUB, "other", 200)
    await platform.publish("other", NEW_CLUB, hours=24 * 30)
    await platform.wait(days=2)
    await platform.sell(EVENT, 100)
    await platform.reconcile()

    await platform.wait(hours=47)
    assert (platform.transfers(), (await platform.settlement(EVENT)).state) == ([], "due")
    await platform.sell("pending", 300)
    await platform.wait(hours=1)
    assert platform.transferred() == [10_000]


async def test_payout_fails_if_only_the_money_of_others_would_cover_it(platform: Platform) -> None:
    await platform.onboard(NEW_CLUB)
    await sell_as(platform, NEW_CLUB, "other", 200)
    await platform.publish("other", NEW_CLUB, hours=24 * 30)
    await platform.onboard()
    await platform.sell(EVENT, 100)
    platform.empty_balance()
    platform.simulator.balance.top_up(29_999, "eur")
    await platform.wait(**UNTIL_DUE)
    assert (platform.transfers(), (await platform.settlement(EVENT)).state) == ([], "failed")

    platform.simulator.balance.top_up(1, "eur")
    await platform.wait(days=1)
    assert platform.transferred() == [10_000]
