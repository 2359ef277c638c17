"""Manages an event's promoters, and reports their sales."""

import secrets
import uuid
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError, UnauthenticatedError
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit import audit
from services.kit.erasure import Erased
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.ticketing.core.application.event_replica import get_event, lock_own_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.secrets import secret_digest
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.promoters.domain import (
    MAX_PROMOTERS,
    Promoter,
    PromoterTotals,
    valid_name,
    valid_ref,
)
from services.ticketing.promoters.storage import MongoPromoters

TOKEN_PREFIX = "promoter_"  # noqa: S105 - the public part of a token
TOKEN_BYTES = 32


class PromoterSales(NamedTuple):
    """A promoter with their totals, and the currency of the revenue."""

    promoter: Promoter
    totals: PromoterTotals
    currency: str


@dataclass(frozen=True, kw_only=True)
class PromoterUseCases:
    """Manages promoters and reads their sales.

    All methods that take a caller raise `ForbiddenError` unless the caller created the event, and
    `NotFoundError` if the event or the promoter does not exist.
    """

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    promoters: MongoPromoters
    app_url: str
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def create(
        self, caller: Identity, event_id: str, *, name: str, ref: str
    ) -> tuple[Promoter, str]:
        """Add a promoter, and return it with the secret URL of its sales.

        Raises:
            InvalidError: the name or the `ref` is invalid.
            ConflictError: the `ref` is taken, or the event has too many promoters.
        """
        token = _new_token()
        promoter = Promoter(
            id=f"promoter_{uuid.uuid4()}",
            event_id=event_id,
            organization_id=caller.user_id or "",
            name=valid_name(name),
            ref=valid_ref(ref),
            created_at=self.clock(),
            token_digest=secret_digest(token),
            added_by=caller.acting_user(),
        )

        async def work() -> None:
            await lock_own_event(self.events, event_id, caller.user_id)
            others = await self.promoters.list_by_event(event_id)
            if any(other.ref == promoter.ref for other in others):
                message = "ref: another promoter of this event has it"
                raise ConflictError(message, code="ref-taken", field="ref")
            if len(others) >= MAX_PROMOTERS:
                message = f"an event has at most {MAX_PROMOTERS} promoters"
                raise ConflictError(message, code="promoter-limit")
            await self.promoters.save(promoter)
            await audit.record_team_action(
                self.outbox, caller, "promoter.add", promoter.id, promoter.ref
            )

        await self.transaction(work)
        return promoter, self._sales_url(token)

    async def rename(self, caller: Identity, event_id: str, promoter_id: str, name: str) -> None:
        """Change a promoter's name. The `ref` cannot change, because shared links contain it."""

        async def work() -> None:
            promoter = await self._lock(caller, event_id, promoter_id)
            await self.promoters.save(replace(promoter, name=valid_name(name)))
            await audit.record_team_action(
                self.outbox, caller, "promoter.rename", promoter_id, promoter.ref
            )

        await self.transaction(work)

    async def replace_secret(
        self, caller: Identity, event_id: str, promoter_id: str
    ) -> tuple[Promoter, str]:
        """Revoke a promoter's secret URL, and return the promoter with a new one."""
        token = _new_token()

        async def work() -> Promoter:
            promoter = await self._lock(caller, event_id, promoter_id)
            await self._set_secret(caller, promoter, secret_digest(token))
            await audit.record_team_action(
                self.outbox, caller, "promoter.replace-secret", promoter_id, promoter.ref
            )
            return promoter

        return await self.transaction(work), self._sales_url(token)

    async def revoke_secret(self, caller: Identity, event_id: str, promoter_id: str) -> None:
        """Revoke a promoter's secret URL. Orders with the promoter's `ref` still count."""

        async def work() -> None:
            promoter = await self._lock(caller, event_id, promoter_id)
            await self._set_secret(caller, promoter, None)
            await audit.record_team_action(
                self.outbox, caller, "promoter.revoke-secret", promoter_id, promoter.ref
            )

        await self.transaction(work)

    async def _set_secret(self, caller: Identity, promoter: Promoter, digest: str | None) -> None:
        if promoter.token_digest is not None:
            await self.promoters.revoke_token(promoter.token_digest)
        changed = replace(promoter, token_digest=digest, added_by=caller.acting_user())
        await self.promoters.save(changed)

    async def delete(self, caller: Identity, event_id: str, promoter_id: str) -> None:
        """Delete a promoter and revoke their secret URL. Their orders are unchanged."""

        async def work() -> None:
            promoter = await self._lock(caller, event_id, promoter_id)
            await self.promoters.delete(promoter_id)
            await audit.record_team_action(
                self.outbox, caller, "promoter.remove", promoter_id, promoter.ref
            )

        await self.transaction(work)

    async def list_sales(self, caller: Identity, event_id: str) -> Sequence[PromoterSales]:
        """Return an event's promoters with their totals, oldest first."""
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        return await self._sales(event_id, await self.promoters.list_by_event(event_id))

    async def own_sales(self, token: str) -> tuple[PromoterSales, Event]:
        """Return the totals and the event of the promoter who has this secret.

        Raises:
            UnauthenticatedError: no promoter has this secret.
            NotFoundError: the event is deleted, or an administrator has hidden it.
        """
        promoter = await self.promoters.find_by_token(secret_digest(token))
        if promoter is None:
            message = "Authorization: expected 'Bearer <promoter token>', ask for a new link"
            raise UnauthenticatedError(message, code="unknown-promoter")
        event_id = promoter.event_id
        event = await self.events.get(event_id)
        if (
            event is None
            or event.stays_hidden
            or self.restrictions.active.hides_event(event_id, event.creator_id)
        ):
            raise NotFoundError("no such event")
        (sales,) = await self._sales(event_id, [promoter])
        return sales, event

    async def _sales(self, event_id: str, promoters: Sequence[Promoter]) -> Sequence[PromoterSales]:
        totals = await self.promoters.totals(promoters)
        currency = await self.orders.currency(event_id) or currency_of(
            await self.ticket_types.list_by_event(event_id)
        )
        return [
            PromoterSales(promoter, totals.get(promoter.ref, PromoterTotals()), currency)
            for promoter in promoters
        ]

    async def _lock(self, caller: Identity, event_id: str, promoter_id: str) -> Promoter:
        await lock_own_event(self.events, event_id, caller.user_id)
        promoter = await self.promoters.get(promoter_id)
        if promoter is None or promoter.event_id != event_id:
            raise NotFoundError("no such promoter")
        return promoter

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
            yield Item(
                {
                    "eventId": promoter.event_id,
                    "name": promoter.name,
                    "ref": promoter.ref,
                    "createdAt": instant_text(promoter.created_at),
                }
            )


def _new_token() -> str:
    return TOKEN_PREFIX + secrets.token_urlsafe(TOKEN_BYTES)
