"""Prices a selection of tickets before the buyer orders them."""

from collections.abc import Sequence
from dataclasses import dataclass

import msgspec

from services.contracts.errors import NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.application.ports import TicketTypes
from services.ticketing.application.ticket_types import TicketTypeUseCases
from services.ticketing.domain.purchases import Item, priced_tickets
from services.ticketing.domain.refund_policies import RefundPolicy
from services.ticketing.domain.totals import Tax, taxes_of


class Quote(msgspec.Struct, frozen=True, kw_only=True):
    """What an order would cost now, in minor units, and the refund policy that it would get."""

    currency: str
    total: int
    booking_fee: int
    taxes: tuple[Tax, ...]
    refund_policy: RefundPolicy


@dataclass(frozen=True, kw_only=True)
class QuoteUseCases:
    """Prices tickets exactly as the checkout does, without reserving them."""

    ticket_types: TicketTypes
    ticket_type_use_cases: TicketTypeUseCases
    clock: Clock = utc_now

    async def quote(
        self, visitor: Identity | None, event_id: str, type_ids: Sequence[str]
    ) -> Quote:
        """Return the price of an order with one ticket for each entry of `type_ids`.

        Raises:
            ForbiddenError: the event is over, and the visitor is not one of its organizers.
            NotFoundError: the event is unknown, or has no such ticket type.
        """
        event = await self.ticket_type_use_cases.visible_event(visitor, event_id)
        event_types = {item.id: item for item in await self.ticket_types.list_by_event(event_id)}
        if not set(type_ids) <= event_types.keys():
            raise NotFoundError("tickets: no such ticket type")
        items = [Item(type_id, "") for type_id in type_ids]
        tickets = priced_tickets(items, event_types, self.clock())
        return Quote(
            currency=event_types[type_ids[0]].currency,
            total=sum(ticket.price for ticket in tickets),
            booking_fee=sum(ticket.booking_fee for ticket in tickets),
            taxes=taxes_of((ticket.vat_rate, ticket.price) for ticket in tickets),
            refund_policy=event.refund_policy,
        )
