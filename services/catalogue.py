"""The list of services, and the API and topology documents generated from their code."""

import importlib
import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import msgspec
import yaml

from services.contracts import journey
from services.contracts.topology import DEAD_LETTER_EXCHANGE, EXCHANGE, Queue
from services.kit.http.api_docs import openapi as openapi_builder
from services.kit.http.app import API_VERSION
from services.kit.messaging import asyncapi
from services.kit.runtime.settings import load

CONTEXTS = ("users", "events", "media", "interactions", "chat", "ticketing", "notifications")
# The frontend serves the web app. It owns no data, so it is not a bounded context.
FRONTEND = "frontend"
SERVICES = (*CONTEXTS, FRONTEND)

# Placeholder settings for building an application to generate documents. No connection is opened.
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

# Maps each URL setting to the component that the URL points to.
COMPONENT_BY_SETTING = {
    "mongo_url": "mongodb",
    "amqp_url": "rabbitmq",
    "keycloak_url": "keycloak",
    "redis_url": "redis",
    "s3_endpoint": "s3",
}


def app_module(name: str) -> Any:
    """Import a service's app.py, which defines ``Settings`` and ``build(settings)``."""
    return importlib.import_module(f"services.{name}.app")


def environment(name: str, environ: Mapping[str, str]) -> dict[str, str]:
    """Return a service's environment, in which ``USERS_PORT`` overrides ``PORT`` and so on."""
    prefix = f"{name.upper()}_"
    overrides = {
        key.removeprefix(prefix): environ[key] for key in environ if key.startswith(prefix)
    }
    return {**environ, **overrides}


def queues() -> list[Queue]:
    """Return the queues that the services consume."""
    modules = [importlib.import_module(f"services.{name}.messaging") for name in CONTEXTS]
    return [queue for module in modules for queue in module.subscriptions.queues]


def sandbox_queues() -> list[Queue]:
    """Return the queues of the synthetic journey, each of which receives all its messages."""
    return [Queue(name=journey.queue_name(name), owner=name) for name in CONTEXTS]


def openapi(name: str) -> str:
    """Return a service's OpenAPI 3.1 document as JSON text."""
    app = app_module(name)
    service = app.build(load(app.Settings, EXAMPLE_ENVIRONMENT))
    return _json(openapi_builder.document(service.app))


def asyncapi_document(_: str = "") -> str:
    """Return the broker's AsyncAPI 3.0 document as JSON text."""
    return _json(asyncapi.document(queues(), API_VERSION))


def sockets_document(_: str = "") -> str:
    """Return the Socket.IO protocol's AsyncAPI 3.0 document as JSON text."""
    module = importlib.import_module("services.notifications.realtime.asyncapi")
    return _json(module.document(API_VERSION))


def topology(_: str = "") -> str:
    """Return the ``messaging`` lists of the EvenToNight resource as YAML text."""
    declared = queues()
    bindings = [
        {"exchange": EXCHANGE, "queue": queue.name, "routingKey": event.routing_key}
        for queue in declared
        for event in queue.messages
    ]
    sandbox_bindings = [
        {"exchange": journey.EXCHANGE, "queue": queue.name, "routingKey": "#"}
        for queue in sandbox_queues()
    ]
    return yaml.safe_dump(
        {
            "exchanges": [{"name": name, "type": "topic"} for name in (EXCHANGE, journey.EXCHANGE)],
            "queues": [_queue(queue) for queue in (*declared, *sandbox_queues())],
            "bindings": [*bindings, *sandbox_bindings],
            "users": [_broker_user(name, declared) for name in CONTEXTS],
        },
        sort_keys=False,
    )


def dependencies(_: str = "") -> str:
    """Return each service's dependencies as YAML text, derived from its URL settings."""
    return yaml.safe_dump({name: _dependencies(name) for name in SERVICES})


def _dependencies(name: str) -> list[str]:
    fields = {field.name for field in msgspec.structs.fields(app_module(name).Settings)}
    service_by_setting = {f"{other}_url": other for other in CONTEXTS}
    components = {
        component
        for field, component in (COMPONENT_BY_SETTING | service_by_setting).items()
        if field in fields
    }
    return sorted(components | (set(CONTEXTS) - {name} if "peers" in fields else set()))


DOCUMENTS: dict[str, Callable[[str], str]] = {
    "openapi": openapi,
    "asyncapi": asyncapi_document,
    "sockets": sockets_document,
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


def _broker_user(name: str, declared: Sequence[Queue]) -> dict[str, object]:
    queue_pattern = "|".join(re.escape(queue.name) for queue in declared if queue.owner == name)
    # Counting messages requires some permission on their queue (RabbitMQ 4.2.7). Write permission
    # allows neither reading nor purging.
    write = rf"^({EXCHANGE}|({queue_pattern})\.dlq)$"
    read = rf"^({queue_pattern})(\.\d+)?$"
    if name == "users":
        # The admin area counts all queues, and replays dead letters through the default exchange.
        all_queues = "|".join(re.escape(queue.name) for queue in declared)
        write = rf"^({EXCHANGE}|amq\.default|({all_queues})(\.\d+)?)$"
        read = rf"^(({queue_pattern})(\.\d+)?|({all_queues})\.dlq)$"
    write += f"|^{re.escape(journey.EXCHANGE)}$"
    read += rf"|^{journey.queue_name(name)}(\.dlq)?$"
    return {
        "name": name,
        "permissions": {"configure": "^$", "write": write, "read": read},
        "secretRef": {"name": f"{name}-rabbitmq"},
    }


def _json(document: object) -> str:
    return json.dumps(document, indent=2, sort_keys=True, ensure_ascii=False) + "\n"
