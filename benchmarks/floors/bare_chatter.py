"""The least that could store a chat message with its outbox row; spoken to like `bare_writer`."""

import itertools
import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.floors.bare_writer import Document, Writer, main


class Chatter(Writer):
    """Writes in the conversations that the database holds, in turn."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._conversations = itertools.cycle([""])
        self._message: Document = {}
        self._row: Document = {}

    async def prepare(self) -> None:
        """Read the conversations, and the message and row that are to be copied."""
        ids = await self.database["conversations"].distinct("_id")
        self._conversations = itertools.cycle(ids)
        self._message = await self.database["messages"].find_one({}) or {}
        self._row = await self.database["outbox"].find_one({}, {"_id": 0}) or {}

    async def look(self) -> None:
        """Read the two users, and whether one blocks the other."""
        for name in ("users", "blocks"):
            await self.database[name].find_one({"_id": "x"})

    async def once(self, session: AsyncClientSession) -> None:
        """Count the conversation's revision up, and write the message with its row."""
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
    uvloop.run(main(Chatter))
