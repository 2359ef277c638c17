"""Wires sellers, receipts, payouts and reconciliation."""

from collections.abc import Mapping
from dataclasses import dataclass

from services.kit.service import Job
from services.kit.storage.leases import Lease
from services.ticketing.accounting.application.bank_payouts import BankPayoutMonitor
from services.ticketing.accounting.application.bank_refunds import BankRefunds
from services.ticketing.accounting.application.bookkeeping import Bookkeeping
from services.ticketing.accounting.application.debt_cases import DebtCases
from services.ticketing.accounting.application.debt_recovery import DebtRecovery, SellerIdentities
from services.ticketing.accounting.application.funds import PayoutFunds
from services.ticketing.accounting.application.measures import MeasureUseCases
from services.ticketing.accounting.application.monitor import MoneyMonitor
from services.ticketing.accounting.application.payout_commands import PayoutCommands
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.application.payouts import PayoutUseCases
from services.ticketing.accounting.application.personal_data import SellerData
from services.ticketing.accounting.application.reconciliation import Reconciliation
from services.ticketing.accounting.application.refund_gate import DebtLimitGate
from services.ticketing.accounting.application.reports import Commissions, MoneyReports
from services.ticketing.accounting.application.seller_links import SellerLinks
from services.ticketing.accounting.application.sellers import SellerUseCases
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.application.verifications import VerificationUseCases
from services.ticketing.accounting.gateways.printer import AccountingPrinter
from services.ticketing.accounting.gateways.stripe_connect import StripeConnect
from services.ticketing.accounting.gateways.stripe_recovery import StripeRecovery
from services.ticketing.accounting.http import Dependencies
from services.ticketing.accounting.storage import (
    debts,
    funds,
    receipts,
    reconciliation,
    sellers,
    settlements,
)
from services.ticketing.accounting.storage.bank_transfers import BankTransferLog
from services.ticketing.accounting.storage.bookings import MongoBookings
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.funds import MongoFunds
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.ports import ReturnUrls
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.payments.storage.lost_orders import MongoLostOrders

INDEXES = (
    sellers.INDEXES,
    settlements.INDEXES,
    receipts.INDEXES,
    reconciliation.INDEXES,
    debts.INDEXES,
    funds.INDEXES,
)


@dataclass(frozen=True, kw_only=True)
class Books:
    """The part of accounting that is built first, because each refund must pass its gate.

    Args:
        refund_gate: None without a payment provider.
    """

    sellers: MongoSellers
    settlements: MongoSettlements
    receipts: MongoReceipts
    debts: MongoDebts
    journal: MongoJournal
    settlement_writer: SettlementWriter
    bookkeeping: Bookkeeping
    connect: StripeConnect | None
    refund_gate: DebtLimitGate | None


@dataclass(frozen=True, kw_only=True)
class Workers:
    """The background jobs that book, pay out and reconcile money."""

    bookkeeping: Bookkeeping
    payouts: PayoutUseCases
    reconciliation: Reconciliation
    monitor: MoneyMonitor

    @property
    def jobs(self) -> Mapping[str, Job]:
        """The jobs by name."""
        return {
            "bookkeeping": self.bookkeeping.run,
            "payouts": self.payouts.run,
            "reconciliation": self.reconciliation.run,
            "money monitor": self.monitor.run,
        }


@dataclass(frozen=True, kw_only=True)
class Accounting:
    """The accounting feature, and the objects that other features use.

    Args:
        workers: None without a payment provider.
    """

    feature: Feature
    sellers: MongoSellers
    settlements: MongoSettlements
    seller_use_cases: SellerUseCases
    verifications: VerificationUseCases
    debt_cases: DebtCases
    measures: MeasureUseCases
    money_reports: MoneyReports
    bank_refunds: BankRefunds
    payout_commands: PayoutCommands
    payout_guard: PayoutGuard
    workers: Workers | None


def build_books(core: Core, provider: StripePayments | None) -> Books:
    """Build the repositories, the bookkeeping and the gate for refunds."""
    sellers = MongoSellers(core.database)
    settlements = MongoSettlements(core.database, clock=core.clock)
    receipts = MongoReceipts(core.database, clock=core.clock)
    debts = MongoDebts(core.database, core.orders.refund_poller)
    journal = MongoJournal(core.database)
    settlement_writer = SettlementWriter(
        settlements=settlements, sellers=sellers, journal=journal, outbox=core.outbox
    )
    bookkeeping = Bookkeeping(
        events=core.events,
        users=core.users,
        orders=core.orders,
        bookings=MongoBookings(core.database, core.orders.booking_poller),
        sellers=sellers,
        settlements=settlements,
        settlement_writer=settlement_writer,
        receipts=receipts,
        payment_settings=core.payment_settings,
        transaction=core.transaction,
        lease=Lease(core.database, "bookkeeping"),
        clock=core.clock,
    )
    connect = refund_gate = None
    if provider is not None:
        connect = StripeConnect(provider)
        refund_gate = DebtLimitGate(
            orders=core.orders,
            upgrade=core.upgrade,
            outbox=core.outbox,
            sellers=sellers,
            settlements=settlements,
            debts=debts,
            bookkeeping=bookkeeping,
            recovery=DebtRecovery(
                sellers=sellers,
                settlements=settlements,
                settlement_writer=settlement_writer,
                debts=debts,
                journal=journal,
                connect=connect,
                provider=StripeRecovery(provider),
                transaction=core.transaction,
            ),
            payment_settings=core.payment_settings,
            transaction=core.transaction,
            clock=core.clock,
        )
    return Books(
        sellers=sellers,
        settlements=settlements,
        receipts=receipts,
        debts=debts,
        journal=journal,
        settlement_writer=settlement_writer,
        bookkeeping=bookkeeping,
        connect=connect,
        refund_gate=refund_gate,
    )


def build(
    core: Core,
    books: Books,
    *,
    commissions: Commissions,
    provider: StripePayments | None,
    payments: PaymentUseCases,
    lost_orders: MongoLostOrders,
    lost_order_use_cases: LostOrderUseCases,
    return_urls: ReturnUrls,
) -> Accounting:
    """Build the use cases for sellers and their money."""
    sellers = books.sellers
    settlements = books.settlements
    receipts = books.receipts
    connect = books.connect
    uses_connect = core.payment_settings.payout_mode == "connect"
    payout_guard = PayoutGuard(
        upgrade=core.upgrade,
        sellers=sellers,
        settlements=settlements,
        users=core.users,
        provider=StripeRecovery(provider) if provider is not None and uses_connect else None,
        payment_settings=core.payment_settings,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    bank_payouts = None
    if connect is not None and uses_connect:
        bank_payouts = BankPayoutMonitor(
            sellers=sellers,
            settlements=settlements,
            provider=connect,
            guard=payout_guard,
            outbox=core.outbox,
            transaction=core.transaction,
            clock=core.clock,
        )
    links = SellerLinks(
        sellers=sellers,
        debts=books.debts,
        users=core.users,
        restrictions=core.restrictions,
        transaction=core.transaction,
    )
    seller_use_cases = SellerUseCases(
        sellers=sellers,
        settlements=settlements,
        users=core.users,
        provider=connect if uses_connect else None,
        guard=payout_guard,
        bank_payouts=bank_payouts,
        return_urls=return_urls,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    printer = AccountingPrinter(
        pdf_printer=core.pdf_printer, is_simulated=core.settings.is_simulated
    )
    money_reports = MoneyReports(
        commissions=commissions,
        events=core.events,
        users=core.users,
        orders=core.orders,
        sellers=sellers,
        settlements=settlements,
        receipts=receipts,
        printer=printer,
        read_audit=core.read_audit,
    )
    verifications = VerificationUseCases(
        sellers=sellers,
        links=links,
        users=core.users,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    bank_refunds = BankRefunds(
        events=core.events,
        orders=core.orders,
        lost_orders=lost_orders,
        payments=payments,
        lost_order_use_cases=lost_order_use_cases,
        provider=provider,
        refund_gate=books.refund_gate,
        journal=books.journal,
        transfer_log=BankTransferLog(core.database, "refund"),
        outbox=core.outbox,
        transaction=core.transaction,
        clock=core.clock,
    )
    debt_cases = DebtCases(
        transfer_log=BankTransferLog(core.database, "repayment"),
        sellers=sellers,
        settlements=settlements,
        settlement_writer=books.settlement_writer,
        debts=books.debts,
        receipts=receipts,
        journal=books.journal,
        outbox=core.outbox,
        transaction=core.transaction,
    )
    workers = None
    if provider is not None and connect is not None and books.refund_gate is not None:
        workers = _build_workers(
            core,
            books,
            provider=provider,
            connect=connect,
            payments=payments,
            lost_orders=lost_orders,
            recovery=books.refund_gate.recovery,
            seller_use_cases=seller_use_cases,
        )
    payout_commands = PayoutCommands(
        settlements=settlements,
        settlement_writer=books.settlement_writer,
        transfer_log=BankTransferLog(core.database, "payout"),
        transaction=core.transaction,
        clock=core.clock,
    )
    return Accounting(
        feature=Feature(
            dependencies=Dependencies(
                sellers=seller_use_cases,
                money_reports=money_reports,
                verifications=verifications,
                bank_refunds=bank_refunds,
                debt_cases=debt_cases,
                payout_guard=payout_guard,
            ),
            indexes=INDEXES,
            prepare=[links.prepare, *([workers.payouts.identities.prepare] if workers else [])],
            jobs={
                **(workers.jobs if workers else {}),
                **({"bank payouts": bank_payouts.run} if bank_payouts else {}),
            },
            personal_data=[
                SellerData(
                    sellers=sellers,
                    settlements=settlements,
                    receipts=receipts,
                    restrictions=core.restrictions,
                )
            ],
            before_messages=[receipts.start_series],
            reapply_revocations=[
                bank_refunds.reapply,
                payout_commands.reapply,
                debt_cases.reapply,
                payout_guard.restart_pauses,
            ],
        ),
        sellers=sellers,
        settlements=settlements,
        seller_use_cases=seller_use_cases,
        verifications=verifications,
        debt_cases=debt_cases,
        measures=MeasureUseCases(
            events=core.events,
            users=core.users,
            orders=core.orders,
            sellers=sellers,
            settlements=settlements,
            restrictions=core.restrictions,
        ),
        bank_refunds=bank_refunds,
        payout_commands=payout_commands,
        payout_guard=payout_guard,
        money_reports=money_reports,
        workers=workers,
    )


def _build_workers(
    core: Core,
    books: Books,
    *,
    provider: StripePayments,
    connect: StripeConnect,
    payments: PaymentUseCases,
    lost_orders: MongoLostOrders,
    recovery: DebtRecovery,
    seller_use_cases: SellerUseCases,
) -> Workers:
    sellers = books.sellers
    settlements = books.settlements
    journal = books.journal
    matches = MongoMatches(core.database)
    return Workers(
        bookkeeping=books.bookkeeping,
        payouts=PayoutUseCases(
            events=core.events,
            ticket_types=core.ticket_types,
            sellers=sellers,
            seller_use_cases=seller_use_cases,
            guard=seller_use_cases.guard,
            settlements=settlements,
            settlement_writer=books.settlement_writer,
            bookkeeping=books.bookkeeping,
            debts=books.debts,
            recovery=recovery,
            identities=SellerIdentities(
                sellers=sellers,
                receipts=books.receipts,
                provider=recovery.provider,
                transaction=core.transaction,
            ),
            funds=PayoutFunds(
                settlements=settlements,
                matches=matches,
                queries=MongoFunds(core.database),
                provider=recovery.provider,
                clock=core.clock,
            ),
            matches=matches,
            provider=connect,
            payment_settings=core.payment_settings,
            transaction=core.transaction,
            clock=core.clock,
        ),
        reconciliation=Reconciliation(
            orders=core.orders,
            lost_orders=lost_orders,
            payments=payments,
            sellers=sellers,
            settlements=settlements,
            journal=journal,
            matches=matches,
            provider=connect,
            refund_states=provider,
            transaction=core.transaction,
            snapshot=core.database.snapshot,
            clock=core.clock,
        ),
        monitor=MoneyMonitor(
            queries=matches,
            debts=books.debts,
            sellers=sellers,
            lost_orders=lost_orders,
            clock=core.clock,
        ),
    )
