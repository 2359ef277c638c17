"""The ticketing service on fakes, for the tests of use cases."""

import dataclasses
from typing import Any
from unittest.mock import AsyncMock, MagicMock

import pytest

from fakes import Clock, Database, Intents, NoMemberships, Outbox, Replica, Restrictions
from services.contracts.messages import EventCreated, Message
from services.kit.delegations import Delegations
from services.kit.erasure import Erasure
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.ticketing import messaging
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.ticket_codes import TicketCode
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.application.admissions import AdmissionUseCases
from services.ticketing.door.application.entry_rules import DoorEntryRules
from services.ticketing.door.application.gate_names import AssignedGates
from services.ticketing.payments.application.ports import PaymentProvider
from services.ticketing.personal_data import UserData
from services.ticketing.tickets.application import TicketUseCases
from ticketing.door.fakes import ScanLog, SettingsStore
from ticketing.fakes import (
    Allotments,
    EmptySessionQueue,
    Events,
    Ledger,
    Orders,
    Printer,
    Provider,
    TicketTypes,
    WebhookEvents,
    signed_in,
)
from ticketing.wiring import UseCases, core_on

EVENT = "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11"
URLS: dict[str, Any] = {
    "success_url": "http://localhost/event",
    "cancel_url": "http://localhost/event/purchase",
}


def as_caller(user_id: str | None, *roles: str) -> Identity:
    return Identity("s", user_id, frozenset(roles), "web", 0.0, has_stepped_up=True)


CLUB, BAND, ANNA, BRUNO = map(as_caller, ("club", "band", "anna", "bruno"))


SERVICE = as_caller(None, "service")


class Keys:
    def sign(self, event_id: str, ticket: Ticket) -> TicketCode:
        return TicketCode(
            key_id="1",
            ticket_id=ticket.id,
            generation=ticket.generation,
            signature=f"{event_id}:{ticket.type_id}".encode(),
        )

    def verify(self, code: TicketCode, event_id: str, type_id: str) -> bool:
        return code.signature == f"{event_id}:{type_id}".encode()

    def short_code(self, ticket_id: str, generation: int) -> str:
        return f"{ticket_id}:{generation}"

    def public_keys(self) -> dict[str, str]:
        return {}

    def qr_url(self, event_id: str, ticket: Ticket) -> str:
        return f"http://localhost/verify/{self.sign(event_id, ticket).ticket_id}"


class Context(UseCases):
    """The ticketing service on fakes. By default, a club sells 10 tickets at 15 USD."""

    users: Replica[User]
    types: TicketTypes
    orders: Orders
    ledger: Ledger
    outbox: Outbox
    clock: Clock

    def __init__(self, *, provider: bool = True) -> None:
        self.database = Database()
        ticket_types = TicketTypes(self.database)
        allotments = Allotments(self.database)
        self.restrictions = Restrictions()
        # The repositories without a fake are unusable. Their features are tested on MongoDB.
        core = dataclasses.replace(
            core_on(MagicMock(transaction=self.database.transaction), Clock()),
            outbox=Outbox(self.database),
            restrictions=self.restrictions,
            events=Events(self.database),
            users=Replica[User](self.database),
            ticket_types=ticket_types,
            allotments=allotments,
            stock=Stock(ticket_types=ticket_types, allotments=allotments),
            orders=Orders(self.database),
            ledger=Ledger(self.database),
            bulk_guard=AsyncMock(),
        )
        super().__init__(core)
        self.intents = Intents(self.database)
        self.webhook_events = WebhookEvents(self.database)
        self.provider = Provider(self.database)
        self.wire(self.provider if provider else None)
        door_settings = SettingsStore(self.database)
        self.tickets = TicketUseCases(
            events=self.event_store,
            users=self.users,
            orders=self.orders,
            gate_names=AssignedGates(settings=door_settings),
            entry_rules=DoorEntryRules(settings=door_settings),
            printer=Printer(),
            wallet=None,
            keys=Keys(),
            ticket_urls=Keys(),
            restrictions=self.restrictions,
            clock=self.clock,
        )
        self.admissions = AdmissionUseCases(
            events=self.event_store,
            orders=self.orders,
            settings=door_settings,
            check_in=self.account_check_in(door_settings, ScanLog(self.database)),
            keys=Keys(),
            short_code_lookup=AsyncMock(),
            bars=self.bars,
            door_access=DoorAccess(
                delegations=Delegations(
                    memberships=NoMemberships(), restrictions=self.restrictions
                ),
                restrictions=self.restrictions,
            ),
            transaction=self.transaction,
            clock=self.clock,
        )
        self.data = UserData(
            events=self.event_store,
            users=self.users,
            ticket_types=self.types,
            orders=self.orders,
            order_writer=self.order_writer,
            features=[],
            restrictions=self.restrictions,
        )
        erasure = Erasure(
            "ticketing",
            self.data,
            tombstones=self.users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        self.consumer_use_cases = messaging.UseCases(
            self.events,
            self.users,
            erasure,
            measures=AsyncMock(),
            verifications=AsyncMock(),
            payout_guard=AsyncMock(),
            withdrawals=self.selling.withdrawals,
            summaries=AsyncMock(),
            email_subscriptions=AsyncMock(),
        )
        self._version = 0

    def wire_payments(self, provider: PaymentProvider | None) -> None:
        super().wire_payments(provider)
        self.lost_orders.is_empty = True
        self.webhooks = dataclasses.replace(self.webhooks, webhook_events=self.webhook_events)
        sessions = dataclasses.replace(self.payment_parts.sessions, queue=EmptySessionQueue())
        self.payment_parts = dataclasses.replace(self.payment_parts, sessions=sessions)

    async def consume(self, message: Any) -> None:
        self._version += 1
        handler = messaging.subscriptions.handlers(self.consumer_use_cases)[type(message)]
        delivery = Delivery("m", "k", self._version, self.clock().isoformat())

        async def work() -> None:
            await handler(message, delivery)

        await self.database.transaction(work)

    async def publish(self, **fields: Any) -> None:
        details = {"creator_id": "club", "collaborator_ids": ["band"], "name": "Notte", **fields}
        await self.consume(EventCreated(event_id=EVENT, status="PUBLISHED", **details))

    async def sell(self, name: str = "STANDARD", **terms: Any) -> TicketType:
        all_terms = Terms(**{"price": 15.0, "quantity": 10, **terms})
        return await self.selling.create(CLUB, EVENT, name, all_terms)

    async def buy(
        self, type_id: str, count: int = 1, buyer: Identity = ANNA, key: str | None = None
    ) -> Order:
        items = [Item(type_id, f"Guest {number}") for number in range(count)]
        purchase = Purchase(user_id=buyer.as_user(), items=items, **URLS)
        return await self.checkouts.place(buyer, purchase, key, check_login=signed_in)

    async def paid(self, type_id: str, count: int = 1, buyer: Identity = ANNA) -> Order:
        order = await self.buy(type_id, count, buyer)
        settled = await self.payments.settle(order.id, self.provider.pay(order))
        assert settled is not None
        return settled

    async def process_all_due(self) -> None:
        process_next_due = self.payments.process_next_due
        while await process_next_due("hold") or await process_next_due("refund"):
            pass

    def check(self) -> None:
        """Assert that the stock counters and the ledger match the orders."""
        tickets = [ticket for order in self.orders.rows.values() for ticket in order.tickets]
        for ticket_type in self.types.rows.values():
            statuses = [ticket.status for ticket in tickets if ticket.type_id == ticket_type.id]
            assert ticket_type.capacity == ticket_type.free + ticket_type.taken
            assert ticket_type.free >= -ticket_type.overbooked
            assert ticket_type.held == statuses.count("PENDING_PAYMENT")
            checked_in = sum(
                bool(ticket.used_at) for ticket in tickets if ticket.type_id == ticket_type.id
            )
            assert (
                ticket_type.sold
                == statuses.count("ACTIVE") + statuses.count("DISPUTED") + checked_in
            )
        owed = sum(order.owed for order in self.orders.rows.values())
        assert self.ledger.totals["buyers"] == -owed


def last_message(context: Context) -> Message:
    """Return the last message that was sent."""
    return context.outbox.sent[-1].message


@pytest.fixture
async def context() -> Context:
    context = Context()
    await context.publish()
    return context
