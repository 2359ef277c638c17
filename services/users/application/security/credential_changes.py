"""Reacts to the passwords and second factors that users set on Keycloak's pages (ADR 93).

The browser need not return from those pages, so the changes are read from Keycloak's event log.
"""

import asyncio
from datetime import timedelta
from typing import Final

from services.contracts.errors import UnavailableError
from services.contracts.messages import SecurityNoticeRequested
from services.contracts.security import NoticeKind
from services.kit.runtime import logs, security_log
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.runtime.poller import Poller
from services.users.application.ports import Accounts
from services.users.application.security.models import RECOVERY_CODES, UNDO_PERIOD, CredentialChange
from services.users.application.security.notices import SecurityNotices

# The realm retains its events for this long. A process that starts reads all of them.
RETENTION: Final = timedelta(days=3)
# Each poll repeats this period, which covers clock skew and events that were committed late.
OVERLAP: Final = timedelta(minutes=2)
# The poller is woken before Keycloak receives a form. The delay also bounds the rate of polls.
DELAY_SECONDS: Final = 1.0

log = logs.get(__name__)


class CredentialChanges:
    """Ends an account's older sessions and notifies it, once for each change."""

    def __init__(
        self, *, accounts: Accounts, notices: SecurityNotices, clock: Clock = utc_now
    ) -> None:
        self._accounts = accounts
        self._notices = notices
        self._clock = clock
        self._since = clock() - RETENTION
        self.poller = Poller()

    async def run(self) -> None:
        """Poll for changes until cancelled."""

        async def work() -> bool:
            await asyncio.sleep(DELAY_SECONDS)
            await self.poll()
            return False

        await self.poller.run(work)

    async def poll(self) -> None:
        """Handle the changes since the last poll."""
        started_at = self._clock()
        try:
            async for change in self._accounts.credential_changes(self._since):
                await self._handle(change)
        except UnavailableError as error:
            log.info("credential change check failed, will retry", error=str(error))
        else:
            self._since = started_at - OVERLAP

    async def _handle(self, change: CredentialChange) -> None:
        # The notice has the event's ID and is stored last, so it marks the change as handled.
        if await self._notices.exists(change.id):
            return
        record = await self._accounts.find_by_subject(change.subject)
        if record is None:
            return
        notice = await self._notice(change, record.user_id)
        if notice.kind != NoticeKind.RECOVERY_CODES_CREATED:
            until = int(change.occurred_at.timestamp())
            await self._accounts.revoke_sessions(change.subject, keep=change.session, until=until)
        await self._notices.receive(notice, change.id)
        security_log.event("credential changed", account_id=record.user_id, type=change.type)

    async def _notice(self, change: CredentialChange, user_id: str) -> SecurityNoticeRequested:
        """Return the notice. A first factor needs only the password, so it can be disputed.

        Recovery codes count too: Keycloak demands them even if the account has no other factor.
        """
        if change.type == "password":
            return SecurityNoticeRequested(kind=NoticeKind.PASSWORD_CHANGED, account_id=user_id)
        factors = await self._accounts.second_factors(change.subject)
        if sum(factor.created_at <= change.occurred_at for factor in factors) > 1:
            is_codes = change.type == RECOVERY_CODES
            kind = NoticeKind.RECOVERY_CODES_CREATED if is_codes else NoticeKind.SECOND_FACTOR_ADDED
            return SecurityNoticeRequested(kind=kind, account_id=user_id)
        return SecurityNoticeRequested(
            kind=NoticeKind.TWO_FACTOR_ENABLED,
            account_id=user_id,
            objection_deadline=instant_text(change.occurred_at + UNDO_PERIOD),
        )
