"""Routes that copy an event's sale setup."""

from typing import TypedDict

from litestar import post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts import sale_setup
from services.contracts.messages import EventCreated
from services.contracts.sale_setup import Commitments, EventIds, NightChanges, PreviewRequest
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import Parameters
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service
from services.ticketing.core.domain import events
from services.ticketing.sale_setups.application.series import SeriesSetups

Setups = NamedDependency[SeriesSetups]


@put(
    sale_setup.SETUP_PATH.replace("}", ":str}"),
    status_code=204,
    include_in_schema=False,
    security=BEARER,
)
async def take_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[EventCreated],
    caller: Caller,
    series_setups: Setups,
) -> None:
    """Make a night's setup that of its series."""
    check_service(request, caller)
    await series_setups.take(series_id, data.event_id, events.from_message(data))


@post(
    sale_setup.NIGHT_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
    middleware=[invalidating],
)
async def apply_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[EventCreated],
    caller: Caller,
    series_setups: Setups,
) -> NightChanges:
    """Apply the setup of a series to a night."""
    check_service(request, caller)
    return await series_setups.apply(series_id, data.event_id, events.from_message(data))


@post(
    sale_setup.PREVIEW_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
)
async def preview_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[PreviewRequest],
    caller: Caller,
    series_setups: Setups,
) -> list[NightChanges]:
    """Return what the setup of one night would change on other nights."""
    check_service(request, caller)
    return await series_setups.preview(series_id, data.source_id, data.event_ids)


@post(sale_setup.COMMITMENTS_PATH, status_code=200, include_in_schema=False, security=BEARER)
async def commitments(
    request: AnyRequest, data: JSONBody[EventIds], caller: Caller, series_setups: Setups
) -> Commitments:
    """Return which events have orders or waiting lists."""
    check_service(request, caller)
    return await series_setups.commitments(data.event_ids)


ROUTES = (take_setup, apply_setup, preview_setup, commitments)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    series_setups: SeriesSetups
