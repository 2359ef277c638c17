"""Finds undeclared users, groups and composite roles that hold admin or service roles.

Both the managed realm and the master realm are checked. Holders are reported but never changed,
because an administrator may have added them on purpose.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Identity
from eventonight_operator.systems.keycloak.api import Admin, none_if_missing
from eventonight_operator.systems.keycloak.realm import NAME

ADMINISTRATION: Final = (
    "realm-admin",
    "manage-realm",
    "manage-users",
    "manage-clients",
    "manage-authorization",
    "manage-identity-providers",
    "impersonation",
)
MANAGEMENT: Final = "realm-management"
SUPERUSER: Final = "admin"
KINDS: Final = ("user", "group", "administrating-role")
# Prefix of the object kind for role holders found in the master realm.
MASTER: Final = "master-"
MAX_LISTED: Final = 20

Row = Mapping[str, Any]


class PrivilegedRole(NamedTuple):
    """A privileged role: its name, its client's ID (empty for realm roles) and a description."""

    name: str
    client: str
    description: str

    @property
    def path(self) -> str:
        """Admin API path of the role, relative to the realm."""
        return f"{f'clients/{self.client}/' if self.client else ''}roles/{quote(self.name)}"

    def is_in(self, composites: Iterable[Row]) -> bool:
        """Return whether this role is in a list of Keycloak role representations."""
        return any(
            role["name"] == self.name
            and (role["containerId"] if role["clientRole"] else "") == self.client
            for role in composites
        )


async def find_in_realm(
    admin: Admin, spec: Identity, clients: Mapping[str, Row], composites: Iterable[Row]
) -> dict[Key, Fields]:
    """Return the undeclared holders of admin or service roles in the managed realm.

    Args:
        admin: Admin API client of the realm.
        spec: The resource's ``identity`` section.
        clients: The realm's clients by client ID.
        composites: The realm's undeclared composite roles.
    """
    services = {role for client in spec.clients for role in client.service_account_roles}
    privileges = [PrivilegedRole(role, "", "has service privileges") for role in sorted(services)]
    if MANAGEMENT in clients:
        privileges += _administration(clients[MANAGEMENT]["id"], ADMINISTRATION)
    declared = {f"service-account-{client.client_id.lower()}" for client in spec.clients}
    return await _holders(admin, privileges, composites, declared)


async def find_in_master_realm(master: Admin, realm: str, administrator: str) -> dict[Key, Fields]:
    """Return the other master realm accounts that can administer the managed realm.

    The result is empty if the operator may not read the master realm.

    Args:
        master: Admin API client of the master realm.
        realm: Name of the managed realm.
        administrator: The operator's own username, which is excluded.
    """
    try:
        client = await master.client(f"{realm}-realm")
        roles = await master.a_get_realm_roles()
        privileges = [PrivilegedRole(SUPERUSER, "", "administers all of Keycloak")]
        privileges += _administration(client["id"], ADMINISTRATION[1:]) if client else []
        composites = [role for role in roles if role["composite"] and role["name"] != SUPERUSER]
        holders = await _holders(master, privileges, composites, {administrator})
    except SystemFaultError as error:
        if error.reason == "KeycloakUnauthorized":
            return {}
        raise
    return {(f"{MASTER}{kind}", name): fields for (kind, name), fields in holders.items()}


def _administration(client: str, roles: Sequence[str]) -> list[PrivilegedRole]:
    return [PrivilegedRole(role, client, "administers the realm") for role in roles]


async def _holders(
    admin: Admin,
    privileges: Sequence[PrivilegedRole],
    composites: Iterable[Row],
    excluded: Collection[str],
) -> dict[Key, Fields]:
    roles_by_holder: dict[Key, list[PrivilegedRole]] = {}
    for privilege in privileges:
        for user in (
            await none_if_missing(admin.read(f"{privilege.path}/users", max=MAX_LISTED)) or ()
        ):
            if user["username"] not in excluded:
                roles_by_holder.setdefault(("user", user["username"]), []).append(privilege)
        for group in (
            await none_if_missing(admin.read(f"{privilege.path}/groups", max=MAX_LISTED)) or ()
        ):
            roles_by_holder.setdefault(("group", group["path"]), []).append(privilege)
    for role in composites:
        inner = await admin.a_get_role_composites_by_id(role["id"])
        included = [privilege for privilege in privileges if privilege.is_in(inner)]
        if included:
            roles_by_holder["administrating-role", role["name"]] = included
    return {key: {"privileges": _describe(roles)} for key, roles in roles_by_holder.items()}


def _describe(privileges: Sequence[PrivilegedRole]) -> list[str]:
    """Return one ``description: role, role`` line for each kind of privilege."""
    descriptions = dict.fromkeys(privilege.description for privilege in privileges)
    return [
        f"{description}: "
        f"{', '.join(role.name for role in privileges if role.description == description)}"
        for description in descriptions
    ]


def notices(observed: Objects) -> Iterator[Action]:
    """Yield a notice for each undeclared holder of a privileged role."""
    for (kind, name), fields in observed.items():
        if kind.removeprefix(MASTER) in KINDS:
            details = ("is not declared", *fields["privileges"])
            yield Action(NAME, "notice", kind.removeprefix(MASTER), name, details)
