"""The least that could store a like, its count and its outbox row; spoken to like `bare_writer`."""

import itertools
import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.floors.bare_writer import Document, Writer, main


class Liker(Writer):
    """Likes the events that the database holds, in turn, each time as somebody else."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._targets = itertools.cycle([""])
        self._message: Document = {}

    async def prepare(self) -> None:
        """Read the events, and the message that is to be copied."""
        ids = [row["_id"] async for row in self.database["events"].find({}, {"_id": 1})]
        self._targets = itertools.cycle(ids)
        self._message = await self.database["outbox"].find_one({}) or {}
        del self._message["_id"]

    async def look(self) -> None:
        """Read the event, the user, and whether one blocks the other."""
        for name in ("events", "users", "blocks"):
            await self.database[name].find_one({"_id": "x"})

    async def once(self, session: AsyncClientSession) -> None:
        """Look for the like, count it, and write it with its message."""
        target = next(self._targets)
        user_id = uuid.uuid4().hex
        like = {"_id": f"{target}:{user_id}", "target": target, "userId": user_id, "hidden": False}
        await self.database["likes"].find_one({"_id": like["_id"]}, session=session)
        await self.database["events"].find_one_and_update(
            {"_id": target}, {"$inc": {"likes": 1, "revision": 1}}, session=session
        )
        await self.database["likes"].insert_one(like, session=session)
        message = {**self._message, "key": target, "messageId": uuid.uuid4().hex}
        await self.database["outbox"].insert_one(message, session=session)


if __name__ == "__main__":
    uvloop.run(main(Liker))
