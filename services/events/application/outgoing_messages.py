"""Builds the broker messages that announce changes to events."""

from datetime import datetime
from typing import Any

from services.contracts.messages import (
    EventCancelled,
    EventCreated,
    EventPublished,
    EventUpdated,
    Inviter,
    Message,
    Site,
)
from services.contracts.nights import night_of
from services.events.domain.event import Event, Location, Status
from services.kit.runtime.clock import instant_text, local_text


def created(event: Event) -> EventCreated:
    """Build the `event.created` message."""
    return EventCreated(creator_id=event.creator_id, **_details(event))


def updated(event: Event) -> EventUpdated:
    """Build the `event.updated` message."""
    return EventUpdated(**_details(event))


def subjects(event: Event) -> list[str]:
    """Return the users whose erasure also erases the retained messages with an event's details."""
    inviter_ids = [inviter.user_id for inviter in _accepted_inviters(event)]
    return list(dict.fromkeys([event.creator_id, *event.collaborator_ids, *inviter_ids]))


def _accepted_inviters(event: Event) -> list[Inviter]:
    return [item for item in event.inviters if item.collaborator_id in event.collaborator_ids]


def _details(event: Event) -> dict[str, Any]:
    place = event.location or Location()
    date = event.date
    return {
        "event_id": event.id,
        "collaborator_ids": list(event.collaborator_ids),
        "name": event.title,
        "date": _date(date),
        "status": event.status.value,
        "tags": list(event.tags),
        "instant": int(event.created_at.timestamp() * 1000),
        "location_name": place.name,
        "location_address": place.address,
        "site": Site(
            lat=place.lat, lon=place.lon, country=place.country, country_code=place.country_code
        ),
        "end_date": _date(event.end_date),
        "time_zone": event.time_zone,
        "night_of": None if date is None else str(night_of(date, event.time_zone)),
        "poster": event.poster,
        "unlisted": event.is_unlisted,
        "minimum_age": event.minimum_age,
        "last_entry": event.last_entry,
        "restricted_at": instant_text(event.restricted_at) if event.restricted_at else None,
        "inviters": _accepted_inviters(event),
        "series_id": event.series_id,
    }


def published(event: Event) -> EventPublished:
    """Build the `event.published` message."""
    return EventPublished(
        event_id=event.id,
        name=event.title or "",
        creator_id=event.creator_id,
        creator_name=event.creator_name or "",
        unlisted=event.is_unlisted,
        series_id=event.series_id,
    )


def status_changed(old: Event | None, event: Event) -> list[Message]:
    """Build the messages for an event's status change. `old` is None for a new event.

    An unlisted event is published again when it is first listed, so that followers are notified.
    """
    if old is not None and old.status is event.status:
        is_first_listing = old.is_unlisted and old.slug_code != event.slug_code
        return [published(event)] if is_first_listing else []
    if event.status is Status.PUBLISHED:
        return [published(event)]
    if event.status is Status.CANCELLED:
        return [EventCancelled(event_id=event.id)]
    return []


def _date(moment: datetime | None) -> str | None:
    return None if moment is None else local_text(moment)
