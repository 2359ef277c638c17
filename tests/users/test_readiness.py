"""Tests that the users service is not ready while the operator is still building the realm."""

import httpx
import msgspec
import pytest

from eventonight_operator.systems.keycloak import Keycloak as Realm
from servers import Servers
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.runtime import health
from services.users.gateways.keycloak import Keycloak

pytestmark = pytest.mark.long


async def test_users_service_is_not_ready_until_every_client_has_its_roles(
    with_realm: Servers, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(health, "CHECK_SECONDS", 30)
    setup = with_realm.setup
    identity = setup.resource.spec.identity
    settings = msgspec.structs.replace(identity.realm, name="readiness")
    identity = msgspec.structs.replace(identity, realm=settings, clients=identity.clients[:2])
    realm = Realm(identity, setup.paths.secrets)
    login = ConfidentialClient("users-service", setup.paths.secret("users-client")["clientSecret"])
    base = identity.keycloak.url
    async with httpx.AsyncClient() as http:
        tokens = ServiceTokens(f"{base}/realms/readiness", login, http)
        keycloak = Keycloak(
            base, "readiness", issuer=base, redirect_uri="", login=login, tokens=tokens, client=http
        )

        async def is_ready() -> bool:
            checks = health.Health("users", {"keycloak": keycloak.ping})
            return await checks.dependencies() == {"keycloak": None}

        try:
            for action in realm.plan(await realm.desired(), await realm.observe(), ()):
                if action.kind in {"client", "client-role"}:
                    assert not await is_ready(), action
                await realm.apply(action)
            assert await is_ready()
        finally:
            for action in realm.removal(await realm.observe(), realm.declared_entries()):
                await realm.apply(action)
