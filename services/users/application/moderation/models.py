"""Cases, reports and decisions, and the rules for changing them. No I/O."""

import uuid
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import (
    MAX_REFERENCE,
    AdverseAction,
    MeasureType,
    Snapshot,
    TargetType,
)

MAX_TEXT: Final = 2_000
# Applies to decisions that have ended, and to inactive cases with their reports.
RETENTION: Final = timedelta(days=365)

Ground = Literal[
    "fraud",
    "impersonation",
    "intellectual-property",
    "harassment",
    "hate-speech",
    "violence",
    "child-abuse",
    "privacy",
    "spam",
    "other",
]
Basis = Literal["law", "terms"]
Scope = Literal["target", "owner"]
Verdict = Literal["upheld", "reversed"]
DecisionStatus = Literal["decided", "appealed", "upheld", "reversed"]
CaseStatus = Literal["open", "decided", "appealed", "upheld", "reversed"]
ReportOutcome = Literal["pending", "no-action", "action-taken", "reversed"]
# The statuses in which a case needs an administrator.
WAITING: Final = ("open", "appealed")

CONTENT_MEASURES: Final[Mapping[TargetType, tuple[MeasureType, ...]]] = {
    TargetType.EVENT: (MeasureType.HIDE, MeasureType.STOP_SALES, MeasureType.HOLD_PAYOUTS),
    TargetType.REVIEW: (MeasureType.HIDE,),
    TargetType.MESSAGE: (MeasureType.HIDE,),
}


class Target(msgspec.Struct, frozen=True, order=True):
    """An event, profile, review or chat message."""

    type: TargetType
    id: str

    @property
    def key(self) -> str:
        """The type and the ID in one string."""
        return f"{self.type}:{self.id}"

    @property
    def case_id(self) -> str:
        """The ID of the target's case. It is derived, so that a target cannot get two cases."""
        return str(uuid.uuid5(uuid.NAMESPACE_URL, self.key))


class Measure(msgspec.Struct, frozen=True):
    """A measure against a case's target, or against the account of the target's owner."""

    type: MeasureType
    scope: Scope


class TakenAction(msgspec.Struct, frozen=True):
    """An action in another service. See `AdverseActionTaken`."""

    type: AdverseAction
    reason: str
    fingerprint: str | None = None


class Ruling(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The content of a decision. ``reference`` names the law or the clause of the terms."""

    facts: str
    measures: tuple[Measure, ...] = ()
    ground: Ground | None = None
    basis: Basis | None = None
    reference: str | None = None
    ends_at: datetime | None = None
    action: TakenAction | None = None

    @property
    def is_adverse(self) -> bool:
        """Whether the ruling affects the owner, who may then read and appeal it."""
        return bool(self.measures) or self.action is not None

    def validated(self, target_type: TargetType, now: datetime) -> "Ruling":
        """Return the ruling without duplicate measures.

        Raises:
            InvalidError: a measure does not fit the target, or the reasons are incomplete.
        """
        facts = texts.paragraphs("facts", self.facts, MAX_TEXT)
        if not self.measures:
            return Ruling(facts=facts)
        for field, value in (("ground", self.ground), ("basis", self.basis)):
            if value is None:
                raise InvalidError(f"{field}: is required for a measure", field=field)
        if self.ends_at is not None and self.ends_at <= now:
            raise InvalidError("endsAt: expected a time in the future", field="endsAt")
        measures = (_valid_measure(measure, target_type) for measure in self.measures)
        return replace(
            self,
            measures=tuple(dict.fromkeys(measures)),
            reference=texts.line("reference", self.reference or "", MAX_REFERENCE),
        )

    def for_deleted_owner(self, target_type: TargetType) -> "Ruling":
        """Return a ruling that also hides the reported event if it hides the event's owner.

        Erasure removes the creator's ID from an event, so hiding that account has no effect on it.
        """
        hiding = {Measure(MeasureType.HIDE, "owner"), Measure(MeasureType.SUSPEND, "owner")}
        if target_type is not TargetType.EVENT or hiding.isdisjoint(self.measures):
            return self
        return replace(self, measures=(*self.measures, Measure(MeasureType.HIDE, "target")))


def _valid_measure(measure: Measure, target_type: TargetType) -> Measure:
    if measure.scope == "owner" or target_type is TargetType.PROFILE:
        return Measure(measure.type, "owner")
    if measure.type not in CONTENT_MEASURES[target_type]:
        message = f"measures: {measure.type} applies only to the owner of this {target_type}"
        raise InvalidError(message, field="measures")
    return measure


class Note(msgspec.Struct, frozen=True, rename="camel"):
    """The text of an appeal, or the explanation for upholding or reversing a decision."""

    text: str
    created_at: datetime


class Decision(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An administrator's decision. It settles the reports up to the case's ``seen_version``."""

    id: str
    ruling: Ruling
    title: str
    decided_by: str
    decided_at: datetime
    seen_version: int
    follows_report: bool
    status: DecisionStatus = "decided"
    has_expired: bool = False
    appeal: Note | None = None
    resolution: Note | None = None

    @property
    def is_in_force(self) -> bool:
        """Whether the decision has measures that have neither expired nor been reversed."""
        return bool(self.ruling.measures) and self.status != "reversed" and not self.has_expired

    @property
    def can_appeal(self) -> bool:
        """Whether the affected user can still appeal. An expired measure can be appealed too."""
        return self.ruling.is_adverse and self.status == "decided"

    @property
    def outcome(self) -> ReportOutcome:
        """The result that reporters see."""
        if self.status == "reversed":
            return "reversed"
        return "action-taken" if self.ruling.is_adverse else "no-action"

    def is_due(self, now: datetime) -> bool:
        """Return whether the measures are in force although their end time has passed."""
        return self.is_in_force and self.ruling.ends_at is not None and self.ruling.ends_at <= now

    def is_retained(self, now: datetime) -> bool:
        """Return whether the decision is unfinished, or ended less than `RETENTION` ago."""
        ended_at = self.ruling.ends_at or self.decided_at
        if self.resolution is not None:
            ended_at = max(ended_at, self.resolution.created_at)
        return self.is_in_force or self.status == "appealed" or now - ended_at < RETENTION


class Case(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The state of the reports and decisions about one target.

    Args:
        version: Increases with each report, decision, appeal and resolution.
        step_version: The version after the last of these that was not a report.
        address_digests: Keyed hashes of the owner's email addresses.
        successor_ids: Later accounts with one of these addresses. They count as the owner.
        opened_at: The time since which reports are pending, or ``None``.
        decisions: Oldest first. Each is in force, appealed and reversed independently.
    """

    id: str
    target: Target
    owner_id: str
    created_at: datetime
    updated_at: datetime
    title: str = ""
    version: int = 0
    step_version: int = 0
    address_digests: tuple[str, ...] = ()
    successor_ids: tuple[str, ...] = ()
    grounds: tuple[Ground, ...] = ()
    report_count: int = 0
    pending_reports: int = 0
    opened_at: datetime | None = None
    decisions: tuple[Decision, ...] = ()

    @property
    def account_ids(self) -> tuple[str, ...]:
        """The accounts that measures against the owner apply to."""
        return (self.owner_id, *self.successor_ids)

    @property
    def status(self) -> CaseStatus:
        """The status. A pending appeal takes precedence over pending reports."""
        if any(decision.status == "appealed" for decision in self.decisions):
            return "appealed"
        if self.pending_reports or not self.decisions:
            return "open"
        return (self.decisions_in_force or self.decisions)[-1].status

    @property
    def waiting_since(self) -> datetime | None:
        """The time of the oldest pending report or appeal."""
        times = [
            decision.appeal.created_at
            for decision in self.decisions
            if decision.appeal and decision.status == "appealed"
        ]
        return min(filter(None, [self.opened_at, *times]), default=None)

    @property
    def decisions_in_force(self) -> tuple[Decision, ...]:
        """The decisions whose measures apply."""
        return tuple(decision for decision in self.decisions if decision.is_in_force)

    @property
    def is_active(self) -> bool:
        """Whether the case needs an administrator or has measures in force."""
        return self.status in WAITING or bool(self.decisions_in_force)

    @property
    def measures(self) -> list[Measure]:
        """The distinct measures in force."""
        rulings = [decision.ruling for decision in self.decisions_in_force]
        return list(dict.fromkeys(measure for ruling in rulings for measure in ruling.measures))

    @property
    def restrictions(self) -> set[tuple[Target, MeasureType]]:
        """Each measure in force, with each target that it restricts."""
        accounts = [Target(TargetType.PROFILE, user_id) for user_id in self.account_ids]
        return {
            (target, measure.type)
            for measure in self.measures
            for target in (accounts if measure.scope == "owner" else [self.target])
        }

    def decision(self, decision_id: str) -> Decision:
        """Return a decision, or raise `NotFoundError`."""
        for decision in self.decisions:
            if decision.id == decision_id:
                return decision
        raise NotFoundError("no such decision")

    def decision_on(self, report: "Report") -> Decision | None:
        """Return the decision that settled a report, or ``None`` if the report is pending."""
        for decision in self.decisions:
            if decision.seen_version >= report.case_version:
                return decision
        return None

    def with_address(self, digest: str) -> "Case":
        """Return the case with another hashed email address of the owner."""
        return replace(self, address_digests=tuple(sorted({*self.address_digests, digest})))

    def reported(self, title: str, ground: Ground | None, now: datetime) -> "Case":
        """Count a pending report. `ground` is ``None`` if an administrator opens the case."""
        return replace(
            self,
            title=title,
            version=self.version + 1,
            grounds=tuple(sorted({*self.grounds, ground})) if ground else self.grounds,
            report_count=self.report_count + (ground is not None),
            pending_reports=self.pending_reports + 1,
            opened_at=self.opened_at or now,
            updated_at=now,
        )

    def decided(self, version: int, ruling: Ruling, decided_by: str, now: datetime) -> "Case":
        """Add a decision. Reports that arrived after `version` stay pending.

        Raises:
            ConflictError: there was a decision, appeal or resolution after `version`.
            InvalidError: the ruling is invalid.
        """
        self._check_version(version)
        ruling = ruling.validated(self.target.type, now)
        affects_owner = any(measure.scope == "owner" for measure in ruling.measures)
        # The content of all deleted accounts shares this owner ID.
        if affects_owner and self.owner_id == DELETED_USER_ID:
            message = "measures: the owner's account was deleted, so restrict the content instead"
            raise InvalidError(message, field="measures")
        decision = Decision(
            id=uuid.uuid4().hex,
            ruling=ruling,
            title=self.title,
            decided_by=decided_by,
            decided_at=now,
            seen_version=version,
            follows_report=self.report_count > 0,
        )
        unseen_reports = self.version - version
        retained = [earlier for earlier in self.decisions if earlier.is_retained(now)]
        return replace(
            self._next_step(now),
            decisions=(*retained, decision),
            pending_reports=unseen_reports,
            opened_at=self.updated_at if unseen_reports else None,
        )

    def with_action(
        self, decision_id: str, ruling: Ruling, title: str, decided_by: str, now: datetime
    ) -> "Case":
        """Add a decision for an action in another service.

        It settles no report and keeps the version, so a decision in progress does not conflict.
        """
        decision = Decision(
            id=decision_id,
            ruling=ruling,
            title=title,
            decided_by=decided_by,
            decided_at=now,
            seen_version=self.decisions[-1].seen_version if self.decisions else 0,
            follows_report=self.report_count > 0,
        )
        retained = [earlier for earlier in self.decisions if earlier.is_retained(now)]
        return replace(
            self,
            title=self.title or title,
            decisions=(*retained, decision),
            updated_at=max(self.updated_at, now),
        )

    def fingerprint_to_approve(self, decision_id: str) -> str | None:
        """Return the fingerprint of a denied verification, unless a later denial still stands."""
        for decision in reversed(self.decisions):
            fingerprint = decision.ruling.action and decision.ruling.action.fingerprint
            if decision.id == decision_id:
                return fingerprint or None
            if fingerprint and decision.status != "reversed":
                break
        return None

    def appealed(self, decision_id: str, appeal: Note) -> "Case":
        """Add an appeal to a decision.

        Raises:
            ConflictError: the decision was already appealed or reversed.
        """
        decision = self.decision(decision_id)
        if not decision.can_appeal:
            message = "this decision was already appealed or reversed"
            raise ConflictError(message, code="not-appealable")
        decisions = self._replacing(replace(decision, status="appealed", appeal=appeal))
        return replace(self._next_step(appeal.created_at), decisions=decisions)

    def resolved(self, version: int, decision_id: str, verdict: Verdict, note: Note) -> "Case":
        """Uphold an appealed decision, or reverse any decision against the owner.

        Raises:
            ConflictError: the case changed after `version`, or the verdict is not possible.
        """
        decision = self.decision(decision_id)
        self._check_version(version)
        if verdict == "upheld" and decision.status != "appealed":
            raise ConflictError("only a decision with a pending appeal can be upheld")
        if decision.outcome != "action-taken":
            raise ConflictError("this decision has no measures to reverse")
        decisions = self._replacing(replace(decision, status=verdict, resolution=note))
        return replace(self._next_step(note.created_at), decisions=decisions)

    def expired(self, decision: Decision, now: datetime) -> "Case":
        """Lift the measures of a decision whose end time has passed."""
        decisions = self._replacing(replace(decision, has_expired=True))
        return replace(self, decisions=decisions, updated_at=now)

    def _check_version(self, version: int) -> None:
        # Newer reports are no conflict. Otherwise, a stream of reports could prevent any decision.
        if not self.step_version <= version <= self.version:
            message = "version: the case has changed; load it again"
            raise ConflictError(message, code="case-changed", field="version")

    def _next_step(self, now: datetime) -> "Case":
        version = self.version + 1
        return replace(self, version=version, step_version=version, updated_at=now)

    def _replacing(self, changed: Decision) -> tuple[Decision, ...]:
        return tuple(changed if stored.id == changed.id else stored for stored in self.decisions)


class Reporter(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An account's ID, or the details that a visitor entered. All fields can be missing."""

    user_id: str | None = None
    name: str | None = None
    email: str | None = None
    language: str | None = None


class Report(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A notice under Article 16 of the Digital Services Act, with a copy of the content.

    A case that an administrator opens gets a report without a ground, which holds the snapshot.
    ``case_version`` is the version that the report gave its case.
    """

    id: str
    target: Target
    reporter: Reporter
    snapshot: Snapshot
    created_at: datetime
    ground: Ground | None = None
    explanation: str = ""
    case_version: int = 0
    picture_id: str | None = None
    needs_outcome_email: bool = False


QueueKind = Literal["report", "appeal", "seller"]


class QueueItem(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """New work that administrators have not been emailed about.

    ``account_digests`` are the pseudonyms of the accounts that the item concerns.
    """

    id: str
    kind: QueueKind
    account_digests: tuple[str, ...]


class DeletedAccount(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a case needs to know of an account that was deleted before it was reported."""

    address_digest: str
    successor_ids: tuple[str, ...] = ()


class CaseFilter(msgspec.Struct, frozen=True, kw_only=True):
    """The conditions of a case list. Empty values match all cases."""

    statuses: tuple[str, ...] = ()
    target_type: str | None = None
    target_id: str | None = None
    account_id: str | None = None
    excluded_account_ids: tuple[str, ...] = ()
