"""Replaces three private functions of PyMongo by ones that wait in the caller's own task.

The driver starts three tasks for each command: one writes, one reads, one watches for an
interruption. They take processor time, and iterations of the event loop, each of which is long
under load (docs/adr/0043-commands-without-tasks.md).
"""

import asyncio
import math
from typing import Final

import pymongo.lock
from pymongo import _csot, errors, message
from pymongo.asynchronous import pool
from pymongo.network_layer import PyMongoProtocol

from services.kit.runtime import cancellation

# How often a waiting command looks whether the driver has given its server up; as in the driver.
INTERRUPTION_CHECK_SECONDS: Final = 0.5


def apply() -> None:
    """Patch the driver for the whole process; safe to call again."""
    # Before Python 3.12 another task takes the driver's lock again after such a wait. If its waiter
    # is cancelled meanwhile, nobody gives it back: the process never reaches its database again.
    vars(pymongo.lock)["wait_for"] = cancellation.wait_for
    # A write only fills the transport's buffer and never waits, so it needs no time limit.
    vars(pool)["async_sendall"] = PyMongoProtocol.write
    vars(pool)["async_receive_message"] = _receive


async def _receive(
    connection: pool.AsyncConnection, request_id: int | None, max_bytes: int
) -> message._OpMsg:
    """Return the reply to a command; the driver closes the connection after any error.

    Raises:
        TimeoutError: the operation's time is over, or else the connection's.
        _OperationCancelled: the driver interrupted the connection.
        ProtocolError: the reply is no ``OP_MSG``.
    """
    try:
        async with asyncio.timeout(None) as limit:
            with _Watchdog(connection, limit):
                reply, op_code = await connection.conn.get_conn.read(request_id, max_bytes)
    except TimeoutError:
        if connection.cancel_context.cancelled:
            raise errors._OperationCancelled("operation cancelled") from None
        raise TimeoutError("timed out") from None
    if op_code != message._OpMsg.OP_CODE:
        raise errors.ProtocolError(f"expected OP_MSG, got opcode {op_code}")
    return message._OpMsg.unpack(reply)


class _Watchdog:
    """One timer that ends a wait at its deadline, or once its connection is interrupted."""

    def __init__(self, connection: pool.AsyncConnection, limit: asyncio.Timeout) -> None:
        self._interruption = connection.cancel_context
        self._limit = limit
        self._loop = asyncio.get_running_loop()
        left = _csot.remaining()
        if left is None:
            left = connection.conn.gettimeout or math.inf
        self._deadline = self._loop.time() + left

    def __enter__(self) -> None:
        self._arm()

    def __exit__(self, *_: object) -> None:
        self._timer.cancel()

    def _arm(self) -> None:
        left = self._deadline - self._loop.time()
        self._timer = self._loop.call_later(min(left, INTERRUPTION_CHECK_SECONDS), self._check)

    def _check(self) -> None:
        if self._interruption.cancelled or self._deadline <= self._loop.time():
            self._limit.reschedule(0)
        else:
            self._arm()
