"""Wires the hosts of guest lists."""

from services.ticketing.core.wiring import Core, Feature, build_scopes
from services.ticketing.guest_hosts.application import HostData, HostUseCases
from services.ticketing.guest_hosts.http import Dependencies
from services.ticketing.guest_hosts.storage import INDEXES, MongoHosts


def build(core: Core) -> Feature:
    """Build the use cases that manage hosts."""
    hosts = MongoHosts(core.database)
    use_cases = HostUseCases(
        events=core.events,
        scopes=build_scopes(core),
        hosts=hosts,
        outbox=core.outbox,
        transaction=core.transaction,
    )
    data = HostData(hosts=hosts)
    return Feature(
        dependencies=Dependencies(guest_hosts=use_cases),
        indexes=[INDEXES],
        jobs={"host retention": data.run},
        personal_data=[data],
    )
