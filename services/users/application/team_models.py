"""Team members and invitations, and their limits."""

import hashlib
import re
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec

from services.contracts.errors import InvalidError
from services.contracts.teams import Grant, TeamRole

# Members and pending invitations together.
MAX_TEAM_SIZE: Final = 100
MAX_TEAMS_PER_USER: Final = 100
MAX_EVENTS: Final = 100
INVITATION_LIFETIME: Final = timedelta(days=7)

# These roles can refund orders and export attendees.
PRIVILEGED_ROLES: Final = frozenset({TeamRole.OWNER, TeamRole.MANAGER, TeamRole.FINANCE})

_EVENT_ID = re.compile(r"[A-Za-z0-9-]{1,64}")


class Access(msgspec.Struct, frozen=True, rename="camel"):
    """A `TeamRole` value, and the events that it is limited to. ``None`` means all events."""

    role: str
    event_ids: tuple[str, ...] | None = None

    @property
    def grant(self) -> Grant:
        """The access in the form that the services check."""
        return Grant(self.role, None if self.event_ids is None else frozenset(self.event_ids))


class Member(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A user in an organization's team.

    ``grant_id`` changes whenever ``access`` does, so that the revocation log can name old access.
    ``changed_at`` is the time of the last such change.
    """

    id: str
    organization_id: str
    user_id: str
    access: Access
    grant_id: str
    joined_at: datetime
    changed_at: datetime | None = None


class Invitation(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A pending invitation. ``email`` is in lower case, and ``invited_by`` is a user ID."""

    id: str
    organization_id: str
    email: str
    language: str
    access: Access
    invited_by: str
    created_at: datetime
    expires_at: datetime


def valid_access(role: TeamRole, event_ids: Sequence[str] | None) -> Access:
    """Validate an event limit and combine it with a role.

    Raises:
        InvalidError: the list is empty, too long or malformed, or the role is owner.
    """
    if role is TeamRole.OWNER and event_ids is not None:
        raise InvalidError("eventIds: an owner cannot be limited to events", field="eventIds")
    return Access(role.value, valid_event_limit(event_ids))


def valid_event_limit(event_ids: Sequence[str] | None) -> tuple[str, ...] | None:
    """Return an event limit without duplicates.

    The events need not exist. An ID of another organization's event grants nothing.

    Raises:
        InvalidError: the list is empty, too long or malformed.
    """
    if event_ids is None:
        return None
    if not 0 < len(event_ids) <= MAX_EVENTS or not all(map(_EVENT_ID.fullmatch, event_ids)):
        raise InvalidError(f"eventIds: expected 1 to {MAX_EVENTS} event IDs", field="eventIds")
    return tuple(sorted(set(event_ids)))


def token_digest(token: str) -> str:
    """Return the hash under which an invitation token is stored."""
    return hashlib.sha256(token.encode()).hexdigest()
