"""Copies an event's sale setup to its duplicate, optionally with codes and promoters."""

from dataclasses import dataclass
from typing import NamedTuple

from services.contracts.errors import ConflictError, InvalidError
from services.contracts.teams import Permission
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_event, lock_own_event
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import Standing, key_of
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promoters.application.management import PromoterUseCases
from services.ticketing.sale_setups.application.merger import SetupMerger
from services.ticketing.sale_setups.domain import DoorSetup


class Extras(NamedTuple):
    """What a duplicate gets only on request."""

    promo_codes: bool = False
    promoters: bool = False
    door_settings: bool = False


class CopyOptions(NamedTuple):
    """What an event has that the caller may carry over to a duplicate."""

    promo_codes: int = 0
    promoters: int = 0
    has_door_settings: bool = False
    has_series_items: bool = False


@dataclass(frozen=True, kw_only=True)
class Duplicates:
    """Copies setups. A co-host can copy the ticket types and sale settings, but no extras."""

    events: Events
    merger: SetupMerger
    ticket_type_use_cases: TicketTypeUseCases
    promo_codes: PromoCodeManagement
    promoters: PromoterUseCases
    hosts: MongoHosts
    door_access: DoorAccess
    outbox: Outbox
    transaction: Transaction
    require_verified_email: bool
    clock: Clock = utc_now

    async def options(self, caller: Identity, event_id: str) -> CopyOptions:
        """Return what a duplicate of an event can get.

        Raises:
            ForbiddenError: the caller is not one of the event's organizers.
            NotFoundError: the event is unknown.
        """
        event = await self._source(caller, event_id)
        if caller.user_id != event.creator_id:
            return CopyOptions()
        setup = await self.merger.read(event_id, event)
        may_add_promoters = caller.can(Permission.READ_SALES)
        has_door = setup.door != DoorSetup() or bool(await self.hosts.list_by_scopes(event_id))
        return CopyOptions(
            promo_codes=len(await self.promo_codes.list_reusable(event_id)),
            promoters=await self.promoters.count(event_id) if may_add_promoters else 0,
            has_door_settings=caller.can(Permission.MANAGE_DOOR) and has_door,
            has_series_items=await self._has_series_items(event),
        )

    async def _has_series_items(self, event: Event) -> bool:
        if not event.series_id:
            return False
        series = Standing(event.creator_id, event.series_id)
        codes = await self.promo_codes.list_reusable(key_of(series))
        return bool(codes or await self.promoters.count(series))

    async def copy(self, caller: Identity, source_id: str, event_id: str, extras: Extras) -> None:
        """Copy everything or nothing to a draft. A repeated call adds nothing.

        Raises:
            InvalidError: the source is the draft itself.
            ForbiddenError: the caller may not read the source or change the draft, or needs a
                verified email address for paid tickets.
            NotFoundError: an event is unknown.
            ConflictError: the event is no draft, or the caller may not offer paid tickets.
        """
        await self.ticket_type_use_cases.ensure_replicated(event_id)
        (await get_event(self.events, event_id, caller.user_id)).check_seller(caller.user_id)
        if source_id == event_id:
            raise InvalidError("sourceEventId: expected another event", field="sourceEventId")
        source = await self._source(caller, source_id)
        _check_extras(caller, source, extras)
        setup = await self.merger.read(source_id, source)
        charge_error = None
        if setup.is_paid:
            if self.require_verified_email:
                caller.check_verified_email()
            charge_error = await self.ticket_type_use_cases.find_charge_error(caller.as_user())

        async def work() -> None:
            event = await lock_own_event(self.events, event_id, caller.user_id)
            if event.status != "DRAFT":
                raise ConflictError("eventId: expected a draft", field="eventId")
            plan = await self.merger.plan(
                event_id, event, setup, includes_door=extras.door_settings
            )
            if plan.starts_charging and charge_error:
                raise charge_error
            await self.merger.write(plan)
            if extras.promo_codes:
                change = EventChange(event_id=event_id, before=source, after=event, at=self.clock())
                await self.promo_codes.copy(caller, source_id, change)
            if extras.door_settings:
                await self.hosts.copy(source_id, event_id)
            if extras.promoters:
                await self.promoters.copy(caller, source_id, event_id, event)
            await audit.record_team_action(self.outbox, caller, "event.copy-setup", event_id)

        await self.transaction(work)

    async def _source(self, caller: Identity, event_id: str) -> Event:
        await self.ticket_type_use_cases.ensure_replicated(event_id)
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        return event


def _check_extras(caller: Identity, source: Event, extras: Extras) -> None:
    if any(extras):
        source.check_seller(caller.user_id)
    if extras.promoters:
        caller.check_permission(Permission.READ_SALES)
    if extras.door_settings:
        caller.check_permission(Permission.MANAGE_DOOR)
