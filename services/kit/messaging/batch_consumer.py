"""Consumes a queue in batches: all messages that have come meanwhile share one transaction.

For what comes by the hundreds per second and may be handled in any order. A batch that fails is
handled again one message at a time, so that only the one that fails goes back to the broker, behind
the others. A process that dies costs each message in its hands a delivery (ADR 42).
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

if TYPE_CHECKING:  # as in `consumer`
    from services.kit.messaging.inbox import Inbox

MAX_BATCH_SIZE = 100

log = logs.get(__name__)


class Batches(NamedTuple):
    """How batches are handled.

    Args:
        types: of the messages that may be in one.
        handler: takes each message of a batch with its delivery.
        inbox: remembers which messages have had their effect.
        transaction: in which a batch is claimed and handled.
    """

    types: Collection[type[Message]]
    handler: Callable[[Sequence[tuple[Any, Delivery]]], Awaitable[None]]
    inbox: "Inbox"
    transaction: Transaction


class BatchConsumer(Consumer):
    """Reads one queue and hands what waits to one handler; a single message never waits.

    Args:
        broker: where the queue is.
        queue: the broker's name of it.
        handlers: for messages that are handled alone.
        batches: for the others.
        service: label of the metrics.
    """

    prefetch = MAX_BATCH_SIZE

    def __init__(
        self,
        broker: Broker,
        queue: str,
        handlers: Mapping[type[Message], Handler],
        batches: Batches,
        *,
        service: str,
    ) -> None:
        inbox = batches.inbox
        transaction = batches.transaction
        super().__init__(
            broker, queue, handlers, service=service, inbox=inbox, transaction=transaction
        )
        self._batches = batches
        self._backoffs: set[asyncio.Task[None]] = set()

    async def _work(self, inbound: asyncio.Queue[AbstractIncomingMessage]) -> None:
        try:
            while True:
                messages = [await inbound.get()]
                messages += [inbound.get_nowait() for _ in range(inbound.qsize())]
                if len(messages) == 1 or not await self._handle_together(messages):
                    for message in messages:
                        await self.handle(message)
        finally:
            await cancel_and_wait(*self._backoffs)

    async def _requeue(self, message: AbstractIncomingMessage) -> None:
        """Wait out the backoff beside the other messages, which need not keep their order."""
        backoff = asyncio.create_task(super()._requeue(message))
        self._backoffs.add(backoff)
        backoff.add_done_callback(self._backoffs.discard)

    async def _handle_together(self, messages: Sequence[AbstractIncomingMessage]) -> bool:
        """Process and acknowledge all messages, or tell that none was acknowledged."""
        try:
            batch = [self._read(message) for message in messages]
            handled = await self._batches.transaction(lambda: self._effect(batch))
        except Exception as error:  # noqa: BLE001 - it is raised again for the message that it is about
            log.warning("a batch failed, its messages are handled one by one", error=repr(error))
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

    def _read(self, message: AbstractIncomingMessage) -> tuple[Message, Delivery]:
        envelope = decode(message.body)
        delivery = delivery_of(envelope, message)
        if type(envelope.payload) not in self._batches.types or not delivery.id:
            raise ValueError(f"{envelope.routing_key}: expected a message of batches, with an id")
        return envelope.payload, delivery

    async def _effect(self, batch: Sequence[tuple[Message, Delivery]]) -> set[str]:
        """Handle each message that has not had its effect, once; return their ids."""
        by_id = {delivery.id: (payload, delivery) for payload, delivery in batch}
        new = await self._batches.inbox.claim_new(list(by_id))
        if new:
            await self._batches.handler([by_id[message_id] for message_id in new])
        return set(new)
