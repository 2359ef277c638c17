"""What the services are, as a whole: their contexts, queues and generated documents."""

import importlib
import json
import re
from collections.abc import Callable, Sequence
from typing import Any

import msgspec
import yaml

from services.contracts.topology import DEAD_LETTER_EXCHANGE, EXCHANGE, Queue
from services.kit.http.api_docs import openapi as openapi_of
from services.kit.http.app import API_VERSION
from services.kit.messaging import asyncapi
from services.kit.runtime.settings import load

CONTEXTS = ("users", "events", "media", "interactions", "chat", "ticketing", "notifications")
# Serves the web app; it has no data, so it is no context.
FRONTEND = "frontend"
SERVICES = (*CONTEXTS, FRONTEND)

# Documents are generated from the built application; nothing of this is ever connected to.
EXAMPLE_ENVIRONMENT = {
    "PORT": "9000",
    "HOST": "localhost:8080",
    "KEYCLOAK_URL": "http://localhost:8082",
    "TOKEN_ISSUER": "http://auth.localhost:8080/realms/eventonight",
    "MONGO_URL": "mongodb://localhost/example",
    "AMQP_URL": "amqp://localhost/eventonight",
    "CLIENT_ID": "example",
    "CLIENT_SECRET": "example",
    "MEDIA_URL": "http://localhost:9020",
    "USERS_URL": "http://localhost:9000",
    "EVENTS_URL": "http://localhost:9010",
    "TICKETING_URL": "http://localhost:9050",
    "PEERS": "events=http://localhost:9010,media=http://localhost:9020",
    "S3_ENDPOINT": "http://localhost:8333",
    "S3_BUCKET": "eventonight-media",
    "S3_ACCESS_KEY": "example",
    "S3_SECRET_KEY": "example",
}

# Which part of an installation each address in the settings leads to.
ADDRESSES = {
    "mongo_url": "mongodb",
    "amqp_url": "rabbitmq",
    "keycloak_url": "keycloak",
    "redis_url": "redis",
    "s3_endpoint": "s3",
}


def app_module(name: str) -> Any:
    """Return the wiring module of a context: ``Settings`` and ``build(settings) -> Service``."""
    return importlib.import_module(f"services.{name}.app")


def queues() -> list[Queue]:
    """Return what every context declares to read."""
    modules = [importlib.import_module(f"services.{name}.messaging") for name in CONTEXTS]
    return [queue for module in modules for queue in module.subscriptions.queues]


def openapi(name: str) -> str:
    """Return a context's OpenAPI 3.1 document as JSON text."""
    app = app_module(name)
    service = app.build(load(app.Settings, EXAMPLE_ENVIRONMENT))
    return _json(openapi_of.document(service.app))


def asyncapi_document(_: str = "") -> str:
    """Return the broker's AsyncAPI 3.0 document as JSON text."""
    return _json(asyncapi.document(queues(), API_VERSION))


def topology(_: str = "") -> str:
    """Return the ``messaging`` lists of the EvenToNight resource as YAML text."""
    declared = queues()
    return yaml.safe_dump(
        {
            "exchanges": [{"name": EXCHANGE, "type": "topic"}],
            "queues": [_queue(queue) for queue in declared],
            "bindings": [
                {"exchange": EXCHANGE, "queue": queue.name, "routingKey": event.routing_key}
                for queue in declared
                for event in queue.messages
            ],
            "users": [_account(name, declared) for name in CONTEXTS],
        },
        sort_keys=False,
    )


def dependencies(_: str = "") -> str:
    """Return what each service talks to, by the addresses in its settings, as YAML text."""
    return yaml.safe_dump({name: _dependencies(name) for name in SERVICES})


def _dependencies(name: str) -> list[str]:
    fields = {field.name for field in msgspec.structs.fields(app_module(name).Settings)}
    others = {f"{other}_url": other for other in CONTEXTS}
    found = {place for field, place in (ADDRESSES | others).items() if field in fields}
    return sorted(found | (set(CONTEXTS) - {name} if "peers" in fields else set()))


DOCUMENTS: dict[str, Callable[[str], str]] = {
    "openapi": openapi,
    "asyncapi": asyncapi_document,
    "topology": topology,
    "needs": dependencies,
}


def _queue(queue: Queue) -> dict[str, object]:
    return {
        "name": queue.name,
        "owner": queue.owner,
        "partitions": queue.partitions,
        "deliveryLimit": queue.delivery_limit,
        "deadLetter": {"exchange": DEAD_LETTER_EXCHANGE, "strategy": "at-least-once"},
    }


def _account(name: str, declared: Sequence[Queue]) -> dict[str, object]:
    own = "|".join(re.escape(queue.name) for queue in declared if queue.owner == name)
    return {
        "name": name,
        "permissions": {
            "configure": "^$",
            # To count its dead letters it needs some right on them (RabbitMQ 4.2.7); by this one
            # it can neither read nor purge them.
            "write": rf"^({EXCHANGE}|({own})\.dlq)$",
            "read": rf"^({own})(\.\d+)?$",
        },
        "secretRef": {"name": f"{name}-rabbitmq"},
    }


def _json(document: object) -> str:
    return json.dumps(document, indent=2, sort_keys=True, ensure_ascii=False) + "\n"
