"""What other services ask of events."""

from typing import Any

from litestar import Request, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts import new_event
from services.contracts.messages import EventCreated
from services.events.application.events import EventUseCases
from services.kit.http.app import BEARER, Caller
from services.kit.http.personal_data import check_service


@get(new_event.PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def details_of(
    request: Request[Any, Any, Any],
    event_id: FromPath[str],
    caller: Caller,
    events: NamedDependency[EventUseCases],
) -> EventCreated:
    """Return an event, perhaps a draft, to a service."""
    check_service(request, caller)
    return await events.details(event_id)
