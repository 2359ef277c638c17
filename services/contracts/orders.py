"""The internal routes that the ticketing service offers to other services."""

import msgspec

# Responds with a JSON boolean: whether tickets of the event are held or were ever sold.
HAS_ORDERS_PATH = "/internal/events/{event_id}/has-orders"
# Responds with a JSON boolean: whether a ticket of the event has been checked in.
HAS_CHECK_INS_PATH = "/internal/events/{event_id}/has-check-ins"
# Responds with the valid tickets of an order as a PDF, or with 404 if there are none.
TICKETS_PDF_PATH = "/internal/orders/{order_id}/pdf"
# Responds with one ticket as a PDF, or with 404 unless it is valid and the user holds it.
HELD_TICKET_PDF_PATH = "/internal/users/{user_id}/tickets/{ticket_id}/pdf"
# Responds with a `GuestRecipient`, or with null if the order has none or it has been erased.
GUEST_RECIPIENT_PATH = "/internal/orders/{order_id}/recipient"


class GuestRecipient(msgspec.Struct, frozen=True, rename="camel"):
    """The recipient of complimentary tickets, and the name of the organizer who sent them."""

    email: str
    language: str
    organizer_name: str
