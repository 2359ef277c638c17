"""Opens routes to an organization's team members and API keys, and authorizes their requests."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from litestar.connection import ASGIConnection

from services.contracts.api_keys import KEY_PERMISSIONS
from services.contracts.errors import ForbiddenError
from services.contracts.teams import HEADER, Permission
from services.kit.http.error_responses import remember_caller
from services.kit.identity import api_keys
from services.kit.identity.memberships import act_for
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs

OPTION = "team_access"
RAW_HEADER = HEADER.lower().encode()

log = logs.get(__name__)


@dataclass(frozen=True)
class TeamAccess:
    """What a route requires of a team member. See `team_permission`."""

    permissions: frozenset[Permission]
    checks_event: bool
    allows_keys: bool

    def check(self, member: Identity, event_id: str | None) -> None:
        """Check that a member may call the route.

        Args:
            member: The identity of a member who acts for an organization.
            event_id: The route's ``event_id`` path parameter, if it has one.

        Raises:
            ForbiddenError: The member lacks a permission, or is limited to other events.
        """
        for permission in sorted(self.permissions):
            member.check_permission(permission)
        if self.checks_event:
            return
        if event_id is None:
            member.check_all_events()
        else:
            member.check_event(event_id)


def team_permission(
    permission: Permission, *more: Permission, checks_event: bool = False, allows_keys: bool = True
) -> Mapping[str, Any]:
    """Return the route option (``opt=``) that lets team members and API keys call a route.

    A member who is limited to some events is admitted only if the route's ``event_id`` path
    parameter names one of them.

    Args:
        permission: The permission that the member needs.
        more: Further permissions. The member needs all of them.
        checks_event: The use case enforces the member's event limit itself, with
            `Identity.check_event` or by filtering on `Identity.event_ids`.
        allows_keys: Whether API keys may call the route. Pass ``False`` if it always needs
            step-up, or if it gives a person or a device access that would outlive the key.
    """
    permissions = frozenset({permission, *more})
    is_open_to_keys = allows_keys and permissions <= KEY_PERMISSIONS
    return {OPTION: TeamAccess(permissions, checks_event, is_open_to_keys)}


def requested_organization(connection: ASGIConnection[Any, Any, Any, Any]) -> str | None:
    """Return the ID of the organization that the caller wants to act for, if any."""
    values = (value for name, value in connection.scope["headers"] if name == RAW_HEADER)
    return next(values, b"").decode("latin-1") or None


async def authorize_member(
    connection: ASGIConnection[Any, Any, Any, Any], caller: Identity, organization_id: str | None
) -> Identity:
    """Return the identity for a request: the organization's if the caller acts for one.

    Raises:
        ForbiddenError: The route is not open to teams, or the caller's membership is insufficient.
        UnavailableError: The membership cannot be looked up.
    """
    if organization_id is None or organization_id == caller.user_id:
        return caller
    access: TeamAccess | None = connection.route_handler.opt.get(OPTION)
    if access is None:
        raise ForbiddenError(f"{HEADER}: this operation is not available to team members")
    member = await act_for(caller, organization_id, connection.app.state.memberships)
    return _admit(connection, access, member)


async def authorize_key(connection: ASGIConnection[Any, Any, Any, Any], secret: str) -> Identity:
    """Return the identity for a request with an API key.

    Raises:
        ForbiddenError: The route is not open to keys, or the key is insufficient or paused.
        UnauthenticatedError: The key is unknown, expired or revoked.
        TooManyRequestsError: The key has exceeded its rate limit.
        UnavailableError: The key cannot be looked up.
    """
    access: TeamAccess | None = connection.route_handler.opt.get(OPTION)
    if access is None or not access.allows_keys:
        raise ForbiddenError("Authorization: this operation is not available to API keys")
    key = await api_keys.authenticate(secret, connection.app.state.api_keys)
    remember_caller(connection.scope, key)
    if requested_organization(connection) not in {None, key.user_id}:
        raise ForbiddenError(f"{HEADER}: the API key belongs to another organization")
    return _admit(connection, access, key)


def _admit(
    connection: ASGIConnection[Any, Any, Any, Any], access: TeamAccess, member: Identity
) -> Identity:
    # The middleware resets these fields after it has logged the request.
    ids = {"organization_id": member.as_user(), "actor_id": member.acting_user()}
    if member.api_key_id is not None:
        ids["api_key_id"] = member.api_key_id
    logs.request_ids.set({**logs.request_ids.get(), **ids})
    access.check(member, connection.path_params.get("event_id"))
    method = connection.scope.get("method")
    if method not in {"GET", "HEAD"}:
        # Request logs are sampled, but every change must be attributable to a person.
        log.info("team member write", method=method, path=connection.scope["path"])
    return member
