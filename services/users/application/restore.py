"""Matches accounts with profiles and repeats erasures after a restore (ADR 71)."""

from collections.abc import AsyncIterator, Collection
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Protocol

from services.contracts.branding import active_branding
from services.contracts.errors import InvalidError, UnavailableError
from services.contracts.messages import UserDeleted
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.storage.ports import Outbox, Transaction
from services.kit.storage.tombstones import pseudonym
from services.users import domain
from services.users.application.account_deletion import ProfileDeletion
from services.users.application.models import AccountRecord, AlreadyRegisteredError
from services.users.application.ports import Users
from services.users.application.receipts import Receipt
from services.users.application.sign_in import SignInUseCases
from services.users.domain import User

UNMATCHED_PROFILE = "profile without account"


class RestoredAccounts(Protocol):
    """The accounts in the restored Keycloak realm."""

    def all_accounts(self) -> AsyncIterator[AccountRecord]:
        """Yield every account that has a user ID."""
        ...

    async def recreate(self, user: User) -> None:
        """Create an account without a password for an existing profile."""
        ...

    async def grant_role(self, subject: str, role: str) -> None:
        """Assign a realm role to an account. Idempotent."""
        ...

    async def remove(self, subject: str) -> None:
        """Delete an account if it exists."""
        ...


class RestoredUsers(Protocol):
    """Queries over the whole restored database."""

    async def registration_times(self) -> dict[str, datetime]:
        """Return the creation time of every profile in whole seconds, by user ID."""
        ...

    async def erased_pseudonyms(self) -> Collection[str]:
        """Return the hashed user IDs in the backup's erasure log."""
        ...

    def incomplete_receipts(self) -> AsyncIterator[Receipt]:
        """Yield the deletion receipts that lack a service's report."""
        ...


@dataclass(frozen=True, kw_only=True)
class AccountRecovery:
    """The restore hooks of the users service."""

    users: Users
    restored: RestoredUsers
    accounts: RestoredAccounts
    sign_in: SignInUseCases
    profile_deletion: ProfileDeletion
    outbox: Outbox
    transaction: Transaction

    async def match_accounts(self, restore: Restore, report: Report) -> None:
        """Create missing profiles, and re-create or list missing accounts. Skip erased users."""
        erased = await self.restored.erased_pseudonyms()
        registered_at = await self.restored.registration_times()
        records = {record.user_id: record async for record in self.accounts.all_accounts()}
        for user_id in records.keys() & registered_at.keys():
            record = records[user_id]
            # An earlier attempt may have stopped between creating an account and granting its role.
            if record.created_at > restore.target.timestamp() and record.role in domain.ROLES:
                await self.accounts.grant_role(record.subject, record.role)
        for user_id in records.keys() - registered_at.keys():
            if pseudonym(user_id) not in erased:
                await self._create_profile(records[user_id], report)
        # Keycloak's data reaches at least to its newest account. Accounts from after the target
        # do not count, because an earlier attempt may have created them.
        times = (record.created_at for record in records.values())
        newest = max((at for at in times if at <= restore.target.timestamp()), default=0.0)
        for user_id in registered_at.keys() - records.keys():
            if pseudonym(user_id) in erased:
                continue
            if registered_at[user_id].timestamp() < int(newest):
                detail = "The account was deleted in Keycloak, so it was not re-created."
                await report(Finding(kind=UNMATCHED_PROFILE, subject=user_id, detail=detail))
            elif user := await self.users.get(user_id):
                await self._recreate_account(user, report)

    async def _create_profile(self, record: AccountRecord, report: Report) -> None:
        user_id = record.user_id
        if record.role not in domain.ROLES:
            detail = "The account has no registered role, so no profile was created."
            await report(Finding(kind="account without profile", subject=user_id, detail=detail))
            return
        await report(Finding(kind="profile created", subject=user_id))
        registration = {
            "role": record.role,
            "username": record.username,
            "email": record.email,
            "language": active_branding().default_language,
        }
        await self.sign_in.recover_registration(user_id, registration)

    async def _recreate_account(self, user: User, report: Report) -> None:
        try:
            await self.accounts.recreate(user)
        except (AlreadyRegisteredError, InvalidError):
            detail = "Keycloak rejected the username or email address as taken or invalid."
            await report(Finding(kind=UNMATCHED_PROFILE, subject=user.id, detail=detail))
        else:
            detail = "The user must reset their password."
            await report(Finding(kind="account re-created", subject=user.id, detail=detail))

    async def reapply_erasures(self, _: Restore, report: Report) -> None:
        """Start the erasure of each user in the erasure log who has a profile or an account."""
        erased = await self.restored.erased_pseudonyms()
        if not erased:
            return
        profile_ids = (await self.restored.registration_times()).keys()
        subjects = {record.user_id: record.subject async for record in self.accounts.all_accounts()}
        for user_id in profile_ids | subjects.keys():
            if pseudonym(user_id) not in erased:
                continue
            await report(Finding(kind="erasure reapplied", subject=pseudonym(user_id)))
            if user_id in profile_ids:
                await self.profile_deletion.delete_profile(user_id, subjects.get(user_id, ""))
            else:
                # The images can be newer than the profiles, so the user may have an avatar.
                deleted = UserDeleted(id=user_id)
                await self.transaction(partial(self.outbox.append, deleted, key=user_id, version=1))
                await self.accounts.remove(subjects[user_id])

    async def check_erasures(self, restore: Restore, report: Report) -> None:
        """Verify the reapplied erasures, and list those that were already stuck at the target.

        Raises:
            UnavailableError: A service has not confirmed a reapplied erasure.
        """
        async for receipt in self.restored.incomplete_receipts():
            detail = f"No report from {', '.join(receipt.waiting_for)}."
            if receipt.requested_at > restore.target:
                raise UnavailableError(f"erasure {receipt.subject} is incomplete. {detail}")
            await report(Finding(kind="erasure incomplete", subject=receipt.subject, detail=detail))
