"""Routes messages between in-process services, in place of RabbitMQ."""

import asyncio
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Self, cast

from aio_pika.abc import AbstractIncomingMessage

from in_process.commands import counted
from services.contracts.topology import Queue
from services.kit.messaging.backlog import Backlog
from services.kit.messaging.consumer import Consumer


@dataclass
class IncomingMessage:
    """The attributes of an AMQP message that a consumer uses."""

    body: bytes
    message_id: str
    headers: dict[str, object] = field(default_factory=dict)
    is_acknowledged: bool = False

    async def ack(self) -> None:
        self.is_acknowledged = True

    async def reject(self, *, requeue: bool) -> None:
        del requeue


Batches = dict[Consumer, list[IncomingMessage]]


async def deliver(consumer: Consumer, messages: Sequence[IncomingMessage]) -> None:
    """Pass messages to a consumer together. Delayed messages are left unacknowledged."""
    backlog = Backlog()
    for message in messages:
        await consumer.receive(backlog, cast("AbstractIncomingMessage", message))
    while backlog.next_batch():
        await consumer.process_next(backlog)


class EmptyQueues:
    """An AMQP connection and channel on which every queue is empty and has one consumer."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        pass

    async def channel(self, **_: object) -> Self:
        return self

    async def declare_queue(self, _name: str, **_: object) -> SimpleNamespace:
        counts = SimpleNamespace(message_count=0, consumer_count=1)
        return SimpleNamespace(declaration_result=counts)

    async def close(self) -> None:
        pass


class InMemoryBroker:
    """Passes each published message to the real consumers that are bound to its routing key.

    Attributes:
        rejected: the messages that a consumer did not acknowledge. They are not redelivered.
    """

    def __init__(self) -> None:
        self._bindings: defaultdict[str, list[Consumer]] = defaultdict(list)
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._held: Batches | None = None
        self.rejected: list[str] = []

    def bind(self, queue: Queue, consumer: Consumer) -> None:
        for message_type in queue.messages:
            self._bindings[message_type.routing_key].append(consumer)

    async def publish(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        """Return once every bound consumer has handled the message."""
        del key
        for consumer in self._bindings[routing_key]:
            message = IncomingMessage(body, message_id)
            if self._held is None:
                await self.deliver_batches({consumer: [message]})
            else:
                self._held.setdefault(consumer, []).append(message)

    @contextmanager
    def holding(self) -> Iterator[Batches]:
        """Collect the messages published during a block instead of delivering them."""
        self._held = {}
        try:
            yield self._held
        finally:
            self._held = None

    async def deliver_batches(self, batches: Batches) -> None:
        """Pass each consumer its messages together."""
        for consumer, messages in batches.items():
            # A real queue has a single active consumer, which handles one batch at a time.
            async with self._locks[consumer.name]:
                with counted():
                    await deliver(consumer, messages)
            self.rejected += [
                f"{consumer.name}: {message.body!r}"
                for message in messages
                if not message.is_acknowledged
            ]

    async def connect(self) -> EmptyQueues:
        return EmptyQueues()

    async def ping(self) -> None:
        pass

    async def close(self) -> None:
        pass
