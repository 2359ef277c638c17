"""Deleting an installation: in order, bounded, and never what still holds messages."""

import asyncio
from collections.abc import Mapping, Sequence

import msgspec

from eventonight_operator import reconcile
from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.system_runs import terms_of
from eventonight_operator.engine.inventory import Inventory, of_system
from eventonight_operator.engine.system import System
from eventonight_operator.kube.events import Kind
from eventonight_operator.reconcile import Outcome
from eventonight_operator.runtime.timestamps import age
from eventonight_operator.status.status_store import StatusStore

# Backends that do not answer for so long are given up; with one last try that is under 150 s.
GIVE_UP_SECONDS = 100.0
TRY_SECONDS = 30.0


class Progress(msgspec.Struct, frozen=True):
    """How far a deletion is.

    Args:
        blocked: what holds it up until somebody decides, empty for nothing.
        waiting: what it waits for by itself.
        orphans: entries of what could not be removed and is left behind.
        parts: per system that was looked at, what became of it, for people.
        retained: what was made here and stays all the same, and why; only this step knows it.
    """

    blocked: str = ""
    waiting: str = ""
    orphans: tuple[str, ...] = ()
    parts: Mapping[str, str] = {}
    retained: tuple[str, ...] = ()

    @property
    def done(self) -> bool:
        """Whether the resource may go."""
        return not self.blocked and not self.waiting


async def advance(
    installation: Installation, inventory: StatusStore, elapsed: float, *, hurry: bool = False
) -> Progress:
    """Take the next steps of a deletion; doing so again goes on from wherever it is.

    Services go first, so that nothing flows any more; then what was made outside, as far as the
    deletion policies say so, and with each account its Secret: of what stays, Secrets stay.

    Args:
        installation: the resource and its systems.
        inventory: what is ours.
        elapsed: seconds since the deletion was asked for.
        hurry: whether the namespace itself ends, so that nothing is waited for.
    """
    patient = elapsed < GIVE_UP_SECONDS and not hurry
    services = await _remove(installation, installation.workloads, inventory)
    if not services.settled and patient:
        return Progress(waiting=services.message, parts=_parts(installation, [services]))
    names = installation.to_delete()
    outcomes = await asyncio.gather(
        *(_remove(installation, installation.outside[name], inventory) for name in names)
    )
    # After hours of waiting for somebody's decision, one look that fails gives nothing up.
    patient = patient or (_was_blocked_lately(inventory) and not hurry)
    progress = await _classify(list(outcomes), inventory, patient=patient, hurry=hurry)
    parts = _parts(installation, [services, *outcomes])
    retained = tuple(action.subject for one in outcomes if one.settled for action in one.left)
    return msgspec.structs.replace(progress, parts=parts, retained=retained)


def _was_blocked_lately(store: StatusStore) -> bool:
    return any(
        one.status == "True" or age(one.last_transition_time) < GIVE_UP_SECONDS
        for one in store.status.conditions
        if one.type == "DeletionBlocked"
    )


async def _remove(installation: Installation, system: System, store: StatusStore) -> Outcome:
    return await reconcile.removal(system, terms_of(installation, system, store), TRY_SECONDS)


def _parts(installation: Installation, outcomes: Sequence[Outcome]) -> dict[str, str]:
    """Return what became of each system so far: ``removed``, ``kept``, or what it waits for."""
    names = installation.to_delete()
    found = {name: "kept" for name in installation.outside if name not in names}
    # Each Secret goes with its account, so of Secrets there is something to tell only if all stay.
    found |= {} if names else {installation.credentials.name: "kept"}
    for one in outcomes:
        held = any(action.verb == "blocked" for action in one.left)
        words = f"{'blocked' if held else 'waits'}: {one.message or 'to be removed'}"
        found[one.system] = "removed" if one.settled else words
    return found


async def _classify(
    outcomes: list[Outcome], inventory: Inventory, *, patient: bool, hurry: bool
) -> Progress:
    entries = await inventory.entries()
    blocked = []
    waiting = []
    orphans = []
    for one in outcomes:
        held = any(action.verb == "blocked" for action in one.left)
        if one.settled:
            continue
        if held and not hurry:
            blocked.append(one.message)
        elif patient or (not one.fault and not held and not hurry):
            waiting.append(one.message or one.system)
        else:
            orphans += sorted(of_system(entries, one.system)) or [one.system]
    return Progress("; ".join(blocked), "; ".join(waiting), tuple(orphans))


def final_events(progress: Progress, kept: Sequence[str]) -> list[tuple[Kind, str, str]]:
    """Return the events at the end: what was given up, and what stays on purpose."""
    found: list[tuple[Kind, str, str]] = []
    if progress.orphans:
        words = f"could not be removed and are left behind: {', '.join(progress.orphans)}"
        found.append(("Warning", "Orphaned", words))
    if kept:
        found.append(("Normal", "Retained", f"kept: {', '.join(kept)}"))
    return found
