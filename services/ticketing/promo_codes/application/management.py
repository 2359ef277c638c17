"""Creating, generating, editing, listing and deleting promo codes."""

import hashlib
import uuid
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple
from zoneinfo import ZoneInfo

import msgspec
from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import ConflictError, InvalidError, KeyReusedError, NotFoundError
from services.contracts.texts import folded
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.ports import Allotments, Events, TicketTypes
from services.ticketing.core.application.scopes import Scopes
from services.ticketing.core.domain import money
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import venue_zone
from services.ticketing.core.domain.scopes import Scope, Standing, is_managed_in, key_of, kind_of
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.promo_codes import domain
from services.ticketing.promo_codes.application.reserved_tickets import ReservedTickets
from services.ticketing.promo_codes.domain import MAX_CODES, PromoCode, Rules
from services.ticketing.promo_codes.storage import MongoPromoCodes

_BATCH_ID_NAMESPACE = uuid.UUID("5c2e9a41-7b0d-5f63-8e14-a9d3c6b07f52")


class CodeTerms(NamedTuple):
    """The organizer's settings for a code: rules without a discount, and the discount as entered.

    Args:
        amount: the discount per order, in major units of the event's currency, or of
            `rules.currency` for a standing code.
    """

    rules: Rules
    percent: float = 0
    amount: float = 0


class CodeReport(NamedTuple):
    """Codes with the event's currency, and the remaining reserved tickets by code ID."""

    codes: Sequence[PromoCode]
    currency: str
    reserved: Mapping[str, int]


@dataclass(frozen=True, kw_only=True)
class PromoCodeManagement:
    """Manages promo codes for an event, a series or an organization.

    All methods that take a scope raise `ForbiddenError` unless the caller manages it,
    `NotFoundError` if the scope or the code does not exist, and `InvalidError` for invalid terms.
    """

    events: Events
    scopes: Scopes
    default_currency: str
    ticket_types: TicketTypes
    allotments: Allotments
    codes: MongoPromoCodes
    reserved_tickets: ReservedTickets
    revoked_codes: Revocations
    outbox: Outbox
    read_audit: audit.ReadAudit
    transaction: Transaction
    clock: Clock = utc_now

    async def create(
        self, caller: Identity, scope: Scope, text: str, terms: CodeTerms
    ) -> CodeReport:
        """Create a code with the given text.

        Raises:
            ConflictError: the text is taken, the event is over or has too many codes, or too few
                tickets are free for the reservation.
        """
        await self.scopes.check(caller, scope)
        text = domain.valid_text(text)

        async def work() -> PromoCode:
            await self._lock_for_new_codes(scope, 1)
            if await self.codes.find(key_of(scope), text):
                message = f"code: the {kind_of(scope)} already has the code {text}"
                raise ConflictError(message, code="promo-code-taken", field="code")
            code = self._new_code(caller, scope, text, await self._rules(scope, terms))
            code = await self.reserved_tickets.update(None, code)
            await self.codes.save(code)
            await audit.record_team_action(
                self.outbox, caller, "promo-code.create", code.id, code.text
            )
            return code

        return await self._report(scope, [await self.transaction(work)])

    async def generate(
        self,
        caller: Identity,
        scope: Scope,
        terms: CodeTerms,
        *,
        count: int,
        prefix: str,
        key: str | None,
    ) -> tuple[str, Sequence[str]]:
        """Generate codes with the same terms, and return the batch ID and their sorted texts.

        Repeating the idempotency `key` returns the same codes.

        Raises:
            KeyReusedError: the key was used for another request.
            ConflictError: the event is over, or would have too many codes.
        """
        await self.scopes.check(caller, scope)
        texts = domain.generate(prefix, count)
        scoped_key = idempotency.scoped(key_of(scope), uuid.uuid4().hex if key is None else key)
        batch_id = f"batch_{uuid.uuid5(_BATCH_ID_NAMESPACE, scoped_key)}"
        digest = hashlib.sha256(msgspec.json.encode([terms, count, prefix])).hexdigest()

        async def work() -> Sequence[str]:
            if existing := [
                code async for code in self.codes.iter_by_event(key_of(scope), batch_id)
            ]:
                if existing[0].batch_digest != digest:
                    raise KeyReusedError("Idempotency-Key: was used for other codes")
                return [code.text for code in existing]
            await self._lock_for_new_codes(scope, count)
            rules = await self._rules(scope, terms)
            codes = [self._new_code(caller, scope, text, rules) for text in texts]
            await self.codes.insert_many(
                [replace(code, batch_id=batch_id, batch_digest=digest) for code in codes]
            )
            await audit.record_team_action(self.outbox, caller, *_audited("generate-codes", scope))
            return texts

        return batch_id, sorted(await self.transaction(work))

    async def update(
        self, caller: Identity, scope: Scope, code_id: str, terms: CodeTerms, *, is_disabled: bool
    ) -> CodeReport:
        """Replace a code's terms. Existing orders keep their discount.

        Raises:
            ConflictError: too few tickets are free for the reservation.
        """
        await self.scopes.check(caller, scope)

        async def work() -> PromoCode:
            before = await self._get(scope, code_id)
            rules = await self._rules(scope, terms, before.rules)
            code = replace(
                before,
                rules=rules,
                is_disabled=is_disabled,
                added_by=caller.acting_user(),
                version=before.version + 1,
            )
            code = await self.reserved_tickets.update(before, code)
            await self.codes.save(code)
            if is_disabled and not before.is_disabled:
                await self._record_revocation(before)
            await audit.record_team_action(
                self.outbox, caller, "promo-code.update", code_id, code.text
            )
            return code

        return await self._report(scope, [await self.transaction(work)])

    async def disable(self, caller: Identity, scope: Scope, code_ids: Sequence[str]) -> None:
        """Disable codes, and release their reserved tickets."""
        await self.scopes.check(caller, scope)

        async def work() -> None:
            for code_id in code_ids:
                code = await self._get(scope, code_id)
                await self._record_revocation(code)
                await self._disable(code_id, code.version)
            await audit.record_team_action(self.outbox, caller, *_audited("disable-codes", scope))

        await self.transaction(work)

    async def delete(self, caller: Identity, scope: Scope, code_id: str) -> None:
        """Delete an unused code, and release its reserved tickets.

        Raises:
            ConflictError: an order uses the code.
        """
        await self.scopes.check(caller, scope)

        async def work() -> None:
            code = await self._get(scope, code_id)
            if code.uses:
                message = "orders use this code: disable it instead"
                raise ConflictError(message, code="promo-code-in-use")
            await self.reserved_tickets.release(code)
            await self.codes.delete(code_id)
            await self._record_revocation(code)
            await audit.record_team_action(
                self.outbox, caller, "promo-code.delete", code_id, code.text
            )

        await self.transaction(work)

    async def list_by_scope(
        self, caller: Identity, scope: Scope, prefix: str, window: Window
    ) -> tuple[CodeReport, int]:
        """Return a page of the codes that start with a prefix, newest first, and their number."""
        await self.scopes.check(caller, scope)
        prefix = domain.normalized(prefix)
        codes = await self.codes.list_by_event(key_of(scope), prefix, window)
        return await self._report(scope, codes), await self.codes.count(key_of(scope), prefix)

    async def export(
        self, caller: Identity, scope: Scope, batch_id: str | None
    ) -> tuple[AsyncIterator[PromoCode], str, ZoneInfo]:
        """Return a scope's codes or one batch, and the currency and time zone to show."""
        await self.scopes.check(caller, scope)
        await self.read_audit.record_export(caller, *_audited("export-codes", scope))
        zone = venue_zone(await self.events.get(scope) if isinstance(scope, str) else None)
        return self.codes.iter_by_event(key_of(scope), batch_id), await self._currency(scope), zone

    async def list_reusable(self, event_id: str) -> Sequence[PromoCode]:
        """Return the codes that `copy` considers. The caller checks the permissions."""
        return [code for code in await self.codes.list_not_generated(event_id) if code.is_reusable]

    async def copy(self, caller: Identity, source_id: str, change: EventChange) -> None:
        """Add an event's reusable codes to its duplicate, unless it has them. No use is copied.

        Call this in a transaction that has locked the duplicate and checked the permissions.
        `change` leads from the original to the duplicate.
        """
        event_id = change.event_id
        types = await self.ticket_types.list_by_event(event_id)
        ids_by_name = {folded(item.name): item.id for item in types}
        type_ids = {
            item.id: ids_by_name[folded(item.name)]
            for item in await self.ticket_types.list_by_event(source_id)
            if folded(item.name) in ids_by_name
        }
        taken = {code.text async for code in self.codes.iter_by_event(event_id, None)}
        copies = [
            self._new_code(caller, event_id, code.text, rules)
            for code in await self.list_reusable(source_id)
            if code.text not in taken and (rules := code.rules_for_copy(change, type_ids))
        ]
        await self._lock_for_new_codes(event_id, len(copies))
        if plain := [code for code in copies if not code.rules.reservation]:
            await self.codes.insert_many(plain)
        for code in copies:
            if code.rules.reservation:
                await self.codes.save(await self._reserve_if_free(code))

    async def _reserve_if_free(self, code: PromoCode) -> PromoCode:
        try:
            return await self.reserved_tickets.update(None, code)
        except ConflictError:  # The original's quantity was lowered below its reservations.
            return replace(code, rules=replace(code.rules, reservation=None))

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Disable the codes that were disabled or deleted after a restore's target."""
        async for subject in self.revoked_codes.restored():
            code_id, _separator, version = subject.partition(":")
            await self.transaction(partial(self._disable, code_id, int(version)))

    async def _record_revocation(self, code: PromoCode) -> None:
        # The version lets a restore skip a code that was enabled again before its target.
        await self.revoked_codes.add(f"{code.id}:{code.version}")

    async def _disable(self, code_id: str, revoked_version: int) -> None:
        code = await self.codes.get(code_id)
        if code is not None and code.version <= revoked_version:
            code = await self.reserved_tickets.release(code)
            await self.codes.save(replace(code, is_disabled=True, version=revoked_version + 1))

    async def _lock_for_new_codes(self, scope: Scope, count: int) -> None:
        # The lock conflicts with concurrent requests for the same text or idempotency key.
        event = await self.scopes.lock(scope)
        if event is not None and event.is_over:
            raise ConflictError("eventId: ticket sales are closed", field="eventId")
        if await self.codes.count(key_of(scope)) + count > MAX_CODES:
            message = f"the {kind_of(scope)} can have at most {MAX_CODES} promo codes"
            raise ConflictError(message, code="too-many-promo-codes")

    def _new_code(self, caller: Identity, scope: Scope, text: str, rules: Rules) -> PromoCode:
        return PromoCode(
            id=f"code_{uuid.uuid4()}",
            event_id=key_of(scope),
            organization_id=scope.organization_id if isinstance(scope, Standing) else None,
            text=text,
            rules=rules,
            created_at=self.clock(),
            added_by=caller.acting_user(),
        )

    async def _get(self, scope: Scope, code_id: str) -> PromoCode:
        code = await self.codes.get(code_id)
        if code is None or not is_managed_in(scope, code.event_id):
            raise NotFoundError("no such promo code")
        return code

    async def _rules(self, scope: Scope, terms: CodeTerms, stored: Rules | None = None) -> Rules:
        if isinstance(scope, Standing):
            return self._standing_rules(terms)
        if terms.rules.type_names:
            message = "ticketTypeNames: a code of one event takes ticketTypeIds"
            raise InvalidError(message, field="ticketTypeNames")
        types = await self.ticket_types.list_by_event(scope)
        current_ids = {ticket_type.id for ticket_type in types if ticket_type.zone is None}
        # A code stays editable after one of its ticket types was withdrawn.
        if not set(terms.rules.type_ids) <= {*current_ids, *(stored.type_ids if stored else ())}:
            message = "ticketTypeIds: expected ticket types of this event"
            raise InvalidError(message, field="ticketTypeIds")
        if terms.amount and not types and stored is None:
            message = "amountOff: create a ticket type first, which sets the currency"
            raise InvalidError(message, field="amountOff")
        currency = currency_of(types)
        if terms.amount and terms.rules.currency not in {None, currency}:
            message = f"currency: expected {currency}, the event's currency"
            raise InvalidError(message, field="currency")
        rules = _with_discount(terms, currency)
        if rules.reservation and rules.reservation.type_id not in current_ids:
            return replace(rules, reservation=None)
        return rules

    def _standing_rules(self, terms: CodeTerms) -> Rules:
        if terms.rules.reservation:
            message = "reservation: only a code of one event can reserve tickets"
            raise InvalidError(message, field="reservation")
        if terms.rules.type_ids:
            message = "ticketTypeIds: a standing code takes ticketTypeNames"
            raise InvalidError(message, field="ticketTypeIds")
        if terms.amount and terms.rules.currency is None:
            raise InvalidError("currency: expected the currency of amountOff", field="currency")
        return _with_discount(terms, money.currency(terms.rules.currency or self.default_currency))

    async def _currency(self, scope: Scope) -> str:
        if isinstance(scope, Standing):
            return self.default_currency
        return currency_of(await self.ticket_types.list_by_event(scope))

    async def _report(self, scope: Scope, codes: Sequence[PromoCode]) -> CodeReport:
        allotment_ids = [code.allotment_id for code in codes if code.allotment_id]
        allotments = await self.allotments.get_many(allotment_ids) if allotment_ids else []
        reserved = {allotment.owner_id: allotment.remaining for allotment in allotments}
        return CodeReport(codes, await self._currency(scope), reserved)


def _with_discount(terms: CodeTerms, currency: str) -> Rules:
    rules = replace(
        terms.rules,
        rate=money.basis_points("percentOff", terms.percent, maximum=100),
        amount=money.minor("amountOff", terms.amount, currency),
        currency=currency if terms.amount else None,
    )
    rules.check()
    return rules


def _audited(verb: str, scope: Scope) -> tuple[str, str]:
    """Return the action and the target ID of an audit entry about several codes."""
    if isinstance(scope, Standing):
        return f"organization.{verb}", scope.organization_id
    return f"event.{verb}", scope
