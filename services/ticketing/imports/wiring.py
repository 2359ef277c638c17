"""Wires the importer."""

from services.ticketing.audience.application.management import AudienceUseCases
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_list.application import GuestListUseCases
from services.ticketing.imports.application import Importer
from services.ticketing.imports.http import Dependencies
from services.ticketing.outside_tickets.application import OutsideTicketUseCases


def build(
    core: Core,
    *,
    outside_tickets: OutsideTicketUseCases,
    guests: GuestListUseCases,
    audience: AudienceUseCases,
) -> Feature:
    """Build the importer from the use cases that store each kind of row."""
    importer = Importer(
        events=core.events,
        ticket_types=core.ticket_types,
        outside_tickets=outside_tickets,
        guests=guests,
        audience=audience,
        counters=MongoHourlyCounters(core.database),
        clock=core.clock,
    )
    return Feature(dependencies=Dependencies(importer=importer))
