"""Joining, leaving and reading waiting lists."""

import asyncio
import uuid
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError, RefusedError
from services.contracts.guest_buyers import is_guest_buyer, order_id_of
from services.kit import audit
from services.kit.http.paging import Page, Window, page_from_lookahead, page_from_total
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import (
    Bars,
    Events,
    EventTransaction,
    GuestIds,
    Orders,
    TicketTypes,
)
from services.ticketing.core.domain import buyer_limits, emails
from services.ticketing.core.domain.events import Event, User, check_sales_allowed, is_visible
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.core.domain.ticket_types import MAX_TYPES, TicketType
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.waiting_list.application.entry_writer import EntryWriter
from services.ticketing.waiting_list.domain.entries import (
    ACTIVE,
    DAILY_JOINS,
    Entry,
    EntryTotal,
    check_joinable,
    find_daily_limit,
    find_offer_limit,
    offerable,
)
from services.ticketing.waiting_list.storage import MongoWaitingList

# Covers a user's active entries for one event, and the entries that count for the daily limit.
OWN_ENTRIES: Final = Window(MAX_TYPES + DAILY_JOINS, 0)
# Further joins wait in memory. A join adds three commands to the group commit, so a larger group
# would lock the ticket type for too long, and delay the checkouts and payments in a rush.
MAX_CONCURRENT_JOINS: Final = 8


class OwnEntry(NamedTuple):
    """An entry with its place in the list. `position` is None unless the entry is waiting.

    A guest buyer also gets their `email`, and the `link_token` that opens the entry.
    """

    entry: Entry
    position: int | None
    email: str | None = None
    link_token: str | None = None


class Overview(NamedTuple):
    """A page of an event's active entries with their users, and the totals of all pages."""

    page: Page[tuple[Entry, User]]
    ticket_types: Sequence[TicketType]
    totals: Sequence[EntryTotal]


@dataclass(frozen=True, kw_only=True)
class WaitingListUseCases:
    """The requests of members and organizers.

    Args:
        join_transaction: the group commit of the checkouts. Joins come in a rush when an event
            sells out, and write the same ticket type.
    """

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    entries: MongoWaitingList
    entry_writer: EntryWriter
    restrictions: Restrictions
    outbox: Outbox
    read_audit: audit.ReadAudit
    transaction: Transaction
    join_transaction: EventTransaction
    require_verified_email: bool
    guest_links: MongoGuestLinks
    guest_ids: GuestIds
    bars: Bars
    clock: Clock = utc_now
    _slots: asyncio.Semaphore = field(
        default_factory=lambda: asyncio.Semaphore(MAX_CONCURRENT_JOINS)
    )

    async def join(
        self, caller: Identity, type_id: str, quantity: int, language: str = "en"
    ) -> OwnEntry:
        """Add the caller to a ticket type's list. Repeating the request returns the same entry.

        Raises:
            ForbiddenError: the caller is a service, is barred, or has an unverified address.
            NotFoundError: the ticket type is unknown or hidden.
            InvalidError: the quantity is impossible.
            ConflictError: the type is not sold out, the list is closed, the caller already waits
                for another quantity, or a buyer limit is exceeded.
            TooManyRequestsError: the caller has joined too often or left too many offers unused,
                or the database is overloaded.
        """
        user_id = caller.as_user()
        if self.require_verified_email or is_guest_buyer(user_id):
            caller.check_verified_email()
        link = None
        if is_guest_buyer(user_id):
            # The checkout finds an offer by the ID under which the buyer orders.
            user_id = self.guest_ids.mailbox_id(caller.email)
            link = GuestLink(
                id=f"entry_{uuid.uuid4()}",
                event_id="",
                email=caller.email,
                language=emails.valid_language(language),
            )
        async with self._slots:
            return await self._join(user_id, caller, type_id, quantity, link)

    async def _join(
        self, user_id: str, caller: Identity, type_id: str, quantity: int, link: GuestLink | None
    ) -> OwnEntry:
        ticket_type, event = await self._get_visible(type_id, user_id)
        check_sales_allowed(ticket_type.event_id, event, self.restrictions.active)
        check_joinable(ticket_type, event, quantity, self.clock())
        if await self.users.is_deleted(user_id):
            raise NotFoundError("no such user")
        if await self.bars.covers(event, user_id, caller.email):
            raise await self.bars.error_for(event, user_id, is_proven=caller.has_verified_email)
        add = partial(self._add, user_id, ticket_type, event, quantity, link)
        with self.orders.prefetching(user_id, ticket_type.event_id):
            result = await self.join_transaction(ticket_type.event_id, add)
        if isinstance(result, RefusedError):
            raise result
        if offerable(ticket_type) or ticket_type.declined:
            self.entries.poller.wake()
        return await self._with_position(result)

    async def _get_visible(self, type_id: str, user_id: str) -> tuple[TicketType, Event]:
        ticket_type = (await self.ticket_types.get_many_batched([type_id])).get(type_id)
        if ticket_type is not None and not ticket_type.is_hidden:
            event = await self.events.get(ticket_type.event_id)
            active = self.restrictions.active
            if event is not None and is_visible(ticket_type.event_id, event, user_id, active):
                return ticket_type, event
        raise NotFoundError("no such ticket type")

    async def _add(
        self,
        user_id: str,
        ticket_type: TicketType,
        event: Event,
        quantity: int,
        link: GuestLink | None,
    ) -> Entry | RefusedError:
        """Store a new entry. An error is returned, because raising it would abort the group."""
        own_entries = await self.entries.list_by_user(user_id, ticket_type.event_id, OWN_ENTRIES)
        active = {entry.type_id: entry for entry in own_entries if entry.state in ACTIVE}
        if existing := active.get(ticket_type.id):
            return await self._repeat(existing, quantity, link)
        current = await self.ticket_types.current(ticket_type.id)
        if current is not None and current.available:
            return ConflictError("tickets of this type can be bought now", code="not-sold-out")
        # An entry and its copies share a number, and count once.
        places = {entry.number: entry for entry in active.values()}
        wanted = Counter({entry.type_id: entry.wanted for entry in places.values()})
        wanted[ticket_type.id] = quantity
        # This read locks the event's buyer limit, which also makes the entry's number unique.
        orders = await self.orders.list_by_buyer_and_event(user_id, ticket_type.event_id)
        counts = wanted + buyer_limits.count_tickets(orders)
        if error := await self._find_excess(ticket_type, event, counts):
            return error
        if offer_limit := find_offer_limit(own_entries, orders, self.clock()):
            return offer_limit
        if daily_limit := find_daily_limit(own_entries, self.clock()):
            return daily_limit
        entry = Entry(
            id=link.id if link else f"entry_{uuid.uuid4()}",
            event_id=ticket_type.event_id,
            type_id=ticket_type.id,
            user_id=user_id,
            quantity=quantity,
            state="waiting",
            number=await self.entries.last_number(ticket_type.event_id) + 1,
            joined_at=self.clock(),
            type_name=ticket_type.name,
            event_title=event.title,
            guest_id=link.user_id if link else None,
        )
        if link:
            await self.guest_links.insert(replace(link, event_id=entry.event_id))
        await self.entry_writer.add(entry)
        return entry

    async def _repeat(
        self, existing: Entry, quantity: int, link: GuestLink | None
    ) -> Entry | ConflictError:
        """Return the active entry if the same user asks for the same quantity again."""
        if link and (await self._link_of(existing) or link).email != link.email:
            message = "email: a similar address is already on this list"
            return ConflictError(message, code="already-waiting", field="email")
        if existing.wanted != quantity:
            message = f"quantity: you already wait for {existing.wanted}: leave the list first"
            return ConflictError(message, code="already-waiting", field="quantity")
        return existing

    async def _find_excess(
        self, ticket_type: TicketType, event: Event, counts: Counter[str]
    ) -> ConflictError | None:
        counted_types = [ticket_type]
        if len(counts) > 1:
            counted_types = list((await self.ticket_types.get_many(counts)).values())
        return buyer_limits.find_count_excess(counts, {ticket_type.id}, event, counted_types)

    async def leave(self, caller: Identity, type_id: str) -> None:
        """Remove the caller from a ticket type's list, and decline any offer. This is idempotent.

        Raises:
            ForbiddenError: the caller is a service.
        """
        user_id = caller.as_user()

        async def work() -> None:
            if entry := await self.entries.find_active(user_id, type_id):
                await self.entry_writer.write(entry, entry.ended("left", self.clock()))
                await self._end_copies(entry)

        await self.transaction(work)
        self.entries.poller.wake()

    async def _end_copies(self, entry: Entry) -> None:
        """End the waiting copies of an entry that has been given up or removed."""
        for own in await self.entries.list_by_user(entry.user_id, entry.event_id, OWN_ENTRIES):
            if not entry.is_copy and own.number == entry.number and own.state == "waiting":
                await self.entry_writer.write(own, own.ended("left", self.clock()))

    async def decline(self, caller: Identity, type_id: str) -> None:
        """Decline the caller's offer. After an offer of too few tickets, they keep their place.

        Raises:
            ForbiddenError: the caller is a service.
        """
        user_id = caller.as_user()

        async def work() -> None:
            entry = await self.entries.find_active(user_id, type_id)
            if entry is None or entry.state != "offered":
                return
            left = entry.ended("left", self.clock())
            await self.entry_writer.write(
                entry, entry.after_smaller_offer() if entry.party_size else left
            )

        await self.transaction(work)
        self.entries.poller.wake()

    async def list_own(
        self, caller: Identity, user_id: str, event_id: str | None, window: Window
    ) -> Page[OwnEntry]:
        """Return a page of the caller's entries: the active ones, and then the newest first.

        Raises:
            ForbiddenError: the caller is not that user.
        """
        caller.check_self(user_id)
        lookahead = Window(window.limit + 1, window.offset)
        entries = await self.entries.list_by_user(user_id, event_id, lookahead)
        return page_from_lookahead([await self._with_position(item) for item in entries], window)

    async def _with_position(self, entry: Entry) -> OwnEntry:
        position = await self.entries.position(entry) if entry.waiting else None
        if link := await self._link_of(entry):
            return OwnEntry(entry, position, link.email, self.guest_ids.link_token(link))
        return OwnEntry(entry, position)

    async def _link_of(self, entry: Entry) -> GuestLink | None:
        return await self.guest_links.get(order_id_of(entry.guest_id)) if entry.guest_id else None

    async def overview(self, caller: Identity, event_id: str, window: Window) -> Overview:
        """Return an event's active entries in order of joining, with the totals by ticket type.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event.
        """
        await self._check_seller(caller, event_id)
        await self.read_audit.record_view(caller, "event.view-waiting-list", event_id)
        entries = await self.entries.list_active(event_id, window)
        users = await self.users.get_many([entry.user_id for entry in entries])
        totals = await self.entries.totals(event_id)
        items = [(entry, users.get(entry.user_id, User())) for entry in entries]
        page = page_from_total(items, window, sum(total.entries for total in totals))
        types = await self.ticket_types.list_by_event(event_id)
        return Overview(page, [item for item in types if item.zone is None], totals)

    async def remove(self, caller: Identity, event_id: str, entry_id: str) -> None:
        """End an entry as the organizer, and notify its user. An ended entry is unchanged.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event, or the event has no such entry.
        """
        await self._check_seller(caller, event_id)

        async def work() -> None:
            entry = await self.entries.get(entry_id)
            if entry is None or entry.event_id != event_id:
                raise NotFoundError("no such waiting list entry")
            if entry.state in ACTIVE:
                await self.entry_writer.write(entry, entry.ended("left", self.clock()), "removed")
                await self._end_copies(entry)
                action = "event.remove-waiting-list-entry"
                await audit.record_team_action(self.outbox, caller, action, event_id)

        await self.transaction(work)
        self.entries.poller.wake()

    async def _check_seller(self, caller: Identity, event_id: str) -> None:
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
