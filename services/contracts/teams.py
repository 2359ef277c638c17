"""Team roles, their permissions, and the users service's internal endpoints for teams.

A team member acts for an organization by sending their own access token and the organization's ID
in the `HEADER` header (docs/adr/0074-teams.md).
"""

from collections.abc import Mapping
from enum import StrEnum
from typing import Final

import msgspec

HEADER: Final = "X-Organization-Id"
MEMBERSHIP_PATH: Final = "/internal/organizations/{organization_id}/members/{user_id}"
INVITATION_EMAIL_PATH: Final = "/internal/invitations/{invitation_id}/email"
PAUSED_CO_HOST: Final = (
    "the team member who invited you no longer manages this event: "
    "ask its organizer to confirm you as a co-host"
)


class TeamRole(StrEnum):
    """The role of a member in an organization's team."""

    OWNER = "owner"
    MANAGER = "manager"
    FINANCE = "finance"
    DOOR_LEAD = "door-lead"
    SCANNER = "scanner"


class Permission(StrEnum):
    """A group of operations that a team member may perform for the organization."""

    READ_EVENTS = "read-events"
    EDIT_EVENTS = "edit-events"
    READ_SALES = "read-sales"
    READ_ORDERS = "read-orders"
    REFUND = "refund"
    CONTACT_ATTENDEES = "contact-attendees"
    CHECK_IN = "check-in"
    MANAGE_DOOR = "manage-door"
    READ_FINANCES = "read-finances"
    MANAGE_PAYOUTS = "manage-payouts"
    EDIT_PROFILE = "edit-profile"
    MANAGE_TEAM = "manage-team"
    MANAGE_AUDIENCE = "manage-audience"
    MANAGE_INTEGRATIONS = "manage-integrations"


ROLE_PERMISSIONS: Final[Mapping[TeamRole, frozenset[Permission]]] = {
    TeamRole.OWNER: frozenset(Permission),
    TeamRole.MANAGER: frozenset(
        {
            Permission.READ_EVENTS,
            Permission.EDIT_EVENTS,
            Permission.READ_SALES,
            Permission.READ_ORDERS,
            Permission.REFUND,
            Permission.CONTACT_ATTENDEES,
            Permission.CHECK_IN,
            Permission.MANAGE_DOOR,
            Permission.MANAGE_AUDIENCE,
            Permission.MANAGE_INTEGRATIONS,
        }
    ),
    TeamRole.FINANCE: frozenset(
        {
            Permission.READ_EVENTS,
            Permission.READ_SALES,
            Permission.READ_ORDERS,
            Permission.REFUND,
            Permission.READ_FINANCES,
        }
    ),
    TeamRole.DOOR_LEAD: frozenset(
        {Permission.READ_EVENTS, Permission.CHECK_IN, Permission.MANAGE_DOOR}
    ),
    TeamRole.SCANNER: frozenset({Permission.READ_EVENTS, Permission.CHECK_IN}),
}
# These permissions concern all events together, so an event limit excludes them.
ORGANIZATION_WIDE: Final = frozenset({Permission.MANAGE_AUDIENCE, Permission.MANAGE_INTEGRATIONS})


class Grant(msgspec.Struct, frozen=True, rename="camel"):
    """What a member may do for an organization.

    Args:
        role: A `TeamRole` value. A role that only a newer release knows grants nothing.
        event_ids: The events that the member is limited to, or ``None`` for all events.
        requires_second_factor: The member must have signed in with a second factor.
    """

    role: str
    event_ids: frozenset[str] | None = None
    requires_second_factor: bool = False

    @property
    def permissions(self) -> frozenset[Permission]:
        """The permissions of the role that the event limit allows."""
        if self.role not in list(TeamRole):
            return frozenset()
        permissions = ROLE_PERMISSIONS[TeamRole(self.role)]
        if self.event_ids is not None:
            return permissions - ORGANIZATION_WIDE
        return permissions


class MembershipLookup(msgspec.Struct, frozen=True):
    """The response of `MEMBERSHIP_PATH`. `grant` is ``None`` if the user is not a member."""

    grant: Grant | None


class InvitationEmail(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The response of `INVITATION_EMAIL_PATH`. Each request generates a new `token`."""

    email: str
    language: str
    organization_name: str
    role: str
    token: str
