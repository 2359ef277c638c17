"""Replica: copies of what another context publishes, kept up by its messages.

Messages may come twice, late, or again from the dead letters. An older version therefore only fills
in what no later one told, and a tombstone keeps what was deleted from being made anew.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from operator import itemgetter
from typing import Generic, Protocol, TypeVar, cast

import msgspec
from pymongo import IndexModel, ReplaceOne, ReturnDocument

from services.contracts.pictures import address_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.ports import Block, Change
from services.kit.storage.tombstones import Tombstones

PEOPLE = "users"
BLOCKS = "blocks"
# More blocks of one person than anybody makes.
MAX_BLOCKS = 5_000
BLOCK_INDEXES: Indexes = {BLOCKS: [IndexModel("blockerId"), IndexModel("blockedId")]}
T = TypeVar("T", bound=msgspec.Struct)


class MongoReplica(Generic[T]):
    """The copies of one kind, a document each: the fields of the copy and its ``version``.

    A message may tell a part only: fields that the struct leaves out (``omit_defaults``) stay.
    Such copies have ``versions``, too: for each field, the version that told it.

    Args:
        database: the service's own.
        collection: where they are.
        kind: what is copied of each.
    """

    def __init__(self, database: Mongo, collection: str, kind: type[T]) -> None:
        self._rows = database[collection]
        self._kind = kind
        self._tombstones = Tombstones(database)
        self._get = mongo.SharedRead(self._get_each)

    async def get(self, key: str) -> T | None:
        """Return a copy, ``None`` where there is none; outside a transaction for many callers."""
        return await self._get(key) if mongo.may_be_id(key) else None

    async def _get_each(self, keys: Sequence[str]) -> Sequence[T | None]:
        found = await self.get_many(list(dict.fromkeys(keys)))
        return [found.get(key) for key in keys]

    async def get_many(self, keys: Sequence[str]) -> Mapping[str, T]:
        """Return the copies that there are, by id, as the caller's transaction sees them."""
        if not keys:
            return {}
        query = {"_id": {"$in": list(keys)}}
        rows = self._rows.find(query, session=mongo.session()).limit(len(keys))
        return {row["_id"]: msgspec.convert(row, self._kind) async for row in rows}

    async def put(self, key: str, value: T, version: int) -> T | None:
        """Store a copy, unless it was deleted; of an older version, what no later one told.

        Returns:
            The copy as it is now, ``None`` if it was deleted.
        """
        fields = msgspec.to_builtins(value, builtin_types=(datetime,))
        versions = dict.fromkeys(fields, version) if value.__struct_config__.omit_defaults else {}
        change = {name: _merged(name, name, incoming, version) for name, incoming in fields.items()}
        change |= {
            f"versions.{name}": _merged(name, f"versions.{name}", version, version)
            for name in versions
        }
        change["version"] = {"$max": [version, "$version"]}
        row = await self._rows.find_one_and_update(
            {"_id": key},
            [{"$set": change}],
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if row is not None:
            return msgspec.convert(row, self._kind)
        if await self._tombstones.contains(key):
            return None
        row = {"_id": key, **fields, "version": version}
        if versions:
            row["versions"] = versions
        await self._rows.insert_one(row, session=mongo.session())
        return value

    async def replace_many(self, copies: Sequence[tuple[str, T, int]]) -> Sequence[Change[T]]:
        """Store the newest of whole copies by one read and one write; inside a transaction.

        Args:
            copies: each with its id and version; of equal versions the later one counts. What was
                deleted is for the caller to leave out.

        Returns:
            A change for each id of which no newer version was known.
        """
        if not copies:
            return []
        newest = {copy[0]: copy for copy in sorted(copies, key=itemgetter(2))}
        rows = self._rows.find({"_id": {"$in": list(newest)}}, session=mongo.session())
        stored = {row["_id"]: row async for row in rows.limit(len(newest))}
        changes = []
        writes = []
        for key, value, version in newest.values():
            row = stored.get(key)
            if row is None or row["version"] <= version:
                changes.append(Change(msgspec.convert(row, self._kind) if row else None, value))
                fields = msgspec.to_builtins(value, builtin_types=(datetime,))
                writes.append(ReplaceOne({"_id": key}, {**fields, "version": version}, upsert=True))
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())
        return changes

    async def delete(self, key: str) -> int:
        """Delete a copy for good and return how many there were."""
        await self._tombstones.add(key)
        done = await self._rows.delete_one({"_id": key}, session=mongo.session())
        return done.deleted_count

    async def deleted(self, *keys: str) -> Collection[str]:
        """Return those that were deleted, so that nothing new may be made for them."""
        return await self._tombstones.among(keys)

    async def is_deleted(self, key: str) -> bool:
        """Tell whether a copy was deleted, so that nothing new may be made for it."""
        return await self._tombstones.contains(key)


class Pictured(Protocol):
    """What has a picture: its address, or an empty text."""

    avatar: str


class MongoPeople(MongoReplica[T]):
    """The copies of users.

    Args:
        database: the service's own.
        kind: what is copied of each; `avatar` is the address of their picture, if they have one.
        media: the public address of media.
    """

    def __init__(self, database: Mongo, kind: type[T], media: str) -> None:
        super().__init__(database, PEOPLE, kind)
        self._media = media

    async def get_many(self, keys: Sequence[str]) -> Mapping[str, T]:
        """Return the copies that there are, by id."""
        return {key: self._shown(user) for key, user in (await super().get_many(keys)).items()}

    def _shown(self, user: T) -> T:
        stored = cast("Pictured", user).avatar
        return msgspec.structs.replace(user, avatar=address_now(self._media, stored))


class MongoBlocks(MongoReplica[Block]):
    """The copies of who blocks whom, by the ids of both."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, BLOCKS, Block)

    async def set_block(
        self, blocker_id: str, blocked_id: str, version: int, *, active: bool
    ) -> None:
        """Store whether somebody blocks somebody, unless one of them left."""
        if not await self.deleted(blocker_id, blocked_id):
            block = Block(blocker_id=blocker_id, blocked_id=blocked_id, active=active)
            await self.put(f"{blocker_id}:{blocked_id}", block, version)

    async def between(self, one: str, other: str) -> Sequence[Block]:
        """Return by whom of two the other is blocked: none, one, or both."""
        return await self.among([(one, other)])

    async def among(self, pairs: Sequence[tuple[str, str]]) -> Sequence[Block]:
        """Do what `between` does, for many pairs of users in one read."""
        found = await self.get_many([":".join(way) for pair in pairs for way in (pair, pair[::-1])])
        return [block for block in found.values() if block.active]

    async def of(self, user_id: str) -> Sequence[Block]:
        """Return whom somebody blocks, and who blocks them."""
        rows = self._rows.find({**_with(user_id), "active": True}).limit(MAX_BLOCKS)
        return [msgspec.convert(row, Block) async for row in rows]

    async def forget_user(self, user_id: str) -> int:
        """Remove all blocks by and of somebody and return how many there were."""
        return await mongo.delete_within_budget(self._rows, _with(user_id))


def _with(user_id: str) -> Document:
    return {"$or": [{"blockerId": user_id}, {"blockedId": user_id}]}


def _merged(name: str, path: str, value: object, version: int) -> Document:
    """Return what `path` becomes: the value, unless a later version has told the field `name`."""
    is_newest = {"$gte": [version, {"$ifNull": ["$version", 0]}]}
    is_newer = {"$gt": [version, {"$ifNull": [f"$versions.{name}", "$version"]}]}
    is_unknown = {"$eq": [{"$ifNull": [f"${name}", None]}, None]}
    return {"$cond": [{"$or": [is_newest, is_newer, is_unknown]}, {"$literal": value}, f"${path}"]}
