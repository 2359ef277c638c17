"""Request and response schemas for guest buyers."""

from collections.abc import Mapping
from typing import Annotated, Any

from msgspec import Meta

from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.ticketing.core.domain.orders import OrderStatus
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.core.http.schemas import OrderNumber, OrderView

EXAMPLE_EMAIL = "ada@example.com"
OrderToken = Annotated[
    str, about("Secret that opens this order. Send it as `Authorization: Bearer <token>`.")
]


class GuestCheckoutStatusView(View, frozen=True):
    """Whether tickets can be bought without an account."""

    is_available: Annotated[bool, about("False if the installation sends no email.")]


class GuestCodeInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A request for a code that confirms an email address."""

    email: Annotated[str, about("Email address of the buyer.", EXAMPLE_EMAIL)]
    language: Annotated[str, about("Language of the emails and the tickets.", "en")] = "en"
    event_id: Annotated[
        Annotated[str, Meta(max_length=255)] | None,
        about("ID of the event to buy tickets for. Omit it to find earlier orders.", EXAMPLE_ID),
    ] = None


class GuestConfirmationView(View, frozen=True, kw_only=True):
    """A code that is being sent."""

    confirmation_id: Annotated[str, about("ID to send together with the code.")]
    expires_at: Annotated[Timestamp, about("Time at which the code expires.")]


class GuestTokenInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A code from a confirmation email."""

    confirmation_id: Annotated[
        str,
        Meta(max_length=255),
        about("ID from `requestGuestCode`.", f"confirmation_{EXAMPLE_ID}"),
    ]
    code: Annotated[
        str, Meta(pattern="^[0-9]{6}$"), about("The six digits from the email.", "123456")
    ]


class GuestTokenView(View, frozen=True, kw_only=True):
    """The proof that an email address was confirmed."""

    guest_token: Annotated[str, about("Token to send as `Authorization: Bearer <guestToken>`.")]
    expires_at: Annotated[Timestamp, about("Time at which the token expires.")]


class ReturnTokenInput(Input, frozen=True, forbid_unknown_fields=True):
    """The token with which the payment page has sent the buyer back."""

    return_token: Annotated[
        str, Meta(max_length=255), about("The value of `{RETURN_TOKEN}` in `successUrl`.", "x")
    ]


class OrderTokenView(View, frozen=True):
    """The token of one order."""

    order_token: OrderToken


class GuestAddressInput(Input, frozen=True, forbid_unknown_fields=True):
    """The correct address for an order."""

    email: Annotated[str, about("Email address of the buyer.", EXAMPLE_EMAIL)]


class GuestAddressView(View, frozen=True, kw_only=True):
    """The state of the address of a guest buyer's order."""

    is_confirmed: Annotated[bool, about("Whether a code or the emailed link has confirmed it.")]
    is_correctable: Annotated[bool, about("Whether this token can replace the address.")]
    is_link_locked: Annotated[bool, about("Whether this token can only read the order for now.")]


class GuestOrderLinkView(View, frozen=True, kw_only=True):
    """One order of a confirmed email address, with the token that opens it."""

    order_id: Annotated[str, about("ID of the order.")]
    order_token: OrderToken
    order_number: OrderNumber
    status: Annotated[OrderStatus, about("Current status of the order.")]
    created_at: Annotated[Timestamp, about("Time at which the order was placed.")]
    event_id: Annotated[str, about("ID of the event.")]
    event_title: Annotated[str | None, about("Title of the event at the time of the order.")] = None


class GuestOrderLinkPage(CursorPage[GuestOrderLinkView], frozen=True, kw_only=True):
    """A page of a guest buyer's orders."""

    items: Annotated[list[GuestOrderLinkView], about("The orders on this page.")]
    link_tokens: Annotated[
        list[str], about("Tokens of received tickets and waiting list entries, on the first page.")
    ]


class GuestDataView(View, frozen=True, kw_only=True):
    """The personal data that is stored with a guest buyer's order or other link."""

    email: Annotated[str, about("Email address of the buyer.")]
    language: Annotated[str, about("Language of the emails and the tickets.")]
    promo_code: Annotated[str | None, about("Promo code that the order was placed with.")] = None
    ref: Annotated[str | None, about("The `ref` of the link that the buyer followed.")] = None
    order: Annotated[
        OrderView | None, about("The order, with its attendee names and check-in times.")
    ] = None
    records: Annotated[
        list[Mapping[str, Any]], about("Transfers, received tickets, entries and messages.")
    ]


class OrderClaimView(View, frozen=True):
    """The result of claiming guest orders."""

    claimed_count: Annotated[int, about("Number of orders that this request moved to the account.")]
