"""What the features that sell, transfer and check in tickets know of a barred list (ADR 138)."""

from typing import NamedTuple

from services.contracts.errors import ForbiddenError


class BarredTicket(NamedTuple):
    """A valid ticket whose holder is barred.

    Args:
        name: the name in the entry. Like `reason`, it is empty if the reader may not see it.
    """

    ticket_id: str
    type_name: str
    attendee_name: str
    is_checked_in: bool
    name: str
    reason: str


def barred_error() -> ForbiddenError:
    """Return the error for a barred person. Raise it only once they have proven who they are."""
    return ForbiddenError("the organizer has barred you from its events", code="barred")
