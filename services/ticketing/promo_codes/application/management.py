"""Creating, generating, editing, listing and deleting an event's promo codes."""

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
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Allotments, Events, TicketTypes
from services.ticketing.core.domain import money
from services.ticketing.core.domain.events import venue_zone
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.promo_codes import domain
from services.ticketing.promo_codes.application.reserved_tickets import ReservedTickets
from services.ticketing.promo_codes.domain import MAX_CODES, PromoCode, Rules
from services.ticketing.promo_codes.storage import MongoPromoCodes

_BATCH_ID_NAMESPACE = uuid.UUID("5c2e9a41-7b0d-5f63-8e14-a9d3c6b07f52")


class CodeTerms(NamedTuple):
    """The organizer's settings for a code: rules without a discount, and the discount as entered.

    Args:
        amount: the discount per order, in major units of the event's currency.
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
    """Manages promo codes for an event's creator.

    All methods that take a caller raise `ForbiddenError` unless the caller created the event,
    `NotFoundError` if the event or the code does not exist, and `InvalidError` for invalid terms.
    """

    events: Events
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
        self, caller: Identity, event_id: str, text: str, terms: CodeTerms
    ) -> CodeReport:
        """Create a code with the given text.

        Raises:
            ConflictError: the text is taken, the event is over or has too many codes, or too few
                tickets are free for the reservation.
        """
        await self._check_seller(caller, event_id)
        text = domain.valid_text(text)

        async def work() -> PromoCode:
            await self._lock_for_new_codes(event_id, 1)
            if await self.codes.find(event_id, text):
                message = f"code: the event already has the code {text}"
                raise ConflictError(message, code="promo-code-taken", field="code")
            code = self._new_code(caller, event_id, text, await self._rules(event_id, terms))
            code = await self.reserved_tickets.update(None, code)
            await self.codes.save(code)
            await audit.record_team_action(
                self.outbox, caller, "promo-code.create", code.id, code.text
            )
            return code

        return await self._report(event_id, [await self.transaction(work)])

    async def generate(
        self,
        caller: Identity,
        event_id: str,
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
        await self._check_seller(caller, event_id)
        texts = domain.generate(prefix, count)
        scoped_key = idempotency.scoped(event_id, uuid.uuid4().hex if key is None else key)
        batch_id = f"batch_{uuid.uuid5(_BATCH_ID_NAMESPACE, scoped_key)}"
        digest = hashlib.sha256(msgspec.json.encode([terms, count, prefix])).hexdigest()

        async def work() -> Sequence[str]:
            if existing := [code async for code in self.codes.iter_by_event(event_id, batch_id)]:
                if existing[0].batch_digest != digest:
                    raise KeyReusedError("Idempotency-Key: was used for other codes")
                return [code.text for code in existing]
            await self._lock_for_new_codes(event_id, count)
            rules = await self._rules(event_id, terms)
            codes = [self._new_code(caller, event_id, text, rules) for text in texts]
            await self.codes.insert_many(
                [replace(code, batch_id=batch_id, batch_digest=digest) for code in codes]
            )
            await audit.record_team_action(self.outbox, caller, "event.generate-codes", event_id)
            return texts

        return batch_id, sorted(await self.transaction(work))

    async def update(
        self, caller: Identity, event_id: str, code_id: str, terms: CodeTerms, *, is_disabled: bool
    ) -> CodeReport:
        """Replace a code's terms. Existing orders keep their discount.

        Raises:
            ConflictError: too few tickets are free for the reservation.
        """
        await self._check_seller(caller, event_id)

        async def work() -> PromoCode:
            before = await self._get(event_id, code_id)
            rules = await self._rules(event_id, terms, before.rules)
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

        return await self._report(event_id, [await self.transaction(work)])

    async def disable(self, caller: Identity, event_id: str, code_ids: Sequence[str]) -> None:
        """Disable codes, and release their reserved tickets."""
        await self._check_seller(caller, event_id)

        async def work() -> None:
            for code_id in code_ids:
                code = await self._get(event_id, code_id)
                await self._record_revocation(code)
                await self._disable(code_id, code.version)
            await audit.record_team_action(self.outbox, caller, "event.disable-codes", event_id)

        await self.transaction(work)

    async def delete(self, caller: Identity, event_id: str, code_id: str) -> None:
        """Delete an unused code, and release its reserved tickets.

        Raises:
            ConflictError: an order uses the code.
        """
        await self._check_seller(caller, event_id)

        async def work() -> None:
            code = await self._get(event_id, code_id)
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

    async def list_by_event(
        self, caller: Identity, event_id: str, prefix: str, window: Window
    ) -> tuple[CodeReport, int]:
        """Return a page of the codes that start with a prefix, newest first, and their number."""
        await self._check_seller(caller, event_id)
        prefix = domain.normalized(prefix)
        codes = await self.codes.list_by_event(event_id, prefix, window)
        return await self._report(event_id, codes), await self.codes.count(event_id, prefix)

    async def export(
        self, caller: Identity, event_id: str, batch_id: str | None
    ) -> tuple[AsyncIterator[PromoCode], str, ZoneInfo]:
        """Return an event's codes or one batch, and the event's currency and time zone."""
        await self._check_seller(caller, event_id)
        await self.read_audit.record_export(caller, "event.export-codes", event_id)
        zone = venue_zone(await self.events.get(event_id))
        return self.codes.iter_by_event(event_id, batch_id), await self._currency(event_id), zone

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

    async def _check_seller(self, caller: Identity, event_id: str) -> None:
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)

    async def _lock_for_new_codes(self, event_id: str, count: int) -> None:
        # The lock conflicts with concurrent requests for the same text or idempotency key.
        event = await self.events.lock(event_id)
        if event is None or event.is_over:
            raise ConflictError("eventId: ticket sales are closed", field="eventId")
        if await self.codes.count(event_id) + count > MAX_CODES:
            message = f"an event has at most {MAX_CODES} promo codes"
            raise ConflictError(message, code="too-many-promo-codes")

    def _new_code(self, caller: Identity, event_id: str, text: str, rules: Rules) -> PromoCode:
        code_id = f"code_{uuid.uuid4()}"
        return PromoCode(
            id=code_id,
            event_id=event_id,
            text=text,
            rules=rules,
            created_at=self.clock(),
            added_by=caller.acting_user(),
        )

    async def _get(self, event_id: str, code_id: str) -> PromoCode:
        code = await self.codes.get(code_id)
        if code is None or code.event_id != event_id:
            raise NotFoundError("no such promo code")
        return code

    async def _rules(self, event_id: str, terms: CodeTerms, stored: Rules | None = None) -> Rules:
        types = await self.ticket_types.list_by_event(event_id)
        current_ids = {ticket_type.id for ticket_type in types}
        # A code stays editable after one of its ticket types was withdrawn.
        if not set(terms.rules.type_ids) <= {*current_ids, *(stored.type_ids if stored else ())}:
            message = "ticketTypeIds: expected ticket types of this event"
            raise InvalidError(message, field="ticketTypeIds")
        if terms.amount and not types and stored is None:
            message = "amountOff: create a ticket type first, which sets the currency"
            raise InvalidError(message, field="amountOff")
        currency = currency_of(types)
        rules = replace(
            terms.rules,
            rate=money.basis_points("percentOff", terms.percent, maximum=100),
            amount=money.minor("amountOff", terms.amount, currency),
            currency=currency if terms.amount else None,
        )
        rules.check()
        if rules.reservation and rules.reservation.type_id not in current_ids:
            return replace(rules, reservation=None)
        return rules

    async def _currency(self, event_id: str) -> str:
        return currency_of(await self.ticket_types.list_by_event(event_id))

    async def _report(self, event_id: str, codes: Sequence[PromoCode]) -> CodeReport:
        allotment_ids = [code.allotment_id for code in codes if code.allotment_id]
        allotments = await self.allotments.get_many(allotment_ids) if allotment_ids else []
        reserved = {allotment.owner_id: allotment.remaining for allotment in allotments}
        return CodeReport(codes, await self._currency(event_id), reserved)
