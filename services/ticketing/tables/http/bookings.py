"""Routes with which staff manage the table bookings of an event."""

from typing import Annotated

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window, page_from_total
from services.kit.http.schemas import CursorPage, Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.orders import Order, has_entered
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.schemas import OrderNumber
from services.ticketing.core.http.table_schemas import TableBookingView, table_booking_view
from services.ticketing.door.http.organizers import MANAGE_DOOR
from services.ticketing.tables import domain
from services.ticketing.tables.application.bookings import BookingUseCases
from services.ticketing.tables.http.zone_schemas import HoldMinutes, Name

Bookings = NamedDependency[BookingUseCases]


class TableAssignmentInput(Input, frozen=True, forbid_unknown_fields=True):
    """The table of a party."""

    table_name: Annotated[Name | None, about("A table of the booked zone, or null for none.", "T1")]


class TableHoldInput(Input, frozen=True, forbid_unknown_fields=True):
    """A later no-show cut-off."""

    hold_minutes: HoldMinutes


class TablePartyView(View, frozen=True, kw_only=True):
    """A party that has booked a table."""

    order_id: Annotated[str, about("ID of the order.")]
    order_number: OrderNumber
    name: Annotated[str, about("Name on the buyer's first ticket. Empty if it is not available.")]
    entered_guests: Annotated[int, about("Number of guests who have been checked in.")]
    can_reinstate: Annotated[bool, about("Whether an arrival would restore cancelled tickets.")]
    booking: Annotated[TableBookingView, about("The table, the state and the amounts.")]


class TablePartyPage(CursorPage[TablePartyView], frozen=True, kw_only=True):
    """A page of table bookings."""

    items: Annotated[list[TablePartyView], about("The bookings on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class TableBookingController(Controller):
    """The table bookings of an event."""

    path = "/events/{event_id:str}/table-bookings"
    tags = ("tables",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead(budget=DOOR_READS)
    @get(
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="List table bookings",
        operation_id="listTableBookings",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def list_bookings(
        self,
        event_id: FromPath[str],
        caller: Caller,
        table_bookings: Bookings,
        bulk_guard: NamedDependency[BulkGuard],
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> TablePartyPage:
        """Return the confirmed bookings and the no-shows to the event's creator, oldest first.

        A booking that has ended stays in the list if it has a paid balance that was not voided.
        """
        window = cursor_window(limit, cursor)
        orders, total = await table_bookings.list_by_event(caller, event_id, window)
        await bulk_guard.count_rows(caller, len(orders))
        return TablePartyPage.of(page_from_total(orders, window, total), _view, total_items=total)

    @put(
        "/{order_id:str}/table",
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["no-table", "table-taken", "table-needed"]}
        ),
        summary="Assign a table",
        operation_id="assignTable",
        opt=MANAGE_DOOR,
    )
    async def assign(
        self,
        event_id: FromPath[str],
        order_id: FromPath[str],
        data: JSONBody[TableAssignmentInput],
        caller: Caller,
        table_bookings: Bookings,
    ) -> TablePartyView:
        """Seat a party at a free table of its zone. Every other party must still have a table."""
        return _view(await table_bookings.assign(caller, event_id, order_id, data.table_name))

    @put(
        "/{order_id:str}/cut-off",
        responses=documented(400, 401, 403, 404, 503, codes={409: ["no-table"]}),
        summary="Hold a table for longer",
        operation_id="holdTable",
        opt=MANAGE_DOOR,
    )
    async def hold(
        self,
        event_id: FromPath[str],
        order_id: FromPath[str],
        data: JSONBody[TableHoldInput],
        caller: Caller,
        table_bookings: Bookings,
    ) -> TablePartyView:
        """Move the no-show cut-off of a party that is running late, or remove it."""
        return _view(await table_bookings.hold(caller, event_id, order_id, data.hold_minutes))

    @put(
        "/{order_id:str}/arrival",
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["no-table", "not-reinstatable"]}
        ),
        summary="Record the arrival of a party",
        operation_id="recordTableArrival",
        opt=MANAGE_DOOR,
    )
    async def record_arrival(
        self,
        event_id: FromPath[str],
        order_id: FromPath[str],
        caller: Caller,
        table_bookings: Bookings,
    ) -> TablePartyView:
        """End the cut-off without a scan. A no-show gets a table and its tickets back."""
        return _view(await table_bookings.record_arrival(caller, event_id, order_id))


def _view(order: Order) -> TablePartyView:
    host = min(order.tickets, key=lambda ticket: ticket.holder_id is not None)
    return TablePartyView(
        order_id=order.id,
        order_number=order.number,
        name=host.attendee_name,
        entered_guests=sum(bool(item.used_at) or has_entered(item) for item in order.tickets),
        can_reinstate=domain.can_reinstate(order),
        booking=table_booking_view(order, domain.booking_of(order)),
    )
