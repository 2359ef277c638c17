"""Settlements: what the platform owes an organizer for one event, and its payouts (ADR 73)."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from itertools import count, takewhile
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.ticketing.accounting.domain.provider_records import PayoutTransfer
from services.ticketing.accounting.domain.sellers import PayoutPause
from services.ticketing.core.domain.events import Event, end_time
from services.ticketing.core.domain.totals import Totals

PayoutState = Literal["sending", "sent", "failed", "unknown"]
State = Literal["accruing", "due", "sending", "sent", "failed", "unknown"]
# "waiting" until an administrator has decided. "declined" continues the hold.
DebtHold = Literal["waiting", "declined", "released"]
# A payout without a result is reported as unknown after this time, because its worker has died.
SEND_TIMEOUT: Final = timedelta(minutes=1)
# After this time, no request for a transfer can still be in progress at the provider.
LOOKUP_PERIOD: Final = timedelta(hours=1)
RETRY_DELAY: Final = timedelta(days=1)
MAX_FAILURES: Final = 10
NOT_CREATED: Final = "not_created"
# Stripe's code, which is also used if only the money of other organizers would cover a payout.
BALANCE_INSUFFICIENT: Final = "balance_insufficient"
# Administrators see and filter by this state. It is derived from `PayoutHolds` and never stored.
ON_HOLD: Final = "on-hold"


class Payout(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One attempt to pay the organizer. The amount is in minor units.

    Args:
        id: also the idempotency key of the transfer.
        destination: the connected account. It is empty for a bank transfer.
        reference: the provider's transfer ID, or the reference of the bank transfer.
        failure: the provider's error code.
    """

    id: str
    amount: int
    state: PayoutState
    created_at: datetime
    destination: str = ""
    reference: str = ""
    failure: str = ""


class Settlement(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The organizer's money from one event. Amounts are in minor units.

    Args:
        id: the event ID.
        payable_at: the end of the event plus the payout delay.
        is_due: whether `payable_at` had passed when the settlement was last processed.
        is_blocked: whether the payout is waiting for an active payout account.
        debt: the overpayments that were moved from this settlement to the seller's debt.
        netted: the seller's debt that was deducted from this settlement.
        retry_at: when a failed payout is attempted again. None means only on request.
        debt_hold: set if the payout has met a debt that cannot be deducted from it.
        announced_end: the latest end that the event had before it was moved earlier.
    """

    id: str
    seller_id: str
    currency: str
    payable_at: datetime
    title: str | None = None
    totals: Totals = Totals()
    is_due: bool = False
    is_blocked: bool = False
    debt: int = 0
    netted: int = 0
    payouts: tuple[Payout, ...] = ()
    retry_at: datetime | None = None
    debt_hold: DebtHold | None = None
    announced_end: datetime | None = None
    version: int = 0

    @property
    def is_held_for_debt(self) -> bool:
        """Whether the payout waits for a debt in another currency or of a linked seller."""
        return self.debt_hold in {"waiting", "declined"}

    @property
    def paid(self) -> int:
        """The sum of the payouts that were sent."""
        return sum(payout.amount for payout in self.payouts if payout.state == "sent")

    @property
    def paid_by_bank(self) -> int:
        """The part of `paid` that an administrator recorded as bank transfers."""
        return sum(payout.amount for payout in self.payouts if not payout.destination)

    @property
    def owed(self) -> int:
        """The amount still to be paid, including a payout in flight."""
        return self.totals.earned + self.debt - self.netted - self.paid

    @property
    def in_flight(self) -> Payout | None:
        """The payout whose outcome is not known yet. There is at most one."""
        return next((item for item in self.payouts if item.state in {"sending", "unknown"}), None)

    @property
    def failures(self) -> int:
        """How many payouts have failed since the last one that did not."""
        return len(list(takewhile(lambda item: item.state == "failed", reversed(self.payouts))))

    @property
    def state(self) -> State:
        """The state of the settlement. "sent" means that nothing is left to pay for now."""
        if self.in_flight is not None:
            return self.in_flight.state
        if not self.is_due:
            return "accruing"
        if self.owed > 0:
            return "failed" if self.failures else "due"
        is_all_held = self.totals.held and not self.paid and not self.netted
        return "due" if is_all_held else "sent"

    def may_send(self, now: datetime) -> bool:
        """Return whether a new payout may start."""
        is_waiting = self.failures and (self.retry_at is None or now < self.retry_at)
        return self.is_due and self.owed > 0 and self.in_flight is None and not is_waiting

    def next_payout_id(self) -> str:
        """Return an unused payout ID. Two copies of a database derive the same ID."""
        used_ids = {payout.id for payout in self.payouts}
        candidates = (f"payout_{self.id}_{number}" for number in count(len(self.payouts) + 1))
        return next(candidate for candidate in candidates if candidate not in used_ids)

    def with_payout(self, payout: Payout) -> "Settlement":
        """Return a copy with a payout added, or replacing the one with the same ID."""
        payouts = {item.id: item for item in (*self.payouts, payout)}
        return replace(self, payouts=tuple(payouts.values()))

    def with_transfer(self, transfer: PayoutTransfer) -> "Settlement":
        """Return a copy in which a transfer counts as paid, even if its payout is not recorded.

        A restore can lose the record, and an administrator can create a transfer by hand.
        """
        is_known = any(payout.reference == transfer.id for payout in self.payouts)
        if is_known or transfer.currency != self.currency:
            return self
        sent_ids = {payout.id for payout in self.payouts if payout.state == "sent"}
        has_own_id = transfer.payout_id and transfer.payout_id not in sent_ids
        return self.with_payout(
            Payout(
                id=transfer.payout_id if has_own_id else transfer.id,
                amount=transfer.amount,
                state="sent",
                created_at=transfer.created_at,
                destination=transfer.destination,
                reference=transfer.id,
            )
        )

    def with_failure(self, payout_id: str, failure: str, now: datetime) -> "Settlement":
        """Return a copy in which the payout in flight has definitely failed."""
        payout = self.in_flight
        if payout is None or payout.id != payout_id:
            return self
        failed = self.with_payout(replace(payout, state="failed", failure=failure))
        retry_at = now if failure == NOT_CREATED else now + RETRY_DELAY
        return replace(failed, retry_at=retry_at if failed.failures < MAX_FAILURES else None)

    def with_unknown_outcome(self, payout_id: str) -> "Settlement":
        """Return a copy in which the payout in flight received no response."""
        payout = self.in_flight
        if payout is None or payout.id != payout_id:
            return self
        return self.with_payout(replace(payout, state="unknown"))

    def after_lookup(self, started_at: datetime) -> "Settlement":
        """Return a copy after a lookup at `started_at` found no transfer for the open payout."""
        payout = self.in_flight
        if payout is None or started_at < payout.created_at + SEND_TIMEOUT:
            return self
        if started_at < payout.created_at + LOOKUP_PERIOD:
            return self.with_unknown_outcome(payout.id)
        return self.with_failure(payout.id, NOT_CREATED, started_at)

    def with_overpayment_as_debt(self) -> "Settlement":
        """Return a copy in which an overpayment has become debt, unless a payout is in flight."""
        if self.owed >= 0 or self.in_flight is not None:
            return self
        return replace(self, debt=self.debt - self.owed)

    def with_debt_hold(self, *, has_debt: bool) -> "Settlement":
        """Return a copy whose payout is held while a debt remains, unless it was released."""
        if self.debt_hold == "released":
            return self
        must_hold = has_debt and self.is_due and self.owed > 0 and self.in_flight is None
        return replace(self, debt_hold=(self.debt_hold or "waiting") if must_hold else None)

    def with_netted(self, seller_debt: int) -> "Settlement":
        """Return a copy with as much of the seller's debt deducted as the amount due covers."""
        if not self.is_due or self.in_flight is not None:
            return self
        return replace(self, netted=self.netted + max(min(self.owed, seller_debt), 0))


class PayoutHolds(msgspec.Struct, frozen=True, kw_only=True):
    """The events and sellers whose payouts are stopped.

    Args:
        event_ids: the events whose payouts an administrator holds.
        seller_ids: the sellers whose payouts an administrator holds.
        pauses: the current pauses after a change of the payout details, by seller ID.
    """

    event_ids: frozenset[str]
    seller_ids: frozenset[str]
    pauses: Mapping[str, PayoutPause] = {}

    def covers(self, settlement: Settlement) -> bool:
        """Return whether a settlement must not be paid out."""
        return self.is_held(settlement) or settlement.seller_id in self.pauses

    def is_held(self, settlement: Settlement) -> bool:
        """Return whether an administrator holds a settlement."""
        return settlement.id in self.event_ids or settlement.seller_id in self.seller_ids


def event_id_of(payout_id: str) -> str:
    """Return the event ID in a payout ID."""
    return payout_id.removeprefix("payout_").rpartition("_")[0]


def payable_at(
    event: Event, delay: timedelta, announced_end: datetime | None = None
) -> datetime | None:
    """Return the end of an event plus the payout delay, or None if the event has no date.

    An `announced_end` that is later than the event's end replaces it.
    """
    end = end_time(event)
    return None if end is None else max(end, announced_end or end) + delay


def balances(settlement: Settlement) -> Mapping[str, int]:
    """Return a settlement's balance in each ledger account. Debits are positive; the sum is zero.

    The orders credit their revenue to ``tickets``, and the settlement distributes it from there.
    The VAT has its own account until the first payout hands it to the organizer, who declares it.
    """
    totals = settlement.totals
    vat = 0 if settlement.paid or settlement.netted else totals.vat
    return {
        "tickets": totals.revenue,
        "platform_fee": -totals.fee,
        "disputes": -totals.held,
        "vat": -vat,
        "organizer_payable": vat - settlement.owed,
        "organizer_debt": settlement.debt - settlement.netted,
        "dispute_losses": totals.overdrawn,
        "provider": settlement.paid_by_bank - settlement.paid - totals.overdrawn,
        "bank": -settlement.paid_by_bank,
    }


def ledger_changes(before: Settlement, after: Settlement) -> Mapping[str, int]:
    """Return the non-zero changes of the ledger accounts between two states of a settlement."""
    old = balances(before)
    new = balances(after)
    return {account: new[account] - old[account] for account in new if new[account] != old[account]}
