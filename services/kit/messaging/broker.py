"""A service's RabbitMQ client. Queues and exchanges are created by the operator, not here."""

import asyncio
import ssl
from urllib.parse import urlsplit

import aio_pika
from aio_pika.abc import AbstractConnection
from aiormq.exceptions import AMQPConnectionError
from pamqp.commands import Basic
from pamqp.common import FieldTable

from services.contracts.topology import EXCHANGE
from services.kit import tracing
from services.kit.messaging import publisher
from services.kit.messaging.publisher import ConfirmedPublisher

CONNECT_SECONDS = 5.0
# A hung consumer blocks its queues until it has missed two or three heartbeats. RabbitMQ advises
# against intervals below five seconds, which can disconnect a consumer that is merely busy.
HEARTBEAT_SECONDS = 5


class Broker:
    """Opens connections to one RabbitMQ virtual host and publishes messages.

    Args:
        url: AMQP URL with credentials and virtual host.
        service: Service name, shown as the connection name in the management UI.
        exchange: The exchange to publish to.
    """

    def __init__(self, url: str, *, service: str, exchange: str = EXCHANGE) -> None:
        self._url = url
        self._service = service
        self._tracer = tracing.tracer_of(service)
        self._publisher = ConfirmedPublisher(self.connect, exchange)

    async def connect(self) -> AbstractConnection:
        """Open a new AMQP connection.

        Raises:
            OSError, AMQPError, TimeoutError: The broker is unreachable or rejects the connection.
        """
        try:
            return await aio_pika.connect(
                self._url,
                timeout=CONNECT_SECONDS,
                client_properties={"connection_name": self._service},
                heartbeat=HEARTBEAT_SECONDS,
            )
        except AMQPConnectionError as error:
            if isinstance(error.__cause__, ssl.SSLError):
                raise ConnectionError(
                    f"{_without_credentials(self._url)}: {error.__cause__}"
                ) from error
            raise

    async def publish(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        """Publish a persistent message and wait for the publisher confirm.

        Raises:
            OSError, AMQPError, TimeoutError: The message was not confirmed and must be republished.
        """
        headers: FieldTable = {"key": key, "event-type": routing_key, "schema": "1"}
        properties = Basic.Properties(
            message_id=message_id,
            content_type="application/json",
            delivery_mode=aio_pika.DeliveryMode.PERSISTENT.value,
            headers=headers,
            app_id=self._service,
        )
        if self._tracer is None:
            await self._publisher.publish(routing_key, body, properties)
            return
        with self._tracer.publishing(routing_key, message_id) as trace:
            headers.update(trace)
            await self._publisher.publish(routing_key, body, properties)

    async def purge(self, *queues: str) -> None:
        """Delete the waiting messages of queues."""
        with publisher.connection_loss_as_error():
            connection = await self.connect()
            try:
                async with asyncio.timeout(CONNECT_SECONDS):
                    channel = await connection.channel(publisher_confirms=False)
                    for name in queues:
                        await (await channel.get_queue(name, ensure=False)).purge()
            finally:
                await publisher.close(connection)

    async def ping(self) -> None:
        """Raise an exception unless the broker is reachable and accepts messages."""
        await self._publisher.ping()

    async def close(self) -> None:
        """Close the publishing connection."""
        await self._publisher.close()


def _without_credentials(url: str) -> str:
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
