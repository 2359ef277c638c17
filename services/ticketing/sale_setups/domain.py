"""Sale setups, and the three-way merge that applies one to an event (ADR 121)."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from typing import Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.sale_setup import Setting
from services.ticketing.add_ons.domain.terms import AddOnSetup
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.refund_policies import RefundPolicy
from services.ticketing.core.domain.ticket_types import DoorTerms, Phase, TicketType
from services.ticketing.core.domain.zones import Zone
from services.ticketing.door.domain.settings import DEFAULT_GATE, DoorSettings
from services.ticketing.door.domain.verdicts import Gate, Reentry

# The fields of `Event` that a setup has too.
EVENT_SETTINGS: Final[Mapping[str, Setting]] = {
    "capacity": "capacity",
    "buyer_limit": "buyer-limit",
    "refund_policy": "refund-policy",
    "blocks_transfers": "transfer-policy",
    "blocks_resale": "resale-policy",
}


class TypeSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of a `TicketType` that its organizer chooses."""

    name: str
    currency: str
    description: str | None
    price: int
    phases: tuple[Phase, ...]
    capacity: int
    sale_start: datetime | None
    sale_end: datetime | None
    buyer_limit: int | None
    vat_rate: int
    passes_fee: bool
    is_hidden: bool
    serves_waiting_lists: bool
    door_terms: DoorTerms | None = None
    zone: Zone | None = None

    @classmethod
    def of(cls, ticket_type: TicketType) -> "TypeSetup":
        """Return the setup of a ticket type."""
        return cls(**{name: getattr(ticket_type, name) for name in cls.__struct_fields__})

    @property
    def key(self) -> str:
        """What identifies the type across events. A name is unique in an event and never edited."""
        return texts.folded(self.name)

    @property
    def is_paid(self) -> bool:
        """Whether the ticket has a price in any phase, or the zone has a deposit."""
        if self.zone is not None:
            return self.zone.has_deposit
        return bool(self.price) or any(phase.price for phase in self.phases)

    def applied_to(self, ticket_type: TicketType) -> TicketType:
        """Return a ticket type with this setup. Its held and sold tickets are unchanged."""
        return replace(ticket_type.resized(self.capacity), **msgspec.structs.asdict(self))

    def moved_with(self, change: EventChange) -> "TypeSetup":
        """Return a copy whose times have the same distance from another start."""
        phases = tuple(
            replace(phase, until=change.moved(phase.until)) if phase.ends_at else phase
            for phase in self.phases
        )
        return replace(
            self,
            phases=phases,
            sale_start=self.sale_start and change.moved(self.sale_start),
            sale_end=self.sale_end and change.moved(self.sale_end),
        )


class GateSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A `Gate` that names its ticket types by `TypeSetup.key`."""

    id: str
    name: str
    type_keys: tuple[str, ...] | None = None


class DoorSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of `DoorSettings` that the organizer chooses. Devices are no part of it."""

    gates: tuple[GateSetup, ...] = (GateSetup(id=DEFAULT_GATE.id, name=DEFAULT_GATE.name),)
    valid_from: datetime | None = None
    valid_until: datetime | None = None
    reentry: Reentry = "never"
    is_strict: bool = False
    capacity: int | None = None

    @classmethod
    def of(cls, settings: DoorSettings, types: Sequence[TicketType]) -> "DoorSetup":
        """Return the setup of a door. Its gates name only the given ticket types."""
        keys = type_keys(types)
        gates = tuple(
            GateSetup(id=gate.id, name=gate.name, type_keys=_translated(gate.type_ids, keys))
            for gate in settings.gates
        )
        fields = {name: getattr(settings, name) for name in cls.__struct_fields__}
        return cls(**{**fields, "gates": gates})

    def to_settings(self, event_id: str, types: Sequence[TicketType]) -> DoorSettings:
        """Return the door settings of an event that has these ticket types."""
        type_ids = {texts.folded(ticket_type.name): ticket_type.id for ticket_type in types}
        gates = tuple(
            Gate(id=gate.id, name=gate.name, type_ids=_translated(gate.type_keys, type_ids))
            for gate in self.gates
        )
        return DoorSettings(id=event_id, **{**msgspec.structs.asdict(self), "gates": gates})

    def as_stored_for(self, event: Event, types: Sequence[TicketType]) -> "DoorSetup":
        """Return a copy without the ticket types and the times that do not apply to an event."""
        return DoorSetup.of(self.to_settings("", types).applicable_to(event), types)


def with_type_names(
    questions: Sequence[Question], names: Mapping[str, str]
) -> tuple[Question, ...]:
    """Replace the ticket types' IDs with their keys, or the reverse.

    A question that is limited to ticket types outside `names` is left out.
    """
    renamed = (replace(item, type_ids=_translated(item.type_ids, names)) for item in questions)
    return tuple(question for question in renamed if question.type_ids != ())


def type_keys(types: Sequence[TicketType]) -> dict[str, str]:
    """Return the `TypeSetup.key` of each ticket type, by ID."""
    return {ticket_type.id: texts.folded(ticket_type.name) for ticket_type in types}


def _translated(keys: Sequence[str] | None, values: Mapping[str, str]) -> tuple[str, ...] | None:
    return None if keys is None else tuple(values[key] for key in keys if key in values)


class SaleSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What an event sells and how.

    Args:
        date: the start that the times belong to, as in `Event`.
        questions: the checkout questions. Their `type_ids` are `TypeSetup.key` values.
    """

    date: str | None = None
    time_zone: str | None = None
    types: tuple[TypeSetup, ...] = ()
    capacity: int | None = None
    buyer_limit: int | None = None
    refund_policy: RefundPolicy = ()
    blocks_transfers: bool = False
    blocks_resale: bool = False
    questions: tuple[Question, ...] = ()
    door: DoorSetup = DoorSetup()
    add_ons: tuple[AddOnSetup, ...] = ()

    @classmethod
    def of(cls, event: Event, types: Sequence[TicketType], door: DoorSettings) -> "SaleSetup":
        """Return the setup of an event, without the ticket types that are about to be withdrawn."""
        start = start_time(event)
        types = [item.rescheduled(start) for item in types if item.withdrawal_due_at is None]
        return cls(
            date=event.date,
            time_zone=event.time_zone,
            types=tuple(map(TypeSetup.of, types)),
            questions=with_type_names(event.questions, type_keys(types)),
            door=DoorSetup.of(door.applicable_to(event), types),
            **{name: getattr(event, name) for name in EVENT_SETTINGS},
        )

    @property
    def is_paid(self) -> bool:
        """Whether any ticket type or add-on has a price."""
        return any(item.is_paid for item in self.types) or any(item.price for item in self.add_ons)

    def moved_to(self, event: Event) -> "SaleSetup":
        """Return a copy whose times have the same distance from an event's start, on its clock."""
        before = Event(date=self.date, time_zone=self.time_zone)
        change = EventChange(event_id="", before=before, after=event, at=datetime.min)  # noqa: DTZ901 - not read
        door = replace(
            self.door,
            valid_from=self.door.valid_from and change.moved(self.door.valid_from),
            valid_until=self.door.valid_until and change.moved(self.door.valid_until),
        )
        types = tuple(item.moved_with(change) for item in self.types)
        return replace(self, date=event.date, time_zone=event.time_zone, types=types, door=door)

    def unedited(self, ticket_type: TicketType) -> TypeSetup | None:
        """Return the setup that a type has unless it was edited since this setup was applied."""
        key = texts.folded(ticket_type.name)
        applied = next((item for item in self.types if item.key == key), None)
        if applied is None:
            return None
        # The event may have moved since, which moves a type's times by their own rule.
        start = datetime.fromisoformat(self.date).replace(tzinfo=UTC) if self.date else None
        original = replace(applied.applied_to(ticket_type), event_start=start)
        return TypeSetup.of(original.rescheduled(ticket_type.event_start))


class StoredSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The setup of a series, or the setup that an event last received.

    Args:
        id: the ID of the series or of the event.
    """

    id: str
    organization_id: str
    setup: SaleSetup


class Merge(NamedTuple):
    """The fields that take a new value, and whether an edited field keeps another one."""

    updates: dict[str, Any]
    keeps_edits: bool


def merge(current: object, base: object | None, wanted: object, fields: Sequence[str]) -> Merge:
    """Compare fields three ways. A field that differs from `base`, or has none, was edited."""
    differing = [name for name in fields if getattr(current, name) != getattr(wanted, name)]
    updates = {
        name: getattr(wanted, name)
        for name in differing
        if base is not None and getattr(current, name) == getattr(base, name)
    }
    return Merge(updates, len(updates) < len(differing))
