"""Calendar subscriptions: public calendars of organizations and personal calendars of users."""

import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

import msgspec

from services.contracts.errors import NotFoundError
from services.contracts.roles import ORGANIZATION
from services.events.application.models import Profile
from services.events.application.ports import CalendarSecrets, EventRepository, UserRelations
from services.events.domain.event import Event, Status, naive
from services.events.domain.search.criteria import Criteria
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica, Restrictions

# Past events stay in a calendar this long, because calendar apps delete events that disappear.
HISTORY = timedelta(days=30)
MAX_EVENTS = Window(500, 0)
SECRET_BYTES = 32
VISIBLE_STATUSES = frozenset({Status.PUBLISHED, Status.CANCELLED, Status.COMPLETED})


class CalendarEntry(msgspec.Struct, frozen=True):
    """An event in a calendar. `is_confirmed` is False if the owner has no ticket for it."""

    event: Event
    is_confirmed: bool = True


class CalendarContent(msgspec.Struct, frozen=True):
    """A calendar's name and entries. The name of a personal calendar is empty."""

    name: str
    entries: Sequence[CalendarEntry]


@dataclass(frozen=True, kw_only=True)
class CalendarUseCases:
    """Builds calendars and manages the secret URLs of personal calendars."""

    base_url: str
    events: EventRepository
    relations: UserRelations
    profiles: Replica[Profile]
    calendar_secrets: CalendarSecrets
    restrictions: Restrictions
    # Calendars need no login, and a large one takes a second to render.
    public: Bulkhead
    personal: Bulkhead
    clock: Clock = utc_now

    async def get_organization_calendar(self, organization_id: str) -> CalendarContent:
        """Return the calendar of the events that an organization created or collaborates on.

        It lists up to 500 events from 30 days ago onwards, including cancelled ones but no drafts.

        Raises:
            NotFoundError: the organization does not exist or is hidden.
        """
        profile = await self.profiles.get(organization_id)
        is_hidden = organization_id in self.restrictions.active.hidden_users
        if profile is None or profile.role != ORGANIZATION or is_hidden:
            raise NotFoundError("no such organization")
        now = self.clock()
        criteria = Criteria(
            statuses=VISIBLE_STATUSES,
            organization_id=organization_id,
            start=naive(now - HISTORY),
            sort_by="date",
            visibility=Visibility(self.restrictions.active),
        )
        page = await self.events.search(criteria, MAX_EVENTS, now)
        return CalendarContent(profile.name, [CalendarEntry(event) for event in page.items])

    async def get_url(self, caller: Identity) -> str:
        """Return the secret URL of the caller's personal calendar.

        Raises:
            ForbiddenError: the caller is a service.
            NotFoundError: the caller has no calendar URL.
        """
        secret = await self.calendar_secrets.secret(caller.as_user())
        if secret is None:
            raise NotFoundError("you have no calendar yet")
        return f"{self.base_url}/{secret}"

    async def renew(self, caller: Identity) -> str:
        """Generate a secret URL for the caller's personal calendar, revoking the previous URL.

        Raises:
            ForbiddenError: the caller is a service.
            NotFoundError: the caller's account was deleted.
        """
        user_id = caller.as_user()
        if await self.profiles.is_deleted(user_id):
            raise NotFoundError("no such user")
        secret = secrets.token_urlsafe(SECRET_BYTES)
        await self.calendar_secrets.put(user_id, secret)
        return f"{self.base_url}/{secret}"

    async def revoke(self, caller: Identity) -> None:
        """Revoke the secret URL of the caller's personal calendar.

        Raises:
            ForbiddenError: the caller is a service.
        """
        await self.calendar_secrets.delete(caller.as_user())

    async def get_personal_calendar(self, secret: str) -> CalendarContent:
        """Return the personal calendar for a URL secret: the events its owner attends or likes.

        A refunded event is included if it was cancelled, so that the calendar shows the
        cancellation. A hidden event is included only for its buyers.

        Raises:
            NotFoundError: the secret is unknown or revoked.
        """
        user_id = await self.calendar_secrets.owner(secret)
        if user_id is None:
            raise NotFoundError("no such calendar")
        since = self.clock() - HISTORY
        attends_by_event = await self.relations.attended_or_liked(user_id, since)
        refunded = await self.relations.refunded(user_id, since)
        events = await self.events.get_many(sorted({*attends_by_event, *refunded}))
        visibility = Visibility(self.restrictions.active, user_id)
        visible_events = [
            event if visibility.allows(event) else visibility.redact_for_buyer(event)
            for event in events.values()
            if visibility.allows(event) or attends_by_event.get(event.id) or event.id in refunded
        ]
        entries = [
            CalendarEntry(event, attends_by_event.get(event.id, False))
            for event in visible_events
            if event.id in attends_by_event or event.status is Status.CANCELLED
            if event.status in VISIBLE_STATUSES
            and event.date is not None
            and event.date > naive(since)
        ]
        return CalendarContent("", entries)
