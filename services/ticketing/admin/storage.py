"""MongoDB queries across all organizers, for the admin area."""

import re
from collections.abc import Collection, Mapping, Sequence

import msgspec
from bson import Regex

from services.kit.http.paging import Window
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.accounting.domain.reconciliation import Mismatch
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import ON_HOLD, PayoutHolds, Settlement
from services.ticketing.accounting.storage import sellers, settlements
from services.ticketing.accounting.storage.reconciliation import MISMATCHES
from services.ticketing.admin.domain import LedgerEntry, OrderRecords, ReceivedWebhook
from services.ticketing.core.domain import order_numbers
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_codes import ticket_id_in
from services.ticketing.core.storage import events, ledger, orders
from services.ticketing.door.domain.scans import Scan
from services.ticketing.door.storage import scans
from services.ticketing.payments.storage import webhook_events

# The maximum number of records of each kind in a timeline.
MAX_RECORDS = 1_000


class MongoAdminQueries:
    """Read-only queries. Each list returns up to one more than a page."""

    def __init__(self, database: Mongo) -> None:
        self._events = database[events.COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._ledger = database[ledger.COLLECTION]
        self._webhooks = database[webhook_events.COLLECTION]
        self._scans = database[scans.COLLECTION]
        self._sellers = database[sellers.COLLECTION]
        self._settlements = database[settlements.COLLECTION]
        self._mismatches = database[MISMATCHES]

    async def search_orders(self, term: str, window: Window) -> Sequence[Order]:
        """Return the orders with this number or related ID, newest first."""
        created = {"creatorId": term, "status": {"$in": ["PUBLISHED", "COMPLETED", "CANCELLED"]}}
        event_ids = await self._events.distinct("_id", created)
        alternatives: list[Document] = [
            *({field: term} for field in ("_id", "userId", "payment.id")),
            {"eventId": {"$in": [term, *event_ids]}},
            {"tickets.id": ticket_id_in(term) or term},
            {"number": order_numbers.parse(term) or term},
        ]
        rows = self._orders.find({"$or": alternatives}).sort(orders.NEWEST).skip(window.offset)
        return [from_document(row, Order) async for row in rows.limit(window.limit + 1)]

    async def order_records(self, order: Order) -> OrderRecords:
        """Return an order's ledger entries, webhook events and scans."""
        # Entries with another suffix than the order's version belong to the settlement.
        entry_id = Regex(f"^{re.escape(order.id)}:[0-9]+$")
        entries = self._ledger.find({"_id": entry_id}).limit(MAX_RECORDS)
        about_order = {"$or": [{"orderId": order.id}, {"payment.id": order.payment.id}]}
        webhooks = self._webhooks.find(about_order).limit(MAX_RECORDS)
        of_tickets = {"ticketId": {"$in": [ticket.id for ticket in order.tickets]}}
        scan_rows = self._scans.find(of_tickets).sort("at").limit(MAX_RECORDS)
        return OrderRecords(
            ledger=[msgspec.convert(row, LedgerEntry) async for row in entries],
            webhooks=[from_document(row, ReceivedWebhook) async for row in webhooks],
            scans=[from_document(row, Scan) async for row in scan_rows],
        )

    async def list_settlements(
        self, state: str | None, seller_id: str | None, holds: PayoutHolds, window: Window
    ) -> Sequence[Settlement]:
        """Return settlements, latest due date first. `state` can also be `ON_HOLD`."""
        query: Document = {"sellerId": seller_id} if seller_id else {}
        if state:
            query |= settlements.on_hold(holds) if state == ON_HOLD else {"state": state}
        rows = self._settlements.find(query).sort(settlements.LATEST).skip(window.offset)
        return [from_document(row, Settlement) async for row in rows.limit(window.limit + 1)]

    async def get_sellers(self, seller_ids: Collection[str]) -> Mapping[str, Seller]:
        """Return sellers by ID."""
        rows = self._sellers.find({"_id": {"$in": list(seller_ids)}})
        return {row["_id"]: from_document(row, Seller) async for row in rows}

    async def list_mismatches(self, window: Window) -> Sequence[Mismatch]:
        """Return the differences between the provider and the ledger, oldest first."""
        rows = self._mismatches.find().sort(["since", "_id"]).skip(window.offset)
        return [from_document(row, Mismatch) async for row in rows.limit(window.limit + 1)]
