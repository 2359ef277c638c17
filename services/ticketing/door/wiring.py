"""Wires the door."""

from dataclasses import dataclass

from services.kit.storage.shared_key import SharedKey
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.application.account_check_in import AccountCheckIn
from services.ticketing.door.application.admissions import AdmissionUseCases
from services.ticketing.door.application.codes import TicketCodeReader
from services.ticketing.door.application.entry_rules import DoorEntryRules
from services.ticketing.door.application.event_follower import DoorFollower
from services.ticketing.door.application.gate_names import AssignedGates
from services.ticketing.door.application.management import DoorManagement
from services.ticketing.door.application.personal_data import DoorData
from services.ticketing.door.application.recorder import ScanRecorder
from services.ticketing.door.application.reports import DoorReports
from services.ticketing.door.application.scanning import OnlineScans, ScanUploads
from services.ticketing.door.application.sessions import DeviceSessions
from services.ticketing.door.application.short_codes import ShortCodeLookup
from services.ticketing.door.application.sync import DeviceSync
from services.ticketing.door.application.use_cases import DoorUseCases
from services.ticketing.door.http import Dependencies
from services.ticketing.door.storage import devices, feed, scans
from services.ticketing.door.storage.check_ins import MongoCheckIns
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.door.storage.feed import MongoFeed
from services.ticketing.door.storage.scans import MongoScanLog, MongoScanQueries
from services.ticketing.door.storage.settings import MongoDoorSettings
from services.ticketing.tickets.application import Keys

EPOCH_KEY = "door-epoch"


@dataclass(frozen=True, kw_only=True)
class Door:
    """The door feature, and the objects that other features use."""

    feature: Feature
    management: DoorManagement
    codes: TicketCodeReader


def build_gate_names(core: Core) -> AssignedGates:
    """Build the source of gate names. `tickets` needs it before the door can be built."""
    return AssignedGates(settings=MongoDoorSettings(core.database))


def build_entry_rules(core: Core) -> DoorEntryRules:
    """Build the source of entry rules. `tickets` and `checkout` cannot import the door."""
    return DoorEntryRules(settings=MongoDoorSettings(core.database))


def build_event_follower(core: Core) -> DoorFollower:
    """Build what moves with an event. `catalog` needs it before the door can be built."""
    return DoorFollower(
        settings=MongoDoorSettings(core.database),
        check_ins=MongoCheckIns(core.database, core.order_observer),
    )


def build(core: Core, *, order_writer: OrderWriter, keys: Keys, bars: Bars) -> Door:
    """Build the use cases for check-in by devices and accounts, and for the live view."""
    settings = MongoDoorSettings(core.database)
    device_repository = MongoDevices(core.database)
    log = MongoScanLog(core.database)
    queries = MongoScanQueries(core.database)
    epoch = SharedKey(core.database, EPOCH_KEY)
    recorder = ScanRecorder(log=log, order_writer=order_writer)
    short_code_lookup = ShortCodeLookup(
        orders=core.orders, keys=keys, counters=MongoHourlyCounters(core.database), clock=core.clock
    )
    codes = TicketCodeReader(orders=core.orders, keys=keys, short_code_lookup=short_code_lookup)
    management = DoorManagement(
        events=core.events,
        orders=core.orders,
        ticket_types=core.ticket_types,
        settings=settings,
        devices=device_repository,
        app_url=core.settings.app_url,
        restrictions=core.restrictions,
        door_access=core.door_access,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    door = DoorUseCases(
        sessions=DeviceSessions(
            devices=device_repository,
            events=core.events,
            settings=settings,
            ticket_types=core.ticket_types,
            keys=keys,
            delegations=core.delegations,
            door_access=core.door_access,
            restrictions=core.restrictions,
            outbox=core.outbox,
            transaction=core.transaction,
            clock=core.clock,
        ),
        sync=DeviceSync(
            devices=device_repository,
            add_ons=core.add_ons,
            feed=MongoFeed(core.database),
            epoch=epoch,
            bars=bars,
        ),
        codes=codes,
        online_scans=OnlineScans(
            devices=device_repository,
            events=core.events,
            codes=codes,
            log=log,
            recorder=recorder,
            outbox=core.outbox,
            transaction=core.transaction,
        ),
        uploads=ScanUploads(
            devices=device_repository,
            orders=core.orders,
            codes=codes,
            log=log,
            recorder=recorder,
            outbox=core.outbox,
            transaction=core.transaction,
        ),
        management=management,
        reports=DoorReports(
            management=management, log=log, queries=queries, read_audit=core.read_audit
        ),
    )
    check_in = AccountCheckIn(
        events=core.events,
        orders=core.orders,
        ticket_types=core.ticket_types,
        settings=settings,
        recorder=recorder,
        transaction=core.transaction,
        clock=core.clock,
    )
    admissions = AdmissionUseCases(
        events=core.events,
        orders=core.orders,
        settings=settings,
        check_in=check_in,
        bars=bars,
        keys=keys,
        short_code_lookup=short_code_lookup,
        door_access=core.door_access,
        transaction=core.transaction,
        clock=core.clock,
    )
    return Door(
        feature=Feature(
            dependencies=Dependencies(door=door, admissions=admissions),
            indexes=[devices.INDEXES, scans.INDEXES, feed.INDEXES],
            prepare=[epoch.prepare],
            personal_data=[DoorData(devices=device_repository, queries=queries, member_scans=log)],
            replaced_keys=[EPOCH_KEY],
            reapply_revocations=[device_repository.reapply_revocations],
        ),
        management=management,
        codes=codes,
    )
