"""Ticket types: what is sold for an event, at which price, and how many there are."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.domain.money import DEFAULT_CURRENCY

# The names that existing clients offer; any other may be given, too.
KNOWN_NAMES: Final = ("STANDARD", "VIP")
MAX_NAME = 60
MAX_DESCRIPTION = 1_000
MAX_QUANTITY: Final = 1_000_000
MAX_PHASES: Final = 10
MAX_TYPES: Final = 50
# The highest price in US dollars, in cents. The limit comes from the old contract.
MAX_PRICE: Final = 100_000


class Phase(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A price that counts until a moment, in the minor unit of the type's currency."""

    until: datetime
    price: int


class TicketType(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One kind of ticket of an event.

    ``capacity`` is always ``free + held + sold``. Held are those whose payment is under way. Each
    change by the organization raises ``version``; sales do not.

    Args:
        price: in the minor unit of the currency, once all phases are over.
        phases: other prices before that, the first to end first.
        buyer_limit: how many one buyer may have, over all orders.
        is_open: whether the event is public, and the type was not withdrawn.
        overbooked: by how many tickets the capacity was set below the held and sold ones. ``free``
            can be negative by this much, so that released tickets are not sold again.
        event_start: the event start (UTC) that the sale end and the phases are relative to.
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
    is_withdrawn: bool = False
    version: int = 1
    overbooked: int = 0
    event_start: datetime | None = None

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
        """Return what a ticket costs now."""
        return next((phase.price for phase in self.phases if now < phase.until), self.price)

    def costing(self, price: int, now: datetime) -> "TicketType":
        """Return the type with another price for now; prices that come later stay."""
        until = self.reprices_at(now)
        if until is None:
            return replace(self, price=price)
        changed = (replace(one, price=price) if one.until == until else one for one in self.phases)
        return replace(self, phases=tuple(changed))

    def reprices_at(self, now: datetime) -> datetime | None:
        """Return when a ticket costs something else than now, ``None`` for never."""
        return next((phase.until for phase in self.phases if now < phase.until), None)

    def check_sale(self, now: datetime) -> None:
        """Check that tickets are sold now.

        Raises:
            ConflictError: not yet, or no longer.
        """
        if self.sale_start is not None and now < self.sale_start:
            raise ConflictError(f"{self.name}: the sale has not begun", code="sale-not-begun")
        if self.sale_end is not None and now >= self.sale_end:
            raise ConflictError(f"{self.name}: the sale is over", code="sale-over")

    def resized(self, quantity: int) -> "TicketType":
        """Return a copy with another capacity. Held and sold tickets stay valid."""
        free = quantity - self.held - self.sold
        return replace(self, capacity=quantity, free=free, overbooked=max(-free, 0))


def currency_of(types: Sequence[TicketType]) -> str:
    """Return the currency in which an event's tickets are sold; withdrawn types do not count."""
    return next((one.currency for one in types if not one.is_withdrawn), DEFAULT_CURRENCY)


def name(value: str) -> str:
    """Return the name of a type.

    Raises:
        InvalidError: nothing to see, or too long.
    """
    return texts.line("type", value, MAX_NAME)


def description(value: str | None) -> str | None:
    """Return what a type offers, ``None`` for nothing.

    Raises:
        InvalidError: nothing to see, or too long.
    """
    return None if value is None else texts.paragraphs("description", value, MAX_DESCRIPTION)


def check_period(start: datetime | None, end: datetime | None) -> None:
    """Check that a sale begins before it ends.

    Raises:
        InvalidError: it does not.
    """
    if start is not None and end is not None and start >= end:
        raise InvalidError("saleEnd: expected a moment after saleStart", field="saleEnd")


def phases(given: Sequence[Phase]) -> tuple[Phase, ...]:
    """Return the phases of a price.

    Raises:
        InvalidError: too many, or one ends before the one in front of it.
    """
    ends = [phase.until for phase in given]
    if len(ends) > MAX_PHASES:
        raise InvalidError(f"phases: expected at most {MAX_PHASES}", field="phases")
    if ends != sorted(set(ends)):
        raise InvalidError("phases: expected each to end after the one before", field="phases")
    return tuple(given)
