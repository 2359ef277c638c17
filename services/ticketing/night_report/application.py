"""Builds the night report of an event for its creator."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from services.kit.audit import ReadAudit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock
from services.kit.storage.ports import Replica
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.door.storage.scans import MongoScanQueries
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.night_report.domain.report import NightReport, Sales
from services.ticketing.night_report.domain.tally import Tally
from services.ticketing.night_report.gateways.printer import NightReportPrinter
from services.ticketing.night_report.storage import MongoDeviceActivity


@dataclass(frozen=True, kw_only=True)
class NightReports:
    """Reads night reports. Nothing is stored, so a late upload appears in the next one.

    Each method raises `NotFoundError` for an unknown event, and `ForbiddenError` unless the caller
    created the event.

    Args:
        snapshot: runs reads on one snapshot, so that the lines add up to the shifts during a sale.
    """

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    shifts: MongoShifts
    hosts: MongoHosts
    scan_queries: MongoScanQueries
    device_activity: MongoDeviceActivity
    printer: NightReportPrinter
    read_audit: ReadAudit
    snapshot: Callable[[Callable[[], Awaitable[Sales]]], Awaitable[Sales]]
    clock: Clock

    async def get(self, caller: Identity, event_id: str) -> NightReport:
        """Return an event's current report."""
        event = await get_own_event(self.events, event_id, caller.user_id)
        currency = await self.orders.currency(event_id)
        sales = await self.snapshot(lambda: self._sales(event_id, event))
        user_ids = {row.account_id for row in sales.adjustments if row.account_id}
        users = await self.users.get_many(sorted(user_ids)) if user_ids else {}
        return NightReport(
            event=event,
            currency=currency or currency_of(await self.ticket_types.list_all_by_event(event_id)),
            created_at=self.clock(),
            sales=sales,
            user_names={key: user.name or user.username for key, user in users.items()},
            headcount=await self.scan_queries.headcount(event_id),
            devices=await self.device_activity.list_by_event(event_id),
        )

    async def export(self, caller: Identity, event_id: str) -> NightReport:
        """Return an event's current report, and record the download in the audit log."""
        report = await self.get(caller, event_id)
        await self.read_audit.record_export(caller, "event.export-night-report", event_id)
        return report

    async def pdf(self, caller: Identity, event_id: str) -> bytes:
        """Return an event's current report as a PDF in the reader's language."""
        report = await self.export(caller, event_id)
        reader = await self.users.get(caller.acting_user()) or User()
        return await self.printer.pdf(report, reader.language)

    async def _sales(self, event_id: str, event: Event) -> Sales:
        allowances = await self.hosts.allowances(event_id, event)
        tally = Tally(
            await self.shifts.list_by_event(event_id), [usage.host for usage in allowances.usage()]
        )
        async for order in self.orders.iter_by_event(event_id):
            tally.add_order(order)
        async for entry in self.shifts.iter_entries(event_id):
            tally.add_entry(entry)
        return tally.result()
