"""What members do about events and each other, and which of it is allowed; no I/O."""

from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ForbiddenError, InvalidError, NotFoundError

MAX_TITLE = 200
MAX_COMMENT = 5_000
MAX_ANSWER = 2_000
RATINGS: Final = ("1", "2", "3", "4", "5")
DRAFT = "DRAFT"
COMPLETED = "COMPLETED"

Ratings = Mapping[str, int]
"""How many reviews gave each rating; what nobody gave is absent."""


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What is copied here of an event, ``None`` until it was told, and what is counted about it."""

    creator_id: str | None = None
    collaborator_ids: tuple[str, ...] | None = None
    status: str | None = None
    name: str | None = None
    starts_at: datetime | None = None
    cancelled_at: datetime | None = None
    likes: int = 0
    participants: int = 0
    ratings: Ratings = {}

    @property
    def organizations(self) -> tuple[str, ...]:
        """Who makes it: its creator first, then who collaborates."""
        others = (one for one in self.collaborator_ids or () if one != self.creator_id)
        return (self.creator_id or "", *others)

    def had_started_by(self, moment: datetime) -> bool:
        """Return whether the event started before a moment, and before any cancellation."""
        if self.starts_at is None:
            return self.status == COMPLETED
        return self.starts_at <= min(moment, self.cancelled_at or moment)

    @property
    def visible(self) -> bool:
        """Whether anybody may know of it."""
        return self.creator_id is not None and self.status not in {None, DRAFT}


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What is copied here of a user, what they hide, and what is counted about them.

    ``ratings`` are those of their own events, ``assisted_ratings`` of those they collaborated on.
    """

    role: str = ""
    username: str = ""
    name: str = ""
    avatar: str = ""
    hides_likes: bool = False
    hides_attendance: bool = False
    shows_future_attendance: bool = False
    followers: int = 0
    ratings: Ratings = {}
    assisted_ratings: Ratings = {}

    def shows_attendance_at(self, event: Event | None) -> bool:
        """Return whether others may see that the user has a ticket for an event."""
        is_past = event is not None and event.status == COMPLETED
        return not self.hides_attendance and (is_past or self.shows_future_attendance)


class Day(msgspec.Struct, frozen=True, kw_only=True):
    """What was done for an organization on a UTC day, as far as it was not undone since."""

    followers: int = 0
    likes: int = 0
    participants: int = 0
    ratings: Ratings = {}


class Answer(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What an organization answers to a review of its event."""

    user_id: str
    text: str
    created_at: datetime
    updated_at: datetime


class Review(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A review; whose event it was is kept as it was then."""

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
    answer: Answer | None = None

    def edited(
        self, rating: int, title: str | None, comment: str | None, now: datetime
    ) -> "Review":
        """Return the review with other words; without a title it keeps its own."""
        return replace(
            self,
            rating=rating,
            title=self.title if title is None else title,
            comment=comment,
            updated_at=now,
        )

    def answered(self, user_id: str, text: str, now: datetime) -> "Review":
        """Return the review with an answer, or with that of before in other words."""
        since = now if self.answer is None else self.answer.created_at
        answer = Answer(user_id=user_id, text=text, created_at=since, updated_at=now)
        return replace(self, answer=answer)

    def check_may_answer(self, user_id: str, event: Event | None) -> None:
        """Check that a user created the event, or collaborates on it and has not left.

        Raises:
            ForbiddenError: they did not.
        """
        if user_id not in (event.organizations if event else (self.creator_id,)):
            raise ForbiddenError("only who made the event answers its reviews")


def check_visible(event: Event | None) -> Event:
    """Return an event that anybody may know of.

    Raises:
        NotFoundError: it is not known (yet), or a draft.
    """
    if event is None or not event.visible:
        raise NotFoundError("no such event")
    return event


def check_reviewable(event: Event | None, user_id: str) -> Event:
    """Return an event that somebody may review, if they were there.

    Raises:
        NotFoundError: it is not known (yet).
        InvalidError: it is not over, or one's own.
    """
    found = check_visible(event)
    was_cut_short = found.cancelled_at is not None and found.had_started_by(found.cancelled_at)
    if found.status != COMPLETED and not was_cut_short:
        raise InvalidError("eventId: only completed events are reviewed", field="eventId")
    if user_id in found.organizations:
        raise InvalidError("eventId: one's own event cannot be reviewed", field="eventId")
    return found


def rating(value: int) -> int:
    """Return a rating.

    Raises:
        InvalidError: not from 1 to 5.
    """
    if str(value) not in RATINGS:
        raise InvalidError("rating: expected a whole number from 1 to 5", field="rating")
    return value


def title(value: str) -> str:
    """Return a review's title.

    Raises:
        InvalidError: nothing to see, or longer than 200 characters.
    """
    return texts.line("title", value, MAX_TITLE)


def comment(value: str | None) -> str | None:
    """Return a review's text, ``None`` for an empty one.

    Raises:
        InvalidError: longer than 5,000 characters.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("comment", value, MAX_COMMENT)


def answer(value: str) -> str:
    """Return the text of an answer.

    Raises:
        InvalidError: nothing to see, or longer than 2,000 characters.
    """
    return texts.paragraphs("text", value, MAX_ANSWER)


def average(ratings: Ratings) -> float:
    """Return the average rating to two places, 0 without any."""
    count = sum(ratings.values())
    total = sum(int(one) * many for one, many in ratings.items())
    return round(total / count, 2) if count else 0.0


def counted(ratings: Iterable[int]) -> Ratings:
    """Return how often each rating is among these."""
    return Counter(map(str, ratings))


def contains(name: str | None, part: str) -> bool:
    """Tell whether a name has a text in it; case and accents do not count.

    A text of nothing else is in no name.
    """
    return texts.contains(texts.folded(name or ""), part)
