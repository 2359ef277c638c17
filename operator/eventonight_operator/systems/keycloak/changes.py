"""Each step in the realm, safe to do again."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from urllib.parse import quote

import msgspec

from eventonight_operator.engine.errors import ObjectRefusedError, SystemFaultError
from eventonight_operator.engine.ownership import ATTRIBUTE as MARK
from eventonight_operator.engine.plan import Action, Fields
from eventonight_operator.spec import Client, Identity
from eventonight_operator.systems.keycloak import built_in
from eventonight_operator.systems.keycloak.api import Admin, ExistsError, if_any
from eventonight_operator.systems.keycloak.client_secrets import ClientSecrets
from eventonight_operator.systems.keycloak.clients import body
from eventonight_operator.systems.keycloak.executions import require
from eventonight_operator.systems.keycloak.realm import (
    ATTRIBUTES,
    SCOPE,
    mapper_body,
    nested_realm,
)
from eventonight_operator.systems.keycloak.realm_defaults import UNMANAGED


class Changes:
    """Changes one realm.

    Args:
        admin: the realm's admin API.
        wanted: the resource's identity part.
        client_secrets: decides on the clients' secrets.
    """

    def __init__(self, admin: Admin, wanted: Identity, client_secrets: ClientSecrets) -> None:
        self._admin = admin
        self._name = str(admin.connection.realm_name)
        self._wanted = wanted
        self._client_secrets = client_secrets

    async def apply(self, action: Action) -> None:
        """Do one step."""
        if action.verb == "delete":
            removals = {
                "realm": self._remove_realm,
                "role": self._remove_role,
                "client": self._remove_client,
                "client-role": self._remove_client_role,
                "client-scope": self._remove_client_scope,
                "owner": self._mark,
            }
            await removals.get(action.kind, self._remove_as_seen)(action)
            return
        steps: dict[str, Callable[[Action], Awaitable[None]]] = {
            "realm": self._realm,
            "execution": partial(require, self._admin),
            "owner": self._mark,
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
        }
        await steps[action.kind](action)

    async def _realm(self, action: Action) -> None:
        body = nested_realm(action.fields)
        if action.verb == "create":
            await self._admin.a_create_realm({"realm": self._wanted.realm.name, **body})
            return
        body[ATTRIBUTES] = await self._attributes(action.fields) | body[ATTRIBUTES]
        try:
            await self._admin.a_update_realm(self._name, body)
        except SystemFaultError as error:
            # Only Keycloak can tell a bad password policy, and it refuses all settings with it.
            if error.reason == "InvalidReference" and body.pop("passwordPolicy", None):
                await self._admin.a_update_realm(self._name, body)
            raise

    async def _attributes(self, changed: Fields) -> dict[str, object]:
        """Return the realm's present attributes but for those that change; a PUT is of all."""
        present = (await self._admin.a_get_realm(self._name)).get(ATTRIBUTES) or {}
        return {
            key: value for key, value in present.items() if f"{ATTRIBUTES}.{key}" not in changed
        }

    async def _mark(self, action: Action) -> None:
        """Mark the realm's owner, or take the mark off."""
        attributes = await self._attributes({f"{ATTRIBUTES}.{MARK}": ""})
        if action.verb != "delete":
            attributes[MARK] = msgspec.json.encode(action.fields).decode()
        await self._admin.a_update_realm(self._name, {ATTRIBUTES: attributes})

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
        present = [one for one in mappers if one["name"] == name]
        if present and present[0]["protocolMapper"] != fields["protocolMapper"]:
            # Keycloak keeps the kind that a mapper was made with.
            await admin.a_delete_mapper_from_client_scope(scope["id"], present.pop()["id"])
        if present:
            config = {**present[0].get("config", {}), **mapper_body(name, fields)["config"]}
            mapper = {**mapper_body(name, fields), "id": present[0]["id"], "config": config}
            await admin.a_update_mapper_in_client_scope(scope["id"], mapper["id"], mapper)
        else:
            with suppress(ExistsError):
                await admin.a_add_mapper_to_client_scope(scope["id"], mapper_body(name, fields))

    async def _client(self, action: Action) -> None:
        rotation = await self._client_secrets.of(self._declared(action.name))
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
            # Keycloak answers alike where the name of the client's service account is taken.
            if await self._admin.client(client_id) is None:
                words = f"the user service-account-{client_id} is in the way"
                raise SystemFaultError("InvalidReference", words) from error

    async def _rotate_client(self, action: Action) -> None:
        """Give Keycloak the secret that is due, then tell pods: either is known to them before."""
        client = self._declared(action.name)
        secret = (await self._client_secrets.of(client)).due
        present = await self._admin.client(action.name)
        if present is None:
            raise SystemFaultError("Progressing", f"client {action.name} is missing")
        if present.get("secret") != secret:
            body = {"clientId": action.name, "secret": secret}
            await self._admin.a_update_client(present["id"], body)
        await self._client_secrets.record(client, secret)

    def _declared(self, client_id: str) -> Client:
        return next(one for one in self._wanted.clients if one.client_id == client_id)

    async def _client_scope(self, action: Action) -> None:
        client, scope = await self._assignment(action)
        # A scope that is optional has to be taken away before it can be a default one.
        if action.verb == "update":
            await self._admin.a_delete_client_optional_client_scope(client, scope)
        await self._admin.a_add_client_default_client_scope(client, scope, {})

    async def _remove_client_scope(self, action: Action) -> None:
        client, scope = await self._assignment(action)
        path = f"clients/{client}/{action.fields['assigned']}-client-scopes/{scope}"
        await self._admin.call("DELETE", path)

    async def _assignment(self, action: Action) -> tuple[str, str]:
        """Return a client's id and a scope's."""
        client_id, _, name = action.name.partition("/")
        client = await self._admin.client(client_id)
        scope = await self._admin.a_get_client_scope_by_name(name)
        if client is None or scope is None:
            raise ObjectRefusedError("Progressing", f"{action.name}: client or scope is missing")
        return str(client["id"]), str(scope["id"])

    async def _remove_as_seen(self, action: Action) -> None:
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
        if client.get("serviceAccountsEnabled"):  # otherwise Keycloak answers 400
            account = await if_any(self._admin.a_get_client_service_account_user(client["id"]))
        if account is None:
            raise ObjectRefusedError("Progressing", f"{client_id} has no service account")
        return account

    async def _mapping(self, action: Action) -> tuple[str, dict[str, object]]:
        """Return where a service account's role is mapped, and the role."""
        name, _, role = action.name.partition("/")
        account = await self._account(name)
        owner, _, role_name = role.rpartition(":")
        source = "roles"
        place = "realm"
        if owner:
            owning = await self._admin.client(owner) or {}
            source = f"clients/{owning.get('id')}/roles"
            place = f"clients/{owning.get('id')}"
        found = await if_any(self._admin.read(f"{source}/{quote(role_name, safe='')}"))
        if found is None:
            raise SystemFaultError("InvalidReference", f"role {role} does not exist")
        return f"users/{account['id']}/role-mappings/{place}", found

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
        present = {one["name"]: one for one in profile.get("attributes", [])}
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
