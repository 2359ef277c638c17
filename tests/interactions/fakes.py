"""Fakes of what interactions store: pairs, reviews, and what is counted about both."""

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import date, datetime
from typing import Any

from msgspec.structs import replace

from fakes import Database, Replica, Table
from services.contracts.errors import ConflictError
from services.interactions.application.ports import Scope, Tie
from services.interactions.domain import Day, Event, Ratings, Review, User, counted
from services.kit.http.paging import Window

EVERYTHING = Window(1_000, 0)


class Relation:
    """Pairs of one kind; the replica of their targets has the count."""

    def __init__(self, database: Database, targets: Replica[Any], counter: str = "") -> None:
        self._rows: Table[tuple[str, str, datetime, bool]] = Table(database)
        self._revisions: Table[int] = Table(database)
        self._targets = targets
        self._counter = counter
        self._opted_in: Table[bool] = Table(database)

    async def exists(self, target: str, user_id: str) -> bool:
        return f"{target}:{user_id}" in self._rows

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
        revision = await self._count(target, 1, early=early)
        if revision is not None:
            if f"{target}:{user_id}" in self._rows:
                raise ConflictError("this is so already", code="no-change")
            self._rows[f"{target}:{user_id}"] = target, user_id, at, hidden
            self._opted_in[user_id] = opted_in
        return revision

    async def touch(self, target: str) -> int | None:
        return await self._count(target, 0)

    async def remove(self, target: str, user_id: str) -> int | None:
        key = f"{target}:{user_id}"
        if key not in self._rows:
            return None
        del self._rows[key]
        return await self._count(target, -1)

    async def _count(self, target: str, by: int, *, early: bool = False) -> int | None:
        if early:
            await self._targets.put(target, Event(), 0)
        known = await self._targets.get(target)
        if known is None:
            return None
        if self._counter:
            counts = {self._counter: getattr(known, self._counter) + by}
            self._targets.change(target, **counts)
        self._revisions[target] = self._revisions.get(target, 0) + 1
        return self._revisions[target]

    def pairs(self) -> list[tuple[str, datetime]]:
        return [(target, at) for target, _, at, _ in self._rows.values()]

    def _newest(self) -> list[tuple[str, str, datetime, bool]]:
        return sorted(self._rows.values(), key=lambda row: row[2], reverse=True)

    async def users(
        self, target: str, asked: Window, *, first: Collection[str] = (), needs_opt_in: bool = False
    ) -> Sequence[str]:
        found = [
            user_id
            for of, user_id, _, hidden in self._newest()
            if of == target and not hidden and (self._opted_in[user_id] or not needs_opt_in)
        ]
        found.sort(key=lambda user_id: user_id not in first)
        return found[asked.offset : asked.offset + asked.limit]

    async def hidden(self, target: str, *, needs_opt_in: bool = False) -> int:
        total = sum(row[0] == target for row in self._rows.values())
        return total - len(await self.users(target, Window(total, 0), needs_opt_in=needs_opt_in))

    async def ties(self, user_id: str, asked: Window, *, oldest: bool = False) -> Sequence[Tie]:
        found = [Tie(target, at) for target, who, at, _ in self._newest() if who == user_id]
        if oldest:
            found.reverse()
        return found[asked.offset : asked.offset + asked.limit]

    async def count(self, user_id: str) -> int:
        return sum(who == user_id for _, who, _, _ in self._rows.values())

    async def hide(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        self._opted_in[user_id] = opted_in
        for key, (target, who, at, _) in list(self._rows.items()):
            if who == user_id:
                self._rows[key] = target, who, at, hidden

    async def forget_user(self, user_id: str) -> int:
        ties = await self.ties(user_id, Window(1_000, 0))
        return len([await self.remove(tie.target, user_id) for tie in ties])

    async def forget_target(self, target: str) -> int:
        found = [key for key, row in self._rows.items() if row[0] == target]
        for key in found:
            del self._rows[key]
        return len(found)


class Reviews:
    """Reviews by event and user; their ratings are counted when asked for."""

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

    def _of(self, scope: Scope) -> list[Review]:
        def values(review: Review) -> Collection[str]:
            return {
                "eventId": [review.event_id],
                "userId": [review.user_id],
                "answer.userId": [review.answer.user_id] if review.answer else [],
                "creatorId": [review.creator_id],
                "collaboratorIds": review.collaborator_ids,
                "organizations": [review.creator_id, *review.collaborator_ids],
            }[scope.field]

        found = [one for one in self._rows.values() if scope.value in values(one)]
        wanted = [one for one in found if scope.rating in {None, one.rating}]
        return sorted(wanted, key=lambda one: one.created_at, reverse=True)

    async def page(self, scope: Scope, asked: Window) -> Sequence[Review]:
        return self._of(scope)[asked.offset : asked.offset + asked.limit]

    async def ratings(self, scope: Scope) -> Ratings:
        return counted(one.rating for one in self._of(scope))

    async def reviewed(self, event_ids: Sequence[str], user_id: str) -> Collection[str]:
        return {one for one in event_ids if f"{one}:{user_id}" in self._rows}

    async def forget_event(self, event_id: str) -> None:
        for one in self._of(Scope("eventId", event_id)):
            del self._rows[one.id]

    async def forget_user(self, user_id: str) -> int:
        found = self._of(Scope("userId", user_id))
        for one in found:
            del self._rows[one.id]
        return len(found)

    async def forget_answers(self, user_id: str) -> int:
        found = self._of(Scope("answer.userId", user_id))
        for one in found:
            self._rows[one.id] = replace(one, answer=None)
        return len(found)

    async def clear_maker(self, user_id: str) -> int:
        found = self._of(Scope("organizations", user_id))
        for one in found:
            others = tuple(helper for helper in one.collaborator_ids if helper != user_id)
            creator = "nobody" if one.creator_id == user_id else one.creator_id
            self._rows[one.id] = replace(one, creator_id=creator, collaborator_ids=others)
        return len(found)


class Insights:
    """What is counted for organizations, counted when asked for: what is there, by its day."""

    def __init__(
        self, events: Replica[Event], relations: Mapping[str, Relation], reviews: Reviews
    ) -> None:
        self._events = events
        self._relations = relations
        self._reviews = reviews

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]:
        events, _ = await self.events(organization_id, EVERYTHING)
        targets = {organization_id, *(event_id for event_id, _ in events)}
        found: defaultdict[date, Day] = defaultdict(Day)
        for counter, relation in self._relations.items():
            for day in (at.date() for target, at in relation.pairs() if target in targets):
                found[day] = replace(found[day], **{counter: getattr(found[day], counter) + 1})
        for review in await self._reviews.page(Scope("creatorId", organization_id), EVERYTHING):
            day = review.created_at.date()
            ratings = Counter(found[day].ratings) + Counter([str(review.rating)])
            found[day] = replace(found[day], ratings=ratings)
        return {day: counted for day, counted in found.items() if first <= day <= last}

    async def events(
        self, organization_id: str, asked: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        found = [
            one
            for one in self._events.items()
            if one[1].creator_id == organization_id and one[1].visible
        ]
        found.sort(key=lambda one: (one[1].participants, one[0]), reverse=True)
        return found[asked.offset : asked.offset + asked.limit], len(found)

    async def adopt_event(self, event_id: str, creator_id: str) -> None: ...
    async def forget_event(self, event_id: str) -> None: ...

    async def forget_organization(self, organization_id: str) -> int:
        return len(await self.days(organization_id, date.min, date.max))


class PurchaseTimes:
    """The newest confirmation or refund of each buyer and event; a refund wins a tie."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[tuple[datetime, bool]] = Table(database)

    async def note(self, event_id: str, user_id: str, at: datetime, *, refund: bool) -> bool:
        key = f"{event_id}:{user_id}"
        self._rows[key] = max((at, refund), self._rows.get(key, (at, refund)))
        return not self._rows[key][1]

    async def forget_user(self, user_id: str) -> None:
        for key in [key for key in self._rows if key.endswith(f":{user_id}")]:
            del self._rows[key]

    async def forget_event(self, event_id: str) -> None:
        for key in [key for key in self._rows if key.startswith(f"{event_id}:")]:
            del self._rows[key]


class Privacy:
    """What users hide, kept with their copies."""

    def __init__(self, users: Replica[User]) -> None:
        self._users = users

    async def hide(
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
