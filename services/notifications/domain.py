"""What users are told of, by which lists, and for how long it is kept; no I/O."""

import uuid
from collections.abc import Collection, Mapping
from datetime import UTC, datetime, timedelta
from typing import Annotated, Any, Final, Literal, get_args
from zoneinfo import ZoneInfo

import msgspec

# Existing clients know the first four, and fail on a list with any other.
OlderKind = Literal["like", "follow", "review", "new_event"]
ListedKind = Literal[
    "like",
    "follow",
    "review",
    "new_event",
    "review-answered",
    "event-changed",
    "event-cancelled",
    "reminder",
    "follow-suggestion",
    "friend-goes",
    "order-confirmed",
    "order-refunded",
    "payment-failed",
    "payment-disputed",
    "tickets-sold",
    "tickets-refunded",
    "refund-failed",
    "collaboration-invited",
]
Kind = ListedKind | Literal["message", "message-updated", "message-deleted"]
# What is pushed to devices besides what is listed.
PushedKind = ListedKind | Literal["message"]
List = Literal["v1", "v2"]
Channel = Literal["mail", "push"]
OLDER: Final = frozenset({"like", "follow", "review", "new_event"})
GROUPED: Final = frozenset({"like", "follow", "review", "friend-goes", "tickets-sold"})
CHAT: Final = frozenset({"message", "message-updated", "message-deleted"})
RETENTION = timedelta(days=180)
# What is in no list is kept for clients that were away.
REPLAY = timedelta(days=7)
# How long before a night those who like it are reminded.
REMINDER = timedelta(hours=6)
# What is of no use once the night has begun.
URGENT: Final[frozenset[ListedKind]] = frozenset({"event-changed", "event-cancelled", "reminder"})
# These kinds are always emailed, whatever the user's preferences are.
TRANSACTIONAL: Final = frozenset(
    {"order-confirmed", "order-refunded", "payment-failed", "refund-failed"}
)
# These kinds are always emailed to users who have tickets for the event.
TRANSACTIONAL_FOR_BUYERS: Final = frozenset({"event-changed", "event-cancelled"})
PUSHED: Final[frozenset[PushedKind]] = frozenset({*get_args(ListedKind), "message"})
# What is read or taken back by then is not mailed.
MAIL_DELAY = timedelta(minutes=5)
# Between two mails to the same user; what comes meanwhile is in the next one.
MAIL_PAUSE = timedelta(minutes=15)
DAILY_HOUR: Final = 18
# Whoever likes so many nights of an organization may want to hear of the next ones.
LIKED_OFTEN: Final = 3
_IDS = uuid.UUID("0c9d6f52-7a0e-5d3e-8f0b-1f2f4d6a5b10")


class Notification(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What one user is told.

    ``number`` counts up for each user. ``about`` has the ids of all that it names: when one of them
    is deleted, it goes, too. ``lists`` says in which versions of the list it is.
    """

    id: str
    user_id: str
    type: Kind
    metadata: Mapping[str, Any]
    about: Collection[str]
    lists: Collection[List]
    read: bool = False
    number: int = 0
    created_at: datetime
    updated_at: datetime
    expires_at: datetime

    @property
    def group(self) -> str:
        """What it has in common with others that say the same of the same, of other people."""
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
    """Return what a user is told; the same about the same has the same id, however often it comes.

    So whoever likes, takes it back and likes again is told of once. `key` tells one time from
    another where each is news.
    """
    return Notification(
        id=str(uuid.uuid5(_IDS, ":".join([kind, user_id, *about, key]))),
        user_id=user_id,
        type=kind,
        metadata=metadata,
        about=about,
        lists=[] if kind in CHAT else ["v1", "v2"] if kind in OLDER else ["v2"],
        created_at=at,
        updated_at=at,
        expires_at=at + (REPLAY if kind in CHAT else RETENTION),
    )


Hour = Annotated[int, msgspec.Meta(ge=0, le=23)]


class QuietHours(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Hours in which nothing is mailed or pushed: from the first one on, until the last begins."""

    begin: Hour
    end: Hour

    def covers(self, hour: Hour) -> bool:
        """Tell whether an hour is quiet; those that begin and end in the same one are none."""
        if self.begin <= self.end:
            return self.begin <= hour < self.end
        return hour >= self.begin or hour < self.end


Due = Mapping[Channel, datetime]


class Preferences(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a user wants to be told, and how.

    Of ``muted`` kinds they are told nothing. Those in ``mailed`` come by e-mail, too: at once, or
    ``daily`` in one mail, but for what cannot wait; those in ``pushed`` to devices that asked for
    it. Hours and days are those of ``time_zone``.
    """

    muted: frozenset[ListedKind] = frozenset()
    mailed: frozenset[ListedKind] = URGENT | {"payment-failed"}
    pushed: frozenset[PushedKind] = PUSHED
    daily: bool = False
    quiet_hours: QuietHours | None = None
    time_zone: str = "UTC"

    def due(self, kind: Kind, now: datetime, mailed_at: datetime | None) -> Due:
        """Return when news goes out by each channel; `mailed_at` is when the last mail did."""
        here = now.astimezone(ZoneInfo(self.time_zone))
        found: dict[Channel, datetime] = {}
        if kind in self.pushed:
            # Nobody tells that a chat was read: its delivery looks at once who is connected.
            found["push"] = now if kind in CHAT else self.awake(here)
        if kind in self.mailed:
            earliest = now + MAIL_DELAY  # in UTC: the clocks of the place may change meanwhile
            if mailed_at is not None:
                earliest = max(earliest, mailed_at + MAIL_PAUSE)
            earliest = earliest.astimezone(here.tzinfo)
            waits = self.daily and kind not in URGENT
            found["mail"] = self.awake(_next(earliest, DAILY_HOUR) if waits else earliest)
        return found

    def awake(self, moment: datetime) -> datetime:
        """Return a moment, or the end of the quiet hours that it is in."""
        here = moment.astimezone(ZoneInfo(self.time_zone))
        quiet = self.quiet_hours
        woken = _next(here, quiet.end) if quiet and quiet.covers(here.hour) else here
        return woken.astimezone(UTC)


def _next(moment: datetime, hour: int) -> datetime:
    """Return when the clocks of the same place next show an hour."""
    today = moment.replace(hour=hour, minute=0, second=0, microsecond=0)
    return today if today >= moment else today + timedelta(days=1)


class Subscription(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Where news is pushed to a device, and how it is encrypted (RFC 8291).

    Args:
        endpoint: the address at the service of the device's browser.
        p256dh: the device's public key, base64url.
        auth: its secret, base64url.
        language: to write in.
    """

    endpoint: str
    p256dh: str
    auth: str
    language: str


class Interest(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Whether somebody follows an organization, or likes an event: the subject.

    ``creator_id`` is who made the event. ``is_order`` marks an interest that comes from an order.
    """

    user_id: str
    subject_id: str
    active: bool
    creator_id: str | None = None
    is_order: bool = False


class Profile(msgspec.Struct, frozen=True):
    """The current name and avatar of a user who has edited their profile."""

    name: str
    avatar: str


class Privacy(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What somebody hides from others."""

    hides_likes: bool = False
    hides_attendance: bool = False


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What is copied here of an event; dates are texts in UTC.

    Of its place and its end, an empty text says that it has none, ``None`` that nothing was told.
    """

    status: str = ""
    name: str | None = None
    date: str | None = None
    end_date: str | None = None
    location_name: str | None = None
    location_address: str | None = None
    time_zone: str | None = None

    @property
    def is_public(self) -> bool:
        """Whether everybody sees it."""
        return self.status == "PUBLISHED"

    @property
    def is_over(self) -> bool:
        """Whether it is cancelled or completed, so that a late invitation is no news."""
        return self.status in {"CANCELLED", "COMPLETED"}

    def when_and_where(self) -> Mapping[str, str | None]:
        """Return what people plan by, as it is on the wire."""
        return {
            "date": self.date,
            "endDate": self.end_date or None,
            "locationName": self.location_name or None,
            "locationAddress": self.location_address or None,
        }


class Announcement(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What everybody with an interest in a subject is being told, in the order of their ids.

    The same announcement has the same id. ``position`` is the id of the last one who was told.
    """

    id: str
    type: Kind
    subject_id: str
    metadata: Mapping[str, Any]
    about: Collection[str]
    created_at: datetime
    position: str = ""
