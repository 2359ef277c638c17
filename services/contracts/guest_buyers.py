"""IDs and internal routes for guest buyers, who buy tickets without an account (ADR 81)."""

from typing import Final

import msgspec

# No account ID has this prefix.
ID_PREFIX: Final = "guest_"
# These routes respond with null if there is nothing to send.
CONTACT_PATH = "/internal/guest-orders/{order_id}/contact"
CODE_EMAIL_PATH = "/internal/guest-confirmations/{confirmation_id}/email"
# Responds with a `GuestBuyerContact` that has an address or an account, and no token.
SALE_ALERT_RECIPIENT_PATH = "/internal/sale-alerts/{alert_id}/recipient"


class GuestBuyerContact(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The recipient of the emails about a guest buyer's order.

    Args:
        token: the secret in the order's link.
        account_id: the account that has claimed the order. The other fields are then empty.
        event_id: the event of a link that opens no order.
    """

    email: str = ""
    language: str = ""
    token: str = ""
    account_id: str | None = None
    event_id: str = ""


class CodeEmail(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A code that confirms an email address, and its recipient."""

    email: str
    language: str
    code: str


def is_guest_buyer(user_id: str) -> bool:
    """Return whether an ID stands for a guest buyer instead of an account."""
    return user_id.startswith(ID_PREFIX)


def recipient_id(order_id: str) -> str:
    """Return the user ID that stands for the guest buyer of an order or of another link."""
    return ID_PREFIX + order_id


def order_id_of(recipient: str) -> str:
    """Return the ID of the order or of the link in the result of `recipient_id`."""
    return recipient.removeprefix(ID_PREFIX)


def is_order(link_id: str) -> bool:
    """Return whether a link opens an order, and not a ticket, an entry or a conversation."""
    return not link_id.startswith(("transfer_", "holder_", "entry_", "contact_"))
