"""Wires quotes and purchases."""

from dataclasses import dataclass

from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.checkout.application.checkout import CheckoutUseCases
from services.ticketing.checkout.application.ports import BuyerSecrets, OptIns, PromoterRefs
from services.ticketing.checkout.application.quotes import QuoteUseCases
from services.ticketing.checkout.application.reservations import Reservations
from services.ticketing.checkout.http import Dependencies
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars, SellerApprovals
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.payments.application.ports import PaymentProvider, ReturnUrls
from services.ticketing.payments.application.sessions import PaymentSessions
from services.ticketing.payments.storage.lost_orders import MongoLostOrders
from services.ticketing.promo_codes.application.lookup import PromoCodeLookup
from services.ticketing.promo_codes.application.uses import PromoCodeUses
from services.ticketing.tickets.application import EntryRulesSource


@dataclass(frozen=True, kw_only=True)
class Checkout:
    """The checkout feature, and the objects that other features use."""

    feature: Feature
    use_cases: CheckoutUseCases


def build(  # noqa: PLR0913 - one named argument per dependency
    core: Core,
    *,
    order_writer: OrderWriter,
    provider: PaymentProvider | None,
    payment_sessions: PaymentSessions,
    lost_orders: MongoLostOrders,
    return_urls: ReturnUrls,
    code_lookup: PromoCodeLookup,
    code_uses: PromoCodeUses,
    promoters: PromoterRefs,
    bars: Bars,
    ticket_type_use_cases: TicketTypeUseCases,
    seller_approvals: SellerApprovals,
    entry_rules: EntryRulesSource,
    secrets: BuyerSecrets,
    opt_ins: OptIns,
) -> Checkout:
    """Build the use cases that price tickets and place orders."""
    min_charge = provider.min_charge if provider else lambda _: 0
    reservations = Reservations(
        events=core.events,
        entry_rules=entry_rules,
        users=core.users,
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        stock=core.stock,
        add_ons=core.add_ons,
        orders=core.orders,
        order_writer=order_writer,
        code_lookup=code_lookup,
        code_uses=code_uses,
        promoters=promoters,
        bars=bars,
        restrictions=core.restrictions,
        transaction=core.sales_commit,
        collects_payment=provider is not None,
        min_charge=min_charge,
        seller_approvals=seller_approvals,
        requires_seller_approval=core.payment_settings.requires_seller_approval,
        clock=core.clock,
    )
    checkouts = CheckoutUseCases(
        ticket_types=core.ticket_types,
        orders=core.orders,
        lost_orders=lost_orders,
        reservations=reservations,
        payment_sessions=payment_sessions,
        return_urls=return_urls,
        require_verified_email=core.settings.require_verified_email,
        allows_guests=core.settings.sends_email,
        secrets=secrets,
        opt_ins=opt_ins,
        clock=core.clock,
    )
    quotes = QuoteUseCases(
        ticket_types=core.ticket_types,
        ticket_type_use_cases=ticket_type_use_cases,
        allotments=core.allotments,
        orders=core.orders,
        stock=core.stock,
        code_lookup=code_lookup,
        min_charge=min_charge,
        clock=core.clock,
    )
    return Checkout(
        feature=Feature(dependencies=Dependencies(checkouts=checkouts, quotes=quotes)),
        use_cases=checkouts,
    )
