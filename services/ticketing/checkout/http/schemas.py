"""Request and response schemas for purchases."""

from typing import Annotated

from msgspec import Meta

from services.contracts.errors import InvalidError
from services.contracts.guest_buyers import is_guest_buyer
from services.kit.http.schemas import Input, View, about
from services.kit.identity.verifier import Identity
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.checkout.http.quotes import QuoteView, quote_view
from services.ticketing.core.domain.add_on_sales import AddOnChoice
from services.ticketing.core.domain.add_ons import MAX_ADD_ONS, MAX_PER_TICKET
from services.ticketing.core.domain.orders import MAX_TICKETS, Order
from services.ticketing.core.domain.refund_policies import MAX_TIERS
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, RefundTierInput
from services.ticketing.core.http.question_schemas import CheckoutAnswers, ConfirmedAge
from services.ticketing.core.http.schemas import EXAMPLE_ADD_ON, EXAMPLE_TYPE
from services.ticketing.payments.application.sessions import QueuePlace
from services.ticketing.promo_codes.domain import MAX_INPUT

MAX_OPT_INS = 100
ReservedPrices = Annotated[
    QuoteView | None,
    about("What the order costs, while it is unpaid. A repeated request keeps the first prices."),
]
PromoCodeInput = Annotated[
    Annotated[str, Meta(max_length=MAX_INPUT)] | None,
    about("Promo code. Case is ignored, and an empty text means no code.", ""),
]


class AddOnChoiceInput(Input, frozen=True, forbid_unknown_fields=True):
    """An add-on to buy with a ticket."""

    add_on_id: Annotated[str, Meta(max_length=64), about("ID of the add-on.", EXAMPLE_ADD_ON)]
    quantity: Annotated[
        int, Meta(ge=1, le=MAX_PER_TICKET), about("Units, up to the add-on's `maxPerTicket`.", 1)
    ]


class ItemInput(Input, frozen=True, forbid_unknown_fields=True):
    """One ticket to buy."""

    ticket_type_id: Annotated[str, about("ID of the ticket type to buy.", EXAMPLE_TYPE)]
    attendee_name: Annotated[str, about("Attendee name to print on the ticket.", "Ada Lovelace")]
    add_ons: Annotated[
        Annotated[list[AddOnChoiceInput], Meta(max_length=MAX_ADD_ONS)] | None,
        about("Add-ons for this ticket. Their prices are added to a quote's or cart's total.", []),
    ] = None
    table_rate_id: Annotated[
        Annotated[str, Meta(max_length=64)] | None,
        about("For a guest at a table, the ID of the zone's rate. Empty means no table.", ""),
    ] = None

    def item(self) -> Item:
        """Convert the request's value to an `Item`."""
        choices = tuple(AddOnChoice(item.add_on_id, item.quantity) for item in self.add_ons or ())
        return Item(
            self.ticket_type_id,
            self.attendee_name,
            add_ons=choices,
            table_rate_id=self.table_rate_id or None,
        )


class CartInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Tickets to hold while the buyer fills in the checkout. All must be for the same event."""

    ticket_type_ids: Annotated[
        list[str],
        Meta(min_length=1, max_length=MAX_TICKETS),
        about("The ID of the ticket type for each ticket, from 1 to 100.", [EXAMPLE_TYPE]),
    ]
    code: PromoCodeInput = None


class CartView(View, frozen=True, kw_only=True):
    """Tickets that are held for a buyer who is not known yet."""

    order_id: Annotated[str, about("ID of the order that the cart becomes.")]
    cart_token: Annotated[str, about("Order token with which to check out or cancel the cart.")]
    expires_in: Annotated[int, about("Seconds until the tickets are released.", 600)]
    prices: Annotated[QuoteView, about("What the order will cost.")]


class PurchaseInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A checkout request with one item per ticket. All tickets must be for the same event."""

    user_id: Annotated[
        str | None, about("User ID of the buyer. Required unless the buyer is a guest.", EXAMPLE_ID)
    ] = None
    items: Annotated[
        list[ItemInput],
        about(
            "The tickets to buy, from 1 to 100.",
            [{"ticketTypeId": EXAMPLE_TYPE, "attendeeName": "Ada Lovelace"}],
        ),
    ]
    success_url: Annotated[
        str,
        about(
            "URL the buyer is redirected to after paying. `{ORDER_ID}` becomes the order's ID. For "
            "a guest buyer, `{RETURN_TOKEN}` becomes a token for `exchangeReturnToken`.",
            "http://localhost/x",
        ),
    ]
    cancel_url: Annotated[
        str,
        about(
            "URL the buyer is redirected to after cancelling the payment.",
            "http://localhost/x/purchase",
        ),
    ]
    expected_total: Annotated[
        float | None,
        about(
            "The total shown to the buyer, in major units. Another total causes a 409, unless it "
            "is lower and includes a booking fee or a resale ticket's lower face value.",
            15.0,
        ),
    ] = None
    expected_currency: Annotated[
        str | None, about("The currency shown to the buyer. Another one causes a 409.", "USD")
    ] = None
    expected_refund_policy: Annotated[
        Annotated[list[RefundTierInput], Meta(max_length=MAX_TIERS)] | None,
        about("The refund policy shown to the buyer. Another one causes a 409.", []),
    ] = None
    code: PromoCodeInput = None
    ref: Annotated[
        str | None,
        about("The `ref` of the link that the buyer followed. Ignored if malformed.", "night-owl"),
    ] = None
    source: Annotated[
        str | None,
        about(
            "The `source` of that link: `feed`, `search`, `follow`, `campaign` or `widget`. "
            "Any other value counts as a direct sale. A promoter's `ref` takes precedence.",
            "search",
        ),
    ] = None
    campaign: Annotated[
        str | None, about("The campaign ID in that link. Ignored if malformed.", "")
    ] = None
    language: Annotated[
        str | None,
        about("Language of the payment page, emails and tickets. Defaults to the buyer's.", "en"),
    ] = None
    cart_token: Annotated[
        str | None,
        about(
            "Token of the cart that holds `items`. Its prices are final, so another `code` needs "
            "a new cart. Empty means no cart.",
            "",
        ),
    ] = None
    email: Annotated[
        str | None, about("A guest buyer's address. Empty with an account or a guest token.", "")
    ] = None
    answers: CheckoutAnswers = None
    confirmed_age: ConfirmedAge = None
    opt_ins: Annotated[
        Annotated[list[str], Meta(max_length=MAX_OPT_INS)] | None,
        about(
            "The `token` of each checkbox of `listConsentRequests` that the buyer ticked. The "
            "buyer is subscribed once the order is confirmed.",
            [],
        ),
    ] = None

    def purchase(self, caller: Identity, ip_address: str) -> Purchase:
        """Convert the request body to a `Purchase`, or raise `InvalidError`."""
        user_id = self.user_id
        if user_id is None and is_guest_buyer(caller.user_id or ""):
            user_id = caller.user_id
        if user_id is None:
            raise InvalidError("userId: required", field="userId")
        tiers = self.expected_refund_policy
        return Purchase(
            user_id=user_id,
            items=[item.item() for item in self.items],
            success_url=self.success_url,
            cancel_url=self.cancel_url,
            expected_total=self.expected_total,
            expected_currency=self.expected_currency,
            code=self.code,
            ref=self.ref,
            source=self.source,
            campaign_id=self.campaign,
            language=self.language,
            cart_token=self.cart_token or None,
            email=self.email or None,
            ip_address=ip_address,
            replies=tuple(answer.reply() for answer in self.answers or ()),
            confirmed_age=self.confirmed_age,
            expected_refund_policy=None if tiers is None else tuple(item.tier() for item in tiers),
        )


class CheckoutView(View, frozen=True, kw_only=True):
    """A Checkout Session."""

    session_id: Annotated[str, about("ID of the Checkout Session. A placeholder in the queue.")]
    redirect_url: Annotated[
        str,
        about(
            "URL to send the buyer to: the payment page, a page that waits for it in the queue, "
            "or `successUrl` if nothing is due."
        ),
    ]
    expires_at: Annotated[int, about("Deadline for the payment, as Unix time in seconds.")]
    order_id: Annotated[str, about("ID of the order.")]
    queue_position: Annotated[
        int | None,
        about("Position in the queue for a payment page, from 1. The tickets are reserved.", 12),
    ] = None
    prices: ReservedPrices = None
    order_token: Annotated[
        str | None, about("Secret that opens a guest buyer's order. Store it before redirecting.")
    ] = None


def checkout_view(
    order: Order, place: QueuePlace | None, order_token: str | None = None
) -> CheckoutView:
    """Build the checkout response. A completed order redirects straight to its success URL."""
    checkout = order.checkout
    url = checkout.url if order.status == "PENDING" else checkout.success_url
    return CheckoutView(
        session_id=checkout.id or order.payment.session_id or f"cs_{order.id}",
        redirect_url=place.url if place else url,
        expires_at=int(checkout.ends_at.timestamp()),
        order_id=order.id,
        queue_position=place.position if place else None,
        prices=quote_view(order) if order.status == "PENDING" else None,
        order_token=order_token,
    )
