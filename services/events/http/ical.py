"""Writes nights as iCalendar (RFC 5545)."""

import asyncio
from datetime import UTC, timedelta

import icalendar
from icalendar.enums import STATUS, TRANSP

from services.events.application.calendars import CalendarContent, Night
from services.events.domain.event import Event, Location, Status

PRODUCT = "EvenToNight"
REFRESH = timedelta(hours=1)
# Each takes a millisecond to write; other requests come between slices.
NIGHTS_PER_SLICE = 20
END = b"END:VCALENDAR\r\n"


async def encode(content: CalendarContent) -> bytes:
    """Return a calendar's file."""
    calendar = icalendar.Calendar()
    calendar.add("prodid", f"-//{PRODUCT}//calendar//EN")
    calendar.add("version", "2.0")
    for name in ("name", "x-wr-calname"):  # the second one is what programs knew before RFC 7986
        calendar[name] = icalendar.vText(content.name or PRODUCT)
    calendar.add("refresh-interval", REFRESH, parameters={"VALUE": "DURATION"})
    parts = [calendar.to_ical().removesuffix(END)]
    for count, night in enumerate(content.nights, start=1):
        parts.append(_component(night).to_ical())
        if count % NIGHTS_PER_SLICE == 0:
            await asyncio.sleep(0)
    return b"".join([*parts, END])


def _component(night: Night) -> icalendar.Event:
    """Return a night for a calendar; a later version of the same has a higher sequence."""
    event = night.event
    place = night.event.location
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
        status=_status(event, is_certain=night.is_certain),
        transparency=TRANSP.OPAQUE if night.is_certain else TRANSP.TRANSPARENT,
        categories=event.tags,
    )
    if place and place.lat is not None and place.lon is not None:
        # The library would write 5e-05, which is no number of RFC 5545.
        component["GEO"] = icalendar.prop.vInline(f"{place.lat:.6f};{place.lon:.6f}")
    return component


def _status(event: Event, *, is_certain: bool) -> STATUS:
    if event.status is Status.CANCELLED:
        return STATUS.CANCELLED
    return STATUS.CONFIRMED if is_certain and event.status is not Status.DRAFT else STATUS.TENTATIVE


def _address(place: Location) -> str | None:
    """Return a place in one line, as people write it."""
    city = " ".join(part for part in (place.postcode, place.city) if part)
    return ", ".join(part for part in (place.name, place.street, city) if part) or None
