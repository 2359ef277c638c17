"""Which responses about events every guest may share, and until when."""

from datetime import UTC, datetime

from services.events.application.search import may_have_written
from services.events.domain.event import Event
from services.kit.caching.response_cache import Public, mark_public


def share_event(event: Event, asked_at: datetime) -> None:
    """Let guests share the present answer, which tells of one event."""
    mark_public(
        Public(
            made_from=(event.id,),
            until=_instant(event.changes_at(asked_at)),
            is_writer=lambda caller: event.may_edit(caller.user_id),
        )
    )


def share_list(changes_at: datetime | None) -> None:
    """Let guests share the present answer, a list that any event may enter."""
    mark_public(Public(made_from=None, until=_instant(changes_at), is_writer=may_have_written))


def _instant(moment: datetime | None) -> datetime | None:
    return None if moment is None else moment.replace(tzinfo=UTC)
