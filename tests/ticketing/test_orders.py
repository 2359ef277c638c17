"""Orders as a state machine: news in any order, late and repeated, comes to the same end."""

from collections import Counter
from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.stateful import Bundle, RuleBasedStateMachine, consumes, invariant, rule
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.domain import money, orders, ticket_types
from services.ticketing.domain.orders import (
    HELD,
    SOLD,
    Checkout,
    Dispute,
    Order,
    Payment,
    StockChange,
    Ticket,
)

NOW = datetime(2026, 5, 1, 20, tzinfo=UTC)


def order_of(*prices: int, order_id: str = "order_1") -> Order:
    tickets = [
        Ticket(
            id=f"{order_id}_{place}",
            type_id="ett_1",
            type_name="STANDARD",
            attendee_name="Ada",
            price=price,
            status="PENDING_PAYMENT",
        )
        for place, price in enumerate(prices)
    ]
    return Order(
        id=order_id,
        user_id="anna",
        event_id="event",
        currency="EUR",
        tickets=tuple(tickets),
        status="PENDING",
        created_at=NOW,
        held_until=NOW + orders.HOLD,
        checkout=Checkout(success_url="http://x", cancel_url="http://y", ends_at=NOW),
    )


def told(order: Order, *news: Payment, deliverable: bool = True) -> Order:
    for one in news:
        informed = replace(order, payment=order.payment.with_news(one))
        order = orders.settled(informed, NOW, deliverable=deliverable)
    return order


PAID = Payment(id="pi", received=3_000)
REFUNDED = Payment(id="pi", refunded=3_000)
SLOW = Payment(id="pi", is_processing=True)
ENDED = Payment(has_ended=True)
OPENED = Payment(id="pi", disputes=(Dispute(id="d", amount=3_000),))
LOST = Payment(id="pi", disputes=(Dispute(id="d", amount=3_000, state="lost"),))
WON = Payment(id="pi", disputes=(Dispute(id="d", amount=3_000, state="won"),))


@pytest.mark.parametrize(
    ("news", "good"),
    [
        ((PAID,), True),
        ((SLOW, PAID), True),
        ((PAID, ENDED), True),
        ((SLOW, ENDED), False),
        ((PAID, REFUNDED), False),
        ((PAID, OPENED, LOST), False),
        ((PAID, OPENED, WON), True),
        ((PAID, OPENED), False),
    ],
)
@given(shuffled=st.data())
def test_news_comes_to_the_same_end_in_any_order(
    news: tuple[Payment, ...], good: object, shuffled: st.DataObject
) -> None:
    mixed = shuffled.draw(st.permutations([*news, *news]))
    order = told(order_of(1_000, 2_000), *mixed)
    assert order.has_tickets("ACTIVE") is good
    assert order.has_tickets("PENDING_PAYMENT") is False
    assert orders.next_step(order) is None


@given(st.permutations([0, 1, 2]))
def test_single_refunds_sum_to_what_was_paid(order_of_refunds: list[int]) -> None:
    paid = told(order_of(3_333, 3_333, 3_334), Payment(id="pi", received=10_000))
    for place in order_of_refunds:
        paid = orders.refunded(paid, [f"order_1_{place}"], "REFUNDED")
        paid = told(paid, Payment(refunded=paid.payment.refunded + paid.owed))
    assert (paid.payment.refunded, paid.payment.left, paid.status) == (10_000, 0, "CANCELLED")
    with pytest.raises(ConflictError):
        orders.refunded(paid, None, "REFUNDED")


def test_a_free_ticket_outlives_the_refund_of_those_bought_with_it() -> None:
    paid = told(order_of(3_000, 0), PAID)
    back = orders.refunded(paid, ["order_1_0"], "REFUNDED")
    back = told(back, Payment(refunded=back.owed))
    assert [ticket.status for ticket in back.tickets] == ["REFUNDED", "ACTIVE"]
    assert back.status == "COMPLETED"
    # Refunded as a whole by the provider, or lost, nothing of an order is good.
    assert not told(paid, REFUNDED).has_tickets("ACTIVE")


@pytest.mark.parametrize(
    ("refunds", "good"),
    [
        ((999,), [1_000, 1_000, 2_000]),
        ((1_000,), [1_000, 2_000]),
        ((500, 1_500), [1_000, 2_000]),
        ((2_000,), [1_000, 1_000]),
        ((3_999,), [1_000]),
        ((1_000, 4_000), []),
    ],
)
@pytest.mark.parametrize("paid_first", [True, False])
def test_a_refund_at_the_provider_takes_back_the_tickets_that_it_covers(
    refunds: tuple[int, ...], good: list[int], *, paid_first: bool
) -> None:
    news = [Payment(received=4_000), *(Payment(refunded=amount) for amount in refunds)]
    order = told(order_of(1_000, 1_000, 2_000), *(news if paid_first else news[::-1]))
    assert [ticket.price for ticket in order.tickets if ticket.status == "ACTIVE"] == good
    assert (order.owed, order.payment.lost) == (0, 0)


def test_less_than_an_order_costs_buys_nothing_and_goes_back() -> None:
    order = told(order_of(1_000, 2_000), Payment(id="pi", received=1))
    assert (order.status, order.has_tickets(*SOLD), order.owed) == ("CANCELLED", False, 1)


class Sale(RuleBasedStateMachine):
    """A type of ten tickets, bought, paid, refunded and disputed at random."""

    ids = Bundle("orders")

    def __init__(self) -> None:
        super().__init__()
        self.orders: dict[str, Order] = {}
        self.free = 10
        self.held = 0
        self.sold = 0
        self.ledger: Counter[str] = Counter()

    def store(self, before: Order | None, changed: Order) -> bool:
        for change in orders.stock_changes(before, changed):
            if not self.take(change):
                return False
        self.ledger.update(orders.bookings(before, changed))
        self.orders[changed.id] = changed
        return True

    def take(self, change: StockChange) -> bool:
        if change.taken > self.free:
            return False
        self.free -= change.taken
        self.held += change.held
        self.sold += change.sold
        return True

    def tell(self, order_id: str, news: Payment, *, deliverable: bool = True) -> None:
        order = self.orders[order_id]
        informed = replace(order, payment=order.payment.with_news(news))
        changed = orders.settled(informed, NOW, deliverable=deliverable)
        assert self.store(order, changed) or self.store(order, orders.returned(informed))

    @rule(target=ids, count=st.integers(1, 4))
    def buy(self, count: int) -> str:
        order = order_of(*[1_000] * count, order_id=f"order_{len(self.orders)}")
        if not self.store(None, order):
            self.orders[order.id] = orders.after(order, orders.Step.RELEASE)
        return order.id

    @rule(order_id=ids, deliverable=st.booleans())
    def pay(self, order_id: str, *, deliverable: bool) -> None:
        paid = Payment(id="pi", received=self.orders[order_id].total)
        self.tell(order_id, paid, deliverable=deliverable)

    @rule(order_id=ids, share=st.integers(0, 10))
    def refund_at_the_provider(self, order_id: str, share: int) -> None:
        payment = self.orders[order_id].payment
        self.tell(order_id, Payment(refunded=payment.received * share // 10))

    @rule(order_id=ids, state=st.sampled_from(["open", "won", "lost"]))
    def dispute(self, order_id: str, state: str) -> None:
        payment = self.orders[order_id].payment
        if payment.received:
            dispute = Dispute(id="d", amount=payment.received, state=state)  # type: ignore[arg-type]
            self.tell(order_id, Payment(disputes=(dispute,)))

    @rule(order_id=ids)
    def end(self, order_id: str) -> None:
        self.tell(order_id, ENDED)

    @rule(order_id=ids, place=st.integers(0, 3))
    def take_back(self, order_id: str, place: int) -> None:
        order = self.orders[order_id]
        try:
            changed = orders.refunded(order, [f"{order_id}_{place}"], "REFUNDED")
        except (ConflictError, InvalidError):
            return
        assert self.store(order, changed)

    @rule(order_id=consumes(ids))
    def use(self, order_id: str) -> None:
        order = self.orders[order_id]
        assert self.store(order, order.moved({"ACTIVE"}, "USED"))

    @rule(order_id=ids)
    def pay_back(self, order_id: str) -> None:
        order = self.orders[order_id]
        self.tell(order_id, Payment(refunded=order.payment.refunded + order.owed))

    @invariant()
    def places_add_up(self) -> None:
        tickets = [ticket.status for order in self.orders.values() for ticket in order.tickets]
        assert self.free + self.held + self.sold == 10
        assert min(self.free, self.held, self.sold) >= 0
        assert self.held == sum(status in HELD for status in tickets)
        assert self.sold == sum(status in SOLD for status in tickets)

    @invariant()
    def money_adds_up(self) -> None:
        assert sum(self.ledger.values()) == 0
        assert self.ledger["buyers"] == -sum(order.owed for order in self.orders.values())
        for order in self.orders.values():
            assert order.payment.refunded <= order.payment.received or not order.payment.received
            assert orders.next_step(order) is None


TestSale = Sale.TestCase
TestSale.settings = settings(max_examples=200, stateful_step_count=50, deadline=None)


@pytest.mark.parametrize(
    ("amount", "currency", "minor"),
    [
        (15, "USD", 1_500),
        (0.1, "EUR", 10),
        (33.33, "USD", 3_333),
        (500, "JPY", 500),
        (1.25, "KWD", 1_250),
    ],
)
def test_amounts_are_whole_minor_units_both_ways(amount: float, currency: str, minor: int) -> None:
    assert money.minor("price", amount, currency) == minor
    assert money.major(minor, currency) == amount


@pytest.mark.parametrize(
    ("amount", "currency"),
    [
        (33.333, "USD"),
        (0.5, "JPY"),
        (1.005, "KWD"),
        (-1, "USD"),
        (1e12, "USD"),
        (float("nan"), "EUR"),
    ],
)
def test_amounts_with_more_digits_than_their_currency_are_refused(
    amount: float, currency: str
) -> None:
    with pytest.raises(InvalidError, match="price:"):
        money.minor("price", amount, currency)


def test_phases_end_one_after_the_other() -> None:
    first = NOW + timedelta(days=1)
    second = NOW + timedelta(days=2)
    early = ticket_types.Phase(until=first, price=500)
    late = ticket_types.Phase(until=second, price=900)
    sold = ticket_types.TicketType(
        id="ett_1",
        event_id="event",
        name="STANDARD",
        price=1_500,
        currency="EUR",
        capacity=1,
        free=1,
        created_at=NOW,
        phases=ticket_types.phases([early, late]),
    )
    moments = (NOW, first, second)
    assert [sold.price_at(moment) for moment in moments] == [500, 900, 1_500]
    with pytest.raises(InvalidError):
        ticket_types.phases([late, early])
