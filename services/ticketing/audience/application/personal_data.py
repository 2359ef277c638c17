"""Exports and erases contacts, for accounts, organizations and guest buyers."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import msgspec

from services.contracts.guest_buyers import order_id_of
from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.audience.application.consents import Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.domain.contacts import Contact
from services.ticketing.audience.storage.contacts import MongoContacts, MongoSuppressions
from services.ticketing.audience.storage.opt_ins import MongoOptIns
from services.ticketing.audience.storage.visitors import MongoVisitors
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain import holders

RETENTION_REASON = "a keyed hash of your address stops these organizers from importing it again"


@dataclass(frozen=True, kw_only=True)
class AudienceData:
    """Exports and erases an account's subscriptions, and an organization's audience."""

    contacts: MongoContacts
    suppressions: MongoSuppressions
    opt_ins: MongoOptIns
    consents: Consents
    keys: AudienceKeys

    async def erase(self, user_id: str) -> Erased:
        """Delete the contacts up to the write limit. A subscriber's suppressions remain."""
        own = await self.contacts.list_by_account(user_id)
        erased = write_budget.take(own, write_budget.ROUND_TRIPS)
        for contact in erased:
            await self.consents.suppress(contact.id, "erasure")
        removed = {
            "subscriptions": len(erased) + await self.opt_ins.erase(user_id),
            "audience": await self.contacts.delete_by_organization(user_id),
        }
        await self.suppressions.delete_by_prefix(self.keys.id_prefix(user_id))
        retained = RetainedData(kind="suppressions", count=len(erased), reason=RETENTION_REASON)
        return Erased(removed, [retained] if erased else [])

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an account's subscriptions.

        An organization's contacts are other people's data, and have an export of their own.
        """
        yield Section(name="subscriptions", about="Your consent to the emails of organizers.")
        for contact in await self.contacts.list_by_account(user_id):
            yield Item(_exported(contact))
        async for opt_in in self.opt_ins.iter_by_account(user_id):
            yield Item({"awaitsPayment": True, **msgspec.to_builtins(opt_in)})


@dataclass(frozen=True, kw_only=True)
class GuestSubscriptions:
    """Follows the addresses of guest buyers. See `GuestAudience` for the methods."""

    events: Events
    contacts: MongoContacts
    opt_ins: MongoOptIns
    visitors: MongoVisitors
    consents: Consents
    keys: AudienceKeys
    clock: Clock = utc_now

    async def correct(self, order_id: str, email: str) -> None:
        """Move the consent of an order from the mistyped address to the corrected one."""
        for contact in await self.contacts.list_by_order(order_id):
            await self.consents.retract(contact, order_id)
        await self.opt_ins.set_email(order_id, email, self.clock())

    async def claim(self, email: str, user_id: str) -> None:
        """Let an account's export and erasure reach the contacts of its verified address."""
        await self.contacts.link_account(email, user_id)

    async def retain_visit(self, guest_id: str, event_id: str, email: str) -> None:
        """Copy a subscriber's visit to the contact, before its ticket loses the address."""
        event = await self.events.get(event_id)
        if event is None or not email:
            return
        for order in await self.visitors.orders_of_guest(guest_id, event_id):
            if holders.attends(order, guest_id):
                await self.contacts.add_past_visit(
                    self.keys.contact_id(event.creator_id, email),
                    event_id,
                    was_checked_in=any(
                        item.used_at for item in holders.tickets_of(order, guest_id)
                    ),
                )

    async def erase(self, order_id: str) -> None:
        """Erase the contacts that exist only because of an order, and end its other consents.

        The buyer may have typed another person's address, whose own subscription must remain.
        """
        await self.opt_ins.delete(order_id)
        for contact in await self.contacts.list_by_order(order_id):
            if any(consent.order_id != order_id for consent in contact.consents):
                await self.consents.retract(contact, order_id)
            else:
                await self.consents.suppress(contact.id, "erasure")

    async def export(self, guest_id: str) -> list[dict[str, Any]]:
        """Return the records about one order. Its link proves no right to any other record."""
        order_id = order_id_of(guest_id)
        return [
            {"organizationId": contact.organization_id, **msgspec.to_builtins(record)}
            for contact in await self.contacts.list_by_order(order_id)
            for record in contact.records
            if record.order_id == order_id
        ]


def _exported(contact: Contact) -> dict[str, Any]:
    return {
        "organizationId": contact.organization_id,
        "email": contact.email,
        "isSubscribed": contact.is_subscribed,
        "records": msgspec.to_builtins(contact.records),
        "pastEventIds": list(contact.bought_event_ids),
        "pastAttendedEventIds": list(contact.attended_event_ids),
    }
