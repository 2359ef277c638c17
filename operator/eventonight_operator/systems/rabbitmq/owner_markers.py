"""Stores the owner markers of RabbitMQ vhosts and users as global parameters."""

from urllib.parse import quote

import httpx

from eventonight_operator.engine import ownership
from eventonight_operator.engine.plan import Fields, Key
from eventonight_operator.systems.rabbitmq.api import rows

PREFIX = f"{ownership.ATTRIBUTE}/"


async def observed(client: httpx.AsyncClient) -> dict[Key, Fields]:
    """Return all owner markers on the broker, keyed by the ``kind/name`` of their object."""
    parameters = await rows(client, "global-parameters")
    return {
        (ownership.KIND, parameter["name"].removeprefix(PREFIX)): parameter["value"]
        for parameter in parameters
        if parameter["name"].startswith(PREFIX)
    }


def path(unit: str) -> str:
    """Return the management API path of an object's owner marker."""
    return f"global-parameters/{quote(PREFIX + unit, safe='')}"
