"""A cache of Keycloak's signing keys (JWKS), so that tokens can be verified during an outage.

Requests trigger at most one fetch every 30 seconds, and wait for it for less than a second. Until
the first fetch succeeds, a background job retries every few seconds (ADR 10).
"""

import asyncio
import base64
import time
from collections.abc import Callable, Mapping

import httpx
from joserfc.errors import JoseError
from joserfc.jwk import KeySet, RSAKey

from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.kit.runtime import logs

log = logs.get(__name__)

FETCH_SECONDS = 5.0
WAIT_SECONDS = 0.8
REFETCH_SECONDS = 30.0
FIRST_FETCH_INTERVAL_SECONDS = 6.0
REFRESH_INTERVAL_SECONDS = 300.0
_MALFORMED_JWKS_ERRORS = (ValueError, KeyError, TypeError)


class SigningKeys:
    """The realm's public signing keys, fetched on first use and refreshed periodically.

    Args:
        realm_url: Cluster-internal URL of the Keycloak realm.
        client: HTTP client for JWKS requests.
        clock: Returns monotonic time in seconds.
    """

    def __init__(
        self, realm_url: str, client: httpx.AsyncClient, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._url = f"{realm_url}/protocol/openid-connect/certs"
        self._client = client
        self._clock = clock
        self._keys: dict[str, RSAKey] = {}
        self._fetching: asyncio.Task[None] | None = None
        self._tried_at = float("-inf")
        self.revocations = 0

    async def get(self, kid: str) -> RSAKey:
        """Return the signing key with the given key ID.

        Raises:
            UnauthenticatedError: The realm has no such key.
            UnavailableError: No keys are cached and Keycloak is unreachable.
        """
        if kid not in self._keys:
            await self._refresh()
        if kid in self._keys:
            return self._keys[kid]
        self._require_keys()
        raise UnauthenticatedError("token: signed with an unknown key")

    async def all(self) -> Mapping[str, str]:
        """Return all RSA public keys by key ID, as base64-encoded DER (SPKI).

        Raises:
            UnavailableError: No keys are cached and Keycloak is unreachable.
        """
        if not self._keys:
            await self._refresh()
        self._require_keys()
        return {kid: _spki(key) for kid, key in self._keys.items()}

    async def refresh_periodically(self) -> None:
        """Refresh the keys until cancelled, so that revoked keys stop being accepted.

        The interval is shorter until the first fetch succeeds.
        """
        while True:
            await self._refresh(REFETCH_SECONDS if self._keys else FIRST_FETCH_INTERVAL_SECONDS)
            await asyncio.sleep(
                REFRESH_INTERVAL_SECONDS if self._keys else FIRST_FETCH_INTERVAL_SECONDS
            )

    def _require_keys(self) -> None:
        if not self._keys:
            raise UnavailableError("the realm's keys cannot be fetched")

    async def _refresh(self, min_interval: float = REFETCH_SECONDS) -> None:
        """Fetch the keys at most once per `min_interval` seconds, and wait briefly for them."""
        if self._clock() - self._tried_at >= min_interval:
            self._tried_at = self._clock()
            self._fetching = asyncio.create_task(self._fetch())
        if self._fetching is not None and not self._fetching.done():
            await asyncio.wait({self._fetching}, timeout=WAIT_SECONDS)

    async def _fetch(self) -> None:
        try:
            async with asyncio.timeout(FETCH_SECONDS):
                response = await self._client.get(self._url, timeout=FETCH_SECONDS)
            response.raise_for_status()
            key_set = KeySet.import_key_set(response.json())
        except (httpx.HTTPError, JoseError, TimeoutError, *_MALFORMED_JWKS_ERRORS) as error:
            log.warning("cannot fetch signing keys", address=self._url, error=repr(error))
            return
        keys = {key.kid: key for key in key_set.keys if isinstance(key, RSAKey) and key.kid}
        self.revocations += not self._keys.keys() <= keys.keys()
        self._keys = keys


def _spki(key: RSAKey) -> str:
    return base64.b64encode(key.as_der(private=False)).decode()
