"""In-memory fakes shared by all services: clock, database, outbox, intents and media.

The fakes enforce the rules of the real systems. A transaction callback runs twice, as it would
after a write conflict, and must not call a remote system. Every durable write is a crash point for
`each_crash`. Fakes for a single service are in `tests/<service>/fakes.py`.
"""

import asyncio
import hashlib
import itertools
from collections import UserDict, defaultdict
from collections.abc import (
    AsyncIterator,
    Awaitable,
    Callable,
    Collection,
    Mapping,
    MutableMapping,
    Sequence,
)
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, Generic, NamedTuple, TypeVar

import msgspec

from services.contracts.errors import InvalidError, UnavailableError
from services.contracts.messages import ActionAudited, Message, RestrictionUpdated, decode, encode
from services.contracts.moderation import ActiveRestrictions, Restriction, TargetType
from services.kit.pictures import Picture
from services.kit.storage.intents import RecoveryHandler
from services.kit.storage.models import Block, Change
from services.kit.storage.ports import Transaction

T = TypeVar("T", bound=msgspec.Struct)
R = TypeVar("R")
PICTURE = b"\x89PNG a picture"
ANOTHER_PICTURE = b"\x89PNG another picture"
INVALID_PICTURE = b"<script>"


class CrashError(Exception):
    """Simulates a process crash after a durable write."""


class Clock:
    """A fake clock that moves only when the test advances it."""

    def __init__(self) -> None:
        self.now = datetime(2026, 5, 1, 20, tzinfo=UTC)

    def __call__(self) -> datetime:
        return self.now

    def advance(self, **length: float) -> None:
        self.now += timedelta(**length)


class Database:
    """An in-memory transactional database. Writes outside a transaction commit immediately."""

    def __init__(self) -> None:
        self.tables: list[Table[Any]] = []
        self.in_transaction = False
        self.crash_after = 0
        # All replicated collections share the tombstones, so an ID is deleted in all of them.
        self.tombstones: Table[bool] = Table(self)

    async def transaction(self, work: Callable[[], Awaitable[R]]) -> R:
        """Run `work` twice, rolling back the first run to simulate a write conflict."""
        if self.in_transaction:
            return await work()
        # One flag serves all tasks, because a callback without remote calls never yields.
        before = [table.data.copy() for table in self.tables]
        for attempt in ("conflicts", "commits"):
            self.in_transaction = True
            try:
                result = await work()
            except BaseException:
                self._restore(before)
                raise
            finally:
                self.in_transaction = False
            if attempt == "conflicts":
                self._restore(before)
        self.wrote()
        return result

    def _restore(self, before: Sequence[dict[str, Any]]) -> None:
        for table, rows in zip(self.tables, before, strict=True):
            table.data = rows.copy()

    def wrote(self) -> None:
        """Count a durable write, and raise `CrashError` if it is the configured crash point."""
        if not self.in_transaction and self.crash_after:
            self.crash_after -= 1
            if self.crash_after == 0:
                raise CrashError


class Table(UserDict[str, R]):
    """Rows by ID. Replace a row instead of mutating it, so that rollback works."""

    def __init__(self, database: Database) -> None:
        super().__init__()
        self._database = database
        database.tables.append(self)

    def __setitem__(self, key: str, row: R) -> None:
        super().__setitem__(key, row)
        self._database.wrote()

    def __delitem__(self, key: str) -> None:
        super().__delitem__(key)
        self._database.wrote()


class Replica(Generic[T]):
    """A fake `MongoReplica`. The highest version wins, and deleted IDs stay deleted."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[tuple[T, int]] = Table(database)
        self._versions: Table[int] = Table(database)
        self._tombstones = database.tombstones

    async def get(self, key: str) -> T | None:
        return (await self.get_many([key])).get(key)

    def items(self) -> list[tuple[str, T]]:
        return [(key, value) for key, (value, _) in self._rows.items()]

    async def get_many(self, keys: Sequence[str]) -> Mapping[str, T]:
        return {key: self._rows[key][0] for key in keys if key in self._rows}

    async def put(self, key: str, value: T, version: int) -> T | None:
        return None if key in self._tombstones else self._merge(key, value, version)

    async def put_many(self, copies: Sequence[tuple[str, T, int]]) -> None:
        for copy in copies:
            self._merge(*copy)

    def _merge(self, key: str, value: T, version: int) -> T:
        stored, stored_version = self._rows.get(key, (value, version))
        updates = {
            name: field_value
            for name, field_value in _serialized_fields(value).items()
            if version >= stored_version or version > self._versions.get(f"{key}.{name}", -1)
        }
        for name in updates:
            self._versions[f"{key}.{name}"] = version
        if version >= stored_version or value.__struct_config__.omit_defaults:
            self._rows[key] = (
                msgspec.structs.replace(stored, **updates),
                max(version, stored_version),
            )
        return self._rows[key][0]

    async def replace_many(self, copies: Sequence[tuple[str, T, int]]) -> Sequence[Change[T]]:
        return replace_many(self._rows, copies)

    def change(self, key: str, **fields: object) -> None:
        """Update fields of a replicated row without changing its version."""
        value, version = self._rows[key]
        self._rows[key] = msgspec.structs.replace(value, **fields), version

    async def deleted(self, *keys: str) -> Collection[str]:
        return {key for key in keys if key in self._tombstones}

    async def is_deleted(self, key: str) -> bool:
        return key in self._tombstones

    async def add(self, key: str) -> None:
        self._tombstones[key] = True

    async def delete(self, key: str) -> int:
        await self.add(key)
        return int(self._rows.pop(key, None) is not None)


class Blocks(Replica[Block]):
    """An in-memory replica of the blocks between users."""

    async def set_block(
        self, blocker_id: str, blocked_id: str, version: int, *, active: bool
    ) -> None:
        if not await self.deleted(blocker_id, blocked_id):
            block = Block(blocker_id=blocker_id, blocked_id=blocked_id, active=active)
            await self.put(f"{blocker_id}:{blocked_id}", block, version)

    async def between(self, one: str, other: str) -> Sequence[Block]:
        return await self.among([(one, other)])

    async def among(self, pairs: Sequence[tuple[str, str]]) -> Sequence[Block]:
        blocks = await self.get_many(
            [":".join(way) for pair in pairs for way in (pair, pair[::-1])]
        )
        return [block for block in blocks.values() if block.active]

    async def list_for_user(self, user_id: str) -> Sequence[Block]:
        active_blocks = [block for _, block in self.items() if block.active]
        return [block for block in active_blocks if user_id in {block.blocker_id, block.blocked_id}]

    async def delete_for_user(self, user_id: str) -> int:
        keys = [key for key, _ in self.items() if user_id in key.split(":")]
        return len([await self.delete(key) for key in keys])


def replace_many(
    rows: Table[tuple[T, int]], copies: Sequence[tuple[str, T, int]]
) -> Sequence[Change[T]]:
    """Store each value unless a newer version exists, and return the resulting changes."""
    before = {key: value for key, (value, _) in rows.items()}
    changes = {}
    for key, value, version in copies:
        if version >= rows.get(key, (value, version))[1]:
            rows[key] = (value, version)
            changes[key] = Change(before.get(key), value)
    return list(changes.values())


def _serialized_fields(copy: msgspec.Struct) -> dict[str, object]:
    """Return the fields that serializing the struct would include."""
    return {
        field.name: getattr(copy, field.name)
        for field in msgspec.structs.fields(copy)
        if not copy.__struct_config__.omit_defaults or getattr(copy, field.name) != field.default
    }


class Remote:
    """Base class for fakes of remote systems. Calls inside a transaction fail the test.

    Attributes:
        unavailable: if true, calls fail without any effect.
        loses_responses: if true, writes take effect and then fail as if they had timed out.
        after_next_write: a callback that runs once, between the next write and its response.
    """

    def __init__(self, database: Database) -> None:
        self._database = database
        self.unavailable = False
        self.loses_responses = False
        self.after_next_write: Callable[[], Awaitable[object]] | None = None

    async def _called(self) -> None:
        assert not self._database.in_transaction, "a network call inside a transaction"
        # Yield to the event loop, as a real network call would.
        await asyncio.sleep(0)
        if self.unavailable:
            raise UnavailableError("no answer")

    async def _wrote(self) -> None:
        self._database.wrote()
        callback = self.after_next_write
        self.after_next_write = None
        if callback is not None:
            await callback()
        if self.loses_responses:
            raise UnavailableError("no answer in time")


async def idle() -> None:
    """Yield to the event loop often enough for other tasks to run until they block."""
    for _ in range(50):
        await asyncio.sleep(0)


async def each_crash(
    database: Database, run: Callable[[], Awaitable[object]]
) -> AsyncIterator[int]:
    """Run a use case repeatedly, crashing it after its first write, its second, and so on.

    Yields the number of the write after each crash.
    """
    for point in itertools.count(1):
        database.crash_after = point
        try:
            await run()
        except CrashError:
            yield point
        else:
            database.crash_after = 0
            assert point > 1, "nothing was written"
            return


class Sent(NamedTuple):
    """A message in the outbox."""

    key: str
    version: int
    message: Message


class Outbox:
    """A fake outbox that rejects undecodable messages and appends outside a transaction."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._rows: Table[Sent] = Table(database)

    async def append(
        self, *messages: Message, key: str, version: int, subjects: Sequence[str] = ()
    ) -> None:
        assert self._database.in_transaction, "outbox append outside a transaction"
        assert not isinstance(subjects, str), "subjects must be a list of IDs"
        for message in messages:
            decode(encode(message, occurred_at="", id="", key=key, version=version))
            self._rows[str(len(self._rows))] = Sent(key, version, message)

    async def erase_bodies(self, subject: str) -> None:
        assert not self._database.in_transaction, f"bodies of {subject} erased in a transaction"

    @property
    def sent(self) -> list[Sent]:
        """The messages, except for audit entries."""
        return [row for row in self._rows.values() if not isinstance(row.message, ActionAudited)]

    @property
    def audited(self) -> list[ActionAudited]:
        messages = [row.message for row in self._rows.values()]
        return [message for message in messages if isinstance(message, ActionAudited)]

    @property
    def types(self) -> list[tuple[str, int]]:
        """The routing key and version of each message."""
        return [(sent.message.routing_key, sent.version) for sent in self.sent]


class Intents:
    """A fake store of intents, which record unfinished operations for crash recovery."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[Mapping[str, object]] = Table(database)
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._recovering = ""

    def hold(self, kind: str, subject: str) -> AbstractAsyncContextManager[None]:
        return self._locks[f"{kind}:{subject}"]

    async def open(self, kind: str, subject: str, **data: object) -> None:
        if self._recovering == f"{kind}:{subject}" and self._recovering in self._rows:
            raise UnavailableError("being recovered")
        self._rows.setdefault(f"{kind}:{subject}", {"kind": kind, "subject": subject, **data})

    async def close(self, kind: str, subject: str) -> bool:
        return self._rows.pop(f"{kind}:{subject}", None) is not None

    async def exists(self, kind: str, subject: str) -> bool:
        return f"{kind}:{subject}" in self._rows

    @property
    def open_kinds(self) -> list[str]:
        return [str(row["kind"]) for row in self._rows.values()]

    async def sweep(self, recovery_handlers: Mapping[str, RecoveryHandler]) -> None:
        """Run each open intent's recovery handler up to twice, then delete all intents."""
        for _ in range(2):
            for key, row in list(self._rows.items()):
                self._recovering = key
                await recovery_handlers[str(row["kind"])](str(row["subject"]), row)
            self._recovering = ""
        self._rows.clear()


class Pictures(Remote):
    """A fake media client that accepts only content starting with the first byte of a PNG."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.stored: dict[str, bytes] = {}

    def address(self, owner_id: str) -> str:
        return f"http://media.test/users/{owner_id}/avatar.jpg"

    async def version(self, owner_id: str) -> str | None:
        await self._called()
        content = self.stored.get(owner_id)
        return None if content is None else hashlib.sha256(content).hexdigest()

    async def put(self, owner_id: str, content: bytes) -> None:
        await self._called()
        if not content.startswith(PICTURE[:1]):
            raise InvalidError("file: expected a picture", field="file")
        self.stored[owner_id] = content
        await self._wrote()

    async def content(self, owner_id: str) -> Picture | None:
        await self._called()
        return Picture(self.stored[owner_id], "image/png") if owner_id in self.stored else None

    async def remove(self, owner_id: str) -> None:
        await self._called()
        self.stored.pop(owner_id, None)
        await self._wrote()


@dataclass(frozen=True)
class SingleMemberGroups:
    """A `GroupTransaction` that commits the work of each caller separately."""

    transaction: Transaction
    max_group_size: int = 1

    async def __call__(self, work: Callable[[], Awaitable[R]]) -> R:
        return await self.transaction(work)


class Restrictions:
    """Moderation measures that take effect immediately."""

    def __init__(self, database: Database | None = None) -> None:
        self._stored: MutableMapping[str, tuple[int, Restriction]] = (
            Table(database) if database else {}
        )

    @property
    def active(self) -> ActiveRestrictions:
        return ActiveRestrictions.of(restriction for _, restriction in self._stored.values())

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        key = f"{message.target_type}:{message.target_id}"
        restriction = Restriction(message.target_type, message.target_id, tuple(message.measures))
        if key not in self._stored or self._stored[key][0] <= version:
            self._stored[key] = (version, restriction)

    async def measures(self, target_type: TargetType, target_id: str) -> frozenset[str]:
        stored = self._stored.get(f"{target_type}:{target_id}")
        return frozenset(stored[1].measures if stored else ())


class NoMemberships:
    """The memberships of an installation without teams."""

    async def grant(self, *_: str, **__: str) -> None:
        return None
