"""Validates the tables and rates that an organizer enters for a zone."""

from collections.abc import Sequence

import msgspec

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain import money
from services.ticketing.core.domain.ticket_types import MAX_NAME
from services.ticketing.core.domain.zones import Rate, Table, TableBooking, Zone, count_unseated


class RateTerms(msgspec.Struct, frozen=True, kw_only=True):
    """A `Rate` in major units."""

    name: str
    price: float
    included_guests: int
    extra_guest_price: float = 0
    minimum_spend: float = 0
    deposit: float = 0

    def rate(self, currency: str, min_charge: int) -> Rate:
        """Validate the rate and convert it to minor units, or raise `InvalidError`."""
        rate = Rate(
            name=texts.line("rates", self.name, MAX_NAME),
            price=money.minor("rates.price", self.price, currency),
            included_guests=self.included_guests,
            extra_guest_price=money.minor(
                "rates.extraGuestPrice", self.extra_guest_price, currency
            ),
            minimum_spend=money.minor("rates.minimumSpend", self.minimum_spend, currency),
            deposit=money.minor("rates.deposit", self.deposit, currency, minimum=min_charge),
        )
        if rate.deposit > rate.price:
            raise InvalidError("rates.deposit: expected at most the price", field="rates.deposit")
        return rate


class ZoneTerms(msgspec.Struct, frozen=True, kw_only=True):
    """A `Zone` whose rates are in major units."""

    tables: Sequence[Table]
    rates: Sequence[RateTerms]
    hold_minutes: int | None = None

    def zone(self, currency: str, min_charge: int) -> Zone:
        """Validate the zone and convert it to minor units, or raise `InvalidError`."""
        zone = Zone(
            tables=tuple(map(_valid_table, self.tables)),
            rates=tuple(terms.rate(currency, min_charge) for terms in self.rates),
            hold_minutes=self.hold_minutes,
        )
        _check_unique("tables", [table.name for table in zone.tables])
        _check_unique("rates", [rate.name for rate in zone.rates])
        largest_party = max(table.max_party for table in zone.tables)
        if any(rate.price_for(largest_party) > money.MAX_AMOUNT for rate in zone.rates):
            expected = f"expected a full table to cost at most {money.format_maximum(currency)}"
            raise InvalidError(f"rates.extraGuestPrice: {expected}", field="rates.extraGuestPrice")
        return zone


def _valid_table(table: Table) -> Table:
    if table.min_party > table.max_party:
        message = "tables.maxParty: expected at least minParty"
        raise InvalidError(message, field="tables.maxParty")
    return msgspec.structs.replace(table, name=texts.line("tables", table.name, MAX_NAME))


def _check_unique(field: str, names: Sequence[str]) -> None:
    if len(set(map(texts.folded, names))) < len(names):
        raise InvalidError(f"{field}: expected a different name for each", field=field)


def check_bookings_fit(before: Zone, after: Zone, bookings: Sequence[TableBooking]) -> None:
    """Check that a change of a zone leaves each party its table.

    Raises:
        ConflictError: with the code ``tables-booked``.
    """
    sizes = {table.name: table.max_party for table in after.tables}
    for booking in bookings:
        if booking.table_name and sizes.get(booking.table_name, 0) < booking.party_size:
            message = f"tables: {booking.table_name} is assigned to a party: move the party first"
            raise ConflictError(message, code="tables-booked", field="tables")
    if count_unseated(after, bookings) > count_unseated(before, bookings):
        message = "tables: expected a fitting table for each party that has booked"
        raise ConflictError(message, code="tables-booked", field="tables")
