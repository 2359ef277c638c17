"""The limits of prices, periods and refunds, each on both of its sides."""

from datetime import timedelta

import pytest
from msgspec.structs import replace

from error_assertions import refusal
from services.contracts.errors import ConflictError
from services.ticketing.domain import money, orders, ticket_types
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import Payment
from services.ticketing.domain.ticket_types import MAX_PHASES, Phase, TicketType
from ticketing.test_orders import NOW, PAID, order_of, told

SECOND = timedelta(seconds=1)
LATER = NOW + timedelta(days=1)
TYPE = TicketType(
    id="t", event_id="e", name="VIP", price=30, currency="EUR", capacity=1, free=1, created_at=NOW
)
FIRST = "order_1_0"
OTHER = "order_1_1"


def test_a_used_ticket_is_refunded_only_by_its_id() -> None:
    order = told(order_of(1_000, 2_000), PAID).moved({"ACTIVE"}, "USED", [FIRST])
    rest = orders.refunded(order, None, "REFUNDED")
    assert (rest.ticket(FIRST).status, rest.refund_due) == ("USED", 2_000)
    assert orders.refunded(rest, [FIRST], "REFUNDED").refund_due == 3_000


def test_a_refund_that_names_a_refunded_ticket_is_refused_whole() -> None:
    order = orders.refunded(told(order_of(1_000, 2_000), PAID), [FIRST], "REFUNDED")
    with pytest.raises(ConflictError):
        orders.refunded(order, [FIRST, OTHER], "REFUNDED")


def test_a_new_price_is_that_of_the_running_phase_only() -> None:
    phased = replace(TYPE, phases=(Phase(until=NOW, price=10), Phase(until=LATER, price=20)))
    changed = phased.costing(25, NOW)
    assert [changed.price_at(at) for at in (NOW - SECOND, NOW, LATER)] == [10, 25, 30]


def test_a_sale_includes_its_start_and_not_its_end() -> None:
    limited = replace(TYPE, sale_start=NOW, sale_end=LATER)
    limited.check_sale(NOW)
    limited.check_sale(LATER - SECOND)
    assert refusal(lambda: limited.check_sale(NOW - SECOND))[1] == "VIP: the sale has not begun"
    assert refusal(lambda: limited.check_sale(LATER))[1] == "VIP: the sale is over"


def test_a_sale_ends_after_it_starts() -> None:
    for period in ((NOW, NOW + SECOND), (None, NOW), (NOW, None)):
        ticket_types.check_period(*period)
    assert refusal(lambda: ticket_types.check_period(NOW, NOW))[0] == "saleEnd"


def test_phases_are_few_and_in_order() -> None:
    given = [Phase(until=NOW + SECOND * number, price=1) for number in range(MAX_PHASES + 1)]
    assert ticket_types.phases(given[1:]) == tuple(given[1:])
    assert refusal(lambda: ticket_types.phases(given)) == ("phases", "phases: expected at most 10")
    assert refusal(lambda: ticket_types.phases(given[:1] * 2))[0] == "phases"


def test_the_highest_price_is_accepted() -> None:
    assert money.minor("price", 999_999.99, "EUR") == money.MAX_AMOUNT
    expected = "price", "price: expected a number from 0 to 999,999.99"
    assert refusal(lambda: money.minor("price", 1e6, "EUR")) == expected


def test_the_currency_is_a_known_one_and_not_that_of_a_withdrawn_type() -> None:
    assert refusal(lambda: money.currency("eur"))[0] == "currency"
    withdrawn = replace(TYPE, currency="JPY", is_withdrawn=True)
    assert ticket_types.currency_of([withdrawn, TYPE]) == "EUR"
    assert ticket_types.currency_of([withdrawn]) == "USD"


def test_a_night_begins_at_its_date_unless_it_is_cancelled() -> None:
    night = Event(status="PUBLISHED", date="2026-05-01T20:00:00")
    assert [night.has_begun(at) for at in (NOW - SECOND, NOW)] == [False, True]
    assert [night.has_ended(at) for at in (LATER - SECOND, LATER)] == [False, True]
    assert not replace(night, status="CANCELLED").has_begun(LATER)


def test_money_buys_nothing_from_the_morning_after_a_night_without_an_end() -> None:
    night = Event(status="COMPLETED", date="2026-05-01T20:00:00", time_zone="Europe/Rome")
    morning = NOW + timedelta(hours=8)
    assert [night.honours(NOW, at) for at in (morning - SECOND, morning)] == [True, False]
    assert replace(night, end_date="2026-05-02T10:00:00").honours(NOW, morning)


def test_a_refund_at_the_provider_takes_back_no_used_ticket() -> None:
    order = told(order_of(1_000, 2_000), PAID).moved({"ACTIVE"}, "USED", [FIRST])
    assert told(order, Payment(refunded=1_000)).tickets == order.tickets


def test_a_payment_keeps_its_ids_through_news_without_them() -> None:
    payment = told(order_of(3_000), replace(PAID, page="cs"), Payment(refunded=1)).payment
    assert (payment.id, payment.page) == ("pi", "cs")


def test_a_description_may_be_left_out_and_has_a_limit() -> None:
    longest = "x" * ticket_types.MAX_DESCRIPTION
    assert [ticket_types.description(one) for one in (None, longest)] == [None, longest]
    assert refusal(lambda: ticket_types.description(longest + "x"))[0] == "description"


def test_only_money_on_its_way_prolongs_a_hold() -> None:
    order = order_of(1_000)
    assert told(order, Payment(page="opened")).held_until == order.held_until
    assert told(order, Payment(is_processing=True)).held_until == NOW + orders.SLOW_PAYMENT


def test_a_lost_dispute_leaves_no_ticket_disputed() -> None:
    dispute = orders.Dispute(id="d", amount=PAID.received)
    order = told(told(order_of(1_000, 2_000), PAID), Payment(disputes=(dispute,)))
    lost = told(order, Payment(disputes=(replace(dispute, state="lost"),)))
    assert {ticket.status for ticket in lost.tickets} == {"REFUNDED"}
