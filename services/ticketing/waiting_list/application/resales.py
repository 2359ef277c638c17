"""Lists tickets for resale, refunds the resold ones, and returns the unsold ones."""

from dataclasses import dataclass
from functools import partial
from typing import Final, Literal

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import Message, ResaleUpdated
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Restrictions, Transaction
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Allotments, Events, Orders, TicketTypes
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain.check_ins import ticket_without_provisional
from services.ticketing.core.domain.events import Event, check_sales_allowed
from services.ticketing.core.domain.orders import Order, Ticket, has_entered
from services.ticketing.core.domain.stock import Allotment
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.waiting_list.application.attempts import attempt
from services.ticketing.waiting_list.application.entry_writer import EntryWriter
from services.ticketing.waiting_list.domain import resales
from services.ticketing.waiting_list.domain.entries import is_sale_closed
from services.ticketing.waiting_list.domain.resales import ResaleQuote
from services.ticketing.waiting_list.storage import MongoListings, MongoWaitingList

BATCH: Final = 20
log = logs.get(__name__)

RESALES = Counter(
    "eventonight_resales_total", "Listed tickets that were resold, and refunded to their payer."
)


@dataclass(frozen=True, kw_only=True)
class ResaleUseCases:
    """The holders' requests, and the background job that ends listings."""

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    allotments: Allotments
    listings: MongoListings
    entries: MongoWaitingList
    stock: Stock
    order_writer: OrderWriter
    entry_writer: EntryWriter
    restrictions: Restrictions
    transaction: Transaction
    clock: Clock = utc_now

    async def quote(self, caller: Identity, ticket_id: str) -> tuple[ResaleQuote, Ticket]:
        """Return the terms for listing the caller's ticket now. `list_ticket` has the errors."""
        order, ticket = await self._get_for_holder(caller, ticket_id)
        return await self._quote(order, ticket)

    async def _quote(self, order: Order, ticket: Ticket) -> tuple[ResaleQuote, Ticket]:
        """Return the terms, and the ticket without any provisional check-in."""
        now = self.clock()
        event = await self.events.get(order.event_id)
        ticket = ticket_without_provisional(order, ticket.id, event or Event(), now)
        stored = {
            item.id: item for item in await self.ticket_types.list_all_by_event(order.event_id)
        }
        in_orders = await self.listings.count_in_unpaid_orders(order.event_id)
        released = {item.id: item for item in resales.without_holds([*stored.values()], in_orders)}
        resales.check_listable(order, ticket, released.get(ticket.type_id), event, now)
        check_sales_allowed(order.event_id, event or Event(), self.restrictions.active)
        return resales.quote(order, ticket, stored[ticket.type_id], now), ticket

    async def list_ticket(
        self, caller: Identity, ticket_id: str, expected_refund: float | None = None
    ) -> None:
        """List the caller's ticket for resale, which makes it invalid. This is idempotent.

        Raises:
            ForbiddenError: the caller does not hold the ticket.
            NotFoundError: no such ticket.
            ConflictError: the ticket or its sale does not allow a listing, or the caller paid
                for the ticket and the refund is not `expected_refund`, in major units.
        """

        async def work() -> None:
            order, ticket = await self._get_for_holder(caller, ticket_id)
            if ticket.is_listed:
                return
            terms, ticket = await self._quote(order, ticket)
            if ticket.holder_id is None:
                resales.check_expected_refund(terms, expected_refund)
            listing = resales.new_listing(order, ticket, terms)
            await self.stock.save_allotments((None, listing))
            await self._write(order, resales.listed(order, ticket, listing, self.clock()))

        await self.transaction(work)
        self.entries.poller.wake()

    async def take_back(self, caller: Identity, ticket_id: str) -> None:
        """Make the caller's listed ticket valid again. A ticket that is not listed is unchanged.

        Raises:
            ForbiddenError: the caller does not hold the ticket.
            NotFoundError: no such ticket.
            ConflictError: another buyer is paying or has paid for the ticket.
        """

        async def work() -> None:
            order, ticket = await self._get_for_holder(caller, ticket_id)
            listing = await self._get_listing(ticket.allotment_id) if ticket.is_listed else None
            if ticket.resold_at or (listing and listing.is_resold):
                raise ConflictError("the ticket has been resold", code="already-resold")
            if listing is None:
                return
            if not listing.remaining:
                message = "another buyer is paying for the ticket: try again later"
                raise ConflictError(message, code="resale-in-progress")
            await self._withdraw_offer(listing)
            await self._write(order, resales.taken_back(order, ticket))

        await self.transaction(work)
        self.entries.poller.wake()

    async def _get_for_holder(self, caller: Identity, ticket_id: str) -> tuple[Order, Ticket]:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        caller.check_self(order.holder_of(ticket))
        return order, ticket

    async def _get_listing(self, listing_id: str | None) -> Allotment | None:
        return next(iter(await self.allotments.get_many([listing_id or ""])), None)

    async def _withdraw_offer(self, listing: Allotment) -> None:
        """End the offer that contains a listing. Its user waits in the old place again."""
        if listing.owner_id and (
            entry := await self.entries.find_offered(listing.owner_id, listing.type_id)
        ):
            await self.entry_writer.write(entry, entry.requeued(), "offer-withdrawn")

    async def _write(self, before: Order, after: Order, *messages: Message) -> None:
        after = replace(after, version=before.version + 1)
        await self.order_writer.write(before, after, *messages)

    async def run(self) -> None:
        """Refund resold tickets and return unsold ones, until cancelled."""
        await self.allotments.resale_poller.run(self.process_next)

    async def process_next(self) -> bool:
        """End a batch each of used, resold and unsold listings. Return whether any ended."""
        ticket_types = await self.listings.types_with_listings()
        if not ticket_types:
            return False
        ended = 0
        for listing_id in await self.listings.entered_ids(BATCH):
            ended += await self.transaction(partial(self._end_entered, listing_id))
        for listing in await self.listings.list_resold(BATCH):
            if await attempt(self.transaction, partial(self._refund, listing.id)):
                RESALES.inc()
                ended += 1
        events = await self.events.get_many(list({item.event_id for item in ticket_types}))
        for ticket_type in ticket_types:
            ended += await self._return_unsellable(ticket_type, events.get(ticket_type.event_id))
        return ended > 0

    async def _return_unsellable(self, ticket_type: TicketType, event: Event | None) -> int:
        """Return listed tickets if resale has ended, or the type's price is now below theirs."""
        is_closed = is_sale_closed(ticket_type, event, self.clock())
        is_allowed = event is not None and not is_closed and not event.blocks_resale
        above = ticket_type.price_at(self.clock()) if is_allowed else None
        listings = await self.listings.list_unordered(ticket_type.id, BATCH, above=above)
        # A scheduled refund ends the listings itself, and must not be preceded by a revival.
        if not listings or await self.ticket_types.scheduled_refund_status(ticket_type.id):
            return 0
        returned = 0
        for listing in listings:
            # The waiting list job ends the offers of a closed sale first.
            if not (is_closed and listing.owner_id):
                returned += await attempt(
                    self.transaction, partial(self._return_unsold, listing.id)
                )
        return returned

    async def _end_entered(self, listing_id: str) -> bool:
        """End the listing of a ticket that an offline door device has admitted."""
        listing = await self._get_listing(listing_id)
        # A listing in another buyer's order waits until that order is paid or released.
        if listing is None or not (listing.remaining or listing.is_resold):
            return False
        found = await self._find_listed_ticket(listing)
        if found is None or not has_entered(found[1]):
            return False
        order, ticket = found
        if listing.is_resold:
            log.warning("resold ticket was used and is not refunded", ticket_id=ticket.id)
            await self._write(order, resales.forfeited(order, ticket))
        else:
            await self._withdraw_offer(listing)
            await self._write(order, resales.taken_back(order, ticket))
        return True

    async def _refund(self, listing_id: str) -> bool:
        listing = await self._get_listing(listing_id)
        if listing is None or (found := await self._find_listed_ticket(listing)) is None:
            return False
        order, ticket = found
        if has_entered(ticket):  # `_end_entered` ends this listing without a refund.
            return False
        # The order's write also deletes the listing, so no second refund is possible.
        changed = resales.resold(order, ticket.id, self.clock(), listing.refund)
        messages = outgoing_messages.order_changed(
            order,
            changed,
            creator_id=None,
            has_other_tickets=await self.orders.has_other_tickets(order),
            reason="resold",
        )
        # The refund message already notifies the payer.
        is_transferred = order.holder_of(ticket) != order.buyer_id
        to_holder = [_message(order, ticket, "resold")] if is_transferred else []
        await self._write(order, changed, *messages, *to_holder)
        return True

    async def _return_unsold(self, listing_id: str) -> bool:
        listing = await self._get_listing(listing_id)
        if listing is None or not listing.remaining:
            return False
        if (found := await self._find_listed_ticket(listing)) is None:
            return False
        order, ticket = found
        await self._withdraw_offer(listing)
        await self._write(
            order, resales.taken_back(order, ticket), _message(order, ticket, "unsold")
        )
        return True

    async def _find_listed_ticket(self, listing: Allotment) -> tuple[Order, Ticket] | None:
        """Return a listing's order and ticket, or None if the listing has ended meanwhile."""
        ticket_id = listing.listed_ticket_id or ""
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None or not order.ticket(ticket_id).is_listed:
            return None
        return order, order.ticket(ticket_id)


def _message(order: Order, ticket: Ticket, outcome: Literal["resold", "unsold"]) -> Message:
    return ResaleUpdated(
        ticket_id=ticket.id,
        user_id=order.holder_of(ticket),
        event_id=order.event_id,
        event_name=order.checkout.title,
        outcome=outcome,
    )
