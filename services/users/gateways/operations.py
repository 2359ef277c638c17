"""Reads the health of the services over HTTP, and their queues over AMQP."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import TypeVar

import httpx
import msgspec

from services.contracts.errors import UnavailableError
from services.contracts.service_status import STATUS_PATH, ServiceStatus
from services.contracts.topology import QUEUES, Queue
from services.kit.messaging import dlq
from services.kit.messaging.broker import Broker
from services.kit.messaging.queue_inspector import QueueState, read_states
from services.users.application.operations import DeadLetterSummary, QueueHealth, ServiceHealth

# A service needs up to two seconds to report that a dependency does not respond.
CHECK_SECONDS = 4.0

T = TypeVar("T")


class _Dependency(msgspec.Struct):
    error: str | None = None


class _Readiness(msgspec.Struct):
    status: str
    dependencies: dict[str, _Dependency]


@dataclass(frozen=True, kw_only=True)
class HttpServiceProbes:
    """Queries the health endpoints under `urls`, the base URLs by service name."""

    urls: Mapping[str, str]
    tokens: httpx.Auth
    client: httpx.AsyncClient

    async def check_all(self) -> list[ServiceHealth]:
        """Return the health of every service, including unreachable ones."""
        return await asyncio.gather(*map(self._check, self.urls))

    async def _check(self, name: str) -> ServiceHealth:
        url = self.urls[name].rstrip("/")
        # Unlike the status, the readiness is available while MongoDB or Keycloak is down.
        readiness, status = await asyncio.gather(
            self._get(f"{url}/health/ready", _Readiness, auth=None),
            self._get(f"{url}{STATUS_PATH}", ServiceStatus, auth=self.tokens),
        )
        if readiness is None:
            return ServiceHealth(name=name)
        return ServiceHealth(
            name=name,
            is_reachable=True,
            is_ready=readiness.status == "OK",
            errors={key: dependency.error for key, dependency in readiness.dependencies.items()},
            version=status.version if status else None,
            outbox=status.outbox if status else None,
        )

    async def _get(self, url: str, body_type: type[T], auth: httpx.Auth | None) -> T | None:
        with suppress(httpx.HTTPError, msgspec.DecodeError, TimeoutError, UnavailableError):
            async with asyncio.timeout(CHECK_SECONDS):
                response = await self.client.get(url, auth=auth)
            return msgspec.json.decode(response.content, type=body_type)
        return None


@dataclass(frozen=True)
class BrokerQueues:
    """The queues of all services in RabbitMQ."""

    broker: Broker

    async def check_all(self) -> list[QueueHealth]:
        """Return every queue, even if the broker is unreachable."""
        names = [name for queue in QUEUES for name in queue.physical_names]
        names += [queue.name + dlq.SUFFIX for queue in QUEUES]
        states = await read_states(self.broker, names, seconds=CHECK_SECONDS)
        return [_queue_health(queue, states) for queue in QUEUES]

    async def dead_letters(self, queue: str, limit: int) -> list[DeadLetterSummary]:
        """Return a queue's oldest dead letters."""
        return [
            DeadLetterSummary(
                message_id=letter.message_id,
                type=letter.routing_key,
                reason=letter.reason,
                key=letter.key,
                occurred_at=letter.occurred_at,
            )
            for letter in await dlq.show(self.broker, queue, limit=limit)
        ]

    async def replay(self, queue: str, limit: int) -> int:
        """Return the oldest dead letters to their queue, and return their number."""
        return await dlq.replay(self.broker, queue, limit=limit)


def _queue_health(queue: Queue, states: Mapping[str, QueueState]) -> QueueHealth:
    partitions = [states[name] for name in queue.physical_names if name in states]
    is_complete = len(partitions) == queue.partitions
    dead_letters = states.get(queue.name + dlq.SUFFIX)
    return QueueHealth(
        name=queue.name,
        service=queue.owner,
        messages=sum(partition.ready for partition in partitions) if is_complete else None,
        consumers=min(partition.consumers for partition in partitions) if is_complete else None,
        dead_letters=dead_letters.ready if dead_letters else None,
    )
