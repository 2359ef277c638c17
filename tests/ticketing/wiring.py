"""Builds the ticketing features for tests with the service's own builders.

A setup passes a `Core` with fake or MongoDB repositories. No background job runs by itself.
"""

import dataclasses
from collections.abc import Sequence
from functools import cache
from typing import cast
from unittest.mock import AsyncMock, MagicMock, Mock
from urllib.parse import parse_qs, urlsplit

from fakes import NoMemberships
from services.catalogue import EXAMPLE_ENVIRONMENT
from services.contracts.moderation import ActiveRestrictions
from services.kit.http.cursors import Cursors
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Transaction
from services.ticketing.app import build_features
from services.ticketing.catalog import wiring as catalog_wiring
from services.ticketing.catalog.application.ports import PayoutAccounts, SettlementSchedule
from services.ticketing.checkout import wiring as checkout_wiring
from services.ticketing.checkout.application.quotes import QuoteUseCases
from services.ticketing.consistency import wiring as consistency_wiring
from services.ticketing.core.application.ports import (
    Bars,
    EventFollower,
    EventTransaction,
    SellerApprovals,
)
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.wiring import Core, build_core, build_order_writer
from services.ticketing.door import wiring as door_wiring
from services.ticketing.door.application.account_check_in import AccountCheckIn
from services.ticketing.door.application.ports import ScanLog, SettingsStore
from services.ticketing.door.application.recorder import ScanRecorder
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.payments import wiring as payments_wiring
from services.ticketing.payments.application.ports import PaymentProvider, RefundGate
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.promo_codes import wiring as promo_codes_wiring
from services.ticketing.refunds import wiring as refunds_wiring
from services.ticketing.settings import TicketingSettings
from services.ticketing.waiting_list import wiring as waiting_list_wiring
from ticketing import fakes

SETTINGS = load(TicketingSettings, {**EXAMPLE_ENVIRONMENT, "REQUIRE_VERIFIED_EMAIL": "false"})


def without_lock(transaction: Transaction) -> EventTransaction:
    """Return a sales commit without `FairLock`, so that concurrent transactions really conflict."""
    return lambda _, work: transaction(work)


def core_on(database: Mongo, clock: Clock = utc_now) -> Core:
    """Build the core without moderation measures or group commits, and with a fixed link key."""
    core = build_core(
        SETTINGS,
        database=database,
        outbox=Outbox(database),
        restrictions=Mock(active=ActiveRestrictions()),
        memberships=NoMemberships(),
        clock=clock,
    )
    return dataclasses.replace(
        core,
        sales_commit=without_lock(core.transaction),
        management_commit=core.transaction,
        link_tokens=Cursors(lambda: "key"),
    )


@cache
def all_indexes() -> Indexes:
    """Return the indexes of all features."""
    features = build_features(core_on(MagicMock()), Mock())
    return features.merged.indexes_by_collection


class UseCases:
    """The features that sell and refund tickets. Subclasses call `wire`."""

    payout_accounts: PayoutAccounts = Mock(may_charge=AsyncMock(return_value=True))
    seller_approvals: SellerApprovals = Mock(is_verified=AsyncMock(return_value=False))
    settlements: SettlementSchedule = AsyncMock()
    refund_gate: RefundGate | None = None
    bars: Bars = fakes.NoBars()
    event_followers: Sequence[EventFollower] = ()

    def __init__(self, core: Core) -> None:
        self.core = core
        self.clock = core.clock
        self.transaction = core.transaction
        self.sales_commit = core.sales_commit
        self.outbox = core.outbox
        self.event_store = core.events
        self.users = core.users
        self.types = core.ticket_types
        self.allotments = core.allotments
        self.stock = core.stock
        self.orders = core.orders
        self.ledger = core.ledger

    def wire(self, provider: PaymentProvider | None) -> None:
        """Build the features. Call this again after replacing the provider or `core`."""
        self.wire_payments(provider)
        self.wire_sales(provider)

    def wire_payments(self, provider: PaymentProvider | None) -> None:
        """Build the order writer, payments and refunds."""
        self.promo_codes = promo_codes_wiring.build(self.core)
        self.tracking = waiting_list_wiring.build_tracking(self.core)
        self.waiting_entries = self.tracking.entries
        self.order_writer = build_order_writer(
            self.core,
            promo_code_counter=self.promo_codes.uses,
            offer_tracker=self.tracking.offer_tracker,
        )
        self.payment_parts = payments_wiring.build(
            self.core,
            order_writer=self.order_writer,
            provider=provider,
            refund_gate=self.refund_gate,
        )
        self.payments = self.payment_parts.use_cases
        self.webhooks = self.payment_parts.webhooks
        self.lost_orders = self.payment_parts.lost_orders
        self.lost_order_use_cases = self.payment_parts.lost_order_use_cases
        self.refunds = refunds_wiring.build(self.core, order_writer=self.order_writer).use_cases

    def wire_sales(self, provider: PaymentProvider | None) -> None:
        """Build the catalog and the checkout."""
        self.events_client = fakes.EventsClient()
        catalog = catalog_wiring.build(
            self.core,
            events_client=self.events_client,
            provider=provider,
            promo_codes=self.promo_codes.codes,
            promoters=Mock(delete_by_event=AsyncMock()),
            settlements=self.settlements,
            payout_accounts=self.payout_accounts,
            seller_approvals=self.seller_approvals,
            event_followers=self.event_followers,
        )
        self.events = catalog.events
        self.selling = catalog.ticket_types
        self.sale_settings = catalog.sale_settings
        checkout = checkout_wiring.build(
            self.core,
            order_writer=self.order_writer,
            provider=provider,
            payment_sessions=self.payment_parts.sessions,
            lost_orders=self.lost_orders,
            return_urls=fakes.ReturnUrls(),
            code_lookup=self.promo_codes.lookup,
            code_uses=self.promo_codes.uses,
            bars=self.bars,
            promoters=Mock(find_referral=AsyncMock(return_value=None)),
            ticket_type_use_cases=self.selling,
            seller_approvals=self.seller_approvals,
            entry_rules=door_wiring.build_entry_rules(self.core),
            secrets=GuestSecrets(lambda: "guest key"),
            opt_ins=Mock(verify=Mock(return_value=()), record=AsyncMock()),
        )
        self.checkouts = checkout.use_cases
        self.quotes = cast("QuoteUseCases", checkout.feature.dependencies["quotes"])

    def build_consistency(
        self, provider: StripePayments | None = None
    ) -> consistency_wiring.Consistency:
        """Build the checks and, given a provider, the recovery of payments without payouts."""
        return consistency_wiring.build(
            self.core,
            provider=provider,
            payments=self.payments,
            lost_orders=self.lost_orders,
            lost_order_use_cases=self.lost_order_use_cases,
            link_origins=self.payment_parts.cancel_links,
            refunds=self.refunds,
            payouts=Mock(recover=AsyncMock()),
            waiting_entries=self.waiting_entries,
        )

    def account_check_in(self, settings: SettingsStore, log: ScanLog) -> AccountCheckIn:
        """Build the check-in by an organizer's account."""
        return AccountCheckIn(
            events=self.event_store,
            orders=self.orders,
            ticket_types=self.types,
            settings=settings,
            recorder=ScanRecorder(log=log, order_writer=self.order_writer),
            transaction=self.transaction,
            clock=self.clock,
        )

    def cancel_token(self, order: Order) -> str:
        """Return the token in an order's cancel link."""
        url = self.payment_parts.cancel_links.url(order)
        return parse_qs(urlsplit(url).query)["token"][0]
