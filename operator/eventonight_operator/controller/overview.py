"""Live data that changes too often for the resource status: queue depths and member states."""

import asyncio
from collections.abc import Awaitable, Mapping
from typing import TypeVar

import msgspec

from eventonight_operator.controller.installation import Installation
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.systems.rabbitmq import topology

TIMEOUT_SECONDS = 15.0
T = TypeVar("T")


class Overview(msgspec.Struct, frozen=True, kw_only=True):
    """Current state of the RabbitMQ queues and MongoDB replica sets.

    Args:
        queues: Message count and dead-letter count per declared queue (``None`` if unknown).
        members: State of each member, by replica set and host.
    """

    queues: dict[str, tuple[int | None, int | None]]
    members: dict[str, dict[str, str]]


async def overview_of(installation: Installation) -> Overview:
    """Query RabbitMQ and MongoDB for their state. Unreachable systems yield no values."""
    spec = installation.resource.spec
    names = [replica_set.name for replica_set in spec.mongodb.replica_sets]
    depths, states = await asyncio.gather(
        _or_empty(installation.broker.depths()),
        asyncio.gather(*(_or_empty(installation.database.member_states(name)) for name in names)),
    )
    return Overview(
        queues={queue.name: _counts(queue.name, depths) for queue in spec.messaging.queues},
        members=dict(zip(names, states, strict=True)),
    )


async def _or_empty(query: Awaitable[dict[str, T]]) -> dict[str, T]:
    try:
        return await asyncio.wait_for(query, TIMEOUT_SECONDS)
    except (TimeoutError, SystemFaultError):
        return {}


def _counts(name: str, depths: Mapping[str, int | None]) -> tuple[int | None, int | None]:
    """Return a queue's message count across all partitions, and its dead-letter count."""
    partitions = {
        queue: depth for queue, depth in depths.items() if topology.declared_queue(queue, [name])
    }
    dead = partitions.pop(f"{name}.dlq", None)
    known = [depth for depth in partitions.values() if depth is not None]
    return sum(known) if known and len(known) == len(partitions) else None, dead
