"""Marks event responses as publicly cacheable and defines which changes invalidate them."""

from datetime import UTC, datetime
from typing import Final

from services.contracts.messages import (
    EventCancelled,
    EventCompleted,
    EventDeleted,
    EventPublished,
    EventUpdated,
)
from services.events.application.search import may_have_written
from services.events.domain.event import Event, Status
from services.kit.caching.change_stream import DocumentChange
from services.kit.caching.response_cache import InvalidationRule, Public, mark_public

ALL_EVENTS: Final = "all events"
POPULARITY: Final = "popularity"
# The routing keys invalidate the writing replica's lists before the change stream does.
LIST_SOURCES: Final = (
    ALL_EVENTS,
    EventPublished.routing_key,
    EventUpdated.routing_key,
    EventCancelled.routing_key,
    EventCompleted.routing_key,
    EventDeleted.routing_key,
)


def cache_event_response(event: Event, requested_at: datetime) -> None:
    """Allow caching of the current response until its event is updated, starts or ends."""
    mark_public(
        Public(
            source_ids=(event.id,),
            until=_instant(event.changes_at(requested_at)),
            is_writer=lambda caller: event.may_edit(caller.user_id),
        )
    )


def cache_list_response(changes_at: datetime | None, *, by_popularity: bool) -> None:
    """Allow caching of the current list response until `changes_at` or until any event changes.

    Likes and orders invalidate only the lists that are sorted `by_popularity`.
    """
    source_ids = (*LIST_SOURCES, POPULARITY) if by_popularity else LIST_SOURCES
    mark_public(
        Public(source_ids=source_ids, until=_instant(changes_at), is_writer=may_have_written)
    )


def _changed_sources(change: DocumentChange) -> list[str]:
    if change.inserted.get("status") == Status.DRAFT:
        return []
    if "draftVersion" in (change.updated_fields or ()):
        return []
    # Likes and orders write these fields, which are not part of any response.
    if change.updates_only("popularity", "hasOrders"):
        return [POPULARITY]
    return [change.id, ALL_EVENTS]


EVENT_INVALIDATION: Final = InvalidationRule(_changed_sources, inserted_fields=["status"])


def _instant(moment: datetime | None) -> datetime | None:
    return None if moment is None else moment.replace(tzinfo=UTC)
