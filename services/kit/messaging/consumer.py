"""Consumes a queue without loss, one message at a time, in its order.

While the store is away the consumer holds the message and tries again; a message that fails for any
other reason goes back to the broker, which counts deliveries and ends in the dead letters.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AbstractContextManager, suppress
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, cast

import msgspec
from aio_pika.abc import AbstractChannel, AbstractConnection, AbstractIncomingMessage
from aiormq.channel import Channel

from services.contracts.errors import UnavailableError
from services.contracts.messages import Envelope, Message, decode
from services.kit import tracing
from services.kit.messaging import dlq, publisher
from services.kit.messaging.broker import CONNECT_SECONDS, Broker
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import parse_instant, utc_now
from services.kit.runtime.outages import is_outage
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # they stand on MongoDB's driver, which a context without a database leaves out
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_shares import PartitionShares

PROBE_SECONDS = 5.0
MAX_ATTEMPT_SECONDS = 60.0
INITIAL_BACKOFF = 0.1
MAX_BACKOFF = 5.0
MAX_PROCESSING_SECONDS = 600.0

log = logs.get(__name__)


class DuplicateMessageError(Exception):
    """The message has had its effect already."""


class Delivery(msgspec.Struct, frozen=True):
    """Id, key, version and time of a delivered message, for handlers."""

    id: str
    key: str
    version: int
    occurred_at: str


Handler = Callable[[Any, Delivery], Awaitable[None]]


def delivery_of(envelope: Envelope, message: AbstractIncomingMessage) -> Delivery:
    """Return what handlers are told of a message; other publishers give its id to the broker."""
    message_id = envelope.id or message.message_id or ""
    return Delivery(message_id, envelope.key, envelope.version, envelope.occurred_at)


class Consumer:
    """Reads one physical queue and calls the handlers of its events, one message at a time.

    Args:
        broker: where the queue is.
        queue: the broker's name of it.
        handlers: per event type a coroutine function (payload, message).
        service: label of the metrics.
        inbox: remembers which messages have had their effect; without it, handlers must be
            idempotent by themselves.
        transaction: with it, the message is claimed and the handler run in one transaction, so the
            effect happens once; without it, the message is noted after the handler, which may call
            the network and is called again only if the process died in between.
        grouped: per event type the group commit that is the transaction in place of that.
        shares: tells which partitions are left to other replicas; ``None`` of a queue without any.
    """

    # The broker counts a delivery for all that a dead process held: others must not pay for one.
    prefetch = 1

    def __init__(
        self,
        broker: Broker,
        queue: str,
        handlers: Mapping[type[Message], Handler],
        *,
        service: str,
        inbox: "Inbox | None" = None,
        transaction: Transaction | None = None,
        grouped: Mapping[type[Message], Transaction] = MappingProxyType({}),
        shares: "PartitionShares | None" = None,
    ) -> None:
        self._shares = shares
        self._grouped = grouped
        self._broker = broker
        self._queue = queue
        self._handlers = handlers
        self._inbox = inbox
        self._transaction = transaction
        self._service = service
        self._labels = (service, queue)
        # Alerts use increase(), which misses everything counted before a series' first sample.
        self._delivery_time = metrics.DELIVERY.labels(service)
        self._tracer = tracing.tracer_of(service)
        self.name = f"consumer {queue}"

    async def run(self) -> None:
        """Consume until cancelled; a lost connection ends the run and is left to the supervisor.

        A partition that is left to another replica is asked for again at once: it may come back.
        """
        while True:
            connection = await self._broker.connect()
            try:
                await self._consume(connection)
            finally:
                await publisher.close(connection)
                if self._shares is not None:
                    self._shares.leave(self._queue)

    async def _consume(self, connection: AbstractConnection) -> None:
        inbound: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
        async with asyncio.timeout(CONNECT_SECONDS):
            channel = await connection.channel()
            await channel.set_qos(prefetch_count=self.prefetch)
            queue = await channel.get_queue(self._queue, ensure=True)
            tag = await queue.consume(inbound.put)
        watch = asyncio.create_task(self._watch(connection, channel, tag))
        work = asyncio.create_task(self._work(inbound))
        try:
            await asyncio.wait({watch, work}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            outcomes = await cancel_and_wait(watch, work)
        for outcome in outcomes:
            if isinstance(outcome, Exception):
                raise outcome

    async def _work(self, inbound: asyncio.Queue[AbstractIncomingMessage]) -> None:
        """Handle messages until the partition is left to another replica.

        The message in hand goes back as the connection closes, and is the other's first. A consumer
        that is only cancelled keeps it, while the other has the next one already.
        """
        while True:
            message = await inbound.get()
            if self._shares is not None and not self._shares.keeps(self._queue):
                log.info("a partition is left to another replica", queue=self._queue)
                return
            await self.handle(message)

    async def _watch(
        self, connection: AbstractConnection, channel: AbstractChannel, tag: str
    ) -> None:
        """Raise once nothing can be delivered any more; record what waits meanwhile."""
        while True:
            if connection.is_closed or channel.is_closed:
                raise ConnectionError(f"the connection to {self._queue} is closed")
            if tag not in cast("Channel", await channel.get_underlay_channel()).consumers:
                raise ConnectionError(f"the broker cancelled the consumer of {self._queue}")
            async with asyncio.timeout(CONNECT_SECONDS):
                state = await channel.declare_queue(self._queue, passive=True)
            depth = state.declaration_result.message_count or 0
            metrics.QUEUE_MESSAGES_READY.labels(*self._labels).set(depth)
            owner, letters = await dlq.depth_of(connection, self._queue)
            metrics.DEAD_LETTERS.labels(self._service, owner).set(letters)
            with suppress(TimeoutError):
                async with asyncio.timeout(PROBE_SECONDS):
                    await channel.closed()

    async def handle(self, message: AbstractIncomingMessage) -> None:
        """Process one message and settle it: ack, requeue, or dead-letter."""
        try:
            envelope = decode(message.body)
            handler = self._handlers[type(envelope.payload)]
        except (msgspec.DecodeError, KeyError):
            log.exception("a message cannot be read, it goes to the dead letters")
            await self._settle(message.reject(requeue=False), "dead_lettered")
            return
        delivery = delivery_of(envelope, message)
        ids = {"message_id": delivery.id, "event": envelope.routing_key}
        with self._span(delivery, envelope.routing_key, message.headers), logs.bind(**ids):
            await self._process(message, envelope, delivery, handler)

    def _span(
        self, delivery: Delivery, routing_key: str, headers: Mapping[str, Any]
    ) -> AbstractContextManager[Any]:
        if self._tracer is None:
            return tracing.NULL_SPAN
        return self._tracer.consuming(self._queue, routing_key, delivery.id, headers)

    async def _process(
        self,
        message: AbstractIncomingMessage,
        envelope: Envelope,
        delivery: Delivery,
        handler: Handler,
    ) -> None:
        try:
            async with asyncio.timeout(MAX_PROCESSING_SECONDS):
                await self._retry_while_unavailable(envelope.payload, delivery, handler)
        except DuplicateMessageError:
            await self._settle(message.ack(), "duplicate")
        except Exception:
            log.exception("a message failed and goes back to the broker")
            await self._requeue(message)
        else:
            await self._settle(message.ack(), "done")
            self._record_delivery(delivery)

    async def _requeue(self, message: AbstractIncomingMessage) -> None:
        """Give a message back after a backoff that grows with its deliveries."""
        await asyncio.sleep(_backoff(_deliveries(message)))
        # Not a nack, which from RabbitMQ 4.3 on does not count towards the delivery limit.
        await self._settle(message.reject(requeue=True), "requeued")

    async def _retry_while_unavailable(
        self, payload: Message, delivery: Delivery, handler: Handler
    ) -> None:
        attempt = 0
        while True:
            try:
                async with asyncio.timeout(MAX_ATTEMPT_SECONDS):
                    await self._once(payload, delivery, handler)
            except Exception as error:
                if not (isinstance(error, UnavailableError) or is_outage(error)):
                    raise
                metrics.CONSUMED.labels(*self._labels, "retried").inc()
                log.warning("consumer paused", error=f"{type(error).__name__}: {error}"[:200])
                await asyncio.sleep(_backoff(attempt))
                attempt += 1
            else:
                return

    async def _once(self, payload: Message, delivery: Delivery, handler: Handler) -> None:
        inbox = self._inbox
        transaction = self._grouped.get(type(payload), self._transaction)
        if inbox is None or not delivery.id:
            await handler(payload, delivery)
            return
        if transaction is None:
            if await inbox.seen(delivery.id):
                raise DuplicateMessageError(delivery.id)
            await handler(payload, delivery)
            await inbox.once(delivery.id)
            return

        async def effect() -> None:
            await inbox.once(delivery.id)
            await handler(payload, delivery)

        await transaction(effect)

    async def _settle(self, settlement: Awaitable[None], outcome: str) -> None:
        await settlement
        metrics.CONSUMED.labels(*self._labels, outcome).inc()
        if self._tracer is not None:
            self._tracer.record_outcome(outcome)

    def _record_delivery(self, delivery: Delivery) -> None:
        with suppress(ValueError):  # other publishers may have clocks that write another form
            age = utc_now() - parse_instant(delivery.occurred_at)
            self._delivery_time.observe(max(age.total_seconds(), 0.0))


def _deliveries(message: AbstractIncomingMessage) -> int:
    count = message.headers.get("x-delivery-count", 0)
    return count if isinstance(count, int) else 0


def _backoff(attempt: int) -> float:
    return min(INITIAL_BACKOFF * 2.0 ** min(attempt, 16), MAX_BACKOFF)
