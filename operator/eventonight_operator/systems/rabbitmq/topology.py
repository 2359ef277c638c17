"""Translates ``spec.messaging`` into the desired RabbitMQ objects."""

import re
from collections.abc import Iterable
from typing import Any, NamedTuple

from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import Fields, Key, Objects
from eventonight_operator.spec import Messaging, Queue

NAME = "rabbitmq"
HASH_TYPE = "x-consistent-hash"
AS_IN_SECRET = "as in its Secret"  # noqa: S105 - A placeholder, not a password.
GROUP_SIZE = "x-quorum-initial-group-size"
QUEUE_ARGUMENTS = {"x-queue-type": "quorum", "x-single-active-consumer": True}
DEAD_ARGUMENTS = {"x-queue-type": "quorum"}
# Default priority of declared policies. It is raised when an undeclared policy competes.
PRIORITY = 10
# An effectively unlimited delivery limit. RabbitMQ before 4.0 does not accept -1.
UNLIMITED = 10**9
_DOT = "\\."
_PART = re.compile(r"\.(dlq|partitions|\d+)$")


FULL_ACCESS = {"configure": ".*", "write": ".*", "read": ".*"}


def desired(spec: Messaging, administrator: str) -> Objects:
    """Return the desired RabbitMQ objects in creation order.

    Args:
        spec: The resource's ``messaging`` section.
        administrator: The operator's username, which needs permissions in the vhost first.
    """
    objects: dict[Key, Fields] = {("vhost", spec.vhost): {"tracing": False}}
    objects["permission", administrator] = FULL_ACCESS
    for user in spec.users:
        permissions = user.permissions
        objects["user", user.name] = {"password": AS_IN_SECRET, "tags": []}
        objects["permission", user.name] = {
            "configure": permissions.configure,
            "write": permissions.write,
            "read": permissions.read,
        }
    for exchange in spec.exchanges:
        objects["exchange", exchange.name] = _exchange(exchange.type)
    for queue in spec.queues:
        objects |= _queue_objects(queue)
    for binding in spec.bindings:
        queue = next(queue for queue in spec.queues if queue.name == binding.queue)
        target = ("e", _hash_exchange(queue)) if queue.partitions > 1 else ("q", queue.name)
        objects |= [_binding(binding.exchange, *target, binding.routing_key)]
    return objects


def declared_entries(spec: Messaging) -> frozenset[str]:
    """Return the inventory entries of the declared vhost, users, exchanges and queues."""
    keys: list[Key] = [("vhost", spec.vhost)]
    keys += [("user", user.name) for user in spec.users]
    keys += [("exchange", exchange.name) for exchange in spec.exchanges]
    keys += [("exchange", queue.dead_letter.exchange) for queue in spec.queues]
    keys += [("queue", queue.name) for queue in spec.queues]
    return frozenset(entry(NAME, *key) for key in keys)


def declared_queue(name: str, queues: Iterable[str]) -> str | None:
    """Return the declared queue that a partition, hash exchange or DLQ belongs to, if any."""
    known = set(queues)
    if name in known:
        return name
    owner = _PART.sub("", name)
    return owner if owner in known else None


def group_sizes(spec: Messaging) -> dict[str, int]:
    """Return the desired replica count of each queue, including partitions and DLQs."""
    sizes = {}
    for queue in spec.queues:
        for kind, name in _queue_objects(queue):
            if kind == "queue":
                sizes[name] = queue.group_size
    return sizes


class QueueProgress(NamedTuple):
    """A queue's unacknowledged messages, its consumers, and its total of acknowledgements."""

    messages: int
    consumers: int
    acknowledged: int


def read_by(spec: Messaging, service: str) -> list[str]:
    """Return the names of the queues that a service always consumes, one for each partition."""
    # A sandbox consumes its queue only during a journey (ADR 106).
    queues = [queue for queue in spec.queues if queue.name != f"journey_{service}"]
    return [name for queue in queues if queue.owner == service for name in _partition_names(queue)]


def _partition_names(queue: Queue) -> list[str]:
    if queue.partitions == 1:
        return [queue.name]
    return [f"{queue.name}.{index}" for index in range(queue.partitions)]


def _queue_objects(queue: Queue) -> dict[Key, Fields]:
    dead = f"{queue.name}.dlq"
    objects: dict[Key, Fields] = {
        ("exchange", queue.dead_letter.exchange): _exchange("direct"),
        ("policy", queue.name): _policy(queue),
        ("policy", dead): _dead_letter_policy(dead),
        ("queue", dead): _queue(DEAD_ARGUMENTS),
    }
    objects |= [_binding(queue.dead_letter.exchange, "q", dead, dead)]
    if queue.partitions == 1:
        objects["queue", queue.name] = _queue(QUEUE_ARGUMENTS)
        return objects
    hashing = _hash_exchange(queue)
    objects["exchange", hashing] = {**_exchange(HASH_TYPE), "arguments": {"hash-header": "key"}}
    for partition in _partition_names(queue):
        objects["queue", partition] = _queue(QUEUE_ARGUMENTS)
        objects |= [_binding(hashing, "q", partition, "1")]
    return objects


def _policy(queue: Queue) -> Fields:
    name = queue.name.replace(".", _DOT)
    return {
        "pattern": f"^{name}(\\.\\d+)?$",
        "apply-to": "queues",
        "priority": PRIORITY,
        "definition": {
            "delivery-limit": queue.delivery_limit,
            "dead-letter-exchange": queue.dead_letter.exchange,
            "dead-letter-routing-key": f"{queue.name}.dlq",
            "dead-letter-strategy": queue.dead_letter.strategy,
            "max-length": queue.max_length,
            "overflow": "reject-publish",
        },
    }


def _dead_letter_policy(name: str) -> Fields:
    """Return the policy that lifts the delivery limit of a dead-letter queue.

    RabbitMQ 4.0 drops a message after 20 redeliveries by default, and inspecting a dead letter
    counts as one.
    """
    return {
        "pattern": f"^{name.replace('.', _DOT)}$",
        "apply-to": "queues",
        "priority": PRIORITY,
        "definition": {"delivery-limit": UNLIMITED},
    }


def _exchange(kind: str) -> dict[str, Any]:
    return {"type": kind, "durable": True, "auto_delete": False, "internal": False, "arguments": {}}


def _queue(arguments: dict[str, Any]) -> Fields:
    return {"durable": True, "auto_delete": False, "arguments": arguments}


def _hash_exchange(queue: Queue) -> str:
    return f"{queue.name}.partitions"


def _binding(source: str, kind: str, target: str, key: str) -> tuple[Key, Fields]:
    fields = {
        "source": source,
        "destination": target,
        "destination_type": {"q": "queue", "e": "exchange"}[kind],
        "routing_key": key,
        "arguments": {},
    }
    return ("binding", binding_name(fields)), fields


def binding_name(fields: Fields) -> str:
    """Return a binding's unique name for plans: ``source -> destination [key] arguments``."""
    arguments = f" {fields['arguments']}" if fields["arguments"] else ""
    return f"{fields['source']} -> {fields['destination']} [{fields['routing_key']}]{arguments}"
