"""Lets an organizer offer add-ons, and reports their sales."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import msgspec

from services.contracts.errors import ConflictError, NotFoundError
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.add_ons.domain.sales import Conflict, Tally
from services.ticketing.add_ons.domain.terms import AddOnSetup, Terms
from services.ticketing.add_ons.storage import MongoAddOnOrders
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.event_replica import (
    get_own_event,
    lock_own_event,
)
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain.add_ons import MAX_ADD_ONS, AddOn
from services.ticketing.core.storage.add_ons import MongoAddOns
from services.ticketing.door.storage.devices import MongoDevices

MAX_CONFLICTS: Final = 100


class AddOnSales(msgspec.Struct, frozen=True, kw_only=True):
    """An event's add-ons with their figures (see `Tally`), and the latest conflicts."""

    add_ons: Sequence[AddOn]
    figures: Mapping[str, Counter[str]]
    conflicts: Sequence[Conflict]
    device_names: Mapping[str, str]


@dataclass(frozen=True, kw_only=True)
class AddOnUseCases:
    """Except for `list_all`, only an event's creator may call these methods.

    They raise `ForbiddenError` for other callers, and `NotFoundError` for an unknown event.

    Args:
        min_charge: returns the payment provider's minimum charge in a currency.
    """

    events: Events
    ticket_types: TicketTypes
    ticket_type_use_cases: TicketTypeUseCases
    add_ons: MongoAddOns
    add_on_orders: MongoAddOnOrders
    devices: MongoDevices
    min_charge: Callable[[str], int]
    require_verified_email: bool
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def list_all(self, visitor: Identity | None, event_id: str) -> Sequence[AddOn]:
        """Return the add-ons of an event that a visitor may see, whether or not on sale."""
        await self.ticket_type_use_cases.visible_event(visitor, event_id)
        return await self.add_ons.list_by_event(event_id)

    async def create(self, caller: Identity, event_id: str, terms: Terms) -> AddOn:
        """Create an add-on in the currency of the event's ticket types.

        Raises:
            InvalidError: a field is invalid.
            ConflictError: the name is taken, the event is over, has no ticket type or has too many
                add-ons, or the caller may not charge.
        """
        await self.ticket_type_use_cases.ensure_replicated(event_id)
        await get_own_event(self.events, event_id, caller.user_id)
        if terms.price:
            await self._check_may_charge(caller)

        async def work() -> AddOn:
            event = await lock_own_event(self.events, event_id, caller.user_id)
            if event.is_over:
                raise ConflictError("eventId: the event is over", field="eventId")
            setup = await self._validated(event_id, terms)
            others = await self.add_ons.list_by_event(event_id)
            setup.check_unique(others)
            if len(others) >= MAX_ADD_ONS:
                message = f"an event has at most {MAX_ADD_ONS} add-ons"
                raise ConflictError(message, code="too-many-add-ons")
            add_on = setup.created_for(event_id, self.clock())
            await self.add_ons.save(add_on)
            await self._audit(caller, "add-on.create", add_on)
            return add_on

        return await self.transaction(work)

    async def change(self, caller: Identity, event_id: str, add_on_id: str, terms: Terms) -> AddOn:
        """Replace an add-on's terms. `create` and `AddOnSetup.applied_to` have the errors."""
        await get_own_event(self.events, event_id, caller.user_id)
        # An organizer whose account was restricted must still be able to stop or correct a sale.
        if terms.price and not (await self._get(event_id, add_on_id)).price:
            await self._check_may_charge(caller)

        async def work() -> AddOn:
            await lock_own_event(self.events, event_id, caller.user_id)
            before = await self._get(event_id, add_on_id)
            setup = await self._validated(event_id, terms)
            add_ons = await self.add_ons.list_by_event(event_id)
            setup.check_unique([other for other in add_ons if other.id != add_on_id])
            add_on = setup.applied_to(before)
            await self.add_ons.save(add_on)
            await self._audit(caller, "add-on.update", add_on)
            return add_on

        return await self.transaction(work)

    async def delete(self, caller: Identity, event_id: str, add_on_id: str) -> None:
        """Delete an add-on.

        Raises:
            ConflictError: units are sold or reserved.
        """

        async def work() -> None:
            await lock_own_event(self.events, event_id, caller.user_id)
            add_on = await self._get(event_id, add_on_id)
            if add_on.taken > 0:
                message = "the add-on has been ordered: take it off sale instead"
                raise ConflictError(message, code="add-on-ordered")
            await self.add_ons.delete(add_on_id)
            await self._audit(caller, "add-on.delete", add_on)

        await self.transaction(work)

    async def sales(self, caller: Identity, event_id: str) -> AddOnSales:
        """Return all of an event's add-ons with their sales."""
        await get_own_event(self.events, event_id, caller.user_id)
        add_ons = await self.add_ons.list_by_event(event_id)
        tally = Tally()
        if add_ons:
            async for order in self.add_on_orders.iter_by_event(event_id):
                tally.add(order)
        conflicts = sorted(tally.conflicts, key=lambda item: item.redemption.at, reverse=True)
        devices = await self.devices.list_by_event(event_id) if conflicts else ()
        return AddOnSales(
            add_ons=add_ons,
            figures=tally.figures,
            conflicts=conflicts[:MAX_CONFLICTS],
            device_names={device.id: device.name for device in devices},
        )

    async def _check_may_charge(self, caller: Identity) -> None:
        if self.require_verified_email:
            caller.check_verified_email()
        if error := await self.ticket_type_use_cases.find_charge_error(caller.as_user()):
            raise error

    async def _get(self, event_id: str, add_on_id: str) -> AddOn:
        add_on = await self.add_ons.get(add_on_id)
        if add_on is None or add_on.event_id != event_id:
            raise NotFoundError("no such add-on")
        return add_on

    async def _validated(self, event_id: str, terms: Terms) -> AddOnSetup:
        types = await self.ticket_types.list_by_event(event_id)
        if not types:
            raise ConflictError("the event needs a ticket type first", code="no-ticket-types")
        currency = types[0].currency
        return terms.validated(currency, self.min_charge(currency))

    async def _audit(self, caller: Identity, action: str, add_on: AddOn) -> None:
        await audit.record_team_action(
            self.outbox, caller, action, add_on.id, add_on.name, event_id=add_on.event_id
        )
