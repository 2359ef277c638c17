"""The sale on fakes: holds, payments that come late, refunds, and the door."""

import asyncio
import dataclasses
from datetime import timedelta
from typing import Any

import pytest
from msgspec.structs import replace
from prometheus_client import REGISTRY

from fakes import Clock, Database, Intents, Outbox, Replica, each_crash, idle
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    UnavailableError,
)
from services.contracts.messages import (
    NOBODY,
    EventCancelled,
    EventCreated,
    EventDeleted,
    EventUpdated,
    Message,
    OrderDisputed,
    OrderRefunded,
    OrderRejected,
    TicketTypeCreated,
    TicketTypeUpdated,
    UserDeleted,
)
from services.contracts.personal_data import Item as ExportItem
from services.kit.erasure import Erasure
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.ticketing import messaging
from services.ticketing.application.checkout import CheckoutUseCases, Item, Purchase
from services.ticketing.application.events import EventUseCases
from services.ticketing.application.ports import News, PriceRange
from services.ticketing.application.refunds import RefundUseCases
from services.ticketing.application.ticket_types import PhaseTerms, Terms, TicketTypeUseCases
from services.ticketing.application.tickets import TicketUseCases
from services.ticketing.application.user_data import UserData
from services.ticketing.domain.events import Event, User
from services.ticketing.domain.orders import Dispute, Order, Payment
from services.ticketing.domain.ticket_types import TicketType
from services.ticketing.gateways.rates import CentralBankRates
from services.ticketing.gateways.wording import where
from ticketing.fakes import (
    Events,
    Ledger,
    Orders,
    Printer,
    Provider,
    ProviderNews,
    TicketTypes,
    signed_in,
)

EVENT = "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11"
URLS: dict[str, Any] = {
    "success_url": "http://localhost/event",
    "cancel_url": "http://localhost/event/purchase",
}


def as_caller(user_id: str | None, *roles: str) -> Identity:
    return Identity("s", user_id, frozenset(roles), "web", 0.0)


CLUB, BAND, ANNA, BRUNO = map(as_caller, ("club", "band", "anna", "bruno"))
SERVICE = as_caller(None, "service")


class Links:
    def make(self, order: Order) -> str:
        return f"http://ticketing.test/cancel?token={order.id}"

    def order_id(self, token: str) -> str | None:
        return token if token.startswith("order_") else None


class Back:
    def checked(self, address: str) -> str:
        return address


class Keys:
    def sign(self, ticket_id: str) -> str:
        return f"signed-{ticket_id}"

    def is_genuine(self, ticket_id: str, signature: str) -> bool:
        return signature == self.sign(ticket_id)

    def public_keys(self) -> dict[str, str]:
        return {}

    def address(self, ticket_id: str) -> str:
        return f"http://localhost/verify/{ticket_id}"


class NewEvents:
    """What events would tell of."""

    def __init__(self, rows: dict[str, Event]) -> None:
        self._rows = rows

    async def get(self, event_id: str) -> Event | None:
        return self._rows.get(event_id)


class Context:
    """The whole context on fakes: a club sells 10 tickets for 15 USD."""

    def __init__(self, *, provider: bool = True) -> None:
        self.database = Database()
        self.clock = Clock()
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.types = TicketTypes(self.database)
        self.orders = Orders(self.database)
        self.ledger = Ledger(self.database)
        self.news = ProviderNews(self.database)
        self.provider = Provider(self.database)
        self.users = Replica[User](self.database)
        self.replica = Events(self.database)
        ports: dict[str, Any] = {
            "events": self.replica,
            "users": self.users,
            "types": self.types,
            "orders": self.orders,
            "ledger": self.ledger,
            "outbox": self.outbox,
            "transaction": self.database.transaction,
            "clock": self.clock,
        }
        paid_by = self.provider if provider else None
        self.checkouts = CheckoutUseCases(
            **ports, provider=paid_by, links=Links(), news=self.news, back=Back()
        )
        self.new_events: dict[str, Event] = {}
        self.selling = TicketTypeUseCases(
            **ports,
            rates=CentralBankRates(),
            new_events=NewEvents(self.new_events),
            provider=paid_by,
        )
        self.refunds = RefundUseCases(**ports)
        self.events = EventUseCases(**ports)
        keys = Keys()
        self.tickets = TicketUseCases(**ports, printer=Printer(), keys=keys, addresses=keys)
        self.data = UserData(**ports)
        erasure = Erasure(
            "ticketing",
            self.data,
            tombstones=self.users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        self.handled = messaging.UseCases(self.events, self.users, erasure)
        self._version = 0

    async def hear(self, message: Any) -> None:
        self._version += 1
        handler = messaging.subscriptions.handlers(self.handled)[type(message)]
        delivery = Delivery("m", "k", self._version, self.clock().isoformat())

        async def work() -> None:
            await handler(message, delivery)

        await self.database.transaction(work)

    async def publish(self, **fields: Any) -> None:
        told = {"creator_id": "club", "collaborator_ids": ["band"], "name": "Notte", **fields}
        await self.hear(EventCreated(event_id=EVENT, status="PUBLISHED", **told))

    async def sell(self, name: str = "STANDARD", **terms: Any) -> TicketType:
        wanted = Terms(**{"price": 15.0, "quantity": 10, **terms})
        return await self.selling.create(CLUB, EVENT, name, wanted)

    async def buy(
        self, type_id: str, count: int = 1, buyer: Identity = ANNA, key: str | None = None
    ) -> Order:
        items = [Item(type_id, f"Guest {number}") for number in range(count)]
        wanted = Purchase(user_id=buyer.as_user(), items=items, **URLS)
        return await self.checkouts.place(buyer, wanted, key, check_session=signed_in)

    async def paid(self, type_id: str, count: int = 1, buyer: Identity = ANNA) -> Order:
        order = await self.buy(type_id, count, buyer)
        settled = await self.checkouts.settle(order.id, self.provider.pay(order))
        assert settled is not None
        return settled

    async def look_after_all(self) -> None:
        look_after_next = self.checkouts.look_after_next
        while await look_after_next("hold") or await look_after_next("refund"):
            pass

    def check(self) -> None:
        """Check both invariants: places and money."""
        tickets = [ticket for order in self.orders.rows.values() for ticket in order.tickets]
        for one in self.types.rows.values():
            own = [ticket.status for ticket in tickets if ticket.type_id == one.id]
            assert one.capacity == one.free + one.held + one.sold
            assert one.free >= -one.overbooked
            assert one.held == own.count("PENDING_PAYMENT")
            inside = sum(bool(ticket.used_at) for ticket in tickets if ticket.type_id == one.id)
            assert one.sold == own.count("ACTIVE") + own.count("DISPUTED") + inside
        owed = sum(order.owed for order in self.orders.rows.values())
        assert self.ledger.balances["buyers"] == -owed


def message_of(context: Context) -> Message:
    """Return the last message that was sent."""
    return context.outbox.sent[-1].message


@pytest.fixture
async def context() -> Context:
    made = Context()
    await made.publish()
    return made


async def test_a_purchase_holds_then_sells_and_is_told_of_once(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id, 2)
    assert (order.status, order.total, order.currency) == ("PENDING", 3_000, "USD")
    assert order.checkout.url.startswith("http://pay.test/")
    assert (context.types.rows[sold.id].held, context.types.rows[sold.id].free) == (2, 8)
    paid = context.provider.pay(order)
    for _ in range(3):
        await context.checkouts.settle(order.id, paid)
    assert context.types.rows[sold.id].sold == 2
    assert context.outbox.types[-1] == ("payments.order.confirmed", 2)
    assert [kind for kind, _ in context.outbox.types].count("payments.order.confirmed") == 1
    context.check()


async def test_tickets_are_sold_before_any_message_tells_of_the_event() -> None:
    context = Context()
    with pytest.raises(ForbiddenError):
        await context.sell()
    context.new_events[EVENT] = Event(creator_id="club", status="DRAFT", title="Notte")
    with pytest.raises(ForbiddenError):
        await context.selling.create(BAND, EVENT, "STANDARD", Terms(price=1.0, quantity=1))
    sold = await context.sell()
    assert [one.id for one in await context.selling.of_event(CLUB, EVENT)] == [sold.id]
    await context.publish()
    assert context.types.rows[sold.id].is_open


async def test_guests_see_what_is_sold_before_any_message_tells_of_the_event() -> None:
    context = Context()
    with pytest.raises(NotFoundError):
        await context.selling.of_event(None, EVENT)
    context.new_events[EVENT] = Event(creator_id="club", status="PUBLISHED", title="Notte")
    assert await context.selling.of_event(None, EVENT) == []
    context.new_events[EVENT] = Event(creator_id="club", status="DRAFT", title="Notte")
    with pytest.raises(NotFoundError):
        await context.selling.of_event(None, EVENT)


async def test_a_hold_never_takes_more_than_there_are(context: Context) -> None:
    sold = await context.sell(quantity=3)
    await context.buy(sold.id, 2)
    with pytest.raises(ConflictError, match="other people's carts"):
        await context.buy(sold.id, 2, BRUNO)
    await context.buy(sold.id, 1, BRUNO)
    assert context.types.rows[sold.id].free == 0
    context.check()


async def test_a_hold_of_two_types_takes_both_or_none(context: Context) -> None:
    many = await context.sell()
    few = await context.sell("VIP", quantity=1)
    items = [Item(many.id, "A"), Item(few.id, "B"), Item(few.id, "C")]
    # As after a race: the look before the hold has seen two.
    context.types.rows[few.id] = few.resized(2)
    wanted = Purchase(user_id="anna", items=items, **URLS)
    event = await context.checkouts.event(EVENT, "club")
    draft = await context.checkouts._draft(
        "order_x", wanted, await context.types.get_many([many.id, few.id]), event
    )
    context.types.rows[few.id] = few
    assert await context.checkouts._hold(draft, {many.id: many, few.id: few}, event) is None
    context.check()
    assert context.types.rows[many.id].free == 10


async def test_the_same_key_is_one_purchase_and_another_body_is_refused(context: Context) -> None:
    sold = await context.sell()
    orders = [await context.buy(sold.id, 1, key="k") for _ in range(5)]
    assert len({order.id for order in orders}) == 1
    assert context.types.rows[sold.id].held == 1
    with pytest.raises(KeyReusedError):
        await context.buy(sold.id, 2, key="k")
    other = await context.buy(sold.id, 1, BRUNO, key="k")
    assert other.id != orders[0].id


@pytest.mark.parametrize("since", ["sold out", "withdrawn"])
async def test_a_key_finds_its_purchase_when_no_new_one_could_be_made(
    context: Context, since: str
) -> None:
    sold = await context.sell(price=0.0)
    order = await context.buy(sold.id, 10 if since == "sold out" else 1, key="k")
    if since == "withdrawn":
        del context.types.rows[sold.id]
    assert await context.buy(sold.id, len(order.tickets), key="k") == order
    with pytest.raises(KeyReusedError):
        await context.buy(sold.id, 2, key="k")


async def test_what_costs_nothing_is_good_at_once(context: Context) -> None:
    free = await context.sell(price=0.0)
    order = await context.buy(free.id)
    assert order.status == "COMPLETED"
    assert not context.provider.pages
    assert context.outbox.types[-1] == ("payments.order.confirmed", 1)
    context.check()


async def test_without_a_provider_everything_is_good_at_once() -> None:
    context = Context(provider=False)
    await context.publish()
    sold = await context.sell()
    order = await context.buy(sold.id)
    assert (order.status, order.payment.received) == ("COMPLETED", 0)
    context.check()


async def test_tickets_are_not_sold_before_after_or_beyond_what_the_organization_says(
    context: Context,
) -> None:
    now = context.clock.now
    later = await context.sell("Later", sale_start=now.replace(hour=21))
    with pytest.raises(ConflictError, match="has not begun"):
        await context.buy(later.id)
    few = await context.sell("Few", buyer_limit=2)
    await context.buy(few.id, 2)
    with pytest.raises(ConflictError, match="at most 2"):
        await context.buy(few.id)
    await context.buy(few.id, 1, BRUNO)
    context.clock.advance(hours=2)
    await context.buy(later.id)
    await context.look_after_all()
    await context.buy(few.id)  # the hold of the first two is over
    await context.hear(EventUpdated(event_id=EVENT, status="CANCELLED"))
    with pytest.raises(InvalidError, match="not on sale"):
        await context.buy(few.id)


@pytest.mark.parametrize("status", ["COMPLETED", "CANCELLED"])
async def test_an_event_that_is_over_gets_no_more_to_sell(context: Context, status: Any) -> None:
    sold = await context.sell()
    await context.hear(EventUpdated(event_id=EVENT, status=status))
    with pytest.raises(ConflictError, match=f"eventId: the event is {status.lower()}"):
        await context.sell("VIP")
    with pytest.raises(InvalidError, match="quantity: expected at most 10") as refusal:
        await context.selling.change(CLUB, sold.id, Terms(price=15.0, quantity=11))
    assert refusal.value.field == "quantity"
    fewer = await context.selling.change(CLUB, sold.id, Terms(price=15.0, quantity=5))
    assert (fewer.capacity, len(context.types.rows)) == (5, 1)


async def test_who_holds_tickets_pays_the_price_of_then(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    await context.selling.change(CLUB, sold.id, Terms(price=20.0, quantity=10))
    assert (await context.paid(sold.id, 1, BRUNO)).total == 2_000
    assert order.total == 1_500


async def test_a_completed_page_is_not_paid_until_the_money_comes(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    slow = Payment(id="pi_1", is_processing=True)
    waiting = await context.checkouts.settle(order.id, slow)
    assert waiting is not None
    assert waiting.status == "PENDING"
    context.clock.advance(hours=1)
    await context.look_after_all()
    assert context.types.rows[sold.id].held == 1
    await context.checkouts.settle(order.id, Payment(id="pi_1", received=1_500))
    assert context.types.rows[sold.id].sold == 1
    context.check()


@pytest.mark.parametrize("is_slow", [False, True])
@pytest.mark.parametrize(
    ("began", "ends", "status"),
    [
        (20, -1, "CANCELLED"),
        (20, 1, "COMPLETED"),
        (20, None, "COMPLETED"),
        (1_441, None, "CANCELLED"),
    ],
)
async def test_money_buys_a_ticket_until_the_night_ends(
    context: Context, began: int, ends: int | None, status: str, *, is_slow: bool
) -> None:
    """It began so many minutes ago, and ends in so many; an earlier end was taken back."""

    def at(minutes: int) -> str:
        return (context.clock.now + timedelta(minutes=minutes)).replace(tzinfo=None).isoformat()

    order = await context.buy((await context.sell()).id)
    await context.checkouts.settle(order.id, Payment(is_processing=is_slow))
    for end in (at(-10), None if ends is None else at(ends)):
        night = EventUpdated(event_id=EVENT, status="COMPLETED", date=at(-began), end_date=end)
        await context.hear(night)
    paid = await context.checkouts.settle(order.id, context.provider.pay(order))
    assert paid is not None
    assert (paid.status, paid.owed) == (status, 1_500 if status == "CANCELLED" else 0)
    context.check()


async def test_an_order_of_two_types_is_paid_back_and_told_of_once(context: Context) -> None:
    items = [Item((await context.sell(name)).id, "Ada") for name in ("Floor", "Balcony")]
    wanted = Purchase(user_id="anna", items=items, **URLS)
    order = await context.checkouts.place(ANNA, wanted, check_session=signed_in)
    await context.checkouts.settle(order.id, context.provider.pay(order))
    await context.hear(EventDeleted(event_id=EVENT))
    await context.refunds.take_back_closed()
    assert context.orders.rows[order.id].owed == 3_000
    assert sum(isinstance(one.message, OrderRefunded) for one in context.outbox.sent) == 1


async def test_a_price_is_told_of_again_when_its_next_phase_begins(context: Context) -> None:
    ends = context.clock.now + timedelta(hours=1)
    sold = await context.sell(phases=[PhaseTerms(ends, 9.0)])
    assert message_of(context) == TicketTypeCreated(
        event_id=EVENT, ticket_type_id=sold.id, price=9.0
    )
    assert not await context.selling.reprice_next()
    context.clock.advance(hours=1)
    assert await context.selling.reprice_next()
    assert message_of(context) == TicketTypeUpdated(ticket_type_id=sold.id, price=15.0)
    assert not await context.selling.reprice_next()


async def test_another_currency_needs_other_prices_of_phases(context: Context) -> None:
    phases = [PhaseTerms(context.clock.now + timedelta(hours=1), 10.5)]
    sold = await context.sell(phases=phases)
    with pytest.raises(InvalidError, match="phases: expected their prices in JPY"):
        await context.selling.change(CLUB, sold.id, Terms(price=3_000, quantity=10, currency="JPY"))
    terms = Terms(price=3_000, quantity=10, currency="JPY", phases=[])
    assert (await context.selling.change(CLUB, sold.id, terms)).price == 3_000


@pytest.mark.parametrize(("price", "currency"), [(500_000, "IDR"), (500_000, "VND"), (150, "KWD")])
async def test_usual_prices_of_any_currency_can_be_asked(
    context: Context, price: float, currency: str
) -> None:
    assert (await context.sell(price=price, currency=currency)).currency == currency


@pytest.mark.parametrize(
    ("price", "phase", "currency", "refusal"),
    [
        (0.49, 9.0, "USD", "price: expected 0, or at least 0.50 USD"),
        (9.0, 0.01, "USD", "phases: expected 0, or at least 0.50 USD"),
        (49.0, 90.0, "JPY", "price: expected 0, or at least 50 JPY"),
    ],
)
async def test_what_the_provider_would_not_charge_is_no_price(
    context: Context, price: float, phase: float, currency: str, refusal: str
) -> None:
    ends = context.clock.now + timedelta(hours=1)
    terms: dict[str, Any] = {"price": price, "currency": currency}
    terms["phases"] = [PhaseTerms(ends, phase)]
    with pytest.raises(InvalidError, match=refusal):
        await context.sell(**terms)
    least = 50.0 if currency == "JPY" else 0.5
    sold = await context.sell(currency=currency, price=least, phases=[PhaseTerms(ends, 0.0)])
    with pytest.raises(InvalidError, match=refusal):
        await context.selling.change(CLUB, sold.id, Terms(quantity=10, **terms))
    unpaid = Context(provider=False)
    await unpaid.publish()
    assert (await unpaid.sell(**terms)).currency == currency


async def test_a_night_that_began_keeps_its_tickets_when_it_is_deleted(context: Context) -> None:
    sold = await context.sell()
    first = await context.paid(sold.id)
    second = await context.paid(sold.id, 1, BRUNO)
    begun = (context.clock.now - timedelta(minutes=1)).replace(tzinfo=None).isoformat()
    await context.hear(EventUpdated(event_id=EVENT, status="PUBLISHED", date=begun))
    await context.hear(EventDeleted(event_id=EVENT))
    assert not context.types.to_close
    assert (await context.tickets.admit(CLUB, first.tickets[0].id, None)).refusal is None
    assert (await context.refunds.refund(CLUB, second.id, None)).owed == 1_500
    await context.events.refund(CLUB, EVENT)  # all others are paid back by one call, too
    assert sold.id in context.types.to_close
    context.check()


async def test_a_hold_that_is_over_is_released_unless_it_was_paid(context: Context) -> None:
    sold = await context.sell()
    left = await context.buy(sold.id)
    paid = await context.buy(sold.id, 1, BRUNO)
    context.provider.pay(paid)  # and nobody told us
    context.clock.advance(minutes=34)
    await context.look_after_all()
    assert context.types.rows[sold.id].held == 2
    context.clock.advance(minutes=2)
    await context.look_after_all()
    assert context.orders.rows[left.id].status == "CANCELLED"
    assert context.orders.rows[paid.id].status == "COMPLETED"
    context.check()


async def test_no_hold_is_released_while_the_provider_cannot_be_asked(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    context.clock.advance(hours=1)
    context.provider.away = True
    await context.look_after_all()
    assert context.orders.rows[order.id].status == "PENDING"
    context.provider.away = False
    context.clock.advance(seconds=31)
    await context.look_after_all()
    assert context.types.rows[sold.id].free == 10


@pytest.mark.parametrize("left", [1, 0])
async def test_late_money_takes_tickets_again_or_goes_back(context: Context, left: int) -> None:
    sold = await context.sell(quantity=1)
    order = await context.buy(sold.id)
    context.clock.advance(hours=1)
    await context.look_after_all()
    if not left:
        await context.paid(sold.id, 1, BRUNO)
    await context.checkouts.settle(order.id, Payment(id="pi_late", received=1_500))
    await context.look_after_all()
    late = context.orders.rows[order.id]
    assert late.status == ("COMPLETED" if left else "CANCELLED")
    assert sum(context.provider.refunds.values()) == (0 if left else 1_500)
    assert any(isinstance(one.message, OrderRefunded) for one in context.outbox.sent) != bool(left)
    assert late.payment.left == (1_500 if left else 0)
    context.check()


async def test_money_for_a_cancelled_night_goes_back(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    await context.hear(EventCancelled(event_id=EVENT))
    await context.checkouts.settle(order.id, context.provider.pay(order))
    await context.look_after_all()
    assert context.orders.rows[order.id].payment.refunded == 1_500
    context.check()


async def test_money_of_who_has_left_goes_back(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    await context.checkouts.settle(order.id, Payment(is_processing=True))
    await context.hear(UserDeleted(id="anna"))
    await context.checkouts.settle(order.id, context.provider.pay(order))
    await context.look_after_all()
    kept = context.orders.rows[order.id]
    assert (kept.status, kept.payment.left) == ("CANCELLED", 0)
    assert context.types.rows[sold.id].free == 10
    context.check()


async def test_refunds_and_disputes_at_the_provider_are_followed(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id, 2)
    ticket = order.tickets[0].id
    opened = Payment(id=order.payment.id, disputes=(Dispute(id="d", amount=3_000),))
    news = News(id="evt_1", payment=opened)
    await context.checkouts.take_in(news)
    assert (await context.tickets.admit(CLUB, ticket, None)).refusal == "disputed"
    won = Payment(disputes=(Dispute(id="d", amount=3_000, state="won"),))
    await context.checkouts.settle(order.id, won)
    await context.checkouts.settle(order.id, opened)  # late and of no effect
    assert (await context.tickets.admit(CLUB, ticket, None)).refusal is None
    await context.checkouts.settle(order.id, Payment(refunded=3_000))
    assert [one.status for one in context.orders.rows[order.id].tickets] == ["USED", "REFUNDED"]
    assert context.types.rows[sold.id].sold == 1
    context.check()


async def test_money_for_an_order_that_a_backup_lacks_is_told_of(
    context: Context, capsys: pytest.CaptureFixture[str]
) -> None:
    paid = Payment(id="pi_lost", received=3_000)
    before = REGISTRY.get_sample_value("eventonight_unmatched_payments_total") or 0
    await context.checkouts.take_in(News(id="evt_1", order_id="lost", payment=paid))
    assert "pi_lost" in capsys.readouterr().out
    assert REGISTRY.get_sample_value("eventonight_unmatched_payments_total") == before + 1


async def test_an_organization_pays_single_tickets_back_once(context: Context) -> None:
    sold = await context.sell(price=33.33)
    order = await context.paid(sold.id, 3)
    with pytest.raises(ForbiddenError):
        await context.refunds.refund(BAND, order.id, None)
    for ticket in order.tickets:
        await context.refunds.refund(CLUB, order.id, [ticket.id])
        with pytest.raises(ConflictError):
            await context.refunds.refund(CLUB, order.id, [ticket.id])
        await context.look_after_all()
    assert sum(context.provider.refunds.values()) == 9_999
    assert context.orders.rows[order.id].status == "CANCELLED"
    assert context.types.rows[sold.id].free == 10
    context.check()


async def test_a_refund_that_overtakes_another_pays_no_ticket_twice(context: Context) -> None:
    order = await context.paid((await context.sell()).id, 3)

    async def take_back(number: int) -> None:
        await context.refunds.refund(CLUB, order.id, [order.tickets[number].id])
        await context.look_after_all()

    context.provider.meanwhile = lambda: take_back(1)
    await take_back(0)
    assert sum(context.provider.refunds.values()) == 3_000
    assert context.orders.rows[order.id].owed == 0
    context.check()


async def test_slow_money_for_a_night_that_was_called_off_goes_back(context: Context) -> None:
    order = await context.buy((await context.sell()).id)
    await context.checkouts.settle(order.id, Payment(is_processing=True))
    await context.hear(EventUpdated(event_id=EVENT, status="COMPLETED"))
    await context.events.refund(CLUB, EVENT)
    await context.refunds.take_back_closed()
    await context.checkouts.settle(order.id, context.provider.pay(order))
    await context.look_after_all()
    assert sum(context.provider.refunds.values()) == 1_500
    context.check()


async def test_disputed_money_goes_back_once(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id, 2)
    opened = Dispute(id="d", amount=3_000)
    await context.checkouts.settle(order.id, Payment(disputes=(opened,)))
    with pytest.raises(ConflictError, match="disputed"):
        await context.refunds.refund(CLUB, order.id, None)
    await context.hear(EventCancelled(event_id=EVENT))
    await context.events.refund(CLUB, EVENT)
    await context.refunds.take_back_closed()
    await context.look_after_all()
    assert not context.provider.refunds
    decided = Payment(disputes=(replace(opened, state="won"),))
    await context.checkouts.settle(order.id, decided)
    await context.look_after_all()
    assert sum(context.provider.refunds.values()) == 3_000
    context.check()


async def test_who_comes_back_finds_the_page_of_before(context: Context) -> None:
    sold = await context.sell(buyer_limit=1)
    first = await context.buy(sold.id)
    assert (await context.buy(sold.id)).id == first.id
    assert context.types.rows[sold.id].held == 1
    with pytest.raises(ConflictError, match="at most 1"):
        await context.buy(sold.id, 2)


async def test_a_double_click_on_the_last_ticket_finds_its_own_page(context: Context) -> None:
    sold = await context.sell(quantity=1)
    first = await context.buy(sold.id)
    # As when both looked before either held it.
    context.types.seen = {sold.id: sold}
    assert (await context.buy(sold.id)).id == first.id
    with pytest.raises(ConflictError, match="sold out"):
        await context.buy(sold.id, buyer=BRUNO)


async def test_nobody_holds_everything_without_paying(context: Context) -> None:
    sold = await context.sell(quantity=1_000, buyer_limit=1_000)
    await context.buy(sold.id, 100)
    with pytest.raises(ConflictError, match="at most 100 unpaid"):
        await context.buy(sold.id)
    await context.buy(sold.id, 1, BRUNO)


async def test_late_money_buys_no_more_than_a_buyer_may_have(context: Context) -> None:
    sold = await context.sell(buyer_limit=1)
    first = await context.buy(sold.id)
    context.clock.advance(hours=1)
    await context.look_after_all()
    await context.buy(sold.id)
    await context.checkouts.settle(first.id, Payment(id="pi_late", received=1_500))
    await context.look_after_all()
    assert context.orders.rows[first.id].status == "CANCELLED"
    assert sum(context.provider.refunds.values()) == 1_500
    context.check()


async def test_late_money_that_goes_back_says_that_its_buyer_has_other_tickets(
    context: Context,
) -> None:
    sold = await context.sell(buyer_limit=1)
    first = await context.buy(sold.id)
    context.clock.advance(hours=1)
    await context.look_after_all()
    await context.paid(sold.id)
    await context.checkouts.settle(first.id, Payment(id="pi_late", received=1_500))
    sent = [row.message for row in context.outbox.sent]
    (refunded,) = (one for one in sent if isinstance(one, OrderRefunded))
    assert (refunded.keeps_tickets, refunded.is_whole) == (True, True)


async def test_a_cancelled_night_lets_nobody_in_and_pays_everybody_back(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id, 2)
    early, late = (ticket.id for ticket in order.tickets)
    await context.tickets.admit(CLUB, early, None)
    await context.hear(EventCancelled(event_id=EVENT))
    assert (await context.tickets.admit(CLUB, late, None)).refusal == "cancelled"
    with pytest.raises(ConflictError, match="cancelled"):
        await context.sell("Another")
    await context.events.refund(CLUB, EVENT)
    await context.refunds.take_back_closed()
    await context.look_after_all()
    assert sum(context.provider.refunds.values()) == 3_000
    context.check()


@pytest.mark.parametrize("is_told_first", [True, False])
async def test_who_leaves_their_buyers_behind_pays_them_back(
    context: Context, *, is_told_first: bool
) -> None:
    sold = await context.sell()
    await context.paid(sold.id)
    news = [EventCancelled(event_id=EVENT), UserDeleted(id="club")]
    for message in news if is_told_first else reversed(news):
        await context.hear(message)
    assert context.types.to_close == {sold.id: "REFUNDED"}


async def test_a_late_message_brings_back_nobody_who_has_left(context: Context) -> None:
    sold = await context.sell()
    await context.paid(sold.id)
    for user_id in ("club", "band"):
        await context.hear(UserDeleted(id=user_id))
    await context.publish()
    assert (await context.events.event(EVENT, "club")).collaborator_ids == ()
    with pytest.raises(InvalidError, match="not on sale"):
        await context.buy(sold.id)
    await context.hear(EventCancelled(event_id=EVENT))
    assert context.types.to_close == {sold.id: "REFUNDED"}


async def test_the_sale_ends_when_the_night_begins_though_no_message_says_so(
    context: Context,
) -> None:
    await context.publish(date="2026-05-09T21:00:00")
    sold = await context.sell()
    await context.paid(sold.id)
    context.clock.advance(days=9)
    with pytest.raises(InvalidError, match="not on sale"):
        await context.buy(sold.id)


async def test_a_night_deleted_ahead_of_it_is_paid_back_however_late_that_is_heard(
    context: Context,
) -> None:
    await context.publish(date="2026-05-09T21:00:00")
    sold = await context.sell()
    deleted_at = context.clock()
    await context.paid(sold.id)
    context.clock.advance(days=9)
    await context.database.transaction(lambda: context.events.deleted(EVENT, deleted_at))
    assert context.types.to_close == {sold.id: "CANCELLED"}


async def test_an_unpaid_order_is_given_up_by_its_own_link_only(context: Context) -> None:
    sold = await context.sell()
    order = await context.buy(sold.id)
    other = await context.buy(sold.id, 1, BRUNO)
    await context.checkouts.cancel("made up")
    assert context.types.rows[sold.id].held == 2
    await context.checkouts.cancel(order.id)
    assert context.orders.rows[order.id].status == "CANCELLED"
    assert context.orders.rows[other.id].status == "PENDING"


async def test_who_gets_a_page_at_the_second_try_has_the_whole_time(context: Context) -> None:
    sold = await context.sell()
    context.provider.away = True
    with pytest.raises(UnavailableError):
        await context.buy(sold.id, key="k")
    context.provider.away = False
    again = await context.buy(sold.id, key="k")
    assert again.checkout.url
    context.clock.now += timedelta(minutes=30)
    await context.look_after_all()
    assert context.types.rows[sold.id].held == 1


async def test_no_page_is_shown_of_a_hold_that_is_being_ended(context: Context) -> None:
    sold = await context.sell()
    context.provider.away = True
    with pytest.raises(UnavailableError):
        await context.buy(sold.id, key="k")
    context.clock.now += timedelta(minutes=1)
    await context.look_after_all()
    context.provider.away = False
    with pytest.raises(ConflictError, match="has ended"):
        await context.buy(sold.id, key="k")
    assert context.types.rows[sold.id].held == 0


@pytest.mark.parametrize("key", ["k", None])
async def test_a_second_tab_that_gets_no_page_leaves_the_first_its_hold(
    context: Context, key: str | None
) -> None:
    sold = await context.sell(quantity=1)
    await context.buy(sold.id, key=key)
    context.provider.away = True
    with pytest.raises(UnavailableError):
        await context.buy(sold.id, key=key)
    context.provider.away = False
    context.clock.now += timedelta(minutes=30)
    await context.look_after_all()
    assert context.types.rows[sold.id].held == 1


async def test_a_purchase_that_gets_no_page_and_cannot_be_repeated_holds_nothing(
    context: Context,
) -> None:
    sold = await context.sell()
    context.provider.away = True
    with pytest.raises(UnavailableError):
        await context.buy(sold.id)
    assert (context.types.rows[sold.id].held, context.types.rows[sold.id].free) == (0, 10)


async def test_a_purchase_that_dies_anywhere_leaves_no_place_taken(context: Context) -> None:
    sold = await context.sell()
    async for _ in each_crash(context.database, lambda: context.buy(sold.id)):
        context.clock.advance(hours=1)
        await context.look_after_all()
        assert context.types.rows[sold.id].free == 10
        context.check()


async def test_one_currency_counts_for_an_event_from_its_first_order_on(context: Context) -> None:
    euro = await context.sell("A", currency="EUR")
    assert (await context.sell("B")).currency == "EUR"
    with pytest.raises(InvalidError, match="currency: expected EUR"):
        await context.sell("C", currency="USD")
    with pytest.raises(InvalidError, match="at most 2 decimals"):
        await context.sell("D", price=10.005)
    await context.paid(euro.id)
    await context.selling.withdraw_all(CLUB, EVENT)
    with pytest.raises(InvalidError, match="currency: expected EUR"):
        await context.sell("E", currency="JPY")


async def test_a_quantity_stays_above_what_is_sold_and_held(context: Context) -> None:
    sold = await context.sell()
    await context.paid(sold.id, 2)
    await context.buy(sold.id, 1, BRUNO)
    changed = await context.selling.change(CLUB, sold.id, Terms(price=15.0, quantity=1))
    assert (changed.total, changed.available) == (3, 0)
    context.check()


async def test_a_withdrawn_type_pays_its_tickets_back(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id, 2)
    pending = await context.buy(sold.id, 1, BRUNO)
    with pytest.raises(ConflictError):
        await context.selling.withdraw(CLUB, sold.id)
    await context.checkouts.cancel(pending.id)
    await context.selling.withdraw(CLUB, sold.id)
    with pytest.raises(NotFoundError):
        await context.buy(sold.id)
    task = asyncio.create_task(context.refunds.run())
    await idle()
    task.cancel()
    assert not context.types.to_close
    await context.look_after_all()
    assert context.orders.rows[order.id].payment.refunded == 3_000
    context.check()


async def test_who_may_sell_see_and_let_in(context: Context) -> None:
    sold = await context.sell()
    with pytest.raises(ForbiddenError):
        await context.selling.create(BAND, EVENT, "VIP", Terms(price=1.0, quantity=1))
    with pytest.raises(ForbiddenError):
        await context.selling.create(CLUB, "unknown", "VIP", Terms(price=1.0, quantity=1))
    with pytest.raises(ConflictError):
        await context.sell("standard")
    order = await context.paid(sold.id)
    ticket = order.tickets[0].id
    for stranger in (ANNA, BRUNO):
        with pytest.raises(ForbiddenError):
            await context.tickets.admit(stranger, ticket, None)
    for named in (ticket, "unknown"):
        with pytest.raises(ForbiddenError) as refused:
            await context.tickets.admit(CLUB, named, "signed-another")
        assert refused.value.code == "forged"
    with pytest.raises(ForbiddenError):
        await context.tickets.get(BRUNO, ticket)
    first = await context.tickets.admit(BAND, ticket, f"signed-{ticket}")
    again = await context.tickets.admit(CLUB, ticket, None)
    assert (first.refusal, again.refusal, again.used_at) == (None, "used", context.clock.now)
    await context.hear(EventCancelled(event_id=EVENT))
    with pytest.raises(ForbiddenError):
        await context.selling.get(ANNA, sold.id)
    assert (await context.selling.get(BAND, sold.id)).id == sold.id


async def test_only_tickets_that_open_a_door_have_a_code(context: Context) -> None:
    sold = await context.sell()
    paid = await context.paid(sold.id, 2)
    unpaid = await context.buy(sold.id, buyer=BRUNO)
    used, good = (ticket.id for ticket in paid.tickets)
    await context.tickets.admit(CLUB, used, None)

    async def codes() -> dict[str, str]:
        orders = [context.orders.rows[order.id] for order in (paid, unpaid)]
        found = [(order, ticket) for order in orders for ticket in order.tickets]
        return dict(await context.tickets.codes(found))

    assert await codes() == {good: f"http://localhost/verify/{good}"}
    await context.hear(EventCancelled(event_id=EVENT))
    assert await codes() == {}


async def test_a_ticket_of_another_night_is_told_as_such(context: Context) -> None:
    sold = await context.sell()
    ticket = (await context.paid(sold.id)).tickets[0].id
    told = EventCreated(event_id="other", creator_id="band", status="PUBLISHED", name="Altra")
    await context.hear(told)
    found = await context.tickets.admit(BAND, ticket, f"signed-{ticket}", "other")
    assert (found.refusal, found.event.title) == ("other-event", "Notte")
    assert context.orders.rows[found.order.id].tickets[0].status == "ACTIVE"


async def test_an_unused_ticket_of_a_past_night_opens_only_a_door_that_names_it(
    context: Context,
) -> None:
    ticket = (await context.paid((await context.sell()).id)).tickets[0].id
    await context.events.changed(EVENT, Event(date="2020-01-01T22:00:00"), version=99)
    assert (await context.tickets.admit(CLUB, ticket, None)).refusal == "other-event"
    assert (await context.tickets.admit(CLUB, ticket, None, EVENT)).refusal is None


async def test_an_event_is_known_by_call_and_message_in_any_order() -> None:
    for first in ("call", "message"):
        context = Context()
        event = Event(creator_id="club", status="PUBLISHED", title="Notte")
        steps = [context.events.made(SERVICE, EVENT, event), context.publish()]
        for step in steps if first == "call" else reversed(steps):
            await step
        found = await context.selling.visible_event(None, EVENT)
        assert (found.creator_id, found.collaborator_ids) == ("club", ("band",))
    with pytest.raises(ForbiddenError):
        await context.events.made(CLUB, EVENT, event)


async def test_a_deleted_event_pays_back_unless_it_took_place(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id)
    await context.hear(EventCancelled(event_id=EVENT))
    await context.events.refund(CLUB, EVENT)
    await context.hear(EventDeleted(event_id=EVENT))
    assert context.types.to_close == {sold.id: "CANCELLED"}
    await context.refunds.take_back_closed()
    await context.look_after_all()
    assert context.orders.rows[order.id].payment.left == 0
    context.check()


async def test_who_leaves_takes_their_name_off_what_they_bought(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id)
    lines = [line async for line in context.data.export("anna")]
    assert any(isinstance(one, ExportItem) and "tickets" in one.value for one in lines)
    await context.hear(UserDeleted(id="anna"))
    kept = context.orders.rows[order.id]
    assert (kept.user_id, kept.tickets[0].attendee_name) == (NOBODY, "")
    assert kept.tickets[0].status == "ACTIVE"
    with pytest.raises(NotFoundError):
        await context.buy(sold.id)


async def test_somebodys_nights_are_those_with_good_tickets(context: Context) -> None:
    sold = await context.sell()
    await context.buy(sold.id)
    asked = Window(20, 0)
    assert await context.tickets.event_ids(ANNA, "anna", None, asked) == ([], 0)
    order = await context.paid(sold.id)
    assert await context.tickets.event_ids(ANNA, "anna", "PUBLISHED", asked) == ([EVENT], 1)
    assert await context.tickets.event_ids(ANNA, "anna", "CANCELLED", asked) == ([], 0)
    pdf = await context.tickets.event_pdf(ANNA, "anna", EVENT)
    assert pdf.decode() == f"en:http://localhost/verify/{order.tickets[0].id}"
    with pytest.raises(ForbiddenError):
        await context.tickets.event_pdf(BRUNO, "anna", EVENT)
    with pytest.raises(NotFoundError):
        await context.tickets.event_pdf(BRUNO, "bruno", EVENT)


async def test_a_used_ticket_that_is_paid_back_keeps_its_place(context: Context) -> None:
    sold = await context.sell(quantity=1)
    order = await context.paid(sold.id)
    await context.tickets.admit(CLUB, order.tickets[0].id, None, None)
    assert (await context.refunds.refund(CLUB, order.id, [order.tickets[0].id])).owed == 1500
    with pytest.raises(ConflictError, match="sold out"):
        await context.buy(sold.id, buyer=BRUNO)
    context.check()


@pytest.mark.parametrize("price", [5, 7])
async def test_a_price_written_without_phases_is_the_present_one(
    context: Context, price: int
) -> None:
    until = context.clock() + timedelta(days=1)
    sold = await context.sell(price=30.0, phases=[PhaseTerms(until, 5.0)])
    changed = await context.selling.change(CLUB, sold.id, Terms(price=price, quantity=20))
    assert (changed.price_at(context.clock()), changed.price_at(until)) == (price * 100, 3000)


@pytest.mark.parametrize("kind", [EventCancelled, EventDeleted])
async def test_payment_pages_end_with_their_event(context: Context, kind: Any) -> None:
    order = await context.buy((await context.sell()).id)
    await context.hear(kind(event_id=EVENT))
    await context.look_after_all()
    assert context.orders.rows[order.id].status == "CANCELLED"
    context.check()


@pytest.mark.parametrize("slow", [True, False])
async def test_a_payment_that_failed_is_told_from_none_at_all(
    context: Context, *, slow: bool
) -> None:
    order = await context.buy((await context.sell()).id)
    await context.checkouts.settle(order.id, Payment(is_processing=slow, has_ended=True))
    message = message_of(context)
    assert isinstance(message, OrderRejected)
    assert message.payment_failed == slow


@pytest.mark.parametrize("outcome", ["won", "lost"])
async def test_a_dispute_and_its_outcome_are_told_of_once(context: Context, outcome: Any) -> None:
    order = await context.paid((await context.sell()).id)
    for state in ("open", "open", outcome, outcome, "open"):
        dispute = Dispute(id="d", amount=1500, state=state)
        await context.checkouts.settle(order.id, Payment(disputes=(dispute,)))
    sent = [row.message for row in context.outbox.sent]
    told = [(one.creator_id, one.outcome) for one in sent if isinstance(one, OrderDisputed)]
    assert told == [("club", None), ("club", outcome)]
    assert {one.dispute_id for one in sent if isinstance(one, OrderDisputed)} == {dispute.id}


@pytest.mark.parametrize(
    ("news", "told"),
    [
        (Payment(refunded=1_500), ["club"]),
        (Payment(disputes=(Dispute(id="d", amount=1_500, state="lost"),)), [None]),
        (Payment(refunded=100), []),
    ],
)
async def test_a_refund_names_the_creator_where_it_was_made_at_the_provider(
    context: Context, news: Payment, told: list[str | None]
) -> None:
    order = await context.paid((await context.sell()).id)
    for _ in range(2):
        await context.checkouts.settle(order.id, news)
    sent = [row.message for row in context.outbox.sent]
    assert [one.creator_id for one in sent if isinstance(one, OrderRefunded)] == told


@pytest.mark.parametrize("admitted", [1, 2])
@pytest.mark.parametrize(
    "news",
    [Payment(refunded=3_000), Payment(disputes=(Dispute(id="d", amount=3_000, state="lost"),))],
)
async def test_money_that_goes_back_after_the_door_is_told_of(
    context: Context, news: Payment, admitted: int
) -> None:
    order = await context.paid((await context.sell()).id, 2)
    for ticket in order.tickets[:admitted]:
        await context.tickets.admit(CLUB, ticket.id, None)
    await context.checkouts.settle(order.id, news)
    assert isinstance(message_of(context), OrderRefunded)
    assert context.orders.rows[order.id].going_back == 3_000


async def test_money_that_waits_for_a_dispute_is_not_said_to_go_back(context: Context) -> None:
    sold = await context.sell()
    order = await context.paid(sold.id)
    dispute = Dispute(id="d", amount=1_200)
    await context.checkouts.settle(order.id, Payment(refunded=300, disputes=(dispute,)))
    await context.hear(EventDeleted(event_id=EVENT))
    await context.refunds.take_back_closed()
    await context.look_after_all()
    waiting = context.orders.rows[order.id]
    assert (waiting.refund_due, waiting.going_back) == (1_500, 300)
    await context.checkouts.settle(order.id, Payment(disputes=(replace(dispute, state="won"),)))
    assert context.orders.rows[order.id].going_back == 1_500


async def test_a_purchase_ends_that_is_repeated_when_there_is_no_provider_any_more(
    context: Context,
) -> None:
    sold = await context.sell()
    await context.buy(sold.id, key="k")
    context.checkouts = dataclasses.replace(context.checkouts, provider=None)
    with pytest.raises(ConflictError, match="has ended"):
        await context.buy(sold.id, key="k")
    assert context.types.rows[sold.id].free == 10


@pytest.mark.parametrize("how", ["paid back", "deleted"])
async def test_payment_pages_end_with_a_night_that_has_begun(context: Context, how: str) -> None:
    order = await context.buy((await context.sell()).id)
    begun = (context.clock.now - timedelta(minutes=1)).replace(tzinfo=None).isoformat()
    await context.hear(EventUpdated(event_id=EVENT, status="PUBLISHED", date=begun))
    if how == "deleted":
        await context.hear(EventDeleted(event_id=EVENT))
    else:
        await context.events.refund(CLUB, EVENT)
    await context.look_after_all()
    assert context.orders.rows[order.id].status == "CANCELLED"


async def test_what_is_given_up_while_the_provider_is_away_ends_when_it_is_back(
    context: Context,
) -> None:
    order = await context.buy((await context.sell()).id)
    context.provider.away = True
    with pytest.raises(UnavailableError):
        await context.checkouts.cancel(order.id)
    context.provider.away = False
    await context.look_after_all()
    assert context.orders.rows[order.id].status == "CANCELLED"


async def test_two_doors_with_the_same_key_admit_once(context: Context) -> None:
    ticket = (await context.paid((await context.sell()).id)).tickets[0].id
    found = [await context.tickets.admit(one, ticket, None, key="1") for one in (CLUB, BAND, CLUB)]
    assert [one.refusal for one in found] == [None, "used", None]


async def test_a_night_that_moves_keeps_nothing_of_its_old_place(context: Context) -> None:
    await context.hear(EventUpdated(event_id=EVENT, status="PUBLISHED", location_name="Teatro"))
    await context.hear(EventUpdated(event_id=EVENT, status="PUBLISHED", location_address="Rimini"))
    assert where(await context.events.event(EVENT, "club")) == "Rimini"


def test_a_range_of_prices_has_its_own_bounds() -> None:
    assert PriceRange("EUR", 1_999, 1_999) in CentralBankRates().ranges(19.99, 19.99, "EUR")


@pytest.mark.parametrize("key", ["k", None])
async def test_a_request_that_fails_after_its_twin_got_the_page_leaves_the_hold(
    context: Context, monkeypatch: pytest.MonkeyPatch, key: str | None
) -> None:
    sold = await context.sell()
    twins = list[Order]()

    async def overtaken(*_: object) -> None:
        monkeypatch.undo()
        twins.append(await context.buy(sold.id, 10, key=key))
        raise UnavailableError("no response")

    monkeypatch.setattr(context.provider, "open", overtaken)
    with pytest.raises(UnavailableError):
        await context.buy(sold.id, 10, key=key)
    stored = context.orders.rows[twins[0].id]
    assert (stored.status, stored.held_until) == ("PENDING", twins[0].held_until)


async def test_closed_types_take_turns(context: Context, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.ticketing.application.refunds.BATCH", 1)
    large = await context.sell()
    small = await context.sell("VIP")
    bought = [await context.paid(one.id) for one in (large, large, large, small)]
    await context.selling.withdraw_all(CLUB, EVENT)
    await context.refunds.take_back_closed()
    assert bought[-1].id in [one.key for one in context.outbox.sent[-4:-2]]


async def test_a_withdrawn_type_admits_nobody_while_its_refunds_wait(context: Context) -> None:
    withdrawn = await context.sell()
    kept = await context.sell("VIP")
    tickets = [(await context.paid(one.id)).tickets[0].id for one in (withdrawn, kept)]
    await context.selling.withdraw(CLUB, withdrawn.id)
    found = [await context.tickets.admit(CLUB, ticket, None) for ticket in tickets]
    assert [one.refusal for one in found] == ["cancelled", None]


def test_price_range_is_converted_for_currency_without_ecb_rate() -> None:
    ranges = {prices.currency: prices for prices in CentralBankRates().ranges(0, 100, "USD")}
    assert (ranges["BHD"].least, ranges["BHD"].most) == (0, 37_600)


async def test_price_limit_applies_to_create_and_update(context: Context) -> None:
    ticket_type = await context.sell()
    update = context.selling.change(CLUB, ticket_type.id, Terms(price=9_000, quantity=10))
    for attempt in (context.sell("VIP", price=9_000), update):
        with pytest.raises(InvalidError, match="price: expected"):
            await attempt
