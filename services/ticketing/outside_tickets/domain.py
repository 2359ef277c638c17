"""Outside tickets: zero-price orders with one ticket, whose ID is derived from its code."""

import uuid
from dataclasses import dataclass
from datetime import datetime
from typing import Final, NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.contracts.folding import is_same_name
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import channels, order_numbers, outside_codes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.issuing import Outcome, StockForecast
from services.ticketing.core.domain.orders import Checkout, Order, OutsideTicket, Ticket, refunded

MAX_SOURCE: Final = 60
MAX_SOURCES: Final = 100


class TicketRow(NamedTuple):
    """One ticket of an import.

    Args:
        code: a text that `outside_codes.parse` accepts.
        name: the attendee's name. If it is empty, a stored ticket keeps its name.
        is_valid: False if the other platform has refunded or cancelled the ticket.
    """

    code: str
    type_id: str
    name: str = ""
    is_valid: bool = True


class SourceTotals(NamedTuple):
    """The numbers of a source's valid tickets, of those checked in, and of cancelled tickets."""

    source: str
    valid: int
    arrived: int
    cancelled: int


class Change(NamedTuple):
    """What an import does with one row. `after` is None if it writes nothing."""

    outcome: Outcome
    before: Order | None = None
    after: Order | None = None


def order_id(event_id: str, code: str) -> str:
    """Return the ID of the order of a code as it was imported or typed."""
    return outside_codes.order_id(event_id, outside_codes.parse(code) or "")


def cancelled(order: Order) -> Order:
    """Return a copy of a valid order that no longer admits. An unused ticket loses its name."""
    order = refunded(order, [order.tickets[0].id], "CANCELLED")
    ticket = order.tickets[0]
    return order if ticket.used_at else order.with_ticket(replace(ticket, attendee_name=""))


@dataclass(frozen=True, kw_only=True)
class Planner:
    """Decides what the rows of one import do. Each decision updates `stock`."""

    event_id: str
    event: Event
    source: str
    added_by: str
    stock: StockForecast
    now: datetime

    def plan(self, row: TicketRow, stored: Order | None) -> Change:
        """Return the change for a row, given the order that has the row's code.

        Raises:
            InvalidError: the ticket type does not exist.
            ConflictError: the code belongs to another ticket, too few tickets are left, or a used
                ticket would get another type.
        """
        if stored is None or stored.status == "CANCELLED":
            return self._add(row, stored) if row.is_valid else Change("skipped")
        outside = stored.outside or OutsideTicket(source="")
        if outside.code != row.code or not is_same_name(outside.source, self.source):
            message = f"code: belongs to another ticket, which was imported from {outside.source}"
            raise ConflictError(message, code="outside-code-taken", field="code")
        ticket = stored.tickets[0]
        if not row.is_valid:
            if not ticket.used_at:
                self.stock.release(ticket.type_id)
            return Change("cancelled", stored, cancelled(stored))
        changed = replace(
            self._with_type(ticket, row), attendee_name=row.name or ticket.attendee_name
        )
        if changed == ticket:
            return Change("unchanged")
        return Change("updated", stored, self._with_ticket(stored, changed, row))

    def _add(self, row: TicketRow, stored: Order | None) -> Change:
        if stored is not None and stored.tickets[0].used_at:
            # A used ticket has kept its place, and must not admit a second person.
            used = replace(self._with_type(stored.tickets[0], row), status="USED")
            return Change("added", stored, self._with_ticket(stored, used, row))
        ticket_type = self.stock.take(row.type_id)
        ticket = Ticket(
            id=stored.tickets[0].id if stored else f"ticket_{uuid.uuid4()}",
            type_id=ticket_type.id,
            type_name=ticket_type.name,
            attendee_name=row.name,
            price=0,
            status="ACTIVE",
        )
        order = stored or Order(
            id=order_id(self.event_id, row.code),
            number=order_numbers.generate(),
            user_id=DELETED_USER_ID,
            event_id=self.event_id,
            currency=ticket_type.currency,
            tickets=(),
            status="COMPLETED",
            created_at=self.now,
            held_until=self.now,
            checkout=Checkout(
                success_url="", cancel_url="", title=self.event.title, ends_at=self.now
            ),
            refund_policy=(),
            channel=channels.IMPORTED,
        )
        return Change("added", stored, self._with_ticket(order, ticket, row))

    def _with_type(self, ticket: Ticket, row: TicketRow) -> Ticket:
        if row.type_id == ticket.type_id:
            return ticket
        if ticket.used_at:
            message = "ticketType: cannot change, because the ticket was checked in"
            raise ConflictError(message, code="type-fixed", field="ticketType")
        ticket_type = self.stock.move(ticket.type_id, row.type_id)
        return replace(ticket, type_id=ticket_type.id, type_name=ticket_type.name)

    def _with_ticket(self, order: Order, ticket: Ticket, row: TicketRow) -> Order:
        outside = OutsideTicket(source=self.source, code=row.code, added_by=self.added_by)
        return replace(order, tickets=(ticket,), status="COMPLETED", outside=outside)
