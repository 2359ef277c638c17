"""Door prices, and when the box office may sell."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final, Literal

from services.contracts.errors import InvalidError
from services.ticketing.core.domain.events import MAX_ADMISSION_LEAD, Event
from services.ticketing.core.domain.table_bookings import cut_off
from services.ticketing.core.domain.ticket_types import DoorPrice, DoorTerms, TicketType
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Rules

ClosedReason = Literal["cancelled", "sales-stopped", "too-early", "too-late"]

MAX_PRICES: Final = 10
MIN_MINUTES: Final = -MAX_ADMISSION_LEAD // timedelta(minutes=1)
MAX_MINUTES: Final = 31 * 24 * 60
MAX_OFFLINE_QUOTA: Final = 1_000
DEFAULT_OFFLINE_QUOTA: Final = 20
# All devices together set aside at most a third of the remaining tickets.
ALLOTTED_SHARE_DIVISOR: Final = 3
# A guest who was quoted a price just before it changed still pays that price.
PRICE_GRACE: Final = timedelta(minutes=2)


def terms(prices: Sequence[DoorPrice], offline_quota: int) -> DoorTerms | None:
    """Validate and return a ticket type's door terms, or None if it has no door price.

    Raises:
        InvalidError: the ends do not increase, or a price without an end is not the last one.
    """
    ends = [
        MAX_MINUTES + 1 if item.until_minutes is None else item.until_minutes for item in prices
    ]
    if ends != sorted(set(ends)):
        message = "prices: expected each to end after the one before, and only the last without end"
        raise InvalidError(message, field="prices")
    return DoorTerms(prices=tuple(prices), offline_quota=offline_quota) if prices else None


def ends_at(price: DoorPrice, event: Event) -> datetime | None:
    """Return when a door price ends, or None if it lasts until the door closes."""
    return cut_off(event, price.until_minutes)


def price_at(ticket_type: TicketType, event: Event, at: datetime) -> int | None:
    """Return the door price in minor units, or None if the box office does not sell the type."""
    if ticket_type.door_terms is None or ticket_type.is_withdrawn:
        return None
    for price in ticket_type.door_terms.prices:
        end = ends_at(price, event)
        if end is None or at < end:
            return price.price
    return None


def acceptable_prices(ticket_type: TicketType, event: Event, at: datetime) -> set[int]:
    """Return the door prices that apply within `PRICE_GRACE` of a time."""
    moments = (at - PRICE_GRACE, at, at + PRICE_GRACE)
    prices = (price_at(ticket_type, event, moment) for moment in moments)
    return {price for price in prices if price is not None}


def closed_reason(
    event: Event, rules: Rules, at: datetime, *, is_stopped: bool
) -> ClosedReason | None:
    """Return why no ticket may be sold at a time. The online sale period does not apply."""
    if event.status in {"DRAFT", "CANCELLED"} or event.refunded_at is not None:
        return "cancelled"
    if is_stopped:
        return "sales-stopped"
    if rules.valid_from is not None and to_millis(at) < rules.valid_from:
        return "too-early"
    if rules.valid_until is not None and to_millis(at) >= rules.valid_until:
        return "too-late"
    return None


def allotment_size(
    ticket_type: TicketType, types: Sequence[TicketType], own: Mapping[str, int], shifts: int
) -> int:
    """Return how many tickets of a type a selling device should have set aside.

    The devices split a share of what is left, so their allotments shrink as the event fills.

    Args:
        ticket_type: the type of the allotment.
        types: the event's ticket types, which share its capacity.
        own: the tickets that the device has set aside, by ticket type ID.
        shifts: the number of the event's open shifts.
    """
    if ticket_type.door_terms is None or ticket_type.is_withdrawn:
        return 0
    parts = ALLOTTED_SHARE_DIVISOR * max(shifts, 1)
    current = own.get(ticket_type.id, 0)
    left = min(ticket_type.available, ticket_type.free_for_sale, ticket_type.free_for_allotment)
    limits = [
        ticket_type.door_terms.offline_quota,
        current + left,
        (current + ticket_type.free) // parts,
    ]
    if ticket_type.event_free is not None:
        offered = sum(item.door_terms is not None and not item.is_withdrawn for item in types)
        limits.append((sum(own.values()) + ticket_type.event_free) // (parts * offered))
    return max(min(limits), 0)
