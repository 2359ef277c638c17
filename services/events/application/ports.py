"""What the use cases need from outside."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Protocol

import msgspec

from services.events.domain.distance import Position
from services.events.domain.event import Event, Status
from services.events.domain.feed import Entry, Muted, Taste
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.kit.http.paging import Page, Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Change, Replica

POSTER = "poster"


class Profile(msgspec.Struct, frozen=True):
    """What is copied here of a user's profile."""

    role: str
    name: str
    interests: tuple[str, ...] = ()


class Privacy(msgspec.Struct, frozen=True, rename="camel"):
    """What is copied here of what a user hides."""

    hides_attendance: bool
    shows_future_attendance: bool = False


class TicketType(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """What is copied here of a ticket type; of which event it is, is told when it is made."""

    price: float
    event_id: str | None = None
    # These have no default of their own, because the replica does not store default values.
    currency: str | None = None
    is_available: bool | None = None


class TieKind(StrEnum):
    """What ties a user to another user, or to an event."""

    FOLLOW = "follow"
    BLOCK = "block"
    LIKE = "like"
    ATTENDANCE = "attendance"


class Tie(msgspec.Struct, frozen=True, rename="camel"):
    """Somebody follows or blocks a user, or likes or goes to an event.

    Args:
        kind: which of these.
        user_id: who.
        target: the user's or event's id.
        until: when it ended or will, ``None`` for as long as nothing else is told.
        tags: of the event.
        since: when they liked it.
        is_refunded: they had tickets, and do not go.
    """

    kind: TieKind
    user_id: str
    target: str
    until: datetime | None = None
    tags: tuple[str, ...] = ()
    since: datetime | None = None
    is_refunded: bool = False


class KeyedRequest(msgspec.Struct, frozen=True):
    """The request that created an event: SHA-256 in hex of its idempotency key, and of its body."""

    key: str
    fingerprint: str


class EventRepository(Protocol):
    """The stored events."""

    async def get(self, event_id: str) -> Event | None: ...
    async def get_many(self, event_ids: Sequence[str]) -> Mapping[str, Event]: ...
    async def by_request_key(self, key: str) -> tuple[Event, str] | None:
        """Return the event that was created with a key, and that request's fingerprint."""
        ...

    async def insert(
        self, event: Event, popularity: float, request: KeyedRequest | None = None
    ) -> None: ...
    async def save(self, event: Event) -> None: ...
    async def remove(self, event_id: str) -> None: ...
    async def mark_ordered(self, event_id: str) -> None:
        """Record that an event has a confirmed order."""
        ...

    async def newest(self, limit: int) -> Page[Event]: ...
    async def search(
        self, criteria: Criteria, asked: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]: ...
    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None
    ) -> Facets: ...
    async def usual_zone(self, criteria: Criteria, now: datetime) -> str | None: ...
    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> Collection[str]: ...
    async def finds_any(self, criteria: Criteria, now: datetime) -> bool: ...
    async def past(self, now: datetime, limit: int) -> Sequence[str]: ...
    async def move(self, event_id: str, old: Status, new: Status) -> Event | None: ...
    async def set_price(
        self, ticket_type_id: str, ticket_type: TicketType, version: int
    ) -> None: ...
    async def drop_price(self, ticket_type_id: str) -> None: ...
    async def popularities(self, event_ids: Sequence[str]) -> Mapping[str, float]: ...
    async def set_popularities(self, popularities: Mapping[str, float]) -> None: ...


class Orders(Protocol):
    """The orders in the ticketing service."""

    async def exist(self, event_id: str) -> bool:
        """Return whether tickets of an event are held or were ever sold.

        Raises:
            UnavailableError: the ticketing service is unavailable.
        """
        ...


class PosterAccess(Protocol):
    """Controls who can read a poster. Raises `UnavailableError` if media is unavailable."""

    async def restrict(self, event_id: str, preview_token: str) -> None:
        """Require a token to read the poster, unless it was already made public."""
        ...

    async def make_public(self, event_id: str) -> None: ...


class UserEvents(Protocol):
    """Stored events by their creator or collaborator."""

    async def open_ids(self, user_id: str, now: datetime) -> Sequence[str]: ...
    async def ended_between(
        self, user_id: str, since: datetime, until: datetime
    ) -> Sequence[Event]: ...
    async def invitations(
        self, user_id: str, excluded_creators: Sequence[str], window: Window
    ) -> Page[Event]:
        """Return the draft and published events that a user is invited to, newest first."""
        ...

    async def clear_creator(self, user_id: str) -> int: ...
    async def remove_collaborator(self, user_id: str) -> int: ...
    def created_by(self, user_id: str) -> AsyncIterator[Event]: ...
    def collaborated_by(self, user_id: str) -> AsyncIterator[Event]: ...

    def inviting(self, user_id: str) -> AsyncIterator[Event]: ...


class Tastes(Protocol):
    """What feeds go by, per user."""

    async def put(self, tie: Tie, version: int) -> None: ...
    async def replace_many(self, ties: Sequence[tuple[Tie, int]]) -> Sequence[Change[Tie]]: ...
    async def end(self, event_id: str, at: datetime | None) -> None:
        """Have everybody who goes to an event go there until then."""
        ...

    async def followed(self, user_id: str) -> Sequence[str]: ...
    async def apart(self, user_id: str) -> Sequence[str]:
        """Return whom somebody blocks, and who blocks them."""
        ...

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Tie]:
        """Return likes of a user that count in the popularity of their events."""
        ...

    async def liked_tags(self, user_id: str) -> Sequence[str]: ...
    async def going(self, user_ids: Sequence[str], now: datetime) -> Mapping[str, Sequence[str]]:
        """Return the events that some of these users go to, each with who does."""
        ...

    async def nights(self, user_id: str, since: datetime) -> Mapping[str, bool]:
        """Return the events that somebody goes to or likes, and whether they go there."""
        ...

    async def refunded(self, user_id: str, since: datetime) -> Sequence[str]:
        """Return the events, ending after `since`, whose tickets were paid back to somebody."""
        ...

    async def muted(self, user_id: str) -> Muted: ...
    async def mute(self, user_id: str, muted: Muted) -> None: ...
    async def forget(self, key: str) -> int: ...
    def ties(self, user_id: str) -> AsyncIterator[Tie]: ...


class Feeds(Protocol):
    """Feeds as they were made, each for an hour, and what they are made of."""

    async def candidates(
        self, taste: Taste, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        """Return events to choose from, and which of them are popular."""
        ...

    async def store(
        self, user_id: str, here: Position | None, now: datetime, entries: Sequence[Entry]
    ) -> str: ...
    async def latest(
        self, user_id: str, here: Position | None, since: datetime, limit: int
    ) -> tuple[str, Sequence[Entry]] | None: ...
    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        """Return a part of a feed, ``None`` where it is no longer kept."""
        ...

    async def outdate(self, *user_ids: str) -> None:
        """Have the next first page be of a new feed."""
        ...

    async def outdate_all(self, now: datetime) -> None:
        """Have the next first page be of a new feed, for whoever's was made before."""
        ...

    async def forget(self, user_id: str) -> None: ...


class Calendars(Protocol):
    """The secrets that open users' calendars."""

    async def secret(self, user_id: str) -> str | None: ...
    async def owner(self, secret: str) -> str | None: ...
    async def put(self, user_id: str, secret: str) -> None: ...
    async def delete(self, user_id: str) -> int: ...


class Cursors(Protocol):
    """Positions as texts that nobody else can make."""

    def seal(self, asked: bytes, position: bytes) -> str: ...
    def open(self, asked: bytes, cursor: str) -> bytes: ...


@dataclass(frozen=True)
class FeedPorts:
    """What the use cases about feeds stand on; each class of them extends it."""

    events: EventRepository
    feeds: Feeds
    tastes: Tastes
    profiles: Replica[Profile]
    privacy: Replica[Privacy]
    cursors: Cursors
    clock: Clock = utc_now
