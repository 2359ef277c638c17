"""Marks event responses as publicly cacheable and sets when they expire."""

from datetime import UTC, datetime

from services.events.application.search import may_have_written
from services.events.domain.event import Event
from services.kit.caching.response_cache import Public, mark_public


def cache_event_response(event: Event, requested_at: datetime) -> None:
    """Allow caching of the current response until its event is updated, starts or ends."""
    mark_public(
        Public(
            source_ids=(event.id,),
            until=_instant(event.changes_at(requested_at)),
            is_writer=lambda caller: event.may_edit(caller.user_id),
        )
    )


def cache_list_response(changes_at: datetime | None) -> None:
    """Allow caching of the current list response until `changes_at` or until any event changes."""
    mark_public(Public(source_ids=None, until=_instant(changes_at), is_writer=may_have_written))


def _instant(moment: datetime | None) -> datetime | None:
    return None if moment is None else moment.replace(tzinfo=UTC)
