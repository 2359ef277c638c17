"""Compares desired and observed objects and produces the actions that reconcile them."""

from collections.abc import Mapping
from typing import Any, Literal

import msgspec

from eventonight_operator.spec.status import Reason

Fields = Mapping[str, Any]
Key = tuple[str, str]
Objects = Mapping[Key, Fields]
Verb = Literal["create", "update", "delete", "blocked", "waiting", "notice"]

WRITE_VERBS = frozenset({"create", "update", "delete"})

MASK = "(hidden)"
# Changes appear in logs, events and the status, where a value such as the logo does not fit.
MAX_SHOWN_CHARACTERS = 1_000
SECRET_FIELDS = frozenset({"password", "secret", "values"})


# Change description for deleting the old account at the end of a credential rotation.
RETIRED = "no longer used by any pod"
# Change description for creating the new account at the start of a credential rotation.
ROTATED = "replaces the previous account"


class Action(msgspec.Struct, frozen=True):
    """One step from the observed to the desired state.

    Args:
        system: Name of the managed system.
        verb: The operation. Three verbs are only reported: ``blocked`` needs an administrator,
            ``waiting`` resolves by itself, and ``notice`` is informational.
        kind: Kind of object, such as ``queue``.
        name: Name of the object.
        changes: ``field: old -> new`` for each differing field, with secrets masked.
        fields: All desired fields of the object.
        reason: Condition reason to report while the action is pending.
        revokes: Whether the action revokes a permission and must not wait for other actions.
        prerequisite: Whether the action must run before all other writes, including owner markers.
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
    def is_executable(self) -> bool:
        """Whether the action is a create, update or delete rather than only a report."""
        return self.verb in WRITE_VERBS

    @property
    def secret_only(self) -> bool:
        """Whether the action changes only credential fields."""
        return bool(self.changes) and all(MASK in change for change in self.changes)

    @property
    def subject(self) -> str:
        """The kind and name of the action's object, followed by its changes."""
        detail = f" ({'; '.join(self.changes)})" if self.changes else ""
        return f"{self.kind} {self.name}{detail}"

    def __str__(self) -> str:
        """Format the action as one line for logs and diff output."""
        return f"{self.system}: {self.verb} {self.subject}"


def diff(system: str, desired: Objects, observed: Objects) -> list[Action]:
    """Return create and update actions for missing or differing objects, in desired order."""
    actions = []
    for (kind, name), fields in desired.items():
        present = observed.get((kind, name))
        if present is None:
            actions.append(Action(system, "create", kind, name, (), fields))
            continue
        changes = tuple(
            _change(field, present.get(field), value)
            for field, value in fields.items()
            if _normalized(present.get(field)) != _normalized(value)
        )
        if changes:
            actions.append(Action(system, "update", kind, name, changes, fields))
    return actions


def _normalized(value: Any) -> Any:
    """Sort nested lists so that comparisons ignore element order."""
    if isinstance(value, list | tuple | set | frozenset):
        return sorted((_normalized(item) for item in value), key=repr)
    if isinstance(value, Mapping):
        return {key: _normalized(item) for key, item in value.items()}
    return value


def _change(field: str, old: Any, new: Any) -> str:
    if field in SECRET_FIELDS:
        old = MASK
        new = MASK
    return f"{field}: {_shortened(old)} -> {_shortened(new)}"


def _shortened(value: Any) -> str:
    text = str(value)
    return text if len(text) <= MAX_SHOWN_CHARACTERS else f"{text[:MAX_SHOWN_CHARACTERS]}..."
