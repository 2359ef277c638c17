"""The storage and the external systems that campaigns depend on."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Literal, Protocol

from services.contracts.audience import ContactIdPage, Recipient, Segment, Sender
from services.kit.http.paging import Page, Window
from services.kit.runtime.poller import Poller
from services.notifications.domain import EmailContent
from services.notifications.domain.campaigns import (
    Campaign,
    Delivery,
    Outcome,
    ReportKind,
    SenderPauseReason,
    Standing,
)

Submission = Literal["accepted", "bad-address", "undeliverable"]


class Campaigns(Protocol):
    """Stores campaigns. All methods join the current transaction."""

    poller: Poller

    async def get(self, campaign_id: str) -> Campaign | None:
        """Return a campaign, if it exists."""
        ...

    async def lock(self, campaign_id: str) -> Campaign | None:
        """Return a campaign, and make concurrent changes wait for the current transaction."""
        ...

    async def save(self, campaign: Campaign) -> None:
        """Store a new or locked campaign."""
        ...

    async def delete(self, campaign_id: str) -> None:
        """Delete a campaign that has no deliveries."""
        ...

    async def page(self, organization_id: str, window: Window) -> Page[Campaign]:
        """Return an organization's campaigns, newest first."""
        ...

    async def unfinished(self, organization_id: str) -> Sequence[Campaign]:
        """Return an organization's campaigns that are not done."""
        ...

    async def sent_since(self, organization_id: str, since: datetime) -> Sequence[Campaign]:
        """Return an organization's campaigns that have sent an email since a time."""
        ...

    async def claim(self, now: datetime, until: datetime) -> Campaign | None:
        """Lease a due campaign of the organization that has waited longest for its turn."""
        ...

    async def release(self, campaign_id: str, due_at: datetime) -> None:
        """End the lease on a campaign, unless it has been paused or stopped."""
        ...

    async def end_turn(self, organization_id: str) -> None:
        """Put all campaigns of an organization behind those of the others."""
        ...

    async def count_outcome(self, campaign_id: str, outcome: Outcome, now: datetime) -> None:
        """Count an email of a campaign that is not done."""
        ...

    async def count_report(self, campaign_id: str, kind: ReportKind, *, is_excused: bool) -> None:
        """Count a bounce or a complaint."""
        ...

    async def excuse(self, organization_id: str) -> None:
        """Leave the organization's emails so far out of the limits."""
        ...

    async def log_progress(self, campaign_id: str, now: datetime) -> None:
        """Record in the revocation log that a campaign has started or stopped sending."""
        ...

    def logged_progress(self) -> AsyncIterator[tuple[str, datetime]]:
        """Yield the entries of `log_progress` from the newest backup."""
        ...

    def active_ids(self) -> AsyncIterator[str]:
        """Yield the IDs of all scheduled and sending campaigns."""
        ...

    def of_user(self, user_id: str) -> AsyncIterator[Campaign]:
        """Yield the campaigns that a user owns or has approved."""
        ...

    async def erase_user(self, user_id: str) -> int:
        """Delete a user's campaigns and anonymize their approvals, within the write budget."""
        ...


class Deliveries(Protocol):
    """The queue of campaign emails, with one entry per campaign and contact."""

    async def add(self, campaign: Campaign, contact_ids: Sequence[str], now: datetime) -> None:
        """Queue an email for each contact that has none in this campaign."""
        ...

    async def due_ids(self, campaign_id: str, now: datetime, limit: int) -> Sequence[str]:
        """Return the IDs of the deliveries that have been due longest."""
        ...

    async def claim(self, ids: Sequence[str], now: datetime, until: datetime) -> Sequence[Delivery]:
        """Lease and return those of the deliveries that are still due."""
        ...

    async def release(self, ids: Sequence[str], due_at: datetime, *, has_failed: bool) -> None:
        """Schedule the next attempt of unfinished deliveries."""
        ...

    async def try_finish(self, delivery_id: str, outcome: Outcome, now: datetime) -> bool:
        """Finish a delivery. Return False if another worker has finished it."""
        ...

    async def next_due(self, campaign_id: str) -> datetime | None:
        """Return when a campaign's next delivery is due, or None if all are finished."""
        ...

    async def count_outcomes(self, campaign_id: str) -> Mapping[str, int]:
        """Count a campaign's finished deliveries by outcome."""
        ...

    async def discard_unfinished(self, campaign_id: str, now: datetime) -> None:
        """Let the unfinished deliveries of a stopped campaign expire like the finished ones."""
        ...

    async def unreported(self, tokens: Collection[str]) -> Sequence[Delivery]:
        """Return the deliveries that have one of these tokens, and no report yet."""
        ...

    async def try_report(self, delivery_id: str, kind: ReportKind) -> bool:
        """Mark a delivery in the current transaction. Return False if it has a report already."""
        ...

    async def erase_user(self, user_id: str) -> int:
        """Delete an organization's deliveries, within the write budget."""
        ...


class Standings(Protocol):
    """Stores the pauses of senders, and the allowances for test emails."""

    async def get(self, organization_id: str) -> Standing:
        """Return an organization's standing."""
        ...

    async def lock(self, organization_id: str) -> Standing:
        """Return the standing, and serialize the transactions that lock it."""
        ...

    async def save(self, standing: Standing) -> None:
        """Store a standing in the current transaction. A pause also enters the revocation log."""
        ...

    async def paused(self, window: Window) -> Page[Standing]:
        """Return the paused senders, longest paused first."""
        ...

    def logged_pauses(self) -> AsyncIterator[tuple[str, SenderPauseReason, datetime]]:
        """Yield the organization, reason and time of each pause in the newest backup."""
        ...

    async def count_test(self, user_id: str, now: datetime) -> int:
        """Count a test email, and return the user's number in the current hour."""
        ...

    async def erase_user(self, user_id: str) -> None:
        """Delete a user's standing and allowances."""
        ...


class Pace(Protocol):
    """The rate limit that all replicas share."""

    async def remaining(self) -> timedelta:
        """Return the time until the next batch may start."""
        ...

    async def try_take(self, duration: timedelta) -> bool:
        """Start a batch that uses up this much time. Return False if it is too early."""
        ...


class Audiences(Protocol):
    """The organizations' subscribers. All methods can raise `UnavailableError`."""

    async def sender(self, organization_id: str) -> Sender | None:
        """Return an organization's details, or None if it does not exist."""
        ...

    async def contact_ids(
        self, organization_id: str, segment: Segment, after: str
    ) -> ContactIdPage:
        """Return the next page of a segment's subscribers."""
        ...

    async def recipients(
        self, organization_id: str, contact_ids: Sequence[str]
    ) -> Sequence[Recipient]:
        """Return those of the contacts that are still subscribed."""
        ...

    async def suppress(self, organization_id: str, contact_id: str, kind: ReportKind) -> None:
        """Stop an organization's emails to a contact."""
        ...


class CampaignMailer(Protocol):
    """Sends campaign emails over their own SMTP connections."""

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        sender_name: str,
        unsubscribe_url: str | None,
        token: str | None,
    ) -> Submission:
        """Send an email. A test email has neither an unsubscribe URL nor a token.

        Raises:
            UnavailableError: the server failed, or rejected the email through no fault of the
                recipient.
        """
        ...
