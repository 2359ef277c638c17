"""Calendars on the wire: iCalendar (RFC 5545), for programs that read an address now and then."""

import asyncio
from collections.abc import Mapping
from datetime import UTC, timedelta

import icalendar
from icalendar.enums import STATUS, TRANSP
from litestar import Controller, Response, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import NotFoundError
from services.events.application.calendars import CalendarContent, CalendarUseCases, Night
from services.events.application.events import EventUseCases
from services.events.domain.event import Event, Location, Status
from services.events.http.schemas import CalendarView
from services.kit.web.api_docs.openapi import documented
from services.kit.web.http import BEARER, REVEALS_CREDENTIAL, Caller, Visitor

PRODUCT = "EvenToNight"
MEDIA_TYPE = "text/calendar"
REFRESH = timedelta(hours=1)
# Each takes a millisecond to write; other requests come between slices.
NIGHTS_PER_SLICE = 20
END = b"END:VCALENDAR\r\n"


class CalendarController(Controller):
    """Calendars to subscribe to."""

    path = "/"
    tags = ("calendars",)

    @get(
        "/{event_id:str}/calendar",
        media_type=MEDIA_TYPE,
        responses=documented(404, 503),
        summary="An event for a calendar",
    )
    async def event(
        self, event_id: FromPath[str], visitor: Visitor, events: NamedDependency[EventUseCases]
    ) -> Response[bytes]:
        """Return it as iCalendar; a draft may have no date yet, and then is in none."""
        event = await events.get(visitor, event_id)
        if event.date is None:
            raise NotFoundError("this event has no date yet")
        return await _calendar(CalendarContent(event.title or "", [Night(event)]))

    @get(
        "/organizations/{organization_id:str}/calendar",
        media_type=MEDIA_TYPE,
        responses=documented(404, 429, 503),
        summary="An organization's calendar",
    )
    async def organization(
        self, organization_id: FromPath[str], calendars: NamedDependency[CalendarUseCases]
    ) -> Response[bytes]:
        """Return its nights of the last month and to come as iCalendar, cancelled ones as such."""
        async with calendars.public.turn():
            return await _calendar(await calendars.of_organization(organization_id))

    @get(
        "/calendar/{secret:str}",
        media_type=MEDIA_TYPE,
        responses=documented(404, 429, 503),
        summary="Somebody's nights",
    )
    async def nights(
        self, secret: FromPath[str], calendars: NamedDependency[CalendarUseCases]
    ) -> Response[bytes]:
        """Return the nights that the owner of an address goes to and likes, as iCalendar."""
        async with calendars.personal.turn():
            # Programs send no token, by which an answer is known as somebody's own elsewhere.
            return await _calendar(await calendars.of_owner(secret), {"Cache-Control": "no-store"})

    @get(
        "/calendar",
        security=BEARER,
        opt=REVEALS_CREDENTIAL,
        responses=documented(401, 403, 404, 503),
        summary="The address of your calendar",
    )
    async def address(
        self, caller: Caller, calendars: NamedDependency[CalendarUseCases]
    ) -> CalendarView:
        """Return where programs read your nights; whoever knows the address can, too."""
        return CalendarView(await calendars.address(caller))

    @post(
        "/calendar",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="A new address for your calendar",
    )
    async def renew(
        self, caller: Caller, calendars: NamedDependency[CalendarUseCases]
    ) -> CalendarView:
        """Make an address; the one before leads nowhere any more."""
        return CalendarView(await calendars.renew(caller))

    @delete(
        "/calendar",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Take back the address of your calendar",
    )
    async def revoke(self, caller: Caller, calendars: NamedDependency[CalendarUseCases]) -> None:
        """Have the address lead nowhere any more."""
        await calendars.revoke(caller)


async def _calendar(
    content: CalendarContent, headers: Mapping[str, str] | None = None
) -> Response[bytes]:
    calendar = icalendar.Calendar()
    calendar.add("prodid", f"-//{PRODUCT}//calendar//EN")
    calendar.add("version", "2.0")
    for name in ("name", "x-wr-calname"):  # the second one is what programs knew before RFC 7986
        calendar[name] = icalendar.vText(content.name or PRODUCT)
    calendar.add("refresh-interval", REFRESH, parameters={"VALUE": "DURATION"})
    parts = [calendar.to_ical().removesuffix(END)]
    for count, night in enumerate(content.nights, start=1):
        parts.append(_component(night).to_ical())
        if count % NIGHTS_PER_SLICE == 0:
            await asyncio.sleep(0)
    return Response(b"".join([*parts, END]), headers=headers, media_type=MEDIA_TYPE)


def _component(night: Night) -> icalendar.Event:
    """Return a night for a calendar; a later version of the same has a higher sequence."""
    event, place = night.event, night.event.location
    component = icalendar.Event.new(
        uid=event.id,
        sequence=event.version,
        stamp=event.changed_at or event.created_at,
        last_modified=event.changed_at or event.created_at,
        summary=event.title,
        description=event.description,
        start=event.date and event.date.replace(tzinfo=UTC),
        end=event.ends_at and event.ends_at.replace(tzinfo=UTC),
        location=None if place is None else _address(place),
        status=_status(event, is_certain=night.is_certain),
        transparency=TRANSP.OPAQUE if night.is_certain else TRANSP.TRANSPARENT,
        categories=event.tags,
    )
    if place and place.lat is not None and place.lon is not None:
        # The library would write 5e-05, which is no number of RFC 5545.
        component["GEO"] = icalendar.prop.vInline(f"{place.lat:.6f};{place.lon:.6f}")
    return component


def _status(event: Event, *, is_certain: bool) -> STATUS:
    if event.status is Status.CANCELLED:
        return STATUS.CANCELLED
    return STATUS.CONFIRMED if is_certain and event.status is not Status.DRAFT else STATUS.TENTATIVE


def _address(place: Location) -> str | None:
    """Return a place in one line, as people write it."""
    city = " ".join(part for part in (place.postcode, place.city) if part)
    return ", ".join(part for part in (place.name, place.street, city) if part) or None
