"""Routes for an organization's barred list."""

from typing import Annotated, TypedDict

from litestar import Controller, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import BEARER, DENIES_SUSPENDED, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.barred_list.application.management import BarManagement, BarRequest
from services.ticketing.barred_list.domain import MAX_NAME, MAX_REASON, Bar
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.emails import MAX_EMAIL
from services.ticketing.core.http.bar_schemas import BarredTicketView, barred_ticket_view
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.schemas import EXAMPLE_TIME, InputTime
from services.ticketing.core.http.upgrade import finalizes_upgrade

BarredList = NamedDependency[BarManagement]
MANAGE = team_permission(Permission.MANAGE_DOOR)
Reference = Annotated[str, Meta(max_length=MAX_EMAIL)] | None


class BarInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new entry. Exactly one of `email`, `username` and `ticketId` identifies the person."""

    name: Annotated[
        str, Meta(max_length=MAX_NAME), about("Name to show to door leads.", "Max Mustermann")
    ]
    expires_at: Annotated[InputTime, about("End of the bar, within three years.", EXAMPLE_TIME)]
    reason: Annotated[
        str,
        Meta(max_length=MAX_REASON),
        about("Shown to door leads, and in the person's data export.", "Fight on 12 March"),
    ] = ""
    email: Annotated[Reference, about("The person's email address.", "max@example.com")] = None
    username: Annotated[Reference, about("The username of the person's account.", "")] = None
    ticket_id: Annotated[Reference, about("A ticket that the person holds or held last.", "")] = (
        None
    )


class BarView(View, frozen=True, kw_only=True):
    """An entry of a barred list. It has only what the organizer entered."""

    id: Annotated[str, about("ID of the entry.")]
    name: Annotated[str, about("Name of the person. Empty if a restore has lost it.")]
    reason: Annotated[str, about("Why the person is barred. It can be empty.")]
    email: Annotated[str | None, about("The address, if the entry was made with one.")] = None
    username: Annotated[str | None, about("The username, if the entry was made with one.")] = None
    created_at: Annotated[Timestamp, about("Time at which the person was barred.")]
    expires_at: Annotated[Timestamp, about("Time at which the entry is deleted.")]


class BarPage(CursorPage[BarView], frozen=True, kw_only=True):
    """A page of a barred list."""

    items: Annotated[list[BarView], about("The entries on this page.")]


class BarredTicketList(View, frozen=True):
    """The tickets of barred people for one event."""

    items: Annotated[list[BarredTicketView], about("One entry for each ticket.")]


class BarController(Controller):
    """The barred list of one organization. It applies to the events that it has created."""

    path = "/organizations/{organization_id:str}/bars"
    tags = ("barred list",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        responses=documented(400, 401, 503, codes={403: ["step-up-required"]}),
        summary="List barred people",
        operation_id="listBars",
        opt={**MANAGE, **DENIES_SUSPENDED},
    )
    async def list_bars(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        barred_list: BarredList,
        bulk_guard: NamedDependency[BulkGuard],
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> BarPage:
        """Return the entries that have not expired, newest first."""
        page = await barred_list.list_bars(caller, organization_id, cursor_window(limit, cursor))
        await bulk_guard.count_rows(caller, len(page.items))
        return BarPage.of(page, _view)

    @ExpensiveRead()
    @post(
        responses=documented(
            401, 403, 429, 503, codes={400: ["unknown-holder"], 409: ["bar-limit"]}
        ),
        summary="Bar a person",
        operation_id="createBar",
        guards=(finalizes_upgrade,),
        opt=MANAGE,
    )
    async def add(
        self,
        organization_id: FromPath[str],
        data: JSONBody[BarInput],
        caller: Caller,
        barred_list: BarredList,
    ) -> BarView:
        """Reject the person's purchases and transfers for events that start before `expiresAt`.

        Unpaid orders are cancelled. Existing tickets stay valid, and door leads get a warning.
        """
        request = BarRequest(
            name=data.name,
            expires_at=data.expires_at,
            reason=data.reason,
            email=data.email or "",
            username=data.username or "",
            ticket_id=data.ticket_id or "",
        )
        return _view(await barred_list.add(caller, organization_id, request))

    @delete(
        "/{bar_id:str}",
        responses=documented(401, 403, 404, 503),
        summary="Lift a bar",
        operation_id="liftBar",
        opt=MANAGE,
    )
    async def lift(
        self,
        organization_id: FromPath[str],
        bar_id: FromPath[str],
        caller: Caller,
        barred_list: BarredList,
    ) -> None:
        """Delete an entry with all its personal data."""
        await barred_list.lift(caller, organization_id, bar_id)


@ExpensiveRead(budget=DOOR_READS)
@get(
    "/events/{event_id:str}/barred-tickets",
    tags=["barred list"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    responses=documented(401, 403, 404, 503),
    summary="List the tickets of barred people",
    operation_id="listBarredTickets",
    opt=MANAGE,
)
async def list_barred_tickets(
    event_id: FromPath[str], caller: Caller, barred_list: BarredList
) -> BarredTicketList:
    """Return the tickets that door leads are warned about, to the creator or a collaborator."""
    tickets = await barred_list.list_tickets(caller, event_id)
    return BarredTicketList(list(map(barred_ticket_view, tickets)))


def _view(bar: Bar) -> BarView:
    return BarView(
        id=bar.id,
        name=bar.name,
        reason=bar.reason,
        email=bar.email or None,
        username=bar.username or None,
        created_at=instant_text(bar.created_at),
        expires_at=instant_text(bar.expires_at),
    )


ROUTES = (BarController, list_barred_tickets)
PARAMETERS: Parameters = {
    "bar_id": described("ID of a barred list's entry.", f"bar_{EXAMPLE_ID}", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    barred_list: BarManagement
