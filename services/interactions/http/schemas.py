"""Request and response bodies of the interactions API."""

from collections.abc import Callable, Sequence
from datetime import date
from typing import Annotated, Any, TypeVar

import msgspec

from services.interactions import domain
from services.interactions.application.attendance import Participation
from services.interactions.application.reviews import ReviewPage
from services.interactions.application.user_lists import ListedUser, UserPage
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
RATING = about("Rating from 1 to 5.", 5)
TITLE = about(f"Review title, at most {MAX_TITLE} characters.", "Che notte!")
COMMENT = about(f"Review text, at most {MAX_COMMENT} characters.", "Suono perfetto, poca coda.")


class ReviewInput(Input, frozen=True, kw_only=True):
    """A new review."""

    user_id: Annotated[str, about("The caller's user ID.", EXAMPLE_ID)]
    rating: Annotated[int, RATING]
    title: Annotated[str, TITLE]
    comment: Annotated[str | None, COMMENT] = None


class ReviewChange(Input, frozen=True, kw_only=True):
    """An update of a review. If `title` is omitted, the current title is retained."""

    rating: Annotated[int, RATING]
    title: Annotated[str | None, TITLE] = None
    comment: Annotated[str | None, COMMENT] = None


class AnswerInput(Input, frozen=True):
    """An organizer's reply to a review."""

    text: Annotated[
        str, about(f"Reply text, at most {MAX_ANSWER} characters.", "Grazie, a presto!")
    ]


class FollowInput(Input, frozen=True):
    """Request to follow an account."""

    followed_id: Annotated[str, about("ID of the member or organization to follow.", EXAMPLE_ID)]


class Privacy(Input, frozen=True):
    """Settings that hide a user's likes and event attendance from other users."""

    hides_likes: Annotated[bool, about("Whether likes are hidden.", example=True)]
    hides_attendance: Annotated[bool, about("Whether attended events are hidden.", example=False)]
    shows_future_attendance: Annotated[
        bool, about("Whether other users can see attendance at upcoming events.", example=False)
    ] = False


class Done(View, frozen=True, kw_only=True):
    """Confirmation that the request succeeded."""

    message: str
    status_code: int


class PersonView(View, frozen=True, kw_only=True):
    """A user in a list. In participant lists, `followed` marks users the caller follows."""

    user_id: str
    avatar: str
    name: str
    username: str
    followed: bool = False


class ParticipationView(View, frozen=True, kw_only=True):
    """An event that a user has a ticket for, and whether the user reviewed it."""

    event_id: str
    reviewed: bool


class AnswerView(View, frozen=True, kw_only=True):
    """An organizer's reply to a review."""

    user_id: str
    text: str
    created_at: str
    updated_at: str


class ReviewView(View, frozen=True, kw_only=True):
    """A review of an event, with the organizer's reply if there is one.

    In the lists of a user or an organization, the `eventId` of an unlisted event is the nil UUID,
    except for the review's author and the event's organizers.
    """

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
    """The average rating, rounded to two decimals, and the number of reviews per rating."""

    average_rating: float
    rating_distribution: dict[str, int]
    total_reviews: int


class ListView(View, frozen=True, kw_only=True):
    """A page of a list. `hidden` counts the items in `totalItems` that the caller cannot see."""

    total_items: int
    limit: int
    offset: int
    has_more: bool
    hidden: int = 0


class PersonList(ListView, frozen=True, kw_only=True):
    """A page of users."""

    items: list[PersonView]


class EventList(ListView, frozen=True, kw_only=True):
    """A page of event IDs."""

    items: list[str]


class ParticipationList(ListView, frozen=True, kw_only=True):
    """A page of the events that a user has tickets for."""

    items: list[ParticipationView]


class ReviewList(ListView, frozen=True, kw_only=True):
    """A page of reviews, with rating statistics over all matching reviews."""

    items: list[ReviewView]
    average_rating: float
    rating_distribution: dict[str, int]
    total_reviews: int


class Counts(Statistics, frozen=True, kw_only=True):
    """Numbers of likes and participants, with rating statistics."""

    likes: int
    participants: int


class DayCounts(Counts, frozen=True, kw_only=True):
    """An organization's new followers, likes, participants and reviews on one UTC day."""

    day: str
    followers: int


class EventCounts(Counts, frozen=True, kw_only=True):
    """The current totals of likes, participants and reviews for an event."""

    event_id: str
    name: str


class EventCountsList(ListView, frozen=True, kw_only=True):
    """A page of events with their totals."""

    items: list[EventCounts]


class InsightsView(View, frozen=True, kw_only=True):
    """An organization's statistics per day, and per event with the best attended first."""

    days: list[DayCounts]
    events: EventCountsList


class FollowOverview(View, frozen=True, kw_only=True):
    """A user's followers and followed accounts."""

    followers: list[PersonView]
    total_followers: int
    following: list[PersonView]
    total_following: int


class IsFollowing(View, frozen=True):
    """Whether one user follows another."""

    is_following: bool


class IsBlocking(View, frozen=True):
    """Whether one user blocks another."""

    is_blocking: bool


class HasLiked(View, frozen=True):
    """Whether a user likes an event."""

    has_liked: bool


class HasParticipated(View, frozen=True):
    """Whether a user has a ticket for an event, and whether they reviewed it."""

    has_participated: bool
    has_reviewed: bool


def page_fields(
    items: Sequence[T],
    view: Callable[[T], Any],
    window: Window,
    limit: str | None,
    total: int,
    hidden: int = 0,
) -> dict[str, Any]:
    """Build the fields of a paginated response.

    If the request had no `limit` parameter, the response's `limit` is the number of returned items.
    """
    return {
        "items": [view(item) for item in items],
        "total_items": total,
        "limit": window.limit if limit else len(items),
        "offset": window.offset,
        "has_more": window.offset + len(items) < total - hidden,
        "hidden": hidden,
    }


def person(item: ListedUser) -> PersonView:
    """Build the API representation of a listed user."""
    user = item.user
    return PersonView(
        user_id=item.id,
        avatar=user.avatar,
        name=user.name,
        username=user.username,
        followed=item.followed,
    )


def user_list(page: UserPage, window: Window, limit: str | None) -> PersonList:
    """Build the response body for a page of users."""
    return PersonList(**page_fields(page.items, person, window, limit, page.total, page.hidden))


def participation(item: Participation) -> ParticipationView:
    """Build the API representation of an attended event."""
    return ParticipationView(event_id=item.event_id, reviewed=item.reviewed)


def review(item: Review) -> ReviewView:
    """Build the API representation of a review."""
    fields = msgspec.structs.asdict(item)
    answer = fields.pop("answer")
    return ReviewView(
        **_with_formatted_times(fields),
        answer=answer and AnswerView(**_with_formatted_times(msgspec.structs.asdict(answer))),
    )


def _with_formatted_times(fields: dict[str, Any]) -> dict[str, Any]:
    moments = {name: instant_text(fields[name]) for name in ("created_at", "updated_at")}
    return {**fields, **moments}


def statistics(ratings: Ratings) -> dict[str, Any]:
    """Build the rating statistics fields of a response."""
    return {
        "average_rating": domain.average(ratings),
        "rating_distribution": {rating: ratings.get(rating, 0) for rating in RATINGS},
        "total_reviews": sum(ratings.values()),
    }


def reviews(page: ReviewPage, limit: str | None) -> ReviewList:
    """Build the response body for a page of reviews."""
    fields = statistics(page.ratings)
    total = fields["total_reviews"]
    return ReviewList(**page_fields(page.items, review, page.window, limit, total), **fields)


def day(on: date, counts: Day) -> DayCounts:
    """Build the API representation of one day's counts."""
    return DayCounts(day=on.isoformat(), followers=counts.followers, **_counts(counts))


def event(item: tuple[str, Event]) -> EventCounts:
    """Build the API representation of an event's totals."""
    event_id, counts = item
    return EventCounts(event_id=event_id, name=counts.name or "", **_counts(counts))


def _counts(counts: Day | Event) -> dict[str, Any]:
    numbers = {"likes": counts.likes, "participants": counts.participants}
    return {**numbers, **statistics(counts.ratings)}
