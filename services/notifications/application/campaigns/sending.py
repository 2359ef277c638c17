"""Sends campaigns in small batches, at one rate for all replicas (ADR 127)."""

from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from msgspec.structs import replace

from services.contracts.audience import Recipient, Sender
from services.contracts.errors import UnavailableError
from services.contracts.teams import Permission
from services.kit.delegations import Delegations
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Blocks, Restrictions, Transaction
from services.notifications.application.campaigns import emails
from services.notifications.application.campaigns.lifecycle import EventCards, Lifecycle
from services.notifications.application.campaigns.ports import (
    Audiences,
    CampaignMailer,
    Campaigns,
    Deliveries,
    Pace,
    Standings,
)
from services.notifications.application.campaigns.reputation import Reputation
from services.notifications.domain import Event
from services.notifications.domain.campaigns import (
    MAX_ATTEMPTS,
    Campaign,
    Delivery,
    Outcome,
    Reason,
    event_facts,
)

MAX_BATCH: Final = 20
# No email of a batch starts later than this after its checks. It bounds the delay of a pause.
BATCH_TIME: Final = timedelta(seconds=5)
# The lease on a batch outlasts `BATCH_TIME` and all the timeouts of its last email.
DELIVERY_LEASE: Final = timedelta(minutes=3)
# This lease only saves duplicate work. The leases on deliveries prevent duplicate emails.
CAMPAIGN_LEASE: Final = timedelta(minutes=1)
RECHECK: Final = timedelta(seconds=10)

EMAILS = Counter(
    "eventonight_campaign_emails_total",
    "Attempts to send a campaign email: sent, skipped (no longer subscribed), postponed, failed.",
    ["outcome"],
)
log = logs.get(__name__)


@dataclass(frozen=True)
class _Batch:
    campaign: Campaign
    sender: Sender
    events: Mapping[str, Event]
    deliveries: Sequence[Delivery]


@dataclass(frozen=True, kw_only=True)
class CampaignSender:
    """The background job that starts, sends and completes campaigns."""

    campaigns: Campaigns
    deliveries: Deliveries
    standings: Standings
    pace: Pace
    audiences: Audiences
    mailer: CampaignMailer
    cards: EventCards
    lifecycle: Lifecycle
    reputation: Reputation
    delegations: Delegations
    restrictions: Restrictions
    blocks: Blocks
    transaction: Transaction
    emails_per_minute: int
    app_url: str
    clock: Clock = utc_now

    async def run(self, workers: int) -> None:
        """Send until cancelled. The batches in progress are then completed."""
        await self.campaigns.poller.run(self.work_next, workers=workers, shield=True)

    async def work_next(self) -> bool:
        """Advance one campaign by one step, and return whether one was due."""
        if wait := await self.pace.remaining():
            self.campaigns.poller.wake(self.clock() + wait)
            return False
        campaign = await self.campaigns.claim(self.clock(), self.clock() + CAMPAIGN_LEASE)
        if campaign is None:
            return False
        try:
            batch = await self._prepare(campaign)
        except UnavailableError as error:
            log.warning("campaign delayed", id=campaign.id, error=error.message)
            await self.campaigns.release(campaign.id, self.clock() + RECHECK)
            return True
        if batch is not None:
            await self._send(batch)
        return True

    async def _prepare(self, campaign: Campaign) -> _Batch | None:
        """Check a leased campaign, and then start it, list its recipients or claim a batch."""
        ids = await self.deliveries.due_ids(campaign.id, self.clock(), self._batch_size)
        if campaign.status == "sending" and campaign.is_listed and not ids:
            await self._wait_or_finish(campaign)
            return None
        sender = await self.audiences.sender(campaign.organization_id)
        events = await self.cards.load(campaign.organization_id, campaign.content.event_ids)
        reason = await self._obstacle(campaign, sender, events)
        deliveries: Sequence[Delivery] = ()
        if reason is not None:
            await self.lifecycle.interrupt(campaign, reason)
        elif campaign.status == "scheduled":
            await self._start(campaign)
        elif not campaign.is_listed:
            await self._list_page(campaign)
        elif await self.pace.try_take(timedelta(minutes=len(ids) / self.emails_per_minute)):
            await self.campaigns.end_turn(campaign.organization_id)
            now = self.clock()
            deliveries = await self.deliveries.claim(ids, now, now + DELIVERY_LEASE)
        await self.campaigns.release(campaign.id, self.clock())
        return _Batch(campaign, sender, events, deliveries) if sender and deliveries else None

    @property
    def _batch_size(self) -> int:
        """The emails of one second, so that the rate has no long bursts."""
        return min(max(self.emails_per_minute // 60, 1), MAX_BATCH)

    async def _obstacle(
        self, campaign: Campaign, sender: Sender | None, events: Mapping[str, Event]
    ) -> Reason | None:
        organization_id = campaign.organization_id
        is_hidden = organization_id in self.restrictions.active.hidden_users
        if sender is None or not sender.is_verified or is_hidden:
            return "not-verified"
        if (await self.standings.get(organization_id)).reason is not None:
            return "sender-paused"
        # No event has the empty ID, so a member who is now limited to some events has lapsed.
        if await self.delegations.is_lapsed(
            organization_id, campaign.approved_by, Permission.MANAGE_AUDIENCE, event_id=""
        ):
            return "member-removed"
        return None if event_facts(events) == campaign.approved_events else "event-changed"

    async def _start(self, campaign: Campaign) -> None:
        async def work() -> None:
            current = await self.campaigns.lock(campaign.id)
            if current and current.status == "scheduled" and current.send_at == campaign.send_at:
                await self.lifecycle.save(current, current.started(self.clock()))

        await self.transaction(work)

    async def _list_page(self, campaign: Campaign) -> None:
        """Queue the next page of recipients. A repeat after a crash adds no second delivery."""
        after = campaign.listed_up_to
        page = await self.audiences.contact_ids(campaign.organization_id, campaign.segment, after)
        await self.deliveries.add(campaign, page.contact_ids, self.clock())

        async def work() -> Campaign | None:
            current = await self.campaigns.lock(campaign.id)
            if current and current.listed_up_to == after and not current.is_listed:
                recipients = current.counts.recipients + len(page.contact_ids)
                listed = replace(
                    current,
                    listed_up_to=page.contact_ids[-1] if page.has_more else "",
                    is_listed=not page.has_more,
                    counts=replace(current.counts, recipients=recipients),
                )
                await self.campaigns.save(listed)
            return current

        current = await self.transaction(work)
        if current is None or current.status == "done":
            await self.deliveries.discard_unfinished(campaign.id, self.clock())

    async def _wait_or_finish(self, campaign: Campaign) -> None:
        if due_at := await self.deliveries.next_due(campaign.id):
            await self.campaigns.release(campaign.id, min(due_at, self.clock() + RECHECK))
            return
        # A crash between an email and its counter leaves the counter too low.
        outcomes = await self.deliveries.count_outcomes(campaign.id)

        async def work() -> None:
            current = await self.campaigns.lock(campaign.id)
            if current and current.status == "sending":
                counts = replace(
                    current.counts,
                    sent=max(current.counts.sent, outcomes.get("sent", 0)),
                    skipped=max(current.counts.skipped, outcomes.get("skipped", 0)),
                    failed=max(current.counts.failed, outcomes.get("failed", 0)),
                )
                finished = replace(current, counts=counts).finished(self.clock())
                await self.lifecycle.save(current, finished)

        await self.transaction(work)

    async def _send(self, batch: _Batch) -> None:
        """Send a batch until its time is up or the server fails, and release the rest."""
        campaign = batch.campaign
        deadline = self.clock() + BATCH_TIME
        waiting = deque(batch.deliveries)
        retry_at = self.clock()
        try:
            contact_ids = [delivery.contact_id for delivery in waiting]
            recipients = await self._recipients(campaign.organization_id, contact_ids)
            # One email is sent even after a slow lookup, so that the campaign makes progress.
            while waiting:
                delivery = waiting.popleft()
                is_settled = await self._attempt(
                    batch, delivery, recipients.get(delivery.contact_id)
                )
                if not is_settled or self.clock() > deadline:
                    break
        except UnavailableError as error:
            log.warning("campaign delayed", id=campaign.id, error=error.message)
            retry_at += RECHECK
        ids = [delivery.id for delivery in waiting]
        await self.deliveries.release(ids, retry_at, has_failed=False)
        # Another worker may have found only leased deliveries, and postponed the campaign.
        await self.campaigns.release(campaign.id, self.clock())

    async def _recipients(
        self, organization_id: str, contact_ids: Sequence[str]
    ) -> Mapping[str, Recipient]:
        """Return the contacts that are still subscribed and do not block the organization."""
        subscribed = await self.audiences.recipients(organization_id, contact_ids)
        pairs = [(user_id, organization_id) for item in subscribed for user_id in item.account_ids]
        blocks = await self.blocks.among(pairs) if pairs else ()
        blocker_ids = {block.blocker_id for block in blocks if block.blocked_id == organization_id}
        return {
            item.contact_id: item for item in subscribed if blocker_ids.isdisjoint(item.account_ids)
        }

    async def _attempt(
        self, batch: _Batch, delivery: Delivery, recipient: Recipient | None
    ) -> bool:
        """Send one email, and return False if the attempt has failed."""
        if recipient is None:
            await self._finish(delivery, "skipped")
            return True
        try:
            outcome = await self._submit(batch, delivery, recipient)
        except UnavailableError as error:
            log.warning("campaign email not sent", id=delivery.campaign_id, error=error.message)
        except Exception:
            log.exception("campaign email not sent", id=delivery.campaign_id)
        else:
            await self._finish(delivery, outcome)
            return True
        if delivery.attempts + 1 >= MAX_ATTEMPTS:
            await self._finish(delivery, "failed")
        else:
            retry_at = self.clock() + delivery.backoff
            await self.deliveries.release([delivery.id], retry_at, has_failed=True)
            EMAILS.labels("postponed").inc()
        return False

    async def _submit(self, batch: _Batch, delivery: Delivery, recipient: Recipient) -> Outcome:
        content = emails.campaign_email(
            batch.campaign,
            batch.sender,
            batch.events,
            language=recipient.language,
            app_url=self.app_url,
            unsubscribe_url=recipient.unsubscribe_url,
        )
        submission = await self.mailer.send(
            recipient.email,
            content,
            sender_name=emails.sender_name(batch.sender, recipient.language),
            unsubscribe_url=recipient.unsubscribe_url,
            token=delivery.token,
        )
        if submission == "bad-address":
            await self.reputation.record(delivery, "bounce")
        return "failed" if submission == "undeliverable" else "sent"

    async def _finish(self, delivery: Delivery, outcome: Outcome) -> None:
        if await self.deliveries.try_finish(delivery.id, outcome, self.clock()):
            await self.campaigns.count_outcome(delivery.campaign_id, outcome, self.clock())
            EMAILS.labels(outcome).inc()
