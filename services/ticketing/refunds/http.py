"""Routes for refunds by organizers, and for ticket returns by buyers."""

from typing import Annotated, TypedDict

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody, QueryParameter
from msgspec import Meta

from services.contracts.errors import InvalidError
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    Caller,
    IdempotencyKey,
    reject_unknown_parameters,
)
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.core.http import schemas
from services.ticketing.core.http.money_schemas import EXAMPLE_TICKET, MoneyView, money
from services.ticketing.core.http.orders import Orders
from services.ticketing.core.http.parameters import MAX_LIST_LENGTH
from services.ticketing.core.http.schemas import OrderView
from services.ticketing.refunds.application import RefundUseCases
from services.ticketing.refunds.domain import Reason, ReturnQuote

TicketIds = Annotated[str, QueryParameter(name="ticketIds", max_length=MAX_LIST_LENGTH)]
Refunds = NamedDependency[RefundUseCases]


class RefundInput(Input, frozen=True, forbid_unknown_fields=True):
    """What to refund. Without `ticketIds` and `amount`, all unused tickets are refunded."""

    ticket_ids: Annotated[
        Annotated[list[str], Meta(min_length=1)] | None,
        about("IDs of the tickets to refund.", [EXAMPLE_TICKET]),
    ] = None
    amount: Annotated[
        float | None,
        about("Amount to refund instead of tickets, which stay valid. Needs an `Idempotency-Key`."),
        Meta(examples=[None]),  # The example refunds tickets, which excludes an amount.
    ] = None


class ReturnQuoteView(View, frozen=True, kw_only=True):
    """The refund for returning tickets now."""

    ticket_ids: Annotated[list[str], about("IDs of the tickets that the quote is for.")]
    amount: Annotated[MoneyView, about("Exact amount that would be refunded.")]
    percent: Annotated[int, about("Percentage of the tickets' price that is refunded.")]
    reason: Annotated[Reason, about("`moved` after a move or a stricter entry rule.")]
    valid_until: Annotated[Timestamp, about("Time at which this percentage stops applying.")]


class ReturnInput(Input, frozen=True, forbid_unknown_fields=True):
    """The tickets that a buyer returns."""

    ticket_ids: Annotated[
        Annotated[list[str], Meta(min_length=1, max_length=100)],
        about("IDs of the tickets.", [EXAMPLE_TICKET]),
    ]
    expected_amount: Annotated[
        float, about("The refund shown to the buyer. Another amount causes a 409.", 15.0)
    ]


class ReturnTermsView(View, frozen=True, kw_only=True):
    """The terms for returning a ticket now. They do not reveal what its buyer paid."""

    percent: Annotated[int, about("Percentage of the price that is refunded to the buyer.")]
    reason: Annotated[Reason, about("`moved` after a move or a stricter entry rule.")]
    valid_until: Annotated[Timestamp, about("Time at which this percentage stops applying.")]


class TicketReturnInput(Input, frozen=True, forbid_unknown_fields=True):
    """The terms on which a holder returns a received ticket."""

    expected_percent: Annotated[
        Annotated[int, Meta(ge=1, le=100)],
        about("The percentage shown to the holder. Another percentage causes a 409.", 100),
    ] = 100


class ReturnController(Controller):
    """Routes with which a buyer returns paid tickets."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)

    @get(
        "/orders/{order_id:str}/return-quote",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503, codes={409: ["not-refundable"]}),
        summary="Get the refund for returning tickets",
        opt=OPEN_TO_GUESTS,
        operation_id="getReturnQuote",
    )
    async def quote_return(
        self, order_id: FromPath[str], caller: Caller, refunds: Refunds, ticket_ids: TicketIds = ""
    ) -> ReturnQuoteView:
        """Return what the buyer would get back now, under the policy or after a move."""
        chosen_ids = ticket_ids.split(",") if ticket_ids else None
        return return_quote_view(await refunds.quote_return(caller, order_id, chosen_ids))

    @post(
        "/orders/{order_id:str}/return",
        status_code=200,
        security=BEARER,
        responses=documented(
            400, 401, 403, 404, 503, codes={409: ["not-refundable", "amount-changed"]}
        ),
        summary="Return tickets for a refund",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="returnTickets",
    )
    async def return_tickets(
        self,
        order_id: FromPath[str],
        data: JSONBody[ReturnInput],
        caller: Caller,
        refunds: Refunds,
        orders: Orders,
    ) -> OrderView:
        """Put the buyer's tickets back on sale, and refund the quoted amount asynchronously."""
        await refunds.return_tickets(caller, order_id, data.ticket_ids, data.expected_amount)
        return schemas.order_view(await orders.get(caller, order_id), caller.user_id)


def return_quote_view(quote: ReturnQuote) -> ReturnQuoteView:
    """Convert the quote for returning tickets to its response schema."""
    return ReturnQuoteView(
        ticket_ids=quote.ticket_ids,
        amount=money(quote.amount, quote.order.currency),
        percent=quote.percent,
        reason=quote.reason,
        valid_until=instant_text(quote.valid_until),
    )


class RefundController(Controller):
    """Routes that refund an order."""

    path = "/orders/{order_id:str}"
    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @post(
        "/refund",
        status_code=200,
        responses=documented(400, 401, 404, 409, 422, 503, codes={403: ["step-up-required"]}),
        summary="Refund an order",
        opt={
            **team_permission(Permission.READ_ORDERS, Permission.REFUND, checks_event=True),
            **ALLOWS_SUSPENDED,
        },
        operation_id="refundOrder",
    )
    async def refund(
        self,
        order_id: FromPath[str],
        caller: Caller,
        refunds: Refunds,
        orders: Orders,
        data: JSONBody[RefundInput | None] = None,
        key: IdempotencyKey = None,
    ) -> OrderView:
        """Refund tickets or an amount asynchronously. Only the event's creator can do this.

        Refunded tickets are revoked, and their refund includes the booking fee. After the event's
        payout, a refund is deducted from the organizer's next payout. More than 10 refunds by one
        organization in an hour need step-up.
        """
        body = data or RefundInput()
        if body.amount is None:
            await refunds.refund(caller, order_id, body.ticket_ids)
        elif body.ticket_ids is not None:
            raise InvalidError("amount: expected either amount or ticketIds", field="amount")
        elif key is None:
            raise InvalidError("Idempotency-Key: is required with amount", field="Idempotency-Key")
        else:
            await refunds.refund_amount(caller, order_id, body.amount, key)
        return schemas.order_view(await orders.get(caller, order_id), caller.acting_user())

    @post(
        "/refund/retry",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Retry a failed refund",
        opt={
            **OPEN_TO_GUESTS,
            **team_permission(Permission.READ_ORDERS, Permission.REFUND, checks_event=True),
            **ALLOWS_SUSPENDED,
        },
        operation_id="retryRefund",
    )
    async def retry_refund(
        self, order_id: FromPath[str], caller: Caller, refunds: Refunds, orders: Orders
    ) -> OrderView:
        """Retry an order's failed refund. The buyer or the event's creator can do this."""
        await refunds.retry(caller, order_id)
        return schemas.order_view(await orders.get(caller, order_id), caller.acting_user())


class HeldTicketController(Controller):
    """Routes with which a holder returns a free or received ticket."""

    path = "/tickets/{ticket_id:str}"
    tags = ("tickets",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/return-terms",
        responses=documented(401, 403, 404, 503, codes={409: ["not-refundable"]}),
        summary="Get the terms for returning a ticket",
        opt=OPEN_TO_GUESTS,
        operation_id="getReturnTerms",
    )
    async def return_terms(
        self, ticket_id: FromPath[str], caller: Caller, refunds: Refunds
    ) -> ReturnTermsView:
        """Return the share of the price that the buyer gets back if the holder returns it now."""
        quote = await refunds.quote_held_ticket(caller, ticket_id)
        return ReturnTermsView(
            percent=quote.percent, reason=quote.reason, valid_until=instant_text(quote.valid_until)
        )

    @post(
        "/return",
        status_code=204,
        responses=documented(
            400, 401, 403, 404, 409, 503, codes={409: ["not-refundable", "amount-changed"]}
        ),
        summary="Return a free or received ticket",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="returnFreeTicket",
    )
    async def return_ticket(
        self,
        ticket_id: FromPath[str],
        caller: Caller,
        refunds: Refunds,
        data: JSONBody[TicketReturnInput | None] = None,
    ) -> None:
        """Cancel the caller's unused ticket, and put it back on sale.

        A free ticket can always be returned. A paid ticket that the caller received by transfer can
        be returned on the terms of its order, and the refund goes to its buyer. Buyers return their
        own paid tickets with `returnTickets`.
        """
        body = data or TicketReturnInput()
        await refunds.return_held_ticket(caller, ticket_id, body.expected_percent)


ROUTES = (RefundController, HeldTicketController, ReturnController)
PARAMETERS: Parameters = {
    "ticketIds": described(
        "Comma-separated ticket IDs. The default is all unused tickets of the order.",
        EXAMPLE_TICKET,
        maxLength=MAX_LIST_LENGTH,
        default="",
    )
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    refunds: RefundUseCases
