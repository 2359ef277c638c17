"""Encodes an event as an iCalendar file (RFC 5545), for the emails to its ticket holders."""

from datetime import UTC, datetime

from services.contracts.branding import active_branding
from services.contracts.phishing import without_links
from services.notifications.domain import EmailFile, Event


def calendar_file(event_id: str, event: Event, url: str, now: datetime) -> EmailFile | None:
    """Return the file, or None if the event has no date.

    UID and SEQUENCE are the event's ID and version, as in the calendars of the events service. The
    file of a later change therefore replaces a saved entry. `url` must be public, because calendars
    are often shared.
    """
    if not event.date:
        return None
    import icalendar  # noqa: PLC0415 - importing icalendar takes 3 MiB

    place = ", ".join(part for part in (event.location_name, event.location_address) if part)
    entry = icalendar.Event.new(
        uid=event_id,
        sequence=event.change_email.version if event.change_email else 0,
        stamp=now,
        summary=without_links(event.name or active_branding().name),
        start=_instant(event.date),
        end=_instant(event.end_date) if event.end_date else None,
        location=without_links(place) or None,
        url=url,
    )
    calendar = icalendar.Calendar()
    calendar.add("prodid", f"-//{active_branding().ascii_name}//calendar//EN")
    calendar.add("version", "2.0")
    calendar.add_component(entry)
    return EmailFile("event.ics", "text/calendar", calendar.to_ical())


def _instant(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=UTC)
