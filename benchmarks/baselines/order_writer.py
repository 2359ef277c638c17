"""Baseline that sells tickets with PyMongo only. See `event_writer` for the protocol."""

import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.baselines.event_writer import Document, Writer, main


class OrderWriter(Writer):
    """Inserts copies of a stored order, all for the same ticket type."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._order: Document = {}
        self._message: Document = {}

    async def prepare(self) -> None:
        """Load an order and an outbox row to use as templates."""
        self._order = await self.database["orders"].find_one({}) or {}
        self._message = await self.database["outbox"].find_one({}) or {}
        del self._message["_id"]

    async def read_preconditions(self) -> None:
        """Simulate the ticket type, event and buyer lookups that precede a purchase."""
        for name in ("ticket_types", "events", "users"):
            await self.database[name].find_one({"_id": "x"})

    async def write_one(self, session: AsyncClientSession) -> None:
        """Decrement the ticket stock and insert an order and its outbox row."""
        type_id = self._order["tickets"][0]["typeId"]
        in_stock = {"_id": type_id, "free": {"$gte": 1}}
        decrement = {"$inc": {"free": -1, "sold": 1}}
        await self.database["ticket_types"].update_one(in_stock, decrement, session=session)
        order_id = uuid.uuid4().hex
        ticket = {**self._order["tickets"][0], "id": uuid.uuid4().hex}
        order = {**self._order, "_id": order_id, "tickets": [ticket]}
        await self.database["orders"].insert_one(order, session=session)
        message = {**self._message, "key": order_id, "messageId": uuid.uuid4().hex}
        await self.database["outbox"].insert_one(message, session=session)


if __name__ == "__main__":
    uvloop.run(main(OrderWriter))
