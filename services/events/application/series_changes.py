"""Changes a series and its upcoming nights, with a preview (ADR 119)."""

import dataclasses
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, timedelta
from functools import partial

from msgspec.structs import replace

from services.contracts import moves
from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.contracts.sale_setup import SettingChange
from services.events.application import outgoing_messages
from services.events.application.cancellation import EventCanceller
from services.events.application.events import EventUseCases
from services.events.application.ports import (
    EventRepository,
    PosterAccess,
    Publications,
    RevocationLog,
    SaleSetups,
    SeriesRepository,
)
from services.events.application.series import check_not_hidden, get_own
from services.events.application.series_nights import SeriesNights
from services.events.domain import rescheduling, series_changes
from services.events.domain import series as domain
from services.events.domain.event import Event, Status
from services.events.domain.publication import Decision, Field
from services.events.domain.recurrence import Rule
from services.events.domain.series import MAX_ADDED_AHEAD, Series
from services.events.domain.series_changes import NightPlan, Spread
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction


@dataclass(frozen=True, kw_only=True)
class Change:
    """A request to change a series. None means unchanged.

    Attributes:
        source_id: the night whose fields all later nights get.
        fields: those fields. None selects all in which the night differs from the series.
        retries: whether nights whose publication failed are scheduled again.
    """

    rule: Rule | None = None
    weeks_ahead: int | None = None
    source_id: str | None = None
    fields: frozenset[Field] | None = None
    retries: bool = False


@dataclass(frozen=True, kw_only=True)
class NightEffect:
    """What a change does to one night.

    Attributes:
        after: the night after the change, or None if the draft is deleted.
        blocked_by: the error code of the rule that forbids the night's edit, if any.
    """

    before: Event
    after: Event | None
    changed: Sequence[Field] = ()
    kept: Sequence[Field] = ()
    tickets: Sequence[SettingChange] = ()
    has_orders: bool = False
    blocked_by: str | None = None

    @property
    def notifies_buyers(self) -> bool:
        """Whether buyers are notified, and may get the right to withdraw."""
        if not self.has_orders or self.after is None:
            return False
        is_stricter = moves.stricter_entry_field(self.before, self.after) is not None
        return is_stricter or Field.LOCATION in self.changed

    @property
    def may_allow_withdrawal(self) -> bool:
        """Whether the night has buyers, and its date, place or entry rules change."""
        if not self.has_orders or self.after is None:
            return False
        return rescheduling.may_allow_withdrawal(self.before, self.after)

    @property
    def is_visible(self) -> bool:
        """Whether the organizer would notice the effect."""
        if self.after is None or self.changed or self.kept or self.tickets or self.blocked_by:
            return True
        return self.after.occurrence is not None and self.after.occurrence.decision is not None


@dataclass(frozen=True, kw_only=True)
class Effects:
    """What a change does. `fields` are those that later nights get from `source`."""

    series: Series
    nights: Sequence[NightEffect]
    new_dates: Sequence[date]
    source: Event | None = None
    fields: Sequence[Field] = ()


@dataclass(frozen=True, kw_only=True)
class _Sales:
    """What ticketing knows about the upcoming nights."""

    checked_ids: Collection[str]
    with_orders: Collection[str]
    with_waiting_lists: Collection[str]
    tickets: Mapping[str, Sequence[SettingChange]]

    def has_orders(self, event: Event) -> bool:
        is_unknown = event.id not in self.checked_ids and event.status is not Status.DRAFT
        return event.has_orders or event.id in self.with_orders or is_unknown


@dataclass(frozen=True, kw_only=True)
class SeriesChanges:
    """Applies a change to a series and its nights in one transaction."""

    series: SeriesRepository
    events: EventRepository
    publications: Publications
    event_use_cases: EventUseCases
    nights: SeriesNights
    canceller: EventCanceller
    sale_setups: SaleSetups
    poster: OwnedPicture[Series]
    poster_access: PosterAccess
    revocations: RevocationLog
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def change(
        self, caller: Identity, series_id: str, change: Change, *, is_dry_run: bool
    ) -> Effects:
        """Change a series, or only return what the change would do.

        Raises:
            ForbiddenError: the series is not the caller's, or a night with orders would get a new
                co-host and the caller has not stepped up, or an API key would cause an invitation.
            InvalidError: the change is invalid.
            ConflictError: the source night is hidden.
            UnavailableError: the ticketing or media service is unavailable.
        """
        series = await get_own(self.series, caller, series_id)
        self._check(series, change)
        await self._get_source(series, change)
        sales = await self._load_sales(series, change)
        effects = await self._plan(caller, series, change, sales)
        if is_dry_run:
            return effects
        await self._check_invitations(caller, effects)
        if caller.api_key_id and await self._invites_to_new_nights(series, effects):
            caller.check_not_api_key("invite a co-host to new nights of a series")
        if any(night.may_allow_withdrawal for night in effects.nights):
            await self.event_use_cases.orders.finalize_upgrade()
        if effects.source is not None:
            await self._take_from(series, effects.source, effects.fields)
        # The plan must not change its fields now that the series has the poster and the tickets.
        change = dataclasses.replace(change, fields=frozenset(effects.fields))
        effects = await self.transaction(partial(self._apply, caller, series.id, change, sales))
        with suppress(UnavailableError):  # The job creates them otherwise.
            await self.nights.create_due(series.id)
        return effects

    def _check(self, series: Series, change: Change) -> None:
        if change.weeks_ahead is not None:
            domain.check_weeks_ahead(change.weeks_ahead)
        if change.fields is not None and change.source_id is None:
            raise InvalidError("fields: needs fromEventId", field="fields")
        if change.rule is None:
            return
        change.rule.check()
        tonight = series.tonight(self.clock())
        is_near = tonight - timedelta(days=1) <= change.rule.starts_on <= tonight + MAX_ADDED_AHEAD
        if change.rule.starts_on != series.rule.starts_on and not is_near:
            message = "rule.startsOn: expected a date within the next year"
            raise InvalidError(message, field="rule.startsOn")

    async def _get_source(self, series: Series, change: Change) -> Event | None:
        if change.source_id is None:
            return None
        source = await self.events.get(change.source_id)
        if source is None or source.occurrence is None or source.series_id != series.id:
            raise InvalidError("fromEventId: not a night of this series", field="fromEventId")
        check_not_hidden(Visibility(self.restrictions.active), source)
        source.with_status(Status.PUBLISHED, self.clock())
        if source.occurrence.pending:
            # Otherwise the series would take over the night's missing or outdated tickets.
            await self.nights.prepare(source)
            return await self.events.get(source.id)
        return source

    async def _load_sales(self, series: Series, change: Change) -> _Sales:
        event_ids = [
            night.id for night in await self.series.upcoming_nights(series.id, self.clock())
        ]
        commitments = await self.sale_setups.commitments(event_ids)
        tickets = {}
        if change.source_id and (change.fields is None or Field.TICKETS in change.fields):
            previews = await self.sale_setups.preview(series.id, change.source_id, event_ids)
            tickets = {preview.event_id: preview.changes for preview in previews}
        return _Sales(
            checked_ids=event_ids,
            with_orders=commitments.with_orders,
            with_waiting_lists=commitments.with_waiting_lists,
            tickets=tickets,
        )

    async def _plan(self, caller: Identity, old: Series, change: Change, sales: _Sales) -> Effects:
        now = self.clock()
        new = replace(
            old,
            rule=change.rule or old.rule,
            rule_version=old.rule_version + (change.rule not in {None, old.rule}),
            weeks_ahead=change.weeks_ahead or old.weeks_ahead,
            version=old.version + 1,
            managed_by=caller.acting_user(),
            is_paused=False,
        )
        spread = None
        if source := await self.events.get(change.source_id) if change.source_id else None:
            fields = {*series_changes.differing_fields(old, source), Field.TICKETS}
            selected = fields if change.fields is None else change.fields
            spread = Spread(source=source, fields=frozenset(selected))
            new = series_changes.with_spread(new, spread)
            new = replace(new, is_private=new.is_private and new.template.is_unlisted)
        upcoming = await self.series.upcoming_nights(old.id, now)
        committed_ids = [night.id for night in upcoming if sales.has_orders(night)]
        new, plans = series_changes.plan(
            old,
            new,
            upcoming,
            spread=spread,
            committed_ids={*committed_ids, *sales.with_waiting_lists},
            now=now,
        )
        effects = [self._effect(caller, new, plan, change, sales) for plan in plans]
        return Effects(
            series=new,
            nights=effects,
            new_dates=new.free_slots(now, events=[item.after for item in effects if item.after]),
            source=source,
            fields=[field for field in Field if spread and field in spread.fields],
        )

    def _effect(
        self, caller: Identity, series: Series, plan: NightPlan, change: Change, sales: _Sales
    ) -> NightEffect:
        """Pass a night's plan through the rules of an ordinary edit."""
        before = plan.event
        has_orders = sales.has_orders(before)
        if plan.values is None:
            return NightEffect(before=before, after=None)
        occurrence = plan.occurrence
        copied = plan.copied
        blocked_by = None
        try:
            after = self.event_use_cases.edited(caller, before, plan.values)
            if has_orders and (error := rescheduling.find_violation(before, after, self.clock())):
                raise error
        except (InvalidError, ConflictError) as error:
            after = before.next()
            copied = ()
            blocked_by = error.code
            if plan.values.date != before.date:
                occurrence = replace(occurrence, decision=Decision.MOVE)
        changed = domain.changed_fields(before, after)
        # The times of a sale are relative to the night's start.
        pending = {*copied, *([Field.TICKETS] if after.date != before.date else [])}
        after = domain.with_pending(replace(after, occurrence=occurrence), pending)
        return NightEffect(
            before=before,
            after=_rescheduled(series, before, after, change),
            changed=[*changed, *([Field.POSTER] if Field.POSTER in copied else [])],
            kept=plan.kept,
            tickets=sales.tickets.get(before.id, ()) if Field.TICKETS in copied else (),
            has_orders=has_orders,
            blocked_by=blocked_by,
        )

    async def _check_invitations(self, caller: Identity, effects: Effects) -> None:
        for effect in effects.nights:
            after = effect.after or effect.before
            invitee_ids = [key for key in after.co_host_ids if key not in effect.before.co_host_ids]
            await self.event_use_cases.check_invitees(after.creator_id, invitee_ids)
            if invitee_ids:
                caller.check_not_api_key("invite a co-host")
            if invitee_ids and effect.has_orders:
                caller.check_step_up()  # A co-host reads the attendees (ADR 98).

    async def _invites_to_new_nights(self, old: Series, effects: Effects) -> bool:
        """Return whether a change can cause invitations to nights that do not exist yet."""
        if effects.source and effects.source.co_host_ids and Field.CO_HOSTS in effects.fields:
            return True
        new = effects.series
        can_add_nights = old.is_paused or new.rule != old.rule or new.weeks_ahead > old.weeks_ahead
        return can_add_nights and bool(await self.nights.regular_co_hosts(old))

    async def _take_from(self, series: Series, source: Event, fields: Collection[Field]) -> None:
        """Store the night's poster and tickets as those of the series."""
        if Field.POSTER in fields:
            picture = await self.poster.pictures.content(source.id) if source.poster else None

            async def get(series_id: str) -> Series:
                return await self.series.get(series_id) or series

            if picture is None:
                await self.poster.remove(series.id, get)
            else:
                await self.poster_access.restrict(series.id, series.preview_token(series.id))
                await self.poster.replace(series.id, picture.content, get)
        if Field.TICKETS in fields:
            await self.sale_setups.take(series.id, outgoing_messages.created(source))

    async def _apply(
        self, caller: Identity, series_id: str, change: Change, sales: _Sales
    ) -> Effects:
        old = await get_own(self.series, caller, series_id)
        effects = await self._plan(caller, old, change, sales)
        await self._check_invitations(caller, effects)
        for effect in effects.nights:
            if effect.after is None:
                await self.canceller.cancel_or_delete(effect.before)
                await audit.record_team_action(
                    self.outbox, caller, "event.delete", effect.before.id
                )
            elif effect.after != effect.before.next():
                await self._save(caller, effect.before, effect.after)
        if change.source_id and (source := await self.events.get(change.source_id)):
            await self.events.save(domain.without_edited(source, effects.fields))
        await self.series.save(effects.series, due_at=self.clock())
        if effects.series.rule != old.rule:
            await self.revocations.add(f"{old.id}:{old.version}")
        await audit.record_team_action(self.outbox, caller, "series.update", old.id)
        return effects

    async def _save(self, caller: Identity, before: Event, after: Event) -> None:
        if domain.changed_fields(before, after):
            await self.event_use_cases.save_edit(caller, before, after)
        else:
            await self.events.save(after)
        self.publications.wake_after_commit(after)

    async def decide(self, caller: Identity, series_id: str, event_id: str, *, move: bool) -> None:
        """Keep a night that no longer matches its series, or move it to the series' time.

        To cancel the night instead, cancel the event.

        Raises:
            ForbiddenError: the series is not the caller's.
            ConflictError: the night awaits no such decision, or another night is on its new date.
            InvalidError: the move violates a limit of events with orders.
            UnavailableError: the night would move, and the ticketing service is unavailable.
        """
        if move:
            await get_own(self.series, caller, series_id)
            await self.event_use_cases.orders.finalize_upgrade()

        async def work() -> None:
            series = await get_own(self.series, caller, series_id)
            night = await self.events.get(event_id)
            occurrence = night.occurrence if night and night.series_id == series.id else None
            decision = occurrence.decision if occurrence else None
            if not (night and occurrence and decision) or (move and decision is Decision.CANCEL):
                raise ConflictError("eventId: this night awaits no such decision", field="eventId")
            decided = replace(occurrence, decision=None)
            if move:
                await self._move(caller, series, replace(night, occurrence=decided))
            elif decision is Decision.MOVE:
                await self.events.save(domain.with_edited(night, [Field.TIME]))
            else:
                await self.events.save(replace(night, occurrence=replace(decided, is_extra=True)))
            action = "series.move-night" if move else "series.keep-night"
            await audit.record_team_action(
                self.outbox, caller, action, series.id, event_id=event_id
            )

        await self.transaction(work)

    async def _move(self, caller: Identity, series: Series, night: Event) -> None:
        slot = night.occurrence.slot if night.occurrence else series.rule.starts_on
        values = series_changes.edit(series, night, slot, [Field.TIME])
        moved = self.event_use_cases.edited(caller, night, values)
        if violation := rescheduling.find_violation(night, moved, self.clock()):
            raise violation
        upcoming = await self.series.upcoming_nights(series.id, self.clock())
        domain.check_vacant([slot], [other for other in upcoming if other.id != night.id])
        moved = domain.with_pending(_rescheduled(series, night, moved, Change()), [Field.TICKETS])
        await self._save(caller, night, moved)
        await self.series.save(series, due_at=self.clock())


def _rescheduled(series: Series, before: Event, after: Event, change: Change) -> Event:
    """Return a draft with the publication that its series now gives it."""
    publication = after.publication
    if publication is None or after.date is None:
        return after
    if publication.failure is not None:
        is_due = change.retries
    else:
        is_affected = after.date != before.date or change.weeks_ahead is not None
        is_due = is_affected and publication.scheduled_by is None
    return replace(after, publication=series.publication(after.id, after.date)) if is_due else after
