"""Dead letters for people: how many, what they are, and back to the queue they came from."""

import asyncio
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

import msgspec
from aio_pika.abc import (
    AbstractChannel,
    AbstractConnection,
    AbstractIncomingMessage,
    AbstractQueue,
)
from aio_pika.exceptions import (
    AMQPConnectionError,
    ChannelNotFoundEntity,
    DeliveryError,
    PublishError,
)

from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.messaging.broker import Broker

SUFFIX = ".dlq"
ORIGIN = "x-first-death-queue"
CALL_SECONDS = 5.0
PREVIEW_CHARACTERS = 300
_PARTITION = re.compile(r"\.\d+$")


class DeadLetter(msgspec.Struct, frozen=True):
    """One message that could not be processed."""

    message_id: str
    routing_key: str
    reason: str
    body: str


async def depth(broker: Broker, queue: str) -> int:
    """Return how many dead letters a queue has."""
    async with _channel(broker) as channel:
        return (await _dead(channel, queue)).declaration_result.message_count or 0


async def depth_of(connection: AbstractConnection, partition: str) -> tuple[str, int]:
    """Return the queue that a physical one is part of, and how many dead letters that one has.

    A queue without a place for them has none. That costs the channel, so each look has its own.
    """
    queue = _PARTITION.sub("", partition)
    if connection.transport is None:
        raise ConnectionError("the connection to the broker is closed")
    async with asyncio.timeout(CALL_SECONDS):
        # aiormq's own: of each channel of aio-pika's, 4 KB stay for as long as its connection does.
        channel = await connection.transport.connection.channel(publisher_confirms=False)
        try:
            state = await channel.queue_declare(queue + SUFFIX, passive=True)
        except ChannelNotFoundEntity:
            return queue, 0
        await channel.close()
    return queue, state.message_count or 0


async def show(broker: Broker, queue: str, *, limit: int) -> list[DeadLetter]:
    """Return the first dead letters of a queue; they stay where they are."""
    async with _channel(broker) as channel:
        return [_describe(message) for message in await _take(channel, queue, limit)]


async def replay(broker: Broker, queue: str, *, limit: int) -> int:
    """Send dead letters back to their queue, oldest first, and return how many went.

    Of a queue with partitions each goes back to its own, where its key's order is kept. A letter is
    removed only after the broker has confirmed its copy.

    Raises:
        UnavailableError: no queue takes a letter; it stays, and those after it.
    """
    async with _channel(broker) as channel:
        messages = await _take(channel, queue, limit)
        for message in messages:
            message.headers.pop("x-delivery-count", None)
            await _send_back(channel, message, queue)
            await message.ack()
        return len(messages)


async def _send_back(
    channel: AbstractChannel, message: AbstractIncomingMessage, queue: str
) -> None:
    """Publish a letter to where it died; after a change of partitions, to the first there is."""
    for name in dict.fromkeys((str(message.headers.get(ORIGIN, queue)), queue, f"{queue}.0")):
        try:
            await channel.default_exchange.publish(
                message, routing_key=name, mandatory=True, timeout=CALL_SECONDS
            )
        except PublishError:  # returned: there is no such queue
            continue
        except DeliveryError:  # full: in another partition it would lose its key's order
            break
        return
    raise UnavailableError(f"{queue} is missing or full: its dead letters stay where they are")


@asynccontextmanager
async def _channel(broker: Broker) -> AsyncIterator[AbstractChannel]:
    """Open a channel for a minute at most; raises `UnavailableError` if the broker is silent."""
    try:
        async with await broker.connect() as connection, asyncio.timeout(60):
            yield await connection.channel(publisher_confirms=True, on_return_raises=True)
    except (AMQPConnectionError, TimeoutError) as error:
        raise UnavailableError(f"the broker does not answer: {error!r}") from error


async def _dead(channel: AbstractChannel, queue: str) -> AbstractQueue:
    """Return the queue of another's dead letters.

    Raises:
        NotFoundError: there is no such queue.
    """
    try:
        return await channel.declare_queue(queue + SUFFIX, passive=True, timeout=CALL_SECONDS)
    except ChannelNotFoundEntity as error:
        raise NotFoundError(f"no queue {queue}") from error


async def _take(channel: AbstractChannel, queue: str, limit: int) -> list[AbstractIncomingMessage]:
    """Take the oldest dead letters; what is not acknowledged returns to its place.

    They are taken by one consumer: a quorum queue counts each `basic.get` as a consumer of its own,
    and takes back what several of them held in any order.
    """
    dead = await _dead(channel, queue)
    count = min(limit, dead.declaration_result.message_count or 0)
    if count == 0:
        return []
    arrived: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
    await channel.set_qos(prefetch_count=count, timeout=CALL_SECONDS)
    tag = await dead.consume(arrived.put, timeout=CALL_SECONDS)
    taken: list[AbstractIncomingMessage] = []
    # Somebody else may have taken some since they were counted.
    with suppress(TimeoutError):
        while len(taken) < count:
            async with asyncio.timeout(CALL_SECONDS):
                taken.append(await arrived.get())
    await dead.cancel(tag, timeout=CALL_SECONDS)
    return taken


def _describe(message: AbstractIncomingMessage) -> DeadLetter:
    return DeadLetter(
        message.message_id or "",
        str(message.headers.get("event-type", message.routing_key or "")),
        str(message.headers.get("x-first-death-reason", "unknown")),
        message.body[:PREVIEW_CHARACTERS].decode(errors="replace"),
    )
