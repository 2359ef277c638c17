"""The three-way merge of an event's add-ons, which are matched by name like its ticket types."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.contracts.sale_setup import Result, SettingChange, ValueChange
from services.ticketing.add_ons.domain.terms import AddOnSetup
from services.ticketing.core.domain import money
from services.ticketing.core.domain.add_ons import MAX_ADD_ONS, AddOn
from services.ticketing.sale_setups.domain import merge


@dataclass(kw_only=True)
class AddOnPlan:
    """The writes that give an event the add-ons of a setup. `Plan` describes the other fields."""

    base: dict[str, AddOnSetup] = field(default_factory=dict)
    saved: list[AddOn] = field(default_factory=list)
    deleted: list[AddOn] = field(default_factory=list)
    changes: list[SettingChange] = field(default_factory=list)
    starts_charging: bool = False

    def note(self, result: Result, name: str, values: Sequence[ValueChange] = ()) -> None:
        """Record what happens to an add-on."""
        self.changes.append(SettingChange("add-on", result, name, tuple(values)))


def plan_add_ons(
    event_id: str,
    current: Sequence[AddOn],
    *,
    base: Sequence[AddOnSetup],
    wanted: Sequence[AddOnSetup],
    currency: str | None,
    now: datetime,
) -> AddOnPlan:
    """Return what a setup changes on an event whose tickets are sold in `currency`."""
    received = {setup.key: setup for setup in base}
    missing = {setup.key: setup for setup in wanted}
    plan = AddOnPlan(base=dict(missing))
    for add_on in current:
        key = AddOnSetup.of(add_on).key
        if setup := missing.pop(key, None):
            _plan_update(plan, add_on, received.get(key), setup)
        elif key in received:
            _plan_removal(plan, add_on, received[key])
    count = len(current) - len(plan.deleted)
    for key, setup in missing.items():
        if key in received:  # The organizer has removed it from this event.
            plan.note("kept", setup.name)
        elif setup.currency != currency or count >= MAX_ADD_ONS:
            del plan.base[key]
            plan.note("blocked", setup.name)
        else:
            count += 1
            # Add-ons are listed by this time, which is stored in milliseconds.
            plan.saved.append(setup.created_for(event_id, now + timedelta(milliseconds=count)))
            plan.starts_charging |= setup.price > 0
            plan.note("added", setup.name)
    return plan


def _plan_update(
    plan: AddOnPlan, add_on: AddOn, unedited: AddOnSetup | None, wanted: AddOnSetup
) -> None:
    current = AddOnSetup.of(add_on)
    updates, keeps_edits = merge(current, unedited, wanted, AddOnSetup.__struct_fields__)
    if keeps_edits:
        plan.note("kept", add_on.name)
    if not updates:
        return
    try:
        changed = replace(current, **updates).applied_to(add_on)
    except ConflictError:
        changed = None
    if changed is None or wanted.currency != add_on.currency:
        plan.base[wanted.key] = unedited or current
        plan.note("blocked", add_on.name)
        return
    plan.saved.append(changed)
    plan.starts_charging |= changed.price > 0 and not add_on.price
    currency = add_on.currency
    values = [
        ValueChange(
            money.major(add_on.price, currency), money.major(changed.price, currency), currency
        ),
        ValueChange(add_on.capacity, changed.capacity),
    ]
    plan.note("changed", add_on.name, [value for value in values if value.before != value.after])


def _plan_removal(plan: AddOnPlan, add_on: AddOn, unedited: AddOnSetup) -> None:
    if AddOnSetup.of(add_on) == unedited and add_on.taken <= 0:
        plan.deleted.append(add_on)
        plan.note("removed", add_on.name)
    else:
        plan.base[unedited.key] = unedited
        plan.note("blocked" if AddOnSetup.of(add_on) == unedited else "kept", add_on.name)
