"""A consumer subprocess for tests. It counts messages and crashes on the "poison" message."""

import asyncio
import os
import signal
import sys
from pathlib import Path

from faults.harness import crash_points
from services.contracts.messages import UserDeleted
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer, Delivery
from services.kit.messaging.inbox import Inbox
from services.kit.service import supervise
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo


async def main(queue: str, *, guarded: bool) -> None:
    database = Mongo(os.environ["MONGO_URL"], service="t")

    async def count(event: UserDeleted, _: Delivery) -> None:
        if event.id == "poison":
            os.kill(os.getpid(), signal.SIGKILL)
        row = {"_id": event.id}
        added = {"$inc": {"n": 1}}
        await database["counts"].update_one(row, added, upsert=True, session=mongo.session())

    consumer = Consumer(
        Broker(os.environ["AMQP_URL"], service="t"),
        queue,
        {UserDeleted: count},
        service="t",
        inbox=Inbox(database) if guarded else None,
        transaction=database.transaction if guarded else None,
    )
    await supervise("consumer", consumer.run)


if __name__ == "__main__":
    crash_points.install(Path(os.environ["CRASH_POINTS"]))
    asyncio.run(main(sys.argv[1], guarded=sys.argv[2] == "guarded"))
