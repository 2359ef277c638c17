"""Fetches the provider's events, and applies those whose webhook was lost or ignored (ADR 67)."""

import asyncio
from dataclasses import dataclass
from datetime import datetime, timedelta

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.outages import is_outage
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain.orders import HOLD_DURATION
from services.ticketing.payments.application.ports import PaymentProvider
from services.ticketing.payments.application.webhooks import WebhookUseCases

POLL_SECONDS = 30.0
# A younger event is left to its webhook.
DELIVERY_TIME = timedelta(seconds=30)
# Stripe limits the read requests per payment, so a site without unpaid orders rarely asks.
IDLE_INTERVAL = timedelta(hours=1)
# How far a new process reads back. It may be replacing a release that ignored webhooks.
LOOKBACK = timedelta(days=3)
# Checkouts are most of the events. An older one was settled when its hold expired.
CHECKOUT_LOOKBACK = 2 * HOLD_DURATION

log = logs.get(__name__)


@dataclass(kw_only=True)
class MissedWebhooks:
    """Follows the provider's event log.

    Each pod has its own position in memory, so that a broken canary cannot advance it for the rest.
    """

    webhooks: WebhookUseCases
    orders: Orders
    provider: PaymentProvider
    clock: Clock = utc_now
    _read_until: datetime | None = None

    async def run(self) -> None:
        """Check for missed events periodically, until cancelled."""
        while True:
            await asyncio.sleep(POLL_SECONDS)
            try:
                await self.check()
            except UnavailableError as error:
                log.warning("cannot check for missed webhooks", error=str(error))

    async def check(self) -> None:
        """Apply the events since the previous check, if a buyer is waiting or an hour has passed.

        Raises:
            UnavailableError: the provider is unavailable, or the API key cannot read events.
        """
        until = self.clock() - DELIVERY_TIME
        since = self._read_until or until - LOOKBACK
        is_recent = until - since < IDLE_INTERVAL
        if is_recent and not await self.orders.count_holds_expiring_before(until + HOLD_DURATION):
            return
        checkouts_since = max(since, until - CHECKOUT_LOOKBACK)
        async for webhook_event in self.provider.events(since, until, checkouts_since):
            try:
                await self.webhooks.recover(webhook_event)
            except Exception as error:
                if isinstance(error, UnavailableError) or is_outage(error):
                    raise
                # One event must not block the later ones.
                log.exception("missed webhook failed", webhook=webhook_event.id)
        self._read_until = until
