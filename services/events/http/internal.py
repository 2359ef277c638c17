"""Internal routes through which other services read an event."""

from typing import Any

from litestar import Request, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts import event_lookup
from services.contracts.messages import EventCreated
from services.contracts.moderation import SNAPSHOT_PATH, Snapshot, is_artist_id
from services.events.application.administration import Administration
from services.events.application.artist_administration import ArtistAdministration
from services.events.application.events import EventUseCases
from services.kit.http.app import BEARER, Caller
from services.kit.http.personal_data import check_service


@get(
    event_lookup.PATH.replace("}", ":str}"),
    include_in_schema=False,
    security=BEARER,
    summary="Get event details",
    operation_id="getEventDetails",
)
async def get_event_details(
    request: Request[Any, Any, Any],
    event_id: FromPath[str],
    caller: Caller,
    events: NamedDependency[EventUseCases],
) -> EventCreated:
    """Return any event, including a draft. Only other services may call this route."""
    check_service(request, caller)
    return await events.details(event_id)


@get(
    SNAPSHOT_PATH.replace("}", ":str}"),
    include_in_schema=False,
    security=BEARER,
    summary="Get an event snapshot",
    operation_id="getEventSnapshot",
)
async def get_snapshot(
    request: Request[Any, Any, Any],
    target_id: FromPath[str],
    caller: Caller,
    administration: NamedDependency[Administration],
    artist_administration: NamedDependency[ArtistAdministration],
) -> Snapshot:
    """Return the content of a reported event or artist. Only other services may call this route."""
    check_service(request, caller)
    if is_artist_id(target_id):
        return await artist_administration.snapshot(target_id)
    return await administration.snapshot(target_id)
