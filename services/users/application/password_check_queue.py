"""Limits concurrent password checks, and queues the rest fairly by IP address.

Password hashing is deliberately expensive. Too many concurrent checks overload Keycloak, and then
all of them time out, including those with correct passwords.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field

from services.contracts.errors import TooManyRequestsError

MAX_CONCURRENT_CHECKS = 8
# The per-IP concurrency limit also bounds how far parallel guesses can exceed the failure limits.
MAX_CHECKS_PER_IP = 4
WAIT_SECONDS = 10.0
RETRY_SECONDS = 5


@dataclass(eq=False)
class _Waiter:
    address: str
    round: int
    admitted: asyncio.Event = field(default_factory=asyncio.Event)


class PasswordCheckQueue:
    """A round-robin queue: each IP address gets one password check per round.

    A new address joins the current round, even if another address has hundreds of requests queued.
    """

    def __init__(self) -> None:
        self._waiting: list[_Waiter] = []
        self._running: Counter[str] = Counter()
        self._round = 0

    @asynccontextmanager
    async def slot(self, address: str) -> AsyncIterator[None]:
        """Wait for a password check slot, and hold it for the duration of the block.

        Raises:
            TooManyRequestsError: no slot became free within `WAIT_SECONDS`.
        """
        waiter = _Waiter(address, self._round + self._running[address] + self._queued_from(address))
        self._waiting.append(waiter)
        self._admit()
        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(WAIT_SECONDS):
                    await waiter.admitted.wait()
            if not waiter.admitted.is_set():
                raise TooManyRequestsError(
                    f"too many concurrent sign-ins; try again in {RETRY_SECONDS} seconds",
                    retry_after=RETRY_SECONDS,
                )
            yield
        finally:
            self._release(waiter)

    def _queued_from(self, address: str) -> int:
        return sum(waiter.address == address for waiter in self._waiting)

    def _admit(self) -> None:
        """Start queued password checks, round robin by IP address, up to the concurrency limit."""
        while self._running.total() < MAX_CONCURRENT_CHECKS:
            allowed = [
                waiter
                for waiter in self._waiting
                if self._running[waiter.address] < MAX_CHECKS_PER_IP
            ]
            if not allowed:
                return
            waiter = min(allowed, key=lambda candidate: candidate.round)
            self._waiting.remove(waiter)
            self._running[waiter.address] += 1
            self._round = max(self._round, waiter.round)
            waiter.admitted.set()

    def _release(self, waiter: _Waiter) -> None:
        if waiter.admitted.is_set():
            self._running -= Counter([waiter.address])
        else:
            self._waiting.remove(waiter)
        self._admit()
