"""Who may administer the realm, or do what services do, without being declared.

However they came to it: by a role of their own, a group's or one that brings others, or from
Keycloak's own realm. They are told of and never changed: whoever made them may have had reasons.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Identity
from eventonight_operator.systems.keycloak.api import Admin, if_any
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
# Before the kind of who is in Keycloak's own realm.
MASTER: Final = "master-"
MAX_LISTED: Final = 20

Row = Mapping[str, Any]


class Right(NamedTuple):
    """A role that counts: its name, its client's id if it has one, what it lets somebody do."""

    name: str
    client: str
    does: str

    @property
    def path(self) -> str:
        """Where it is in the realm's API."""
        return f"{f'clients/{self.client}/' if self.client else ''}roles/{quote(self.name)}"

    def is_in(self, composites: Iterable[Row]) -> bool:
        """Tell whether some roles, as Keycloak lists them, are or have it."""
        return any(
            one["name"] == self.name
            and (one["containerId"] if one["clientRole"] else "") == self.client
            for one in composites
        )


async def of_realm(
    admin: Admin, wanted: Identity, clients: Mapping[str, Row], composites: Iterable[Row]
) -> dict[Key, Fields]:
    """Return who is not declared and holds rights in the realm.

    Args:
        admin: the realm's admin API.
        wanted: the resource's identity part.
        clients: the realm's clients by their client id.
        composites: the realm's roles that others made of roles.
    """
    services = {role for one in wanted.clients for role in one.service_account_roles}
    rights = [Right(role, "", "may do what services do") for role in sorted(services)]
    if MANAGEMENT in clients:
        rights += _administration(clients[MANAGEMENT]["id"], ADMINISTRATION)
    declared = {f"service-account-{one.client_id.lower()}" for one in wanted.clients}
    return await _holders(admin, rights, composites, declared)


async def of_master(master: Admin, realm: str, administrator: str) -> dict[Key, Fields]:
    """Return who else administers the realm, or all of Keycloak, from Keycloak's own realm.

    Nobody where our administrator may not look.

    Args:
        master: the admin API of Keycloak's own realm.
        realm: ours.
        administrator: the username of our administrator.
    """
    try:
        client = await master.client(f"{realm}-realm")
        roles = await master.a_get_realm_roles()
        rights = [Right(SUPERUSER, "", "administers all of Keycloak")]
        rights += _administration(client["id"], ADMINISTRATION[1:]) if client else []
        composites = [one for one in roles if one["composite"] and one["name"] != SUPERUSER]
        found = await _holders(master, rights, composites, {administrator})
    except SystemFaultError as error:
        if error.reason == "KeycloakUnauthorized":
            return {}
        raise
    return {(f"{MASTER}{kind}", name): fields for (kind, name), fields in found.items()}


def _administration(client: str, roles: Sequence[str]) -> list[Right]:
    return [Right(role, client, "administers the realm") for role in roles]


async def _holders(
    admin: Admin, rights: Sequence[Right], composites: Iterable[Row], but: Collection[str]
) -> dict[Key, Fields]:
    held: dict[Key, list[Right]] = {}
    for right in rights:
        for user in await if_any(admin.read(f"{right.path}/users", max=MAX_LISTED)) or ():
            if user["username"] not in but:
                held.setdefault(("user", user["username"]), []).append(right)
        for group in await if_any(admin.read(f"{right.path}/groups", max=MAX_LISTED)) or ():
            held.setdefault(("group", group["path"]), []).append(right)
    for role in composites:
        inner = await admin.a_get_role_composites_by_id(role["id"])
        brought = [right for right in rights if right.is_in(inner)]
        if brought:
            held["administrating-role", role["name"]] = brought
    return {key: {"does": _words(found)} for key, found in held.items()}


def _words(rights: Sequence[Right]) -> list[str]:
    """Return what somebody does, each once with the roles that let them."""
    does = dict.fromkeys(one.does for one in rights)
    return [f"{what}: {', '.join(one.name for one in rights if one.does == what)}" for what in does]


def notices(observed: Objects) -> Iterator[Action]:
    """Yield a line about each of them; pure."""
    for (kind, name), fields in observed.items():
        if kind.removeprefix(MASTER) in KINDS:
            words = ("is not declared", *fields["does"])
            yield Action(NAME, "notice", kind.removeprefix(MASTER), name, words)
