"""Export and erasure of the personal data stored by the events service."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from msgspec import to_builtins
from msgspec.structs import asdict, replace

from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.events.application.artists import ArtistData
from services.events.application.background_changes import BackgroundChanges
from services.events.application.cancellation import EventCanceller
from services.events.application.enforcement import Enforcement
from services.events.application.models import Privacy, Profile
from services.events.application.ports import (
    CalendarSecrets,
    EventRepository,
    Feeds,
    SavedVenues,
    SeriesOfUser,
    UserEvents,
    UserRelations,
)
from services.events.domain.event import Event, Status
from services.events.domain.feed import Muted
from services.kit.erasure import Erased
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, instant_text, local_text, utc_now
from services.kit.storage.ports import Replica

RETENTION_REASON = (
    "other users have tickets, likes or reviews for these events, which no longer identify you"
)
# A version higher than that of any like message, so a late message cannot restore the like.
LAST_VERSION = 2**62


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports and erases a user's data in the events service."""

    events: EventRepository
    user_events: UserEvents
    canceller: EventCanceller
    background: BackgroundChanges
    enforcement: Enforcement
    feeds: Feeds
    relations: UserRelations
    profiles: Replica[Profile]
    privacy: Replica[Privacy]
    calendar_secrets: CalendarSecrets
    venues: SavedVenues
    artists: ArtistData
    series: SeriesOfUser
    clock: Clock = utc_now

    async def cancel_ended_since(self, user_id: str, deleted_at: datetime) -> None:
        """Cancel a deleted user's events that ended while `user.deleted` was still queued."""
        for event in await self.user_events.ended_between(user_id, deleted_at, self.clock()):
            await self.canceller.cancel(event)

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's drafts and feed data, and cancel and anonymize their events.

        Ongoing events are cancelled too, because no organizer is left to honor the tickets. Past
        events are only anonymized. One call does only as much as the write budget allows.
        """
        await self.enforcement.prepare_erasure(user_id)
        series_count = await self.series.erase(user_id)
        now = self.clock()
        drafts = 0
        open_ids = await self.user_events.open_ids(user_id, now)
        for event_id in write_budget.take(open_ids, write_budget.ROUND_TRIPS):
            event = await self.events.get(event_id)
            if event is not None and event.ongoing_at(now):
                await self.canceller.cancel(event)
            elif event is not None and event.status_at(now) is not Status.COMPLETED:
                await self.canceller.cancel_or_delete(event)
                drafts += event.status is Status.DRAFT
        await self.events.set_creator_name(user_id, None)
        retained_count = await self.user_events.clear_creator(user_id)
        await self._subtract_likes(user_id)
        await self.feeds.erase(user_id)
        await self.privacy.delete(user_id)
        return Erased(
            removed={
                "drafts": drafts,
                "series": series_count,
                "collaborations": await self.user_events.remove_collaborator(user_id),
                "feed preferences": await self.relations.erase(user_id),
                "profile copies": await self.profiles.delete(user_id),
                "calendar addresses": await self.calendar_secrets.delete(user_id),
                "saved venues": await self.venues.erase(user_id),
                **await self.artists.erase(user_id),
            },
            retained=[RetainedData(kind="events", count=retained_count, reason=RETENTION_REASON)]
            if retained_count
            else [],
        )

    async def _subtract_likes(self, user_id: str) -> None:
        """Subtract one batch of a user's likes from event popularity, and mark them uncounted."""
        likes = await self.relations.counted_likes(user_id, write_budget.ROWS_PER_PASS)
        batch = write_budget.take(likes, write_budget.LARGE_ROW)
        if ended := [(replace(like, since=None), LAST_VERSION) for like in batch]:
            await self.background.count_likes(await self.relations.replace_many(ended))

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the sections, records and poster files of a user's data export."""
        for lines in (self._export_own(user_id), self.series.export(user_id)):
            async for line in lines:
                yield line

    async def _export_own(self, user_id: str) -> AsyncIterator[ExportLine]:
        yield Section(name="events", about="Events you created, including drafts.")
        async for event in self.user_events.created_by(user_id):
            yield Item(_as_export(event))
            if event.poster is not None:
                key = f"events/{event.id}/poster.jpg"
                yield File(key=key, about=f"the flyer for {event.title or 'a draft'}")
        yield Section(name="saved venues", about="The venues that you saved for reuse.")
        for venue in await self.venues.owned_by(user_id):
            yield Item(
                {
                    "venueId": venue.id,
                    "location": asdict(venue.location),
                    "timeZone": venue.time_zone,
                }
            )
        yield Section(name="collaborations", about="Events you co-host.")
        async for event in self.user_events.collaborated_by(user_id):
            yield Item({"eventId": event.id, "title": event.title})
        async for event in self.user_events.iter_by_invitee(user_id):
            yield Item({"eventId": event.id, "title": event.title, "invitation": "pending"})
        async for line in self.artists.export(user_id):
            yield line
        async for line in self._export_preferences(user_id):
            yield line

    async def _export_preferences(self, user_id: str) -> AsyncIterator[ExportLine]:
        about = "The follows, blocks, likes and hidden items that personalize your feed."
        yield Section(name="feed preferences", about=about)
        async for relation in self.relations.iter_by_user(user_id):
            fields = {
                relation.kind.value: relation.target,
                "until": relation.until and instant_text(relation.until),
            }
            yield Item({**fields, "refunded": True} if relation.is_refunded else fields)
        muted = await self.relations.muted(user_id)
        if muted != Muted():
            yield Item({"muted": [*muted.organizations, *muted.tags]})
        yield Section(name="calendar addresses", about="Your calendar subscription link.")
        secret = await self.calendar_secrets.secret(user_id)
        if secret is not None:
            yield Item({"secret": secret})
        yield Section(name="profile copies", about="Your name as shown on events.")
        profile = await self.profiles.get(user_id)
        if profile is not None:
            privacy = await self.privacy.get(user_id)
            hidden = {"hidesAttendance": privacy is not None and privacy.hides_attendance}
            interests = {"interests": list(profile.interests)}
            yield Item({"userId": user_id, "name": profile.name, **interests, **hidden})


def _as_export(event: Event) -> dict[str, Any]:
    return {
        "eventId": event.id,
        "status": event.status.value,
        "createdAt": instant_text(event.created_at),
        "title": event.title,
        "description": event.description,
        "tags": list(event.tags),
        "date": None if event.date is None else local_text(event.date),
        "endDate": None if event.end_date is None else local_text(event.end_date),
        "timeZone": event.time_zone,
        "location": None if event.location is None else asdict(event.location),
        "collaboratorIds": list(event.collaborator_ids),
        "invitedIds": list(event.invited_ids),
        "poster": event.poster,
        "lineup": to_builtins(list(event.lineup)),
        "minimumAge": event.minimum_age,
        "lastEntry": event.last_entry,
        "dressCode": event.dress_code,
        "accessibility": event.accessibility,
        "unlisted": event.is_unlisted,
        "seriesId": event.series_id,
        "publishAt": instant_text(event.publication.at) if event.publication else None,
    }
