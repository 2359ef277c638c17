"""Sends the emails about orders and booked events.

Preferences, digests, quiet hours and email verification do not apply to them. Delivery is at least
once: a crash after the SMTP server has accepted an email repeats that email.
"""

from dataclasses import dataclass
from datetime import timedelta

from services.contracts.errors import NotFoundError, UnavailableError
from services.kit import worker_pool
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.notifications.application import templates
from services.notifications.application.deliveries import DELIVERIES
from services.notifications.application.ports import (
    Contacts,
    EmailQueue,
    Events,
    Mailer,
    TicketDocuments,
)
from services.notifications.domain import Notification

# Each confirmation renders a PDF in ticketing, which must stay responsive during a rush.
WORKERS = 2
POLL_SECONDS = 1.0
MIN_BACKOFF = timedelta(seconds=5)
MAX_BACKOFF = timedelta(minutes=15)
MAX_AGE = timedelta(days=3)
log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class TransactionalEmails:
    """Sends the queued transactional emails. Without a `mailer`, they are discarded."""

    queue: EmailQueue
    events: Events
    contacts: Contacts
    tickets: TicketDocuments
    mailer: Mailer | None
    app_url: str
    clock: Clock = utc_now

    async def run(self) -> None:
        """Send due emails until cancelled."""
        await worker_pool.run(self.send_next, size=WORKERS, poll_seconds=POLL_SECONDS)

    async def send_next(self) -> bool:
        """Attempt to send one email, and return whether one was due."""
        notification = await self.queue.claim(self.clock())
        if notification is None:
            return False
        age = self.clock() - notification.created_at
        outcome = "postponed" if age < MAX_AGE else "failed"
        try:
            outcome = "sent" if await self._send(notification) else "skipped"
        except NotFoundError:  # The account was deleted, or the order was refunded.
            outcome = "skipped"
        except UnavailableError as error:
            log.warning("email not sent", id=notification.id, outcome=outcome, error=error.message)
        except Exception:
            log.exception("email not sent", id=notification.id, outcome=outcome)
        if outcome == "postponed":
            backoff = min(max(age, MIN_BACKOFF), MAX_BACKOFF)
            await self.queue.postpone(notification.id, self.clock() + backoff)
        else:
            await self.queue.finish(notification.id)
        DELIVERIES.labels("mail", outcome).inc()
        return True

    async def _send(self, notification: Notification) -> bool:
        if self.mailer is None:
            return False
        metadata = notification.metadata
        event = await self.events.get(metadata["eventId"])
        if notification.type == "event-changed" and event is not None:
            is_latest = event.when_and_where().items() <= metadata.items()
            if not is_latest or event.status == "CANCELLED":
                return False  # A later email supersedes this one.
        contact = await self.contacts.get(notification.user_id)
        tickets = None
        if notification.type == "order-confirmed":
            tickets = await self.tickets.pdf(metadata["orderId"])
        item = templates.Item(notification.id, notification.type, metadata, event)
        content = templates.transactional_email(item, contact.language, self.app_url)
        return await self.mailer.send(contact.email, content, unsubscribe_url=None, tickets=tickets)
