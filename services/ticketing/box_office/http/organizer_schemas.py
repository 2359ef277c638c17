"""Request and response bodies of the organizer's routes. Amounts are in major units."""

from typing import Annotated

from msgspec import Meta

from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.box_office.application.voids import PendingVoid
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.domain.entries import (
    Entry,
    EntryConflict,
    EntryKind,
    Tender,
    VoidState,
)
from services.ticketing.box_office.domain.shifts import Count, DeviceContact, Shift
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.money import MAX_AMOUNT
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.http.money_schemas import MoneyView, money

Amount = Annotated[float, Meta(ge=0, le=MAX_AMOUNT)]
UNTIL_MINUTES = "When the price ends, in minutes after the event's start on the venue's clock."
OFFLINE_QUOTA = "How many tickets each selling device sets aside for offline sales."


class DoorPriceInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A price at the box office."""

    amount: Annotated[Amount, about("Price per ticket, including VAT.", 10)]
    until_minutes: Annotated[
        Annotated[int, Meta(ge=prices.MIN_MINUTES, le=prices.MAX_MINUTES)] | None,
        about(f"{UNTIL_MINUTES} The last price may have no end.", 120),
    ] = None


class DoorPricesInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """How the box office sells a ticket type."""

    offline_quota: Annotated[
        int, Meta(ge=0, le=prices.MAX_OFFLINE_QUOTA), about(OFFLINE_QUOTA, 20)
    ] = prices.DEFAULT_OFFLINE_QUOTA
    prices: Annotated[
        list[DoorPriceInput],
        Meta(max_length=prices.MAX_PRICES),
        about(
            "The prices in the order in which they apply. An empty list ends the door sale.",
            [{"amount": 10, "untilMinutes": 120}, {"amount": 15}],
        ),
    ]


class DoorPriceView(View, frozen=True, kw_only=True):
    """A price at the box office."""

    price: Annotated[MoneyView, about("Price per ticket, including VAT.")]
    until_minutes: Annotated[int | None, about(UNTIL_MINUTES)] = None
    until: Annotated[Timestamp | None, about("The same end, for the event's current date.")] = None


class DoorPricesView(View, frozen=True, kw_only=True):
    """How the box office sells a ticket type."""

    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    name: Annotated[str, about("Name of the ticket type.")]
    currency: Annotated[str, about("ISO 4217 currency code.")]
    prices: Annotated[list[DoorPriceView], about("Empty if the box office does not sell it.")]
    offline_quota: Annotated[int, about(OFFLINE_QUOTA)]


class DoorPricesList(View, frozen=True):
    """The door prices of an event."""

    items: Annotated[list[DoorPricesView], about("All ticket types, oldest first.")]


def prices_view(event: Event, ticket_type: TicketType) -> DoorPricesView:
    """Convert a ticket type to its door prices."""
    terms = ticket_type.door_terms
    views = []
    for price in terms.prices if terms else ():
        end = prices.ends_at(price, event)
        views.append(
            DoorPriceView(
                price=money(price.price, ticket_type.currency),
                until_minutes=price.until_minutes,
                until=instant_text(end) if end else None,
            )
        )
    return DoorPricesView(
        ticket_type_id=ticket_type.id,
        name=ticket_type.name,
        currency=ticket_type.currency,
        prices=views,
        offline_quota=terms.offline_quota if terms else prices.DEFAULT_OFFLINE_QUOTA,
    )


class ShiftCountInput(Input, frozen=True, forbid_unknown_fields=True):
    """The count of a drawer."""

    counted: Annotated[Amount, about("The cash in the drawer, including the float.", 420)]


class VoidDecisionInput(Input, frozen=True, forbid_unknown_fields=True):
    """A decision on a void."""

    is_approved: Annotated[bool, about("Whether the payment is cancelled.", example=True)]


class ShiftDeviceView(View, frozen=True, kw_only=True):
    """What was known of the device when its shift was closed without it."""

    last_seen_at: Annotated[Timestamp | None, about("The device's last contact.")] = None
    unsent_entries: Annotated[int, about("Entries that it had last reported as not uploaded.")]
    allotment: Annotated[int, about("Tickets that it could still sell offline.")]


class ShiftResultView(View, frozen=True, kw_only=True):
    """The money of a closed shift. Sales, balances and tickets are net of approved voids."""

    closed_at: Annotated[Timestamp, about("Time of the count.")]
    is_closed_by_organizer: Annotated[bool, about("Whether it was closed in the workspace.")]
    opening_float: Annotated[MoneyView, about("Cash in the drawer at the start.")]
    cash_sales: Annotated[MoneyView, about("Tickets paid in cash.")]
    card_sales: Annotated[MoneyView, about("Tickets paid on the organizer's card terminal.")]
    cash_balances: Annotated[MoneyView, about("Table balances paid in cash.")]
    card_balances: Annotated[MoneyView, about("Table balances paid on the card terminal.")]
    paid_in: Annotated[MoneyView, about("Cash that was added to the drawer.")]
    paid_out: Annotated[MoneyView, about("Cash that was taken out of the drawer.")]
    tickets: Annotated[int, about("Tickets sold, including the free ones.")]
    free_tickets: Annotated[int, about("Tickets with the tender `free`.")]
    voids: Annotated[int, about("Number of approved voids.")]
    voided: Annotated[MoneyView, about("Amount of the approved voids.")]
    expected: Annotated[MoneyView, about("Cash that the entries leave in the drawer.")]
    expected_at_count: Annotated[MoneyView, about("`expected` before later entries and voids.")]
    counted: Annotated[MoneyView, about("Cash that was counted.")]
    difference: Annotated[MoneyView, about("Counted minus expected.")]
    disregarded: Annotated[int, about("Number of entries that are listed, but do not count.")]
    disregarded_cash: Annotated[MoneyView, about("Cash that they would add to `expected`.")]
    device: Annotated[ShiftDeviceView | None, about("Only if closed in the workspace.")] = None


class ShiftView(View, frozen=True, kw_only=True):
    """A cashier's shift."""

    id: Annotated[str, about("ID of the shift.")]
    cashier: Annotated[str, about("Name of the cashier. Empty after 90 days.")]
    device_id: Annotated[str, about("ID of the device.")]
    device_name: Annotated[str, about("Name of the device. Empty after 90 days.")]
    currency: Annotated[str, about("ISO 4217 currency code.")]
    opened_at: Annotated[Timestamp, about("Start of the shift.")]
    pending_voids: Annotated[int, about("Number of voids that wait for a decision.")]
    conflicts: Annotated[int, about("Number of entries with a conflict.")]
    result: Annotated[ShiftResultView | None, about("Absent until the cash is counted.")] = None


class ShiftPage(CursorPage[ShiftView], frozen=True, kw_only=True):
    """A page of shifts."""

    items: Annotated[list[ShiftView], about("The shifts, oldest first.")]


def shift_view(shift: Shift) -> ShiftView:
    """Convert a shift to its response, which has no money until the count."""
    return ShiftView(
        id=shift.shift_id,
        cashier=shift.cashier,
        device_id=shift.device_id,
        device_name=shift.device_name,
        currency=shift.currency,
        opened_at=instant_text(shift.opened_at),
        pending_voids=shift.totals.pending_voids,
        conflicts=shift.totals.conflicts,
        result=_result_view(shift, shift.count) if shift.count else None,
    )


def _result_view(shift: Shift, count: Count) -> ShiftResultView:
    totals = shift.totals
    currency = shift.currency
    return ShiftResultView(
        closed_at=instant_text(count.at),
        is_closed_by_organizer=count.is_by_organizer,
        opening_float=money(totals.opening_float, currency),
        cash_sales=money(totals.cash_sales, currency),
        card_sales=money(totals.card_sales, currency),
        cash_balances=money(totals.cash_balances, currency),
        card_balances=money(totals.card_balances, currency),
        paid_in=money(totals.paid_in, currency),
        paid_out=money(totals.paid_out, currency),
        tickets=totals.tickets,
        free_tickets=totals.free_tickets,
        voids=totals.voids,
        voided=money(totals.voided, currency),
        expected=money(shift.expected, currency),
        expected_at_count=money(count.expected, currency),
        counted=money(count.counted, currency),
        difference=money(shift.difference or 0, currency),
        disregarded=totals.disregarded,
        disregarded_cash=money(totals.disregarded_cash, currency),
        device=_device_view(count.device) if count.device else None,
    )


def _device_view(contact: DeviceContact) -> ShiftDeviceView:
    return ShiftDeviceView(
        last_seen_at=instant_text(contact.last_seen_at) if contact.last_seen_at else None,
        unsent_entries=contact.unsent_entries,
        allotment=contact.allotment,
    )


class ShiftLineView(View, frozen=True, kw_only=True):
    """Tickets of one type at one price."""

    type_name: Annotated[str, about("Name of the ticket type. Empty if it is unknown.")]
    quantity: Annotated[int, about("Number of tickets.")]
    unit_price: Annotated[MoneyView, about("Price per ticket.")]


class ShiftEntryView(View, frozen=True, kw_only=True):
    """An entry of a shift. A void repeats the amount, tender and lines of its payment."""

    id: Annotated[str, about("ID of the entry.")]
    kind: Annotated[EntryKind, about("`abandon` cancels a payment that got no response.")]
    at: Annotated[Timestamp, about("When the cashier recorded it.")]
    received_at: Annotated[Timestamp, about("When the server stored it.")]
    amount: Annotated[MoneyView, about("The float, payment, count or movement (negative if out).")]
    tender: Annotated[Tender | None, about("How a sale or a balance was paid.")] = None
    lines: Annotated[list[ShiftLineView], about("The tickets of a sale.")]
    order_id: Annotated[str | None, about("The order of a sale, or the table booking.")] = None
    reason: Annotated[str | None, about("The cashier's reason.")] = None
    target_id: Annotated[str | None, about("ID of the payment that the entry cancels.")] = None
    void_state: Annotated[VoidState | None, about("The state of a void.")] = None
    decided_at: Annotated[Timestamp | None, about("When the void was decided.")] = None
    decided_by: Annotated[str | None, about("The name that the lead entered on a device.")] = None
    decider_id: Annotated[str | None, about("The user who decided, or added that device.")] = None
    is_disregarded: Annotated[bool, about("Whether the entry is in none of the shift's sums.")]
    conflict: Annotated[EntryConflict | None, about("The rule that an uploaded entry broke.")] = (
        None
    )


class ShiftEntryPage(CursorPage[ShiftEntryView], frozen=True, kw_only=True):
    """A page of a shift's entries."""

    items: Annotated[list[ShiftEntryView], about("The entries, oldest first.")]


def entry_view(entry: Entry, currency: str) -> ShiftEntryView:
    """Convert an entry to its response."""
    decision = entry.decision
    return ShiftEntryView(
        id=entry.entry_id,
        kind=entry.kind,
        at=instant_text(entry.at),
        received_at=instant_text(entry.received_at),
        amount=money(entry.amount, currency),
        tender=entry.tender,
        lines=[
            ShiftLineView(
                type_name=line.type_name,
                quantity=line.quantity,
                unit_price=money(line.unit_price, currency),
            )
            for line in entry.lines
        ],
        order_id=entry.order_id,
        reason=entry.reason or None,
        target_id=entry.target_id,
        void_state=entry.void_state,
        decided_at=instant_text(decision.at) if decision else None,
        decided_by=decision.name or None if decision else None,
        decider_id=decision.user_id if decision else None,
        is_disregarded=entry.is_disregarded,
        conflict=entry.conflict,
    )


class PendingVoidView(View, frozen=True, kw_only=True):
    """A void that waits for a decision."""

    entry: Annotated[ShiftEntryView, about("The void.")]
    cashier: Annotated[str, about("Name of the cashier.")]
    device_name: Annotated[str, about("Name of the cashier's device.")]


class PendingVoidList(View, frozen=True):
    """The voids that wait for a decision."""

    items: Annotated[list[PendingVoidView], about("The oldest 200 voids.")]


def pending_void_view(void: PendingVoid) -> PendingVoidView:
    """Convert a pending void to its response."""
    shift = void.shift
    return PendingVoidView(
        entry=entry_view(void.entry, shift.currency),
        cashier=shift.cashier,
        device_name=shift.device_name,
    )
