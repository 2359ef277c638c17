"""Routes that list orders, and the internal route that reports whether an event has any."""

from functools import partial
from typing import Annotated, get_args

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, QueryParameter

from services.contracts.orders import HAS_CHECK_INS_PATH, HAS_ORDERS_PATH
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    BEARER,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import Window, cursor_window, page_from_total
from services.kit.http.personal_data import check_service
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import Identity
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.orders import OrderStatus
from services.ticketing.core.http import schemas
from services.ticketing.core.http.parameters import EventId, Number, SearchText, choice
from services.ticketing.core.http.schemas import OrderPage
from services.ticketing.reports.application.orders import OrderLists
from services.ticketing.reports.domain.results import OrderFilter

ORDER_STATUSES = get_args(OrderStatus)
Lists = NamedDependency[OrderLists]
Status = Annotated[str | None, QueryParameter(name="orderStatus")]


class OrderListController(Controller):
    """Lists of orders, newest first."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead(only_with=["query", "orderStatus"])
    @get(
        "/events/{event_id:str}/orders",
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="List the orders of an event",
        opt=team_permission(Permission.READ_ORDERS),
        operation_id="listEventOrders",
    )
    async def list_by_event(
        self,
        event_id: FromPath[str],
        caller: Caller,
        order_lists: Lists,
        bulk_guard: NamedDependency[BulkGuard],
        status: Status = None,
        text: SearchText = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrderPage:
        """Return the event's orders to its creator. `orderStatus=PENDING` lists unpaid orders."""
        status = choice("orderStatus", status, ORDER_STATUSES)
        order_filter = OrderFilter(event_id=event_id, status=status, query=text)
        page = await _page(order_lists, caller, order_filter, cursor_window(limit, cursor))
        await bulk_guard.count_rows(caller, len(page.items))
        return page

    @DEEP_PAGES
    @get(
        "/users/{user_id:str}/orders",
        responses=documented(400, 401, 403, 503),
        summary="List the orders of a buyer",
        operation_id="listUserOrders",
    )
    async def list_by_user(
        self,
        user_id: FromPath[str],
        caller: Caller,
        order_lists: Lists,
        event_id: EventId = None,
        status: Status = None,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrderPage:
        """Return the caller's own orders."""
        status = choice("orderStatus", status, ORDER_STATUSES)
        order_filter = OrderFilter(user_id=user_id, event_id=event_id or None, status=status)
        return await _page(order_lists, caller, order_filter, cursor_window(limit, cursor))


async def _page(
    order_lists: OrderLists, caller: Identity, order_filter: OrderFilter, page_window: Window
) -> OrderPage:
    items, total = await order_lists.search(caller, order_filter, page_window)
    view = partial(schemas.order_view, viewer_id=caller.acting_user())
    return OrderPage.of(page_from_total(items, page_window, total), view, total_items=total)


@get(HAS_ORDERS_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def has_orders(
    request: AnyRequest, event_id: FromPath[str], caller: Caller, order_lists: Lists
) -> bool:
    """Return whether tickets of an event are held or were ever sold."""
    check_service(request, caller)
    return await order_lists.has_orders(event_id)


@get(HAS_CHECK_INS_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def has_check_ins(
    request: AnyRequest, event_id: FromPath[str], caller: Caller, order_lists: Lists
) -> bool:
    """Return whether a ticket of an event has been checked in."""
    check_service(request, caller)
    return await order_lists.has_check_ins(event_id)
