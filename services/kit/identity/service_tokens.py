"""The access token with which a service calls the others."""

import asyncio
import time
from collections.abc import AsyncGenerator
from typing import Any

import httpx

from services.contracts.errors import UnavailableError
from services.kit.identity.confidential_client import ConfidentialClient

FETCH_SECONDS = 5.0
# Short: a token that was issued while the realm was wrong is refused after its repair, too.
RENEWAL_SECONDS = 1.0
_REFUSED = {httpx.codes.UNAUTHORIZED, httpx.codes.FORBIDDEN}
_CLIENT_CREDENTIALS = {"grant_type": "client_credentials"}


class ServiceTokens(httpx.Auth):
    """A service's own access token, fetched anew shortly before it expires, or once it is refused.

    A realm that was made anew, or whose keys changed, refuses tokens that are good by the clock.
    Whoever needs one while it is fetched waits for that fetch and shares its outcome: a silent
    Keycloak costs each caller one fetch's time, however many there are.

    Args:
        realm_url: the realm's address for calls inside the cluster.
        login: the service's confidential client.
        client: HTTP client for the fetches.
    """

    def __init__(
        self, realm_url: str, login: ConfidentialClient, client: httpx.AsyncClient
    ) -> None:
        self._url = f"{realm_url}/protocol/openid-connect/token"
        self._login = login
        self._client = client
        self._fetching: asyncio.Task[None] | None = None
        self._token = ""
        self._fetched = 0.0
        self._good_until = 0.0

    async def async_auth_flow(
        self, request: httpx.Request
    ) -> AsyncGenerator[httpx.Request, httpx.Response]:
        """Send a request with the token, once more with a new one if that is refused.

        Raises:
            UnavailableError: as `get`.
        """
        token = await self.get()
        response = yield _bearing(request, token)
        if response.status_code in _REFUSED and self._forget(token):
            yield _bearing(request, await self.get())

    def _forget(self, token: str) -> bool:
        """Tell whether there may be a better token: not if this one was new."""
        if token == self._token and time.monotonic() < self._fetched + RENEWAL_SECONDS:
            return False
        if token == self._token:
            self._good_until = 0.0
        return True

    async def get(self) -> str:
        """Return a token that is good for at least half a minute.

        Raises:
            UnavailableError: Keycloak does not answer or refuses the client.
        """
        if time.monotonic() >= self._good_until:
            if self._fetching is None or self._fetching.done():
                self._fetching = asyncio.create_task(self._fetch())
            await asyncio.shield(self._fetching)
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
            raise UnavailableError("Keycloak issues no service token") from error
        self._token = str(fields["access_token"])
        self._fetched = time.monotonic()
        self._good_until = self._fetched + max(float(fields["expires_in"]) - 30.0, 1.0)


def _bearing(request: httpx.Request, token: str) -> httpx.Request:
    request.headers["Authorization"] = f"Bearer {token}"
    return request
