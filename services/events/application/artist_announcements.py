"""Selects the followers of a line-up's artists, whom the notifications service notifies (ADR 124).

Each batch of followers is one transaction that also saves where the next batch starts.
"""

from dataclasses import dataclass
from functools import partial
from typing import Final

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.contracts.messages import ArtistAnnounced
from services.events.application.artist_ports import (
    ArtistFollows,
    Artists,
    LineupAnnouncements,
    Verifications,
)
from services.events.application.ports import EventRepository
from services.events.domain import lineup
from services.events.domain.artists import MAX_ANNOUNCED, Artist, LineupAnnouncement
from services.events.domain.event import Event
from services.events.domain.feed import is_published
from services.events.domain.visibility import Visibility
from services.kit.chunked_job import ChunkedJob
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Restrictions, Transaction

BATCH: Final = 500
# Attempts are a minute apart, so an announcement waits a day for the ticketing service.
MAX_TRIES: Final = 1_440

BATCHES = Counter(
    "eventonight_artist_announcement_batches_total",
    "Attempts to notify a batch of an artist's followers: processed, unverified (the organizer), "
    "withdrawn (the event is no longer public), postponed (ticketing is unavailable), failed.",
    ["outcome"],
)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class ArtistAnnouncer:
    """Announces each artist of a public event once, if the event's creator is verified."""

    events: EventRepository
    artists: Artists
    follows: ArtistFollows
    announcements: LineupAnnouncements
    verifications: Verifications
    moving: ChunkedJob
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def event_changed(self, event_id: str) -> None:
        """Queue the event's artists that were not announced yet, in the caller's transaction."""
        event = await self.events.get(event_id)
        if event is None or not (linked_ids := lineup.artist_ids(event.lineup)):
            return
        stored = await self.announcements.get(event_id) or LineupAnnouncement(id=event_id)
        artists = await self.artists.get_many({*linked_ids, *stored.artist_ids})
        for artist_id in linked_ids:
            if artist_id in artists and artists[artist_id].id != artist_id:
                # The line-up was saved during a merge, or was copied from before it.
                await self.moving.run_pass(artist_id)
        # An artist counts as announced if one of its duplicates was, so a merge notifies no one.
        announced_ids = {artists[key].id for key in stored.artist_ids}
        current_ids = dict.fromkeys(artists[key].id for key in linked_ids if key in artists)
        new_ids = [key for key in current_ids if key not in announced_ids]
        new_ids = new_ids[: MAX_ANNOUNCED - len(stored.artist_ids)]
        if new_ids and self._is_public(event):
            await self.announcements.save(
                replace(
                    stored,
                    artist_ids=(*stored.artist_ids, *new_ids),
                    pending_ids=(*stored.pending_ids, *new_ids),
                )
            )

    async def event_deleted(self, event_id: str) -> None:
        """Delete an event's announcement."""
        await self.announcements.delete(event_id)

    async def run(self) -> None:
        """Process due announcements until cancelled."""
        await self.announcements.poller.run(self.announce_next)

    async def announce_next(self) -> bool:
        """Process one batch of followers. Return False if no announcement is due."""
        claimed = await self.announcements.claim()
        if claimed is None:
            return False
        outcome = await self._check(claimed)
        if outcome == "processed":
            await self.transaction(partial(self._announce_batch, claimed.id))
        elif outcome != "postponed":
            await self.transaction(partial(self._drop_pending, claimed.id))
        BATCHES.labels(outcome).inc()
        return True

    async def _check(self, announcement: LineupAnnouncement) -> str:
        """Return the outcome of an attempt, which is "processed" if followers may be notified."""
        event = await self.events.get(announcement.id)
        if event is None or not self._is_public(event):
            return "withdrawn"
        if announcement.tries > MAX_TRIES:
            return "failed"
        try:
            is_verified = await self.verifications.is_verified(event.creator_id)
        except UnavailableError as error:
            log.info("artist announcement postponed", event_id=event.id, error=error.message)
            return "postponed"
        return "processed" if is_verified else "unverified"

    def _is_public(self, event: Event) -> bool:
        is_hidden = Visibility(self.restrictions.active).is_hidden(event)
        return is_published(event, self.clock()) and not is_hidden

    async def _drop_pending(self, event_id: str) -> None:
        """Forget the waiting artists, so that a later edit of the event queues them again."""
        if stored := await self.announcements.get(event_id):
            done_ids = tuple(key for key in stored.artist_ids if key not in stored.pending_ids)
            await self.announcements.save(LineupAnnouncement(id=event_id, artist_ids=done_ids))

    async def _announce_batch(self, event_id: str) -> None:
        stored = await self.announcements.get(event_id)
        event = await self.events.get(event_id)
        if stored is None or event is None or not stored.pending_ids:
            return
        artist_id = stored.pending_ids[0]
        linked_ids = lineup.artist_ids(event.lineup)
        artists = await self.artists.get_many({artist_id, *linked_ids})
        artist = artists[artist_id]
        progress = replace(stored, pending_ids=stored.pending_ids[1:], position="", tries=0)
        is_linked = any(artists.get(key) == artist for key in linked_ids)
        if is_linked and self._is_public(event) and not artist.is_hidden(self.restrictions.active):
            user_ids = await self.follows.follower_ids(artist.id, stored.position, BATCH)
            await self._publish(event, artist, list(user_ids))
            if len(user_ids) == BATCH:
                progress = replace(stored, position=user_ids[-1], tries=0)
        else:
            other_ids = tuple(key for key in stored.artist_ids if key != artist_id)
            progress = replace(progress, artist_ids=other_ids)
        await self.announcements.save(progress)

    async def _publish(self, event: Event, artist: Artist, user_ids: list[str]) -> None:
        excluded_ids = {
            event.creator_id,
            *await self.announcements.excluded_user_ids(user_ids, event),
        }
        if recipient_ids := [user_id for user_id in user_ids if user_id not in excluded_ids]:
            message = ArtistAnnounced(
                event_id=event.id,
                event_name=event.title or "",
                creator_id=event.creator_id,
                creator_name=event.creator_name or "",
                artist_id=artist.id,
                artist_name=artist.name,
                follower_ids=recipient_ids,
            )
            await self.outbox.append(
                message, key=event.id, version=event.version, subjects=recipient_ids
            )
