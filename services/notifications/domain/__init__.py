"""Notification kinds, preferences, delivery times and retention rules."""

import uuid
from collections.abc import Collection, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Annotated, Any, Final, Literal, get_args
from zoneinfo import ZoneInfo

import msgspec
from msgspec import Meta

from services.contracts import moves, nights
from services.contracts.messages import Site

# The v1 API lists only these four kinds, because legacy clients fail on any other.
V1Kind = Literal["like", "follow", "review", "new_event"]
ListedKind = Literal[
    "like",
    "follow",
    "review",
    "new_event",
    "review-replied",
    "event-changed",
    "event-cancelled",
    "reminder",
    "follow-suggestion",
    "friend-attending",
    "order-confirmed",
    "order-refunded",
    "payment-failed",
    "payment-disputed",
    "tickets-sold",
    "tickets-refunded",
    "refund-failed",
    "collaboration-invited",
    "organizer-message",
    "ticket-reissued",
    "waiting-list-offer",
    "waiting-list-updated",
    "resale-updated",
    "ticket-received",
    "received-ticket-reissued",
    "received-ticket-revoked",
    "transfer-accepted",
    "transfer-expired",
]
EmailOnlyKind = Literal[
    "guest-code",
    "payout-updated",
    "complimentary-tickets",
    "team-invitation",
    "moderation-notice",
    "campaign-notice",
    "sale-alert",
]
Kind = ListedKind | EmailOnlyKind | Literal["message", "message-updated", "message-deleted"]
# These kinds are only emailed. They are never listed or sent to a socket.
PAYOUT: Final = "payout-updated"
COMPLIMENTARY: Final = "complimentary-tickets"
TEAM_INVITATION: Final = "team-invitation"
MODERATION_NOTICE: Final = "moderation-notice"
GUEST_CODE: Final = "guest-code"
SALE_ALERT: Final = "sale-alert"
CAMPAIGN_NOTICE: Final = "campaign-notice"
# The kinds about waiting lists and resales.
OFFER: Final = "waiting-list-offer"
WAITING_LIST: Final = "waiting-list-updated"
RESALE: Final = "resale-updated"
WAITING_LIST_KINDS: Final = frozenset({OFFER, WAITING_LIST, RESALE})
# The emailed kinds about ticket transfers.
TRANSFER_EMAIL_KINDS: Final = frozenset(
    {"ticket-received", "received-ticket-reissued", "received-ticket-revoked", "transfer-accepted"}
)
# Web push covers chat messages as well as the listed notification kinds.
PushedKind = ListedKind | Literal["message"]
ListVersion = Literal["v1", "v2"]
Channel = Literal["mail", "push"]
# Each lane of emails has its own workers and SMTP connections (ADR 114).
Lane = Literal["codes", "tickets", "bulk"]
LANES: Final[Sequence[Lane]] = get_args(Lane)
V1_KINDS: Final = frozenset({"like", "follow", "review", "new_event"})
GROUPED: Final = frozenset({"like", "follow", "review", "friend-attending", "tickets-sold"})
CHAT: Final = frozenset({"message", "message-updated", "message-deleted"})
RETENTION = timedelta(days=180)
# Chat notifications are not listed. They are stored only for replay to reconnecting clients.
CHAT_RETENTION = timedelta(days=7)
# How long before an event starts its reminder is sent.
REMINDER_LEAD_TIME = timedelta(hours=6)
# These kinds are useless after the event starts, so they never wait for the daily digest.
URGENT: Final[frozenset[ListedKind]] = frozenset({"event-changed", "event-cancelled", "reminder"})
# These kinds are always emailed, whatever the user's preferences are.
TRANSACTIONAL: Final = frozenset(
    {
        "order-confirmed",
        "order-refunded",
        "payment-failed",
        "payment-disputed",
        "refund-failed",
        "ticket-reissued",
        *TRANSFER_EMAIL_KINDS,
    }
)
# These kinds are always emailed to users who have tickets for the event.
TRANSACTIONAL_FOR_BUYERS: Final = frozenset({"event-changed", "event-cancelled"})
# The outcomes of an "event-changed" email about a moderation measure. They are not kinds, because
# release 0.2.0 cannot read an unknown kind from the queues (ADR 61).
HIDDEN: Final = "hidden"
RESTORED: Final = "restored"
# The outcome of the organizer's "event-changed" about a scheduled publication that failed.
NOT_PUBLISHED: Final = "not-published"
# The outcome of the buyer's and the organizer's email about orders that a restore lost.
LOST: Final = "lost"
PUSHED: Final[frozenset[PushedKind]] = frozenset({*get_args(ListedKind), "message"})
# Emails are delayed so that notifications read or deleted in the meantime are left out.
MAIL_DELAY = timedelta(minutes=5)
# Minimum interval between two digest emails to the same user.
MIN_MAIL_INTERVAL = timedelta(minutes=15)
DAILY_HOUR: Final = 18
# After this many emails about changes to one event, further changes are delayed and combined.
IMMEDIATE_CHANGE_EMAILS: Final = 3
MAX_CHANGE_EMAIL_INTERVAL = timedelta(days=1)
# The changes of an event's debt are combined into one email per period of this many minutes.
DEBT_EMAIL_MINUTES: Final = 5
# Lets the transactions that update a debt email commit before the email is sent.
DEBT_EMAIL_DELAY = timedelta(minutes=1)
# Number of liked events of one organization that triggers a suggestion to follow it.
FOLLOW_SUGGESTION_LIKES: Final = 3
_ID_NAMESPACE = uuid.UUID("0c9d6f52-7a0e-5d3e-8f0b-1f2f4d6a5b10")
# A sequence number. JavaScript clients cannot represent larger integers exactly.
SequenceNumber = Annotated[int, msgspec.Meta(ge=0, le=2**53)]


class Notification(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A notification for one user.

    Attributes:
        about: IDs of the users, events or orders it refers to. Deleting one of them deletes the
            notification.
        lists: the API versions that list it.
        number: the sequence number, which increases per user.
        more_event_ids: the further events that a `new_event` notification stands for. Clients get
            only their number, because an event can become unlisted.
    """

    id: str
    user_id: str
    type: Kind
    metadata: Mapping[str, Any]
    about: Collection[str]
    lists: Collection[ListVersion]
    read: bool = False
    number: int = 0
    more_event_ids: tuple[str, ...] = ()
    created_at: datetime
    updated_at: datetime
    expires_at: datetime

    @property
    def group(self) -> str:
        """The key shared by notifications that can be collapsed, such as likes of one event."""
        about = self.metadata.get("eventId", "") if self.type in GROUPED else self.id
        return f"{self.type}:{about}"


def notification(
    kind: Kind,
    user_id: str,
    metadata: Mapping[str, Any],
    about: Collection[str],
    at: datetime,
    key: str = "",
) -> Notification:
    """Create a notification with an ID derived from its kind, user, `about` and `key`.

    The deterministic ID removes duplicates: liking, unliking and liking again notifies once. Pass a
    distinct `key` when every occurrence must notify.
    """
    return Notification(
        id=str(uuid.uuid5(_ID_NAMESPACE, ":".join([kind, user_id, *about, key]))),
        user_id=user_id,
        type=kind,
        metadata=metadata,
        about=about,
        lists=[] if kind in CHAT else ["v1", "v2"] if kind in V1_KINDS else ["v2"],
        created_at=at,
        updated_at=at,
        expires_at=at + (CHAT_RETENTION if kind in CHAT else RETENTION),
    )


def lane_of(email: Notification) -> Lane:
    """Return the lane of a transactional email.

    Users wait for a code or a link before they can continue. Notices include the codes for step-up
    and the links that confirm an address. Bulk emails can go to all buyers of an event together,
    as the refunds after a cancellation do.
    """
    if email.type in {GUEST_CODE, MODERATION_NOTICE, TEAM_INVITATION}:
        return "codes"
    if email.type == COMPLIMENTARY:
        return "tickets" if email.metadata.get("outcome") == "issued" else "bulk"
    is_about_event = email.type in {*TRANSACTIONAL_FOR_BUYERS, "order-refunded", SALE_ALERT}
    return "bulk" if is_about_event or is_low_priority(email) else "tickets"


def is_low_priority(email: Notification) -> bool:
    """Return whether a bulk email waits for those about changes, cancellations and refunds."""
    closes_waiting_list = email.metadata.get("outcome") in {"list-closed", "sale-closed"}
    return email.type == "organizer-message" or closes_waiting_list


class Push(msgspec.Struct, frozen=True):
    """A notification as it is sent over Socket.IO.

    Attributes:
        number: the notification's per-user sequence number.
        event: the Socket.IO event name.
        data: the event's payload.
    """

    number: int
    event: str
    data: Mapping[str, Any]


class Bookmark(msgspec.Struct, frozen=True):
    """The resume position of a browser tab whose Socket.IO client sends no cursor.

    Attributes:
        session: the ID of the login session.
        number: the sequence number of the last push known to have arrived.
        replica: the replica that holds the connection, or empty if the connection was lost.
    """

    session: str
    number: int
    replica: str = ""


# Bookmarks by socket ID. None deletes the bookmark of a closed tab.
BookmarkChanges = Mapping[str, Bookmark | None]
Hour = Annotated[int, msgspec.Meta(ge=0, le=23)]


class QuietHours(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Daily period without email or web push, from hour `start` until hour `end` (exclusive)."""

    start: Annotated[Hour, Meta(description="First quiet hour, in the user's time zone.")]
    end: Annotated[Hour, Meta(description="First hour after the quiet period.")]

    def covers(self, hour: Hour) -> bool:
        """Return whether an hour is quiet. No hour is quiet if `start` equals `end`."""
        if self.start <= self.end:
            return self.start <= hour < self.end
        return hour >= self.start or hour < self.end


Due = Mapping[Channel, datetime]


class Preferences(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A user's notification preferences.

    Attributes:
        muted: kinds that the user does not receive.
        mailed: kinds that are also sent by email.
        pushed: kinds that are also sent by web push.
        daily: whether non-urgent emails wait for a daily digest.
        quiet_hours: the daily period without email or web push.
        time_zone: the IANA time zone of the quiet hours and the daily digest.
    """

    muted: frozenset[ListedKind] = frozenset()
    mailed: frozenset[ListedKind] = URGENT | {"payment-failed"}
    pushed: frozenset[PushedKind] = PUSHED
    daily: bool = False
    quiet_hours: QuietHours | None = None
    time_zone: str = "UTC"

    @property
    def pushed_kinds(self) -> frozenset[PushedKind]:
        """`pushed` and waiting list offers, which are lost if the user does not notice them."""
        return self.pushed | {OFFER}

    def due(self, kind: Kind, now: datetime, mailed_at: datetime | None) -> Due:
        """Return when a new notification is due by email and by web push.

        Channels that the user disabled for this kind are omitted. `mailed_at` is the time of the
        last digest email.
        """
        local_time = now.astimezone(ZoneInfo(self.time_zone))
        due_times: dict[Channel, datetime] = {}
        if kind in self.pushed_kinds:
            # Chat notifications are never marked as read. They are due immediately, even in quiet
            # hours, so that the worker can skip users who are online now.
            due_times["push"] = now if kind in CHAT else self.after_quiet_hours(local_time)
        if kind in self.mailed:
            earliest = now + MAIL_DELAY  # Add in UTC to be safe across DST changes.
            if mailed_at is not None:
                earliest = max(earliest, mailed_at + MIN_MAIL_INTERVAL)
            earliest = earliest.astimezone(local_time.tzinfo)
            waits = self.daily and kind not in URGENT
            due_times["mail"] = self.after_quiet_hours(
                _next_full_hour(earliest, DAILY_HOUR) if waits else earliest
            )
        return due_times

    def after_quiet_hours(self, moment: datetime) -> datetime:
        """Return `moment`, or the end of the quiet hours if `moment` falls within them."""
        local_time = moment.astimezone(ZoneInfo(self.time_zone))
        quiet = self.quiet_hours
        allowed_at = (
            _next_full_hour(local_time, quiet.end)
            if quiet and quiet.covers(local_time.hour)
            else local_time
        )
        return allowed_at.astimezone(UTC)


def _next_full_hour(moment: datetime, hour: int) -> datetime:
    """Return the next time, from `moment` on, when the local clock shows the full hour."""
    today = moment.replace(hour=hour, minute=0, second=0, microsecond=0)
    return today if today >= moment else today + timedelta(days=1)


class Recipient(msgspec.Struct, frozen=True, kw_only=True):
    """A user with a claimed email or web push delivery.

    Attributes:
        number: the user's latest sequence number at the time of the claim.
        delivered_up_to: the last sequence number that the channel has delivered.
        tries: the number of delivery attempts, including this one.
    """

    user_id: str
    number: int
    delivered_up_to: int
    tries: int
    preferences: Preferences


class EmailFile(msgspec.Struct, frozen=True):
    """An attachment or an inline image. The HTML refers to an image as ``cid:<name>``."""

    name: str
    media_type: str
    content: bytes


class EmailContent(msgspec.Struct, frozen=True):
    """An email's subject, plain text body, HTML body and files. `reply_to` can be empty."""

    subject: str
    text: str
    html: str
    reply_to: str = ""
    images: Sequence[EmailFile] = ()
    attachments: Sequence[EmailFile] = ()


class EmailRecord(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The delivery history of a transactional email.

    Attributes:
        attempt_failed_at: the time of the latest failed attempt that was scheduled for a retry.
        outcome: `sent`, `skipped`, `rejected` (by the SMTP server) or `failed` (no more retries).
            Empty while the email is queued.
    """

    type: str
    created_at: datetime
    attempt_failed_at: datetime | None = None
    finished_at: datetime | None = None
    outcome: str = ""


class Subscription(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A browser's web push endpoint and encryption keys (RFC 8291).

    Args:
        endpoint: the URL at the browser's push service.
        p256dh: the device's public key, base64url.
        auth: the device's authentication secret, base64url.
        language: the language of the push messages.
    """

    endpoint: str
    p256dh: str
    auth: str
    language: str


class Interest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A follow, like or order that subscribes a user to announcements.

    `subject_id` is the followed account, or the liked or booked event. `creator_id` is the creator
    of a liked event.
    """

    user_id: str
    subject_id: str
    active: bool
    creator_id: str | None = None
    is_order: bool = False


def guest_subject_id(event_id: str) -> str:
    """Return the `Interest.subject_id` of guest buyers' orders for an event.

    The prefix is part of the stored format, so queries for an event's audience need both IDs.
    """
    return f"guests:{event_id}"


class Profile(msgspec.Struct, frozen=True):
    """The current name and avatar of a user who has edited their profile."""

    name: str
    avatar: str


class ProfileVersion(msgspec.Struct, frozen=True):
    """The version of a stored `Profile`. It also increases when the email address changes."""

    version: int


class Privacy(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Whether a user hides their likes and event attendance from other users."""

    hides_likes: bool = False
    hides_attendance: bool = False


class ChangeEmail(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The latest email to ticket holders about a change to an event.

    Attributes:
        version: the event version that caused it. Unsent emails of earlier versions are dropped.
        number: its position among the event's change emails, starting at 1.
        due_at: the earliest time to send it.
    """

    version: int
    number: int
    due_at: datetime


def next_change_email(
    previous: ChangeEmail | None, version: int, start: datetime, now: datetime
) -> ChangeEmail:
    """Schedule the email about a change, so that repeated edits cannot flood ticket holders.

    The interval between emails shrinks near the event's `start`, when changes are urgent.
    """
    if previous is None:
        return ChangeEmail(version=version, number=1, due_at=now)
    if previous.number < IMMEDIATE_CHANGE_EMAILS:
        return ChangeEmail(version=version, number=previous.number + 1, due_at=now)
    interval = min(max(abs(start - now) / 2, MIN_MAIL_INTERVAL), MAX_CHANGE_EMAIL_INTERVAL)
    if previous.due_at > now:  # The previous email is still waiting, so this one replaces it.
        due_at = min(previous.due_at, now + interval)
        return ChangeEmail(version=version, number=previous.number, due_at=due_at)
    due_at = max(now, previous.due_at + interval)
    return ChangeEmail(version=version, number=previous.number + 1, due_at=due_at)


def debt_email_due_at(now: datetime) -> datetime:
    """Return when to send the one email about an event's debt changes in the current period."""
    minutes_left = timedelta(minutes=DEBT_EMAIL_MINUTES - now.minute % DEBT_EMAIL_MINUTES)
    return now.replace(second=0, microsecond=0) + minutes_left + DEBT_EMAIL_DELAY


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Local copy of an event. Dates are ISO 8601 strings in UTC.

    For the location, end date and entry rules, an empty string or 0 means "not set" and None means
    "not received yet". `moved_at` is the time of the latest move or stricter entry rule.
    `original_time_zone` is the first time zone of a published event whose zone has changed.
    """

    status: str = ""
    creator_id: str | None = None
    name: str | None = None
    date: str | None = None
    end_date: str | None = None
    location_name: str | None = None
    location_address: str | None = None
    site: Site | None = None
    baseline: moves.Baseline | None = None
    time_zone: str | None = None
    original_time_zone: str | None = None
    is_unlisted: bool | None = None
    minimum_age: int | None = None
    last_entry: str | None = None
    restricted_at: datetime | None = None
    change_email: ChangeEmail | None = None
    moved_at: datetime | None = None

    @property
    def night_of(self) -> str | None:
        """The event's night-of date, in the venue's time zone."""
        if not self.date:
            return None
        return str(nights.night_of(datetime.fromisoformat(self.date), self.time_zone))

    def withdrawal_deadline(self, now: datetime) -> datetime | None:
        """Return until when earlier buyers can withdraw after a move, or None if they cannot."""
        if self.moved_at is None or not self.date:
            return None
        start = datetime.fromisoformat(self.date).replace(tzinfo=UTC)
        deadline = moves.withdrawal_deadline(self.moved_at, start)
        return deadline if now < deadline else None

    def is_upcoming(self, now: datetime) -> bool:
        """Return whether the event starts in the future."""
        return bool(self.date and now < datetime.fromisoformat(self.date).replace(tzinfo=UTC))

    def has_ended(self, now: datetime) -> bool:
        """Return whether the event's end has passed. An event without a date has not ended."""
        if not self.date:
            return False
        end = datetime.fromisoformat(self.end_date) if self.end_date else None
        end = nights.end_of(datetime.fromisoformat(self.date), end, self.time_zone)
        return end.replace(tzinfo=UTC) <= now

    @property
    def is_public(self) -> bool:
        """Whether the event is published."""
        return self.status == "PUBLISHED"

    @property
    def is_over(self) -> bool:
        """Whether the event is cancelled or completed."""
        return self.status in {"CANCELLED", "COMPLETED"}


class Announcement(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A notification being fanned out to all users interested in an account or event.

    Users are notified in ID order, and `position` is the ID of the last notified user. The
    announcement's ID is deterministic, which prevents duplicates. If `user_ids` is not empty, it
    replaces the interested users. It is sorted, and is removed when all users are notified.
    """

    id: str
    type: Kind
    subject_id: str
    metadata: Mapping[str, Any]
    about: Collection[str]
    created_at: datetime
    position: str = ""
    user_ids: tuple[str, ...] = ()


def new_announcement(
    kind: Kind,
    subject_id: str,
    metadata: Mapping[str, Any],
    about: Collection[str],
    at: datetime,
    key: str = "",
) -> Announcement:
    """Create an announcement with an ID derived from its kind, `about` and `key`."""
    return Announcement(
        id=":".join([kind, *about, key]),
        type=kind,
        subject_id=subject_id,
        metadata=metadata,
        about=about,
        created_at=at,
    )
