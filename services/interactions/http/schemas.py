"""Interactions on the wire: what clients send and what they read."""

from collections.abc import Callable, Sequence
from datetime import date
from typing import Annotated, Any, TypeVar

import msgspec

from services.interactions import domain
from services.interactions.application.attendance import Night
from services.interactions.application.people import People, Person
from services.interactions.application.reviews import ReviewPage
from services.interactions.domain import (
    MAX_ANSWER,
    MAX_COMMENT,
    MAX_TITLE,
    RATINGS,
    Day,
    Event,
    Ratings,
    Review,
)
from services.kit.http.paging import Window
from services.kit.http.schemas import Input, View, about
from services.kit.runtime.clock import instant_text

T = TypeVar("T")


EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
RATING = about("From 1 to 5.", 5)
TITLE = about(f"At most {MAX_TITLE} characters.", "Che notte!")
COMMENT = about(f"At most {MAX_COMMENT} characters.", "Suono perfetto, poca coda.")


class ReviewInput(Input, frozen=True, kw_only=True):
    """A review."""

    user_id: Annotated[str, about("Your own id.", EXAMPLE_ID)]
    rating: Annotated[int, RATING]
    title: Annotated[str, TITLE]
    comment: Annotated[str | None, COMMENT] = None


class ReviewChange(Input, frozen=True, kw_only=True):
    """Another rating and other words; without a title the review keeps its own."""

    rating: Annotated[int, RATING]
    title: Annotated[str | None, TITLE] = None
    comment: Annotated[str | None, COMMENT] = None


class AnswerInput(Input, frozen=True):
    """An answer."""

    text: Annotated[str, about(f"At most {MAX_ANSWER} characters.", "Grazie, a presto!")]


class FollowInput(Input, frozen=True):
    """Whom to follow."""

    followed_id: Annotated[str, about("The id of a person or organization.", EXAMPLE_ID)]


class Privacy(Input, frozen=True):
    """What others do not see of somebody: what they like, where they were and will be."""

    hides_likes: Annotated[bool, about("Whether likes are hidden.", example=True)]
    hides_attendance: Annotated[bool, about("Whether nights are hidden.", example=False)]
    shows_future_attendance: Annotated[
        bool, about("Whether others also see events that have not ended yet.", example=False)
    ] = False


class Done(View, frozen=True, kw_only=True):
    """What was done."""

    message: str
    status_code: int


class PersonView(View, frozen=True, kw_only=True):
    """A user in a list; ``followed`` is there, and true, for whom the caller follows."""

    user_id: str
    avatar: str
    name: str
    username: str
    followed: bool = False


class NightView(View, frozen=True, kw_only=True):
    """An event that somebody was at."""

    event_id: str
    reviewed: bool


class AnswerView(View, frozen=True, kw_only=True):
    """What an organization answered."""

    user_id: str
    text: str
    created_at: str
    updated_at: str


class ReviewView(View, frozen=True, kw_only=True):
    """A review."""

    id: str
    event_id: str
    user_id: str
    creator_id: str
    collaborator_ids: list[str]
    rating: int
    title: str
    comment: str | None = None
    created_at: str
    updated_at: str
    answer: AnswerView | None = None


class Statistics(View, frozen=True, kw_only=True):
    """How reviews rated: the average to two places, and how many gave each rating."""

    average_rating: float
    rating_distribution: dict[str, int]
    total_reviews: int


class ListView(View, frozen=True, kw_only=True):
    """A part of a list; of ``totalItems``, ``hidden`` are not shown to the caller."""

    total_items: int
    limit: int
    offset: int
    has_more: bool
    hidden: int = 0


class PersonList(ListView, frozen=True, kw_only=True):
    """Users."""

    items: list[PersonView]


class EventList(ListView, frozen=True, kw_only=True):
    """Ids of events."""

    items: list[str]


class NightList(ListView, frozen=True, kw_only=True):
    """Events that somebody was at."""

    items: list[NightView]


class ReviewList(ListView, frozen=True, kw_only=True):
    """Reviews, and what all of them together gave, as `Statistics`."""

    items: list[ReviewView]
    average_rating: float
    rating_distribution: dict[str, int]
    total_reviews: int


class Counts(Statistics, frozen=True, kw_only=True):
    """What was done and not undone since; reviews as `Statistics`."""

    likes: int
    participants: int


class DayCounts(Counts, frozen=True, kw_only=True):
    """What was done for an organization on a UTC day."""

    day: str
    followers: int


class EventCounts(Counts, frozen=True, kw_only=True):
    """What was done about an event until now."""

    event_id: str
    name: str


class EventCountsList(ListView, frozen=True, kw_only=True):
    """Events with what is counted about them."""

    items: list[EventCounts]


class InsightsView(View, frozen=True, kw_only=True):
    """Each day of a period, and events with most participants first."""

    days: list[DayCounts]
    events: EventCountsList


class Everybody(View, frozen=True, kw_only=True):
    """Who follows somebody, and whom they follow."""

    followers: list[PersonView]
    total_followers: int
    following: list[PersonView]
    total_following: int


class IsFollowing(View, frozen=True):
    """Whether somebody follows somebody."""

    is_following: bool


class IsBlocking(View, frozen=True):
    """Whether somebody blocks somebody."""

    is_blocking: bool


class HasLiked(View, frozen=True):
    """Whether somebody likes an event."""

    has_liked: bool


class HasParticipated(View, frozen=True):
    """Whether somebody was at an event, and reviewed it."""

    has_participated: bool
    has_reviewed: bool


def part(
    items: Sequence[T],
    view: Callable[[T], Any],
    asked: Window,
    limit: str | None,
    total: int,
    hidden: int = 0,
) -> dict[str, Any]:
    """Return the fields of a list; where no limit was given, it is how many items there are."""
    return {
        "items": [view(item) for item in items],
        "total_items": total,
        "limit": asked.limit if limit else len(items),
        "offset": asked.offset,
        "has_more": asked.offset + len(items) < total - hidden,
        "hidden": hidden,
    }


def person(one: Person) -> PersonView:
    """Return a user for a list."""
    user = one.user
    return PersonView(
        user_id=one.id,
        avatar=user.avatar,
        name=user.name,
        username=user.username,
        followed=one.followed,
    )


def people(found: People, asked: Window, limit: str | None) -> PersonList:
    """Return a list of users."""
    return PersonList(**part(found.items, person, asked, limit, found.total, found.hidden))


def night(one: Night) -> NightView:
    """Return somebody's night for a list."""
    return NightView(event_id=one.event_id, reviewed=one.reviewed)


def review(one: Review) -> ReviewView:
    """Return a review."""
    fields = msgspec.structs.asdict(one)
    answer = fields.pop("answer")
    return ReviewView(
        **_with_texts(fields),
        answer=answer and AnswerView(**_with_texts(msgspec.structs.asdict(answer))),
    )


def _with_texts(fields: dict[str, Any]) -> dict[str, Any]:
    moments = {name: instant_text(fields[name]) for name in ("created_at", "updated_at")}
    return {**fields, **moments}


def statistics(ratings: Ratings) -> dict[str, Any]:
    """Return the fields that tell how reviews rated."""
    return {
        "average_rating": domain.average(ratings),
        "rating_distribution": {one: ratings.get(one, 0) for one in RATINGS},
        "total_reviews": sum(ratings.values()),
    }


def reviews(page: ReviewPage, limit: str | None) -> ReviewList:
    """Return a list of reviews."""
    fields = statistics(page.ratings)
    total = fields["total_reviews"]
    return ReviewList(**part(page.items, review, page.window, limit, total), **fields)


def day(on: date, counted: Day) -> DayCounts:
    """Return what was done on a day."""
    return DayCounts(day=on.isoformat(), followers=counted.followers, **_counts(counted))


def event(one: tuple[str, Event]) -> EventCounts:
    """Return what was done about an event."""
    event_id, counted = one
    return EventCounts(event_id=event_id, name=counted.name or "", **_counts(counted))


def _counts(counted: Day | Event) -> dict[str, Any]:
    numbers = {"likes": counted.likes, "participants": counted.participants}
    return {**numbers, **statistics(counted.ratings)}
