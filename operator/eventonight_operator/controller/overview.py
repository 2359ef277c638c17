"""What changes too often for a resource's status: depths of queues, states of members."""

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
    """How broker and database are.

    Args:
        queues: per declared queue, its messages and its dead letters; ``None`` is unknown.
        members: per replica set, the state of each member.
    """

    queues: dict[str, tuple[int | None, int | None]]
    members: dict[str, dict[str, str]]


async def overview_of(now: Installation) -> Overview:
    """Ask broker and database; of one that does not answer, nothing is known."""
    spec = now.resource.spec
    names = [replica_set.name for replica_set in spec.mongodb.replica_sets]
    depths, states = await asyncio.gather(
        _or_nothing(now.broker.depths()),
        asyncio.gather(*(_or_nothing(now.database.member_states(name)) for name in names)),
    )
    return Overview(
        queues={queue.name: _counts(queue.name, depths) for queue in spec.messaging.queues},
        members=dict(zip(names, states, strict=True)),
    )


async def _or_nothing(answer: Awaitable[dict[str, T]]) -> dict[str, T]:
    try:
        return await asyncio.wait_for(answer, TIMEOUT_SECONDS)
    except (TimeoutError, SystemFaultError):
        return {}


def _counts(name: str, depths: Mapping[str, int | None]) -> tuple[int | None, int | None]:
    """Return the messages in all partitions of a queue, and its dead letters."""
    own = {queue: depth for queue, depth in depths.items() if topology.logical(queue, [name])}
    dead = own.pop(f"{name}.dlq", None)
    known = [depth for depth in own.values() if depth is not None]
    return sum(known) if known and len(known) == len(own) else None, dead
