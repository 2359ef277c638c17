"""What events keeps of users: its export, and its erasure once they have left."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from msgspec.structs import asdict, replace

from services.contracts.messages import Kept
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.events.application.background_changes import BackgroundChanges
from services.events.application.events import EventUseCases
from services.events.application.ports import Calendars, FeedPorts, UserEvents
from services.events.domain.event import Event, Status
from services.events.domain.feed import Muted
from services.kit.erasure import Erased
from services.kit.runtime import write_budget
from services.kit.runtime.clock import instant_text, local_text

KEPT_REASON = "others have tickets, likes and reviews of them; they no longer name who made them"
# Newer than any message about a like.
LAST_VERSION = 2**62


@dataclass(frozen=True)
class UserData:
    """Exports and erases what events keeps of a user."""

    user_events: UserEvents
    use_cases: EventUseCases
    background: BackgroundChanges
    feed: FeedPorts
    calendars: Calendars

    async def cancel_ended_since(self, user_id: str, left_at: datetime) -> None:
        """Cancel what `erase` would have, had the news of a user's leaving come at once."""
        for event in await self.user_events.ended_between(user_id, left_at, self.feed.clock()):
            await self.use_cases.cancel(event)

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's drafts, cancel their events, and take their name off the others.

        One that is on is cancelled, too: with its maker gone, nobody answers for its tickets.
        """
        now = self.feed.clock()
        drafts = 0
        open_ids = await self.user_events.open_ids(user_id, now)
        for event_id in write_budget.take(open_ids, write_budget.ROUND_TRIPS):
            event = await self.feed.events.get(event_id)
            if event is not None and event.ongoing_at(now):
                await self.use_cases.cancel(event)
            elif event is not None and event.status_at(now) is not Status.COMPLETED:
                await self.use_cases.cancel_or_delete(event)
                drafts += event.status is Status.DRAFT
        kept = await self.user_events.clear_creator(user_id)
        await self._take_back_likes(user_id)
        await self.feed.feeds.forget(user_id)
        await self.feed.privacy.delete(user_id)
        return Erased(
            removed={
                "drafts": drafts,
                "collaborations": await self.user_events.remove_collaborator(user_id),
                "feed preferences": await self.feed.tastes.forget(user_id),
                "profile copies": await self.feed.profiles.delete(user_id),
                "calendar addresses": await self.calendars.delete(user_id),
            },
            kept=[Kept(kind="events", count=kept, reason=KEPT_REASON)] if kept else [],
        )

    async def _take_back_likes(self, user_id: str) -> None:
        """Have popularity no longer count a user's likes; a later pass finds them ended."""
        likes = await self.feed.tastes.counted_likes(user_id, write_budget.ROWS_PER_PASS)
        taken = write_budget.take(likes, write_budget.LARGE_ROW)
        if ended := [(replace(like, since=None), LAST_VERSION) for like in taken]:
            await self.background.count_likes(await self.feed.tastes.replace_many(ended))

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person, and which pictures belong to it."""
        yield Section(name="events", about="Events that you made, drafts among them.")
        async for event in self.user_events.created_by(user_id):
            yield Item(_as_export(event))
            if event.poster is not None:
                key = f"events/{event.id}/poster.jpg"
                yield File(key=key, about=f"the poster of {event.title or 'a draft'}")
        yield Section(name="collaborations", about="Events of others that you help with.")
        async for event in self.user_events.collaborated_by(user_id):
            yield Item({"eventId": event.id, "title": event.title})
        async for event in self.user_events.inviting(user_id):
            yield Item({"eventId": event.id, "title": event.title, "invitation": "pending"})
        about = "Whom you follow or block, what you like and mute: your feed goes by it."
        yield Section(name="feed preferences", about=about)
        async for tie in self.feed.tastes.ties(user_id):
            fields = {tie.kind.value: tie.target, "until": tie.until and instant_text(tie.until)}
            yield Item({**fields, "refunded": True} if tie.is_refunded else fields)
        muted = await self.feed.tastes.muted(user_id)
        if muted != Muted():
            yield Item({"muted": [*muted.organizations, *muted.tags]})
        yield Section(name="calendar addresses", about="Where programs read your nights.")
        secret = await self.calendars.secret(user_id)
        if secret is not None:
            yield Item({"secret": secret})
        yield Section(
            name="profile copies", about="Your name as events show it, copied from your profile."
        )
        profile = await self.feed.profiles.get(user_id)
        if profile is not None:
            hides = await self.feed.privacy.get(user_id)
            hidden = {"hidesAttendance": hides is not None and hides.hides_attendance}
            interests = {"interests": list(profile.interests)}
            yield Item({"userId": user_id, "name": profile.name, **interests, **hidden})


def _as_export(event: Event) -> dict[str, Any]:
    """Return an event as its maker gave it."""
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
    }
