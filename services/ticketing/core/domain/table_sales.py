"""Turns the items of a purchase into a table booking (ADR 134)."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

from services.contracts import nights
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain import money
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.domain.zones import TableBooking

# A party that books during the night has at least this long to pay and to arrive.
MIN_HOLD_MINUTES: Final = 60


def requested_booking(
    item_types: Sequence[TicketType], rate_ids: Sequence[str | None]
) -> TableBooking | None:
    """Return the booking that the items of a purchase ask for, or None if they ask for no table.

    Args:
        item_types: the ticket type of each item. One item is one guest.
        rate_ids: the rate of each item.

    Raises:
        InvalidError: the items are not all for one zone and rate, or no table is for such a party.
        ConflictError: the rate has changed since the buyer saw it (code ``price-changed``).
    """
    if not any(rate_ids) and not any(item.zone for item in item_types):
        return None
    ticket_type = item_types[0]
    zone = ticket_type.zone
    if zone is None or len({item.id for item in item_types}) > 1 or len(set(rate_ids)) > 1:
        message = "tableRateId: expected the same zone and rate in all items of a table"
        raise InvalidError(message, field="tableRateId")
    if not any(table.fits(len(item_types)) for table in zone.tables):
        ranges = sorted({(table.min_party, table.max_party) for table in zone.tables})
        sizes = ", or ".join(f"{smallest} to {largest}" for smallest, largest in ranges)
        raise InvalidError(f"items: expected one per guest, for a party of {sizes}", field="items")
    rate = next((rate for rate in zone.rates if zone.rate_id(rate) == rate_ids[0]), None)
    if rate is None:
        message = "tableRateId: the zone's rates have changed"
        raise ConflictError(message, code="price-changed", field="tableRateId")
    return TableBooking(
        zone_id=ticket_type.id,
        zone_name=ticket_type.name,
        rate=rate,
        party_size=len(item_types),
        state="expected",
        hold_minutes=zone.hold_minutes,
        agreed_hold_minutes=zone.hold_minutes,
    )


def deposit_shares(booking: TableBooking, currency: str) -> list[int]:
    """Return the price of each guest's ticket: an equal share of the deposit."""
    return money.allocate(booking.rate.deposit, [1] * booking.party_size, unit=money.step(currency))


def hold_minutes_at(booking: TableBooking, event: Event, now: datetime) -> int | None:
    """Return the cut-off of a booking that is made now, which leaves the party time to arrive."""
    start = start_time(event)
    if booking.hold_minutes is None or start is None:
        return booking.hold_minutes
    elapsed = nights.local(now, event.time_zone) - nights.local(start, event.time_zone)
    return max(booking.hold_minutes, elapsed // timedelta(minutes=1) + MIN_HOLD_MINUTES)
