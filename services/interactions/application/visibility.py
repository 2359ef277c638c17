"""Applies moderation measures when users and events are read (ADR 76)."""

from dataclasses import dataclass

from services.contracts.errors import NotFoundError
from services.interactions.application.ports import Relation
from services.interactions.application.user_lists import require_user
from services.interactions.domain import Event, HiddenContent, User, check_visible
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica, Restrictions


@dataclass(frozen=True, kw_only=True)
class Visibility:
    """Treats hidden users and events as unknown. A visitor of None stands for the public."""

    events: Replica[Event]
    users: Replica[User]
    restrictions: Restrictions

    def hidden_from(self, visitor: Identity | None) -> HiddenContent:
        """Return the content that the visitor must not see."""
        return HiddenContent(self.restrictions.active, visitor.user_id if visitor else None)

    async def require_user(self, visitor: Identity | None, user_id: str) -> User:
        """Load a user. Raise `NotFoundError` if the user is unknown or hidden."""
        if user_id in self.hidden_from(visitor).user_ids:
            raise NotFoundError("no such user")
        return await require_user(self.users, user_id)

    async def require_event(self, visitor: Identity | None, event_id: str) -> Event:
        """Load an event. Raise `NotFoundError` if the event is unknown, a draft or hidden."""
        event = check_visible(await self.events.get(event_id))
        if self.hidden_from(visitor).hides_event(event_id, event.creator_id):
            raise NotFoundError("no such event")
        return event

    async def hides_event(self, visitor: Identity | None, event_id: str) -> bool:
        """Return whether an event is hidden from the visitor."""
        hidden = self.hidden_from(visitor)
        event = await self.events.get(event_id) if hidden.may_hide_events else None
        return event is not None and hidden.hides_event(event_id, event.creator_id)

    async def hidden_event_ids(
        self, visitor: Identity | None, relation: Relation[str], user_id: str
    ) -> set[str]:
        """Return the IDs of the hidden events that a user likes or attends."""
        hidden = self.hidden_from(visitor)
        if not hidden.may_hide_events:
            return set()
        return await relation.hidden_event_ids(user_id, hidden)
