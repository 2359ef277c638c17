"""Publishes with publisher confirms on one shared connection, and reconnects after failures.

A hung or vanished broker does not close its connections. The connection is therefore dropped when a
confirm times out, unless the broker has blocked publishers because of a resource alarm.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple, cast

from aio_pika.abc import AbstractChannel, AbstractConnection
from aiormq.channel import Channel
from pamqp.commands import Basic

from services.contracts.topology import EXCHANGE
from services.kit.runtime.cancellation import cancel_and_wait, is_being_cancelled

OPEN_SECONDS = 5.0
CLOSE_SECONDS = 2.0
CONFIRM_SECONDS = 4.0


class PublisherConnection(NamedTuple):
    """A connection with a channel to publish on and another one for pings."""

    connection: AbstractConnection
    channel: AbstractChannel
    raw_channel: Channel
    control_channel: AbstractChannel


class ConfirmedPublisher:
    """Publishes a service's messages on one shared connection.

    Args:
        connect: Opens a new connection.
        exchange: The exchange to publish to.
    """

    def __init__(
        self, connect: Callable[[], Awaitable[AbstractConnection]], exchange: str = EXCHANGE
    ) -> None:
        self._exchange = exchange
        self._connect = connect
        self._current: PublisherConnection | None = None
        self._lock = asyncio.Lock()

    async def publish(self, routing_key: str, body: bytes, properties: Basic.Properties) -> None:
        """Publish a message and wait for the publisher confirm.

        Does not wait separately for the socket write, because the confirm implies the write.

        Raises:
            OSError, AMQPError, TimeoutError: The message was not confirmed and must be republished.
        """
        with connection_loss_as_error():
            current = await self._open()
            try:
                async with asyncio.timeout(CONFIRM_SECONDS):
                    await _wait_until_unblocked(current)
                    await current.raw_channel.basic_publish(
                        body,
                        exchange=self._exchange,
                        routing_key=routing_key,
                        properties=properties,
                        wait=False,
                    )
            except TimeoutError:
                await self._discard(current)
                raise

    async def ping(self) -> None:
        """Raise an exception unless the broker is reachable and accepts messages."""
        with connection_loss_as_error():
            current = await self._open()
            if await _is_blocked(current):
                raise ConnectionError("the broker is blocking publishers: low on disk or memory")
            await current.control_channel.get_exchange(self._exchange, ensure=True)

    async def close(self) -> None:
        """Close the connection."""
        async with self._lock:
            await self._drop()

    async def _open(self) -> PublisherConnection:
        if self._current is not None and _is_open(self._current):
            return self._current
        async with self._lock:
            if self._current is None or not _is_open(self._current):
                await self._drop()
                self._current = await self._reconnect()
            return self._current

    async def _reconnect(self) -> PublisherConnection:
        connection = await self._connect()
        try:
            async with asyncio.timeout(OPEN_SECONDS):
                channel = await connection.channel(publisher_confirms=True)
                await channel.get_exchange(self._exchange, ensure=True)
                raw_channel = cast("Channel", await channel.get_underlay_channel())
                return PublisherConnection(
                    connection, channel, raw_channel, await connection.channel()
                )
        except BaseException:
            await close(connection)
            raise

    async def _discard(self, current: PublisherConnection) -> None:
        async with self._lock:
            if current is self._current and not await _is_blocked(current):
                await self._drop()

    async def _drop(self) -> None:
        dropped = self._current
        self._current = None
        if dropped is not None:
            await close(dropped.connection)


async def close(connection: AbstractConnection) -> None:
    """Close a connection gracefully, or abort it if the broker does not respond in time."""
    closing = asyncio.create_task(connection.close())
    try:
        await asyncio.wait([closing], timeout=CLOSE_SECONDS)
    finally:
        # After one cancellation aio-pika still waits for its buffer to drain, so cancel repeatedly.
        await cancel_and_wait(closing)


@contextmanager
def connection_loss_as_error() -> Iterator[None]:
    """Convert the `CancelledError` that aiormq raises on connection loss to `ConnectionError`."""
    try:
        yield
    except asyncio.CancelledError as error:
        if is_being_cancelled():
            raise
        raise ConnectionError("the connection to the broker was lost") from error


def _is_open(current: PublisherConnection) -> bool:
    return not (
        current.connection.is_closed
        or current.channel.is_closed
        or current.control_channel.is_closed
    )


async def _wait_until_unblocked(current: PublisherConnection) -> None:
    """Wait until the broker is no longer blocking publishers on this connection."""
    if current.connection.transport is not None:
        await current.connection.transport.connection.ready()


async def _is_blocked(current: PublisherConnection) -> bool:
    try:
        async with asyncio.timeout(0):
            await _wait_until_unblocked(current)
    except TimeoutError:
        return True
    return False
