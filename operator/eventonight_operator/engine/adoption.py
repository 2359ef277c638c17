"""What to do with objects that were there before us: take them over, or leave them alone."""

from collections.abc import Callable, Collection, Sequence

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.inventory import key_of
from eventonight_operator.engine.plan import Action, Objects
from eventonight_operator.engine.secretstore import SECOND, logins
from eventonight_operator.spec import AdoptionPolicy

OwningEntry = Callable[[Action], str | None]

# Labels and owner, which only what is ours has, are no difference in what was there before.
OUR_MARKS = "metadata."
SHOWN = 5


def unowned(claims: Collection[str], observed: Objects, owned: Collection[str]) -> frozenset[str]:
    """Return the claims of objects that are there and not in the inventory.

    Of a user's two accounts each is ours where the other is, whatever a crash kept from being
    written: see `logins`.
    """
    return frozenset(
        one
        for one in claims
        if not any(account in owned for account in logins(one.removesuffix(SECOND)))
        and key_of(one) in observed
    )


def was_found(claim: str) -> bool:
    """Tell whether something can have been there before: second accounts are made here alone."""
    return not claim.endswith(SECOND)


def check(
    policy: AdoptionPolicy,
    steps: Sequence[Action],
    unmanaged: Collection[str],
    owning_entry: OwningEntry,
) -> None:
    """Accept that what is there and not ours becomes ours.

    Args:
        policy: the resource's word on it.
        steps: what would be done.
        unmanaged: entries of desired objects that are there and not ours.
        owning_entry: returns what a step's object belongs to, ``None`` for what is never disputed.

    Raises:
        SystemFaultError: something that is not ours differs, or may not be touched at all; the
            message names the object and the field.
    """
    found = conflicts(policy, steps, unmanaged, owning_entry)
    if found:
        raise SystemFaultError("AdoptionConflict", next(iter(found.values())))


def conflicts(
    policy: AdoptionPolicy,
    steps: Sequence[Action],
    unmanaged: Collection[str],
    owning_entry: OwningEntry,
) -> dict[str, str]:
    """Return why each entry may not become ours, of those that may not; arguments as of `check`."""
    if policy == "Never":
        return {
            one: f"{' '.join(key_of(one))} exists already and adoptionPolicy is Never"
            for one in sorted(unmanaged)
        }
    found: dict[str, str] = {}
    for step in steps if policy == "IfMatching" else ():
        words = _conflict(step)
        claim = owning_entry(step)
        if words and claim is not None and claim in unmanaged:
            found.setdefault(
                claim,
                f"{step.kind} {step.name} was there before and {words}; "
                "adoptionPolicy Always would take it over",
            )
    return found


def _conflict(step: Action) -> str:
    """Return what a step would change in something that was there before."""
    # What somebody has set comes first: it would be lost.
    differs = sorted(
        (one for one in step.changes if not one.startswith(OUR_MARKS)),
        key=lambda one: (": None -> " in one, one),
    )
    if step.verb == "update" and differs:
        more = [f"{len(differs) - SHOWN} more fields"] if len(differs) > SHOWN else []
        return f"differs: {'; '.join([*differs[:SHOWN], *more])}"
    return "is not declared" if step.verb == "delete" else ""
