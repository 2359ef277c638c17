"""Applies ``adoptionPolicy`` to declared objects that exist but are not managed yet."""

from collections.abc import Callable, Collection, Sequence

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.inventory import key_of
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.engine.secretstore import ALTERNATE_SUFFIX, logins
from eventonight_operator.spec import AdoptionPolicy

OwningEntry = Callable[[Action], str | None]

# Ignore metadata when comparing: an unmanaged object always lacks the operator's labels.
METADATA_PREFIX = "metadata."
MAX_LISTED = 5


def unowned(entries: Collection[str], observed: Objects, owned: Collection[str]) -> frozenset[str]:
    """Return the declared entries whose objects exist but are missing from the inventory.

    A user's two alternating accounts (see `logins`) both count as owned if either is in the
    inventory, because a crash during rotation can leave one unrecorded.
    """
    return frozenset(
        entry_id
        for entry_id in entries
        if not any(account in owned for account in logins(entry_id.removesuffix(ALTERNATE_SUFFIX)))
        and key_of(entry_id) in observed
    )


def is_adoptable(entry_id: str) -> bool:
    """Return whether an existing object may be recorded as adopted rather than created.

    Accounts named ``<user>~2`` may not: only the operator creates them, during credential rotation.
    """
    return not entry_id.endswith(ALTERNATE_SUFFIX)


def check(
    policy: AdoptionPolicy,
    steps: Sequence[Action],
    unmanaged: Collection[str],
    owning_entry: OwningEntry,
) -> None:
    """Check that the adoption policy allows adopting all unmanaged objects.

    Args:
        policy: The resource's ``adoptionPolicy``.
        steps: The planned actions.
        unmanaged: Inventory entries of declared objects that exist but are not owned.
        owning_entry: Maps an action to its inventory entry, or ``None`` if it cannot conflict.

    Raises:
        SystemFaultError: An object cannot be adopted. The message names it and any differing
            fields.
    """
    errors = conflicts(policy, steps, unmanaged, owning_entry)
    if errors:
        raise SystemFaultError("AdoptionConflict", next(iter(errors.values())))


def conflicts(
    policy: AdoptionPolicy,
    steps: Sequence[Action],
    unmanaged: Collection[str],
    owning_entry: OwningEntry,
) -> dict[str, str]:
    """Return an error message for each inventory entry that the policy forbids adopting."""
    if policy == "Never":
        return {
            entry_id: f"{' '.join(key_of(entry_id))} already exists and adoptionPolicy is Never"
            for entry_id in sorted(unmanaged)
        }
    errors: dict[str, str] = {}
    for step in steps if policy == "IfMatching" else ():
        message = _conflict(step)
        entry_id = owning_entry(step)
        if message and entry_id is not None and entry_id in unmanaged:
            errors.setdefault(
                entry_id,
                f"{step.kind} {step.name} already exists and {message}; set adoptionPolicy to "
                "Always to adopt it",
            )
    return errors


def _conflict(step: Action) -> str:
    """Describe how an action would modify a pre-existing object, or return an empty string."""
    # List fields that already have a value first, because adoption would overwrite them.
    differs = sorted(
        (change for change in step.changes if not change.startswith(METADATA_PREFIX)),
        key=lambda change: (": None -> " in change, change),
    )
    if step.verb == "update" and differs:
        more = [f"{len(differs) - MAX_LISTED} more fields"] if len(differs) > MAX_LISTED else []
        return f"differs: {'; '.join([*differs[:MAX_LISTED], *more])}"
    return "is not declared" if step.verb == "delete" else ""
