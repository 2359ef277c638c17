"""Routes messages between in-process services, in place of RabbitMQ."""

import asyncio
from collections import defaultdict
from dataclasses import dataclass, field
from typing import cast

from aio_pika.abc import AbstractIncomingMessage

from services.contracts.topology import Queue
from services.kit.messaging.consumer import Consumer


@dataclass
class _IncomingMessage:
    """The attributes of an AMQP message that a consumer uses."""

    body: bytes
    message_id: str
    headers: dict[str, str] = field(default_factory=dict)
    is_acknowledged: bool = False

    async def ack(self) -> None:
        self.is_acknowledged = True

    async def reject(self, *, requeue: bool) -> None:
        del requeue


class InMemoryBroker:
    """Passes each published message to the real consumers that are bound to its routing key.

    Attributes:
        rejected: the messages that a consumer did not acknowledge. They are not redelivered.
    """

    def __init__(self) -> None:
        self._bindings: defaultdict[str, list[Consumer]] = defaultdict(list)
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.rejected: list[str] = []

    def bind(self, queue: Queue, consumer: Consumer) -> None:
        for message_type in queue.messages:
            self._bindings[message_type.routing_key].append(consumer)

    async def publish(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        """Return once every bound consumer has handled the message."""
        for consumer in self._bindings[routing_key]:
            message = _IncomingMessage(body, message_id)
            # A real queue has a single active consumer, which handles one message at a time.
            async with self._locks[consumer.name]:
                await consumer.handle(cast("AbstractIncomingMessage", message))
            if not message.is_acknowledged:
                self.rejected.append(f"{consumer.name}: {routing_key} of {key}")

    async def ping(self) -> None:
        pass

    async def close(self) -> None:
        pass
