"""Builds what all features share, and defines what a feature contributes to the service."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import TypeVar

from services.contracts.errors import InvalidError
from services.kit.audit import ReadAudit
from services.kit.delegations import Delegations
from services.kit.erasure import PersonalData
from services.kit.http import download_links
from services.kit.http.client_address import TrustedProxies
from services.kit.http.cursors import Cursors
from services.kit.identity.memberships import Memberships
from services.kit.restore_hooks import Hook
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.health import Check
from services.kit.runtime.settings import SettingsError
from services.kit.service import Job
from services.kit.storage import revocations
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.kit.storage.shared_key import SharedKey
from services.ticketing.core.application.add_on_stock import AddOnStock
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import OrderUseCases
from services.ticketing.core.application.ports import (
    Allotments,
    Events,
    EventTransaction,
    Ledger,
    OfferTracker,
    OrderObserver,
    Orders,
    PromoCodeCounter,
    TicketTypes,
)
from services.ticketing.core.application.scopes import Scopes
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.application.upgrade import Upgrade
from services.ticketing.core.domain import money
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.fees import MAX_FEE_PERCENT, PaymentSettings
from services.ticketing.core.gateways.pdf_printer import PdfPrinter
from services.ticketing.core.http import Dependencies
from services.ticketing.core.storage import (
    add_ons,
    allotments,
    counters,
    events,
    guest_links,
    ledger,
    orders,
    ticket_types,
)
from services.ticketing.core.storage.add_ons import MongoAddOns
from services.ticketing.core.storage.allotments import MongoAllotments
from services.ticketing.core.storage.events import MongoEvents
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.core.storage.ledger import MongoLedger
from services.ticketing.core.storage.load_shedding import LoadSheddingCommit
from services.ticketing.core.storage.order_changes import ChangedEvents
from services.ticketing.core.storage.orders import MongoOrders
from services.ticketing.core.storage.sales_commit import SalesCommit
from services.ticketing.core.storage.scopes import MongoStandingScopes
from services.ticketing.core.storage.ticket_types import MongoTicketTypes
from services.ticketing.core.storage.upgrade import MongoUpgrade
from services.ticketing.settings import LIVE_KEYS, TicketingSettings

T = TypeVar("T")


@dataclass(frozen=True, kw_only=True)
class Feature:
    """What one feature contributes to the ticketing service.

    Args:
        dependencies: the objects that Litestar injects into route handlers, by argument name. Build
            them with the `Dependencies` of the feature's `http` layer, so that mypy checks them.
        indexes: groups of indexes by collection. Several features can index one collection.
        prepare: startup steps that must succeed before the jobs start.
        jobs: background loops by name. The names appear in metrics and logs.
        checks: health checks by name.
        close: shutdown steps.
        personal_data: exports and erases what the feature stores about a user.
        replaced_keys: the names of the shared keys that a restore generates again.
        before_messages: hooks that run before a restore's recovery processes anything.
        reconcile_payments: hooks that apply what happened at the provider after a restore's target.
        reapply_revocations: hooks that revoke again what was revoked after a restore's target.
        invalidate_cursors: hooks that make clients resynchronize after a restore.
        check_invariants: hooks that report why a restored installation must not open.
    """

    dependencies: Mapping[str, object] = field(default_factory=dict)
    indexes: Sequence[Indexes] = ()
    prepare: Sequence[Job] = ()
    jobs: Mapping[str, Job] = field(default_factory=dict)
    checks: Mapping[str, Check] = field(default_factory=dict)
    close: Sequence[Job] = ()
    personal_data: Sequence[PersonalData] = ()
    replaced_keys: Sequence[str] = ()
    before_messages: Sequence[Hook] = ()
    reconcile_payments: Sequence[Hook] = ()
    reapply_revocations: Sequence[Hook] = ()
    invalidate_cursors: Sequence[Hook] = ()
    check_invariants: Sequence[Hook] = ()

    @property
    def indexes_by_collection(self) -> Indexes:
        """The indexes of all groups, concatenated for each collection."""
        names = dict.fromkeys(name for group in self.indexes for name in group)
        return {name: _concat(group.get(name, ()) for group in self.indexes) for name in names}


def merge(*features: Feature) -> Feature:
    """Combine the contributions of features. Steps and hooks run in the order of `features`.

    Raises:
        ValueError: two features use the same name for a dependency, a job or a health check.
    """
    return Feature(
        dependencies=merge_unique("dependency", (item.dependencies for item in features)),
        indexes=_concat(item.indexes for item in features),
        prepare=_concat(item.prepare for item in features),
        jobs=merge_unique("job", (item.jobs for item in features)),
        checks=merge_unique("health check", (item.checks for item in features)),
        close=_concat(item.close for item in features),
        personal_data=_concat(item.personal_data for item in features),
        replaced_keys=_concat(item.replaced_keys for item in features),
        before_messages=_concat(item.before_messages for item in features),
        reconcile_payments=_concat(item.reconcile_payments for item in features),
        reapply_revocations=_concat(item.reapply_revocations for item in features),
        invalidate_cursors=_concat(item.invalidate_cursors for item in features),
        check_invariants=_concat(item.check_invariants for item in features),
    )


def merge_unique(kind: str, mappings: Iterable[Mapping[str, T]]) -> dict[str, T]:
    """Merge mappings. `kind` names their values in the error message.

    Raises:
        ValueError: two mappings have the same key.
    """
    merged: dict[str, T] = {}
    for mapping in mappings:
        if duplicates := sorted(merged.keys() & mapping.keys()):
            raise ValueError(f"two features define the {kind} {duplicates[0]!r}")
        merged.update(mapping)
    return merged


def _concat(sequences: Iterable[Sequence[T]]) -> list[T]:
    return [item for sequence in sequences for item in sequence]


@dataclass(frozen=True, kw_only=True)
class Core:
    """The settings, repositories and transactions that all features share.

    Only `wiring` modules see this object. A use case receives the single fields that it uses.

    Args:
        transaction: runs one caller's work in its own transaction.
        sales_commit: the group commits for checkouts and payments, one per event.
        management_commit: the group commit for organizers' edits and refunds. It is separate,
            because an error rolls back the whole group.
        link_tokens: signs the tokens in links and cursors.
    """

    feature: Feature
    settings: TicketingSettings
    payment_settings: PaymentSettings
    clock: Clock
    database: Mongo
    transaction: Transaction
    sales_commit: EventTransaction
    management_commit: Transaction
    outbox: Outbox
    read_audit: ReadAudit
    restrictions: Restrictions
    delegations: Delegations
    door_access: DoorAccess
    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    allotments: Allotments
    stock: Stock
    add_ons: MongoAddOns
    orders: Orders
    changed_events: ChangedEvents
    guest_links: MongoGuestLinks
    ledger: Ledger
    bulk_guard: BulkGuard
    link_tokens: Cursors
    pdf_printer: PdfPrinter
    upgrade: Upgrade
    order_observer: OrderObserver | None = None


def build_core(
    settings: TicketingSettings,
    *,
    database: Mongo,
    outbox: Outbox,
    restrictions: Restrictions,
    memberships: Memberships,
    clock: Clock = utc_now,
) -> Core:
    """Build the shared repositories without opening a connection."""
    payment_settings = build_payment_settings(settings)
    event_repository = MongoEvents(database)
    users = MongoReplica(database, USERS_COLLECTION, User)
    order_repository = MongoOrders(database)
    type_repository = MongoTicketTypes(database, clock=clock)
    allotment_repository = MongoAllotments(database)
    link_key = SharedKey(database, "cancel-links")
    link_tokens = Cursors(link_key)
    download_key = SharedKey(database, download_links.KEY_NAME)
    delegations = Delegations(memberships=memberships, restrictions=restrictions)
    bulk_guard = BulkGuard(
        counters=counters.MongoHourlyCounters(database), outbox=outbox, clock=clock
    )
    upgrade = Upgrade(MongoUpgrade(database), clock)
    feature = Feature(
        dependencies=Dependencies(
            orders=OrderUseCases(
                orders=order_repository, events=event_repository, users=users, clock=clock
            ),
            bulk_guard=bulk_guard,
            cursors=link_tokens,
            download_links=download_links.DownloadLinks(Cursors(download_key), clock),
            trusted_proxies=TrustedProxies(settings.trusted_hops),
            payment_settings=payment_settings,
            upgrade=upgrade,
        ),
        indexes=[
            events.INDEXES,
            ticket_types.INDEXES,
            allotments.INDEXES,
            add_ons.INDEXES,
            orders.INDEXES,
            guest_links.INDEXES,
            ledger.INDEXES,
            counters.INDEXES,
            revocations.INDEXES,
        ],
        prepare=[link_key.prepare, download_key.prepare],
        jobs={"upgrade": upgrade.watch},
    )
    return Core(
        feature=feature,
        settings=settings,
        payment_settings=payment_settings,
        clock=clock,
        database=database,
        transaction=database.transaction,
        sales_commit=SalesCommit(database),
        management_commit=LoadSheddingCommit(database),
        outbox=outbox,
        read_audit=ReadAudit(outbox=outbox, transaction=database.transaction, clock=clock),
        restrictions=restrictions,
        delegations=delegations,
        door_access=DoorAccess(delegations=delegations, restrictions=restrictions),
        events=event_repository,
        users=users,
        ticket_types=type_repository,
        allotments=allotment_repository,
        stock=Stock(ticket_types=type_repository, allotments=allotment_repository),
        add_ons=MongoAddOns(database),
        orders=order_repository,
        changed_events=order_repository.changed_events,
        guest_links=MongoGuestLinks(database),
        ledger=MongoLedger(database),
        bulk_guard=bulk_guard,
        link_tokens=link_tokens,
        pdf_printer=PdfPrinter(),
        upgrade=upgrade,
    )


def build_scopes(core: Core) -> Scopes:
    """Build the access checks for promoters and promo codes."""
    return Scopes(events=core.events, standing=MongoStandingScopes(core.database))


def build_order_writer(
    core: Core, *, promo_code_counter: PromoCodeCounter, offer_tracker: OfferTracker
) -> OrderWriter:
    """Build the writer through which every feature stores orders."""
    return OrderWriter(
        orders=core.orders,
        stock=core.stock,
        add_on_stock=AddOnStock(add_ons=core.add_ons, clock=core.clock),
        offer_tracker=offer_tracker,
        promo_code_counter=promo_code_counter,
        ledger=core.ledger,
        outbox=core.outbox,
        observer=core.order_observer,
        clock=core.clock,
    )


def build_payment_settings(settings: TicketingSettings) -> PaymentSettings:
    """Return the fees, currencies and payout mode. Without a provider, there is no fee.

    Raises:
        SettingsError: a currency is not supported, or a fee is out of range.
    """
    codes = tuple(filter(None, settings.settlement_currencies.split(",")))
    fees = dict(pair.split("=") for pair in filter(None, settings.platform_fee_fixed.split(",")))
    for name, values in (("SETTLEMENT_CURRENCIES", codes), ("PLATFORM_FEE_FIXED", fees)):
        if unknown := set(values) - money.DIGITS.keys():
            raise SettingsError(f"{name}: unsupported currency {', '.join(sorted(unknown))}")
    currencies = codes or PaymentSettings().currencies
    if settings.payments_provider == "none":
        return PaymentSettings(currencies=currencies)
    try:
        return PaymentSettings(
            payout_mode=settings.payout_mode,
            is_live=settings.payments_secret_key.startswith(LIVE_KEYS),
            requires_seller_approval=settings.require_seller_approval,
            requires_verified_email=settings.require_verified_email,
            payout_delay=timedelta(days=settings.payout_delay_days),
            objection_period=timedelta(hours=settings.payout_objection_hours),
            requires_second_factor=settings.payout_require_second_factor,
            debt_limit=settings.payout_debt_limit,
            fee_rate=money.basis_points(
                "PLATFORM_FEE_PERCENT", settings.platform_fee_percent, maximum=MAX_FEE_PERCENT
            ),
            fixed_fees={
                code: money.minor("PLATFORM_FEE_FIXED", float(amount), code)
                for code, amount in fees.items()
            },
            currencies=currencies,
        )
    except InvalidError as error:
        raise SettingsError(str(error)) from error
