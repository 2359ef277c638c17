"""Table zones, their rates, and the rule that every booked party has a table (ADR 134).

A zone is a hidden ticket type whose tickets are sold only to whole parties. Amounts are in minor
units and include VAT.
"""

import hashlib
from collections.abc import Iterable
from typing import Final, Literal

import msgspec

MAX_TABLES: Final = 100
MAX_RATES: Final = 10
MAX_PARTY: Final = 40
MAX_HOLD_MINUTES: Final = 24 * 60
BookingState = Literal["expected", "arrived", "no-show"]


class Table(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A table and the party sizes that it is sold to. Its name is unique in its zone."""

    name: str
    min_party: int
    max_party: int

    def fits(self, party_size: int) -> bool:
        """Return whether the table is sold to a party of this size."""
        return self.min_party <= party_size <= self.max_party


class Rate(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a table costs. Its name is unique in its zone.

    Args:
        minimum_spend: what the party must consume. The venue collects it at the table.
        deposit: the part of the price that is charged online.
    """

    name: str
    price: int
    included_guests: int
    extra_guest_price: int = 0
    minimum_spend: int = 0
    deposit: int = 0

    def price_for(self, party_size: int) -> int:
        """Return the price of a table for a party, including the deposit."""
        return self.price + max(party_size - self.included_guests, 0) * self.extra_guest_price


class Zone(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The tables of a zone and their rates.

    Args:
        hold_minutes: how long after the event's start a table waits for its party. None means
            all night.
    """

    tables: tuple[Table, ...]
    rates: tuple[Rate, ...]
    hold_minutes: int | None = None

    @property
    def seats(self) -> int:
        """The number of guests at full tables, which is the quantity of the zone's tickets."""
        return sum(table.max_party for table in self.tables)

    @property
    def has_deposit(self) -> bool:
        """Whether any rate charges money online."""
        return any(rate.deposit for rate in self.rates)

    def rate_id(self, rate: Rate) -> str:
        """Return an ID that changes with any term that a buyer of this rate agrees to."""
        return hashlib.sha256(msgspec.json.encode([rate, self.hold_minutes])).hexdigest()[:16]


class TableBooking(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Marks an order that books a table. The prices of its tickets add up to the deposit.

    Args:
        zone_id: the ID of the zone's ticket type.
        rate: the rate at the time of the booking.
        table_name: the table that staff have assigned.
        hold_minutes: the no-show cut-off, as in `Zone`. It is None once no cut-off applies.
        agreed_hold_minutes: the zone's cut-off at the time of the booking, which a move restores.
        released_ticket_ids: the tickets that a no-show has cancelled.
        balance_paid: the payments at the box office that were not voided, less repayments.
        balance_entry_id: the latest of them. It shows that the party has come, so a move clears it.
    """

    zone_id: str
    zone_name: str
    rate: Rate
    party_size: int
    state: BookingState
    table_name: str | None = None
    hold_minutes: int | None = None
    agreed_hold_minutes: int | None = None
    released_ticket_ids: tuple[str, ...] = ()
    balance_paid: int = 0
    balance_entry_id: str | None = None

    @property
    def price(self) -> int:
        """The price of the table, including the deposit and without the booking fee."""
        return self.rate.price_for(self.party_size)


def count_unseated(zone: Zone, bookings: Iterable[TableBooking]) -> int:
    """Return how many parties have no table, if the unassigned ones are seated optimally.

    In ascending order of size, each party takes the fitting table with the lowest maximum. This is
    Glover's algorithm for a maximum matching in a convex bipartite graph.
    """
    free = {table.name: table for table in sorted(zone.tables, key=lambda table: table.max_party)}
    unassigned = [
        booking.party_size
        for booking in bookings
        if free.pop(booking.table_name or "", None) is None
    ]
    unseated = 0
    for party_size in sorted(unassigned):
        table = next((table for table in free.values() if table.fits(party_size)), None)
        if table is None:
            unseated += 1
        else:
            del free[table.name]
    return unseated
