"""Reads an order for its buyer or its organizer."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.contracts.errors import ForbiddenError, NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import holders, withdrawals
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.orders import Order, OrderDetails

# How often the personal data in orders without an account is checked for expiry.
ERASURE_INTERVAL_SECONDS = 3_600.0


def check_buyer_or_seller(caller: Identity, order: Order, event: Event | None) -> None:
    """Raise `ForbiddenError` unless the caller placed the order or created its event.

    A team member acts only as the seller, so the organization's own purchases stay private.
    """
    is_seller = event is not None and event.creator_id == caller.as_user()
    if not is_seller and not caller.is_account(order.buyer_id):
        raise ForbiddenError("orderId: belongs to another user")
    caller.check_event(order.event_id)


def as_seen_by(caller: Identity, details: OrderDetails) -> OrderDetails:
    """Remove the buyer and the attendees from an order if its organizer is suspended."""
    if caller.is_suspended and not caller.is_account(details.order.buyer_id):
        return OrderDetails(holders.without_names(details.order), User())
    return details


@dataclass(frozen=True, kw_only=True)
class OrderUseCases:
    """Reads orders on behalf of their buyer or of the event's creator."""

    orders: Orders
    events: Events
    users: Replica[User]
    clock: Clock = utc_now

    async def without_refund(self, orders: Sequence[Order]) -> set[str]:
        """Return the IDs of the orders whose paid tickets cannot be returned now."""
        events = await self.events.get_many(list({order.event_id for order in orders}))
        return {
            order.id
            for order in orders
            if withdrawals.excludes_refund(order, events.get(order.event_id, Event()), self.clock())
        }

    async def get(self, caller: Identity, order_id: str) -> OrderDetails:
        """Return an order.

        Raises:
            ForbiddenError: the caller is neither the buyer nor the event's creator.
            NotFoundError: no such order.
        """
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        check_buyer_or_seller(caller, order, await self.events.get(order.event_id))
        buyer = await self.users.get(order.buyer_id) or User()
        return as_seen_by(caller, OrderDetails(order, buyer))
