"""Writes consent and its end. Every method runs in the caller's transaction, unless it says so."""

from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import cast

from msgspec.structs import replace

from services.contracts.addresses import canonical
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.mongo import after_commit
from services.kit.storage.ports import Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.domain.contacts import (
    ConsentRecord,
    Contact,
    Source,
    SuppressionReason,
    is_blocked,
)
from services.ticketing.audience.storage.contacts import MongoContacts, MongoSuppressions

SUBSCRIPTIONS = Counter(
    "eventonight_subscriptions_total", "Consents to the emails of organizers.", ["consent_source"]
)
SUPPRESSED = Counter(
    "eventonight_suppressions_total",
    "Addresses that were suppressed for an organizer.",
    ["suppression_reason"],
)


@dataclass(frozen=True, kw_only=True)
class Consents:
    """Keeps contacts, suppressions and the revocation log consistent."""

    contacts: MongoContacts
    suppressions: MongoSuppressions
    revoked_contacts: Revocations
    revoked_consents: Revocations
    keys: AudienceKeys
    transaction: Transaction
    clock: Clock = utc_now

    async def grant(
        self, organization_id: str, email: str, consent: ConsentRecord, account_id: str | None
    ) -> None:
        """Subscribe an address, unless a suppression blocks the consent."""
        contact_id = self.keys.contact_id(organization_id, email)
        suppressions = await self.suppressions.list_by_mailboxes([contact_id])
        if is_blocked(contact_id, consent, suppressions):
            return
        contact = await self.contacts.get(contact_id) or Contact(
            id=contact_id,
            organization_id=organization_id,
            email=canonical(email),
            language=consent.language,
            created_at=consent.at,
        )
        if contact.accepts(consent):
            contact = replace(contact, language=consent.language).with_record(consent)
            after_commit(SUBSCRIPTIONS.labels(consent.source).inc)
            if suppressions:
                await self.suppressions.delete(contact_id)
        await self.contacts.save(replace(contact, account_id=account_id or contact.account_id))

    async def suppress(self, contact_id: str, reason: SuppressionReason) -> None:
        """End a subscription and block the address. The reason "erasure" deletes the contact."""
        now = self.clock()
        if await self._suppress(contact_id, reason, now):
            await self.revoked_contacts.add(f"{contact_id} {reason} {now.isoformat()}")
            after_commit(SUPPRESSED.labels(reason).inc)

    async def _suppress(self, contact_id: str, reason: SuppressionReason, at: datetime) -> bool:
        """Return whether anything but the time of the suppression has changed."""
        contact = await self.contacts.get(contact_id)
        is_new = await self.suppressions.add(contact_id, reason, at)
        if contact is not None and reason == "erasure":
            await self.contacts.delete(contact_id)
        elif contact is not None and contact.is_subscribed:
            await self._end(contact, reason, at)
        else:
            return is_new
        return True

    async def unsubscribe(self, contact_id: str, reason: SuppressionReason) -> None:
        """Suppress a contact, its unproven variants, and its account's other addresses.

        The link in an old email must still work after the account has changed its address.
        """
        contact = await self.contacts.get(contact_id)
        await self.suppress(contact_id, reason)
        for variant in await self.contacts.list_subscribed_variants(contact_id):
            if not variant.is_proven:
                await self.suppress(variant.id, reason)
        if contact is not None and contact.account_id is not None:
            for other in await self.contacts.list_by_account(contact.account_id):
                if other.organization_id == contact.organization_id and other.is_subscribed:
                    await self.suppress(other.id, reason)

    async def move(self, contact: Contact, email: str) -> None:
        """Move an account's subscription to its new address. An imported consent does not move."""
        own = [consent for consent in contact.consents if consent.source != "import"]
        if not own:
            return
        now = self.clock()
        await self._end(contact, "address-change", now)
        consent = ConsentRecord(
            at=now,
            action="subscribed",
            source="address-change",
            wording=own[-1].wording,
            language=own[-1].language,
        )
        await self.grant(contact.organization_id, email, consent, contact.account_id)

    async def retract(self, contact: Contact, order_id: str) -> None:
        """End only the consent of one order. The address is not suppressed."""
        if any(consent.order_id == order_id for consent in contact.consents):
            await self._end(contact, "correction", self.clock(), order_id)
            await self.revoked_consents.add(f"{contact.id} {order_id}")

    async def _end(
        self, contact: Contact, source: Source, at: datetime, order_id: str = ""
    ) -> None:
        record = ConsentRecord(at=at, action="unsubscribed", source=source, order_id=order_id)
        await self.contacts.save(contact.with_record(record))

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Repeat the suppressions and corrections that followed a restore's target.

        Each one runs in its own transaction.
        """
        async for subject in self.revoked_contacts.restored():
            await self.transaction(partial(self._suppress_again, *subject.split()))
        async for subject in self.revoked_consents.restored():
            await self.transaction(partial(self._retract_again, *subject.split()))

    async def _suppress_again(self, contact_id: str, reason: str, time: str) -> None:
        at = datetime.fromisoformat(time)
        contact = await self.contacts.get(contact_id)
        if contact is None or not contact.has_confirmed_consent_after(at):
            await self._suppress(contact_id, cast("SuppressionReason", reason), at)

    async def _retract_again(self, contact_id: str, order_id: str) -> None:
        if contact := await self.contacts.get(contact_id):
            await self.retract(contact, order_id)
