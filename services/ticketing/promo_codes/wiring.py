"""Wires promo codes."""

from dataclasses import dataclass

from services.kit.storage.revocations import Revocations
from services.ticketing.core.wiring import Core, Feature, build_scopes
from services.ticketing.promo_codes.application.lookup import PromoCodeLookup
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promo_codes.application.periods import PromoCodePeriods
from services.ticketing.promo_codes.application.personal_data import StandingCodeData
from services.ticketing.promo_codes.application.reserved_tickets import ReservedTickets
from services.ticketing.promo_codes.application.uses import PromoCodeUses
from services.ticketing.promo_codes.http import Dependencies
from services.ticketing.promo_codes.storage import INDEXES, MongoFailedGuesses, MongoPromoCodes


@dataclass(frozen=True, kw_only=True)
class PromoCodes:
    """The promo code feature, and the objects that other features use."""

    feature: Feature
    codes: MongoPromoCodes
    uses: PromoCodeUses
    lookup: PromoCodeLookup
    management: PromoCodeManagement
    reserved_tickets: ReservedTickets
    periods: PromoCodePeriods


def build(core: Core) -> PromoCodes:
    """Build the use cases that manage, look up and count promo codes."""
    codes = MongoPromoCodes(core.database)
    reserved_tickets = ReservedTickets(
        codes=codes,
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        stock=core.stock,
        transaction=core.transaction,
        clock=core.clock,
    )
    management = PromoCodeManagement(
        events=core.events,
        scopes=build_scopes(core),
        default_currency=core.payment_settings.currencies[0],
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        codes=codes,
        reserved_tickets=reserved_tickets,
        revoked_codes=Revocations(core.database, "promo code"),
        outbox=core.outbox,
        read_audit=core.read_audit,
        transaction=core.transaction,
        clock=core.clock,
    )
    return PromoCodes(
        feature=Feature(
            dependencies=Dependencies(promo_codes=management),
            indexes=[INDEXES],
            jobs={"code reservations": reserved_tickets.run},
            personal_data=[StandingCodeData(codes=codes)],
            reapply_revocations=[management.reapply_revocations],
        ),
        codes=codes,
        uses=PromoCodeUses(codes=codes, orders=core.orders),
        lookup=PromoCodeLookup(
            events=core.events,
            ticket_types=core.ticket_types,
            codes=codes,
            failed_guesses=MongoFailedGuesses(core.database),
            clock=core.clock,
        ),
        management=management,
        periods=PromoCodePeriods(codes=codes),
        reserved_tickets=reserved_tickets,
    )
