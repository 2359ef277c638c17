"""The connection of one service to RabbitMQ, on which its messages go out.

Topology is the operator's: here queues and exchanges are only used.
"""

import ssl
from urllib.parse import urlsplit

import aio_pika
from aio_pika.abc import AbstractConnection
from aiormq.exceptions import AMQPConnectionError
from pamqp.commands import Basic
from pamqp.common import FieldTable

from services.kit import tracing
from services.kit.messaging.publisher import ConfirmedPublisher

CONNECT_SECONDS = 5.0
# A replica that hangs keeps its queues, and all wait, until the broker has missed two or three.
# RabbitMQ advises against less than five: a busy replica would be taken for a dead one.
HEARTBEAT_SECONDS = 5


class Broker:
    """Connections of one service to one vhost.

    Args:
        url: AMQP address with credentials and vhost.
        service: the connection's name on the broker's page.
    """

    def __init__(self, url: str, *, service: str) -> None:
        self._url = url
        self._service = service
        self._tracer = tracing.tracer_of(service)
        self._publisher = ConfirmedPublisher(self.connect)

    async def connect(self) -> AbstractConnection:
        """Return a new connection.

        Raises:
            OSError, AMQPError, TimeoutError: the broker does not answer or refuses us.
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
        """Publish persistently and return once the broker has confirmed; see outbox.Publisher.

        Raises:
            OSError, AMQPError, TimeoutError: not confirmed; publish it again.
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

    async def ping(self) -> None:
        """Raise unless the broker answers and accepts messages."""
        await self._publisher.ping()

    async def close(self) -> None:
        """Close the publishing connection."""
        await self._publisher.close()


def _without_credentials(url: str) -> str:
    """Return an address without credentials."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
