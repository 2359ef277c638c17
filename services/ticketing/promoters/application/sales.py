"""Reports the sales and commissions of promoters, to the organizer and to each promoter."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from services.contracts.errors import NotFoundError, UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Restrictions
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.application.scopes import Scopes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import Scope, Standing, standing_scopes
from services.ticketing.core.domain.secrets import secret_digest
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.promoters.domain import MAX_NIGHTS, Promoter, PromoterTotals, by_currency
from services.ticketing.promoters.storage import MongoPromoters


class PromoterSales(NamedTuple):
    """A promoter with their totals in each currency. There is at least one."""

    promoter: Promoter
    totals: Sequence[PromoterTotals]


class NightSales(NamedTuple):
    """A promoter's totals for one event. A hidden or deleted event has no details."""

    event: Event
    totals: PromoterTotals


class OwnSales(NamedTuple):
    """What a promoter sees: their event, or else the latest events that they have sold for."""

    sales: PromoterSales
    event: Event | None = None
    nights: Sequence[NightSales] = ()


@dataclass(frozen=True, kw_only=True)
class PromoterReports:
    """Reads the totals of promoters. `default_currency` is that of a total without sales."""

    events: Events
    scopes: Scopes
    ticket_types: TicketTypes
    orders: Orders
    promoters: MongoPromoters
    restrictions: Restrictions
    default_currency: str

    async def list_sales(self, caller: Identity, scope: Scope) -> Sequence[PromoterSales]:
        """Return a scope's promoters with their totals, oldest first.

        An event also lists its standing promoters with their totals for it, unless the caller is
        limited to some events.

        Raises:
            ForbiddenError: the caller does not manage the scope.
            NotFoundError: the event is unknown.
        """
        await self.scopes.check(caller, scope)
        if isinstance(scope, Standing):
            promoters = await self.promoters.list_by_scopes([scope])
            totals = await self.promoters.totals_by_event([item.id for item in promoters])
            return [self._summed(item, list(totals[item.id].values())) for item in promoters]
        event = await get_event(self.events, scope, caller.user_id)
        wider = standing_scopes(event) if caller.event_ids is None else []
        return await self._of_event(scope, await self.promoters.list_by_scopes([scope, *wider]))

    async def own_sales(self, token: str) -> OwnSales:
        """Return the sales of the promoter who has this secret.

        Raises:
            UnauthenticatedError: no promoter has this secret.
            NotFoundError: the event is deleted, or an administrator has hidden it or its organizer.
        """
        promoter = await self.promoters.find_by_token(secret_digest(token))
        if promoter is None:
            message = "Authorization: expected 'Bearer <promoter token>', ask for a new link"
            raise UnauthenticatedError(message, code="unknown-promoter")
        scope = promoter.scope
        if isinstance(scope, Standing):
            return await self._standing_sales(promoter)
        event = await self.events.get(scope)
        if event is None or self._is_hidden(scope, event):
            raise NotFoundError("no such event")
        (sales,) = await self._of_event(scope, [promoter])
        return OwnSales(sales, event)

    async def _standing_sales(self, promoter: Promoter) -> OwnSales:
        if promoter.organization_id in self.restrictions.active.hidden_users:
            raise NotFoundError("no such organizer")
        totals = (await self.promoters.totals_by_event([promoter.id]))[promoter.id]
        events = {
            event_id: Event(date=event.date) if self._is_hidden(event_id, event) else event
            for event_id, event in (await self.events.get_many(list(totals))).items()
        }
        nights = [NightSales(events.get(key, Event()), item) for key, item in totals.items()]
        nights.sort(key=lambda night: night.event.date or "", reverse=True)
        return OwnSales(self._summed(promoter, list(totals.values())), nights=nights[:MAX_NIGHTS])

    def _is_hidden(self, event_id: str, event: Event) -> bool:
        return event.stays_hidden or self.restrictions.active.hides_event(
            event_id, event.creator_id
        )

    def _summed(self, promoter: Promoter, totals: Sequence[PromoterTotals]) -> PromoterSales:
        currency = promoter.commission and promoter.commission.currency
        empty = PromoterTotals(currency or self.default_currency)
        return PromoterSales(promoter, by_currency(totals) or [empty])

    async def _of_event(
        self, event_id: str, promoters: Sequence[Promoter]
    ) -> Sequence[PromoterSales]:
        totals = await self.promoters.totals_of_event(event_id, promoters)
        currency = await self.orders.currency(event_id) or currency_of(
            await self.ticket_types.list_by_event(event_id)
        )
        empty = PromoterTotals(currency)
        return [PromoterSales(item, [totals.get(item.id, empty)]) for item in promoters]
