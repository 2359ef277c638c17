"""Publishes erasure reports directly to the broker, since media has no database for an outbox."""

import hashlib

from services.contracts.messages import UserErased, encode
from services.kit.messaging.broker import Broker
from services.kit.runtime.clock import instant_text, utc_now


class BrokerErasureReports:
    """Publishes ``user.erased``. The message ID is derived from the user ID, for deduplication."""

    def __init__(self, broker: Broker) -> None:
        self._broker = broker

    async def erased(self, report: UserErased) -> None:
        """Publish an erasure report and wait for the publisher confirm."""
        name = f"{report.service}:{report.user_id}"
        message_id = hashlib.sha256(name.encode()).hexdigest()[:32]
        body = encode(
            report,
            occurred_at=instant_text(utc_now()),
            id=message_id,
            key=report.user_id,
            version=0,
        )
        await self._broker.publish(
            report.routing_key, body, message_id=message_id, key=report.user_id
        )
