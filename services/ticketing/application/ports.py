"""What the use cases need from outside."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol

import msgspec
from msgspec.structs import replace

from services.contracts.errors import NotFoundError
from services.contracts.messages import Message, TicketTypeDeleted
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.ticketing.application import outgoing_messages
from services.ticketing.domain import orders
from services.ticketing.domain.events import Event, User
from services.ticketing.domain.orders import (
    Checkout,
    Due,
    Order,
    Payment,
    StockChange,
    Ticket,
    TicketStatus,
)
from services.ticketing.domain.ticket_types import TicketType


class Events(Replica[Event], Protocol):
    """The copies of events."""

    async def lock(self, event_id: str) -> Event | None:
        """Return an event that nobody else changes before the running transaction has ended."""
        ...

    async def set_buyer_limit(self, event_id: str, limit: int) -> None: ...

    async def forget_user(self, user_id: str) -> Collection[str]:
        """Take somebody's name off the events that they made or collaborate on.

        Returns:
            The cancelled ones that they made.
        """
        ...


class NewEvents(Protocol):
    """Events that no message has told of yet."""

    async def get(self, event_id: str) -> Event | None:
        """Return an event, ``None`` if there is none.

        Raises:
            UnavailableError: nobody can tell now.
        """
        ...


class PriceRange(msgspec.Struct, frozen=True):
    """Prices of one currency, in its minor unit."""

    currency: str
    least: int
    most: int


class Rates(Protocol):
    """What prices in one currency are in others."""

    def ranges(self, least: float, most: float | None, currency: str) -> Sequence[PriceRange]:
        """Return a range of prices, in the major unit of its currency, in each currency."""
        ...


class TicketTypes(Protocol):
    """The stored ticket types, and how many tickets there are of each."""

    async def get(self, type_id: str) -> TicketType | None:
        """Return a type, ``None`` where there is none or it was withdrawn."""
        ...

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return the types that there are, by id."""
        ...

    async def look(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Do what `get_many` does, for many callers at once."""
        ...

    async def of_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's types, the first made first."""
        ...

    async def every(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's types, withdrawn ones among them."""
        ...

    async def insert(self, ticket_type: TicketType) -> None: ...
    async def save(self, ticket_type: TicketType) -> None: ...
    async def repriced(self, now: datetime) -> TicketType | None:
        """Return a type whose price or availability has changed since it was last saved."""
        ...

    async def take(self, change: StockChange) -> bool:
        """Count tickets as held and sold; ``False``: not that many are on sale, in that version."""
        ...

    async def set_open(self, event_id: str, *, is_open: bool) -> None:
        """Open or close the sale of an event."""
        ...

    async def close(self, type_ids: Collection[str], ticket_status: TicketStatus) -> None:
        """Have all good tickets of some types taken back and paid back, in the background."""
        ...

    async def closing(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        """Return types whose tickets are being taken back, each with the status these get."""
        ...

    async def closing_status(self, type_id: str) -> TicketStatus | None:
        """Return the status that a type's tickets are about to get, ``None`` if they stay good."""
        ...

    async def closed(self, type_id: str) -> None:
        """Note that all tickets of a type were taken back."""
        ...

    async def events_priced(self, ranges: Sequence[PriceRange], asked: Window) -> Sequence[str]:
        """Return ids of events on sale that have a type in one of the ranges.

        Without ranges, any price is in them.
        """
        ...

    async def count_events(self, ranges: Sequence[PriceRange]) -> int:
        """Return how many events `events_priced` has in all."""
        ...

    async def places(self) -> Mapping[str, int]:
        """Return how many places of what is on sale are free, held and sold."""
        ...


class Orders(Protocol):
    """The stored orders with their tickets."""

    async def get(self, order_id: str) -> Order | None: ...
    async def of_ticket(self, ticket_id: str) -> Order | None: ...
    async def of_payment(self, payment_id: str) -> Order | None: ...
    async def insert(self, order: Order) -> None: ...

    async def set_payment_url(self, order_id: str, url: str) -> None: ...

    async def save(self, order: Order) -> None: ...
    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        """Have the hold of an unpaid order end earlier; return whether it does."""
        ...

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        """Have the hold of an unpaid order end later; ``False`` if it is being ended."""
        ...

    async def end_holds(self, event_id: str) -> None:
        """Make an event's unpaid orders due at once, but for those whose money is on its way."""
        ...

    async def currency(self, event_id: str) -> str | None:
        """Return the currency of an event's orders, ``None`` if it has none."""
        ...

    async def has_used(self, ticket_type: TicketType) -> bool:
        """Tell whether somebody was let in with a ticket of a type."""
        ...

    async def unpaid(self, user_id: str) -> int:
        """Return how many tickets somebody may still pay."""
        ...

    async def unpaid_of(self, request: str) -> Order | None:
        """Return the unpaid order that such a request made, for many callers at once."""
        ...

    def prefetching(self, user_id: str, event_id: str, /) -> AbstractContextManager[None]:
        """Include this buyer when `of_buyer` prefetches orders for a group commit."""
        ...

    async def of_buyer(self, user_id: str, event_id: str) -> Sequence[Order]:
        """Return a buyer's pending, completed and abandoned orders for an event.

        Concurrent transactions that call this for the same event conflict, and one is retried.
        """
        ...

    async def with_free_tickets(self, user_id: str) -> Sequence[Order]:
        """Return a buyer's orders that contain unused free tickets."""
        ...

    async def tickets(
        self, user_id: str, event_id: str | None, asked: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a part of somebody's tickets, the last bought first, and how many there are."""
        ...

    async def has_others(self, order: Order) -> bool:
        """Tell whether a buyer has good or used tickets for the same event by other orders."""
        ...

    async def event_ids(self, user_id: str) -> Collection[str]:
        """Return the events that somebody has good tickets of."""
        ...

    async def admit(self, ticket_id: str, at: datetime, key: str | None) -> bool:
        """Note that somebody is let in with a ticket; ``False`` unless it was good until now."""
        ...

    async def sold(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        """Return orders with tickets of a type that are good, or were until they were used."""
        ...

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        """Return an order that has to be looked after; nobody else gets it for a while."""
        ...

    async def overdue(self, since: datetime) -> int:
        """Return how many holds were over before a moment and are still there."""
        ...

    async def of_user(self, user_id: str, asked: Window) -> Sequence[Order]:
        """Return somebody's orders, the first first."""
        ...

    def of_event(self, event_id: str) -> AsyncIterator[Order]:
        """Return an event's orders."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Take somebody's name off their orders, end unpaid ones, and return how many there are."""
        ...


class Ledger(Protocol):
    """What was moved between accounts, by order."""

    async def append(self, order: Order, moved: Mapping[str, int], at: datetime) -> None:
        """Store what a change of an order moved; the amounts sum to zero."""
        ...

    async def recent_events(self, since: datetime, limit: int) -> Collection[str]:
        """Return events for which money moved lately."""
        ...

    async def balances(self, event_id: str) -> Mapping[str, int]:
        """Return an event's accounts."""
        ...


class News(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Something that the payment provider told.

    Args:
        id: the provider's; the same news has the same.
        order_id: the order that it is about, empty where only the payment is named.
        payment: what it says of the order's money.
    """

    id: str
    order_id: str = ""
    payment: Payment


class ProviderNews(Protocol):
    """What the provider told, stored until it has had its effect."""

    async def add(self, news: News) -> bool:
        """Store news; ``False`` if it came before."""
        ...

    async def done(self, news_id: str) -> None:
        """Note that news has had its effect."""
        ...

    async def claim(self) -> News | None:
        """Return news that waits for its effect; nobody else gets it for a while."""
        ...


class PaymentProvider(Protocol):
    """What takes money for us."""

    def min_charge(self, currency: str) -> int:
        """Return the least that it charges, in the currency's minor unit."""
        ...

    async def open(self, order: Order, cancel_url: str) -> Checkout:
        """Return the page on which an order is paid; for the same order it is the same.

        `cancel_url` is where it sends a buyer who gives up.

        Raises:
            ConflictError: it takes no such payment.
            UnavailableError: it does not answer.
        """
        ...

    async def end(self, order: Order, cancel_url: str) -> Payment:
        """Have an order's page end, unless somebody has paid on it, and return what is known.

        `cancel_url` is as in `open`, in case that nobody knows whether the page was ever made.

        Raises:
            UnavailableError: the provider does not answer.
        """
        ...

    async def refund(self, order: Order) -> Payment:
        """Pay back what an order owes, once however often it is called, and return what is known.

        Raises:
            UnavailableError: the provider does not answer, or cannot now.
        """
        ...

    def read(self, body: bytes, signature: str) -> News | None:
        """Return what a message of the provider says, ``None`` if it is of no use here.

        Raises:
            InvalidError: it is not the provider's, or too old.
        """
        ...


class CancelLinks(Protocol):
    """Links by which only the buyer can give an order up."""

    def make(self, order: Order) -> str:
        """Return the link of an order, into which the provider fills the id of its page."""
        ...

    def order_id(self, token: str) -> str | None:
        """Return the order of a link's token, ``None`` if it is not one of ours."""
        ...


class ReturnAddresses(Protocol):
    """Where buyers may be sent back to."""

    def checked(self, address: str) -> str:
        """Return an address, or the app's first page in place of one on a foreign host."""
        ...


@dataclass(frozen=True, kw_only=True)
class Ports:
    """What all use cases stand on; each class of them extends it."""

    events: Events
    users: Replica[User]
    types: TicketTypes
    orders: Orders
    ledger: Ledger
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def event(self, event_id: str, user_id: str | None) -> Event:
        """Return an event on behalf of a user.

        Raises:
            NotFoundError: the event is unknown, or is a draft that the user cannot see.
        """
        event = await self.events.get(event_id)
        if event is None or event.is_hidden_from(user_id):
            raise NotFoundError("no such event")
        return event

    async def store(
        self,
        before: Order | None,
        changed: Order,
        *messages: Message,
        seen: Collection[TicketType] = (),
    ) -> bool:
        """Store an order with what follows for stock and ledger; in the caller's transaction.

        Args:
            before: the order as it is stored, ``None`` for a new one.
            changed: the order as it is to be.
            messages: what others are told of it.
            seen: the types as a new order was made of them; it is not stored if one has changed.

        Returns:
            ``False``: there are not that many tickets, and nothing is changed.
        """
        taken: list[StockChange] = []
        versions = {one.id: one.version for one in seen}
        for change in orders.stock_changes(before, changed):
            if not await self.types.take(replace(change, version=versions.get(change.type_id))):
                for one in taken:
                    await self.types.take(replace(one, held=-one.held, sold=-one.sold))
                return False
            taken.append(change)
        if before is None:
            await self.orders.insert(changed)
        else:
            await self.orders.save(changed)
        if moved := orders.bookings(before, changed):
            await self.ledger.append(changed, moved, self.clock())
        if messages:
            await self.outbox.append(*messages, key=changed.id, version=changed.version)
        return True

    async def keep_event(self, event_id: str, event: Event, version: int) -> Event | None:
        """Store a copy as `Replica.put` does, without those who have left since it was told."""
        gone = await self.users.deleted(event.creator_id, *(event.collaborator_ids or ()))
        return await self.events.put(event_id, event.without(gone), version)

    async def pay_back(self, event_id: str, ticket_status: TicketStatus) -> None:
        """Have all tickets of an event taken back and paid back, in the background."""
        types = await self.types.every(event_id)
        await self.types.close([one.id for one in types], ticket_status)

    async def save_type(self, ticket_type: TicketType) -> TicketType:
        """Store the next version of a ticket type and publish it, in the caller's transaction."""
        changed = replace(ticket_type, version=ticket_type.version + 1)
        await self.types.save(changed)
        message = outgoing_messages.type_updated(changed, self.clock())
        await self.outbox.append(message, key=changed.id, version=changed.version)
        return changed

    async def remove(self, ticket_type: TicketType) -> None:
        """Take a type off the lists for good and tell of it; in the caller's transaction."""
        version = ticket_type.version + 1
        gone = replace(ticket_type, is_open=False, is_withdrawn=True, version=version)
        await self.types.save(gone)
        message = TicketTypeDeleted(ticket_type_id=gone.id)
        await self.outbox.append(message, key=gone.id, version=version)
