"""Interfaces to the repositories of the interactions service."""

from collections.abc import Collection, Mapping, Sequence
from datetime import date, datetime
from typing import Literal, Protocol, TypeVar

from services.interactions.domain import (
    Day,
    Event,
    HiddenContent,
    NewEntry,
    Ratings,
    RelationEntry,
    Review,
    ReviewFilter,
)
from services.kit.http.paging import Window

Name_co = TypeVar("Name_co", bound=str, covariant=True)


class Relation(Protocol[Name_co]):
    """A set of unique (target, user) pairs, such as the likes of events.

    The target is the liked or attended event, or the followed or blocked user. Every change updates
    the target's counter and increments its revision.
    """

    @property
    def name(self) -> Name_co:
        """The relation's name. Its literal type lets mypy detect swapped relations."""
        ...

    async def exists(self, target: str, user_id: str) -> bool: ...
    async def add(
        self, target: str, user_id: str, at: datetime, *, hidden: bool = False
    ) -> int | None:
        """Store a like, attendance, follow or block, and return the target's new revision.

        The target is the liked or attended event, or the followed or blocked user. Return None if
        the target does not exist.
        """
        ...

    async def add_missing(
        self, target: str, entries: Sequence[NewEntry]
    ) -> tuple[Sequence[NewEntry], int | None]:
        """Store the entries that an event or user does not have yet. `entries` must not be empty.

        An unknown target is created, because an order can arrive before its event.

        Returns:
            The added entries, and the target's new revision or None if nothing was added.
        """
        ...

    async def touch(self, target: str) -> int | None:
        """Increment and return the revision of an event or user, or None if it is unknown.

        The write makes concurrent transactions on that document conflict and retry.
        """
        ...

    async def remove(self, target: str, user_id: str) -> int | None:
        """Delete a like, attendance, follow or block, and return the target's new revision.

        The target is the liked or attended event, or the followed or blocked user. Return None if
        there was nothing to delete.
        """
        ...

    async def users(
        self,
        target: str,
        window: Window,
        *,
        first: Collection[str] = (),
        needs_opt_in: bool = False,
        exclude: Collection[str] = (),
    ) -> Sequence[str]:
        """Return a page of the IDs of users who like, attend, follow or block `target`.

        The newest entry comes first, and hidden entries are omitted. With `needs_opt_in`, only
        users who agreed to show their future attendance are listed.

        Users in `first` are listed before all others. Users in `exclude` are omitted.
        """
        ...

    async def count_hidden(
        self, target: str, *, needs_opt_in: bool = False, exclude: Collection[str] = ()
    ) -> int:
        """Count an event's likes or participants that are hidden by privacy settings.

        With `needs_opt_in`, users who have not agreed to show future attendance also count as
        hidden. Users in `exclude` are not counted.
        """
        ...

    async def count_among(self, target: str, user_ids: Collection[str]) -> int:
        """Count the given users who like, attend, follow or block `target`."""
        ...

    async def list_entries(
        self, user_id: str, window: Window, *, oldest: bool = False, exclude: Collection[str] = ()
    ) -> Sequence[RelationEntry]:
        """Return a page of a user's likes, attendance, follows or blocks.

        The newest entry comes first, unless `oldest` is set. Targets in `exclude` are omitted.
        """
        ...

    async def count(self, user_id: str, *, exclude: Collection[str] = ()) -> int:
        """Count a user's likes, attended events, follows or blocks, including hidden ones.

        Targets in `exclude` are not counted.
        """
        ...

    async def hidden_event_ids(self, user_id: str, hidden: HiddenContent) -> set[str]:
        """Return the IDs of the events that a user likes or attends and moderation hides."""
        ...

    async def set_visibility(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        """Apply a user's privacy settings to all of their stored likes or attendance."""
        ...

    async def erase_user(self, user_id: str) -> int:
        """Delete a user's likes, attendance, follows or blocks, and return the count.

        The affected totals and daily statistics are decremented. One call handles only as many
        documents as the transaction's write budget allows.
        """
        ...

    async def delete_for_target(self, target: str) -> int:
        """Delete the likes, attendance, follows or blocks that an event or user received.

        Return the count. One call handles only as many documents as the transaction's write budget
        allows.
        """
        ...


Likes = Relation[Literal["likes"]]
Attendance = Relation[Literal["attendance"]]
Follows = Relation[Literal["follows"]]
Blocks = Relation[Literal["blocks"]]


class Reviews(Protocol):
    """Repository of reviews. It also maintains the rating counts of events and organizers."""

    async def get(self, event_id: str, user_id: str) -> Review | None: ...
    async def insert(self, review: Review) -> int | None:
        """Store a review, and return the event's new revision or None for a duplicate."""
        ...

    async def replace(self, old: Review, new: Review) -> int: ...
    async def remove(self, review: Review) -> int:
        """Remove a review and return the event's revision."""
        ...

    async def page(self, review_filter: ReviewFilter, window: Window) -> Sequence[Review]: ...
    async def ratings(self, review_filter: ReviewFilter) -> Ratings: ...
    async def list_hidden(self, review_filter: ReviewFilter) -> Sequence[Review]:
        """Return up to 5,000 reviews that the filter excludes only because they are hidden."""
        ...

    async def reviewed_event_ids(
        self, event_ids: Sequence[str], user_id: str
    ) -> Collection[str]: ...
    async def erase_event(self, event_id: str) -> None: ...
    async def erase_user(self, user_id: str) -> int: ...
    async def delete_replies_by(self, user_id: str) -> int: ...
    async def anonymize_organizer(self, user_id: str) -> int:
        """Remove an organizer's ID from events and reviews. Return the number of reviews.

        One call handles only as many documents as the transaction's write budget allows.
        """
        ...


class PageViews(Protocol):
    """Repository of the page views per event and UTC day."""

    async def daily_key(self, day: date) -> bytes:
        """Return the random key for hashing a day's visits. It is deleted after the day ends."""
        ...

    async def add(self, event_id: str, day: date, visit_hash: str) -> bool:
        """Count a visit unless its hash is known. Return whether the visit was counted."""
        ...

    async def by_day(self, creator_id: str, first: date, last: date) -> Mapping[str, int]: ...
    async def by_event(self, creator_id: str, event_ids: Sequence[str]) -> Mapping[str, int]: ...
    async def erase_event(self, event_id: str) -> None: ...


class Insights(Protocol):
    """Repository of an organization's statistics per day and per event.

    Undoing an action decrements the day of the original action, so the daily counts always add up
    to the current totals.
    """

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]: ...
    async def events(
        self, organization_id: str, window: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        """Return a page of the non-draft events an organization created, and their total count.

        The event with the most participants comes first.
        """
        ...

    async def credit_creator(self, event_id: str, creator_id: str) -> None:
        """Add an event's existing likes and attendance to its creator's daily statistics.

        This applies only while the local copy of the event has no creator, such as when an order
        arrives before the event itself.
        """
        ...

    async def erase_event(self, event_id: str) -> None:
        """Subtract an event's likes and participants from its creator's daily statistics.

        Call this before deleting the event.
        """
        ...

    async def detach_events(self, creator_id: str) -> Sequence[str]:
        """Remove a creator from a small batch of events, and return the IDs of the events."""
        ...

    async def delete_daily_counts(self, organization_id: str) -> int:
        """Delete an organization's daily counts, and return the number of days."""
        ...


class PurchaseTimes(Protocol):
    """Stores the latest order confirmation and full refund time per buyer and event."""

    async def record(
        self, event_id: str, times: Mapping[str, datetime], *, refund: bool
    ) -> Sequence[str]:
        """Record confirmation or refund times by user ID. Return the IDs that have tickets."""
        ...

    async def erase_user(self, user_id: str) -> None: ...
    async def erase_event(self, event_id: str) -> None: ...


class Suggestions(Protocol):
    """Queries for people to follow, and the opt-outs from being suggested."""

    async def followed_by(self, user_ids: Sequence[str], limit: int) -> Mapping[str, Sequence[str]]:
        """Return the IDs of the accounts that each user followed last, at most `limit` each."""
        ...

    async def connected_to(self, user_id: str, other_ids: Collection[str]) -> set[str]:
        """Return those of `other_ids` that a user follows, blocks or is blocked by."""
        ...

    async def set_opt_out(self, user_id: str, *, is_opted_out: bool) -> None:
        """Store whether a user must not be suggested. An opt-out also survives a restore."""
        ...


class Privacy(Protocol):
    """Repository of users' privacy settings."""

    async def set_visibility(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        """Store a user's privacy settings. Return False if the user is unknown.

        `likes` and `attendance` are True to hide that activity. `shows_future` is True to show
        attendance at upcoming events.
        """
        ...

    async def lock(self, user_ids: Sequence[str]) -> None:
        """Make concurrent changes of these users' settings conflict with this transaction."""
        ...
