"""Request and response bodies of the administration routes."""

from collections.abc import Mapping
from typing import Annotated, Literal, Self

import msgspec

from services.contracts.errors import InvalidError
from services.contracts.moderation import MeasureType
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text, parse_instant
from services.users.application.moderation.models import (
    Basis,
    Case,
    CaseStatus,
    Ground,
    Measure,
    Report,
    Ruling,
    Verdict,
)
from services.users.domain import ROLES, User
from services.users.http.moderation.schemas import (
    ContentId,
    ContentType,
    DecisionFields,
    MeasureView,
    Text,
    optional_time,
)

UsersById = Mapping[str, User]
Role = Annotated[str, msgspec.Meta(extra_json_schema={"enum": list(ROLES)})]
SeenVersion = Annotated[int, about("The `version` of the case that the administrator read.", 1)]


class AccountReference(View, frozen=True, kw_only=True):
    """An account with its current names. A deleted account has only its ID."""

    id: Annotated[str, about("ID of the account.")]
    name: Annotated[str | None, about("Display name.")] = None
    username: Annotated[str | None, about("Name for signing in.")] = None
    role: Annotated[Role | None, about("Type of the account.")] = None


def account_reference(user_id: str, users: UsersById) -> AccountReference:
    """Add the names to an account's ID, if the account still exists."""
    user = users.get(user_id)
    if user is None:
        return AccountReference(id=user_id)
    return AccountReference(
        id=user_id, name=user.profile.name, username=user.account.username, role=user.role
    )


class AdminUserView(View, frozen=True, kw_only=True):
    """An account, as administrators see it."""

    id: Annotated[str, about("ID of the account.")]
    role: Annotated[Role, about("Type of the account.")]
    name: Annotated[str, about("Display name.")]
    username: Annotated[str, about("Name for signing in.")]
    email: Annotated[str, about("Email address, which may be unverified.")]
    measures: Annotated[list[MeasureType], about("The measures in force against the account.")]
    handle: Annotated[str | None, about("An organization's name in URLs.")] = None


class AdminUserPage(CursorPage[AdminUserView], frozen=True, kw_only=True):
    """A page of accounts."""

    items: Annotated[list[AdminUserView], about("Members first, then in registration order.")]


def admin_user_view(user: User, measures: list[str]) -> AdminUserView:
    """Convert an account for administrators."""
    return AdminUserView(
        id=user.id,
        role=user.role,
        name=user.profile.name,
        username=user.account.username,
        email=user.account.email,
        measures=[MeasureType(measure) for measure in measures],
        handle=user.handle,
    )


class DecisionInput(Input, frozen=True, kw_only=True):
    """A decision. Measures require `ground`, `basis` and `reference`."""

    version: SeenVersion
    measures: Annotated[
        list[MeasureView],
        msgspec.Meta(max_length=8),
        about("The measures. Empty means no action.", [{"type": "hide", "scope": "target"}]),
    ]
    facts: Annotated[
        Text,
        about("Shown to the affected user, so it must not name a reporter.", "No such venue."),
    ]
    ground: Annotated[Ground | None, about("Category of the violation.", "fraud")] = None
    basis: Annotated[Basis | None, about("Whether a law or the terms apply.", "terms")] = None
    reference: Annotated[str | None, about("The law, or the clause.", "Section 4")] = None
    ends_at: Annotated[
        Timestamp | None,
        about("When the measures expire. Omit it for no end.", "2040-01-01T00:00:00Z"),
    ] = None

    def ruling(self) -> Ruling:
        """Convert the body for the use case. Raise `InvalidError` for a malformed end time."""
        try:
            ends_at = None if self.ends_at is None else parse_instant(self.ends_at)
        except ValueError as error:
            raise InvalidError("endsAt: expected an RFC 3339 time", field="endsAt") from error
        return Ruling(
            facts=self.facts,
            measures=tuple(Measure(measure.type, measure.scope) for measure in self.measures),
            ground=self.ground,
            basis=self.basis,
            reference=self.reference,
            ends_at=ends_at,
        )


class ResolutionInput(Input, frozen=True, kw_only=True):
    """The result of reviewing a decision."""

    version: SeenVersion
    outcome: Annotated[Verdict, about("`upheld` requires a pending appeal.", "reversed")]
    explanation: Annotated[Text, about("Shown to the affected user.", "The venue confirmed it.")]


class CaseSummary(View, frozen=True, kw_only=True):
    """A moderation case."""

    id: Annotated[str, about("ID of the case.")]
    version: Annotated[int, about("Send this value with a decision or resolution.")]
    status: Annotated[CaseStatus, about("A pending appeal takes precedence over new reports.")]
    target_type: ContentType
    target_id: ContentId
    title: Annotated[str, about("Title in the latest snapshot. It can be empty.")]
    owner: Annotated[AccountReference, about("The account that is responsible for the content.")]
    grounds: Annotated[list[Ground], about("The grounds of all reports.")]
    report_count: Annotated[int, about("Number of reports ever received.")]
    pending_reports: Annotated[
        int, about("Number of undecided reports, including openings by administrators.")
    ]
    measures: Annotated[list[MeasureView], about("The measures in force from this case.")]
    created_at: Annotated[Timestamp, about("When the case was first opened.")]
    updated_at: Annotated[Timestamp, about("When the case last changed.")]
    waiting_since: Annotated[
        Timestamp | None, about("Time of the oldest pending report or appeal.")
    ] = None

    @classmethod
    def of(cls, case: Case, users: UsersById, **fields: object) -> Self:
        """Convert a case. `fields` are the additional fields of the subclass."""
        return cls(
            id=case.id,
            version=case.version,
            status=case.status,
            target_type=case.target.type,
            target_id=case.target.id,
            title=case.title,
            owner=account_reference(case.owner_id, users),
            grounds=list(case.grounds),
            report_count=case.report_count,
            pending_reports=case.pending_reports,
            measures=[MeasureView(measure.type, measure.scope) for measure in case.measures],
            created_at=instant_text(case.created_at),
            updated_at=instant_text(case.updated_at),
            waiting_since=optional_time(case.waiting_since),
            **fields,
        )


class CasePage(CursorPage[CaseSummary], frozen=True, kw_only=True):
    """A page of cases."""

    items: Annotated[list[CaseSummary], about("The matching cases.")]


class DecisionView(DecisionFields, frozen=True, kw_only=True):
    """A decision, as administrators see it."""

    decided_by: Annotated[AccountReference, about("The administrator who decided.")]


class CaseDetail(CaseSummary, frozen=True, kw_only=True):
    """A moderation case with its decisions."""

    successors: Annotated[
        list[AccountReference],
        about("Later accounts with the owner's email address. They share the owner's measures."),
    ]
    decisions: Annotated[list[DecisionView], about("The decisions, newest first.")]


def case_detail(case: Case, users: UsersById) -> CaseDetail:
    """Convert a case with its decisions."""
    return CaseDetail.of(
        case,
        users,
        successors=[account_reference(user_id, users) for user_id in case.successor_ids],
        decisions=[
            DecisionView.of(decision, decided_by=account_reference(decision.decided_by, users))
            for decision in reversed(case.decisions)
        ],
    )


class ReporterView(View, frozen=True, kw_only=True):
    """The sender of a report. It is empty if the sender is anonymous or was deleted."""

    user_id: Annotated[str | None, about("Set if the reporter was signed in.")] = None
    name: Annotated[str | None, about("The reporter's name.")] = None
    email: Annotated[str | None, about("Email address, which may be unverified.")] = None


class SnapshotView(View, frozen=True, kw_only=True):
    """The content at the time of a report."""

    title: Annotated[str, about("Title or name. It can be empty.")]
    text: Annotated[str, about("The remaining content as plain text.")]
    has_picture: Annotated[bool, about("Whether a copy of the picture was stored.")]


class CaseReportView(View, frozen=True, kw_only=True):
    """A report, or an administrator's opening of the case."""

    id: Annotated[str, about("ID of the report.")]
    source: Annotated[Literal["report", "administrator"], about("Origin of the entry.")]
    explanation: Annotated[str, about("The reporter's text. It can be empty.")]
    reporter: Annotated[ReporterView, about("Never shown to the affected user.")]
    created_at: Annotated[Timestamp, about("When the report was received.")]
    snapshot: Annotated[SnapshotView, about("The content at that time.")]
    ground: Annotated[Ground | None, about("Category of the violation.")] = None
    decision_id: Annotated[str | None, about("The decision that settled the report.")] = None


class CaseReportPage(CursorPage[CaseReportView], frozen=True, kw_only=True):
    """A page of a case's reports."""

    items: Annotated[list[CaseReportView], about("The reports, newest first.")]


def case_report_view(case: Case, report: Report, users: UsersById) -> CaseReportView:
    """Convert a report for administrators."""
    reporter = report.reporter
    user = users.get(reporter.user_id or "")
    decision = case.decision_on(report)
    return CaseReportView(
        id=report.id,
        source="report" if report.ground else "administrator",
        explanation=report.explanation,
        reporter=ReporterView(
            user_id=reporter.user_id,
            name=user.profile.name if user else reporter.name,
            email=user.account.email if user else reporter.email,
        ),
        created_at=instant_text(report.created_at),
        snapshot=SnapshotView(
            title=report.snapshot.title,
            text=report.snapshot.text,
            has_picture=report.picture_id is not None,
        ),
        ground=report.ground,
        decision_id=decision.id if decision else None,
    )
