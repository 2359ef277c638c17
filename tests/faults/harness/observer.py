"""Records all published messages in arrival order, using a queue bound to every routing key."""

import asyncio
import uuid
from dataclasses import dataclass
from datetime import UTC, datetime
from urllib.parse import quote

import aio_pika

from client import eventually
from faults.harness.stack import FaultStack
from services.contracts.messages import Message, decode, encode
from services.contracts.topology import EXCHANGE
from services.kit.runtime.clock import instant_text

QUEUE = "faults-observer"
# One read also drains what earlier tests published, which can be over 10,000 messages.
READ_TIMEOUT_SECONDS = 600


@dataclass(frozen=True)
class PublishedMessage:
    """One published message."""

    id: str
    routing_key: str
    key: str
    version: int


class Observer:
    """Records every message that is published to the stack's broker after `start`."""

    def __init__(self, stack: FaultStack) -> None:
        self.stack = stack
        self.received: list[PublishedMessage] = []

    async def start(self) -> None:
        """Declare a durable queue and bind it to all routing keys."""
        vhost = quote(self._vhost, safe="")
        arguments = {"x-queue-type": "quorum"}
        async with await self.stack.rabbitmq() as admin:
            body = {"durable": True, "arguments": arguments}
            (await admin.put(f"queues/{vhost}/{QUEUE}", json=body)).raise_for_status()
            path = f"bindings/{vhost}/e/eventonight/q/{QUEUE}"
            (await admin.post(path, json={"routing_key": "#"})).raise_for_status()
        await eventually(self._is_queue_persisted)

    async def _is_queue_persisted(self) -> bool:
        """Return whether RabbitMQ has written the queue to its Raft directory on disk.

        That takes about a second. If RabbitMQ 3.10 is killed earlier, the queue is unresponsive
        after the restart, and messages routed to it are never confirmed.
        """
        data = self.stack.setup.paths.state / "rabbitmq" / "data"
        (directory,) = data.glob("*/quorum/*/names.dets")
        return QUEUE.encode() in directory.read_bytes()

    @property
    def _vhost(self) -> str:
        return self.stack.setup.resource.spec.messaging.vhost

    @property
    def url(self) -> str:
        """The AMQP URL with administrator credentials."""
        credentials = self.stack.setup.paths.secret("rabbitmq-admin")
        host = f"127.0.0.1:{self.stack.setup.paths.ports['rabbitmq']}"
        login = f"{credentials['username']}:{credentials['password']}"
        return f"amqp://{login}@{host}/{quote(self._vhost, safe='')}"

    async def read(self) -> list[PublishedMessage]:
        """Drain the queue, and return all messages received since `start`."""
        connection = await aio_pika.connect(self.url, timeout=10)
        async with connection, asyncio.timeout(READ_TIMEOUT_SECONDS):
            channel = await connection.channel()
            await channel.set_qos(prefetch_count=500)
            queue = await channel.get_queue(QUEUE, ensure=True)
            while (message := await queue.get(fail=False, timeout=10)) is not None:
                envelope = decode(message.body)
                self.received.append(
                    PublishedMessage(
                        envelope.id or message.message_id or "",
                        envelope.routing_key,
                        envelope.key,
                        envelope.version,
                    )
                )
                await message.ack()
        return self.received

    async def publish(self, event: Message) -> datetime:
        """Publish a message as a service would, and return its timestamp."""
        moment = datetime.now(UTC).replace(microsecond=0)
        message_id = f"injected-{uuid.uuid4().hex}"
        metadata = {"occurred_at": instant_text(moment), "id": message_id, "key": message_id}
        connection = await aio_pika.connect(self.url, timeout=10)
        async with connection, asyncio.timeout(30):
            channel = await connection.channel(publisher_confirms=True)
            exchange = await channel.get_exchange(EXCHANGE)
            body = encode(event, **metadata, version=1)
            message = aio_pika.Message(body, message_id=message_id)
            await exchange.publish(message, event.routing_key)
        return moment

    async def depths(self, *names: str) -> dict[str, int]:
        """Return the number of ready messages in each queue."""
        connection = await aio_pika.connect(self.url, timeout=10)
        async with connection, asyncio.timeout(30):
            channel = await connection.channel()
            states = {name: await channel.declare_queue(name, passive=True) for name in names}
        return {name: state.declaration_result.message_count or 0 for name, state in states.items()}
