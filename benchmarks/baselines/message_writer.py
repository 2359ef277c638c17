"""Baseline that stores chat messages with PyMongo only. See `event_writer` for the protocol."""

import itertools
import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.baselines.event_writer import Document, Writer, main


class MessageWriter(Writer):
    """Writes messages to the stored conversations in round-robin order."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._conversations = itertools.cycle([""])
        self._message: Document = {}
        self._row: Document = {}

    async def prepare(self) -> None:
        """Load the conversation IDs, and a chat message and an outbox row to use as templates."""
        ids = await self.database["conversations"].distinct("_id")
        self._conversations = itertools.cycle(ids)
        self._message = await self.database["messages"].find_one({}) or {}
        self._row = await self.database["outbox"].find_one({}, {"_id": 0}) or {}

    async def read_preconditions(self) -> None:
        """Simulate the user and block lookups that precede storing a chat message."""
        for name in ("users", "blocks"):
            await self.database[name].find_one({"_id": "x"})

    async def write_one(self, session: AsyncClientSession) -> None:
        """Increment the conversation's revision and insert a message and its outbox row."""
        key = next(self._conversations)
        message_id = uuid.uuid4().hex
        await self.database["conversations"].find_one_and_update(
            {"_id": key}, {"$inc": {"revision": 1}}, session=session
        )
        message = {**self._message, "_id": message_id, "conversationId": key}
        await self.database["messages"].insert_one(message, session=session)
        row = {**self._row, "key": key, "messageId": message_id}
        await self.database["outbox"].insert_one(row, session=session)


if __name__ == "__main__":
    uvloop.run(main(MessageWriter))
