"""Access tokens for service-to-service calls (OAuth client credentials grant)."""

import asyncio
import time
from collections.abc import AsyncGenerator
from typing import Any

import httpx

from services.contracts.errors import UnavailableError
from services.kit.identity.confidential_client import ConfidentialClient

# A token is renewed this long before it expires.
MARGIN_SECONDS = 30.0
FETCH_SECONDS = 5.0
# Minimum age before a rejected token is replaced. The delay is short, because a token issued by a
# misconfigured realm stays invalid after the realm is fixed.
RENEWAL_SECONDS = 1.0
_AUTH_FAILURES = {httpx.codes.UNAUTHORIZED, httpx.codes.FORBIDDEN}
_CLIENT_CREDENTIALS = {"grant_type": "client_credentials"}


class ServiceTokens(httpx.Auth):
    """Caches the service's access token, and renews it before expiry or after a rejection.

    An unexpired token is rejected if the realm was re-created or its keys changed. Concurrent
    callers share one token request and its result.

    Args:
        realm_url: Cluster-internal URL of the Keycloak realm.
        login: The service's client credentials.
        client: HTTP client for token requests.
    """

    def __init__(
        self, realm_url: str, login: ConfidentialClient, client: httpx.AsyncClient
    ) -> None:
        self._url = f"{realm_url}/protocol/openid-connect/token"
        self._login = login
        self._client = client
        self._fetching: asyncio.Task[None] | None = None
        self._token = ""
        self._fetched_at = 0.0
        self._renew_at = 0.0

    async def async_auth_flow(
        self, request: httpx.Request
    ) -> AsyncGenerator[httpx.Request, httpx.Response]:
        """Send the request with the token, and retry once with a new token after a 401 or 403.

        Raises:
            UnavailableError: No token could be obtained.
        """
        token = await self.get()
        response = yield _with_token(request, token)
        if response.status_code in _AUTH_FAILURES and self._invalidate(token):
            yield _with_token(request, await self.get())

    def _invalidate(self, token: str) -> bool:
        """Discard a rejected token unless it was just issued. Return whether to retry."""
        if token == self._token and time.monotonic() < self._fetched_at + RENEWAL_SECONDS:
            return False
        if token == self._token:
            self._renew_at = 0.0
        return True

    async def get(self) -> str:
        """Return the cached access token, renewing it if it expires within 30 seconds.

        Raises:
            UnavailableError: Keycloak is unreachable or rejects the client credentials.
        """
        if time.monotonic() >= self._renew_at:
            if self._fetching is None or self._fetching.done():
                self._fetching = asyncio.create_task(self._fetch())
            try:
                await asyncio.shield(self._fetching)
            except UnavailableError:
                # The old token is still valid, which bridges a restart of Keycloak's database.
                if not self._renew_at or time.monotonic() >= self._renew_at + MARGIN_SECONDS:
                    raise
        return self._token

    async def _fetch(self) -> None:
        try:
            async with asyncio.timeout(FETCH_SECONDS):
                response = await self._client.post(
                    self._url, data=_CLIENT_CREDENTIALS, auth=self._login, timeout=FETCH_SECONDS
                )
            response.raise_for_status()
            fields: dict[str, Any] = response.json()
        except (httpx.HTTPError, TimeoutError, ValueError) as error:
            raise UnavailableError("Keycloak did not issue a service token") from error
        self._token = str(fields["access_token"])
        self._fetched_at = time.monotonic()
        self._renew_at = self._fetched_at + max(float(fields["expires_in"]) - MARGIN_SECONDS, 1.0)


def _with_token(request: httpx.Request, token: str) -> httpx.Request:
    request.headers["Authorization"] = f"Bearer {token}"
    return request
