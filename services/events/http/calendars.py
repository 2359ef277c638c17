"""Calendars on the wire: iCalendar (RFC 5545), for programs that read an address now and then."""

from collections.abc import Mapping

from litestar import Controller, Response, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import NotFoundError
from services.events.application.calendars import CalendarContent, CalendarUseCases, Night
from services.events.application.events import EventUseCases
from services.events.http.schemas import CalendarView
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, REVEALS_CREDENTIAL, Caller, Visitor

MEDIA_TYPE = "text/calendar"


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
    from services.events.http import ical  # noqa: PLC0415 - 3 MiB

    return Response(await ical.encode(content), headers=headers, media_type=MEDIA_TYPE)
