"""What an organizer does with campaigns, and the export and erasure of them."""

import uuid
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass
from datetime import datetime

import msgspec
from msgspec.structs import replace

from services.contracts.audience import Segment, Sender
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    NotFoundError,
    TooManyRequestsError,
)
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.roles import ORGANIZATION
from services.kit import audit
from services.kit.erasure import Erased
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.notifications.application.campaigns import emails
from services.notifications.application.campaigns.lifecycle import EventCards, Lifecycle
from services.notifications.application.campaigns.ports import (
    Audiences,
    CampaignMailer,
    Campaigns,
    Deliveries,
    Standings,
)
from services.notifications.application.ports import Events
from services.notifications.application.translations import translate
from services.notifications.domain import EmailContent, Event
from services.notifications.domain.campaigns import (
    MAX_UNFINISHED,
    TESTS_PER_HOUR,
    Campaign,
    Content,
    Standing,
)


@dataclass(frozen=True, kw_only=True)
class Setup:
    """Whether an organization can send, and the events that it can show."""

    is_email_enabled: bool
    is_verified: bool
    standing: Standing
    events: Mapping[str, Event]


@dataclass(frozen=True, kw_only=True)
class CampaignUseCases:
    """Manages an organization's campaigns. `mailer` is None if the site sends no email.

    All methods raise `ForbiddenError` for a personal account, and `NotFoundError` for a campaign
    of another organization.
    """

    campaigns: Campaigns
    deliveries: Deliveries
    standings: Standings
    events: Events
    audiences: Audiences
    mailer: CampaignMailer | None
    cards: EventCards
    lifecycle: Lifecycle
    outbox: Outbox
    transaction: Transaction
    app_url: str
    clock: Clock = utc_now

    async def setup(self, caller: Identity) -> Setup:
        """Return what the campaign editor needs to know about the organization."""
        organization_id = _organization_id(caller)
        sender = await self.audiences.sender(organization_id)
        return Setup(
            is_email_enabled=self.mailer is not None,
            is_verified=sender is not None and sender.is_verified,
            standing=await self.standings.get(organization_id),
            events=self.cards.allowed(
                organization_id, await self.events.published_by(organization_id)
            ),
        )

    async def page(self, caller: Identity, window: Window) -> Page[Campaign]:
        """Return the organization's campaigns, newest first."""
        return await self.campaigns.page(_organization_id(caller), window)

    async def get(self, caller: Identity, campaign_id: str) -> Campaign:
        """Return a campaign."""
        return _own(_organization_id(caller), await self.campaigns.get(campaign_id))

    async def create(self, caller: Identity, content: Content, segment: Segment) -> Campaign:
        """Create a draft. An organization needs no verification for this."""
        campaign = Campaign(
            id=f"campaign_{uuid.uuid4()}",
            organization_id=_organization_id(caller),
            status="draft",
            content=content,
            segment=segment,
            version=1,
            created_at=self.clock(),
        )
        await self.cards.require(campaign.organization_id, content.event_ids)

        async def work() -> None:
            await self.standings.lock(campaign.organization_id)
            if len(await self.campaigns.unfinished(campaign.organization_id)) >= MAX_UNFINISHED:
                message = f"at most {MAX_UNFINISHED} campaigns can be unfinished, delete a draft"
                raise ConflictError(message, code="campaign-limit")
            await self.campaigns.save(campaign)
            await audit.record_team_action(self.outbox, caller, "campaign.create", campaign.id)

        await self.transaction(work)
        return campaign

    async def edit(
        self,
        caller: Identity,
        campaign_id: str,
        content: Content,
        segment: Segment,
        version: int | None,
    ) -> Campaign:
        """Replace the content and the segment of a draft or a paused campaign."""
        stored = await self.get(caller, campaign_id)
        await self.cards.require(stored.organization_id, content.event_ids)

        def change(campaign: Campaign) -> Campaign:
            campaign.check_version(version)
            return campaign.edited(content, segment)

        return await self._change(caller, campaign_id, "campaign.update", change)

    async def send(
        self, caller: Identity, campaign_id: str, send_at: datetime | None, version: int | None
    ) -> Campaign:
        """Send, schedule or resume a campaign. The checks are repeated before each batch."""
        stored = await self.get(caller, campaign_id)
        stored.check_version(version)
        await self._verified_sender(stored.organization_id)
        self._require_mailer()
        if (await self.standings.get(stored.organization_id)).reason is not None:
            message = "sending is paused after too many bounces or complaints: contact support"
            raise ConflictError(message, code="sender-paused")
        events = await self.cards.require(stored.organization_id, stored.content.event_ids)
        if send_at is None and stored.started_at is None:
            page = await self.audiences.contact_ids(stored.organization_id, stored.segment, "")
            if not page.contact_ids:
                message = "segment: no subscriber matches"
                raise ConflictError(message, code="no-recipients", field="segment")

        def change(campaign: Campaign) -> Campaign:
            campaign.check_version(stored.version)
            return campaign.approved(caller.acting_user(), events, send_at, self.clock())

        action = "campaign.schedule" if send_at else "campaign.send"
        return await self._change(caller, campaign_id, action, change)

    async def pause(self, caller: Identity, campaign_id: str) -> Campaign:
        """Pause a sending campaign, or cancel a schedule."""
        return await self._change(
            caller, campaign_id, "campaign.pause", lambda campaign: campaign.paused("requested")
        )

    async def stop(self, caller: Identity, campaign_id: str) -> Campaign:
        """End a campaign for good, without emailing the remaining recipients."""

        def change(campaign: Campaign) -> Campaign:
            campaign.check_status("sending", "paused")
            return campaign.finished(self.clock(), "requested")

        stopped = await self._change(caller, campaign_id, "campaign.stop", change)
        await self.deliveries.discard_unfinished(campaign_id, self.clock())
        return stopped

    async def delete(self, caller: Identity, campaign_id: str) -> None:
        """Delete a draft. Other campaigns stay, because their bounces count towards the limits."""
        organization_id = _organization_id(caller)

        async def work() -> None:
            _own(organization_id, await self.campaigns.lock(campaign_id)).check_status("draft")
            await self.campaigns.delete(campaign_id)
            await audit.record_team_action(self.outbox, caller, "campaign.delete", campaign_id)

        await self.transaction(work)

    async def preview(self, caller: Identity, campaign_id: str, language: str) -> EmailContent:
        """Return the email as it would be sent now."""
        campaign = await self.get(caller, campaign_id)
        sender = await self.audiences.sender(campaign.organization_id)
        return await self._render(campaign, sender or Sender(is_verified=False, name=""), language)

    async def send_test(self, caller: Identity, campaign_id: str, language: str) -> str:
        """Email a campaign to the caller's own verified address, and return that address."""
        campaign = await self.get(caller, campaign_id)
        # An email with the site's signature could be forwarded, so the sender must be verified.
        sender = await self._verified_sender(campaign.organization_id)
        mailer = self._require_mailer()
        caller.check_verified_email()
        now = self.clock()
        if await self.standings.count_test(caller.acting_user(), now) > TESTS_PER_HOUR:
            message = f"at most {TESTS_PER_HOUR} test emails per hour"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)
        content = await self._render(campaign, sender, language)
        subject = translate(language, "campaign.test-subject", subject=content.subject)
        submission = await mailer.send(
            caller.email,
            replace(content, subject=subject),
            sender_name=emails.sender_name(sender, language),
            unsubscribe_url=None,
            token=None,
        )
        if submission != "accepted":
            raise ConflictError("the mail server rejected your email address")
        return caller.email

    async def _render(self, campaign: Campaign, sender: Sender, language: str) -> EmailContent:
        events = await self.cards.load(campaign.organization_id, campaign.content.event_ids)
        return emails.campaign_email(
            campaign, sender, events, language=language, app_url=self.app_url, unsubscribe_url=None
        )

    async def _verified_sender(self, organization_id: str) -> Sender:
        sender = await self.audiences.sender(organization_id)
        if sender is None or not sender.is_verified:
            message = "only verified organizers can send campaigns"
            raise ConflictError(message, code="sender-not-verified")
        return sender

    def _require_mailer(self) -> CampaignMailer:
        if self.mailer is None:
            raise ConflictError("this site sends no email", code="email-disabled")
        return self.mailer

    async def _change(
        self,
        caller: Identity,
        campaign_id: str,
        action: str,
        change: Callable[[Campaign], Campaign],
    ) -> Campaign:
        organization_id = _organization_id(caller)

        async def work() -> Campaign:
            campaign = _own(organization_id, await self.campaigns.lock(campaign_id))
            changed = change(campaign)
            await self.lifecycle.save(campaign, changed)
            await audit.record_team_action(self.outbox, caller, action, campaign_id)
            return changed

        return await self.transaction(work)


def _organization_id(caller: Identity) -> str:
    if ORGANIZATION not in caller.roles:
        raise ForbiddenError("organizations only")
    return caller.as_user()


def _own(organization_id: str, campaign: Campaign | None) -> Campaign:
    if campaign is None or campaign.organization_id != organization_id:
        raise NotFoundError("no such campaign")
    return campaign


@dataclass(frozen=True, kw_only=True)
class CampaignData:
    """Exports and erases an organization's campaigns, and a team member's approvals."""

    campaigns: Campaigns
    deliveries: Deliveries
    standings: Standings

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's data, up to the transaction's write budget."""
        count = await self.campaigns.erase_user(user_id)
        await self.standings.erase_user(user_id)
        await self.deliveries.erase_user(user_id)
        return Erased({"campaigns": count})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the user's campaigns, without their recipients."""
        yield Section(name="campaigns", about="Your campaigns, and those that you sent for a team.")
        async for campaign in self.campaigns.of_user(user_id):
            fields = {"id": campaign.id, "organizationId": campaign.organization_id}
            if campaign.organization_id == user_id:
                fields |= msgspec.to_builtins(campaign.content) | {
                    "status": campaign.status,
                    "segment": msgspec.to_builtins(campaign.segment),
                    "counts": msgspec.to_builtins(campaign.counts),
                    "createdAt": instant_text(campaign.created_at),
                }
            yield Item(fields)
