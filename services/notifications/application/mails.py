"""Emails each user a digest of their unread notifications."""

from dataclasses import dataclass
from typing import ClassVar

from services.contracts.errors import NotFoundError
from services.notifications.application import templates
from services.notifications.application.deliveries import PendingNotifications
from services.notifications.application.ports import (
    Contacts,
    EmailQueue,
    Mailer,
    Notifications,
    UnsubscribeLinks,
)
from services.notifications.domain import Channel, Recipient


@dataclass(frozen=True, kw_only=True)
class MailUseCases:
    """Sends digest emails and handles unsubscribe links. `app_url` is the web app's URL."""

    channel: ClassVar[Channel] = "mail"
    pending: PendingNotifications
    notifications: Notifications
    email_queue: EmailQueue
    app_url: str
    contacts: Contacts
    mailer: Mailer
    unsubscribe_links: UnsubscribeLinks

    async def should_skip(self, _: Recipient, /) -> bool:
        """Return False, because digests are sent even to users who are online."""
        return False

    async def send(self, recipient: Recipient) -> bool:
        """Email a recipient's pending notifications. Return False if nothing was sent.

        Unverified addresses are skipped, and so are notifications that have a transactional email.

        Raises:
            UnavailableError: the users service or the mail server failed.
        """
        items = await self.pending.load(recipient, recipient.preferences.mailed)
        sent_separately = await self.email_queue.existing_ids([item.id for item in items])
        items = [item for item in items if item.id not in sent_separately]
        if not items:
            return False
        try:
            contact = await self.contacts.get(recipient.user_id)
        except NotFoundError:
            return False
        if not contact.is_verified:  # An unverified address may belong to another person.
            return False
        unsubscribe_url = self.unsubscribe_links.address(recipient.user_id, contact.language)
        content = templates.render_digest(
            items, contact.language, app_url=self.app_url, unsubscribe_url=unsubscribe_url
        )
        return await self.mailer.send(contact.email, content, unsubscribe_url=unsubscribe_url)

    async def unsubscribe(self, token: str) -> str:
        """Turn off optional emails for an unsubscribe token's user, and return their language.

        Raises:
            NotFoundError: the token is invalid.
        """
        user_id, language = self.unsubscribe_links.open(token)
        await self.notifications.disable_emails(user_id)
        return language
