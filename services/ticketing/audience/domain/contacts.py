"""Contacts, the record of their consent, and suppressions (ADRs 125 and 126)."""

from collections.abc import Collection, Iterable
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

# These end a subscription and leave a suppression.
SuppressionReason = Literal["link", "settings", "organizer", "bounce", "complaint", "erasure"]
Source = Literal["checkout", "import", "address-change", "correction", SuppressionReason]
# The owner of the address has asked for these, so they also end its unproven variants.
OWNER_REASONS: Final = frozenset({"link", "settings", "complaint"})

# How long the address and the record prove an earlier consent. The suppression remains afterwards.
EVIDENCE_RETENTION = timedelta(days=365)
# A corrected address probably belongs to a stranger.
CORRECTED_RETENTION = timedelta(days=30)
# A weekly guest ticks the box every week, and a hostile one could do so without end.
MAX_CONSENTS: Final = 10
MAX_RECORDS: Final = 200
# A contact ID is three keyed hashes: of the organization, the mailbox and the exact address.
ORGANIZATION_END: Final = 12
MAILBOX_END: Final = 28
ID_LENGTH: Final = 40


class ConsentRecord(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One consent or its end. A record is never changed.

    Args:
        wording: the text next to the checkbox, or the organizer's declaration for an import.
        origin: where the organizer says that imported consent was collected.
        order_id: the order of a consent at checkout, or of the consent that a correction ends.
        is_confirmed: whether the person who consented had proven that the address is theirs.
    """

    at: datetime
    action: Literal["subscribed", "unsubscribed"]
    source: Source
    wording: str = ""
    language: str = ""
    origin: str = ""
    order_id: str = ""
    is_confirmed: bool = False


class Contact(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An email address in the audience of one organization.

    Args:
        is_subscribed: derived from `records` by `with_record`.
        account_id: the account that has proven the address.
        bought_event_ids: the events of guest tickets that no longer have the address.
        attended_event_ids: the same for the tickets that were checked in.
        erase_at: when a TTL index deletes a contact that is not subscribed.
    """

    id: str
    organization_id: str
    email: str
    language: str
    created_at: datetime
    records: tuple[ConsentRecord, ...] = ()
    is_subscribed: bool = False
    account_id: str | None = None
    bought_event_ids: tuple[str, ...] = ()
    attended_event_ids: tuple[str, ...] = ()
    erase_at: datetime | None = None

    @property
    def consents(self) -> list[ConsentRecord]:
        """The consents that are in force, oldest first."""
        consents: list[ConsentRecord] = []
        for record in self.records:
            if record.action == "subscribed":
                consents.append(record)
            elif record.source == "correction":
                consents = [item for item in consents if item.order_id != record.order_id]
            else:
                consents = []
        return consents

    @property
    def is_proven(self) -> bool:
        """Whether a consent in force comes from the proven owner of this exact address."""
        return any(item.is_confirmed or item.source == "address-change" for item in self.consents)

    def has_confirmed_consent_after(self, moment: datetime) -> bool:
        """Return whether the owner of the address has subscribed again since a moment."""
        return any(consent.is_confirmed and consent.at > moment for consent in self.consents)

    def accepts(self, consent: ConsentRecord) -> bool:
        """Return whether a further consent is recorded. An unsubscription always is.

        A stranger can type the address of a subscriber who has proven it, which changes nothing.
        """
        confirmed_count = sum(item.is_confirmed for item in self.consents)
        if len(self.records) >= MAX_RECORDS:
            return False
        if consent.is_confirmed:
            return confirmed_count < MAX_CONSENTS
        return not confirmed_count and len(self.consents) < MAX_CONSENTS

    def with_record(self, record: ConsentRecord) -> "Contact":
        """Return a copy with a record appended. Without consent, it keeps no past visits."""
        contact = replace(self, records=(*self.records, record))
        if contact.consents:
            return replace(contact, is_subscribed=True, erase_at=None)
        retention = CORRECTED_RETENTION if record.source == "correction" else EVIDENCE_RETENTION
        return replace(
            contact,
            is_subscribed=False,
            bought_event_ids=(),
            attended_event_ids=(),
            erase_at=record.at + retention,
        )


class Suppression(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Blocks an address for one organization. `id` is the contact's ID, so it holds no address."""

    id: str
    reason: SuppressionReason
    at: datetime


def is_blocked(
    contact_id: str, consent: ConsentRecord, suppressions: Collection[Suppression]
) -> bool:
    """Return whether a consent has no effect, given the suppressions of the address's mailbox.

    Only the proven owner of an address can lift its suppression, by consenting again. Anyone can
    type or import an address, so a variant with other dots or a "+tag" is then blocked too.
    """
    if not consent.is_confirmed:
        return bool(suppressions)
    return any(item.id == contact_id and item.at >= consent.at for item in suppressions)


def reachable(contacts: Iterable[Contact], suppressions: Collection[Suppression]) -> list[Contact]:
    """Return the contacts that may be emailed or exported, given their mailboxes' suppressions.

    An import can insert a contact just after its address was suppressed, and can add more variants
    than one unsubscription ends.
    """
    suppressed = {item.id for item in suppressions}
    left = {mailbox_of(item.id) for item in suppressions if item.reason in OWNER_REASONS}
    return [
        contact
        for contact in contacts
        if contact.is_subscribed
        and contact.id not in suppressed
        and (contact.is_proven or mailbox_of(contact.id) not in left)
    ]


def mailbox_of(contact_id: str) -> str:
    """Return the part of a contact ID that the variants of an address share."""
    return contact_id[:MAILBOX_END]
