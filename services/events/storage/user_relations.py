"""MongoDB storage of users' follows, blocks, likes, attendance and mutes."""

from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec
from pymongo import DESCENDING, IndexModel

from services.events.application.models import Relation, RelationKind
from services.events.domain.feed import Muted
from services.kit.storage import mongo
from services.kit.storage.documents import merge_update
from services.kit.storage.models import Change
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.replica import MongoReplica

RELATIONS = "user_relations"
MUTED = "feed_mutes"
# Ended relations are retained this long, so that a late, older message cannot restore them.
RETENTION: Final = timedelta(days=30)
MAX_FOLLOWED = 1_000
MAX_BLOCKS = 1_000
MAX_LIKED = 200
MAX_GOING = 300
GOING: Final[Document] = {"kind": RelationKind.ATTENDANCE.value, "isRefunded": {"$ne": True}}
RELATION_INDEXES: Indexes = {
    RELATIONS: [
        IndexModel(["userId", "kind", "until"]),
        IndexModel("target"),
        IndexModel("until", expireAfterSeconds=int(RETENTION.total_seconds())),
        # Without this index, looking up who blocks a user would scan all of their followers.
        IndexModel(["target", "until"], partialFilterExpression={"kind": RelationKind.BLOCK.value}),
    ],
    MUTED: [IndexModel("organizations")],
}


class MongoUserRelations:
    """Stores each user's follows, blocks, likes, attendance and mutes."""

    def __init__(self, database: Mongo) -> None:
        self._relations = database[RELATIONS]
        self._replica = MongoReplica(database, RELATIONS, Relation)
        self._muted = database[MUTED]

    async def put(self, relation: Relation, version: int) -> None:
        """Store a relation, unless a newer version is already stored."""
        # Replace instead of merging, or a late unfollow would set `until` on a newer follow.
        await self.replace_many([(relation, version)])

    async def replace_many(
        self, relations: Sequence[tuple[Relation, int]]
    ) -> Sequence[Change[Relation]]:
        """Store (relation, version) pairs, skipping outdated versions, and return the changes."""
        return await self._replica.replace_many(
            [(_key(relation), relation, version) for relation, version in relations]
        )

    async def set_attendance_end(self, event_id: str, at: datetime | None) -> None:
        """Set the expiry of an event's attendance records, as many as the write budget allows."""
        query = {"target": event_id, "kind": RelationKind.ATTENDANCE.value, "until": {"$ne": at}}
        await mongo.update_within_budget(self._relations, query, {"$set": {"until": at}})

    async def followed(self, user_id: str) -> Sequence[str]:
        """Return the IDs of up to 1,000 users whom a user follows."""
        rows = await self._active(RelationKind.FOLLOW, user_id, MAX_FOLLOWED)
        return [row["target"] for row in rows]

    async def blocked_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of up to 1,000 users whom a user blocks or is blocked by."""
        block = {"kind": RelationKind.BLOCK.value, "until": None}
        query = {"$or": [{"userId": user_id, **block}, {"target": user_id, **block}]}
        rows = self._relations.find(query, {"target": 1, "userId": 1}).limit(MAX_BLOCKS)
        return [row["target"] if row["userId"] == user_id else row["userId"] async for row in rows]

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Relation]:
        """Return a user's likes that currently count towards event popularity."""
        query = {"userId": user_id, "kind": RelationKind.LIKE.value, "since": {"$ne": None}}
        rows = self._relations.find(query, session=mongo.session()).limit(limit)
        return [msgspec.convert(row, Relation) async for row in rows]

    async def liked_tags(self, user_id: str) -> Sequence[str]:
        """Return the tags of a user's most recently liked events, repeated once per like."""
        rows = await self._active(RelationKind.LIKE, user_id, MAX_LIKED)
        return [tag for row in rows for tag in row["tags"]]

    async def _active(self, kind: RelationKind, user_id: str, limit: int) -> list[Document]:
        query = {"userId": user_id, "kind": kind.value, "until": None}
        rows = self._relations.find(query, {"target": 1, "tags": 1}).sort("since", DESCENDING)
        return await rows.batch_size(limit).limit(limit).to_list()

    async def attendees_by_event(
        self, user_ids: Sequence[str], now: datetime
    ) -> Mapping[str, Sequence[str]]:
        """Return which of the given users attend each upcoming or ongoing event, by event ID."""
        query: Document = {"userId": {"$in": list(user_ids)}, **GOING, "until": {"$gt": now}}
        attendees: dict[str, list[str]] = {}
        if user_ids:
            async for row in self._relations.find(query, {"target": 1, "userId": 1}).limit(
                MAX_GOING
            ):
                attendees.setdefault(row["target"], []).append(row["userId"])
        return attendees

    async def attended_or_liked(self, user_id: str, since: datetime) -> Mapping[str, bool]:
        """Map the IDs of events that a user attends to True, and of other liked events to False.

        Attendance of events that ended before `since` is ignored.
        """
        query: Document = {"userId": user_id, **GOING, "until": {"$gt": since}}
        rows = self._relations.find(query, {"target": 1}).limit(MAX_GOING)
        going = {row["target"]: True async for row in rows}
        liked = await self._active(RelationKind.LIKE, user_id, MAX_LIKED)
        return {row["target"]: False for row in liked} | going

    async def has_ordered(self, user_id: str, event_id: str) -> bool:
        """Return whether a user has or had tickets for an event, until 30 days after its end."""
        key = _key(Relation(RelationKind.ATTENDANCE, user_id, event_id))
        return await self._relations.find_one({"_id": key}, {"_id": 1}) is not None

    async def refunded(self, user_id: str, since: datetime) -> Sequence[str]:
        """Return the IDs of events ending after `since` for which the user was refunded."""
        query: Document = {"userId": user_id, **GOING, "isRefunded": True, "until": {"$gt": since}}
        return [row["target"] async for row in self._relations.find(query).limit(MAX_GOING)]

    async def muted(self, user_id: str) -> Muted:
        """Return the organizations and tags that a user has muted."""
        row = await self._muted.find_one({"_id": user_id})
        return Muted() if row is None else msgspec.convert(row, Muted)

    async def mute(self, user_id: str, muted: Muted) -> None:
        """Replace the organizations and tags that a user has muted."""
        update = merge_update(muted, msgspec.to_builtins(muted))
        await self._muted.update_one({"_id": user_id}, update, upsert=True)

    async def erase(self, subject_id: str) -> int:
        """Delete the follows, blocks, likes, attendance and mutes that involve a user or event.

        One call deletes only as many records as the transaction's write budget allows.

        Returns:
            The number of deleted records, not counting mutes.
        """
        session = mongo.session()
        query = {"$or": [{"userId": subject_id}, {"target": subject_id}]}
        count = await mongo.delete_within_budget(self._relations, query)
        await self._muted.delete_one({"_id": subject_id}, session=session)
        muting = {"organizations": subject_id}
        await mongo.update_within_budget(self._muted, muting, {"$pull": muting})
        return count

    async def iter_by_user(self, user_id: str) -> AsyncIterator[Relation]:
        """Yield all of a user's follows, blocks, likes and attendance records."""
        async for row in self._relations.find({"userId": user_id}, session=mongo.session()).sort(
            "_id"
        ):
            yield msgspec.convert(row, Relation)


def _key(relation: Relation) -> str:
    return f"{relation.kind}:{relation.target}:{relation.user_id}"
