"""What an update reads from a real RabbitMQ, and the replay of dead letters after a rollback."""

from datetime import timedelta

import pytest

from client import eventually
from eventonight_operator.systems.rabbitmq import RabbitMQ
from eventonight_operator.systems.rabbitmq.topology import QueueProgress
from eventonight_operator.update import dead_letters
from servers import Servers
from services.contracts.messages import UserDeleted, encode
from services.contracts.topology import Queue
from services.kit.messaging import dlq
from services.kit.messaging.broker import Broker
from services.kit.runtime.clock import instant_text, utc_now
from topology import SINGLE, declare, messaging_of

QUEUE = "chat_queue"


async def send(broker: Broker, *ages: timedelta) -> None:
    for number, age in enumerate(ages):
        name = str(number)
        occurred_at = instant_text(utc_now() - age)
        body = encode(UserDeleted(id=name), occurred_at=occurred_at, id=name, key=name, version=1)
        await broker.publish("user.deleted", body, message_id=name, key=name)


async def test_replay_returns_recent_dead_letters_and_retains_old_ones(
    servers: Servers, vhost: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    await declare(servers, vhost, Queue(name=QUEUE, owner="chat"))
    broker = Broker(vhost, service="test")
    ages = [timedelta(days=days) for days in (30, 30, 0, 1, 2)]
    await send(broker, *ages)

    async def reject(count: int) -> None:
        async with await broker.connect() as connection:
            queue = await (await connection.channel()).get_queue(QUEUE)
            async with queue.iterator(timeout=30) as messages:
                for _ in range(count):
                    await (await anext(messages)).reject()

            async def are_all_dead() -> bool:
                return await dlq.depth(broker, QUEUE) == len(ages)

            await eventually(are_all_dead)

    await reject(5)
    messaging = messaging_of(servers, vhost, [])
    assert await dead_letters.replay(messaging, servers.setup.paths.secrets) == 3
    await reject(3)
    # The old messages fill the first batch.
    monkeypatch.setattr(dlq, "REPLAY_BATCH_SIZE", 2)
    assert await dlq.replay_since(broker, QUEUE, utc_now() - timedelta(days=7)) == 3
    await broker.close()


@pytest.mark.long
async def test_progress_reports_messages_consumers_and_acknowledgements(
    servers: Servers, vhost: str
) -> None:
    await declare(servers, vhost, Queue(name=QUEUE, owner="chat"))
    system = RabbitMQ(messaging_of(servers, vhost, []), SINGLE, servers.setup.paths.secrets)
    broker = Broker(vhost, service="test")
    await send(broker, *[timedelta()] * 3)

    async def is_reported() -> bool:
        return (await system.progress()).get(QUEUE) == QueueProgress(2, 1, 1)

    async with await broker.connect() as connection:
        queue = await (await connection.channel()).get_queue(QUEUE)
        async with queue.iterator(timeout=30) as messages:
            await (await anext(messages)).ack()
            await eventually(is_reported, seconds=60, every=1)
    await broker.close()
