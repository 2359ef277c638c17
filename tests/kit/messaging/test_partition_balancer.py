"""Tests for balancing queue partitions across replicas, using a simulated broker."""

import asyncio

from hypothesis import given
from hypothesis import strategies as st

from services.kit.messaging.partition_balancer import PartitionBalancer


class FakeBroker:
    """Simulates single active consumers: each partition's first subscriber is the active one."""

    def __init__(self, partitions: int, replicas: int) -> None:
        self._subscribers = {f"q.{index}": list(range(replicas)) for index in range(partitions)}

        async def count() -> int:
            return replicas

        self._replicas = [PartitionBalancer(partitions, count) for _ in range(replicas)]

    async def run_round(self) -> int:
        """Deliver a message per partition, rebalance, and return how many partitions moved."""
        for name, subscribers in self._subscribers.items():
            self._replicas[subscribers[0]].should_consume(name)
        for replica in self._replicas:
            await replica.rebalance()
        moved = 0
        for name, subscribers in self._subscribers.items():
            if not self._replicas[subscribers[0]].should_consume(name):
                self._replicas[subscribers[0]].release(name)
                subscribers.append(subscribers.pop(0))
                moved += 1
        return moved

    @property
    def max_share(self) -> int:
        """The largest number of partitions that any replica consumes."""
        owners = [subscribers[0] for subscribers in self._subscribers.values()]
        return max(map(owners.count, owners))


@given(st.integers(1, 32), st.integers(1, 40))
def test_no_replica_consumes_more_than_fair_share_of_partitions(
    partitions: int, replicas: int
) -> None:
    async def spread() -> int:
        broker = FakeBroker(partitions, replicas)
        for _ in range(replicas):
            if not await broker.run_round():
                break
        assert not await broker.run_round()
        return broker.max_share

    assert asyncio.run(spread()) == -(-partitions // replicas)


async def test_single_replica_releases_no_partitions() -> None:
    broker = FakeBroker(4, 1)
    assert [await broker.run_round() for _ in range(3)] == [0, 0, 0]
