"""Applies a sale setup to an event, without undoing its edits or affecting its sold tickets."""

import uuid
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import timedelta

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.contracts.sale_setup import Result, Setting, SettingChange, ValueChange
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.add_ons.domain.terms import AddOnSetup
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain import money, ticket_types
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.ticket_types import MAX_TYPES, TicketType
from services.ticketing.core.storage.add_ons import MongoAddOns
from services.ticketing.door.application.management import DoorManagement
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.sale_setups.application.add_ons import AddOnPlan, plan_add_ons
from services.ticketing.sale_setups.domain import (
    EVENT_SETTINGS,
    DoorSetup,
    SaleSetup,
    StoredSetup,
    TypeSetup,
    merge,
    type_keys,
    with_type_names,
)
from services.ticketing.sale_setups.storage import MongoSaleSetups

# A type's name identifies it, and its currency is that of the event.
TYPE_FIELDS = [name for name in TypeSetup.__struct_fields__ if name not in {"name", "currency"}]


@dataclass(kw_only=True)
class Plan:
    """The writes that apply a setup to one event.

    Args:
        event: the event with its new sale settings.
        base: what the next merge compares the event with. A blocked field has the event's own
            value, so that it does not count as edited.
        types: the ticket types that the event will have.
        starts_charging: whether a paid type is added, or a free type gets a price.
    """

    event_id: str
    event: Event
    base: SaleSetup
    types: list[TicketType] = field(default_factory=list)
    created: list[TicketType] = field(default_factory=list)
    updated: list[TicketType] = field(default_factory=list)
    withdrawn: list[TicketType] = field(default_factory=list)
    door: DoorSettings | None = None
    add_ons: AddOnPlan = field(default_factory=AddOnPlan)
    changes: list[SettingChange] = field(default_factory=list)
    starts_charging: bool = False

    def note(
        self, setting: Setting, result: Result, name: str = "", values: Sequence[ValueChange] = ()
    ) -> None:
        """Record what happens to a setting."""
        self.changes.append(SettingChange(setting, result, name, tuple(values)))

    def set_base(self, key: str, type_setup: TypeSetup | None) -> None:
        """Replace or remove a ticket type in `base`."""
        others = [item for item in self.base.types if item.key != key]
        self.base = replace(self.base, types=(*others, *([type_setup] if type_setup else [])))


@dataclass(frozen=True, kw_only=True)
class SetupMerger:
    """Reads setups from events and applies them. To write, lock the event in a transaction."""

    events: Events
    ticket_types: TicketTypes
    ticket_type_writer: TicketTypeWriter
    orders: Orders
    add_ons: MongoAddOns
    door_settings: SettingsStore
    door: DoorManagement
    setups: MongoSaleSetups
    payment_settings: PaymentSettings
    clock: Clock = utc_now

    async def read(self, event_id: str, event: Event) -> SaleSetup:
        """Return an event's current setup."""
        types = await self.ticket_types.list_by_event(event_id)
        setup = SaleSetup.of(event, types, await self.door_settings.get(event_id))
        add_ons = await self.add_ons.list_by_event(event_id)
        return replace(setup, add_ons=tuple(map(AddOnSetup.of, add_ons)))

    async def plan(
        self,
        event_id: str,
        event: Event,
        setup: SaleSetup,
        *,
        latest: Event | None = None,
        includes_door: bool = True,
    ) -> Plan:
        """Return what a setup changes on an event. Nothing is stored.

        `latest` is the event with a date that its local copy may not have yet. Ticket types record
        the start that their times belong to, so the message about that date moves only the door.
        """
        stored = await self.setups.get(event_id)
        base = stored.setup if stored else SaleSetup()
        latest = latest or event
        wanted = setup.moved_to(latest)
        plan = Plan(event_id=event_id, event=event, base=wanted)
        all_types = await self.ticket_types.list_all_by_event(event_id)
        types = [
            item.rescheduled(start_time(latest)) for item in all_types if not item.is_withdrawn
        ]
        await self._plan_types(plan, types, base, wanted)
        await self._plan_add_ons(plan, base, wanted)
        _plan_settings(plan, base, wanted, taken=sum(item.taken for item in all_types))
        _plan_questions(plan, base, wanted)
        base_door = base.moved_to(event).door
        if includes_door:
            await self._plan_door(plan, base_door, setup.moved_to(event).door)
        else:
            plan.base = replace(plan.base, door=base_door)
        return plan

    async def _plan_types(
        self, plan: Plan, types: Sequence[TicketType], base: SaleSetup, wanted: SaleSetup
    ) -> None:
        missing = {item.key: item for item in wanted.types}
        for ticket_type in types:
            unedited = base.unedited(ticket_type)
            if type_setup := missing.pop(texts.folded(ticket_type.name), None):
                self._plan_update(plan, ticket_type, unedited, type_setup, types)
            elif unedited is None:
                plan.types.append(ticket_type)
            else:
                await self._plan_removal(plan, ticket_type, unedited)
        received_keys = {item.key for item in base.types}
        order_currency = await self.orders.currency(plan.event_id)
        for type_setup in missing.values():
            currency = plan.types[0].currency if plan.types else order_currency
            if type_setup.key in received_keys:  # The organizer has removed it from this event.
                plan.note("ticket-type", "kept", type_setup.name)
            elif currency not in {None, type_setup.currency} or len(plan.types) >= MAX_TYPES:
                plan.set_base(type_setup.key, None)
                plan.note("ticket-type", "blocked", type_setup.name)
            else:
                self._plan_creation(plan, type_setup)

    def _plan_update(
        self,
        plan: Plan,
        before: TicketType,
        unedited: TypeSetup | None,
        wanted: TypeSetup,
        types: Sequence[TicketType],
    ) -> None:
        current = TypeSetup.of(before)
        updates, keeps_edits = merge(current, unedited, wanted, TYPE_FIELDS)
        allowed = dict(updates)
        if wanted.capacity < before.taken:
            allowed.pop("capacity", None)
        if before.zone and ("zone" not in allowed or not _keeps_booked_tables(before, wanted)):
            # The quantity of a zone follows from its tables.
            allowed.pop("zone", None)
            allowed.pop("capacity", None)
        after = replace(current, **allowed).applied_to(before)
        is_same_kind = (wanted.zone is None) == (before.zone is None)
        if wanted.currency != before.currency or not is_same_kind or not _is_valid(after):
            allowed = {}
            after = before
        if allowed:
            others = [other for other in types if other.id != before.id]
            after = ticket_types.with_first_chance(before, after, others, self.clock())
            plan.updated.append(after)
            plan.starts_charging |= after.is_paid and not before.is_paid
            plan.note("ticket-type", "changed", before.name, _changed_values(before, after))
        if keeps_edits:
            plan.note("ticket-type", "kept", before.name)
        if blocked := {name: getattr(current, name) for name in updates.keys() - allowed.keys()}:
            plan.set_base(wanted.key, replace(wanted, **blocked))
            plan.note("ticket-type", "blocked", before.name)
        plan.types.append(after)

    async def _plan_removal(self, plan: Plan, ticket_type: TicketType, unedited: TypeSetup) -> None:
        result: Result = "removed"
        if TypeSetup.of(ticket_type) != unedited:
            result = "kept"
        elif (
            ticket_type.taken
            or ticket_type.waiting
            or await self.orders.list_with_sold_tickets(ticket_type, 1)
        ):
            result = "blocked"
        plan.note("ticket-type", result, ticket_type.name)
        if result == "removed":
            plan.withdrawn.append(ticket_type)
        else:
            plan.types.append(ticket_type)
            plan.set_base(unedited.key, unedited)

    def _plan_creation(self, plan: Plan, type_setup: TypeSetup) -> None:
        now = self.clock()
        others = plan.types
        if not others:
            self.payment_settings.check_currency(type_setup.currency)
        blank = TicketType(
            id=f"ett_{uuid.uuid4()}",
            event_id=plan.event_id,
            name=type_setup.name,
            price=0,
            currency=type_setup.currency,
            fee=others[0].fee if others else self.payment_settings.fee(type_setup.currency),
            capacity=0,
            free=0,
            # Ticket types are listed by this time, which is stored in milliseconds.
            created_at=now + timedelta(milliseconds=len(plan.created)),
            is_open=plan.event.is_on_sale,
            is_unlisted=bool(plan.event.is_unlisted),
            event_capacity=plan.event.capacity,
        )
        ticket_type = type_setup.applied_to(
            blank.rescheduled(start_time(Event(date=plan.base.date)))
        )
        ticket_types.check_payable(ticket_type)
        ticket_type = ticket_types.with_first_chance(None, ticket_type, others, now)
        plan.created.append(ticket_type)
        plan.types.append(ticket_type)
        plan.starts_charging |= ticket_type.is_paid
        plan.note("ticket-type", "added", ticket_type.name)

    async def _plan_add_ons(self, plan: Plan, base: SaleSetup, wanted: SaleSetup) -> None:
        plan.add_ons = plan_add_ons(
            plan.event_id,
            await self.add_ons.list_by_event(plan.event_id),
            base=base.add_ons,
            wanted=wanted.add_ons,
            currency=plan.types[0].currency if plan.types else None,
            now=self.clock(),
        )
        plan.base = replace(plan.base, add_ons=tuple(plan.add_ons.base.values()))
        plan.changes += plan.add_ons.changes
        plan.starts_charging |= plan.add_ons.starts_charging

    async def _write_add_ons(self, plan: AddOnPlan) -> None:
        for add_on in plan.deleted:
            await self.add_ons.delete(add_on.id)
        for add_on in plan.saved:
            await self.add_ons.save(add_on)

    async def _plan_door(self, plan: Plan, base: DoorSetup, wanted: DoorSetup) -> None:
        event = plan.event
        stored = await self.door_settings.get(plan.event_id)
        current = DoorSetup.of(stored.applicable_to(event), plan.types)
        updates, keeps_edits = merge(
            current,
            base.as_stored_for(event, plan.types),
            wanted.as_stored_for(event, plan.types),
            DoorSetup.__struct_fields__,
        )
        blocked = {}
        for name, value in updates.items():
            changed = replace(current, **{name: value})
            settings = changed.to_settings(plan.event_id, plan.types)
            try:
                settings.check(event, {ticket_type.id for ticket_type in plan.types})
                plan.door = await self.door.checked_change(event, settings)
                current = changed
            except (ConflictError, InvalidError):
                blocked[name] = getattr(current, name)
        if plan.door is not None:
            plan.note("door", "changed")
        if keeps_edits:
            plan.note("door", "kept")
        if blocked:
            plan.base = replace(plan.base, door=replace(wanted, **blocked))
            plan.note("door", "blocked")

    async def write(self, plan: Plan) -> None:
        """Store a plan that was made in the current transaction."""
        for ticket_type in plan.withdrawn:
            await self.ticket_type_writer.withdraw(ticket_type)
        for ticket_type in plan.updated:
            await self.ticket_type_writer.update(ticket_type)
        for ticket_type in plan.created:
            await self.ticket_type_writer.create(ticket_type)
        await self._write_add_ons(plan.add_ons)
        await self._write_settings(plan)
        if plan.door is not None:
            await self.door_settings.save(plan.door)
        base = StoredSetup(id=plan.event_id, organization_id=plan.event.creator_id, setup=plan.base)
        await self.setups.save_for_event(base)

    async def _write_settings(self, plan: Plan) -> None:
        event_id = plan.event_id
        event = plan.event
        changed = {change.setting for change in plan.changes if change.result == "changed"}
        if "capacity" in changed:
            await self.events.set_capacity(event_id, event.capacity)
            # This writes every ticket type, so a concurrent sale conflicts with the plan's count.
            await self.ticket_types.set_event_capacity(event_id, event.capacity)
        if "buyer-limit" in changed:
            await self.events.set_buyer_limit(event_id, event.buyer_limit)
        if "refund-policy" in changed:
            await self.events.set_refund_policy(event_id, event.refund_policy)
        if "transfer-policy" in changed:
            await self.events.set_blocks_transfers(
                event_id, blocks_transfers=event.blocks_transfers
            )
        if "resale-policy" in changed:
            await self.events.set_blocks_resale(event_id, blocks_resale=event.blocks_resale)
        if "questions" in changed:
            await self.events.set_questions(event_id, event.questions)


def _plan_settings(plan: Plan, base: SaleSetup, wanted: SaleSetup, *, taken: int) -> None:
    for name, setting in EVENT_SETTINGS.items():
        updates, keeps_edits = merge(plan.event, base, wanted, [name])
        if keeps_edits:
            plan.note(setting, "kept")
        elif (capacity := updates.get("capacity")) is not None and capacity < taken:
            plan.base = replace(plan.base, capacity=plan.event.capacity)
            plan.note(setting, "blocked")
        elif updates:
            is_quantity = setting in {"capacity", "buyer-limit"}
            values = [ValueChange(getattr(plan.event, name), updates[name])] if is_quantity else []
            plan.event = replace(plan.event, **updates)
            plan.note(setting, "changed", values=values)


def _plan_questions(plan: Plan, base: SaleSetup, wanted: SaleSetup) -> None:
    """Merge the questions as one setting, compared by the ticket types that the event will have."""
    type_ids = {key: type_id for type_id, key in type_keys(plan.types).items()}
    own = with_type_names(plan.event.questions, type_keys(plan.types))
    current = with_type_names(own, type_ids)
    new = with_type_names(wanted.questions, type_ids)
    if current == new:
        return
    # The base is limited to the earlier ticket types, which a new type is not among.
    earlier_ids = {item.key: type_ids[item.key] for item in base.types if item.key in type_ids}
    if current != with_type_names(base.questions, earlier_ids):
        plan.note("questions", "kept")
        return
    plan.event = replace(plan.event, questions=new)
    plan.note("questions", "changed")


def _changed_values(before: TicketType, after: TicketType) -> list[ValueChange]:
    """Return the prices and the quantity that differ. Phases are compared only if none is added."""
    prices = [(before.price, after.price)]
    if len(before.phases) == len(after.phases):
        phases = zip(before.phases, after.phases, strict=True)
        prices = [*((old.price, new.price) for old, new in phases), *prices]
    currency = before.currency
    values = [
        ValueChange(money.major(old, currency), money.major(new, currency), currency)
        for old, new in dict.fromkeys(prices)
    ]
    values.append(ValueChange(before.capacity, after.capacity))
    return [value for value in values if value.before != value.after]


def _keeps_booked_tables(before: TicketType, wanted: TypeSetup) -> bool:
    """Return whether a zone has no bookings, or keeps all its tables."""
    if not before.taken or before.zone is None or wanted.zone is None:
        return True
    return set(before.zone.tables) <= set(wanted.zone.tables)


def _is_valid(ticket_type: TicketType) -> bool:
    """Return whether the event's own fields and the new ones fit together."""
    try:
        ticket_types.check_period(ticket_type.sale_start, ticket_type.sale_end)
        ticket_types.check_payable(ticket_type)
    except InvalidError:
        return False
    return True
