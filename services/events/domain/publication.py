"""The scheduled publication of a draft, and what ties an event to its series (ADR 119, 120)."""

from datetime import date, datetime
from enum import StrEnum

import msgspec


class Failure(StrEnum):
    """Why a scheduled publication did not take place."""

    INCOMPLETE = "incomplete"
    DATE_PASSED = "date-passed"
    RESTRICTED = "restricted"
    MEMBER_REMOVED = "member-removed"
    TICKETS_REJECTED = "tickets-rejected"
    UNAVAILABLE = "unavailable"
    RESTORED = "restored"


class Publication(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """When a draft publishes itself.

    Attributes:
        at: the requested time.
        due_at: the time of the next attempt, or None after a failure.
        scheduled_by: the user who scheduled it, or None if the event's series did.
        failure: why the draft was not published.
        is_held: the night also waits for the publication of its series' first night.
    """

    at: datetime
    due_at: datetime | None
    scheduled_by: str | None = None
    failure: Failure | None = None
    is_held: bool = False


class Field(StrEnum):
    """A part of an event that a series passes on to its nights."""

    TITLE = "title"
    DESCRIPTION = "description"
    POSTER = "poster"
    TIME = "time"
    LOCATION = "location"
    TAGS = "tags"
    LINEUP = "lineup"
    MINIMUM_AGE = "minimumAge"
    LAST_ENTRY = "lastEntry"
    DRESS_CODE = "dressCode"
    ACCESSIBILITY = "accessibility"
    UNLISTED = "unlisted"
    CO_HOSTS = "coHosts"
    TICKETS = "tickets"


class Decision(StrEnum):
    """What a changed series would do to a night, but leaves to the organizer."""

    MOVE = "move"
    CANCEL = "cancel"


class Occurrence(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event's place in its series.

    Attributes:
        slot: the night-of date that the event stands for, even if it was moved to another date.
        is_extra: the date was added by hand, so the rule does not apply to it.
        edited: the fields that were edited on this night. Changes to the series skip them.
        pending: the poster and the tickets, while they still have to be copied from the series.
        revision: increases with every request to copy them.
        decision: what the organizer still has to decide.
    """

    series_id: str
    slot: date
    is_extra: bool = False
    edited: tuple[Field, ...] = ()
    pending: tuple[Field, ...] = ()
    revision: int = 0
    decision: Decision | None = None
