"""Sends the emails about orders, booked events, payouts, team invitations and moderation cases.

Preferences, digests, quiet hours and email verification do not apply to them. Delivery is at least
once: an email is repeated if the process or the connection dies just after the SMTP server has
accepted it.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta

from msgspec.structs import replace

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.guest_buyers import is_guest_buyer, order_id_of
from services.contracts.moderation import TargetType
from services.contracts.orders import EmailedTickets
from services.contracts.phishing import without_links
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Blocks, Restrictions
from services.notifications.application import templates
from services.notifications.application.calendar_file import calendar_file
from services.notifications.application.campaigns import emails as campaign_emails
from services.notifications.application.deliveries import DELIVERIES
from services.notifications.application.moderation import is_hidden
from services.notifications.application.ports import (
    Contacts,
    EmailQueue,
    Events,
    Mailer,
    ModerationNotices,
    TeamInvitations,
    TicketDocuments,
)
from services.notifications.application.translations import supported_language
from services.notifications.domain import (
    CAMPAIGN_NOTICE,
    COMPLIMENTARY,
    GUEST_CODE,
    HIDDEN,
    MODERATION_NOTICE,
    PAYOUT,
    RESTORED,
    SALE_ALERT,
    TEAM_INVITATION,
    EmailContent,
    EmailFile,
    Event,
    Lane,
    Notification,
    debt_email_due_at,
)

MIN_BACKOFF = timedelta(seconds=5)
MAX_BACKOFF = timedelta(minutes=15)
MAX_AGE = timedelta(days=3)
HELD_TICKET_KINDS = frozenset({"ticket-received", "received-ticket-reissued"})
log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class TransactionalEmails:
    """Sends the queued emails of one lane. Without a `mailer`, they are discarded."""

    lane: Lane
    queue: EmailQueue
    events: Events
    contacts: Contacts
    invitations: TeamInvitations
    notices: ModerationNotices
    restrictions: Restrictions
    blocks: Blocks
    tickets: TicketDocuments
    mailer: Mailer | None
    app_url: str
    clock: Clock = utc_now

    async def run(self, workers: int) -> None:
        """Send due emails until cancelled. The emails in progress are then completed."""
        await self.queue.pollers[self.lane].run(self.send_next, workers=workers, shield=True)

    async def send_next(self) -> bool:
        """Attempt to send one email, and return whether one was due."""
        notification = await self.queue.claim(self.lane, self.clock())
        if notification is None:
            return False
        age = self.clock() - notification.created_at
        outcome = "postponed" if age < MAX_AGE else "failed"
        try:
            event_id = notification.metadata.get("eventId")
            event = await self.events.get(event_id) if event_id else None
            due_at = _due_at(notification, event)
            if due_at is not None and due_at > self.clock():
                await self._postpone(notification, due_at)
                return True
            is_void = self._is_hidden(notification) or await self._is_outdated(notification, event)
            if due_at is None or self.mailer is None or is_void:
                outcome = "skipped"
            else:
                is_sent = await self._send(self.mailer, notification, event)
                outcome = "sent" if is_sent else "rejected"
        except NotFoundError:  # The account, order, invitation or notice is no longer valid.
            outcome = "skipped"
        except UnavailableError as error:
            log.warning("email not sent", id=notification.id, outcome=outcome, error=error.message)
        except Exception:
            log.exception("email not sent", id=notification.id, outcome=outcome)
        if outcome == "postponed":
            backoff = min(max(age, MIN_BACKOFF), MAX_BACKOFF)
            await self._postpone(notification, self.clock() + backoff, failed_at=self.clock())
        else:
            await self.queue.finish(notification.id, outcome, self.clock())
        # A rejected address is not an outage, so the metric does not count it as a failure.
        DELIVERIES.labels("mail", "skipped" if outcome == "rejected" else outcome).inc()
        return True

    async def _postpone(
        self, notification: Notification, until: datetime, *, failed_at: datetime | None = None
    ) -> None:
        await self.queue.postpone(notification.id, until, failed_at=failed_at)
        self.queue.pollers[self.lane].wake(until)

    def _is_hidden(self, notification: Notification) -> bool:
        """Return whether an email is from a hidden organization or about its hidden event.

        Emails about orders, tickets and payouts are never hidden.
        """
        active = self.restrictions.active
        if notification.type == "organizer-message":
            metadata = notification.metadata
            return active.hides_event(metadata["eventId"], metadata["creatorId"])
        return notification.type == TEAM_INVITATION and notification.user_id in active.hidden_users

    async def _is_outdated(self, notification: Notification, event: Event | None) -> bool:
        """Return whether an email says that an event is hidden or restored, and is now wrong."""
        outcome = notification.metadata.get("outcome")
        if outcome not in {HIDDEN, RESTORED}:
            return False
        if event is None or event.status == "CANCELLED":
            return True
        targets = {
            TargetType.EVENT: notification.metadata["eventId"],
            TargetType.PROFILE: event.creator_id,
        }
        hidden = [await is_hidden(self.restrictions, *target) for target in targets.items()]
        return any(hidden) != bool(outcome == HIDDEN)

    async def _send(self, mailer: Mailer, notification: Notification, event: Event | None) -> bool:
        metadata = notification.metadata
        if notification.type == COMPLIMENTARY:
            return await self._send_to_guest(mailer, notification, event)
        if notification.type == TEAM_INVITATION:
            invitation = await self.invitations.invitation(metadata["invitationId"])
            content = templates.team_invitation_email(invitation, self.app_url)
            return await mailer.send(invitation.email, content, unsubscribe_url=None)
        if notification.type == MODERATION_NOTICE:
            notice = await self.notices.notice(metadata["noticeId"])
            content = templates.notice_email(notice, self.app_url)
            return await mailer.send(notice.email, content, unsubscribe_url=None)
        if notification.type == GUEST_CODE:
            code = await self.tickets.guest_code(metadata["confirmationId"])
            content = templates.guest_code_email(code)
            return await mailer.send(code.email, content, unsubscribe_url=None)
        if notification.type == CAMPAIGN_NOTICE:
            contact = await self.contacts.get(notification.user_id)
            content = campaign_emails.notice_email(metadata, contact.language, self.app_url)
            return await mailer.send(contact.email, content, unsubscribe_url=None)
        return await self._send_to_user(mailer, notification, event)

    async def _send_sale_alert(
        self, mailer: Mailer, notification: Notification, event: Event | None
    ) -> bool:
        recipient = await self.tickets.sale_alert_recipient(notification.metadata["alertId"])
        email = recipient.email
        if recipient.account_id is not None:
            if event and event.creator_id:
                blocks = await self.blocks.between(recipient.account_id, event.creator_id)
                if any(block.blocker_id == recipient.account_id for block in blocks):
                    raise NotFoundError("the recipient blocks the organizer")
            email = (await self.contacts.get(recipient.account_id)).email
        item = self._item(notification, event, None)
        content = templates.sale_alert_email(item, recipient.language, self.app_url)
        return await mailer.send(email, content, unsubscribe_url=None)

    async def _send_to_user(
        self, mailer: Mailer, notification: Notification, event: Event | None
    ) -> bool:
        if notification.type == SALE_ALERT:
            return await self._send_sale_alert(mailer, notification, event)
        if order_id := notification.metadata.get("lostOrderId"):
            buyer = await self.tickets.lost_order_buyer(order_id)
            item = self._item(notification, event, None)
            content = templates.transactional_email(item, buyer.language, self.app_url)
            return await mailer.send(buyer.email, content, unsubscribe_url=None)
        if is_guest_buyer(notification.user_id):
            return await self._send_to_guest_buyer(mailer, notification, event)
        return await self._send_to_account(mailer, notification.user_id, notification, event)

    async def _send_to_guest_buyer(
        self, mailer: Mailer, notification: Notification, event: Event | None
    ) -> bool:
        order_id = order_id_of(notification.user_id)
        # One response has the codes and the address, so new codes cannot reach a corrected address.
        tickets = await self._tickets(notification, "", guest_link_id=order_id)
        contact = (tickets and tickets.guest_buyer) or await self.tickets.guest_buyer(order_id)
        if contact.account_id is not None:  # The order was claimed while the email was queued.
            return await self._send_to_account(mailer, contact.account_id, notification, event)
        item = self._item(notification, event, tickets)
        content = templates.guest_buyer_email(item, order_id, contact, self.app_url)
        content = self._with_attachments(notification, item, content)
        return await mailer.send(contact.email, content, unsubscribe_url=None)

    async def _send_to_account(
        self, mailer: Mailer, user_id: str, notification: Notification, event: Event | None
    ) -> bool:
        contact = await self.contacts.get(user_id)
        language = notification.metadata.get("language", contact.language)
        item = self._item(notification, event, await self._tickets(notification, language))
        if notification.type == "organizer-message" and not contact.is_verified:
            item = await self._message_for_stranger(item)
        content = templates.transactional_email(item, language, self.app_url)
        content = self._with_attachments(notification, item, content)
        return await mailer.send(contact.email, content, unsubscribe_url=None)

    async def _message_for_stranger(self, item: templates.Item) -> templates.Item:
        """Remove a message's links, because an unverified address may belong to another person.

        Raises:
            NotFoundError: the organizer's own address is not verified, so no email is sent.
        """
        if not (await self.contacts.get(item.metadata["creatorId"])).is_verified:
            raise NotFoundError("the organizer's email address is not verified")
        text = without_links(item.metadata["text"])
        return replace(item, metadata={**item.metadata, "text": text})

    async def _send_to_guest(
        self, mailer: Mailer, notification: Notification, event: Event | None
    ) -> bool:
        recipient = await self.tickets.recipient(notification.metadata["orderId"])
        tickets = await self._tickets(notification, recipient.language)
        item = self._item(notification, event, tickets)
        content = templates.complimentary_email(item, recipient, self.app_url)
        content = self._with_attachments(notification, item, content)
        return await mailer.send(recipient.email, content, unsubscribe_url=None)

    async def _tickets(
        self, notification: Notification, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets | None:
        """Fetch an email's tickets, if any. Codes are secret and can change, so none is queued."""
        metadata = notification.metadata
        language = supported_language(language)
        if notification.type in HELD_TICKET_KINDS:
            return await self.tickets.held_ticket(
                notification.user_id, metadata["ticketId"], language, guest_link_id=guest_link_id
            )
        if _has_order_tickets(notification):
            return await self.tickets.order_tickets(
                metadata["orderId"], language, guest_link_id=guest_link_id
            )
        return None

    def _item(
        self, notification: Notification, event: Event | None, tickets: EmailedTickets | None
    ) -> templates.Item:
        now = self.clock()
        return templates.Item(
            notification.id,
            notification.type,
            notification.metadata,
            event,
            withdrawal_deadline=event.withdrawal_deadline(now) if event else None,
            is_before_payout=event is not None and event.is_upcoming(now),
            tickets=tickets,
        )

    def _with_attachments(
        self, notification: Notification, item: templates.Item, content: EmailContent
    ) -> EmailContent:
        """Add the tickets as a PDF, and the calendar file."""
        metadata = notification.metadata
        event = item.event
        pdf = item.tickets.pdf if item.tickets else None
        files = [EmailFile("tickets.pdf", "application/pdf", pdf)] if pdf else []
        if event and event.is_public and (pdf or _is_about_change(notification)):
            url = f"{self.app_url}events/{metadata['eventId']}"
            if calendar := calendar_file(metadata["eventId"], event, url, self.clock()):
                files.append(calendar)
        return replace(content, attachments=files)


def _has_order_tickets(notification: Notification) -> bool:
    if notification.type == COMPLIMENTARY:
        return bool(notification.metadata["outcome"] == "issued")
    return notification.type in {"order-confirmed", "ticket-reissued"}


def _is_about_change(notification: Notification) -> bool:
    """Return whether an email announces a change that a saved calendar entry may not have."""
    outcome = notification.metadata.get("outcome")
    return outcome == "moved" or (notification.type == "event-changed" and outcome is None)


def _due_at(notification: Notification, event: Event | None) -> datetime | None:
    """Return the earliest time to send an email, or None if a later email supersedes it."""
    if notification.type == PAYOUT and notification.metadata["outcome"] == "debt":
        return debt_email_due_at(notification.created_at)
    is_change = notification.type == "event-changed" and "outcome" not in notification.metadata
    if not is_change or event is None or event.change_email is None:
        return notification.created_at
    if event.status == "CANCELLED" or notification.metadata["version"] < event.change_email.version:
        return None
    return event.change_email.due_at
