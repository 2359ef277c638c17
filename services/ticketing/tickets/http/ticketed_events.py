"""The route that gives buyers the facts on their tickets, also when the event is hidden."""

from typing import Annotated

from litestar import get
from litestar.params import FromPath

from services.contracts.messages import EventStatus
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, OPEN_TO_GUESTS, Caller, reject_unknown_parameters
from services.kit.http.schemas import Date, NaiveTimestamp, View, about
from services.ticketing.core.domain.events import Event
from services.ticketing.tickets.http.routes import Tickets


class BookedEventView(View, frozen=True, kw_only=True):
    """An event as printed on its tickets."""

    id: Annotated[str, about("ID of the event.")]
    status: Annotated[EventStatus, about("Lifecycle status of the event.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    end_date: Annotated[NaiveTimestamp | None, about("End in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    night_of: Annotated[Date | None, about("Local date on which the event's night begins.")] = None
    location_name: Annotated[str | None, about("Name of the venue.")] = None
    location_address: Annotated[str | None, about("Address of the venue.")] = None


@get(
    "/users/{user_id:str}/events/{event_id:str}",
    tags=["tickets"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    responses=documented(400, 401, 403, 404, 503),
    summary="Get a user's booked event",
    opt=OPEN_TO_GUESTS,
    operation_id="getUserEvent",
)
async def ticketed_event(
    user_id: FromPath[str], event_id: FromPath[str], caller: Caller, tickets: Tickets
) -> BookedEventView:
    """Return an event that the caller has an order for, even if an administrator has hidden it."""
    return ticketed_event_view(event_id, await tickets.ticketed_event(caller, user_id, event_id))


def ticketed_event_view(event_id: str, event: Event) -> BookedEventView:
    """Convert an event to the facts that its tickets show."""
    return BookedEventView(
        id=event_id,
        status=event.status,
        title=event.title,
        date=event.date,
        end_date=event.end_date or None,
        time_zone=event.time_zone or None,
        night_of=event.night_of,
        location_name=event.location_name or None,
        location_address=event.location_address or None,
    )
