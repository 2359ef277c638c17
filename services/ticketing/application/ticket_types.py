"""What is sold for an event: making, reading, changing and withdrawing ticket types."""

import uuid
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import msgspec
from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    UnavailableError,
)
from services.kit import worker_pool
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.ticketing.application import outgoing_messages
from services.ticketing.application.ports import NewEvents, PaymentProvider, Ports, Rates
from services.ticketing.domain import money, ticket_types
from services.ticketing.domain.events import Event, begins
from services.ticketing.domain.ticket_types import MAX_PRICE, MAX_TYPES, Phase, TicketType

POLL_SECONDS = 5.0


class PhaseTerms(msgspec.Struct, frozen=True):
    """A price, in the currency's major unit, that counts until a moment."""

    until: datetime
    price: float


class Terms(msgspec.Struct, frozen=True, kw_only=True):
    """What an organization says of a type; what is unset stays as it is, or has its default.

    Args:
        price: in the currency's major unit; with `phases` the one after them, without them the
            present one, which clients that know of no phases read and write back.
        quantity: how many tickets there are in all.
    """

    price: float
    quantity: int
    description: str | UnsetType | None = UNSET
    currency: str | UnsetType = UNSET
    sale_start: datetime | UnsetType | None = UNSET
    sale_end: datetime | UnsetType | None = UNSET
    phases: Sequence[PhaseTerms] | UnsetType = UNSET
    buyer_limit: int | UnsetType | None = UNSET


@dataclass(frozen=True, kw_only=True)
class TicketTypeUseCases(Ports):
    """The use cases, on ports.

    Args:
        rates: of currencies.
        new_events: those that no message has told of yet.
        provider: takes the money; it charges nothing below some price.
    """

    rates: Rates
    new_events: NewEvents
    provider: PaymentProvider | None
    require_verified_email: bool = False

    async def create(self, caller: Identity, event_id: str, name: str, terms: Terms) -> TicketType:
        """Make a type and tell of it.

        Raises:
            InvalidError: names the field.
            ForbiddenError: somebody else's event, or one that is not known (yet).
            ConflictError: the event has a type of this name, or too many, or is over.
            UnavailableError: nobody can tell whether there is such an event.
        """
        checked = ticket_types.name(name)
        await self._learn(event_id)
        latest = await self._latest_event(event_id, terms)

        async def work() -> TicketType:
            event = await self._own(caller, event_id)
            if event.is_over:
                raise ConflictError(f"eventId: {_why_over(event)}", field="eventId")
            others = await self.types.of_event(event_id)
            if any(texts.folded(one.name) == texts.folded(checked) for one in others):
                raise ConflictError(f"type: the event has {checked} already")
            if len(others) >= MAX_TYPES:
                raise ConflictError(f"an event has at most {MAX_TYPES} ticket types")
            new = TicketType(
                id=f"ett_{uuid.uuid4()}",
                event_id=event_id,
                name=checked,
                price=0,
                currency=money.DEFAULT_CURRENCY,
                capacity=0,
                free=0,
                created_at=self.clock(),
                is_open=event.is_on_sale,
            )
            made = await self._with_terms(new.rescheduled(begins(latest or event)), terms, others)
            self._check_may_charge(caller, made)
            await self.types.insert(made)
            message = outgoing_messages.type_created(made, self.clock())
            await self.outbox.append(message, key=made.id, version=made.version)
            return made

        return await self.transaction(work)

    async def change(self, caller: Identity, type_id: str, terms: Terms) -> TicketType:
        """Change a type and publish the change. Held and sold tickets stay valid.

        Who holds tickets pays the price at which they were held.

        Raises:
            InvalidError: names the field.
            ForbiddenError: somebody else's.
            NotFoundError: no such type.
        """
        latest = await self._latest_event((await self._type(caller, type_id)).event_id, terms)

        async def work() -> TicketType:
            before = await self._type(caller, type_id)
            event = await self._own(caller, before.event_id)
            if event.is_over and terms.quantity > before.total:
                words = f"quantity: expected at most {before.total}, as {_why_over(event)}"
                raise InvalidError(words, field="quantity")
            types = await self.types.of_event(before.event_id)
            others = [one for one in types if one.id != type_id]
            current = before.rescheduled(begins(latest or event))
            changed = await self._with_terms(current, terms, others)
            self._check_may_charge(caller, changed)
            return await self.save_type(changed)

        return await self.transaction(work)

    def _check_may_charge(self, caller: Identity, ticket_type: TicketType) -> None:
        # This also applies to drafts, so that the events service needs no check when it publishes.
        is_paid = ticket_type.price or any(phase.price for phase in ticket_type.phases)
        if is_paid and self.require_verified_email:
            caller.check_verified_email()

    async def _latest_event(self, event_id: str, terms: Terms) -> Event | None:
        """Fetch the event from the events service if the terms contain dates.

        An editor saves the event and then its ticket types. If the dates were tied to the
        replica's outdated start, they would be moved a second time when `event.updated` arrives.
        """
        if terms.sale_start or terms.sale_end or terms.phases:
            with suppress(UnavailableError):
                return await self.new_events.get(event_id)
        return None

    async def run(self) -> None:
        """Publish changes of price and availability that time and sales cause, until cancelled."""
        await worker_pool.run(self.reprice_next, size=1, poll_seconds=POLL_SECONDS)

    async def reprice_next(self) -> bool:
        """Publish one changed price or availability, and return whether there was one."""

        async def work() -> bool:
            one = await self.types.repriced(self.clock())
            if one is not None:
                await self.save_type(one)
            return one is not None

        return await self.transaction(work)

    async def _with_terms(
        self,
        before: TicketType,
        terms: Terms,
        others: Sequence[TicketType],
    ) -> TicketType:
        if not 1 <= terms.quantity <= ticket_types.MAX_QUANTITY:
            expected = f"expected a whole number from 1 to {ticket_types.MAX_QUANTITY}"
            raise InvalidError(f"quantity: {expected}", field="quantity")
        currency = await self._currency(before, terms, others)
        if before.phases and terms.phases is UNSET and currency != before.currency:
            raise InvalidError(f"phases: expected their prices in {currency}", field="phases")
        has_limit = currency == money.DEFAULT_CURRENCY
        least = 0 if self.provider is None else self.provider.min_charge(currency)
        limits = {"least": least, "maximum": MAX_PRICE if has_limit else money.MAX_AMOUNT}
        fields: dict[str, Any] = {
            "description": terms.description
            if terms.description is UNSET
            else ticket_types.description(terms.description),
            "sale_start": terms.sale_start,
            "sale_end": terms.sale_end,
            "buyer_limit": terms.buyer_limit,
            "phases": terms.phases
            if terms.phases is UNSET
            else ticket_types.phases([_phase(one, currency, limits) for one in terms.phases]),
        }
        given = {name: value for name, value in fields.items() if value is not UNSET}
        changed = replace(before.resized(terms.quantity), currency=currency, **given)
        price = money.minor("price", terms.price, currency, **limits)
        ticket_types.check_period(changed.sale_start, changed.sale_end)
        if terms.phases is UNSET:
            return changed.costing(price, self.clock())
        return replace(changed, price=price)

    async def _currency(
        self, before: TicketType, terms: Terms, others: Sequence[TicketType]
    ) -> str:
        """Return the currency of a type: one for the whole event, fixed by its first order."""
        fixed = others[0].currency if others else await self.orders.currency(before.event_id)
        wanted = before.currency if terms.currency is UNSET else money.currency(terms.currency)
        if fixed is not None and terms.currency is not UNSET and wanted != fixed:
            raise InvalidError(f"currency: expected {fixed}, as the event has it", field="currency")
        return fixed or wanted

    async def withdraw(self, caller: Identity, type_id: str) -> None:
        """Sell no more tickets of a type; those that were sold are taken back and paid back.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: no such type.
            ConflictError: tickets of it were used, or are being paid.
        """

        async def work() -> None:
            one = await self._type(caller, type_id)
            await self._own(caller, one.event_id)
            await self._withdraw([one])

        await self.transaction(work)

    async def withdraw_all(self, caller: Identity, event_id: str) -> None:
        """Do the same with all types of an event.

        Raises:
            ForbiddenError, ConflictError: as `withdraw`.
        """

        async def work() -> None:
            await self._own(caller, event_id)
            await self._withdraw(await self.types.of_event(event_id))

        await self.transaction(work)

    async def _withdraw(self, types: Sequence[TicketType]) -> None:
        for one in types:
            if one.held or await self.orders.has_used(one):
                raise ConflictError(f"{one.name}: tickets of it were used, or are being paid")
        for one in types:
            await self.remove(one)
        await self.types.close([one.id for one in types], "CANCELLED")

    async def get(self, visitor: Identity | None, type_id: str) -> TicketType:
        """Return a type.

        Raises:
            ForbiddenError: the event is not public.
            NotFoundError: no such type.
        """
        one = await self._type(visitor, type_id)
        (await self.event(one.event_id, _id(visitor))).check_visible(_id(visitor))
        return one

    async def of_event(self, visitor: Identity | None, event_id: str) -> Sequence[TicketType]:
        """Return what is sold for an event, the first made first.

        Raises:
            ForbiddenError: it is not public.
            NotFoundError: there is none.
            UnavailableError: nobody can tell whether there is.
        """
        await self.visible_event(visitor, event_id)
        return await self.types.of_event(event_id)

    async def visible_event(self, visitor: Identity | None, event_id: str) -> Event:
        """Return an event that the visitor may see, also before any message has told of it.

        Errors are as in `of_event`.
        """
        event = await self.events.get(event_id) or await self.new_events.get(event_id)
        if event is None or event.is_hidden_from(_id(visitor)):
            raise NotFoundError("no such event")
        event.check_visible(_id(visitor))
        return event

    async def _learn(self, event_id: str) -> None:
        """Store an event that is not known yet; what a message says of it counts for more."""
        if await self.events.get(event_id) is not None:
            return
        event = await self.new_events.get(event_id)
        if event is None:
            return

        async def work() -> None:
            await self.keep_event(event_id, event, 0)

        await self.transaction(work)

    async def events_priced(
        self, least: float | None, most: float | None, currency: str, asked: Window
    ) -> tuple[Sequence[str], int]:
        """Return ids of events for which tickets of some price are sold, and how many there are.

        Args:
            least: in the major unit, ``None`` for any.
            most: as `least`.
            currency: theirs; prices in others are converted.
            asked: which part of the list.

        Raises:
            InvalidError: no currency that can be sold in.
        """
        code = money.currency(currency)
        ranges = []
        if least is not None or most is not None:
            ranges = list(self.rates.ranges(least or 0, most, code))
        found = await self.types.events_priced(ranges, asked)
        return found, await self.types.count_events(ranges)

    async def _type(self, visitor: Identity | None, type_id: str) -> TicketType:
        ticket_type = await self.types.get(type_id)
        event = await self.events.get(ticket_type.event_id) if ticket_type else None
        if ticket_type is None or event is None or event.is_hidden_from(_id(visitor)):
            raise NotFoundError("no such ticket type")
        return ticket_type

    async def _own(self, caller: Identity, event_id: str) -> Event:
        """Return the caller's event, which nobody else changes before the transaction has ended."""
        event = await self.events.lock(event_id)
        if event is None:
            raise ForbiddenError("eventId: is not yours")
        event.check_seller(caller.user_id)
        return event


def _phase(terms: PhaseTerms, currency: str, limits: Mapping[str, int]) -> Phase:
    price = money.minor("phases", terms.price, currency, **limits)
    return Phase(until=terms.until, price=price)


def _why_over(event: Event) -> str:
    return f"the event is {event.status.lower()}: nothing more is sold for it"


def _id(visitor: Identity | None) -> str | None:
    return None if visitor is None else visitor.user_id
