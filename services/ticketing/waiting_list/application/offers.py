"""The background job that makes offers, expires them, and closes waiting lists.

The job derives its work from the stock and the entries, so the code that frees a ticket does not
need to know about it. Every step reads its data again in a transaction that writes the ticket type.
Pods that take the same step therefore conflict, and the retry finds nothing left to do.
"""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter, Gauge
from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.ticketing.core.application.ports import (
    Bars,
    Events,
    Orders,
    SellerApprovals,
    TicketTypes,
)
from services.ticketing.core.domain import buyer_limits
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.ticket_types import MAX_TYPES, TicketType
from services.ticketing.waiting_list.application.attempts import attempt
from services.ticketing.waiting_list.application.entry_writer import EntryWriter
from services.ticketing.waiting_list.application.first_chance import FirstChance
from services.ticketing.waiting_list.domain.entries import (
    ACTIVE,
    Entry,
    Outcome,
    exceeds_quantity,
    is_list_closed,
    is_sale_closed,
    offer_expiry,
    offerable,
)
from services.ticketing.waiting_list.storage import MongoWaitingList

# The most entries that one transaction changes. Checkouts of the event wait for that transaction.
BATCH: Final = 20

OFFERS = Counter("eventonight_waiting_list_offers_total", "Offers made to waiting list entries.")
WAITING = Gauge(
    "eventonight_waiting_list_tickets",
    "Tickets that the users on all waiting lists want, not counting current offers.",
)


@dataclass(frozen=True, kw_only=True)
class OfferJob:
    """Serves the waiting lists of all events, round robin."""

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    entries: MongoWaitingList
    entry_writer: EntryWriter
    first_chance: FirstChance
    bars: Bars
    restrictions: Restrictions
    seller_approvals: SellerApprovals
    requires_seller_approval: bool
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Serve the waiting lists until cancelled."""
        await self.entries.poller.run(self.process_next)

    async def process_next(self) -> bool:
        """Process one batch for each event that needs it. Return whether any entry changed."""
        ticket_types = await self.entries.types_with_active_entries()
        WAITING.set(sum(ticket_type.waiting for ticket_type in ticket_types))
        changed = await self.first_chance.process_next(ticket_types)
        if not ticket_types:
            return changed > 0
        types_by_event = defaultdict(list)
        for ticket_type in ticket_types:
            types_by_event[ticket_type.event_id].append(ticket_type)
        events = await self.events.get_many(list(types_by_event))
        for event_id, event_types in sorted(types_by_event.items()):
            changed += await self._process_event(event_id, events.get(event_id), event_types)
        for entry in await self.entries.list_expired_offers(self.clock(), BATCH):
            changed += await attempt(self.transaction, partial(self._expire_offer, entry.id))
        return changed > 0

    async def _process_event(
        self, event_id: str, event: Event | None, ticket_types: Sequence[TicketType]
    ) -> int:
        changed = 0
        for ticket_type in ticket_types:
            if self._closing_outcome(ticket_type, event):
                changed += await attempt(
                    self.transaction, partial(self._close, event_id, ticket_type.id)
                )
        # Most passes end with this check, which takes no lock.
        if event is not None and await self._next_party(event_id, event, ticket_types):
            offered = await attempt(self.transaction, partial(self._serve, event_id))
            OFFERS.inc(offered)
            changed += offered
        for ticket_type in ticket_types:
            may_be_outdated = ticket_type.declined or (
                ticket_type.waiting and offerable(ticket_type)
            )
            if (
                may_be_outdated
                and await self.entries.declined_by_all(ticket_type.id) != ticket_type.declined
            ):
                changed += await attempt(
                    self.transaction, partial(self._update_declined, event_id, ticket_type.id)
                )
        return changed

    async def _update_declined(self, event_id: str, type_id: str) -> int:
        """Release the tickets that every waiting party has passed on, or hold them back again."""
        await self.entries.set_declined(type_id, await self.entries.declined_by_all(type_id))
        if capacity := (await self._get_type(event_id, type_id)).event_capacity:
            await self.ticket_types.set_event_capacity(event_id, capacity)
        return 1

    def _closing_outcome(self, ticket_type: TicketType, event: Event | None) -> Outcome | None:
        if event is None or is_sale_closed(ticket_type, event, self.clock()):
            return "sale-closed"
        if ticket_type.waiting and is_list_closed(event, self.clock()):
            return "list-closed"
        return None

    async def _close(self, event_id: str, type_id: str) -> int:
        ticket_type = await self._get_type(event_id, type_id)
        outcome = self._closing_outcome(ticket_type, await self.events.get(event_id))
        if outcome is None:
            return 0
        # When only the list closes, the current offers stay valid until they expire.
        entries = await self.entries.list_by_type(
            type_id, ACTIVE if outcome == "sale-closed" else ["waiting"], BATCH
        )
        for entry in entries:
            await self.entry_writer.close(entry, self.clock(), outcome)
        return len(entries)

    async def _expire_offer(self, entry_id: str) -> int:
        now = self.clock()
        entry = await self.entries.get(entry_id)
        if entry is None or entry.state != "offered" or (entry.offer_expires_at or now) > now:
            return 0
        ticket_type = await self._get_type(entry.event_id, entry.type_id)
        event = await self.events.get(entry.event_id)
        is_paused = event is not None and await self._is_paused(ticket_type, event)
        if is_paused or exceeds_quantity(entry, ticket_type):
            # The user could not buy, and must not lose their place for that reason.
            await self.entry_writer.write(entry, entry.requeued(), "offer-withdrawn")
        elif entry.party_size:
            await self.entry_writer.write(entry, entry.after_smaller_offer(), "offer-withdrawn")
        else:
            await self.entry_writer.write(entry, entry.ended("expired", now), "offer-expired")
        return 1

    async def _get_type(self, event_id: str, type_id: str) -> TicketType:
        ticket_types = await self.ticket_types.list_all_by_event(event_id)
        return next(item for item in ticket_types if item.id == type_id)

    async def _serve(self, event_id: str) -> int:
        event = await self.events.get(event_id) or Event()
        offered = 0
        for _ in range(BATCH):
            ticket_types = await self.ticket_types.list_all_by_event(event_id)
            entry = await self._next_party(event_id, event, ticket_types)
            if entry is None:
                break
            left = entry.ended("left", self.clock())
            is_suspended = entry.user_id in self.restrictions.active.suspended_users
            is_barred = await self.bars.covers(event, entry.guest_id or entry.user_id, "")
            if is_suspended or is_barred or await self.users.is_deleted(entry.user_id):
                await self.entry_writer.write(entry, left)
                continue
            if await self._exceeds_buyer_limit(entry, event, ticket_types):
                await self.entry_writer.write(entry, left, "buyer-limit")
                continue
            ticket_type = next(item for item in ticket_types if item.id == entry.type_id)
            await self._offer(entry, ticket_type, event)
            offered += 1
        return offered

    async def _offer(self, entry: Entry, ticket_type: TicketType, event: Event) -> None:
        count = offerable(ticket_type) + (entry.quantity if entry.state == "offered" else 0)
        expires_at = offer_expiry(ticket_type, event, self.clock())
        if count < entry.wanted:
            # A top-up renews the deadline only if it completes the offer, which can cost the place.
            expires_at = entry.offer_expires_at or expires_at
        await self.entry_writer.offer(entry, entry.offered(expires_at, count), ticket_type)

    async def _exceeds_buyer_limit(
        self, entry: Entry, event: Event, ticket_types: Sequence[TicketType]
    ) -> bool:
        """Return whether the user's tickets and other offers leave no room for this entry."""
        orders = await self.orders.list_by_buyer_and_event(entry.user_id, entry.event_id)
        counts = buyer_limits.count_tickets(orders)
        window = Window(MAX_TYPES, 0)
        for own in await self.entries.list_by_user(entry.user_id, entry.event_id, window):
            # An offer for the same place on another list is an alternative, not an addition.
            if own.state == "offered" and own.number != entry.number:
                counts[own.type_id] += own.quantity
        counts[entry.type_id] += entry.wanted
        excess = buyer_limits.find_count_excess(counts, {entry.type_id}, event, ticket_types)
        return excess is not None

    async def _next_party(
        self, event_id: str, event: Event, ticket_types: Sequence[TicketType]
    ) -> Entry | None:
        """Return the entry of an event that gets tickets next, if any can be offered."""
        counts = {
            ticket_type.id: quantity
            for ticket_type in ticket_types
            if (quantity := offerable(ticket_type))
            and not ticket_type.awaits_waiting_lists
            and not self._closing_outcome(ticket_type, event)
            and not await self._is_paused(ticket_type, event)
        }
        return await self.entries.next_to_serve(event_id, counts)

    async def _is_paused(self, ticket_type: TicketType, event: Event) -> bool:
        """Return whether a checkout would be rejected now, although the sale can resume."""
        if ticket_type.sale_start is not None and self.clock() < ticket_type.sale_start:
            return True
        if self.restrictions.active.stops_sales(ticket_type.event_id, event.creator_id):
            return True
        needs_approval = self.requires_seller_approval and ticket_type.is_paid
        return needs_approval and await self.seller_approvals.is_denied(event.creator_id)
