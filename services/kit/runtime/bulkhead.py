"""Limits the concurrency and the total time of expensive work, so that it cannot starve the rest.

A bulkhead with a `share` is a token bucket whose tokens are seconds (ADR 116). Callers are charged
for the time that they hold a slot, and wait in line while the bucket is empty.
"""

import asyncio
import bisect
from collections import Counter, OrderedDict
from collections.abc import AsyncIterator, Hashable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from math import ceil
from typing import Final

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime import metrics

WAIT_SECONDS: Final = 10.0
MAX_WAITING: Final = 1_000
# An idle bulkhead saves its share of this period for a burst.
BURST_PERIOD_SECONDS: Final = 15.0
# The expected duration of a kind of work that has not been measured yet.
UNKNOWN_SECONDS: Final = 0.05
MAX_KINDS: Final = 2_000


@dataclass(eq=False, frozen=True, kw_only=True)
class _Caller:
    """A caller that waits for a slot or holds one. The lowest `rank` is admitted first."""

    kind: Hashable
    client: str
    expected_seconds: float
    rank: float
    is_admitted: asyncio.Future[bool]


class Bulkhead:
    """A limit on concurrency and, optionally, on time, with a bounded wait.

    Without a `share`, callers are admitted in order of arrival. With one, the bulkhead measures how
    long each kind of work takes. Cheap work then goes before expensive work, and a client or a kind
    with a long backlog goes last.

    Args:
        name: Plural noun for the error message and the metrics, such as ``calendars``.
        max_concurrent: Number of slots.
        share: The seconds for which slots may be held per second, on average. None is unlimited.
        wait_seconds: How long a caller may wait for a slot.
    """

    def __init__(
        self,
        name: str,
        max_concurrent: int,
        *,
        share: float | None = None,
        wait_seconds: float = WAIT_SECONDS,
    ) -> None:
        self._name = name
        self._free_slots = max_concurrent
        self._budget = None if share is None else _TimeBudget(share)
        self._wait_seconds = wait_seconds
        self._waiting: list[_Caller] = []
        self._waiting_by_kind = Counter[Hashable]()
        self._waiting_by_client = Counter[Hashable]()
        self._refill_timer: asyncio.TimerHandle | None = None

    @asynccontextmanager
    async def slot(self, kind: Hashable = "", client: str = "") -> AsyncIterator[None]:
        """Hold one slot for the duration of the block.

        Args:
            kind: Names work of similar cost, such as a route and the names of its filters. Omit
                values that a client can vary freely.
            client: The caller's user ID or IP address.

        Raises:
            TooManyRequestsError: The caller was not admitted within `wait_seconds`.
        """
        caller = await self._acquire(kind, client)
        started_at = _now()
        try:
            yield
        finally:
            self._release(caller, _now() - started_at)

    async def _acquire(self, kind: Hashable, client: str) -> _Caller:
        expected_seconds = self._budget.expected_seconds(kind) if self._budget else 0.0
        if self._budget and self._budget.delay(expected_seconds) > self._wait_seconds:
            raise self._rejection()
        backlog = self._waiting_by_kind[kind] + self._waiting_by_client[client]
        caller = _Caller(
            kind=kind,
            client=client,
            expected_seconds=expected_seconds,
            rank=expected_seconds * (1 + backlog),
            is_admitted=asyncio.get_running_loop().create_future(),
        )
        self._enqueue(caller)
        try:
            if not caller.is_admitted.done():
                await asyncio.wait([caller.is_admitted], timeout=self._wait_seconds)
        except asyncio.CancelledError:
            if self._stop_waiting(caller):
                self._release(caller, expected_seconds)
            raise
        if not self._stop_waiting(caller):
            raise self._rejection()
        return caller

    def _release(self, caller: _Caller, seconds: float) -> None:
        self._free_slots += 1
        metrics.BULKHEAD_SECONDS.labels(self._name).inc(seconds)
        if self._budget:
            self._budget.spend(seconds - caller.expected_seconds)
            self._budget.record(caller.kind, seconds)
        self._admit()

    def _enqueue(self, caller: _Caller) -> None:
        bisect.insort(self._waiting, caller, key=lambda waiting: waiting.rank)
        self._waiting_by_kind[caller.kind] += 1
        self._waiting_by_client[caller.client] += 1
        if len(self._waiting) > MAX_WAITING:
            self._dequeue(self._waiting[-1], is_admitted=False)
        self._admit()

    def _dequeue(self, caller: _Caller, *, is_admitted: bool) -> None:
        self._waiting.remove(caller)
        _decrement(self._waiting_by_kind, caller.kind)
        _decrement(self._waiting_by_client, caller.client)
        caller.is_admitted.set_result(is_admitted)

    def _stop_waiting(self, caller: _Caller) -> bool:
        """Take a caller out of the line, and return whether it holds a slot."""
        if not caller.is_admitted.done():
            self._dequeue(caller, is_admitted=False)
            self._admit()
        return caller.is_admitted.result()

    def _admit(self) -> None:
        """Admit the first callers in line while slots are free and their time is paid for."""
        if self._refill_timer:
            self._refill_timer.cancel()
        while self._waiting and self._free_slots:
            caller = self._waiting[0]
            if self._budget:
                # Expensive work pays in advance, so that it leaves no debt for cheap work.
                if delay := self._budget.delay(caller.expected_seconds):
                    self._refill_timer = asyncio.get_running_loop().call_later(delay, self._admit)
                    return
                self._budget.spend(caller.expected_seconds)
            self._free_slots -= 1
            self._dequeue(caller, is_admitted=True)

    def _rejection(self) -> TooManyRequestsError:
        metrics.BULKHEAD_REJECTIONS.labels(self._name).inc()
        return TooManyRequestsError(
            f"too many {self._name} are in progress: try again",
            retry_after=ceil(self._wait_seconds),
        )


class _TimeBudget:
    """A token bucket of seconds, and the recent duration of each kind of work."""

    def __init__(self, share: float) -> None:
        self._share = share
        self._capacity = share * BURST_PERIOD_SECONDS
        # The bucket is full from this time on. Spending moves the time forward.
        self._full_at = float("-inf")
        self._seconds_by_kind: OrderedDict[Hashable, float] = OrderedDict()

    def expected_seconds(self, kind: Hashable) -> float:
        """Return the expected duration of a kind of work, at most the bucket's capacity."""
        return min(self._seconds_by_kind.get(kind, UNKNOWN_SECONDS), self._capacity)

    def record(self, kind: Hashable, seconds: float) -> None:
        """Update the moving average of a kind's duration."""
        self._seconds_by_kind[kind] = (self._seconds_by_kind.pop(kind, seconds) + seconds) / 2
        if len(self._seconds_by_kind) > MAX_KINDS:
            self._seconds_by_kind.popitem(last=False)

    def delay(self, seconds: float) -> float:
        """Return how long it takes until the bucket holds this many seconds."""
        return max(self._full_at - (self._capacity - seconds) / self._share - _now(), 0.0)

    def spend(self, seconds: float) -> None:
        """Take seconds out of the bucket, which can go into debt. A negative amount is a refund."""
        self._full_at = max(self._full_at, _now()) + seconds / self._share


def _decrement(counts: Counter[Hashable], key: Hashable) -> None:
    counts[key] -= 1
    if not counts[key]:
        del counts[key]


def _now() -> float:
    return asyncio.get_running_loop().time()
