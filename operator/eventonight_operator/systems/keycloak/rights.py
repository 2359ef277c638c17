"""What gives rights in the realm beside the declared objects: removed where it reaches ours.

Composites of roles that everybody or our accounts have, default groups, groups of service accounts
and mappers are removed, each by the path that it was seen at; who else administers the realm, or
lets people in, is told of.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from eventonight_operator.engine.plan import Action, Fields, Key, Objects
from eventonight_operator.spec import Identity
from eventonight_operator.spec.reserved import is_keycloaks
from eventonight_operator.systems.keycloak import built_in, role_holders
from eventonight_operator.systems.keycloak.api import Admin
from eventonight_operator.systems.keycloak.realm import NAME

# Kinds that are seen only to be removed.
REMOVABLE = ("composite", "default-group", "client-group", "client-mapper", built_in.MAPPER)
WAYS_IN = {
    "identity-provider": "lets people in",
    "user-federation": "lets people in",
    "signing-key": "whoever has it signs tokens in anybody's name",
}
# Keys that Keycloak makes itself; whoever brought another one has it, too.
GENERATED = "-generated"
FEDERATION = "org.keycloak.storage.UserStorageProvider"
KEY_PROVIDER = "org.keycloak.keys.KeyProvider"
DEFAULT_ROLES = frozenset(
    {"offline_access", "uma_authorization", "account:view-profile", "account:manage-account"}
)
# What else comes with a role of Keycloak's own.
OWN_COMPOSITES = {
    "account:manage-account": frozenset({"account:manage-account-links"}),
    "realm-management:view-clients": frozenset({"realm-management:query-clients"}),
    "realm-management:view-users": frozenset(
        {"realm-management:query-groups", "realm-management:query-users"}
    ),
}
# This role of administration brings all others.
WHOLE = "realm-admin"

Row = Mapping[str, Any]


class Rights:
    """Observes one realm.

    Args:
        admin: the realm's admin API.
        wanted: the resource's identity part.
        clients: the realm's clients by their client id.
    """

    def __init__(self, admin: Admin, wanted: Identity, clients: Mapping[str, Row]) -> None:
        self._admin = admin
        self._wanted = wanted
        self._clients = clients
        self._names = {one["id"]: name for name, one in clients.items()}

    async def observe(self, default_role: Row) -> dict[Key, Fields]:
        """Return the realm's roles, and everything that gives undeclared rights.

        Args:
            default_role: the role that everybody has.
        """
        roles = await self._admin.a_get_realm_roles()
        found: dict[Key, Fields] = {("role", one["name"]): {} for one in roles}
        usual = {default_role["name"]: DEFAULT_ROLES, **OWN_COMPOSITES}
        ours = {default_role["name"], *self._wanted.roles}
        for one in roles:
            if one["name"] in ours:
                found |= await self._composites(one, one["name"], usual)
        for group in await self._admin.read("default-groups"):
            found["default-group", group["path"]] = {"path": f"default-groups/{group['id']}"}
        others = [
            one
            for one in roles
            if one["composite"] and one["name"] not in ours and one["name"] not in DEFAULT_ROLES
        ]
        found |= await role_holders.of_realm(self._admin, self._wanted, self._clients, others)
        return found | await self._management() | await self._ways_in()

    async def _management(self) -> dict[Key, Fields]:
        """Return which roles come with those of administration that our clients have."""
        declared = {role for one in self._wanted.clients for role in one.realm_management_roles}
        management = self._clients.get(role_holders.MANAGEMENT)
        if management is None:
            return {}
        found: dict[Key, Fields] = {}
        for one in await self._admin.a_get_client_roles(management["id"]):
            if one["name"] in declared - {WHOLE}:
                found |= await self._composites(one, self._role_name(one), OWN_COMPOSITES)
        return found

    async def groups(self, client: str, account: Row) -> dict[Key, Fields]:
        """Return the groups of a client's service account, whose roles it would have."""
        return {
            ("client-group", f"{client}{one['path']}"): {
                "path": f"users/{account['id']}/groups/{one['id']}"
            }
            for one in await self._admin.a_get_user_groups(account["id"])
        }

    async def _composites(
        self, role: Row, name: str, usual: Mapping[str, Collection[str]]
    ) -> dict[Key, Fields]:
        """Return which roles come with a role, or with one that comes with it, and should not."""
        if not role["composite"]:
            return {}
        path = f"roles-by-id/{role['id']}/composites"
        found: dict[Key, Fields] = {}
        for one in await self._admin.a_get_role_composites_by_id(role["id"]):
            inner = self._role_name(one)
            if inner in usual.get(name, ()):
                found |= await self._composites(one, inner, usual)
            else:
                removal = {"path": path, "body": [one], "role": name}
                found["composite", f"{name}/{inner}"] = removal
        return found

    async def _ways_in(self) -> dict[Key, Fields]:
        """Return by which other systems people may get in."""
        providers = await self._admin.a_get_idps()
        federations = await self._admin.a_get_components({"type": FEDERATION})
        keys = await self._admin.a_get_components({"type": KEY_PROVIDER})
        return {
            **{("identity-provider", one["alias"]): {} for one in providers},
            **{("user-federation", one.get("name") or one["id"]): {} for one in federations},
            **{
                ("signing-key", one.get("name") or one["id"]): {}
                for one in keys
                if not one["providerId"].endswith(GENERATED)
            },
        }

    def _role_name(self, role: Row) -> str:
        if not role["clientRole"]:
            return str(role["name"])
        return f"{self._names.get(role['containerId'], role['containerId'])}:{role['name']}"


def password_grants(wanted: Identity, clients: Mapping[str, Row]) -> dict[Key, Fields]:
    """Return which clients of others exchange anybody's passwords for tokens, without a secret."""
    declared = {one.client_id for one in wanted.clients}
    return {
        ("password-grant", name): {}
        for name, one in clients.items()
        if one.get("publicClient") and one.get("directAccessGrantsEnabled")
        if name not in declared and not is_keycloaks("client", name)
    }


def removals(desired: Objects, observed: Objects) -> Iterator[Action]:
    """Yield what takes undeclared rights back; pure."""
    for key, fields in observed.items():
        kind, name = key
        unusual = kind == "client-scope" and not fields["usual"]
        undeclared = key not in desired and (kind in {"claim", "scope-mapper"} or unusual)
        if undeclared or kind in REMOVABLE:
            yield Action(NAME, "delete", kind, name, (), fields, revokes=True)


def notices(observed: Objects) -> Iterator[Action]:
    """Yield a line about each way into the realm that others made; pure."""
    for (kind, name), fields in observed.items():
        if kind in WAYS_IN:
            yield Action(NAME, "notice", kind, name, ("is not declared", WAYS_IN[kind]))
        elif kind == "client" and fields.get("audience"):
            words = ("is not declared", "services accept its tokens")
            yield Action(NAME, "notice", kind, name, words)
        elif kind == "password-grant":
            words = ("is not declared", "anybody may try passwords with it")
            yield Action(NAME, "notice", "client", name, words)
