"""Stores the sale setup of a series and applies it to its nights, for the events service."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

import msgspec

from services.contracts.errors import NotFoundError
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.sale_setup import Commitments, NightChanges
from services.kit.erasure import Erased
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Replica, Transaction
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.event_replica import store_event
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import Event, User
from services.ticketing.sale_setups.application.merger import SetupMerger
from services.ticketing.sale_setups.domain import StoredSetup
from services.ticketing.sale_setups.storage import MongoSaleSetups

BLOCKED_CHANGES = Counter(
    "eventonight_blocked_setup_changes_total",
    "Changes of a series' sale setup that a night did not get, for example because of its orders.",
)


@dataclass(frozen=True, kw_only=True)
class SeriesSetups:
    """Implements `services.contracts.sale_setup`. All methods are idempotent."""

    events: Events
    users: Replica[User]
    setups: MongoSaleSetups
    merger: SetupMerger
    ticket_type_use_cases: TicketTypeUseCases
    transaction: Transaction

    async def take(self, series_id: str, event_id: str, night: Event) -> None:
        """Make a night's setup that of its series.

        Raises:
            NotFoundError: the night is deleted, or the series belongs to another organization.
        """

        async def work() -> None:
            event = await self._lock(series_id, event_id, night)
            previous = await self.setups.get(series_id)
            if previous is not None and previous.organization_id != event.creator_id:
                raise NotFoundError("no such series")
            setup = await self.merger.read(event_id, event)
            stored = StoredSetup(id=series_id, organization_id=event.creator_id, setup=setup)
            await self.setups.save_for_series(stored)
            await self.setups.save_for_event(msgspec.structs.replace(stored, id=event_id))

        await self.transaction(work)

    async def apply(self, series_id: str, event_id: str, night: Event) -> NightChanges:
        """Apply the setup of a series to a night.

        Raises:
            NotFoundError: the night is deleted, or its organizer has no such series.
            ConflictError: the night would get paid tickets, which the organizer may not offer.
            UnavailableError: the payment provider is unavailable.
        """
        stored = await self._get(series_id, night.creator_id)
        charge_error = None
        if stored.setup.is_paid:
            charge_error = await self.ticket_type_use_cases.find_charge_error(night.creator_id)

        async def work() -> NightChanges:
            event = await self._lock(series_id, event_id, night)
            if event.is_over or night.is_over:
                return NightChanges(event_id, [])
            current = await self._get(series_id, event.creator_id)
            plan = await self.merger.plan(event_id, event, current.setup, latest=night)
            if plan.starts_charging and charge_error:
                raise charge_error
            await self.merger.write(plan)
            return NightChanges(event_id, plan.changes)

        result = await self.transaction(work)
        BLOCKED_CHANGES.inc(sum(change.result == "blocked" for change in result.changes))
        return result

    async def preview(
        self, series_id: str, source_id: str, event_ids: Sequence[str]
    ) -> list[NightChanges]:
        """Return what the setup of one night would change on other nights of its series.

        Raises:
            NotFoundError: the source is unknown.
        """
        events = await self.events.get_many([source_id, *event_ids])
        source = events.get(source_id)
        if source is None:
            raise NotFoundError("sourceId: no such event")
        setup = await self.merger.read(source_id, source)
        results = []
        for event_id in event_ids:
            event = events.get(event_id)
            changes = []
            if event and event.series_id == series_id and not event.is_over:
                changes = (await self.merger.plan(event_id, event, setup)).changes
            results.append(NightChanges(event_id, changes))
        return results

    async def commitments(self, event_ids: Sequence[str]) -> Commitments:
        """Return which of the events have orders or waiting lists."""
        return await self.setups.commitments(event_ids)

    async def _get(self, series_id: str, organization_id: str) -> StoredSetup:
        stored = await self.setups.get(series_id)
        if stored is None or stored.organization_id != organization_id:
            raise NotFoundError("no such series")
        return stored

    async def _lock(self, series_id: str, event_id: str, night: Event) -> Event:
        # Version 0 only fills in what no message has provided. A new date arrives by message, and
        # then moves the times that this transaction stores.
        known = await self.events.get(event_id)
        missing = night if known is None else Event()
        missing = msgspec.structs.replace(missing, series_id=series_id)
        await store_event(self.events, self.users, event_id, missing, 0)
        event = await self.events.lock(event_id)
        if event is None or event.creator_id != night.creator_id:
            raise NotFoundError("no such event")
        return event


@dataclass(frozen=True, kw_only=True)
class SetupData:
    """Exports and erases an organization's sale setups."""

    setups: MongoSaleSetups

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's setups, up to the transaction's write limit."""
        return Erased({"sale setups": await self.setups.delete_by_organization(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the setups of an organization's series."""
        about = "The tickets and settings of your series. Prices are in minor units, such as cents."
        yield Section(name="sale setups", about=about)
        async for stored in self.setups.iter_series(user_id):
            yield Item({"seriesId": stored.id, **msgspec.to_builtins(stored.setup)})
