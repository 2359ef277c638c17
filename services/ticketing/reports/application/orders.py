"""Lists the orders of a buyer or of an event."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.contracts.errors import NotFoundError
from services.kit.audit import ReadAudit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica
from services.ticketing.core.application.orders import as_seen_by
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import OrderDetails
from services.ticketing.reports.domain.results import OrderFilter
from services.ticketing.reports.storage.sales import MongoSales


@dataclass(frozen=True, kw_only=True)
class OrderLists:
    """Lists orders on behalf of their buyer or of the event's creator."""

    order_search: MongoSales
    events: Events
    users: Replica[User]
    read_audit: ReadAudit

    async def search(
        self, caller: Identity, order_filter: OrderFilter, window: Window
    ) -> tuple[Sequence[OrderDetails], int]:
        """Return a page of a buyer's or an event's orders, newest first, and their total number.

        Raises:
            ForbiddenError: the caller is not that buyer, or did not create that event.
            NotFoundError: no such event.
        """
        if order_filter.user_id is not None:
            caller.check_self(order_filter.user_id)
        else:
            event_id = order_filter.event_id or ""
            event = await self.events.get(event_id)
            if event is None or event.is_hidden_from(caller.user_id):
                raise NotFoundError("no such event")
            event.check_seller(caller.user_id)
            await self.read_audit.record_view(caller, "event.view-orders", event_id)
        orders, total = await self.order_search.search(order_filter, window)
        buyers = await self.users.get_many([order.user_id for order in orders])
        items = [OrderDetails(order, buyers.get(order.user_id, User())) for order in orders]
        return [as_seen_by(caller, details) for details in items], total

    async def has_check_ins(self, event_id: str) -> bool:
        """Return whether a ticket of an event has been checked in."""
        return await self.order_search.has_check_ins(event_id)

    async def has_orders(self, event_id: str) -> bool:
        """Return whether tickets of an event are held or were ever sold."""
        return await self.order_search.has_orders(event_id)
