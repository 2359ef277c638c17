"""Routes for an event's sales report and attendee list."""

from collections.abc import AsyncIterator, Sequence
from zoneinfo import ZoneInfo

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery
from litestar.response import Stream

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, DENIES_SUSPENDED, Caller, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window, page_from_total
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import Identity
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.http.booking_cells import BOOKING_COLUMNS, booking_cells
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.http.csv import (
    BYTE_ORDER_MARK,
    CSV,
    amount_cell,
    csv_line,
    escape_formulas,
    time_cell,
)
from services.ticketing.core.http.parameters import Name, Number
from services.ticketing.core.http.question_schemas import answer_cells
from services.ticketing.reports.application.sales import SalesUseCases
from services.ticketing.reports.domain.results import Attendee
from services.ticketing.reports.http import sales_schemas
from services.ticketing.reports.http.sales_schemas import AttendeePage, SalesView

COLUMNS = (
    "ticket",
    "attendee",
    "type",
    "price",
    "currency",
    "status",
    "purchased",
    "checked in",
    "order",
    "time zone",
    *BOOKING_COLUMNS,
)
Reports = NamedDependency[SalesUseCases]


class SalesController(Controller):
    """The sales report and attendee list of one event."""

    path = "/events/{event_id:str}"
    tags = ("sales",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/sales",
        responses=documented(401, 403, 404, 503),
        summary="Get the sales report",
        opt=team_permission(Permission.READ_SALES),
        operation_id="getSalesReport",
    )
    async def sales(self, event_id: FromPath[str], caller: Caller, sales: Reports) -> SalesView:
        """Return sales by ticket type, day and source. Only the event's creator can read them."""
        return sales_schemas.sales(event_id, await sales.get_report(caller, event_id))

    @ExpensiveRead(only_with=["name"], budget=DOOR_READS)
    @get(
        "/attendees",
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="List attendees",
        opt=team_permission(Permission.MANAGE_DOOR),
        operation_id="listAttendees",
    )
    async def attendees(
        self,
        event_id: FromPath[str],
        caller: Caller,
        sales: Reports,
        bulk_guard: NamedDependency[BulkGuard],
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
        name: Name = "",
    ) -> AttendeePage:
        """Return valid and used tickets in purchase order, to the creator or a collaborator."""
        page_window = cursor_window(limit, cursor)
        attendees, total = await sales.attendees(caller, event_id, name, page_window)
        await bulk_guard.count_rows(caller, len(attendees))
        return AttendeePage.of(
            page_from_total(attendees, page_window, total),
            lambda attendee: sales_schemas.attendee(attendee, caller),
            total_items=total,
        )

    @Download(needs_step_up=True)
    @ExpensiveRead()
    @get(
        "/attendees/csv",
        media_type=CSV,
        responses=documented(401, 404, 503, codes={403: ["step-up-required"]}),
        summary="Export attendees as CSV",
        opt={**team_permission(Permission.MANAGE_DOOR, allows_keys=False), **DENIES_SUSPENDED},
        operation_id="exportAttendees",
    )
    async def attendees_csv(
        self, event_id: FromPath[str], caller: Caller, sales: Reports
    ) -> Stream:
        """Return the full attendee list as a CSV file. Only the event's creator can export it."""
        attendees, zone = await sales.iter_attendees(caller, event_id)
        labels = await sales.question_labels(event_id)
        headers = {"Content-Disposition": f'attachment; filename="attendees-{event_id}.csv"'}
        return Stream(
            _lines(attendees, zone, caller, labels),
            headers=headers,
            media_type=f"{CSV}; charset=utf-8",
        )


async def _lines(
    attendees: AsyncIterator[Attendee], zone: ZoneInfo, caller: Identity, labels: Sequence[str]
) -> AsyncIterator[str]:
    yield BYTE_ORDER_MARK + csv_line((*COLUMNS, *map(escape_formulas, labels)))
    async for attendee in attendees:
        order, ticket = attendee
        shows_price = sales_schemas.attendee(attendee, caller).price is not None
        values = (
            ticket.id,
            escape_formulas(ticket.attendee_name),
            "Standard" if ticket.type_name == "STANDARD" else escape_formulas(ticket.type_name),
            amount_cell(ticket.price, order.currency) if shows_price else "",
            order.currency if shows_price else "",
            _status(order, ticket),
            time_cell(order.created_at, zone),
            time_cell(ticket.used_at, zone),
            order.number,
            zone.key,
            *booking_cells(order, [ticket]),
        )
        yield csv_line((*values, *answer_cells(order, ticket, labels)))


def _status(order: Order, ticket: Ticket) -> str:
    if ticket.is_listed:
        return "Listed for resale"
    if ticket.status == "DISPUTED" or order.payment.disputed:
        return "Payment disputed"
    if ticket.status == "ACTIVE":
        return "Valid"
    if ticket.status == "USED" and order.status != "CANCELLED":
        return "Checked in"
    if ticket.is_charged_back or order.payment.lost:
        return "Charged back"
    return "Refunded" if ticket.price and not order.is_issued_by_organizer else "Cancelled"
