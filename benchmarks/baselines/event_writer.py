"""Baseline that stores events and their outbox rows with PyMongo only.

Like the events service, the baseline checks for a deleted account and runs one transaction. The
baseline does so sequentially, whereas the service does both concurrently.

``MONGO_URL`` selects the database. For each line ``COUNT CONCURRENCY`` on standard input, the
program runs COUNT transactions and prints the elapsed seconds.
"""

import asyncio
import os
import sys
import time
import uuid
from typing import Any

import uvloop
from pymongo import AsyncMongoClient
from pymongo.asynchronous.client_session import AsyncClientSession
from pymongo.read_concern import ReadConcern
from pymongo.write_concern import WriteConcern

# Defined here because importing the kit's MongoDB module can patch the driver.
Document = dict[str, Any]

ACCOUNT = uuid.uuid4().hex
WRITE = WriteConcern("majority")
READ = ReadConcern("snapshot")


class Writer:
    """Inserts copies of a stored event and its outbox row.

    Args:
        url: The URL of a database that contains one event and one outbox row.
    """

    def __init__(self, url: str) -> None:
        self._client: AsyncMongoClient[Document] = AsyncMongoClient(url, tz_aware=True)
        self.database = database = self._client.get_default_database()
        self._events = database["events"]
        self._outbox = database["outbox"]
        self._deleted_users = database["gone"]
        self._event: Document = {}
        self._message: Document = {}

    async def prepare(self) -> None:
        """Load an event and an outbox row to use as templates."""
        self._event = await self._events.find_one({}) or {}
        self._message = await self._outbox.find_one({}) or {}
        del self._message["_id"]

    async def write(self, count: int, concurrency: int) -> float:
        """Run ``count`` transactions and return the elapsed seconds."""
        remaining = iter(range(count))

        async def work() -> None:
            for _ in remaining:
                await self.read_preconditions()
                async with self._client.start_session() as session:
                    await session.with_transaction(
                        self.write_one, read_concern=READ, write_concern=WRITE
                    )

        started = time.perf_counter()
        await asyncio.gather(*(work() for _ in range(concurrency)))
        return time.perf_counter() - started

    async def read_preconditions(self) -> None:
        """Simulate the check for a deleted account that accompanies storing an event."""
        await self._deleted_users.find_one({"_id": ACCOUNT}, {"_id": 1})

    async def write_one(self, session: AsyncClientSession) -> None:
        """Insert one event and its outbox row."""
        event_id = str(uuid.uuid4())
        await self._events.insert_one({**self._event, "_id": event_id}, session=session)
        message = {**self._message, "key": event_id, "messageId": uuid.uuid4().hex}
        await self._outbox.insert_many([message], session=session)


async def main(writer_class: type[Writer] = Writer) -> None:
    """Run the commands from standard input and print the duration of each."""
    writer = writer_class(os.environ["MONGO_URL"])
    await writer.prepare()
    loop = asyncio.get_running_loop()
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        count, concurrency = map(int, line.split())
        sys.stdout.write(f"{await writer.write(count, concurrency)}\n")
        sys.stdout.flush()


if __name__ == "__main__":
    uvloop.run(main())
