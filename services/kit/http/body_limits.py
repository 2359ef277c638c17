"""Limits of request bodies: the time each may take to arrive, the memory that all may hold."""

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
# Of each body, outside of the budget: who fills that with stalled uploads must not stop a sign-in.
FREE_BYTES = 16_384
DRAIN_BYTES = 32_000_000
DRAIN_BYTES_PER_SECOND = 256_000
DRAIN_GRACE = 0.7
DRAIN_SECONDS = 5.0


RawHeaders = Iterable[tuple[bytes, bytes]]


class BodyBudget:
    """Counts the bytes of all request bodies that the process holds, up to a limit.

    Args:
        limit: bytes; a body that does not fit any more is refused as an overload.
    """

    def __init__(self, limit: int = BUDGET_BYTES) -> None:
        self._limit = limit
        self._held = 0

    def take(self, size: int) -> None:
        """Hold some more bytes.

        Raises:
            UnavailableError: they do not fit; nothing is held then.
        """
        if self._held + size > self._limit:
            raise UnavailableError("too much is being uploaded at once", code="busy")
        self._held += size

    def release(self, size: int) -> None:
        """Hold fewer bytes."""
        self._held -= size


def _charged(size: int) -> int:
    return max(size - FREE_BYTES, 0)


def _length(headers: RawHeaders) -> int | None:
    """Return how many bytes a body has, ``None`` where only its end will tell."""
    length: int | None = 0
    for name, value in headers:
        if name == b"transfer-encoding":
            return None
        if name == b"content-length":
            length = int(value) if value.isdigit() else None
    return length


class LimitedBody:
    """The body of one request, read within the limits; releases its budget when the block ends.

    Args:
        headers: of the request.
        receive: the server's.
        budget: shared by all requests.
    """

    def __init__(self, headers: RawHeaders, receive: Receive, budget: BodyBudget) -> None:
        self._receive = receive
        self._budget = budget
        self._size = 0
        self.waited_seconds = 0.0
        self._asks_first = (b"expect", b"100-continue") in headers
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
        """Return the next part of the body.

        Raises:
            TooSlowError: it trickles.
            InvalidError: the client ended before the body did.
            UnavailableError: there is no room for it.
        """
        if not self.pending:
            return await self._receive()
        try:
            async with asyncio.timeout_at(self._started + self._allowed()):
                message = await self._next()
        except TimeoutError as error:
            self.pending = False
            raise TooSlowError("body: comes too slowly") from error
        if message["type"] == "http.disconnect":
            self.pending = False
            raise InvalidError("body: ends before it is whole", code="incomplete")
        size = len(message["body"])
        self._budget.take(_charged(self._size + size) - _charged(self._size))
        self._size += size
        # The server would tell of the end by one more, empty part: a trip to its thread and back.
        self.pending = message.get("more_body", False) and self._size != self._length
        return {**message, "more_body": self.pending}

    async def _next(self) -> Any:
        asked_at = time.perf_counter()
        try:
            return await self._receive()
        finally:
            self.waited_seconds += time.perf_counter() - asked_at

    def _allowed(self) -> float:
        return min(GRACE_SECONDS + self._size / MIN_BYTES_PER_SECOND, MAX_SECONDS)

    async def drain(self) -> None:
        """Read and forget what still comes, as long as it comes fast.

        Many clients read an answer only after they have written everything, and lose it if the
        connection is closed before.
        """
        if not self.pending or (self._asks_first and not self._size):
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
