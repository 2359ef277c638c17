"""What the notifications service needs to email an audience."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from services.contracts.audience import (
    ContactIdPage,
    ContactQuery,
    Recipient,
    Segment,
    Sender,
    SuppressionRequest,
)
from services.contracts.errors import InvalidError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.audience.application.consents import Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.application.segments import Segments
from services.ticketing.audience.domain.contacts import reachable
from services.ticketing.audience.storage.contacts import MongoContacts, MongoSuppressions
from services.ticketing.audience.storage.visitors import MongoVisitors
from services.ticketing.core.domain.events import User


@dataclass(frozen=True, kw_only=True)
class AudienceSending:
    """Serves the routes of `services.contracts.audience`. Only services may call it."""

    users: Replica[User]
    sellers: MongoSellers
    contacts: MongoContacts
    suppressions: MongoSuppressions
    visitors: MongoVisitors
    consents: Consents
    segments: Segments
    keys: AudienceKeys
    restrictions: Restrictions
    transaction: Transaction
    clock: Clock = utc_now

    async def sender(self, organization_id: str) -> Sender | None:
        """Return an organization as a sender, or None if the account is unknown."""
        user = await self.users.get(organization_id)
        if user is None:
            return None
        seller = await self.sellers.find_by_user(organization_id)
        is_hidden = organization_id in self.restrictions.active.hidden_users
        if seller is None or is_hidden:
            return Sender(is_verified=False, name=user.name)
        reply_to = seller.reply_address(self.clock())
        if not seller.is_verified(user):
            return Sender(is_verified=False, name=user.name, reply_to=reply_to)
        details = seller.receipt_details(user)
        return Sender(
            is_verified=True,
            name=user.name,
            legal_name=details.legal_name,
            postal_address=", ".join(filter(None, (details.address, details.country))),
            reply_to=reply_to,
        )

    async def count(self, organization_id: str, segment: Segment) -> int:
        """Count the subscribers in a segment."""
        return await self.segments.count(organization_id, segment)

    async def contact_ids(self, organization_id: str, query: ContactQuery) -> ContactIdPage:
        """Return a page of the IDs of the subscribers in a segment."""
        ids = await self.segments.contact_ids(organization_id, query.segment, query.after)
        return ContactIdPage(contact_ids=ids[: query.limit], has_more=len(ids) > query.limit)

    async def recipients(self, organization_id: str, contact_ids: Sequence[str]) -> list[Recipient]:
        """Return the contacts among these that the organization may email now."""
        contacts = await self.contacts.get_many(contact_ids)
        contacts = reachable(contacts, await self.suppressions.list_by_mailboxes(contact_ids))
        owners = await self.visitors.account_ids(contacts)
        # Release 0.2.0 deletes an account without erasing its contacts.
        accounts = await self.users.get_many([item.account_id or "" for item in contacts])
        return [
            Recipient(
                contact_id=contact.id,
                email=contact.email,
                language=contact.language,
                unsubscribe_url=self.keys.unsubscribe_url(contact.id, contact.language),
                account_ids=owners[contact.id],
            )
            for contact in contacts
            if contact.organization_id == organization_id
            and (not contact.account_id or contact.account_id in accounts)
        ]

    async def suppress(self, organization_id: str, request: SuppressionRequest) -> None:
        """Suppress an address after a bounce or a complaint. This is idempotent.

        Raises:
            InvalidError: the ID is not that of one of the organization's contacts.
        """
        if not self.keys.belongs_to(request.contact_id, organization_id):
            raise InvalidError("contactId: expected a contact of this sender", field="contactId")
        if await self.users.is_deleted(organization_id):
            return
        # A bounce concerns one address, and a complaint concerns its owner.
        end = self.consents.suppress if request.reason == "bounce" else self.consents.unsubscribe
        await self.transaction(partial(end, request.contact_id, request.reason))
