"""A consumer that processes all waiting messages in one transaction (ADR 42).

Intended for high-volume messages whose order does not matter. A failed batch is retried one message
at a time, so that only the failing message is requeued. If the process crashes, every prefetched
message uses up one delivery attempt.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from aio_pika.abc import AbstractIncomingMessage

from services.contracts.messages import Message, decode
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer, Delivery, Handler, delivery_of
from services.kit.runtime import logs
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage.ports import Transaction

if TYPE_CHECKING:  # Services without a database do not import PyMongo.
    from services.kit.messaging.inbox import Inbox

MAX_BATCH_SIZE = 100

log = logs.get(__name__)


class BatchConfig(NamedTuple):
    """The configuration of a `BatchConsumer`.

    Args:
        types: Message types that may be batched.
        handler: Processes a batch of (message, delivery) pairs.
        inbox: Deduplicates messages.
        transaction: Runs the inbox write and the handler atomically.
    """

    types: Collection[type[Message]]
    handler: Callable[[Sequence[tuple[Any, Delivery]]], Awaitable[None]]
    inbox: "Inbox"
    transaction: Transaction


class BatchConsumer(Consumer):
    """Consumes a queue in batches, without ever waiting for a batch to fill.

    Args:
        broker: The RabbitMQ client.
        queue: Queue name.
        handlers: Handlers for messages that are processed individually.
        config: The batch handler with its inbox and transaction.
        service: Service name for metric labels.
    """

    prefetch = MAX_BATCH_SIZE

    def __init__(
        self,
        broker: Broker,
        queue: str,
        handlers: Mapping[type[Message], Handler],
        config: BatchConfig,
        *,
        service: str,
    ) -> None:
        inbox = config.inbox
        transaction = config.transaction
        super().__init__(
            broker, queue, handlers, service=service, inbox=inbox, transaction=transaction
        )
        self._config = config
        self._backoffs: set[asyncio.Task[None]] = set()

    async def _work(self, inbound: asyncio.Queue[AbstractIncomingMessage]) -> None:
        try:
            while True:
                messages = [await inbound.get()]
                messages += [inbound.get_nowait() for _ in range(inbound.qsize())]
                if len(messages) == 1 or not await self._handle_batch(messages):
                    for message in messages:
                        await self.handle(message)
        finally:
            await cancel_and_wait(*self._backoffs)

    async def _requeue(self, message: AbstractIncomingMessage) -> None:
        """Requeue a message in the background, so that its backoff does not block the queue."""
        backoff = asyncio.create_task(super()._requeue(message))
        self._backoffs.add(backoff)
        backoff.add_done_callback(self._backoffs.discard)

    async def _handle_batch(self, messages: Sequence[AbstractIncomingMessage]) -> bool:
        """Process and acknowledge a batch. On failure, acknowledge nothing and return False."""
        try:
            batch = [self._decode(message) for message in messages]
            handled = await self._config.transaction(lambda: self._process_new(batch))
        except Exception as error:  # noqa: BLE001 - the messages are retried individually
            log.warning("batch failed, retrying messages individually", error=repr(error))
            return False
        for message, (payload, delivery) in zip(messages, batch, strict=True):
            with self._span(delivery, payload.routing_key, message.headers):
                if delivery.id in handled:
                    handled.remove(delivery.id)
                    await self._settle(message.ack(), "done")
                    self._record_delivery(delivery)
                else:
                    await self._settle(message.ack(), "duplicate")
        return True

    def _decode(self, message: AbstractIncomingMessage) -> tuple[Message, Delivery]:
        envelope = decode(message.body)
        delivery = delivery_of(envelope, message)
        if type(envelope.payload) not in self._config.types or not delivery.id:
            raise ValueError(f"{envelope.routing_key}: expected a batchable message with an ID")
        return envelope.payload, delivery

    async def _process_new(self, batch: Sequence[tuple[Message, Delivery]]) -> set[str]:
        """Pass the messages that are not duplicates to the handler, and return their IDs."""
        by_id = {delivery.id: (payload, delivery) for payload, delivery in batch}
        new_ids = await self._config.inbox.claim_new(list(by_id))
        if new_ids:
            await self._config.handler([by_id[message_id] for message_id in new_ids])
        return set(new_ids)
