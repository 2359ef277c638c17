"""Rules for the tickets that an organizer issues outside the sale: guests and outside tickets."""

from collections import Counter
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import Literal, TypeAlias

from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, RefusedError
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.stock import Allotment, StockChange, sold_out_error
from services.ticketing.core.domain.ticket_types import TicketType

# How long after the end of the event the names of people without an account are erased.
RETENTION = timedelta(days=30)

Outcome = Literal["added", "updated", "unchanged", "cancelled", "skipped"]
# What an import does with one row, or why it cannot.
RowResult: TypeAlias = Outcome | RefusedError


def check_accepts_guests(event: Event, now: datetime) -> None:
    """Check that an event is upcoming or running. Its ticket sale may have ended.

    Raises:
        ConflictError: the event is a draft, is cancelled, has ended, or was refunded.
    """
    if event.status in {"DRAFT", "CANCELLED"} or event.refunded_at or event.has_ended(now):
        message = "eventId: expected a published event that has not ended"
        raise ConflictError(message, code="guests-closed", field="eventId")


class StockForecast:
    """Applies the stock rule in memory, so that an import can name the rows that do not fit.

    Args:
        types: the event's ticket types.
        allotments: the allotments that new tickets come from before the free stock.
    """

    def __init__(self, types: Sequence[TicketType], allotments: Iterable[Allotment] = ()) -> None:
        self._types = {ticket_type.id: ticket_type for ticket_type in types}
        self._reserved = Counter({item.type_id: item.remaining for item in allotments})

    def take(self, type_id: str, count: int = 1) -> TicketType:
        """Take tickets of a type, and return the type.

        Raises:
            InvalidError: the event has no such ticket type.
            ConflictError: too few tickets are left.
        """
        ticket_type = self._types.get(type_id)
        if ticket_type is None or ticket_type.zone is not None:
            message = "ticketType: the event has no such ticket type"
            raise InvalidError(message, code="unknown-type", field="ticketType")
        reserved = min(self._reserved[type_id], count)
        change = StockChange(type_id, sold=count, allotted=-reserved)
        if not ticket_type.allows(change):
            raise sold_out_error()
        self._reserved[type_id] -= reserved
        self._apply(change)
        return ticket_type

    def move(self, from_type_id: str, to_type_id: str) -> TicketType:
        """Exchange a ticket for one of another type, like `take`. An error changes nothing."""
        types = dict(self._types)
        self.release(from_type_id)
        try:
            return self.take(to_type_id)
        except RefusedError:
            self._types = types
            raise

    def release(self, type_id: str) -> None:
        """Return one ticket to the free stock."""
        self._apply(StockChange(type_id, sold=-1))

    def _apply(self, change: StockChange) -> None:
        for type_id, item in self._types.items():
            if type_id == change.type_id:
                self._types[type_id] = item.with_change(change)
            elif item.event_free is not None:
                self._types[type_id] = replace(item, event_free=item.event_free - change.taken)
