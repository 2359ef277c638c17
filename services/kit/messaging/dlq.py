"""Counts, shows and replays the messages in dead-letter queues."""

import asyncio
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import datetime

import msgspec
from aio_pika.abc import (
    AbstractChannel,
    AbstractConnection,
    AbstractIncomingMessage,
    AbstractQueue,
)
from aio_pika.exceptions import (
    AMQPError,
    ChannelInvalidStateError,
    ChannelNotFoundEntity,
    DeliveryError,
    PublishError,
)

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.messages import decode
from services.kit.messaging.broker import Broker
from services.kit.runtime.clock import instant_text, parse_instant

SUFFIX = ".dlq"
ORIGIN_HEADER = "x-first-death-queue"
CALL_SECONDS = 5.0
PREVIEW_CHARACTERS = 300
REPLAY_BATCH_SIZE = 500
_PARTITION = re.compile(r"\.\d+$")


class DeadLetter(msgspec.Struct, frozen=True):
    """One message that could not be processed."""

    message_id: str
    routing_key: str
    reason: str
    body: str
    key: str
    occurred_at: str | None


def queue_of(partition: str) -> str:
    """Return the name of a queue without its partition number."""
    return _PARTITION.sub("", partition)


async def depth(broker: Broker, queue: str) -> int:
    """Return how many dead letters a queue has."""
    async with _channel(broker) as channel:
        return (await _dead_letter_queue(channel, queue)).declaration_result.message_count or 0


async def count_for_partition(connection: AbstractConnection, partition: str) -> tuple[str, int]:
    """Return a partition's logical queue name and that queue's number of dead letters.

    A missing dead-letter queue counts as empty. RabbitMQ closes the channel in that case, so each
    call opens its own channel.
    """
    queue = queue_of(partition)
    if connection.transport is None:
        raise ConnectionError("the connection to the broker is closed")
    async with asyncio.timeout(CALL_SECONDS):
        # Use an aiormq channel, because aio-pika leaks 4 KB per channel until it disconnects.
        channel = await connection.transport.connection.channel(publisher_confirms=False)
        try:
            state = await channel.queue_declare(queue + SUFFIX, passive=True)
        except ChannelNotFoundEntity:
            return queue, 0
        await channel.close()
    return queue, state.message_count or 0


async def show(broker: Broker, queue: str, *, limit: int) -> list[DeadLetter]:
    """Return a queue's oldest dead letters without removing them."""
    async with _channel(broker) as channel:
        return [_describe(message) for message in await _receive(channel, queue, limit)]


async def replay(broker: Broker, queue: str, *, limit: int) -> int:
    """Republish dead letters to their original queue, oldest first, and return the count.

    Each message returns to its original partition. A dead letter is removed only after the broker
    has confirmed its copy.

    Raises:
        NotFoundError: The dead-letter queue does not exist.
        UnavailableError: The broker is unreachable, or the target queue is missing or full. The
            remaining dead letters are kept.
    """
    async with _channel(broker) as channel:
        messages = await _receive(channel, queue, limit)
        for message in messages:
            await _republish(channel, message, queue)
        return len(messages)


async def replay_since(broker: Broker, queue: str, since: datetime) -> int:
    """Republish all dead letters except those created before `since`. See `replay`."""
    count = 0
    async with _channel(broker) as channel:
        # A message that fails again returns to the end of the queue, and is not replayed twice.
        left = (await _dead_letter_queue(channel, queue)).declaration_result.message_count or 0
        while left and (messages := await _receive(channel, queue, min(left, REPLAY_BATCH_SIZE))):
            left -= len(messages)
            for message in messages:
                occurred_at = _occurred_at(message.body)
                # An older message stays unacknowledged, and returns when the channel closes.
                if occurred_at is None or parse_instant(occurred_at) >= since:
                    await _republish(channel, message, queue)
                    count += 1
    return count


async def _republish(
    channel: AbstractChannel, message: AbstractIncomingMessage, queue: str
) -> None:
    """Move a dead letter to its original queue, or to the first partition if that is gone."""
    message.headers.pop("x-delivery-count", None)
    for name in dict.fromkeys(
        (str(message.headers.get(ORIGIN_HEADER, queue)), queue, f"{queue}.0")
    ):
        try:
            await channel.default_exchange.publish(
                message, routing_key=name, mandatory=True, timeout=CALL_SECONDS
            )
        except PublishError:  # The queue does not exist.
            continue
        except DeliveryError:  # The queue is full. Another partition would break key order.
            break
        await message.ack()
        return
    raise UnavailableError(f"{queue} is missing or full: remaining dead letters not replayed")


@asynccontextmanager
async def _channel(broker: Broker) -> AsyncIterator[AbstractChannel]:
    """Open a channel for up to a minute. Raise `UnavailableError` if the broker is unreachable."""
    try:
        async with await broker.connect() as connection, asyncio.timeout(60):
            yield await connection.channel(publisher_confirms=True, on_return_raises=True)
    except (AMQPError, ChannelInvalidStateError, OSError) as error:
        raise UnavailableError(f"the broker is unreachable: {error!r}") from error


async def _dead_letter_queue(channel: AbstractChannel, queue: str) -> AbstractQueue:
    """Return the dead-letter queue of a queue.

    Raises:
        NotFoundError: The dead-letter queue does not exist.
    """
    try:
        return await channel.declare_queue(queue + SUFFIX, passive=True, timeout=CALL_SECONDS)
    except ChannelNotFoundEntity as error:
        raise NotFoundError(f"no queue {queue}") from error


async def _receive(
    channel: AbstractChannel, queue: str, limit: int
) -> list[AbstractIncomingMessage]:
    """Receive the oldest dead letters without acknowledging them.

    Uses a single consumer so that unacknowledged messages return in order. A quorum queue treats
    each `basic.get` as a separate consumer and requeues their messages in any order.
    """
    dead_letter_queue = await _dead_letter_queue(channel, queue)
    count = min(limit, dead_letter_queue.declaration_result.message_count or 0)
    if count == 0:
        return []
    arrived: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
    await channel.set_qos(prefetch_count=count, timeout=CALL_SECONDS)
    tag = await dead_letter_queue.consume(arrived.put, timeout=CALL_SECONDS)
    messages: list[AbstractIncomingMessage] = []
    # Another client may have consumed some dead letters since they were counted.
    with suppress(TimeoutError):
        while len(messages) < count:
            async with asyncio.timeout(CALL_SECONDS):
                messages.append(await arrived.get())
    await dead_letter_queue.cancel(tag, timeout=CALL_SECONDS)
    return messages


def _describe(message: AbstractIncomingMessage) -> DeadLetter:
    return DeadLetter(
        message.message_id or "",
        str(message.headers.get("event-type", message.routing_key or "")),
        str(message.headers.get("x-first-death-reason", "unknown")),
        message.body[:PREVIEW_CHARACTERS].decode(errors="replace"),
        str(message.headers.get("key", "")),
        _occurred_at(message.body),
    )


def _occurred_at(body: bytes) -> str | None:
    try:
        return instant_text(parse_instant(decode(body).occurred_at))
    except (msgspec.DecodeError, ValueError):
        return None
