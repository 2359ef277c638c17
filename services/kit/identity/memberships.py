"""Resolves the membership of a user who acts for an organization (docs/adr/0074-teams.md)."""

import asyncio
import re
import time
from collections import OrderedDict
from collections.abc import Callable
from typing import Protocol

import httpx
import msgspec

from services.contracts import teams
from services.contracts.errors import ForbiddenError, UnavailableError
from services.contracts.roles import ORGANIZATION
from services.contracts.teams import Grant
from services.kit.identity.verifier import Identity
from services.kit.runtime.metrics import Counter

# Counted from the start of a lookup, so that a removal takes effect within this time.
CACHE_SECONDS = 3.0
TIMEOUT_SECONDS = 2.0
MAX_CACHED = 10_000
# Any signed-in user can cause lookups, so they must not occupy the whole connection pool.
MAX_CONCURRENT_REQUESTS = 8
_USER_ID = re.compile(r"[A-Za-z0-9-]{1,64}")

LOOKUPS = Counter(
    "eventonight_membership_lookups_total",
    "Team membership lookups in the users service: member, not-a-member, failed.",
    ["outcome"],
)


class Memberships(Protocol):
    """The source of team memberships."""

    async def grant(self, organization_id: str, user_id: str) -> Grant | None:
        """Return what a user may do for an organization, or ``None`` if the user is no member."""
        ...


async def act_for(caller: Identity, organization_id: str, memberships: Memberships) -> Identity:
    """Return the identity with which a team member acts for an organization.

    Raises:
        ForbiddenError: The caller is not a member of the organization's team, or lacks the second
            factor that the organization requires.
        UnavailableError: The membership cannot be looked up.
    """
    user_id = caller.as_user()
    grant = await _find_grant(organization_id, user_id, memberships)
    if grant is None:
        message = f"{teams.HEADER}: you are not a member of this organization's team"
        raise ForbiddenError(message, code="not-a-member")
    if grant.requires_second_factor and not caller.has_second_factor:
        message = "this team requires a second factor: set one up, then sign in again with it"
        raise ForbiddenError(message, code="second-factor-required")
    return msgspec.structs.replace(
        caller,
        user_id=organization_id,
        # The member's own roles, such as platform administrator, must not carry over.
        roles=frozenset({ORGANIZATION}),
        actor_id=user_id,
        permissions=grant.permissions,
        event_ids=grant.event_ids,
    )


async def check_impartial(caller: Identity, organization_id: str, memberships: Memberships) -> None:
    """Check that an administrator may decide about an organization.

    Raises:
        ForbiddenError: The caller is the organization or a member of its team.
        UnavailableError: The membership cannot be looked up.
    """
    user_id = caller.as_user()
    if user_id == organization_id or await _find_grant(organization_id, user_id, memberships):
        message = "another administrator must decide about you or your organization"
        raise ForbiddenError(message, code="own-case")


async def _find_grant(organization_id: str, user_id: str, memberships: Memberships) -> Grant | None:
    if not _USER_ID.fullmatch(organization_id):
        return None
    return await memberships.grant(organization_id, user_id)


class HttpMemberships:
    """Looks up memberships in the users service. Denials and failures are not cached.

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
        self._url = f"{users_url.rstrip('/')}{teams.MEMBERSHIP_PATH}"
        self._tokens = tokens
        self._client = client
        self._clock = clock
        self._slots = asyncio.Semaphore(MAX_CONCURRENT_REQUESTS)
        # Maps a lookup's URL to its result and its start time.
        self._cache: OrderedDict[str, tuple[Grant, float]] = OrderedDict()
        for outcome in ("member", "not-a-member", "failed"):
            LOOKUPS.labels(outcome)

    async def grant(self, organization_id: str, user_id: str) -> Grant | None:
        """Return a membership that is at most `CACHE_SECONDS` old, or ``None``.

        Raises:
            UnavailableError: The users service did not respond. An expired entry is never used.
        """
        url = self._url.format(organization_id=organization_id, user_id=user_id)
        now = self._clock()
        cached = self._cache.get(url)
        if cached is not None and now < cached[1] + CACHE_SECONDS:
            return cached[0]
        grant = await self._fetch(url)
        LOOKUPS.labels("not-a-member" if grant is None else "member").inc()
        if grant is not None:
            self._cache[url] = (grant, now)
            self._cache.move_to_end(url)
            if len(self._cache) > MAX_CACHED:
                self._cache.popitem(last=False)
        return grant

    async def _fetch(self, url: str) -> Grant | None:
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS), self._slots:
                response = await self._client.get(url, auth=self._tokens)
            content = response.raise_for_status().content
            return msgspec.json.decode(content, type=teams.MembershipLookup).grant
        except (httpx.HTTPError, TimeoutError, msgspec.DecodeError, UnavailableError) as error:
            LOOKUPS.labels("failed").inc()
            raise UnavailableError("membership lookup in the users service failed") from error
