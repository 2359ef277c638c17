"""Imports and cancels outside tickets, and erases their names."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import NotFoundError, RefusedError
from services.contracts.folding import is_same_name
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Events, EventTransaction, TicketTypes
from services.ticketing.core.application.stock import WriteRejectedError
from services.ticketing.core.domain.events import Event, check_sales_allowed
from services.ticketing.core.domain.issuing import (
    RETENTION,
    RowResult,
    StockForecast,
    check_accepts_guests,
)
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.stock import StockChange
from services.ticketing.outside_tickets import domain
from services.ticketing.outside_tickets.domain import Change, Planner, SourceTotals, TicketRow
from services.ticketing.outside_tickets.storage import MongoOutsideTickets

# The event's checkouts wait while a batch commits.
BATCH = 100


@dataclass(frozen=True, kw_only=True)
class OutsideTicketUseCases:
    """Only the stock limits outside tickets, not the sale period or a waiting list.

    All methods that take a caller raise `ForbiddenError` unless the caller created the event, and
    `NotFoundError` if the event does not exist.
    """

    events: Events
    ticket_types: TicketTypes
    outside_tickets: MongoOutsideTickets
    cancellations: Revocations
    order_writer: OrderWriter
    restrictions: Restrictions
    outbox: Outbox
    sales_commit: EventTransaction
    transaction: Transaction
    clock: Clock = utc_now

    async def totals(self, caller: Identity, event_id: str) -> Sequence[SourceTotals]:
        """Return the totals of each source of an event."""
        await get_own_event(self.events, event_id, caller.user_id)
        return await self.outside_tickets.totals(event_id)

    async def import_rows(
        self,
        caller: Identity,
        event_id: str,
        source: str,
        rows: Sequence[TicketRow],
        *,
        is_dry_run: bool,
    ) -> list[RowResult]:
        """Add, update and cancel the tickets of rows with distinct codes, and return each result.

        Each batch has its own transaction. An interrupted import can be repeated.

        Raises:
            InvalidError: the source's name is invalid.
            ConflictError: the event accepts no guests, or its sales are stopped.
        """
        event = await get_own_event(self.events, event_id, caller.user_id)
        source = texts.line("source", source, domain.MAX_SOURCE)
        known = (item.source for item in await self.outside_tickets.totals(event_id))
        source = next((name for name in known if is_same_name(name, source)), source)
        # Cancellations come first, because they make room for the other rows.
        ordered = sorted(rows, key=lambda row: row.is_valid)
        forecast = await self._planner(caller, event_id, event, source)
        results: dict[TicketRow, RowResult] = {}
        for start in range(0, len(ordered), BATCH):
            batch = ordered[start : start + BATCH]
            if is_dry_run:
                changes = await self._plan(forecast, batch)
            else:
                count = None if start else len(rows)
                work = partial(self._import_batch, caller, event_id, source, batch, count)
                changes = await self.sales_commit(event_id, work)
            for row, change in zip(batch, changes, strict=True):
                results[row] = change.outcome if isinstance(change, Change) else change
        return [results[row] for row in rows]

    async def _planner(self, caller: Identity, event_id: str, event: Event, source: str) -> Planner:
        now = self.clock()
        check_accepts_guests(event, now)
        check_sales_allowed(event_id, event, self.restrictions.active)
        types = await self.ticket_types.list_by_event(event_id)
        # A group commit may have buffered the stock changes of other sales.
        current = [await self.ticket_types.current(item.id) or item for item in types]
        return Planner(
            event_id=event_id,
            event=event,
            source=source,
            added_by=caller.acting_user(),
            stock=StockForecast(current),
            now=now,
        )

    async def _plan(
        self, planner: Planner, rows: Sequence[TicketRow]
    ) -> list[Change | RefusedError]:
        order_ids = [domain.order_id(planner.event_id, row.code) for row in rows]
        stored = await self.outside_tickets.get_many(order_ids)
        changes: list[Change | RefusedError] = []
        for row, order_id in zip(rows, order_ids, strict=True):
            try:
                changes.append(planner.plan(row, stored.get(order_id)))
            except RefusedError as error:
                changes.append(error)
        return changes

    async def _import_batch(
        self,
        caller: Identity,
        event_id: str,
        source: str,
        rows: Sequence[TicketRow],
        audited_count: int | None,
    ) -> list[Change | RefusedError]:
        # The lock conflicts with a concurrent cancellation of the event.
        event = await self.events.lock(event_id) or Event()
        changes = await self._plan(await self._planner(caller, event_id, event, source), rows)
        new_orders = []
        for change in changes:
            if isinstance(change, Change) and change.after:
                if change.before:
                    await self._update(change.before, change.after)
                else:
                    new_orders.append(change.after)
        # New tickets have no payment, code or message, so the stock is all that they change.
        for type_id, count in Counter(order.tickets[0].type_id for order in new_orders).items():
            if not await self.ticket_types.change_stock(StockChange(type_id, sold=count)):
                raise WriteRejectedError(f"{count} planned tickets of {type_id} were rejected")
        await self.outside_tickets.insert_many(new_orders)
        await self.order_writer.announce([(None, order) for order in new_orders])
        if audited_count is not None:
            action = "event.import-tickets"
            await audit.record_team_action(
                self.outbox, caller, action, event_id, str(audited_count)
            )
        return changes

    async def _update(self, before: Order, after: Order) -> None:
        version = before.version + 1
        if before.status == "COMPLETED" and before.tickets[0].type_id != after.tickets[0].type_id:
            # The stock follows a ticket's status, so the ticket leaves its old type first.
            released = domain.cancelled(before)
            await self.order_writer.write(before, released)
            before = released
        await self.order_writer.write(before, replace(after, version=version))
        if after.status == "CANCELLED":
            await self.cancellations.add(f"{after.id}:{version}")

    async def cancel_code(self, caller: Identity, event_id: str, code: str) -> int:
        """Cancel the ticket with a code, also if it was used. Return 0 if it was not valid.

        Raises:
            NotFoundError: the event has no ticket with this code.
        """
        order_id = domain.order_id(event_id, code)

        async def load() -> Sequence[Order]:
            order = (await self.outside_tickets.get_many([order_id])).get(order_id)
            if order is None:
                raise NotFoundError("code: no outside ticket has this code", field="code")
            return [order] if order.status == "COMPLETED" else []

        return await self._cancel(caller, event_id, load)

    async def cancel_source(self, caller: Identity, event_id: str, source: str) -> int:
        """Cancel up to `BATCH` unused tickets of a source, and return their number."""
        source = texts.line("source", source, domain.MAX_SOURCE)
        load = partial(self.outside_tickets.list_unused, event_id, source, BATCH)
        return await self._cancel(caller, event_id, load)

    async def cancel_orders(self, caller: Identity, event_id: str, ids: Sequence[str]) -> None:
        """Cancel the unused tickets of some outside orders of an event."""

        async def load() -> Sequence[Order]:
            orders = (await self.outside_tickets.get_many(ids)).values()
            return [order for order in orders if order.has_tickets("ACTIVE")]

        await self._cancel(caller, event_id, load)

    async def _cancel(
        self, caller: Identity, event_id: str, load: Callable[[], Awaitable[Sequence[Order]]]
    ) -> int:
        await get_own_event(self.events, event_id, caller.user_id)

        async def work() -> int:
            orders = await load()
            for order in orders:
                await self._update(order, domain.cancelled(order))
            if orders:
                action = "event.cancel-outside-tickets"
                await audit.record_team_action(
                    self.outbox, caller, action, event_id, str(len(orders))
                )
            return len(orders)

        return await self.sales_commit(event_id, work)

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Cancel the tickets that were cancelled after a restore's target."""
        async for subject in self.cancellations.restored():
            order_id, _separator, version = subject.rpartition(":")
            await self.transaction(partial(self._cancel_again, order_id, int(version)))

    async def _cancel_again(self, order_id: str, version: int) -> None:
        order = (await self.outside_tickets.get_many([order_id])).get(order_id)
        # An order with a later version was imported again after this cancellation.
        if order is not None and order.version < version:
            after = domain.cancelled(order) if order.status == "COMPLETED" else order
            await self.order_writer.write(order, replace(after, version=version))


@dataclass(frozen=True, kw_only=True)
class OutsideRetention:
    """Erases the names and codes of outside tickets, whose holders have no account to delete."""

    events: Events
    outside_tickets: MongoOutsideTickets
    clock: Clock = utc_now

    async def run(self) -> None:
        """Erase expired data every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase the outside tickets of past, cancelled and deleted events."""
        event_ids = await self.outside_tickets.event_ids_with_personal_data()
        events = await self.events.get_many(event_ids) if event_ids else {}
        limit = self.clock() - RETENTION
        for event_id in event_ids:
            event = events.get(event_id)
            if event is None or event.status == "CANCELLED" or event.has_ended(limit):
                await self.outside_tickets.erase(event_id)
