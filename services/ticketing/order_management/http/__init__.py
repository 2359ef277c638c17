"""HTTP routes and schemas of the `order_management` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.order_management.application.messages import OrganizerMessageUseCases
from services.ticketing.order_management.application.reissues import ReissueUseCases
from services.ticketing.order_management.application.resends import ResendUseCases
from services.ticketing.order_management.application.search import OrganizerOrderUseCases
from services.ticketing.order_management.application.ticket_emails import TicketEmails
from services.ticketing.order_management.http.messages import OrganizerMessageController
from services.ticketing.order_management.http.orders import ORDER_STATES, OrganizerOrderController
from services.ticketing.order_management.http.reissues import ReissueController
from services.ticketing.order_management.http.ticket_emails import (
    emailed_held_ticket,
    emailed_tickets,
)

ROUTES = (
    ReissueController,
    OrganizerOrderController,
    OrganizerMessageController,
    emailed_tickets,
    emailed_held_ticket,
)
PARAMETERS: Parameters = {
    "orderState": described(
        "Only orders in this state. A partially refunded order is both confirmed and refunded.",
        "confirmed",
        enum=[*ORDER_STATES, ""],
    )
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    organizer_orders: OrganizerOrderUseCases
    resends: ResendUseCases
    reissues: ReissueUseCases
    messages: OrganizerMessageUseCases
    ticket_emails: TicketEmails
