"""Wires outside tickets."""

from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.outside_tickets.application import OutsideRetention, OutsideTicketUseCases
from services.ticketing.outside_tickets.http import Dependencies
from services.ticketing.outside_tickets.storage import INDEXES, MongoOutsideTickets


@dataclass(frozen=True, kw_only=True)
class OutsideTickets:
    """The outside ticket feature, and its use cases."""

    feature: Feature
    use_cases: OutsideTicketUseCases


def build(core: Core, *, order_writer: OrderWriter) -> OutsideTickets:
    """Build the use cases that import and cancel tickets, and the job that erases their names."""
    repository = MongoOutsideTickets(core.database, core.changed_events)
    use_cases = OutsideTicketUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        outside_tickets=repository,
        cancellations=Revocations(core.database, "outside ticket"),
        order_writer=order_writer,
        restrictions=core.restrictions,
        outbox=core.outbox,
        sales_commit=core.sales_commit,
        transaction=core.transaction,
        clock=core.clock,
    )
    retention = OutsideRetention(events=core.events, outside_tickets=repository, clock=core.clock)
    return OutsideTickets(
        feature=Feature(
            dependencies=Dependencies(outside_tickets=use_cases),
            indexes=[INDEXES],
            jobs={"outside ticket retention": retention.run},
            reapply_revocations=[use_cases.reapply_revocations],
        ),
        use_cases=use_cases,
    )
