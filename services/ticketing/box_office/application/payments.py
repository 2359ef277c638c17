"""Applies the payments that a cashier takes: ticket sales and the balances of tables."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit.storage.ports import Restrictions
from services.ticketing.box_office.domain import prices, sales
from services.ticketing.box_office.domain.entries import Entry, EntryConflict
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Allotments, Events, Orders, TicketTypes
from services.ticketing.core.application.stock import Stock, WriteRejectedError
from services.ticketing.core.domain import table_bookings
from services.ticketing.core.domain.check_ins import is_premature
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.stock import device_owner, sold_out_error
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.application.ports import ScanLog
from services.ticketing.door.application.sessions import DeviceSession


@dataclass(frozen=True, kw_only=True)
class TicketSales:
    """Turns a sale into an order whose guests are inside, in the caller's transaction."""

    events: Events
    ticket_types: TicketTypes
    allotments: Allotments
    stock: Stock
    orders: Orders
    order_writer: OrderWriter
    scan_log: ScanLog
    restrictions: Restrictions

    async def sell(self, session: DeviceSession, entry: Entry) -> Entry:
        """Apply a sale for which the cashier has not taken the money yet.

        Raises:
            ConflictError: the type is not on sale, has another price, or is sold out.
        """
        event = await self._lock_event(entry)
        types = _types_by_id(session)
        problem = self._problem(session, event, entry)
        if problem == "wrong-price":
            message = "lines: the door price has changed"
            raise ConflictError(message, code="price-changed", field="lines")
        if problem is not None:
            message = "lines: the box office does not sell these tickets now"
            raise ConflictError(message, code="not-on-sale", field="lines")
        order, scans = sales.admitted(
            sales.new_order(entry, types, event), entry, session.device.gate_id
        )
        await self._free_guest_place(entry)
        stored = await self.order_writer.try_write(None, order)
        if stored is None and await self._free_own_places(session):
            stored = await self.order_writer.try_write(None, order)
        if stored is None:
            raise sold_out_error()
        for scan in scans:
            await self.scan_log.insert(scan)
        return replace(entry, order_id=order.id)

    async def record(self, session: DeviceSession, entry: Entry) -> Entry:
        """Apply a sale that has happened. What `sell` would have rejected is a conflict."""
        event = await self._lock_event(entry)
        types = _types_by_id(session)
        problem = self._problem(session, event, entry)
        if problem == "unknown-type":
            return replace(entry, conflict=problem)
        freed = await self._free_guest_place(entry)
        if not entry.is_online and await self._beyond_allotment(session, entry) > freed:
            problem = problem or "over-allotment"
        order = sales.new_order(entry, types, event)
        if not is_premature(event, entry.at):
            order, scans = sales.admitted(order, entry, session.device.gate_id)
            for scan in scans:
                await self.scan_log.insert(scan)
        if await self.order_writer.try_write(None, order) is None:
            problem = problem if problem == "not-on-sale" else "over-capacity"
            if await self.order_writer.try_write(None, sales.oversold(order)) is None:
                raise WriteRejectedError(f"the door sale {entry.id} was rejected")
        if event.status == "CANCELLED" or event.refunded_at is not None:
            # The job that revokes the event's tickets may have finished before this upload.
            type_ids = {line.type_id for line in entry.lines}
            await self.ticket_types.schedule_refunds(type_ids, "REFUNDED")
        return replace(entry.with_conflict(problem), order_id=order.id)

    async def void(self, void: Entry) -> None:
        """Return the tickets of a sale to the stock, and remove its guests from the headcount."""
        order = await self.orders.get(void.order_id) if void.order_id else None
        if order is None:
            return
        await self.order_writer.write(order, sales.voided(order))
        for ticket in order.tickets:
            await self.scan_log.void(ticket.id)

    async def _lock_event(self, entry: Entry) -> Event:
        # The lock conflicts with a concurrent cancellation.
        return await self.events.lock(entry.event_id) or Event(status="CANCELLED")

    def _problem(self, session: DeviceSession, event: Event, entry: Entry) -> EntryConflict | None:
        types = _types_by_id(session)
        if any(line.type_id not in types for line in entry.lines):
            return "unknown-type"
        is_stopped = self.restrictions.active.stops_sales(entry.event_id, event.creator_id)
        if prices.closed_reason(event, session.rules, entry.at, is_stopped=is_stopped):
            return "not-on-sale"
        for line in entry.lines:
            acceptable = prices.acceptable_prices(types[line.type_id], event, entry.at)
            if not acceptable:
                return "not-on-sale"
            if entry.tender != "free" and line.unit_price not in acceptable:
                return "wrong-price"
        return None

    async def _free_own_places(self, session: DeviceSession) -> bool:
        """Release what a device holds of the event's capacity, and return whether it held any."""
        type_ids = [item.id for item in session.ticket_types if item.event_capacity is not None]
        owned = await self.allotments.list_by_owners([device_owner(session.device.id)], type_ids)
        held = [allotment for allotment in owned if allotment.remaining]
        for allotment in held:
            await self.stock.save_allotments((allotment, allotment.closed()))
        return bool(held)

    async def _free_guest_place(self, entry: Entry) -> int:
        """Revoke the ticket that a sale replaces, and return the number of places freed."""
        ticket_id = entry.replaces_ticket_id
        order = await self.orders.find_by_ticket(ticket_id) if ticket_id else None
        if order is None or (changed := sales.without_late_guest(order, entry)) is None:
            return 0
        await self.order_writer.write(order, changed)
        # A ticket that was reserved for guests has returned to that reservation.
        if allotment_id := order.ticket(ticket_id or "").allotment_id:
            for item in await self.allotments.get_many([allotment_id]):
                if item.remaining:
                    smaller = replace(item, size=item.size - 1, remaining=item.remaining - 1)
                    await self.stock.save_allotments((item, smaller))
        return 1

    async def _beyond_allotment(self, session: DeviceSession, entry: Entry) -> int:
        missing: Counter[str] = Counter()
        for line in entry.lines:
            missing[line.type_id] += line.quantity
        owner_id = device_owner(session.device.id)
        for allotment in await self.allotments.list_by_owners([owner_id], list(missing)):
            missing[allotment.type_id] -= allotment.remaining
        return (+missing).total()


def _types_by_id(session: DeviceSession) -> Mapping[str, TicketType]:
    return {
        ticket_type.id: ticket_type for ticket_type in session.ticket_types if not ticket_type.zone
    }


@dataclass(frozen=True, kw_only=True)
class TableBalances:
    """Records a table's payments and repayments on its order, in the caller's transaction."""

    orders: Orders
    order_writer: OrderWriter
    shifts: MongoShifts

    async def take(self, entry: Entry) -> Entry:
        """Apply a balance for which the cashier has not taken the money yet.

        Raises:
            NotFoundError: the event has no such booking.
            ConflictError: the balance is paid, is another amount, or must go back to a card.
        """
        recorded = await self.record(entry)
        if recorded.conflict == "unknown-booking":
            raise NotFoundError("orderId: no such table booking")
        if recorded.conflict == "already-paid":
            message = "orderId: the balance is already paid"
            raise ConflictError(message, code="already-paid", field="orderId")
        if recorded.conflict == "wrong-tender":
            message = "tender: a card payment must be paid back by card"
            raise ConflictError(message, code="wrong-tender", field="tender")
        if recorded.conflict is not None:
            message = "amount: the balance has changed"
            raise ConflictError(message, code="price-changed", field="amount")
        return recorded

    async def record(self, entry: Entry) -> Entry:
        """Apply a balance that was paid. What `take` would have rejected is a conflict."""
        order = await self.orders.get(entry.order_id or "")
        if order is None or order.table is None or order.event_id != entry.event_id:
            if entry.is_repayment:
                return entry.disregarded("unknown-booking")
            return replace(entry, conflict="unknown-booking", order_id=None)
        if entry.is_repayment:
            return await self._repay(order, entry)
        if not _is_payable(order, entry):
            # The venue owes this money to the party, whose booking ended before the upload.
            await self._write(order, table_bookings.with_balance_change(order, entry.amount))
            return replace(entry, conflict="unknown-booking")
        due = table_bookings.unpaid_price(order)
        # A payment in excess counts too, because the venue has the money until a void.
        await self._write(order, table_bookings.with_balance_payment(order, entry.id, entry.amount))
        if due <= 0:
            return replace(entry, conflict="already-paid")
        return entry if entry.amount == due else entry.with_conflict("wrong-price")

    async def _repay(self, order: Order, entry: Entry) -> Entry:
        if -entry.amount > await self._repayable(order, entry):
            # If it counted, a cashier could keep the money and still have a matching drawer.
            is_owed = -entry.amount <= table_bookings.balance_to_return(order)
            disregarded = entry.disregarded("wrong-tender" if is_owed else "wrong-price")
            # With its booking, the entry can be found when a missing payment arrives.
            return replace(disregarded, order_id=order.id)
        await self._write(order, table_bookings.with_balance_change(order, entry.amount))
        return entry

    async def list_early_repayments(self, payment: Entry) -> Sequence[Entry]:
        """Return the repayments that were made after a payment, but arrived before it."""
        entries = await self.shifts.list_by_order(payment.order_id) if payment.order_id else ()
        return [item for item in entries if item.is_disregarded and item.at >= payment.at]

    async def repay_again(self, repayment: Entry, payment: Entry) -> Entry | None:
        """Apply a disregarded repayment if `payment` has made it due. Otherwise return None."""
        order = await self.orders.get(repayment.order_id or "")
        if order is None:
            return None
        if repayment.tender == "cash" and payment.tender == "card":
            return None
        limit = await self._repayable(order, repayment)
        if not limit - payment.amount < -repayment.amount <= limit:
            return None
        return await self._repay(order, repayment.regarded())

    async def _repayable(self, order: Order, repayment: Entry) -> int:
        """Return the most that can be paid back with a repayment's tender."""
        owed = table_bookings.balance_to_return(order)
        if repayment.tender != "cash":
            return owed
        # The server cannot verify a card payment, so an invented one must not release cash.
        return min(owed, owed - await self._paid_by_card(order))

    async def _paid_by_card(self, order: Order) -> int:
        """Return a booking's card payments, less their voids and the repayments by card."""
        entries = await self.shifts.list_by_order(order.id)
        return sum(entry.effect.card_balances for entry in entries)

    async def check_voidable(self, void: Entry) -> None:
        """Raise `ConflictError` if a void would return a balance a second time."""
        order = await self.orders.get(void.order_id) if void.order_id else None
        if order is not None and order.table and void.amount > order.table.balance_paid:
            raise ConflictError("the balance was already paid back", code="balance-returned")

    async def void(self, void: Entry) -> None:
        """Remove a payment from its table's booking. Store the void's decision first."""
        order = await self.orders.get(void.order_id) if void.order_id else None
        if order is None:
            return
        entries = await self.shifts.list_by_order(order.id)
        voided_ids = {item.target_id for item in entries if item.void_state == "approved"}
        amounts = {
            item.id: item.amount
            for item in entries
            if item.kind == "balance" and item.entry_id not in voided_ids
            if not item.is_disregarded
        }
        await self._write(order, table_bookings.with_remaining_payments(order, amounts))

    async def _write(self, order: Order, changed: Order) -> None:
        await self.order_writer.write(order, replace(changed, version=order.version + 1))


def _is_payable(order: Order, balance: Entry) -> bool:
    # The party has paid an offline device, so it came. The no-show job reinstates its booking.
    if order.table and order.table.state == "no-show" and not balance.is_online:
        return True
    return order.status == "COMPLETED" and table_bookings.holds_table(order)
