"""Lists and ends an account's login sessions."""

from dataclasses import dataclass

from services.contracts.errors import NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.users.application.ports import Accounts, SignInRecords
from services.users.application.security.models import LoginSession

MAX_LISTED = 100


@dataclass(frozen=True, kw_only=True)
class Sessions:
    """Manages the caller's sessions. Keycloak stores them, and this service their browsers."""

    accounts: Accounts
    records: SignInRecords

    async def list(self, caller: Identity) -> list[tuple[LoginSession, str]]:
        """Return the caller's session and the most recently used others, with their User-Agent.

        Raises:
            ForbiddenError: the caller is a service account.
            UnavailableError: Keycloak is unreachable.
        """
        caller.as_user()
        sessions = await self.accounts.sessions(caller.subject)
        sessions.sort(key=lambda session: (session.id == caller.session, session.used_at))
        listed = sessions[::-1][:MAX_LISTED]
        user_agents = await self.records.user_agents([session.id for session in listed])
        return [(session, user_agents.get(session.id, "")) for session in listed]

    async def end(self, caller: Identity, session_id: str) -> None:
        """End one of the caller's sessions. Step-up keeps a thief from signing the owner out.

        Raises:
            NotFoundError: the caller has no such session.
            ForbiddenError: the request has no step-up token.
            UnavailableError: Keycloak is unreachable.
        """
        user_id = caller.as_user()
        if not await self.accounts.has_session(caller.subject, session_id):
            raise NotFoundError("no such session")
        caller.check_step_up()
        await self.accounts.revoke_session(session_id)
        security_log.event("session ended", account_id=user_id)

    async def end_others(self, caller: Identity) -> None:
        """End all sessions but the caller's. Raises like `end`."""
        user_id = caller.as_user()
        caller.check_step_up()
        await self.accounts.revoke_sessions(caller.subject, keep=caller.session)
        security_log.event("other sessions ended", account_id=user_id)
