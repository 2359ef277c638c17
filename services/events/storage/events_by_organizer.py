"""Queries and updates events by creator, collaborator or invitee."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime

from services.contracts.messages import DELETED_USER_ID
from services.events.domain.event import Event
from services.events.domain.visibility import Visibility
from services.events.storage import documents
from services.events.storage.events import COLLECTION
from services.events.storage.search import filters
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

MAX_ENDED = 100


class MongoUserEvents:
    """MongoDB queries for the events that a user created, collaborates on or is invited to."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def open_ids(self, user_id: str, now: datetime) -> Sequence[str]:
        """Return the IDs of a user's drafts and of their public events that have not ended."""
        public = {"status": {"$in": ["PUBLISHED", "COMPLETED"]}, "endsAt": {"$gt": now}}
        query = {"creatorId": user_id, "$or": [{"status": "DRAFT"}, public]}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session())
        return [row["_id"] async for row in rows]

    async def ended_between(
        self, user_id: str, since: datetime, until: datetime
    ) -> Sequence[Event]:
        """Return up to `MAX_ENDED` of a user's public events that ended in a time range."""
        public = {"$in": ["PUBLISHED", "COMPLETED"]}
        span = {"$gt": since, "$lte": until}
        query = {"creatorId": user_id, "status": public, "endsAt": span}
        rows = self._rows.find(query, EVENT_PROJECTION, session=mongo.session()).limit(MAX_ENDED)
        return [documents.event(row) async for row in rows]

    async def invitations(
        self, user_id: str, excluded_creators: Sequence[str], visibility: Visibility, window: Window
    ) -> Page[Event]:
        """Return the draft and published events that a user is invited to, newest first."""
        query = {
            "invitedIds": user_id,
            "creatorId": {"$nin": list(excluded_creators)},
            "status": {"$in": ["DRAFT", "PUBLISHED"]},
            **filters.not_hidden(visibility),
        }
        rows = self._rows.find(query, EVENT_PROJECTION).sort("createdAt", -1)
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return page_from_lookahead([documents.event(row) async for row in rows], window)

    async def clear_creator(self, user_id: str) -> int:
        """Anonymize the creator of a user's events and return the number of updated events.

        One call updates only as many events as the transaction's write budget allows.
        """
        return await mongo.update_within_budget(
            self._rows,
            {"creatorId": user_id},
            {"$set": {"creatorId": DELETED_USER_ID}, "$pull": {"organizations": user_id}},
            write_budget.LARGE_ROW,
        )

    async def remove_collaborator(self, user_id: str) -> int:
        """Remove a user as inviter and co-host, and return the number of co-hosted events.

        One call updates only as many events as the transaction's write budget allows.
        """
        await self._rows.update_many(
            await mongo.within_budget(
                self._rows, {"inviters.userId": user_id}, write_budget.LARGE_ROW
            ),
            {"$set": {"inviters.$[own].userId": DELETED_USER_ID}},
            array_filters=[{"own.userId": user_id}],
            session=mongo.session(),
        )
        lists = dict.fromkeys(("collaboratorIds", "invitedIds", "organizations"), user_id)
        return await mongo.update_within_budget(
            self._rows,
            {"$or": [_collaborated_by(user_id), {"invitedIds": user_id}]},
            {"$pull": {**lists, "inviters": {"collaboratorId": user_id}}},
            write_budget.LARGE_ROW,
        )

    def created_by(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event that a user created."""
        return self._each({"creatorId": user_id})

    def collaborated_by(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event that a user collaborates on."""
        return self._each(_collaborated_by(user_id))

    def iter_by_invitee(self, user_id: str) -> AsyncIterator[Event]:
        """Return every event with a pending invitation for a user."""
        return self._each({"invitedIds": user_id})

    def iter_with_co_hosts(self, creator_id: str) -> AsyncIterator[Event]:
        """Return every event of a creator that has a collaborator or an invitee."""
        lists = [{f"{name}.0": {"$exists": True}} for name in ("collaboratorIds", "invitedIds")]
        return self._each({"creatorId": creator_id, "$or": lists})

    async def _each(self, query: mongo.Document) -> AsyncIterator[Event]:
        async for row in self._rows.find(query, EVENT_PROJECTION).sort("_id"):
            yield documents.event(row)


def _collaborated_by(user_id: str) -> mongo.Document:
    """Select a collaborator's events. Only `organizations`, which includes them, is indexed."""
    return {"organizations": user_id, "collaboratorIds": user_id}
