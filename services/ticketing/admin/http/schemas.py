"""Schemas of the admin routes for orders, payouts and unmatched transactions."""

from typing import Annotated

from msgspec import Meta

from services.kit.http.schemas import CursorPage, ReasonsInput, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.accounting.domain.reconciliation import Mismatch
from services.ticketing.accounting.domain.sellers import AccountState
from services.ticketing.accounting.http.payout_schemas import (
    Currency,
    SettlementView,
    settlement_view,
)
from services.ticketing.admin.application import ListedPayout
from services.ticketing.admin.domain import Entry, EntryType
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, MoneyView, money
from services.ticketing.core.http.schemas import OrderView

OrganizerId = Annotated[str | None, about("User ID of the organizer, unless it was deleted.")]


class AdminOrderView(View, frozen=True, kw_only=True):
    """An order with its organizer."""

    order: Annotated[OrderView, about("The order, without ticket codes and the payment URL.")]
    organizer_id: OrganizerId = None


class TimelineEntryView(View, frozen=True, kw_only=True):
    """One step in an order's history."""

    at: Annotated[Timestamp, about("Time of the step.")]
    type: Annotated[EntryType, about("What happened to the order.")]
    state: Annotated[
        str | None, about("State of a payment, refund, dispute or payout, or a scan's verdict.")
    ] = None
    amount: Annotated[
        MoneyView | None, about("The amount. A payout covers all orders of the event.")
    ] = None
    reference: Annotated[str | None, about("ID at the payment provider or the bank.")] = None
    ticket_id: Annotated[str | None, about("ID of the scanned or reissued ticket.")] = None
    gate_id: Annotated[str | None, about("ID of the gate of a scan.")] = None


class TimelineView(View, frozen=True):
    """The history of an order."""

    items: Annotated[list[TimelineEntryView], about("The steps, oldest first.")]


class AdminPayoutView(View, frozen=True, kw_only=True):
    """An event's settlement with its seller."""

    settlement: Annotated[SettlementView, about("The amounts and the payout attempts.")]
    organizer_id: OrganizerId = None
    seller_name: Annotated[str | None, about("Legal name, or else the display name.")] = None
    account_state: Annotated[AccountState, about("Last known state of the payout account.")]


class AdminPayoutPage(CursorPage[AdminPayoutView], frozen=True, kw_only=True):
    """A page of settlements of all organizers."""

    items: Annotated[list[AdminPayoutView], about("The settlements on this page.")]


class DifferenceView(View, frozen=True):
    """A difference in one currency, which can be one that tickets are not sold in."""

    currency: Currency
    minor_amount: Annotated[int, about("The provider's amount minus the ledger's, in minor units.")]


class MismatchView(View, frozen=True, kw_only=True):
    """A difference between the payment provider and the ledger."""

    subject: Annotated[str, about("ID of an order, payout or balance transaction, or `total`.")]
    since: Annotated[Timestamp, about("Time at which the difference was first seen.")]
    differences: Annotated[list[DifferenceView], about("The difference in each currency.")]


class MismatchPage(CursorPage[MismatchView], frozen=True, kw_only=True):
    """A page of unmatched transactions."""

    items: Annotated[list[MismatchView], about("The mismatches on this page.")]


class AdminRefundInput(ReasonsInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The reasons for refunding an event. The audit log records only the code."""

    reason: Annotated[
        str,
        Meta(pattern="^[a-z][a-z0-9-]{0,49}$"),
        about("A code, such as the ground of the decision.", "fraud"),
    ]
    case_id: Annotated[
        Annotated[str, Meta(pattern="^[A-Za-z0-9_:-]{1,200}$")] | None,
        about("ID of the moderation case.", EXAMPLE_ID),
    ] = None


def entry_view(entry: Entry, currency: str) -> TimelineEntryView:
    """Convert a timeline entry to its response schema."""
    return TimelineEntryView(
        at=instant_text(entry.at),
        type=entry.type,
        state=entry.state,
        amount=None if entry.amount is None else money(entry.amount, currency),
        reference=entry.reference,
        ticket_id=entry.ticket_id,
        gate_id=entry.gate_id,
    )


def payout_view(listed: ListedPayout) -> AdminPayoutView:
    """Convert a settlement and its seller to their response schema."""
    return AdminPayoutView(
        settlement=settlement_view(listed.settlement, listed.holds),
        organizer_id=listed.seller.user_id or None,
        seller_name=listed.seller_name or None,
        account_state=listed.seller.account_state,
    )


def mismatch_view(mismatch: Mismatch) -> MismatchView:
    """Convert a mismatch to its response schema."""
    return MismatchView(
        subject=mismatch.id,
        since=instant_text(mismatch.since),
        differences=[DifferenceView(code, amount) for code, amount in mismatch.differences.items()],
    )
