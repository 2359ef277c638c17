"""Counts and purges a service's queues over AMQP, with the service's own permissions."""

import asyncio
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from typing import NamedTuple

from aio_pika.abc import AbstractChannel
from aio_pika.exceptions import ChannelClosed

from services.kit.messaging import publisher
from services.kit.messaging.broker import Broker
from services.kit.runtime import logs

CALL_SECONDS = 30.0

log = logs.get(__name__)


class QueueState(NamedTuple):
    """A queue's number of consumers, and of messages that no consumer has received."""

    ready: int
    consumers: int


class QueueInspector:
    """Inspects queues on one channel. A missing queue raises an error and closes the channel."""

    def __init__(self, channel: AbstractChannel) -> None:
        self._channel = channel

    async def state(self, name: str) -> QueueState:
        """Return a queue's current counts."""
        queue = await self._channel.declare_queue(name, passive=True, timeout=CALL_SECONDS)
        counts = queue.declaration_result
        return QueueState(counts.message_count or 0, counts.consumer_count or 0)

    async def purge(self, name: str) -> None:
        """Delete a queue's ready messages."""
        queue = await self._channel.get_queue(name, ensure=False)
        await queue.purge(timeout=CALL_SECONDS)


@asynccontextmanager
async def open_inspector(broker: Broker) -> AsyncIterator[QueueInspector]:
    """Connect to the broker for the duration of the block."""
    connection = await broker.connect()
    try:
        async with asyncio.timeout(CALL_SECONDS):
            channel = await connection.channel()
        yield QueueInspector(channel)
    finally:
        await publisher.close(connection)


async def read_states(
    broker: Broker, names: Iterable[str], *, seconds: float
) -> dict[str, QueueState]:
    """Return the state of each queue that exists and can be read within the time limit."""
    states: dict[str, QueueState] = {}
    connection = None
    try:
        async with asyncio.timeout(seconds):
            connection = await broker.connect()
            inspector = QueueInspector(await connection.channel())
            for name in names:
                try:
                    states[name] = await inspector.state(name)
                except ChannelClosed:
                    inspector = QueueInspector(await connection.channel())
    except Exception as error:  # noqa: BLE001 - after any error, the remaining states are unknown
        log.warning("cannot read queue states", error=repr(error)[:200])
    finally:
        if connection is not None:
            await publisher.close(connection)
    return states
