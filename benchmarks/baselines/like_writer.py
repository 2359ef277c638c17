"""Baseline that stores likes with PyMongo only. See `event_writer` for the protocol."""

import itertools
import uuid

import uvloop
from pymongo.asynchronous.client_session import AsyncClientSession

from benchmarks.baselines.event_writer import Document, Writer, main


class LikeWriter(Writer):
    """Likes the stored events in round-robin order, each time as a new user."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._targets = itertools.cycle([""])
        self._message: Document = {}

    async def prepare(self) -> None:
        """Load the event IDs and an outbox row to use as a template."""
        ids = [row["_id"] async for row in self.database["events"].find({}, {"_id": 1})]
        self._targets = itertools.cycle(ids)
        self._message = await self.database["outbox"].find_one({}) or {}
        del self._message["_id"]

    async def read_preconditions(self) -> None:
        """Simulate the event, user and block lookups that precede storing a like."""
        for name in ("events", "users", "blocks"):
            await self.database[name].find_one({"_id": "x"})

    async def write_one(self, session: AsyncClientSession) -> None:
        """Look up the like, increment the like count, and insert the like and its outbox row."""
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
    uvloop.run(main(LikeWriter))
