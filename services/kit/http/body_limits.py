"""Limits on the upload time of each request body and on the total memory of all bodies."""

import asyncio
import contextlib
import time
from collections.abc import Iterable
from types import TracebackType
from typing import Any, Self

from litestar.types import Receive

from services.contracts.errors import InvalidError, TooSlowError, UnavailableError

GRACE_SECONDS = 10.0
MIN_BYTES_PER_SECOND = 16_384
MAX_SECONDS = 45.0
BUDGET_BYTES = 64_000_000
# Bytes of each body exempt from the total memory limit, so stalled uploads cannot block sign-ins.
FREE_BYTES = 16_384
DRAIN_BYTES = 32_000_000
DRAIN_BYTES_PER_SECOND = 256_000
DRAIN_GRACE = 0.7
DRAIN_SECONDS = 5.0


RawHeaders = Iterable[tuple[bytes, bytes]]


class BodyBudget:
    """Limits the total size of the request bodies that a process holds in memory.

    Args:
        limit: Maximum total size in bytes.
    """

    def __init__(self, limit: int = BUDGET_BYTES) -> None:
        self._limit = limit
        self._reserved = 0

    def take(self, size: int) -> None:
        """Reserve `size` bytes of the memory budget that all request bodies share.

        Raises:
            UnavailableError: The budget would be exceeded. Nothing is reserved.
        """
        if self._reserved + size > self._limit:
            raise UnavailableError("too many uploads are in progress", code="busy")
        self._reserved += size

    def release(self, size: int) -> None:
        """Return `size` bytes to the memory budget that all request bodies share."""
        self._reserved -= size


def _charged(size: int) -> int:
    return max(size - FREE_BYTES, 0)


def _length(headers: RawHeaders) -> int | None:
    """Return the declared length of the body, or ``None`` if it is chunked or unknown."""
    length: int | None = 0
    for name, value in headers:
        if name == b"transfer-encoding":
            return None
        if name == b"content-length":
            length = int(value) if value.isdigit() else None
    return length


class LimitedBody:
    """A context manager that reads one request body within the time and memory limits.

    Args:
        headers: Request headers.
        receive: The server's ASGI receive function.
        budget: The memory budget of all requests. This body's share is released on exit.
    """

    def __init__(self, headers: RawHeaders, receive: Receive, budget: BodyBudget) -> None:
        self._receive = receive
        self._budget = budget
        self._size = 0
        self.waited_seconds = 0.0
        self._expects_continue = (b"expect", b"100-continue") in headers
        self._length = _length(headers)
        self.pending = self._length != 0
        self._started = asyncio.get_running_loop().time() if self.pending else 0.0

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._budget.release(_charged(self._size))

    async def receive(self) -> Any:
        """Receive the next chunk of the request body.

        Raises:
            TooSlowError: The body arrives too slowly.
            InvalidError: The client disconnected before sending the whole body.
            UnavailableError: The memory budget is exhausted.
        """
        if not self.pending:
            return await self._receive()
        try:
            async with asyncio.timeout_at(self._started + self._allowed_seconds()):
                message = await self._next()
        except TimeoutError as error:
            self.pending = False
            raise TooSlowError("body: upload is too slow") from error
        if message["type"] == "http.disconnect":
            self.pending = False
            raise InvalidError("body: is incomplete", code="incomplete")
        size = len(message["body"])
        self._budget.take(_charged(self._size + size) - _charged(self._size))
        self._size += size
        # Stop at Content-Length, to avoid waiting for the server's final empty chunk.
        self.pending = message.get("more_body", False) and self._size != self._length
        return {**message, "more_body": self.pending}

    async def _next(self) -> Any:
        started_at = time.perf_counter()
        try:
            return await self._receive()
        finally:
            self.waited_seconds += time.perf_counter() - started_at

    def _allowed_seconds(self) -> float:
        return min(GRACE_SECONDS + self._size / MIN_BYTES_PER_SECOND, MAX_SECONDS)

    async def drain(self) -> None:
        """Read and discard the rest of the request body, unless it arrives too slowly.

        Many clients read the response only after sending the whole body, and lose the response if
        the connection closes earlier.
        """
        if not self.pending or (self._expects_continue and not self._size):
            return
        started = asyncio.get_running_loop().time()
        size = 0
        with contextlib.suppress(TimeoutError):
            while self.pending and size < DRAIN_BYTES:
                allowed = min(DRAIN_GRACE + size / DRAIN_BYTES_PER_SECOND, DRAIN_SECONDS)
                async with asyncio.timeout_at(started + allowed):
                    message = await self._next()
                self.pending = message["type"] == "http.request" and message["more_body"]
                size += len(message.get("body", b""))
