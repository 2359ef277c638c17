"""Creates, edits, tests and deletes the webhook endpoints of an organization."""

import uuid
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError, TooManyRequestsError
from services.contracts.security import NoticeKind
from services.kit import audit, security_notices
from services.kit.delegations import Delegations
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.ports import HourlyCounters
from services.ticketing.webhooks.application.feed import check_organization
from services.ticketing.webhooks.application.recorder import Recorder
from services.ticketing.webhooks.application.sender import status_of
from services.ticketing.webhooks.domain.endpoints import (
    MAX_ENDPOINTS,
    Delivery,
    DeliveryStatus,
    Endpoint,
    EndpointStatus,
    new_delivery,
    new_revision,
    new_secret,
)
from services.ticketing.webhooks.domain.messages import ENDPOINT_TEST, Message, MessageData
from services.ticketing.webhooks.gateways import WebhookClient
from services.ticketing.webhooks.storage.deliveries import MongoDeliveries
from services.ticketing.webhooks.storage.endpoints import MongoEndpoints
from services.ticketing.webhooks.storage.feeds import MongoFeeds

MANUAL_SENDS_PER_HOUR = 100


class EndpointRequest(NamedTuple):
    """The unchecked settings of an endpoint."""

    url: str
    types: Sequence[str]
    is_paused: bool = False


@dataclass(frozen=True, kw_only=True)
class EndpointManagement:
    """Manages endpoints.

    The methods raise `ForbiddenError` unless the caller is the organization, and `NotFoundError`
    if it has no such endpoint.

    Args:
        revoked: records the IDs, revisions and secrets that a restore must not bring back.
        site: the installation's host.
    """

    endpoints: MongoEndpoints
    deliveries: MongoDeliveries
    feeds: MongoFeeds
    recorder: Recorder
    client: WebhookClient
    delegations: Delegations
    counters: HourlyCounters
    revoked: Revocations
    site: str
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def list_endpoints(
        self, caller: Identity, organization_id: str
    ) -> list[tuple[Endpoint, EndpointStatus]]:
        """Return the endpoints with their current status, oldest first."""
        check_organization(caller, organization_id)
        endpoints = await self.endpoints.list_by_organization(organization_id)
        delegations = self.delegations.snapshot()
        return [(endpoint, await status_of(endpoint, delegations)) for endpoint in endpoints]

    async def create(
        self, caller: Identity, organization_id: str, request: EndpointRequest
    ) -> Endpoint:
        """Create an endpoint. This needs step-up.

        Raises:
            InvalidError: the URL is not a public HTTPS URL.
            ConflictError: the organization has too many endpoints (``webhook-limit``).
        """
        check_organization(caller, organization_id)
        self.client.check_url(request.url)
        caller.check_step_up()
        endpoint = Endpoint(
            id=f"webhook_{uuid.uuid4()}",
            organization_id=organization_id,
            url=request.url,
            types=tuple(sorted(set(request.types))),
            status="paused" if request.is_paused else "active",
            edited_by=caller.acting_user(),
            site=self.site,
            revision=new_revision(),
            secret=new_secret(),
            secret_created_by=caller.acting_user(),
            created_at=self.clock(),
        )

        async def work() -> None:
            await self.feeds.open(organization_id, self.clock(), has_endpoints=True)
            if len(await self.endpoints.list_by_organization(organization_id)) >= MAX_ENDPOINTS:
                message = f"an organization has at most {MAX_ENDPOINTS} webhook endpoints"
                raise ConflictError(message, code="webhook-limit")
            await self.endpoints.insert(endpoint)
            await audit.record_team_action(
                self.outbox, caller, "webhook.create", endpoint.id, endpoint.host
            )
            await self._announce(caller, endpoint)

        await self.transaction(work)
        await self.recorder.refresh()
        return endpoint

    async def update(
        self, caller: Identity, organization_id: str, endpoint_id: str, request: EndpointRequest
    ) -> tuple[Endpoint, EndpointStatus]:
        """Replace the settings, and make the caller responsible for them. This needs step-up.

        Raises:
            InvalidError: the URL is not a public HTTPS URL.
        """
        check_organization(caller, organization_id)
        self.client.check_url(request.url)

        def edited(endpoint: Endpoint) -> Endpoint:
            return replace(
                endpoint,
                url=request.url,
                types=tuple(sorted(set(request.types))),
                status="paused" if request.is_paused else "active",
                edited_by=caller.acting_user(),
                site=self.site,
            )

        endpoint = await self._edit(caller, endpoint_id, edited, "webhook.update")
        if endpoint.status == "active":
            await self.deliveries.release(endpoint_id, self.clock())
        return endpoint, await status_of(endpoint, self.delegations)

    async def rotate_secret(
        self, caller: Identity, organization_id: str, endpoint_id: str, overlap: timedelta
    ) -> Endpoint:
        """Generate a new secret. Both secrets sign during `overlap`. This needs step-up."""
        check_organization(caller, organization_id)

        def rotated(endpoint: Endpoint) -> Endpoint:
            return endpoint.rotated(self.clock(), overlap, caller.acting_user())

        return await self._edit(caller, endpoint_id, rotated, "webhook.rotate")

    async def _edit(
        self,
        caller: Identity,
        endpoint_id: str,
        change: Callable[[Endpoint], Endpoint],
        action: str,
    ) -> Endpoint:
        async def work() -> Endpoint:
            stored = await self._get(caller, endpoint_id)
            caller.check_step_up()
            endpoint = replace(change(stored), revision=new_revision())
            await self.endpoints.save(endpoint)
            await self.revoked.add(stored.revision)
            if endpoint.secret != stored.secret:
                await self.revoked.add(stored.secret_fingerprint)
            if endpoint.url != stored.url:
                await self._announce(caller, endpoint)
            await audit.record_team_action(self.outbox, caller, action, endpoint_id, endpoint.host)
            return endpoint

        return await self.transaction(work)

    async def _announce(self, caller: Identity, endpoint: Endpoint) -> None:
        await security_notices.request(
            self.outbox,
            NoticeKind.WEBHOOK_ADDED,
            endpoint.organization_id,
            actor_id=caller.actor_id,
            target_label=endpoint.host,
        )

    async def delete(self, caller: Identity, organization_id: str, endpoint_id: str) -> None:
        """Delete an endpoint. Its pending deliveries are not sent. This needs step-up."""
        check_organization(caller, organization_id)

        async def work() -> None:
            host = (await self._get(caller, endpoint_id)).host
            caller.check_step_up()
            await self.remove(organization_id, endpoint_id)
            await self.revoked.add(endpoint_id)
            await audit.record_team_action(self.outbox, caller, "webhook.delete", endpoint_id, host)

        await self.transaction(work)

    async def remove(self, organization_id: str, endpoint_id: str) -> None:
        """Delete an endpoint in the caller's transaction. The last one lets the feed expire."""
        await self.endpoints.delete(endpoint_id)
        has_endpoints = bool(await self.endpoints.list_by_organization(organization_id))
        await self.feeds.open(organization_id, self.clock(), has_endpoints=has_endpoints)

    async def list_deliveries(
        self,
        caller: Identity,
        organization_id: str,
        endpoint_id: str,
        status: DeliveryStatus | None,
        window: Window,
    ) -> Page[Delivery]:
        """Return a page of an endpoint's log, newest first."""
        check_organization(caller, organization_id)
        await self._get(caller, endpoint_id)
        lookahead = Window(window.limit + 1, window.offset)
        deliveries = await self.deliveries.list_by_endpoint(endpoint_id, status, lookahead)
        return page_from_lookahead(deliveries, window)

    async def send_test(self, caller: Identity, organization_id: str, endpoint_id: str) -> Delivery:
        """Queue a test message.

        Raises:
            TooManyRequestsError: the organization has sent too many tests and replays.
        """
        check_organization(caller, organization_id)
        now = self.clock()
        data = MessageData(organization_id=organization_id)

        async def work() -> Delivery:
            endpoint = await self._record_manual_send(caller, endpoint_id, "webhook.test")
            message = Message(type=ENDPOINT_TEST, timestamp=now, data=data)
            delivery = new_delivery(endpoint, message, now)
            await self.deliveries.insert([delivery])
            return delivery

        return await self.transaction(work)

    async def replay(
        self, caller: Identity, organization_id: str, endpoint_id: str, delivery_id: str
    ) -> None:
        """Queue a delivery again, with the same message ID and a new retry schedule.

        Raises:
            TooManyRequestsError: the organization has sent too many tests and replays.
        """
        check_organization(caller, organization_id)

        async def work() -> None:
            await self._record_manual_send(caller, endpoint_id, "webhook.replay")
            if not await self.deliveries.try_replay(endpoint_id, delivery_id, self.clock()):
                raise NotFoundError("no such delivery")

        await self.transaction(work)

    async def replay_failed(self, caller: Identity, organization_id: str, endpoint_id: str) -> int:
        """Apply `replay` to all failed deliveries of an endpoint, and return their number."""
        check_organization(caller, organization_id)
        await self.transaction(
            lambda: self._record_manual_send(caller, endpoint_id, "webhook.replay")
        )
        return await self.deliveries.replay_failed(endpoint_id, self.clock())

    async def _record_manual_send(
        self, caller: Identity, endpoint_id: str, action: str
    ) -> Endpoint:
        endpoint = await self._get(caller, endpoint_id)
        now = self.clock()
        if await self.counters.add(f"webhooks:{caller.user_id}", 1, now) > MANUAL_SENDS_PER_HOUR:
            message = f"at most {MANUAL_SENDS_PER_HOUR} tests and replays in an hour"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)
        await audit.record_team_action(self.outbox, caller, action, endpoint_id, endpoint.host)
        return endpoint

    async def _get(self, caller: Identity, endpoint_id: str) -> Endpoint:
        endpoint = await self.endpoints.get(endpoint_id)
        if endpoint is None or endpoint.organization_id != caller.user_id:
            raise NotFoundError("no such webhook endpoint")
        return endpoint
