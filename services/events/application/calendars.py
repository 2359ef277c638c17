"""Nights for calendar programs: an organization's, and those of whoever has a secret address."""

import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import timedelta

import msgspec

from services.contracts.errors import NotFoundError
from services.contracts.roles import ORGANIZATION
from services.events.application.ports import Calendars, EventRepository, Profile, Tastes
from services.events.domain.event import Event, Status, naive
from services.events.domain.search.criteria import Criteria
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica

# Programs read a calendar anew and drop what is missing: so what is over stays for a while.
PAST = timedelta(days=30)
MAX_EVENTS = Window(500, 0)
SECRET_BYTES = 32
SHOWN = frozenset({Status.PUBLISHED, Status.CANCELLED, Status.COMPLETED})


class Night(msgspec.Struct, frozen=True):
    """An event in a calendar; of a liked one it is not certain that its owner goes there."""

    event: Event
    is_certain: bool = True


class CalendarContent(msgspec.Struct, frozen=True):
    """A calendar: whose it is, empty for one's own, and its nights."""

    name: str
    nights: Sequence[Night]


@dataclass(frozen=True)
class CalendarUseCases:
    """The use cases, on ports; ``url`` is where programs read calendars."""

    url: str
    events: EventRepository
    tastes: Tastes
    profiles: Replica[Profile]
    calendars: Calendars
    clock: Clock = utc_now
    # Anybody may ask, and a long one takes a second to write and megabytes meanwhile.
    public: Bulkhead = field(default_factory=lambda: Bulkhead("calendars", 2))
    personal: Bulkhead = field(default_factory=lambda: Bulkhead("calendars", 2))

    async def of_organization(self, organization_id: str) -> CalendarContent:
        """Return what an organization makes or helps with, cancelled nights among it.

        Raises:
            NotFoundError: no such organization.
        """
        profile = await self.profiles.get(organization_id)
        if profile is None or profile.role != ORGANIZATION:
            raise NotFoundError("no such organization")
        now = self.clock()
        wanted = Criteria(
            statuses=SHOWN, organization_id=organization_id, start=naive(now - PAST), sort_by="date"
        )
        found = await self.events.search(wanted, MAX_EVENTS, now)
        return CalendarContent(profile.name, [Night(event) for event in found.items])

    async def address(self, caller: Identity) -> str:
        """Return where the caller's nights can be read.

        Raises:
            ForbiddenError: a service.
            NotFoundError: there is none.
        """
        found = await self.calendars.secret(caller.as_user())
        if found is None:
            raise NotFoundError("you have no calendar yet")
        return f"{self.url}/{found}"

    async def renew(self, caller: Identity) -> str:
        """Return a new address for the caller's nights; the one before leads nowhere any more.

        Raises:
            ForbiddenError: a service.
            NotFoundError: who has left; a token may outlive its account.
        """
        user_id = caller.as_user()
        if await self.profiles.is_deleted(user_id):
            raise NotFoundError("no such user")
        made = secrets.token_urlsafe(SECRET_BYTES)
        await self.calendars.put(user_id, made)
        return f"{self.url}/{made}"

    async def revoke(self, caller: Identity) -> None:
        """Have the address of the caller's nights lead nowhere any more.

        Raises:
            ForbiddenError: a service.
        """
        await self.calendars.delete(caller.as_user())

    async def of_owner(self, secret: str) -> CalendarContent:
        """Return the nights to which the owner of a secret goes, and those that they like.

        A night that was paid back stays if it is cancelled, so that the calendar says so.

        Raises:
            NotFoundError: nobody has that secret, or nobody any more.
        """
        user_id = await self.calendars.owner(secret)
        if user_id is None:
            raise NotFoundError("no such calendar")
        since = self.clock() - PAST
        certain = await self.tastes.nights(user_id, since)
        refunded = await self.tastes.refunded(user_id, since)
        events = await self.events.get_many(sorted({*certain, *refunded}))
        nights = [
            Night(event, certain.get(event.id, False))
            for event in events.values()
            if event.id in certain or event.status is Status.CANCELLED
            if event.status in SHOWN and event.date is not None and event.date > naive(since)
        ]
        return CalendarContent("", nights)
