"""Deletes an installation in dependency order. Non-empty queues block the deletion."""

import asyncio
import textwrap
from collections.abc import Mapping, Sequence

import msgspec

from eventonight_operator import reconcile
from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.system_runs import build_context
from eventonight_operator.engine.inventory import Inventory, entries_for_system
from eventonight_operator.engine.system import System
from eventonight_operator.kube.events import MAX_NOTE_BYTES, Kind
from eventonight_operator.reconcile import Outcome
from eventonight_operator.runtime.timestamps import age
from eventonight_operator.status.status_store import StatusStore

# If MongoDB, RabbitMQ or Keycloak is still unreachable this long after the resource's deletion was
# requested, its objects are left behind. Deletion then finishes within 150 s.
ORPHAN_AFTER_SECONDS = 100.0
ATTEMPT_TIMEOUT_SECONDS = 30.0


class Progress(msgspec.Struct, frozen=True):
    """Progress of an installation's deletion.

    Args:
        blocked: Reason why an administrator must intervene, or empty.
        waiting: Description of the removals still in progress, or empty.
        orphans: Inventory entries of objects that could not be removed.
        system_states: Human-readable deletion state of each system processed so far.
        retained: Operator-created objects that are deliberately retained, with the reason.
    """

    blocked: str = ""
    waiting: str = ""
    orphans: tuple[str, ...] = ()
    system_states: Mapping[str, str] = {}
    retained: tuple[str, ...] = ()

    @property
    def done(self) -> bool:
        """Whether cleanup has finished and the finalizer can be removed."""
        return not self.blocked and not self.waiting


async def advance(
    installation: Installation, inventory: StatusStore, elapsed: float, *, no_wait: bool = False
) -> Progress:
    """Run the next steps of an installation's deletion. Safe to call repeatedly.

    Workloads are removed first to stop traffic. External objects follow according to the deletion
    policies. A Secret is deleted only together with its account.

    Args:
        installation: The resource and its systems.
        inventory: Record of the objects that the resource owns.
        elapsed: Seconds since the deletion was requested.
        no_wait: Whether to skip all waiting because the namespace is terminating.
    """
    can_wait = elapsed < ORPHAN_AFTER_SECONDS and not no_wait
    services = await _remove(installation, installation.workloads, inventory)
    if not services.settled and can_wait:
        return Progress(
            waiting=services.message, system_states=_deletion_states(installation, [services])
        )
    names = installation.to_delete()
    outcomes = await asyncio.gather(
        *(_remove(installation, installation.outside[name], inventory) for name in names)
    )
    # Restart the timeout when a deletion stops being blocked by non-empty queues. Otherwise the
    # timeout would have expired, and one failed request would leave objects behind.
    can_wait = can_wait or (_was_blocked_lately(inventory) and not no_wait)
    progress = await _classify(list(outcomes), inventory, can_wait=can_wait, no_wait=no_wait)
    system_states = _deletion_states(installation, [services, *outcomes])
    retained = tuple(
        action.subject for outcome in outcomes if outcome.settled for action in outcome.remaining
    )
    return msgspec.structs.replace(progress, system_states=system_states, retained=retained)


def _was_blocked_lately(store: StatusStore) -> bool:
    return any(
        condition.status == "True" or age(condition.last_transition_time) < ORPHAN_AFTER_SECONDS
        for condition in store.status.conditions
        if condition.type == "DeletionBlocked"
    )


async def _remove(installation: Installation, system: System, store: StatusStore) -> Outcome:
    return await reconcile.removal(
        system, build_context(installation, system, store), ATTEMPT_TIMEOUT_SECONDS
    )


def _deletion_states(installation: Installation, outcomes: Sequence[Outcome]) -> dict[str, str]:
    """Return each system's deletion state: removed, retained, blocked or waiting."""
    names = installation.to_delete()
    states = {name: "retained" for name in installation.outside if name not in names}
    # Secrets are deleted with their accounts, so they are listed only when all are retained.
    states |= {} if names else {installation.credentials.name: "retained"}
    for outcome in outcomes:
        is_blocked = any(action.verb == "blocked" for action in outcome.remaining)
        message = f"{'blocked' if is_blocked else 'waiting'}: {outcome.message or 'to be removed'}"
        states[outcome.system] = "removed" if outcome.settled else message
    return states


async def _classify(
    outcomes: list[Outcome], inventory: Inventory, *, can_wait: bool, no_wait: bool
) -> Progress:
    entries = await inventory.entries()
    blocked = []
    waiting = []
    orphans = []
    for outcome in outcomes:
        is_blocked = any(action.verb == "blocked" for action in outcome.remaining)
        if outcome.settled:
            continue
        if is_blocked and not no_wait:
            blocked.append(outcome.message)
        elif can_wait or (not outcome.fault and not is_blocked and not no_wait):
            waiting.append(outcome.message or outcome.system)
        else:
            orphans += sorted(entries_for_system(entries, outcome.system)) or [outcome.system]
    return Progress("; ".join(blocked), "; ".join(waiting), tuple(orphans))


def final_events(progress: Progress, retained: Sequence[str]) -> list[tuple[Kind, str, str]]:
    """Return the Kubernetes events that list orphaned and retained objects after a deletion."""
    orphaned = _notes("could not be removed and are left behind: ", progress.orphans)
    return [
        *(("Warning", "Orphaned", note) for note in orphaned),
        *(("Normal", "Retained", note) for note in _notes("retained: ", retained)),
    ]


def _notes(prefix: str, entries: Sequence[str]) -> list[str]:
    """List the entries in as many notes as needed, because an event's note is limited in size."""
    lines = textwrap.wrap(", ".join(entries), MAX_NOTE_BYTES - len(prefix), break_on_hyphens=False)
    return [prefix + line.removesuffix(",") for line in lines]
