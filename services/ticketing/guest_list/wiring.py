"""Wires guest lists and complimentary tickets."""

from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.guest_list.application import (
    GuestListFollower,
    GuestListUseCases,
    GuestRetention,
)
from services.ticketing.guest_list.gateways import HttpSenders
from services.ticketing.guest_list.http import Dependencies
from services.ticketing.guest_list.storage import INDEXES, MongoGuestList


@dataclass(frozen=True, kw_only=True)
class GuestList:
    """The guest list feature, and its use cases."""

    feature: Feature
    use_cases: GuestListUseCases


def build_event_follower(core: Core) -> GuestListFollower:
    """Build what moves with an event. `catalog` needs it before the guest list can be built."""
    return GuestListFollower(guest_list=MongoGuestList(core.database), outbox=core.outbox)


def build(core: Core, *, order_writer: OrderWriter, senders: HttpSenders, bars: Bars) -> GuestList:
    """Build the use cases that give tickets away, and the job that erases the guests' names."""
    guest_list = MongoGuestList(core.database)
    guests = GuestListUseCases(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        orders=core.orders,
        allotments=core.allotments,
        guest_list=guest_list,
        hosts=MongoHosts(core.database),
        revoked_tickets=Revocations(core.database, "guest ticket"),
        order_writer=order_writer,
        restrictions=core.restrictions,
        outbox=core.outbox,
        read_audit=core.read_audit,
        transaction=core.transaction,
        senders=senders,
        bars=bars,
        clock=core.clock,
    )
    retention = GuestRetention(events=core.events, guest_list=guest_list, clock=core.clock)
    return GuestList(
        feature=Feature(
            dependencies=Dependencies(guests=guests),
            indexes=[INDEXES],
            jobs={"guest retention": retention.run},
            reapply_revocations=[guests.reapply_revocations],
        ),
        use_cases=guests,
    )
