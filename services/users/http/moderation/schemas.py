"""Request and response bodies for reporters and affected users."""

from datetime import datetime
from typing import Annotated, Self

import msgspec

from services.contracts.moderation import AdverseAction, MeasureType, TargetType, is_artist_id
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.moderation.models import (
    MAX_TEXT,
    Basis,
    Decision,
    DecisionStatus,
    Ground,
    ReportOutcome,
    Scope,
    Target,
)
from services.users.application.moderation.reporting import ReportStatus, Submission
from services.users.application.moderation.statements import Statement

Text = Annotated[str, msgspec.Meta(min_length=1, max_length=MAX_TEXT)]
ContentType = Annotated[TargetType, about("Type of the content.", "event")]
ContentId = Annotated[str, about("ID of the content.")]
ContactEmail = Annotated[str | None, about("The platform's contact address, if it has one.")]


def optional_time(moment: datetime | None) -> str | None:
    """Format a time that may be missing."""
    return None if moment is None else instant_text(moment)


class TargetInput(Input, frozen=True, kw_only=True):
    """A reference to an event, profile, review or chat message."""

    target_type: ContentType
    target_id: Annotated[
        str,
        msgspec.Meta(min_length=1, max_length=255),
        about(
            "An event's ID or slug, a user's ID or `@handle`, a message's ID, "
            "or `<eventId>:<authorId>` for a review.",
            "6b1f0c1e-52c7-4c0b-9a55-3d1d2f7e8a90",
        ),
    ]

    def target(self) -> Target:
        """Return the referenced content."""
        return Target(self.target_type, self.target_id)


class ReportInput(TargetInput, frozen=True, kw_only=True):
    """A report. Without a token, `name` and `email` are required, except for `child-abuse`."""

    ground: Annotated[Ground, about("Category of the violation.", "fraud")]
    explanation: Annotated[
        Text, about("Why the content is illegal or violates the terms.", "The venue has closed.")
    ]
    good_faith: Annotated[
        bool, about("Must be true: the reporter believes the report to be accurate.", example=True)
    ]
    name: Annotated[str | None, about("The reporter's name.", "Ada Rossi")] = None
    email: Annotated[
        str | None, about("Address for the receipt and the outcome.", "ada@example.com")
    ] = None
    language: Annotated[
        str | None, about("Language of the emails to a reporter without an account.", "en")
    ] = None

    def submission(self) -> Submission:
        """Convert the body for the use case."""
        return Submission(
            target=self.target(),
            ground=self.ground,
            explanation=self.explanation,
            is_in_good_faith=self.good_faith,
            name=self.name,
            email=self.email,
            language=self.language,
        )


class ReportTokenInput(Input, frozen=True):
    """The secret of a report."""

    token: Annotated[
        str,
        msgspec.Meta(max_length=200),
        about("The URL fragment of the link in the receipt.", "9f2c4b7d1e6a4f0c8b3d5a7e9c1f2b4d"),
    ]


class ReportStatusView(View, frozen=True, kw_only=True):
    """A report, as its reporter sees it. It omits the content, which may be hidden by now."""

    id: Annotated[str, about("ID of the report.")]
    token: Annotated[str, about("Secret for reading the status without an account.")]
    target_type: ContentType
    ground: Annotated[Ground, about("Category of the violation.")]
    created_at: Annotated[Timestamp, about("When the report was received.")]
    outcome: Annotated[ReportOutcome, about("Result of the review.")]
    decided_at: Annotated[Timestamp | None, about("When the report was decided.")] = None
    is_artist: Annotated[
        bool | None, about("True if the reported `event` is an artist's page, else absent.")
    ] = None
    contact_email: ContactEmail = None


class ReportStatusPage(CursorPage[ReportStatusView], frozen=True, kw_only=True):
    """A page of the caller's reports."""

    items: Annotated[list[ReportStatusView], about("The reports, newest first.")]


def report_status_view(status: ReportStatus, contact_email: str) -> ReportStatusView:
    """Convert a report for its reporter."""
    report = status.report
    return ReportStatusView(
        id=report.id,
        token=status.token,
        target_type=report.target.type,
        is_artist=is_artist_id(report.target.id) or None,
        ground=report.ground or "other",
        created_at=instant_text(report.created_at),
        outcome=status.outcome,
        decided_at=instant_text(status.decision.decided_at) if status.decision else None,
        contact_email=contact_email or None,
    )


class MeasureView(View, frozen=True):
    """A measure and what it applies to."""

    type: Annotated[MeasureType, about("Type of the measure.", "hide")]
    scope: Annotated[Scope, about("The case's content, or its owner's account.", "target")]


class AppealInput(Input, frozen=True):
    """An appeal against a decision."""

    text: Annotated[Text, about("Why the decision is wrong.", "The venue reopened in May.")]


class AppealView(View, frozen=True):
    """The affected user's appeal."""

    text: Annotated[str, about("Why the user considers the decision wrong.")]
    created_at: Annotated[Timestamp, about("When the appeal was received.")]


class ResolutionView(View, frozen=True):
    """The reason for upholding or reversing a decision."""

    explanation: Annotated[str, about("The administrator's explanation.")]
    created_at: Annotated[Timestamp, about("When the decision was upheld or reversed.")]


class DecisionFields(View, frozen=True, kw_only=True):
    """The fields of a decision that both administrators and the affected user see."""

    id: Annotated[str, about("ID of the decision.")]
    status: Annotated[DecisionStatus, about("State of the decision.")]
    in_force: Annotated[bool, about("Whether the measures currently apply.")]
    measures: Annotated[
        list[MeasureView], about("The measures. Without `action`, empty means no action.")
    ]
    facts: Annotated[str, about("The facts that the decision relies on.")]
    decided_at: Annotated[Timestamp, about("When the decision was made.")]
    action: Annotated[AdverseAction | None, about("An action in place of measures.")] = None
    action_ground: Annotated[str | None, about("The code of the reason for `action`.")] = None
    ground: Annotated[Ground | None, about("Category of the violation.")] = None
    basis: Annotated[Basis | None, about("Whether a law or the terms were violated.")] = None
    reference: Annotated[str | None, about("The law, or the clause of the terms.")] = None
    ends_at: Annotated[Timestamp | None, about("When the measures expire.")] = None
    appeal: Annotated[AppealView | None, about("The appeal, if any.")] = None
    resolution: Annotated[ResolutionView | None, about("Set if upheld or reversed.")] = None

    @classmethod
    def of(cls, decision: Decision, **fields: object) -> Self:
        """Convert a decision. `fields` are the additional fields of the subclass."""
        ruling = decision.ruling
        appeal = decision.appeal
        note = decision.resolution
        return cls(
            id=decision.id,
            status=decision.status,
            in_force=decision.is_in_force,
            measures=[MeasureView(measure.type, measure.scope) for measure in ruling.measures],
            facts=ruling.facts,
            decided_at=instant_text(decision.decided_at),
            action=ruling.action.type if ruling.action else None,
            action_ground=ruling.action.reason if ruling.action else None,
            ground=ruling.ground,
            basis=ruling.basis,
            reference=ruling.reference,
            ends_at=optional_time(ruling.ends_at),
            appeal=AppealView(appeal.text, instant_text(appeal.created_at)) if appeal else None,
            resolution=ResolutionView(note.text, instant_text(note.created_at)) if note else None,
            **fields,
        )


class StatementView(DecisionFields, frozen=True, kw_only=True):
    """A decision with its statement of reasons."""

    target_type: ContentType
    target_id: ContentId
    title: Annotated[str, about("Title of the content. It can be empty.")]
    can_appeal: Annotated[bool, about("Whether an appeal is possible.")]
    language: Annotated[str, about("Language of `subject` and `paragraphs`.")]
    subject: Annotated[str, about("Heading of the statement.")]
    paragraphs: Annotated[list[str], about("The complete statement as plain text.")]
    contact_email: ContactEmail = None


class StatementPage(CursorPage[StatementView], frozen=True, kw_only=True):
    """A page of the decisions that affect the caller."""

    items: Annotated[list[StatementView], about("The decisions, newest first.")]


def statement_view(statement: Statement) -> StatementView:
    """Convert a decision for the affected user."""
    return StatementView.of(
        statement.decision,
        target_type=statement.target.type,
        target_id=statement.target.id,
        title=statement.decision.title,
        can_appeal=statement.decision.can_appeal,
        language=statement.language,
        subject=statement.subject(),
        paragraphs=statement.paragraphs(),
        contact_email=statement.contact_email or None,
    )


class ModerationStatusView(View, frozen=True, kw_only=True):
    """The restrictions that currently affect the caller."""

    measures: Annotated[list[MeasureType], about("The measures against the whole account.")]
    decision_ids: Annotated[
        list[str], about("Decisions in force against the account or its content, newest first.")
    ]


def status_view(decisions: list[Decision]) -> ModerationStatusView:
    """Summarize the decisions in force."""
    measures = [measure for decision in decisions for measure in decision.ruling.measures]
    return ModerationStatusView(
        measures=sorted({measure.type for measure in measures if measure.scope == "owner"}),
        decision_ids=[decision.id for decision in decisions],
    )
