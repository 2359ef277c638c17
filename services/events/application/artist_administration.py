"""Lets administrators find, correct and merge artists (ADR 123)."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import Snapshot
from services.events.application.artist_ports import ArtistEvents, ArtistFollows, Artists
from services.events.application.artists import NO_ARTIST, ListedArtist, find_matches
from services.events.domain import artists as domain
from services.events.domain.artists import Artist
from services.events.domain.visibility import UNRESTRICTED
from services.kit import audit
from services.kit.chunked_job import ChunkedJob
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Restrictions, Transaction


@dataclass(frozen=True, kw_only=True)
class ArtistMover:
    """Updates line-ups after a rename or a merge, and moves the follows of a merged artist."""

    artists: Artists
    artist_events: ArtistEvents
    follows: ArtistFollows

    async def move(self, artist_id: str) -> None:
        """Move as much as the write budget allows. No message is published."""
        # The target is read in every pass, because it can itself have been merged since.
        if target := await self.artists.find(artist_id):
            await self.artist_events.relink(artist_id, target)
            if target.id != artist_id:
                await self.follows.move(artist_id, target.id)

    async def rename_for_creator(self, artist_id: str) -> None:
        """Update only the creator's line-ups, so that it cannot write into another's draft."""
        artist = await self.artists.find(artist_id)
        if artist and artist.creator_id:
            await self.artist_events.relink(artist_id, artist, artist.creator_id)


@dataclass(frozen=True, kw_only=True)
class ArtistAdministration:
    """Reads and changes any artist. The routes authorize the caller."""

    artists: Artists
    artist_events: ArtistEvents
    moving: ChunkedJob
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction

    def is_hidden(self, artist: Artist) -> bool:
        """Return whether a measure hides an artist."""
        return artist.is_hidden(self.restrictions.active)

    async def search(self, text: str, window: Window) -> Page[ListedArtist]:
        """Return the artists that match an ID, a slug or a name, including hidden ones."""
        matches = await find_matches(self.artists, text)
        if exact := await self.artists.find(text):
            matches = [exact]
        page = page_from_lookahead(matches[window.offset :], window)
        latest = await self.artist_events.latest([item.id for item in page.items], UNRESTRICTED)
        items = [ListedArtist(artist, latest.get(artist.id)) for artist in page.items]
        return Page(items, window, page.has_more)

    async def update(self, caller: Identity, artist_id: str, name: str, description: str) -> None:
        """Correct an artist's texts, and the name in all linked line-ups.

        Raises:
            InvalidError: a text is invalid.
            NotFoundError: the artist does not exist.
        """
        name, description = domain.valid_texts(name, description)

        async def work() -> None:
            artist = await self._get(artist_id)
            await self.artists.save(replace(artist, name=name, description=description))
            await self.moving.run_pass(artist.id)
            await audit.record_admin_action(self.outbox, caller, "artist.update", artist.id)

        await self.transaction(work)

    async def merge(self, caller: Identity, duplicate_id: str, target_id: str) -> None:
        """Merge a duplicate into another artist, irreversibly. Repeating this has no effect.

        Raises:
            ForbiddenError: the caller has not stepped up.
            NotFoundError: the duplicate does not exist.
            InvalidError: the target does not exist, is hidden, or is the duplicate.
            ConflictError: the duplicate was merged into a third artist.
        """
        caller.check_step_up()

        async def work() -> None:
            by_id = await self.artists.get_many([duplicate_id, target_id])
            if (duplicate := by_id.get(duplicate_id)) is None:
                raise NotFoundError(NO_ARTIST)
            target = by_id.get(target_id)
            if target is None or target.id == duplicate_id or self.is_hidden(target):
                raise InvalidError("targetId: expected another, visible artist", field="targetId")
            if duplicate.id == target.id:
                return
            if duplicate.id != duplicate_id:
                raise ConflictError("the artist was already merged into another one")
            await self.artists.merge(duplicate_id, target.id)
            await self.moving.run_pass(duplicate_id)
            await audit.record_admin_action(self.outbox, caller, "artist.merge", duplicate_id)

        await self.transaction(work)

    async def snapshot(self, artist_id: str) -> Snapshot:
        """Return an artist's texts for a moderation case, or raise `NotFoundError`."""
        artist = await self._get(artist_id)
        return Snapshot(
            target_id=artist.id,
            owner_id=artist.creator_id or DELETED_USER_ID,
            title=artist.name,
            text=artist.description,
        )

    async def _get(self, artist_id: str) -> Artist:
        if (artist := await self.artists.find(artist_id)) is None:
            raise NotFoundError(NO_ARTIST)
        return artist
