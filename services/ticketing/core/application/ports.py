"""Interfaces of the shared repositories, and of the features that `core` calls."""

from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from typing import Protocol, TypeVar

from services.kit.erasure import PersonalData
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Replica
from services.ticketing.core.domain.bars import BarredTicket
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.core.domain.money import PriceRange
from services.ticketing.core.domain.orders import Checkout, Due, Order, Ticket, TicketStatus
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.refund_policies import RefundPolicy
from services.ticketing.core.domain.stock import Allotment, StockChange
from services.ticketing.core.domain.ticket_types import TicketType

T = TypeVar("T")


class EventTransaction(Protocol):
    """A transaction that is shared with concurrent work on the same event's sales."""

    async def __call__(self, event_id: str, work: Callable[[], Awaitable[T]], /) -> T:
        """Run the work and return its result once its writes are majority-committed."""
        ...


class Events(Replica[Event], Protocol):
    """The local copies of events, replicated from the events service."""

    async def lock(self, event_id: str) -> Event | None:
        """Return an event and lock it against other writers until the transaction ends."""
        ...

    async def published_ids(self, creator_ids: Collection[str]) -> Collection[str]:
        """Return the IDs of the published events that these users created."""
        ...

    async def set_buyer_limit(self, event_id: str, limit: int | None) -> None: ...
    async def set_capacity(self, event_id: str, capacity: int | None) -> None: ...
    async def set_blocks_transfers(self, event_id: str, *, blocks_transfers: bool) -> None: ...
    async def set_blocks_resale(self, event_id: str, *, blocks_resale: bool) -> None: ...
    async def set_refund_policy(self, event_id: str, policy: RefundPolicy) -> None: ...
    async def set_questions(self, event_id: str, questions: Sequence[Question]) -> None: ...
    async def set_moved_at(self, event_id: str, moved_at: datetime) -> None: ...

    async def remove_organizer(self, user_id: str, *, is_hidden: bool = False) -> Collection[str]:
        """Remove a user as organizer from events, up to the transaction's write limit.

        If `is_hidden` is set, the events that the user created stay hidden permanently.

        Returns:
            The IDs of the cancelled events whose creator this call removed.
        """
        ...


class EventFollower(Protocol):
    """A feature whose data depends on an event's date or venue."""

    async def follow(self, change: EventChange) -> None:
        """Apply a change, in the transaction that stores it in the local copy of the event."""
        ...


class LoginCheck(Protocol):
    """Verifies that the caller's login session is still active."""

    async def __call__(self) -> None:
        """Raise `UnauthenticatedError` if the caller has been signed out."""
        ...


class SellerApprovals(Protocol):
    """Checks whether an administrator has verified an organization."""

    async def is_verified(self, user_id: str) -> bool: ...
    async def is_denied(self, user_id: str) -> bool: ...


class TicketTypes(Protocol):
    """The repository of ticket types and their stock."""

    refund_poller: Poller

    async def get(self, type_id: str) -> TicketType | None:
        """Return a ticket type, or None if it does not exist or was withdrawn."""
        ...

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return ticket types by ID, omitting unknown and withdrawn ones."""
        ...

    async def get_many_batched(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return ticket types by ID, combining concurrent calls into one query."""
        ...

    async def list_by_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's ticket types, oldest first, without withdrawn ones."""
        ...

    async def list_all_by_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's ticket types, including withdrawn ones."""
        ...

    async def insert(self, ticket_type: TicketType) -> None: ...
    async def save(self, ticket_type: TicketType) -> None: ...
    async def next_outdated(self, now: datetime) -> TicketType | None:
        """Return a ticket type whose price or availability has changed since it was saved."""
        ...

    async def current(self, type_id: str) -> TicketType | None:
        """Return a ticket type, including the stock changes of the current transaction."""
        ...

    async def change_stock(self, change: StockChange) -> bool:
        """Update a ticket type's counters. Return False if `TicketType.allows` rejects that."""
        ...

    async def revert_stock(self, change: StockChange) -> None:
        """Undo a stock change of the current transaction."""
        ...

    async def set_event_capacity(self, event_id: str, capacity: int | None) -> None:
        """Derive the event-wide counts of an event's ticket types, and lock all of these types."""
        ...

    async def set_open(self, event_id: str, *, is_open: bool, is_unlisted: bool) -> None:
        """Open or close the sale of an event, and set whether it is left out of public lists."""
        ...

    async def schedule_refunds(
        self, type_ids: Collection[str], ticket_status: TicketStatus
    ) -> None:
        """Mark ticket types so that a background job refunds all their sold tickets."""
        ...

    async def scheduled_refunds(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        """Return a batch of the ticket types marked for refund, with their tickets' new status."""
        ...

    async def scheduled_refund_status(self, type_id: str) -> TicketStatus | None:
        """Return the status that a scheduled refund will give a type's tickets, or None."""
        ...

    async def scheduled_refunds_by_type(self, event_id: str) -> Mapping[str, TicketStatus]:
        """Return the status that scheduled refunds will give an event's tickets, by type ID."""
        ...

    async def finish_refunds(self, type_id: str) -> None:
        """Record that all tickets of a type marked for refund have been revoked."""
        ...

    async def list_due_withdrawals(self, now: datetime, limit: int | None) -> Sequence[TicketType]:
        """Return the ticket types whose delayed withdrawal is due."""
        ...

    async def event_ids_by_price(
        self, ranges: Sequence[PriceRange], window: Window, excluded_ids: Collection[str] = ()
    ) -> Sequence[str]:
        """Return the IDs of events on sale that have a ticket type in one of the price ranges.

        An empty list of ranges matches every price.
        """
        ...

    async def count_events(
        self, ranges: Sequence[PriceRange], excluded_ids: Collection[str] = ()
    ) -> int:
        """Count the events on sale that have a ticket type in one of the price ranges."""
        ...

    async def sample_changed_event_ids(self, since: datetime, limit: int) -> Collection[str]:
        """Return a random sample of the events on sale whose stock has changed since a time."""
        ...

    async def stock_totals(self) -> Mapping[str, int]:
        """Return the free, held, allotted and sold ticket counts over all types on sale."""
        ...


class Allotments(Protocol):
    """The repository of allotments. Only `Stock` may save them."""

    resale_poller: Poller

    async def get_many(self, allotment_ids: Collection[str]) -> Sequence[Allotment]:
        """Return the allotments with these IDs, omitting deleted ones."""
        ...

    async def list_by_owners(
        self, owner_ids: Collection[str], type_ids: Collection[str]
    ) -> Sequence[Allotment]:
        """Return these owners' allotments of these ticket types, oldest first."""
        ...

    async def oldest_listed(self, type_id: str, limit: int) -> Sequence[Allotment]:
        """Return the tickets that are listed for resale and are neither offered nor ordered."""
        ...

    async def totals(self, event_id: str) -> Sequence[tuple[str, int, int, int]]:
        """Return the ID, `allotted`, `listed` and `awaiting_resale` of an event's ticket types."""
        ...

    async def save(self, allotment: Allotment) -> None:
        """Store an allotment, or delete it if it is closed and no refund depends on it."""
        ...


class Orders(Protocol):
    """The repository of orders. Tickets are stored inside their order."""

    booking_poller: Poller
    hold_poller: Poller
    refund_poller: Poller

    async def get(self, order_id: str) -> Order | None: ...
    async def find_by_ticket(self, ticket_id: str) -> Order | None: ...
    async def find_by_payment(self, payment_id: str) -> Order | None: ...
    async def insert(self, order: Order) -> None: ...

    async def try_set_session(self, order_id: str, checkout: Checkout) -> bool:
        """Store an order's Checkout Session. Return False if it has another one, or has ended."""
        ...

    async def try_postpone_session(
        self, order_id: str, *, ends_at: datetime, held_until: datetime
    ) -> bool:
        """Move the expiry of a Checkout Session that does not exist yet, and extend the hold.

        Returns:
            False if the order has a session, or the release of its tickets has started.
        """
        ...

    async def try_end_without_session(self, order_id: str) -> bool:
        """Prevent an order from getting a Checkout Session. Return False if it already has one."""
        ...

    async def save(self, order: Order) -> None: ...
    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        """Make an unpaid order's ticket reservation expire no later than `until`.

        Returns:
            False if the order is not pending, or if `unless_extended` is set and `extend_hold` has
                been applied to the order.
        """
        ...

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        """Keep an unpaid order's tickets reserved at least until `until`.

        Returns:
            False if the order is not pending, or the release of its tickets has started.
        """
        ...

    async def expire_holds(self, *event_ids: str) -> None:
        """Schedule the cancellation of events' unpaid orders, unless a payment is processing."""
        ...

    async def expire_holds_with_delayed_methods(self, event_id: str) -> None:
        """Apply `expire_holds` to the orders whose payment page offers delayed payment methods."""
        ...

    async def last_order_at(self, event_id: str) -> datetime | None:
        """Return when an event's latest order was placed, or None if it has none."""
        ...

    async def currency(self, event_id: str) -> str | None:
        """Return the currency of an event's orders, ``None`` if it has none."""
        ...

    async def has_used_tickets(self, ticket_type: TicketType) -> bool:
        """Return whether any ticket of a ticket type has been checked in."""
        ...

    async def count_unpaid_tickets(self, user_id: str) -> int:
        """Return the number of tickets in a user's pending orders."""
        ...

    async def find_unpaid(self, purchase_digest: str) -> Order | None:
        """Return the unpaid order whose checkout request has this hash, or None."""
        ...

    def prefetching(self, user_id: str, event_id: str, /) -> AbstractContextManager[None]:
        """Return a context manager that registers a buyer as waiting to place an order.

        Checkouts that share a transaction then load all waiting buyers' orders in one query.
        """
        ...

    async def list_by_buyer_and_event(self, user_id: str, event_id: str) -> Sequence[Order]:
        """Return a buyer's pending, completed and abandoned orders for an event.

        The result also has the other users' orders from which the buyer has received tickets,
        reduced to those tickets. Such a partial order must not be stored.

        Concurrent transactions that call this for the same event conflict, and one is retried.
        """
        ...

    async def link_mailbox(self, user_id: str, mailbox_id: str) -> None:
        """Count the tickets that a user receives towards the limits of a mailbox's guest buyers."""
        ...

    async def list_holding_tables(self, zone_id: str) -> Sequence[Order]:
        """Return the orders that hold a table in a zone, including the current transaction's."""
        ...

    async def list_with_zero_price_tickets(self, user_id: str) -> Sequence[Order]:
        """Return the orders in which a user holds unused zero-price tickets."""
        ...

    async def tickets(
        self, user_id: str, event_id: str | None, window: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a page of the tickets that a user holds, newest order first, and the total count.

        If `event_id` is set, only tickets for that event are included.
        """
        ...

    async def has_other_tickets(self, order: Order, user_id: str | None = None) -> bool:
        """Return whether a user, by default the payer, holds tickets in the event's other orders.

        Used tickets and tickets that are listed for resale count too.
        """
        ...

    async def event_ids(self, user_id: str) -> Collection[str]:
        """Return the IDs of the events for which a user has valid or used tickets."""
        ...

    async def list_with_sold_tickets(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        """Return orders with sold tickets of a type, or returned ones that retain money."""
        ...

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        """Claim an order for background processing.

        Other workers skip it until the claim expires.
        `due` selects an expired unpaid order ("hold") or an order awaiting a refund ("refund").
        """
        ...

    async def count_holds_expiring_before(self, since: datetime) -> int:
        """Count the pending orders whose hold expires before the given time."""
        ...

    async def list_by_user(self, user_id: str, window: Window) -> Sequence[Order]:
        """Return a page of a user's orders, oldest first."""
        ...

    def iter_by_event(self, event_id: str) -> AsyncIterator[Order]:
        """Return an event's orders."""
        ...

    def iter_generations(self, event_id: str) -> AsyncIterator[tuple[str, int]]:
        """Yield the ID and the generation of each ticket of an event."""
        ...

    async def anonymize_buyer(self, user_id: str) -> Sequence[tuple[Order, Order]]:
        """Anonymize a user's orders, and schedule the cancellation of the unpaid ones.

        Returns:
            Each order before and after the change. The transaction's write limit can leave some
                for the next call.
        """
        ...


class Ledger(Protocol):
    """The double-entry ledger of payments and refunds."""

    async def append(self, order: Order, amounts: Mapping[str, int], at: datetime) -> None:
        """Store the ledger entry for a change of an order. The amounts by account sum to zero."""
        ...

    async def sample_recent_event_ids(self, since: datetime, limit: int) -> Collection[str]:
        """Return up to `limit` IDs of events that have ledger entries since the given time."""
        ...

    async def balances(self, event_id: str) -> Mapping[str, int]:
        """Return the balance of each ledger account for an event, in minor units."""
        ...


class HourlyCounters(Protocol):
    """Counters that start at zero every hour."""

    async def add(self, key: str, amount: int, now: datetime) -> int:
        """Increase a counter in the caller's transaction, and return its new value."""
        ...

    async def reset(self, key: str, now: datetime) -> None:
        """Set a counter to zero."""
        ...


class PromoCodeCounter(Protocol):
    """Counts the uses of an order's promo code. The `promo_codes` package implements it."""

    async def apply(self, before: Order | None, after: Order) -> bool:
        """Update the code's counters. Return False, and change nothing, if it cannot be used."""
        ...

    async def revert(self, before: Order | None, after: Order) -> None:
        """Undo a successful `apply` of the current transaction."""
        ...


class OfferTracker(Protocol):
    """Follows the orders that take waiting list offers. `waiting_list` implements it."""

    async def record(
        self, before: Order | None, after: Order, offer_type_ids: Collection[str]
    ) -> None:
        """Update the buyer's entries. `offer_type_ids` are the types whose offers were taken."""
        ...


class OrderObserver(Protocol):
    """Follows every change to orders that affects their tickets. `webhooks` implements it."""

    async def record(self, changes: Sequence[tuple[Order | None, Order]]) -> None:
        """Receive the old and new state of orders, in the writer's transaction."""
        ...


class Bars(Protocol):
    """Checks people against the barred list of an event's creator. `barred_list` implements it."""

    async def covers(self, event: Event, user_id: str, email: str, /) -> bool:
        """Return whether an account or an address is barred from an event.

        If `email` is empty, the stored address of the account or of the guest's link is used.
        """
        ...

    async def covers_holder(self, event: Event, order: Order, ticket: Ticket, /) -> bool:
        """Return whether the holder of a ticket is barred from its event."""
        ...

    async def error_for(self, event: Event, user_id: str, /, *, is_proven: bool) -> Exception:
        """Return the error for a caller whom a bar covers.

        An account whose address is not proven is asked to verify it, unless the bar is its own.
        """
        ...

    async def list_tickets(
        self, event_id: str, event: Event, reader_id: str, /
    ) -> Sequence[BarredTicket]:
        """Return the tickets of barred holders, as one of the event's organizers may see them."""
        ...


class GuestIds(Protocol):
    """Derives the keyed hashes and tokens of guest buyers. `guest_checkout` implements it."""

    def mailbox_id(self, email: str) -> str:
        """Return the ID by which the limits of an address are counted."""
        ...

    def link_token(self, link: GuestLink) -> str:
        """Return the token that opens a link."""
        ...

    def link(self, token: str) -> tuple[str, int] | None:
        """Return the ID and the generation in a link's token, or None for any other token."""
        ...


class GuestHoldings(PersonalData, Protocol):
    """What a feature stores under the ID of a guest buyer's order or link."""

    async def claim(self, guest_id: str, user_id: str) -> None:
        """Move it to an account, in the caller's transaction."""
        ...


class GuestAudience(Protocol):
    """Lets the audiences of organizers follow the addresses of guest buyers (ADR 125)."""

    async def correct(self, order_id: str, email: str) -> None:
        """Move an order's consent to a corrected address, in the caller's transaction."""
        ...

    async def claim(self, email: str, user_id: str) -> None:
        """Link the contacts of a verified address to its account."""
        ...

    async def retain_visit(self, guest_id: str, event_id: str, email: str) -> None:
        """Remember a subscriber's visit, in the transaction that then erases the address."""
        ...

    async def erase(self, order_id: str) -> None:
        """Erase an order's consent at the buyer's request, in the caller's transaction."""
        ...

    async def export(self, guest_id: str) -> Sequence[Mapping[str, object]]:
        """Return the consent that was given with a guest buyer's order."""
        ...
