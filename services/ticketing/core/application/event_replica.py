"""Helpers for reading and updating ticketing's local copies of events."""

from services.contracts.errors import NotFoundError
from services.kit.storage.ports import Replica
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import Event, User


async def get_event(events: Events, event_id: str, user_id: str | None) -> Event:
    """Return the local copy of an event. Only its organizers can read a draft.

    Raises:
        NotFoundError: the event is unknown, or is a draft that the user cannot see.
    """
    event = await events.get(event_id)
    if event is None or event.is_hidden_from(user_id):
        raise NotFoundError("no such event")
    return event


async def get_own_event(events: Events, event_id: str, user_id: str | None) -> Event:
    """Return an event like `get_event`, or raise `ForbiddenError` unless the user created it."""
    event = await get_event(events, event_id, user_id)
    event.check_seller(user_id)
    return event


async def lock_own_event(events: Events, event_id: str, user_id: str | None) -> Event:
    """Lock an event for the current transaction, and check that the user created it.

    Raises:
        NotFoundError: the event is unknown, or is a draft that the user cannot see.
        ForbiddenError: the user did not create the event.
    """
    event = await events.lock(event_id)
    if event is None or event.is_hidden_from(user_id):
        raise NotFoundError("no such event")
    event.check_seller(user_id)
    return event


async def store_event(
    events: Events, users: Replica[User], event_id: str, event: Event, version: int
) -> Event | None:
    """Update the local copy of an event, omitting organizers whose accounts have been deleted."""
    deleted_ids = await users.deleted(event.creator_id, *(event.collaborator_ids or ()))
    return await events.put(event_id, event.without(deleted_ids), version)
