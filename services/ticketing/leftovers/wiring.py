"""Wires the review of leftovers."""

from dataclasses import dataclass

from services.ticketing.core.wiring import Core, Feature
from services.ticketing.door.application.management import DoorManagement
from services.ticketing.guest_list.application import GuestListUseCases
from services.ticketing.leftovers.application import AuthorData, LeftoverReview
from services.ticketing.leftovers.http import Dependencies
from services.ticketing.leftovers.storage import INDEXES, MongoLeftovers
from services.ticketing.outside_tickets.application import OutsideTicketUseCases
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promoters.application.management import PromoterUseCases


@dataclass(frozen=True, kw_only=True)
class Leftovers:
    """The leftovers feature."""

    feature: Feature


def build(
    core: Core,
    *,
    door: DoorManagement,
    promoters: PromoterUseCases,
    promo_codes: PromoCodeManagement,
    guests: GuestListUseCases,
    outside_tickets: OutsideTicketUseCases,
) -> Leftovers:
    """Build the review from the use cases that revoke each kind."""
    records = MongoLeftovers(core.database, core.clock)
    review = LeftoverReview(
        events=core.events,
        records=records,
        delegations=core.delegations,
        door=door,
        promoters=promoters,
        promo_codes=promo_codes,
        guests=guests,
        outside_tickets=outside_tickets,
        outbox=core.outbox,
        transaction=core.transaction,
    )
    return Leftovers(
        feature=Feature(
            dependencies=Dependencies(leftover_review=review),
            indexes=[INDEXES],
            personal_data=[AuthorData(records=records)],
        )
    )
