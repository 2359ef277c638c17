"""The schema of the warning about a barred person's ticket."""

from typing import Annotated

from services.kit.http.schemas import View, about
from services.ticketing.core.domain.bars import BarredTicket


class BarredTicketView(View, frozen=True, kw_only=True):
    """A ticket whose holder is on the barred list of the event's creator. It is still valid."""

    ticket_id: Annotated[str, about("ID of the ticket.")]
    type: Annotated[str, about("Name of the ticket type.")]
    attendee_name: Annotated[str, about("Name on the ticket. It can be a companion's.")]
    is_checked_in: Annotated[bool, about("Whether the ticket has been checked in.")]
    name: Annotated[str, about("Name of the barred person. Empty for a co-host.")]
    reason: Annotated[str, about("Why the person is barred. Empty for a co-host.")]


def barred_ticket_view(ticket: BarredTicket) -> BarredTicketView:
    """Convert a warning to its response schema."""
    return BarredTicketView(
        ticket_id=ticket.ticket_id,
        type=ticket.type_name,
        attendee_name=ticket.attendee_name,
        is_checked_in=ticket.is_checked_in,
        name=ticket.name,
        reason=ticket.reason,
    )
