"""What the use cases need from outside."""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime
from typing import NamedTuple, Protocol

from services.contracts.errors import ConflictError
from services.interactions.domain import Day, Event, Ratings, Review, User
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction


class Tie(NamedTuple):
    """One of somebody's likes, nights, or people they follow: its id, and since when."""

    target: str
    created_at: datetime


class Relation(Protocol):
    """Who likes an event, was at it, follows or blocks a user: each pair once.

    The event or user is the target. It counts its pairs, and its revision grows with each change.
    """

    async def exists(self, target: str, user_id: str) -> bool: ...
    async def add(
        self,
        target: str,
        user_id: str,
        at: datetime,
        *,
        hidden: bool = False,
        early: bool = False,
        opted_in: bool = False,
    ) -> int | None:
        """Store a pair and return the target's revision, ``None`` where there is no target.

        `early`: the pair may be told of before its target is.
        `opted_in`: the user agreed to appear in lists that need an opt-in.
        """
        ...

    async def touch(self, target: str) -> int | None:
        """Raise a target's revision and return it: whatever else changes it meanwhile waits."""
        ...

    async def remove(self, target: str, user_id: str) -> int | None:
        """Remove a pair and return the target's revision, ``None`` where there was none."""
        ...

    async def users(
        self, target: str, asked: Window, *, first: Collection[str] = (), needs_opt_in: bool = False
    ) -> Sequence[str]:
        """Return who does not hide it, newest first, but some before all others."""
        ...

    async def hidden(self, target: str, *, needs_opt_in: bool = False) -> int:
        """Return how many hide it."""
        ...

    async def ties(self, user_id: str, asked: Window, *, oldest: bool = False) -> Sequence[Tie]:
        """Return somebody's, newest first."""
        ...

    async def count(self, user_id: str) -> int:
        """Return how many somebody has."""
        ...

    async def hide(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        """Hide or show all of somebody's."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Remove all of somebody's and return how many there were."""
        ...

    async def forget_target(self, target: str) -> int:
        """Remove all pairs of a target and return how many there were."""
        ...


class Scope(NamedTuple):
    """Whose reviews are meant: ``field`` names one of a review, ``rating`` only those of one."""

    field: str
    value: str
    rating: int | None = None


class Reviews(Protocol):
    """The stored reviews, and their ratings counted for the event and for who made it."""

    async def get(self, event_id: str, user_id: str) -> Review | None: ...
    async def insert(self, review: Review) -> int | None:
        """Store a review and return the event's revision, ``None`` where there is one already."""
        ...

    async def replace(self, old: Review, new: Review) -> int: ...
    async def remove(self, review: Review) -> int:
        """Remove a review and return the event's revision."""
        ...

    async def page(self, scope: Scope, asked: Window) -> Sequence[Review]: ...
    async def ratings(self, scope: Scope) -> Ratings: ...
    async def reviewed(self, event_ids: Sequence[str], user_id: str) -> Collection[str]: ...
    async def forget_event(self, event_id: str) -> None: ...
    async def forget_user(self, user_id: str) -> int: ...
    async def forget_answers(self, user_id: str) -> int: ...
    async def clear_maker(self, user_id: str) -> int:
        """Take somebody's name off reviews of their events; return how many."""
        ...


class Insights(Protocol):
    """What is counted for organizations, a day and an event each, together with what it counts.

    A change is counted on the day of what it is about: a like that is taken back is missing from
    the day when it was made. So all days together equal the present counters.
    """

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]: ...
    async def events(
        self, organization_id: str, asked: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        """Return events that an organization published, by participants, and how many there are."""
        ...

    async def adopt_event(self, event_id: str, creator_id: str) -> None:
        """Count what was done about an event before its creator was known, if it was not."""
        ...

    async def forget_event(self, event_id: str) -> None:
        """Take what was done about an event off the days; to be called before it is removed."""
        ...

    async def forget_organization(self, organization_id: str) -> int:
        """Delete all days of an organization; return how many."""
        ...


class PurchaseTimes(Protocol):
    """When each buyer's last order for an event was confirmed, and when their last ticket went."""

    async def note(self, event_id: str, user_id: str, at: datetime, *, refund: bool) -> bool:
        """Store the time of a confirmation or refund; tell whether the newest is a confirmation."""
        ...

    async def forget_user(self, user_id: str) -> None: ...
    async def forget_event(self, event_id: str) -> None: ...


class Privacy(Protocol):
    """What users hide."""

    async def hide(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        """Store what somebody hides; ``False`` where they are not known."""
        ...


@dataclass(frozen=True, kw_only=True)
class Ports:
    """What all use cases stand on; each class of them extends it.

    `group_commit` is for the short work that many do at once about the same event or organization:
    what one of them stores, the others do not read before the commit.
    """

    events: Replica[Event]
    users: Replica[User]
    reviews: Reviews
    insights: Insights
    privacy: Privacy
    likes: Relation
    attendance: Relation
    purchase_times: PurchaseTimes
    follows: Relation
    blocks: Relation
    outbox: Outbox
    transaction: Transaction
    group_commit: Transaction
    clock: Clock = utc_now

    async def add_once(
        self, relation: Relation, target: str, user_id: str, add: Callable[[], Awaitable[None]]
    ) -> bool:
        """Commit work that adds a pair; ``False`` if a majority has that pair already."""
        if await relation.exists(target, user_id):
            return False
        try:
            await self.group_commit(add)
        except ConflictError as error:
            if error.code != "no-change":
                raise
        else:
            return True

        # It met a pair that a failover may still undo. A commit waits until what it read is safe.
        async def unless_there() -> bool:
            if await relation.exists(target, user_id):
                return False
            await add()
            return True

        return await self.transaction(unless_there)
