"""Tracks the actions rejected during a reconcile attempt and the actions that depend on them."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    OtherAccountError,
    SystemFaultError,
)
from eventonight_operator.engine.inventory import entry
from eventonight_operator.engine.plan import Action, Key
from eventonight_operator.engine.system import System


class RejectedActions:
    """Prevents rejected actions from being retried and skips actions that depend on them."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._errors: dict[Key, ObjectRejectedError] = {}
        # Inventory entries of objects whose creation the server rejected permanently.
        self._not_created: set[str] = set()

    def record(self, action: Action, error: ObjectRejectedError) -> Action:
        """Record that an action was rejected and return it as a blocked action for reporting."""
        self._errors[action.kind, action.name] = error
        if self._system.uses_markers and (action.verb, error.reason) == (
            "create",
            "InvalidReference",
        ):
            self._not_created.add(entry(action.system, action.kind, action.name))
        return _blocked(action, error)

    def applied_to(self, plan: Sequence[Action]) -> list[Action]:
        """Return the plan with rejected actions marked as blocked and their dependents removed."""
        errors = self._errors
        return [
            _blocked(action, errors[action.kind, action.name])
            if action.is_executable and (action.kind, action.name) in errors
            else action
            for action in plan
            if not self.blocks(action)
        ]

    def blocks(self, action: Action) -> bool:
        """Return whether an action must be skipped because of an earlier rejection.

        This covers objects nested in a rejected object. It also covers deletions, because the
        rejected object may have been the replacement. Permissions are still revoked.
        """
        if (action.kind, action.name) in self._errors:
            return False
        if action.verb == "delete":
            return self._locks_out(action) or (bool(self._not_created) and not action.revokes)
        root = self._system.owning_entry(action) if self._not_created else None
        return root is not None and not self._not_created.isdisjoint(
            {root, self._system.marker_entry(root)}
        )

    @contextmanager
    def dependent_failures(self) -> Iterator[None]:
        """Let reconciliation continue after an error that an earlier rejection may have caused.

        For example, creating a binding fails if the broker has rejected its exchange.

        Raises:
            ObjectRejectedError: Replaces a retryable error if an earlier creation was rejected.
        """
        try:
            yield
        except SystemFaultError as error:
            if self._not_created and error.reason == "Progressing":
                raise ObjectRejectedError("InvalidReference", error.message) from error
            raise

    def _locks_out(self, action: Action) -> bool:
        """Return whether an action would delete an account that a Secret still refers to."""
        return any(
            (kind, error.actual_name) == (action.kind, action.name.rpartition("/")[2])
            for (kind, _), error in self._errors.items()
            if isinstance(error, OtherAccountError)
        )


def _blocked(action: Action, error: ObjectRejectedError) -> Action:
    return Action(
        action.system, "blocked", action.kind, action.name, (error.message,), reason=error.reason
    )
