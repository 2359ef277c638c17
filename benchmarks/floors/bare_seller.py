"""The least that could sell a ticket of one hot type, with its outbox row; like `bare_writer`."""

import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.floors.bare_writer import Document, Writer, main


class Seller(Writer):
    """Sells copies of the one order that the database holds."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._order: Document = {}
        self._message: Document = {}

    async def prepare(self) -> None:
        """Read the order and the message that are to be copied."""
        self._order = await self.database["orders"].find_one({}) or {}
        self._message = await self.database["outbox"].find_one({}) or {}
        del self._message["_id"]

    async def look(self) -> None:
        """Read the type, the event, and the buyer."""
        for name in ("ticket_types", "events", "users"):
            await self.database[name].find_one({"_id": "x"})

    async def once(self, session: AsyncClientSession) -> None:
        """Take a ticket if there is one, and write the order with its message."""
        type_id = self._order["tickets"][0]["typeId"]
        free = {"_id": type_id, "free": {"$gte": 1}}
        taken = {"$inc": {"free": -1, "sold": 1}}
        await self.database["ticket_types"].update_one(free, taken, session=session)
        order_id = uuid.uuid4().hex
        ticket = {**self._order["tickets"][0], "id": uuid.uuid4().hex}
        order = {**self._order, "_id": order_id, "tickets": [ticket]}
        await self.database["orders"].insert_one(order, session=session)
        message = {**self._message, "key": order_id, "messageId": uuid.uuid4().hex}
        await self.database["outbox"].insert_one(message, session=session)


if __name__ == "__main__":
    uvloop.run(main(Seller))
