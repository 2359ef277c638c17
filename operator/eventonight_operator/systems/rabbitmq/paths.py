"""Builds RabbitMQ management API paths."""

from typing import Any
from urllib.parse import quote

from eventonight_operator.engine.plan import Action, Fields

PLURALS = {
    "vhost": "vhosts",
    "queue": "queues",
    "policy": "policies",
    "operator-policy": "operator-policies",
    "exchange": "exchanges",
    "user": "users",
    "permission": "permissions",
}
OUTSIDE_VHOSTS = {"vhost", "user"}


def object_path(action: Action, vhost: str) -> str:
    """Return the management API path of the object that an action affects."""
    fields = action.fields
    match action.kind:
        case "binding":
            return f"{bindings_path(fields, vhost)}/{_quoted(fields['properties_key'])}"
        case "user-limit":
            return f"user-limits/{_quoted(fields['user'])}/{_quoted(fields['limit'])}"
        case "vhost-limit":
            return f"vhost-limits/{_quoted(vhost)}/{_quoted(action.name)}"
        case "topic-permission":
            return f"topic-permissions/{_quoted(fields['vhost'])}/{_quoted(fields['user'])}"
        case "permission-elsewhere":
            return f"permissions/{_quoted(fields['vhost'])}/{_quoted(fields['user'])}"
    plural = PLURALS[action.kind]
    name = _quoted(action.name)
    outside = action.kind in OUTSIDE_VHOSTS
    return f"{plural}/{name}" if outside else f"{plural}/{_quoted(vhost)}/{name}"


def bindings_path(fields: Fields, vhost: str) -> str:
    """Return the API path of the bindings between a source exchange and a destination."""
    ends = f"{_quoted(fields['source'])}/{fields['destination_type'][0]}"
    return f"bindings/{_quoted(vhost)}/e/{ends}/{_quoted(fields['destination'])}"


def add_replica(queue: str, vhost: str) -> str:
    """Return the API path for adding a replica to a quorum queue."""
    return f"queues/quorum/{_quoted(vhost)}/{_quoted(queue)}/replicas/add"


def _quoted(value: Any) -> str:
    return quote(str(value), safe="")
