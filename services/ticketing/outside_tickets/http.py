"""Routes that count and cancel an event's outside tickets. The `imports` package adds them."""

from typing import Annotated, TypedDict

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.domain import outside_codes
from services.ticketing.outside_tickets.application import BATCH, OutsideTicketUseCases
from services.ticketing.outside_tickets.domain import MAX_SOURCE

OutsideTickets = NamedDependency[OutsideTicketUseCases]
SourceName = Annotated[
    str,
    Meta(max_length=MAX_SOURCE),
    about("Name of the platform that sold the tickets.", "Tickety"),
]
EDIT = team_permission(Permission.EDIT_EVENTS)


class OutsideCodeInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """One outside ticket."""

    code: Annotated[
        str, Meta(max_length=outside_codes.MAX_LENGTH), about("The ticket's code.", "TK-48211907")
    ]


class OutsideSourceInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """All outside tickets of one source."""

    source: SourceName


class OutsideCancellationView(View, frozen=True, kw_only=True):
    """The result of a cancellation."""

    cancelled: Annotated[int, about("Number of tickets that this request cancelled.")]
    has_more: Annotated[bool, about("Whether to repeat the request for further tickets.")]


class OutsideSourceView(View, frozen=True, kw_only=True):
    """The tickets that one other platform sold."""

    source: Annotated[str, about("Name of the platform.")]
    valid: Annotated[int, about("Number of valid tickets, including used ones.")]
    arrived: Annotated[int, about("Number of valid tickets that were checked in.")]
    cancelled: Annotated[int, about("Number of tickets that are no longer valid.")]


class OutsideSourceList(View, frozen=True):
    """The sources of an event's outside tickets."""

    items: Annotated[list[OutsideSourceView], about("The sources, in the order of their names.")]


class OutsideTicketController(Controller):
    """Tickets that other platforms sold. The attendee list has their names."""

    path = "/events/{event_id:str}/outside-tickets"
    tags = ("guests",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        "/sources",
        responses=documented(400, 401, 403, 404, 503),
        summary="Count outside tickets by source",
        operation_id="listOutsideSources",
        opt=EDIT,
    )
    async def list_sources(
        self, event_id: FromPath[str], caller: Caller, outside_tickets: OutsideTickets
    ) -> OutsideSourceList:
        """Return how many tickets each other platform sold, and how many of them have arrived."""
        totals = await outside_tickets.totals(caller, event_id)
        return OutsideSourceList([OutsideSourceView(**item._asdict()) for item in totals])

    @post(
        "/cancellations",
        status_code=200,
        responses=documented(400, 401, 403, 404, 429, 503),
        summary="Cancel an outside ticket",
        operation_id="cancelOutsideTicket",
        opt=EDIT,
    )
    async def cancel_code(
        self,
        event_id: FromPath[str],
        data: JSONBody[OutsideCodeInput],
        caller: Caller,
        outside_tickets: OutsideTickets,
    ) -> OutsideCancellationView:
        """Make a code invalid, and return an unused ticket to the stock. No money is refunded."""
        count = await outside_tickets.cancel_code(caller, event_id, data.code)
        return OutsideCancellationView(cancelled=count, has_more=False)

    @post(
        "/source-cancellations",
        status_code=200,
        responses=documented(400, 401, 403, 404, 429, 503),
        summary="Cancel the outside tickets of a source",
        operation_id="cancelOutsideSource",
        opt=EDIT,
    )
    async def cancel_source(
        self,
        event_id: FromPath[str],
        data: JSONBody[OutsideSourceInput],
        caller: Caller,
        outside_tickets: OutsideTickets,
    ) -> OutsideCancellationView:
        """Cancel a batch of the source's unused tickets, for example after a wrong import."""
        count = await outside_tickets.cancel_source(caller, event_id, data.source)
        return OutsideCancellationView(cancelled=count, has_more=count == BATCH)


ROUTES = (OutsideTicketController,)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    outside_tickets: OutsideTicketUseCases
