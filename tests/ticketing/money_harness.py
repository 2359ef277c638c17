"""Runs ticketing's money flows on a real MongoDB and the payment simulator, with one fake clock.

No background job runs by itself. A test steps the jobs, delivers the webhook events, and can lose
requests or crash the pod.
"""

import dataclasses
import json
from collections import Counter, defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import closing
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, Literal, TypeVar
from unittest.mock import AsyncMock, Mock, patch

import pytest
from msgspec.structs import replace
from prometheus_client import REGISTRY

from asgi_server import AsgiServer
from fakes import Clock
from fault_injection import SimulatedCrashError
from services.contracts.messages import RestrictionUpdated
from services.contracts.roles import ORGANIZATION
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Restore
from services.kit.storage import mongo, revocations
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.restrictions import MongoRestrictions
from services.ticketing.accounting import wiring as accounting_wiring
from services.ticketing.accounting.application.debt_cases import Ruling
from services.ticketing.accounting.application.reconciliation import Adjustments
from services.ticketing.accounting.domain.debts import DebtCase, DebtDecision
from services.ticketing.accounting.domain.sellers import Seller, SellerDetails
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.accounting.storage.reconciliation import MongoMatches
from services.ticketing.admin import wiring as admin_wiring
from services.ticketing.barred_list import wiring as barred_list_wiring
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.orders import Order
from services.ticketing.door import wiring as door_wiring
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.authenticator import guest_identity
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.storage import MongoGuestBuyerOrders
from services.ticketing.guest_list import wiring as guest_list_wiring
from services.ticketing.outside_tickets import wiring as outside_wiring
from services.ticketing.payments.gateways import stripe as stripe_gateway
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.promoters.storage import MongoPromoters
from services.ticketing.questions import wiring as questions_wiring
from services.ticketing.tables import wiring as tables_wiring
from services.ticketing.tickets.storage.keys import TicketKeys
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes
from services.ticketing.transfers import wiring as transfers_wiring
from services.ticketing.waiting_list import wiring as waiting_list_wiring
from simulators.payments import server, transfers
from simulators.payments.balance import OPENING_BALANCE
from simulators.payments.sessions import Sessions
from simulators.payments.store import MAX_TIMESTAMP, Object, Store
from simulators.payments.webhooks import Webhooks
from ticketing import fakes
from ticketing.wiring import UseCases, all_indexes, core_on

T = TypeVar("T")
Loss = Literal["request", "response"]

# The Stripe library rejects webhook signatures that are older than the real time.
START = datetime(2100, 1, 1, 20, tzinfo=UTC)
SECRET_KEY = "sk_test_123"
WEBHOOK_SECRET = "whsec_x"
URL = "https://shop.test/return"
CLUB = "club"
EVENT_LENGTH = timedelta(hours=6)
NO_FEE = PaymentSettings(payout_mode="connect", currencies=("EUR", "USD", "JPY", "KWD"))
WITH_FEE = replace(NO_FEE, fee_rate=250, fixed_fees={"EUR": 37, "USD": 40, "JPY": 30, "KWD": 120})
CREATE_TRANSFER = "POST /v1/transfers"
LIST_TRANSFERS = "GET /v1/transfers"
CREATE_REFUND = "POST /v1/refunds"
# A job that processes this many items without a pause is in an endless loop.
MAX_STEPS = 2_000


def as_user(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset({ORGANIZATION}), "web", 0.0, has_stepped_up=True)


class Network:
    """An ASGI proxy in front of the simulator that loses requests or responses on demand.

    Attributes:
        losses: what to lose of the next requests, by route, such as "POST /v1/transfers".
        delays: a coroutine function to await before the next request is forwarded, by route.
        requests: how often each route was requested.
        lost: how many requests and responses were lost, by route and kind of loss.
    """

    def __init__(self, app: Any) -> None:
        self._app = app
        self.losses: defaultdict[str, list[Loss]] = defaultdict(list)
        self.delays: dict[str, Callable[[], Awaitable[object]]] = {}
        self.requests: Counter[str] = Counter()
        self.lost: Counter[tuple[str, Loss]] = Counter()

    def lose(self, route: str, loss: Loss, times: int = 1) -> None:
        self.losses[route] += [loss] * times

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        route = f"{scope['method']} {scope['path']}"
        self.requests[route] += 1
        if delay := self.delays.pop(route, None):
            await delay()
        if not self.losses[route]:
            await self._app(scope, receive, send)
            return
        loss = self.losses[route].pop(0)
        self.lost[route, loss] += 1
        if loss == "response":
            await self._app(scope, receive, _discard)
        # Without this header, the Stripe library would sleep for half a second and try again.
        headers = [(b"stripe-should-retry", b"false")]
        await send({"type": "http.response.start", "status": 504, "headers": headers})
        await send({"type": "http.response.body", "body": b'{"error": {"type": "api_error"}}'})


async def _discard(_: object) -> None:
    pass


class CrashingMongo(Mongo):
    """A database client whose process can crash just before or just after a transaction.

    Attributes:
        crash_in: at which of the next such points to crash, counted from 1. 0 means never.
    """

    crash_in = 0

    async def transaction(self, work: Callable[[], Awaitable[T]]) -> T:
        if mongo.session() is not None:
            return await work()
        self._pass_crash_point()
        result = await super().transaction(work)
        self._pass_crash_point()
        return result

    def _pass_crash_point(self) -> None:
        if self.crash_in:
            self.crash_in -= 1
            if not self.crash_in:
                raise SimulatedCrashError


class Pod(UseCases):
    """The use cases and in-memory state of one ticketing process."""

    def __init__(
        self, database: Mongo, provider: StripePayments, settings: PaymentSettings, clock: Clock
    ) -> None:
        self.restrictions = MongoRestrictions(database)
        core = dataclasses.replace(
            core_on(database, clock), payment_settings=settings, restrictions=self.restrictions
        )
        super().__init__(core)
        books = accounting_wiring.build_books(core, provider)
        self.refund_gate = books.refund_gate
        self.wire_payments(provider)
        accounting = accounting_wiring.build(
            core,
            books,
            commissions=MongoPromoters(database),
            provider=provider,
            payments=self.payments,
            lost_orders=self.lost_orders,
            lost_order_use_cases=self.lost_order_use_cases,
            return_urls=fakes.ReturnUrls(),
        )
        assert accounting.workers is not None
        self.accounting = accounting
        self.workers = accounting.workers
        self.payout_accounts = accounting.seller_use_cases
        self.seller_approvals = accounting.verifications
        self.settlements = accounting.settlements
        self.event_followers = [
            self.promo_codes.periods,
            door_wiring.build_event_follower(core),
            guest_list_wiring.build_event_follower(core),
            tables_wiring.build_event_follower(core),
        ]
        self.barred_list = barred_list_wiring.build(core, is_verified=AsyncMock(return_value=True))
        self.bars = self.barred_list.checks
        self.wire_sales(provider)
        self.questions = questions_wiring.build(
            core, order_writer=self.order_writer, ticket_types=self.selling
        )
        self.tables = tables_wiring.build(
            core, order_writer=self.order_writer, ticket_types=self.selling
        )
        self.waiting_list = waiting_list_wiring.build(
            core,
            self.tracking,
            bars=self.bars,
            order_writer=self.order_writer,
            seller_approvals=accounting.verifications,
            guest_ids=GuestSecrets(lambda: "guest key"),
        )
        self.revoked_codes = RevokedTicketCodes(database, TicketKeys(database))
        self.ticket_transfers = transfers_wiring.build(
            core,
            bars=self.bars,
            order_writer=self.order_writer,
            revoked_codes=self.revoked_codes,
            guest_ids=GuestSecrets(lambda: "guest key"),
        )
        guest_list = guest_list_wiring.build(
            core, order_writer=self.order_writer, senders=Mock(), bars=self.bars
        )
        self.guests = guest_list.use_cases
        self.outside_tickets = outside_wiring.build(core, order_writer=self.order_writer).use_cases
        revoked_links = revocations.Revocations(database, "guest order link")
        guest_secrets = GuestSecrets(lambda: "guest key")
        addresses = GuestAddresses(
            events=core.events,
            ticket_types=core.ticket_types,
            orders=core.orders,
            order_writer=self.order_writer,
            bars=self.bars,
            revoke_code=self.revoked_codes.add,
            revoked_links=revoked_links,
            revoked_addresses=revocations.Revocations(database, "guest buyer address"),
            audience=AsyncMock(),
            secrets=guest_secrets,
            transaction=core.transaction,
            clock=clock,
        )
        self.guest_buyers = GuestBuyerUseCases(
            addresses=addresses,
            events=core.events,
            users=core.users,
            orders=core.orders,
            guest_buyer_orders=MongoGuestBuyerOrders(database),
            order_writer=self.order_writer,
            revoked_links=revoked_links,
            audience=AsyncMock(),
            secrets=guest_secrets,
            transaction=core.transaction,
            clock=clock,
        )
        self.admin_reports = admin_wiring.build(
            core, sellers=accounting.sellers, settlements=accounting.settlements
        ).reports
        self.matches = MongoMatches(database)
        self.payout_commands = accounting.payout_commands
        self.adjustments = Adjustments(
            journal=MongoJournal(database), matches=self.matches, transaction=database.transaction
        )

    async def process_next_webhook(self) -> bool:
        """Process a queued webhook event, or else a stored one that is due."""
        queue = self.webhooks._queue
        webhook_event = (
            await self.webhooks.webhook_events.claim() if queue.empty() else queue.get_nowait()
        )
        if webhook_event is not None:
            await self.webhooks.process(webhook_event)
        return webhook_event is not None


async def drain(step: Callable[[], Awaitable[bool]]) -> None:
    """Step a job until it has no more work."""
    for _ in range(MAX_STEPS):
        if not await step():
            return
    raise AssertionError(f"{step} never runs out of work")


class Platform:
    """An installation with one pod, and the payment provider that it uses."""

    def __init__(
        self,
        database: CrashingMongo,
        provider: StripePayments,
        simulator: server.Provider,
        network: Network,
        clock: Clock,
    ) -> None:
        self.database = database
        self.provider = provider
        self.simulator = simulator
        self.network = network
        self.clock = clock
        self.settings = NO_FEE
        self.pod = self.new_pod()
        self._counter = 0

    def new_pod(self) -> Pod:
        return Pod(self.database, self.provider, self.settings, self.clock)

    def restart(self, settings: PaymentSettings | None = None) -> None:
        """Replace the pod, which loses its queued webhook events."""
        self.database.crash_in = 0
        self.settings = settings or self.settings
        self.pod = self.new_pod()

    def next_number(self) -> int:
        self._counter += 1
        return self._counter

    async def onboard(self, user_id: str = CLUB) -> str:
        """Complete an organization's onboarding, and return its account ID."""
        sellers = self.pod.accounting.seller_use_cases
        caller = as_user(user_id)
        details = SellerDetails(
            legal_name=user_id, address="Via Roma 1", country="IT", email="club@example.com"
        )
        await sellers.set_details(caller, user_id, details)
        await sellers.start_onboarding(caller, user_id, URL)
        account_id = (await self.seller(user_id)).account_id
        self.simulator.accounts.apply_choice(account_id, "complete")
        await sellers.get(caller, user_id)
        return account_id

    async def publish(self, event_id: str, user_id: str = CLUB, *, hours: float = 24) -> None:
        """Publish an event that starts in `hours`, or move an existing event to that time."""
        start = self.clock().replace(tzinfo=None) + timedelta(hours=hours)
        event = Event(
            creator_id=user_id,
            status="PUBLISHED",
            title=event_id,
            date=start.isoformat(),
            end_date=(start + EVENT_LENGTH).isoformat(),
            night_of=start.date().isoformat(),
        )
        await self._apply_change(event_id, event)

    async def cancel(self, event_id: str) -> None:
        await self._apply_change(event_id, Event(status="CANCELLED"))

    async def _apply_change(self, event_id: str, event: Event) -> None:
        change = partial(self.pod.events.apply_change, event_id, event, self.next_number())
        await self.database.transaction(change)

    async def restrict(
        self, target_type: str, target_id: str, *measures: str, version: int | None = None
    ) -> None:
        """Replace a target's moderation measures."""
        message = RestrictionUpdated(
            target_type=target_type, target_id=target_id, measures=list(measures)
        )
        version = version or self.next_number()
        await self.database.transaction(
            partial(self.pod.accounting.measures.apply, message, version)
        )
        await self.pod.restrictions.refresh()

    async def add_ticket_type(
        self, event_id: str, price: float, user_id: str = CLUB, quantity: int = 10_000, **terms: Any
    ) -> str:
        name = f"Type {self.next_number()}"
        all_terms = Terms(price=price, quantity=quantity, **terms)
        return (await self.pod.selling.create(as_user(user_id), event_id, name, all_terms)).id

    async def check_out(
        self,
        type_ids: Sequence[str],
        buyer: str = "",
        code: str | None = None,
        key: str = "key",
        **fields: Any,
    ) -> Order:
        """Place an order with one ticket for each item of `type_ids`, by default as a new buyer.

        Args:
            buyer: the ID of an account, or the email address of a guest buyer.
        """
        buyer = buyer or f"buyer-{self.next_number()}"
        items = [Item(type_id, "Ada") for type_id in type_ids]
        purchase = Purchase(user_id=buyer, items=items, code=code, success_url=URL, cancel_url=URL)
        purchase = replace(purchase, **fields)
        caller = guest_identity("guest_address", buyer) if "@" in buyer else as_user(buyer)
        purchase = replace(purchase, user_id=caller.as_user())
        return await self.pod.checkouts.place(caller, purchase, key, check_login=fakes.signed_in)

    async def buy(self, *type_ids: str) -> Order:
        """Place and pay an order, and run the jobs."""
        order = await self.check_out(type_ids)
        self.simulator.sessions.pay(order.checkout.id)
        await self.run_jobs()
        return await self.order(order.id)

    async def sell(self, event_id: str, *prices: float, **terms: Any) -> list[Order]:
        """Publish an event for tomorrow, and sell one order with one ticket at each price."""
        await self.publish(event_id)
        return [
            await self.buy(await self.add_ticket_type(event_id, price, **terms)) for price in prices
        ]

    async def refund(self, order: Order, ticket_ids: Sequence[str] | None = None) -> None:
        """Refund tickets as the organizer, and run the jobs."""
        await self.pod.refunds.refund(as_user(CLUB), order.id, ticket_ids)
        await self.run_jobs()

    def take_webhooks(self) -> list[str]:
        """Remove the undelivered webhook events from the simulator, and return their bodies."""
        store = self.simulator.store
        events = store.due(MAX_STEPS)
        for event_id, _ in events:
            store.remove_event(event_id)
        return [body for _, body in events]

    async def receive_webhook(self, body: str) -> None:
        signature = Webhooks(self.simulator.store, "", WEBHOOK_SECRET).signature(body)
        await self.pod.webhooks.receive(body.encode(), signature)

    async def deliver_webhooks(self) -> None:
        for body in self.take_webhooks():
            await self.receive_webhook(body)
        await drain(self.pod.process_next_webhook)

    async def run_order_jobs(self) -> None:
        """Process webhook events, expired holds and refunds, but book and pay out nothing."""
        await self.deliver_webhooks()
        await drain(partial(self.pod.payments.process_next_due, "hold"))
        await self.pod.refunds.revoke_scheduled()
        await drain(partial(self.pod.payments.process_next_due, "refund"))
        await self.deliver_webhooks()

    async def run_waiting_list_jobs(self) -> None:
        """Make and end offers, and end listings. `run_jobs` then sends the refunds."""
        await drain(self.pod.waiting_list.offers.process_next)
        await drain(self.pod.waiting_list.resales.process_next)

    async def run_payouts(self) -> None:
        await drain(self.pod.workers.payouts.process_next_due)

    async def run_jobs(self) -> None:
        """Run all jobs except the reconciliation."""
        await self.run_order_jobs()
        await drain(self.pod.workers.bookkeeping.book_next)
        await self.run_payouts()

    async def wait(self, **length: float) -> None:
        """Advance the clock, and then run the jobs."""
        self.clock.advance(**length)
        await self.run_jobs()

    async def reconcile(self) -> dict[str, dict[str, int]]:
        """Run the reconciliation now, and return the differences by subject."""
        await self.pod.matches.request_run()
        assert await self.pod.workers.reconciliation.run_if_due()
        mismatches = self.pod.matches.iter_mismatches()
        return {mismatch.id: dict(mismatch.differences) async for mismatch in mismatches}

    async def metric(self, name: str, **labels: str) -> float | None:
        await self.pod.workers.monitor.check()
        return REGISTRY.get_sample_value(f"eventonight_{name}", labels)

    async def order(self, order_id: str) -> Order:
        order = await self.pod.orders.get(order_id)
        assert order is not None
        return order

    async def published(self, routing_key_pattern: str) -> list[dict[str, Any]]:
        """Return the envelopes in the outbox whose routing key matches a regular expression."""
        rows = self.database["outbox"].find({"routingKey": {"$regex": routing_key_pattern}})
        return [json.loads(row["body"]) async for row in rows]

    async def make_guest_order(self, order: Order) -> None:
        guest_buyer = {"$set": {"guestBuyer": {"email": "a@b.org"}}}
        await self.database["orders"].update_one({"_id": order.id}, guest_buyer)

    async def settlement(self, event_id: str) -> Settlement:
        settlement = await self.pod.accounting.settlements.get(event_id)
        assert settlement is not None
        return settlement

    async def seller(self, user_id: str = CLUB) -> Seller:
        seller = await self.pod.accounting.sellers.find_by_user(user_id)
        assert seller is not None
        return seller

    async def ledger(self, currency: str = "EUR") -> Counter[str]:
        """Return the balance of each ledger account."""
        balances: Counter[str] = Counter()
        async for entry in self.database["ledger"].find({"currency": currency}):
            balances.update(entry["moved"])
        return balances

    async def back_up(self) -> dict[str, list[Document]]:
        names = await self.database.database.list_collection_names()
        return {name: await self.database[name].find().to_list() for name in names}

    async def restore(self, backup: dict[str, list[Document]]) -> None:
        for name in await self.database.database.list_collection_names():
            await self.database[name].delete_many({})
            if rows := backup.get(name):
                await self.database[name].insert_many(rows)
        self.restart()

    async def recover(self, backup: dict[str, list[Document]]) -> list[Finding]:
        """Restore a backup with the newest revocation log, and run the recovery of the money."""
        log = await self.database[revocations.COLLECTION].find().to_list()
        await self.restore(backup)
        if log:
            await self.database[revocations.RESTORED].delete_many({})
            await self.database[revocations.RESTORED].insert_many(log)
        findings: list[Finding] = []

        async def report(finding: Finding) -> None:
            findings.append(finding)

        restore = Restore(id="restore", target=START)
        # The gateway reads the real clock to find the end of the provider's history.
        with patch.object(stripe_gateway, "utc_now", self.clock):
            for hook in self.pod.build_consistency(self.provider).feature.reconcile_payments:
                await hook(restore, report)
        await self.pod.workers.payouts.recover()
        for hook in self.pod.accounting.feature.reapply_revocations:
            await hook(restore, report)
        return findings

    async def reset(self, settings: PaymentSettings) -> None:
        """Return to an empty installation and an empty provider, at the time `START`."""
        self.clock.now = START
        self.settings = settings
        self._counter = 0
        network = self.network
        for state in (network.losses, network.delays, network.requests, network.lost):
            state.clear()
        connection = self.simulator.store._connection
        tables = connection.execute("SELECT name FROM sqlite_schema WHERE type = 'table'")
        for (table,) in tables.fetchall():
            connection.execute(f"DELETE FROM {table}")  # noqa: S608 - SQLite's own names
        await self.restore({})

    def transfers(self, event_id: str = "") -> list[Object]:
        """Return the provider's transfers for one event or for all events, oldest first."""
        return self.simulator.store.list_objects(transfers.list_name(event_id))[::-1]

    def transferred(self, event_id: str = "") -> list[int]:
        return [transfer["amount"] for transfer in self.transfers(event_id)]

    def refunds(self, payment_id: str) -> list[Object]:
        """Return the provider's refunds of a payment, oldest first."""
        name = self.simulator.refunds.list_name(payment_id)
        return self.simulator.store.list_objects(name)[::-1]

    async def debt_case(self, user_id: str = CLUB) -> DebtCase:
        return await self.pod.workers.payouts.debts.case(await self.seller(user_id))

    async def decide_debt(
        self, decision: DebtDecision, user_id: str = CLUB, **details: Any
    ) -> None:
        """Decide a seller's current case as an administrator. No job runs."""
        case = await self.debt_case(user_id)
        ruling = Ruling(decision, case.fingerprint, **details)
        await self.pod.accounting.debt_cases.decide(as_user("admin"), case.seller.id, ruling)

    def empty_balance(self, currency: str = "eur") -> None:
        """Withdraw all of the platform's funds, including the pending ones."""
        balance = self.simulator.balance
        balance.release_pending(MAX_TIMESTAMP)
        if (available := balance.available(currency)) > 0:
            balance.pay_out(available, currency)


@pytest.fixture
async def platform(
    mongo_url: str, asgi_server: AsgiServer, tmp_path: Path
) -> AsyncIterator[Platform]:
    clock = Clock()
    clock.now = START
    store = Store(tmp_path / "payments.db", lambda: clock().timestamp(), Random(1))  # noqa: S311 - repeatable IDs
    simulator = server.Provider(
        store, Sessions(store, "http://pay.test", OPENING_BALANCE), SECRET_KEY
    )
    network = Network(server.build(simulator))
    asgi_server.app = network
    provider = StripePayments(SECRET_KEY, WEBHOOK_SECRET, f"http://127.0.0.1:{asgi_server.port}")
    database = CrashingMongo(mongo_url, service="test")
    with closing(store):
        try:
            await database.ensure_indexes(all_indexes())
            yield Platform(database, provider, simulator, network, clock)
        finally:
            await provider.close()
            await database.close()
