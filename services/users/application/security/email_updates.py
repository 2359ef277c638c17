"""Applies and undoes a change of email address, in MongoDB and in Keycloak (ADR 99).

A transaction stores the decision together with an intent. `finish` then brings Keycloak and the
profile in line with the account's newest decision, so it can run again after a crash.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.contracts.messages import SecurityNoticeRequested
from services.contracts.security import NoticeKind
from services.kit.restore_hooks import Finding, Report
from services.kit.runtime import security_log
from services.kit.runtime.clock import instant_text
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Intents, Transaction
from services.users.application.models import EMAIL, PASSWORD, AlreadyRegisteredError
from services.users.application.ports import (
    Accounts,
    EmailChangeStore,
    ModerationData,
    ResetRequests,
    Users,
)
from services.users.application.security.models import RECOVERY_CODES, UNDO_PERIOD, EmailChange
from services.users.application.security.notices import SecurityNotices
from services.users.application.sign_in import SignInUseCases
from services.users.application.teams import TeamUseCases
from services.users.domain import User

EMAIL_CHANGES = Counter(
    "eventonight_email_changes_total",
    "Changes of an account's email address: requested, changed, undone.",
    ["outcome"],
)


@dataclass(frozen=True, kw_only=True)
class EmailUpdates:
    """Writes confirmed changes of address, and recovers an account when one is undone."""

    store: EmailChangeStore
    users: Users
    accounts: Accounts
    sign_in: SignInUseCases
    teams: TeamUseCases
    moderation: ModerationData
    notices: SecurityNotices
    reset_requests: ResetRequests
    intents: Intents
    transaction: Transaction

    async def undo(self, user_id: str, change_id: str) -> None:
        """Restore the old address of a change, and lock out an attacker. Idempotent."""
        async with self.intents.hold(EMAIL, user_id):
            await self.transaction(lambda: self._store_undo(change_id))
            await self.finish(user_id)

    async def _store_undo(self, change_id: str) -> None:
        change = await self.store.get(change_id)
        user = await self.users.get(change.user_id) if change else None
        if change is None or user is None or not change.is_undoable:
            return
        case_ids = set(change.case_ids)
        # The attacker has the links that undo later changes. Earlier links stay valid.
        for later in await self.store.of_user(user.id):
            if later.number > change.number:
                case_ids.update(later.case_ids)
                await self.store.remove(later.id)
        await self.store.save(replace(change, is_undone=True))
        await self.users.replace(replace(user, deletion=None))
        await self.moderation.unlink(user.id, case_ids)
        since = _suspect_since(change)
        await self.teams.revoke_recent_grants(user.id, since)
        # With such a link, the attacker could later remove the factors that the user sets up.
        await self.notices.store.close_objections(user.id, NoticeKind.TWO_FACTOR_ENABLED, since)
        await self.intents.open(EMAIL, user.id)

    async def recover(self, user_id: str, _: Mapping[str, Any]) -> None:
        """Complete a change or an undo after a crash."""
        async with self.intents.hold(EMAIL, user_id):
            await self.finish(user_id)

    async def reapply(self, user_id: str, report: Report) -> None:
        """Repeat an account's newest change or undo, if a restored Keycloak is older than it."""
        change = await self._newest(user_id)
        account = await self.accounts.find_by_user_id(user_id)
        if change is None or account is None:
            return
        email = change.old_email if change.is_undone else change.new_email
        if account.email != email:
            await report(Finding(kind="email change reapplied", subject=user_id))
            await self.intents.open(EMAIL, user_id)
            await self.recover(user_id, {})

    async def _newest(self, user_id: str) -> EmailChange | None:
        changes = reversed(await self.store.of_user(user_id))
        return next((change for change in changes if change.confirmed_at), None)

    async def finish(self, user_id: str) -> None:
        """Complete an unfinished change or undo, if any. The caller must hold the `EMAIL` lock."""
        if not await self.intents.exists(EMAIL, user_id):
            return
        change = await self._newest(user_id)
        user = await self.users.get(user_id)
        if change is None or user is None:
            await self.intents.close(EMAIL, user_id)
        elif change.is_undone:
            await self._take_back(user, change)
        else:
            await self._apply(user, change)

    async def _apply(self, user: User, change: EmailChange) -> None:
        """Set the new address. If Keycloak rejects it, delete the change instead."""
        account = await self.accounts.find_by_user_id(user.id)
        if account is None:
            await self.transaction(lambda: self._discard(change))
            return
        try:
            await self.accounts.set_email(account.subject, change.new_email)
        except (AlreadyRegisteredError, InvalidError):
            await self.transaction(lambda: self._discard(change))
            return
        # Access tokens carry the old address as verified.
        await self.accounts.revoke_sessions(account.subject)
        notice = SecurityNoticeRequested(
            kind=NoticeKind.UNVERIFIED_EMAIL_CHANGED,
            account_id=user.id,
            target_id=change.id,
            target_label=_masked(change.new_email),
        )
        if change.old_email and change.confirmed_at:
            deadline = instant_text(change.confirmed_at + UNDO_PERIOD)
            notice = replace(notice, kind=NoticeKind.EMAIL_CHANGED, objection_deadline=deadline)

        async def work() -> None:
            await self.notices.create(
                notice, change.id, email=change.old_email or user.account.email
            )
            await self.sign_in.sync_names(user, email=change.new_email)
            await self.intents.close(EMAIL, user.id)

        await self.transaction(work)
        EMAIL_CHANGES.labels("changed").inc()
        security_log.event("email address changed", account_id=user.id)

    async def _discard(self, change: EmailChange) -> None:
        await self.store.remove(change.id)
        await self.intents.close(EMAIL, change.user_id)

    async def _take_back(self, user: User, change: EmailChange) -> None:
        email = change.old_email or user.account.email
        restored = user.changed(account=replace(user.account, email=email))
        async with self.intents.hold(PASSWORD, user.id):
            await self._lock_out(restored, _suspect_since(change))
        # This bypasses the hourly quota of reset emails, which the attacker can use up.
        await self.reset_requests.add(email)
        notice = SecurityNoticeRequested(kind=NoticeKind.EMAIL_CHANGE_UNDONE, account_id=user.id)

        async def work() -> None:
            await self.sign_in.sync_names(await self.users.get(user.id) or user, email=email)
            await self.notices.create(notice, f"{change.id}-undone")
            await self.intents.close(EMAIL, user.id)

        await self.transaction(work)
        EMAIL_CHANGES.labels("undone").inc()
        security_log.event("email change undone", account_id=user.id)

    async def _lock_out(self, user: User, since: datetime) -> None:
        """Set the profile's address, and remove the password, sessions and recent factors."""
        account = await self.accounts.find_by_user_id(user.id)
        if account is not None:
            await self.accounts.set_email(account.subject, user.account.email)
            await self.accounts.remove_password(account.subject)
            await self.accounts.revoke_sessions(account.subject)
            has_second_factor = False
            for factor in await self.accounts.second_factors(account.subject):
                if factor.created_at >= since:
                    await self.accounts.remove_credential(account.subject, factor.id)
                elif factor.type != RECOVERY_CODES:
                    has_second_factor = True
            if has_second_factor or not account.is_enabled:
                return
            # Keycloak cannot close a reset form that the attacker has left open. Without a second
            # factor, that form would be enough to get back in, so replace the Keycloak account.
            await self.accounts.remove(account.subject)
        await self.accounts.recreate(user)
        if account := await self.accounts.find_by_user_id(user.id):
            await self.accounts.set_email(account.subject, user.account.email)


def _suspect_since(change: EmailChange) -> datetime:
    """Return the time from which to distrust changes. An attacker can change the address last."""
    return (change.confirmed_at or change.expires_at) - UNDO_PERIOD


def _masked(email: str) -> str:
    """Shorten an address for owners and for the old mailbox, which may be a stranger's."""
    local_part, _, host = email.rpartition("@")
    return f"{local_part[:2]}…@{host[:2]}…"
