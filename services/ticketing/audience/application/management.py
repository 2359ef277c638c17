"""What an organizer does with its audience."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

from services.contracts import texts
from services.contracts.addresses import with_ascii_domain
from services.contracts.audience import Segment
from services.contracts.errors import (
    ConflictError,
    InvalidError,
    NotFoundError,
    TooManyRequestsError,
)
from services.kit import audit
from services.kit.audit import ReadAudit
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.accounting.application.sellers import check_organization
from services.ticketing.audience.application.consents import SUBSCRIPTIONS, Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.application.segments import Segments
from services.ticketing.audience.application.wordings import WORDINGS
from services.ticketing.audience.domain.contacts import (
    ConsentRecord,
    Contact,
    mailbox_of,
    reachable,
)
from services.ticketing.audience.storage.contacts import BATCH, MongoContacts, MongoSuppressions
from services.ticketing.core.application.ports import HourlyCounters
from services.ticketing.core.domain.emails import valid_language
from services.ticketing.core.domain.issuing import Outcome

MAX_ORIGIN = 200
# Imports stop here, because a segment is evaluated in memory. Checkouts still add subscribers.
MAX_CONTACTS = 100_000
IMPORTS_PER_HOUR = 20
EXPORT_BATCH = 250


class Summary(NamedTuple):
    """What the audience screens show besides the contacts."""

    subscribers: int
    cities: list[str]
    declaration: str


class Declaration(NamedTuple):
    """The organizer's statement that the owners of imported addresses have consented.

    `language` is that of the statement, and of the emails to the imported addresses.
    """

    has_consent: bool
    origin: str
    language: str


@dataclass(frozen=True, kw_only=True)
class AudienceUseCases:
    """All methods raise `ForbiddenError` unless the caller acts as the organization."""

    contacts: MongoContacts
    suppressions: MongoSuppressions
    consents: Consents
    segments: Segments
    keys: AudienceKeys
    counters: HourlyCounters
    read_audit: ReadAudit
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    def check_access(self, caller: Identity, organization_id: str) -> None:
        """Check the caller, before a route does expensive work on its input."""
        check_organization(caller, organization_id)

    async def summary(self, caller: Identity, organization_id: str, language: str) -> Summary:
        """Return the number of subscribers, the cities, and the declaration for imports."""
        check_organization(caller, organization_id)
        return Summary(
            subscribers=await self.contacts.count_subscribers(organization_id),
            cities=await self.segments.cities(organization_id),
            declaration=WORDINGS.translate(valid_language(language), "declaration"),
        )

    async def count(self, caller: Identity, organization_id: str, segment: Segment) -> int:
        """Count the subscribers in a segment."""
        check_organization(caller, organization_id)
        return await self.segments.count(organization_id, segment)

    async def search(
        self, caller: Identity, organization_id: str, text: str, window: Window
    ) -> Page[Contact]:
        """Return a page of the contacts whose address contains a text, newest first."""
        check_organization(caller, organization_id)
        text = texts.without_controls("query", text).strip().lower()
        text = with_ascii_domain(text) if "@" in text else text
        await self.read_audit.record_view(caller, "organization.view-audience", organization_id)
        contacts = await self.contacts.search(organization_id, text, window)
        return page_from_lookahead(contacts, window)

    async def export(
        self, caller: Identity, organization_id: str, segment: Segment
    ) -> AsyncIterator[Contact]:
        """Return the subscribers in a segment. Needs step-up."""
        check_organization(caller, organization_id)
        caller.check_step_up()
        action = "organization.export-audience"
        await self.read_audit.record_bulk_export(caller, action, organization_id)
        return self._iter_subscribers(await self.segments.contact_ids(organization_id, segment))

    async def _iter_subscribers(self, contact_ids: Sequence[str]) -> AsyncIterator[Contact]:
        for start in range(0, len(contact_ids), EXPORT_BATCH):
            batch = contact_ids[start : start + EXPORT_BATCH]
            contacts = await self.contacts.get_many(batch)
            for contact in reachable(contacts, await self.suppressions.list_by_mailboxes(batch)):
                yield contact

    async def remove(
        self,
        caller: Identity,
        organization_id: str,
        contact_id: str,
        reason: Literal["organizer", "erasure"],
    ) -> None:
        """Unsubscribe or erase a contact at its request. The organizer cannot undo either.

        Raises:
            NotFoundError: the organization has no such contact.
        """
        check_organization(caller, organization_id)
        action = "contact.erase" if reason == "erasure" else "contact.unsubscribe"

        async def work() -> None:
            is_own = self.keys.belongs_to(contact_id, organization_id)
            if not is_own or await self.contacts.get(contact_id) is None:
                raise NotFoundError("no such contact")
            await self.consents.suppress(contact_id, reason)
            await audit.record_team_action(self.outbox, caller, action, contact_id)

        await self.transaction(work)

    async def import_addresses(
        self,
        caller: Identity,
        organization_id: str,
        emails: Sequence[str],
        declaration: Declaration | None,
    ) -> list[Outcome]:
        """Subscribe valid, distinct canonical addresses, and return the outcome of each.

        Existing contacts and suppressed addresses stay unchanged. An interrupted import can
        therefore be repeated. Without the organizer's declaration, nothing is stored.

        Raises:
            InvalidError: the declaration is incomplete.
            ConflictError: the audience would be too large.
            TooManyRequestsError: the organization has started too many imports in this hour.
        """
        check_organization(caller, organization_id)
        consent = declaration and self._declared_consent(declaration)
        if await self.contacts.count(organization_id) + len(emails) > MAX_CONTACTS:
            message = f"text: imports can fill an audience up to {MAX_CONTACTS} contacts"
            raise ConflictError(message, field="text")
        if consent:
            count = len(emails)
            await self.transaction(lambda: self._record_import(caller, organization_id, count))
        outcomes: list[Outcome] = []
        for start in range(0, len(emails), BATCH):
            batch = emails[start : start + BATCH]
            outcomes += await self._import_batch(organization_id, batch, consent)
        return outcomes

    async def _import_batch(
        self, organization_id: str, emails: Sequence[str], consent: ConsentRecord | None
    ) -> list[Outcome]:
        emails_by_id = await asyncio.to_thread(self._by_contact_id, organization_id, emails)
        suppressions = await self.suppressions.list_by_mailboxes(emails_by_id)
        blocked = {mailbox_of(suppression.id) for suppression in suppressions}
        existing_ids = await self.contacts.existing_ids(emails_by_id)
        outcomes: dict[str, Outcome] = {}
        for contact_id in emails_by_id:
            if mailbox_of(contact_id) in blocked:
                outcomes[contact_id] = "skipped"
            else:
                outcomes[contact_id] = "unchanged" if contact_id in existing_ids else "added"
        if consent:
            contacts = [
                Contact(
                    id=contact_id,
                    organization_id=organization_id,
                    email=email,
                    language=consent.language,
                    created_at=consent.at,
                ).with_record(consent)
                for contact_id, email in emails_by_id.items()
                if outcomes[contact_id] == "added"
            ]
            SUBSCRIPTIONS.labels("import").inc(await self.contacts.insert_missing(contacts))
        return list(outcomes.values())

    def _declared_consent(self, declaration: Declaration) -> ConsentRecord:
        if not declaration.has_consent:
            message = "hasConsent: import only people who have agreed to your emails"
            raise InvalidError(message, field="hasConsent")
        language = valid_language(declaration.language)
        return ConsentRecord(
            at=self.clock(),
            action="subscribed",
            source="import",
            wording=WORDINGS.translate(language, "declaration"),
            language=language,
            origin=texts.line("origin", declaration.origin, MAX_ORIGIN),
        )

    async def _record_import(self, caller: Identity, organization_id: str, count: int) -> None:
        now = self.clock()
        if await self.counters.add(f"imports:{organization_id}", 1, now) > IMPORTS_PER_HOUR:
            message = f"at most {IMPORTS_PER_HOUR} imports in an hour"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)
        await audit.record_team_action(
            self.outbox, caller, "organization.import-audience", organization_id, str(count)
        )

    def _by_contact_id(self, organization_id: str, emails: Sequence[str]) -> dict[str, str]:
        return {self.keys.contact_id(organization_id, email): email for email in emails}
