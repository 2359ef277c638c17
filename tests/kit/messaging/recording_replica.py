"""A consumer subprocess for tests. It records the message versions received for each key."""

import asyncio
import os
import sys

from faults.harness.run_without_guard import disable_guard
from services.contracts.messages import UserDeleted
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.partition_balancer import PartitionBalancer, ReplicaCounter
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.service import supervise
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

LOGS = "logs"

subscriptions = Subscriptions[Mongo]("recorded", owner="users", partitions=4)


@subscriptions.on(UserDeleted)
async def _record(database: Mongo, _: UserDeleted, delivery: Delivery) -> None:
    change = {"$push": {"versions": delivery.version}, "$set": {"replica": os.getpid()}}
    row = {"_id": delivery.key}
    await database[LOGS].update_one(row, change, upsert=True, session=mongo.session())


async def main() -> None:
    database = Mongo(os.environ["MONGO_URL"], service="t")
    queue = subscriptions.queue
    balancer = PartitionBalancer(queue.partitions, ReplicaCounter(database, queue.name).count)
    consumers = subscriptions.consumers(
        database,
        Broker(os.environ["AMQP_URL"], service="t"),
        inbox=Inbox(database),
        transaction=database.transaction,
        balancer=balancer,
    )
    jobs = {"partitions": balancer.run, **{consumer.name: consumer.run for consumer in consumers}}
    await asyncio.gather(*(supervise(name, job) for name, job in jobs.items()))


if __name__ == "__main__":
    for guard in sys.argv[1:]:
        disable_guard(guard)
    asyncio.run(main())
