"""Artist pages, their follows, and the links to them from line-ups (ADR 123)."""

import dataclasses
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    TooManyRequestsError,
)
from services.contracts.moderation import ActiveRestrictions
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.roles import ORGANIZATION
from services.contracts.teams import Permission
from services.events.application.artist_ports import ArtistEvents, ArtistFollows, Artists, Period
from services.events.application.models import Profile
from services.events.application.ports import Feeds
from services.events.domain import artists as domain
from services.events.domain.artists import CREATION_PERIOD, Artist, ArtistFollow
from services.events.domain.event import Event, EventValues
from services.events.domain.lineup import MAX_ACT_NAME, Act
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.chunked_job import ChunkedJob
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction

# A search considers only this many of the most followed matches.
MAX_MATCHES: Final = 100
NO_ARTIST: Final = "no such artist"

ARTISTS_CREATED = Counter("eventonight_artists_created_total", "Artist pages that were created.")


class ListedArtist(msgspec.Struct, frozen=True):
    """An artist with the public event that starts last, which helps to distinguish namesakes."""

    artist: Artist
    latest_event: Event | None


class ArtistPage(msgspec.Struct, frozen=True, kw_only=True):
    """An artist, and the visitor's relation to it."""

    listed: ListedArtist
    is_followed: bool
    can_edit: bool


@dataclass(frozen=True, kw_only=True)
class ArtistUseCases:
    """Creates, edits, finds and shows artists."""

    artists: Artists
    artist_events: ArtistEvents
    renaming: ChunkedJob
    follows: ArtistFollows
    feeds: Feeds
    profiles: Replica[Profile]
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def create(self, caller: Identity, name: str, description: str) -> Artist:
        """Create an artist. Repeating the request within a day returns the same artist.

        Raises:
            ForbiddenError: the caller is not an organization.
            InvalidError: a text is invalid.
            TooManyRequestsError: the organization has created too many artists today.
        """
        creator_id = caller.as_user()
        if ORGANIZATION not in caller.roles:
            raise ForbiddenError("only organizations create artists")
        name, description = domain.valid_texts(name, description)
        artist = domain.new_artist(name, description, creator_id, self.clock())

        async def work() -> Artist:
            await _lock_user(creator_id, self.feeds, self.profiles)
            since = self.clock() - CREATION_PERIOD
            recent = await self.artists.created_by(creator_id, since)
            for other in recent:
                if (other.name, other.description) == (name, description):
                    return await self.artists.find(other.id) or other
            if len(recent) >= domain.MAX_CREATED:
                raise TooManyRequestsError(
                    f"at most {domain.MAX_CREATED} artists can be created per day",
                    retry_after=int((recent[0].created_at - since).total_seconds()) + 1,
                )
            await self.artists.save(artist)
            await audit.record_team_action(self.outbox, caller, "artist.create", artist.id)
            return artist

        stored = await self.transaction(work)
        if stored.id == artist.id:
            ARTISTS_CREATED.inc()
        return stored

    async def update(
        self, caller: Identity, id_or_slug: str, name: str, description: str
    ) -> Artist:
        """Change an artist's texts. The caller's linked line-ups get the new name.

        Raises:
            NotFoundError: the artist does not exist or is hidden.
            ForbiddenError: the caller did not create the artist, or another organization lists it.
            InvalidError: a text is invalid.
        """

        async def work() -> Artist:
            artist = await get_visible(self.artists, self.restrictions.active, id_or_slug)
            if not await self._can_edit(caller, artist):
                raise ForbiddenError(
                    "only its creator can edit an artist, until another organization lists it"
                )
            new_name, new_description = domain.valid_texts(name, description)
            artist = replace(artist, name=new_name, description=new_description)
            await self.artists.save(artist)
            await self.renaming.run_pass(artist.id)
            await audit.record_team_action(self.outbox, caller, "artist.update", artist.id)
            return artist

        return await self.transaction(work)

    async def _can_edit(self, caller: Identity, artist: Artist) -> bool:
        return (
            artist.creator_id is not None
            and caller.user_id == artist.creator_id
            and caller.can(Permission.EDIT_EVENTS)
            and caller.event_ids is None
            and not await self.artist_events.has_other_organizer(artist.id, artist.creator_id)
        )

    async def page(self, visitor: Identity | None, id_or_slug: str) -> ArtistPage:
        """Return an artist's page, or raise `NotFoundError`. A duplicate leads to its target."""
        artist = await get_visible(self.artists, self.restrictions.active, id_or_slug)
        (listed,) = await self._listed([artist])
        # A team member follows artists as a person, also while acting for an organization.
        user_id = (visitor.actor_id or visitor.user_id) if visitor else None
        return ArtistPage(
            listed=listed,
            is_followed=user_id is not None and await self.follows.exists(user_id, artist.id),
            can_edit=visitor is not None and await self._can_edit(visitor, artist),
        )

    async def events(self, id_or_slug: str, period: Period, window: Window) -> Page[Event]:
        """Return an artist's upcoming or past public events, or raise `NotFoundError`."""
        visibility = Visibility(self.restrictions.active)
        artist = await get_visible(self.artists, visibility.restrictions, id_or_slug)
        now = self.clock()
        page = await self.artist_events.page(artist.id, period, window, visibility, now)
        events = [visibility.redact(event).with_current_status(now) for event in page.items]
        return Page(events, window, page.has_more)

    async def search(
        self, visitor: Identity | None, text: str, window: Window
    ) -> Page[ListedArtist]:
        """Find artists by name. Until an artist has a public event, only its creator finds it.

        The page of a secret headliner therefore does not reveal a draft.

        Raises:
            InvalidError: the text is too long.
        """
        visitor_id = visitor.user_id if visitor else None
        matches = [
            listed
            for listed in await self._listed(await find_matches(self.artists, text))
            if listed.latest_event or (visitor_id and listed.artist.creator_id == visitor_id)
        ]
        return page_from_lookahead(matches[window.offset :], window)

    async def followed(self, caller: Identity, window: Window) -> Page[ListedArtist]:
        """Return the artists that the caller follows, most recently followed first."""
        follows = await self.follows.of_user(caller.as_user())
        by_id = await self.artists.get_many([follow.artist_id for follow in follows])
        # During a merge, two follows can lead to the same artist.
        artists = dict.fromkeys(by_id[follow.artist_id] for follow in follows)
        visible = [artist for artist in artists if not artist.is_hidden(self.restrictions.active)]
        page = page_from_lookahead(visible[window.offset :], window)
        return Page(await self._listed(page.items), window, page.has_more)

    async def _listed(self, artists: Sequence[Artist]) -> list[ListedArtist]:
        """Omit hidden artists and the texts of hidden creators, and add the latest events."""
        active = self.restrictions.active
        visible = [
            replace(artist, description="") if artist.creator_id in active.hidden_users else artist
            for artist in artists
            if not artist.is_hidden(active)
        ]
        latest = await self.artist_events.latest([item.id for item in visible], Visibility(active))
        return [ListedArtist(artist, latest.get(artist.id)) for artist in visible]


@dataclass(frozen=True, kw_only=True)
class ArtistFollowing:
    """Follows and unfollows artists. Repeating either has no effect."""

    artists: Artists
    follows: ArtistFollows
    feeds: Feeds
    profiles: Replica[Profile]
    restrictions: Restrictions
    transaction: Transaction
    clock: Clock = utc_now

    async def follow(self, caller: Identity, id_or_slug: str) -> None:
        """Follow an artist.

        Raises:
            NotFoundError: the artist does not exist or is hidden.
            ConflictError: the caller already follows `MAX_FOLLOWS` other artists.
        """
        user_id = caller.as_user()

        async def work() -> None:
            artist = await get_visible(self.artists, self.restrictions.active, id_or_slug)
            await _lock_user(user_id, self.feeds, self.profiles)
            followed_ids = {follow.artist_id for follow in await self.follows.of_user(user_id)}
            if len(followed_ids - {artist.id}) >= domain.MAX_FOLLOWS:
                message = f"at most {domain.MAX_FOLLOWS} artists can be followed"
                raise ConflictError(message, code="follow-limit")
            follow = ArtistFollow(user_id=user_id, artist_id=artist.id, created_at=self.clock())
            await self.follows.add(follow)

        await self.transaction(work)

    async def unfollow(self, caller: Identity, id_or_slug: str) -> None:
        """Stop following an artist, including its duplicates whose follows have not moved yet."""
        user_id = caller.as_user()

        async def work() -> None:
            if (artist := await self.artists.find(id_or_slug)) is None:
                return
            follows = await self.follows.of_user(user_id)
            by_id = await self.artists.get_many([follow.artist_id for follow in follows])
            artist_ids = [key for key, followed in by_id.items() if followed.id == artist.id]
            await self.follows.remove(user_id, artist_ids)
            await self.feeds.invalidate(user_id)

        await self.transaction(work)


@dataclass(frozen=True, kw_only=True)
class ArtistLinks:
    """Validates the links from acts to artists."""

    artists: Artists
    restrictions: Restrictions

    async def resolve(self, values: EventValues, stored: Sequence[Act] = ()) -> EventValues:
        """Return the values with each newly linked act named after its artist.

        An event can therefore appear on an artist's page only by showing the artist's name.

        Raises:
            InvalidError: an artist does not exist.
        """
        acts = list(values.lineup or ())
        known = {(act.name, act.artist_id) for act in stored}
        new_links = {
            index: act.artist_id
            for index, act in enumerate(acts)
            if act.artist_id and (act.name, act.artist_id) not in known
        }
        if not new_links:
            return values
        artists = await self.artists.get_many(set(new_links.values()))
        for index, artist_id in new_links.items():
            if (artist := artists.get(artist_id)) is None:
                field = f"lineup[{index}].artistId"
                raise InvalidError(f"{field}: {NO_ARTIST}", field=field)
            if artist.is_hidden(self.restrictions.active):
                # The act stays as plain text, so that an older event can still be duplicated.
                acts[index] = replace(acts[index], artist_id="")
            else:
                acts[index] = replace(acts[index], name=artist.name, artist_id=artist.id)
        return dataclasses.replace(values, lineup=tuple(acts))


@dataclass(frozen=True, kw_only=True)
class ArtistData:
    """Exports and erases a user's follows and the artists that an organization created."""

    artists: Artists
    follows: ArtistFollows

    async def erase(self, user_id: str) -> dict[str, int]:
        """Delete follows and anonymize artists within the write budget. Return the counts."""
        artist_ids = [follow.artist_id for follow in await self.follows.of_user(user_id)]
        batch = write_budget.take(artist_ids, write_budget.LARGE_ROW)
        return {
            "followed artists": await self.follows.remove(user_id, batch),
            "artist pages": await self.artists.clear_creator(user_id),
        }

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the sections and records about artists."""
        yield Section(name="followed artists", about="The artists that you follow.")
        follows = await self.follows.of_user(user_id)
        by_id = await self.artists.get_many([follow.artist_id for follow in follows])
        for follow in follows:
            artist = by_id[follow.artist_id]
            since = instant_text(follow.created_at)
            yield Item({"artistId": artist.id, "name": artist.name, "since": since})
        yield Section(name="artist pages", about="The artist pages that you created.")
        for artist in await self.artists.created_by(user_id):
            yield Item(
                {"artistId": artist.id, "name": artist.name, "description": artist.description}
            )


async def get_visible(artists: Artists, active: ActiveRestrictions, id_or_slug: str) -> Artist:
    """Return an artist, or raise `NotFoundError` if it does not exist or is hidden."""
    artist = await artists.find(id_or_slug)
    if artist is None or artist.is_hidden(active):
        raise NotFoundError(NO_ARTIST)
    return artist


async def find_matches(artists: Artists, text: str) -> Sequence[Artist]:
    """Return the artists that match a search, or raise `InvalidError` if it is too long."""
    if len(text) > MAX_ACT_NAME:
        raise InvalidError(f"name: at most {MAX_ACT_NAME} characters", field="name")
    return await artists.search(text, MAX_MATCHES) if text.strip() else []


async def _lock_user(user_id: str, feeds: Feeds, profiles: Replica[Profile]) -> None:
    """Write the user's profile, so that their other requests and their erasure conflict."""
    await feeds.invalidate(user_id)
    if await profiles.is_deleted(user_id):
        raise ForbiddenError("this account was deleted")
