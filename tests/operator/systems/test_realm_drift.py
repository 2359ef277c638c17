"""Tests that security-relevant manual changes to the Keycloak realm are repaired or reported."""

import base64
import email.policy
import html
import posixpath
import re
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import suppress
from types import SimpleNamespace
from typing import Any
from urllib.parse import quote

import httpx
import msgspec
import pytest
from joserfc.jwk import RSAKey

from cluster.resource_samples import BRANDING
from eventonight_operator.engine import colors
from eventonight_operator.engine.fencing import FENCE, LeadershipLostError
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.runtime import ca_bundles
from eventonight_operator.spec import Branding, Client, Mail
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.keycloak.api import Admin, ExistsError
from eventonight_operator.systems.keycloak.built_in import POLICY_PROVIDER
from eventonight_operator.systems.keycloak.privileges import KEY_PROVIDER, PrivilegeReader, removals
from servers import Servers
from stand_ins.mail_server import LOGIN, mail_server

OWNER = Ownership("default/local")

HARDCODED: dict[str, Any] = {
    "name": "extra",
    "protocol": "openid-connect",
    "protocolMapper": "oidc-hardcoded-claim-mapper",
    "config": {
        "claim.name": "user_id",
        "claim.value": "somebody-else",
        "jsonType.label": "String",
        "access.token.claim": "true",
    },
}


def system(servers: Servers) -> Keycloak:
    return Keycloak(servers.setup.resource.spec.identity, servers.setup.paths.secrets)


@pytest.fixture
async def realm(with_realm: Servers) -> AsyncIterator[Admin]:
    async with system(with_realm)._admin() as admin:
        yield admin


async def run_pass(servers: Servers, *, apply: bool = True) -> Outcome:
    outcome = await attempt(
        system(servers), ReconcileContext(InMemoryInventory(), OWNER), apply=apply
    )
    assert not outcome.message, outcome
    return outcome


async def pending_actions(servers: Servers) -> list[str]:
    return [str(action) for action in (await run_pass(servers, apply=False)).remaining]


async def client(realm: Admin, client_id: str = "events-service") -> str:
    match = await realm.client(client_id)
    assert match
    return f"clients/{match['id']}"


async def scope(realm: Admin, name: str) -> str:
    match = await realm.a_get_client_scope_by_name(name)
    assert match
    return f"client-scopes/{match['id']}"


async def create_if_missing(realm: Admin, path: str, body: object) -> None:
    with suppress(ExistsError):
        await realm.call("POST", path, body)


def client_field(**fields: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        await realm.call("PUT", await client(realm), {"clientId": "events-service", **fields})

    return change


def realm_field(**fields: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        await realm.call("PUT", "", fields)

    return change


def realm_attribute(**attributes: str) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        present = (await realm.read(""))["attributes"]
        await realm.call("PUT", "", {"attributes": {**present, **attributes}})

    return change


def text(locale: str, key: str) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        await realm.call("POST", f"localization/{locale}", {key: "Buy this"})

    return change


def no_texts(locale: str) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        await realm.call("DELETE", f"localization/{locale}")

    return change


def composite(role: str) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        management = await client(realm, "realm-management")
        admin = await realm.read(f"{management}/roles/realm-admin")
        await realm.call("POST", f"roles/{role}/composites", [admin])

    return change


async def client_mapper(realm: Admin) -> None:
    await realm.call("POST", f"{await client(realm)}/protocol-mappers/models", HARDCODED)


def scope_mapper(name: str, **changed: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        base = f"{await scope(realm, name)}/protocol-mappers/models"
        await realm.call("POST", base, {**HARDCODED, **changed})

    return change


async def no_client_roles(realm: Admin) -> None:
    base = f"{await scope(realm, 'roles')}/protocol-mappers/models"
    (match,) = [mapper for mapper in await realm.read(base) if mapper["name"] == "client roles"]
    await realm.call("DELETE", f"{base}/{match['id']}")


async def roles_mapper_changed(realm: Admin) -> None:
    base = f"{await scope(realm, 'roles')}/protocol-mappers/models"
    (mapper,) = [mapper for mapper in await realm.read(base) if mapper["name"] == "realm roles"]
    mapper["config"]["claim.name"] = "other"
    await realm.call("PUT", f"{base}/{mapper['id']}", mapper)


async def foreign_scope(realm: Admin) -> None:
    body = {"name": "theirs", "protocol": "openid-connect"}
    await create_if_missing(realm, "client-scopes", body)
    path = (await scope(realm, "theirs")).replace("client-scopes", "default-client-scopes")
    await realm.call("PUT", f"{await client(realm)}/{path}")


def unassign_scope(name: str) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        path = (await scope(realm, name)).replace("client-scopes", "default-client-scopes")
        await realm.call("DELETE", f"{await client(realm)}/{path}")

    return change


async def scope_optional(realm: Admin) -> None:
    await unassign_scope("eventonight")(realm)
    path = (await scope(realm, "eventonight")).replace("client-scopes", "optional-client-scopes")
    await realm.call("PUT", f"{await client(realm)}/{path}")


async def _group(realm: Admin) -> str:
    await create_if_missing(realm, "groups", {"name": "crew"})
    (group,) = await realm.read("groups", search="crew")
    return str(group["id"])


async def default_group(realm: Admin) -> None:
    await realm.call("PUT", f"default-groups/{await _group(realm)}")


async def account_in_group(realm: Admin) -> None:
    account = await realm.read(f"{await client(realm)}/service-account-user")
    assert account
    await realm.call("PUT", f"users/{account['id']}/groups/{await _group(realm)}")


async def account_role(realm: Admin) -> None:
    account = await realm.read(f"{await client(realm)}/service-account-user")
    role = await realm.read("roles/organization")
    assert account
    await realm.call("POST", f"users/{account['id']}/role-mappings/realm", [role])


def step(
    flow: str, step_name: str, requirement: str = "DISABLED"
) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        path = f"authentication/flows/{quote(flow)}/executions"
        steps = await realm.read(path)
        (match,) = [
            action
            for action in steps
            if step_name in (action["displayName"], action.get("providerId"))
        ]
        await realm.call("PUT", path, {**match, "requirement": requirement})

    return change


async def free_attributes(realm: Admin) -> None:
    profile = await realm.read("users/profile") or {}
    await realm.call("PUT", "users/profile", {**profile, "unmanagedAttributePolicy": "ENABLED"})


async def required_attribute(realm: Admin) -> None:
    profile = await realm.read("users/profile") or {}
    phone = {
        "name": "phone",
        "displayName": "Phone",
        "required": {"roles": ["admin", "user"]},
        "permissions": {"view": ["admin"], "edit": ["admin"]},
    }
    attributes = [*profile["attributes"], phone]
    await realm.call("PUT", "users/profile", {**profile, "attributes": attributes})


def enabled_action(alias: str, **fields: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        path = f"authentication/required-actions/{alias}"
        present = await realm.read(path) or {}
        await realm.call("PUT", path, {**present, "enabled": True, **fields})

    return change


def account_field(**fields: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        account = await realm.read(f"{await client(realm, 'users-service')}/service-account-user")
        assert account
        await realm.call("PUT", f"users/{account['id']}", {**account, **fields})

    return change


def built_in_client_field(name: str, **fields: Any) -> Callable[[Admin], Awaitable[None]]:
    async def change(realm: Admin) -> None:
        await realm.call("PUT", await client(realm, name), {"clientId": name, **fields})

    return change


async def built_in_mapper(realm: Admin) -> None:
    base = f"{await client(realm, 'admin-cli')}/protocol-mappers/models"
    await realm.call("POST", base, HARDCODED)


async def _registration_policy(realm: Admin) -> dict[str, Any]:
    rows = await realm.read("components", type=POLICY_PROVIDER)
    policy: dict[str, Any]
    (policy,) = [row for row in rows if row["providerId"] == "trusted-hosts"]
    return policy


async def no_registration_policy(realm: Admin) -> None:
    await realm.call("DELETE", f"components/{(await _registration_policy(realm))['id']}")


STRICT = {
    "name": "strict",
    "enabled": True,
    "conditions": [{"condition": "client-roles", "configuration": {"roles": ["nobody's"]}}],
    "profiles": ["fapi-2-security-profile"],
}
PRIVILEGED = "has service privileges: service"
CLIENT = "update client events-service"
REALM = "update realm eventonight"
CHANGES = [
    (
        step("direct grant", "direct-grant-validate-password"),
        "update execution direct grant/direct-grant-validate-password (requirement: DISABLED",
    ),
    (
        step("browser", "auth-username-password-form"),
        "update execution browser/forms/auth-username-password-form (requirement: DISABLED",
    ),
    (
        step("direct grant", "Direct Grant - Conditional OTP"),
        "update execution direct grant/Direct Grant - Conditional OTP (requirement: DISABLED",
    ),
    (
        step("browser", "auth-otp-form"),
        "update execution browser/Browser - Conditional 2FA/auth-otp-form (requirement: DISABLED",
    ),
    (
        step("reset credentials", "reset-credential-email"),
        "update execution reset credentials/reset-credential-email (requirement: DISABLED",
    ),
    (
        step("clients", "client-secret"),
        "update execution clients/client-secret (requirement: DISABLED",
    ),
    (
        step("browser", "auth-spnego", "REQUIRED"),
        "update execution browser/auth-spnego (requirement",
    ),
    (
        step("clients", "client-x509", "REQUIRED"),
        "update execution clients/client-x509 (requirement",
    ),
    (required_attribute, "update profile attributes (phone: "),
    (
        enabled_action("TERMS_AND_CONDITIONS", defaultAction=True),
        "update required-action TERMS_AND_CONDITIONS (defaultAction: True",
    ),
    (enabled_action("UPDATE_EMAIL"), "update required-action UPDATE_EMAIL (enabled: True"),
    (enabled_action("delete_credential"), "update required-action delete_credential (enabled"),
    (enabled_action("delete_account"), "update required-action delete_account (enabled: True"),
    (account_field(enabled=False), "update client-account users-service (enabled: False"),
    (
        account_field(attributes={"custom_user_id": ["alice"]}),
        "update client-account users-service (attributes: {'custom_user_id': ['alice']}",
    ),
    (composite("member"), "delete composite member/realm-management:realm-admin"),
    (composite("service"), "delete composite service/realm-management:realm-admin"),
    (
        composite("default-roles-eventonight"),
        "delete composite default-roles-eventonight/realm-management:realm-admin",
    ),
    (client_field(implicitFlowEnabled=True), f"{CLIENT} (implicitFlowEnabled: True"),
    (client_field(standardFlowEnabled=True), f"{CLIENT} (standardFlowEnabled: True"),
    (client_field(directAccessGrantsEnabled=True), f"{CLIENT} (directAccessGrantsEnabled: True"),
    (client_field(publicClient=True), f"{CLIENT} (publicClient: True"),
    (client_field(webOrigins=["*"]), f"{CLIENT} (webOrigins: ['*']"),
    (client_field(redirectUris=["*"]), f"{CLIENT} (redirectUris: ['*']"),
    (client_field(fullScopeAllowed=False), f"{CLIENT} (fullScopeAllowed: False"),
    (client_field(consentRequired=True), f"{CLIENT} (consentRequired: True"),
    (client_field(baseUrl="http://a.example"), f"{CLIENT} (baseUrl: http://a.example"),
    (client_field(adminUrl="http://a.example"), f"{CLIENT} (adminUrl: http://a.example"),
    (
        client_field(attributes={"oauth2.device.authorization.grant.enabled": "true"}),
        f"{CLIENT} (attributes: {{'oauth2.device.authorization.grant.enabled': 'true'}}",
    ),
    (
        client_field(attributes={"access.token.lifespan": "864000"}),
        f"{CLIENT} (attributes: {{'access.token.lifespan': '864000'}}",
    ),
    (
        client_field(attributes={"backchannel.logout.url": "http://a.example"}),
        f"{CLIENT} (attributes: {{'backchannel.logout.url': 'http://a.example'}}",
    ),
    (
        client_field(attributes={"use.refresh.tokens": "false"}),
        f"{CLIENT} (attributes: {{'use.refresh.tokens': 'false'}}",
    ),
    (
        built_in_client_field("admin-cli", directAccessGrantsEnabled=True),
        "update built-in-client admin-cli (directAccessGrantsEnabled: True",
    ),
    (
        built_in_client_field("account", rootUrl="http://a.example"),
        "update built-in-client account (rootUrl: http://a.example",
    ),
    (
        built_in_client_field("account-console", redirectUris=["*"]),
        "update built-in-client account-console (redirectUris: ['*']",
    ),
    (
        built_in_client_field("security-admin-console", webOrigins=["*"]),
        "update built-in-client security-admin-console (webOrigins: ['*']",
    ),
    (built_in_mapper, "delete built-in-mapper admin-cli/extra"),
    (no_registration_policy, "create registration-policy trusted-hosts"),
    (realm_field(otpPolicyType="totp"), f"{REALM} (otpPolicy"),
    (realm_field(defaultSignatureAlgorithm="ES256"), f"{REALM} (defaultSignatureAlgorithm: ES256"),
    (realm_field(notBefore=2_000_000_000), f"{REALM} (notBefore: 2000000000"),
    (
        realm_field(browserSecurityHeaders={"contentSecurityPolicy": "", "xFrameOptions": ""}),
        f"{REALM} (browserSecurityHeaders.contentSecurityPolicy: ",
    ),
    (realm_field(rememberMe=True), f"{REALM} (rememberMe: True"),
    (client_field(notBefore=2_000_000_000), f"{CLIENT} (notBefore: 2000000000"),
    (free_attributes, "update profile unmanagedAttributePolicy (policy: ENABLED"),
    (client_mapper, "delete client-mapper events-service/extra"),
    (scope_mapper("eventonight"), "delete claim extra"),
    (scope_mapper("profile"), "delete scope-mapper profile/extra"),
    (
        scope_mapper(
            "email",
            protocolMapper="oidc-hardcoded-role-mapper",
            config={"role": "realm-management.realm-admin"},
        ),
        "delete scope-mapper email/extra",
    ),
    (
        scope_mapper(
            "roles",
            protocolMapper="oidc-audience-mapper",
            config={"included.custom.audience": "x", "access.token.claim": "true"},
        ),
        "delete scope-mapper roles/extra",
    ),
    (roles_mapper_changed, "update scope-mapper roles/realm roles (claim.name: other"),
    (no_client_roles, "create scope-mapper roles/client roles"),
    (foreign_scope, "delete client-scope events-service/theirs"),
    (unassign_scope("eventonight"), "create client-scope events-service/eventonight"),
    (unassign_scope("roles"), "create client-scope events-service/roles"),
    (scope_optional, "update client-scope events-service/eventonight (assigned: optional"),
    (default_group, "delete default-group /crew"),
    (account_in_group, "delete client-group events-service/crew"),
    (account_role, "delete client-role events-service/organization"),
    (realm_field(registrationAllowed=True), f"{REALM} (registrationAllowed: True"),
    (text("fr", "passwordResetBody"), "update texts fr (passwordResetBody: Buy this"),
    (text("en", "executeActionsSubject"), "update texts en (executeActionsSubject: Buy this"),
    (no_texts("de"), "update texts de ("),
    (realm_field(supportedLocales=["en"]), f"{REALM} (supportedLocales: ['en']"),
    (
        realm_field(internationalizationEnabled=False),
        f"{REALM} (internationalizationEnabled: False",
    ),
    (realm_field(displayName="x"), f"{REALM} (displayName: x"),
    (realm_field(editUsernameAllowed=True), f"{REALM} (editUsernameAllowed: True"),
    (realm_field(sslRequired="none"), f"{REALM} (sslRequired: none"),
    (realm_field(bruteForceProtected=True), f"{REALM} (bruteForceProtected: True"),
    (realm_field(passwordPolicy="length(1)"), f"{REALM} (passwordPolicy: length(1)"),
    (
        realm_attribute(frontendUrl="http://a.example"),
        f"{REALM} (attributes.frontendUrl: http://a.example",
    ),
    (realm_field(accessCodeLifespanLogin=5), f"{REALM} (accessCodeLifespanLogin: 5"),
    (realm_field(adminPermissionsEnabled=True), f"{REALM} (adminPermissionsEnabled: True"),
    (realm_field(organizationsEnabled=True), f"{REALM} (organizationsEnabled: True"),
    (realm_field(clientPolicies={"policies": [STRICT]}), f"{REALM} (clientPolicies: "),
    (realm_field(directGrantFlow="browser"), f"{REALM} (directGrantFlow: browser"),
    (
        realm_field(
            smtpServer={"host": "127.0.0.1", "from": "a@b.example", "replyTo": "x@y.example"}
        ),
        f"{REALM} (smtpServer.port:",
    ),
]


# A pass sends about 80 requests to Keycloak, so changes are tested in batches. Adjacent entries of
# CHANGES affect the same object and go into different batches.
BATCHES = 8


@pytest.mark.parametrize("batch", range(BATCHES))
async def test_realm_drift_is_repaired_without_extra_actions(
    servers: Servers, realm: Admin, batch: int
) -> None:
    changes = CHANGES[batch::BATCHES]
    for change, _ in changes:
        await change(realm)
    # A pass observes again after its repairs, so `remaining` lists any unrepaired drift.
    outcome = await run_pass(servers)
    lines = {line.partition(" (")[0]: line for line in map(str, outcome.done)}
    expected = [description.partition(" (") for _, description in changes]
    assert set(lines) == {f"keycloak: {subject}" for subject, _, _ in expected}
    for subject, _, field in expected:
        assert field in lines[f"keycloak: {subject}"]
    assert outcome.remaining == ()


async def test_disabled_service_account_does_not_block_other_repairs(
    servers: Servers, realm: Admin
) -> None:
    await client_field(serviceAccountsEnabled=False)(realm)
    await composite("member")(realm)
    outcome = await run_pass(servers)
    assert outcome.remaining == ()
    lines = " ".join(map(str, outcome.done))
    for fragment in (
        f"{CLIENT} (serviceAccountsEnabled: ",
        "delete composite member/realm-management",
    ):
        assert fragment in lines
    assert "create client-role events-service/service" in lines


async def test_deleted_required_client_scopes_are_recreated(servers: Servers, realm: Admin) -> None:
    for name in ("basic", "roles"):
        await realm.call("DELETE", await scope(realm, name))
    outcome = await run_pass(servers)
    assert outcome.remaining == ()
    account = servers.setup.resource.spec.identity
    secret = servers.setup.paths.secrets
    login = secret.read("events-client") or {}
    url = f"{account.keycloak.url}/realms/eventonight/protocol/openid-connect/token"
    form = {"grant_type": "client_credentials", "client_id": login["clientId"]}
    async with httpx.AsyncClient(verify=ca_bundles.public()) as http:
        response = await http.post(url, data={**form, "client_secret": login["clientSecret"]})
    payload = response.json()["access_token"].split(".")[1]
    claims = msgspec.json.decode(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
    assert claims["sub"]
    assert "service" in claims["realm_access"]["roles"]


async def test_realm_is_not_ready_if_services_cannot_get_tokens(
    servers: Servers, realm: Admin
) -> None:
    await built_in_client_field("users-service", enabled=False)(realm)
    # Check the health before the repair (dry run) and after it.
    for apply, reason in ((False, "KeycloakUnauthorized"), (True, "AllReady")):
        health = (await run_pass(servers, apply=apply)).health
        assert health
        assert health.reason == reason, health


async def test_optional_authenticator_changes_are_not_drift(servers: Servers, realm: Admin) -> None:
    await step("clients", "client-x509", "DISABLED")(realm)
    await step("browser", "webauthn-authenticator", "ALTERNATIVE")(realm)
    assert await pending_actions(servers) == []


async def test_anonymous_client_registration_is_disabled_again(
    servers: Servers, realm: Admin
) -> None:
    url = f"{servers.setup.resource.spec.identity.keycloak.url}/realms/eventonight"
    policy = await _registration_policy(realm)
    trusting = {"trusted-hosts": ["127.0.0.1", "localhost"], "client-uris-must-match": ["false"]}
    await realm.call("PUT", f"components/{policy['id']}", {**policy, "config": trusting})
    status_codes = []
    async with httpx.AsyncClient(verify=ca_bundles.public()) as anonymous:
        for _ in range(2):
            body = {"client_name": "till", "redirect_uris": ["http://a.example/*"]}
            response = await anonymous.post(
                f"{url}/clients-registrations/openid-connect", json=body
            )
            status_codes.append(response.status_code)
            outcome = await run_pass(servers)
    assert status_codes == [201, 403]
    assert outcome.done == ()


async def test_deleted_role_is_recreated_and_reassigned_to_clients(
    servers: Servers, realm: Admin
) -> None:
    await realm.call("DELETE", "roles/service")
    steps = {
        str(action).removeprefix("keycloak: create ") for action in (await run_pass(servers)).done
    }
    declared = servers.setup.resource.spec.identity.clients
    holders = {client.client_id for client in declared if "service" in client.service_account_roles}
    assert holders
    assert steps == {"role service", *(f"client-role {name}/service" for name in holders)}
    assert await pending_actions(servers) == []


async def test_client_flow_override_is_removed(servers: Servers, realm: Admin) -> None:
    flows = {flow["alias"]: flow["id"] for flow in await realm.read("authentication/flows")}
    await client_field(authenticationFlowBindingOverrides={"direct_grant": flows["browser"]})(realm)
    (line,) = await pending_actions(servers)
    assert "authenticationFlowBindingOverrides" in line
    await run_pass(servers)
    assert await pending_actions(servers) == []


async def test_extra_composite_of_management_role_is_removed(servers: Servers) -> None:
    """Recent Keycloak versions forbid editing management roles, so the admin API is faked."""
    management = {"id": "m", "clientRole": True, "containerId": "m"}

    async def roles(_: str) -> list[dict[str, Any]]:
        return [{**management, "id": "v", "name": "view-users", "composite": True}]

    async def composites(_: str) -> list[dict[str, Any]]:
        names = ("query-users", "query-groups", "realm-admin")
        return [{**management, "name": name, "composite": False} for name in names]

    admin: Any = SimpleNamespace(a_get_client_roles=roles, a_get_role_composites_by_id=composites)
    declared_spec = servers.setup.resource.spec.identity
    observed = await PrivilegeReader(
        admin, declared_spec, {"realm-management": management}
    )._management()
    (action,) = removals({}, observed)
    assert action.name == "realm-management:view-users/realm-management:realm-admin"
    assert [role["name"] for role in action.fields["body"]] == ["realm-admin"]


async def test_undeclared_privileged_realm_objects_are_reported(
    servers: Servers, realm: Admin
) -> None:
    management = await client(realm, "realm-management")
    role = await realm.read(f"{management}/roles/manage-users")
    group = await _group(realm)
    await create_if_missing(realm, "users", {"username": "boss", "enabled": True})
    (boss,) = await realm.read("users", username="boss", exact="true")
    mappings_path = f"role-mappings/{management}"
    provider = {"alias": "theirs", "providerId": "oidc", "config": {"clientId": "x"}}
    foreign = {"clientId": "kiosk", "defaultClientScopes": ["eventonight"]}
    open_to_all = {"clientId": "till", "publicClient": True, "directAccessGrantsEnabled": True}
    await realm.call("POST", f"users/{boss['id']}/{mappings_path}", [role])
    await realm.call("POST", f"groups/{group}/{mappings_path}", [role])
    service = await realm.read("roles/service")
    await realm.call("POST", f"users/{boss['id']}/role-mappings/realm", [service])
    await realm.call("POST", f"groups/{group}/children", {"name": "inner"})
    (inner,) = await realm.read(f"groups/{group}/children")
    await realm.call("POST", f"groups/{inner['id']}/role-mappings/realm", [service])
    await create_if_missing(realm, "roles", {"name": "chief"})
    await realm.call("POST", "roles/chief/composites", [role])
    await create_if_missing(realm, "identity-provider/instances", provider)
    await create_if_missing(realm, "clients", foreign)
    await create_if_missing(realm, "clients", open_to_all)
    try:
        assert sorted(await pending_actions(servers)) == [
            f"keycloak: notice {notice}"
            for notice in (
                "administrating-role chief (is not declared; administers the realm: manage-users)",
                "client kiosk (is not declared; services accept its tokens)",
                "client till (is not declared; allows password guessing without a client secret)",
                "group /crew (is not declared; administers the realm: manage-users)",
                f"group /crew/inner (is not declared; {PRIVILEGED})",
                "identity-provider theirs (is not declared; allows users to sign in)",
                f"user boss (is not declared; {PRIVILEGED}; administers the realm: manage-users)",
            )
        ]
        outcome = await run_pass(servers)
        assert outcome.ready
        assert outcome.done == ()
    finally:
        await realm.call("DELETE", f"users/{boss['id']}")
        await realm.call("DELETE", f"groups/{group}")
        await realm.call("DELETE", "roles/chief")
        await realm.call("DELETE", "identity-provider/instances/theirs")
        await realm.call("DELETE", await client(realm, "kiosk"))
        await realm.call("DELETE", await client(realm, "till"))
    assert await pending_actions(servers) == []


async def test_imported_signing_key_is_reported(servers: Servers, realm: Admin) -> None:
    """The holder of an imported key could sign tokens that every service accepts."""
    pem = RSAKey.generate_key(2048).as_pem(private=True).decode()
    body = {
        "name": "theirs",
        "providerId": "rsa",
        "providerType": KEY_PROVIDER,
        "config": {"priority": ["1"], "privateKey": [pem]},
    }
    await realm.call("POST", "components", body)
    (key,) = await realm.read("components", type=KEY_PROVIDER, name="theirs")
    try:
        (line,) = await pending_actions(servers)
        assert line.startswith("keycloak: notice signing-key theirs (is not declared;")
    finally:
        await realm.call("DELETE", f"components/{key['id']}")
    assert await pending_actions(servers) == []


async def test_invalid_client_secret_does_not_block_other_clients(
    servers: Servers, realm: Admin
) -> None:
    identity = servers.setup.resource.spec.identity
    secrets = servers.setup.paths.secrets
    await secrets.put("broken", {"clientId": "stall"})
    wrong, right = (
        Client(client_id=name, secret_ref=SecretRef(name=secret))
        for name, secret in (("stall", "broken"), ("booth", "booth-client"))
    )
    await secrets.put("booth-client", {"clientId": "booth", "clientSecret": "x" * 30})
    declared_spec = msgspec.structs.replace(identity, clients=[*identity.clients, wrong, right])
    context = ReconcileContext(InMemoryInventory(), OWNER)
    dry_run = await attempt(Keycloak(declared_spec, secrets), context, apply=False)
    verbs = {action.name: action.verb for action in dry_run.remaining if action.kind == "client"}
    assert verbs == {"stall": "blocked", "booth": "create"}
    outcome = await attempt(Keycloak(declared_spec, secrets), context)
    try:
        assert (outcome.reason, outcome.fault) == ("SecretInvalid", False)
        assert "client stall" in outcome.message
        assert await realm.client("booth")
    finally:
        await realm.call("DELETE", await client(realm, "booth"))


async def test_rejected_client_does_not_block_repairs(servers: Servers, realm: Admin) -> None:
    identity = servers.setup.resource.spec.identity
    secrets = servers.setup.paths.secrets
    await secrets.put("twin-client", {"clientId": "Events-Service", "clientSecret": "x" * 30})
    twin = Client(client_id="Events-Service", secret_ref=SecretRef(name="twin-client"))
    declared_spec = msgspec.structs.replace(identity, clients=[twin, *identity.clients])
    await composite("member")(realm)
    context = ReconcileContext(InMemoryInventory(), OWNER)
    outcome = await attempt(Keycloak(declared_spec, secrets), context)
    assert (await attempt(system(servers), context)).settled
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert "composite member/realm-management:realm-admin" in [
        action.subject for action in outcome.done
    ]


async def test_adopted_role_is_not_deleted_after_reinstallation(
    servers: Servers, realm: Admin
) -> None:
    identity = servers.setup.resource.spec.identity
    secrets = servers.setup.paths.secrets
    await create_if_missing(realm, "roles", {"name": "legacy"})
    declared_spec = msgspec.structs.replace(identity, roles=[*identity.roles, "legacy", "ours"])
    for _ in ("installed", "installed again"):
        context = ReconcileContext(InMemoryInventory(), OWNER)
        assert (await attempt(Keycloak(declared_spec, secrets), context)).settled
    assert (await attempt(system(servers), context)).settled
    roles = {role["name"] for role in await realm.a_get_realm_roles()}
    assert roles & {"legacy", "ours"} == {"legacy"}
    await realm.call("DELETE", "roles/legacy")


async def test_additional_master_realm_admins_are_reported(servers: Servers, realm: Admin) -> None:
    master = realm.for_realm("master")
    await create_if_missing(master, "users", {"username": "mallory", "enabled": True})
    (mallory,) = await master.read("users", username="mallory", exact="true")
    role = await master.read("roles/admin")
    ours = await client(master, "eventonight-realm")
    manages = await master.read(f"{ours}/roles/manage-realm")
    await master.call("POST", f"users/{mallory['id']}/role-mappings/realm", [role])
    await create_if_missing(master, "groups", {"name": "staff"})
    (staff,) = await master.read("groups", search="staff")
    await master.call("POST", f"groups/{staff['id']}/role-mappings/{ours}", [manages])
    try:
        assert sorted(await pending_actions(servers)) == [
            "keycloak: notice group /staff (is not declared; administers the realm: manage-realm)",
            "keycloak: notice user mallory (is not declared; administers all of Keycloak: admin)",
        ]
    finally:
        await master.call("DELETE", f"groups/{staff['id']}")
        await master.call("DELETE", f"users/{mallory['id']}")
    assert await pending_actions(servers) == []


async def test_harmless_undeclared_mapper_is_ignored(servers: Servers, realm: Admin) -> None:
    config = {**HARDCODED["config"], "claim.name": "department"}
    await scope_mapper("profile", config=config)(realm)
    assert await pending_actions(servers) == []
    base = f"{await scope(realm, 'profile')}/protocol-mappers/models"
    (mapper,) = [mapper for mapper in await realm.read(base) if mapper["name"] == "extra"]
    await realm.call("DELETE", f"{base}/{quote(mapper['id'])}")


async def test_removing_mail_from_spec_clears_smtp_settings(servers: Servers, realm: Admin) -> None:
    identity = servers.setup.resource.spec.identity
    silent = msgspec.structs.replace(
        identity, realm=msgspec.structs.replace(identity.realm, mail=None)
    )
    quiet = Keycloak(silent, servers.setup.paths.secrets)
    outcome = await attempt(quiet, ReconcileContext(InMemoryInventory(), OWNER))
    assert [action.kind for action in outcome.done] == ["realm"]
    assert (await realm.read(""))["smtpServer"] == {}
    outcome = await attempt(quiet, ReconcileContext(InMemoryInventory(), OWNER))
    assert outcome.done == outcome.remaining == ()
    await run_pass(servers)
    assert (await realm.read(""))["smtpServer"]["host"] == "127.0.0.1"
    assert await pending_actions(servers) == []


class WithMail:
    """The test stack's Secrets plus an SMTP Secret that the test controls."""

    def __init__(self, others: SecretStore) -> None:
        self._others = others
        self.login: dict[str, str] | None = None

    async def get(self, name: str) -> Mapping[str, str] | None:
        return self.login if name == "smtp" else await self._others.get(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise NotImplementedError


async def test_realm_uses_smtp_credentials_from_secret(servers: Servers, realm: Admin) -> None:
    identity = servers.setup.resource.spec.identity
    secrets = WithMail(servers.setup.paths.secrets)
    username, password = LOGIN

    async def passes() -> tuple[list[str], str]:
        outcome = await attempt(sending, ReconcileContext(InMemoryInventory(), OWNER))
        return [action.subject for action in outcome.done], outcome.reason

    async with mail_server() as (port, received):
        smtp = {"host": "127.0.0.1", "port": port, "sender": "a@b.example"}
        mail = Mail(**smtp, secret_ref=SecretRef(name="smtp"))  # type: ignore[arg-type]
        declared = msgspec.structs.replace(identity.realm, mail=mail)
        sending = Keycloak(msgspec.structs.replace(identity, realm=declared), secrets)
        assert await passes() == ([], "SecretMissing")
        for known in ("another", password):
            secrets.login = {"username": username, "password": known}
            ((step,), reason) = await passes()
            assert reason == "AllReady"
            assert "mail-login: other -> as in its Secret" in step
            assert await passes() == ([], "AllReady")
        person = {"username": "written-to", "email": "c@d.example", "enabled": True}
        await create_if_missing(realm, "users", person)
        (user,) = await realm.read("users", username="written-to", exact="true")
        await realm.call("PUT", f"users/{user['id']}/execute-actions-email", ["UPDATE_PASSWORD"])
        assert [message.rcpt_tos for message in received] == [["c@d.example"]]
        await realm.call("DELETE", f"users/{user['id']}")
    await run_pass(servers)
    assert "user" not in (await realm.read(""))["smtpServer"]
    assert await pending_actions(servers) == []


async def test_theme_is_reset_only_if_the_spec_had_named_it(servers: Servers, realm: Admin) -> None:
    identity = servers.setup.resource.spec.identity
    await realm.call("PUT", "", {"accountTheme": "keycloak.v3"})
    await run_pass(servers)
    assert (await realm.read(""))["accountTheme"] == "keycloak.v3"

    declared = msgspec.structs.replace(identity.realm, account_theme="keycloak.v3")
    themed = Keycloak(
        msgspec.structs.replace(identity, realm=declared), servers.setup.paths.secrets
    )
    await attempt(themed, ReconcileContext(InMemoryInventory(), OWNER))
    await run_pass(servers)
    assert not (await realm.read("")).get("accountTheme")
    assert await pending_actions(servers) == []


async def test_branding_reaches_login_page_and_email_until_it_is_removed(
    servers: Servers, realm: Admin
) -> None:
    identity = servers.setup.resource.spec.identity
    branding = msgspec.convert(BRANDING, Branding)
    accent = colors.derive(branding.accent_color)

    async def login_page() -> str:
        url = f"{identity.keycloak.url}/realms/{identity.realm.name}/login-actions/action-token"
        async with httpx.AsyncClient(timeout=60) as client:
            page = await client.get(url, params={"key": "a"}, headers={"Accept-Language": "en"})
        return html.unescape(page.text)

    async with mail_server() as (port, received):
        secrets = WithMail(servers.setup.paths.secrets)
        secrets.login = dict(zip(("username", "password"), LOGIN, strict=True))
        mail = Mail(
            host="127.0.0.1", port=port, sender="a@b.example", secret_ref=SecretRef(name="smtp")
        )
        declared = msgspec.structs.replace(identity.realm, mail=mail)
        branded = Keycloak(
            msgspec.structs.replace(identity, realm=declared), secrets, branding=branding
        )
        await attempt(branded, ReconcileContext(InMemoryInventory(), OWNER))
        repeated = await attempt(branded, ReconcileContext(InMemoryInventory(), OWNER))
        page = await login_page()
        person = {"username": "branded", "email": "e@f.example", "enabled": True}
        await create_if_missing(realm, "users", person)
        (user,) = await realm.read("users", username="branded", exact="true")
        await realm.call("PUT", f"users/{user['id']}/execute-actions-email", ["UPDATE_PASSWORD"])
        await realm.call("DELETE", f"users/{user['id']}")
    await run_pass(servers)

    assert repeated.done == repeated.remaining == ()
    assert 'lang="it"' in page
    assert "Torna a L\N{RIGHT SINGLE QUOTATION MARK}Onda & Città</a>" in page
    assert re.search(r'<img src="[^"]+/icon-192.png"[^>]*>L\'Onda & Città</a>', page)
    assert f"--lamp: {accent.fill};" in page
    (icon,) = re.findall(r'<link rel="icon"[^>]* href="([^"]+)"', page)
    assert posixpath.normpath(icon) == "/favicon.ico"
    (envelope,) = received
    message = email.message_from_bytes(
        envelope.original_content or b"", policy=email.policy.default
    )
    body = html.unescape("".join(part.get_content() for part in message.iter_parts()))
    assert message["From"].addresses[0].display_name == branding.name
    assert message["Subject"] == f"Reimposta la tua password di {branding.name}"
    assert f">{branding.name}<" in body
    assert f"background-color:{accent.fill}" in body
    assert "EvenToNight" not in page + body
    restored = await login_page()
    assert "Back to EvenToNight" in restored
    assert f"--lamp: {colors.Colors().fill};" in restored
    assert "icon-192" not in restored


async def test_user_conflicting_with_service_account_is_reported(
    servers: Servers, realm: Admin
) -> None:
    identity = servers.setup.resource.spec.identity
    await servers.setup.paths.secrets.put("late", {"clientId": "late", "clientSecret": "x" * 30})
    new = Client(client_id="late", secret_ref=SecretRef(name="late"))
    declared_spec = msgspec.structs.replace(identity, clients=[*identity.clients, new])
    user = await realm.a_create_user({"username": "service-account-late", "email": "l@example.com"})
    try:
        outcome = await attempt(
            Keycloak(declared_spec, servers.setup.paths.secrets),
            ReconcileContext(InMemoryInventory(), OWNER),
        )
    finally:
        await realm.a_delete_user(user)
        await run_pass(servers)
    assert outcome.reason == "InvalidReference"
    assert "the user service-account-late already exists" in outcome.message


async def test_invalid_password_policy_does_not_block_other_repairs(
    servers: Servers, realm: Admin
) -> None:
    identity = servers.setup.resource.spec.identity
    for policy, message in (("sparkle(8)", "Password policy not found"), ("length(x)", "length")):
        await client_field(implicitFlowEnabled=True)(realm)
        await realm.a_update_realm(identity.realm.name, {"accessTokenLifespan": 86_400})
        wrong = msgspec.structs.replace(
            identity, realm=msgspec.structs.replace(identity.realm, password_policy=policy)
        )
        outcome = await attempt(
            Keycloak(wrong, servers.setup.paths.secrets),
            ReconcileContext(InMemoryInventory(), OWNER),
        )
        assert outcome.reason == "InvalidReference"
        assert re.search(r"realm eventonight \(.*passwordPolicy:", outcome.message)
        assert message in outcome.message
        assert await pending_actions(servers) == []


async def test_keycloak_write_is_fenced_if_lease_expires_during_login(
    realm: Admin, monkeypatch: pytest.MonkeyPatch
) -> None:
    def lost_once_logged_in() -> None:
        if realm.connection.token:
            raise LeadershipLostError

    assert not realm.connection.token
    monkeypatch.setattr(FENCE, "_fence", lost_once_logged_in)
    with pytest.raises(LeadershipLostError):
        await realm.call("POST", "roles", {"name": "of-a-former-leader"})
    assert not await realm.read("roles", search="of-a-former-leader")
