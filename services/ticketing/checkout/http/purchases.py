"""Routes for purchases. See "Follow a purchase" in the service README."""

import time
from functools import partial
from typing import Annotated

from litestar import Controller, Response, get, head, post
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, HeaderParameter, JSONBody
from litestar.response import Redirect

from services.contracts.errors import RefusedError
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    BEARER,
    DEFERS_SESSION_CHECK,
    LOW_RISK,
    OPEN_TO_GUESTS,
    AnyRequest,
    Caller,
    IdempotencyKey,
    check_session,
    reject_unknown_parameters,
)
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.identity.verifier import bearer_token
from services.kit.runtime import logs
from services.ticketing.checkout.application.checkout import CheckoutUseCases
from services.ticketing.checkout.http.quotes import quote_view
from services.ticketing.checkout.http.schemas import (
    CartInput,
    CartView,
    CheckoutView,
    PurchaseInput,
    checkout_view,
)
from services.ticketing.core.http.parameters import RedirectTo, Token
from services.ticketing.core.http.question_schemas import ANSWER_ERRORS
from services.ticketing.payments.application.sessions import PaymentSessions
from services.ticketing.payments.http.routes import Payments
from services.ticketing.payments.http.urls import SameSiteReturnUrls

CHECKOUT_ERRORS = {
    409: [
        "sold-out",
        "in-carts",
        "own-hold",
        "buyer-limit",
        "too-many-unpaid",
        "price-changed",
        "policy-changed",
        "sale-not-started",
        "sale-ended",
        "sales-stopped",
        "payment-rejected",
        "invalid-promo-code",
        "promo-code-buyer-limit",
        "promo-code-resale",
        "promo-code-ticket-limit",
    ],
    429: ["cool-down", "too-many-guesses"],
}
Checkouts = NamedDependency[CheckoutUseCases]
Sessions = NamedDependency[PaymentSessions]
Prefer = Annotated[str | None, HeaderParameter(name="Prefer")]
CLIENT_ADDRESS = {"client_address": Provide(provide_client_address, sync_to_thread=False)}
log = logs.get(__name__)


@post(
    "/carts",
    tags=["checkout"],
    guards=[reject_unknown_parameters],
    dependencies=CLIENT_ADDRESS,
    responses=documented(400, 404, 503, codes={403: ["confirmation-required"], **CHECKOUT_ERRORS}),
    summary="Create a cart",
    operation_id="createCart",
)
async def create_cart(
    data: JSONBody[CartInput], client_address: ClientAddress, checkouts: Checkouts
) -> CartView:
    """Hold tickets at their current prices for 10 minutes, before the buyer is known.

    Pass `cartToken` to `createCheckoutSession`, or release the tickets by cancelling the order.
    After a 403, an account or a guest buyer with a guest token can still order without a cart.
    """
    cart = await checkouts.create_cart(data.ticket_type_ids, data.code, client_address)
    return CartView(
        order_id=cart.id,
        cart_token=checkouts.order_token(cart) or "",
        expires_in=int((cart.held_until - cart.created_at).total_seconds()),
        prices=quote_view(cart),
    )


class CheckoutController(Controller):
    """Routes that start and cancel a checkout."""

    path = "/checkout-sessions"
    tags = ("checkout",)

    @post(
        "/",
        guards=[reject_unknown_parameters],
        opt={**DEFERS_SESSION_CHECK, **LOW_RISK, **OPEN_TO_GUESTS},
        dependencies=CLIENT_ADDRESS,
        security=BEARER,
        responses=documented(
            400,
            401,
            404,
            422,
            503,
            codes={
                400: ANSWER_ERRORS,
                403: ["email-not-verified", "confirmation-required", "barred"],
                409: [
                    *CHECKOUT_ERRORS[409],
                    "add-on-unavailable",
                    "guest-checkout-unavailable",
                    "table-limit",
                ],
                429: CHECKOUT_ERRORS[429],
            },
        ),
        summary="Create a Checkout Session",
        operation_id="createCheckoutSession",
        legacy=True,
    )
    async def place(
        self,
        request: AnyRequest,
        data: JSONBody[PurchaseInput],
        caller: Caller,
        client_address: ClientAddress,
        checkouts: Checkouts,
        payment_sessions: Sessions,
        key: IdempotencyKey = None,
        prefer: Prefer = None,
    ) -> CheckoutView:
        """Hold tickets for about 30 minutes and return the URL of the payment page.

        Requests with the same `Idempotency-Key` create only one order. So do requests with the
        same `cartToken`.

        A guest buyer authenticates with a guest token. Alternatively, they authenticate with the
        `cartToken`, and send an `email` that is confirmed after the purchase.

        In a rush, orders wait in a queue for their payment page. If that takes more than 15
        seconds, the response has a `queuePosition`, and `redirectUrl` opens a page that shows the
        progress and then forwards the buyer.
        """
        requested_at = time.monotonic()
        check_login = partial(check_session, request)
        purchase = data.purchase(caller, client_address)
        order = await checkouts.place(
            caller, purchase, key, check_login=check_login, opt_in_tokens=data.opt_ins or ()
        )
        if "respond-async" not in (prefer or "").lower():
            order = await payment_sessions.wait(order, requested_at=requested_at)
        # A repeated request must not turn a cart's revoked token into the current one.
        token = (data.cart_token or checkouts.order_token(order)) if order.guest_buyer else None
        return checkout_view(order, await payment_sessions.find_place(order), token)

    @get(
        "/queue-entry",
        guards=[reject_unknown_parameters],
        responses=documented(404, 409, 503),
        summary="Get the progress of a queued checkout",
        operation_id="getQueuedCheckout",
    )
    async def queue_entry(self, request: AnyRequest, payment_sessions: Sessions) -> CheckoutView:
        """Return the position in the queue, or the payment page once it exists.

        The bearer token is the fragment of a queued checkout's `redirectUrl`. A cancelled order
        causes a 409.
        """
        token = bearer_token(request.headers.get("authorization", ""))
        order = await payment_sessions.get_by_token(token)
        return checkout_view(order, await payment_sessions.find_place(order))

    @get(
        "/{session_id:str}/cancel",
        status_code=302,
        summary="Cancel a Checkout Session",
        operation_id="cancelCheckoutSession",
        legacy=True,
    )
    async def cancel(
        self,
        session_id: FromPath[str],
        payments: Payments,
        return_urls: NamedDependency[SameSiteReturnUrls],
        redirect_to: RedirectTo = "",
        token: Token = "",
    ) -> Redirect:
        """Release the held tickets and redirect the buyer. The payment page links to this URL."""
        try:
            await payments.cancel_by_link(token)
        except RefusedError as error:
            log.warning("checkout cancellation deferred", session=session_id, error=str(error))
        return Redirect(return_urls.sanitize(redirect_to), status_code=302)

    @head("/{session_id:str}/cancel", status_code=302, include_in_schema=False, legacy=True)
    async def preview_cancel(
        self, return_urls: NamedDependency[SameSiteReturnUrls], redirect_to: RedirectTo = ""
    ) -> Response[None]:
        """Return the redirect target without cancelling the order, for link preview bots."""
        return Response(None, headers={"Location": return_urls.sanitize(redirect_to)})
