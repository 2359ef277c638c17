"""How the sale of an event goes, and who comes: for those who make it."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Protocol

import msgspec

from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.ticketing.application.ports import Ports
from services.ticketing.domain import buyer_limits
from services.ticketing.domain.orders import Order, Ticket, TicketStatus
from services.ticketing.domain.ticket_types import TicketType, currency_of

Attendee = tuple[Order, Ticket]


class Total(msgspec.Struct, frozen=True):
    """Tickets of a type that have the same status; the amount is in the minor unit."""

    type_id: str
    status: TicketStatus
    count: int
    amount: int
    admitted: int


class Day(msgspec.Struct, frozen=True):
    """Places that were sold on a day, by the clocks of the event's place."""

    date: str
    count: int
    amount: int


class Sales(msgspec.Struct, frozen=True, kw_only=True):
    """What was sold for an event.

    Args:
        currency: of all orders; types that were withdrawn before the first may have another.
        types: withdrawn ones among them.
        totals: by type and status.
        days: the last ones with a sale, the first first.
    """

    currency: str
    types: Sequence[TicketType]
    totals: Sequence[Total]
    days: Sequence[Day]
    buyer_limit: int


class Books(Protocol):
    """Orders, read by event."""

    async def totals(self, event_id: str) -> Sequence[Total]:
        """Return an event's tickets by type and status."""
        ...

    async def days(self, event_id: str, time_zone: str) -> Sequence[Day]:
        """Return the last days with a sale, the first first."""
        ...

    async def attendees(self, event_id: str, asked: Window) -> tuple[Sequence[Attendee], int]:
        """Return a part of the guests, the first bought first, and how many there are."""
        ...

    async def attendees_named(
        self, event_id: str, name: str, asked: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Like `attendees`, but only for tickets whose attendee or buyer matches a name."""
        ...

    def every_attendee(self, event_id: str) -> AsyncIterator[Attendee]:
        """Return all guests, the first bought first."""
        ...


@dataclass(frozen=True, kw_only=True)
class SalesUseCases(Ports):
    """The use cases, on ports."""

    books: Books

    async def of_event(self, caller: Identity, event_id: str) -> Sales:
        """Return what was sold for an event of the caller.

        Raises:
            ForbiddenError: somebody else created it.
            NotFoundError: no such event.
        """
        event = await self.event(event_id, caller.user_id)
        event.check_seller(caller.user_id)
        types = await self.types.every(event_id)
        ordered_in = await self.orders.currency(event_id)
        return Sales(
            currency=ordered_in or currency_of(types),
            types=types,
            buyer_limit=event.buyer_limit or buyer_limits.DEFAULT_BUYER_LIMIT,
            totals=await self.books.totals(event_id),
            days=await self.books.days(event_id, event.time_zone or "UTC"),
        )

    async def attendees(
        self, caller: Identity, event_id: str, name: str, asked: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Return a part of those who come to an event that the caller makes, and how many come.

        With a `name`, only tickets whose attendee or buyer matches each of its words.

        Raises:
            ForbiddenError: the caller neither created it nor collaborates.
            NotFoundError: no such event.
        """
        (await self.event(event_id, caller.user_id)).check_door(caller.user_id)
        if name.strip():
            return await self.books.attendees_named(event_id, name, asked)
        return await self.books.attendees(event_id, asked)

    async def every_attendee(self, caller: Identity, event_id: str) -> AsyncIterator[Attendee]:
        """Return all who come; errors are as in `attendees`."""
        (await self.event(event_id, caller.user_id)).check_door(caller.user_id)
        return self.books.every_attendee(event_id)
