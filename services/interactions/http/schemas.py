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
    MAX_COMMENT,
    MAX_REPLY,
    MAX_TITLE,
    RATINGS,
    Day,
    Event,
    Ratings,
    Review,
)
from services.kit.http.paging import Window
from services.kit.http.schemas import (
    CursorPage,
    Date,
    Input,
    Timestamp,
    View,
    about,
)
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


class ReplyInput(Input, frozen=True):
    """An organizer's reply to a review."""

    text: Annotated[str, about(f"Reply text, at most {MAX_REPLY} characters.", "Grazie, a presto!")]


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
    hides_from_suggestions: Annotated[
        bool | None,
        about(
            "Whether the user is never suggested to others. Omit it to keep the setting.",
            example=False,
        ),
    ] = None


class Done(View, frozen=True, kw_only=True):
    """Confirmation that the request succeeded."""

    message: Annotated[str, about("Confirmation in English. The wording can change.")]
    status_code: Annotated[int, about("HTTP status code of the response.")]


class PersonView(View, frozen=True, kw_only=True):
    """A user in a list."""

    user_id: Annotated[str, about("ID of the user.")]
    avatar: Annotated[str, about("URL of the avatar image.")]
    name: Annotated[str, about("Display name of the user.")]
    username: Annotated[str, about("Unique username.")]
    followed: Annotated[
        bool, about("Whether the caller follows the user. Only in participant lists.")
    ] = False


class ParticipationView(View, frozen=True, kw_only=True):
    """An event that a user has a ticket for, and whether the user reviewed it."""

    event_id: Annotated[str, about("ID of the event.")]
    reviewed: Annotated[bool, about("Whether the user reviewed the event.")]


class ReplyView(View, frozen=True, kw_only=True):
    """An organizer's reply to a review."""

    user_id: Annotated[str, about("User ID of the organization that last wrote the reply.")]
    text: Annotated[str, about("Text of the reply.")]
    created_at: Annotated[Timestamp, about("Time at which the reply was first written.")]
    updated_at: Annotated[Timestamp, about("Time of the last edit, or else of creation.")]


class ReviewView(View, frozen=True, kw_only=True):
    """A review of an event, with the organizer's reply if there is one.

    In the lists of a user or an organization, the `eventId` of an unlisted event is the nil UUID,
    except for the review's author and the event's organizers.
    """

    id: Annotated[str, about("ID of the review.")]
    event_id: Annotated[str, about("ID of the event.")]
    user_id: Annotated[str, about("User ID of the author.")]
    creator_id: Annotated[str, about("User ID of the organization that created the event.")]
    collaborator_ids: Annotated[list[str], about("User IDs of the event's co-hosts.")]
    rating: Annotated[int, about("Rating from 1 (worst) to 5 (best).")]
    title: Annotated[str, about("Headline of the review.")]
    comment: Annotated[str | None, about("Text of the review.")] = None
    created_at: Annotated[Timestamp, about("Time at which the review was written.")]
    updated_at: Annotated[Timestamp, about("Time of the last edit, or else of creation.")]
    reply: Annotated[ReplyView | None, about("The organizer's reply, if any.")] = None


class Statistics(View, frozen=True, kw_only=True):
    """The average rating, rounded to two decimals, and the number of reviews per rating."""

    average_rating: Annotated[
        float, about("Mean rating, rounded to two decimals. 0 without reviews.")
    ]
    rating_distribution: Annotated[
        dict[str, int], about("Number of reviews for each rating from 1 to 5.")
    ]
    total_reviews: Annotated[int, about("Number of reviews that the statistics cover.")]


class ListView(View, frozen=True, kw_only=True):
    """A page of a list."""

    total_items: Annotated[int, about("Number of matching items on all pages.")]
    limit: Annotated[int, about("The requested page size, or else the number of returned items.")]
    offset: Annotated[int, about("Number of items that were skipped.")]
    has_more: Annotated[bool, about("Whether another page follows.")]
    hidden: Annotated[int, about("Number of items in `totalItems` that the caller cannot see.")] = 0


class PersonList(ListView, frozen=True, kw_only=True):
    """A page of users."""

    items: Annotated[list[PersonView], about("The users on this page.")]


class BlockedUserPage(CursorPage[PersonView], frozen=True, kw_only=True):
    """A page of blocked users."""

    items: Annotated[list[PersonView], about("The blocked users on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class EventList(ListView, frozen=True, kw_only=True):
    """A page of event IDs."""

    items: Annotated[list[str], about("The event IDs on this page.")]


class ParticipationList(ListView, frozen=True, kw_only=True):
    """A page of the events that a user has tickets for."""

    items: Annotated[list[ParticipationView], about("The attended events on this page.")]


class ReviewList(ListView, frozen=True, kw_only=True):
    """A page of reviews, with rating statistics over all matching reviews."""

    items: Annotated[list[ReviewView], about("The reviews on this page.")]
    average_rating: Annotated[
        float, about("Mean rating, rounded to two decimals. 0 without reviews.")
    ]
    rating_distribution: Annotated[
        dict[str, int], about("Number of reviews for each rating from 1 to 5.")
    ]
    total_reviews: Annotated[int, about("Number of reviews that the statistics cover.")]


class Counts(Statistics, frozen=True, kw_only=True):
    """Numbers of likes and participants, with rating statistics."""

    likes: Annotated[int, about("Number of likes.")]
    participants: Annotated[int, about("Number of users with a ticket.")]


class DayCounts(Counts, frozen=True, kw_only=True):
    """An organization's new followers, likes, participants and reviews on one UTC day."""

    day: Annotated[Date, about("The day, in UTC.")]
    followers: Annotated[int, about("Number of new followers.")]


class EventCounts(Counts, frozen=True, kw_only=True):
    """The current totals of likes, participants and reviews for an event."""

    event_id: Annotated[str, about("ID of the event.")]
    name: Annotated[str, about("Title of the event.")]


class EventCountsList(CursorPage[EventCounts], frozen=True, kw_only=True):
    """A page of events with their totals."""

    items: Annotated[list[EventCounts], about("The events on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class InsightsView(View, frozen=True, kw_only=True):
    """An organization's statistics per day, and per event with the best attended first."""

    days: Annotated[list[DayCounts], about("Statistics for each day of the period.")]
    events: Annotated[EventCountsList, about("A page of totals per event, best attended first.")]


class FollowOverview(View, frozen=True, kw_only=True):
    """A user's followers and followed accounts."""

    followers: Annotated[list[PersonView], about("The 100 newest followers.")]
    total_followers: Annotated[int, about("Number of all followers.")]
    following: Annotated[list[PersonView], about("The 100 most recently followed accounts.")]
    total_following: Annotated[int, about("Number of all followed accounts.")]


class IsFollowing(View, frozen=True):
    """Whether one user follows another."""

    is_following: Annotated[bool, about("Whether the user follows the other user.")]


class IsBlocking(View, frozen=True):
    """Whether one user blocks another."""

    is_blocking: Annotated[bool, about("Whether the caller blocks the other user.")]


class HasLiked(View, frozen=True):
    """Whether a user likes an event."""

    has_liked: Annotated[bool, about("Whether the user has a like that the caller may see.")]


class HasParticipated(View, frozen=True):
    """Whether a user has a ticket for an event, and whether they reviewed it."""

    has_participated: Annotated[
        bool, about("Whether the user has a ticket, as far as the caller may know.")
    ]
    has_reviewed: Annotated[bool, about("Whether the user reviewed the event.")]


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
    reply = fields.pop("reply")
    return ReviewView(
        **_with_formatted_times(fields),
        reply=reply and ReplyView(**_with_formatted_times(msgspec.structs.asdict(reply))),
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
