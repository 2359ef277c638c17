"""Authenticates an organization's API key (docs/adr/0145-api-keys.md)."""

import asyncio
import math
import time
from collections import OrderedDict
from collections.abc import Callable
from typing import Protocol

import httpx
import msgspec

from services.contracts.api_keys import (
    KEY_PERMISSIONS,
    LOOKUP_PATH,
    KeyGrant,
    KeyLookup,
    key_digest,
)
from services.contracts.errors import (
    ForbiddenError,
    TooManyRequestsError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.roles import ORGANIZATION
from services.kit.identity import memberships
from services.kit.identity.verifier import Identity
from services.kit.runtime.metrics import Counter

# Team members have their own slots, so a flood of keys cannot delay the door's staff.
MAX_CONCURRENT_REQUESTS = 4
MAX_THROTTLED = 10_000

REQUESTS = Counter(
    "eventonight_api_key_requests_total",
    "Requests with an API key: accepted, invalid, paused, throttled, failed (the lookup).",
    ["outcome"],
)


class KeySource(Protocol):
    """The source of API keys."""

    async def use(self, digest: str) -> KeyGrant | None:
        """Count a request, and return the key's grant, or ``None`` if the key is not valid."""
        ...


async def authenticate(secret: str, source: KeySource) -> Identity:
    """Return the identity with which a key acts for its organization.

    Raises:
        UnauthenticatedError: The key is unknown, expired or revoked.
        ForbiddenError: The key is paused.
        TooManyRequestsError: The key has exceeded its rate limit.
        UnavailableError: The key cannot be looked up.
    """
    grant = await source.use(key_digest(secret))
    if grant is None:
        REQUESTS.labels("invalid").inc()
        message = "Authorization: the API key is unknown, expired or revoked"
        raise UnauthenticatedError(message, code="invalid-api-key")
    if grant.retry_after:
        REQUESTS.labels("throttled").inc()
        message = "this API key has exceeded its rate limit"
        raise TooManyRequestsError(message, retry_after=grant.retry_after)
    if grant.is_paused:
        REQUESTS.labels("paused").inc()
        message = "this API key is paused: see Integrations in the workspace"
        raise ForbiddenError(message, code="api-key-paused")
    REQUESTS.labels("accepted").inc()
    return Identity(
        subject="",
        user_id=grant.organization_id,
        roles=frozenset({ORGANIZATION}),
        client=f"api-key:{grant.id}",
        expires_at=0,
        has_verified_email=grant.has_verified_email,
        actor_id=grant.created_by,
        permissions=frozenset(item for item in KEY_PERMISSIONS if item in grant.permissions),
        event_ids=grant.event_ids,
        api_key_id=grant.id,
    )


class HttpKeySource:
    """Looks up a key in the users service for every request, unless the key is throttled.

    Args:
        users_url: Base URL of the users service.
        tokens: Adds this service's access token to a request.
        client: HTTP client.
        clock: Returns a monotonic time in seconds.
    """

    def __init__(
        self,
        users_url: str,
        tokens: httpx.Auth,
        client: httpx.AsyncClient,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._url = f"{users_url.rstrip('/')}{LOOKUP_PATH}"
        self._tokens = tokens
        self._client = client
        self._clock = clock
        self._slots = asyncio.Semaphore(MAX_CONCURRENT_REQUESTS)
        self._throttled: OrderedDict[str, tuple[KeyGrant, float]] = OrderedDict()
        for outcome in ("accepted", "invalid", "paused", "throttled", "failed"):
            REQUESTS.labels(outcome)

    async def use(self, digest: str) -> KeyGrant | None:
        """Count a request, and return the key's grant, or ``None`` if the key is not valid.

        Raises:
            UnavailableError: The users service did not respond.
        """
        if digest in self._throttled:
            throttled, until = self._throttled[digest]
            if (seconds_left := math.ceil(until - self._clock())) > 0:
                return msgspec.structs.replace(throttled, retry_after=seconds_left)
            del self._throttled[digest]
        grant = await self._fetch(digest)
        if grant is not None and grant.retry_after:
            self._throttled[digest] = (grant, self._clock() + grant.retry_after)
            if len(self._throttled) > MAX_THROTTLED:
                self._throttled.popitem(last=False)
        return grant

    async def _fetch(self, digest: str) -> KeyGrant | None:
        body = {"digest": digest}
        try:
            async with asyncio.timeout(memberships.TIMEOUT_SECONDS), self._slots:
                response = await self._client.post(self._url, json=body, auth=self._tokens)
            return msgspec.json.decode(response.raise_for_status().content, type=KeyLookup).grant
        except (httpx.HTTPError, TimeoutError, msgspec.DecodeError, UnavailableError) as error:
            REQUESTS.labels("failed").inc()
            raise UnavailableError("API key lookup in the users service failed") from error
