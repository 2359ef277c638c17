"""Encodes events in iCalendar format (RFC 5545)."""

import asyncio
from datetime import UTC, timedelta

import icalendar
from icalendar.enums import STATUS, TRANSP

from services.contracts.branding import active_branding
from services.events.application.calendars import CalendarContent, CalendarEntry
from services.events.domain.event import Event, Location, Status

REFRESH = timedelta(hours=1)
# Encoding an event takes about 1 ms, so yield to the event loop after this many events.
EVENTS_PER_SLICE = 20
END = b"END:VCALENDAR\r\n"


async def encode(content: CalendarContent) -> bytes:
    """Encode a calendar as an iCalendar file."""
    branding = active_branding()
    calendar = icalendar.Calendar()
    calendar.add("prodid", f"-//{branding.ascii_name}//calendar//EN")
    calendar.add("version", "2.0")
    for name in ("name", "x-wr-calname"):  # Apps that predate RFC 7986 read X-WR-CALNAME.
        calendar[name] = icalendar.vText(content.name or branding.name)
    calendar.add("refresh-interval", REFRESH, parameters={"VALUE": "DURATION"})
    parts = [calendar.to_ical().removesuffix(END)]
    for count, entry in enumerate(content.entries, start=1):
        parts.append(_component(entry).to_ical())
        if count % EVENTS_PER_SLICE == 0:
            await asyncio.sleep(0)
    return b"".join([*parts, END])


def _component(entry: CalendarEntry) -> icalendar.Event:
    """Build a VEVENT. The event's version is its SEQUENCE, so calendar apps detect updates."""
    event = entry.event
    place = entry.event.location
    component = icalendar.Event.new(
        uid=event.id,
        sequence=event.version,
        stamp=event.changed_at or event.created_at,
        last_modified=event.changed_at or event.created_at,
        summary=event.title,
        description=event.description,
        start=event.date and event.date.replace(tzinfo=UTC),
        end=event.ends_at and event.ends_at.replace(tzinfo=UTC),
        location=None if place is None else _address(place),
        status=_status(event, is_confirmed=entry.is_confirmed),
        transparency=TRANSP.OPAQUE if entry.is_confirmed else TRANSP.TRANSPARENT,
        categories=event.tags,
    )
    if place and place.lat is not None and place.lon is not None:
        # Format GEO manually: icalendar would write 5e-05, and RFC 5545 forbids exponents.
        component["GEO"] = icalendar.prop.vInline(f"{place.lat:.6f};{place.lon:.6f}")
    return component


def _status(event: Event, *, is_confirmed: bool) -> STATUS:
    if event.status is Status.CANCELLED:
        return STATUS.CANCELLED
    return (
        STATUS.CONFIRMED if is_confirmed and event.status is not Status.DRAFT else STATUS.TENTATIVE
    )


def _address(place: Location) -> str | None:
    """Format a location as a one-line postal address."""
    city = " ".join(part for part in (place.postcode, place.city) if part)
    return ", ".join(part for part in (place.name, place.street, city) if part) or None
