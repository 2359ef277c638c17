"""Declares queues in a test's RabbitMQ virtual host, using the operator's reconciler."""

from typing import Any

import msgspec

from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.reconcile import ReconcileContext, attempt
from eventonight_operator.spec import Messaging, Unsafe
from eventonight_operator.systems.rabbitmq import RabbitMQ
from servers import Servers
from services.contracts.topology import Queue

OWNER = Ownership("default/test")
SINGLE = Unsafe(allow_single_member=True)


def messaging_of(servers: Servers, vhost: str, queues: list[Any]) -> Messaging:
    """Return a messaging spec that has only the given queues, bound to every routing key."""
    document = msgspec.to_builtins(servers.setup.resource.spec.messaging)
    document |= {
        "vhost": vhost.rpartition("/")[2],
        "users": [],
        "exchanges": document["exchanges"][:1],
        "queues": queues,
        "bindings": [
            {"exchange": "eventonight", "queue": queue["name"], "routingKey": "#"}
            for queue in queues
        ],
    }
    return msgspec.convert(document, Messaging)


async def declare(servers: Servers, vhost: str, queue: Queue) -> None:
    """Declare a service's queue with its partitions, dead-letter queue and policy."""
    declared = {"name": queue.name, "owner": queue.owner, "partitions": queue.partitions}
    system = RabbitMQ(messaging_of(servers, vhost, [declared]), SINGLE, servers.setup.paths.secrets)
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER))
    assert outcome.ready, outcome
