"""Manages an event's guest list and complimentary tickets, and erases the guests' data."""

import asyncio
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    RefusedError,
)
from services.contracts.messages import ComplimentaryOrderUpdated
from services.contracts.orders import GuestRecipient
from services.kit import audit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Allotments, Bars, Events, Orders, TicketTypes
from services.ticketing.core.domain.emails import LIMIT_PERIOD
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event, User, check_sales_allowed
from services.ticketing.core.domain.issuing import (
    RETENTION,
    RowResult,
    StockForecast,
    check_accepts_guests,
)
from services.ticketing.core.domain.orders import GuestKind, Order
from services.ticketing.core.domain.stock import GUEST_LIST_OWNER, sold_out_error
from services.ticketing.guest_hosts.storage import MongoHosts
from services.ticketing.guest_list import domain
from services.ticketing.guest_list.domain import GuestRow, GuestTotals, ImportPlanner, Invitation
from services.ticketing.guest_list.gateways import HttpSenders
from services.ticketing.guest_list.storage import MongoGuestList

GUEST_ORDERS = Counter(
    "eventonight_guest_orders_total",
    "Guest list entries and complimentary orders that organizers created.",
    ["kind"],
)
# The event's checkouts are retried while a batch of an import commits.
IMPORT_BATCH = 50
_ORDER_ID_NAMESPACE = uuid.UUID("8b1d6c0e-51a4-5c57-9d0a-2f7e4b9c6a31")


@dataclass(frozen=True, kw_only=True)
class GuestListUseCases:
    """Gives tickets away. Only the stock limits them, not the sale period or the buyer limits.

    All methods that take a caller raise `ForbiddenError` unless the caller created the event, and
    `NotFoundError` if the event or the order does not exist.
    """

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    allotments: Allotments
    guest_list: MongoGuestList
    hosts: MongoHosts
    revoked_tickets: Revocations
    order_writer: OrderWriter
    restrictions: Restrictions
    outbox: Outbox
    read_audit: audit.ReadAudit
    transaction: Transaction
    senders: HttpSenders
    bars: Bars
    clock: Clock = utc_now

    async def list_by_event(
        self, caller: Identity, event_id: str, kind: GuestKind, window: Window
    ) -> tuple[Sequence[Order], GuestTotals]:
        """Return a page of an event's guest list or complimentary orders, and their totals."""
        await self._check_seller(caller, event_id)
        await self.read_audit.record_view(caller, "event.view-guests", event_id)
        orders = await self.guest_list.list_by_event(event_id, kind, window)
        return orders, await self.guest_list.totals(event_id, kind)

    async def invite(
        self, caller: Identity, event_id: str, invitation: Invitation, key: str | None
    ) -> Order:
        """Create the order for an invitation. Repeating the idempotency `key` returns that order.

        Raises:
            ForbiddenError: the invitation has an email address, and the address of the
                organization or of the acting member is not verified.
            KeyReusedError: the key was used for another request.
            InvalidError: the event has no such host.
            ConflictError: the stock or the allowance is too small, the event accepts no guests,
                or the address is barred.
            TooManyRequestsError: the organization or the recipient has reached the daily limit.
        """
        await self._check_seller(caller, event_id)
        if invitation.email:
            await self._check_verified(caller)
        scoped_key = idempotency.scoped(event_id, uuid.uuid4().hex if key is None else key)
        order_id = f"order_{uuid.uuid5(_ORDER_ID_NAMESPACE, scoped_key)}"
        order, is_new = await self.transaction(
            lambda: self._create_once(caller, order_id, event_id, invitation)
        )
        if is_new:
            GUEST_ORDERS.labels(invitation.kind).inc()
        return order

    async def _check_verified(self, caller: Identity) -> None:
        # The recipient did not ask for the email, so `requireVerifiedEmail` does not apply.
        for user_id in {caller.as_user(), caller.acting_user()}:
            if not await self.senders.is_verified(user_id):
                message = "you and your organization need verified email addresses to send tickets"
                raise ForbiddenError(message, code="email-not-verified")

    async def _create_once(
        self, caller: Identity, order_id: str, event_id: str, invitation: Invitation
    ) -> tuple[Order, bool]:
        # The lock conflicts with a concurrent cancellation, and with a request with the same key.
        event = await self.events.lock(event_id) or Event()
        if existing := await self.orders.get(order_id):
            if existing.status == "CANCELLED":
                raise ConflictError("these tickets were revoked: retry with a new Idempotency-Key")
            if existing.purchase_digest != invitation.digest:
                raise KeyReusedError("Idempotency-Key: was used for another guest")
            return existing, False
        now = self.clock()
        check_accepts_guests(event, now)
        check_sales_allowed(event_id, event, self.restrictions.active)
        ticket_type = await self.ticket_types.get(invitation.type_id)
        if ticket_type is None or ticket_type.event_id != event_id:
            raise NotFoundError("ticketTypeId: no such ticket type")
        if ticket_type.zone is not None:
            message = "ticketTypeId: expected a ticket type, not a table zone"
            raise InvalidError(message, field="ticketTypeId")
        if invitation.email:
            if await self.bars.covers(event, "", invitation.email):
                message = "email: this address is on your barred list: lift the bar first"
                raise ConflictError(message, code="recipient-barred", field="email")
            recent = await self.guest_list.lock_recent_emails(event.creator_id, now - LIMIT_PERIOD)
            domain.check_email_limits(recent, invitation.email, now)
        order = invitation.to_order(order_id, ticket_type, event, now)
        host = await self._check_host(event_id, event, invitation.host, invitation.quantity)
        order = domain.with_remarks(order, event, note=invitation.note, host=host)
        order = domain.attributed_to(order, caller.acting_user())
        await self._write(None, order)
        await audit.record_team_action(self.outbox, caller, "guest.add", order_id)
        return order, True

    async def _check_host(self, event_id: str, event: Event, name: str, added: int) -> str:
        """Apply `Allowances.check`. The caller has locked the event."""
        return name and (await self.hosts.allowances(event_id, event)).check(name, added)

    async def edit(
        self,
        caller: Identity,
        event_id: str,
        order_id: str,
        *,
        name: str,
        quantity: int,
        valid_until: datetime | None,
        note: str = "",
        host: str = "",
    ) -> Order:
        """Replace the name, party size, cut-off time, note and host of a guest list entry.

        Raises:
            InvalidError: the event has no such host.
            ConflictError: the stock or the allowance is too small, more guests than `quantity` have
                arrived, the host changes after an arrival, or the event accepts no guests.
        """
        await self._check_seller(caller, event_id)

        async def work() -> Order:
            event = await self.events.lock(event_id) or Event()
            order = await self._get(event_id, order_id, "guest-list")
            if order.status == "CANCELLED":
                raise NotFoundError("no such guest")
            check_accepts_guests(event, self.clock())
            domain.check_host_change(order, host)
            if quantity > len(domain.valid_tickets(order)):
                check_sales_allowed(event_id, event, self.restrictions.active)
            await audit.record_team_action(self.outbox, caller, "guest.update", order_id)
            edited = domain.edited(order, name, quantity, valid_until)
            edited = domain.with_remarks(edited, event, note=note, host=host)
            added = domain.added_for_host(order, edited)
            spelling = await self._check_host(event_id, event, host, added)
            edited = domain.with_remarks(edited, event, note=note, host=spelling)
            if edited != order:
                edited = domain.attributed_to(edited, caller.acting_user())
            return await self._update(order, edited)

        return await self.transaction(work)

    async def import_rows(
        self,
        caller: Identity,
        event_id: str,
        rows: Sequence[GuestRow],
        *,
        valid_until: datetime | None,
        is_dry_run: bool,
    ) -> list[RowResult]:
        """Add and update the entries of rows with distinct keys, and return each row's result.

        Each batch has its own transaction. An interrupted import can be repeated.

        Raises:
            ConflictError: the event accepts no guests, or its sales are stopped.
        """
        await self._check_seller(caller, event_id)
        work = partial(self._import, caller, event_id, valid_until, is_dry_run=is_dry_run)
        if is_dry_run:
            return await work(rows)
        results: list[RowResult] = []
        for start in range(0, len(rows), IMPORT_BATCH):
            results += await self.transaction(partial(work, rows[start : start + IMPORT_BATCH]))
        GUEST_ORDERS.labels("guest-list").inc(results.count("added"))
        return results

    async def _import(
        self,
        caller: Identity,
        event_id: str,
        valid_until: datetime | None,
        rows: Sequence[GuestRow],
        *,
        is_dry_run: bool,
    ) -> list[RowResult]:
        event = await (self.events.get if is_dry_run else self.events.lock)(event_id) or Event()
        planner = await self._planner(event_id, event, valid_until)
        stored = await self.guest_list.find_entries(event_id, {row.key for row in rows})
        results: list[RowResult] = []
        for row in rows:
            before = stored.get(row.key)
            try:
                after = planner.plan(row, before)
            except RefusedError as error:
                results.append(error)
                continue
            results.append("unchanged" if after == before else "updated" if before else "added")
            if after != before and not is_dry_run:
                after = domain.attributed_to(after, caller.acting_user())
                await (self._update(before, after) if before else self._write(None, after))
        if not is_dry_run and (count := results.count("added") + results.count("updated")):
            action = "event.import-guests"
            await audit.record_team_action(self.outbox, caller, action, event_id, str(count))
        return results

    async def _planner(
        self, event_id: str, event: Event, valid_until: datetime | None
    ) -> ImportPlanner:
        now = self.clock()
        check_accepts_guests(event, now)
        check_sales_allowed(event_id, event, self.restrictions.active)
        types = await self.ticket_types.list_by_event(event_id)
        reserved = await self.allotments.list_by_owners(
            [GUEST_LIST_OWNER], [item.id for item in types]
        )
        return ImportPlanner(
            event=event,
            valid_until=valid_until,
            stock=StockForecast(types, reserved),
            allowances=await self.hosts.allowances(event_id, event),
            now=now,
        )

    async def revoke(self, caller: Identity, event_id: str, order_id: str, kind: GuestKind) -> None:
        """Return the unused tickets of an order to the stock. This is idempotent."""
        await self._check_seller(caller, event_id)

        async def work() -> None:
            order = await self._get(event_id, order_id, kind)
            await self._update(order, domain.revoked(order))
            await audit.record_team_action(self.outbox, caller, "guest.remove", order_id)

        await self.transaction(work)

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Revoke the tickets that were revoked after a restore's target, without another email."""
        async for ticket_id in self.revoked_tickets.restored():
            await self.transaction(partial(self._revoke_again, ticket_id))

    async def _revoke_again(self, ticket_id: str) -> None:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is not None and (changed := domain.without_ticket(order, ticket_id)) != order:
            await self.order_writer.write(order, replace(changed, version=order.version + 1))

    async def recipient(self, order_id: str) -> GuestRecipient | None:
        """Return the recipient of a complimentary order, or None if it has none any more."""
        order = await self.orders.get(order_id)
        if order is None or order.guest is None or not order.guest.email:
            return None
        event = await self.events.get(order.event_id) or Event()
        organizer = await self.users.get(event.creator_id) or User()
        return GuestRecipient(order.guest.email, order.checkout.language, organizer.name)

    async def _check_seller(self, caller: Identity, event_id: str) -> None:
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)

    async def _get(self, event_id: str, order_id: str, kind: GuestKind) -> Order:
        order = await self.orders.get(order_id)
        if not order or not order.guest or (order.event_id, order.guest.kind) != (event_id, kind):
            raise NotFoundError("no such guest")
        return order

    async def _update(self, order: Order, changed: Order) -> Order:
        if changed == order:
            return order
        next_version = replace(changed, version=order.version + 1)
        await self._write(order, next_version)
        for ticket in domain.valid_tickets(order):
            if changed.ticket(ticket.id).status == "CANCELLED":
                await self.revoked_tickets.add(ticket.id)
        return next_version

    async def _write(self, before: Order | None, after: Order) -> None:
        messages = outgoing_messages.order_changed(before, after, creator_id=None)
        if await self.order_writer.try_write(before, after, *messages) is None:
            raise sold_out_error()


@dataclass(frozen=True, kw_only=True)
class GuestListFollower:
    """Moves cut-off times with their event, and emails the recipients of complimentary tickets."""

    guest_list: MongoGuestList
    outbox: Outbox

    async def follow(self, change: EventChange) -> None:
        """Apply a change of the date or venue, in the caller's transaction."""
        if change.is_rescheduled:
            await self.guest_list.move_cut_offs(change.event_id, change.moved)
        if not (change.is_rescheduled or change.is_move):
            return
        for order in await self.guest_list.take_email_quota(change.event_id, change.at):
            message = ComplimentaryOrderUpdated(
                order_id=order.id,
                event_id=order.event_id,
                event_name=change.after.title,
                outcome="moved",
            )
            await self.outbox.append(message, key=order.id, version=order.version + 1)


@dataclass(frozen=True, kw_only=True)
class GuestRetention:
    """Erases the names and email addresses of guests, who have no account to delete."""

    events: Events
    guest_list: MongoGuestList
    clock: Clock = utc_now

    async def run(self) -> None:
        """Erase expired guest data every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase the guests of past events, deleted events and cancelled orders."""
        await self.guest_list.erase_remaining_notes()
        event_ids = await self.guest_list.event_ids_with_personal_data()
        if not event_ids:
            return
        now = self.clock()
        events = await self.events.get_many(event_ids)
        expired_ids = [
            event_id
            for event_id in event_ids
            if event_id not in events or events[event_id].has_ended(now - RETENTION)
        ]
        await self.guest_list.schedule_erasure_of_cancelled(now + domain.CANCELLED_RETENTION)
        await self.guest_list.erase(expired_ids, now)
