"""Publisher confirms on one shared connection, reopened when it can no longer be trusted.

A broker that dies closes its connections; one that hangs, or whose host is gone, does not. So an
unconfirmed message costs its connection, unless the broker said that it accepts none for now.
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
    """Publishes on one connection, shared by everybody in the process.

    Args:
        connect: returns a new connection.
    """

    def __init__(self, connect: Callable[[], Awaitable[AbstractConnection]]) -> None:
        self._connect = connect
        self._opened: PublisherConnection | None = None
        self._lock = asyncio.Lock()

    async def publish(self, routing_key: str, body: bytes, properties: Basic.Properties) -> None:
        """Publish and return once the broker has confirmed.

        Confirmation alone is waited for: that the line takes what is sent is known by it too.

        Raises:
            OSError, AMQPError, TimeoutError: not confirmed; publish it again.
        """
        with connection_loss_as_error():
            opened = await self._open()
            try:
                async with asyncio.timeout(CONFIRM_SECONDS):
                    await _accepting(opened)
                    await opened.raw_channel.basic_publish(
                        body,
                        exchange=EXCHANGE,
                        routing_key=routing_key,
                        properties=properties,
                        wait=False,
                    )
            except TimeoutError:
                await self._discard(opened)
                raise

    async def ping(self) -> None:
        """Raise unless the broker answers and accepts messages."""
        with connection_loss_as_error():
            opened = await self._open()
            if await _is_blocked(opened):
                raise ConnectionError(
                    "the broker accepts no messages: it is short of disk or memory"
                )
            await opened.control_channel.get_exchange(EXCHANGE, ensure=True)

    async def close(self) -> None:
        """Close the connection."""
        async with self._lock:
            await self._drop()

    async def _open(self) -> PublisherConnection:
        if self._opened is not None and _is_open(self._opened):
            return self._opened
        async with self._lock:
            if self._opened is None or not _is_open(self._opened):
                await self._drop()
                self._opened = await self._open_anew()
            return self._opened

    async def _open_anew(self) -> PublisherConnection:
        connection = await self._connect()
        try:
            async with asyncio.timeout(OPEN_SECONDS):
                channel = await connection.channel(publisher_confirms=True)
                await channel.get_exchange(EXCHANGE, ensure=True)
                raw_channel = cast("Channel", await channel.get_underlay_channel())
                return PublisherConnection(
                    connection, channel, raw_channel, await connection.channel()
                )
        except BaseException:
            await close(connection)
            raise

    async def _discard(self, opened: PublisherConnection) -> None:
        async with self._lock:
            if opened is self._opened and not await _is_blocked(opened):
                await self._drop()

    async def _drop(self) -> None:
        dropped = self._opened
        self._opened = None
        if dropped is not None:
            await close(dropped.connection)


async def close(connection: AbstractConnection) -> None:
    """Close a connection, politely if the other side answers in time."""
    closing = asyncio.create_task(connection.close())
    try:
        await asyncio.wait([closing], timeout=CLOSE_SECONDS)
    finally:
        # Cancelled once, aio-pika waits on until the broker has read what is buffered.
        await cancel_and_wait(closing)


@contextmanager
def connection_loss_as_error() -> Iterator[None]:
    """Raise `ConnectionError` where the client library cancels the waits of a lost connection."""
    try:
        yield
    except asyncio.CancelledError as error:
        if is_being_cancelled():
            raise
        raise ConnectionError("the connection to the broker was lost") from error


def _is_open(opened: PublisherConnection) -> bool:
    return not (
        opened.connection.is_closed or opened.channel.is_closed or opened.control_channel.is_closed
    )


async def _accepting(opened: PublisherConnection) -> None:
    """Return once the broker reads what is published; it says when it does not."""
    if opened.connection.transport is not None:
        await opened.connection.transport.connection.ready()


async def _is_blocked(opened: PublisherConnection) -> bool:
    try:
        async with asyncio.timeout(0):
            await _accepting(opened)
    except TimeoutError:
        return True
    return False
