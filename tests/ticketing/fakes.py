"""Fakes of what ticketing stores, and of the payment provider."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from datetime import datetime, timedelta
from operator import attrgetter

from msgspec.structs import replace

from fakes import Database, Remote, Replica, Table
from services.contracts.errors import ConflictError, UnavailableError
from services.contracts.messages import NOBODY
from services.kit.http.paging import Window
from services.ticketing.application.ports import News, PriceRange
from services.ticketing.application.tickets import Printed
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import (
    SOLD,
    Checkout,
    Due,
    Order,
    Payment,
    StockChange,
    Ticket,
    TicketStatus,
)
from services.ticketing.domain.ticket_types import TicketType

PAUSE = timedelta(seconds=30)


class Events(Replica[Event]):
    async def lock(self, event_id: str) -> Event | None:
        return await self.get(event_id)

    async def set_buyer_limit(self, event_id: str, limit: int) -> None:
        self.change(event_id, buyer_limit=limit)

    async def forget_user(self, user_id: str) -> Collection[str]:
        made = [key for key, event in self.items() if event.creator_id == user_id]
        cancelled = [key for key, event in self.items() if event.status == "CANCELLED"]
        for key in made:
            self.change(key, creator_id=NOBODY)
        return set(made) & set(cancelled)


class TicketTypes:
    def __init__(self, database: Database) -> None:
        self.rows: Table[TicketType] = Table(database)
        self.to_close: Table[TicketStatus] = Table(database)
        self.repriced_at: Table[datetime] = Table(database)
        self.seen: dict[str, TicketType] = {}

    async def get(self, type_id: str) -> TicketType | None:
        return (await self.get_many([type_id])).get(type_id)

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        found = {key: self.rows[key] for key in type_ids if key in self.rows}
        return {key: one for key, one in found.items() if not one.is_withdrawn}

    async def look(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        return {**await self.get_many(type_ids), **self.seen}

    async def of_event(self, event_id: str) -> Sequence[TicketType]:
        found = sorted(self.rows.values(), key=attrgetter("created_at"))
        return [one for one in found if one.event_id == event_id and not one.is_withdrawn]

    async def every(self, event_id: str) -> Sequence[TicketType]:
        return [one for one in self.rows.values() if one.event_id == event_id]

    async def insert(self, ticket_type: TicketType) -> None:
        self.rows[ticket_type.id] = ticket_type

    async def save(self, ticket_type: TicketType) -> None:
        self.rows[ticket_type.id] = ticket_type

    async def repriced(self, now: datetime) -> TicketType | None:
        for one in self.rows.values():
            past = [phase.until for phase in one.phases if phase.until <= now]
            if past and self.repriced_at.get(one.id) != past[-1]:
                self.repriced_at[one.id] = past[-1]
                return one
        return None

    async def take(self, change: StockChange) -> bool:
        one = self.rows[change.type_id]
        is_on_sale = one.is_open and not one.is_withdrawn and change.version in {None, one.version}
        if change.taken > 0 and (one.free < change.taken or not is_on_sale):
            return False
        self.rows[one.id] = replace(
            one,
            free=one.free - change.taken,
            held=one.held + change.held,
            sold=one.sold + change.sold,
        )
        return True

    async def set_open(self, event_id: str, *, is_open: bool) -> None:
        for one in await self.of_event(event_id):
            self.rows[one.id] = replace(one, is_open=is_open)

    async def close(self, type_ids: Collection[str], ticket_status: TicketStatus) -> None:
        for type_id in type_ids:
            self.to_close[type_id] = ticket_status

    async def closing(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        return [(self.rows[key], status) for key, status in self.to_close.items()]

    async def closing_status(self, type_id: str) -> TicketStatus | None:
        return self.to_close.get(type_id)

    async def closed(self, type_id: str) -> None:
        del self.to_close[type_id]

    async def events_priced(self, ranges: Sequence[PriceRange], asked: Window) -> Sequence[str]:
        found = {
            one.event_id
            for one in self.rows.values()
            if one.is_open and (not ranges or any(_fits(one, two) for two in ranges))
        }
        return sorted(found)[asked.offset : asked.offset + asked.limit]

    async def count_events(self, ranges: Sequence[PriceRange]) -> int:
        return len(await self.events_priced(ranges, Window(1_000, 0)))

    async def places(self) -> Mapping[str, int]:
        open_ones = [one for one in self.rows.values() if one.is_open and not one.is_withdrawn]
        return {
            state: sum(getattr(one, state) for one in open_ones)
            for state in ("free", "held", "sold")
        }


def _fits(one: TicketType, wanted: PriceRange) -> bool:
    return one.currency == wanted.currency and wanted.least <= one.price <= wanted.most


class Orders:
    def __init__(self, database: Database) -> None:
        self.rows: Table[Order] = Table(database)
        self.extended: set[str] = set()
        self.put_off: dict[str, datetime] = {}

    async def get(self, order_id: str) -> Order | None:
        return self.rows.get(order_id)

    async def of_ticket(self, ticket_id: str) -> Order | None:
        found = (row for row in self.rows.values() if any(t.id == ticket_id for t in row.tickets))
        return next(found, None)

    async def of_payment(self, payment_id: str) -> Order | None:
        return next((row for row in self.rows.values() if row.payment.id == payment_id), None)

    async def insert(self, order: Order) -> None:
        if order.id in self.rows:
            raise ConflictError("there is one of this id")
        self.rows[order.id] = order

    async def save(self, order: Order) -> None:
        assert order.version == self.rows[order.id].version + 1, "a change that was not seen"
        self.put_off.pop(order.id, None)
        self.rows[order.id] = order

    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        if unless_extended and order_id in self.extended:
            return False
        self.rows[order_id] = replace(self.rows[order_id], held_until=until)
        return True

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        if order_id in self.put_off:
            return False
        self.extended.add(order_id)
        self.rows[order_id] = replace(self.rows[order_id], held_until=until)
        return True

    async def end_holds(self, event_id: str) -> None:
        for row in list(self.rows.values()):
            if (row.event_id, row.status, row.payment.is_processing) == (
                event_id,
                "PENDING",
                False,
            ):
                await self.shorten_hold(row.id, row.created_at)

    async def currency(self, event_id: str) -> str | None:
        found = (row.currency for row in self.rows.values() if row.event_id == event_id)
        return next(found, None)

    def _of_type(self, ticket_type: TicketType, statuses: Collection[str]) -> list[Order]:
        return [
            row
            for row in self.rows.values()
            if any(t.type_id == ticket_type.id and t.status in statuses for t in row.tickets)
        ]

    async def has_used(self, ticket_type: TicketType) -> bool:
        return bool(self._of_type(ticket_type, {"USED"}))

    async def sold(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        return self._of_type(ticket_type, SOLD)[:limit]

    async def unpaid(self, user_id: str) -> int:
        mine = [row for row in self.rows.values() if row.user_id == user_id]
        return sum(len(row.tickets) for row in mine if row.status == "PENDING")

    async def unpaid_of(self, request: str) -> Order | None:
        made = [row for row in self.rows.values() if row.request == request]
        return next((row for row in made if row.status == "PENDING"), None)

    async def set_payment_url(self, order_id: str, url: str) -> None:
        order = self.rows[order_id]
        self.rows[order_id] = replace(order, checkout=replace(order.checkout, url=url))

    def prefetching(self, *_: str) -> AbstractContextManager[None]:
        return nullcontext()

    async def of_buyer(self, user_id: str, event_id: str) -> Sequence[Order]:
        return [
            row for row in self.rows.values() if (row.user_id, row.event_id) == (user_id, event_id)
        ]

    async def with_free_tickets(self, user_id: str) -> Sequence[Order]:
        return [
            row
            for row in self.rows.values()
            if row.user_id == user_id
            and any(not ticket.price and ticket.status == "ACTIVE" for ticket in row.tickets)
        ]

    async def tickets(
        self, user_id: str, event_id: str | None, asked: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        mine = sorted(self.rows.values(), key=attrgetter("created_at"), reverse=True)
        found = [
            (row, ticket)
            for row in mine
            if row.user_id == user_id and event_id in {None, row.event_id}
            for ticket in row.tickets
        ]
        return found[asked.offset : asked.offset + asked.limit], len(found)

    async def has_others(self, order: Order) -> bool:
        return any(
            row.id != order.id
            and row.event_id == order.event_id
            and any(ticket.keeps_place for ticket in row.tickets)
            for row in self.rows.values()
            if row.user_id == order.user_id
        )

    async def event_ids(self, user_id: str) -> Collection[str]:
        mine = [row for row in self.rows.values() if row.user_id == user_id]
        return {row.event_id for row in mine if row.has_tickets(*SOLD)}

    async def admit(self, ticket_id: str, at: datetime, key: str | None) -> bool:
        order = await self.of_ticket(ticket_id)
        if order is None or order.ticket(ticket_id).status != "ACTIVE":
            return False
        tickets = [
            replace(t, status="USED", used_at=at, admission_key=key) if t.id == ticket_id else t
            for t in order.tickets
        ]
        self.rows[order.id] = replace(order, tickets=tuple(tickets), version=order.version + 1)
        return True

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        for row in self.rows.values():
            is_over = row.status == "PENDING" and row.held_until <= now
            is_due = is_over if due == "hold" else row.payable > 0
            if is_due and self.put_off.get(row.id, now) <= now:
                self.put_off[row.id] = now + PAUSE
                return row
        return None

    async def of_user(self, user_id: str, asked: Window) -> Sequence[Order]:
        found = sorted(self.rows.values(), key=attrgetter("created_at"))
        mine = [row for row in found if row.user_id == user_id]
        return mine[asked.offset : asked.offset + asked.limit]

    async def forget_user(self, user_id: str) -> int:
        mine = [row for row in self.rows.values() if row.user_id == user_id]
        for row in mine:
            tickets = tuple(replace(ticket, attendee_name="") for ticket in row.tickets)
            self.rows[row.id] = replace(row, user_id=NOBODY, tickets=tickets)
        return len(mine)


class Ledger:
    def __init__(self, database: Database) -> None:
        self.rows: Table[Mapping[str, int]] = Table(database)

    async def append(self, order: Order, moved: Mapping[str, int], at: datetime) -> None:
        assert at.tzinfo is not None
        assert sum(moved.values()) == 0, "money from nowhere"
        assert f"{order.id}:{order.version}" not in self.rows, "booked twice"
        self.rows[f"{order.id}:{order.version}"] = moved

    @property
    def balances(self) -> Counter[str]:
        found: Counter[str] = Counter()
        for row in self.rows.values():
            found.update(row)
        return found


class ProviderNews:
    def __init__(self, database: Database) -> None:
        self.rows: Table[News] = Table(database)
        self.waiting: Table[bool] = Table(database)

    async def add(self, news: News) -> bool:
        if news.id in self.rows:
            return False
        self.rows[news.id] = news
        self.waiting[news.id] = True
        return True

    async def done(self, news_id: str) -> None:
        self.waiting.pop(news_id, None)

    async def claim(self) -> News | None:
        return next((self.rows[key] for key in self.waiting), None)


class Provider(Remote):
    """Takes money from whoever a test says has paid."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.pages: dict[str, str] = {}
        self.payments: dict[str, Payment] = {}
        self.refunds: dict[str, int] = {}

    def min_charge(self, currency: str) -> int:
        return {"JPY": 50, "USD": 50}.get(currency, 0)

    async def open(self, order: Order, cancel_url: str) -> Checkout:
        await self._called()
        assert order.total, "a page on which nothing is to be paid"
        page = self.pages.setdefault(order.id, f"cs_{len(self.pages)}")
        await self._wrote()
        return replace(order.checkout, id=page, url=f"http://pay.test/{page}?{cancel_url}")

    async def end(self, order: Order, cancel_url: str) -> Payment:
        assert cancel_url
        await self._called()
        paid = self.payments.setdefault(order.id, Payment(has_ended=True))
        await self._wrote()
        return paid

    async def refund(self, order: Order) -> Payment:
        await self._called()
        if self.refunds.setdefault(order.refund_key, order.payable) != order.payable:
            raise UnavailableError("the key was used with another amount")
        await self._wrote()
        return replace(order.payment, refunded=order.payment.refunded + order.payable)

    def read(self, body: bytes, signature: str) -> News | None:
        raise NotImplementedError

    def pay(self, order: Order) -> Payment:
        """Return what is known once somebody has paid an order."""
        paid = Payment(id=f"pi_{order.id}", received=order.total)
        self.payments[order.id] = paid
        return paid


class Printer:
    async def pdf(self, tickets: Sequence[Printed], language: str) -> bytes:
        return f"{language}:{','.join(one.address for one in tickets)}".encode()


async def signed_in() -> None:
    """Check a session that lives."""
