"""What subscribers do with their own subscriptions."""

from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from services.contracts.errors import NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.ticketing.audience.application.consents import Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.domain.contacts import Contact
from services.ticketing.audience.storage.contacts import MongoContacts
from services.ticketing.core.domain.events import User


class Subscription(NamedTuple):
    """A contact, and the name of its organization. A hidden organization has no name."""

    contact: Contact
    organization_name: str


class UnsubscribePage(NamedTuple):
    """What the page of an unsubscribe link shows. An erased contact has no organization name."""

    language: str
    organization_name: str


@dataclass(frozen=True, kw_only=True)
class SubscriptionUseCases:
    """Lists and ends subscriptions, for an account or for the holder of an unsubscribe link."""

    users: Replica[User]
    contacts: MongoContacts
    consents: Consents
    keys: AudienceKeys
    restrictions: Restrictions
    transaction: Transaction

    async def list_own(self, caller: Identity, user_id: str) -> list[Subscription]:
        """Return the subscriptions of an account and of its verified address, by name.

        Raises:
            ForbiddenError: the caller is another user.
        """
        contacts = [item for item in await self._own(caller, user_id) if item.is_subscribed]
        names = await self._names([contact.organization_id for contact in contacts])
        items = [Subscription(item, names.get(item.organization_id, "")) for item in contacts]
        return sorted(items, key=lambda item: item.organization_name.casefold())

    async def withdraw(self, caller: Identity, user_id: str, contact_id: str) -> None:
        """End one of the caller's subscriptions. A repeat changes nothing.

        Raises:
            ForbiddenError: the caller is another user.
            NotFoundError: the contact is not the caller's.
        """
        if contact_id not in {contact.id for contact in await self._own(caller, user_id)}:
            raise NotFoundError("no such subscription")
        await self.transaction(partial(self.consents.unsubscribe, contact_id, "settings"))

    async def _own(self, caller: Identity, user_id: str) -> list[Contact]:
        caller.check_self(user_id)
        return await self.contacts.list_by_account(user_id, caller.verified_email)

    async def page(self, token: str) -> UnsubscribePage:
        """Return the content of a link's page without changing anything.

        Raises:
            NotFoundError: the token is invalid.
        """
        contact_id, language = self.keys.open_unsubscribe_token(token)
        contact = await self.contacts.get(contact_id)
        names = await self._names([contact.organization_id] if contact else [])
        return UnsubscribePage(language, next(iter(names.values()), ""))

    async def unsubscribe(self, token: str) -> UnsubscribePage:
        """End the subscription of a link, even if its contact is erased. See `page`."""
        contact_id, _ = self.keys.open_unsubscribe_token(token)
        await self.transaction(partial(self.consents.unsubscribe, contact_id, "link"))
        return await self.page(token)

    async def _names(self, organization_ids: list[str]) -> dict[str, str]:
        hidden = self.restrictions.active.hidden_users
        users = await self.users.get_many([key for key in organization_ids if key not in hidden])
        return {key: user.name for key, user in users.items()}

    async def apply_address(self, user_id: str, email: str) -> None:
        """Move an account's subscriptions to its current address. This is idempotent."""
        # Some letters, such as the Kelvin sign, become the ASCII letters of another address.
        if not email.isascii():
            return
        for contact in await self.contacts.list_by_account(user_id):
            if contact.is_subscribed and contact.email != email.lower():
                await self.transaction(partial(self._move, contact.id, email.lower()))

    async def _move(self, contact_id: str, email: str) -> None:
        if contact := await self.contacts.get(contact_id):
            await self.consents.move(contact, email)
