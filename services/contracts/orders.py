"""The internal routes that the ticketing service offers to other services."""

import msgspec

from services.contracts.guest_buyers import GuestBuyerContact

# Responds with a JSON boolean: whether tickets of the event are held or were ever sold.
HAS_ORDERS_PATH = "/internal/events/{event_id}/has-orders"
# Responds with a JSON boolean: whether a ticket of the event has been checked in.
HAS_CHECK_INS_PATH = "/internal/events/{event_id}/has-check-ins"
# Responds with 204 once no ticketing pod of release 0.2.0 runs or can start (ADR 148).
FINALIZE_UPGRADE_PATH = "/internal/upgrade/finalization"
# Only release 0.2.0 calls the next two routes, during an upgrade (ADR 61).
# Responds with the valid tickets of an order as a PDF, or with 404 if there are none.
TICKETS_PDF_PATH = "/internal/orders/{order_id}/pdf"
# Responds with one ticket as a PDF, or with 404 unless it is valid and the user holds it.
HELD_TICKET_PDF_PATH = "/internal/users/{user_id}/tickets/{ticket_id}/pdf"
# These respond with the `EmailedTickets` of the two PDFs above, or with null if there are none. The
# query parameter `language` selects the language of the texts. If `link` has the ID of a guest
# buyer's order or link, the response has that recipient and uses the recipient's language.
EMAILED_TICKETS_PATH = "/internal/orders/{order_id}/email"
EMAILED_HELD_TICKET_PATH = "/internal/users/{user_id}/tickets/{ticket_id}/email"
# Responds with a `GuestRecipient`, or with null if the order has none or it has been erased.
GUEST_RECIPIENT_PATH = "/internal/orders/{order_id}/recipient"
# Responds with a `LostOrderBuyer`, or with null if the payment provider knows no email address.
LOST_ORDER_BUYER_PATH = "/internal/lost-orders/{order_id}/buyer"


class GuestRecipient(msgspec.Struct, frozen=True, rename="camel"):
    """The recipient of complimentary tickets, and the name of the organizer who sent them."""

    email: str
    language: str
    organizer_name: str


class LostOrderBuyer(msgspec.Struct, frozen=True, rename="camel"):
    """The buyer of an order that a restore lost, as the payment provider knows them."""

    email: str
    language: str


class EmailedTicket(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A ticket as an email shows it.

    Args:
        qr_code: a PNG image. Only the first tickets of a large order have one.
        void_notice: why the ticket is not valid. Such a ticket has no codes.
    """

    attendee_name: str
    type_name: str
    gate_name: str = ""
    short_code: str = ""
    qr_code: bytes | None = None
    void_notice: str = ""


class EmailedTickets(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One holder's tickets for an event, with translated and formatted texts.

    Args:
        start: the event's start in the venue's time zone.
        total: the order's total. It is empty unless the holder placed the order.
        payment_notice: set if the payment was simulated.
        flyer: a JPEG or PNG image.
        reply_to: the organizer's published email address, if there is one.
        pdf: the tickets as a PDF.
        guest_buyer: the recipient, if the request names a guest buyer's order or link.
    """

    title: str
    start: str
    venue: str
    entry_rule: str
    items: list[EmailedTicket]
    total: str = ""
    payment_notice: str = ""
    flyer: bytes | None = None
    reply_to: str = ""
    pdf: bytes = b""
    guest_buyer: GuestBuyerContact | None = None
