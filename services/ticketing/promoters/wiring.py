"""Wires promoter links."""

from dataclasses import dataclass

from services.ticketing.core.wiring import Core, Feature
from services.ticketing.promoters.application import PromoterData, PromoterUseCases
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
    promoters = PromoterUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        promoters=repository,
        app_url=core.settings.app_url,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    return Promoters(
        feature=Feature(
            dependencies=Dependencies(promoters=promoters),
            indexes=[INDEXES],
            personal_data=[PromoterData(promoters=repository)],
            reapply_revocations=[repository.reapply_revocations],
        ),
        repository=repository,
        use_cases=promoters,
    )
