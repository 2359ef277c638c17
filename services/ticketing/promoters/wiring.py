"""Wires promoter links."""

from dataclasses import dataclass

from services.ticketing.core.wiring import Core, Feature, build_scopes
from services.ticketing.promoters.application.management import PromoterData, PromoterUseCases
from services.ticketing.promoters.application.sales import PromoterReports
from services.ticketing.promoters.http import Dependencies
from services.ticketing.promoters.storage import INDEXES, MongoPromoters


@dataclass(frozen=True, kw_only=True)
class Promoters:
    """The promoters feature, and the objects that other features use."""

    feature: Feature
    repository: MongoPromoters
    use_cases: PromoterUseCases


def build(core: Core) -> Promoters:
    """Build the use cases that manage promoters and report their sales."""
    repository = MongoPromoters(core.database)
    scopes = build_scopes(core)
    promoters = PromoterUseCases(
        scopes=scopes,
        ticket_types=core.ticket_types,
        promoters=repository,
        app_url=core.settings.app_url,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    reports = PromoterReports(
        events=core.events,
        scopes=scopes,
        ticket_types=core.ticket_types,
        orders=core.orders,
        promoters=repository,
        restrictions=core.restrictions,
        default_currency=core.payment_settings.currencies[0],
    )
    return Promoters(
        feature=Feature(
            dependencies=Dependencies(promoters=promoters, promoter_reports=reports),
            indexes=[INDEXES],
            personal_data=[PromoterData(promoters=repository)],
            reapply_revocations=[repository.reapply_revocations],
        ),
        repository=repository,
        use_cases=promoters,
    )
