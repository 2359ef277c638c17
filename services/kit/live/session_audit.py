"""Asks Keycloak once for each socket whether its session lives.

Keycloak tells of a logout once, and to nobody while no replica is up. The token that outlives such
a session would open a socket that stays for twelve hours.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable

from services.contracts.errors import UnauthenticatedError
from services.kit.identity import session_check
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.verifier import Identity

PAUSE_SECONDS = 1.0
# Keycloak refuses a token that has expired by its own clock, whatever became of the session.
SKEW_SECONDS = 30.0


class SessionAudit:
    """Checks one socket at a time, so that thousands who come back after a restart are no burst.

    Args:
        sessions: asks Keycloak.
        end_session: does for a session what its logout would have, on every replica.
    """

    def __init__(
        self, sessions: SessionCheck, end_session: Callable[[str], Awaitable[None]]
    ) -> None:
        self._sessions = sessions
        self._end_session = end_session
        self._waiting: dict[str, tuple[Identity, str]] = {}

    def add(self, socket: str, identity: Identity, token: str) -> None:
        """Have a socket checked, as soon as its token is too old to prove the session by itself."""
        self._waiting[socket] = identity, token

    def discard(self, socket: str) -> None:
        """Forget a socket that is closed."""
        self._waiting.pop(socket, None)

    async def run(self) -> None:
        """Check the sockets that are due, until cancelled."""
        while True:
            old = time.time() - session_check.ALIVE_SECONDS
            due = [socket for socket, (who, _) in self._waiting.items() if who.issued_at <= old]
            for socket in due:
                if waiting := self._waiting.get(socket):
                    await self._check(*waiting)
                    # Only now: a store that failed is written to again.
                    self.discard(socket)
            await asyncio.sleep(PAUSE_SECONDS)

    async def _check(self, identity: Identity, token: str) -> None:
        try:
            if time.time() < identity.expires_at - SKEW_SECONDS:
                await self._sessions.check(identity, token)
        except UnauthenticatedError:
            await self._end_session(identity.session)
