"""Reads the credentials of the journey's Keycloak client, and requests its token."""

import ssl
from dataclasses import dataclass, field
from urllib.parse import quote_plus

import httpx

from eventonight_operator.engine import secretstore
from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.journey.outcome import StepError
from eventonight_operator.spec import Spec

CLIENT_ID = "synthetic-journey"
KEYCLOAK = "keycloak"
TIMEOUT_SECONDS = 10.0
SECRET_KEY = "clientSecret"  # noqa: S105 - the name of a key


@dataclass(frozen=True, kw_only=True)
class Login:
    """The credentials with which the operator opens the sandboxes.

    Args:
        token_url: Keycloak's token endpoint.
        client_id: The Keycloak client.
        secrets: The client's secret. During a rotation, the previous secret follows.
        tls: Verifies Keycloak's certificate.
    """

    token_url: str
    client_id: str = CLIENT_ID
    secrets: tuple[str, ...] = field(repr=False)
    tls: ssl.SSLContext


async def read_login(spec: Spec, store: SecretStore) -> Login | None:
    """Return the current credentials, or ``None`` if the resource declares no journey client.

    Call this before each run, because a rotation replaces the secret.

    Raises:
        SystemFaultError: A Secret is missing or invalid.
    """
    identity = spec.identity
    client = next((client for client in identity.clients if client.client_id == CLIENT_ID), None)
    if client is None:
        return None
    (secret,) = await secretstore.credentials(store, client.secret_ref.name, SECRET_KEY)
    accepted = await store.get(secretstore.accepted_secret(client.secret_ref.name)) or {}
    realm_url = f"{identity.keycloak.url.rstrip('/')}/realms/{identity.realm.name}"
    return Login(
        token_url=f"{realm_url}/protocol/openid-connect/token",
        secrets=tuple(dict.fromkeys([secret, *accepted.values()])),
        tls=await secretstore.tls_context(store, identity.keycloak.ca_secret_ref),
    )


async def fetch_token(login: Login) -> str:
    """Return an access token of the journey's client.

    Raises:
        StepError: Keycloak is unreachable or rejects every secret.
    """
    form = {"grant_type": "client_credentials"}
    async with httpx.AsyncClient(timeout=TIMEOUT_SECONDS, verify=login.tls) as client:
        for secret in login.secrets:
            auth = (login.client_id, quote_plus(secret))
            try:
                response = await client.post(login.token_url, data=form, auth=auth)
            except httpx.HTTPError as error:
                detail = f"the token request failed: {type(error).__name__}"
                raise StepError(KEYCLOAK, detail) from error
            if response.is_success:
                return str(response.json()["access_token"])
    raise StepError(KEYCLOAK, f"the token request returned {response.status_code}")
