"""Entities of the interactions service, and the rules for reviews and visibility."""

import hashlib
from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ForbiddenError, InvalidError, NotFoundError
from services.contracts.messages import HIDDEN_EVENT_ID
from services.contracts.moderation import ActiveRestrictions, review_target_id

MAX_TITLE = 200
MAX_COMMENT = 5_000
MAX_REPLY = 2_000
RATINGS: Final = ("1", "2", "3", "4", "5")
DRAFT = "DRAFT"
COMPLETED = "COMPLETED"

Ratings = Mapping[str, int]
"""The number of reviews per rating ("1" to "5"). Unused ratings may be absent."""


class RelationEntry(NamedTuple):
    """A user's like, attendance, follow or block. `target` is the event's or other user's ID."""

    target: str
    created_at: datetime


class NewEntry(NamedTuple):
    """A user to add to a relation, such as an event's attendance, with their privacy settings."""

    user_id: str
    created_at: datetime
    hidden: bool = False
    opted_in: bool = False


class HiddenContent(NamedTuple):
    """The content that moderation hides from one viewer. Owners still see their own content."""

    restrictions: ActiveRestrictions = ActiveRestrictions()
    viewer_id: str | None = None

    @property
    def user_ids(self) -> frozenset[str]:
        """The IDs of the hidden accounts, except the viewer's."""
        user_ids = self.restrictions.hidden_users
        return user_ids - {self.viewer_id} if self.viewer_id in user_ids else user_ids

    @property
    def may_hide_events(self) -> bool:
        """Whether any event or any possible creator is hidden."""
        return bool(self.restrictions.hidden_events or self.user_ids)

    def hides_event(self, event_id: str, creator_id: str | None) -> bool:
        """Return whether an event or its creator is hidden."""
        is_own = creator_id is not None and creator_id == self.viewer_id
        return not is_own and self.restrictions.hides_event(event_id, creator_id)

    def hides_review(self, event_id: str, author_id: str) -> bool:
        """Return whether a review or its author is hidden. The event is not checked."""
        is_hidden = review_target_id(event_id, author_id) in self.restrictions.hidden_reviews
        return author_id != self.viewer_id and (is_hidden or author_id in self.user_ids)


class ReviewFilter(NamedTuple):
    """Selects the reviews whose `field` equals `value`, optionally with a specific rating.

    Reviews that are `hidden`, or whose event is, are excluded.
    """

    field: str
    value: str
    rating: int | None = None
    hidden: HiddenContent = HiddenContent()


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Local copy of an event, with its counters. A field is None until a message supplies it."""

    creator_id: str | None = None
    collaborator_ids: tuple[str, ...] | None = None
    status: str | None = None
    name: str | None = None
    starts_at: datetime | None = None
    cancelled_at: datetime | None = None
    is_unlisted: bool | None = None
    likes: int = 0
    participants: int = 0
    ratings: Ratings = {}

    @property
    def organizations(self) -> tuple[str, ...]:
        """The organizers' IDs: the creator first, then the collaborators."""
        others = (user_id for user_id in self.collaborator_ids or () if user_id != self.creator_id)
        return (self.creator_id or "", *others)

    def had_started_by(self, moment: datetime) -> bool:
        """Return whether the event started before a moment, and before any cancellation."""
        if self.starts_at is None:
            return self.status == COMPLETED
        return self.starts_at <= min(moment, self.cancelled_at or moment)

    @property
    def visible(self) -> bool:
        """Whether the event is public, meaning that it is known and not a draft."""
        return self.creator_id is not None and self.status not in {None, DRAFT}

    @property
    def is_listed(self) -> bool:
        """Whether the event's ID may appear in public lists. False until the event is known."""
        return self.visible and not self.is_unlisted


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Local copy of a user's profile, with privacy settings and counters.

    `ratings` covers events the user created, and `assisted_ratings` events they collaborated on.
    """

    role: str = ""
    username: str = ""
    name: str = ""
    avatar: str = ""
    hides_likes: bool = False
    hides_attendance: bool = False
    shows_future_attendance: bool = False
    hides_from_suggestions: bool = False
    followers: int = 0
    ratings: Ratings = {}
    assisted_ratings: Ratings = {}

    def shows_attendance_at(self, event: Event | None) -> bool:
        """Return whether others may see that the user has a ticket for an event."""
        is_past = event is not None and event.status == COMPLETED
        return not self.hides_attendance and (is_past or self.shows_future_attendance)

    def lists_attendance_at(self, event: Event) -> bool:
        """Return whether an attended event appears on the user's public profile."""
        return event.is_listed and self.shows_attendance_at(event)


class Day(msgspec.Struct, frozen=True, kw_only=True):
    """An organization's new followers, likes, participants and ratings on one UTC day."""

    followers: int = 0
    likes: int = 0
    participants: int = 0
    ratings: Ratings = {}


class Reply(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An organizer's reply to a review."""

    user_id: str
    text: str
    created_at: datetime
    updated_at: datetime


class Review(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A review of an event. The organizer IDs are a snapshot from when it was written."""

    id: str
    event_id: str
    user_id: str
    creator_id: str
    collaborator_ids: tuple[str, ...]
    rating: int
    title: str
    comment: str | None
    created_at: datetime
    updated_at: datetime
    reply: Reply | None = None

    def edited(
        self, rating: int, title: str | None, comment: str | None, now: datetime
    ) -> "Review":
        """Return an edited copy of the review. A title of None retains the current title."""
        return replace(
            self,
            rating=rating,
            title=self.title if title is None else title,
            comment=comment,
            updated_at=now,
        )

    def with_reply(self, user_id: str, text: str, now: datetime) -> "Review":
        """Return a copy of the review with the organizer's reply added or replaced."""
        since = now if self.reply is None else self.reply.created_at
        reply = Reply(user_id=user_id, text=text, created_at=since, updated_at=now)
        return replace(self, reply=reply)

    def is_hidden_by(self, hidden: HiddenContent) -> bool:
        """Return whether moderation hides the review, its author, its event or the creator."""
        is_event_hidden = hidden.hides_event(self.event_id, self.creator_id)
        return is_event_hidden or hidden.hides_review(self.event_id, self.user_id)

    def without_organizers(self, user_ids: frozenset[str]) -> "Review":
        """Return a copy of the review without these collaborators and without their reply."""
        return replace(
            self,
            collaborator_ids=tuple(key for key in self.collaborator_ids if key not in user_ids),
            reply=None if self.reply and self.reply.user_id in user_ids else self.reply,
        )

    def as_listed_for(self, user_id: str | None, event: Event | None) -> "Review":
        """Return the review, without an unlisted event's ID unless the user wrote or received it.

        The review itself stays public, so that unlisting an event cannot hide bad reviews.
        """
        if user_id == self.user_id or (
            event and (event.is_listed or user_id in event.organizations)
        ):
            return self
        # The review's own ID contains the event's ID.
        opaque_id = hashlib.sha256(self.id.encode()).hexdigest()
        return replace(self, id=opaque_id, event_id=HIDDEN_EVENT_ID)

    def check_may_reply(self, user_id: str, event: Event | None) -> None:
        """Raise `ForbiddenError` unless the user is the creator or a current collaborator."""
        if user_id not in (event.organizations if event else (self.creator_id,)):
            raise ForbiddenError("only the event's organizers can reply to reviews")


def check_visible(event: Event | None) -> Event:
    """Return the event if it is public.

    Raises:
        NotFoundError: the event is unknown or a draft.
    """
    if event is None or not event.visible:
        raise NotFoundError("no such event")
    return event


def check_reviewable(event: Event | None, user_id: str) -> Event:
    """Return the event if it is open for the user's review. Attendance is not checked.

    Raises:
        NotFoundError: the event is unknown or a draft.
        InvalidError: the event has not ended, or the user is one of its organizers.
    """
    visible = check_visible(event)
    was_cut_short = visible.cancelled_at is not None and visible.had_started_by(
        visible.cancelled_at
    )
    if visible.status != COMPLETED and not was_cut_short:
        raise InvalidError("eventId: only completed events can be reviewed", field="eventId")
    if user_id in visible.organizations:
        raise InvalidError("eventId: one's own event cannot be reviewed", field="eventId")
    return visible


def rating(value: int) -> int:
    """Validate a rating. Raise `InvalidError` unless it is between 1 and 5."""
    if str(value) not in RATINGS:
        raise InvalidError("rating: expected a whole number from 1 to 5", field="rating")
    return value


def title(value: str) -> str:
    """Validate and normalize a review's title.

    Raises:
        InvalidError: the text is blank or longer than 200 characters.
    """
    return texts.line("title", value, MAX_TITLE)


def comment(value: str | None) -> str | None:
    """Validate and normalize a review's comment. Return None if it is blank.

    Raises:
        InvalidError: the text is longer than 5,000 characters.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("comment", value, MAX_COMMENT)


def reply(value: str) -> str:
    """Validate and normalize the text of a reply to a review.

    Raises:
        InvalidError: the text is blank or longer than 2,000 characters.
    """
    return texts.paragraphs("text", value, MAX_REPLY)


def average(ratings: Ratings) -> float:
    """Return the average rating rounded to two decimals, or 0 if there are no ratings."""
    count = sum(ratings.values())
    total = sum(int(stars) * reviews for stars, reviews in ratings.items())
    return round(total / count, 2) if count else 0.0


def count_ratings(ratings: Iterable[int]) -> Ratings:
    """Count how often each rating occurs."""
    return Counter(map(str, ratings))


def contains(name: str | None, query: str) -> bool:
    """Return whether a name contains a search text, ignoring case and accents.

    A search text that is empty after normalization matches nothing.
    """
    return texts.contains(texts.folded(name or ""), query)
