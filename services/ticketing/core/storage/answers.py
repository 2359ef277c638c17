"""Finds and erases the answers in orders."""

from collections.abc import AsyncIterator

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders

PATHS = ("answers.question", "tickets.answers.question")
HAS_ANSWERS: list[Document] = [{path: {"$exists": True}} for path in PATHS]
INDEXES: Indexes = {
    orders.COLLECTION: [
        IndexModel(["eventId", path], partialFilterExpression=has_answers)
        for path, has_answers in zip(PATHS, HAS_ANSWERS, strict=True)
    ]
}


class MongoAnswers:
    """Queries and bulk updates on the orders that have answers."""

    def __init__(self, database: Mongo) -> None:
        self._orders = database[orders.COLLECTION]

    async def event_ids(self) -> list[str]:
        """Return the IDs of the events whose orders have answers."""
        event_ids: set[str] = set()
        for has_answers in HAS_ANSWERS:
            # The condition on the first key lets MongoDB use the partial index.
            query = {"eventId": {"$gt": ""}, **has_answers}
            event_ids.update(await self._orders.distinct("eventId", query))
        return sorted(event_ids)

    async def labels(self, event_id: str) -> list[str]:
        """Return the wordings of all questions that were answered for an event."""
        labels: set[str] = set()
        for path, has_answers in zip(PATHS, HAS_ANSWERS, strict=True):
            labels.update(await self._orders.distinct(path, {"eventId": event_id, **has_answers}))
        return sorted(filter(None, labels))

    async def iter_erased_or_transferred(self, event_id: str) -> AsyncIterator[Order]:
        """Yield an event's orders with answers that may be those of an erased or earlier holder."""
        changes = [
            {"userId": DELETED_USER_ID},
            {"tickets.attendeeName": ""},
            {"tickets.transferCount": {"$gt": 0}},
        ]
        query = {"eventId": event_id, "$and": [{"$or": HAS_ANSWERS}, {"$or": changes}]}
        async for row in self._orders.find(query).batch_size(orders.BATCH):
            yield from_document(row, Order)

    async def erase_by_event(self, event_id: str) -> int:
        """Erase all answers for an event, and return the number of orders that had some."""
        # The version stays, because neither the summaries nor the door's feed contain answers.
        change = {"$unset": {"answers": "", "tickets.$[].answers": ""}}
        result = await self._orders.update_many({"eventId": event_id, "$or": HAS_ANSWERS}, change)
        return result.modified_count
