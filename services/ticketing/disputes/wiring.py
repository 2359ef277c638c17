"""Wires the responses to disputes."""

from dataclasses import dataclass

from services.kit.storage.mutex import Mutex
from services.ticketing.accounting.application.reports import MoneyReports
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.disputes.application import DisputeUseCases
from services.ticketing.disputes.gateways import StripeDisputes
from services.ticketing.disputes.http import Dependencies
from services.ticketing.disputes.storage import INDEXES, MongoDisputeQueries
from services.ticketing.order_management.application.search import OrganizerOrderUseCases
from services.ticketing.order_management.storage.search import MongoOrganizerOrders
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.reports.storage.summaries import MongoSummaries


@dataclass(frozen=True, kw_only=True)
class Disputes:
    """The disputes feature."""

    feature: Feature
    use_cases: DisputeUseCases


def build(
    core: Core,
    *,
    provider: StripePayments | None,
    payments: PaymentUseCases,
    money_reports: MoneyReports,
) -> Disputes:
    """Build the use cases that list disputes and respond to them."""
    summaries = MongoSummaries(core.database, core.changed_events)
    use_cases = DisputeUseCases(
        events=core.events,
        orders=core.orders,
        queries=MongoDisputeQueries(core.database),
        organizer_orders=OrganizerOrderUseCases(
            events=core.events,
            queries=MongoOrganizerOrders(core.database, summaries),
            read_audit=core.read_audit,
        ),
        money_reports=money_reports,
        payments=payments,
        provider=None if provider is None else StripeDisputes(provider),
        mutex=Mutex(core.database),
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    return Disputes(
        feature=Feature(dependencies=Dependencies(disputes=use_cases), indexes=[INDEXES]),
        use_cases=use_cases,
    )
