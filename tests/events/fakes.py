"""In-memory fakes of the storage and gateways of the events service."""

from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from fakes import Database, Replica, Table, replace_many
from services.contracts.distance import Position
from services.contracts.messages import DELETED_USER_ID
from services.contracts.personal_data import ExportLine, Section
from services.events.application.models import (
    KeyedRequest,
    Relation,
    RelationKind,
    SitemapEvent,
    TicketType,
)
from services.events.domain.event import Event, Status, naive
from services.events.domain.feed import Entry, FeedSignals, Muted
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.times import TimeRange
from services.events.domain.venues import Venue
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.runtime.poller import Poller
from services.kit.storage.models import Change


class Events:
    """A fake event repository. Its search does not support text, price, distance or dates."""

    def __init__(self, database: Database) -> None:
        self.completion_poller = Poller()
        self._rows: Table[Event] = Table(database)
        self._requests: Table[KeyedRequest] = Table(database)
        self._popularity: Table[float] = Table(database)
        self._ticket_types: Replica[TicketType] = Replica(database)

    async def get(self, event_id: str) -> Event | None:
        event = self._rows.get(event_id)
        priced = {ticket_type.event_id for _, ticket_type in self._ticket_types.items()}
        return None if event is None else replace(event, is_free=event_id not in priced)

    async def get_many(self, event_ids: Sequence[str]) -> dict[str, Event]:
        events = {event_id: await self.get(event_id) for event_id in event_ids}
        return {key: event for key, event in events.items() if event is not None}

    async def by_slug_code(self, code: str) -> Event | None:
        return next((event for event in self._rows.values() if event.slug_code == code), None)

    async def set_creator_name(self, creator_id: str, name: str | None) -> None:
        async for event in self.created_by(creator_id):
            self._rows[event.id] = replace(event, creator_name=name)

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

    async def list_published(self, limit: int, visibility: Visibility) -> Page[Event]:
        published = [event for event in self._rows.values() if event.status is Status.PUBLISHED]
        published = list(filter(visibility.allows, published))
        published.sort(key=lambda event: event.created_at, reverse=True)
        return page_from_lookahead(published[: limit + 1], Window(limit, 0))

    async def search(
        self, criteria: Criteria, window: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]:
        matches = self._matching(criteria, now)
        start = int(position or window.offset)
        page = page_from_lookahead(matches[start : start + window.limit + 1], window)
        return msgspec.structs.replace(page, position=str(start + window.limit).encode())

    def _matching(self, criteria: Criteria, now: datetime) -> list[Event]:
        others = criteria.texts, criteria.price, criteria.near, criteria.start, criteria.end
        assert not any(others), "the fake repository does not support these filters"
        events = sorted(
            self._rows.values(), key=lambda event: (event.date is None, event.date, event.id)
        )
        return [event for event in events if _matches(event, criteria, now)]

    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None
    ) -> Facets:
        del zone
        count = len(self._matching(criteria, now))
        return Facets(count, exact=True, counts={name: [] for name in names})

    async def most_common_zone(self, criteria: Criteria, now: datetime) -> str | None:
        zones = [event.time_zone for event in self._matching(criteria, now) if event.time_zone]
        return max(zones, key=zones.count, default=None)

    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> set[str]:
        seen = (
            event
            for event in self._rows.values()
            if event.status is not Status.DRAFT or event.may_edit(drafts_of)
        )
        return set(map(_city, seen)) & set(keys)

    async def has_results(self, criteria: Criteria, now: datetime) -> bool:
        return bool(self._matching(criteria, now))

    async def for_sitemap(
        self, visibility: Visibility, now: datetime, limit: int
    ) -> Sequence[SitemapEvent]:
        criteria = Criteria(statuses=frozenset({Status.PUBLISHED}), visibility=visibility)
        return [
            SitemapEvent(
                event.id, event.creator_id, event.creator_name, event.title, event.slug_code
            )
            for event in self._matching(criteria, now)[:limit]
        ]

    async def due_for_cancellation(self, now: datetime, limit: int | None) -> Sequence[str]:
        pending = {event.id: event.pending_cancellation for event in self._rows.values()}
        return [key for key, item in pending.items() if item and item.due_at <= now][:limit]

    async def due_for_completion(self, now: datetime, limit: int) -> Sequence[str]:
        published = [event for event in self._rows.values() if event.status is Status.PUBLISHED]
        return [event.id for event in published if event.status_at(now) is Status.COMPLETED][:limit]

    async def change_status(self, event_id: str, old: Status, new: Status) -> Event | None:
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

    async def set_popularities(
        self, popularities: Mapping[str, float], *, mark_ordered: bool = False
    ) -> None:
        for event_id, popularity in popularities.items():
            self._popularity[event_id] = popularity
            if mark_ordered and event_id in self._rows:
                self._rows[event_id] = replace(self._rows[event_id], has_orders=True)

    async def open_ids(self, user_id: str, now: datetime) -> Sequence[str]:
        open_ = {Status.DRAFT, Status.PUBLISHED}
        created = [event for event in self._rows.values() if event.creator_id == user_id]
        return [
            event.id for event in created if event.status_at(now) in open_ or event.ongoing_at(now)
        ]

    async def ended_between(
        self, user_id: str, since: datetime, until: datetime
    ) -> Sequence[Event]:
        created = [event for event in self._rows.values() if event.creator_id == user_id]
        return [
            event for event in created if event.changes_at(since) and not event.changes_at(until)
        ]

    async def clear_creator(self, user_id: str) -> int:
        created = [event async for event in self.created_by(user_id)]
        self._rows |= {event.id: replace(event, creator_id=DELETED_USER_ID) for event in created}
        return len(created)

    async def remove_collaborator(self, user_id: str) -> int:
        events = [item async for item in self.collaborated_by(user_id)]
        for event in events:
            others = tuple(item for item in event.collaborator_ids if item != user_id)
            self._rows[event.id] = replace(event, collaborator_ids=others)
        return len(events)

    async def iter_with_co_hosts(self, creator_id: str) -> AsyncIterator[Event]:
        async for event in self.created_by(creator_id):
            if event.co_host_ids:
                yield event

    async def created_by(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if event.creator_id == user_id:
                yield event

    async def collaborated_by(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if user_id in event.collaborator_ids:
                yield event

    async def iter_by_invitee(self, user_id: str) -> AsyncIterator[Event]:
        for event in list(self._rows.values()):
            if user_id in event.invited_ids:
                yield event

    async def invitations(
        self, user_id: str, excluded_creators: Sequence[str], visibility: Visibility, window: Window
    ) -> Page[Event]:
        events = [
            event async for event in self.iter_by_invitee(user_id) if visibility.allows(event)
        ]
        return page_from_lookahead(
            [event for event in events if event.creator_id not in excluded_creators], window
        )


class HiddenContent:
    def __init__(self, database: Database, events: Events) -> None:
        self._events = events
        self._versions: Table[int] = Table(database)

    async def event_ids(self, creator_id: str) -> list[str]:
        return [event.id async for event in self._events.created_by(creator_id)]

    async def hide_permanently(self, creator_id: str) -> list[str]:
        async for event in self._events.created_by(creator_id):
            await self._events.save(replace(event, is_hidden_permanently=True))
        return await self.event_ids(creator_id)

    async def next_list_version(self, list_id: str) -> int:
        self._versions[list_id] = self._versions.get(list_id, 0) + 1
        return self._versions[list_id]


class Orders:
    def __init__(self) -> None:
        self.event_ids: set[str] = set()
        self.checked_in_ids: set[str] = set()

    async def has_check_ins(self, event_id: str) -> bool:
        return event_id in self.checked_in_ids

    async def exist(self, event_id: str) -> bool:
        return event_id in self.event_ids

    async def finalize_upgrade(self) -> None:
        pass


class PosterAccess:
    def __init__(self) -> None:
        self.tokens: dict[str, str] = {}

    async def restrict(self, event_id: str, preview_token: str) -> None:
        self.tokens[event_id] = preview_token

    async def make_public(self, event_id: str) -> None:
        self.tokens.pop(event_id, None)


class UserRelations:
    """A fake store of versioned follows, blocks, likes and attendance, and of mutes."""

    def __init__(self, database: Database) -> None:
        self._relations: Table[tuple[Relation, int]] = Table(database)
        self._muted: Table[Muted] = Table(database)

    async def put(self, relation: Relation, version: int) -> None:
        await self.replace_many([(relation, version)])

    async def replace_many(
        self, relations: Sequence[tuple[Relation, int]]
    ) -> Sequence[Change[Relation]]:
        copies = [
            (f"{relation.kind}:{relation.target}:{relation.user_id}", relation, version)
            for relation, version in relations
        ]
        return replace_many(self._relations, copies)

    async def set_attendance_end(self, event_id: str, at: datetime | None) -> None:
        for key, (relation, version) in list(self._relations.items()):
            if relation.kind is RelationKind.ATTENDANCE and relation.target == event_id:
                self._relations[key] = replace(relation, until=at), version

    async def followed(self, user_id: str) -> Sequence[str]:
        return [relation.target for relation in self._active(RelationKind.FOLLOW, user_id)]

    async def blocked_ids(self, user_id: str) -> Sequence[str]:
        blocks = [
            relation
            for relation, _ in self._relations.values()
            if relation.kind is RelationKind.BLOCK
        ]
        pairs = [
            {relation.user_id, relation.target} for relation in blocks if relation.until is None
        ]
        return [other_id for pair in pairs if user_id in pair for other_id in pair - {user_id}]

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Relation]:
        return [
            relation async for relation in self.iter_by_user(user_id) if relation.since is not None
        ][:limit]

    async def liked_tags(self, user_id: str) -> Sequence[str]:
        return [
            tag for relation in self._active(RelationKind.LIKE, user_id) for tag in relation.tags
        ]

    def _active(self, kind: RelationKind, user_id: str) -> list[Relation]:
        relations = [relation for relation, _ in self._relations.values() if relation.until is None]
        return [
            relation
            for relation in relations
            if (relation.kind, relation.user_id) == (kind, user_id)
        ]

    async def attendees_by_event(
        self, user_ids: Sequence[str], now: datetime
    ) -> dict[str, list[str]]:
        attendees: dict[str, list[str]] = {}
        for relation, _ in self._relations.values():
            lasts = (
                relation.until is not None
                and naive(relation.until) > naive(now)
                and not relation.is_refunded
            )
            if relation.kind is RelationKind.ATTENDANCE and relation.user_id in user_ids and lasts:
                attendees.setdefault(relation.target, []).append(relation.user_id)
        return attendees

    async def attended_or_liked(self, user_id: str, since: datetime) -> dict[str, bool]:
        going = await self.attendees_by_event([user_id], since)
        liked = {relation.target: False for relation in self._active(RelationKind.LIKE, user_id)}
        return {**liked, **dict.fromkeys(going, True)}

    async def has_ordered(self, user_id: str, event_id: str) -> bool:
        return f"{RelationKind.ATTENDANCE}:{event_id}:{user_id}" in self._relations

    async def refunded(self, user_id: str, since: datetime) -> list[str]:
        relations = [
            relation
            for relation, _ in self._relations.values()
            if relation.user_id == user_id and relation.is_refunded
        ]
        return [
            relation.target
            for relation in relations
            if relation.until and naive(relation.until) > naive(since)
        ]

    async def muted(self, user_id: str) -> Muted:
        return self._muted.get(user_id, Muted())

    async def mute(self, user_id: str, muted: Muted) -> None:
        self._muted[user_id] = muted

    async def erase(self, key: str) -> int:
        row_ids = [
            row_id
            for row_id, (relation, _) in self._relations.items()
            if key in {relation.user_id, relation.target}
        ]
        batch = write_budget.take(row_ids, 1)
        for row_id in batch:
            del self._relations[row_id]
        self._muted.pop(key, None)
        return len(batch)

    async def iter_by_user(self, user_id: str) -> AsyncIterator[Relation]:
        for relation, _ in list(self._relations.values()):
            if relation.user_id == user_id:
                yield relation


class SavedVenues:
    """A fake store of saved venues."""

    def __init__(self, database: Database) -> None:
        self._venues: Table[list[Venue]] = Table(database)

    async def owned_by(self, user_id: str) -> list[Venue]:
        return self._venues.get(user_id, [])

    async def put(self, user_id: str, venue: Venue) -> bool:
        await self.delete(user_id, venue.id)
        self._venues[user_id] = [*self._venues[user_id], venue]
        return True

    async def delete(self, user_id: str, venue_id: str) -> None:
        venues = await self.owned_by(user_id)
        self._venues[user_id] = [venue for venue in venues if venue.id != venue_id]

    async def erase(self, user_id: str) -> int:
        venues = self._venues.pop(user_id, None)
        return len(venues or [])


class CalendarSecrets:
    """A fake store of calendar URL secrets."""

    def __init__(self, database: Database) -> None:
        self._secrets: Table[str] = Table(database)

    async def secret(self, user_id: str) -> str | None:
        return self._secrets.get(user_id)

    async def owner(self, secret: str) -> str | None:
        return next(
            (user_id for user_id, stored in self._secrets.items() if stored == secret), None
        )

    async def put(self, user_id: str, secret: str) -> None:
        self._secrets[user_id] = secret

    async def delete(self, user_id: str) -> int:
        return 0 if self._secrets.pop(user_id, None) is None else 1


class Feeds:
    """A fake feed store. Feeds never expire, all events are candidates, and none is popular."""

    def __init__(self, database: Database, events: Events) -> None:
        self._feeds: Table[Feed] = Table(database)
        self._versions: Table[int] = Table(database)
        self._events = events

    async def candidates(
        self, signals: FeedSignals, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        del signals
        return (await self._events.search(Criteria(), Window(100, 0), now)).items, frozenset()

    async def followed_artist_ids(self, user_id: str) -> Sequence[str]:
        del user_id
        return ()

    async def store(
        self,
        user_id: str,
        origin: Position | None,
        now: datetime,
        entries: Sequence[Entry],
        *,
        city: str | None = None,
        version: int = 0,
    ) -> str:
        feed_id = str(len(self._feeds))
        self._feeds[feed_id] = Feed(version, user_id, origin, city, now, entries)
        return feed_id

    async def latest(
        self,
        user_id: str,
        origin: Position | None,
        since: datetime,
        limit: int,
        *,
        city: str | None = None,
        version: int = 0,
    ) -> tuple[str, Sequence[Entry]] | None:
        fresh = [
            feed_id
            for feed_id, stored in self._feeds.items()
            if (stored.user_id, stored.origin, stored.city) == (user_id, origin, city)
            and stored.created_at > since
            and stored.version == version
        ]
        return (fresh[-1], self._feeds[fresh[-1]].entries[:limit]) if fresh else None

    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        feed = self._feeds.get(feed_id)
        return None if feed is None else feed.entries[start : start + limit]

    async def invalidate(self, *user_ids: str) -> None:
        for user_id in user_ids:
            self._versions[user_id] = await self.version(user_id) + 1

    async def version(self, user_id: str) -> int:
        return self._versions.get(user_id, 0)

    async def erase(self, user_id: str) -> None:
        for feed_id, stored in list(self._feeds.items()):
            if stored.user_id == user_id:
                del self._feeds[feed_id]


class Feed(NamedTuple):
    """A feed stored in the fake feed store."""

    version: int
    user_id: str
    origin: Position | None
    city: str | None
    created_at: datetime
    entries: Sequence[Entry]


def _matches(event: Event, criteria: Criteria, now: datetime) -> bool:
    return (
        (criteria.statuses is None or event.status_at(now) in criteria.statuses)
        and criteria.visibility.allows(event)
        and (not criteria.tags or not set(criteria.tags).isdisjoint(event.tags))
        and (not criteria.cities or _city(event) in criteria.cities)
        and (criteria.organization_id is None or event.may_edit(criteria.organization_id))
        and (criteria.time_range is None or _overlaps(event, criteria.time_range))
    )


def _overlaps(event: Event, time_range: TimeRange) -> bool:
    date = event.date
    ends_at = event.ends_at
    return (
        date is not None
        and date <= time_range.end
        and ends_at is not None
        and ends_at > time_range.start
    )


def _city(event: Event) -> str:
    return ((event.location and event.location.city) or "").casefold()


class NoSeries:
    """The series of users who have none."""

    async def erase(self, _user_id: str, /) -> int:
        return 0

    async def export(self, _user_id: str, /) -> AsyncIterator[ExportLine]:
        yield Section(name="series", about="None.")
