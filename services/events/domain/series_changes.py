"""Plans what a change of a series does to each of its upcoming nights. No I/O."""

import dataclasses
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import Any, Final

from msgspec.structs import replace

from services.contracts import nights
from services.events.domain.event import KEPT_IF_OMITTED, Event, EventValues, Status, naive
from services.events.domain.publication import Decision, Field, Occurrence
from services.events.domain.series import ATTRIBUTES, Series, hours_of

# Any other weekday is at most this far from a date.
MAX_SHIFT: Final = timedelta(days=3)


@dataclass(frozen=True, kw_only=True)
class Spread:
    """The fields of the night `source` that all later nights get."""

    source: Event
    fields: frozenset[Field]

    def reaches(self, occurrence: Occurrence) -> bool:
        """Return whether a night is later in the series than the source."""
        own = self.source.occurrence
        return own is not None and occurrence.slot > own.slot


@dataclass(frozen=True, kw_only=True)
class NightPlan:
    """What happens to one night.

    Attributes:
        occurrence: its new place in the series.
        values: the edit, which must pass the rules of any other edit. None deletes the draft.
        kept: the fields that it does not get, because they were edited on it.
        copied: the poster and the tickets, if it gets them.
    """

    event: Event
    occurrence: Occurrence
    values: EventValues | None
    kept: tuple[Field, ...] = ()
    copied: tuple[Field, ...] = ()


def differing_fields(series: Series, night: Event) -> list[Field]:
    """Return the fields in which a night differs from its series, except the tickets."""
    edited = night.occurrence.edited if night.occurrence else ()
    fields: set[Field] = {field for field in edited if field in {Field.POSTER, Field.CO_HOSTS}}
    for field, name in ATTRIBUTES.items():
        if getattr(night, name) != getattr(series.template, name):
            fields.add(field)
    if night.date is not None:
        # Compare instants, because a change of the clocks alters the hours of an unedited night.
        regular = series.hours.on(nights.night_of(night.date, night.time_zone))
        if (night.date, night.end_date) != regular or night.time_zone != series.hours.time_zone:
            fields.add(Field.TIME)
    return [field for field in Field if field in fields]


def with_spread(series: Series, spread: Spread) -> Series:
    """Return a copy of a series whose new nights get the fields of a spread."""
    hours = hours_of(spread.source) if Field.TIME in spread.fields else series.hours
    template = series.template.with_fields_of(spread.source, spread.fields)
    return replace(series, template=template, hours=hours)


def plan(
    old: Series,
    new: Series,
    events: Sequence[Event],
    *,
    spread: Spread | None,
    committed_ids: Collection[str],
    now: datetime,
) -> tuple[Series, list[NightPlan]]:
    """Return the series with its new slots, and a plan for each night that has not started.

    A night that the rule no longer includes takes the rule's nearest free date. Without one, a
    draft is deleted. A published night is never removed, because an order can arrive at any time.
    The old rule continues until the week in which the new one starts.

    Args:
        old: the series before the change.
        new: the series with its new rule and template.
        events: its upcoming nights, earliest first.
        spread: the fields that later nights get, if any.
        committed_ids: the nights that have orders or a waiting list. They are never moved.
        now: the current time.
    """
    if new.rule.starts_on != old.rule.starts_on:
        last = new.rule.starts_on - MAX_SHIFT - timedelta(days=1)
        new = replace(new, earlier_dates=tuple(old.dates(old.tonight(now), last)))
    plans = []
    for event in events:
        occurrence = event.occurrence
        has_started = event.date is not None and event.date <= naive(now)
        if occurrence is None or has_started or event.status is Status.CANCELLED:
            continue
        is_committed = event.has_orders or event.id in committed_ids
        slot: date | None = occurrence.slot
        if new.rule != old.rule:
            others = [other for other in events if other is not event]
            slot = _slot_under(old, new, occurrence, others, now)
        if slot is None and event.status is Status.DRAFT and not is_committed:
            new = new.with_slots(now, (), freed=[occurrence.slot])
            plans.append(NightPlan(event=event, occurrence=occurrence, values=None))
            continue
        if slot is None:
            occurrence = replace(occurrence, decision=Decision.CANCEL)
        elif new.rule != old.rule and occurrence.decision is Decision.CANCEL:
            occurrence = replace(occurrence, decision=None)
        is_shifted = slot not in {None, occurrence.slot}
        if slot is not None and is_shifted:
            new = new.with_slots(now, [slot], freed=[occurrence.slot])
        reached = spread if spread and spread.reaches(occurrence) else None
        occurrence = replace(occurrence, slot=slot or occurrence.slot)
        plans.append(
            _plan_night(
                new, event, occurrence, reached, is_shifted=is_shifted, is_committed=is_committed
            )
        )
    return new, plans


def _slot_under(
    old: Series, new: Series, occurrence: Occurrence, others: Sequence[Event], now: datetime
) -> date | None:
    """Return a night's slot under a new rule, or None if it has none."""
    slot = occurrence.slot
    until = new.rule.until
    is_cut_off = until is not None and until != old.rule.until and slot > until
    if occurrence.is_extra:
        return None if is_cut_off else slot
    is_earlier = slot < new.rule.starts_on - MAX_SHIFT and not is_cut_off
    if is_earlier or new.rule.includes(slot):
        return slot
    free = new.free_slots(now, slot + MAX_SHIFT, events=others)
    return next((day for day in free if day >= slot - MAX_SHIFT), None)


def _plan_night(
    series: Series,
    event: Event,
    occurrence: Occurrence,
    spread: Spread | None,
    *,
    is_shifted: bool,
    is_committed: bool,
) -> NightPlan:
    offered = set(spread.fields) if spread else set()
    if is_shifted:
        offered.add(Field.TIME)
    fields = offered.difference(occurrence.edited)
    if Field.TIME in fields and occurrence.decision is not Decision.CANCEL:
        is_moved = series.hours.on(occurrence.slot) != (event.date, event.end_date)
        needs_decision = is_moved and is_committed
        occurrence = replace(occurrence, decision=Decision.MOVE if needs_decision else None)
    if Field.TIME in offered and (Field.TIME not in fields or occurrence.decision):
        # The last entry of other hours could be before this night's start.
        fields -= {Field.TIME, Field.LAST_ENTRY}
    values = edit(series, event, occurrence.slot, fields)
    if spread and Field.CO_HOSTS in fields:
        values = dataclasses.replace(values, collaborator_ids=spread.source.co_host_ids)
    copied = {Field.POSTER, Field.TICKETS} & fields
    return NightPlan(
        event=event,
        occurrence=occurrence,
        values=values,
        kept=tuple(field for field in occurrence.edited if field in offered),
        copied=tuple(field for field in Field if field in copied),
    )


def edit(series: Series, event: Event, slot: date, fields: Collection[Field]) -> EventValues:
    """Return the edit that gives a night some fields of its series, and keeps its other fields."""
    values: dict[str, Any] = {
        "tags": event.tags,
        "date": event.date,
        "end_date": event.end_date,
        "time_zone": event.time_zone,
    }
    for field, name in ATTRIBUTES.items():
        if field in fields:
            values[name] = getattr(series.template, name)
    if Field.LINEUP in fields:
        # An omitted link would keep the night's link for an act of that name.
        values["lineup"] = tuple(
            replace(act, artist_id=act.artist_id or "") for act in series.template.lineup
        )
    if Field.TIME in fields:
        values["date"], values["end_date"] = series.hours.on(slot)
        values["time_zone"] = series.hours.time_zone
    cleared = frozenset(name for name in KEPT_IF_OMITTED if name in values and values[name] is None)
    return EventValues(status=event.status, cleared=cleared, **values)
