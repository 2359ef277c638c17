"""Commands that run in the operator pod: dry run, dead-letter replay and new realm keys."""

import asyncio
import json
import os
import sys
import tempfile
from typing import Any

import msgspec

from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.overview import Overview, overview_of
from eventonight_operator.controller.system_runs import build_context
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.system import System
from eventonight_operator.kube.access import find
from eventonight_operator.kube.client import Kube
from eventonight_operator.reconcile import Outcome, attempt
from eventonight_operator.spec import decode
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.update import dead_letters

KIND = "EvenToNight"
# Must stay below the plugin's 60-second timeout for `kubectl exec`.
DRY_RUN_TIMEOUT_SECONDS = 30.0
Document = dict[str, Any]


class ReadOnlyError(Exception):
    """A write was attempted during a read-only inspection."""


class NoResourceError(Exception):
    """The named EvenToNight resource does not exist."""


class Snapshot(Overview, frozen=True, kw_only=True):
    """An installation's overview together with the result of a dry run.

    Args:
        plan: Changes that reconciliation would apply, one per line.
        notices: Blocked, waiting and informational actions.
        faults: Error message for each system that could not be read.
    """

    plan: list[str]
    notices: list[str]
    faults: list[str]


async def inspect(name: str) -> Snapshot:
    """Reconcile an installation in dry-run mode and return its state and planned changes.

    Raises:
        NoResourceError: The resource does not exist.
        ResourceError: The resource is invalid.
        AccessError: Kubernetes credentials could not be loaded.
        KubeError: The resource could not be read.
    """
    FENCE.set_fence(_reject_write)
    async with Kube(await find()) as kube:
        installation, store = await _installation(kube, name)
        systems = installation.systems.values()
        outcomes = await asyncio.gather(
            *(_dry_run(system, installation, store) for system in systems)
        )
        overview = await overview_of(installation)
        return Snapshot(
            plan=[
                str(action)
                for outcome in outcomes
                for action in outcome.remaining
                if action.is_executable
            ],
            notices=[
                str(action)
                for outcome in outcomes
                for action in outcome.remaining
                if not action.is_executable
            ],
            faults=[
                f"{outcome.system}: {outcome.reason} {outcome.message}"
                for outcome in outcomes
                if outcome.fault
            ],
            queues=overview.queues,
            members=overview.members,
        )


async def broker_url(name: str) -> str:
    """Return the AMQP URL of the broker, including the administrator's credentials."""
    FENCE.set_fence(_reject_write)
    async with Kube(await find()) as kube:
        installation, _ = await _installation(kube, name)
        messaging = installation.resource.spec.messaging
        # The CA file must outlive this function: the replay command reads it after exec.
        return await dead_letters.admin_url(messaging, installation.secrets, tempfile.gettempdir())


def replay(name: str, queue: str, limit: int) -> None:
    """Replace this process with ``python -m services dlq replay`` (needs the services image)."""
    url = asyncio.run(broker_url(name))
    command = [*dead_letters.COMMAND, "replay", queue, "--limit", str(limit)]
    os.execve(command[0], command, {**os.environ, "AMQP_URL": url})  # noqa: S606 - The executable is fixed.


async def replace_realm_keys(name: str) -> list[str]:
    """Replace Keycloak's token signing keys, and return one line of report for each."""
    async with Kube(await find()) as kube:
        installation, _ = await _installation(kube, name)
        return await installation.keycloak.replace_keys()


def show(snapshot: Snapshot) -> None:
    """Print an installation snapshot as JSON for the kubectl plugin."""
    sys.stdout.write(json.dumps(msgspec.to_builtins(snapshot)) + "\n")


async def _installation(kube: Kube, name: str) -> tuple[Installation, StatusStore]:
    document = await kube.get(KIND, name)
    if document is None:
        raise NoResourceError(f"EvenToNight {name} not found in namespace {kube.namespace}")
    store = StatusStore(kube, name, document)
    installation = Installation(decode(document), kube, store.status.restore)
    installation.follow_update(store.status.update)
    return installation, store


async def _dry_run(system: System, installation: Installation, store: StatusStore) -> Outcome:
    return await attempt(
        system,
        build_context(installation, system, store),
        apply=False,
        seconds=DRY_RUN_TIMEOUT_SECONDS,
    )


def _reject_write() -> None:
    raise ReadOnlyError("writes are not allowed during inspection")
