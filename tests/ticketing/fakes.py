"""In-memory fakes of the ticketing repositories and gateways."""

from collections import Counter
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from datetime import datetime, timedelta
from operator import attrgetter

from msgspec.structs import replace

from fakes import Database, Remote, Replica, Table
from services.contracts.errors import ConflictError, UnavailableError
from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.bars import BarredTicket
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.money import PriceRange
from services.ticketing.core.domain.orders import (
    SOLD,
    Checkout,
    Due,
    Order,
    Payment,
    Ticket,
    TicketStatus,
    WebhookEvent,
)
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.refund_policies import RefundPolicy
from services.ticketing.core.domain.stock import Allotment, StockChange
from services.ticketing.core.domain.table_bookings import holds_table
from services.ticketing.core.domain.ticket_types import TicketType, with_event_capacity
from services.ticketing.payments.domain import LostOrder, SessionDetails, SessionRequest
from services.ticketing.tickets.domain import PrintableTicket

CLAIM_TIMEOUT = timedelta(seconds=30)


class Events(Replica[Event]):
    async def lock(self, event_id: str) -> Event | None:
        return await self.get(event_id)

    async def published_ids(self, creator_ids: Collection[str]) -> Collection[str]:
        return [
            key
            for key, event in self.items()
            if event.is_on_sale and event.creator_id in creator_ids
        ]

    async def set_buyer_limit(self, event_id: str, limit: int | None) -> None:
        self.change(event_id, buyer_limit=limit)

    async def set_capacity(self, event_id: str, capacity: int | None) -> None:
        self.change(event_id, capacity=capacity)

    async def set_blocks_transfers(self, event_id: str, *, blocks_transfers: bool) -> None:
        self.change(event_id, blocks_transfers=blocks_transfers)

    async def set_blocks_resale(self, event_id: str, *, blocks_resale: bool) -> None:
        self.change(event_id, blocks_resale=blocks_resale)

    async def set_questions(self, event_id: str, questions: Sequence[Question]) -> None:
        self.change(event_id, questions=tuple(questions))

    async def set_refund_policy(self, event_id: str, policy: RefundPolicy) -> None:
        self.change(event_id, refund_policy=policy)

    async def set_moved_at(self, event_id: str, moved_at: datetime) -> None:
        self.change(event_id, moved_at=moved_at)

    async def remove_organizer(self, user_id: str, *, is_hidden: bool = False) -> Collection[str]:
        created_ids = [key for key, event in self.items() if event.creator_id == user_id]
        cancelled = [key for key, event in self.items() if event.status == "CANCELLED"]
        for key in created_ids:
            self.change(key, creator_id=DELETED_USER_ID, stays_hidden=is_hidden)
        return set(created_ids) & set(cancelled)


class TicketTypes:
    def __init__(self, database: Database) -> None:
        self.refund_poller = Poller()
        self.rows: Table[TicketType] = Table(database)
        self.to_refund: Table[TicketStatus] = Table(database)
        self._version_at_phase_end: dict[tuple[str, datetime], int] = {}
        self.stale_reads: dict[str, TicketType] = {}

    async def get(self, type_id: str) -> TicketType | None:
        return (await self.get_many([type_id])).get(type_id)

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        matches = {key: self.rows[key] for key in type_ids if key in self.rows}
        return {
            key: ticket_type for key, ticket_type in matches.items() if not ticket_type.is_withdrawn
        }

    async def get_many_batched(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        return {**await self.get_many(type_ids), **self.stale_reads}

    async def list_by_event(self, event_id: str) -> Sequence[TicketType]:
        matches = sorted(self.rows.values(), key=attrgetter("created_at"))
        return [
            ticket_type
            for ticket_type in matches
            if ticket_type.event_id == event_id and not ticket_type.is_withdrawn
        ]

    async def list_all_by_event(self, event_id: str) -> Sequence[TicketType]:
        return [
            ticket_type for ticket_type in self.rows.values() if ticket_type.event_id == event_id
        ]

    async def insert(self, ticket_type: TicketType) -> None:
        await self.save(ticket_type)

    async def save(self, ticket_type: TicketType) -> None:
        self.rows[ticket_type.id] = ticket_type
        if ticket_type.event_capacity is not None:
            await self.set_event_capacity(ticket_type.event_id, ticket_type.event_capacity)

    async def next_outdated(self, now: datetime) -> TicketType | None:
        for ticket_type in self.rows.values():
            past = [phase.until for phase in ticket_type.phases if phase.until <= now]
            if not past:
                continue
            phase_end = (ticket_type.id, past[-1])
            outdated_version = self._version_at_phase_end.setdefault(phase_end, ticket_type.version)
            if ticket_type.version == outdated_version:
                return ticket_type
        return None

    async def current(self, type_id: str) -> TicketType | None:
        return await self.get(type_id)

    async def change_stock(self, change: StockChange) -> bool:
        ticket_type = self.rows[change.type_id]
        is_allowed = ticket_type.allows(change)
        if is_allowed:
            await self.save(ticket_type.with_change(change))
        return is_allowed

    async def revert_stock(self, change: StockChange) -> None:
        await self.save(self.rows[change.type_id].with_change(change.reversed()))

    async def set_event_capacity(self, event_id: str, capacity: int | None) -> None:
        for ticket_type in with_event_capacity(await self.list_all_by_event(event_id), capacity):
            self.rows[ticket_type.id] = ticket_type

    async def set_open(self, event_id: str, *, is_open: bool, is_unlisted: bool) -> None:
        for ticket_type in await self.list_by_event(event_id):
            self.rows[ticket_type.id] = replace(
                ticket_type, is_open=is_open, is_unlisted=is_unlisted
            )

    async def schedule_refunds(
        self, type_ids: Collection[str], ticket_status: TicketStatus
    ) -> None:
        for type_id in type_ids:
            self.to_refund[type_id] = ticket_status

    async def scheduled_refunds(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        return [(self.rows[key], status) for key, status in self.to_refund.items()]

    async def scheduled_refund_status(self, type_id: str) -> TicketStatus | None:
        return self.to_refund.get(type_id)

    async def scheduled_refunds_by_type(self, event_id: str) -> Mapping[str, TicketStatus]:
        scheduled = await self.scheduled_refunds()
        return {item.id: status for item, status in scheduled if item.event_id == event_id}

    async def finish_refunds(self, type_id: str) -> None:
        del self.to_refund[type_id]

    async def list_due_withdrawals(self, now: datetime, limit: int | None) -> Sequence[TicketType]:
        types = [item for item in self.rows.values() if not item.is_withdrawn]
        return [item for item in types if (at := item.withdrawal_due_at) and at <= now][:limit]

    async def event_ids_by_price(
        self, ranges: Sequence[PriceRange], window: Window, excluded_ids: Collection[str] = ()
    ) -> Sequence[str]:
        matches = {
            ticket_type.event_id
            for ticket_type in self.rows.values()
            if ticket_type.is_open
            and (not ranges or any(_fits(ticket_type, price_range) for price_range in ranges))
        }
        return sorted(matches - set(excluded_ids))[window.offset : window.offset + window.limit]

    async def count_events(
        self, ranges: Sequence[PriceRange], excluded_ids: Collection[str] = ()
    ) -> int:
        return len(await self.event_ids_by_price(ranges, Window(1_000, 0), excluded_ids))

    async def sample_changed_event_ids(self, since: datetime, limit: int) -> Collection[str]:
        del since  # The fake does not record when the stock changed.
        return sorted({ticket_type.event_id for ticket_type in self.rows.values()})[:limit]

    async def stock_totals(self) -> Mapping[str, int]:
        on_sale = [
            ticket_type
            for ticket_type in self.rows.values()
            if ticket_type.is_open and not ticket_type.is_withdrawn
        ]
        return {
            state: sum(getattr(ticket_type, state) for ticket_type in on_sale)
            for state in ("free", "held", "allotted", "sold")
        }


class Allotments:
    def __init__(self, database: Database) -> None:
        self.resale_poller = Poller()
        self.rows: Table[Allotment] = Table(database)

    async def get_many(self, allotment_ids: Collection[str]) -> Sequence[Allotment]:
        return [row for row in self.rows.values() if row.id in allotment_ids]

    async def list_by_owners(
        self, owner_ids: Collection[str], type_ids: Collection[str]
    ) -> Sequence[Allotment]:
        rows = self.rows.values()
        return [row for row in rows if row.owner_id in owner_ids and row.type_id in type_ids]

    async def oldest_listed(self, type_id: str, limit: int) -> Sequence[Allotment]:
        return [row for row in self.rows.values() if row.type_id == type_id and row.listed][:limit]

    async def totals(self, event_id: str) -> Sequence[tuple[str, int, int, int]]:
        allotted: Counter[str] = Counter()
        listed: Counter[str] = Counter()
        resale: Counter[str] = Counter()
        for row in self.rows.values():
            if row.event_id == event_id:
                allotted[row.type_id] += row.remaining
                listed[row.type_id] += row.listed
                resale[row.type_id] += row.awaiting_resale
        return [(key, count, listed[key], resale[key]) for key, count in allotted.items()]

    async def save(self, allotment: Allotment) -> None:
        self.rows[allotment.id] = allotment
        if allotment.is_closed and not allotment.is_resold:
            del self.rows[allotment.id]


def _fits(ticket_type: TicketType, price_range: PriceRange) -> bool:
    return (
        ticket_type.currency == price_range.currency
        and price_range.minimum <= ticket_type.price <= price_range.maximum
    )


class Orders:
    def __init__(self, database: Database) -> None:
        self.booking_poller = Poller()
        self.hold_poller = Poller()
        self.refund_poller = Poller()
        self.rows: Table[Order] = Table(database)
        self.extended: set[str] = set()
        self.claimed_until: dict[str, datetime] = {}

    async def get(self, order_id: str) -> Order | None:
        return self.rows.get(order_id)

    async def find_by_ticket(self, ticket_id: str) -> Order | None:
        matches = (
            row
            for row in self.rows.values()
            if any(ticket.id == ticket_id for ticket in row.tickets)
        )
        return next(matches, None)

    async def find_by_payment(self, payment_id: str) -> Order | None:
        return next((row for row in self.rows.values() if row.payment.id == payment_id), None)

    async def insert(self, order: Order) -> None:
        if order.id in self.rows:
            raise ConflictError("there is one of this id")
        self.rows[order.id] = order

    async def save(self, order: Order) -> None:
        assert order.version == self.rows[order.id].version + 1, (
            "the order was modified concurrently"
        )
        self.claimed_until.pop(order.id, None)
        self.rows[order.id] = order

    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        if unless_extended and order_id in self.extended:
            return False
        self.rows[order_id] = replace(self.rows[order_id], held_until=until)
        return True

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        if order_id in self.claimed_until:
            return False
        self.extended.add(order_id)
        self.rows[order_id] = replace(self.rows[order_id], held_until=until)
        return True

    async def expire_holds(self, *event_ids: str) -> None:
        for row in list(self.rows.values()):
            is_unpaid = row.status == "PENDING" and not row.payment.is_processing
            if is_unpaid and row.event_id in event_ids:
                self.rows[row.id] = replace(row, is_called_off=True)
                await self.shorten_hold(row.id, row.created_at)

    async def expire_holds_with_delayed_methods(self, event_id: str) -> None:
        for row in list(self.rows.values()):
            is_unpaid = row.status == "PENDING" and not row.payment.is_processing
            is_restricted = row.checkout.excludes_delayed_methods or row.checkout.requires_card
            if is_unpaid and row.event_id == event_id and not is_restricted:
                self.rows[row.id] = replace(row, is_called_off=True)
                await self.shorten_hold(row.id, row.created_at)

    async def last_order_at(self, event_id: str) -> datetime | None:
        times = (row.created_at for row in self.rows.values() if row.event_id == event_id)
        return max(times, default=None)

    async def currency(self, event_id: str) -> str | None:
        matches = (row.currency for row in self.rows.values() if row.event_id == event_id)
        return next(matches, None)

    def _of_type(self, ticket_type: TicketType, statuses: Collection[str]) -> list[Order]:
        return [
            row
            for row in self.rows.values()
            if any(
                ticket.type_id == ticket_type.id and ticket.status in statuses
                for ticket in row.tickets
            )
        ]

    async def has_used_tickets(self, ticket_type: TicketType) -> bool:
        return bool(self._of_type(ticket_type, {"USED"}))

    async def list_with_sold_tickets(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        return [
            row
            for row in self.rows.values()
            if any(
                ticket.type_id == ticket_type.id and (ticket.status in SOLD or ticket.retained)
                for ticket in row.tickets
            )
        ][:limit]

    async def count_unpaid_tickets(self, user_id: str) -> int:
        user_orders = [row for row in self.rows.values() if row.user_id == user_id]
        return sum(len(row.tickets) for row in user_orders if row.status == "PENDING")

    async def find_unpaid(self, purchase_digest: str) -> Order | None:
        matches = [row for row in self.rows.values() if row.purchase_digest == purchase_digest]
        return next((row for row in matches if row.status == "PENDING"), None)

    async def try_set_session(self, order_id: str, checkout: Checkout) -> bool:
        order = self.rows[order_id]
        if order.payment.has_ended or order.checkout.url not in {"", checkout.url}:
            return False
        order = order.with_payment(Payment(session_id=checkout.id))
        self.rows[order_id] = replace(order, checkout=replace(checkout, id=""))
        return True

    async def try_postpone_session(
        self, order_id: str, *, ends_at: datetime, held_until: datetime
    ) -> bool:
        order = self.rows[order_id]
        if not order.awaits_session or order_id in self.claimed_until:
            return False
        checkout = replace(order.checkout, ends_at=ends_at)
        self.rows[order_id] = replace(order, checkout=checkout, held_until=held_until)
        return True

    async def try_end_without_session(self, order_id: str) -> bool:
        order = self.rows[order_id]
        if order.checkout.url:
            return False
        self.rows[order_id] = order.with_payment(Payment(has_ended=True))
        return True

    def prefetching(self, *_: str) -> AbstractContextManager[None]:
        return nullcontext()

    async def list_by_buyer_and_event(self, user_id: str, event_id: str) -> Sequence[Order]:
        return [
            row for row in self.rows.values() if (row.user_id, row.event_id) == (user_id, event_id)
        ]

    async def link_mailbox(self, user_id: str, mailbox_id: str) -> None:
        raise NotImplementedError

    async def list_holding_tables(self, zone_id: str) -> Sequence[Order]:
        holding = filter(holds_table, self.rows.values())
        return [row for row in holding if row.table and row.table.zone_id == zone_id]

    async def list_with_zero_price_tickets(self, user_id: str) -> Sequence[Order]:
        return [
            row
            for row in self.rows.values()
            if row.user_id == user_id
            and any(not ticket.price and ticket.status == "ACTIVE" for ticket in row.tickets)
        ]

    async def tickets(
        self, user_id: str, event_id: str | None, window: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        user_orders = sorted(self.rows.values(), key=attrgetter("created_at"), reverse=True)
        matches = [
            (row, ticket)
            for row in user_orders
            if row.user_id == user_id and event_id in {None, row.event_id}
            for ticket in row.tickets
        ]
        return matches[window.offset : window.offset + window.limit], len(matches)

    async def has_other_tickets(self, order: Order, user_id: str | None = None) -> bool:
        return any(
            holders.attends(row, user_id or order.buyer_id)
            for row in self.rows.values()
            if row.id != order.id and row.event_id == order.event_id
        )

    async def event_ids(self, user_id: str) -> Collection[str]:
        user_orders = [row for row in self.rows.values() if row.user_id == user_id]
        return {row.event_id for row in user_orders if row.has_tickets(*SOLD)}

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        for row in self.rows.values():
            is_over = row.status == "PENDING" and row.held_until <= now
            is_due = is_over if due == "hold" else row.refundable_now > 0
            if is_due and self.claimed_until.get(row.id, now) <= now:
                self.claimed_until[row.id] = now + CLAIM_TIMEOUT
                return row
        return None

    async def list_by_user(self, user_id: str, window: Window) -> Sequence[Order]:
        matches = sorted(self.rows.values(), key=attrgetter("created_at"))
        user_orders = [row for row in matches if row.user_id == user_id]
        return user_orders[window.offset : window.offset + window.limit]

    async def count_holds_expiring_before(self, since: datetime) -> int:
        raise NotImplementedError

    def iter_by_event(self, event_id: str) -> AsyncIterator[Order]:
        raise NotImplementedError

    def iter_generations(self, event_id: str) -> AsyncIterator[tuple[str, int]]:
        raise NotImplementedError

    async def anonymize_buyer(self, user_id: str) -> Sequence[tuple[Order, Order]]:
        user_orders = [row for row in self.rows.values() if row.user_id == user_id]
        for row in user_orders:
            tickets = tuple(replace(ticket, attendee_name="") for ticket in row.tickets)
            self.rows[row.id] = replace(row, user_id=DELETED_USER_ID, tickets=tickets)
        return [(row, self.rows[row.id]) for row in user_orders]


class Ledger:
    def __init__(self, database: Database) -> None:
        self.rows: Table[Mapping[str, int]] = Table(database)

    async def append(self, order: Order, amounts: Mapping[str, int], at: datetime) -> None:
        assert at.tzinfo is not None
        assert sum(amounts.values()) == 0, "unbalanced ledger entry"
        assert f"{order.id}:{order.version}" not in self.rows, "duplicate ledger entry"
        self.rows[f"{order.id}:{order.version}"] = amounts

    async def sample_recent_event_ids(self, since: datetime, limit: int) -> Collection[str]:
        raise NotImplementedError

    async def balances(self, event_id: str) -> Mapping[str, int]:
        raise NotImplementedError

    @property
    def totals(self) -> Counter[str]:
        totals: Counter[str] = Counter()
        for row in self.rows.values():
            totals.update(row)
        return totals


class WebhookEvents:
    def __init__(self, database: Database) -> None:
        self.poller = Poller()
        self.rows: Table[WebhookEvent] = Table(database)
        self.waiting: Table[bool] = Table(database)

    async def add(self, webhook_event: WebhookEvent) -> bool:
        if webhook_event.id in self.rows:
            return False
        self.rows[webhook_event.id] = webhook_event
        self.waiting[webhook_event.id] = True
        return True

    async def mark_processed(self, webhook_event_id: str) -> None:
        self.waiting.pop(webhook_event_id, None)

    async def claim(self) -> WebhookEvent | None:
        return next((self.rows[key] for key in self.waiting), None)


class EmptySessionQueue:
    """The queue of a provider without a rate limit. The real queue is tested on MongoDB."""

    def __init__(self) -> None:
        self.poller = Poller()

    async def is_active(self) -> bool:
        return False

    async def claim(self) -> SessionRequest | None:
        return None

    async def add(self, request: SessionRequest) -> None:
        raise NotImplementedError

    async def count_before(self, ordered_at: datetime) -> int:
        raise NotImplementedError

    async def unclaim(self, order_id: str) -> None:
        raise NotImplementedError

    async def remove(self, order_id: str) -> None:
        raise NotImplementedError


class Provider(Remote):
    """A fake payment provider. Tests call `pay` to simulate a buyer's payment."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.sessions: dict[str, str] = {}
        self.payments: dict[str, Payment] = {}
        self.refunds: dict[str, int] = {}

    def min_charge(self, currency: str) -> int:
        return {"JPY": 50, "USD": 50}.get(currency, 0)

    async def create_session(self, order: Order, cancel_url: str, email: str = "") -> Checkout:
        del email
        await self._called()
        assert order.total, "a free order needs no Checkout Session"
        session_id = self.sessions.setdefault(order.id, f"cs_{len(self.sessions)}")
        await self._wrote()
        return replace(
            order.checkout, id=session_id, url=f"http://pay.test/{session_id}?{cancel_url}"
        )

    async def expire_session(self, order: Order, cancel_url: str) -> Payment:
        assert cancel_url
        await self._called()
        paid = self.payments.setdefault(order.id, Payment(has_ended=True))
        await self._wrote()
        return paid

    async def session_details(self, session_id: str) -> SessionDetails:
        assert session_id in self.sessions.values()
        return SessionDetails()

    async def expire_session_by_id(self, session_id: str) -> Payment:
        (order_id,) = (key for key, value in self.sessions.items() if value == session_id)
        return self.payments.setdefault(order_id, Payment(has_ended=True))

    async def ping(self) -> None:
        await self._called()

    async def close(self) -> None:
        pass

    async def refund(self, order: Order | LostOrder) -> Payment:
        await self._called()
        if self.refunds.setdefault(order.refund_key, order.refundable_now) != order.refundable_now:
            raise UnavailableError("the key was used with another amount")
        await self._wrote()
        return replace(order.payment, refunded=order.payment.refunded + order.refundable_now)

    def parse_webhook(self, body: bytes, signature: str) -> WebhookEvent | None:
        raise NotImplementedError

    def events(
        self, since: datetime, until: datetime, checkouts_since: datetime
    ) -> AsyncIterator[WebhookEvent]:
        raise NotImplementedError

    def pay(self, order: Order) -> Payment:
        """Record a full payment for an order and return the payment state."""
        paid = Payment(id=f"pi_{order.id}", received=order.total)
        self.payments[order.id] = paid
        return paid


class Printer:
    async def pdf(self, tickets: Sequence[PrintableTicket], language: str) -> bytes:
        return f"{language}:{','.join(ticket.qr_url for ticket in tickets)}".encode()


class ReturnUrls:
    def sanitize(self, url: str) -> str:
        return url


class NoBars:
    async def covers(self, *_: object) -> bool:
        return False

    async def error_for(self, *_: object, **__: object) -> Exception:
        return AssertionError("no one is barred")

    async def covers_holder(self, *_: object) -> bool:
        return False

    async def list_tickets(self, *_: object) -> Sequence[BarredTicket]:
        return []


class EventsClient:
    def __init__(self) -> None:
        self.events: dict[str, Event] = {}

    async def get(self, event_id: str) -> Event | None:
        return self.events.get(event_id)


async def signed_in() -> None:
    """Simulate a login check that succeeds."""
