"""The stock rule of all sales channels: ``capacity = free + held + allotted + sold`` (ADR 77).

An allotment sets tickets aside for one owner. A ticket records the allotment that it came from, and
returns there when it is released. If that allotment has been closed, the ticket becomes free.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.core.domain.orders import HELD, Order, Ticket

AllotmentKind = Literal["offer", "code", "guest-list", "resale"]
GUEST_LIST_OWNER: Final = "guest-list"
OFFER_OWNER_PREFIX: Final = "offer:"
DEVICE_OWNER_PREFIX: Final = "door:"


class Allotment(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Tickets of one type that only one owner can take.

    Args:
        owner_id: a promo code's ID, `GUEST_LIST_OWNER`, an `offer_owner` or a `device_owner`. It is
            empty for a ticket that is listed for resale and is not part of an offer.
        size: the number of tickets that were set aside, including those that are taken.
        remaining: the number of tickets that are not taken. They count as allotted stock.
        is_closed: whether released tickets become free instead of returning to the allotment.
        listed_ticket_id: the ticket that its holder listed for resale.
        origin_id: the allotment that the listed ticket came from. It applies after a take-back.
        face_value: the next buyer's price before any booking fee. It is at most the listed
            ticket's `Ticket.face_value`.
        refund: the refund that was shown for the listing. Release 0.2.0 did not store it.
        max_fee: the highest platform fee that the organizer can absorb on the resale without
            losing revenue.
        is_resold: the next buyer has paid, and the listed ticket has not been refunded yet.
    """

    id: str
    event_id: str
    type_id: str
    kind: AllotmentKind
    owner_id: str
    size: int
    remaining: int
    is_closed: bool = False
    listed_ticket_id: str | None = None
    origin_id: str | None = None
    face_value: int | None = None
    refund: int | None = None
    max_fee: int | None = None
    is_resold: bool = False

    @property
    def listed(self) -> int:
        """The number of remaining tickets that are for resale and are not part of an offer."""
        return 0 if self.owner_id else self.remaining

    @property
    def awaiting_resale(self) -> int:
        """The number of remaining tickets that are for resale, whether or not in an offer."""
        return self.remaining if self.kind == "resale" else 0

    def closed(self) -> "Allotment":
        """Return a closed copy, whose remaining tickets are free."""
        return replace(self, remaining=0, is_closed=True)

    def withdrawn_from_offer(self) -> "Allotment":
        """Return a copy after the end of its offer. A listed ticket stays for resale."""
        return replace(self, owner_id="") if self.kind == "resale" else self.closed()

    def without_ticket(self) -> "Allotment":
        """Return a copy of a listing whose ticket has been refunded. An offer stays valid."""
        allotment = replace(
            self, kind="offer", listed_ticket_id=None, face_value=None, is_resold=False
        )
        allotment = replace(allotment, refund=None, max_fee=None)
        return allotment if self.owner_id else allotment.closed()


def offer_owner(user_id: str) -> str:
    """Return the `owner_id` of the allotments in a user's waiting list offers."""
    return OFFER_OWNER_PREFIX + user_id


def device_owner(device_id: str) -> str:
    """Return the `owner_id` of the allotments from which a door device sells while offline."""
    return DEVICE_OWNER_PREFIX + device_id


def owners_of(before: Order | None, after: Order) -> list[str]:
    """Return the owners whose allotments an order can take tickets from, in order of preference."""
    if after.guest is not None:
        return [GUEST_LIST_OWNER]
    if after.is_issued_by_organizer:
        return [device_owner(after.door_sale.device_id)] if after.door_sale else []
    # An offer is valid for one new order. A late payment must not consume a later offer.
    offers = [offer_owner(after.user_id)] if before is None else []
    return [*offers, *([after.code.id] if after.code else [])]


class StockChange(msgspec.Struct, frozen=True):
    """A change to the stock counters of a ticket type. See `TicketType` for the counters.

    Args:
        public: how many of the tickets are taken by the general sale, which comes after the
            waiting list.
        taken_back: how many of the sold tickets return from a listing to their holder. They are
            not newly issued, so a lower quantity or a withdrawn ticket type does not stop them.
        needs_open_sale: whether the change is rejected unless the ticket type is on sale.
        is_forced: whether the change records a sale that has happened, and is never rejected.
        is_for_table: whether the tickets belong to a table booking. A zone has no other tickets.
        version: if set, the change is rejected unless the ticket type has this version.
    """

    type_id: str
    held: int = 0
    sold: int = 0
    allotted: int = 0
    listed: int = 0
    awaiting_resale: int = 0
    waiting: int = 0
    given_away: int = 0
    public: int = 0
    taken_back: int = 0
    needs_open_sale: bool = False
    is_forced: bool = False
    is_for_table: bool = False
    version: int | None = None

    @property
    def taken(self) -> int:
        """The number of tickets taken from the free stock. Negative for a release."""
        return self.held + self.sold + self.allotted

    @property
    def increments(self) -> Mapping[str, int]:
        """The non-zero increments of the counters, by their stored name."""
        increments = {
            "free": -self.taken,
            "held": self.held,
            "sold": self.sold,
            "allotted": self.allotted,
            "listed": self.listed,
            "awaitingResale": self.awaiting_resale,
            "waiting": self.waiting,
            "givenAway": self.given_away,
        }
        return {name: value for name, value in increments.items() if value}

    def plus(self, other: "StockChange") -> "StockChange":
        """Return the sum of two changes of one ticket type."""
        return replace(
            self,
            held=self.held + other.held,
            sold=self.sold + other.sold,
            allotted=self.allotted + other.allotted,
            listed=self.listed + other.listed,
            awaiting_resale=self.awaiting_resale + other.awaiting_resale,
            waiting=self.waiting + other.waiting,
            given_away=self.given_away + other.given_away,
            public=self.public + other.public,
            taken_back=self.taken_back + other.taken_back,
            needs_open_sale=self.needs_open_sale or other.needs_open_sale,
        )

    def reversed(self) -> "StockChange":
        """Return the change that undoes this one."""
        return StockChange(
            self.type_id,
            held=-self.held,
            sold=-self.sold,
            allotted=-self.allotted,
            listed=-self.listed,
            awaiting_resale=-self.awaiting_resale,
            waiting=-self.waiting,
            given_away=-self.given_away,
        )


def allotment_change(before: Allotment | None, after: Allotment) -> StockChange:
    """Return the stock change between two states of an allotment."""
    return StockChange(
        after.type_id,
        allotted=after.remaining - (before.remaining if before else 0),
        listed=after.listed - (before.listed if before else 0),
        awaiting_resale=after.awaiting_resale - (before.awaiting_resale if before else 0),
    )


def combined(changes: Iterable[StockChange]) -> list[StockChange]:
    """Return one change for each ticket type whose counters change, sorted by ticket type ID."""
    by_type: dict[str, StockChange] = {}
    for change in changes:
        earlier = by_type.get(change.type_id)
        by_type[change.type_id] = earlier.plus(change) if earlier else change
    return [change for _, change in sorted(by_type.items()) if change.increments]


class Movement(msgspec.Struct, frozen=True):
    """A ticket whose effect on the stock has changed. `held` and `sold` are -1, 0 or 1."""

    ticket: Ticket
    held: int
    sold: int

    @property
    def takes_stock(self) -> bool:
        """Whether the ticket did not count as held or sold before."""
        return self.held + self.sold > 0


def movements(before: Order | None, after: Order) -> list[Movement]:
    """Return the tickets that were held, sold or released between two states of an order."""
    earlier = {ticket.id: ticket for ticket in before.tickets} if before else {}
    result = []
    for ticket in after.tickets:
        old = earlier.get(ticket.id)
        held = int(ticket.status in HELD) - int(old is not None and old.status in HELD)
        sold = int(ticket.counts_as_sold) - int(old is not None and old.counts_as_sold)
        if held or sold:
            result.append(Movement(ticket, held, sold))
    return result


def ended_listing_ids(before: Order | None, after: Order) -> set[str]:
    """Return the IDs of the listings whose tickets were refunded between two states of an order."""
    return {
        ticket.allotment_id
        for ticket in (before.tickets if before else ())
        if ticket.is_listed and ticket.allotment_id and after.ticket(ticket.id).listed_at is None
    }


class StockPlan(msgspec.Struct, frozen=True, kw_only=True):
    """What a change of an order does to the stock.

    Args:
        order: the order, with the allotment that each ticket came from.
        allotments: the new states of the allotments that change.
        offer_type_ids: the ticket types for which the order uses up the buyer's offer.
        discounts_listing: whether a discounted ticket would come from a listing. Such a plan must
            be rejected, because the organizer refunds the listed ticket in full.
    """

    order: Order
    changes: Sequence[StockChange]
    allotments: Sequence[Allotment]
    offer_type_ids: Collection[str]
    discounts_listing: bool = False


def plan(
    before: Order | None,
    after: Order,
    allotments: Sequence[Allotment],
    free_by_type: Mapping[str, int],
) -> StockPlan | None:
    """Choose where new tickets come from, and derive all stock changes of an order.

    A ticket comes from the order's own allotments first, then from the free stock, and then from
    the tickets that are listed for resale. `TicketType.allows` decides whether there are enough.

    Args:
        before: the stored order, or None for a new order.
        after: the order to store.
        allotments: the allotments that the tickets refer to or can come from, oldest first.
        free_by_type: how many free tickets to take before any listed ones, by ticket type ID.

    Returns:
        None if a holder takes back a listed ticket that another buyer has ordered, or if a ticket's
        price does not fit its source.
    """
    planner = _Planner(before, after, allotments, free_by_type)
    for movement in movements(before, after):
        if not planner.add(movement):
            return None
    planner.end_listings(ended_listing_ids(before, after))
    return planner.finish()


def face_values(
    type_ids: Sequence[str],
    owner_ids: Sequence[str],
    allotments: Sequence[Allotment],
    free_by_type: Mapping[str, int],
) -> list[int | None]:
    """Return, for each ticket of a new order, the face value of the listing that `plan` takes.

    The value is None for a ticket that does not come from a listing.
    """
    by_id = {allotment.id: allotment for allotment in allotments}
    free = defaultdict(int, free_by_type)
    values = []
    for type_id in type_ids:
        if source := _choose_source(type_id, owner_ids, by_id.values(), free):
            by_id[source.id] = replace(source, remaining=source.remaining - 1)
        values.append(source.face_value if source else None)
    return values


def _choose_source(
    type_id: str,
    owner_ids: Sequence[str],
    allotments: Collection[Allotment],
    free: defaultdict[str, int],
) -> Allotment | None:
    """Return the allotment of the next ticket, or None for the free stock. Decrements `free`."""
    for owner_id in owner_ids:
        if allotment := _first_with_tickets(allotments, type_id, owner_id):
            return allotment
    free[type_id] -= 1
    if free[type_id] >= 0:
        return None
    return _first_with_tickets(allotments, type_id, "")


def _first_with_tickets(
    allotments: Iterable[Allotment], type_id: str, owner_id: str
) -> Allotment | None:
    matches = (
        allotment
        for allotment in allotments
        if (allotment.type_id, allotment.owner_id) == (type_id, owner_id) and allotment.remaining
    )
    return next(matches, None)


class _Planner:
    def __init__(
        self,
        before: Order | None,
        order: Order,
        allotments: Sequence[Allotment],
        free_by_type: Mapping[str, int],
    ) -> None:
        self._order = order
        # The late win of a dispute restores tickets even after the sale has closed.
        self._is_redelivery = before is not None and before.was_confirmed
        self._owner_ids = owners_of(before, order)
        self._stored = {allotment.id: allotment for allotment in allotments}
        self._allotments = dict(self._stored)
        self._free = defaultdict(int, free_by_type)
        self._is_forced = before is None and bool(order.door_sale and order.door_sale.is_oversold)
        self._changes: list[StockChange] = []
        self._offer_type_ids: set[str] = set()
        self._discounts_listing = False

    def add(self, movement: Movement) -> bool:
        ticket = movement.ticket
        is_given_away = self._order.guest is not None
        change = StockChange(
            ticket.type_id,
            held=movement.held,
            sold=movement.sold,
            is_for_table=self._order.table is not None,
            given_away=movement.sold if is_given_away else 0,
            is_forced=self._is_forced,
        )
        source = self._allotments.get(ticket.allotment_id or "")
        if source is not None and source.is_closed:
            source = None
        if movement.takes_stock and ticket.listed_at is not None:
            if source is None or not source.remaining:
                return False
            self._order = self._order.with_ticket(
                replace(ticket, allotment_id=source.origin_id, listed_at=None)
            )
            change = replace(change, taken_back=1)
        elif movement.takes_stock:
            source = self._next_source(ticket.type_id)
            if not self._fits_price(ticket, source):
                return False
            is_online = not self._order.is_issued_by_organizer
            is_public = is_online and not (source and source.owner_id)
            needs_open_sale = is_online and not self._is_redelivery
            change = replace(change, public=int(is_public), needs_open_sale=needs_open_sale)
            if (source and source.id) != ticket.allotment_id:
                sourced = replace(ticket, allotment_id=source.id if source else None)
                self._order = self._order.with_ticket(sourced)
            if source is not None and source.kind == "resale":
                self._take_listing(movement, source)
        if source is not None:
            self._allotments[source.id] = _after_movement(source, movement)
        self._changes.append(change)
        return True

    def _take_listing(self, movement: Movement, listing: Allotment) -> None:
        ticket = self._order.ticket(movement.ticket.id)
        self._discounts_listing |= ticket.discount > 0
        if listing.max_fee is not None and not ticket.passes_fee:
            fee = min(ticket.fee, listing.max_fee)
            self._order = self._order.with_ticket(replace(ticket, fee=fee))
        if movement.held:
            # The holder cannot take the ticket back during the hold, so it must not last for days.
            checkout = replace(self._order.checkout, requires_card=True)
            self._order = replace(self._order, checkout=checkout)

    def end_listings(self, listing_ids: Collection[str]) -> None:
        for listing_id in self._allotments.keys() & listing_ids:
            self._allotments[listing_id] = self._allotments[listing_id].without_ticket()

    def _next_source(self, type_id: str) -> Allotment | None:
        source = _choose_source(type_id, self._owner_ids, self._allotments.values(), self._free)
        if source is not None and source.kind == "resale" and self._order.is_issued_by_organizer:
            # The holder of a listed ticket is refunded from the next buyer's online payment.
            return None
        if source is not None and source.owner_id == offer_owner(self._order.user_id):
            self._offer_type_ids.add(type_id)
        return source

    def _fits_price(self, ticket: Ticket, source: Allotment | None) -> bool:
        if source is None or source.face_value is None:
            return not ticket.has_resale_price
        # A lower price would not cover the refund of the listed ticket.
        return ticket.face_value == source.face_value

    def finish(self) -> StockPlan:
        buyer = offer_owner(self._order.user_id)
        changed = []
        for stored in self._stored.values():
            allotment = self._allotments[stored.id]
            if allotment.owner_id == buyer and allotment.type_id in self._offer_type_ids:
                allotment = allotment.withdrawn_from_offer()
            if allotment != stored:
                changed.append(allotment)
                self._changes.append(allotment_change(stored, allotment))
        return StockPlan(
            order=self._order,
            changes=combined(self._changes),
            allotments=changed,
            offer_type_ids=self._offer_type_ids,
            discounts_listing=self._discounts_listing,
        )


def _after_movement(source: Allotment, movement: Movement) -> Allotment:
    source = replace(source, remaining=source.remaining - movement.held - movement.sold)
    if source.kind == "resale" and movement.sold > 0:
        return replace(source.closed(), is_resold=movement.ticket.id != source.listed_ticket_id)
    return source


def sold_out_error() -> ConflictError:
    """Return the error for a purchase of more tickets than are left."""
    return ConflictError("sold out, or not that many are left", code="sold-out")
