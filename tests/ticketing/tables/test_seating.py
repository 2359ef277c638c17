"""The rules for tables, without a server."""

from datetime import UTC, datetime
from itertools import permutations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.ticketing.catalog.application.zone_terms import ZoneTerms
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.table_bookings import cut_off
from services.ticketing.core.domain.zones import Rate, Table, TableBooking, Zone, count_unseated
from ticketing.tables.lounge import BOOTH, RATE

FREE = Rate(name="Free", price=0, included_guests=1)
SIZES = st.integers(1, 6)


@given(st.lists(st.tuples(SIZES, SIZES), min_size=1, max_size=4), st.lists(SIZES, max_size=4))
def test_greedy_seating_finds_a_plan_whenever_one_exists(
    ranges: list[tuple[int, int]], sizes: list[int]
) -> None:
    tables = tuple(
        Table(name=str(number), min_party=min(limits), max_party=max(limits))
        for number, limits in enumerate(ranges)
    )
    bookings = [
        TableBooking(zone_id="", zone_name="", rate=FREE, party_size=size, state="expected")
        for size in sizes
    ]
    has_plan = any(all(map(Table.fits, plan, sizes)) for plan in permutations(tables, len(sizes)))

    assert (count_unseated(Zone(tables=tables, rates=(FREE,)), bookings) == 0) == has_plan


def test_cut_off_follows_the_venues_clock_when_summer_time_ends() -> None:
    starts_at_23 = Event(date="2026-10-24T21:00:00", time_zone="Europe/Rome")

    assert cut_off(starts_at_23, 300) == datetime(2026, 10, 25, 3, tzinfo=UTC)  # 04:00 in Rome


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"tables": [BOOTH, replace(BOOTH, name="booth")]}, "tables"),
        ({"tables": [replace(BOOTH, min_party=11)]}, "tables.maxParty"),
        ({"rates": [RATE, RATE]}, "rates"),
        ({"rates": [replace(RATE, deposit=301)]}, "rates.deposit"),
        ({"rates": [replace(RATE, deposit=0.1)]}, "rates.deposit"),
        ({"rates": [replace(RATE, extra_guest_price=900_000)]}, "rates.extraGuestPrice"),
    ],
)
def test_invalid_zone_is_rejected_by_field(change: dict[str, object], field: str) -> None:
    terms = replace(ZoneTerms(tables=[BOOTH], rates=[RATE]), **change)

    with pytest.raises(InvalidError) as error:
        terms.zone("EUR", min_charge=50)

    assert error.value.field == field
