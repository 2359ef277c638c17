"""Events by the user who created them or collaborates on them."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime

from services.contracts.messages import NOBODY
from services.events.domain.event import Event
from services.events.storage import documents
from services.events.storage.events import COLLECTION
from services.events.storage.search.index_scan import DERIVED
from services.kit.http.paging import Page, Window, cut
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

MAX_ENDED = 100


class MongoUserEvents:
    """Queries and updates of events by user."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def open_ids(self, user_id: str, now: datetime) -> Sequence[str]:
        """Return the ids of somebody's drafts, and of their public events that have not ended."""
        public = {"status": {"$in": ["PUBLISHED", "COMPLETED"]}, "endsAt": {"$gt": now}}
        query = {"creatorId": user_id, "$or": [{"status": "DRAFT"}, public]}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session())
        return [row["_id"] async for row in rows]

    async def ended_between(
        self, user_id: str, since: datetime, until: datetime
    ) -> Sequence[Event]:
        """Return somebody's public events that ended in a span of time, at most `MAX_ENDED`."""
        public = {"$in": ["PUBLISHED", "COMPLETED"]}
        span = {"$gt": since, "$lte": until}
        query = {"creatorId": user_id, "status": public, "endsAt": span}
        rows = self._rows.find(query, DERIVED, session=mongo.session()).limit(MAX_ENDED)
        return [documents.event(row) async for row in rows]

    async def invitations(
        self, user_id: str, excluded_creators: Sequence[str], window: Window
    ) -> Page[Event]:
        """Return the draft and published events that a user is invited to, newest first."""
        query = {
            "invitedIds": user_id,
            "creatorId": {"$nin": list(excluded_creators)},
            "status": {"$in": ["DRAFT", "PUBLISHED"]},
        }
        rows = self._rows.find(query, DERIVED).sort("createdAt", -1)
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return cut([documents.event(row) async for row in rows], window)

    async def clear_creator(self, user_id: str) -> int:
        """Take somebody's name off the events they made and return how many there were."""
        return await mongo.update_within_budget(
            self._rows,
            {"creatorId": user_id},
            {"$set": {"creatorId": NOBODY}, "$pull": {"organizations": user_id}},
            write_budget.LARGE_ROW,
        )

    async def remove_collaborator(self, user_id: str) -> int:
        """Drop somebody from the events they collaborate on and return how many there were."""
        return await mongo.update_within_budget(
            self._rows,
            {"$or": [{"collaboratorIds": user_id}, {"invitedIds": user_id}]},
            {"$pull": dict.fromkeys(("collaboratorIds", "invitedIds", "organizations"), user_id)},
            write_budget.LARGE_ROW,
        )

    def created_by(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event that somebody made."""
        return self._each({"creatorId": user_id})

    def collaborated_by(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event that somebody collaborates on."""
        return self._each({"collaboratorIds": user_id})

    def inviting(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event with a pending invitation for a user."""
        return self._each({"invitedIds": user_id})

    async def _each(self, query: dict[str, str]) -> AsyncIterator[Event]:
        async for row in self._rows.find(query, DERIVED).sort("_id"):
            yield documents.event(row)
