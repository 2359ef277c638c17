"""Reads the orders that contain add-ons."""

from collections.abc import AsyncIterator

from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders


class MongoAddOnOrders:
    """Queries the orders collection. The add-ons themselves are in `core.storage.add_ons`."""

    def __init__(self, database: Mongo) -> None:
        self._orders = database[orders.COLLECTION]

    async def iter_by_event(self, event_id: str) -> AsyncIterator[Order]:
        """Yield an event's orders that have an add-on."""
        query = {"eventId": event_id, "tickets.addOns": {"$exists": True}}
        async for row in self._orders.find(query, session=mongo.session()).batch_size(orders.BATCH):
            yield from_document(row, Order)
