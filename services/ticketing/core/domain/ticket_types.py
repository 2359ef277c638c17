"""Ticket types, with their prices, sale periods and stock."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain.fees import Fee
from services.ticketing.core.domain.money import DEFAULT_CURRENCY, MAX_AMOUNT, format_maximum
from services.ticketing.core.domain.stock import StockChange
from services.ticketing.core.domain.zones import Zone

# The ticket type names that existing clients suggest. Other names are allowed too.
KNOWN_NAMES: Final = ("STANDARD", "VIP")
MAX_NAME = 60
MAX_DESCRIPTION = 1_000
MAX_QUANTITY: Final = 1_000_000
MAX_PHASES: Final = 10
MAX_TYPES: Final = 50
# The `until` of a phase that ends only by quantity, because the API and the stored format require a
# time. It is in the middle of the year, so that it is in 9999 in every time zone.
NO_END: Final = datetime(9999, 7, 1, tzinfo=UTC)


class Phase(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A price in minor units that applies until a time or a quantity, whichever comes first.

    Args:
        quantity: the phase ends at this `TicketType.position`, which includes earlier phases.
        name: the label that buyers see, such as "Early bird".
    """

    until: datetime
    price: int
    quantity: int | None = None
    name: str | None = None

    @property
    def ends_at(self) -> datetime | None:
        """The time at which the phase ends, or None if it ends only by quantity."""
        return None if self.quantity is not None and self.until.year == NO_END.year else self.until

    def is_open(self, now: datetime, position: int) -> bool:
        """Return whether the phase has reached neither its time nor its quantity."""
        return now < self.until and (self.quantity is None or position < self.quantity)


class DoorPrice(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A price at the box office, in minor units.

    Args:
        until_minutes: when the price ends, in minutes after the event's start on the venue's clock.
            It is None for a price that lasts until the door closes.
    """

    price: int
    until_minutes: int | None = None


class DoorTerms(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """How the box office sells a ticket type.

    Args:
        prices: the prices, in the order in which they apply.
        offline_quota: how many tickets each selling device sets aside for offline sales.
    """

    prices: tuple[DoorPrice, ...]
    offline_quota: int


class TicketType(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One kind of ticket of an event.

    ``capacity`` always equals ``free + held + allotted + sold``. Held tickets are awaiting payment.
    Each published change increments ``version``. Holding or selling tickets does not.

    Args:
        price: the price after the last phase, in minor units.
        allotted: the remaining tickets of all allotments.
        listed: the allotted tickets that are for resale and are not part of an offer.
        awaiting_resale: the allotted tickets that are for resale, including those in offers.
        waiting: how many tickets the people on the waiting list want, not counting offers.
        declined: the size of the largest offer that every waiting party has already passed on. The
            waiting list holds back no tickets while at most this many are left.
        serves_waiting_lists: whether the people who wait for the event's other ticket types get the
            first chance when this type goes on sale (ADR 85).
        awaits_waiting_lists: whether the general sale waits until their entries have been copied.
        copied_up_to: the number of the last waiting list entry that was copied to this type.
        given_away: the sold tickets that went to guests.
        event_capacity: the event's limit across all ticket types, if it has one.
        event_free: the event's capacity minus its held, allotted and sold tickets.
        event_waiting: the part of `event_free` that the other types' waiting lists can use.
        phases: the earlier prices, in the order in which they apply.
        is_hidden: whether only organizers, and buyers with a code that names it, see the type.
        zone: set if the type is a table zone. It is then hidden, and has no price of its own.
        buyer_limit: the maximum number of tickets per buyer, across all orders.
        is_open: whether the event is published and the ticket type is not withdrawn.
        is_unlisted: whether the event is unlisted, and so left out of the search by price.
        withdrawal_due_at: when the type is withdrawn, unless an owner objects (ADR 98).
        overbooked: by how many tickets the capacity was set below the taken ones. ``free``
            can be negative by this much, so that released tickets are not sold again.
        event_start: the event start (UTC) that the sale end and the phases are relative to.
        fee: the platform fee when the event's first ticket type was created.
        passes_fee: whether the buyer pays the fee on top of the price.
        vat_rate: the VAT rate in basis points. Prices include VAT.
        door_terms: set if the box office sells the type.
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
    withdrawal_due_at: datetime | None = None
    zone: Zone | None = None
    version: int = 1
    overbooked: int = 0
    event_start: datetime | None = None
    fee: Fee = Fee()
    passes_fee: bool = False
    vat_rate: int = 0
    allotted: int = 0
    listed: int = 0
    awaiting_resale: int = 0
    waiting: int = 0
    declined: int = 0
    serves_waiting_lists: bool = True
    awaits_waiting_lists: bool = False
    copied_up_to: int = 0
    given_away: int = 0
    event_capacity: int | None = None
    event_free: int | None = None
    event_waiting: int = 0
    is_hidden: bool = False
    door_terms: DoorTerms | None = None

    @property
    def is_paid(self) -> bool:
        """Whether the ticket has a price in any phase, or the zone has a deposit."""
        if self.zone is not None:
            return self.zone.has_deposit
        return bool(self.price) or any(phase.price for phase in self.phases)

    @property
    def position(self) -> int:
        """The number of tickets that count towards the quantities of the price phases."""
        # If a listing lowered the position, its holder could buy it back at an earlier price.
        return self.held + self.sold + self.awaiting_resale - self.given_away

    @property
    def has_quantity_phases(self) -> bool:
        """Whether the price can depend on the number of tickets sold."""
        return any(phase.quantity is not None for phase in self.phases)

    @property
    def available(self) -> int:
        """The number of tickets that anyone can buy, after the waiting list is served."""
        if self.awaits_waiting_lists:
            return 0
        left = self.free_for_sale + self.listed
        return max(left if left <= self.declined else left - self.waiting, 0)

    @property
    def free_for_allotment(self) -> int:
        """The free tickets within the event's capacity. Negative if the type is overbooked."""
        return self.free if self.event_free is None else min(self.free, self.event_free)

    @property
    def free_for_sale(self) -> int:
        """`free_for_allotment`, less the places that the other types' waiting lists can use."""
        if self.event_free is None:
            return self.free
        return min(self.free, max(self.event_free - self.event_waiting, 0))

    @property
    def taken(self) -> int:
        """The number of held, allotted and sold tickets."""
        return self.held + self.allotted + self.sold

    @property
    def total(self) -> int:
        """The number of free, held, allotted and sold tickets."""
        return max(self.free, 0) + self.taken

    @property
    def withheld(self) -> int:
        """The number of tickets that are neither held, sold nor available to the general sale."""
        return self.total - self.available - self.held - self.sold

    def allows(self, change: StockChange) -> bool:
        """Return whether a stock change is possible. This check prevents overselling."""
        if change.is_forced:
            return True
        issued = change.held + change.sold - change.taken_back
        if self.zone is not None and change.taken > 0 and not change.is_for_table:
            return False
        # The quantity can be lowered after tickets were allotted.
        exceeds_quantity = issued > 0 and self.held + self.sold + issued > self.capacity
        if exceeds_quantity or change.taken > max(self.free_for_allotment, 0):
            return False
        if change.public > self.available or (change.needs_open_sale and not self.is_open):
            return False
        if issued <= 0 and change.taken <= 0:
            return True
        return not self.is_withdrawn and change.version in {None, self.version}

    def with_change(self, change: StockChange) -> "TicketType":
        """Return a copy with a stock change applied. See also `with_event_capacity`."""
        return replace(
            self,
            free=self.free - change.taken,
            held=self.held + change.held,
            sold=self.sold + change.sold,
            allotted=self.allotted + change.allotted,
            listed=self.listed + change.listed,
            awaiting_resale=self.awaiting_resale + change.awaiting_resale,
            waiting=self.waiting + change.waiting,
            given_away=self.given_away + change.given_away,
            event_free=None if self.event_free is None else self.event_free - change.taken,
        )

    def is_available_at(self, now: datetime) -> bool:
        """Return whether tickets are left and the sale period includes an instant."""
        has_started = self.sale_start is None or self.sale_start <= now
        has_ended = self.sale_end is not None and self.sale_end <= now
        return self.available > 0 and has_started and not has_ended

    def is_public_at(self, now: datetime) -> bool:
        """Return whether the type is visible to everyone, and its sale has not ended."""
        return not self.is_hidden and (self.sale_end is None or now < self.sale_end)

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
            phases = tuple(
                replace(phase, until=phase.until + shift) if phase.ends_at else phase
                for phase in self.phases
            )
        except OverflowError:  # A date in the year 9999 stands for "never".
            return replace(self, event_start=event_start)
        return replace(
            self, event_start=event_start, sale_start=sale_start, sale_end=sale_end, phases=phases
        )

    def phase_at(self, now: datetime, ahead: int = 0) -> Phase | None:
        """Return the phase that applies after `ahead` more tickets, or None after the last one."""
        position = self.position + ahead
        return next((phase for phase in self.phases if phase.is_open(now, position)), None)

    def price_at(self, now: datetime, ahead: int = 0) -> int:
        """Return the organizer's price after `ahead` more tickets, in minor units."""
        phase = self.phase_at(now, ahead)
        return self.price if phase is None else phase.price

    def left_at_price(self, now: datetime, available: int) -> int | None:
        """Return how many available tickets have the current price, if a quantity limits it."""
        phase = self.phase_at(now)
        if phase is None or phase.quantity is None:
            return None
        return min(phase.quantity - self.position, available)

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
        current = self.phase_at(now)
        if current is None:
            return replace(self, price=price)
        changed = (
            replace(phase, price=price) if phase is current else phase for phase in self.phases
        )
        return replace(self, phases=tuple(changed))

    def reprices_at(self, now: datetime) -> datetime | None:
        """Return when the current price phase ends, or None if no time ends it."""
        phase = self.phase_at(now)
        return None if phase is None else phase.ends_at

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
        free = quantity - self.taken
        return replace(self, capacity=quantity, free=free, overbooked=max(-free, 0))


def with_event_capacity(types: Sequence[TicketType], capacity: int | None) -> list[TicketType]:
    """Return all ticket types of an event, with their event-wide counts derived from their stock.

    Withdrawn types must be included, because their tickets count until they are refunded.
    """
    if capacity is None:
        return [
            replace(item, event_capacity=None, event_free=None, event_waiting=0) for item in types
        ]
    free = capacity - sum(item.taken for item in types)
    claims = [_claim(item, free) for item in types]
    return [
        replace(item, event_capacity=capacity, event_free=free, event_waiting=sum(claims) - claim)
        for item, claim in zip(types, claims, strict=True)
    ]


def _claim(ticket_type: TicketType, event_free: int) -> int:
    """Return how many of the event's free places a ticket type's waiting list can use."""
    if 0 < min(ticket_type.free, event_free) + ticket_type.listed <= ticket_type.declined:
        return 0
    return max(min(ticket_type.waiting - ticket_type.listed, ticket_type.free), 0)


def with_first_chance(
    before: TicketType | None, after: TicketType, others: Sequence[TicketType], now: datetime
) -> TicketType:
    """Return `after`, held back for the other types' waiting lists if it has just become public."""
    if not after.serves_waiting_lists or not after.is_public_at(now):
        return replace(after, awaits_waiting_lists=False, copied_up_to=0)
    is_release = (
        before is None or not before.is_public_at(now) or _starts_earlier(before, after, now)
    )
    if is_release and any(other.waiting for other in others):
        return replace(after, awaits_waiting_lists=True)
    return after


def _starts_earlier(before: TicketType, after: TicketType, now: datetime) -> bool:
    return (after.sale_start or now) <= now < (before.sale_start or now)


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


def check_payable(ticket_type: TicketType) -> None:
    """Check that one ticket with its booking fee fits into one payment, at each of its prices.

    Raises:
        InvalidError: a price is too high.
    """
    prices = [("phases", phase.price) for phase in ticket_type.phases]
    if ticket_type.zone is not None:
        prices += [("rates.deposit", rate.deposit) for rate in ticket_type.zone.rates]
    for field, price in [("price", ticket_type.price), *prices]:
        if ticket_type.with_booking_fee(price) > MAX_AMOUNT:
            limit = format_maximum(ticket_type.currency)
            message = f"{field}: expected at most {limit}, including the booking fee"
            raise InvalidError(message, field=field)


def phases(price_phases: Sequence[Phase]) -> tuple[Phase, ...]:
    """Validate and return the price phases of a ticket type.

    Raises:
        InvalidError: there are too many phases, or their times or quantities do not increase.
    """
    ends = [phase.ends_at for phase in price_phases if phase.ends_at]
    quantities = [phase.quantity for phase in price_phases if phase.quantity is not None]
    if len(price_phases) > MAX_PHASES:
        raise InvalidError(f"phases: expected at most {MAX_PHASES}", field="phases")
    if ends != sorted(set(ends)):
        raise InvalidError("phases: expected each to end after the one before", field="phases")
    if quantities != sorted(set(quantities)):
        message = "phases: expected increasing quantities, which include the earlier phases"
        raise InvalidError(message, field="phases")
    return tuple(price_phases)
