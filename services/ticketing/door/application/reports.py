"""The organizer's live view, scan log and list of conflicts."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import msgspec
from msgspec.structs import replace

from services.kit.audit import ReadAudit
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.ticketing.core.domain.orders import Ticket
from services.ticketing.door.application.management import DoorManagement, ListedDevice
from services.ticketing.door.application.ports import ScanLog
from services.ticketing.door.domain.reports import Headcount, ScanSelection
from services.ticketing.door.domain.scans import Scan
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.door.storage.scans import MongoScanQueries


class LiveReport(msgspec.Struct, frozen=True, kw_only=True):
    """The current state of an event's door."""

    settings: DoorSettings
    headcount: Headcount
    devices: Sequence[ListedDevice]


class ScanList(msgspec.Struct, frozen=True, kw_only=True):
    """A page of scans, with the tickets, devices and earlier scans that they refer to, by ID."""

    page: Page[Scan]
    tickets: Mapping[str, Ticket]
    device_names: Mapping[str, str]
    earlier_scans: Mapping[str, Scan]


@dataclass(frozen=True, kw_only=True)
class DoorReports:
    """Reads the scan log for an event's organizers. `DoorManagement` checks the permissions."""

    management: DoorManagement
    log: ScanLog
    queries: MongoScanQueries
    read_audit: ReadAudit

    async def live(self, caller: Identity, event_id: str) -> LiveReport:
        """Return an event's headcount and devices."""
        return LiveReport(
            settings=(await self.management.get_settings(caller, event_id)).settings,
            devices=await self.management.list_devices(caller, event_id),
            headcount=await self.queries.headcount(event_id),
        )

    async def scans(
        self, caller: Identity, event_id: str, window: Window, selection: ScanSelection
    ) -> ScanList:
        """Return a page of an event's scans, newest first."""
        devices = await self.management.list_devices(caller, event_id)
        scans = await self.queries.page(event_id, window, selection)
        event = (await self.management.get_settings(caller, event_id)).event
        await self.read_audit.record_view(
            caller, "event.view-attendees", event_id, owner_id=event.creator_id
        )
        earlier_ids = [scan.effect.conflicts_with for scan in scans if scan.effect.conflicts_with]
        tickets = await self.queries.tickets({scan.ticket_id for scan in scans if scan.ticket_id})
        if self.management.door_access.hides_names(event):
            tickets = {key: replace(ticket, attendee_name="") for key, ticket in tickets.items()}
        return ScanList(
            page=page_from_lookahead(scans, window),
            tickets=tickets,
            device_names={item.device.id: item.device.name for item in devices},
            earlier_scans=await self.log.get_many(earlier_ids),
        )
