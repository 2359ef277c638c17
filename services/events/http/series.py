"""Routes for series and for the scheduled publication of drafts."""

from typing import Annotated

from litestar import Controller, delete, get, patch, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.contracts.teams import Permission
from services.events.application.publication import ScheduledPublication
from services.events.application.series import SeriesUseCases
from services.events.application.series_changes import SeriesChanges
from services.events.http import series_schemas as schemas
from services.events.http.controllers import MediaUrl
from services.events.http.schemas import CreatedView
from services.events.http.series_schemas import (
    DecisionInput,
    NightInput,
    PublicationInput,
    PublicSeriesView,
    ScheduleView,
    SeriesChangeInput,
    SeriesEffectsView,
    SeriesInput,
    SeriesPage,
    SeriesView,
)
from services.kit.caching.response_cache import invalidating
from services.kit.http import paging
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller
from services.kit.http.teams import team_permission

# A series publishes and edits events, so it needs the permissions of `updateEvent`.
MANAGES_EVENTS = team_permission(Permission.EDIT_EVENTS, Permission.REFUND)
SERIES_PARAMETERS: Parameters = {
    "series_id": described(
        "ID or slug of the series.", "9d2c7a40-61e5-5b3f-8a17-3e5f0c9b7d24", format="id"
    ),
    "dryRun": described(
        "Only return what the request would do, and change nothing.", example=False, type="boolean"
    ),
}


class PublicationController(Controller):
    """The scheduled publication of a draft."""

    path = "/{event_id:str}/publication"
    tags = ("events",)
    security = BEARER
    middleware = (invalidating,)

    @put(
        "/",
        status_code=204,
        responses=documented(400, 401, 403, 409, 503),
        summary="Schedule the publication of a draft",
        opt=MANAGES_EVENTS,
        operation_id="schedulePublication",
    )
    async def schedule(
        self,
        event_id: FromPath[str],
        data: JSONBody[PublicationInput],
        caller: Caller,
        publication: NamedDependency[ScheduledPublication],
    ) -> None:
        """Publish a draft at a later time. Only the creator can do this.

        The checks of a publication run again at that time. If one fails, the event stays a draft
        with a `publicationFailure`, and the organizer is notified.
        """
        await publication.schedule(caller, event_id, data.publish_at)

    @delete(
        "/",
        responses=documented(401, 403, 409, 503),
        summary="Cancel a scheduled publication",
        opt={**MANAGES_EVENTS, **ALLOWS_SUSPENDED},
        operation_id="unschedulePublication",
    )
    async def unschedule(
        self,
        event_id: FromPath[str],
        caller: Caller,
        publication: NamedDependency[ScheduledPublication],
    ) -> None:
        """Keep the event as a draft until it is published or scheduled again."""
        await publication.unschedule(caller, event_id)


class SeriesController(Controller):
    """Recurring events."""

    path = "/series"
    tags = ("series",)
    middleware = (invalidating,)

    @post(
        "/",
        security=BEARER,
        responses=documented(
            400, 401, 403, 503, codes={409: ["already-in-series", "event-hidden", "series-limit"]}
        ),
        summary="Start a series",
        opt=MANAGES_EVENTS,
        operation_id="createSeries",
    )
    async def start(
        self, data: JSONBody[SeriesInput], caller: Caller, series: NamedDependency[SeriesUseCases]
    ) -> SeriesView:
        """Repeat an upcoming event, with its poster, tickets and sale settings.

        Each night is an ordinary event. It is published `weeksAhead` weeks before its date, and is
        a draft for the two weeks before that. If the first event is a draft without a scheduled
        publication, it is published in the same way. No night publishes itself before the first.
        """
        rule = schemas.rule(data.rule)
        return schemas.series_view(
            await series.start(caller, data.event_id, rule, data.weeks_ahead)
        )

    @get(
        "/",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        summary="List your series",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="listSeries",
    )
    async def list_own(
        self,
        caller: Caller,
        series: NamedDependency[SeriesUseCases],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> SeriesPage:
        """Return the organization's series, newest first."""
        page = await series.list_own(caller, paging.cursor_window(limit, cursor))
        return SeriesPage.of(page, schemas.series_view)

    @get(
        "/{series_id:str}",
        responses=documented(404, 503),
        summary="Get a series",
        operation_id="getSeries",
    )
    async def public(
        self,
        series_id: FromPath[str],
        series: NamedDependency[SeriesUseCases],
        media: NamedDependency[MediaUrl],
    ) -> PublicSeriesView:
        """Return the published nights of a series that have not ended, earliest first.

        Unlisted, hidden and cancelled nights are left out. A series that has never had a public
        night is not found, unless all its nights have always been unlisted. Its ID is then a
        secret that opens those nights, and its slug does not.
        """
        return schemas.public_view(await series.public(series_id), media.url)

    @get(
        "/{series_id:str}/schedule",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Get the schedule of your series",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="getSeriesSchedule",
    )
    async def schedule(
        self,
        series_id: FromPath[str],
        caller: Caller,
        series: NamedDependency[SeriesUseCases],
        media: NamedDependency[MediaUrl],
    ) -> ScheduleView:
        """Return the rule and all nights that have not ended, including drafts."""
        return schemas.schedule_view(await series.schedule(caller, series_id), media.url)

    @patch(
        "/{series_id:str}",
        security=BEARER,
        responses=documented(
            400,
            401,
            503,
            codes={
                403: ["step-up-required"],
                409: ["event-hidden", "payout-account-required", "seller-approval-required"],
            },
        ),
        summary="Change a series",
        opt=MANAGES_EVENTS,
        operation_id="changeSeries",
    )
    async def change(
        self,
        series_id: FromPath[str],
        data: JSONBody[SeriesChangeInput],
        caller: Caller,
        series_changes: NamedDependency[SeriesChanges],
        *,
        is_dry_run: Annotated[bool, QueryParameter(name="dryRun")] = False,
    ) -> SeriesEffectsView:
        """Change the rule, end the series, or apply the edits of one night to all later nights.

        A night keeps the fields that were edited on it. Nights with orders or a waiting list are
        never moved, and published nights are never removed. They get a `decision` instead.
        Posters and tickets reach the nights shortly after the response.
        """
        change = schemas.change(data)
        effects = await series_changes.change(caller, series_id, change, is_dry_run=is_dry_run)
        return schemas.effects_view(effects)

    @post(
        "/{series_id:str}/nights",
        security=BEARER,
        responses=documented(400, 401, 403, 503, codes={409: ["date-taken", "series-limit"]}),
        summary="Add a date to a series",
        opt=MANAGES_EVENTS,
        operation_id="addSeriesNight",
    )
    async def add_night(
        self,
        series_id: FromPath[str],
        data: JSONBody[NightInput],
        caller: Caller,
        series: NamedDependency[SeriesUseCases],
    ) -> CreatedView:
        """Create one more night. To skip a date, delete or cancel its event."""
        return CreatedView(event_id=(await series.add_night(caller, series_id, data.date)).id)

    @post(
        "/{series_id:str}/decisions",
        status_code=204,
        security=BEARER,
        responses=documented(
            401, 403, 503, codes={400: ["event-has-orders"], 409: ["conflict", "date-taken"]}
        ),
        summary="Keep or move a night",
        opt=MANAGES_EVENTS,
        operation_id="decideSeriesNight",
    )
    async def decide(
        self,
        series_id: FromPath[str],
        data: JSONBody[DecisionInput],
        caller: Caller,
        series_changes: NamedDependency[SeriesChanges],
    ) -> None:
        """Settle a night's `decision`. A move is an ordinary edit, so buyers are notified."""
        await series_changes.decide(caller, series_id, data.event_id, move=data.action == "move")
