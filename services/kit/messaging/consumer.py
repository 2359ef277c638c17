"""Consumes a queue in order, one message at a time, with at-least-once delivery.

During a dependency outage the consumer holds the message and retries. After any other failure it
requeues the message. RabbitMQ dead-letters a message that reaches the delivery limit.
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
from services.kit.messaging.errors import DuplicateMessageError
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import parse_instant, utc_now
from services.kit.runtime.outages import is_outage
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # Services without a database do not import PyMongo.
    from services.kit.messaging.inbox import Inbox
    from services.kit.messaging.partition_balancer import PartitionBalancer

PROBE_SECONDS = 5.0
MAX_ATTEMPT_SECONDS = 60.0
INITIAL_BACKOFF = 0.1
MAX_BACKOFF = 5.0
MAX_PROCESSING_SECONDS = 600.0

log = logs.get(__name__)


class Delivery(msgspec.Struct, frozen=True):
    """The envelope metadata that is passed to a message handler."""

    id: str
    key: str
    version: int
    occurred_at: str


Handler = Callable[[Any, Delivery], Awaitable[None]]


def delivery_of(envelope: Envelope, message: AbstractIncomingMessage) -> Delivery:
    """Extract a message's metadata. If the envelope has no ID, use the AMQP message ID."""
    message_id = envelope.id or message.message_id or ""
    return Delivery(message_id, envelope.key, envelope.version, envelope.occurred_at)


class Consumer:
    """Consumes one RabbitMQ queue and dispatches each message to its handler.

    Args:
        broker: The RabbitMQ client.
        queue: Name of the queue or partition.
        handlers: An async function of (payload, delivery) for each message type.
        service: Service name for metric labels.
        inbox: Deduplicates messages. Without an inbox, handlers must be idempotent.
        transaction: Runs the inbox write and the handler atomically. If omitted, the inbox is
            written after the handler, which may then call other systems but can run again after a
            crash.
        grouped: Group commits that replace `transaction` for some message types.
        balancer: Decides when to hand this partition to another replica, if partitioned.
    """

    # A crash uses up a delivery attempt of every prefetched message, so prefetch only one.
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
        balancer: "PartitionBalancer | None" = None,
    ) -> None:
        self._balancer = balancer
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
        """Consume the queue until cancelled or until the connection is lost.

        After handing a queue partition to another service instance, the consumer reconnects as a
        standby.
        """
        while True:
            connection = await self._broker.connect()
            try:
                await self._consume(connection)
            finally:
                await publisher.close(connection)
                if self._balancer is not None:
                    self._balancer.release(self._queue)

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
        """Handle messages until the queue partition must move to another service instance.

        The handover closes the connection, which requeues the current message at the front. Only
        cancelling the consumer would let the other replica receive the next message first.
        """
        while True:
            message = await inbound.get()
            if self._balancer is not None and not self._balancer.should_consume(self._queue):
                log.info("handing partition to another replica", queue=self._queue)
                return
            await self.handle(message)

    async def _watch(
        self, connection: AbstractConnection, channel: AbstractChannel, tag: str
    ) -> None:
        """Update the queue depth metrics, and raise when the connection or consumer is lost."""
        while True:
            if connection.is_closed or channel.is_closed:
                raise ConnectionError(f"the connection to {self._queue} is closed")
            if tag not in cast("Channel", await channel.get_underlay_channel()).consumers:
                raise ConnectionError(f"the broker cancelled the consumer of {self._queue}")
            async with asyncio.timeout(CONNECT_SECONDS):
                state = await channel.declare_queue(self._queue, passive=True)
            depth = state.declaration_result.message_count or 0
            metrics.QUEUE_MESSAGES_READY.labels(*self._labels).set(depth)
            logical_queue, dead_letters = await dlq.count_for_partition(connection, self._queue)
            metrics.DEAD_LETTERS.labels(self._service, logical_queue).set(dead_letters)
            with suppress(TimeoutError):
                async with asyncio.timeout(PROBE_SECONDS):
                    await channel.closed()

    async def handle(self, message: AbstractIncomingMessage) -> None:
        """Process one message and settle it: ack, requeue, or dead-letter."""
        try:
            envelope = decode(message.body)
            handler = self._handlers[type(envelope.payload)]
        except (msgspec.DecodeError, KeyError):
            log.exception("undecodable or unknown message, dead-lettering")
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
            log.exception("message handler failed, requeueing")
            await self._requeue(message)
        else:
            await self._settle(message.ack(), "done")
            self._record_delivery(delivery)

    async def _requeue(self, message: AbstractIncomingMessage) -> None:
        """Requeue a message after a backoff that grows with its delivery count."""
        await asyncio.sleep(_backoff(_delivery_count(message)))
        # Use reject, because since RabbitMQ 4.3 a nack does not count towards the delivery limit.
        await self._settle(message.reject(requeue=True), "requeued")

    async def _retry_while_unavailable(
        self, payload: Message, delivery: Delivery, handler: Handler
    ) -> None:
        attempt = 0
        while True:
            try:
                async with asyncio.timeout(MAX_ATTEMPT_SECONDS):
                    await self._handle_once(payload, delivery, handler)
            except Exception as error:
                if not (isinstance(error, UnavailableError) or is_outage(error)):
                    raise
                metrics.CONSUMED.labels(*self._labels, "retried").inc()
                log.warning("consumer paused", error=f"{type(error).__name__}: {error}"[:200])
                await asyncio.sleep(_backoff(attempt))
                attempt += 1
            else:
                return

    async def _handle_once(self, payload: Message, delivery: Delivery, handler: Handler) -> None:
        inbox = self._inbox
        transaction = self._grouped.get(type(payload), self._transaction)
        if inbox is None or not delivery.id:
            await handler(payload, delivery)
            return
        if transaction is None:
            if await inbox.seen(delivery.id):
                raise DuplicateMessageError(delivery.id)
            await handler(payload, delivery)
            await inbox.claim(delivery.id)
            return

        async def claim_and_handle() -> None:
            await inbox.claim(delivery.id)
            await handler(payload, delivery)

        await transaction(claim_and_handle)

    async def _settle(self, settlement: Awaitable[None], outcome: str) -> None:
        await settlement
        metrics.CONSUMED.labels(*self._labels, outcome).inc()
        if self._tracer is not None:
            self._tracer.record_outcome(outcome)

    def _record_delivery(self, delivery: Delivery) -> None:
        with suppress(ValueError):  # External publishers may use another timestamp format.
            age = utc_now() - parse_instant(delivery.occurred_at)
            self._delivery_time.observe(max(age.total_seconds(), 0.0))


def _delivery_count(message: AbstractIncomingMessage) -> int:
    count = message.headers.get("x-delivery-count", 0)
    return count if isinstance(count, int) else 0


def _backoff(attempt: int) -> float:
    return min(INITIAL_BACKOFF * 2.0 ** min(attempt, 16), MAX_BACKOFF)
