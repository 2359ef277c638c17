"""The steps that a system has refused during one attempt, and the few that they hold up."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from eventonight_operator.engine.errors import (
    ObjectRefusedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import Action, Key
from eventonight_operator.engine.system import System


class Refusals:
    """Keeps refused steps from being taken again, and others from doing harm without them."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._errors: dict[Key, ObjectRefusedError] = {}
        # The inventory's entries of what an outside server will never make.
        self._unmade: set[str] = set()

    def note(self, action: Action, error: ObjectRefusedError) -> Action:
        """Note a refusal; return the step as people are told of it."""
        self._errors[action.kind, action.name] = error
        if self._system.marked and (action.verb, error.reason) == ("create", "InvalidReference"):
            self._unmade.add(entry(action.system, action.kind, action.name))
        return _blocked(action, error)

    def applied_to(self, plan: Sequence[Action]) -> list[Action]:
        """Return a plan without what is held up, and with refused steps as blocked."""
        errors = self._errors
        return [
            _blocked(one, errors[one.kind, one.name])
            if one.doable and (one.kind, one.name) in errors
            else one
            for one in plan
            if not self.holds_up(one)
        ]

    def holds_up(self, action: Action) -> bool:
        """Tell whether a step is about something inside what was not made, or may lose data.

        What is deleted may be what a refused object was to replace; a revoked right never is.
        """
        if (action.kind, action.name) in self._errors:
            return False
        if action.verb == "delete":
            return self._locks_out(action) or (bool(self._unmade) and not action.revokes)
        root = self._system.owning_entry(action) if self._unmade else None
        return root is not None and not self._unmade.isdisjoint({root, self._system.unit(root)})

    @contextmanager
    def following(self) -> Iterator[None]:
        """Take a step's failure for a refusal where it may be for want of what was not made.

        Raises:
            ObjectRefusedError: e.g. for a binding whose exchange was refused.
        """
        try:
            yield
        except SystemFaultError as error:
            if self._unmade and error.reason == "Progressing":
                raise ObjectRefusedError("InvalidReference", error.message) from error
            raise

    def _locks_out(self, action: Action) -> bool:
        """Tell whether a step deletes the account that the Secret of a refused one still names."""
        return any(
            (kind, error.found) == (action.kind, action.name.rpartition("/")[2])
            for (kind, _), error in self._errors.items()
            if isinstance(error, OtherAccountError)
        )


def _blocked(action: Action, error: ObjectRefusedError) -> Action:
    return Action(
        action.system, "blocked", action.kind, action.name, (error.message,), reason=error.reason
    )
