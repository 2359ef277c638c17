"""The one door to MongoDB: connection, transactions, indexes, and which failures are outages.

Everything else of a context's storage works on plain collections with ``session=mongo.session()``,
so that a repository takes part in whatever transaction its caller has opened.
"""

import asyncio
import random
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from contextvars import ContextVar
from datetime import datetime
from typing import Any, Generic, TypeVar
from weakref import WeakKeyDictionary

import pymongo
from pymongo import AsyncMongoClient, IndexModel, UpdateOne, errors
from pymongo.asynchronous.client_session import AsyncClientSession
from pymongo.asynchronous.collection import AsyncCollection
from pymongo.asynchronous.database import AsyncDatabase
from pymongo.monitoring import CommandListener
from pymongo.read_concern import ReadConcern
from pymongo.write_concern import WriteConcern

from services.contracts.errors import UnavailableError
from services.kit import tracing
from services.kit.runtime import logs, metrics, outages, write_budget
from services.kit.runtime.batching import Batcher
from services.kit.storage import pymongo_patch

Document = dict[str, Any]
Collection = AsyncCollection[Document]
Indexes = Mapping[str, Sequence[IndexModel]]
T = TypeVar("T")
Key = TypeVar("Key")
Found = TypeVar("Found")

OPERATION_MS = 5_000
TRANSACTION_SECONDS = 7.0
# Of that, what is left for the commit: one that is cut off may be stored, though it failed.
COMMIT_SECONDS = 1.0
# The server keeps what a snapshot needs for five minutes.
SNAPSHOT_SECONDS = 60.0
WRITE_CONFLICT = 112
# How long a transaction waits at most before it tries a document again that another one writes.
CONFLICT_PAUSE_SECONDS = 0.02
# A transaction that has lost conflicts for so long gets a smaller `write_budget`.
CONTENDED_SECONDS = 1.5
INDEXING_SECONDS = 600.0
INDEXES_CHECK_SECONDS = 60.0
DISK_CHECK_SECONDS = 30.0
SELECTION_MS = 3_000
POOL_SIZE = 50
MAX_TOGETHER = 100
MAX_ID = 1_000
# NotWritablePrimary and its kin, shutdowns, writes that an administrator blocks, a disk without
# room, and an account (11, 13, 18) that is as it should be again soon: the server cannot, for now.
OUTAGE_CODES = frozenset(
    {6, 7, 11, 13, 18, 89, 91, 189, 262, 371, 9001, 10107, 11600, 11602, 13435, 13436, 14031}
)
# An update without meaning, as SELECT FOR UPDATE: a transaction conflicts only over what it writes.
LOCK: Document = {"$inc": {"locks": 1}}
# Whatever a call of the driver may raise.
FAILURES = (errors.PyMongoError, TimeoutError)

pymongo_patch.apply()

log = logs.get(__name__)

_session: ContextVar[AsyncClientSession | None] = ContextVar("mongo_session", default=None)
_write_buffer: ContextVar["WriteBuffer | None"] = ContextVar("mongo_write_buffer", default=None)
_after_commit: WeakKeyDictionary[AsyncClientSession, list[Callable[[], object]]] = (
    WeakKeyDictionary()
)


def session() -> AsyncClientSession | None:
    """Return the session of the transaction around the caller, if there is one."""
    return _session.get()


def after_commit(call: Callable[[], object]) -> None:
    """Call something once the transaction around the caller has committed; at once without one.

    A process that dies in between never calls it: what has to happen belongs in the outbox.
    """
    opened = session()
    if opened is None:
        call()
    else:
        _after_commit.setdefault(opened, []).append(call)


async def insert(collection: Collection, rows: Sequence[Document]) -> None:
    """Insert rows in the caller's transaction; a group commit buffers them until its end."""
    buffer = _write_buffer.get()
    if buffer is not None:
        buffer.add(collection, rows)
    elif len(rows) == 1:  # the usual case; the driver's bulks cost more
        await collection.insert_one(rows[0], session=session())
    else:
        await collection.insert_many(rows, session=session())


async def wait_until_replicated(collection: Collection, key: str) -> None:
    """Wait until a majority has a document; to be called before a duplicate key is believed.

    An insert meets what only the primary has, too, and a failover rolls that back.

    Raises:
        UnavailableError: it was not replicated in time, or is gone.
    """
    with suppress(*FAILURES):
        for level in ("majority", "linearizable"):  # the second waits, and costs a write
            rows = collection.with_options(read_concern=ReadConcern(level))
            if await rows.find_one({"_id": key}, {"_id": 1}):
                return
    raise UnavailableError("an earlier attempt is not safely stored yet: try again")


async def increment(collection: Collection, counts: Mapping[str, Mapping[str, int]]) -> None:
    """Add to counters of documents in the caller's transaction; one that is missing is made.

    A group commit adds them up until its end.

    Args:
        collection: where they are.
        counts: by how much each field grows, by the document's id.
    """
    if not counts:  # which the driver refuses to write
        return
    buffer = _write_buffer.get()
    if buffer is not None:
        buffer.count(collection, counts)
    else:
        updates = [_increment(key, fields) for key, fields in counts.items()]
        await collection.bulk_write(updates, session=session())


async def within_budget(collection: Collection, query: Document, cost: int = 1) -> Document:
    """Return a query for as many of its rows as the caller's `write_budget` allows."""
    most = write_budget.affordable(cost)
    if most is None:
        return query
    rows = collection.find(query, {"_id": 1}, session=session()).limit(most + 1)
    return {"_id": {"$in": write_budget.take([row["_id"] async for row in rows], cost)}}


async def delete_within_budget(collection: Collection, query: Document, cost: int = 1) -> int:
    """Delete rows `within_budget`, in the caller's transaction; return how many."""
    some = await within_budget(collection, query, cost)
    return (await collection.delete_many(some, session=session())).deleted_count


async def update_within_budget(
    collection: Collection, query: Document, change: Document, cost: int = 1
) -> int:
    """Change rows `within_budget` so that the query no longer finds them; return how many."""
    some = await within_budget(collection, query, cost)
    return (await collection.update_many(some, change, session=session())).modified_count


async def keep_newest(collection: Collection, query: Document, field: str, most: int) -> None:
    """Delete what a query finds beyond so many, by a date's field; to be called after an insert."""
    rows = collection.find(query, {"_id": 1}).sort(field, pymongo.DESCENDING)
    if older := [row["_id"] async for row in rows.skip(most).limit(MAX_TOGETHER)]:
        await collection.delete_many({**query, "_id": {"$in": older}})


async def claim_due(
    collection: Collection,
    query: Document,
    now: datetime,
    *,
    until: datetime | Document,
    first_by: Sequence[str] = (),
) -> Document | None:
    """Put off the row whose ``dueAt`` is longest past and return it: a queue's visibility timeout.

    Args:
        collection: the queue.
        query: which of its rows count.
        now: the caller's time.
        until: when the row is due again if its taker dies; a moment, or an expression for one.
        first_by: fields that order the rows before their time does.
    """
    return await collection.find_one_and_update(
        {**query, "dueAt": {"$lte": now}},
        [{"$set": {"dueAt": until}}],
        sort=[(field, pymongo.ASCENDING) for field in (*first_by, "dueAt")],
    )


def shared() -> Document | None:
    """Return what the members of a group commit tell each other, ``None`` outside of one.

    What one of them has buffered is in no read of the others.
    """
    buffer = _write_buffer.get()
    return None if buffer is None else buffer.shared


def _increment(key: str, fields: Mapping[str, int]) -> UpdateOne:
    return UpdateOne({"_id": key}, {"$inc": fields}, upsert=True)


class WriteBuffer:
    """Buffers inserts and increments of a group commit and writes them just before commit.

    One bulk write per collection is what makes a group cheap. Reads inside the transaction see
    nothing of what is buffered.
    """

    def __init__(self) -> None:
        self._opened = session()
        self._rows: dict[str, tuple[Collection, list[Document]]] = {}
        self._counts: dict[str, tuple[Collection, dict[str, Counter[str]]]] = {}
        self.shared: Document = {}

    @contextmanager
    def active(self) -> Iterator[None]:
        """Join the transaction for the length of a block; writes then fill this buffer."""
        tokens = _session.set(self._opened), _write_buffer.set(self)
        try:
            yield
        finally:
            _session.reset(tokens[0])
            _write_buffer.reset(tokens[1])

    def add(self, collection: Collection, rows: Sequence[Document]) -> None:
        """Keep rows for the end."""
        self._rows.setdefault(collection.name, (collection, []))[1].extend(rows)

    def count(self, collection: Collection, counts: Mapping[str, Mapping[str, int]]) -> None:
        """Add up counters for the end."""
        totals = self._counts.setdefault(collection.name, (collection, {}))[1]
        for key, fields in counts.items():
            totals.setdefault(key, Counter()).update(fields)

    async def flush(self) -> None:
        """Write what is buffered, collection by collection."""
        for collection, rows in self._rows.values():
            await collection.insert_many(rows, session=self._opened)
        for collection, totals in self._counts.values():
            updates = [_increment(key, fields) for key, fields in totals.items()]
            await collection.bulk_write(updates, session=self._opened)


def may_be_id(text: str) -> bool:
    """Tell whether a text is short enough: huge ones would fail a read for all who share it."""
    return len(text) <= MAX_ID


class SharedRead(Generic[Key, Found]):
    """Answers callers who ask at the same time by one read; in a transaction each by its own.

    Args:
        read: returns an answer for each key, in order.
    """

    def __init__(self, read: Callable[[Sequence[Key]], Awaitable[Sequence[Found]]]) -> None:
        self._read = read
        self._together = Batcher(read, max_size=MAX_TOGETHER)

    async def __call__(self, key: Key) -> Found:
        """Return the answer for a key."""
        if session() is None:
            return await self._together(key)
        return (await self._read([key]))[0]


@outages.is_outage.register(errors.PyMongoError)
def is_outage(error: BaseException) -> bool:
    """Tell whether the database cannot serve for now, so that trying again later makes sense."""
    if isinstance(error, errors.BulkWriteError):  # its own code is always the same
        each = (*error.details["writeErrors"], *error.details["writeConcernErrors"])
        return error.timeout or any(one["code"] in OUTAGE_CODES for one in each)
    if isinstance(error, errors.OperationFailure):
        return error.code in OUTAGE_CODES or error.timeout
    return isinstance(error, errors.ConnectionFailure | errors.WTimeoutError) or (
        isinstance(error, errors.PyMongoError) and error.timeout
    )


class _WriteConflictError(Exception):
    """Another transaction writes the same document.

    The driver would wait twice as long after each, up to half a second: whoever writes such a
    document all the time would keep everybody else from it.
    """


async def _run_once(opened: AsyncClientSession, work: Callable[[], Awaitable[T]]) -> T:
    """Run work, commit it, and make the calls that wait for that.

    Raises:
        _WriteConflictError: nothing was done, and it can be tried again.
    """

    async def attempt(current: AsyncClientSession) -> T:
        _after_commit.pop(current, None)
        token = _session.set(current)
        try:
            return await work()
        except errors.OperationFailure as error:
            if error.code == WRITE_CONFLICT:
                raise _WriteConflictError from error
            raise
        finally:
            _session.reset(token)

    done = await opened.with_transaction(
        attempt, read_concern=ReadConcern("snapshot"), write_concern=WriteConcern("majority")
    )
    for call in _after_commit.pop(opened, ()):
        call()
    return done


def _listeners(service: str) -> list[CommandListener]:
    tracer = tracing.tracer_of(service)
    if tracer is None:
        return []
    from services.kit.tracing.commands import Commands  # noqa: PLC0415 - imported only when on

    return [Commands(tracer)]


class Mongo:
    """One service's database.

    Args:
        url: connection string with credentials and the database in its path.
        service: application name that the server's logs show.
    """

    def __init__(self, url: str, *, service: str) -> None:
        self._url = url
        self._client: AsyncMongoClient[Document] = AsyncMongoClient(
            url,
            appname=service,
            tz_aware=True,
            maxPoolSize=POOL_SIZE,
            serverSelectionTimeoutMS=SELECTION_MS,
            connectTimeoutMS=SELECTION_MS,
            timeoutMS=OPERATION_MS,
            w="majority",
            readConcernLevel="majority",
            event_listeners=_listeners(service),
        )
        self.service = service
        self.database: AsyncDatabase[Document] = self._client.get_default_database()

    def __getitem__(self, collection: str) -> Collection:
        return self.database[collection]

    async def transaction(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run work in one transaction; see `ports.Transaction`.

        Only write conflicts and transient transaction errors are tried again, within
        ``TRANSACTION_SECONDS``. Inside another transaction the work joins it.
        """
        if _session.get() is not None:
            return await work()
        clock = asyncio.get_running_loop().time
        until = clock() + TRANSACTION_SECONDS - COMMIT_SECONDS
        contended_at = clock() + CONTENDED_SECONDS

        async def limited() -> T:
            budget = write_budget.shortened() if clock() > contended_at else nullcontext()
            with budget, pymongo.timeout(max(until - clock(), 0.001)):
                return await work()

        with pymongo.timeout(TRANSACTION_SECONDS):
            async with self._client.start_session() as opened:
                while True:
                    with suppress(_WriteConflictError):
                        return await _run_once(opened, limited)
                    await asyncio.sleep(random.uniform(0, CONFLICT_PAUSE_SECONDS))  # noqa: S311 - no secret

    async def snapshot(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run reads as of one moment, within ``SNAPSHOT_SECONDS``: more than a transaction has."""
        with pymongo.timeout(SNAPSHOT_SECONDS):
            async with self._client.start_session(snapshot=True) as opened:
                token = _session.set(opened)
                try:
                    return await work()
                finally:
                    _session.reset(token)

    async def ensure_indexes(self, indexes: Indexes) -> None:
        """Create what is missing of a context's indexes; building one over many rows takes time."""
        with pymongo.timeout(INDEXING_SECONDS):
            for name, models in indexes.items():
                await self.database[name].create_indexes(list(models))

    async def keep_indexes(self, indexes: Indexes) -> None:
        """Create again, within a minute, what somebody drops: some searches need their index."""
        while True:
            await asyncio.sleep(INDEXES_CHECK_SECONDS)
            try:
                await self.ensure_indexes(indexes)
            except FAILURES as error:
                log.warning("indexes could not be looked after", error=str(error))

    async def watch_disk(self) -> None:
        """Record twice a minute how much of the server's disk is free, where the server tells."""
        while True:
            with suppress(*FAILURES):
                stats = await self.database.command("dbStats")
                if total := stats.get("fsTotalSize"):
                    free = 1 - stats["fsUsedSize"] / total
                    metrics.DISK_FREE.labels(self.service).set(free)
            await asyncio.sleep(DISK_CHECK_SECONDS)

    def reopened(self) -> "Mongo":
        """Return the same database by new connections, which know of no earlier elections."""
        return Mongo(self._url, service=self.service)

    async def ping(self) -> None:
        """Raise unless a primary answers."""
        await self.database.command("hello")

    async def close(self) -> None:
        """Close all connections."""
        await self._client.close()
