"""Adds, changes, copies and removes the promoters of an event, a series or an organization."""

import secrets
import uuid
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit import audit
from services.kit.erasure import Erased
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.ports import TicketTypes
from services.ticketing.core.application.scopes import Scopes
from services.ticketing.core.domain import money
from services.ticketing.core.domain.commissions import Commission
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import (
    Scope,
    Standing,
    is_managed_in,
    key_of,
    kind_of,
    standing_scopes,
)
from services.ticketing.core.domain.secrets import secret_digest
from services.ticketing.promoters.domain import MAX_PROMOTERS, Promoter, valid_name, valid_ref
from services.ticketing.promoters.storage import MongoPromoters

TOKEN_PREFIX = "promoter_"  # noqa: S105 - the public part of a token
TOKEN_BYTES = 32


class CommissionTerms(NamedTuple):
    """A commission as the organizer entered it. The amount is in major units."""

    percent: float = 0
    amount: float = 0
    currency: str | None = None


@dataclass(frozen=True, kw_only=True)
class PromoterUseCases:
    """Manages promoters.

    All methods that take a scope raise `ForbiddenError` unless the caller manages it, and
    `NotFoundError` if the scope or the promoter does not exist.
    """

    scopes: Scopes
    ticket_types: TicketTypes
    promoters: MongoPromoters
    app_url: str
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def create(
        self,
        caller: Identity,
        scope: Scope,
        *,
        name: str,
        ref: str,
        commission: CommissionTerms | None = None,
    ) -> tuple[Promoter, str]:
        """Add a promoter, and return it with the secret URL of its sales.

        Raises:
            InvalidError: the name, the `ref` or the commission is invalid.
            ConflictError: the `ref` is taken in a scope that overlaps this one, or the scope has
                too many promoters.
        """
        await self.scopes.check(caller, scope)
        token = _new_token()
        promoter = Promoter(
            id=f"promoter_{uuid.uuid4()}",
            event_id=key_of(scope),
            organization_id=caller.as_user(),
            name=valid_name(name),
            ref=valid_ref(ref),
            commission=await self._commission(scope, commission),
            created_at=self.clock(),
            token_digest=secret_digest(token),
            added_by=caller.acting_user(),
        )

        async def work() -> None:
            event = await self.scopes.lock(scope)
            others = await self._lock_and_list_with_wider(scope, event)
            # Otherwise one of the two promoters would get the other's sales.
            is_taken = any(other.ref == promoter.ref for other in others)
            if is_taken or await self._is_taken_within(scope, promoter.ref):
                message = f"ref: another promoter of this {kind_of(scope)} has it"
                raise ConflictError(message, code="ref-taken", field="ref")
            _check_limit(scope, others, added=1)
            await self.promoters.save(promoter)
            await self._audit(caller, "promoter.add", promoter)

        await self.transaction(work)
        return promoter, self._sales_url(token)

    async def update(
        self,
        caller: Identity,
        scope: Scope,
        promoter_id: str,
        *,
        name: str,
        commission: CommissionTerms | UnsetType | None = UNSET,
    ) -> None:
        """Change a promoter's name and commission. Existing orders keep their commission.

        The `ref` cannot change, because shared links contain it.
        """

        async def work() -> None:
            before = await self._get(caller, scope, promoter_id)
            after = replace(before, name=valid_name(name))
            if commission is not UNSET:
                after = replace(after, commission=await self._commission(scope, commission))
            await self.promoters.save(after)
            if after.name != before.name:
                await self._audit(caller, "promoter.rename", after)
            if after.commission != before.commission:
                await self._audit(caller, "promoter.set-commission", after)

        await self.transaction(work)

    async def replace_secret(
        self, caller: Identity, scope: Scope, promoter_id: str
    ) -> tuple[Promoter, str]:
        """Revoke a promoter's secret URL, and return the promoter with a new one."""
        token = _new_token()

        async def work() -> Promoter:
            promoter = await self._get(caller, scope, promoter_id)
            await self._set_secret(caller, promoter, secret_digest(token))
            await self._audit(caller, "promoter.replace-secret", promoter)
            return promoter

        return await self.transaction(work), self._sales_url(token)

    async def revoke_secret(self, caller: Identity, scope: Scope, promoter_id: str) -> None:
        """Revoke a promoter's secret URL. Orders with the promoter's `ref` still count."""

        async def work() -> None:
            promoter = await self._get(caller, scope, promoter_id)
            await self._set_secret(caller, promoter, None)
            await self._audit(caller, "promoter.revoke-secret", promoter)

        await self.transaction(work)

    async def _set_secret(self, caller: Identity, promoter: Promoter, digest: str | None) -> None:
        if promoter.token_digest is not None:
            await self.promoters.revoke_token(promoter.token_digest)
        changed = replace(promoter, token_digest=digest, added_by=caller.acting_user())
        await self.promoters.save(changed)

    async def delete(self, caller: Identity, scope: Scope, promoter_id: str) -> None:
        """Delete a promoter and revoke their secret URL. Their orders are unchanged."""

        async def work() -> None:
            promoter = await self._get(caller, scope, promoter_id)
            await self.promoters.delete(promoter_id)
            await self._audit(caller, "promoter.remove", promoter)

        await self.transaction(work)

    async def count(self, scope: Scope) -> int:
        """Count a scope's own promoters. The caller checks the permissions."""
        return len(await self.promoters.list_by_scopes([scope]))

    async def copy(self, caller: Identity, source_id: str, event_id: str, event: Event) -> None:
        """Add an event's promoters to its duplicate, unless their `ref` already counts there.

        The copies have no secret. Call this in a transaction that has locked the duplicate and
        checked the permissions.
        """
        others = await self._lock_and_list_with_wider(event_id, event)
        taken = {other.ref for other in others}
        originals = await self.promoters.list_by_event(source_id)
        copies = [
            replace(
                original,
                id=f"promoter_{uuid.uuid4()}",
                event_id=event_id,
                created_at=self.clock(),
                token_digest=None,
                added_by=caller.acting_user(),
            )
            for original in originals
            if original.ref not in taken
        ]
        _check_limit(event_id, others, added=len(copies))
        for promoter in copies:
            await self.promoters.save(promoter)

    async def _is_taken_within(self, scope: Scope, ref: str) -> bool:
        """Return whether a narrower scope that can still sell tickets has a `ref`."""
        if not isinstance(scope, Standing):
            return False
        scopes = await self.promoters.scopes_with_ref(scope.organization_id, ref)
        # A series can always get another night.
        if not scope.series_id and any(isinstance(item, Standing) for item in scopes):
            return True
        events = await self.scopes.events.get_many([key for key in scopes if isinstance(key, str)])
        return any(not item.is_over and scope in standing_scopes(item) for item in events.values())

    async def _lock_and_list_with_wider(
        self, scope: Scope, event: Event | None
    ) -> Sequence[Promoter]:
        if event:
            # This makes the concurrent addition of a standing promoter conflict.
            await self.scopes.lock(Standing(event.creator_id))
        wider = standing_scopes(event) if event else []
        if isinstance(scope, Standing) and scope.series_id:
            wider = [Standing(scope.organization_id)]
        return await self.promoters.list_by_scopes([scope, *wider])

    async def _commission(self, scope: Scope, terms: CommissionTerms | None) -> Commission | None:
        if terms is None or not (terms.percent or terms.amount):
            return None
        if terms.percent and terms.amount:
            raise InvalidError("commission: expected percent or amount", field="commission")
        if terms.percent:
            return Commission(rate=money.basis_points("commission", terms.percent, maximum=100))
        if terms.currency not in money.DIGITS:
            message = "commission: expected a supported currency for the amount"
            raise InvalidError(message, field="commission")
        types = await self.ticket_types.list_by_event(scope) if isinstance(scope, str) else ()
        if types and types[0].currency != terms.currency:
            message = f"commission: expected an amount in {types[0].currency}, the event's currency"
            raise InvalidError(message, field="commission")
        amount = money.minor("commission", terms.amount, terms.currency)
        return Commission(amount=amount, currency=terms.currency)

    async def _get(self, caller: Identity, scope: Scope, promoter_id: str) -> Promoter:
        await self.scopes.check(caller, scope)
        promoter = await self.promoters.get(promoter_id)
        if promoter is None or not is_managed_in(scope, promoter.event_id):
            raise NotFoundError("no such promoter")
        return promoter

    async def _audit(self, caller: Identity, action: str, promoter: Promoter) -> None:
        await audit.record_team_action(self.outbox, caller, action, promoter.id, promoter.ref)

    def _sales_url(self, token: str) -> str:
        return f"{self.app_url}/promoter#{token}"


@dataclass(frozen=True, kw_only=True)
class PromoterData:
    """Exports and erases the promoters that an organization has added."""

    promoters: MongoPromoters

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's promoters, up to the transaction's write limit."""
        return Erased({"promoters": await self.promoters.delete_by_organization(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an organization's promoters, without their secrets."""
        yield Section(name="promoters", about="The promoters that you or your team added.")
        async for promoter in self.promoters.iter_by_organization(user_id):
            scope = promoter.scope
            yield Item(
                {
                    "eventId": scope if isinstance(scope, str) else None,
                    "seriesId": scope.series_id if isinstance(scope, Standing) else None,
                    "name": promoter.name,
                    "ref": promoter.ref,
                    "commission": _exported(promoter.commission),
                    "createdAt": instant_text(promoter.created_at),
                }
            )


def _exported(commission: Commission | None) -> dict[str, object] | None:
    if commission is None:
        return None
    if commission.currency is None:
        return {"percent": commission.rate / 100}
    amount = money.major(commission.amount, commission.currency)
    return {"amount": amount, "currency": commission.currency}


def _check_limit(scope: Scope, promoters: Sequence[Promoter], *, added: int) -> None:
    if sum(item.event_id == key_of(scope) for item in promoters) + added > MAX_PROMOTERS:
        message = f"the {kind_of(scope)} can have at most {MAX_PROMOTERS} promoters"
        raise ConflictError(message, code="promoter-limit")


def _new_token() -> str:
    return TOKEN_PREFIX + secrets.token_urlsafe(TOKEN_BYTES)
