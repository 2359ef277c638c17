"""Applies planned actions to a Keycloak realm. Every action is idempotent."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from urllib.parse import quote

import msgspec

from eventonight_operator.engine.errors import ObjectRejectedError, SystemFaultError
from eventonight_operator.engine.ownership import ATTRIBUTE as OWNER_ATTRIBUTE
from eventonight_operator.engine.plan import Action, Fields
from eventonight_operator.spec import Client, Identity
from eventonight_operator.systems.keycloak import administrators, built_in, second_factor, themes
from eventonight_operator.systems.keycloak.api import Admin, ExistsError, none_if_missing
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from eventonight_operator.systems.keycloak.clients import body
from eventonight_operator.systems.keycloak.executions import restore_requirement
from eventonight_operator.systems.keycloak.realm import (
    ATTRIBUTES,
    SCOPE,
    mapper_body,
    nested_realm,
)
from eventonight_operator.systems.keycloak.realm_defaults import UNMANAGED


class Changes:
    """Applies planned actions to one realm.

    Args:
        admin: Admin API client of the realm.
        spec: The resource's ``identity`` section.
        client_secrets: Coordinates client secret rotation.
    """

    def __init__(self, admin: Admin, spec: Identity, client_secrets: ClientSecrets) -> None:
        self._admin = admin
        self._name = str(admin.connection.realm_name)
        self._spec = spec
        self._client_secrets = client_secrets

    async def apply(self, action: Action) -> None:
        """Dispatch an action to the handler for its verb and object kind."""
        if action.kind in administrators.KINDS.values():
            change = administrators.revoke if action.verb == "delete" else administrators.grant
            await change(self._admin, action)
            return
        if action.verb == "delete":
            removals: dict[str, Callable[[Action], Awaitable[None]]] = {
                "realm": self._remove_realm,
                "role": self._remove_role,
                "client": self._remove_client,
                "client-role": self._remove_client_role,
                "client-scope": self._remove_client_scope,
                "owner": self._owner_marker,
            }
            await removals.get(action.kind, self._remove_by_path)(action)
            return
        handlers: dict[str, Callable[[Action], Awaitable[None]]] = {
            "realm": self._realm,
            "execution": partial(restore_requirement, self._admin),
            second_factor.KIND: partial(second_factor.put_reference, self._admin),
            "owner": self._owner_marker,
            "role": self._role,
            "scope": self._scope,
            "realm-scope": self._scope,
            "claim": self._claim,
            "scope-mapper": self._scope_mapper,
            "client": self._client,
            "client-rotation": self._rotate_client,
            "client-scope": self._client_scope,
            "client-account": self._client_account,
            "client-role": self._client_role,
            built_in.CLIENT: partial(built_in.put_client, self._admin),
            built_in.POLICY[0]: partial(built_in.put_policy, self._admin),
            "profile": self._profile,
            "required-action": self._required_action,
            "texts": self._texts,
            themes.KIND: self._themes,
        }
        await handlers[action.kind](action)

    async def _realm(self, action: Action) -> None:
        body = nested_realm(action.fields)
        if action.verb == "create":
            body[ATTRIBUTES] |= themes.record(self._spec.realm)
            await self._admin.a_create_realm({"realm": self._spec.realm.name, **body})
            await self._empty_default_role()
            return
        body[ATTRIBUTES] = await self._attributes(action.fields) | body[ATTRIBUTES]
        try:
            await self._admin.a_update_realm(self._name, body)
        except SystemFaultError as error:
            # An invalid password policy fails the whole update, so apply the rest without it.
            if error.reason == "InvalidReference" and body.pop("passwordPolicy", None):
                await self._admin.a_update_realm(self._name, body)
            raise

    async def _empty_default_role(self) -> None:
        """Remove the roles that a new realm gives to every user. Later passes repair any drift."""
        role_id = (await self._admin.a_get_realm(self._name))["defaultRole"]["id"]
        path = f"roles-by-id/{role_id}/composites"
        await self._admin.call("DELETE", path, await self._admin.read(path))

    async def _attributes(self, changed: Fields) -> dict[str, object]:
        """Return the realm attributes to preserve, because a PUT replaces all of them."""
        present = (await self._admin.a_get_realm(self._name)).get(ATTRIBUTES) or {}
        return {
            key: value for key, value in present.items() if f"{ATTRIBUTES}.{key}" not in changed
        }

    async def _owner_marker(self, action: Action) -> None:
        """Write or remove the realm's owner marker."""
        attributes = await self._attributes({f"{ATTRIBUTES}.{OWNER_ATTRIBUTE}": ""})
        if action.verb != "delete":
            attributes[OWNER_ATTRIBUTE] = msgspec.json.encode(action.fields).decode()
        await self._admin.a_update_realm(self._name, {ATTRIBUTES: attributes})

    async def _themes(self, action: Action) -> None:
        attributes = await self._attributes({f"{ATTRIBUTES}.{themes.ATTRIBUTE}": ""})
        body = {**action.fields, ATTRIBUTES: attributes | themes.record(self._spec.realm)}
        await self._admin.a_update_realm(self._name, body)

    async def _role(self, action: Action) -> None:
        with suppress(ExistsError):
            await self._admin.a_create_realm_role({"name": action.name})

    async def _scope(self, action: Action) -> None:
        attributes = {"include.in.token.scope": "false"}
        body = {"name": action.name, **action.fields, "attributes": attributes}
        with suppress(ExistsError):
            await self._admin.a_create_client_scope(body)

    async def _claim(self, action: Action) -> None:
        await self._mapper(SCOPE, action.name, action.fields)

    async def _scope_mapper(self, action: Action) -> None:
        scope, _, name = action.name.partition("/")
        await self._mapper(scope, name, action.fields)

    async def _mapper(self, scope_name: str, name: str, fields: Fields) -> None:
        admin = self._admin
        scope = await self._admin.a_get_client_scope_by_name(scope_name)
        if scope is None:
            raise SystemFaultError("Progressing", f"client scope {scope_name} is missing")
        mappers = await admin.a_get_mappers_from_client_scope(scope["id"])
        present = [mapper for mapper in mappers if mapper["name"] == name]
        if present and present[0]["protocolMapper"] != fields["protocolMapper"]:
            # Keycloak cannot change the type of a mapper, so delete and re-create it.
            await admin.a_delete_mapper_from_client_scope(scope["id"], present.pop()["id"])
        if present:
            config = {**present[0].get("config", {}), **mapper_body(name, fields)["config"]}
            mapper = {**mapper_body(name, fields), "id": present[0]["id"], "config": config}
            await admin.a_update_mapper_in_client_scope(scope["id"], mapper["id"], mapper)
        else:
            with suppress(ExistsError):
                await admin.a_add_mapper_to_client_scope(scope["id"], mapper_body(name, fields))

    async def _client(self, action: Action) -> None:
        rotation = await self._client_secrets.rotation_state(self._declared(action.name))
        present = await self._admin.client(action.name)
        fields = {**action.fields, "clientId": action.name, "secret": rotation.due}
        if present is None:
            await self._create_client(action.name, fields)
        else:
            await self._admin.a_update_client(present["id"], body(fields, present))

    async def _create_client(self, client_id: str, fields: Fields) -> None:
        try:
            await self._admin.a_create_client(body(fields, {}))
        except ExistsError as error:
            # Keycloak also returns 409 if the service account's username is already taken.
            if await self._admin.client(client_id) is None:
                message = f"the user service-account-{client_id} already exists"
                raise SystemFaultError("InvalidReference", message) from error

    async def _rotate_client(self, action: Action) -> None:
        """Update a client's secret in Keycloak, then copy it to a Secret that the pods mount."""
        client = self._declared(action.name)
        secret = (await self._client_secrets.rotation_state(client)).due
        present = await self._admin.client(action.name)
        if present is None:
            raise SystemFaultError("Progressing", f"client {action.name} is missing")
        if present.get("secret") != secret:
            body = {"clientId": action.name, "secret": secret}
            await self._admin.a_update_client(present["id"], body)
        await self._client_secrets.record(client, secret)

    def _declared(self, client_id: str) -> Client:
        return next(client for client in self._spec.clients if client.client_id == client_id)

    async def _client_scope(self, action: Action) -> None:
        client, scope = await self._assignment(action)
        # An optional scope must be unassigned before it can become a default scope.
        if action.verb == "update":
            await self._admin.a_delete_client_optional_client_scope(client, scope)
        await self._admin.a_add_client_default_client_scope(client, scope, {})

    async def _remove_client_scope(self, action: Action) -> None:
        client, scope = await self._assignment(action)
        path = f"clients/{client}/{action.fields['assigned']}-client-scopes/{scope}"
        await self._admin.call("DELETE", path)

    async def _assignment(self, action: Action) -> tuple[str, str]:
        """Return Keycloak's internal IDs of the client and scope that an action refers to."""
        client_id, _, name = action.name.partition("/")
        client = await self._admin.client(client_id)
        scope = await self._admin.a_get_client_scope_by_name(name)
        if client is None or scope is None:
            raise ObjectRejectedError("Progressing", f"{action.name}: client or scope is missing")
        return str(client["id"]), str(scope["id"])

    async def _remove_by_path(self, action: Action) -> None:
        await self._admin.call("DELETE", action.fields["path"], action.fields.get("body"))

    async def _client_account(self, action: Action) -> None:
        account = await self._account(action.name)
        await self._admin.a_update_user(str(account["id"]), {**account, **action.fields})

    async def _client_role(self, action: Action) -> None:
        target, role = await self._mapping(action)
        await self._admin.call("POST", target, [role])

    async def _remove_client_role(self, action: Action) -> None:
        target, role = await self._mapping(action)
        await self._admin.call("DELETE", target, [role])

    async def _account(self, client_id: str) -> dict[str, object]:
        """Return a client's service account."""
        client = await self._admin.client(client_id) or {}
        account = None
        if client.get("serviceAccountsEnabled"):  # Otherwise Keycloak responds with 400.
            account = await none_if_missing(
                self._admin.a_get_client_service_account_user(client["id"])
            )
        if account is None:
            raise ObjectRejectedError("Progressing", f"{client_id} has no service account")
        return account

    async def _mapping(self, action: Action) -> tuple[str, dict[str, object]]:
        """Return the API path of a service account's role mappings, and the role to map."""
        name, _, role = action.name.partition("/")
        account = await self._account(name)
        owner, _, role_name = role.rpartition(":")
        source = "roles"
        container = "realm"
        if owner:
            owning = await self._admin.client(owner) or {}
            source = f"clients/{owning.get('id')}/roles"
            container = f"clients/{owning.get('id')}"
        representation = await none_if_missing(
            self._admin.read(f"{source}/{quote(role_name, safe='')}")
        )
        if representation is None:
            raise SystemFaultError("InvalidReference", f"role {role} does not exist")
        return f"users/{account['id']}/role-mappings/{container}", representation

    async def _remove_realm(self, _: Action) -> None:
        await self._admin.a_delete_realm(self._name)

    async def _remove_role(self, action: Action) -> None:
        await self._admin.a_delete_realm_role(quote(action.name, safe=""))

    async def _remove_client(self, action: Action) -> None:
        client = await self._admin.client(action.name)
        if client is not None:
            await self._admin.a_delete_client(client["id"])

    async def _profile(self, action: Action) -> None:
        profile = await self._admin.a_get_realm_users_profile()
        if action.name == UNMANAGED:
            profile.pop(UNMANAGED, None)
            await self._admin.a_update_realm_users_profile(profile)
            return
        present = {attribute["name"]: attribute for attribute in profile.get("attributes", [])}
        changed = {
            name: {"displayName": name, **present.get(name, {}), "name": name, **fields}
            for name, fields in action.fields.items()
        }
        for name, attribute in changed.items():
            if "required" not in action.fields[name]:
                attribute.pop("required", None)
        profile["attributes"] = [*({**present, **changed}).values()]
        await self._admin.a_update_realm_users_profile(profile)

    async def _required_action(self, action: Action) -> None:
        present = await self._admin.a_get_required_action_by_alias(action.name) or {}
        alias = quote(action.name, safe="")
        await self._admin.a_update_required_action(alias, {**present, **action.fields})

    async def _texts(self, action: Action) -> None:
        await self._admin.call("POST", f"localization/{action.name}", dict(action.fields))
