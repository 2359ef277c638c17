"""Wires barred lists."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from services.kit.storage.revocations import RevocationRecords, Revocations
from services.ticketing.barred_list.application.bar_writer import BarWriter
from services.ticketing.barred_list.application.checks import BarChecks
from services.ticketing.barred_list.application.management import BarManagement
from services.ticketing.barred_list.application.personal_data import BarData
from services.ticketing.barred_list.domain import Bar
from services.ticketing.barred_list.http import Dependencies
from services.ticketing.barred_list.storage import INDEXES, MongoBars, MongoPeople
from services.ticketing.core.storage.user_digests import UserDigests
from services.ticketing.core.wiring import Core, Feature


@dataclass(frozen=True, kw_only=True)
class BarredList:
    """The barred list feature, and the objects that other features use."""

    feature: Feature
    checks: BarChecks
    management: BarManagement
    holdings: BarData


def build(core: Core, *, is_verified: Callable[[str], Awaitable[bool]]) -> BarredList:
    """Build the use cases that manage barred lists and check people against them."""
    bars = MongoBars(core.database)
    people = MongoPeople(core.database)
    checks = BarChecks(bars=bars, people=people, door_access=core.door_access, clock=core.clock)
    writer = BarWriter(
        bars=bars,
        added=RevocationRecords(core.database, "added bar", Bar),
        lifted=Revocations(core.database, "bar"),
        digests=UserDigests(core.database, "barred person"),
        transaction=core.transaction,
        clock=core.clock,
    )
    management = BarManagement(
        bars=bars,
        people=people,
        checks=checks,
        is_verified=is_verified,
        events=core.events,
        orders=core.orders,
        writer=writer,
        bulk_guard=core.bulk_guard,
        door_access=core.door_access,
        read_audit=core.read_audit,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    personal_data = BarData(bars=bars, users=core.users)
    feature = Feature(
        dependencies=Dependencies(barred_list=management),
        indexes=[INDEXES],
        personal_data=[personal_data],
        reapply_revocations=[writer.reapply_revocations],
    )
    return BarredList(feature=feature, checks=checks, management=management, holdings=personal_data)
