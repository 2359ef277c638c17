"""The state changes of campaigns that requests, workers and the recovery share."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from services.contracts.errors import InvalidError
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.notifications.application.campaigns.ports import Campaigns, Deliveries
from services.notifications.application.notifier import Notifier
from services.notifications.domain import CAMPAIGN_NOTICE, Event
from services.notifications.domain.campaigns import Campaign, Reason

INTERRUPTIONS = Counter(
    "eventonight_campaign_interruptions_total",
    "Campaigns that were paused because a check at sending failed: not-verified, sender-paused, "
    "member-removed, event-changed.",
    ["reason"],
)


@dataclass(frozen=True, kw_only=True)
class EventCards:
    """Selects the events that an organization may show in a campaign."""

    events: Replica[Event]
    restrictions: Restrictions
    clock: Clock = utc_now

    def allowed(self, organization_id: str, events: Mapping[str, Event]) -> Mapping[str, Event]:
        """Return those of the events that are the organization's own, public and not over."""
        now = self.clock()
        return {
            event_id: event
            for event_id, event in events.items()
            if event.creator_id == organization_id
            and event.is_public
            and not event.is_unlisted
            and not event.has_ended(now)
            and not self.restrictions.active.hides_event(event_id, organization_id)
        }

    async def load(self, organization_id: str, event_ids: Sequence[str]) -> Mapping[str, Event]:
        """Return the allowed events in the given order."""
        events = await self.events.get_many(event_ids)
        ordered = {event_id: events[event_id] for event_id in event_ids if event_id in events}
        return self.allowed(organization_id, ordered)

    async def require(self, organization_id: str, event_ids: Sequence[str]) -> Mapping[str, Event]:
        """Return the events, or raise `InvalidError` unless all of them are allowed."""
        events = await self.load(organization_id, event_ids)
        if len(events) < len(event_ids):
            message = "eventIds: expected your own published, listed events that are not over"
            raise InvalidError(message, code="event-unavailable", field="eventIds")
        return events


@dataclass(frozen=True, kw_only=True)
class Lifecycle:
    """Saves changes of state together with their side effects."""

    campaigns: Campaigns
    deliveries: Deliveries
    notifier: Notifier
    transaction: Transaction
    clock: Clock = utc_now

    async def save(self, before: Campaign, after: Campaign) -> None:
        """Save a locked campaign in the current transaction."""
        await self.campaigns.save(after)
        if (before.status == "sending") != (after.status == "sending"):
            await self.campaigns.log_progress(after.id, self.clock())

    async def interrupt(self, campaign: Campaign, reason: Reason) -> None:
        """Pause a campaign and email its organizer, unless it was approved again or stopped."""

        async def work() -> bool:
            current = await self.campaigns.lock(campaign.id)
            if (
                current is None
                or not current.is_active
                or _approval(current) != _approval(campaign)
            ):
                return False
            await self.save(current, current.paused(reason))
            await self._notify(current, reason)
            return True

        if await self.transaction(work):
            INTERRUPTIONS.labels(reason).inc()

    async def after_restore(self, restore: Restore, report: Report) -> None:
        """Keep restored campaigns from sending again.

        A campaign that sent emails after the target is ended, because its deliveries are lost. The
        log can lack the last minutes, so all other active campaigns wait for their organizers.
        """
        async for campaign_id, logged_at in self.campaigns.logged_progress():
            if logged_at > restore.target and await self._end_lost(campaign_id):
                await report(Finding(kind="campaign ended", subject=campaign_id))
        async for campaign_id in self.campaigns.active_ids():
            await report(Finding(kind="campaign paused", subject=campaign_id))
            await self._pause_restored(campaign_id)

    async def _end_lost(self, campaign_id: str) -> bool:
        async def work() -> Campaign | None:
            campaign = await self.campaigns.lock(campaign_id)
            if campaign is not None and campaign.status != "done":
                campaign = campaign.finished(self.clock(), "restored")
                await self.campaigns.save(campaign)
                await self._notify(campaign, "lost")
            return campaign

        campaign = await self.transaction(work)
        await self.deliveries.discard_unfinished(campaign_id, self.clock())
        return campaign is not None and campaign.reason == "restored"

    async def _pause_restored(self, campaign_id: str) -> None:
        async def work() -> None:
            if campaign := await self.campaigns.lock(campaign_id):
                # Nothing was sent, so this change is not logged as progress.
                await self.campaigns.save(campaign.paused("restored"))
                await self._notify(campaign, "restored")

        await self.transaction(work)

    async def _notify(self, campaign: Campaign, reason: str) -> None:
        metadata = {
            "campaignId": campaign.id,
            "subject": campaign.content.subject,
            "reason": reason,
        }
        key = f"{campaign.id}:{reason}:{self.clock().isoformat()}"
        await self.notifier.email(CAMPAIGN_NOTICE, campaign.organization_id, metadata, key=key)


def _approval(campaign: Campaign) -> tuple[int, str | None, list[str], datetime | None]:
    return campaign.version, campaign.approved_by, campaign.approved_events, campaign.send_at
