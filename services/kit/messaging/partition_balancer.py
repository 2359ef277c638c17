"""Balances a queue's partitions across the replicas of a service.

RabbitMQ keeps the first consumer of a partition active, so new replicas would stay on standby
forever. A replica with more than its fair share therefore releases the surplus partitions between
two batches, and reconnects as a standby.
"""

import asyncio
import math
import uuid
from collections.abc import Awaitable, Callable
from datetime import timedelta

from services.kit.storage import leases
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Mongo

REBALANCE_SECONDS = 5.0
# A service instance that has not renewed its lease for this long counts as stopped.
TERM = timedelta(seconds=15)


class ReplicaCounter:
    """Counts the service instances that consume a queue, using one lease per instance.

    Args:
        database: The service's database.
        queue: Queue name.
    """

    def __init__(self, database: Mongo, queue: str) -> None:
        self._database = database
        self._prefix = f"reader of {queue}: "
        self._lease = Lease(database, f"{self._prefix}{uuid.uuid4()}", term=TERM)

    async def count(self) -> int:
        """Renew this process's lease and return how many service instances consume the queue."""
        await self._lease.claim()
        return await leases.count(self._database, self._prefix)


class PartitionBalancer:
    """Tracks the queue partitions that this process consumes, and decides which to release.

    Args:
        partitions: Total number of partitions.
        count: Returns the number of replicas.
    """

    def __init__(self, partitions: int, count: Callable[[], Awaitable[int]]) -> None:
        self._partitions = partitions
        self._count = count
        self._active: list[str] = []
        self._surplus: frozenset[str] = frozenset()

    def should_consume(self, partition: str) -> bool:
        """Record that this process consumes a queue partition, and return whether it may go on.

        False means that the partition must be handed to another service instance.
        """
        if partition not in self._active:
            self._active.append(partition)
        return partition not in self._surplus

    def release(self, partition: str) -> None:
        """Record that this process no longer consumes a queue partition."""
        self._surplus -= {partition}
        if partition in self._active:
            self._active.remove(partition)

    async def rebalance(self) -> None:
        """Mark queue partitions for handover if this process has more than an even share.

        The most recently acquired partitions are handed over first.
        """
        share = math.ceil(self._partitions / max(await self._count(), 1))
        self._surplus = frozenset(self._active[share:])

    async def run(self) -> None:
        """Rebalance the partitions periodically until cancelled."""
        while True:
            await self.rebalance()
            await asyncio.sleep(REBALANCE_SECONDS)
