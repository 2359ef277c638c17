"""The ticketing API as a whole: its controllers, the form of its errors, and its parameters."""

from services.kit.http.api_docs.openapi import Parameters, described, idempotency_key, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import status_object
from services.ticketing.http.orders import (
    ORDER_STATUSES,
    OrderListController,
    confirmation_pdf,
    has_orders,
)
from services.ticketing.http.parameters import MAX_LIMIT, STATUSES
from services.ticketing.http.sales import SalesController
from services.ticketing.http.schemas import EXAMPLE_ID, EXAMPLE_TICKET, EXAMPLE_TYPE
from services.ticketing.http.ticket_types import EventController, TicketTypeController, known_event
from services.ticketing.http.tickets import (
    CheckoutController,
    OrderController,
    TicketController,
    UserController,
    payment_webhook,
    ticket_keys,
)

PRICE = "In the major unit of `currency`; prices in others are converted by the rates of the ECB."
PARAMETERS: Parameters = {
    "event_id": described("The event's id.", EXAMPLE_ID, format="id of an event"),
    "type_id": described("The ticket type's id.", EXAMPLE_TYPE, format="id of a ticket type"),
    "order_id": described("The order's id.", f"order_{EXAMPLE_ID}", format="id of an order"),
    "ticket_id": described("The ticket's id.", EXAMPLE_TICKET, format="id of a ticket"),
    "user_id": described("The user's id.", EXAMPLE_ID, format="id of a user"),
    "session_id": described("The id of the payment page.", "cs_x", format="opaque"),
    "redirect_to": described(
        "Where to go then, on the product's own host.",
        "http://localhost:8080/x",
        maxLength=2_048,
        default="",
    ),
    "token": described(
        "Tells that the link was made for the buyer.", "x", maxLength=2_000, default=""
    ),
    "s": described("The signature in the ticket's code, if it is known.", "1.x", format="opaque"),
    "eventId": described("Only tickets of this event.", EXAMPLE_ID, maxLength=255),
    "name": described(
        "Words of the attendee's or the buyer's name, in any order. Case and accents are ignored.",
        "ada",
        maxLength=200,
        default="",
    ),
    "query": described(
        "Words of an attendee's or the buyer's name, or at least 8 characters of the order ID.",
        "ada",
        maxLength=200,
        default="",
    ),
    "orderStatus": described(
        "Only orders with this status.", "PENDING", enum=[*ORDER_STATUSES, ""]
    ),
    "status": described("Only events of this status.", "PUBLISHED", enum=[*STATUSES, ""]),
    "order": described("asc (the default) for the first first.", "asc", enum=["asc", "desc", ""]),
    "minPrice": described(f"The least price. {PRICE}", "0", format="number from 0 on"),
    "maxPrice": described(f"The highest price. {PRICE}", "20", format="number from 0 on"),
    "currency": described("ISO 4217, by default USD.", "USD", format="currency"),
    "limit": described(f"How many a page has, never over {MAX_LIMIT}; that many without one.", 20)
    | whole_number(1),
    "offset": described("How many to pass over.", 0) | whole_number(0),
    "Idempotency-Key": idempotency_key("purchase or check"),
}

API = Api(
    summary="Tickets: selling, paying, printing, and letting people in.",
    routes=[
        TicketTypeController,
        EventController,
        SalesController,
        CheckoutController,
        payment_webhook,
        OrderController,
        TicketController,
        ticket_keys,
        UserController,
        known_event,
        OrderListController,
        has_orders,
        confirmation_pdf,
    ],
    error_format=status_object,
    parameters=PARAMETERS,
    status="ok",
)
