"""The use cases of administrators: finding accounts, and reading and deciding cases."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ForbiddenError, NotFoundError
from services.contracts.moderation import TargetType
from services.kit.chunked_job import ChunkedJob
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.pictures import Picture
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Transaction
from services.users import domain
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.intake import Intake, Snapshots
from services.users.application.moderation.models import (
    MAX_TEXT,
    Case,
    CaseFilter,
    Note,
    Report,
    Reporter,
    Ruling,
    Target,
    Verdict,
)
from services.users.application.moderation.ports import Cases, Reports
from services.users.application.ports import Teams, Users
from services.users.application.profiles import find_by_id_or_handle
from services.users.domain import User

DECISIONS = Counter(
    "eventonight_moderation_decisions_total",
    "Decisions of administrators: no-action, action-taken, upheld, reversed.",
    ["outcome"],
)


@dataclass(frozen=True, kw_only=True)
class AccountDirectory:
    """Finds accounts, including hidden ones."""

    users: Users
    cases: Cases

    async def search(
        self, query: str, role: str | None, window: Window
    ) -> Page[tuple[User, list[str]]]:
        """Return accounts with their measures, by ID, handle, email address or name prefix."""
        query = domain.line("query", query, domain.MAX_NAME).strip()
        user = await find_by_id_or_handle(self.users, query)
        if user is None and "@" in query:
            user = await self.users.find_by_sign_in_name(domain.sign_in_name(query))
        if user is not None and role in {None, user.role}:
            page = Page([user][window.offset :], window, has_more=False)
        else:
            page = await self.users.search(texts.folded(query), role, window)
        accounts = {Target(TargetType.PROFILE, account.id): account for account in page.items}
        measures = await self.cases.measures(accounts.keys())
        items = [(account, measures[target]) for target, account in accounts.items()]
        return Page(items, window, page.has_more)

    async def by_id(self, user_ids: Iterable[str | None]) -> Mapping[str, User]:
        """Return the accounts that still exist."""
        return await self.users.get_many(sorted({user_id for user_id in user_ids if user_id}))


@dataclass(frozen=True, kw_only=True)
class CaseReader:
    """Reads cases for administrators who have no conflict of interest."""

    cases: Cases
    reports: Reports
    teams: Teams

    async def search(self, caller: Identity, conditions: CaseFilter, window: Window) -> Page[Case]:
        """Return the matching cases, except those about the caller or the caller's teams."""
        conditions = replace(conditions, excluded_account_ids=tuple(await self._own_ids(caller)))
        return await self.cases.search(conditions, window)

    async def get(self, caller: Identity, case_id: str) -> Case:
        """Return a case.

        Raises:
            NotFoundError: the case does not exist.
            ForbiddenError: the case is about the caller or one of the caller's organizations.
        """
        case = await self.cases.get(case_id)
        if case is None:
            raise NotFoundError("no such case")
        await self.check_impartial(caller, case.account_ids)
        return case

    async def own_case_ids(self, caller: Identity) -> Sequence[str]:
        """Return the IDs of the cases about the caller or the caller's teams."""
        return await self.cases.ids_by_accounts(await self._own_ids(caller))

    async def check_impartial(self, caller: Identity, account_ids: Iterable[str]) -> None:
        """Raise `ForbiddenError` if the caller is one of the accounts, or in the team of one."""
        own_ids = await self._own_ids(caller)
        if not own_ids.isdisjoint(account_ids):
            message = "another administrator must handle a case about you or your organization"
            raise ForbiddenError(message, code="own-case")

    async def _own_ids(self, caller: Identity) -> set[str]:
        memberships = await self.teams.memberships(caller.as_user())
        return {caller.as_user(), *(member.organization_id for member in memberships)}

    async def list_reports(
        self, caller: Identity, case_id: str, window: Window
    ) -> tuple[Case, Page[Report]]:
        """Return a case and its reports, newest first."""
        case = await self.get(caller, case_id)
        return case, await self.reports.of_case(case_id, window)

    async def picture(self, caller: Identity, case_id: str, report_id: str) -> Picture:
        """Return the picture in a report's snapshot, or raise `NotFoundError`."""
        case = await self.get(caller, case_id)
        report = await self.reports.get(report_id)
        picture_id = report.picture_id if report and report.target == case.target else None
        picture = await self.reports.picture(picture_id) if picture_id else None
        if picture is None:
            raise NotFoundError("no such picture")
        return picture


@dataclass(frozen=True, kw_only=True)
class Deciding:
    """Opens and decides cases, and upholds or reverses decisions."""

    users: Users
    cases: Cases
    reader: CaseReader
    writer: CaseWriter
    snapshots: Snapshots
    intake: Intake
    outcome_emails: ChunkedJob
    digests: Digests
    transaction: Transaction
    clock: Clock = utc_now

    async def open(self, caller: Identity, requested: Target) -> Case:
        """Open or reopen a target's case with a new snapshot. Idempotent until it is decided."""
        reporter = Reporter(user_id=caller.as_user())
        snapshot = await self.snapshots.take(requested, reporter.user_id)
        target = Target(requested.type, snapshot.target_id)
        case = await self.cases.get(target.case_id)
        await self.reader.check_impartial(caller, case.account_ids if case else [snapshot.owner_id])
        report = Report(
            id=self.digests.report_id(target, snapshot, reporter, case.step_version if case else 0),
            target=target,
            reporter=reporter,
            snapshot=snapshot,
            created_at=self.clock(),
        )
        return await self.intake.file(report)

    async def decide(self, caller: Identity, case_id: str, version: int, ruling: Ruling) -> Case:
        """Apply a decision, and notify the owner and the reporters. See `Case.decided`."""

        async def work() -> Case:
            before = await self.reader.get(caller, case_id)
            owner = await self.users.get(before.owner_id)
            effective = ruling if owner else ruling.for_deleted_owner(before.target.type)
            case = before.decided(version, effective, caller.as_user(), self.clock())
            decision = case.decisions[-1]
            if decision.is_in_force:
                if owner:
                    case = case.with_address(self.digests.address(owner.account.email))
                await self.writer.notify_owner("statement", case, decision.id)
            await self.writer.save(before, case)
            reason = decision.ruling.ground or "no-action"
            await self.writer.audit(
                case,
                "case.decide",
                actor_id=caller.as_user(),
                reason=reason,
                changes_measures=decision.is_in_force,
            )
            await self.outcome_emails.run_pass(case.id)
            return case

        decided = await self.transaction(work)
        DECISIONS.labels(decided.decisions[-1].outcome).inc()
        return decided

    async def resolve(
        self,
        caller: Identity,
        case_id: str,
        decision_id: str,
        *,
        version: int,
        verdict: Verdict,
        explanation: str,
    ) -> Case:
        """Uphold or reverse a decision, and notify the owner. See `Case.resolved`."""
        note = Note(texts.paragraphs("explanation", explanation, MAX_TEXT), self.clock())
        action = "decision.uphold" if verdict == "upheld" else "decision.reverse"

        async def work() -> Case:
            before = await self.reader.get(caller, case_id)
            case = before.resolved(version, decision_id, verdict, note)
            await self.writer.save(before, case)
            if verdict == "reversed":
                await self.writer.undo_action(case, decision_id)
            ground = case.decision(decision_id).ruling.ground
            await self.writer.audit(
                case,
                action,
                actor_id=caller.as_user(),
                reason=ground,
                changes_measures=verdict != "upheld",
            )
            await self.writer.notify_owner(verdict, case, decision_id)
            return case

        resolved = await self.transaction(work)
        DECISIONS.labels(verdict).inc()
        return resolved
