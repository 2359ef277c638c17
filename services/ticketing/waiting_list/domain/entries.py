"""The rules of the waiting list: who can join, and how long an offer lasts (ADR 79, 85)."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, TooManyRequestsError
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import MAX_TICKETS, Order
from services.ticketing.core.domain.stock import Allotment, offer_owner
from services.ticketing.core.domain.ticket_types import TicketType

EntryState = Literal["waiting", "offered", "bought", "expired", "left"]
# See `WaitingListEntryUpdated`.
Outcome = Literal[
    "offered",
    "offer-expired",
    "offer-withdrawn",
    "list-closed",
    "sale-closed",
    "removed",
    "buyer-limit",
]
ACTIVE: Final[frozenset[EntryState]] = frozenset({"waiting", "offered"})
# The list closes this long before the start, and the remaining tickets go on general sale.
CLOSING_LEAD = timedelta(hours=2)
MIN_OFFER = timedelta(minutes=15)
MAX_OFFER = timedelta(hours=12)
# How often a user can join the lists of one event in 24 hours.
DAILY_JOINS: Final = 20
# From this many unused offers for one event, a user must wait a day before joining again.
MAX_UNUSED_OFFERS: Final = 2
# Each failed checkout leads to a new offer, so a user who provokes failures needs a limit.
MAX_FAILED_CHECKOUTS: Final = 5


class Entry(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A user's request for tickets of one type. Each change increments `version`.

    Args:
        user_id: the account, or the mailbox ID under which a guest buyer orders.
        guest_id: the user ID of a guest buyer's link. Only that link gives access to the entry.
        quantity: the number of tickets that the user waits for, or that the offer contains.
        party_size: the number that the user waits for. It is set only if the offer has fewer.
        declined: the size of the last smaller offer that the user did not take.
        number: the order of joining, across all ticket types of the event.
        is_copy: whether the entry gives its user the first chance at a ticket type that went on
            sale later. It has the `number` of the entry that it was copied from.
        event_title: the title at the time of joining. It outlives a deleted event.
        offer_expires_at: the end of the current offer, or of the offer that ended the entry.
        ended_at: when the entry stopped being waiting or offered.
        order_id: the order that took the offer.
        failed_checkouts: how often the entry was requeued because its order got no payment page.
    """

    id: str
    event_id: str
    type_id: str
    user_id: str
    quantity: int
    state: EntryState
    number: int
    joined_at: datetime
    type_name: str
    event_title: str | None = None
    offer_expires_at: datetime | None = None
    ended_at: datetime | None = None
    order_id: str | None = None
    failed_checkouts: int = 0
    party_size: int | None = None
    declined: int = 0
    is_copy: bool = False
    guest_id: str | None = None
    version: int = 1

    @property
    def waiting(self) -> int:
        """The entry's share of `TicketType.waiting`."""
        return self.quantity if self.state == "waiting" else 0

    @property
    def wanted(self) -> int:
        """The number of tickets that the user asked for."""
        return self.party_size or self.quantity

    def offered(self, expires_at: datetime, at_most: int = MAX_TICKETS) -> "Entry":
        """Return a copy that has an offer. The offer is smaller than the party if necessary."""
        return replace(
            self,
            state="offered",
            quantity=min(self.wanted, at_most),
            party_size=self.wanted if at_most < self.wanted else None,
            offer_expires_at=expires_at,
            version=self.version + 1,
        )

    def requeued(self) -> "Entry":
        """Return a copy that has lost its offer, and waits in its old place again."""
        return replace(
            self,
            state="waiting",
            quantity=self.wanted,
            party_size=None,
            offer_expires_at=None,
            version=self.version + 1,
        )

    def after_smaller_offer(self) -> "Entry":
        """Return a copy that keeps its place, but gets another offer only for more tickets."""
        return replace(self.requeued(), declined=self.quantity)

    def copied_to(self, ticket_type: TicketType, entry_id: str) -> "Entry":
        """Return a new entry with the same place on the list of another ticket type."""
        return Entry(
            id=entry_id,
            event_id=self.event_id,
            type_id=ticket_type.id,
            user_id=self.user_id,
            quantity=min(self.wanted, ticket_type.buyer_limit or MAX_TICKETS),
            state="waiting",
            number=self.number,
            joined_at=self.joined_at,
            type_name=ticket_type.name,
            event_title=self.event_title,
            is_copy=True,
            guest_id=self.guest_id,
        )

    def after_failed_checkout(self) -> "Entry":
        """Return a copy of a bought entry that waits in its old place again."""
        count = self.failed_checkouts + 1
        return replace(self.requeued(), ended_at=None, order_id=None, failed_checkouts=count)

    def ended(self, state: Literal["expired", "left"], now: datetime) -> "Entry":
        """Return a copy that is no longer on the list."""
        return replace(self, state=state, ended_at=now, version=self.version + 1)


def is_sale_closed(ticket_type: TicketType, event: Event | None, now: datetime) -> bool:
    """Return whether a ticket type is closed to offers and resales. `event` is None if deleted."""
    if event is None or not event.is_on_sale_at(now) or event.has_begun(now):
        return True
    return ticket_type.is_withdrawn or not ticket_type.is_public_at(now)


def is_list_closed(event: Event, now: datetime) -> bool:
    """Return whether the start is at most `CLOSING_LEAD` away."""
    return _time_left(event, now) <= CLOSING_LEAD


def _time_left(event: Event, now: datetime) -> timedelta:
    start = start_time(event)
    return timedelta.max if start is None else start.replace(tzinfo=UTC) - now


def offer_expiry(ticket_type: TicketType, event: Event, now: datetime) -> datetime:
    """Return when an offer ends: after a quarter of the time left, within fixed bounds."""
    expires_at = now + min(max(_time_left(event, now) / 4, MIN_OFFER), MAX_OFFER)
    return min(expires_at, ticket_type.sale_end or expires_at)


def offerable(ticket_type: TicketType) -> int:
    """Return the number of tickets that can be offered now."""
    # The free count of an overbooked type is negative, which holds back as many listed tickets.
    return max(ticket_type.free_for_allotment + ticket_type.listed, 0)


def exceeds_quantity(entry: Entry, ticket_type: TicketType) -> bool:
    """Return whether an offer cannot be bought, because the quantity was lowered after it."""
    return ticket_type.held + ticket_type.sold + entry.quantity > ticket_type.capacity


def has_failed_checkout(before: Order, after: Order) -> bool:
    """Return whether an order of allotted tickets was released before it had a payment page."""
    is_released = before.status == "PENDING" and after.status == "CANCELLED"
    had_page = bool(after.checkout.url or after.payment.received)
    return is_released and not had_page and any(item.allotment_id for item in after.tickets)


def offer_allotments(
    entry: Entry, count: int, listings: Sequence[Allotment]
) -> list[tuple[Allotment | None, Allotment]]:
    """Return the old and new states of the allotments that add `count` tickets to an offer.

    The tickets are the `listings`, and free tickets for the rest.
    """
    owner_id = offer_owner(entry.user_id)
    states: list[tuple[Allotment | None, Allotment]] = [
        (listing, replace(listing, owner_id=owner_id)) for listing in listings
    ]
    if size := count - len(listings):
        allotment = Allotment(
            # An entry can get several offers, and an allotment's ID must never be reused.
            id=f"offer_{entry.id}_{entry.version}",
            event_id=entry.event_id,
            type_id=entry.type_id,
            kind="offer",
            owner_id=owner_id,
            size=size,
            remaining=size,
        )
        states.append((None, allotment))
    return states


def check_joinable(ticket_type: TicketType, event: Event, quantity: int, now: datetime) -> None:
    """Check that a ticket type's list is open, and that the quantity can ever be offered.

    Raises:
        InvalidError: the quantity is impossible.
        ConflictError: the sale or the list is not open.
    """
    ticket_type.check_sale(now)
    if is_sale_closed(ticket_type, event, now) or is_list_closed(event, now):
        raise ConflictError("the waiting list is closed", code="waiting-list-closed")
    maximum = min(ticket_type.capacity, ticket_type.event_capacity or MAX_TICKETS, MAX_TICKETS)
    if not 1 <= quantity <= maximum:
        raise InvalidError(f"quantity: expected 1 to {maximum}", field="quantity")


def find_daily_limit(entries: Sequence[Entry], now: datetime) -> TooManyRequestsError | None:
    """Return an error if a user with these entries has joined an event's lists too often."""
    day = timedelta(days=1)
    joins = [entry.joined_at for entry in entries if not entry.is_copy]
    recent = sorted(joined_at for joined_at in joins if now - joined_at < day)
    if len(recent) < DAILY_JOINS:
        return None
    message = f"you can join this event's waiting list at most {DAILY_JOINS} times in 24 hours"
    seconds = int((recent[-DAILY_JOINS] + day - now).total_seconds()) + 1
    return TooManyRequestsError(message, retry_after=seconds, code="daily-limit")


def find_offer_limit(
    entries: Sequence[Entry], orders: Sequence[Order], now: datetime
) -> TooManyRequestsError | None:
    """Return an error if a user with these entries and orders has left too many offers unused.

    Declined offers and cancelled orders count like expired offers. They block tickets as long.
    Offers of a ticket type that the user did not ask for do not count.
    """
    order_ids = {order.id for order in orders if order.status != "CANCELLED"}
    ends = [
        entry.ended_at
        for entry in entries
        if entry.ended_at
        and entry.offer_expires_at
        and entry.order_id not in order_ids
        and not entry.is_copy
    ]
    if len(ends) < MAX_UNUSED_OFFERS or (wait := max(ends) + timedelta(days=1) - now).days < 0:
        return None
    message = "you have left several offers unused: you can join again 24 hours after the last one"
    seconds = int(wait.total_seconds()) + 1
    return TooManyRequestsError(message, retry_after=seconds, code="daily-limit")


class EntryTotal(msgspec.Struct, frozen=True):
    """The number of entries with one ticket type and state, and the sum of their quantities."""

    type_id: str
    state: EntryState
    entries: int
    tickets: int
