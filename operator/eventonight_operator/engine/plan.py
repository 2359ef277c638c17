"""Desired and observed objects compared: the pure heart of every system."""

from collections.abc import Mapping
from typing import Any, Literal

import msgspec

from eventonight_operator.spec.status import Reason

Fields = Mapping[str, Any]
Key = tuple[str, str]
Objects = Mapping[Key, Fields]
Verb = Literal["create", "update", "delete", "blocked", "waiting", "notice"]

STEPS = frozenset({"create", "update", "delete"})

MASK = "(hidden)"
SECRET_FIELDS = frozenset({"password", "secret", "values"})


# How the removal of an account begins that a rotation has replaced.
RETIRED = "no pod has it any more"
# And the making of the one that replaces it.
ROTATED = "replaces the account of before"


class Action(msgspec.Struct, frozen=True):
    """One step from the observed to the desired state.

    Args:
        system: the outside system.
        verb: what is done. Three are only told of: ``blocked`` needs a person, ``waiting`` needs
            time, ``notice`` holds nothing up.
        kind: kind of object, e.g. ``queue``.
        name: the object's name.
        changes: ``field: old -> new`` per differing field, secrets hidden.
        fields: the desired fields, whole.
        reason: why it is blocked or waiting.
        revokes: whether it takes back a right, which must not wait for any other step.
        prerequisite: whether nothing may be writable before it, not even an owner's mark.
    """

    system: str
    verb: Verb
    kind: str
    name: str
    changes: tuple[str, ...] = ()
    fields: Fields = {}
    reason: Reason = "Progressing"
    revokes: bool = False
    prerequisite: bool = False

    @property
    def doable(self) -> bool:
        """Whether it is a step to take, and not only told of."""
        return self.verb in STEPS

    @property
    def secret_only(self) -> bool:
        """Whether only credentials differ."""
        return bool(self.changes) and all(MASK in change for change in self.changes)

    @property
    def subject(self) -> str:
        """The object that the step is about, and what differs there."""
        detail = f" ({'; '.join(self.changes)})" if self.changes else ""
        return f"{self.kind} {self.name}{detail}"

    def __str__(self) -> str:
        """Return the step as a line for people."""
        return f"{self.system}: {self.verb} {self.subject}"


def diff(system: str, desired: Objects, observed: Objects) -> list[Action]:
    """Return what creates and updates desired objects, in the order they are desired in."""
    actions = []
    for (kind, name), fields in desired.items():
        present = observed.get((kind, name))
        if present is None:
            actions.append(Action(system, "create", kind, name, (), fields))
            continue
        changes = tuple(
            _change(field, present.get(field), value)
            for field, value in fields.items()
            if _plain(present.get(field)) != _plain(value)
        )
        if changes:
            actions.append(Action(system, "update", kind, name, changes, fields))
    return actions


def _plain(value: Any) -> Any:
    """Return a value in which the order of lists of texts does not count."""
    if isinstance(value, list | tuple | set | frozenset):
        return sorted((_plain(one) for one in value), key=repr)
    if isinstance(value, Mapping):
        return {key: _plain(one) for key, one in value.items()}
    return value


def _change(field: str, old: Any, new: Any) -> str:
    if field in SECRET_FIELDS:
        old = MASK
        new = MASK
    return f"{field}: {old} -> {new}"
