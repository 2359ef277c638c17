"""Carries cases over to a new account with the same email address, and exports and erases data."""

from collections.abc import AsyncIterator, Collection
from dataclasses import dataclass

import msgspec
from msgspec.structs import replace

from services.contracts.messages import RetainedData
from services.contracts.moderation import REPORTING_PERIOD, MeasureType
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.runtime.clock import instant_text
from services.users.application.audit_log import AuditEntries
from services.users.application.moderation.appeals import Appeals
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.models import Case, Measure
from services.users.application.moderation.ports import Cases, DeletedAccounts, Reports
from services.users.domain import User

# Deleted successors stay in a case, so that their payouts can be held. Unless a hold is in force,
# this limit prevents a user from growing the case by registering and deleting accounts in a loop.
MAX_RETAINED_SUCCESSORS = 20
ADDRESS_REASON = (
    f"Every deleted account can be reported for {REPORTING_PERIOD.days} more days. Any moderation "
    "case is retained with a hash of the address, but this receipt does not list pending cases."
)


@dataclass(frozen=True, kw_only=True)
class AccountLifecycle:
    """Implements `ModerationData`."""

    cases: Cases
    reports: Reports
    deleted_accounts: DeletedAccounts
    audit_entries: AuditEntries
    appeals: Appeals
    writer: CaseWriter
    digests: Digests

    async def link(self, user: User) -> None:
        """Add an account to the active cases about its email address."""
        await self.deleted_accounts.add_successor(self.digests.address(user.account.email), user.id)
        for case in await self._unlinked_cases(user.id, user.account.email):
            linked = replace(case, successor_ids=(*case.successor_ids, user.id))
            await self.writer.save(case, linked)
            await self.writer.audit(case, "case.link-account", target_id=user.id)

    async def _unlinked_cases(self, user_id: str, email: str) -> list[Case]:
        cases = await self.cases.find_by_address(self.digests.address(email))
        return [case for case in cases if case.is_active and user_id not in case.account_ids]

    async def prepare_address_change(
        self, user: User, email: str, *, is_verified: bool
    ) -> list[str]:
        """Add the old address to the user's active cases, so that a change does not clear it.

        An unverified address is not added, because it may be a stranger's.

        Returns:
            The IDs of the cases that `link` will apply after the change.
        """
        digest = self.digests.address(user.account.email)
        for case in await self.cases.find_by_account(user.id):
            if is_verified and case.is_active and case.owner_id == user.id:
                await self.writer.save(case, case.with_address(digest))
        return [case.id for case in await self._unlinked_cases(user.id, email)]

    async def unlink(self, user_id: str, case_ids: Collection[str]) -> None:
        """Remove an account from the cases that an undone change of address applied."""
        await self.deleted_accounts.remove_successor(user_id)
        for case in await self.cases.find_by_account(user_id):
            if case.id in case_ids:
                others = tuple(other for other in case.successor_ids if other != user_id)
                await self.writer.save(case, replace(case, successor_ids=others))
                await self.writer.audit(case, "case.unlink-account", target_id=user_id)

    async def erase(self, user: User) -> None:
        """Anonymize a user's reports and delete the closed cases. Active cases remain."""
        await self.reports.erase_reporter(user.id)
        digest = self.digests.address(user.account.email)
        await self.deleted_accounts.add(user.id, digest)
        for case in await self.cases.find_by_account(user.id):
            if case.owner_id != user.id:
                # A successor's address is never added, because it would grant access to the case.
                if not _retains_deleted_successor(case):
                    others = tuple(other for other in case.successor_ids if other != user.id)
                    await self.writer.save(case, replace(case, successor_ids=others))
            elif case.is_active:
                await self.writer.save(case, case.with_address(digest))
            else:
                await self.reports.remove_of_case(case.id)
                await self.cases.remove(case.id)

    async def retained(self, user_id: str) -> list[RetainedData]:
        """Return the records that outlive a deleted account, for its deletion receipt.

        The result is the same whether or not the user was reported. It counts only the cases
        with a measure in force, which the user has been notified of.
        """
        address = RetainedData(kind="email address hashes", count=1, reason=ADDRESS_REASON)
        cases = RetainedData(
            kind="moderation cases",
            count=sum(bool(case.measures) for case in await self.cases.find_by_account(user_id)),
            reason="Measures in force also apply to a new account.",
        )
        entries = RetainedData(
            kind="audit log entries",
            count=await self.audit_entries.count_actions(user_id),
            reason="The audit log is append-only. Its entries hold IDs and expire after two years.",
        )
        return [records for records in (address, cases, entries) if records.count]

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a user's reports, statements of reasons, appeals and audited actions."""
        yield Section(name="reports", about="The reports that you sent while signed in.")
        async for report in self.reports.all_of_reporter(user_id):
            yield Item(
                {
                    "target": msgspec.to_builtins(report.target),
                    "ground": report.ground,
                    "explanation": report.explanation,
                    "createdAt": instant_text(report.created_at),
                }
            )
        yield Section(name="moderation decisions", about="Measures against you, and your appeals.")
        for statement in await self.appeals.statements(user_id):
            decision = statement.decision
            yield Item(
                {
                    "id": decision.id,
                    "status": decision.status,
                    "statement": statement.paragraphs(),
                    "appeal": msgspec.to_builtins(decision.appeal),
                    "resolution": msgspec.to_builtins(decision.resolution),
                }
            )
        yield Section(name="audit log", about="Your actions in the audit log.")
        async for entry in self.audit_entries.all_of_actor(user_id):
            yield Item({"action": entry.action, "occurredAt": instant_text(entry.occurred_at)})


def _retains_deleted_successor(case: Case) -> bool:
    if Measure(MeasureType.HOLD_PAYOUTS, "owner") in case.measures:
        return True
    return case.is_active and len(case.successor_ids) <= MAX_RETAINED_SUCCESSORS
