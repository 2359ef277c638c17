"""Limits on the dates and entry rules of an event that has orders (ADR 52).

Without these limits, an organizer could make buyers miss an event, and keep the money.
"""

from datetime import datetime, timedelta

from msgspec.structs import replace

from services.contracts import moves
from services.contracts.errors import InvalidError
from services.contracts.nights import MIN_LENGTH
from services.events.domain.event import Event, Status, naive

MIN_NOTICE = timedelta(hours=48)
MAX_CORRECTION = timedelta(hours=2)
MIN_CORRECTION_NOTICE = timedelta(hours=1)
MAX_POSTPONEMENT = timedelta(days=365)


def find_violation(event: Event, changed: Event, now: datetime) -> InvalidError | None:
    """Return the error for a change that is forbidden once an event has orders, or None.

    The caller checks whether the event has orders and raises the error.
    """
    is_published = event.status is changed.status is Status.PUBLISHED
    if not is_published or event.date is None or changed.date is None:
        return None
    notice = changed.date - naive(now)
    correction = (event.announced_date or event.date) - changed.date
    is_small_correction = correction <= MAX_CORRECTION and notice >= MIN_CORRECTION_NOTICE
    if changed.date < event.date and notice < MIN_NOTICE and not is_small_correction:
        return _violation("date", "moved earlier to less than 48 hours from now")
    sold_date = event.sold_date or event.date
    if changed.date > max(event.date, sold_date + MAX_POSTPONEMENT):
        return _violation("date", "postponed by more than a year")
    if event.end_date and not changed.end_date:
        return _violation("endDate", "left without an end")
    sold_end_date = event.sold_end_date if event.sold_date else event.end_date
    sold_duration = sold_end_date - sold_date if sold_end_date else MIN_LENGTH
    if changed.end_date and changed.end_date - changed.date < sold_duration / 2:
        return _violation("endDate", "shortened by more than half")
    return _find_stricter_entry(event, changed) if event.date <= naive(now) else None


def _find_stricter_entry(event: Event, changed: Event) -> InvalidError | None:
    field = moves.stricter_entry_field(event, changed)
    if field is None:
        return None
    message = f"{field}: an event with orders cannot get a stricter entry rule after its start"
    return InvalidError(message, code="event-has-orders", field=field)


def track_corrections(event: Event, changed: Event, now: datetime) -> Event:
    """Record an event's original dates, so that repeated small moves count towards the limits."""
    is_rescheduled = (changed.date, changed.end_date) != (event.date, event.end_date)
    if is_rescheduled and event.has_orders and event.sold_date is None:
        changed = replace(changed, sold_date=event.date, sold_end_date=event.end_date)
    announced_date = event.announced_date or event.date
    if changed.date == event.date or changed.date is None or announced_date is None:
        return changed
    is_correction = (
        event.status is Status.PUBLISHED
        and timedelta(0) < announced_date - changed.date <= MAX_CORRECTION
        and changed.date - naive(now) < MIN_NOTICE
    )
    return replace(changed, announced_date=announced_date if is_correction else None)


def track_restriction(event: Event, changed: Event, now: datetime) -> Event:
    """Record when an entry rule becomes stricter, which lets earlier buyers withdraw (ADR 84)."""
    is_published = event.status is changed.status is Status.PUBLISHED
    if is_published and moves.stricter_entry_field(event, changed):
        return replace(changed, restricted_at=now)
    return changed


def may_allow_withdrawal(event: Event, changed: Event) -> bool:
    """Return whether an edit can be a move or a stricter entry rule. Ticketing decides which is."""
    is_published = event.status is changed.status is Status.PUBLISHED
    fields = ("date", "time_zone", "location", "restricted_at")
    return is_published and any(getattr(event, name) != getattr(changed, name) for name in fields)


def _violation(field: str, change: str) -> InvalidError:
    message = f"{field}: an event with orders cannot be {change}; cancel it instead"
    return InvalidError(message, code="event-has-orders", field=field)
