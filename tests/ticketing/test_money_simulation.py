"""A seeded simulation of sales, refunds, payouts, moves, check-ins and faults (ADR 91).

`make simulate steps=N seed=N` runs the long test.
"""

import os
import sys
import time
from collections.abc import Callable
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest

from services.ticketing.accounting.application.refund_gate import DebtLimitGate
from services.ticketing.checkout.domain import Purchase
from services.ticketing.core.application import holder_messages
from services.ticketing.core.domain import events
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.refunds import domain as refunds
from services.ticketing.tickets.domain import EntryRules
from suites import seed
from ticketing import money_harness
from ticketing.money_harness import Platform
from ticketing.simulation_rules import ENTRY, NOTICE, PAYOUT, PRICE, REFUND_RIGHT
from ticketing.simulation_runner import SimulationError, Step, Tally, play, shrink, simulate

pytestmark = pytest.mark.shared_database

platform = money_harness.platform


@pytest.fixture(autouse=True)
def _allow_bank_debits(monkeypatch: pytest.MonkeyPatch) -> None:
    # The simulated events are hours away, and their bank debits settle immediately.
    monkeypatch.setattr(events, "DELAYED_PAYMENT_LEAD", timedelta(0))


async def test_short_simulation_breaks_no_rule(platform: Platform) -> None:
    # The seed is fixed, because the time until every outcome has occurred depends on it.
    await simulate(platform, seed=1, count=300)


@pytest.mark.long
async def test_long_simulation_breaks_no_rule(
    platform: Platform, capsys: pytest.CaptureFixture[str]
) -> None:
    started = time.monotonic()
    tally = await simulate(platform, seed(), int(os.environ.get("SIMULATION_STEPS", "10000")))
    with capsys.disabled():
        sys.stdout.write(
            f"\noperations: {dict(tally.operations)}\noutcomes: {dict(tally.outcomes)}\n"
            f"seed {seed()} passed {tally.steps} steps in {time.monotonic() - started:.0f} s. "
            f"{tally.operations.total()} of them were possible and not rejected.\n"
        )


def _leave_door_times_behind(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(DoorSettings, "moved_with", lambda settings, _: settings)
    patch.setattr(DoorSettings, "applicable_to", lambda settings, _: settings)


def _hide_code_after_first_scan(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(EntryRules, "allows_reentry", lambda *_: False)


def _refund_without_recovering_payout(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(DebtLimitGate, "allows", AsyncMock(return_value=True))


def _let_only_payers_withdraw(patch: pytest.MonkeyPatch) -> None:
    quote = refunds.quote
    patch.setattr(refunds, "quote", lambda *arguments, **_: quote(*arguments))


def _ignore_shown_total(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(Purchase, "check_total", lambda *_: None)


def _notify_no_holder(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(holder_messages, "revocations", AsyncMock(return_value=[]))


@pytest.mark.long
@pytest.mark.parametrize(
    ("plant", "rule"),
    [
        (_leave_door_times_behind, ENTRY),
        (_hide_code_after_first_scan, ENTRY),
        (_refund_without_recovering_payout, PAYOUT),
        (_let_only_payers_withdraw, REFUND_RIGHT),
        (_ignore_shown_total, PRICE),
        (_notify_no_holder, NOTICE),
    ],
    ids=lambda value: getattr(value, "__name__", "").strip("_") or "rule",
)
async def test_simulation_finds_planted_fault(
    platform: Platform,
    monkeypatch: pytest.MonkeyPatch,
    plant: Callable[[pytest.MonkeyPatch], None],
    rule: str,
) -> None:
    with monkeypatch.context() as patch:
        plant(patch)
        with pytest.raises(SimulationError, match="seed 1 failed") as error:
            await simulate(platform, seed=1, count=2_000)
    failure = error.value.failure
    sys.stdout.write(f"{error.value}\n")
    assert failure.cause == rule
    assert len(failure.steps) <= 20
    assert await play(platform, failure.steps, Tally()) is None


async def test_failure_shrinks_to_the_steps_that_cause_it(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    _let_only_payers_withdraw(monkeypatch)
    cause = Step("move_after_transfer", 1)
    steps = [Step("top_up"), Step("pass_time"), cause, Step("sell")]
    failure = await play(platform, steps, Tally())
    assert failure is not None
    message = str(SimulationError(7, await shrink(platform, failure)))
    assert message.splitlines() == [
        f"seed 7 failed: {REFUND_RIGHT}",
        "Shortest sequence found:",
        *("[", "    Step('move_after_transfer', 1),", "]"),
    ]


async def test_reconciliation_after_a_simulation_finds_an_unreported_refund(
    platform: Platform,
) -> None:
    assert await play(platform, [Step("sell"), Step("close_books")], Tally()) is None
    [row] = await platform.database["orders"].find().to_list()
    order = await platform.order(row["_id"])
    platform.simulator.sessions.refund(order.payment.id, order.refundable)
    assert await platform.reconcile() == {order.id: {order.currency: -order.refundable}}


async def test_books_include_a_top_up_from_days_before_the_first_order(platform: Platform) -> None:
    steps = [Step("pay_out", 9061), Step("invite_guest", 972), Step("check_in_by_name", 5866)]
    assert await play(platform, [*steps, Step("sell", 6308), Step("close_books")], Tally()) is None


async def test_resale_is_refunded_after_the_next_buyers_dispute_is_won_late(
    platform: Platform,
) -> None:
    sale = [Step("leave_waiting_list", 6777), Step("sell", 1571), Step("set_capacity", 2617)]
    dispute = [Step("buy_listed_ticket", 3424), Step("win_lost_dispute", 7563)]
    jobs = [Step("raise_quantity", 1610), Step("switch_resale", 6766), Step("close_books")]
    assert await play(platform, [*sale, *dispute, *jobs], Tally()) is None


async def test_expired_device_neither_voids_a_sale_nor_counts_its_drawer(
    platform: Platform,
) -> None:
    steps = [Step("offer_transfer", 2221), Step("sell_at_door", 7416), Step("undo_check_in", 795)]
    later = [Step("void_door_sale", 8422), Step("count_drawer"), Step("close_books")]
    assert await play(platform, [*steps, *later], Tally()) is None
