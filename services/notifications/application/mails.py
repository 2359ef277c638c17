"""Mailing what users have not read, in one mail at a time to each."""

from dataclasses import dataclass
from typing import ClassVar

from services.contracts.errors import NotFoundError
from services.notifications.application import wording
from services.notifications.application.deliveries import Deliveries
from services.notifications.application.ports import Contacts, Mailer, Recipient, Unsubscriptions
from services.notifications.domain import Channel


@dataclass(frozen=True, kw_only=True)
class MailUseCases(Deliveries):
    """The use cases, on ports; ``app`` is where everything can be read."""

    channel: ClassVar[Channel] = "mail"
    app: str
    contacts: Contacts
    mailer: Mailer
    unsubscriptions: Unsubscriptions

    async def send(self, recipient: Recipient) -> bool:
        """Mail somebody what is still news, and return whether there was any."""
        items = await self.news(recipient, recipient.preferences.mailed)
        sent_separately = await self.email_queue.known([item.id for item in items])
        items = [item for item in items if item.id not in sent_separately]
        if not items:
            return False
        try:
            contact = await self.contacts.get(recipient.user_id)
        except NotFoundError:
            return False
        if not contact.is_verified:  # it may be anybody's
            return False
        stop = self.unsubscriptions.address(recipient.user_id, contact.language)
        words = wording.mail(items, contact.language, app=self.app, stop=stop)
        return await self.mailer.send(contact.email, words, stop=stop)

    async def unsubscribe(self, token: str) -> str:
        """Have the mails end of whoever got a token in one, and return their language.

        Raises:
            NotFoundError: not a token of ours.
        """
        user_id, language = self.unsubscriptions.open(token)
        await self.notifications.stop_mails(user_id)
        return language
