"""Balances a queue's partitions across the replicas of a service.

RabbitMQ keeps the first consumer of a partition active, so new replicas would stay on standby
forever. A replica with more than its fair share therefore releases the surplus partitions between
two messages, and reconnects as a standby.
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
# A replica that has not renewed its lease for this long is no longer counted.
TERM = timedelta(seconds=15)


class ReplicaCounter:
    """Counts the replicas that consume a queue, using one lease per replica.

    Args:
        database: The service's database.
        queue: Queue name.
    """

    def __init__(self, database: Mongo, queue: str) -> None:
        self._database = database
        self._prefix = f"reader of {queue}: "
        self._lease = Lease(database, f"{self._prefix}{uuid.uuid4()}", term=TERM)

    async def count(self) -> int:
        """Renew this replica's lease and return the number of live replicas."""
        await self._lease.claim()
        return await leases.count(self._database, self._prefix)


class PartitionBalancer:
    """Tracks the partitions that this replica consumes, and decides which to release.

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
        """Record a partition as active on this replica. Return False if it must be released."""
        if partition not in self._active:
            self._active.append(partition)
        return partition not in self._surplus

    def release(self, partition: str) -> None:
        """Record that this replica no longer consumes a partition."""
        self._surplus -= {partition}
        if partition in self._active:
            self._active.remove(partition)

    async def rebalance(self) -> None:
        """Mark the most recently acquired partitions above this replica's share for release."""
        share = math.ceil(self._partitions / max(await self._count(), 1))
        self._surplus = frozenset(self._active[share:])

    async def run(self) -> None:
        """Rebalance the partitions periodically until cancelled."""
        while True:
            await self.rebalance()
            await asyncio.sleep(REBALANCE_SECONDS)
