"""Wires the box office."""

from dataclasses import dataclass

from services.kit.storage.revocations import RevocationRecords, Revocations
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.box_office.application.allotments import DeviceAllotments
from services.ticketing.box_office.application.device_state import DeviceStates
from services.ticketing.box_office.application.management import BoxOfficeManagement
from services.ticketing.box_office.application.payments import TableBalances, TicketSales
from services.ticketing.box_office.application.personal_data import BoxOfficeData
from services.ticketing.box_office.application.recording import EntryRecorder
from services.ticketing.box_office.application.shift_writer import ShiftWriter
from services.ticketing.box_office.application.use_cases import BoxOfficeUseCases
from services.ticketing.box_office.application.voids import Voids
from services.ticketing.box_office.domain.shifts import LoggedCount
from services.ticketing.box_office.http import Dependencies
from services.ticketing.box_office.storage import INDEXES, MongoShifts
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.door.storage.scans import MongoScanLog
from services.ticketing.door.storage.settings import MongoDoorSettings


@dataclass(frozen=True, kw_only=True)
class BoxOffice:
    """The box office feature, and the objects that other features use."""

    feature: Feature
    shifts: MongoShifts


def build(
    core: Core, *, order_writer: OrderWriter, ticket_type_writer: TicketTypeWriter
) -> BoxOffice:
    """Build the use cases for selling devices and for their organizer."""
    shifts = MongoShifts(core.database)
    devices = MongoDevices(core.database)
    shift_writer = ShiftWriter(shifts=shifts, journal=MongoJournal(core.database))
    ticket_sales = TicketSales(
        events=core.events,
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        stock=core.stock,
        orders=core.orders,
        order_writer=order_writer,
        scan_log=MongoScanLog(core.database),
        restrictions=core.restrictions,
    )
    table_balances = TableBalances(orders=core.orders, order_writer=order_writer, shifts=shifts)
    allotments = DeviceAllotments(
        events=core.events,
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        stock=core.stock,
        devices=devices,
        door_settings=MongoDoorSettings(core.database),
        shifts=shifts,
        restrictions=core.restrictions,
        transaction=core.transaction,
        clock=core.clock,
    )
    voids = Voids(
        events=core.events,
        devices=devices,
        shifts=shifts,
        shift_writer=shift_writer,
        decisions=Revocations(core.database, "void decision"),
        users=core.users,
        ticket_sales=ticket_sales,
        table_balances=table_balances,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    use_cases = BoxOfficeUseCases(
        states=DeviceStates(
            ticket_types=core.ticket_types,
            devices=devices,
            shifts=shifts,
            allotments=allotments,
            voids=voids,
            restrictions=core.restrictions,
        ),
        recorder=EntryRecorder(
            shifts=shifts,
            shift_writer=shift_writer,
            ticket_sales=ticket_sales,
            table_balances=table_balances,
            voids=voids,
            outbox=core.outbox,
            transaction=core.transaction,
        ),
        voids=voids,
        management=BoxOfficeManagement(
            events=core.events,
            ticket_types=core.ticket_types,
            ticket_type_writer=ticket_type_writer,
            devices=devices,
            shifts=shifts,
            shift_writer=shift_writer,
            counts=RevocationRecords(core.database, "shift count", LoggedCount),
            users=core.users,
            outbox=core.outbox,
            transaction=core.transaction,
            clock=core.clock,
        ),
    )
    data = BoxOfficeData(shifts=shifts, clock=core.clock)
    feature = Feature(
        dependencies=Dependencies(box_office=use_cases),
        indexes=[INDEXES],
        jobs={"door allotments": allotments.run, "shift retention": data.run},
        personal_data=[data],
        reapply_revocations=[voids.reapply_decisions, use_cases.management.reapply_counts],
    )
    return BoxOffice(feature=feature, shifts=shifts)
