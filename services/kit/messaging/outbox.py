"""Transactional outbox: stores messages atomically with a change and publishes them afterwards.

One relay per service publishes pending rows while it holds a lease. The relay stops before the
lease can expire, so two relays never publish concurrently. Messages with the same key are published
in version order.

The relay polls. Local commits, and a change stream for other replicas' commits, wake it sooner.

A published row retains its body until a TTL index deletes the row, so that a restore can publish it
again (ADR 71). ``subjects`` lists the IDs whose deletion erases the body earlier. A row without
that field loses its body when it is published.
"""

import asyncio
import functools
import itertools
import operator
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from datetime import timedelta
from typing import Any, Protocol

from pymongo import ASCENDING, IndexModel
from pymongo.errors import PyMongoError

from services.contracts.messages import Message, encode
from services.contracts.service_status import OutboxBacklog
from services.kit import tracing
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage import mongo
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "outbox"
BATCH = 500
IN_FLIGHT = 100
POLL_SECONDS = 2.0
# A service's only replica backs off to this interval. Its lease then expires between polls.
MAX_POLL_SECONDS = 10.0
# Replaces the change stream in a sharded cluster, where changes arrive seconds late (ADR 118).
SHARDED_POLL_SECONDS = 0.2
# Pause after a batch, for each message beyond the first, so that batches grow only under load.
BATCH_DELAY_SECONDS = 0.01
MAX_BATCH_DELAY_SECONDS = 0.1
USABLE_LEASE_FRACTION = 0.8
METRICS_INTERVAL_SECONDS = 1.0
# Inbox entries and tombstones must last longer, or a republished message would take effect twice.
RETENTION = timedelta(days=7)

INSERTS: list[Document] = [{"$match": {"operationType": "insert"}}, {"$project": {"_id": 1}}]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(
            [("pending", ASCENDING), ("_id", ASCENDING)],
            partialFilterExpression={"pending": True},
            name="pending_id",
        ),
        IndexModel(
            [("key", ASCENDING), ("version", ASCENDING), ("position", ASCENDING)],
            partialFilterExpression={"pending": True},
            name="key_version_position",
        ),
        IndexModel("subjects", sparse=True, name="subjects"),
        IndexModel(
            "publishedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="publishedAt_ttl"
        ),
    ]
}

log = logs.get(__name__)


class Publisher(Protocol):
    """Publishes one message to the broker."""

    async def __call__(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        """Return once the broker confirms the message. Must raise on failure or timeout."""
        ...


class Outbox:
    """Stores outgoing messages in the caller's transaction.

    Args:
        database: The service's database.
        clock: Returns the time for ``occurredAt``.
        changed: Called after each commit with the affected aggregate and event IDs and the
            messages' routing keys, to invalidate caches.
    """

    def __init__(
        self,
        database: Mongo,
        *,
        clock: Clock = utc_now,
        changed: Callable[[Iterable[str]], None] | None = None,
    ) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock
        self._tracer = tracing.tracer_of(database.service)
        self._changed = changed
        # Set after this process commits messages, to wake the local relay immediately.
        self.committed = asyncio.Event()

    async def append(
        self, *messages: Message, key: str, version: int, subjects: Sequence[str] = ()
    ) -> None:
        """Store messages about one aggregate, to be published after the transaction commits.

        Args:
            messages: The messages in delivery order.
            key: The aggregate's ID. Messages with the same key are published in order.
            version: The aggregate's version after the change.
            subjects: IDs whose deletion erases the bodies, besides those in `subject_fields`.
        """
        now = self._clock()
        metadata = {"key": key, "version": version, "createdAt": now, "pending": True}
        if self._tracer is not None and (trace := self._tracer.carrier()):
            metadata["trace"] = trace
        rows = [
            {**metadata, "position": position, **_row(message, instant_text(now), key, version)}
            for position, message in enumerate(messages)
        ]
        for row in rows:
            row["subjects"] += subjects
        await mongo.insert(self._rows, rows)
        mongo.after_commit(self.committed.set)
        if self._changed is not None and not all(message.is_draft_edit for message in messages):
            changed_ids = {key, *(getattr(message, "event_id", key) for message in messages)}
            changed_ids.update(message.routing_key for message in messages)
            mongo.after_commit(functools.partial(self._changed, changed_ids))

    async def erase_bodies(self, subject: str) -> None:
        """Erase the retained messages about a deleted record. Call this outside a transaction."""
        await _erase_bodies(self._rows, [subject])

    async def backlog(self) -> OutboxBacklog:
        """Return the number and age of the unpublished messages."""
        return await _backlog(self._rows)


async def _backlog(rows: mongo.Collection) -> OutboxBacklog:
    oldest = await rows.find_one({"pending": True}, {"createdAt": 1}, sort=[("_id", 1)])
    depth = await rows.count_documents({"pending": True}, limit=100_000) if oldest else 0
    age = (utc_now() - oldest["createdAt"]).total_seconds() if oldest else 0.0
    return OutboxBacklog(pending=depth, oldest_seconds=max(age, 0.0))


async def _erase_bodies(rows: mongo.Collection, subjects: Sequence[str]) -> None:
    """Erase published bodies now, and pending bodies as soon as they are published."""
    change = {"subjects": "$$REMOVE", "body": {"$cond": ["$pending", "$body", "$$REMOVE"]}}
    await rows.update_many({"subjects": {"$in": subjects}}, [{"$set": change}])


async def republish(database: Mongo) -> int:
    """Mark all retained messages as pending, and return their number."""
    change = {"$set": {"pending": True}, "$unset": {"publishedAt": ""}}
    result = await database[COLLECTION].update_many({"body": {"$exists": True}}, change)
    return result.matched_count


def _row(message: Message, occurred_at: str, key: str, version: int) -> Document:
    message_id = uuid.uuid4().hex
    body = encode(message, occurred_at=occurred_at, id=message_id, key=key, version=version)
    row: Document = {"messageId": message_id, "routingKey": message.routing_key, "body": body}
    row["subjects"] = [getattr(message, field) for field in message.subject_fields]
    if message.deleted_field:
        row["deletes"] = getattr(message, message.deleted_field)
    return row


class Relay:
    """Publishes pending outbox messages while holding the service's relay lease.

    Args:
        database: The service's database.
        publish: Publishes a message and waits for the broker's confirmation.
        service: Service name for metric labels.
        committed: Set when this process commits new messages.
    """

    def __init__(
        self,
        database: Mongo,
        publish: Publisher,
        *,
        service: str,
        committed: asyncio.Event | None = None,
    ) -> None:
        self._database = database
        self._rows = database[COLLECTION]
        self._publish = publish
        self._service = service
        self._tracer = tracing.tracer_of(service)
        self._lease = Lease(database, "outbox-relay")
        self._lease_deadline = 0.0
        self._wake = committed or asyncio.Event()
        self._listening = asyncio.Event()
        self._idle_seconds = POLL_SECONDS
        self._next_metrics_at = 0.0

    async def run(self) -> None:
        """Publish messages until cancelled. Errors propagate, and the job is then restarted."""
        listener = asyncio.create_task(self._listen())
        try:
            while True:
                self._wake.clear()
                published = await self._drain_under_lease()
                if published >= BATCH:
                    continue
                if published > 1:
                    delay = (published - 1) * BATCH_DELAY_SECONDS
                    await asyncio.sleep(min(delay, MAX_BATCH_DELAY_SECONDS))
                # A partial batch emptied the outbox, so read again only after another commit.
                if not (published and self._wake.is_set()):
                    await self._wait_for_insert()
        finally:
            self._lease_deadline = 0.0
            await cancel_and_wait(listener)
            with suppress(PyMongoError):
                await self._lease.release()

    async def _wait_for_insert(self) -> None:
        """Wait for a new outbox row or the next poll. A relay without the lease only polls."""
        if not self._lease_deadline:
            await asyncio.sleep(POLL_SECONDS)
            return
        if self._lease.is_contested and mongo.uses_mongos(self._rows.database):
            await _within(SHARDED_POLL_SECONDS, self._wake.wait)
        elif self._lease.is_contested:
            # A change stream makes MongoDB scan every write, so open one only if other instances of
            # the service may be writing to the outbox.
            self._listening.set()
            await _within(POLL_SECONDS, self._wake.wait)
            self._listening.clear()
        elif await _within(self._idle_seconds, self._wake.wait):
            self._idle_seconds = POLL_SECONDS
        else:
            self._idle_seconds = min(2 * self._idle_seconds, MAX_POLL_SECONDS)

    async def _drain_under_lease(self) -> int:
        """Publish one batch if this relay holds the lease, and abort before the lease expires."""
        if not await self._holds_lease():
            # Standby instances also report the outbox backlog, in case the publishing one hangs.
            await self._update_metrics()
            return 0
        # The lease is not renewed in the background, so that a stuck relay loses it.
        async with asyncio.timeout_at(self._lease_deadline):
            return await self.drain()

    async def _holds_lease(self) -> bool:
        """Acquire or renew the lease if necessary, and return whether this relay holds it."""
        now = asyncio.get_running_loop().time()
        usable_seconds = USABLE_LEASE_FRACTION * self._lease.seconds
        if self._lease_deadline - now < usable_seconds / 2:
            self._lease_deadline = now + usable_seconds if await self._lease.claim() else 0.0
        return self._lease_deadline > now

    async def drain(self) -> int:
        """Publish one batch of pending outbox messages and return how many were published.

        Confirmed messages are marked as published even if the rest of the batch fails.
        """
        pending = await self._pending()
        has_backlog = True
        try:
            if deleted_ids := [row["deletes"] for row in pending if "deletes" in row]:
                await _erase_bodies(self._rows, deleted_ids)
            await self._publish_all(pending)
            has_backlog = len(pending) >= BATCH
        finally:
            if has_backlog:
                await self._update_metrics()
            else:
                self._report_backlog(depth=0, age=0.0)
        return len(pending)

    async def _publish_all(self, pending: Iterable[Document]) -> None:
        window = asyncio.Semaphore(IN_FLIGHT)
        confirmed = _ConfirmationMarker(self._mark)
        by_key = [list(rows) for _, rows in itertools.groupby(pending, key=lambda row: row["key"])]
        # Start with the oldest keys, so that a message rarely overtakes an earlier one.
        by_key.sort(key=lambda rows: rows[0]["_id"])
        chains = [self._publish_in_order(rows, window, confirmed) for rows in by_key]
        try:
            outcomes = await asyncio.gather(*chains, return_exceptions=True)
        finally:
            await confirmed.flush()
        for outcome in outcomes:
            if isinstance(outcome, BaseException):
                raise outcome

    async def _pending(self) -> list[Document]:
        """Return a batch of unpublished outbox messages, sorted by aggregate ID and version.

        A message is never returned without the earlier unpublished messages of its aggregate.
        """
        oldest = self._rows.find({"pending": True}, batch_size=BATCH).sort("_id").limit(BATCH)
        rows = await oldest.to_list()
        if len(rows) < BATCH:
            return sorted(rows, key=operator.itemgetter("key", "version", "position"))
        keys = list({row["key"]: None for row in rows})
        by_key = self._rows.find({"pending": True, "key": {"$in": keys}}, batch_size=2 * BATCH)
        ordered = by_key.sort([("key", 1), ("version", 1), ("position", 1)]).limit(2 * BATCH)
        return await ordered.to_list()

    async def _publish_in_order(
        self, rows: Iterable[Document], window: asyncio.Semaphore, confirmed: "_ConfirmationMarker"
    ) -> None:
        for row in rows:
            async with window:
                with self._trace_context(row):
                    await self._publish(
                        row["routingKey"], row["body"], message_id=row["messageId"], key=row["key"]
                    )
            confirmed.append(row["_id"])
            _published_counter(self._service, row["routingKey"]).inc()

    def _trace_context(self, row: Document) -> AbstractContextManager[Any]:
        """Restore the trace context of the request that stored an outbox row."""
        return (
            tracing.NULL_SPAN
            if self._tracer is None
            else self._tracer.attached(row.get("trace", {}))
        )

    async def _mark(self, ids: list[object]) -> None:
        body = {"$cond": [{"$isArray": "$subjects"}, "$body", "$$REMOVE"]}
        update = [{"$set": {"publishedAt": "$$NOW", "pending": "$$REMOVE", "body": body}}]
        await self._rows.update_many({"_id": {"$in": ids}}, update)

    async def _update_metrics(self) -> None:
        now = asyncio.get_running_loop().time()
        if now < self._next_metrics_at:
            return
        self._next_metrics_at = now + METRICS_INTERVAL_SECONDS
        backlog = await _backlog(self._rows)
        self._report_backlog(depth=backlog.pending, age=backlog.oldest_seconds)

    def _report_backlog(self, *, depth: int, age: float) -> None:
        metrics.OUTBOX_DEPTH.labels(self._service).set(depth)
        metrics.OUTBOX_AGE.labels(self._service).set(age)

    async def _listen(self) -> None:
        """Wake the relay when a change stream reports a new outbox row.

        The stream is read only while the relay is idle. An unread stream is closed, because it
        would build up a backlog. `try_next` gives each read its own timeout. Iterating would apply
        one timeout to the whole wait, and so close the stream of an idle service.
        """
        while True:
            await self._listening.wait()
            try:
                async with await self._rows.watch(INSERTS, max_await_time_ms=1_000) as changes:
                    self._wake.set()  # Rows may have been inserted before the stream opened.
                    while changes.alive and await _within(POLL_SECONDS, self._listening.wait):
                        if await changes.try_next() is not None:
                            self._wake.set()
            except PyMongoError as error:
                log.info("outbox change stream failed, falling back to polling", error=str(error))
                await asyncio.sleep(POLL_SECONDS)


@functools.cache
def _published_counter(service: str, routing_key: str) -> Counter:
    """Return the counter of published messages for a routing key."""
    return metrics.PUBLISHED.labels(service, routing_key)


class _ConfirmationMarker:
    """Marks confirmed outbox rows as published, in batches, while publishing continues."""

    def __init__(self, mark: Callable[[list[object]], Coroutine[Any, Any, None]]) -> None:
        self._mark = mark
        self._ids: list[object] = []
        self._marking: list[asyncio.Task[None]] = []

    def append(self, row_id: object) -> None:
        self._ids.append(row_id)
        if len(self._ids) >= IN_FLIGHT:
            self._start_marking()

    async def flush(self) -> None:
        if self._ids:
            self._start_marking()
        await asyncio.gather(*self._marking)

    def _start_marking(self) -> None:
        ids = self._ids
        self._ids = []
        self._marking.append(asyncio.create_task(self._mark(ids)))


async def _within(seconds: float, wait: Callable[[], Awaitable[object]]) -> bool:
    """Await `wait()` and return whether it finished before the timeout."""
    try:
        async with asyncio.timeout(seconds):
            await wait()
    except TimeoutError:
        return False
    return True
