"""Door prices, allotment sizes, and the sums of a shift."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.domain.entries import Decision, Entry
from services.ticketing.box_office.domain.shifts import Shift, balances
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.ticket_types import DoorPrice, DoorTerms, TicketType
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Rules

NOW = datetime(2099, 1, 10, 22, tzinfo=UTC)
EVENT = Event(status="PUBLISHED", date="2099-01-10T22:00:00", time_zone="Europe/Rome")
TEN_THEN_FIFTEEN = (DoorPrice(price=1_000, until_minutes=120), DoorPrice(price=1_500))
TYPE = TicketType(
    id="type",
    event_id="event",
    name="Entry",
    price=800,
    currency="EUR",
    capacity=100,
    free=100,
    created_at=NOW,
    door_terms=DoorTerms(prices=TEN_THEN_FIFTEEN, offline_quota=20),
)
IDS: dict[str, Any] = {"id": "id", "shift_id": "s", "event_id": "e", "organization_id": "club"}
SHIFT = Shift(**IDS, device_id="phone", currency="EUR", opened_at=NOW, updated_at=NOW)


def entry(kind: Any, amount: int, **fields: Any) -> Entry:
    return Entry(**IDS, entry_id="id", kind=kind, at=NOW, received_at=NOW, amount=amount, **fields)


@pytest.mark.parametrize(
    ("minutes", "price", "acceptable"),
    [
        (117, 1_000, {1_000}),
        (119, 1_000, {1_000, 1_500}),
        (120, 1_500, {1_000, 1_500}),
        (122, 1_500, {1_500}),
    ],
)
def test_door_price_changes_at_its_end_with_a_grace_period(
    minutes: int, price: int, acceptable: set[int]
) -> None:
    at = NOW + timedelta(minutes=minutes)
    assert prices.price_at(TYPE, EVENT, at) == price
    assert prices.acceptable_prices(TYPE, EVENT, at) == acceptable


def test_door_price_ends_on_the_venue_clock_when_summer_time_begins() -> None:
    event = replace(EVENT, date="2099-03-28T22:00:00")
    end = prices.ends_at(DoorPrice(price=1, until_minutes=5 * 60), event)
    assert end == datetime(2099, 3, 29, 2, tzinfo=UTC)


def test_type_is_not_sold_after_its_last_price_or_once_withdrawn() -> None:
    ending = replace(TYPE, door_terms=DoorTerms(prices=TEN_THEN_FIFTEEN[:1], offline_quota=0))
    assert prices.price_at(ending, EVENT, NOW + timedelta(hours=2)) is None
    assert prices.price_at(replace(TYPE, is_withdrawn=True), EVENT, NOW) is None


@pytest.mark.parametrize("ends", [(60, 60), (60, 30), (None, 60), (None, None)])
def test_prices_out_of_order_are_rejected(ends: tuple[int | None, ...]) -> None:
    with pytest.raises(InvalidError, match="prices"):
        prices.terms([DoorPrice(price=1, until_minutes=end) for end in ends], 0)


@pytest.mark.parametrize(("hours", "reason"), [(-1, "too-early"), (0, None), (4, "too-late")])
def test_box_office_sells_while_the_door_is_open(hours: int, reason: str | None) -> None:
    closes_at = NOW + timedelta(hours=4)
    rules = Rules(gates=(), valid_from=to_millis(NOW), valid_until=to_millis(closes_at))
    at = NOW + timedelta(hours=hours)
    completed = replace(EVENT, status="COMPLETED")
    assert prices.closed_reason(completed, rules, at, is_stopped=False) == reason


@pytest.mark.parametrize(
    ("stock", "remaining", "size"),
    [
        ({"free": 100}, 0, 20),
        ({"free": 9}, 0, 3),
        ({"free": 5}, 4, 3),
        ({"free": 0}, 12, 4),
        ({"free": -3}, 2, 0),
        ({"free": 100}, 25, 20),
        ({"free": 100, "event_free": 6}, 0, 2),
        ({"free": 10, "waiting": 10}, 0, 0),
        ({"free": 0, "listed": 10}, 0, 0),
        ({"door_terms": None}, 5, 0),
    ],
)
def test_allotment_takes_at_most_a_third_of_what_is_left(
    stock: dict[str, Any], remaining: int, size: int
) -> None:
    ticket_type = replace(TYPE, **stock)
    assert prices.allotment_size(ticket_type, [ticket_type], {TYPE.id: remaining}, 1) == size


@given(
    st.lists(
        st.tuples(
            st.sampled_from(["sale", "balance", "movement", "close"]),
            st.integers(0, 9_999),
            st.sampled_from(["cash", "card"]),
            st.booleans(),
        )
    )
)
def test_ledger_of_any_shift_balances_and_holds_the_counted_cash(steps: list[Any]) -> None:
    shift = SHIFT
    cash = 0
    for kind, amount, tender, is_reversed in steps:
        sign = -1 if kind == "movement" and is_reversed else 1
        added = entry(kind, sign * amount, tender=tender)
        shift = shift.with_entry(added)
        if kind in {"sale", "balance"} and is_reversed:
            void = entry("void", 0).cancelling(added)
            approved = replace(void, decision=Decision(is_approved=True, at=NOW))
            shift = shift.with_entry(void).with_decision(void, approved)
        elif kind == "movement" or (kind != "close" and tender == "cash"):
            cash += added.amount
    first_count = next((amount for kind, amount, *_ in steps if kind == "close"), cash)
    assert (shift.expected, shift.totals.pending_voids) == (cash, 0)
    assert (sum(balances(shift).values()), balances(shift)["door_cash"]) == (0, first_count)
