"""Fakes of what events needs: its rows, what feeds go by, and the feeds."""

from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from fakes import Database, Replica, Table, replace_many
from services.contracts.messages import NOBODY
from services.events.application.ports import KeyedRequest, TicketType, Tie, TieKind
from services.events.domain.distance import Position
from services.events.domain.event import Event, Status, naive
from services.events.domain.feed import Entry, Muted, Taste
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.times import Stretch
from services.kit.http.paging import Page, Window, cut
from services.kit.runtime import write_budget
from services.kit.storage.ports import Change


class Events:
    """Stored events, by themselves and by user; a search knows neither texts nor places."""

    def __init__(self, database: Database) -> None:
        self._rows: Table[Event] = Table(database)
        self._requests: Table[KeyedRequest] = Table(database)
        self._popularity: Table[float] = Table(database)
        self._ticket_types: Replica[TicketType] = Replica(database)

    async def get(self, event_id: str) -> Event | None:
        event = self._rows.get(event_id)
        priced = {one.event_id for _, one in self._ticket_types.items()}
        return None if event is None else replace(event, is_free=event_id not in priced)

    async def get_many(self, event_ids: Sequence[str]) -> dict[str, Event]:
        found = {one: await self.get(one) for one in event_ids}
        return {key: event for key, event in found.items() if event is not None}

    async def by_request_key(self, key: str) -> tuple[Event, str] | None:
        for event_id, request in self._requests.items():
            if request.key == key and event_id in self._rows:
                return self._rows[event_id], request.fingerprint
        return None

    async def insert(
        self, event: Event, popularity: float, request: KeyedRequest | None = None
    ) -> None:
        if request is not None:
            self._requests[event.id] = request
        assert event.id not in self._rows
        self._rows[event.id] = event
        self._popularity[event.id] = popularity

    async def save(self, event: Event) -> None:
        if event.id in self._rows:
            self._rows[event.id] = event

    async def remove(self, event_id: str) -> None:
        self._rows.pop(event_id, None)

    async def newest(self, limit: int) -> Page[Event]:
        published = [one for one in self._rows.values() if one.status is Status.PUBLISHED]
        published.sort(key=lambda event: event.created_at, reverse=True)
        return cut(published[: limit + 1], Window(limit, 0))

    async def search(
        self, criteria: Criteria, asked: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]:
        found = self._found(criteria, now)
        start = int(position or asked.offset)
        page = cut(found[start : start + asked.limit + 1], asked)
        return msgspec.structs.replace(page, position=str(start + asked.limit).encode())

    def _found(self, criteria: Criteria, now: datetime) -> list[Event]:
        others = criteria.texts, criteria.price, criteria.near, criteria.start, criteria.end
        assert not any(others), "the real storage alone searches by these"
        events = sorted(
            self._rows.values(), key=lambda event: (event.date is None, event.date, event.id)
        )
        return [event for event in events if _fits(event, criteria, now)]

    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None
    ) -> Facets:
        del zone
        count = len(self._found(criteria, now))
        return Facets(count, exact=True, counts={name: [] for name in names})

    async def usual_zone(self, criteria: Criteria, now: datetime) -> str | None:
        zones = [event.time_zone for event in self._found(criteria, now) if event.time_zone]
        return max(zones, key=zones.count, default=None)

    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> set[str]:
        seen = (
            event
            for event in self._rows.values()
            if event.status is not Status.DRAFT or event.may_edit(drafts_of)
        )
        return set(map(_city, seen)) & set(keys)

    async def finds_any(self, criteria: Criteria, now: datetime) -> bool:
        return bool(self._found(criteria, now))

    async def past(self, now: datetime, limit: int) -> Sequence[str]:
        published = [one for one in self._rows.values() if one.status is Status.PUBLISHED]
        return [one.id for one in published if one.status_at(now) is Status.COMPLETED][:limit]

    async def mark_ordered(self, event_id: str) -> None:
        if event_id in self._rows:
            self._rows[event_id] = replace(self._rows[event_id], has_orders=True)

    async def move(self, event_id: str, old: Status, new: Status) -> Event | None:
        event = self._rows.get(event_id)
        if event is None or event.status is not old:
            return None
        self._rows[event_id] = event.next(status=new)
        return self._rows[event_id]

    async def set_price(self, ticket_type_id: str, ticket_type: TicketType, version: int) -> None:
        await self._ticket_types.put(ticket_type_id, ticket_type, version)

    async def drop_price(self, ticket_type_id: str) -> None:
        await self._ticket_types.delete(ticket_type_id)

    async def popularities(self, event_ids: Sequence[str]) -> Mapping[str, float]:
        return {key: self._popularity[key] for key in event_ids if key in self._popularity}

    async def set_popularities(self, popularities: Mapping[str, float]) -> None:
        for event_id, popularity in popularities.items():
            self._popularity[event_id] = popularity

    async def open_ids(self, user_id: str, now: datetime) -> Sequence[str]:
        open_ = {Status.DRAFT, Status.PUBLISHED}
        mine = [one for one in self._rows.values() if one.creator_id == user_id]
        return [one.id for one in mine if one.status_at(now) in open_ or one.ongoing_at(now)]

    async def ended_between(
        self, user_id: str, since: datetime, until: datetime
    ) -> Sequence[Event]:
        mine = [one for one in self._rows.values() if one.creator_id == user_id]
        return [one for one in mine if one.changes_at(since) and not one.changes_at(until)]

    async def clear_creator(self, user_id: str) -> int:
        created = [one async for one in self.created_by(user_id)]
        self._rows |= {one.id: replace(one, creator_id=NOBODY) for one in created}
        return len(created)

    async def remove_collaborator(self, user_id: str) -> int:
        helped = [one async for one in self.collaborated_by(user_id)]
        for event in helped:
            others = tuple(one for one in event.collaborator_ids if one != user_id)
            self._rows[event.id] = replace(event, collaborator_ids=others)
        return len(helped)

    async def created_by(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if event.creator_id == user_id:
                yield event

    async def collaborated_by(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if user_id in event.collaborator_ids:
                yield event

    async def inviting(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if user_id in event.invited_ids:
                yield event

    async def invitations(
        self, user_id: str, excluded_creators: Sequence[str], window: Window
    ) -> Page[Event]:
        events = [event async for event in self.inviting(user_id)]
        return cut([event for event in events if event.creator_id not in excluded_creators], window)


class Orders:
    def __init__(self) -> None:
        self.event_ids: set[str] = set()

    async def exist(self, event_id: str) -> bool:
        return event_id in self.event_ids


class PosterAccess:
    def __init__(self) -> None:
        self.tokens: dict[str, str] = {}

    async def restrict(self, event_id: str, preview_token: str) -> None:
        self.tokens[event_id] = preview_token

    async def make_public(self, event_id: str) -> None:
        self.tokens.pop(event_id, None)


class Tastes:
    """Ties, with the newest version of each, and what is muted."""

    def __init__(self, database: Database) -> None:
        self._ties: Table[tuple[Tie, int]] = Table(database)
        self._muted: Table[Muted] = Table(database)

    async def put(self, tie: Tie, version: int) -> None:
        await self.replace_many([(tie, version)])

    async def replace_many(self, ties: Sequence[tuple[Tie, int]]) -> Sequence[Change[Tie]]:
        copies = [(f"{tie.kind}:{tie.target}:{tie.user_id}", tie, version) for tie, version in ties]
        return replace_many(self._ties, copies)

    async def end(self, event_id: str, at: datetime | None) -> None:
        for key, (tie, version) in list(self._ties.items()):
            if tie.kind is TieKind.ATTENDANCE and tie.target == event_id:
                self._ties[key] = replace(tie, until=at), version

    async def followed(self, user_id: str) -> Sequence[str]:
        return [tie.target for tie in self._lasting(TieKind.FOLLOW, user_id)]

    async def apart(self, user_id: str) -> Sequence[str]:
        blocks = [tie for tie, _ in self._ties.values() if tie.kind is TieKind.BLOCK]
        pairs = [{tie.user_id, tie.target} for tie in blocks if tie.until is None]
        return [one for pair in pairs if user_id in pair for one in pair - {user_id}]

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Tie]:
        return [tie async for tie in self.ties(user_id) if tie.since is not None][:limit]

    async def liked_tags(self, user_id: str) -> Sequence[str]:
        return [tag for tie in self._lasting(TieKind.LIKE, user_id) for tag in tie.tags]

    def _lasting(self, kind: TieKind, user_id: str) -> list[Tie]:
        ties = [tie for tie, _ in self._ties.values() if tie.until is None]
        return [tie for tie in ties if (tie.kind, tie.user_id) == (kind, user_id)]

    async def going(self, user_ids: Sequence[str], now: datetime) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for tie, _ in self._ties.values():
            lasts = tie.until is not None and naive(tie.until) > naive(now) and not tie.is_refunded
            if tie.kind is TieKind.ATTENDANCE and tie.user_id in user_ids and lasts:
                found.setdefault(tie.target, []).append(tie.user_id)
        return found

    async def nights(self, user_id: str, since: datetime) -> dict[str, bool]:
        going = await self.going([user_id], since)
        liked = {tie.target: False for tie in self._lasting(TieKind.LIKE, user_id)}
        return {**liked, **dict.fromkeys(going, True)}

    async def refunded(self, user_id: str, since: datetime) -> list[str]:
        ties = [tie for tie, _ in self._ties.values() if tie.user_id == user_id and tie.is_refunded]
        return [tie.target for tie in ties if tie.until and naive(tie.until) > naive(since)]

    async def muted(self, user_id: str) -> Muted:
        return self._muted.get(user_id, Muted())

    async def mute(self, user_id: str, muted: Muted) -> None:
        self._muted[user_id] = muted

    async def forget(self, key: str) -> int:
        found = [one for one, (tie, _) in self._ties.items() if key in {tie.user_id, tie.target}]
        gone = write_budget.take(found, 1)
        for one in gone:
            del self._ties[one]
        self._muted.pop(key, None)
        return len(gone)

    async def ties(self, user_id: str) -> AsyncIterator[Tie]:
        for tie, _ in list(self._ties.values()):
            if tie.user_id == user_id:
                yield tie


class Calendars:
    """Secrets by user."""

    def __init__(self, database: Database) -> None:
        self._secrets: Table[str] = Table(database)

    async def secret(self, user_id: str) -> str | None:
        return self._secrets.get(user_id)

    async def owner(self, secret: str) -> str | None:
        return next((one for one, kept in self._secrets.items() if kept == secret), None)

    async def put(self, user_id: str, secret: str) -> None:
        self._secrets[user_id] = secret

    async def delete(self, user_id: str) -> int:
        return 0 if self._secrets.pop(user_id, None) is None else 1


class Feeds:
    """Feeds for as long as the test lasts; all events are candidates, and none is popular."""

    def __init__(self, database: Database, events: Events) -> None:
        self._feeds: Table[Feed] = Table(database)
        self._events = events

    async def candidates(
        self, taste: Taste, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        del taste
        return (await self._events.search(Criteria(), Window(100, 0), now)).items, frozenset()

    async def store(
        self, user_id: str, here: Position | None, now: datetime, entries: Sequence[Entry]
    ) -> str:
        feed_id = str(len(self._feeds))
        self._feeds[feed_id] = Feed(user_id, here, now, entries)
        return feed_id

    async def latest(
        self, user_id: str, here: Position | None, since: datetime, limit: int
    ) -> tuple[str, Sequence[Entry]] | None:
        fresh = [
            feed_id
            for feed_id, one in self._feeds.items()
            if (one.user_id, one.here) == (user_id, here) and one.made_at > since
        ]
        return (fresh[-1], self._feeds[fresh[-1]].entries[:limit]) if fresh else None

    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        feed = self._feeds.get(feed_id)
        return None if feed is None else feed.entries[start : start + limit]

    async def outdate(self, *user_ids: str) -> None:
        for feed_id, one in list(self._feeds.items()):
            if one.user_id in user_ids:
                self._feeds[feed_id] = one._replace(made_at=datetime.min.replace(tzinfo=UTC))

    async def outdate_all(self, now: datetime) -> None:
        for one in {feed.user_id for feed in self._feeds.values() if feed.made_at <= now}:
            await self.outdate(one)

    async def forget(self, user_id: str) -> None:
        for feed_id, one in list(self._feeds.items()):
            if one.user_id == user_id:
                del self._feeds[feed_id]


class Feed(NamedTuple):
    """A feed as it was made."""

    user_id: str
    here: Position | None
    made_at: datetime
    entries: Sequence[Entry]


def _fits(event: Event, criteria: Criteria, now: datetime) -> bool:
    return (
        (criteria.statuses is None or event.status_at(now) in criteria.statuses)
        and (not criteria.tags or not set(criteria.tags).isdisjoint(event.tags))
        and (not criteria.cities or _city(event) in criteria.cities)
        and (criteria.organization_id is None or event.may_edit(criteria.organization_id))
        and (criteria.stretch is None or _is_on(event, criteria.stretch))
    )


def _is_on(event: Event, stretch: Stretch) -> bool:
    date = event.date
    ends_at = event.ends_at
    return (
        date is not None and date <= stretch.end and ends_at is not None and ends_at > stretch.start
    )


def _city(event: Event) -> str:
    return ((event.location and event.location.city) or "").casefold()
