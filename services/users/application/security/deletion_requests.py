"""Deletes an account immediately after step-up, and otherwise after a delay (ADR 99)."""

import uuid
from contextlib import suppress
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.messages import SecurityNoticeRequested
from services.contracts.roles import ORGANIZATION
from services.contracts.security import OBJECTION_GRACE, NoticeKind
from services.contracts.teams import TeamRole
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Transaction
from services.users.application.account_deletion import AccountDeletion, ProfileDeletion
from services.users.application.ports import (
    Accounts,
    DueDeletions,
    EmailChangeStore,
    Teams,
    Users,
)
from services.users.application.profiles import check_session
from services.users.application.security.models import UNDO_PERIOD
from services.users.application.security.notices import SecurityNotices
from services.users.domain import ScheduledDeletion, User


@dataclass(frozen=True, kw_only=True)
class DeletionRequests:
    """Decides when an account is deleted. The route of the old contract cannot demand step-up."""

    users: Users
    due_deletions: DueDeletions
    teams: Teams
    email_changes: EmailChangeStore
    accounts: Accounts
    notices: SecurityNotices
    profile_deletion: ProfileDeletion
    account_deletion: AccountDeletion
    transaction: Transaction
    clock: Clock = utc_now

    async def request(self, caller: Identity, user_id: str) -> str | None:
        """Delete the caller's account, or close it and schedule its deletion.

        The deletion also waits while a change of address can be undone, because the undo would
        otherwise have nothing to recover.

        Returns:
            The ID of the deletion receipt, or ``None`` if the deletion is scheduled.

        Raises:
            ForbiddenError: the account is not the caller's.
            NotFoundError: the user does not exist, or the deletion is already scheduled.
            UnauthenticatedError: the caller's session is no longer active.
            UnavailableError: Keycloak is unreachable, so the session cannot be checked.
        """
        caller.check_self(user_id)
        await self._open_account(user_id)
        await check_session(self.accounts, caller)
        changes = await self.email_changes.of_user(user_id)
        if caller.has_stepped_up and not any(change.is_undoable for change in changes):
            receipt_id = await self.transaction(lambda: self._delete(user_id, caller.subject))
            await self._remove_sign_in(user_id, caller.subject)
            return receipt_id
        await self.accounts.revoke_sessions(caller.subject)
        await self.transaction(lambda: self._schedule(user_id))
        security_log.event("account deletion scheduled", account_id=user_id)
        return None

    async def _open_account(self, user_id: str) -> User:
        user = await self.users.get(user_id)
        if user is None or user.deletion is not None:
            raise NotFoundError("no such user")
        return user

    async def _schedule(self, user_id: str) -> None:
        user = await self._open_account(user_id)
        deadline = self.clock() + UNDO_PERIOD
        deletion = ScheduledDeletion(notice_id=uuid.uuid4().hex, due_at=deadline + OBJECTION_GRACE)
        await self.users.replace(replace(user, deletion=deletion))
        notice = SecurityNoticeRequested(
            kind=NoticeKind.DELETION_SCHEDULED,
            account_id=user_id,
            objection_deadline=instant_text(deadline),
        )
        await self.notices.create(notice, deletion.notice_id)

    async def cancel_if_disputed(self, user_id: str) -> bool:
        """Reopen an account if a recipient has objected to its deletion. Return whether so."""

        async def work() -> bool:
            user = await self.users.get(user_id)
            if user is None or user.deletion is None:
                return False
            notice = await self.notices.store.get(user.deletion.notice_id)
            if notice is None or notice.objected_at is None:
                return False
            await self.users.replace(replace(user, deletion=None))
            return True

        return await self.transaction(work)

    async def run(self) -> None:
        """Delete accounts when their delay has passed, until cancelled."""
        await self.due_deletions.poller.run(self.delete_next)

    async def delete_next(self) -> bool:
        """Process one scheduled deletion. Return whether one was due."""

        async def work() -> tuple[str | None, bool]:
            user_id = await self.due_deletions.next_user_id(self.clock())
            # The message about an objection may still wait in the broker.
            if user_id is None or await self.cancel_if_disputed(user_id):
                return user_id, False
            await self._delete(user_id)
            return user_id, True

        user_id, is_deleted = await self.transaction(work)
        if user_id is not None and is_deleted:
            await self._remove_sign_in(user_id)
        return user_id is not None

    async def _delete(self, user_id: str, subject: str = "") -> str:
        """Notify an organization and its owners, and delete the profile. Return the receipt ID."""
        user = await self.users.get(user_id)
        for member in await self.teams.members(user_id):
            if user is not None and member.access.role == TeamRole.OWNER:
                # The notice belongs to the owner, because those of the organization are erased.
                notice = SecurityNoticeRequested(
                    kind=NoticeKind.ORGANIZATION_DELETED,
                    account_id=member.user_id,
                    target_label=user.profile.name,
                )
                await self.notices.create(notice, uuid.uuid4().hex)
        if user is not None and user.role == ORGANIZATION:
            await self.notices.create_for_deleted(user, uuid.uuid4().hex)
        return await self.profile_deletion.delete_profile(user_id, subject)

    async def _remove_sign_in(self, user_id: str, subject: str = "") -> None:
        security_log.event("account deleted", account_id=user_id)
        with suppress(UnavailableError):  # The sweeper retries.
            await self.account_deletion.recover(user_id, {"account": subject})
