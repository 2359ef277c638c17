"""Accepts reports and shows their outcome (Digital Services Act, Article 16)."""

import hmac
from dataclasses import dataclass

from services.contracts import texts
from services.contracts.errors import InvalidError, NotFoundError, UnauthenticatedError
from services.contracts.moderation import TargetType
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.users import domain
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.intake import Intake, Snapshots
from services.users.application.moderation.models import (
    MAX_TEXT,
    Case,
    Decision,
    Ground,
    Report,
    Reporter,
    ReportOutcome,
    Target,
)
from services.users.application.moderation.ports import Cases, Reports
from services.users.application.ports import Users
from services.users.application.throttle import Throttle

REPORTS = Counter(
    "eventonight_moderation_reports_total",
    "Accepted reports, by the reported content: event, profile, review, message.",
    ["kind"],
)


@dataclass(frozen=True, kw_only=True)
class Submission:
    """The unvalidated fields of the report form."""

    target: Target
    ground: Ground
    explanation: str
    is_in_good_faith: bool
    name: str | None = None
    email: str | None = None
    language: str | None = None

    def validate(self, user_id: str | None) -> Reporter:
        """Check the form and return its reporter.

        Raises:
            InvalidError: a field is missing or malformed.
            UnauthenticatedError: a visitor without an account reports a chat message.
        """
        texts.paragraphs("explanation", self.explanation, MAX_TEXT)
        if not self.is_in_good_faith:
            message = "goodFaith: confirm that the report is accurate and complete"
            raise InvalidError(message, field="goodFaith")
        if user_id is not None:
            return Reporter(user_id=user_id)
        if self.target.type is TargetType.MESSAGE:
            raise UnauthenticatedError("sign in to report a chat message")
        for field, value in (("name", self.name), ("email", self.email)):
            # Article 16(2)(c) exempts reports of child sexual abuse.
            if not value and self.ground != "child-abuse":
                raise InvalidError(f"{field}: is required unless you are signed in", field=field)
        return Reporter(
            name=texts.line("name", self.name, domain.MAX_NAME) if self.name else None,
            email=domain.email_address(self.email) if self.email else None,
            language=domain.supported_language(self.language) if self.language else None,
        )


@dataclass(frozen=True)
class ReportStatus:
    """A report with its secret, and the decision that settled it."""

    report: Report
    token: str
    decision: Decision | None

    @property
    def outcome(self) -> ReportOutcome:
        """The result so far."""
        return self.decision.outcome if self.decision else "pending"


@dataclass(frozen=True, kw_only=True)
class Reporting:
    """The use cases of reporters."""

    users: Users
    cases: Cases
    reports: Reports
    snapshots: Snapshots
    intake: Intake
    throttle: Throttle
    digests: Digests
    contact_email: str
    clock: Clock = utc_now

    async def submit(
        self, visitor: Identity | None, submission: Submission, ip_address: str
    ) -> ReportStatus:
        """Store a report and request its receipt. An identical pending report is not repeated.

        Raises:
            InvalidError, UnauthenticatedError: see `Submission.validate`.
            NotFoundError: the target does not exist or is hidden.
            TooManyRequestsError: the IP address or the reporter has sent too many reports.
            UnavailableError: the service that owns the target is unreachable.
        """
        user = await self.users.get(visitor.user_id) if visitor and visitor.user_id else None
        reporter = submission.validate(user.id if user else None)
        await self.throttle.consume_report_quota(ip_address, reporter.user_id, reporter.email)
        snapshot = await self.snapshots.take_visible(submission.target, reporter.user_id)
        target = Target(submission.target.type, snapshot.target_id)
        case = await self.cases.get(target.case_id)
        # The IP address prevents a stranger from finding a report by guessing its content.
        report_id = self.digests.report_id(
            submission, snapshot, reporter.user_id or ip_address, case.step_version if case else 0
        )
        if stored := await self.reports.get(report_id):
            return self._status(stored, case)
        email = user.account.email if user else reporter.email
        is_verified = bool(user and visitor and visitor.has_verified_email)
        report = Report(
            id=report_id,
            target=target,
            reporter=reporter,
            snapshot=snapshot,
            created_at=self.clock(),
            ground=submission.ground,
            explanation=submission.explanation,
            needs_outcome_email=is_verified or await self._may_email(email),
        )
        await self.intake.file(report)
        REPORTS.labels(target.type.value).inc()
        return self._status(report, None)

    async def _may_email(self, email: str | None) -> bool:
        # Rejecting the report instead would let a stranger block another person's reports.
        return email is not None and await self.throttle.consume_receipt_quota(email)

    async def status(self, report_id: str, token: str) -> ReportStatus:
        """Return a report's status. Raise `NotFoundError` if the ID or the token is wrong."""
        is_valid = hmac.compare_digest(
            token.encode(), self.digests.report_token(report_id).encode()
        )
        if not is_valid:
            raise NotFoundError("no such report")
        return await self.get(report_id)

    async def get(self, report_id: str) -> ReportStatus:
        """Return a report's status without checking access, or raise `NotFoundError`."""
        report = await self.reports.get(report_id)
        if report is None:
            raise NotFoundError("no such report")
        return self._status(report, await self.cases.get(report.target.case_id))

    async def list_own(self, caller: Identity, window: Window) -> Page[ReportStatus]:
        """Return the reports that the caller sent while signed in, newest first."""
        page = await self.reports.of_reporter(caller.as_user(), window)
        cases = await self.cases.get_many({report.target.case_id for report in page.items})
        statuses = [self._status(report, cases.get(report.target.case_id)) for report in page.items]
        return Page(statuses, window, page.has_more)

    def _status(self, report: Report, case: Case | None) -> ReportStatus:
        decision = case.decision_on(report) if case else None
        return ReportStatus(report, self.digests.report_token(report.id), decision)
