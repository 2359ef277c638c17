"""Internal routes from which the notifications service reads the tickets of an email."""

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery

from services.contracts.errors import NotFoundError
from services.contracts.orders import EMAILED_HELD_TICKET_PATH, EMAILED_TICKETS_PATH, EmailedTickets
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.personal_data import check_service
from services.ticketing.order_management.application.ticket_emails import TicketEmails


@get(EMAILED_TICKETS_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def emailed_tickets(
    request: AnyRequest,
    order_id: FromPath[str],
    caller: Caller,
    ticket_emails: NamedDependency[TicketEmails],
    language: FromQuery[str] = "",
    link: FromQuery[str] = "",
) -> EmailedTickets | None:
    """Return the tickets that an order's buyer still holds, or null if there are none."""
    check_service(request, caller)
    try:
        return await ticket_emails.for_order(order_id, language, link)
    except NotFoundError:
        return None


@get(EMAILED_HELD_TICKET_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def emailed_held_ticket(
    request: AnyRequest,
    user_id: FromPath[str],
    ticket_id: FromPath[str],
    caller: Caller,
    ticket_emails: NamedDependency[TicketEmails],
    language: FromQuery[str] = "",
    link: FromQuery[str] = "",
) -> EmailedTickets | None:
    """Return one ticket, or null unless it is valid and the user holds it."""
    check_service(request, caller)
    try:
        return await ticket_emails.for_holder(user_id, ticket_id, language, link)
    except NotFoundError:
        return None
