"""Generates the AsyncAPI 3.0 document from the message types and queue declarations."""

from collections.abc import Sequence
from typing import Any

import msgspec

from services.contracts.messages import ENVELOPES, MESSAGES, Message
from services.contracts.topology import EXCHANGE, Queue
from services.kit.runtime.docstrings import dedented

REF = "#/components/schemas/{name}"


def document(queues: Sequence[Queue], version: str) -> dict[str, Any]:
    """Return the AsyncAPI document, with one channel per message type."""
    _, schemas = msgspec.json.schema_components(list(ENVELOPES.values()), ref_template=REF)
    return {
        "asyncapi": "3.0.0",
        "info": {
            "title": "EvenToNight events",
            "version": version,
            "description": f"Persistent JSON messages on the durable topic exchange '{EXCHANGE}'.",
        },
        "defaultContentType": "application/json",
        "channels": {message.routing_key: _channel(message, queues) for message in MESSAGES},
        "operations": _operations(queues),
        "components": {
            "messages": {message.__name__: _message(message) for message in MESSAGES},
            "schemas": {name: dedented(schemas[name]) for name in sorted(schemas)},
        },
    }


def _channel(message: type[Message], queues: Sequence[Queue]) -> dict[str, Any]:
    queue_names = [queue.name for queue in queues if message in queue.messages]
    name = message.__name__
    return {
        "address": message.routing_key,
        "description": f"Routed to these queues: {', '.join(queue_names) or 'none'}.",
        "messages": {name: {"$ref": f"#/components/messages/{name}"}},
        "bindings": {
            "amqp": {
                "is": "routingKey",
                "exchange": {"name": EXCHANGE, "type": "topic", "durable": True},
            }
        },
    }


def _message(message: type[Message]) -> dict[str, Any]:
    return {
        "name": message.routing_key,
        "summary": (message.__doc__ or "").strip().splitlines()[0],
        "payload": {"$ref": REF.format(name=f"{message.__name__}Envelope")},
    }


def _operations(queues: Sequence[Queue]) -> dict[str, Any]:
    return {
        f"{queue.owner}.{message.routing_key}": {
            "action": "receive",
            "channel": {"$ref": f"#/channels/{message.routing_key}"},
            "summary": (
                f"The {queue.owner} service consumes {message.routing_key} "
                f"from the queue {queue.name}."
            ),
        }
        for queue in queues
        for message in queue.messages
    }
