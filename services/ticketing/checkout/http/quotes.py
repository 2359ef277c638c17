"""Routes that price a selection of tickets, and check a promo code."""

import re
from collections import Counter
from datetime import datetime
from typing import Annotated

from litestar import Controller, get
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, QueryParameter
from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Visitor, reject_unknown_parameters
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.schemas import View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import utc_now
from services.ticketing.catalog.http.schemas import TicketTypeView, ticket_type_view
from services.ticketing.checkout.application.quotes import PromoCodeBenefit, Quote, QuoteUseCases
from services.ticketing.core.domain.add_on_sales import count_add_ons
from services.ticketing.core.domain.orders import MAX_TICKETS, Order
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.http.money_schemas import (
    MoneyView,
    RefundPolicyView,
    TaxView,
    money,
    policy_view,
    tax_views,
)
from services.ticketing.core.http.parameters import MAX_LIST_LENGTH
from services.ticketing.core.http.schemas import optional_time
from services.ticketing.promo_codes.domain import PromoCode
from services.ticketing.promo_codes.http.routes import CodeText
from services.ticketing.promo_codes.http.schemas import CodeBenefitView, amount_off

# `_type_ids` checks the length, because Litestar's error would name the handler's argument.
Selection = Annotated[str, QueryParameter(name="tickets")]
ReplacedId = Annotated[str | None, QueryParameter(name="replacesOrderId", max_length=255)]


class QuoteLineView(View, frozen=True, kw_only=True):
    """Tickets of one type at one price. A selection can span several price phases."""

    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    quantity: Annotated[int, about("Number of tickets.")]
    price: Annotated[MoneyView, about("Price of one ticket, before the discount and booking fee.")]


class QuoteAddOnView(View, frozen=True, kw_only=True):
    """The units of one add-on in a reserved order."""

    name: Annotated[str, about("Name of the add-on.")]
    quantity: Annotated[int, about("Number of units.")]
    price: Annotated[MoneyView, about("Price of one unit.")]


class QuoteView(View, frozen=True, kw_only=True):
    """What a new order would cost now, or what a reserved order costs."""

    total: Annotated[MoneyView, about("Amount to pay. Send it as `expectedTotal`.")]
    booking_fee: Annotated[MoneyView, about("Platform fee that `total` includes.")]
    lines: Annotated[
        list[QuoteLineView], about("Their sum, minus `discount`, plus `bookingFee` is `total`.")
    ]
    add_ons: Annotated[
        list[QuoteAddOnView] | None, about("A reserved order's add-ons, which add to `lines`.")
    ] = None
    discount: Annotated[MoneyView, about("Discount already deducted from `total`.")]
    promo_code: Annotated[
        str | None, about("The code in upper case. Absent if it has no effect on this selection.")
    ] = None
    net: Annotated[MoneyView, about("`total` without VAT.")]
    taxes: Annotated[list[TaxView], about("VAT in `total`, for each rate above 0.")]
    refund_policy: RefundPolicyView


class QuoteController(Controller):
    """What an order would cost."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)

    @get(
        "/events/{event_id:str}/quote",
        dependencies={"client_address": Provide(provide_client_address, sync_to_thread=False)},
        responses=documented(
            400,
            403,
            404,
            503,
            codes={
                409: [
                    "invalid-promo-code",
                    "promo-code-ticket-limit",
                    "promo-code-resale",
                    "payment-rejected",
                ],
                429: ["too-many-guesses"],
            },
        ),
        summary="Get the price of tickets",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="getQuote",
    )
    async def quote(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        quotes: NamedDependency[QuoteUseCases],
        selection: Selection,
        client_address: ClientAddress,
        code: CodeText = "",
        replaced_id: ReplacedId = None,
    ) -> QuoteView:
        """Return the total, booking fee and VAT of a selection of tickets, without reserving it.

        The fixed part of the fee applies once, so the total can be below the sum of the prices.
        A resale ticket costs its face value, if that is below the current price. Send the buyer's
        access token, so that the quote includes their waiting list offer.
        """
        type_ids = _type_ids(selection)
        quote = await quotes.quote(
            visitor, event_id, type_ids, code, ip_address=client_address, replaced_id=replaced_id
        )
        return quote_view(quote)


def quote_view(priced: Quote | Order) -> QuoteView:
    """Convert a quote, or the prices of an order, to the response schema."""
    return QuoteView(
        lines=_lines(priced),
        add_ons=_add_on_lines(priced) or None,
        discount=money(priced.discount, priced.currency),
        promo_code=priced.code.text if priced.code else None,
        total=money(priced.total, priced.currency),
        booking_fee=money(priced.booking_fee, priced.currency),
        net=money(sum(tax.net for tax in priced.taxes), priced.currency),
        taxes=tax_views(priced.taxes, priced.currency),
        refund_policy=policy_view(priced.refund_policy),
    )


class CodeOfferView(CodeBenefitView, frozen=True, kw_only=True):
    """A valid promo code, as a buyer sees it."""

    ticket_types: Annotated[
        list[TicketTypeView],
        about(
            "The public and unlocked types, at their prices before the discount. "
            "`availableQuantity` includes the code's reserved tickets."
        ),
    ]


def code_offer_view(code: PromoCode, ticket_types: list[TicketTypeView]) -> CodeOfferView:
    """Convert a code to the buyer's response schema, which omits its counters."""
    rules = code.rules
    return CodeOfferView(
        code=code.text,
        percent_off=rules.rate / 100 or None,
        amount_off=amount_off(rules),
        ticket_type_ids=list(rules.type_ids),
        max_tickets_per_order=rules.max_tickets,
        ends_at=optional_time(rules.ends_at),
        ticket_types=ticket_types,
    )


@get(
    "/events/{event_id:str}/promo-code",
    tags=["promo codes"],
    guards=[reject_unknown_parameters],
    dependencies={"client_address": Provide(provide_client_address, sync_to_thread=False)},
    responses=documented(
        400, 403, 404, 503, codes={409: ["invalid-promo-code"], 429: ["too-many-guesses"]}
    ),
    summary="Check a promo code",
    operation_id="checkPromoCode",
    opt=team_permission(Permission.READ_EVENTS),
)
async def check_promo_code(
    event_id: FromPath[str],
    visitor: Visitor,
    client_address: ClientAddress,
    quotes: NamedDependency[QuoteUseCases],
    code: CodeText,
) -> CodeOfferView:
    """Return a code's discount, and the ticket types that a buyer with the code can order.

    The response is the same for an unknown, disabled, expired and used-up code. After too many
    invalid codes, valid ones are rejected too.
    """
    benefit = await quotes.benefit(visitor, event_id, code, ip_address=client_address)
    now = utc_now()
    views = [_type_view(item, benefit, now) for item in benefit.ticket_types]
    return code_offer_view(benefit.code, views)


def _type_view(ticket_type: TicketType, benefit: PromoCodeBenefit, now: datetime) -> TicketTypeView:
    view = ticket_type_view(ticket_type, now, benefit.resale_prices.get(ticket_type.id))
    available = ticket_type.available + benefit.reserved.get(ticket_type.id, 0)
    return replace(
        view,
        available_quantity=available,
        sold_quantity=view.total_quantity - available,
        is_sold_out=available == 0,
        left_at_price=ticket_type.left_at_price(now, available),
    )


def _lines(quote: Quote | Order) -> list[QuoteLineView]:
    quantities = Counter((ticket.type_id, ticket.face_value) for ticket in quote.tickets)
    return [
        QuoteLineView(ticket_type_id=type_id, quantity=quantity, price=money(price, quote.currency))
        for (type_id, price), quantity in quantities.items()
    ]


def _add_on_lines(quote: Quote | Order) -> list[QuoteAddOnView]:
    return [
        QuoteAddOnView(name=name, quantity=quantity, price=money(price, quote.currency))
        for (name, price, _), quantity in count_add_ons(quote.tickets).items()
    ]


def _type_ids(selection: str) -> list[str]:
    """Parse ``TYPE_ID:2,TYPE_ID:1`` into one ticket type ID per ticket."""
    if len(selection) > MAX_LIST_LENGTH:
        raise InvalidError(f"tickets: at most {MAX_LIST_LENGTH} characters", field="tickets")
    type_ids: list[str] = []
    for entry in selection.split(","):
        match = re.fullmatch(r"([^:]+):([1-9][0-9]{0,2})", entry)
        if match is None or len(type_ids) + int(match[2]) > MAX_TICKETS:
            expected = f"expected TYPE_ID:QUANTITY pairs for 1 to {MAX_TICKETS} tickets"
            raise InvalidError(f"tickets: {expected}", field="tickets")
        type_ids += [match[1]] * int(match[2])
    return type_ids
