"""Interfaces to the repositories of the interactions service."""

from collections.abc import Collection, Mapping, Sequence
from datetime import date, datetime
from typing import Literal, Protocol, TypeVar

from services.interactions.domain import Day, Event, Ratings, RelationEntry, Review, ReviewFilter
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
        self,
        target: str,
        user_id: str,
        at: datetime,
        *,
        hidden: bool = False,
        create_target: bool = False,
        opted_in: bool = False,
    ) -> int | None:
        """Store a pair, and return the target's new revision or None if it does not exist.

        Set `create_target` if the pair can arrive before its target. Set `opted_in` if the user
        agreed to appear in lists that require an opt-in.
        """
        ...

    async def touch(self, target: str) -> int | None:
        """Increment and return a target's revision, so that concurrent changes conflict."""
        ...

    async def remove(self, target: str, user_id: str) -> int | None:
        """Delete a pair, and return the target's new revision or None if there was no pair."""
        ...

    async def users(
        self,
        target: str,
        window: Window,
        *,
        first: Collection[str] = (),
        needs_opt_in: bool = False,
    ) -> Sequence[str]:
        """Return the user IDs of a target's visible pairs, newest first.

        Users in `first` are listed before all others.
        """
        ...

    async def hidden(self, target: str, *, needs_opt_in: bool = False) -> int:
        """Count the pairs of a target that are hidden by privacy settings."""
        ...

    async def entries(
        self, user_id: str, window: Window, *, oldest: bool = False
    ) -> Sequence[RelationEntry]:
        """Return a page of a user's likes, attendance, follows or blocks.

        The newest entry comes first, unless `oldest` is set.
        """
        ...

    async def count(self, user_id: str) -> int:
        """Count a user's entries in this relation."""
        ...

    async def hide(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        """Set the visibility of all of a user's entries in this relation."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Delete a user's entries in this relation, and return the count."""
        ...

    async def forget_target(self, target: str) -> int:
        """Delete the entries that point to an event or user, and return the count."""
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
    async def reviewed(self, event_ids: Sequence[str], user_id: str) -> Collection[str]: ...
    async def forget_event(self, event_id: str) -> None: ...
    async def forget_user(self, user_id: str) -> int: ...
    async def forget_answers(self, user_id: str) -> int: ...
    async def anonymize_organizer(self, user_id: str) -> int:
        """Remove an organizer's ID from events and reviews. Return the number of reviews."""
        ...


class Insights(Protocol):
    """Repository of an organization's statistics per day and per event.

    Undoing an action decrements the day of the original action, so the daily counts always add up
    to the current totals.
    """

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]: ...
    async def events(
        self, organization_id: str, window: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        """Return a page of an organization's non-draft events by attendance, and their total."""
        ...

    async def credit_creator(self, event_id: str, creator_id: str) -> None:
        """Credit an event's earlier activity to its creator when the creator becomes known."""
        ...

    async def forget_event(self, event_id: str) -> None:
        """Subtract an event's activity from the daily counts. Call this before deleting it."""
        ...

    async def forget_organization(self, organization_id: str) -> int:
        """Delete an organization's daily counts, and return the number of days."""
        ...


class PurchaseTimes(Protocol):
    """Stores the latest order confirmation and full refund time per buyer and event."""

    async def record(self, event_id: str, user_id: str, at: datetime, *, refund: bool) -> bool:
        """Record a confirmation or refund time. Return whether the buyer still has tickets."""
        ...

    async def forget_user(self, user_id: str) -> None: ...
    async def forget_event(self, event_id: str) -> None: ...


class Privacy(Protocol):
    """Repository of users' privacy settings."""

    async def hide(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        """Store a user's privacy settings. Return False if the user is unknown."""
        ...
