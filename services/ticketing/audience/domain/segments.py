"""Turns a segment into conditions on the tickets of an organization's events."""

from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import NamedTuple

from services.contracts import texts
from services.contracts.audience import Segment
from services.ticketing.core.domain.events import Event, start_time


class Condition(NamedTuple):
    """A subscriber has a ticket for one of these events or, if `is_negated`, for none of them."""

    event_ids: frozenset[str]
    needs_check_in: bool
    is_negated: bool = False


def conditions(segment: Segment, events: Mapping[str, Event], now: datetime) -> list[Condition]:
    """Return the conditions of a segment, given the organization's own events by ID.

    The ID of another organization's event matches no subscriber.
    """

    def since(days: int) -> frozenset[str]:
        earliest = now.replace(tzinfo=None) - timedelta(days=days)
        starts = {event_id: start_time(event) for event_id, event in events.items()}
        return frozenset(key for key, start in starts.items() if start and start >= earliest)

    result = []
    if segment.activity != "any" or segment.event_ids or segment.city:
        event_ids = frozenset(
            event_id
            for event_id, event in events.items()
            if (not segment.event_ids or event_id in segment.event_ids)
            and (not segment.city or texts.folded(city_of(event)) == texts.folded(segment.city))
        )
        result.append(Condition(event_ids, needs_check_in=segment.activity == "attended"))
    if days := segment.visited_within_days:
        result.append(Condition(since(days), needs_check_in=True))
    if days := segment.not_visited_for_days:
        recent = since(days)
        result.append(Condition(frozenset(events) - recent, needs_check_in=True))
        result.append(Condition(recent, needs_check_in=True, is_negated=True))
    return result


def city_of(event: Event) -> str:
    """Return the city of an event's venue, which is the last part of its address."""
    return (event.location_address or "").rpartition(", ")[2]


def cities(events: Iterable[Event]) -> list[str]:
    """Return the cities of events in alphabetical order, with one spelling for each."""
    names = {texts.folded(city): city for city in map(city_of, events) if city}
    return [names[key] for key in sorted(names)]
