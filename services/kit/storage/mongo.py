"""MongoDB access: the client, transactions, index management and outage detection.

Repositories use plain PyMongo collections and pass ``session=mongo.session()`` to join the caller's
transaction.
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
from pymongo.driver_info import DriverInfo
from pymongo.monitoring import CommandListener
from pymongo.read_concern import ReadConcern
from pymongo.write_concern import WriteConcern

from services.contracts.errors import UnavailableError
from services.kit import tracing
from services.kit.runtime import metrics, outages, write_budget
from services.kit.runtime.batching import Batcher
from services.kit.storage import pymongo_patch

Document = dict[str, Any]
Collection = AsyncCollection[Document]
Indexes = Mapping[str, Sequence[IndexModel]]
T = TypeVar("T")
Key = TypeVar("Key")
Result = TypeVar("Result")

# Distinguishes the connections of this release from those of release 0.2.0 (ADR 148).
DRIVER_NAME = "eventonight"
OPERATION_MS = 5_000
TRANSACTION_SECONDS = 7.0
# The part of the transaction timeout reserved for the commit, whose outcome is unknown on timeout.
COMMIT_SECONDS = 1.0
# Timeout for snapshot reads. Must be below MongoDB's five minutes of snapshot history.
SNAPSHOT_SECONDS = 60.0
WRITE_CONFLICT = 112
INDEX_NOT_FOUND = 27
# Maximum random delay before a transaction is retried after a write conflict.
CONFLICT_PAUSE_SECONDS = 0.02
# A transaction that has been retrying for this long gets a smaller `write_budget`.
CONTENDED_SECONDS = 1.5
INDEXING_SECONDS = 600.0
DISK_CHECK_SECONDS = 30.0
SELECTION_MS = 3_000
POOL_SIZE = 50
MAX_BATCH_SIZE = 100
MAX_ID_LENGTH = 1_000
# MongoDB error codes that count as a temporary outage: failovers, shutdowns, blocked writes, a full
# disk, and authentication or authorization errors (11, 13, 18), which the operator repairs.
OUTAGE_CODES = frozenset(
    {6, 7, 11, 13, 18, 89, 91, 189, 262, 371, 9001, 10107, 11600, 11602, 13435, 13436, 14031}
)
# The outages that mongos reports: a shard has no primary or is too slow, or a database is moving.
SHARD_OUTAGE_CODES = frozenset({133, 202, 249, 319, 13388})
# A dummy update that acts like SELECT FOR UPDATE, because transactions conflict only on writes.
LOCK: Document = {"$inc": {"locks": 1}}
# The exceptions that a PyMongo call can raise.
FAILURES = (errors.PyMongoError, TimeoutError)

pymongo_patch.apply()

_session: ContextVar[AsyncClientSession | None] = ContextVar("mongo_session", default=None)
_write_buffer: ContextVar["WriteBuffer | None"] = ContextVar("mongo_write_buffer", default=None)
_after_commit: WeakKeyDictionary[AsyncClientSession, list[Callable[[], object]]] = (
    WeakKeyDictionary()
)


def session() -> AsyncClientSession | None:
    """Return the current transaction's MongoDB session, or ``None`` outside a transaction."""
    return _session.get()


def uses_mongos(database: AsyncDatabase[Document]) -> bool:
    """Return whether a database is in a sharded cluster. False before the first command."""
    return database.client.topology_description.topology_type_name == "Sharded"


def after_commit(callback: Callable[[], object]) -> None:
    """Run a callback after the current transaction commits, or immediately if there is none.

    The callback is lost if the process crashes. Use the outbox for effects that must happen.
    """
    client_session = session()
    if client_session is None:
        callback()
    else:
        _after_commit.setdefault(client_session, []).append(callback)


async def insert(collection: Collection, rows: Sequence[Document]) -> None:
    """Insert documents in the current transaction. A group commit buffers them until commit."""
    buffer = _write_buffer.get()
    if buffer is not None:
        buffer.add(collection, rows)
    elif len(rows) == 1:  # insert_one is cheaper than a bulk write.
        await collection.insert_one(rows[0], session=session())
    else:
        await collection.insert_many(rows, session=session())


async def wait_until_replicated(collection: Collection, key: str) -> None:
    """Wait until a document is majority-committed. Call this before trusting a duplicate key.

    A duplicate key error can come from an unreplicated document, which a failover would roll back.

    Raises:
        UnavailableError: The document was not replicated in time, or no longer exists.
    """
    with suppress(*FAILURES):
        # A linearizable read waits for replication but costs a write, so try a majority read first.
        for level in ("majority", "linearizable"):
            rows = collection.with_options(read_concern=ReadConcern(level))
            if await rows.find_one({"_id": key}, {"_id": 1}):
                return
    raise UnavailableError("an earlier attempt is not safely stored yet: try again")


async def increment(collection: Collection, counts: Mapping[str, Mapping[str, int]]) -> None:
    """Increment counter fields in the current transaction, creating missing documents.

    A group commit sums the increments and writes them just before the commit.

    Args:
        collection: The collection with the counters.
        counts: The increment of each field, by document ID.
    """
    if not counts:  # PyMongo rejects an empty bulk write.
        return
    buffer = _write_buffer.get()
    if buffer is not None:
        buffer.count(collection, counts)
    else:
        updates = [_increment(key, fields) for key, fields in counts.items()]
        await collection.bulk_write(updates, session=session())


async def within_budget(collection: Collection, query: Document, cost: int = 1) -> Document:
    """Narrow a filter to as many documents as the current `write_budget` allows."""
    limit = write_budget.affordable(cost)
    if limit is None:
        return query
    rows = collection.find(query, {"_id": 1}, session=session()).limit(limit + 1)
    return {"_id": {"$in": write_budget.take([row["_id"] async for row in rows], cost)}}


async def delete_within_budget(collection: Collection, query: Document, cost: int = 1) -> int:
    """Delete as many matching documents as the write budget allows, and return the count."""
    limited_query = await within_budget(collection, query, cost)
    return (await collection.delete_many(limited_query, session=session())).deleted_count


async def update_within_budget(
    collection: Collection, query: Document, change: Document, cost: int = 1
) -> int:
    """Update as many matching documents as the write budget allows, and return the count.

    Updated documents must stop matching the query, or the next pass would select them again.
    """
    limited_query = await within_budget(collection, query, cost)
    return (await collection.update_many(limited_query, change, session=session())).modified_count


async def trim_to_newest(collection: Collection, query: Document, field: str, limit: int) -> None:
    """Delete matching documents beyond the newest `limit`, ordered by a date field.

    Deletes at most 100 documents, so call this after every insert.
    """
    rows = collection.find(query, {"_id": 1}).sort(field, pymongo.DESCENDING)
    if older := [row["_id"] async for row in rows.skip(limit).limit(MAX_BATCH_SIZE)]:
        await collection.delete_many({**query, "_id": {"$in": older}})


async def claim_due(
    collection: Collection,
    query: Document,
    now: datetime,
    *,
    until: datetime | Document,
    first_by: Sequence[str] = (),
) -> Document | None:
    """Claim the most overdue job by postponing its ``dueAt``, like a visibility timeout.

    Args:
        collection: The job queue.
        query: Filter for eligible jobs.
        now: The current time.
        until: When the job is due again if the worker crashes, as a time or an expression.
        first_by: Sort fields that take precedence over ``dueAt``.

    Returns:
        The job as it was before the update, or ``None`` if no job is due.
    """
    return await collection.find_one_and_update(
        {**query, "dueAt": {"$lte": now}},
        [{"$set": {"dueAt": until}}],
        sort=[(field, pymongo.ASCENDING) for field in (*first_by, "dueAt")],
    )


async def next_due(
    collection: Collection, query: Document, field: str = "dueAt"
) -> datetime | None:
    """Return the earliest due time of the matching jobs, or ``None`` if there is no such job."""
    scheduled = {**query, field: {"$exists": True}}
    row = await collection.find_one(scheduled, {"due": f"${field}"}, sort=[(field, 1)])
    return None if row is None else row["due"]


def group_state() -> Document | None:
    """Return a dictionary shared by all callers in the current `GroupCommit` transaction.

    Callers use it to track buffered writes, which database reads cannot see. Returns ``None`` if
    the transaction is not shared.
    """
    buffer = _write_buffer.get()
    return None if buffer is None else buffer.group_state


def _increment(key: str, fields: Mapping[str, int]) -> UpdateOne:
    return UpdateOne({"_id": key}, {"$inc": fields}, upsert=True)


class WriteBuffer:
    """Buffers the inserts and increments of a group commit, to write them in bulk.

    Reads inside the transaction do not see buffered writes.
    """

    def __init__(self) -> None:
        self._session = session()
        self._rows: dict[str, tuple[Collection, list[Document]]] = {}
        self._counts: dict[str, tuple[Collection, dict[str, Counter[str]]]] = {}
        self.group_state: Document = {}

    @contextmanager
    def active(self) -> Iterator[None]:
        """Join the shared transaction, and buffer inserts and increments, during the block."""
        session_token = _session.set(self._session)
        buffer_token = _write_buffer.set(self)
        try:
            yield
        finally:
            _session.reset(session_token)
            _write_buffer.reset(buffer_token)

    def add(self, collection: Collection, rows: Sequence[Document]) -> None:
        """Buffer documents for insertion."""
        self._rows.setdefault(collection.name, (collection, []))[1].extend(rows)

    def count(self, collection: Collection, counts: Mapping[str, Mapping[str, int]]) -> None:
        """Buffer counter increments, summed per document and field."""
        totals = self._counts.setdefault(collection.name, (collection, {}))[1]
        for key, fields in counts.items():
            totals.setdefault(key, Counter()).update(fields)

    async def flush(self) -> None:
        """Write the buffered inserts and increments, in bulk per collection."""
        for collection, rows in self._rows.values():
            await collection.insert_many(rows, session=self._session)
        for collection, totals in self._counts.values():
            updates = [_increment(key, fields) for key, fields in totals.items()]
            await collection.bulk_write(updates, session=self._session)


def may_be_id(text: str) -> bool:
    """Return whether a string is short enough for an ID. A huge ID would fail a batched read."""
    return len(text) <= MAX_ID_LENGTH


class SharedRead(Generic[Key, Result]):
    """Batches concurrent lookups into one query. Lookups inside a transaction are not batched.

    Args:
        read: Returns one result per key, in order.
    """

    def __init__(self, read: Callable[[Sequence[Key]], Awaitable[Sequence[Result]]]) -> None:
        self._read = read
        self._batcher = Batcher(read, max_size=MAX_BATCH_SIZE)

    async def __call__(self, key: Key) -> Result:
        """Look up one key and return its result."""
        if session() is None:
            return await self._batcher(key)
        return (await self._read([key]))[0]


@outages.is_outage.register(errors.PyMongoError)
def is_outage(error: BaseException) -> bool:
    """Return whether an error means that MongoDB is temporarily unavailable."""
    codes = OUTAGE_CODES | SHARD_OUTAGE_CODES
    if isinstance(error, errors.BulkWriteError):  # Only the nested errors have specific codes.
        details = (*error.details["writeErrors"], *error.details["writeConcernErrors"])
        return error.timeout or any(detail["code"] in codes for detail in details)
    if isinstance(error, errors.OperationFailure):
        return error.code in codes or error.timeout
    return isinstance(error, errors.ConnectionFailure | errors.WTimeoutError) or (
        isinstance(error, errors.PyMongoError) and error.timeout
    )


class _WriteConflictError(Exception):
    """Signals a write conflict while bypassing PyMongo's own transaction retry.

    PyMongo backs off exponentially up to 0.5 s, which lets a frequent writer starve the others.
    """


async def _run_once(client_session: AsyncClientSession, work: Callable[[], Awaitable[T]]) -> T:
    """Run the work in a transaction, commit, and call the `after_commit` callbacks.

    Raises:
        _WriteConflictError: The transaction was aborted and can be retried.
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

    result = await client_session.with_transaction(
        attempt, read_concern=ReadConcern("snapshot"), write_concern=WriteConcern("majority")
    )
    for callback in _after_commit.pop(client_session, ()):
        callback()
    return result


def _free_disk_ratio(stats: Document) -> float | None:
    """Return the free share of the fullest disk in a ``dbStats`` reply, if it reports a disk."""
    # mongos adds up the disks of all shards, and lists each shard's own reply in `raw`.
    servers = stats["raw"].values() if "raw" in stats else [stats]
    disks = [server for server in servers if server.get("fsTotalSize")]
    return min((1 - disk["fsUsedSize"] / disk["fsTotalSize"] for disk in disks), default=None)


def _listeners(service: str) -> list[CommandListener]:
    tracer = tracing.tracer_of(service)
    if tracer is None:
        return []
    from services.kit.tracing.commands import Commands  # noqa: PLC0415 - tracing is optional

    return [Commands(tracer)]


class Mongo:
    """The client for one service's MongoDB database.

    Args:
        url: Connection string, including the credentials and the database name.
        service: Application name shown in the server's logs.
        prefix: Precedes the name of each collection. A sandbox uses it (ADR 106).
    """

    def __init__(self, url: str, *, service: str, prefix: str = "") -> None:
        self._url = url
        self._prefix = prefix
        self._client: AsyncMongoClient[Document] = AsyncMongoClient(
            url,
            appname=service,
            driver=DriverInfo(DRIVER_NAME),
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
        return self.database[self._prefix + collection]

    async def transaction(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run the work in a transaction, or join the current one. See `ports.Transaction`.

        Write conflicts and transient errors are retried for up to ``TRANSACTION_SECONDS``.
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
            await self._contact_shard()
            async with self._client.start_session() as client_session:
                while True:
                    with suppress(_WriteConflictError):
                        return await _run_once(client_session, limited)
                    await asyncio.sleep(random.uniform(0, CONFLICT_PAUSE_SECONDS))  # noqa: S311 - retry jitter

    async def snapshot(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run reads on a consistent snapshot, with a longer timeout than a transaction has."""
        with pymongo.timeout(SNAPSHOT_SECONDS):
            await self._contact_shard()
            async with self._client.start_session(snapshot=True) as client_session:
                token = _session.set(client_session)
                try:
                    return await work()
                finally:
                    _session.reset(token)

    async def _contact_shard(self) -> None:
        """Read from the database's shard, if there is one, to learn its cluster time (ADR 118).

        A mongos starts a snapshot at the latest time that it or the client has seen. That time can
        precede a write that another mongos has acknowledged.
        """
        if uses_mongos(self.database):
            await self["ping"].find_one()

    async def ensure_indexes(self, indexes: Indexes) -> None:
        """Create missing indexes. This can take minutes on a large collection."""
        with pymongo.timeout(INDEXING_SECONDS):
            for name, models in indexes.items():
                await self[name].create_indexes(list(models))

    async def drop_indexes(self, collection: str, names: Sequence[str]) -> None:
        """Drop those of the named indexes that exist. Replicas may call this concurrently."""
        # Dropping locks the collection, so do not try it at every start.
        for name in set(names).intersection(await self[collection].index_information()):
            try:
                with pymongo.timeout(INDEXING_SECONDS):
                    await self[collection].drop_index(name)
            except errors.OperationFailure as error:
                if error.code != INDEX_NOT_FOUND:
                    raise

    async def clear_prefixed(self, *, except_id: str) -> None:
        """Delete the documents of all collections with this client's prefix, except for one ID.

        Raises:
            ValueError: The client has no prefix.
        """
        if not self._prefix:
            raise ValueError("only a client with a prefix can clear its collections")
        for name in await self.database.list_collection_names():
            if name.startswith(self._prefix):
                await self.database[name].delete_many({"_id": {"$ne": except_id}})

    async def watch_disk(self) -> None:
        """Update the free disk space metric every 30 seconds, if MongoDB reports disk usage."""
        while True:
            with suppress(*FAILURES):
                stats = await self.database.command("dbStats")
                if (free := _free_disk_ratio(stats)) is not None:
                    metrics.DISK_FREE.labels(self.service).set(free)
            await asyncio.sleep(DISK_CHECK_SECONDS)

    def reopened(self) -> "Mongo":
        """Return a new client for the same database, with no cached replica set state."""
        return Mongo(self._url, service=self.service, prefix=self._prefix)

    async def ping(self) -> None:
        """Raise an exception unless the primary is reachable."""
        await self.database.command("hello")
        # A mongos responds to `hello` by itself, even if the shard is down.
        await self._contact_shard()

    async def close(self) -> None:
        """Close all connections."""
        await self._client.close()
