"""Wires table zones and bookings."""

from dataclasses import dataclass

from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.tables.application.bookings import (
    BookingUseCases,
    BookingWriter,
    CutOffFollower,
    NoShows,
)
from services.ticketing.tables.application.zones import ZoneUseCases
from services.ticketing.tables.http import Dependencies
from services.ticketing.tables.storage import INDEXES, MongoTables


@dataclass(frozen=True, kw_only=True)
class Tables:
    """The tables feature, and its use cases."""

    feature: Feature
    zones: ZoneUseCases
    bookings: BookingUseCases
    no_shows: NoShows


def build_event_follower(core: Core) -> CutOffFollower:
    """Build what follows an event's start. `catalog` needs it before the tables can be built."""
    return CutOffFollower(tables=MongoTables(core.database))


def build(core: Core, *, order_writer: OrderWriter, ticket_types: TicketTypeUseCases) -> Tables:
    """Build the use cases for zones and bookings, and the job that releases no-shows."""
    tables = MongoTables(core.database)
    zones = ZoneUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        ticket_type_use_cases=ticket_types,
        orders=core.orders,
        tables=tables,
    )
    writer = BookingWriter(
        ticket_types=core.ticket_types,
        orders=core.orders,
        order_writer=order_writer,
        clock=core.clock,
    )
    bookings = BookingUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        tables=tables,
        writer=writer,
        door_access=core.door_access,
        outbox=core.outbox,
        read_audit=core.read_audit,
        transaction=core.transaction,
    )
    no_shows = NoShows(
        events=core.events,
        orders=core.orders,
        tables=tables,
        devices=MongoDevices(core.database),
        writer=writer,
        transaction=core.transaction,
        clock=core.clock,
    )
    feature = Feature(
        dependencies=Dependencies(table_zones=zones, table_bookings=bookings),
        indexes=[INDEXES],
        jobs={"table no-shows": no_shows.run},
    )
    return Tables(feature=feature, zones=zones, bookings=bookings, no_shows=no_shows)
