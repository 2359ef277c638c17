"""Routes for the payment webhook, for cancelling an unpaid order, and for lost orders' emails."""

from typing import Annotated

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import InvalidError
from services.contracts.orders import LOST_ORDER_BUYER_PATH, LostOrderBuyer
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import BODY_ERRORS, documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.http import schemas
from services.ticketing.core.http.orders import Orders
from services.ticketing.core.http.schemas import OrderView
from services.ticketing.payments.application.lost_order_notices import LostOrderNotices
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.webhooks import WebhookUseCases

SIGNATURE = "stripe-signature"
Payments = NamedDependency[PaymentUseCases]


class Received(View, frozen=True):
    """A webhook acknowledgement."""

    received: Annotated[bool, about("False if the event's type, account or mode is ignored.")]


@post(
    "/webhooks/stripe",
    status_code=200,
    tags=["checkout"],
    responses=documented(codes=BODY_ERRORS),
    summary="Receive a Stripe webhook event",
    operation_id="receiveStripeWebhook",
    legacy=True,
)
async def payment_webhook(
    request: AnyRequest, webhooks: NamedDependency[WebhookUseCases]
) -> Received:
    """Verify and store a Stripe webhook event. The order is updated asynchronously."""
    signature = request.headers.get(SIGNATURE)
    if not signature:
        raise InvalidError(f"{SIGNATURE}: is required", field=SIGNATURE)
    return Received(await webhooks.receive(await request.body(), signature))


@get(LOST_ORDER_BUYER_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def lost_order_buyer(
    request: AnyRequest,
    order_id: FromPath[str],
    caller: Caller,
    lost_order_notices: NamedDependency[LostOrderNotices],
) -> LostOrderBuyer | None:
    """Return the buyer of an order that a restore lost, for the email about its refund."""
    check_service(request, caller)
    return await lost_order_notices.buyer(order_id)


class OrderCancellationController(Controller):
    """Routes that cancel an unpaid order."""

    path = "/orders/{order_id:str}"
    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @post(
        "/cancellation",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Cancel an unpaid order",
        opt={
            **OPEN_TO_GUESTS,
            **team_permission(Permission.READ_ORDERS, Permission.REFUND, checks_event=True),
            **ALLOWS_SUSPENDED,
        },
        operation_id="cancelOrder",
    )
    async def cancel(
        self, order_id: FromPath[str], caller: Caller, orders: Orders, payments: Payments
    ) -> OrderView:
        """Cancel an unpaid order, as its buyer or the event's creator. A paid order stays paid."""
        await payments.cancel_as(caller, (await orders.get(caller, order_id)).order)
        return schemas.order_view(await orders.get(caller, order_id), caller.acting_user())
