"""The door's use cases, as the routes receive them."""

from dataclasses import dataclass

from services.ticketing.application.door.codes import CodeReader
from services.ticketing.application.door.management import DoorManagement
from services.ticketing.application.door.reports import DoorReports
from services.ticketing.application.door.scanning import OnlineScans, ScanUploads
from services.ticketing.application.door.sessions import DeviceSessions
from services.ticketing.application.door.sync import DeviceSync


@dataclass(frozen=True, kw_only=True)
class DoorUseCases:
    """One object for each group of door routes."""

    sessions: DeviceSessions
    sync: DeviceSync
    codes: CodeReader
    online_scans: OnlineScans
    uploads: ScanUploads
    management: DoorManagement
    reports: DoorReports
