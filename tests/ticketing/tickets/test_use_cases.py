"""A holder's tickets, on fakes."""

import pytest

from services.contracts.errors import ForbiddenError, NotFoundError
from services.contracts.messages import EventCancelled
from services.kit.http.paging import Window
from services.ticketing.door.application.admissions import UnsignedTicket
from ticketing.fake_service import ANNA, BRUNO, CLUB, EVENT, Context, context

__all__ = ["context"]


async def test_only_active_tickets_of_uncancelled_event_have_qr_code(context: Context) -> None:
    ticket_type = await context.sell()
    paid = await context.paid(ticket_type.id, 2)
    unpaid = await context.buy(ticket_type.id, buyer=BRUNO)
    used, active = (ticket.id for ticket in paid.tickets)
    await context.admissions.admit(CLUB, UnsignedTicket(used))

    async def codes() -> dict[str, str]:
        orders = [context.orders.rows[order.id] for order in (paid, unpaid)]
        tickets = [(order, ticket) for order in orders for ticket in order.tickets]
        codes = await context.tickets.get_codes(tickets)
        return {ticket_id: code.qr_url for ticket_id, code in codes.items()}

    assert await codes() == {active: f"http://localhost/verify/{active}"}
    await context.consume(EventCancelled(event_id=EVENT))
    assert await codes() == {}


async def test_user_event_list_and_pdf_include_only_paid_tickets(context: Context) -> None:
    ticket_type = await context.sell()
    await context.buy(ticket_type.id)
    window = Window(20, 0)
    assert await context.tickets.event_ids(ANNA, "anna", None, window) == ([], 0)
    order = await context.paid(ticket_type.id)
    assert await context.tickets.event_ids(ANNA, "anna", "PUBLISHED", window) == ([EVENT], 1)
    assert await context.tickets.event_ids(ANNA, "anna", "CANCELLED", window) == ([], 0)
    pdf = await context.tickets.event_pdf(ANNA, "anna", EVENT)
    assert pdf.decode() == f"en:http://localhost/verify/{order.tickets[0].id}"
    with pytest.raises(ForbiddenError):
        await context.tickets.event_pdf(BRUNO, "anna", EVENT)
    with pytest.raises(NotFoundError):
        await context.tickets.event_pdf(BRUNO, "bruno", EVENT)
