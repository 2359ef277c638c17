"""Selects the notifications that show content which moderation has hidden (ADR 76).

Such notifications are still stored and numbered, so they reappear when the measure is reversed.
"""

from collections.abc import Mapping
from typing import Any

from services.contracts.moderation import ActiveRestrictions, review_target_id
from services.kit.storage.mongo import Collection, Document, Mongo
from services.kit.storage.ports import Restrictions
from services.notifications.domain import CHAT
from services.notifications.storage.audience import EVENTS, INTERESTS, MAX_SUBJECTS

# Query limit for the events of all hidden accounts. The latest events come first.
MAX_HIDDEN_EVENTS = 20_000
# With more hidden events than this, a query names only those in the user's notifications.
MAX_UNFILTERED_EVENTS = 100
# These kinds are hidden together with their event.
EVENT_KINDS = (
    "new_event",
    "friend-attending",
    "review-replied",
    "collaboration-invited",
    "organizer-message",
)
# These kinds are hidden together with their event, except from the event's buyers.
SCHEDULE_KINDS = ("reminder", "event-changed", "event-cancelled")
CHAT_TEXT_KINDS = ("message", "message-updated")


class HiddenNotifications:
    """Translates the active restrictions into queries on the `notifications` collection."""

    def __init__(
        self, database: Mongo, notifications: Collection, restrictions: Restrictions
    ) -> None:
        self._notifications = notifications
        self._events = database[EVENTS]
        self._interests = database[INTERESTS]
        self._restrictions = restrictions
        self._cached_for: ActiveRestrictions | None = None
        self._cached_event_ids: frozenset[str] = frozenset()

    async def conditions(self, user_id: str) -> list[Document]:
        """Return the query conditions, any of which hides a notification from a user."""
        active = self._restrictions.active
        conditions: list[Document] = []
        if user_ids := list(active.hidden_users - {user_id}):
            # An existing conversation with a hidden account stays readable.
            conditions.append({"type": {"$nin": list(CHAT)}, "about": {"$in": user_ids}})
        if message_ids := list(active.hidden_messages):
            conditions.append({"type": {"$in": CHAT_TEXT_KINDS}, "about": {"$in": message_ids}})
        if active.hidden_reviews:
            # The `about` field of a review notification is [author ID, event ID].
            pairs = [review_id.split(":")[::-1] for review_id in active.hidden_reviews]
            conditions.append({"type": "review", "about": {"$in": pairs}})
        if event_ids := await self._event_ids_for(user_id):
            liked_ids = await self._liked_without_order(user_id, event_ids)
            conditions += [
                {"type": {"$in": EVENT_KINDS}, "metadata.eventId": {"$in": list(event_ids)}},
                {"type": {"$in": SCHEDULE_KINDS}, "metadata.eventId": {"$in": liked_ids}},
            ]
        return conditions

    async def may_match(self, metadata: Mapping[str, Any]) -> bool:
        """Return whether a notification's metadata has the ID of any hidden content."""
        active = self._restrictions.active
        ids = {value for name, value in metadata.items() if name.endswith("Id")}
        ids.add(review_target_id(metadata.get("eventId", ""), metadata.get("userId", "")))
        hidden_sets = (
            active.hidden_users,
            active.hidden_messages,
            active.hidden_reviews,
            await self._event_ids(),
        )
        return any(ids & hidden_ids for hidden_ids in hidden_sets)

    async def _event_ids_for(self, user_id: str) -> frozenset[str]:
        """Return the hidden event IDs that a query of a user's notifications must exclude."""
        event_ids = await self._event_ids()
        if len(event_ids) <= MAX_UNFILTERED_EVENTS:
            return event_ids
        notified_ids = await self._notifications.distinct("metadata.eventId", {"userId": user_id})
        return event_ids.intersection(notified_ids)

    async def _event_ids(self) -> frozenset[str]:
        """Return the IDs of hidden events and of hidden accounts' events.

        The result is cached until a restriction changes. It lacks events that a hidden account
        publishes later, but users cannot like or book those, and their announcements have the
        creator's ID.
        """
        active = self._restrictions.active
        if not active.hidden_users:
            return active.hidden_events
        if active is not self._cached_for:
            query = {"creatorId": {"$in": list(active.hidden_users)}}
            rows = self._events.find(query, {"_id": 1}).sort("date", -1).limit(MAX_HIDDEN_EVENTS)
            self._cached_event_ids = active.hidden_events | {row["_id"] async for row in rows}
            self._cached_for = active
        return self._cached_event_ids

    async def _liked_without_order(self, user_id: str, event_ids: frozenset[str]) -> list[str]:
        """Return the given events that a user has ever liked, but never ordered tickets for."""
        query = {"userId": user_id, "subjectId": {"$in": list(event_ids)}}
        rows = await self._interests.find(query).limit(MAX_SUBJECTS).to_list()
        ordered_ids = {row["subjectId"] for row in rows if row.get("isOrder")}
        return [row["subjectId"] for row in rows if row["subjectId"] not in ordered_ids]
