"""Interfaces of the storage and gateways that the events use cases depend on."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime
from typing import Protocol

from services.contracts.distance import Position
from services.contracts.messages import EventCreated
from services.contracts.personal_data import ExportLine
from services.contracts.sale_setup import Commitments, NightChanges
from services.events.application.models import KeyedRequest, Relation, SitemapEvent, TicketType
from services.events.domain.event import Event, Location, Status
from services.events.domain.feed import Entry, FeedSignals, Muted
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.series import Series
from services.events.domain.venues import City, Venue
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Page, Window
from services.kit.runtime.poller import Poller
from services.kit.storage.models import Change


class EventRepository(Protocol):
    """The stored events."""

    completion_poller: Poller

    async def get(self, event_id: str) -> Event | None: ...
    async def get_many(self, event_ids: Sequence[str]) -> Mapping[str, Event]: ...
    async def by_slug_code(self, code: str) -> Event | None: ...
    async def by_request_key(self, key: str) -> tuple[Event, str] | None:
        """Return the event created with an idempotency key, and the hash of that request."""
        ...

    async def insert(
        self, event: Event, popularity: float, request: KeyedRequest | None = None
    ) -> None: ...
    async def save(self, event: Event) -> None: ...
    async def remove(self, event_id: str) -> None: ...
    async def set_creator_name(self, creator_id: str, name: str | None) -> None:
        """Store a creator's name on as many of their events as the write budget allows."""
        ...

    async def list_published(self, limit: int, visibility: Visibility) -> Page[Event]: ...
    async def search(
        self, criteria: Criteria, window: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]: ...
    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None
    ) -> Facets: ...
    async def most_common_zone(self, criteria: Criteria, now: datetime) -> str | None: ...
    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> Collection[str]: ...
    async def has_results(self, criteria: Criteria, now: datetime) -> bool: ...
    async def for_sitemap(
        self, visibility: Visibility, now: datetime, limit: int
    ) -> Sequence[SitemapEvent]: ...
    async def due_for_completion(self, now: datetime, limit: int) -> Sequence[str]: ...
    async def due_for_cancellation(self, now: datetime, limit: int | None) -> Sequence[str]: ...
    async def change_status(self, event_id: str, old: Status, new: Status) -> Event | None: ...
    async def set_price(
        self, ticket_type_id: str, ticket_type: TicketType, version: int
    ) -> None: ...
    async def drop_price(self, ticket_type_id: str) -> None: ...
    async def popularities(self, event_ids: Sequence[str]) -> Mapping[str, float]: ...
    async def set_popularities(
        self, popularities: Mapping[str, float], *, mark_ordered: bool = False
    ) -> None:
        """Store popularity scores by event ID. `mark_ordered` also sets `Event.has_orders`."""
        ...


class AdminSearch(Protocol):
    """Searches all events except drafts."""

    async def search(
        self, words: Sequence[str], organizer_id: str | None, window: Window
    ) -> Page[Event]: ...


class HiddenContent(Protocol):
    """The events of hidden users, and the versions of the lists of hidden pictures."""

    async def event_ids(self, creator_id: str) -> list[str]: ...
    async def hide_permanently(self, creator_id: str) -> list[str]:
        """Hide as many of a user's events as the write budget allows, and return their IDs."""
        ...

    async def next_list_version(self, list_id: str) -> int: ...


class Orders(Protocol):
    """The orders in the ticketing service."""

    async def has_check_ins(self, event_id: str) -> bool:
        """Return whether a ticket of an event has been checked in. Raises like `exist`."""
        ...

    async def finalize_upgrade(self) -> None:
        """Ensure that no ticketing pod of release 0.2.0 runs or can start. Raises like `exist`."""
        ...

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
        self, user_id: str, excluded_creators: Sequence[str], visibility: Visibility, window: Window
    ) -> Page[Event]:
        """Return the draft and published events that a user is invited to, newest first."""
        ...

    async def clear_creator(self, user_id: str) -> int: ...
    async def remove_collaborator(self, user_id: str) -> int: ...
    def created_by(self, user_id: str) -> AsyncIterator[Event]: ...
    def collaborated_by(self, user_id: str) -> AsyncIterator[Event]: ...

    def iter_with_co_hosts(self, creator_id: str) -> AsyncIterator[Event]: ...
    def iter_by_invitee(self, user_id: str) -> AsyncIterator[Event]: ...


class RevocationLog(Protocol):
    """Revocations that a restore applies again. See `Revocations`."""

    async def add(self, subject: str) -> None: ...
    def restored(self) -> AsyncIterator[str]: ...


class UserRelations(Protocol):
    """Stores each user's follows, blocks, likes, attendance and mutes."""

    async def put(self, relation: Relation, version: int) -> None: ...
    async def replace_many(
        self, relations: Sequence[tuple[Relation, int]]
    ) -> Sequence[Change[Relation]]: ...
    async def set_attendance_end(self, event_id: str, at: datetime | None) -> None:
        """Set the expiry of an event's attendance records, as many as the write budget allows."""
        ...

    async def followed(self, user_id: str) -> Sequence[str]: ...
    async def blocked_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of the users whom a user blocks or is blocked by."""
        ...

    async def counted_likes(self, user_id: str, limit: int) -> Sequence[Relation]:
        """Return a user's likes that currently count towards event popularity."""
        ...

    async def liked_tags(self, user_id: str) -> Sequence[str]: ...
    async def attendees_by_event(
        self, user_ids: Sequence[str], now: datetime
    ) -> Mapping[str, Sequence[str]]:
        """Return which of the given users attend each upcoming or ongoing event, by event ID."""
        ...

    async def attended_or_liked(self, user_id: str, since: datetime) -> Mapping[str, bool]:
        """Map the IDs of events that a user attends to True, and of other liked events to False."""
        ...

    async def has_ordered(self, user_id: str, event_id: str) -> bool:
        """Return whether a user has or had tickets for an event, until 30 days after its end."""
        ...

    async def refunded(self, user_id: str, since: datetime) -> Sequence[str]:
        """Return the IDs of events ending after `since` for which the user was refunded."""
        ...

    async def muted(self, user_id: str) -> Muted: ...
    async def mute(self, user_id: str, muted: Muted) -> None: ...
    async def erase(self, key: str) -> int: ...
    def iter_by_user(self, user_id: str) -> AsyncIterator[Relation]: ...


class Feeds(Protocol):
    """Stores ranked feeds for one hour and loads candidate events for new feeds."""

    async def followed_artist_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of the artists that a user follows."""
        ...

    async def candidates(
        self, signals: FeedSignals, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        """Return the candidate events for a feed, and the IDs of the popular ones."""
        ...

    async def store(
        self,
        user_id: str,
        origin: Position | None,
        now: datetime,
        entries: Sequence[Entry],
        *,
        city: str | None = None,
        version: int = 0,
    ) -> str: ...
    async def latest(
        self,
        user_id: str,
        origin: Position | None,
        since: datetime,
        limit: int,
        *,
        city: str | None = None,
        version: int = 0,
    ) -> tuple[str, Sequence[Entry]] | None: ...
    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        """Return a slice of a stored feed, or None if the feed has expired."""
        ...

    async def invalidate(self, *user_ids: str) -> None:
        """Mark the users' feeds as stale, so the next first-page request rebuilds them."""
        ...

    async def version(self, user_id: str) -> int:
        """Return how often a user's feeds have been invalidated."""
        ...

    async def erase(self, user_id: str) -> None: ...


class CalendarSecrets(Protocol):
    """Stores the secret in each user's personal calendar URL."""

    async def secret(self, user_id: str) -> str | None: ...
    async def owner(self, secret: str) -> str | None: ...
    async def put(self, user_id: str, secret: str) -> None: ...
    async def delete(self, user_id: str) -> int: ...


class Cursors(Protocol):
    """Signs and verifies pagination cursors, so that clients cannot forge them."""

    def encode(self, scope: bytes, position: bytes) -> str: ...
    def decode(self, scope: bytes, cursor: str) -> bytes: ...


class SavedVenues(Protocol):
    """The venues that each organization has saved."""

    async def owned_by(self, user_id: str) -> Sequence[Venue]: ...
    async def put(self, user_id: str, venue: Venue) -> bool: ...
    async def delete(self, user_id: str, venue_id: str) -> None: ...
    async def erase(self, user_id: str) -> int: ...


class Cities(Protocol):
    """The offline city list."""

    async def search(self, prefix: str, limit: int) -> Sequence[City]: ...


class Geocoder(Protocol):
    """An external address search."""

    async def search(self, address: str) -> Sequence[Location]: ...


class AddressCache(Protocol):
    """The cached results of the geocoder."""

    async def get(self, address: str) -> Sequence[Location] | None: ...
    async def put(self, address: str, locations: Sequence[Location]) -> None: ...


class GeocoderLimits(Protocol):
    """Rate limit state that all replicas share."""

    async def count_search(self, user_id: str, minute: datetime) -> int: ...
    async def acquire_slot(self) -> bool: ...


class SeriesRepository(Protocol):
    """The stored series and their nights. See `MongoSeries`."""

    poller: Poller

    async def get(self, id_or_slug: str) -> Series | None: ...
    async def save(self, series: Series, due_at: datetime | None = None) -> None: ...
    async def remove(self, series_id: str) -> None: ...
    async def claim(self, now: datetime, until: datetime) -> str | None: ...
    async def release(self, series_id: str, until: datetime, due_at: datetime | None) -> None: ...
    async def count_running(self, creator_id: str) -> int: ...
    async def page(self, creator_id: str, window: Window) -> Page[Series]: ...
    def iterate(self, creator_id: str | None = None) -> AsyncIterator[Series]: ...
    async def clear_manager(self, user_id: str) -> None: ...
    async def upcoming_nights(self, series_id: str, now: datetime) -> Sequence[Event]: ...
    async def latest_published_night(
        self, series_id: str, visibility: Visibility, *, unlisted: bool = False
    ) -> Event | None: ...
    async def latest_regular_night(self, series_id: str) -> Event | None: ...


class Publications(Protocol):
    """The drafts that are scheduled for publication. See `MongoPublications`."""

    poller: Poller

    def wake_after_commit(self, event: Event) -> None: ...
    async def claim(self, now: datetime, until: datetime) -> str | None: ...
    async def clear_scheduler(self, user_id: str) -> None: ...


class SaleSetups(Protocol):
    """The tickets and sale settings of series, in the ticketing service (ADR 121).

    All methods raise `UnavailableError` if ticketing is down, and `ConflictError` if it rejects
    the request until the organizer acts.
    """

    async def take(self, series_id: str, night: EventCreated) -> None:
        """Make a night's setup that of its series."""
        ...

    async def apply(self, series_id: str, night: EventCreated) -> None:
        """Give a night the setup of its series, except what was edited on the night."""
        ...

    async def preview(
        self, series_id: str, source_id: str, event_ids: Sequence[str]
    ) -> Sequence[NightChanges]:
        """Return what the setup of the night `source_id` would change on other nights."""
        ...

    async def commitments(self, event_ids: Sequence[str]) -> Commitments:
        """Return which events have orders or a waiting list."""
        ...


class SeriesOfUser(Protocol):
    """The personal data in series and scheduled publications. See `SeriesData`."""

    async def erase(self, user_id: str, /) -> int: ...
    def export(self, user_id: str, /) -> AsyncIterator[ExportLine]: ...
