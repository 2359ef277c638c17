"""Whether the session that a token came from still lives, as Keycloak says it.

A token outlives its session, ended by a sign-out or a new password, by up to its lifetime. That is
accepted for reading; whoever changes something is asked about once a minute
(docs/adr/0010-keys.md).
"""

import asyncio
import time
from collections import OrderedDict
from collections.abc import Callable
from typing import NamedTuple

import httpx

from services.contracts.errors import UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.cancellation import timeout_excluding_pauses

ALIVE_SECONDS = 60.0
ASK_SECONDS = 1.0
# Waiting for a turn says nothing about Keycloak: a crowd must not switch the check off.
QUEUE_SECONDS = 10.0
AWAY_SECONDS = 5.0
# httpx looks at each connection for each request: with twenty, a question costs twice as much.
AT_ONCE = 8
MAX_SESSIONS = 10_000
# Keycloak refuses a token that has expired by its own clock, whatever became of the session.
SKEW_SECONDS = 30.0

log = logs.get(__name__)


class _Answer(NamedTuple):
    is_alive: bool | None
    until: float


def is_expiring(caller: Identity, now: float) -> bool:
    """Tell whether Keycloak may refuse a token for its age alone; `now` in epoch seconds."""
    return caller.expires_at - SKEW_SECONDS <= now


class SessionCheck:
    """Asks OpenID Connect's userinfo endpoint, which refuses tokens of sessions that have ended.

    Its introspection endpoint would want every service to be in the token's audience. While
    Keycloak does not answer, every session counts as alive and it is left alone for some seconds.

    Args:
        realm_url: the realm's address for calls inside the cluster.
        client: HTTP client for the calls.
        clock: epoch seconds.
    """

    def __init__(
        self, realm_url: str, client: httpx.AsyncClient, clock: Callable[[], float] = time.time
    ) -> None:
        self._url = f"{realm_url}/protocol/openid-connect/userinfo"
        self._client = client
        self._clock = clock
        self._turns = asyncio.Semaphore(AT_ONCE)
        self._answers: OrderedDict[str, asyncio.Task[_Answer]] = OrderedDict()
        self._away_until = 0.0

    async def check(self, caller: Identity, token: str) -> None:
        """Check that a caller's session was alive within the last minute.

        Services have none, and a token that was issued within the minute proves it by itself.

        Raises:
            UnauthenticatedError: as `ask`.
        """
        if not 0 <= self._clock() - caller.issued_at < ALIVE_SECONDS:
            await self.ask(caller, token)

    async def ask(self, caller: Identity, token: str) -> bool:
        """Check a session by Keycloak's word of the last minute, however new the token is.

        Returns:
            ``False`` if it only counts as alive because Keycloak does not answer.

        Raises:
            UnauthenticatedError: it has ended, or the account is disabled or gone.
        """
        now = self._clock()
        if not caller.session:
            return True
        # The refusal of a token at its end must not count for the other tokens of its session.
        key = (
            f"{caller.session} {caller.expires_at}" if is_expiring(caller, now) else caller.session
        )
        answer = await self._answer(key, token)
        if answer.is_alive is False:
            raise UnauthenticatedError("this session has ended; sign in again")
        return answer.is_alive is True

    async def _answer(self, session: str, token: str) -> _Answer:
        """Return what is known of a session; who needs it at the same moment shares one call."""
        asked = self._answers.get(session)
        if asked is None or (asked.done() and asked.result().until <= self._clock()):
            asked = self._answers[session] = asyncio.create_task(self._ask_in_turn(token))
            self._answers.move_to_end(session)
            if len(self._answers) > MAX_SESSIONS:
                self._answers.popitem(last=False)
        return await asyncio.shield(asked)

    async def _ask_in_turn(self, token: str) -> _Answer:
        try:
            async with asyncio.timeout(QUEUE_SECONDS), self._turns:
                if self._away_until <= self._clock():
                    return await self._ask(token)
        except (httpx.HTTPError, OSError) as error:  # timeouts too, and what TLS raises amid a read
            log.warning("Keycloak does not say whether a session lives", error=repr(error))
            self._away_until = self._clock() + AWAY_SECONDS
        return _Answer(is_alive=None, until=self._away_until)

    async def _ask(self, token: str) -> _Answer:
        until = self._clock() + ALIVE_SECONDS
        headers = {"Authorization": f"Bearer {token}"}
        async with timeout_excluding_pauses(ASK_SECONDS):
            response = await self._client.get(self._url, headers=headers, timeout=QUEUE_SECONDS)
        if response.is_server_error:
            response.raise_for_status()
        return _Answer(response.status_code != httpx.codes.UNAUTHORIZED, until)
