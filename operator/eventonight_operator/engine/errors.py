"""How an outside system refuses, as one of the closed reasons that conditions give."""

from collections.abc import Iterator
from contextlib import contextmanager

from eventonight_operator.engine.plan import Action
from eventonight_operator.spec.status import Reason


class SystemFaultError(Exception):
    """An outside system cannot be worked with now.

    Args:
        reason: one of the closed reasons.
        message: for people.
    """

    def __init__(self, reason: Reason, message: str) -> None:
        super().__init__(message)
        self.reason: Reason = reason
        self.message = message


@contextmanager
def about(action: Action) -> Iterator[None]:
    """Put a step's subject before the message of a fault that only another resource mends.

    Raises:
        ObjectRefusedError: with that message, so that the step holds up no other.
    """
    try:
        yield
    except SystemFaultError as error:
        if error.reason != "InvalidReference":
            raise
        raise ObjectRefusedError(error.reason, f"{action.subject}: {error.message}") from error


class ObjectRefusedError(SystemFaultError):
    """One object is refused; the others of its system can still be brought into place."""


class OtherAccountError(ObjectRefusedError):
    """A Secret names another account than a step was planned for; pods use that one."""

    def __init__(self, reason: Reason, message: str, *, found: str) -> None:
        super().__init__(reason, message)
        self.found = found
