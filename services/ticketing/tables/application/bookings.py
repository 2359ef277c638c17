"""What staff do with table bookings, and the job that releases the tables of no-shows."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain import holders, table_bookings
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.tables import domain
from services.ticketing.tables.storage import MongoTables

POLL_SECONDS = 30.0
NO_SHOWS = Counter(
    "eventonight_table_no_shows_total", "Table bookings that were released after their cut-off."
)


@dataclass(frozen=True, kw_only=True)
class BookingWriter:
    """Stores changes of confirmed bookings, in the caller's transaction."""

    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    clock: Clock = utc_now

    async def write(self, order: Order, changed: Order) -> Order:
        """Store and return a change that takes no ticket."""
        if changed == order:
            return order
        changed = replace(changed, version=order.version + 1)
        messages = outgoing_messages.order_changed(
            order,
            changed,
            creator_id=None,
            has_other_tickets=changed.tickets != order.tickets
            and await self.orders.has_other_tickets(order),
            reason="no-show",
        )
        await self.order_writer.write(order, changed, *messages)
        return changed

    async def try_reinstate(self, order: Order, event: Event) -> Order | None:
        """Give a no-show a table and its tickets again. Return None if that is not possible."""
        if not domain.can_reinstate(order) or not domain.is_running(event, self.clock()):
            return None
        if await self.ticket_types.scheduled_refund_status(domain.booking_of(order).zone_id):
            return None
        changed = replace(domain.reinstated(order), version=order.version + 1)
        messages = outgoing_messages.order_changed(order, changed, creator_id=event.creator_id)
        return await self.order_writer.try_write(order, changed, *messages)


@dataclass(frozen=True, kw_only=True)
class BookingUseCases:
    """Lets staff seat parties. All methods are idempotent.

    They raise `ForbiddenError` unless the caller created the event, and `NotFoundError` if the
    event or the booking does not exist.
    """

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    tables: MongoTables
    writer: BookingWriter
    door_access: DoorAccess
    outbox: Outbox
    read_audit: audit.ReadAudit
    transaction: Transaction

    async def list_by_event(
        self, caller: Identity, event_id: str, window: Window
    ) -> tuple[Sequence[Order], int]:
        """Return a page of the confirmed bookings and no-shows, and their number."""
        event = await get_own_event(self.events, event_id, caller.user_id)
        zone_ids = [
            item.id for item in await self.ticket_types.list_by_event(event_id) if item.zone
        ]
        orders, total = await self.tables.list_bookings(zone_ids, window)
        if orders:
            await self.read_audit.record_view(caller, "event.view-tables", event_id)
        return [self._as_seen(order, event) for order in orders], total

    async def assign(
        self, caller: Identity, event_id: str, order_id: str, table_name: str | None
    ) -> Order:
        """Seat a party at a table of its zone, or at none. See `domain.assigned` for the errors."""

        async def change(order: Order, _: Event) -> Order:
            _check_confirmed(order)
            ticket_type = await self.tables.lock_zone(domain.booking_of(order).zone_id)
            if ticket_type is None or ticket_type.zone is None:
                raise NotFoundError("no such zone")
            holding = await self.orders.list_holding_tables(ticket_type.id)
            others = table_bookings.bookings_of(item for item in holding if item.id != order.id)
            return await self.writer.write(
                order, domain.assigned(order, ticket_type.zone, others, table_name)
            )

        return await self._change(caller, event_id, order_id, "order.assign-table", change)

    async def hold(
        self, caller: Identity, event_id: str, order_id: str, hold_minutes: int | None
    ) -> Order:
        """Move a booking's cut-off to a later time, or remove it."""

        async def change(order: Order, _: Event) -> Order:
            _check_confirmed(order)
            return await self.writer.write(order, domain.held_longer(order, hold_minutes))

        return await self._change(caller, event_id, order_id, "order.hold-table", change)

    async def record_arrival(self, caller: Identity, event_id: str, order_id: str) -> Order:
        """Record that a party has come. A no-show gets a table and its tickets back.

        Raises:
            ConflictError: a no-show's table or places are sold, or its deposit has gone back.
        """

        async def change(order: Order, event: Event) -> Order:
            if not domain.booking_of(order).released_ticket_ids:
                _check_confirmed(order)
                return await self.writer.write(order, domain.arrived(order))
            if reinstated := await self.writer.try_reinstate(order, event):
                return reinstated
            message = "no table or too few places are left, or the booking has been refunded"
            raise ConflictError(message, code="not-reinstatable")

        return await self._change(caller, event_id, order_id, "order.seat-party", change)

    async def _change(
        self,
        caller: Identity,
        event_id: str,
        order_id: str,
        action: str,
        change: Callable[[Order, Event], Awaitable[Order]],
    ) -> Order:
        async def work() -> Order:
            event = await get_own_event(self.events, event_id, caller.user_id)
            order = await self.orders.get(order_id)
            if order is None or order.table is None or order.event_id != event_id:
                raise NotFoundError("no such table booking")
            changed = await change(order, event)
            if changed != order:
                await audit.record_team_action(self.outbox, caller, action, order.id, order.number)
            return self._as_seen(changed, event)

        return await self.transaction(work)

    def _as_seen(self, order: Order, event: Event) -> Order:
        return holders.without_names(order) if self.door_access.hides_names(event) else order


def _check_confirmed(order: Order) -> None:
    if order.status == "PENDING" or not table_bookings.holds_table(order):
        message = "orderId: expected a confirmed booking that holds a table"
        raise ConflictError(message, code="no-table", field="orderId")


@dataclass(frozen=True, kw_only=True)
class CutOffFollower:
    """Keeps the cut-offs if an event starts earlier, and expects all parties again if it moves."""

    tables: MongoTables

    async def follow(self, change: EventChange) -> None:
        """Apply a change of the date or venue, in the caller's transaction."""
        if minutes := domain.minutes_brought_forward(change):
            await self.tables.extend_cut_offs(change.event_id, minutes)
        if domain.ends_arrivals(change):
            await self.tables.expect_again(change.event_id)


@dataclass(frozen=True, kw_only=True)
class NoShows:
    """Releases tables after their cut-off. Each order is read again in its transaction."""

    events: Events
    orders: Orders
    tables: MongoTables
    devices: MongoDevices
    writer: BookingWriter
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Process the due bookings until cancelled."""
        await Poller(max_seconds=POLL_SECONDS).run(self.process_due)

    async def process_due(self) -> bool:
        """Process the passed cut-offs and the late arrivals. Return whether there were any."""
        late_ids = await self.tables.ids_of_late_arrivals()
        for order_id in late_ids:
            await self.transaction(partial(self._admit_late, order_id))
        due_ids = await self._due_ids()
        for order_id in due_ids:
            if await self.transaction(partial(self._release, order_id)):
                NO_SHOWS.inc()
        return bool(late_ids or due_ids)

    async def _due_ids(self) -> list[str]:
        cut_offs = await self.tables.list_cut_offs()
        if not cut_offs:
            return []
        events = await self.events.get_many(list({event_id for event_id, _ in cut_offs}))
        order_ids = []
        for event_id, minutes in cut_offs:
            if await self._is_due(event_id, events.get(event_id), minutes):
                order_ids += await self.tables.ids_with_cut_off(event_id, minutes)
        return order_ids

    async def _is_due(self, event_id: str, event: Event | None, hold_minutes: int) -> bool:
        now = self.clock()
        cut_off = table_bookings.cut_off(event, hold_minutes) if event else None
        if cut_off is None:
            return event is None
        if now < cut_off:
            return False
        return not domain.awaits_scans(await self.devices.list_by_event(event_id), cut_off, now)

    async def _release(self, order_id: str) -> bool:
        order = await self.orders.get(order_id)
        hold_minutes = order.table.hold_minutes if order and order.table else None
        if order is None or hold_minutes is None:
            return False
        event = await self.events.get(order.event_id)
        if not await self._is_due(order.event_id, event, hold_minutes):
            return False
        changed = domain.after_cut_off(order, event or Event(), self.clock())
        await self.writer.write(order, changed)
        return domain.booking_of(changed).state == "no-show"

    async def _admit_late(self, order_id: str) -> None:
        order = await self.orders.get(order_id)
        if order is None or domain.booking_of(order).state != "no-show":
            return
        event = await self.events.get(order.event_id) or Event()
        if await self.writer.try_reinstate(order, event) is None:
            await self.writer.write(order, domain.arrived(order))
