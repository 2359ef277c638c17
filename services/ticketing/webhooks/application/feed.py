"""Publishes recorded messages, and serves them by cursor."""

from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import NamedTuple

import msgspec

from services.contracts.errors import ConflictError, ForbiddenError
from services.contracts.roles import ORGANIZATION
from services.kit.http.cursors import Cursors
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.webhooks.application.recorder import Recorder
from services.ticketing.webhooks.domain import messages
from services.ticketing.webhooks.domain.endpoints import new_delivery
from services.ticketing.webhooks.domain.messages import RETENTION, Feed, Message
from services.ticketing.webhooks.storage.deliveries import MongoDeliveries
from services.ticketing.webhooks.storage.endpoints import MongoEndpoints
from services.ticketing.webhooks.storage.feeds import MongoFeeds

BATCH = 100
RENEWAL_INTERVAL = timedelta(hours=1)


class FeedPage(NamedTuple):
    """Messages in the order of their publication, and the cursor after them."""

    items: list[Message]
    cursor: str
    has_more: bool


@dataclass(frozen=True, kw_only=True)
class Publisher:
    """Numbers recorded messages and creates their deliveries, in one transaction."""

    feeds: MongoFeeds
    endpoints: MongoEndpoints
    deliveries: MongoDeliveries
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Publish messages until cancelled."""
        await self.feeds.poller.run(self.publish_next)

    async def publish_next(self) -> bool:
        """Publish one batch for each organization. Return False if there was none."""
        organization_ids = await self.feeds.owners_of_unpublished()
        for organization_id in organization_ids:
            await self.transaction(partial(self._publish, organization_id))
        return bool(organization_ids)

    async def _publish(self, organization_id: str) -> None:
        recorded = await self.feeds.unpublished(organization_id, BATCH)
        feed = await self.feeds.get(organization_id)
        if feed is None or not recorded:
            await self.feeds.discard(recorded)
            return
        now = self.clock()
        batch = [messages.published(message, feed) for message in recorded]
        await self.feeds.publish(feed, batch, now)
        await self.deliveries.insert(
            [
                new_delivery(endpoint, message, now)
                for endpoint in await self.endpoints.list_by_organization(organization_id)
                for message in batch
                if endpoint.receives(message)
            ]
        )


@dataclass(frozen=True, kw_only=True)
class FeedReader:
    """Reads the feed of an organization."""

    feeds: MongoFeeds
    endpoints: MongoEndpoints
    recorder: Recorder
    cursors: Cursors
    transaction: Transaction
    clock: Clock = utc_now

    async def read(
        self, caller: Identity, organization_id: str, cursor: str | None, limit: int
    ) -> FeedPage:
        """Return the messages after a cursor that concern the caller's events. Open the feed.

        Raises:
            ForbiddenError: the caller is not the organization.
            InvalidError: the cursor is forged, or belongs to another organization.
            ConflictError: messages after the cursor are lost (``cursor-expired``).
        """
        check_organization(caller, organization_id)
        feed = await self._renewed(organization_id)
        scope = f"webhook-events:{organization_id}".encode()
        epoch, after = feed.epoch, 0
        if cursor:
            epoch, after = msgspec.json.decode(self.cursors.decode(scope, cursor))
        by_position = await self.feeds.read(organization_id, after, limit)
        has_gap = after < feed.position and after + 1 not in by_position
        if cursor and (epoch != feed.epoch or has_gap):
            message = "cursor: has expired; list the orders, then read the feed without a cursor"
            raise ConflictError(message, code="cursor-expired", field="cursor")
        position = max(by_position, default=max(after, feed.position))
        return FeedPage(
            items=[
                message
                for message in by_position.values()
                if message.data.event_id is None or caller.covers_event(message.data.event_id)
            ],
            cursor=self.cursors.encode(scope, msgspec.json.encode([feed.epoch, position])),
            has_more=position < feed.position,
        )

    async def _renewed(self, organization_id: str) -> Feed:
        now = self.clock()
        feed = await self.feeds.get(organization_id)
        if feed and (not feed.expires_at or feed.expires_at > now + RETENTION - RENEWAL_INTERVAL):
            return feed

        async def work() -> Feed:
            has_endpoints = bool(await self.endpoints.list_by_organization(organization_id))
            return await self.feeds.open(organization_id, now, has_endpoints=has_endpoints)

        feed = await self.transaction(work)
        await self.recorder.refresh()
        return feed


def check_organization(caller: Identity, organization_id: str) -> None:
    """Raise `ForbiddenError` unless the caller is the organization, or acts for it."""
    caller.check_self(organization_id)
    if ORGANIZATION not in caller.roles:
        raise ForbiddenError("only an organization has webhooks")
