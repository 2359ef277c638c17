"""Leader election with a Kubernetes Lease. Only the leader may write."""

import asyncio
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import msgspec

from eventonight_operator.engine import metrics
from eventonight_operator.engine.fencing import LeadershipLostError
from eventonight_operator.kube.client import Kube, KubeError

LEASE_SECONDS = 15.0
RENEW_SECONDS = 10.0
RETRY_SECONDS = 2.0
# Standby operator pods poll the Lease often. They count its expiry from when they notice the last
# renewal, so the poll interval adds to the failover time.
POLL_SECONDS = 1.0
CONFLICT = 409
Document = dict[str, Any]


class ObservedLease(msgspec.Struct, frozen=True):
    """The Lease's last observed holder and renew time, and when they last changed."""

    holder: str = ""
    renewed: str = ""
    since: float = 0.0


class Election:
    """Acquires and renews the leader Lease.

    Another replica's Lease expires when it has not changed for `LEASE_SECONDS` on the local clock,
    so clock skew does not matter. The leader stops writing `RENEW_SECONDS` after the start of its
    last renewal, before any other replica can take over.

    Args:
        kube: Kubernetes API client.
        name: Name of the Lease.
        identity: Name of this replica, stable across container restarts.
        clock: Monotonic clock in seconds.
    """

    def __init__(
        self, kube: Kube, name: str, identity: str, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._kube = kube
        self._name = name
        self._identity = identity
        self._clock = clock
        self._seen = ObservedLease()
        self._until = float("-inf")
        self.last_attempt_at = clock()

    @property
    def leading(self) -> bool:
        """Whether this replica currently holds the leader Lease."""
        return self._clock() < self._until

    def check(self) -> None:
        """Raise `LeadershipLostError` unless this replica is the leader."""
        if not self.leading:
            raise LeadershipLostError(f"{self._identity} does not hold the lease {self._name}")

    async def acquire(self) -> None:
        """Wait until this replica has acquired the leader Lease."""
        acquired = await self._try_acquire_or_renew()
        while not acquired:
            await asyncio.sleep(self._pause())
            acquired = await self._try_acquire_or_renew()
        metrics.LEADER.set(1)

    async def renew_until_lost(self) -> None:
        """Renew the leader Lease periodically, and return when it is lost."""
        while self.leading:
            await asyncio.sleep(RETRY_SECONDS)
            await self._try_acquire_or_renew()
        metrics.LEADER.set(0)

    async def release(self) -> None:
        """Release the Lease so that another replica can take over before it expires."""
        self._until = float("-inf")
        metrics.LEADER.set(0)
        try:
            lease = await self._kube.get("Lease", self._name)
            if lease is not None and lease["spec"].get("holderIdentity") == self._identity:
                lease["spec"] |= {"holderIdentity": "", "renewTime": _now()}
                await self._kube.update(lease)
        except KubeError:
            return

    def _pause(self) -> float:
        """Return the poll delay in seconds, shortened if the current Lease expires sooner."""
        left = self._seen.since + LEASE_SECONDS - self._clock()
        return min(POLL_SECONDS, left) if left > 0 else POLL_SECONDS

    async def _try_acquire_or_renew(self) -> bool:
        started = self.last_attempt_at = self._clock()
        try:
            async with asyncio.timeout(RENEW_SECONDS / 2):
                acquired = await self._take(started)
        except (KubeError, TimeoutError):
            # A failed request does not end leadership while the last renewal is still valid.
            return self.leading
        # Count from the start of the request, when other replicas could first see the renewal.
        self._until = started + RENEW_SECONDS if acquired else float("-inf")
        return acquired

    async def _take(self, now: float) -> bool:
        lease = await self._kube.get("Lease", self._name)
        if lease is None:
            return await self._kube.create(self._document({}))
        spec = lease["spec"]
        holder = spec.get("holderIdentity") or ""
        renewed = spec.get("renewTime") or ""
        if (holder, renewed) != (self._seen.holder, self._seen.renewed):
            self._seen = ObservedLease(holder, renewed, now)
        if holder not in {"", self._identity} and now < self._seen.since + LEASE_SECONDS:
            return False
        try:
            # The update carries the resourceVersion, so only one competing candidate succeeds.
            await self._kube.update(self._document(lease))
        except KubeError as error:
            if error.status == CONFLICT:
                return False
            raise
        return True

    def _document(self, lease: Document) -> Document:
        before = lease.get("spec", {})
        is_holder = before.get("holderIdentity") == self._identity
        metadata = lease.get("metadata", {"name": self._name})
        return {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": metadata,
            "spec": {
                "holderIdentity": self._identity,
                "leaseDurationSeconds": int(LEASE_SECONDS),
                "acquireTime": before.get("acquireTime") if is_holder else _now(),
                "renewTime": _now(),
                "leaseTransitions": before.get("leaseTransitions", 0) + (not is_holder),
            },
        }


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
