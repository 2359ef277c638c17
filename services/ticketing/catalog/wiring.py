"""Wires ticket types and sale settings."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.ticketing.catalog.application.event_backfill import EventBackfill
from services.ticketing.catalog.application.events import EventUseCases
from services.ticketing.catalog.application.ports import (
    EventPromoters,
    EventsClient,
    PayoutAccounts,
    SettlementSchedule,
)
from services.ticketing.catalog.application.sale_settings import SaleSettings
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.catalog.application.withdrawals import Withdrawals
from services.ticketing.catalog.gateways.rates import CentralBankRates
from services.ticketing.catalog.http import Dependencies
from services.ticketing.catalog.storage import MongoOutdatedEvents
from services.ticketing.core.application.ports import EventFollower, SellerApprovals
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.payments.application.ports import PaymentProvider
from services.ticketing.promo_codes.storage import MongoPromoCodes


@dataclass(frozen=True, kw_only=True)
class Catalog:
    """The catalog feature, and the objects that other features use."""

    feature: Feature
    events: EventUseCases
    ticket_types: TicketTypeUseCases
    withdrawals: Withdrawals
    sale_settings: SaleSettings


def build(  # noqa: PLR0913 - one argument per collaborating feature
    core: Core,
    *,
    events_client: EventsClient,
    provider: PaymentProvider | None,
    promo_codes: MongoPromoCodes,
    promoters: EventPromoters,
    settlements: SettlementSchedule,
    payout_accounts: PayoutAccounts,
    seller_approvals: SellerApprovals,
    event_followers: Sequence[EventFollower],
) -> Catalog:
    """Build the use cases that manage ticket types and apply changes of events."""
    ticket_type_writer = TicketTypeWriter(
        ticket_types=core.ticket_types,
        promo_codes=promo_codes,
        stock=core.stock,
        outbox=core.outbox,
        clock=core.clock,
    )
    events = EventUseCases(
        events=core.events,
        users=core.users,
        ticket_types=core.ticket_types,
        ticket_type_writer=ticket_type_writer,
        orders=core.orders,
        settlements=settlements,
        promoters=promoters,
        followers=event_followers,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    withdrawals = Withdrawals(
        events=core.events,
        ticket_types=core.ticket_types,
        ticket_type_writer=ticket_type_writer,
        orders=core.orders,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    ticket_types = TicketTypeUseCases(
        withdrawals=withdrawals,
        events=core.events,
        events_client=events_client,
        users=core.users,
        ticket_types=core.ticket_types,
        ticket_type_writer=ticket_type_writer,
        stock=core.stock,
        orders=core.orders,
        rates=CentralBankRates(),
        provider=provider,
        payment_settings=core.payment_settings,
        payout_accounts=payout_accounts,
        seller_approvals=seller_approvals,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.management_commit,
        require_verified_email=core.settings.require_verified_email,
        clock=core.clock,
    )
    sale_settings = SaleSettings(
        events=core.events,
        ticket_types=core.ticket_types,
        allotments=core.allotments,
        stock=core.stock,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    backfill = EventBackfill(
        events=core.events,
        outdated_events=MongoOutdatedEvents(core.database),
        events_client=events_client,
        followers=event_followers,
        transaction=core.transaction,
        clock=core.clock,
    )
    return Catalog(
        feature=Feature(
            dependencies=Dependencies(
                events=events, types=ticket_types, sale_settings=sale_settings
            ),
            jobs={
                "prices": ticket_types.run,
                "event backfill": backfill.run,
                "withdrawals": withdrawals.run,
            },
            reapply_revocations=[withdrawals.restart_delays],
        ),
        events=events,
        ticket_types=ticket_types,
        withdrawals=withdrawals,
        sale_settings=sale_settings,
    )
