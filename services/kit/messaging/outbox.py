"""Transactional outbox: messages are stored with the change they announce and published afterwards.

One relay per service publishes pending rows while it holds a lease, and stops before the lease can
end, so that two relays never publish at once. Order is kept per key: rows of a key go out by
version, whatever the writers' clocks said. Commits of its own process wake the relay at once, those
of other replicas by a change stream; polling is what it relies on. A published row keeps its
metadata until it expires, and loses its body.
"""

import asyncio
import functools
import itertools
import operator
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from contextlib import AbstractContextManager, suppress
from datetime import timedelta
from typing import Any, Protocol

from prometheus_client import Counter
from pymongo import ASCENDING, IndexModel
from pymongo.errors import PyMongoError

from services.contracts.messages import Message, encode
from services.kit import tracing
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage import mongo
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "outbox"
BATCH = 500
IN_FLIGHT = 100
POLL_SECONDS = 2.0
# A delay per published message makes fewer, fuller batches under load; a single one never waits.
BATCH_DELAY_SECONDS = 0.01
MAX_BATCH_DELAY_SECONDS = 0.1
SAFE_SHARE = 0.8
MEASURE_SECONDS = 1.0
RETENTION = timedelta(days=7)

INSERTS: list[Document] = [{"$match": {"operationType": "insert"}}, {"$project": {"_id": 1}}]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(
            [("pending", ASCENDING), ("_id", ASCENDING)],
            partialFilterExpression={"pending": True},
            name="pending",
        ),
        IndexModel(
            [("key", ASCENDING), ("version", ASCENDING), ("position", ASCENDING)],
            partialFilterExpression={"pending": True},
            name="pending_by_key",
        ),
        IndexModel("publishedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="expiry"),
    ]
}

log = logs.get(__name__)


class Publisher(Protocol):
    """Hands one message to the broker."""

    async def __call__(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        """Return once the broker has confirmed the message, raise otherwise; never hang."""
        ...


class Outbox:
    """Stores messages in the transaction of the use case that appends them.

    Args:
        database: the service's own.
        clock: tells when something happened.
        changed: told of each change that this process has committed: its key, and the event that
            it is about.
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
        # Set whenever this process has committed messages: its relay need not hear of it first.
        self.committed = asyncio.Event()

    async def append(self, *messages: Message, key: str, version: int) -> None:
        """Store the messages of one aggregate's change; published once the transaction commits.

        Args:
            messages: in the order in which they are to arrive.
            key: the aggregate's id; order is kept per key.
            version: the aggregate's version after the change.
        """
        now = self._clock()
        place = {"key": key, "version": version, "createdAt": now, "pending": True}
        if self._tracer is not None and (trace := self._tracer.carrier()):
            place["trace"] = trace
        rows = [
            {**place, "position": position, **_row(message, instant_text(now), key, version)}
            for position, message in enumerate(messages)
        ]
        await mongo.insert(self._rows, rows)
        mongo.after_commit(self.committed.set)
        if self._changed is not None:
            about = {key, *(getattr(message, "event_id", key) for message in messages)}
            mongo.after_commit(functools.partial(self._changed, about))


def _row(message: Message, occurred_at: str, key: str, version: int) -> Document:
    message_id = uuid.uuid4().hex
    body = encode(message, occurred_at=occurred_at, id=message_id, key=key, version=version)
    return {"messageId": message_id, "routingKey": message.routing_key, "body": body}


class Relay:
    """Publishes a service's outbox while it holds the lease.

    Args:
        database: the service's own.
        publish: hands a message to the broker and returns once it is confirmed.
        service: label of the metrics.
        committed: set when this process has committed something to publish.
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
        self._good_until = 0.0
        self._wake = committed or asyncio.Event()
        self._listening = asyncio.Event()
        self._measure_next = 0.0

    async def run(self) -> None:
        """Relay until cancelled; failures end the run and are left to the supervisor."""
        listener = asyncio.create_task(self._listen())
        try:
            while True:
                self._wake.clear()
                published = await self._drain_under_lease()
                if not published:
                    await self._wait_for_insert()
                elif published < BATCH:
                    await asyncio.sleep(
                        min(published * BATCH_DELAY_SECONDS, MAX_BATCH_DELAY_SECONDS)
                    )
        finally:
            self._good_until = 0.0
            await cancel_and_wait(listener)
            with suppress(PyMongoError):
                await self._lease.release()

    async def _wait_for_insert(self) -> None:
        """Wait for an insert or the next poll; a relay without the lease only polls."""
        if not self._good_until:
            await asyncio.sleep(POLL_SECONDS)
            return
        # Each open stream has the database look at every write of every service once more.
        if self._lease.is_contested:
            self._listening.set()
        await _within(POLL_SECONDS, self._wake.wait)
        self._listening.clear()

    async def _drain_under_lease(self) -> int:
        """Publish one batch if the lease is ours, cut off before another process can have it."""
        if not await self._holds_lease():
            # Whoever holds it may hang: every replica tells how old the oldest message is.
            await self._measure()
            return 0
        # Not renewed in the background: a process that hangs would renew and publish out of turn.
        async with asyncio.timeout_at(self._good_until):
            return await self.drain()

    async def _holds_lease(self) -> bool:
        """Tell whether the lease is ours for long enough, renewed if it was not."""
        now = asyncio.get_running_loop().time()
        safe = SAFE_SHARE * self._lease.seconds
        if self._good_until - now < safe / 2:
            self._good_until = now + safe if await self._lease.claim() else 0.0
        return self._good_until > now

    async def drain(self) -> int:
        """Publish one batch and return how many messages went out.

        What was confirmed is marked even if the rest failed or was cut off.
        """
        pending = await self._pending()
        try:
            await self._publish_all(pending)
        finally:
            # Last, as people wait for what is published.
            await self._measure()
        return len(pending)

    async def _publish_all(self, pending: Iterable[Document]) -> None:
        window = asyncio.Semaphore(IN_FLIGHT)
        confirmed = _ConfirmationMarker(self._mark)
        chains = [
            self._publish_in_order(list(rows), window, confirmed)
            for _, rows in itertools.groupby(pending, key=lambda row: row["key"])
        ]
        try:
            outcomes = await asyncio.gather(*chains, return_exceptions=True)
        finally:
            await confirmed.all_marked()
        for outcome in outcomes:
            if isinstance(outcome, BaseException):
                raise outcome

    async def _pending(self) -> list[Document]:
        """Return rows by key, version and position, none without those that go before it."""
        oldest = self._rows.find({"pending": True}, batch_size=BATCH).sort("_id").limit(BATCH)
        found = await oldest.to_list()
        if len(found) < BATCH:
            return sorted(found, key=operator.itemgetter("key", "version", "position"))
        keys = list({row["key"]: None for row in found})
        by_key = self._rows.find({"pending": True, "key": {"$in": keys}}, batch_size=2 * BATCH)
        ordered = by_key.sort([("key", 1), ("version", 1), ("position", 1)]).limit(2 * BATCH)
        return await ordered.to_list()

    async def _publish_in_order(
        self, rows: Iterable[Document], window: asyncio.Semaphore, confirmed: "_ConfirmationMarker"
    ) -> None:
        for row in rows:
            async with window:
                with self._attached(row):
                    await self._publish(
                        row["routingKey"], row["body"], message_id=row["messageId"], key=row["key"]
                    )
            confirmed.append(row["_id"])
            _published(self._service, row["routingKey"]).inc()

    def _attached(self, row: Document) -> AbstractContextManager[Any]:
        """Be in the trace in which a row was stored."""
        return (
            tracing.NULL_SPAN
            if self._tracer is None
            else self._tracer.attached(row.get("trace", {}))
        )

    async def _mark(self, ids: list[object]) -> None:
        done: Document = {
            "$currentDate": {"publishedAt": True},
            "$unset": {"pending": "", "body": ""},
        }
        await self._rows.update_many({"_id": {"$in": ids}}, done)

    async def _measure(self) -> None:
        now = asyncio.get_running_loop().time()
        if now < self._measure_next:
            return
        self._measure_next = now + MEASURE_SECONDS
        oldest = await self._rows.find_one({"pending": True}, {"createdAt": 1}, sort=[("_id", 1)])
        depth = await self._rows.count_documents({"pending": True}, limit=100_000) if oldest else 0
        age = (utc_now() - oldest["createdAt"]).total_seconds() if oldest else 0.0
        metrics.OUTBOX_DEPTH.labels(self._service).set(depth)
        metrics.OUTBOX_AGE.labels(self._service).set(max(age, 0.0))

    async def _listen(self) -> None:
        """Wake the relay on inserts; without a change stream polling still serves.

        The stream is read only while there is nothing to publish: a busy relay looks anyway. One
        that is not read for a while is closed, or it would later tell of all that came meanwhile.
        Each step of the stream has the driver's time limit to itself: iterating over it would put
        one limit on the whole wait for the next insert, and end the stream of an idle service.
        """
        while True:
            await self._listening.wait()
            try:
                async with await self._rows.watch(INSERTS, max_await_time_ms=1_000) as changes:
                    self._wake.set()  # for what was inserted before it was open
                    while changes.alive and await _within(POLL_SECONDS, self._listening.wait):
                        if await changes.try_next() is not None:
                            self._wake.set()
            except PyMongoError as error:
                log.info("change stream ended, polling goes on", error=str(error))
                await asyncio.sleep(POLL_SECONDS)


@functools.cache
def _published(service: str, routing_key: str) -> Counter:
    """Return the count of one kind of event; the contract has few."""
    return metrics.PUBLISHED.labels(service, routing_key)


class _ConfirmationMarker:
    """Marks confirmed rows as published, many at a time, while others are still being sent."""

    def __init__(self, mark: Callable[[list[object]], Coroutine[Any, Any, None]]) -> None:
        self._mark = mark
        self._ids: list[object] = []
        self._marking: list[asyncio.Task[None]] = []

    def append(self, row_id: object) -> None:
        self._ids.append(row_id)
        if len(self._ids) >= IN_FLIGHT:
            self._begin()

    async def all_marked(self) -> None:
        if self._ids:
            self._begin()
        await asyncio.gather(*self._marking)

    def _begin(self) -> None:
        ids = self._ids
        self._ids = []
        self._marking.append(asyncio.create_task(self._mark(ids)))


async def _within(seconds: float, wait: Callable[[], Awaitable[object]]) -> bool:
    """Wait for something, and tell whether it came in time."""
    try:
        async with asyncio.timeout(seconds):
            await wait()
    except TimeoutError:
        return False
    return True
