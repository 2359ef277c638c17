"""The staff roles and the `amr` claim, on a real Keycloak."""

import asyncio
import json
import uuid
from collections.abc import AsyncIterator
from typing import Any

import httpx
import msgspec
import pytest
from joserfc import jws

from client import eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.reconcile import ReconcileContext, attempt
from eventonight_operator.runtime import ca_bundles
from eventonight_operator.systems.keycloak import Keycloak, second_factor
from eventonight_operator.systems.keycloak.api import Admin
from local.demo_administrator import (
    EMAIL,
    OTP_CREDENTIAL,
    PASSWORD,
    SUPPORT_USERNAME,
    USERNAME,
    one_time_code,
    verify_and_enroll,
)
from servers import Servers


class Realm:
    """Creates accounts in the shared realm, and signs them in with the users service's client."""

    def __init__(self, servers: Servers, admin: Admin) -> None:
        self.setup = servers.setup
        self.admin = admin
        self.user_ids: dict[str, str] = {}

    async def create_user(self, *, verified: bool) -> str:
        name = uuid.uuid4().hex
        self.user_ids[name] = await self.admin.a_create_user(
            {
                "username": name,
                "email": f"{name}@example.com",
                "emailVerified": verified,
                "enabled": True,
                "attributes": {"custom_user_id": [name]},
                "credentials": [{"type": "password", "value": PASSWORD}],
            }
        )
        return name

    async def reconcile(self, *administrators: str, support_agent: str = "") -> set[str]:
        emails = [EMAIL, *(f"{name}@Example.com" for name in administrators)]
        agents = [f"{name}@example.com" for name in (SUPPORT_USERNAME, support_agent) if name]
        identity = msgspec.structs.replace(
            self.setup.resource.spec.identity, administrators=emails, support_agents=agents
        )
        context = ReconcileContext(InMemoryInventory(), Ownership("default/local"))
        outcome = await attempt(Keycloak(identity, self.setup.paths.secrets), context)
        assert outcome.ready, outcome
        return {f"{action.verb} {action.name}" for action in outcome.done}

    async def sign_in(self, name: str, **form: str) -> Any:
        return await self._tokens(grant_type="password", username=name, password=PASSWORD, **form)

    async def refresh(self, tokens: Any) -> Any:
        return await self._tokens(grant_type="refresh_token", refresh_token=tokens["refresh_token"])

    async def _tokens(self, **form: str) -> Any:
        login = self.setup.paths.secret("users-client")
        async with httpx.AsyncClient(
            base_url=self.setup.resource.spec.identity.keycloak.url,
            auth=(login["clientId"], login["clientSecret"]),
            verify=ca_bundles.public(),
            timeout=30,
        ) as client:
            path = "/realms/eventonight/protocol/openid-connect/token"
            return (await client.post(path, data=form)).json()


def claims(tokens: Any) -> Any:
    return json.loads(jws.extract_compact(tokens["access_token"].encode()).payload)


@pytest.fixture
async def realm(with_realm: Servers) -> AsyncIterator[Realm]:
    setup = with_realm.setup
    async with Keycloak(setup.resource.spec.identity, setup.paths.secrets)._admin() as admin:
        realm = Realm(with_realm, admin)
        yield realm
        for user_id in realm.user_ids.values():
            await admin.a_delete_user(user_id)


async def test_admin_role_is_held_by_exactly_the_listed_verified_accounts(realm: Realm) -> None:
    admin = realm.admin
    listed = await realm.create_user(verified=True)
    unverified = await realm.create_user(verified=False)
    without_otp = await realm.create_user(verified=True)
    unlisted = await realm.create_user(verified=True)
    role = await admin.read("roles/admin")
    await admin.call("POST", f"users/{realm.user_ids[unlisted]}/role-mappings/realm", [role])
    group_id = await admin.a_create_group({"name": "deputies"})
    await admin.call("POST", f"groups/{group_id}/role-mappings/realm", [role])
    await admin.call("POST", "roles", {"name": "deputy"})
    await admin.call("POST", "roles/deputy/composites", [role])
    earlier_sessions = [await realm.sign_in(name) for name in (listed, unlisted)]
    for name in (listed, unverified):
        path = f"users/{realm.user_ids[name]}"
        await admin.call("PUT", path, await admin.read(path) | {"credentials": [OTP_CREDENTIAL]})
    try:
        done = await realm.reconcile(listed, unverified, without_otp, "not-registered")
    finally:
        await admin.call("DELETE", f"groups/{group_id}")
        await admin.call("DELETE", "roles/deputy")
    assert done >= {f"create {listed}", f"delete {unlisted}", "delete /deputies", "delete deputy"}
    holders = {user["username"] for user in await admin.read("roles/admin/users")}
    assert holders - {USERNAME} == {listed}
    for tokens in earlier_sessions:
        assert (await realm.refresh(tokens))["error"] == "invalid_grant"
    tokens = await realm.sign_in(listed, otp=one_time_code())
    assert "admin" in claims(tokens)["realm_access"]["roles"]


async def test_support_role_follows_its_own_list(realm: Realm) -> None:
    name = await realm.create_user(verified=True)
    await asyncio.to_thread(verify_and_enroll, realm.setup, name)
    path = f"users/{realm.user_ids[name]}/role-mappings/realm"
    await realm.reconcile(support_agent=name)
    assert {role["name"] for role in await realm.admin.read(path)} & {"admin", "support"} == {
        "support"
    }
    await realm.reconcile(name)
    assert {role["name"] for role in await realm.admin.read(path)} & {"admin", "support"} == {
        "admin"
    }


async def test_administrator_without_a_second_factor_loses_the_role(realm: Realm) -> None:
    name = await realm.create_user(verified=True)
    await asyncio.to_thread(verify_and_enroll, realm.setup, name)
    assert f"create {name}" in await realm.reconcile(name)
    path = f"users/{realm.user_ids[name]}/credentials"
    for credential in await realm.admin.read(path):
        if credential["type"] == "otp":
            await realm.admin.call("DELETE", f"{path}/{credential['id']}")
    assert f"delete {name}" in await realm.reconcile(name)


async def test_amr_has_otp_only_after_checked_code_and_survives_refresh(realm: Realm) -> None:
    name = await realm.create_user(verified=False)
    unchecked = await realm.sign_in(name, otp=one_time_code())
    assert not claims(unchecked).get("amr")
    await asyncio.to_thread(verify_and_enroll, realm.setup, name)
    assert not claims(await realm.refresh(unchecked)).get("amr")
    assert "access_token" not in await realm.sign_in(name)
    code = one_time_code()
    tokens = await realm.sign_in(name, otp=code)
    assert claims(tokens)["amr"] == ["otp"]
    assert "access_token" not in await realm.sign_in(name, otp=code)

    async def is_past_default_max_age() -> bool:
        refreshed = claims(await realm.refresh(tokens))
        assert refreshed["amr"] == ["otp"]
        return bool(refreshed["iat"] > claims(tokens)["iat"])

    await eventually(is_past_default_max_age)


async def test_repeated_demo_enrollment_keeps_user_id_and_accepts_same_code(realm: Realm) -> None:
    name = await realm.create_user(verified=False)
    code = one_time_code()
    for _ in range(2):
        await asyncio.to_thread(verify_and_enroll, realm.setup, name)
        token = claims(await realm.sign_in(name, otp=code))
        assert (token["user_id"], token["email_verified"], token["amr"]) == (name, True, ["otp"])


async def test_changed_authenticator_references_are_repaired(realm: Realm) -> None:
    admin = realm.admin
    executions = {
        execution.get("providerId"): execution
        for execution in await admin.read("authentication/flows/direct%20grant/executions")
    }
    path = f"authentication/executions/{executions['direct-grant-validate-password']['id']}/config"
    await admin.call("POST", path, {"alias": "forged", "config": {second_factor.VALUE: "otp"}})
    path = (
        f"authentication/config/{executions['direct-grant-validate-otp']['authenticationConfig']}"
    )
    await admin.call("PUT", path, {"alias": "short", "config": {second_factor.VALUE: "otp"}})
    assert await realm.reconcile() >= {
        "delete direct-grant-validate-password",
        "update direct-grant-validate-otp",
    }
