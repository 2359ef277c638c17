"""Errors from managed systems, each carrying a reason for the status conditions."""

from collections.abc import Iterator
from contextlib import contextmanager

from eventonight_operator.engine.plan import Action
from eventonight_operator.spec.status import Reason


class SystemFaultError(Exception):
    """A managed system is unreachable or rejected a request.

    Args:
        reason: Reason to report in the status condition.
        message: Human-readable description.
    """

    def __init__(self, reason: Reason, message: str) -> None:
        super().__init__(message)
        self.reason: Reason = reason
        self.message = message


@contextmanager
def rejecting_object(action: Action) -> Iterator[None]:
    """Limit an invalid-request error to one object, so that others are still reconciled.

    Raises:
        ObjectRejectedError: The block raised a `SystemFaultError` with reason InvalidReference. The
            message is prefixed with the kind and name of the action's object.
    """
    try:
        yield
    except SystemFaultError as error:
        if error.reason != "InvalidReference":
            raise
        raise ObjectRejectedError(error.reason, f"{action.subject}: {error.message}") from error


class ObjectRejectedError(SystemFaultError):
    """One object was rejected. The system's other objects can still be reconciled."""


class OtherAccountError(ObjectRejectedError):
    """A Secret contains a different account name than the planned action expected."""

    def __init__(self, reason: Reason, message: str, *, actual_name: str) -> None:
        super().__init__(reason, message)
        self.actual_name = actual_name
