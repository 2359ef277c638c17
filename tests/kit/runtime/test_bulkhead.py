"""Tests for the `Bulkhead` limits, on an event loop with a simulated clock."""

import asyncio
import selectors
from collections import Counter
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

import pytest

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime import bulkhead
from services.kit.runtime.bulkhead import BURST_PERIOD_SECONDS, Bulkhead

SHARE = 0.2
FLOOD_SECONDS = 100
Simulate = Callable[[Coroutine[Any, Any, None]], None]


class SimulatedTime(selectors.SelectSelector):
    """A selector that advances a clock instead of sleeping."""

    now = 0.0

    def select(self, timeout: float | None = None) -> list[Any]:
        assert timeout is not None, "every task waits forever"
        self.now += max(timeout, 1e-6)
        return []


@pytest.fixture
def simulate() -> Iterator[Simulate]:
    clock = SimulatedTime()

    class Loop(asyncio.SelectorEventLoop):
        def time(self) -> float:
            return clock.now

    with asyncio.Runner(loop_factory=lambda: Loop(clock)) as runner:
        yield runner.run


class Traffic:
    """Sends work through a bulkhead, and records the results by kind."""

    def __init__(self, limit: Bulkhead) -> None:
        self.limit = limit
        self.served: list[str] = []
        self.rejected = Counter[str]()
        self.seconds = 0.0

    async def send(self, kind: str, seconds: float, client: str = "") -> None:
        try:
            async with self.limit.slot(kind, client):
                self.served.append(kind)
                self.seconds += seconds
                await asyncio.sleep(seconds)
        except TooManyRequestsError:
            self.rejected[kind] += 1

    async def sustain(self, per_second: int, kind: str, seconds: float, client: str = "") -> None:
        """Send at a constant rate. Without a client, each request comes from a new one."""
        async with asyncio.TaskGroup() as tasks:
            for number in range(FLOOD_SECONDS * per_second):
                tasks.create_task(self.send(kind, seconds, client or f"{kind} {number}"))
                await asyncio.sleep(1 / per_second)


def test_full_bulkhead_admits_in_order_and_rejects_after_timeout(simulate: Simulate) -> None:
    traffic = Traffic(Bulkhead("documents", 1))

    async def run() -> None:
        await asyncio.gather(*(traffic.send(kind, 4) for kind in "abcd"))
        await traffic.send("e", 4)

    simulate(run())
    assert traffic.served == list("abce")
    assert traffic.rejected == {"d": 1}


@pytest.mark.parametrize("flood_cost", [0.01, 0.1, 1.0])
def test_flood_from_many_clients_gets_only_the_share_and_a_venue_is_served(
    simulate: Simulate, flood_cost: float
) -> None:
    traffic = Traffic(Bulkhead("searches", 2, share=SHARE, wait_seconds=5))

    async def run() -> None:
        await traffic.send("flood", flood_cost)
        await asyncio.gather(
            traffic.sustain(40, "flood", flood_cost), traffic.sustain(4, "honest", 0.02, "venue")
        )

    simulate(run())
    assert traffic.rejected["flood"]
    assert not traffic.rejected["honest"]
    assert traffic.seconds >= SHARE * FLOOD_SECONDS
    assert traffic.seconds <= SHARE * (FLOOD_SECONDS + 1.5 * BURST_PERIOD_SECONDS + 5) + flood_cost


def test_short_work_is_served_while_unexpectedly_slow_work_is_repaid(simulate: Simulate) -> None:
    traffic = Traffic(Bulkhead("searches", 2, share=SHARE, wait_seconds=5))

    async def run() -> None:
        await traffic.send("honest", 0.02)
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(traffic.sustain(2, "honest", 0.02, "venue"))
            for number in range(10 * FLOOD_SECONDS):
                tasks.create_task(traffic.send(f"new kind {number}", 3, str(number)))
                await asyncio.sleep(0.1)

    simulate(run())
    assert not traffic.rejected["honest"]
    assert traffic.seconds <= SHARE * (FLOOD_SECONDS + 1.5 * BURST_PERIOD_SECONDS + 5) + 2 * 3


def test_flood_from_one_client_does_not_block_the_same_kind_for_others(simulate: Simulate) -> None:
    traffic = Traffic(Bulkhead("searches", 2, share=SHARE, wait_seconds=5))

    async def run() -> None:
        flood = asyncio.create_task(traffic.sustain(40, "search", 0.05, "stranger"))
        for _ in range(10):
            await asyncio.sleep(5)
            async with traffic.limit.slot("search", "visitor"):
                await asyncio.sleep(0.05)
        await flood

    simulate(run())
    assert traffic.rejected["search"]


@pytest.mark.parametrize("connections", [1, 3, 8])
@pytest.mark.parametrize(("kind", "flood_cost"), [("pdf", 1.0), ("pdf", 3.0), ("list", 0.01)])
def test_heavy_client_gets_only_the_time_that_others_leave(
    simulate: Simulate, connections: int, kind: str, flood_cost: float
) -> None:
    limit = Bulkhead("reads", 2, share=SHARE, wait_seconds=5)
    flood = Traffic(limit)
    honest = Traffic(limit)

    async def repeat() -> None:
        while True:
            await flood.send(kind, flood_cost, "stranger")
            await asyncio.sleep(0.01)

    async def run() -> None:
        async with asyncio.TaskGroup() as tasks:
            floods = [tasks.create_task(repeat()) for _ in range(connections)]
            # The first requests of the flood are not known to be slow, and can leave a debt.
            await asyncio.sleep(2 * BURST_PERIOD_SECONDS)
            await asyncio.gather(honest.sustain(1, "pdf", 0.02), honest.sustain(1, "door", 0.06))
            for task in floods:
                task.cancel()

    simulate(run())
    assert not honest.rejected
    assert flood.seconds + honest.seconds >= SHARE * FLOOD_SECONDS


def test_caller_is_rejected_without_waiting_if_the_debt_outlasts_the_wait(
    simulate: Simulate,
) -> None:
    traffic = Traffic(Bulkhead("counts", 2, share=SHARE, wait_seconds=1))

    async def run() -> None:
        await traffic.send("slow", BURST_PERIOD_SECONDS)
        started_at = asyncio.get_running_loop().time()
        await traffic.send("during the debt", 0)
        assert asyncio.get_running_loop().time() == started_at
        await asyncio.sleep(BURST_PERIOD_SECONDS / SHARE)
        await traffic.send("slow", 0)

    simulate(run())
    assert traffic.served == ["slow", "slow"]


def test_full_line_rejects_the_last_ranked_caller(
    simulate: Simulate, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulkhead, "MAX_WAITING", 2)
    traffic = Traffic(Bulkhead("searches", 1, share=SHARE))

    async def run() -> None:
        flood = [traffic.send("flood", 0.01, "stranger") for _ in range(3)]
        await asyncio.gather(*flood, traffic.send("honest", 0.01, "visitor"))

    simulate(run())
    assert traffic.served == ["flood", "flood", "honest"]


@pytest.mark.parametrize("is_admitted", [False, True])
def test_cancelled_caller_does_not_keep_a_slot(simulate: Simulate, *, is_admitted: bool) -> None:
    traffic = Traffic(Bulkhead("documents", 1))

    async def run() -> None:
        async with traffic.limit.slot():
            waiting = asyncio.create_task(traffic.send("cancelled", 1))
            await asyncio.sleep(1)
            if not is_admitted:
                waiting.cancel()
                await asyncio.sleep(1)
        waiting.cancel()
        await traffic.send("next", 1)

    simulate(run())
    assert traffic.served == ["next"]
