"""Who follows, likes and goes to what, and what they mute: a document for each."""

from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec
from pymongo import ASCENDING, DESCENDING, IndexModel

from services.events.application.ports import Tie, TieKind
from services.events.domain.feed import Muted
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.ports import Change
from services.kit.storage.replica import MongoReplica

TIES = "ties"
MUTED = "muted"
# What ended is kept for so long, as an older message about it may come late.
KEPT_FOR: Final = timedelta(days=30)
MAX_FOLLOWED = 1_000
MAX_BLOCKS = 1_000
MAX_LIKED = 200
MAX_GOING = 300
GOING: Final[Document] = {"kind": TieKind.ATTENDANCE.value, "isRefunded": {"$ne": True}}
TASTE_INDEXES: Indexes = {
    TIES: [
        IndexModel([(key, ASCENDING) for key in ("userId", "kind", "until")], name="of_user"),
        IndexModel("target", name="target"),
        IndexModel("until", expireAfterSeconds=int(KEPT_FOR.total_seconds()), name="expiry"),
        # Else each page of a feed would read who follows its reader.
        IndexModel(
            ["target", "until"],
            name="blockers",
            partialFilterExpression={"kind": TieKind.BLOCK.value},
        ),
    ],
    MUTED: [IndexModel("organizations")],
}


class MongoTastes:
    """What feeds go by, in two collections."""

    def __init__(self, database: Mongo) -> None:
        self._ties = database[TIES]
        self._replica = MongoReplica(database, TIES, Tie)
        self._muted = database[MUTED]

    async def put(self, tie: Tie, version: int) -> None:
        """Store a tie, unless a newer version is known."""
        # Whole: field by field, a late end would fill in the `until` that a newer tie has not.
        await self.replace_many([(tie, version)])

    async def replace_many(self, ties: Sequence[tuple[Tie, int]]) -> Sequence[Change[Tie]]:
        """Store ties with their versions, unless newer ones are known; return what that changed."""
        return await self._replica.replace_many(
            [(_key(tie), tie, version) for tie, version in ties]
        )

    async def end(self, event_id: str, at: datetime | None) -> None:
        """Have those who go to an event go there until then, within the `write_budget`."""
        query = {"target": event_id, "kind": TieKind.ATTENDANCE.value, "until": {"$ne": at}}
        await mongo.update_within_budget(self._ties, query, {"$set": {"until": at}})

    async def followed(self, user_id: str) -> Sequence[str]:
        """Return whom somebody follows, at most a thousand."""
        rows = await self._lasting(TieKind.FOLLOW, user_id, MAX_FOLLOWED)
        return [row["target"] for row in rows]

    async def apart(self, user_id: str) -> Sequence[str]:
        """Return whom somebody blocks and who blocks them, at most a thousand."""
        block = {"kind": TieKind.BLOCK.value, "until": None}
        query = {"$or": [{"userId": user_id, **block}, {"target": user_id, **block}]}
        rows = self._ties.find(query, {"target": 1, "userId": 1}).limit(MAX_BLOCKS)
        return [row["target"] if row["userId"] == user_id else row["userId"] async for row in rows]

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Tie]:
        """Return likes of a user that count in the popularity of their events."""
        query = {"userId": user_id, "kind": TieKind.LIKE.value, "since": {"$ne": None}}
        rows = self._ties.find(query, session=mongo.session()).limit(limit)
        return [msgspec.convert(row, Tie) async for row in rows]

    async def liked_tags(self, user_id: str) -> Sequence[str]:
        """Return the tags of the last liked events, each as often as it was liked."""
        rows = await self._lasting(TieKind.LIKE, user_id, MAX_LIKED)
        return [tag for row in rows for tag in row["tags"]]

    async def _lasting(self, kind: TieKind, user_id: str, limit: int) -> list[Document]:
        query = {"userId": user_id, "kind": kind.value, "until": None}
        rows = self._ties.find(query, {"target": 1, "tags": 1}).sort("since", DESCENDING)
        return await rows.batch_size(limit).limit(limit).to_list()

    async def going(self, user_ids: Sequence[str], now: datetime) -> Mapping[str, Sequence[str]]:
        """Return the events that some of these users go to, each with who does."""
        query: Document = {"userId": {"$in": list(user_ids)}, **GOING, "until": {"$gt": now}}
        found: dict[str, list[str]] = {}
        if user_ids:
            async for row in self._ties.find(query, {"target": 1, "userId": 1}).limit(MAX_GOING):
                found.setdefault(row["target"], []).append(row["userId"])
        return found

    async def nights(self, user_id: str, since: datetime) -> Mapping[str, bool]:
        """Return the events that somebody goes to, and liked last, and whether they go there.

        Who goes to an event goes there until it ends: `since` leaves out what ended before.
        """
        query: Document = {"userId": user_id, **GOING, "until": {"$gt": since}}
        rows = self._ties.find(query, {"target": 1}).limit(MAX_GOING)
        going = {row["target"]: True async for row in rows}
        liked = await self._lasting(TieKind.LIKE, user_id, MAX_LIKED)
        return {row["target"]: False for row in liked} | going

    async def refunded(self, user_id: str, since: datetime) -> Sequence[str]:
        """Return the events, ending after `since`, whose tickets were paid back to somebody."""
        query: Document = {"userId": user_id, **GOING, "isRefunded": True, "until": {"$gt": since}}
        return [row["target"] async for row in self._ties.find(query).limit(MAX_GOING)]

    async def muted(self, user_id: str) -> Muted:
        """Return what somebody wants to see nothing of."""
        row = await self._muted.find_one({"_id": user_id})
        return Muted() if row is None else msgspec.convert(row, Muted)

    async def mute(self, user_id: str, muted: Muted) -> None:
        """Store what somebody wants to see nothing of."""
        await self._muted.replace_one({"_id": user_id}, msgspec.to_builtins(muted), upsert=True)

    async def forget(self, key: str) -> int:
        """Delete every tie of a user or to an event, and what the user mutes; return how many."""
        session = mongo.session()
        query = {"$or": [{"userId": key}, {"target": key}]}
        count = await mongo.delete_within_budget(self._ties, query)
        await self._muted.delete_one({"_id": key}, session=session)
        muting = {"organizations": key}
        await mongo.update_within_budget(self._muted, muting, {"$pull": muting})
        return count

    async def ties(self, user_id: str) -> AsyncIterator[Tie]:
        """Return every tie of a user."""
        async for row in self._ties.find({"userId": user_id}, session=mongo.session()).sort("_id"):
            yield msgspec.convert(row, Tie)


def _key(tie: Tie) -> str:
    return f"{tie.kind}:{tie.target}:{tie.user_id}"
