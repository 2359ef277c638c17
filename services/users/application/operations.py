"""Platform health and dead letters for administrators. Neither depends on Prometheus."""

import asyncio
from dataclasses import dataclass
from typing import Literal, Protocol

import msgspec

from services.contracts.errors import NotFoundError
from services.contracts.service_status import OutboxBacklog
from services.contracts.topology import QUEUES
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Transaction

MAX_DEAD_LETTERS = 100
MAX_HEALTHY_OUTBOX_SECONDS = 60
MAX_HEALTHY_QUEUE_DEPTH = 1_000

ServiceState = Literal["ok", "degraded", "unreachable"]


class ServiceHealth(msgspec.Struct, frozen=True, kw_only=True):
    """The health of one replica of a service. `errors` has an entry for each dependency."""

    name: str
    is_reachable: bool = False
    is_ready: bool = False
    errors: dict[str, str | None] = {}
    version: str | None = None
    outbox: OutboxBacklog | None = None

    @property
    def state(self) -> ServiceState:
        """Whether the service responds, is ready and publishes its messages in time."""
        if not self.is_reachable:
            return "unreachable"
        is_delayed = self.outbox and self.outbox.oldest_seconds > MAX_HEALTHY_OUTBOX_SECONDS
        return "ok" if self.is_ready and not is_delayed else "degraded"


class QueueHealth(msgspec.Struct, frozen=True, kw_only=True):
    """A queue's counts, which are ``None`` if the broker did not report them."""

    name: str
    service: str
    messages: int | None = None
    consumers: int | None = None
    dead_letters: int | None = None

    @property
    def is_healthy(self) -> bool:
        """Whether the queue is consumed, and has neither a backlog nor dead letters."""
        has_backlog = (self.messages or 0) > MAX_HEALTHY_QUEUE_DEPTH
        return bool(self.consumers) and self.dead_letters == 0 and not has_backlog


class PlatformHealth(msgspec.Struct, frozen=True):
    """The health of all services and queues."""

    services: list[ServiceHealth]
    queues: list[QueueHealth]

    @property
    def is_healthy(self) -> bool:
        """Whether nothing needs attention."""
        are_services_ok = all(service.state == "ok" for service in self.services)
        return are_services_ok and all(queue.is_healthy for queue in self.queues)


class DeadLetterSummary(msgspec.Struct, frozen=True, kw_only=True):
    """A dead letter without its payload, which can contain a private chat message."""

    message_id: str
    type: str
    reason: str
    key: str
    occurred_at: str | None


class ServiceProbes(Protocol):
    """Queries the services' health endpoints."""

    async def check_all(self) -> list[ServiceHealth]:
        """Return the health of every service, including unreachable ones."""
        ...


class Queues(Protocol):
    """The queues of all services."""

    async def check_all(self) -> list[QueueHealth]:
        """Return every queue, even if the broker is unreachable."""
        ...

    async def dead_letters(self, queue: str, limit: int) -> list[DeadLetterSummary]:
        """Return a queue's oldest dead letters."""
        ...

    async def replay(self, queue: str, limit: int) -> int:
        """Return the oldest dead letters to their queue, and return their number."""
        ...


@dataclass(frozen=True, kw_only=True)
class Operations:
    """Reports the platform's health, and lists and replays dead letters."""

    services: ServiceProbes
    queues: Queues
    outbox: Outbox
    transaction: Transaction

    async def health(self) -> PlatformHealth:
        """Check all services and queues concurrently."""
        services, queues = await asyncio.gather(self.services.check_all(), self.queues.check_all())
        return PlatformHealth(services, queues)

    async def dead_letters(self, queue: str) -> list[DeadLetterSummary]:
        """Return a queue's oldest dead letters.

        Raises:
            NotFoundError: The queue is unknown.
            UnavailableError: The broker is unreachable.
        """
        _check_known(queue)
        return await self.queues.dead_letters(queue, MAX_DEAD_LETTERS)

    async def replay(self, caller: Identity, queue: str, limit: int) -> int:
        """Replay a queue's oldest dead letters, and return their number.

        No transaction includes the broker, so the attempt is audited before it starts.

        Raises:
            NotFoundError: The queue is unknown.
            UnavailableError: The broker is unreachable, or the queue is full.
        """
        _check_known(queue)
        await self.transaction(
            lambda: audit.record_admin_action(self.outbox, caller, "queue.replay", queue)
        )
        return await self.queues.replay(queue, limit)


def _check_known(queue: str) -> None:
    if all(queue != known.name for known in QUEUES):
        raise NotFoundError("no such queue")
