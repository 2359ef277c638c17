"""The realm: its settings, roles, clients, claims and user profile; never the people in it."""

import time
from collections.abc import AsyncIterator, Collection, Iterator, Mapping
from contextlib import asynccontextmanager
from typing import Any
from urllib.parse import quote

import msgspec

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import ObjectRefusedError, about
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, names
from eventonight_operator.engine.ownership import Mark
from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.engine.secretstore import SecretStore, credentials, verification
from eventonight_operator.spec import Client, Identity, reserved
from eventonight_operator.systems.keycloak import (
    built_in,
    client_secrets,
    mappers,
    realm,
    role_holders,
    service_tokens,
)
from eventonight_operator.systems.keycloak.api import TIMEOUT_SECONDS, Admin, Connection, if_any
from eventonight_operator.systems.keycloak.changes import Changes
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from eventonight_operator.systems.keycloak.clients import has_audience, observed_fields, scopes_of
from eventonight_operator.systems.keycloak.executions import observed_executions
from eventonight_operator.systems.keycloak.realm import AS_IN_SECRET, NAME, SCOPE
from eventonight_operator.systems.keycloak.realm_defaults import DISABLED, UNMANAGED
from eventonight_operator.systems.keycloak.rights import (
    Rights,
    notices,
    password_grants,
    removals,
)
from eventonight_operator.systems.keycloak.texts import LOCALES

ORDER = (
    "realm",
    "execution",
    "role",
    "scope",
    "realm-scope",
    "claim",
    "scope-mapper",
    # Before any service can make accounts: attributes that the profile lacks are dropped silently.
    "profile",
    "required-action",
    "client",
    "client-scope",
    "client-account",
    "client-role",
    built_in.CLIENT,
    built_in.POLICY[0],
    "texts",
)


class Keycloak:
    """Observes and changes one realm through the admin API.

    Args:
        wanted: the resource's identity part.
        secrets: where credentials live.
        client_secrets: decides on the clients' secrets; by default each is passed on at once.
    """

    name = NAME
    marked = True

    def __init__(
        self, wanted: Identity, secrets: SecretStore, client_secrets: ClientSecrets | None = None
    ) -> None:
        self._wanted = wanted
        self._secrets = secrets
        self._client_secrets = client_secrets or ClientSecrets(secrets)
        self._mail_login = realm.MailLogin(wanted, secrets)
        self._realm = quote(wanted.realm.name, safe="")
        self._session: tuple[tuple[str, str], dict[str, Any] | None] = ("", ""), None

    async def desired(self) -> Objects:
        """Return every object that should be there."""
        return realm.desired(self._wanted)

    async def observe(self) -> Objects:
        """Return the realm's objects that the resource speaks of, and every role and client.

        Raises:
            SystemFaultError: Keycloak does not answer or refuses the administrator.
        """
        async with self._admin() as admin:
            present = await if_any(admin.a_get_realm(self._realm))
            if present is None:
                return {}
            flat = await self._mail_login.compared(realm.flat_realm(present, time.time()))
            found: dict[Key, Fields] = {("realm", self._wanted.realm.name): flat}
            clients = {one["clientId"]: one for one in await admin.a_get_clients()}
            rights = Rights(admin, self._wanted, clients)
            found |= await rights.observe(present["defaultRole"])
            found |= await role_holders.of_master(
                admin.of_realm(reserved.REALM), self._wanted.realm.name, (await self._login())[0]
            )
            found |= await self._observe_scopes(admin, clients)
            found |= await self._observe_clients(admin, rights, clients)
            found |= await observed_executions(admin)
            return found | await _observe_people_settings(admin)

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps from observed to desired; pure."""
        desired = realm.with_needed(self._wanted, desired, observed)
        steps = diff(NAME, desired, observed)
        steps.sort(key=lambda action: ORDER.index(action.kind))
        declared = {one.client_id for one in self._wanted.clients}
        extra = [
            key
            for key in observed
            if key[0] == "client-role" and key not in desired and key[1].split("/")[0] in declared
        ]
        gone = [key for key in _made(observed, owned) if key not in desired]
        removed = [Action(NAME, "delete", *key, revokes=key in extra) for key in [*extra, *gone]]
        undeclared = removals(desired, observed)
        remarks = [*notices(observed), *role_holders.notices(observed)]
        return [*steps, *removed, *undeclared, *_rotations(observed), *remarks]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the steps that remove the realm, or what we made in one that stays; pure.

        A realm stays if it was adopted, or a client or role in it was.
        """
        key = ("realm", self._wanted.realm.name)
        whole = (
            key in observed and not self.unmanaged(observed, owned) and entry(NAME, *key) in owned
        )
        gone = [key] if whole else _made(observed, owned)
        return [Action(NAME, "delete", *one) for one in gone]

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory's entries of what the resource declares."""
        return realm.declared_entries(self._wanted)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that are there and not in the inventory."""
        return adoption.unowned(self.declared_entries(), observed, owned)

    def marks(self, observed: Objects) -> Mapping[str, Mark | None]:
        """Return the realm's mark."""
        key = ("realm", self._wanted.realm.name)
        attributes = observed.get(key, {}).get("attributes") or {}
        return {entry(NAME, *key): ownership.read(attributes.get(ownership.ATTRIBUTE))}

    def unit(self, claim: str) -> str:  # noqa: ARG002 - there is but one
        """Return that all is inside the realm."""
        return entry(NAME, "realm", self._wanted.realm.name)

    def owning_entry(self, action: Action) -> str | None:
        """Return the claim that a step's object belongs to."""
        if action.kind in {"role", "composite"}:
            role = str(action.fields.get("role", action.name))
            claim = entry(NAME, "role", role)
            return (
                claim
                if claim in self.declared_entries()
                else entry(NAME, "realm", self._wanted.realm.name)
            )
        if action.kind.startswith("client"):
            return entry(NAME, "client", action.name.partition("/")[0])
        return entry(NAME, "realm", self._wanted.realm.name)

    def health(self, observed: Objects) -> SystemHealth:
        """Return whether the realm is there and gives services their tokens; pure."""
        for (kind, name), fields in observed.items():
            if kind == service_tokens.KIND:
                words = f"{name} gets no token that services take: {fields['problem']}"
                return SystemHealth(0, 1, "KeycloakUnauthorized", words, working=False)
        return SystemHealth(int(("realm", self._wanted.realm.name) in observed), 1)

    async def check(self, action: Action) -> None:
        """Refuse a step whose account has a Secret that cannot be used.

        Raises:
            ObjectRefusedError: as `apply` would.
        """
        wanted = {one.client_id: one for one in self._wanted.clients}
        if action.kind == "client" and action.verb != "delete" and action.name in wanted:
            await self._client_secrets.of(wanted[action.name])
        if action.kind == "realm" and action.verb != "delete":
            await self._mail_login.fields()

    async def apply(self, action: Action) -> None:
        """Do one step; doing it again changes nothing.

        Raises:
            SystemFaultError: Keycloak does not answer or refuses.
        """
        if action.kind == "realm" and action.verb != "delete":
            fields = {**action.fields, **await self._mail_login.fields()}
            action = msgspec.structs.replace(action, fields=fields)
        async with self._admin() as admin:
            with about(action):
                await Changes(admin, self._wanted, self._client_secrets).apply(action)

    async def _observe_scopes(
        self, admin: Admin, clients: Mapping[str, Mapping[str, Any]]
    ) -> dict[Key, Fields]:
        """Return our own client scope, and what of the others reaches our clients' tokens."""
        declared = [one.client_id for one in self._wanted.clients if one.client_id in clients]
        used = {name.partition("/")[2] for one in declared for _, name in scopes_of(clients[one])}
        found: dict[Key, Fields] = {}
        for scope in await admin.a_get_client_scopes():
            name = scope["name"]
            path = f"client-scopes/{scope['id']}"
            listed = scope.get("protocolMappers") or []
            if name == SCOPE:
                found["scope", SCOPE] = {"protocol": scope["protocol"]}
                found |= mappers.of_own_scope(path, listed)
            # Also before any client uses them: whoever is cut off amid the first steps goes on.
            elif name in used or name in mappers.NEEDED:
                found |= mappers.of_scope(name, path, listed)
            if name in mappers.NEEDED:
                found["realm-scope", name] = {}
        master = admin.of_realm(reserved.REALM)
        for name in mappers.NEEDED:
            # Older servers know no such scope, and put the same into every token.
            if ("realm-scope", name) not in found and await master.a_get_client_scope_by_name(name):
                found["lost-scope", name] = {}
        return found

    async def _observe_clients(
        self, admin: Admin, rights: Rights, clients: Mapping[str, dict[str, Any]]
    ) -> dict[Key, Fields]:
        """Return every client's audience, and all about those that are declared or built in."""
        audience = self._wanted.audience
        found: dict[Key, Fields] = {
            ("client", name): {"audience": has_audience(one, audience, SCOPE)}
            for name, one in clients.items()
        }
        found |= password_grants(self._wanted, clients)
        found |= dict(built_in.observed_clients(clients)) | await built_in.observed_policy(admin)
        for client in self._wanted.clients:
            if client.client_id in clients:
                found |= await self._observe_client(client, clients[client.client_id])
                found |= await self._observe_account(admin, rights, clients[client.client_id])
        return found | await service_tokens.observed(admin, self._wanted.clients, clients, audience)

    async def _observe_client(self, client: Client, present: dict[str, Any]) -> dict[Key, Fields]:
        name = client.client_id
        path = f"clients/{present['id']}"
        found = await self._observe_secret(client, present) | scopes_of(present)
        return found | mappers.undeclared(name, path, present.get("protocolMappers") or ())

    async def _observe_secret(self, client: Client, present: dict[str, Any]) -> dict[Key, Fields]:
        """Return a client as it is, and what is to be done about its secret."""
        key = ("client", client.client_id)
        secret = present.get("secret", "")
        try:
            rotation = await self._client_secrets.of(client)
        except ObjectRefusedError:
            # Its Secret cannot be used, as is told of there; that holds up nothing else here.
            return {key: {**observed_fields(present), "secret": AS_IN_SECRET}}
        own = rotation.is_own(secret)
        fields = {**observed_fields(present), "secret": AS_IN_SECRET if own else "other"}
        found: dict[Key, Fields] = {key: fields}
        if own and (rotation.is_due(secret) or rotation.is_waiting):
            found[client_secrets.KIND, client.client_id] = {"due": rotation.is_due(secret)}
        return found

    async def _observe_account(
        self, admin: Admin, rights: Rights, present: dict[str, Any]
    ) -> dict[Key, Fields]:
        """Return the attributes, roles and groups of a client's service account."""
        name = present["clientId"]
        if not present.get("serviceAccountsEnabled"):
            return {}  # Keycloak refuses to look for one.
        account = await if_any(admin.a_get_client_service_account_user(present["id"]))
        if account is None:
            return {}
        held = await admin.a_get_all_roles_of_user(account["id"])
        mapped = [("", held.get("realmMappings", []))]
        mapped += [
            (f"{one['client']}:", one["mappings"])
            for one in held.get("clientMappings", {}).values()
        ]
        usual = f"default-roles-{self._wanted.realm.name.lower()}"
        fields = {"enabled": account["enabled"], "attributes": account.get("attributes") or {}}
        found: dict[Key, Fields] = {("client-account", name): fields}
        for prefix, roles in mapped:
            for role in roles:
                if prefix or role["name"] != usual:
                    found["client-role", f"{name}/{prefix}{role['name']}"] = {}
        return found | await rights.groups(name, account)

    async def _login(self) -> tuple[str, str]:
        username, password = await credentials(
            self._secrets, self._wanted.keycloak.admin_secret_ref.name, "username", "password"
        )
        return username, password

    @asynccontextmanager
    async def _admin(self) -> AsyncIterator[Admin]:
        place = self._wanted.keycloak
        login = await self._login()
        connection = Connection(
            f"{place.url.rstrip('/')}/",
            username=login[0],
            password=login[1],
            token=self._session[1] if self._session[0] == login else None,
            realm_name=self._realm,
            user_realm_name=reserved.REALM,
            # A context: files would be read at each connection.
            verify=await verification(self._secrets, place.ca_secret_ref),
            timeout=TIMEOUT_SECONDS,
        )
        connection.keycloak_openid.connection.async_s = connection.async_s
        try:
            yield Admin(connection=connection)
        finally:
            self._session = login, connection.token
            await connection.aclose()


async def _observe_people_settings(admin: Admin) -> dict[Key, Fields]:
    """Return what people meet: the profile's attributes, required actions and texts."""
    profile = await admin.a_get_realm_users_profile()
    attributes = {
        one["name"]: realm.profile_attribute(one) for one in profile.get("attributes", [])
    }
    found: dict[Key, Fields] = {
        ("profile", "attributes"): attributes,
        ("profile", UNMANAGED): {"policy": profile.get(UNMANAGED) or DISABLED},
    }
    for action in await admin.a_get_required_actions():
        found["required-action", action["alias"]] = action
    for locale in LOCALES:
        found["texts", locale] = await if_any(admin.read(f"localization/{locale}")) or {}
    return found


def _rotations(observed: Objects) -> Iterator[Action]:
    """Yield what gives Keycloak a new client secret, or waits until every pod has that."""
    for (kind, name), fields in observed.items():
        if kind == client_secrets.KIND and fields["due"]:
            yield Action(NAME, "update", kind, name)
        elif kind == client_secrets.KIND:
            yield Action(NAME, "waiting", kind, name, ("until every pod has the new secret",))


def _made(observed: Objects, made: Collection[str]) -> list[Key]:
    """Return the clients and roles that we made and that are there, Keycloak's own never."""
    return [
        (kind, name)
        for kind in ("client", "role")
        for name in sorted(names(made, NAME, kind))
        if (kind, name) in observed and not reserved.is_keycloaks(kind, name)
    ]
