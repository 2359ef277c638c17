"""Asks Keycloak once for each socket whether its session lives.

Keycloak tells of a logout once, and to nobody while no replica is up. The token that outlives such
a session would open a socket that stays for twelve hours. A socket for which Keycloak has not
vouched ends with its token.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress

from services.contracts.errors import UnauthenticatedError
from services.kit.identity import session_check
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.verifier import Identity
from services.kit.storage import mongo

PAUSE_SECONDS = 1.0
MAX_UNSTORED = 100_000


class SessionAudit:
    """Checks one socket at a time, so that thousands who come back after a restart are no burst.

    Args:
        sessions: asks Keycloak.
        end_session: does for a session what its logout would have, on every replica.
        hang_up: begins to close a socket.
    """

    def __init__(
        self,
        sessions: SessionCheck,
        end_session: Callable[[str], Awaitable[None]],
        hang_up: Callable[[str], object],
    ) -> None:
        self._sessions = sessions
        self._end_session = end_session
        self._hang_up = hang_up
        self._waiting: dict[str, tuple[Identity, str]] = {}
        self._unstored: set[str] = set()

    def add(self, socket: str, identity: Identity, token: str) -> None:
        """Have a socket checked, when its token is a minute old or about to expire."""
        self._waiting[socket] = identity, token

    def discard(self, socket: str) -> None:
        """Forget a socket that is closed."""
        self._waiting.pop(socket, None)

    async def end_session(self, session: str) -> None:
        """Store that a session has ended; where that raises, `run` goes on trying."""
        if len(self._unstored) < MAX_UNSTORED:
            self._unstored.add(session)
        await self._end_session(session)
        self._unstored.discard(session)

    async def run(self) -> None:
        """Check the sockets that are due, until cancelled."""
        while True:
            with suppress(*mongo.FAILURES):
                for session in list(self._unstored):
                    await self.end_session(session)
            due = [socket for socket, (who, _) in self._waiting.items() if _is_due(who)]
            for socket in due:
                if waiting := self._waiting.get(socket):
                    await self._audit(socket, *waiting)
            await asyncio.sleep(PAUSE_SECONDS)

    async def _audit(self, socket: str, identity: Identity, token: str) -> None:
        if await self._check(identity, token):
            self.discard(socket)
        elif identity.expires_at <= time.time():
            self.discard(socket)
            self._hang_up(socket)

    async def _check(self, identity: Identity, token: str) -> bool:
        """End a session that Keycloak refuses; tell whether its answer left no doubt."""
        try:
            return await self._sessions.ask(identity, token)
        except UnauthenticatedError:
            if session_check.is_expiring(identity, time.time()):
                return False
            with suppress(*mongo.FAILURES):
                await self.end_session(identity.session)
            return True


def _is_due(identity: Identity) -> bool:
    now = time.time()
    is_old = identity.issued_at <= now - session_check.ALIVE_SECONDS
    return is_old or session_check.is_expiring(identity, now)
