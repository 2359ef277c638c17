"""Sends due deliveries, with separate workers for each lane."""

import asyncio
import random
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial
from http import HTTPStatus

from services.contracts.errors import UnavailableError
from services.contracts.security import NoticeKind
from services.contracts.teams import Permission
from services.kit import security_notices
from services.kit.delegations import Delegations
from services.kit.runtime import logs, metrics
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.webhooks.domain.endpoints import Delivery, Endpoint, EndpointStatus
from services.ticketing.webhooks.gateways import WebhookClient
from services.ticketing.webhooks.storage.deliveries import MongoDeliveries
from services.ticketing.webhooks.storage.endpoints import MongoEndpoints

WORKERS_PER_LANE = 4
# Above this number of workers, each further lane gets only one.
SHARED_WORKERS = 200
MAX_WORKERS = 1_000
# A delivery is sent again after this time if its worker was killed.
CLAIM_TIMEOUT = timedelta(seconds=30)
# How often the deliveries of an endpoint that is not active are examined again.
HOLD_DURATION = timedelta(hours=1)
RESUME_CHECK_SECONDS = 5.0
FAILING_PERIOD = timedelta(days=3)

ATTEMPTS = metrics.Counter(
    "eventonight_webhook_attempts_total",
    "Requests to organizers' webhook endpoints, by outcome: succeeded, pending (it will be "
    "retried) or failed (it was the last attempt).",
    ["outcome"],
)

log = logs.get(__name__)


async def status_of(endpoint: Endpoint, delegations: Delegations) -> EndpointStatus:
    """Return an endpoint's status.

    It is sent nothing while its editor, or the user who knows its secret, could not create it.

    Raises:
        UnavailableError: a membership cannot be looked up.
    """
    organization_id = endpoint.organization_id
    if organization_id in delegations.restrictions.active.suspended_users:
        return "suspended"
    permission = Permission.MANAGE_INTEGRATIONS
    for user_id in {endpoint.edited_by, endpoint.secret_created_by}:
        if await delegations.is_lapsed(organization_id, user_id, permission, event_id=""):
            return "editor-left"
    return endpoint.status


@dataclass(frozen=True, kw_only=True)
class Sender:
    """Sends each delivery at least once. A slow endpoint occupies only its own workers."""

    deliveries: MongoDeliveries
    endpoints: MongoEndpoints
    delegations: Delegations
    client: WebhookClient
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now
    _workers: Counter[str] = field(default_factory=Counter)

    async def run(self) -> None:
        """Send deliveries until cancelled."""
        self._workers.clear()
        async with asyncio.TaskGroup() as group:
            await self.deliveries.poller.run(partial(self._start_workers, group))

    async def release_resumed(self) -> None:
        """Release the held deliveries of endpoints that became active again, until cancelled."""
        while True:
            for endpoint_id in await self.deliveries.held_endpoint_ids():
                with suppress(UnavailableError):  # The next round examines the endpoint again.
                    await self._release_if_active(endpoint_id)
            await asyncio.sleep(RESUME_CHECK_SECONDS)

    async def _release_if_active(self, endpoint_id: str) -> None:
        endpoint = await self.endpoints.get(endpoint_id)
        if endpoint is None or endpoint.status != "active":
            return
        if await status_of(endpoint, self.delegations) == "active":
            await self.deliveries.release(endpoint_id, self.clock())

    async def _start_workers(self, group: asyncio.TaskGroup) -> bool:
        for lane in await self.deliveries.due_lanes(self.clock()):
            self._start_worker(group, lane)
        return False

    def _start_worker(self, group: asyncio.TaskGroup, lane: str) -> None:
        total = self._workers.total()
        limit = WORKERS_PER_LANE if total < SHARED_WORKERS else 1
        if self._workers[lane] < limit and total < MAX_WORKERS:
            self._workers[lane] += 1
            group.create_task(self._work(group, lane))

    async def _work(self, group: asyncio.TaskGroup, lane: str) -> None:
        try:
            while True:
                now = self.clock()
                delivery = await self.deliveries.claim(lane, now, now + CLAIM_TIMEOUT)
                if delivery is None:
                    return
                self._start_worker(group, lane)
                await self._deliver(delivery)
        except Exception as error:  # noqa: BLE001 - raising would cancel other endpoints' requests
            log.warning("webhook delivery interrupted, will retry", lane=lane, error=repr(error))
        finally:
            self._workers.subtract([lane])
            if not self._workers[lane]:
                del self._workers[lane]

    async def _deliver(self, delivery: Delivery) -> None:
        endpoint = await self.endpoints.get(delivery.endpoint_id)
        if endpoint is None:
            await self.deliveries.discard(delivery.endpoint_id)
            return
        status = await status_of(endpoint, self.delegations)
        if status != "active" and not (delivery.is_test and status in {"paused", "failing"}):
            await self._hold(endpoint, delivery)
            return
        attempt = await self.client.send(endpoint, delivery.message)
        now = self.clock()
        result = delivery.after(attempt, now, random.random())  # noqa: S311 - retry jitter
        await self.deliveries.complete(delivery, result)
        ATTEMPTS.labels(result.status).inc()
        if delivery.is_test:
            return
        if attempt.status_code == HTTPStatus.GONE or (
            result.status == "failed"
            and not await self.deliveries.has_succeeded_since(endpoint.id, now - FAILING_PERIOD)
        ):
            await self.transaction(partial(self._pause, endpoint))

    async def _pause(self, endpoint: Endpoint) -> None:
        if await self.endpoints.try_mark_failing(endpoint):
            await security_notices.request(
                self.outbox,
                NoticeKind.WEBHOOK_PAUSED,
                endpoint.organization_id,
                target_label=endpoint.host,
            )

    async def _hold(self, endpoint: Endpoint, delivery: Delivery) -> None:
        now = self.clock()
        await self.deliveries.hold(delivery, now, now + HOLD_DURATION)
        # An edit that resumed the endpoint meanwhile has not seen these deliveries as held.
        if await self.endpoints.get(endpoint.id) != endpoint:
            await self.deliveries.release(endpoint.id, now)
