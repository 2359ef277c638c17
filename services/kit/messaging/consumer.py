"""Consumes a queue in batches, in order per key, with at-least-once delivery (ADR 59).

A batch consists of the messages that are already waiting, and runs in one transaction. A failed
batch is retried one message at a time. A message that fails repeatedly is dead-lettered, and until
then delays only the later messages with its key. A dependency outage pauses the whole queue.
A message without a handler is deferred until a newer release can handle it (ADR 61).
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from itertools import groupby
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, TypeVar, cast

import msgspec
from aio_pika.abc import AbstractChannel, AbstractConnection, AbstractIncomingMessage
from aiormq.channel import Channel

from services.contracts.errors import UnavailableError
from services.contracts.messages import Envelope, Message, decode
from services.kit import tracing
from services.kit.messaging import dlq, publisher
from services.kit.messaging.backlog import Backlog, Decoded, DeferredMessage, Delivery, Received
from services.kit.messaging.broker import CONNECT_SECONDS, Broker
from services.kit.messaging.errors import DuplicateMessageError
from services.kit.runtime import logs, metrics, sandboxing
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import parse_instant, utc_now
from services.kit.runtime.outages import is_outage
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # Services without a database do not import PyMongo.
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_balancer import PartitionBalancer

__all__ = ["Batch", "BatchHandler", "Consumer", "Delivery", "Handler"]

MAX_BATCH_SIZE = 100
# After this time, a batch calls no more handlers and commits, so that other writers get its locks.
MAX_BATCH_SECONDS = 0.05
MAX_ATTEMPTS = 10
PROBE_SECONDS = 5.0
MAX_ATTEMPT_SECONDS = 60.0
INITIAL_BACKOFF = 0.1
MAX_BACKOFF = 5.0
MAX_PROCESSING_SECONDS = 600.0
DEFERRED_POLL_SECONDS = 60.0

log = logs.get(__name__)

M = TypeVar("M", bound=Message)
D = TypeVar("D", bound=Decoded)
Batch = Sequence[tuple[M, Delivery]]
Handler = Callable[[Any, Delivery], Awaitable[None]]
BatchHandler = Callable[[Batch[Any]], Awaitable[None]]


class Consumer:
    """Consumes one RabbitMQ queue and dispatches each message to its handler.

    Args:
        broker: The RabbitMQ client.
        queue: Name of the queue or partition.
        handlers: An async function of (payload, delivery) for each message type.
        service: Service name for metric labels.
        inbox: Deduplicates messages. Without an inbox, handlers must be idempotent.
        transaction: Runs the inbox write and the handlers atomically. If omitted, a batch has one
            message and the inbox is written after the handler, which may then call other systems
            but can run again after a crash.
        batch_handlers: Functions that replace `handlers` and receive consecutive messages together.
        idempotent: Message types that need neither an inbox entry nor a transaction.
        balancer: Decides when to hand this partition to another replica, if partitioned.

    Attributes:
        settled: How many messages this consumer has acknowledged or dead-lettered.
        dead_lettered: How many messages this consumer has dead-lettered.
    """

    def __init__(  # noqa: PLR0913 - each dependency is a named argument
        self,
        broker: Broker,
        queue: str,
        handlers: Mapping[type[Message], Handler],
        *,
        service: str,
        inbox: "Inbox | None" = None,
        transaction: Transaction | None = None,
        batch_handlers: Mapping[type[Message], BatchHandler] = MappingProxyType({}),
        idempotent: Collection[type[Message]] = (),
        balancer: "PartitionBalancer | None" = None,
    ) -> None:
        self._balancer = balancer
        self._broker = broker
        self._queue = queue
        self._logical_queue = dlq.queue_of(queue)
        self._routing_keys = {message_type.routing_key for message_type in handlers}
        self._handlers = dict(handlers)
        if inbox is not None:
            self._handlers[DeferredMessage] = partial(self._defer, inbox)
        self._batch_handlers = batch_handlers
        # An inbox entry would make the newer release skip a deferred message as a duplicate.
        self._idempotent = {*idempotent, DeferredMessage}
        self._inbox = inbox
        self._transaction = transaction
        self._service = service
        self._labels = (service, queue)
        # Alerts use increase(), which misses everything counted before a series' first sample.
        self._delivery_time = metrics.DELIVERY.labels(service)
        self._tracer = tracing.tracer_of(service)
        self.name = f"consumer {queue}"
        self.settled = 0
        self.dead_lettered = 0
        self._backlog: Backlog | None = None

    @property
    def queue(self) -> str:
        """The name of the queue or partition."""
        return self._queue

    @property
    def is_busy(self) -> bool:
        """Whether a received message is being handled or waits for a retry."""
        return bool(self._backlog)

    async def run(self) -> None:
        """Consume the queue until cancelled or until the connection is lost.

        After handing a queue partition to another service instance, the consumer reconnects as a
        standby.
        """
        while True:
            connection = await self._broker.connect()
            try:
                await self._consume(connection)
            finally:
                self._backlog = None
                await publisher.close(connection)
                if self._balancer is not None:
                    self._balancer.release(self._queue)

    async def _consume(self, connection: AbstractConnection) -> None:
        backlog = Backlog()
        self._backlog = backlog
        async with asyncio.timeout(CONNECT_SECONDS):
            channel = await connection.channel()
            await channel.set_qos(prefetch_count=MAX_BATCH_SIZE)
            queue = await channel.get_queue(self._queue, ensure=True)
            tag = await queue.consume(partial(self.receive, backlog))
        watch = asyncio.create_task(self._watch(connection, channel, tag, backlog))
        work = asyncio.create_task(self._work(backlog))
        try:
            await asyncio.wait({watch, work}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            outcomes = await cancel_and_wait(watch, work)
        for outcome in outcomes:
            if isinstance(outcome, Exception):
                raise outcome

    async def _work(self, backlog: Backlog) -> None:
        """Handle messages until the queue partition must move to another service instance.

        The handover closes the connection, which requeues the backlog at the front. Only
        cancelling the consumer would let the other replica receive later messages first.
        """
        now = asyncio.get_running_loop().time
        # Check as soon as the broker makes this consumer active, before it handles newer messages.
        next_check = now()
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(DEFERRED_POLL_SECONDS):
                    await backlog.wait()
            if now() >= next_check:
                await self.process_deferred()
                if backlog:
                    next_check = now() + DEFERRED_POLL_SECONDS
            if not backlog.next_batch():
                continue
            if self._balancer is not None and not self._balancer.should_consume(self._queue):
                log.info("handing partition to another replica", queue=self._queue)
                return
            await self.process_next(backlog)

    async def _watch(
        self, connection: AbstractConnection, channel: AbstractChannel, tag: str, backlog: Backlog
    ) -> None:
        """Update the queue depth metrics, and raise when the connection or consumer is lost."""
        while True:
            if connection.is_closed or channel.is_closed:
                raise ConnectionError(f"the connection to {self._queue} is closed")
            if tag not in cast("Channel", await channel.get_underlay_channel()).consumers:
                raise ConnectionError(f"the broker cancelled the consumer of {self._queue}")
            async with asyncio.timeout(CONNECT_SECONDS):
                state = await channel.declare_queue(self._queue, passive=True)
            # The broker does not count the messages that wait in this process.
            depth = (state.declaration_result.message_count or 0) + len(backlog)
            metrics.QUEUE_MESSAGES_READY.labels(*self._labels).set(depth)
            logical_queue, dead_letters = await dlq.count_for_partition(connection, self._queue)
            metrics.DEAD_LETTERS.labels(self._service, logical_queue).set(dead_letters)
            with suppress(TimeoutError):
                async with asyncio.timeout(PROBE_SECONDS):
                    await channel.closed()

    def _count(self, outcome: str) -> None:
        # Even without an increment, `labels` would export a series for a sandbox's queue.
        if not sandboxing.is_active():
            metrics.CONSUMED.labels(*self._labels, outcome).inc()

    async def receive(self, backlog: Backlog, message: AbstractIncomingMessage) -> None:
        """Add a message to the backlog, or dead-letter it if it is malformed."""
        try:
            envelope = decode(message.body)
        except msgspec.DecodeError as error:
            log.exception("undecodable message, dead-lettering", error=str(error))
            await self._dead_letter(message)
            self._count("dead_lettered")
            return
        delivery = _delivery(envelope, message.message_id or "")
        if type(envelope.payload) in self._handlers:
            backlog.add(Received(envelope.payload, delivery, message))
            return
        log.warning(
            "no handler for message, waiting for a newer release", type=envelope.routing_key
        )
        # Without a database, the message stays unacknowledged until the next consumer takes over.
        if self._inbox is not None:
            deferred = DeferredMessage(id=delivery.id, type=envelope.routing_key, body=message.body)
            backlog.add(Received(deferred, delivery, message))

    async def _defer(self, inbox: "Inbox", message: DeferredMessage, _: Delivery) -> None:
        await inbox.deferred.add(self._logical_queue, message)

    async def process_deferred(self) -> None:
        """Handle the messages that an older release deferred. Failures are retried later."""
        if self._inbox is None:
            return
        deferred = self._inbox.deferred
        queue = self._logical_queue
        try:
            counts = await deferred.count_by_type(queue)
            metrics.DEFERRED_MESSAGES.labels(self._service, queue).set(sum(counts.values()))
            known = counts.keys() & self._routing_keys
            while known and (message := await deferred.claim(queue, known)):
                if await self._attempt_deferred(message):
                    await deferred.remove(queue, message)
        except Exception as error:  # noqa: BLE001 - reconnecting to the broker would not help
            log.warning("cannot read deferred messages, will retry", error=repr(error)[:200])

    async def _attempt_deferred(self, message: DeferredMessage) -> bool:
        """Return whether the message has been handled, now or earlier."""
        try:
            envelope = decode(message.body)
            with suppress(DuplicateMessageError):
                await self._attempt([Decoded(envelope.payload, _delivery(envelope, message.id))])
        except Exception:
            log.exception("deferred message failed, will retry", message_id=message.id)
            return False
        return True

    async def process_next(self, backlog: Backlog) -> None:
        """Process the next batch. Messages that must be retried stay in the backlog."""
        batch = backlog.next_batch()[: None if self._transaction else 1]
        with self._spans(batch), self._context(batch[0]):
            try:
                handled = await (
                    self._attempt(batch) if batch[1:] else self._attempt_alone(batch[0])
                )
            except DuplicateMessageError as error:
                duplicates = [
                    received for received in batch if received.delivery.id in error.message_ids
                ]
                await self._acknowledge(backlog, duplicates, "duplicate")
            except Exception as error:  # noqa: BLE001 - logged, and the messages are retried
                await self._handle_failure(backlog, batch, error)
            else:
                await self._acknowledge(backlog, handled, "done")
                for received in handled:
                    self._record_delivery(received.delivery)

    async def _acknowledge(self, backlog: Backlog, batch: Sequence[Received], outcome: str) -> None:
        for received in batch:
            await received.message.ack()
            self.settled += 1
            backlog.remove(received)
            self._record_outcome(received, outcome)

    async def _dead_letter(self, message: AbstractIncomingMessage) -> None:
        await message.reject(requeue=False)
        self.settled += 1
        self.dead_lettered += 1

    async def _handle_failure(
        self, backlog: Backlog, batch: Sequence[Received], error: Exception
    ) -> None:
        """Isolate the messages of a failed batch. Delay or dead-letter a message that failed alone.

        Requeueing the message in the broker would put it behind prefetched messages with its key.
        """
        for received in batch:
            received.is_isolated = True
        if len(batch) > 1:
            log.warning("batch failed, retrying messages individually", error=repr(error)[:200])
            return
        (received,) = batch
        received.failures += 1
        if received.failures < MAX_ATTEMPTS:
            log.error("message handler failed, will retry", exc_info=error)
            backlog.delay(received, _backoff(received.failures))
            self._record_outcome(received, "failed")
        else:
            log.error("message handler failed, dead-lettering", exc_info=error)
            await self._dead_letter(received.message)
            backlog.remove(received)
            self._record_outcome(received, "dead_lettered")

    async def _attempt_alone(self, received: Received) -> Sequence[Received]:
        """Process one message, and retry it for as long as a dependency is unavailable."""
        attempt = 0
        async with asyncio.timeout(MAX_PROCESSING_SECONDS):
            while True:
                try:
                    return await self._attempt([received])
                except Exception as error:
                    if not (isinstance(error, UnavailableError) or is_outage(error)):
                        raise
                    self._count("retried")
                    log.warning("consumer paused", error=f"{type(error).__name__}: {error}"[:200])
                await asyncio.sleep(_backoff(attempt))
                attempt += 1

    async def _attempt(self, batch: Sequence[D]) -> Sequence[D]:
        """Handle and record the leading messages of a batch, and return them.

        Raises:
            DuplicateMessageError: Some messages were processed before. The batch was rolled back.
        """
        async with asyncio.timeout(MAX_ATTEMPT_SECONDS):
            if self._inbox is None or all(map(self._is_idempotent, batch)):
                return await self._dispatch(batch, MAX_BATCH_SECONDS)
            if self._transaction is not None:
                # A long transaction keeps losing write conflicts, so a retry calls one handler.
                seconds = iter([MAX_BATCH_SECONDS])
                return await self._transaction(
                    lambda: self._dispatch(batch, next(seconds, 0), self._inbox)
                )
            if duplicates := await self._inbox.seen(*self._inbox_ids(batch)):
                raise DuplicateMessageError(duplicates)
            handled = await self._dispatch(batch, MAX_BATCH_SECONDS)
            await self._inbox.claim(*self._inbox_ids(handled))
            return handled

    def _is_idempotent(self, received: Decoded) -> bool:
        return type(received.payload) in self._idempotent

    def _inbox_ids(self, batch: Sequence[Decoded]) -> list[str]:
        """Return the message IDs to deduplicate. External publishers may not send an ID."""
        return [
            received.delivery.id
            for received in batch
            if received.delivery.id and not self._is_idempotent(received)
        ]

    async def _dispatch(
        self, batch: Sequence[D], seconds: float, inbox: "Inbox | None" = None
    ) -> Sequence[D]:
        """Call at least one handler, and more until the time is up. Return the handled messages.

        If an inbox is given, each message is claimed before its handler runs.
        """
        now = asyncio.get_running_loop().time
        deadline = now() + seconds
        handled: list[D] = []
        # Consecutive messages with the same batch handler form a group. Other messages stay alone.
        for _, members in groupby(
            batch, lambda received: self._batch_handler(received) or received
        ):
            group = list(members)
            first = group[0]
            with self._context(first):
                if inbox is not None:
                    await inbox.claim(*self._inbox_ids(group))
                if handler := self._batch_handler(first):
                    await handler([(received.payload, received.delivery) for received in group])
                else:
                    await self._handlers[type(first.payload)](first.payload, first.delivery)
            handled += group
            if now() >= deadline:
                break
        return handled

    def _batch_handler(self, received: Decoded) -> BatchHandler | None:
        return self._batch_handlers.get(type(received.payload))

    @contextmanager
    def _spans(self, batch: Sequence[Received]) -> Iterator[None]:
        """Record a span for each message, in the trace of its publisher."""
        with ExitStack() as stack:
            if self._tracer is not None:
                for received in batch:
                    routing_key = received.payload.routing_key
                    span = self._tracer.consuming(
                        self._queue, routing_key, received.delivery.id, received.message.headers
                    )
                    received.span = stack.enter_context(span)
            yield

    @contextmanager
    def _context(self, received: Decoded) -> Iterator[None]:
        """Attribute the block's log entries and spans to a message."""
        tracer = self._tracer if received.span is not None else None
        span = tracing.NULL_SPAN if tracer is None else tracer.resume(received.span)
        with span, logs.bind(message_id=received.delivery.id, event=received.payload.routing_key):
            yield

    def _record_outcome(self, received: Received, outcome: str) -> None:
        self._count(outcome)
        if self._tracer is not None:
            self._tracer.record_outcome(received.span, outcome)

    def _record_delivery(self, delivery: Delivery) -> None:
        with suppress(ValueError):  # External publishers may use another timestamp format.
            age = utc_now() - parse_instant(delivery.occurred_at)
            self._delivery_time.observe(max(age.total_seconds(), 0.0))


def _delivery(envelope: Envelope, fallback_id: str) -> Delivery:
    return Delivery(
        envelope.id or fallback_id, envelope.key, envelope.version, envelope.occurred_at
    )


def _backoff(attempt: int) -> float:
    return min(INITIAL_BACKOFF * 2.0 ** min(attempt, 16), MAX_BACKOFF)
