"""Webhook delivery with Stripe-style signatures, retried for up to three days."""

import asyncio
import hashlib
import hmac
from contextlib import suppress
from http import HTTPStatus

import aiohttp

from simulators.payments.store import Store

IN_FLIGHT = 32
TIMEOUT_SECONDS = 10.0
# New webhook events wake the sender, so it polls only for retries.
POLL_SECONDS = 1.0


class Webhooks:
    """Sender of queued webhook events.

    Args:
        store: The event queue.
        url: The webhook endpoint.
        secret: The signing secret.
    """

    def __init__(self, store: Store, url: str, secret: str) -> None:
        self._store = store
        self._url = url
        self._secret = secret.encode()

    async def run(self) -> None:
        """Deliver webhook events until cancelled."""
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(TIMEOUT_SECONDS)) as client:
            while True:
                self._store.enqueued.clear()
                events = self._store.due(IN_FLIGHT)
                await asyncio.gather(*(self._deliver(client, *event) for event in events))
                if not events:
                    with suppress(TimeoutError):
                        async with asyncio.timeout(POLL_SECONDS):
                            await self._store.enqueued.wait()

    async def _deliver(self, client: aiohttp.ClientSession, event_id: str, body: str) -> None:
        headers = {"stripe-signature": self.signature(body), "content-type": "application/json"}
        try:
            async with client.post(self._url, data=body, headers=headers) as response:
                await response.read()
        except (aiohttp.ClientError, TimeoutError):
            return
        if response.status < HTTPStatus.MULTIPLE_CHOICES:
            self._store.remove_event(event_id)

    def signature(self, body: str) -> str:
        """Return the `Stripe-Signature` header for a body: a timestamp and an HMAC-SHA256."""
        now = self._store.now()
        signed = hmac.digest(self._secret, f"{now}.{body}".encode(), hashlib.sha256)
        return f"t={now},v1={signed.hex()}"
