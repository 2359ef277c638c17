"""Reconciles the Keycloak realm: settings, roles, clients, claims and user profile."""

import time
from collections.abc import AsyncIterator, Collection, Iterator, Mapping
from contextlib import asynccontextmanager
from typing import Any
from urllib.parse import quote

import msgspec

from eventonight_operator.engine import adoption, ownership
from eventonight_operator.engine.errors import (
    ObjectRejectedError,
    SystemFaultError,
    rejecting_object,
)
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.engine.inventory import entry, names
from eventonight_operator.engine.ownership import OwnerMarker
from eventonight_operator.engine.plan import Action, Fields, Key, Objects, diff
from eventonight_operator.engine.secretstore import SecretStore, credentials, tls_context
from eventonight_operator.spec import Branding, Client, Identity, reserved
from eventonight_operator.systems.keycloak import (
    administrators,
    built_in,
    client_secrets,
    mappers,
    realm,
    realm_keys,
    role_holders,
    second_factor,
    service_tokens,
    themes,
)
from eventonight_operator.systems.keycloak.api import (
    TIMEOUT_SECONDS,
    Admin,
    Connection,
    none_if_missing,
)
from eventonight_operator.systems.keycloak.changes import Changes
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from eventonight_operator.systems.keycloak.clients import has_audience, observed_fields, scopes_of
from eventonight_operator.systems.keycloak.executions import observed_executions
from eventonight_operator.systems.keycloak.privileges import (
    PrivilegeReader,
    notices,
    password_grants,
    removals,
)
from eventonight_operator.systems.keycloak.realm import AS_IN_SECRET, NAME, SCOPE
from eventonight_operator.systems.keycloak.realm_defaults import DISABLED, UNMANAGED
from eventonight_operator.systems.keycloak.texts import LOCALES

ORDER = (
    "realm",
    "execution",
    "role",
    "scope",
    "realm-scope",
    "claim",
    "scope-mapper",
    # Set the user profile before clients can create users. Keycloak drops unknown attributes.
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
    """Reconciles one realm through the Keycloak admin API.

    Args:
        spec: The resource's ``identity`` section.
        secrets: The secret store.
        client_secrets: Coordinates client secret rotation. By default, changes apply immediately.
        branding: The resource's ``branding`` section, if it has one.
    """

    name = NAME
    uses_markers = True

    def __init__(
        self,
        spec: Identity,
        secrets: SecretStore,
        client_secrets: ClientSecrets | None = None,
        *,
        branding: Branding | None = None,
    ) -> None:
        self._spec = spec
        self._branding = branding or Branding()
        self._secrets = secrets
        self._client_secrets = client_secrets or ClientSecrets(secrets)
        self._mail_login = realm.MailLogin(spec, secrets)
        self._realm = quote(spec.realm.name, safe="")
        self._session: tuple[tuple[str, str], dict[str, Any] | None] = ("", ""), None

    async def desired(self) -> Objects:
        """Return all Keycloak objects that should exist according to the spec."""
        return realm.desired(self._spec, self._branding)

    async def observe(self) -> Objects:
        """Read the realm's managed settings and all of its roles and clients.

        Raises:
            SystemFaultError: Keycloak is unreachable or rejected the login, or the administrator or
                CA Secret is missing or invalid.
        """
        async with self._admin() as admin:
            present = await none_if_missing(admin.a_get_realm(self._realm))
            if present is None:
                return {}
            flat = await self._mail_login.compared(realm.flat_realm(present, time.time()))
            objects: dict[Key, Fields] = {("realm", self._spec.realm.name): flat}
            clients = {client["clientId"]: client for client in await admin.a_get_clients()}
            privileges = PrivilegeReader(admin, self._spec, clients)
            objects |= await privileges.observe(present["defaultRole"])
            objects |= await role_holders.find_in_master_realm(
                admin.for_realm(reserved.REALM), self._spec.realm.name, (await self._login())[0]
            )
            objects |= await self._observe_scopes(admin, clients)
            objects |= await self._observe_clients(admin, privileges, clients)
            objects |= await observed_executions(admin)
            objects |= await second_factor.observe(admin)
            return objects | await _observe_user_settings(admin)

    def plan(self, desired: Objects, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that bring the realm to the desired state."""
        desired = realm.with_needed(self._spec, desired, observed)
        steps = diff(NAME, desired, observed)
        # Management roles are granted last, because the users service becomes ready with them.
        steps.sort(key=lambda step: (ORDER.index(step.kind), role_holders.MANAGEMENT in step.name))
        steps += [*second_factor.plan(observed), *administrators.plan(observed)]
        realm_key = ("realm", self._spec.realm.name)
        if realm_key in observed and entry(NAME, *realm_key) in owned:
            steps = [*themes.plan(self._spec.realm, observed[realm_key]), *steps]
        declared = {client.client_id for client in self._spec.clients}
        extra = [
            key
            for key in observed
            if key[0] == "client-role" and key not in desired and key[1].split("/")[0] in declared
        ]
        obsolete = [key for key in _created_objects(observed, owned) if key not in desired]
        removed = [
            Action(NAME, "delete", *key, revokes=key in extra) for key in [*extra, *obsolete]
        ]
        undeclared = removals(desired, observed)
        remarks = [*notices(observed), *role_holders.notices(observed)]
        return [*steps, *removed, *undeclared, *_rotations(observed), *remarks]

    def removal(self, observed: Objects, owned: Collection[str]) -> list[Action]:
        """Return the actions that delete the realm, or only the created clients and roles.

        The realm is retained if it, or any declared client or role in it, was adopted.
        """
        key = ("realm", self._spec.realm.name)
        owns_realm = (
            key in observed and not self.unmanaged(observed, owned) and entry(NAME, *key) in owned
        )
        obsolete = [key] if owns_realm else _created_objects(observed, owned)
        return [Action(NAME, "delete", *object_key) for object_key in obsolete]

    def declared_entries(self) -> frozenset[str]:
        """Return the inventory entries of the declared realm, roles and clients."""
        return realm.declared_entries(self._spec)

    def unmanaged(self, observed: Objects, owned: Collection[str]) -> frozenset[str]:
        """Return the entries of declared objects that exist but are not in the inventory."""
        return adoption.unowned(self.declared_entries(), observed, owned)

    def owner_markers(self, observed: Objects) -> Mapping[str, OwnerMarker | None]:
        """Return the owner marker stored in the realm's attributes."""
        key = ("realm", self._spec.realm.name)
        attributes = observed.get(key, {}).get("attributes") or {}
        return {entry(NAME, *key): ownership.read(attributes.get(ownership.ATTRIBUTE))}

    def marker_entry(self, entry_id: str) -> str:  # noqa: ARG002 - There is only one realm.
        """Return the ID of the realm, which stores the ownership record for all objects in it."""
        return entry(NAME, "realm", self._spec.realm.name)

    def owning_entry(self, action: Action) -> str | None:
        """Return the inventory entry of the role, client or realm that an action affects."""
        if action.kind in {"role", "composite"}:
            role = str(action.fields.get("role", action.name))
            entry_id = entry(NAME, "role", role)
            return (
                entry_id
                if entry_id in self.declared_entries()
                else entry(NAME, "realm", self._spec.realm.name)
            )
        if action.kind in {
            *administrators.KINDS.values(),
            *administrators.INHERITANCE_KINDS.values(),
        }:
            return entry(NAME, "role", action.fields["role"])
        if action.kind.startswith("client"):
            return entry(NAME, "client", action.name.partition("/")[0])
        return entry(NAME, "realm", self._spec.realm.name)

    def health(self, observed: Objects) -> SystemHealth:
        """Report whether the realm exists and issues valid tokens to the services."""
        for (kind, name), fields in observed.items():
            if kind == service_tokens.KIND:
                message = f"{name} cannot get a valid service token: {fields['problem']}"
                return SystemHealth(0, 1, "KeycloakUnauthorized", message, working=False)
        return SystemHealth(int(("realm", self._spec.realm.name) in observed), 1)

    async def check(self, action: Action) -> None:
        """Validate the client or SMTP Secret that an action needs, for a dry run.

        Raises:
            ObjectRejectedError: The Secret is missing or invalid.
        """
        spec = {client.client_id: client for client in self._spec.clients}
        if action.kind == "client" and action.verb != "delete" and action.name in spec:
            await self._client_secrets.rotation_state(spec[action.name])
        if action.kind == "realm" and action.verb != "delete":
            await self._mail_login.fields()

    async def apply(self, action: Action) -> None:
        """Apply one idempotent action to the realm.

        Raises:
            ObjectRejectedError: The object or its Secret is invalid.
            SystemFaultError: Keycloak is unreachable or rejected the request.
        """
        if action.kind == "realm" and action.verb != "delete":
            fields = {**action.fields, **await self._mail_login.fields()}
            action = msgspec.structs.replace(action, fields=fields)
        async with self._admin() as admin:
            with rejecting_object(action):
                await Changes(admin, self._spec, self._client_secrets).apply(action)

    async def change_admin_password(self, previous: str) -> None:
        """Give the administrator the password in its Secret, and end its sessions.

        Raises:
            SystemFaultError: Keycloak is unreachable or accepts neither password.
        """
        username, password = await self._login()
        try:
            async with self._admin((username, previous)) as admin:
                credential = {"type": "password", "value": password, "temporary": False}
                await _call_for_user(admin, username, "PUT", "reset-password", credential)
        except SystemFaultError as error:
            # An interrupted attempt may already have changed the password.
            if error.reason != "KeycloakUnauthorized":
                raise
        async with self._admin() as admin:
            await _call_for_user(admin, username, "POST", "logout")

    async def replace_keys(self) -> list[str]:
        """Replace the realm's keys, and those of a bundled Keycloak's master realm.

        Returns:
            One line of report for each key.

        Raises:
            SystemFaultError: Keycloak is unreachable or rejected a request.
        """
        async with self._admin() as admin:
            lines = await realm_keys.replace(admin)
            if self._spec.keycloak.deployment:
                lines += await realm_keys.replace(admin.for_realm(reserved.REALM))
        return lines

    async def _observe_scopes(
        self, admin: Admin, clients: Mapping[str, Mapping[str, Any]]
    ) -> dict[Key, Fields]:
        """Read the operator's client scope and the other scopes that affect service tokens."""
        declared = [
            client.client_id for client in self._spec.clients if client.client_id in clients
        ]
        used = {
            name.partition("/")[2]
            for client_id in declared
            for _, name in scopes_of(clients[client_id])
        }
        objects: dict[Key, Fields] = {}
        for scope in await admin.a_get_client_scopes():
            name = scope["name"]
            path = f"client-scopes/{scope['id']}"
            scope_mappers = scope.get("protocolMappers") or []
            if name == SCOPE:
                objects["scope", SCOPE] = {"protocol": scope["protocol"]}
                objects |= mappers.operator_scope_mappers(path, scope_mappers)
            # Also read required scopes that no client uses yet. An interrupted run may have created
            # a scope without assigning it.
            elif name in used or name in mappers.NEEDED:
                objects |= mappers.relevant_scope_mappers(name, path, scope_mappers)
            if name in mappers.NEEDED:
                objects["realm-scope", name] = {}
        master = admin.for_realm(reserved.REALM)
        for name in mappers.NEEDED:
            # If the master realm lacks the scope too, this Keycloak version does not need it.
            if ("realm-scope", name) not in objects and await master.a_get_client_scope_by_name(
                name
            ):
                objects["lost-scope", name] = {}
        return objects

    async def _observe_clients(
        self, admin: Admin, privileges: PrivilegeReader, clients: Mapping[str, dict[str, Any]]
    ) -> dict[Key, Fields]:
        """Read declared and built-in clients in full, and only the audience of other clients."""
        audience = self._spec.audience
        objects: dict[Key, Fields] = {
            ("client", name): {"audience": has_audience(client, audience, SCOPE)}
            for name, client in clients.items()
        }
        objects |= password_grants(self._spec, clients)
        objects |= dict(built_in.observed_clients(clients)) | await built_in.observed_policy(admin)
        for client in self._spec.clients:
            if client.client_id in clients:
                objects |= await self._observe_client(client, clients[client.client_id])
                objects |= await self._observe_account(admin, privileges, clients[client.client_id])
        return objects | await service_tokens.observed(admin, self._spec.clients, clients, audience)

    async def _observe_client(self, client: Client, present: dict[str, Any]) -> dict[Key, Fields]:
        name = client.client_id
        path = f"clients/{present['id']}"
        objects = await self._observe_secret(client, present) | scopes_of(present)
        return objects | mappers.undeclared(name, path, present.get("protocolMappers") or ())

    async def _observe_secret(self, client: Client, present: dict[str, Any]) -> dict[Key, Fields]:
        """Return a client's observed fields and the state of its secret rotation."""
        key = ("client", client.client_id)
        secret = present.get("secret", "")
        try:
            rotation = await self._client_secrets.rotation_state(client)
        except ObjectRejectedError:
            # The CredentialsSynced condition reports the invalid Secret, so continue here.
            return {key: {**observed_fields(present), "secret": AS_IN_SECRET}}
        is_expected = rotation.is_own(secret)
        fields = {**observed_fields(present), "secret": AS_IN_SECRET if is_expected else "other"}
        objects: dict[Key, Fields] = {key: fields}
        if is_expected and (rotation.is_due(secret) or rotation.is_waiting):
            objects[client_secrets.KIND, client.client_id] = {"due": rotation.is_due(secret)}
        return objects

    async def _observe_account(
        self, admin: Admin, privileges: PrivilegeReader, present: dict[str, Any]
    ) -> dict[Key, Fields]:
        """Return the attributes, roles and groups of a client's service account."""
        name = present["clientId"]
        if not present.get("serviceAccountsEnabled"):
            return {}  # Keycloak rejects the lookup if service accounts are disabled.
        account = await none_if_missing(admin.a_get_client_service_account_user(present["id"]))
        if account is None:
            return {}
        mappings = await admin.a_get_all_roles_of_user(account["id"])
        mapped = [("", mappings.get("realmMappings", []))]
        mapped += [
            (f"{mapping['client']}:", mapping["mappings"])
            for mapping in mappings.get("clientMappings", {}).values()
        ]
        default_role = f"default-roles-{self._spec.realm.name.lower()}"
        fields = {"enabled": account["enabled"], "attributes": account.get("attributes") or {}}
        objects: dict[Key, Fields] = {("client-account", name): fields}
        for prefix, roles in mapped:
            for role in roles:
                if prefix or role["name"] != default_role:
                    objects["client-role", f"{name}/{prefix}{role['name']}"] = {}
        return objects | await privileges.groups(name, account)

    async def _login(self) -> tuple[str, str]:
        username, password = await credentials(
            self._secrets, self._spec.keycloak.admin_secret_ref.name, "username", "password"
        )
        return username, password

    @asynccontextmanager
    async def _admin(self, login: tuple[str, str] | None = None) -> AsyncIterator[Admin]:
        server = self._spec.keycloak
        login = login or await self._login()
        connection = Connection(
            f"{server.url.rstrip('/')}/",
            username=login[0],
            password=login[1],
            token=self._session[1] if self._session[0] == login else None,
            realm_name=self._realm,
            user_realm_name=reserved.REALM,
            # Pass a cached TLS context. A CA file would be reloaded for each connection.
            verify=await tls_context(self._secrets, server.ca_secret_ref),
            timeout=TIMEOUT_SECONDS,
        )
        connection.keycloak_openid.connection.async_s = connection.async_s
        try:
            yield Admin(connection=connection)
        finally:
            self._session = login, connection.token
            await connection.aclose()


async def _call_for_user(
    admin: Admin, username: str, method: str, path: str, body: object = None
) -> None:
    """Send a write request for an account of the master realm."""
    master = admin.for_realm(reserved.REALM)
    users = await master.read("users", username=username, exact="true")
    if not users:
        raise SystemFaultError("SecretInvalid", f"the master realm has no username {username}")
    await master.call(method, f"users/{users[0]['id']}/{path}", body)


async def _observe_user_settings(admin: Admin) -> dict[Key, Fields]:
    """Read the realm's user profile attributes, required actions and localized texts."""
    profile = await admin.a_get_realm_users_profile()
    attributes = {
        attribute["name"]: realm.profile_attribute(attribute)
        for attribute in profile.get("attributes", [])
    }
    objects: dict[Key, Fields] = {
        ("profile", "attributes"): attributes,
        ("profile", UNMANAGED): {"policy": profile.get(UNMANAGED) or DISABLED},
    }
    for action in await admin.a_get_required_actions():
        objects["required-action", action["alias"]] = action
    for locale in LOCALES:
        objects["texts", locale] = await none_if_missing(admin.read(f"localization/{locale}")) or {}
    return objects


def _rotations(observed: Objects) -> Iterator[Action]:
    """Yield an update for each rotated client secret, or a wait until all pods have it."""
    for (kind, name), fields in observed.items():
        if kind == client_secrets.KIND and fields["due"]:
            yield Action(NAME, "update", kind, name)
        elif kind == client_secrets.KIND:
            yield Action(NAME, "waiting", kind, name, ("until every pod has the new secret",))


def _created_objects(observed: Objects, made: Collection[str]) -> list[Key]:
    """Return the existing clients and roles that the operator created, excluding built-ins."""
    return [
        (kind, name)
        for kind in ("client", "role")
        for name in sorted(names(made, NAME, kind))
        if (kind, name) in observed and not reserved.is_keycloak_built_in(kind, name)
    ]
