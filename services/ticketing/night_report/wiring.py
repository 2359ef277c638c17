"""Wires the night report."""

from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.storage.scans import MongoScanQueries
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.night_report.application import NightReports
from services.ticketing.night_report.gateways.printer import NightReportPrinter
from services.ticketing.night_report.http import Dependencies
from services.ticketing.night_report.storage import MongoDeviceActivity, MongoDoorRevenue


def build_door_revenue(core: Core) -> MongoDoorRevenue:
    """Build the source of door revenue. `reports` cannot import the box office."""
    return MongoDoorRevenue(core.database)


def build(core: Core) -> Feature:
    """Build the use case that reads night reports."""
    night_reports = NightReports(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        shifts=MongoShifts(core.database),
        hosts=MongoHosts(core.database),
        scan_queries=MongoScanQueries(core.database),
        device_activity=MongoDeviceActivity(core.database),
        printer=NightReportPrinter(pdf_printer=core.pdf_printer),
        read_audit=core.read_audit,
        snapshot=core.database.snapshot,
        clock=core.clock,
    )
    return Feature(dependencies=Dependencies(night_reports=night_reports))
