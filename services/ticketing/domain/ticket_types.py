"""Ticket types, with their prices, sale periods and stock."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.domain.fees import Fee
from services.ticketing.domain.money import DEFAULT_CURRENCY

# The ticket type names that existing clients suggest. Other names are allowed too.
KNOWN_NAMES: Final = ("STANDARD", "VIP")
MAX_NAME = 60
MAX_DESCRIPTION = 1_000
MAX_QUANTITY: Final = 1_000_000
MAX_PHASES: Final = 10
MAX_TYPES: Final = 50
# The highest price of a USD ticket, in cents, as in the legacy API. It applies only to USD.
MAX_PRICE: Final = 100_000


class Phase(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A price in minor units that applies until a given time, such as an early-bird price."""

    until: datetime
    price: int


class TicketType(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One kind of ticket of an event.

    ``capacity`` always equals ``free + held + sold``. Held tickets are awaiting payment. Each
    published change increments ``version``. Holding or selling tickets does not.

    Args:
        price: the price after the last phase, in minor units.
        phases: the earlier prices, in chronological order.
        buyer_limit: the maximum number of tickets per buyer, across all orders.
        is_open: whether the event is published and the ticket type is not withdrawn.
        is_unlisted: whether the event is unlisted, and so left out of the search by price.
        overbooked: by how many tickets the capacity was set below the held and sold ones. ``free``
            can be negative by this much, so that released tickets are not sold again.
        event_start: the event start (UTC) that the sale end and the phases are relative to.
        fee: the platform fee when the event's first ticket type was created.
        passes_fee: whether the buyer pays the fee on top of the price.
        vat_rate: the VAT rate in basis points. Prices include VAT.
    """

    id: str
    event_id: str
    name: str
    description: str | None = None
    price: int
    currency: str
    capacity: int
    free: int
    held: int = 0
    sold: int = 0
    sale_start: datetime | None = None
    sale_end: datetime | None = None
    phases: tuple[Phase, ...] = ()
    buyer_limit: int | None = None
    created_at: datetime
    is_open: bool = False
    is_unlisted: bool = False
    is_withdrawn: bool = False
    version: int = 1
    overbooked: int = 0
    event_start: datetime | None = None
    fee: Fee = Fee()
    passes_fee: bool = False
    vat_rate: int = 0

    @property
    def is_paid(self) -> bool:
        """Whether the ticket has a price in any phase."""
        return bool(self.price) or any(phase.price for phase in self.phases)

    @property
    def available(self) -> int:
        """The number of tickets that are left to buy."""
        return max(self.free, 0)

    @property
    def total(self) -> int:
        """The number of available, held and sold tickets."""
        return self.available + self.held + self.sold

    def is_available_at(self, now: datetime) -> bool:
        """Return whether tickets are left and the sale period includes an instant."""
        has_started = self.sale_start is None or self.sale_start <= now
        return self.free > 0 and has_started and (self.sale_end is None or now < self.sale_end)

    def offer_changes_at(self, now: datetime) -> datetime | None:
        """Return when the price next changes or the sale starts or ends, or None for never."""
        moments = (self.reprices_at(now), self.sale_start, self.sale_end)
        return min((moment for moment in moments if moment and moment > now), default=None)

    def rescheduled(self, event_start: datetime | None) -> "TicketType":
        """Return a copy whose sale end and price phases have moved with the event's start.

        The sale start moves only if it would otherwise come after the sale end.
        """
        if event_start is None:
            return self
        event_start = event_start.replace(tzinfo=UTC)
        shift = event_start - (self.event_start or event_start)
        try:
            sale_start = self.sale_start
            sale_end = self.sale_end and self.sale_end + shift
            if sale_start and sale_start >= (sale_end or event_start) and shift < timedelta(0):
                sale_start += shift
            phases = tuple(replace(phase, until=phase.until + shift) for phase in self.phases)
        except OverflowError:  # A date in the year 9999 stands for "never".
            return replace(self, event_start=event_start)
        return replace(
            self, event_start=event_start, sale_start=sale_start, sale_end=sale_end, phases=phases
        )

    def price_at(self, now: datetime) -> int:
        """Return the organizer's price at the given time, in minor units."""
        return next((phase.price for phase in self.phases if now < phase.until), self.price)

    def fee_on(self, price: int) -> int:
        """Return the platform fee for a single ticket. An absorbed fee never exceeds the price."""
        fee = self.fee.on(price, self.currency)
        return fee if self.passes_fee else min(fee, price)

    def with_booking_fee(self, price: int) -> int:
        """Return what a buyer pays for a single ticket with the given organizer's price."""
        return price + self.fee_on(price) if self.passes_fee else price

    def listed_price_at(self, now: datetime) -> int:
        """Return what a buyer pays for a single ticket at the given time, in minor units."""
        return self.with_booking_fee(self.price_at(now))

    def with_current_price(self, price: int, now: datetime) -> "TicketType":
        """Return a copy with the current price replaced. Later prices are unchanged."""
        until = self.reprices_at(now)
        if until is None:
            return replace(self, price=price)
        changed = (
            replace(phase, price=price) if phase.until == until else phase for phase in self.phases
        )
        return replace(self, phases=tuple(changed))

    def reprices_at(self, now: datetime) -> datetime | None:
        """Return when the current price phase ends, or None if no phase is active."""
        return next((phase.until for phase in self.phases if now < phase.until), None)

    def check_sale(self, now: datetime) -> None:
        """Check that the given time is within the sale period.

        Raises:
            ConflictError: the sale has not started or has ended.
        """
        if self.sale_start is not None and now < self.sale_start:
            raise ConflictError(f"{self.name}: the sale has not started", code="sale-not-started")
        if self.sale_end is not None and now >= self.sale_end:
            raise ConflictError(f"{self.name}: the sale is over", code="sale-ended")

    def resized(self, quantity: int) -> "TicketType":
        """Return a copy with another capacity. Held and sold tickets stay valid."""
        free = quantity - self.held - self.sold
        return replace(self, capacity=quantity, free=free, overbooked=max(-free, 0))


def currency_of(types: Sequence[TicketType]) -> str:
    """Return the currency in which an event's tickets are sold; withdrawn types do not count."""
    return next(
        (ticket_type.currency for ticket_type in types if not ticket_type.is_withdrawn),
        DEFAULT_CURRENCY,
    )


def name(value: str) -> str:
    """Validate and return the name of a ticket type.

    Raises:
        InvalidError: the name is blank or too long.
    """
    return texts.line("type", value, MAX_NAME)


def description(value: str | None) -> str | None:
    """Validate and return the optional description of a ticket type.

    Raises:
        InvalidError: the description is blank or too long.
    """
    return None if value is None else texts.paragraphs("description", value, MAX_DESCRIPTION)


def check_period(start: datetime | None, end: datetime | None) -> None:
    """Check that a sale begins before it ends.

    Raises:
        InvalidError: the start is not before the end.
    """
    if start is not None and end is not None and start >= end:
        raise InvalidError("saleEnd: expected a moment after saleStart", field="saleEnd")


def phases(price_phases: Sequence[Phase]) -> tuple[Phase, ...]:
    """Validate and return the price phases of a ticket type.

    Raises:
        InvalidError: there are too many phases, or they are not in chronological order.
    """
    ends = [phase.until for phase in price_phases]
    if len(ends) > MAX_PHASES:
        raise InvalidError(f"phases: expected at most {MAX_PHASES}", field="phases")
    if ends != sorted(set(ends)):
        raise InvalidError("phases: expected each to end after the one before", field="phases")
    return tuple(price_phases)
