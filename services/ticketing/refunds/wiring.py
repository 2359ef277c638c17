"""Wires refunds and returns."""

from dataclasses import dataclass

from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.refunds.application import RefundRightsFollower, RefundUseCases
from services.ticketing.refunds.http import Dependencies
from services.ticketing.refunds.storage import MongoRefundRights


@dataclass(frozen=True, kw_only=True)
class Refunds:
    """The refunds feature, and the objects that other features use."""

    feature: Feature
    use_cases: RefundUseCases
    event_follower: RefundRightsFollower


def build(core: Core, *, order_writer: OrderWriter) -> Refunds:
    """Build the use cases that revoke tickets and record their refunds."""
    refunds = RefundUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        allotments=core.allotments,
        order_writer=order_writer,
        bulk_guard=core.bulk_guard,
        outbox=core.outbox,
        transaction=core.management_commit,
        clock=core.clock,
    )
    return Refunds(
        feature=Feature(dependencies=Dependencies(refunds=refunds), jobs={"refunds": refunds.run}),
        use_cases=refunds,
        event_follower=RefundRightsFollower(
            rights=MongoRefundRights(core.database), orders=core.orders, order_writer=order_writer
        ),
    )
