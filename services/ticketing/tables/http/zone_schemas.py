"""Request and response schemas for table zones. Prices are in major units."""

from datetime import datetime
from functools import partial
from typing import Annotated

from msgspec import UNSET, Meta
from msgspec.structs import asdict

from services.contracts.errors import InvalidError
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.runtime.clock import utc
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.catalog.application.zone_terms import RateTerms, ZoneTerms
from services.ticketing.core.domain.money import MAX_AMOUNT, major
from services.ticketing.core.domain.ticket_types import MAX_DESCRIPTION, MAX_NAME
from services.ticketing.core.domain.totals import MAX_VAT_PERCENT
from services.ticketing.core.domain.zones import (
    MAX_HOLD_MINUTES,
    MAX_PARTY,
    MAX_RATES,
    MAX_TABLES,
    Table,
)
from services.ticketing.core.http.schemas import EXAMPLE_TIME, InputTime, optional_time
from services.ticketing.tables.application.zones import ZoneOffer

Name = Annotated[str, Meta(min_length=1, max_length=MAX_NAME)]
Guests = Annotated[int, Meta(ge=1, le=MAX_PARTY)]
Amount = Annotated[float, Meta(ge=0, le=MAX_AMOUNT)]
HoldMinutes = Annotated[
    Annotated[int, Meta(ge=0, le=MAX_HOLD_MINUTES)] | None,
    about("Minutes from the event's start to the no-show cut-off. Null means none.", 120),
]
EXAMPLE_TABLE = {"name": "T1", "minParty": 4, "maxParty": 10}
EXAMPLE_RATE = {"name": "One bottle", "price": 300, "includedGuests": 6, "deposit": 0}


class TableInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A table."""

    name: Annotated[Name, about("Name of the table. It is unique in the zone.", "T1")]
    min_party: Annotated[Guests, about("Smallest party that can book the table.", 4)]
    max_party: Annotated[Guests, about("Largest party that the table seats.", 10)]


class TableRateInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What a table of the zone costs."""

    name: Annotated[Name, about("Name of the rate. It is unique in the zone.", "One bottle")]
    price: Annotated[Amount, about("Price of the table, including the deposit.", 300)]
    included_guests: Annotated[Guests, about("Number of guests that `price` includes.", 6)]
    extra_guest_price: Annotated[Amount, about("Price of each further guest.", 30)] = 0
    minimum_spend: Annotated[Amount, about("What the party must consume at the table.", 200)] = 0
    deposit: Annotated[Amount, about("Part of `price` that is charged online.", 0)] = 0


class ZoneChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The editable fields of a zone. Omitted fields are reset to their default."""

    tables: Annotated[
        list[TableInput],
        Meta(min_length=1, max_length=MAX_TABLES),
        about("The zone's tables.", [EXAMPLE_TABLE]),
    ]
    rates: Annotated[
        list[TableRateInput],
        Meta(min_length=1, max_length=MAX_RATES),
        about("The rates that buyers choose from.", [EXAMPLE_RATE]),
    ]
    description: Annotated[
        Annotated[str, Meta(max_length=MAX_DESCRIPTION)] | None,
        about("Description for buyers.", "Next to the DJ booth"),
    ] = None
    hold_minutes: HoldMinutes = None
    sale_end: Annotated[InputTime | None, about("When bookings close.", EXAMPLE_TIME)] = None
    currency: Annotated[
        Annotated[str, Meta(max_length=3)] | None,
        about("ISO 4217 code. It defaults to, and must equal, the event's currency.", "USD"),
    ] = None
    vat_rate: Annotated[
        float, Meta(ge=0, le=MAX_VAT_PERCENT), about("VAT that the prices include, in percent.", 22)
    ] = 0
    passes_fee: Annotated[
        bool, about("Whether the buyer pays the platform fee on the deposit.", example=False)
    ] = False

    def terms(self) -> Terms:
        """Convert the request body to the settings of the zone's ticket type."""
        tables = [Table(**asdict(table)) for table in self.tables]
        rates = [RateTerms(**asdict(rate)) for rate in self.rates]
        try:
            sale_end = self.sale_end and utc(self.sale_end)
        except ValueError as error:
            raise InvalidError(f"saleEnd: {error}", field="saleEnd") from error
        return Terms(
            price=0,
            quantity=sum(table.max_party for table in tables),
            description=self.description or None,
            currency=self.currency or UNSET,
            sale_end=sale_end,
            vat_rate=self.vat_rate,
            passes_fee=self.passes_fee,
            is_hidden=True,
            zone=ZoneTerms(tables=tables, rates=rates, hold_minutes=self.hold_minutes),
        )


class ZoneInput(ZoneChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new zone."""

    name: Annotated[Name, about("Name that no other zone or ticket type has.", "Terrace")]


class TableView(View, frozen=True, kw_only=True):
    """A table."""

    name: Annotated[str, about("Name of the table.")]
    min_party: Annotated[int, about("Smallest party that can book the table.")]
    max_party: Annotated[int, about("Largest party that the table seats.")]


class TableRateView(View, frozen=True, kw_only=True):
    """What a table of the zone costs."""

    id: Annotated[str, about("The `tableRateId` to order with. It changes with the terms.")]
    name: Annotated[str, about("Name of the rate.")]
    price: Annotated[float, about("Price of the table, including the deposit.")]
    included_guests: Annotated[int, about("Number of guests that `price` includes.")]
    extra_guest_price: Annotated[float, about("Price of each further guest.")]
    minimum_spend: Annotated[float, about("What the party must consume at the table.")]
    deposit: Annotated[float, about("Part of `price` that is charged online.")]
    booking_fee: Annotated[float, about("Platform fee that the buyer pays with the deposit.")]


class ZoneView(View, frozen=True, kw_only=True):
    """A table zone."""

    id: Annotated[str, about("ID of the zone, which is the ticket type of its tickets.")]
    name: Annotated[str, about("Name of the zone.")]
    description: Annotated[str | None, about("Description for buyers.")] = None
    currency: Annotated[str, about("ISO 4217 code of the prices.")]
    tables: Annotated[list[TableView], about("The zone's tables.")]
    rates: Annotated[list[TableRateView], about("The rates that buyers choose from.")]
    hold_minutes: Annotated[
        int | None, about("Minutes from the event's start to the no-show cut-off.")
    ] = None
    party_sizes: Annotated[list[int], about("The party sizes that can book a table now.")]
    booked_tables: Annotated[int, about("Number of tables that are booked or await payment.")]
    booked_guests: Annotated[int, about("Number of valid tickets of the zone.")]
    sale_end: Annotated[Timestamp | None, about("When bookings close.")] = None
    vat_rate: Annotated[float, about("VAT that the prices include, in percent.")]
    passes_fee: Annotated[bool, about("Whether the buyer pays the platform fee on the deposit.")]


class ZoneList(View, frozen=True):
    """Table zones."""

    items: Annotated[list[ZoneView], about("The zones.")]


def zone_view(offer: ZoneOffer, now: datetime) -> ZoneView:
    """Convert a zone to its response schema."""
    ticket_type, zone, party_sizes, booked_tables = offer
    amount = partial(major, code=ticket_type.currency)
    rates = [
        TableRateView(
            id=zone.rate_id(rate),
            name=rate.name,
            price=amount(rate.price),
            included_guests=rate.included_guests,
            extra_guest_price=amount(rate.extra_guest_price),
            minimum_spend=amount(rate.minimum_spend),
            deposit=amount(rate.deposit),
            booking_fee=amount(ticket_type.with_booking_fee(rate.deposit) - rate.deposit),
        )
        for rate in zone.rates
    ]
    return ZoneView(
        id=ticket_type.id,
        name=ticket_type.name,
        description=ticket_type.description,
        currency=ticket_type.currency,
        tables=[TableView(**asdict(table)) for table in zone.tables],
        rates=rates,
        hold_minutes=zone.hold_minutes,
        party_sizes=list(party_sizes) if ticket_type.is_available_at(now) else [],
        booked_tables=booked_tables,
        booked_guests=ticket_type.sold,
        sale_end=optional_time(ticket_type.sale_end),
        vat_rate=ticket_type.vat_rate / 100,
        passes_fee=ticket_type.passes_fee,
    )
