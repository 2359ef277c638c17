"""Orders, payouts and mismatches of all organizers. The routes admit only administrators."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from services.contracts.errors import NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.storage.ports import Replica
from services.ticketing.accounting.domain.reconciliation import Mismatch
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import PayoutHolds, Settlement
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.admin import domain
from services.ticketing.admin.storage import MongoAdminQueries
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.orders import Order, OrderDetails


class ListedPayout(NamedTuple):
    """A settlement with its seller. `seller_name` is empty if the account has been deleted."""

    settlement: Settlement
    seller: Seller
    seller_name: str
    holds: PayoutHolds


@dataclass(frozen=True, kw_only=True)
class AdminReports:
    """Reads for the admin area. Each list returns up to one more than a page."""

    events: Events
    users: Replica[User]
    orders: Orders
    sellers: MongoSellers
    settlements: MongoSettlements
    queries: MongoAdminQueries

    async def search_orders(self, term: str, window: Window) -> Sequence[OrderDetails]:
        """Return the orders that match a number or an ID exactly, newest first."""
        orders = await self.queries.search_orders(term, window) if term else []
        buyers = await self.users.get_many([order.user_id for order in orders])
        return [OrderDetails(order, buyers.get(order.user_id, User())) for order in orders]

    async def get_order(self, order_id: str) -> tuple[OrderDetails, str | None]:
        """Return an order and its organizer's ID, or raise `NotFoundError`."""
        order = await self._get(order_id)
        buyer = await self.users.get(order.user_id) or User()
        event = await self.events.get(order.event_id) or Event()
        has_organizer = event.creator_id not in {"", DELETED_USER_ID}
        return OrderDetails(order, buyer), event.creator_id if has_organizer else None

    async def timeline(self, order_id: str) -> tuple[Order, Sequence[domain.Entry]]:
        """Return an order and its history, or raise `NotFoundError`."""
        order = await self._get(order_id)
        settlement = await self.settlements.get(order.event_id)
        records = await self.queries.order_records(order)
        return order, domain.build(order, records, settlement.payouts if settlement else ())

    async def list_payouts(
        self, state: str | None, organizer_id: str | None, window: Window
    ) -> Sequence[ListedPayout]:
        """Return settlements with their sellers, latest due date first."""
        seller_id = None
        if organizer_id:
            organizer = await self.sellers.find_including_deleted(organizer_id)
            if organizer is None:
                return []
            seller_id = organizer.id
        holds = await self.settlements.holds()
        settlements = await self.queries.list_settlements(state, seller_id, holds, window)
        sellers = await self.queries.get_sellers({item.seller_id for item in settlements})
        users = await self.users.get_many([seller.user_id for seller in sellers.values()])
        listed = []
        for settlement in settlements:
            seller = sellers[settlement.seller_id]
            identity = seller.identity(users.get(seller.user_id, User()))
            name = identity.legal_name or identity.name
            listed.append(ListedPayout(settlement, seller, name, holds))
        return listed

    async def list_mismatches(self, window: Window) -> Sequence[Mismatch]:
        """Return what the last reconciliation could not match, oldest first."""
        return await self.queries.list_mismatches(window)

    async def _get(self, order_id: str) -> Order:
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        return order
