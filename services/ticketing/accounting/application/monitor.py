"""Exports the state of refunds, payouts and reconciliation as metrics."""

import asyncio
from dataclasses import dataclass
from datetime import timedelta

from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Gauge
from services.ticketing.accounting.domain.reconciliation import ALERT_AFTER
from services.ticketing.accounting.domain.settlements import State
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.core.domain.money import major
from services.ticketing.payments.storage.lost_orders import MongoLostOrders

INTERVAL_SECONDS = 300.0
# A refund to a bank account is normally pending for a few days.
SLOW_REFUND = timedelta(days=7)
STUCK_STATES: tuple[State, ...] = ("failed", "unknown")

UNMATCHED = Gauge(
    "eventonight_reconciliation_unmatched",
    "Orders, payouts and balance transactions that have been unmatched for more than 24 hours.",
)
LAST_RECONCILED = Gauge(
    "eventonight_reconciliation_timestamp_seconds",
    "Time of the last complete reconciliation. It is 0 without a payment provider.",
)
PENDING_REFUNDS = Gauge(
    "eventonight_pending_refunds",
    "Orders with a refund that is waiting for funds, or has been pending for more than 7 days.",
)
LISTED_PAYMENTS = Gauge(
    "eventonight_orphaned_payments_listed",
    "Payments of orders that a restore lost, whose refund waits for an administrator's approval.",
)
STUCK_PAYOUTS = Gauge(
    "eventonight_stuck_payouts",
    "Settlements whose last payout failed or has an unknown outcome.",
    ["state"],
)
HELD_PAYOUTS = Gauge("eventonight_held_payouts", "Unpaid settlements that an administrator holds.")
PENDING_VERIFICATIONS = Gauge(
    "eventonight_pending_verifications", "Organizations that are waiting for verification."
)
OLDEST_VERIFICATION_AGE = Gauge(
    "eventonight_oldest_verification_age_seconds",
    "Age of the oldest pending verification request, or 0 if there is none.",
)
UNDECIDED_DEBTS = Gauge(
    "eventonight_undecided_debts",
    "Sellers whose refunds or payouts are held for a debt, and wait for an administrator.",
)
DEBT = Gauge(
    "eventonight_organizer_debt",
    "What organizers owe after refunds and disputes that followed a payout, in major units.",
    ["currency"],
)


@dataclass(frozen=True, kw_only=True)
class MoneyMonitor:
    """Updates the money metrics. Every pod runs its own monitor."""

    queries: MongoMatches
    debts: MongoDebts
    sellers: MongoSellers
    lost_orders: MongoLostOrders
    clock: Clock = utc_now

    async def run(self) -> None:
        """Update the metrics periodically, until cancelled."""
        while True:
            await self.check()
            await asyncio.sleep(INTERVAL_SECONDS)

    async def check(self) -> None:
        """Update the metrics once."""
        now = self.clock()
        UNMATCHED.set(await self.queries.count_mismatches_before(now - ALERT_AFTER))
        PENDING_REFUNDS.set(await self.queries.count_stuck_refunds(now - SLOW_REFUND))
        LISTED_PAYMENTS.set(await self.lost_orders.count_listed())
        HELD_PAYOUTS.set(await self.queries.count_held_settlements())
        PENDING_VERIFICATIONS.set(await self.queries.count_pending_verifications())
        waiting_since = await self.sellers.oldest_pending_review() or now
        OLDEST_VERIFICATION_AGE.set((now - waiting_since).total_seconds())
        UNDECIDED_DEBTS.set(await self.debts.count_undecided())
        for state in STUCK_STATES:
            STUCK_PAYOUTS.labels(state).set(await self.queries.count_settlements(state))
        for currency, amount in (await self.queries.total_debts()).items():
            DEBT.labels(currency).set(major(amount, currency))
        LAST_RECONCILED.set((await self.queries.last_reconciled_at() or now).timestamp())
