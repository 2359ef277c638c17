"""Checks once per socket that its Keycloak session is still active.

Keycloak sends each back-channel logout once, so the logout is lost if no replica is running. The
session's remaining token could then open a socket for twelve hours. A socket whose session cannot
be confirmed is closed when its token expires.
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
    """Checks socket sessions one at a time, so that mass reconnects do not overload Keycloak.

    Args:
        sessions: queries Keycloak.
        end_session: records a logout for all replicas.
        close_socket: starts closing a socket.
    """

    def __init__(
        self,
        sessions: SessionCheck,
        end_session: Callable[[str], Awaitable[None]],
        close_socket: Callable[[str], object],
    ) -> None:
        self._sessions = sessions
        self._end_session = end_session
        self._close_socket = close_socket
        self._waiting: dict[str, tuple[Identity, str]] = {}
        self._unstored: set[str] = set()

    def add(self, socket: str, identity: Identity, token: str) -> None:
        """Schedule a Keycloak check of a socket's login session.

        The check runs when the access token is a minute old or about to expire.
        """
        self._waiting[socket] = identity, token

    def discard(self, socket: str) -> None:
        """Cancel the pending login session check of a socket."""
        self._waiting.pop(socket, None)

    async def end_session(self, session: str) -> None:
        """Store that a login session has ended. If the write fails, `run` retries it."""
        if len(self._unstored) < MAX_UNSTORED:
            self._unstored.add(session)
        await self._end_session(session)
        self._unstored.discard(session)

    async def run(self) -> None:
        """Run due session checks and retry failed logout writes, until cancelled."""
        while True:
            with suppress(*mongo.FAILURES):
                for session in list(self._unstored):
                    await self.end_session(session)
            due = [socket for socket, (identity, _) in self._waiting.items() if _is_due(identity)]
            for socket in due:
                if waiting := self._waiting.get(socket):
                    await self._audit(socket, *waiting)
            await asyncio.sleep(PAUSE_SECONDS)

    async def _audit(self, socket: str, identity: Identity, token: str) -> None:
        if await self._check(identity, token):
            self.discard(socket)
        elif identity.expires_at <= time.time():
            self.discard(socket)
            self._close_socket(socket)

    async def _check(self, identity: Identity, token: str) -> bool:
        """End the session if Keycloak rejects it. Return whether the result was conclusive."""
        try:
            return await self._sessions.verify(identity, token)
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
