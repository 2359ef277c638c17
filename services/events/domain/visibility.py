"""Decides what a user may see of an event while moderation measures are in force (ADR 76)."""

import functools
import zlib
from collections.abc import Iterable
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import ActiveRestrictions
from services.events.domain.event import Event


class Visibility(msgspec.Struct, frozen=True):
    """The effect of moderation measures on one viewer.

    Attributes:
        restrictions: the measures in force.
        viewer_id: the user whose own hidden events are visible, if any.
    """

    restrictions: ActiveRestrictions = ActiveRestrictions()
    viewer_id: str | None = None

    @property
    def checksum(self) -> int:
        """A number that changes with the hidden events and users, and is equal in all replicas."""
        return _checksum(self.restrictions.hidden_events, self.restrictions.hidden_users)

    def is_hidden(self, event: Event) -> bool:
        """Return whether an event is hidden from the public."""
        return event.is_hidden_permanently or self.restrictions.hides_event(
            event.id, event.creator_id
        )

    def allows(self, event: Event) -> bool:
        """Return whether the viewer may see an event. Only its creator sees a hidden event."""
        return event.creator_id == self.viewer_id or not self.is_hidden(event)

    def allows_editing(self, event: Event) -> bool:
        """Return whether the viewer may edit an event. A hidden collaborator has no rights."""
        return self.allows(event) and self.redact(event).may_edit(self.viewer_id)

    def visible_users(self, user_ids: Iterable[str]) -> tuple[str, ...]:
        """Return the IDs of the users who are not hidden, in their original order."""
        hidden_users = self.restrictions.hidden_users
        return tuple(user_id for user_id in user_ids if user_id not in hidden_users)

    def redact(self, event: Event) -> Event:
        """Return a copy with `is_hidden` set, and without hidden collaborators and invitees."""
        return replace(
            event,
            is_hidden=self.is_hidden(event),
            collaborator_ids=self.visible_users(event.collaborator_ids),
            invited_ids=self.visible_users(event.invited_ids),
        )

    def unredact(self, stored: Event, edited: Event) -> Event:
        """Undo `redact` on an edited event, so that an edit cannot remove hidden users."""
        return replace(
            edited,
            is_hidden=stored.is_hidden,
            collaborator_ids=self.merge_hidden(stored.collaborator_ids, edited.collaborator_ids),
            invited_ids=self.merge_hidden(stored.invited_ids, edited.invited_ids),
        )

    def merge_hidden(self, stored: tuple[str, ...], edited: tuple[str, ...]) -> tuple[str, ...]:
        """Return an edited list of user IDs together with the hidden users of the stored list."""
        visible = self.visible_users(stored)
        if edited == visible:
            return stored
        hidden = [user_id for user_id in stored if user_id not in visible]
        return tuple(dict.fromkeys([*edited, *hidden]))

    def redact_for_buyer(self, event: Event) -> Event:
        """Reduce a hidden event to the fields that a buyer needs to use a ticket."""
        is_creator_hidden = event.creator_id in self.restrictions.hidden_users
        return Event(
            id=event.id,
            creator_id=DELETED_USER_ID if is_creator_hidden else event.creator_id,
            status=event.status,
            created_at=event.created_at,
            changed_at=event.changed_at,
            version=event.version,
            title=event.title,
            location=event.location and replace(event.location, link=None),
            date=event.date,
            end_date=event.end_date,
            time_zone=event.time_zone,
            minimum_age=event.minimum_age,
            last_entry=event.last_entry,
            is_free=event.is_free,
            is_hidden=True,
        )


UNRESTRICTED: Final = Visibility()


@functools.lru_cache(maxsize=1)
def _checksum(event_ids: frozenset[str], user_ids: frozenset[str]) -> int:
    return zlib.crc32(",".join(sorted(event_ids | user_ids)).encode())
