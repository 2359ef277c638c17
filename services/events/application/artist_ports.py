"""Interfaces of the storage and the gateway that the artist use cases depend on."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from typing import Literal, Protocol

from services.events.domain.artists import Artist, ArtistFollow, LineupAnnouncement
from services.events.domain.event import Event
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Page, Window
from services.kit.runtime.poller import Poller

Period = Literal["upcoming", "past"]


class Artists(Protocol):
    """The stored artists."""

    async def find(self, id_or_slug: str) -> Artist | None:
        """Return an artist, or the artist that it was merged into."""
        ...

    async def get_many(self, artist_ids: Collection[str]) -> Mapping[str, Artist]:
        """Return artists by the requested ID. A merged ID maps to the artist that replaced it."""
        ...

    async def search(self, text: str, limit: int) -> Sequence[Artist]:
        """Return the artists with a name that has all word prefixes, most followed first."""
        ...

    async def created_by(self, creator_id: str, since: datetime | None = None) -> Sequence[Artist]:
        """Return the artists that an organization created, oldest first."""
        ...

    async def save(self, artist: Artist) -> None:
        """Insert or update an artist."""
        ...

    async def merge(self, duplicate_id: str, target_id: str) -> None:
        """Redirect a duplicate, and the artists that were merged into it, to the target."""
        ...

    async def clear_creator(self, creator_id: str) -> int:
        """Remove an organization's ID and descriptions from its artists, within the budget."""
        ...


class ArtistFollows(Protocol):
    """The follows of artists. Every change also updates the artists' follower counts."""

    async def exists(self, user_id: str, artist_id: str) -> bool:
        """Return whether a user follows an artist."""
        ...

    async def of_user(self, user_id: str) -> Sequence[ArtistFollow]:
        """Return a user's follows, newest first."""
        ...

    async def follower_ids(self, artist_id: str, after: str, limit: int) -> Sequence[str]:
        """Return the sorted IDs of an artist's followers, starting after the user ID `after`."""
        ...

    async def add(self, follow: ArtistFollow) -> None:
        """Store a follow, unless it exists."""
        ...

    async def remove(self, user_id: str, artist_ids: Sequence[str]) -> int:
        """Delete a user's follows of these artists, and return their number."""
        ...

    async def move(self, duplicate_id: str, target_id: str) -> None:
        """Move as many follows to another artist as the write budget allows."""
        ...


class ArtistEvents(Protocol):
    """Finds and updates events by the artists in their line-ups."""

    async def page(
        self, artist_id: str, period: Period, window: Window, visibility: Visibility, now: datetime
    ) -> Page[Event]:
        """Return an artist's public events, starting with the one that is closest to `now`."""
        ...

    async def latest(
        self, artist_ids: Collection[str], visibility: Visibility
    ) -> Mapping[str, Event]:
        """Return the public event with the latest start of each artist that has one."""
        ...

    async def has_other_organizer(self, artist_id: str, creator_id: str) -> bool:
        """Return whether another organization has published an event with the artist."""
        ...

    async def relink(self, linked_id: str, artist: Artist, creator_id: str | None = None) -> None:
        """Give linked acts an artist's ID and name, in events and series, within the write budget.

        With `creator_id`, only that organization's line-ups change.
        """
        ...


class LineupAnnouncements(Protocol):
    """The queue of events whose artists' followers must be notified."""

    poller: Poller

    async def get(self, event_id: str) -> LineupAnnouncement | None:
        """Return an event's announcement, if it has one."""
        ...

    async def save(self, announcement: LineupAnnouncement) -> None:
        """Store an announcement. It is due immediately if it has pending artists."""
        ...

    async def claim(self) -> LineupAnnouncement | None:
        """Return a due announcement and count the attempt. It is due again after a delay."""
        ...

    async def delete(self, event_id: str) -> None:
        """Delete an event's announcement."""
        ...

    async def excluded_user_ids(self, user_ids: Sequence[str], event: Event) -> Collection[str]:
        """Return the users who mute the event's organizers or tags, or have a block with one."""
        ...


class Verifications(Protocol):
    """Looks up the verification of organizations in the ticketing service."""

    async def is_verified(self, organization_id: str) -> bool:
        """Return whether an organization has the badge, or raise `UnavailableError`."""
        ...
