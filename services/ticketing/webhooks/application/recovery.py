"""Makes endpoints and feeds safe to use after a restore (ADR 146)."""

import uuid
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from msgspec.structs import replace

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.webhooks.application.management import EndpointManagement
from services.ticketing.webhooks.domain.messages import FEED_RESET, Message, MessageData
from services.ticketing.webhooks.storage.endpoints import MongoEndpoints
from services.ticketing.webhooks.storage.feeds import MongoFeeds


@dataclass(frozen=True, kw_only=True)
class WebhookRecovery:
    """The restore hooks of webhooks. `site` is the host of the restored installation."""

    endpoints: MongoEndpoints
    feeds: MongoFeeds
    management: EndpointManagement
    revoked: Revocations
    site: str
    transaction: Transaction
    clock: Clock = utc_now

    async def reapply_revocations(self, restore: Restore, report: Report) -> None:
        """Delete or pause the endpoints that changed after the target, and all those of a copy."""
        revoked = {subject async for subject in self.revoked.restored()}
        async for stored in self.endpoints.iter_all():
            if stored.id in revoked:
                await self.transaction(
                    partial(self.management.remove, stored.organization_id, stored.id)
                )
            elif stored.revision in revoked or stored.site != self.site or restore.is_drill:
                endpoint = replace(stored, status="restored")
                if stored.secret_fingerprint in revoked:
                    endpoint = endpoint.rotated(self.clock(), timedelta(0), user_id=None)
                await self.endpoints.save(endpoint)
                if stored.revision in revoked:
                    detail = "The endpoint was edited after the target. Its organizer resumes it."
                    await report(Finding(kind="webhook paused", subject=stored.id, detail=detail))

    async def reset_feeds(self, restore: Restore, _: Report) -> None:
        """Invalidate all cursors, and notify every endpoint that orders may have changed."""
        for organization_id in await self.feeds.organization_ids():
            await self.transaction(partial(self._reset, restore, organization_id))

    async def _reset(self, restore: Restore, organization_id: str) -> None:
        key = uuid.uuid5(uuid.NAMESPACE_OID, f"{restore.id}:{organization_id}")
        data = MessageData(organization_id=organization_id)
        message = Message(id=f"msg_{key}", type=FEED_RESET, timestamp=self.clock(), data=data)
        await self.feeds.start_epoch(organization_id, message.timestamp)
        if not await self.feeds.contains(message.id):
            await self.feeds.append([message])
