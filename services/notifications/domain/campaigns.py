"""Campaigns, their states, and the limits on bounces and complaints (ADR 127, ADR 128)."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.audience import Segment
from services.contracts.errors import ConflictError, InvalidError
from services.notifications.domain import Event

Status = Literal["draft", "scheduled", "sending", "paused", "done"]
# Why a campaign is paused, or why it was done before it had reached all recipients.
Reason = Literal[
    "requested", "sender-paused", "not-verified", "member-removed", "event-changed", "restored"
]
SenderPauseReason = Literal["bounces", "complaints"]
ReportKind = Literal["bounce", "complaint"]
Outcome = Literal["sent", "skipped", "failed"]

MAX_SUBJECT: Final = 60
MAX_TEXT: Final = 5_000
MAX_EVENTS: Final = 6
MAX_UNFINISHED: Final = 100
MAX_SCHEDULE_AHEAD: Final = timedelta(days=365)
TESTS_PER_HOUR: Final = 10
BOUNCES_PER_THOUSAND: Final = 30
COMPLAINTS_PER_THOUSAND: Final = 1
# Without these minimums, one annoyed guest or a few typos would pause a small club.
MIN_BOUNCES: Final = 20
MIN_COMPLAINTS: Final = 3
REPUTATION_PERIOD: Final = timedelta(days=30)
# The attempts cover about a day.
MAX_ATTEMPTS: Final = 100
MIN_BACKOFF: Final = timedelta(seconds=5)
MAX_BACKOFF: Final = timedelta(minutes=15)


class Content(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What the organizer puts into the template."""

    subject: str
    text: str
    event_ids: list[str] = []


def valid_content(subject: str, text: str, event_ids: Sequence[str]) -> Content:
    """Return the content without repeated events, or raise `InvalidError`."""
    return Content(
        subject=texts.line("subject", subject, MAX_SUBJECT),
        text=texts.paragraphs("text", text, MAX_TEXT),
        event_ids=list(dict.fromkeys(event_ids)),
    )


class Counts(msgspec.Struct, frozen=True, kw_only=True):
    """Numbers of emails. `sent` includes those that bounced or caused a complaint."""

    recipients: int = 0
    sent: int = 0
    skipped: int = 0
    failed: int = 0
    bounces: int = 0
    complaints: int = 0


class Campaign(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An email from an organization to a segment of its subscribers.

    Attributes:
        version: increases with each edit.
        approved_by: the user who last sent, scheduled or resumed the campaign.
        approved_events: the `event_facts` of the events at that moment.
        listed_up_to: the last contact ID that has a delivery. `is_listed` is set after the last.
        excused: the part of `counts` from before an administrator lifted the sender's pause.
        due_at: when a worker next looks at the campaign. Set while it is scheduled or sending.
    """

    id: str
    organization_id: str
    status: Status
    content: Content
    segment: Segment
    version: int
    created_at: datetime
    reason: Reason | None = None
    send_at: datetime | None = None
    approved_by: str | None = None
    approved_events: list[str] = []
    started_at: datetime | None = None
    finished_at: datetime | None = None
    listed_up_to: str = ""
    is_listed: bool = False
    counts: Counts = Counts()
    excused: Counts = Counts()
    due_at: datetime | None = None

    @property
    def is_active(self) -> bool:
        """Whether the campaign sends emails without a further action by the organizer."""
        return self.status in {"scheduled", "sending"}

    def check_status(self, *expected: Status) -> None:
        """Raise `ConflictError` unless the campaign is in one of these states."""
        if self.status not in expected:
            message = f"the campaign is {self.status}, expected {' or '.join(expected)}"
            raise ConflictError(message, code="campaign-status")

    def check_version(self, version: int | None) -> None:
        """Raise `ConflictError` if the campaign was edited since the caller has read it."""
        if version is not None and version != self.version:
            message = "version: the campaign was edited in the meantime, review it again"
            raise ConflictError(message, code="campaign-edited", field="version")

    def edited(self, content: Content, segment: Segment) -> "Campaign":
        """Return the edited campaign. The recipients are fixed once it has started."""
        self.check_status("draft", "paused")
        if self.started_at is not None and segment != self.segment:
            message = "segment: cannot change after sending has started"
            raise ConflictError(message, code="campaign-status", field="segment")
        return replace(self, content=content, segment=segment, version=self.version + 1)

    def approved(
        self, user_id: str, events: Mapping[str, Event], send_at: datetime | None, now: datetime
    ) -> "Campaign":
        """Return the campaign as scheduled for `send_at`, or as sending if that is None."""
        self.check_status("draft", "scheduled", "paused")
        if send_at is not None and not now < send_at <= now + MAX_SCHEDULE_AHEAD:
            raise InvalidError("sendAt: expected a time within the next year", field="sendAt")
        if send_at is not None and any(event.has_ended(send_at) for event in events.values()):
            raise InvalidError("sendAt: an event will be over by then", field="sendAt")
        campaign = replace(
            self,
            status="scheduled",
            reason=None,
            send_at=send_at,
            due_at=send_at,
            approved_by=user_id,
            approved_events=event_facts(events),
        )
        return campaign if send_at else campaign.started(now)

    def started(self, now: datetime) -> "Campaign":
        """Return the campaign as sending."""
        return replace(self, status="sending", started_at=self.started_at or now, due_at=now)

    def paused(self, reason: Reason) -> "Campaign":
        """Return the campaign as paused. A schedule that its organizer cancels leaves a draft."""
        self.check_status("scheduled", "sending")
        if reason == "requested" and self.started_at is None:
            return replace(self, status="draft", send_at=None, due_at=None)
        return replace(self, status="paused", reason=reason, due_at=None)

    def finished(self, now: datetime, reason: Reason | None = None) -> "Campaign":
        """Return the campaign as done. Pass a reason if recipients are left."""
        return replace(self, status="done", reason=reason, finished_at=now, due_at=None)


def event_facts(events: Mapping[str, Event]) -> list[str]:
    """Return the time and place of each event. A campaign's text can depend on them."""
    return [
        f"{event_id} {event.date} {event.location_name} {event.location_address}"
        for event_id, event in sorted(events.items())
    ]


class Delivery(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One campaign's email to one contact.

    Attributes:
        token: a random secret in the email. A bounce or complaint counts only if it contains it.
    """

    id: str
    campaign_id: str
    organization_id: str
    contact_id: str
    token: str
    attempts: int = 0
    finished_at: datetime | None = None

    @property
    def backoff(self) -> timedelta:
        """The time to wait if the current attempt fails."""
        return min(MIN_BACKOFF * (1 << min(self.attempts, 10)), MAX_BACKOFF)


class Standing(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Whether bounces or complaints keep an organization from sending. `id` is its user ID.

    Attributes:
        counts: the numbers that exceeded the limit.
        resumed_at: when an administrator last lifted a pause.
    """

    id: str
    reason: SenderPauseReason | None = None
    paused_at: datetime | None = None
    counts: Counts = Counts()
    resumed_at: datetime | None = None


def unexcused(campaigns: Iterable[Campaign]) -> Counts:
    """Add up the emails, bounces and complaints that count towards the limits."""
    listed = list(campaigns)
    return Counts(
        sent=sum(item.counts.sent - item.excused.sent for item in listed),
        bounces=sum(item.counts.bounces - item.excused.bounces for item in listed),
        complaints=sum(item.counts.complaints - item.excused.complaints for item in listed),
    )


def exceeded_limit(counts: Counts) -> SenderPauseReason | None:
    """Return the limit that these numbers reach, if any."""
    if counts.complaints >= max(MIN_COMPLAINTS, counts.sent * COMPLAINTS_PER_THOUSAND / 1_000):
        return "complaints"
    if counts.bounces >= max(MIN_BOUNCES, counts.sent * BOUNCES_PER_THOUSAND / 1_000):
        return "bounces"
    return None
