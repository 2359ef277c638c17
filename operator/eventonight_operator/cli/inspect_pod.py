"""What the plugin asks of the operator's pod: how things are, what would be done; only looks."""

import asyncio
import json
import os
import sys
import tempfile
from typing import Any
from urllib.parse import quote

import msgspec

from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.overview import Overview, overview_of
from eventonight_operator.controller.system_runs import terms_of
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.secretstore import authority, credentials
from eventonight_operator.engine.system import System
from eventonight_operator.kube.access import find
from eventonight_operator.kube.client import Kube
from eventonight_operator.reconcile import Outcome, attempt
from eventonight_operator.spec import decode
from eventonight_operator.status.status_store import StatusStore

KIND = "EvenToNight"
# The plugin waits for the whole no longer than a minute.
LOOK_SECONDS = 30.0
Document = dict[str, Any]


class ReadOnlyError(Exception):
    """Something wanted to write where only looking is allowed."""


class NoResourceError(Exception):
    """There is no such resource."""


class Snapshot(Overview, frozen=True, kw_only=True):
    """How an installation is.

    Args:
        plan: what a pass would do, a line each.
        told: what is only told of: what waits for time or a person.
        faults: systems that cannot be looked at, and why.
    """

    plan: list[str]
    told: list[str]
    faults: list[str]


async def inspect(name: str) -> Snapshot:
    """Return how an installation is.

    Raises:
        NoResourceError: there is no such resource.
    """
    FENCE.set_fence(_refuse)
    async with Kube(await find()) as kube:
        now, store = await _installation(kube, name)
        systems = now.systems.values()
        outcomes = await asyncio.gather(*(_dry_run(one, now, store) for one in systems))
        overview = await overview_of(now)
        return Snapshot(
            plan=[str(one) for o in outcomes for one in o.left if one.doable],
            told=[str(one) for o in outcomes for one in o.left if not one.doable],
            faults=[f"{o.system}: {o.reason} {o.message}" for o in outcomes if o.fault],
            queues=overview.queues,
            members=overview.members,
        )


async def broker_address(name: str) -> str:
    """Return the broker's address with the administrator's credentials in it."""
    FENCE.set_fence(_refuse)
    async with Kube(await find()) as kube:
        now, _ = await _installation(kube, name)
        messaging = now.resource.spec.messaging
        username, password = await credentials(
            now.secrets, messaging.connection.admin_secret_ref.name, "username", "password"
        )
        pem = await authority(now.secrets, messaging.connection.ca_secret_ref)
    scheme, _, place = messaging.connection.url.partition("://")
    login = f"{quote(username, safe='')}:{quote(password, safe='')}"
    options = ""
    if pem and scheme == "amqps":
        # It outlives this program, which becomes the one that reads it.
        with tempfile.NamedTemporaryFile("w", suffix=".crt", delete=False) as file:
            file.write(pem)
        options = f"?cafile={file.name}"
    return f"{scheme}://{login}@{place}/{quote(messaging.vhost, safe='')}{options}"


def replay(name: str, queue: str, limit: int) -> None:
    """Become the services' own command that sends dead letters back; needs the product's image."""
    address = asyncio.run(broker_address(name))
    words = [sys.executable, "-m", "services", "dlq", "replay", queue, "--limit", str(limit)]
    os.execve(words[0], words, {**os.environ, "AMQP_URL": address})  # noqa: S606 - arguments of our own


def show(found: Snapshot) -> None:
    """Print how an installation is, for the plugin."""
    sys.stdout.write(json.dumps(msgspec.to_builtins(found)) + "\n")


async def _installation(kube: Kube, name: str) -> tuple[Installation, StatusStore]:
    document = await kube.get(KIND, name)
    if document is None:
        raise NoResourceError(f"there is no EvenToNight {name} in namespace {kube.namespace}")
    return Installation(decode(document), kube), StatusStore(kube, name, document)


async def _dry_run(system: System, now: Installation, store: StatusStore) -> Outcome:
    return await attempt(system, terms_of(now, system, store), apply=False, seconds=LOOK_SECONDS)


def _refuse() -> None:
    raise ReadOnlyError("looking writes nothing")
