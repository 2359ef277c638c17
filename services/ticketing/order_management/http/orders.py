"""Routes with which an organizer searches, exports and resends orders."""

from collections.abc import AsyncIterator
from typing import Annotated, get_args
from zoneinfo import ZoneInfo

import msgspec
from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, QueryParameter
from litestar.response import Stream

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, DENIES_SUSPENDED, Caller, reject_unknown_parameters
from services.kit.http.cursors import Cursors
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import page_size
from services.kit.http.schemas import CursorPage, Date, NaiveTimestamp, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.orders import Order, OrderDetails
from services.ticketing.core.domain.sources import source_of
from services.ticketing.core.domain.ticket_codes import ticket_id_in
from services.ticketing.core.http.booking_cells import BOOKING_COLUMNS, booking_cells
from services.ticketing.core.http.csv import (
    BYTE_ORDER_MARK,
    CSV,
    amount_cell,
    csv_line,
    escape_formulas,
    time_cell,
)
from services.ticketing.core.http.parameters import EventId, Number, SearchText, choice
from services.ticketing.core.http.question_schemas import answers_cell
from services.ticketing.core.http.schemas import OrderView, order_view
from services.ticketing.order_management.application.resends import ResendUseCases
from services.ticketing.order_management.application.search import OrganizerOrderUseCases
from services.ticketing.order_management.domain.search import OrderCriteria, OrderState, Position

ORDER_STATES = get_args(OrderState)
COLUMNS = (
    "order",
    "created",
    "event",
    "buyer",
    "attendees",
    "tickets",
    "status",
    "total",
    "refunded",
    "currency",
    "promo code",
    "discount",
    "time zone",
    "source",
    "campaign",
    "ref",
    "answers",
    *BOOKING_COLUMNS,
)
GUEST_BUYER = "(guest buyer)"
OrganizerOrders = NamedDependency[OrganizerOrderUseCases]
State = Annotated[str | None, QueryParameter(name="orderState")]


class OrganizedEventView(View, frozen=True, kw_only=True):
    """An event of an organizer."""

    event_id: Annotated[str, about("ID of the event.")]
    is_creator: Annotated[bool, about("False if the organizer is only a collaborator.")]
    is_cancelled: Annotated[bool, about("Whether the event was cancelled.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    end_date: Annotated[NaiveTimestamp | None, about("End in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    night_of: Annotated[
        Date | None,
        about("Local date of the event. A start before 06:00 counts as the previous day."),
    ] = None


class OrganizedEventList(View, frozen=True):
    """An organizer's events, latest first."""

    items: Annotated[list[OrganizedEventView], about("Up to 1,000 events.")]


class OrderSearchPage(CursorPage[OrderView], frozen=True, kw_only=True):
    """A page of orders. The search is complete only when `nextCursor` is absent."""

    items: Annotated[list[OrderView], about("The orders on this page.")]
    ticket_id: Annotated[
        str | None, about("ID of the ticket that was found, if `query` is a ticket's code or ID.")
    ] = None


class OrganizerOrderController(Controller):
    """The orders of all events that an organizer created."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        "/organizations/{user_id:str}/events",
        responses=documented(401, 403, 503),
        summary="List the events of an organizer",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="listOrganizedEvents",
    )
    async def list_events(
        self, user_id: FromPath[str], caller: Caller, organizer_orders: OrganizerOrders
    ) -> OrganizedEventList:
        """Return the latest 1,000 events that the caller created or co-hosts, without drafts."""
        events = await organizer_orders.list_events(caller, user_id)
        items = [
            OrganizedEventView(
                event_id=event_id,
                is_creator=event.creator_id == user_id,
                is_cancelled=event.status == "CANCELLED",
                title=event.title,
                date=event.date,
                end_date=event.end_date or None,
                night_of=event.night_of,
                time_zone=event.time_zone or None,
            )
            for event_id, event in events.items()
        ]
        return OrganizedEventList(items)

    @ExpensiveRead(only_with=["query", "orderState"])
    @get(
        "/organizations/{user_id:str}/orders",
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="Search the orders of an organizer",
        opt=team_permission(Permission.READ_ORDERS, checks_event=True),
        operation_id="searchOrganizerOrders",
    )
    async def search(  # noqa: PLR0913, PLR0917 - one argument per query parameter
        self,
        user_id: FromPath[str],
        caller: Caller,
        organizer_orders: OrganizerOrders,
        cursors: NamedDependency[Cursors],
        bulk_guard: NamedDependency[BulkGuard],
        event_id: EventId = None,
        order_state: State = None,
        text: SearchText = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrderSearchPage:
        """Return the orders of the events that the caller created, newest first.

        A search by name examines 2,000 orders per request, so a page can be empty and still have a
        `nextCursor`. A search by a ticket's code, even a replaced one, does not check it in.

        `query` can also be a buyer's complete email address, 100 times in an hour.
        """
        criteria = OrderCriteria(
            user_id, event_id, choice("orderState", order_state, ORDER_STATES), text
        )
        scope = msgspec.json.encode(criteria)
        after = None
        if cursor:
            after = msgspec.json.decode(cursors.decode(scope, cursor), type=Position)
        size = page_size(limit)
        if criteria.email:
            await bulk_guard.count_address_lookup(caller)
        items, position = await organizer_orders.search(caller, criteria, after, size)
        await bulk_guard.count_rows(caller, len(items))
        return OrderSearchPage(
            items=[order_view(details, viewer_id=None) for details in items],
            ticket_id=ticket_id_in(text) if items else None,
            has_more=position is not None,
            next_cursor=cursors.encode(scope, msgspec.json.encode(position)) if position else None,
        )

    @Download(needs_step_up=True)
    @ExpensiveRead()
    @get(
        "/organizations/{user_id:str}/orders/csv",
        media_type=CSV,
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="Export orders as CSV",
        opt={
            **team_permission(Permission.READ_ORDERS, checks_event=True, allows_keys=False),
            **DENIES_SUSPENDED,
        },
        operation_id="exportOrganizerOrders",
    )
    async def export(
        self,
        user_id: FromPath[str],
        caller: Caller,
        organizer_orders: OrganizerOrders,
        bulk_guard: NamedDependency[BulkGuard],
        event_id: EventId = None,
        order_state: State = None,
        text: SearchText = "",
    ) -> Stream:
        """Return all matching orders as a CSV file, with amounts in major units."""
        criteria = OrderCriteria(
            user_id, event_id, choice("orderState", order_state, ORDER_STATES), text
        )
        if criteria.email:
            await bulk_guard.count_address_lookup(caller)
        orders = await organizer_orders.export(caller, criteria)
        headers = {"Content-Disposition": 'attachment; filename="orders.csv"'}
        return Stream(_lines(orders), headers=headers, media_type=f"{CSV}; charset=utf-8")

    @post(
        "/orders/{order_id:str}/resend",
        status_code=204,
        responses=documented(401, 403, 404, 409, 503, codes={429: ["daily-limit"]}),
        summary="Resend the tickets of an order",
        opt=team_permission(Permission.CONTACT_ATTENDEES, checks_event=True),
        operation_id="resendOrderTickets",
    )
    async def resend(
        self, order_id: FromPath[str], caller: Caller, resends: NamedDependency[ResendUseCases]
    ) -> None:
        """Queue an email with the tickets to the buyer. Only the event's creator can do this.

        An order can be resent three times in 24 hours. A repeat within a minute has no effect.
        """
        await resends.resend(caller, order_id)


async def _lines(orders: AsyncIterator[tuple[OrderDetails, ZoneInfo]]) -> AsyncIterator[str]:
    yield BYTE_ORDER_MARK + csv_line(COLUMNS)
    async for (order, buyer), zone in orders:
        attendees = filter(None, (ticket.attendee_name for ticket in order.tickets))
        values = (
            order.number,
            time_cell(order.created_at, zone),
            escape_formulas(order.checkout.title or ""),
            GUEST_BUYER if order.guest_buyer else escape_formulas(buyer.name),
            escape_formulas(" / ".join(attendees)),
            len(order.tickets),
            _status(order),
            amount_cell(order.total, order.currency),
            amount_cell(order.returned_amount, order.currency),
            order.currency,
            order.code.text if order.code else "",
            amount_cell(order.discount, order.currency),
            zone.key,
            source_of(order),
            escape_formulas(order.campaign_id or ""),
            order.ref or "",
            answers_cell(order),
            *booking_cells(order, order.tickets),
        )
        yield csv_line(values)


def _status(order: Order) -> str:
    """Return an order's status in the words of the organizer's order list."""
    if order.has_failed_refund:
        return "Refund failed"
    if order.payment.disputed:
        return "Payment disputed"
    if order.payment.lost:
        return "Charged back"
    if order.status == "PENDING":
        return "Awaiting payment"
    if order.status == "CANCELLED":
        return "Refunded" if order.returned_amount else "Cancelled"
    return "Partially refunded" if order.returned_amount else "Confirmed"
