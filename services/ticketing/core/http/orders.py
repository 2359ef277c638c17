"""The route that reads an order."""

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.params import FromPath
from msgspec.structs import replace

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, OPEN_TO_GUESTS, Caller, reject_unknown_parameters
from services.kit.http.teams import team_permission
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.application.orders import OrderUseCases
from services.ticketing.core.http import schemas
from services.ticketing.core.http.schemas import OrderView

Orders = NamedDependency[OrderUseCases]


class OrderController(Controller):
    """Routes for a single order."""

    path = "/orders/{order_id:str}"
    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/",
        responses=documented(401, 404, 503, codes={403: ["step-up-required"]}),
        summary="Get an order",
        opt={**OPEN_TO_GUESTS, **team_permission(Permission.READ_ORDERS, checks_event=True)},
        operation_id="getOrder",
        legacy=True,
    )
    async def order(
        self,
        order_id: FromPath[str],
        caller: Caller,
        orders: Orders,
        bulk_guard: NamedDependency[BulkGuard],
    ) -> OrderView:
        """Return an order to its buyer or to the event's creator."""
        details = await orders.get(caller, order_id)
        if not caller.is_account(details.order.buyer_id):
            await bulk_guard.count_rows(caller, 1)
        view = schemas.detailed_order_view(details, caller.acting_user())
        if await orders.without_refund([details.order]):
            tickets = [replace(ticket, is_refund_excluded=True) for ticket in view.tickets]
            return replace(view, tickets=tickets)
        return view
