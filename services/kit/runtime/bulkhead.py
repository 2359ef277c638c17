"""Limits the concurrency and the total time of expensive work, so that it cannot starve the rest.

A bulkhead with a `share` is a token bucket whose tokens are seconds (ADR 116). Callers are charged
for the time that they hold a slot, and wait in line while the bucket is empty. A client that has
used more than half of the share is *heavy*, and gets only the time that the others leave.
"""

import asyncio
import bisect
from collections import Counter, OrderedDict
from collections.abc import AsyncIterator, Hashable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from math import ceil, inf
from operator import attrgetter
from typing import Final, TypeVar

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime import metrics

WAIT_SECONDS: Final = 10.0
MAX_WAITING: Final = 1_000
# An idle bulkhead saves its share of this period for a burst.
BURST_PERIOD_SECONDS: Final = 15.0
# The expected duration of a kind of work that has not been measured yet.
UNKNOWN_SECONDS: Final = 0.05
# Work that recently took at most this long may borrow time while the bucket is empty.
SHORT_SECONDS: Final = 0.25
# A client stays heavy for at most about this long, even after a large export.
MAX_HEAVY_SECONDS: Final = 60.0
MAX_KINDS: Final = 2_000
MAX_CLIENTS: Final = 10_000
_RANK: Final = attrgetter("rank")

Key = TypeVar("Key")
Value = TypeVar("Value")


@dataclass(eq=False, kw_only=True)
class _Caller:
    """A caller that waits for a slot or holds one. The lowest `rank` is admitted first."""

    kind: Hashable
    client: str
    backlog: int
    is_admitted: asyncio.Future[bool]
    is_heavy: bool = False
    expected_seconds: float = 0.0
    charged: list["_TokenBucket"] = field(default_factory=list)

    @property
    def rank(self) -> tuple[bool, float]:
        return self.is_heavy, self.expected_seconds * (1 + self.backlog)

    @property
    def work(self) -> Hashable:
        """The key under which durations are averaged. Heavy clients have separate averages."""
        return self.kind, self.is_heavy


class Bulkhead:
    """A limit on concurrency and, optionally, on time, with a bounded wait.

    Without a `share`, callers are admitted in order of arrival. With one, the bulkhead measures how
    long each kind of work takes. Cheap work then goes before expensive work, and a client or a kind
    with a long backlog goes later. Heavy clients go last.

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
        caller = _Caller(
            kind=kind,
            client=client,
            backlog=self._waiting_by_kind[kind] + self._waiting_by_client[client],
            is_admitted=asyncio.get_running_loop().create_future(),
        )
        if self._budget:
            self._budget.estimate(caller)
            if self._budget.delay(caller) > self._wait_seconds:
                raise self._rejection()
        self._enqueue(caller)
        try:
            if not caller.is_admitted.done():
                await asyncio.wait([caller.is_admitted], timeout=self._wait_seconds)
        except asyncio.CancelledError:
            if self._stop_waiting(caller):
                self._release(caller, caller.expected_seconds)
            raise
        if not self._stop_waiting(caller):
            raise self._rejection()
        return caller

    def _release(self, caller: _Caller, seconds: float) -> None:
        self._free_slots += 1
        metrics.BULKHEAD_SECONDS.labels(self._name).inc(seconds)
        for bucket in caller.charged:
            bucket.spend(seconds - caller.expected_seconds)
        if self._budget:
            self._budget.record(caller, seconds)
        self._admit()

    def _enqueue(self, caller: _Caller) -> None:
        bisect.insort(self._waiting, caller, key=_RANK)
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
                # The client can have become heavy while this caller was waiting.
                if not caller.is_heavy and self._budget.is_heavy(caller.client):
                    self._budget.estimate(caller)
                    bisect.insort(self._waiting, self._waiting.pop(0), key=_RANK)
                    continue
                delay = self._budget.delay(caller)
                if delay > self._wait_seconds:
                    self._dequeue(caller, is_admitted=False)
                    continue
                if delay:
                    self._refill_timer = asyncio.get_running_loop().call_later(delay, self._admit)
                    return
                caller.charged.extend(self._budget.pay(caller.expected_seconds))
            self._free_slots -= 1
            self._dequeue(caller, is_admitted=True)

    def _rejection(self) -> TooManyRequestsError:
        metrics.BULKHEAD_REJECTIONS.labels(self._name).inc()
        return TooManyRequestsError(
            f"too many {self._name} are in progress: try again",
            retry_after=ceil(self._wait_seconds),
        )


class _TokenBucket:
    """Seconds that accumulate at `share` per second."""

    def __init__(self, share: float) -> None:
        self._share = share
        self.capacity = share * BURST_PERIOD_SECONDS
        # The bucket is full from this time on. Spending moves the time forward.
        self._full_at = -inf

    def delay(self, seconds: float) -> float:
        """Return how long it takes until the bucket holds this many seconds."""
        return max(self._full_at - (self.capacity - seconds) / self._share - _now(), 0.0)

    def spend(self, seconds: float) -> None:
        """Take seconds out of the bucket, which can go into debt. A negative amount is a refund."""
        self._full_at = max(self._full_at, _now()) + seconds / self._share


class _TimeBudget:
    """A share of time, the recent duration of each kind of work, and each client's recent use.

    Work pays its expected duration in advance, so only unexpectedly slow work leaves a debt. Short
    work can then borrow at half the rate, and the other half repays the debt. A heavy client cannot
    borrow, and must leave half of the bucket for the others.
    """

    def __init__(self, share: float) -> None:
        self._share = share
        self._total = _TokenBucket(share)
        self._loans = _TokenBucket(share / 2)
        self._reserve = self._total.capacity / 2
        self._seconds_by_work: OrderedDict[Hashable, float] = OrderedDict()
        self._usage_by_client: OrderedDict[str, _TokenBucket] = OrderedDict()

    def is_heavy(self, client: str) -> bool:
        """Return whether a client has recently used more than half of the share."""
        usage = self._usage_by_client.get(client)
        return usage is not None and usage.delay(0) > 0

    def estimate(self, caller: _Caller) -> None:
        """Set whether a caller is heavy, and its expected duration."""
        caller.is_heavy = self.is_heavy(caller.client)
        seconds = self._seconds_by_work.get(caller.work, UNKNOWN_SECONDS)
        caller.expected_seconds = min(seconds, self._reserve)

    def record(self, caller: _Caller, seconds: float) -> None:
        """Update the client's use, and the moving average of the work's duration."""
        if caller.client:
            usage = self._usage_by_client.pop(caller.client, None) or _TokenBucket(self._share / 2)
            if usage.delay(0) < MAX_HEAVY_SECONDS:
                usage.spend(seconds)
            _store(self._usage_by_client, caller.client, usage, MAX_CLIENTS)
        # Work that makes its client heavy must not raise the average of the other clients.
        caller.is_heavy |= self.is_heavy(caller.client)
        average = (self._seconds_by_work.pop(caller.work, seconds) + seconds) / 2
        _store(self._seconds_by_work, caller.work, average, MAX_KINDS)

    def delay(self, caller: _Caller) -> float:
        """Return how long a caller must wait until it can pay its expected duration."""
        seconds = caller.expected_seconds
        if caller.is_heavy:
            return self._total.delay(seconds + self._reserve)
        delay = self._total.delay(seconds)
        is_short = self._seconds_by_work.get(caller.work, inf) <= SHORT_SECONDS
        return min(delay, self._loans.delay(seconds)) if is_short else delay

    def pay(self, seconds: float) -> list[_TokenBucket]:
        """Spend seconds, borrowing them if necessary. Return the buckets that were charged."""
        buckets = [self._total, self._loans] if self._total.delay(seconds) else [self._total]
        for bucket in buckets:
            bucket.spend(seconds)
        return buckets


def _store(cache: OrderedDict[Key, Value], key: Key, value: Value, max_size: int) -> None:
    cache[key] = value
    if len(cache) > max_size:
        cache.popitem(last=False)


def _decrement(counts: Counter[Hashable], key: Hashable) -> None:
    counts[key] -= 1
    if not counts[key]:
        del counts[key]


def _now() -> float:
    return asyncio.get_running_loop().time()
