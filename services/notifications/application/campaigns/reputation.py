"""Counts bounces and complaints, and pauses the senders that cause too many (ADR 128)."""

import asyncio
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from itertools import islice
from typing import Final

from msgspec.structs import replace

from services.contracts.errors import NotFoundError
from services.kit import audit
from services.kit.http.paging import Page, Window
from services.kit.identity.memberships import Memberships, check_impartial
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.notifications.application.campaigns.lifecycle import Lifecycle
from services.notifications.application.campaigns.ports import (
    Audiences,
    Campaigns,
    Deliveries,
    Standings,
)
from services.notifications.application.notifier import Notifier
from services.notifications.domain import CAMPAIGN_NOTICE
from services.notifications.domain.campaigns import (
    REPUTATION_PERIOD,
    Delivery,
    ReportKind,
    Standing,
    exceeded_limit,
    unexcused,
)

# A delivery's token, in a tagged return path or in the header that `SmtpCampaignMailer` adds.
TOKEN: Final = re.compile(rb"(?:\+|X-Delivery-Token: {1,3})([0-9a-f]{32})\b", re.IGNORECASE)
# More than fit into a campaign's text, so that made-up tokens cannot hide the real one.
MAX_TOKENS: Final = 1_000

REPORTS = Counter(
    "eventonight_campaign_reports_total",
    "Rejected addresses and incoming reports: bounce, complaint, ignored (such as a delay or an "
    "automatic reply) and unmatched (repeated, or without the token of a campaign email).",
    ["outcome"],
)
SENDER_PAUSES = Counter(
    "eventonight_campaign_sender_pauses_total",
    "Organizers that were paused for too many reports: bounces, complaints.",
    ["reason"],
)


@dataclass(frozen=True, kw_only=True)
class Reputation:
    """Handles bounces and complaints. `classify` returns what a raw email reports."""

    campaigns: Campaigns
    deliveries: Deliveries
    standings: Standings
    audiences: Audiences
    classify: Callable[[bytes], ReportKind | None]
    lifecycle: Lifecycle
    notifier: Notifier
    memberships: Memberships
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def receive(self, raw: bytes) -> None:
        """Process an email to the bounce address. It is ignored unless it contains a valid token.

        The token alone selects the contact. The addresses in a report are never trusted.

        Raises:
            UnavailableError: the address could not be suppressed. The report can be repeated.
        """
        tokens = {match[1].decode().lower() for match in islice(TOKEN.finditer(raw), MAX_TOKENS)}
        deliveries = await self.deliveries.unreported(tokens) if tokens else ()
        if not deliveries:
            REPORTS.labels("unmatched").inc()
        elif kind := await asyncio.to_thread(self.classify, raw):
            # An organizer can quote a valid token in a campaign, to divert the reports about it.
            for delivery in deliveries:
                await self.record(delivery, kind)
        else:
            REPORTS.labels("ignored").inc()

    async def record(self, delivery: Delivery, kind: ReportKind) -> None:
        """Suppress a delivery's address, and count the report once."""
        await self.audiences.suppress(delivery.organization_id, delivery.contact_id, kind)
        paused = await self.transaction(partial(self._count, delivery, kind))
        REPORTS.labels(kind).inc()
        if paused is not None:
            SENDER_PAUSES.labels(str(paused.reason)).inc()

    async def _count(self, delivery: Delivery, kind: ReportKind) -> Standing | None:
        """Count a report, and return the sender's standing if the report has paused it."""
        if not await self.deliveries.try_report(delivery.id, kind):
            return None
        now = self.clock()
        standing = await self.standings.lock(delivery.organization_id)
        # Late reports about the emails before a pause must not undo the administrator's decision.
        sent_at = delivery.finished_at or now
        is_excused = standing.resumed_at is not None and sent_at < standing.resumed_at
        await self.campaigns.count_report(delivery.campaign_id, kind, is_excused=is_excused)
        if is_excused or standing.reason is not None:
            return None
        recent = await self.campaigns.sent_since(standing.id, now - REPUTATION_PERIOD)
        reported = [campaign for campaign in recent if campaign.id == delivery.campaign_id]
        # Good campaigns must not hide a bad one, and splitting a bad one must not hide it either.
        for counts in (unexcused(reported), unexcused(recent)):
            if reason := exceeded_limit(counts):
                paused = replace(standing, reason=reason, paused_at=now, counts=counts)
                await self._pause(paused)
                return paused
        return None

    async def _pause(self, standing: Standing) -> None:
        await self.standings.save(standing)
        for campaign in await self.campaigns.unfinished(standing.id):
            if campaign.is_active:
                await self.lifecycle.save(campaign, campaign.paused("sender-paused"))
        await self.notifier.email(
            CAMPAIGN_NOTICE, standing.id, {"reason": standing.reason}, key=str(standing.paused_at)
        )

    async def list_paused(self, window: Window) -> Page[Standing]:
        """Return the paused senders, for an administrator."""
        return await self.standings.paused(window)

    async def resume(self, caller: Identity, organization_id: str) -> None:
        """Lift a sender's pause as an administrator. Its campaigns stay paused.

        Raises:
            ForbiddenError: the administrator belongs to the organization.
            NotFoundError: the sender is not paused.
        """
        await check_impartial(caller, organization_id, self.memberships)

        async def work() -> None:
            if (await self.standings.lock(organization_id)).reason is None:
                raise NotFoundError("no such paused sender")
            now = self.clock()
            await self.standings.save(Standing(id=organization_id, resumed_at=now))
            await self.campaigns.excuse(organization_id)
            await self.notifier.email(
                CAMPAIGN_NOTICE, organization_id, {"reason": "resumed"}, key=str(now)
            )
            await audit.record_admin_action(
                self.outbox, caller, "sender.resume", organization_id, owner_id=organization_id
            )

        await self.transaction(work)

    async def after_restore(self, restore: Restore, report: Report) -> None:
        """Pause the senders again that were paused after the target."""
        async for organization_id, reason, paused_at in self.standings.logged_pauses():
            if paused_at <= restore.target:
                continue
            if await self.notifier.interests.is_deleted(organization_id):
                continue
            await report(Finding(kind="sender paused", subject=organization_id))
            standing = await self.standings.get(organization_id)
            if standing.reason is None:
                paused = replace(standing, reason=reason, paused_at=paused_at)
                await self.transaction(partial(self._pause, paused))
