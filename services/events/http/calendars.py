"""Routes for iCalendar (RFC 5545) downloads and subscriptions."""

from collections.abc import Mapping

from litestar import Controller, Response, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import NotFoundError
from services.contracts.teams import Permission
from services.events.application.calendars import CalendarContent, CalendarEntry, CalendarUseCases
from services.events.application.events import EventUseCases
from services.events.http.controllers import CLIENT_ADDRESS
from services.events.http.schemas import CalendarView
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller, Visitor
from services.kit.http.client_address import ClientAddress
from services.kit.http.teams import team_permission

MEDIA_TYPE = "text/calendar"


class CalendarController(Controller):
    """Calendars of events, organizations and users in iCalendar format."""

    path = "/"
    tags = ("calendars",)

    @get(
        "/{event_id:str}/calendar",
        media_type=MEDIA_TYPE,
        responses=documented(404, 503),
        summary="Export an event as iCalendar",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="getEventCalendar",
    )
    async def event(
        self, event_id: FromPath[str], visitor: Visitor, events: NamedDependency[EventUseCases]
    ) -> Response[bytes]:
        """Return one event in iCalendar format. A draft without a date returns 404."""
        event = await events.get(visitor, event_id)
        if event.date is None:
            raise NotFoundError("this event has no date yet")
        return await _calendar(CalendarContent(event.title or "", [CalendarEntry(event)]))

    @get(
        "/organizations/{organization_id:str}/calendar",
        media_type=MEDIA_TYPE,
        responses=documented(404, 429, 503),
        summary="Get an organization's calendar",
        operation_id="getOrganizationCalendar",
        dependencies=CLIENT_ADDRESS,
    )
    async def organization(
        self,
        organization_id: FromPath[str],
        calendars: NamedDependency[CalendarUseCases],
        client_address: ClientAddress,
    ) -> Response[bytes]:
        """Return an organization's events from 30 days ago onwards, including cancelled events."""
        async with calendars.public.slot(client=client_address):
            return await _calendar(await calendars.get_organization_calendar(organization_id))

    @get(
        "/calendar/{secret:str}",
        media_type=MEDIA_TYPE,
        responses=documented(404, 429, 503),
        summary="Get a personal calendar",
        operation_id="getPersonalCalendar",
    )
    async def personal(
        self, secret: FromPath[str], calendars: NamedDependency[CalendarUseCases]
    ) -> Response[bytes]:
        """Return the events that the calendar's owner attends or likes, in iCalendar format."""
        async with calendars.personal.slot(client=secret):
            # Forbid caching explicitly: this private response is requested without a token.
            return await _calendar(
                await calendars.get_personal_calendar(secret), {"Cache-Control": "no-store"}
            )

    @get(
        "/calendar",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Get your calendar URL",
        operation_id="getCalendarUrl",
    )
    async def get_url(
        self, caller: Caller, calendars: NamedDependency[CalendarUseCases]
    ) -> CalendarView:
        """Return the secret URL of your calendar. Anyone with the URL can read the calendar."""
        return CalendarView(await calendars.get_url(caller))

    @post(
        "/calendar",
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Generate a calendar URL",
        opt=ALLOWS_SUSPENDED,
        operation_id="createCalendarUrl",
    )
    async def renew(
        self, caller: Caller, calendars: NamedDependency[CalendarUseCases]
    ) -> CalendarView:
        """Generate a secret URL for your personal calendar. The previous URL stops working."""
        return CalendarView(await calendars.renew(caller))

    @delete(
        "/calendar",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Revoke your calendar URL",
        opt=ALLOWS_SUSPENDED,
        operation_id="revokeCalendarUrl",
    )
    async def revoke(self, caller: Caller, calendars: NamedDependency[CalendarUseCases]) -> None:
        """Revoke the secret URL of your personal calendar. Subscriptions to it stop updating."""
        await calendars.revoke(caller)


async def _calendar(
    content: CalendarContent, headers: Mapping[str, str] | None = None
) -> Response[bytes]:
    from services.events.http import ical  # noqa: PLC0415 - importing icalendar takes 3 MiB

    return Response(await ical.encode(content), headers=headers, media_type=MEDIA_TYPE)
