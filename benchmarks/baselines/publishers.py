"""Subprocess of the `outbox` benchmark that publishes through the outbox relay or directly.

``MONGO_URL`` and ``AMQP_URL`` locate the servers. Each input line is ``relay N`` or ``direct N``.
The response is the number of seconds it took to publish N events.
"""

import asyncio
import json
import os
import sys
import time
import uuid

import aio_pika
import uvloop
from aio_pika.abc import AbstractExchange

from services.contracts.messages import EventCancelled, encode
from services.contracts.topology import EXCHANGE
from services.kit.messaging.broker import Broker
from services.kit.messaging.outbox import IN_FLIGHT, Outbox, Relay
from services.kit.storage.mongo import Mongo

ROWS_PER_KEY = 2


class Publishers:
    """Publishes messages through the outbox relay or directly, on separate connections."""

    def __init__(self, mongo_url: str, amqp_url: str) -> None:
        self._amqp_url = amqp_url
        self._database = Mongo(mongo_url, service="bench")
        self._broker = Broker(amqp_url, service="bench")
        self._outbox = Outbox(self._database)
        self._relay = Relay(self._database, self._broker.publish, service="bench")

    async def relay(self, count: int) -> float:
        """Store ``count`` outbox rows and return the seconds the relay takes to publish them."""
        for _ in range(count // ROWS_PER_KEY):
            key = uuid.uuid4().hex
            messages = [EventCancelled(event_id=key)] * ROWS_PER_KEY
            await self._outbox.append(*messages, key=key, version=1)
        await self._broker.ping()
        started = time.perf_counter()
        done = 0
        while done < count:
            done += await self._relay.drain()
        return time.perf_counter() - started

    async def direct(self, count: int) -> float:
        """Publish messages directly with the relay's in-flight limit. Return elapsed seconds."""
        async with await aio_pika.connect(self._amqp_url) as connection:
            channel = await connection.channel(publisher_confirms=True)
            exchange = await channel.get_exchange(EXCHANGE)
            window = asyncio.Semaphore(IN_FLIGHT)
            started = time.perf_counter()
            await asyncio.gather(*(_publish(exchange, window) for _ in range(count)))
            return time.perf_counter() - started


async def _publish(exchange: AbstractExchange, window: asyncio.Semaphore) -> None:
    key = uuid.uuid4().hex
    event = EventCancelled(event_id=key)
    body = encode(event, occurred_at="2026-01-01T00:00:00Z", id=key, key=key, version=1)
    message = aio_pika.Message(
        body,
        message_id=key,
        content_type="application/json",
        delivery_mode=aio_pika.DeliveryMode.PERSISTENT,
        headers={"key": key, "event-type": event.routing_key, "schema": "1"},
        app_id="bench",
    )
    async with window:
        await exchange.publish(message, event.routing_key, mandatory=False)


async def main() -> None:
    """Run the commands from standard input and print the duration of each."""
    publishers = Publishers(os.environ["MONGO_URL"], os.environ["AMQP_URL"])
    loop = asyncio.get_running_loop()
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        command, count = line.split()
        seconds = await getattr(publishers, command)(int(count))
        sys.stdout.write(json.dumps(seconds) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    uvloop.run(main())
