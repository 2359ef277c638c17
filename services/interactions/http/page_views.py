"""Routes that record and report the views of event pages."""

from typing import Annotated, Any

from litestar import Controller, Request, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath

from services.contracts.teams import Permission
from services.interactions.application.page_views import PageViewUseCases
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.report_parameters import (
    EventIds,
    FirstDay,
    LastDay,
    parse_days,
    parse_event_ids,
)
from services.kit.http.schemas import Date, View, about
from services.kit.http.teams import team_permission

UseCases = NamedDependency[PageViewUseCases]


class DailyViews(View, frozen=True, kw_only=True):
    """The page views on one UTC day."""

    date: Annotated[Date, about("The day, in UTC.")]
    views: Annotated[int, about("Page views, counted once per visitor, event and day.")]


class DailyViewsList(View, frozen=True, kw_only=True):
    """The days that had page views, oldest first."""

    items: Annotated[list[DailyViews], about("One item for each day with views.")]


class EventViews(View, frozen=True, kw_only=True):
    """The total page views of one event."""

    event_id: Annotated[str, about("ID of the event.")]
    views: Annotated[int, about("Page views, counted once per visitor, event and day.")]


class EventViewsList(View, frozen=True, kw_only=True):
    """The requested events that the organization created and that had page views."""

    items: Annotated[list[EventViews], about("One item for each event with views.")]


class PageViewController(Controller):
    """Routes for the page views of events."""

    tags = ("page views",)

    @post(
        "/events/{event_id:str}/views",
        status_code=204,
        dependencies={"client_address": Provide(provide_client_address, sync_to_thread=False)},
        responses=documented(404, 503),
        operation_id="recordPageView",
        summary="Record a page view",
    )
    async def record(
        self,
        request: Request[Any, Any, Any],
        event_id: FromPath[str],
        visitor: Visitor,
        client_address: ClientAddress,
        page_views: UseCases,
    ) -> None:
        """Count a view, at most once per visitor and UTC day. Organizers' views are ignored."""
        user_agent = request.headers.get("user-agent", "")
        await page_views.record(visitor, event_id, client_address, user_agent)

    @ExpensiveRead()
    @get(
        "/organizations/{organization_id:str}/views/days",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        opt=team_permission(Permission.READ_SALES),
        operation_id="listPageViewsByDay",
        summary="List page views by day",
    )
    async def by_day(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        page_views: UseCases,
        first: FirstDay,
        last: LastDay,
    ) -> DailyViewsList:
        """Return the daily views of the events that the caller created."""
        days = parse_days(first, last)
        counts = await page_views.by_day(caller, organization_id, days[0], days[-1])
        return DailyViewsList(
            items=[DailyViews(date=day, views=views) for day, views in counts.items()]
        )

    @ExpensiveRead()
    @get(
        "/organizations/{organization_id:str}/views/events",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        opt=team_permission(Permission.READ_SALES),
        operation_id="listPageViewsByEvent",
        summary="List page views by event",
    )
    async def by_event(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        page_views: UseCases,
        event_ids: EventIds,
    ) -> EventViewsList:
        """Return the total views of several events that the caller created."""
        counts = await page_views.by_event(caller, organization_id, parse_event_ids(event_ids))
        return EventViewsList(
            items=[EventViews(event_id=event_id, views=views) for event_id, views in counts.items()]
        )
