"""In-memory fakes of the interactions repositories."""

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import date, datetime
from typing import Any, Generic, TypeVar

from msgspec.structs import replace

from fakes import Database, Replica, Table
from services.contracts.errors import ConflictError
from services.interactions.domain import (
    Day,
    Event,
    HiddenContent,
    NewEntry,
    Ratings,
    RelationEntry,
    Review,
    ReviewFilter,
    User,
    count_ratings,
)
from services.kit.http.paging import Window

EVERYTHING = Window(1_000, 0)
Name = TypeVar("Name", bound=str)


class Relation(Generic[Name]):
    """In-memory relation that maintains a counter on its targets."""

    def __init__(
        self, database: Database, name: Name, targets: Replica[Any], counter: str = ""
    ) -> None:
        self.name = name
        self._rows: Table[tuple[str, str, datetime, bool]] = Table(database)
        self._revisions: Table[int] = Table(database)
        self._targets = targets
        self._counter = counter
        self._opted_in: Table[bool] = Table(database)

    async def exists(self, target: str, user_id: str) -> bool:
        return f"{target}:{user_id}" in self._rows

    async def add(
        self, target: str, user_id: str, at: datetime, *, hidden: bool = False
    ) -> int | None:
        revision = await self._count(target, 1)
        if revision is not None:
            if f"{target}:{user_id}" in self._rows:
                raise ConflictError("this relation already exists", code="no-change")
            self._rows[f"{target}:{user_id}"] = target, user_id, at, hidden
            self._opted_in[user_id] = False
        return revision

    async def add_missing(
        self, target: str, entries: Sequence[NewEntry]
    ) -> tuple[Sequence[NewEntry], int | None]:
        await self._targets.put(target, Event(), 0)
        added = [entry for entry in entries if not await self.exists(target, entry.user_id)]
        revision = None
        for entry in added:
            revision = await self.add(target, entry.user_id, entry.created_at, hidden=entry.hidden)
            self._opted_in[entry.user_id] = entry.opted_in
        return added, revision

    async def touch(self, target: str) -> int | None:
        return await self._count(target, 0)

    async def remove(self, target: str, user_id: str) -> int | None:
        key = f"{target}:{user_id}"
        if key not in self._rows:
            return None
        del self._rows[key]
        return await self._count(target, -1)

    async def _count(self, target: str, by: int) -> int | None:
        document = await self._targets.get(target)
        if document is None:
            return None
        if self._counter:
            counts = {self._counter: getattr(document, self._counter) + by}
            self._targets.change(target, **counts)
        self._revisions[target] = self._revisions.get(target, 0) + 1
        return self._revisions[target]

    def pairs(self) -> list[tuple[str, datetime]]:
        return [(target, at) for target, _, at, _ in self._rows.values()]

    def _newest(self) -> list[tuple[str, str, datetime, bool]]:
        return sorted(self._rows.values(), key=lambda row: row[2], reverse=True)

    async def users(
        self,
        target: str,
        window: Window,
        *,
        first: Collection[str] = (),
        needs_opt_in: bool = False,
        exclude: Collection[str] = (),
    ) -> Sequence[str]:
        matches = [
            user_id
            for of, user_id, _, hidden in self._newest()
            if of == target
            and not hidden
            and user_id not in exclude
            and (self._opted_in[user_id] or not needs_opt_in)
        ]
        matches.sort(key=lambda user_id: user_id not in first)
        return matches[window.offset : window.offset + window.limit]

    async def count_hidden(
        self, target: str, *, needs_opt_in: bool = False, exclude: Collection[str] = ()
    ) -> int:
        total = sum(row[0] == target and row[1] not in exclude for row in self._rows.values())
        listed = await self.users(target, EVERYTHING, needs_opt_in=needs_opt_in, exclude=exclude)
        return total - len(listed)

    async def count_among(self, target: str, user_ids: Collection[str]) -> int:
        return sum([await self.exists(target, user_id) for user_id in user_ids])

    async def list_entries(
        self, user_id: str, window: Window, *, oldest: bool = False, exclude: Collection[str] = ()
    ) -> Sequence[RelationEntry]:
        matches = [
            RelationEntry(target, at)
            for target, owner_id, at, _ in self._newest()
            if owner_id == user_id and target not in exclude
        ]
        if oldest:
            matches.reverse()
        return matches[window.offset : window.offset + window.limit]

    async def count(self, user_id: str, *, exclude: Collection[str] = ()) -> int:
        return sum(
            owner_id == user_id and target not in exclude
            for target, owner_id, _, _ in self._rows.values()
        )

    async def hidden_event_ids(self, user_id: str, hidden: HiddenContent) -> set[str]:
        entries = await self.list_entries(user_id, EVERYTHING)
        events = await self._targets.get_many([entry.target for entry in entries])
        return {key for key, event in events.items() if hidden.hides_event(key, event.creator_id)}

    async def set_visibility(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        self._opted_in[user_id] = opted_in
        for key, (target, owner_id, at, _) in list(self._rows.items()):
            if owner_id == user_id:
                self._rows[key] = target, owner_id, at, hidden

    async def erase_user(self, user_id: str) -> int:
        entries = await self.list_entries(user_id, Window(1_000, 0))
        return len([await self.remove(entry.target, user_id) for entry in entries])

    async def delete_for_target(self, target: str) -> int:
        matches = [key for key, row in self._rows.items() if row[0] == target]
        for key in matches:
            del self._rows[key]
        return len(matches)


class Reviews:
    """In-memory reviews. Ratings are counted on demand."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[Review] = Table(database)
        self._revision = 0

    async def get(self, event_id: str, user_id: str) -> Review | None:
        return self._rows.get(f"{event_id}:{user_id}")

    async def insert(self, review: Review) -> int | None:
        if review.id in self._rows:
            return None
        return await self.replace(review, review)

    async def replace(self, _: Review, new: Review) -> int:
        self._rows[new.id] = new
        self._revision += 1
        return self._revision

    async def remove(self, review: Review) -> int:
        del self._rows[review.id]
        self._revision += 1
        return self._revision

    def _of(self, review_filter: ReviewFilter, *, is_hidden: bool = False) -> list[Review]:
        def values(review: Review) -> Collection[str]:
            return {
                "eventId": [review.event_id],
                "userId": [review.user_id],
                "reply.userId": [review.reply.user_id] if review.reply else [],
                "creatorId": [review.creator_id],
                "collaboratorIds": review.collaborator_ids,
                "organizations": [review.creator_id, *review.collaborator_ids],
            }[review_filter.field]

        matches = [item for item in self._rows.values() if review_filter.value in values(item)]
        wanted = [item for item in matches if review_filter.rating in {None, item.rating}]
        wanted = [item for item in wanted if item.is_hidden_by(review_filter.hidden) == is_hidden]
        return sorted(wanted, key=lambda item: item.created_at, reverse=True)

    async def page(self, review_filter: ReviewFilter, window: Window) -> Sequence[Review]:
        return self._of(review_filter)[window.offset : window.offset + window.limit]

    async def ratings(self, review_filter: ReviewFilter) -> Ratings:
        return count_ratings(item.rating for item in self._of(review_filter))

    async def list_hidden(self, review_filter: ReviewFilter) -> Sequence[Review]:
        return self._of(review_filter, is_hidden=True)

    async def reviewed_event_ids(self, event_ids: Sequence[str], user_id: str) -> Collection[str]:
        return {event_id for event_id in event_ids if f"{event_id}:{user_id}" in self._rows}

    async def erase_event(self, event_id: str) -> None:
        for item in self._of(ReviewFilter("eventId", event_id)):
            del self._rows[item.id]

    async def erase_user(self, user_id: str) -> int:
        matches = self._of(ReviewFilter("userId", user_id))
        for item in matches:
            del self._rows[item.id]
        return len(matches)

    async def delete_replies_by(self, user_id: str) -> int:
        matches = self._of(ReviewFilter("reply.userId", user_id))
        for item in matches:
            self._rows[item.id] = replace(item, reply=None)
        return len(matches)

    async def anonymize_organizer(self, user_id: str) -> int:
        matches = self._of(ReviewFilter("organizations", user_id))
        for item in matches:
            others = tuple(other_id for other_id in item.collaborator_ids if other_id != user_id)
            creator = "nobody" if item.creator_id == user_id else item.creator_id
            self._rows[item.id] = replace(item, creator_id=creator, collaborator_ids=others)
        return len(matches)


class Insights:
    """Computes an organization's statistics on demand from the other fakes."""

    def __init__(
        self, events: Replica[Event], relations: Mapping[str, Relation[Any]], reviews: Reviews
    ) -> None:
        self._events = events
        self._relations = relations
        self._reviews = reviews

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]:
        events, _ = await self.events(organization_id, EVERYTHING)
        targets = {organization_id, *(event_id for event_id, _ in events)}
        by_day: defaultdict[date, Day] = defaultdict(Day)
        for counter, relation in self._relations.items():
            for day in (at.date() for target, at in relation.pairs() if target in targets):
                by_day[day] = replace(by_day[day], **{counter: getattr(by_day[day], counter) + 1})
        for review in await self._reviews.page(
            ReviewFilter("creatorId", organization_id), EVERYTHING
        ):
            day = review.created_at.date()
            ratings = Counter(by_day[day].ratings) + Counter([str(review.rating)])
            by_day[day] = replace(by_day[day], ratings=ratings)
        return {day: counts for day, counts in by_day.items() if first <= day <= last}

    async def events(
        self, organization_id: str, window: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        matches = [
            item
            for item in self._events.items()
            if item[1].creator_id == organization_id and item[1].visible
        ]
        matches.sort(key=lambda item: (item[1].participants, item[0]), reverse=True)
        return matches[window.offset : window.offset + window.limit], len(matches)

    async def credit_creator(self, event_id: str, creator_id: str) -> None: ...
    async def erase_event(self, event_id: str) -> None: ...

    async def detach_events(self, creator_id: str) -> Sequence[str]:
        event_ids = [key for key, event in self._events.items() if event.creator_id == creator_id]
        for event_id in event_ids:
            self._events.change(event_id, creator_id="nobody")
        return event_ids

    async def delete_daily_counts(self, organization_id: str) -> int:
        return len(await self.days(organization_id, date.min, date.max))


class PurchaseTimes:
    """The newest confirmation or refund of each buyer and event; a refund wins a tie."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[tuple[datetime, bool]] = Table(database)

    async def record(
        self, event_id: str, times: Mapping[str, datetime], *, refund: bool
    ) -> Sequence[str]:
        for user_id, at in times.items():
            key = f"{event_id}:{user_id}"
            self._rows[key] = max((at, refund), self._rows.get(key, (at, refund)))
        return [user_id for user_id in times if not self._rows[f"{event_id}:{user_id}"][1]]

    async def erase_user(self, user_id: str) -> None:
        for key in [key for key in self._rows if key.endswith(f":{user_id}")]:
            del self._rows[key]

    async def erase_event(self, event_id: str) -> None:
        for key in [key for key in self._rows if key.startswith(f"{event_id}:")]:
            del self._rows[key]


class Privacy:
    """Stores privacy settings on the fake user copies."""

    def __init__(self, users: Replica[User]) -> None:
        self._users = users

    async def set_visibility(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        user = await self._users.get(user_id)
        if user is not None:
            self._users.change(
                user_id,
                hides_likes=likes,
                hides_attendance=attendance,
                shows_future_attendance=shows_future,
            )
        return user is not None

    async def lock(self, user_ids: Sequence[str]) -> None: ...
