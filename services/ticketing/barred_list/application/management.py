"""Adds, lists and lifts the bars of an organization."""

import asyncio
import uuid
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import reduce
from itertools import compress
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, ForbiddenError, InvalidError, NotFoundError
from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.roles import ORGANIZATION
from services.kit import audit
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.barred_list import domain
from services.ticketing.barred_list.application.bar_writer import BarWriter
from services.ticketing.barred_list.application.checks import BarChecks
from services.ticketing.barred_list.domain import MAX_ENTRIES, Bar
from services.ticketing.barred_list.storage import MongoBars, MongoPeople
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import emails, holders
from services.ticketing.core.domain.bars import BarredTicket
from services.ticketing.core.domain.orders import Order

# Bounds the calls to the users service. Further accounts are still recognized by their address.
MAX_ALIASES = 20


class BarRequest(NamedTuple):
    """An unchecked entry. Exactly one of `email`, `username` and `ticket_id` names the person."""

    name: str
    expires_at: datetime
    reason: str = ""
    email: str = ""
    username: str = ""
    ticket_id: str = ""


@dataclass(frozen=True, kw_only=True)
class BarManagement:
    """The methods raise `ForbiddenError` unless the caller is the organization.

    Args:
        is_verified: returns whether an account has proven its current address.
    """

    bars: MongoBars
    people: MongoPeople
    checks: BarChecks
    is_verified: Callable[[str], Awaitable[bool]]
    events: Events
    orders: Orders
    writer: BarWriter
    bulk_guard: BulkGuard
    door_access: DoorAccess
    read_audit: audit.ReadAudit
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def add(self, caller: Identity, organization_id: str, request: BarRequest) -> Bar:
        """Bar a person, and cancel their unpaid orders. Their tickets stay valid.

        A person has one entry. If they are barred already, that entry is extended and returned.

        Raises:
            InvalidError: a field is invalid, or names no account or no ticket of the organization.
            ConflictError: the list is full (``bar-limit``).
            TooManyRequestsError: the organization has entered too many addresses in this hour.
        """
        _check_organization(caller, organization_id)
        now = self.clock()
        reason = texts.trimmed(request.reason)
        blank = Bar(
            id=f"bar_{uuid.uuid4()}",
            organization_id=organization_id,
            name=texts.line("name", request.name, domain.MAX_NAME),
            reason=reason and texts.line("reason", reason, domain.MAX_REASON),
            keys=(),
            created_at=now,
            expires_at=domain.valid_expiry(request.expires_at, now),
        )
        bar = await self._with_person(caller, blank, request)
        # These keys outlast a change of address, and the erasure of an account or a guest buyer.
        event_ids = await self.people.open_event_ids(organization_id, now)
        holdings = await self.people.holdings(event_ids, [bar])
        ticket_keys = [domain.ticket_key(holding.ticket) for holding in holdings]
        keys = {*bar.keys, *await self._proven_accounts(bar), *ticket_keys}
        bar = replace(bar, keys=tuple(sorted(keys)))

        async def work() -> Bar:
            await self.bars.try_lock(organization_id)
            earlier = await self.bars.list_of_person(bar, now)
            if not earlier and await self.bars.count(organization_id) >= MAX_ENTRIES:
                message = f"a barred list has at most {MAX_ENTRIES} entries"
                raise ConflictError(message, code="bar-limit")
            merged = reduce(domain.merged, earlier, bar)
            for entry_id in {entry.id for entry in earlier} - {merged.id}:
                await self.writer.delete(entry_id)
            await self.writer.save(merged)
            await audit.record_team_action(self.outbox, caller, "bar.add", merged.id)
            return merged

        stored = await self.transaction(work)
        await self._end_checkouts(stored, {order.id: order for order, _, _ in holdings}.values())
        return stored

    async def _proven_accounts(self, bar: Bar) -> list[str]:
        user_ids = list(await self.people.accounts(bar.keys))[:MAX_ALIASES]
        proofs = await asyncio.gather(*map(self.is_verified, user_ids))
        return list(compress(user_ids, proofs))

    async def _proven_keys(self, user_id: str, keys: set[str]) -> set[str]:
        """Omit an account's address unless it is verified, because it may be a stranger's."""
        is_proven = not keys - {user_id} or is_guest_buyer(user_id)
        return keys if is_proven or await self.is_verified(user_id) else {user_id}

    async def _with_person(self, caller: Identity, bar: Bar, request: BarRequest) -> Bar:
        if sum(map(bool, (request.email, request.username, request.ticket_id))) != 1:
            message = "email: expected exactly one of email, username and ticketId"
            raise InvalidError(message, field="email")
        if request.email:
            email = emails.email_address(request.email)
            # The door's warnings reveal whose address it is, like a search by address.
            await self.bulk_guard.count_address_lookup(caller)
            return replace(bar, email=email, keys=tuple(domain.address_keys(email)))
        if request.username:
            username = texts.line("username", request.username, domain.MAX_NAME)
            username = username.removeprefix("@").lower()
            user_id = await self.people.find_account(username)
            if user_id is None:
                raise InvalidError("username: no such account", field="username")
            keys = await self._proven_keys(user_id, await self.people.keys_of_user(user_id))
            return replace(bar, username=username, subject_id=user_id, keys=tuple(keys))
        return await self._with_holder(bar, request.ticket_id)

    async def _with_holder(self, bar: Bar, ticket_id: str) -> Bar:
        order = await self.orders.find_by_ticket(ticket_id)
        event = await self.events.get(order.event_id) if order else None
        if order is None or event is None or event.creator_id != bar.organization_id:
            raise InvalidError("ticketId: expected a ticket of your events", field="ticketId")
        ticket = order.ticket(ticket_id)
        keys = await self.people.keys_of_holder(order, ticket)
        if not keys:
            message = "ticketId: its holder has neither an account nor an email address"
            raise InvalidError(message, code="unknown-holder", field="ticketId")
        if order.guest is not None and ticket.holder_id is None:
            return replace(bar, keys=tuple(keys))
        holder_id = order.holder_of(ticket)
        if order.guest_buyer is None or ticket.holder_id is not None:
            keys = await self._proven_keys(holder_id, keys)
        elif order.guest_buyer.is_unconfirmed:
            # The buyer may have typed a stranger's address.
            keys = {holder_id, *map(domain.ticket_key, holders.tickets_of(order, holder_id))}
        return replace(bar, subject_id=holder_id, keys=tuple(keys))

    async def _end_checkouts(self, bar: Bar, orders: Iterable[Order]) -> None:
        """Close the open payment pages. A payment that is faster gives a ticket with a warning."""
        for order in orders:
            if order.status == "PENDING" and not order.payment.is_processing:
                event = await self.events.get(order.event_id)
                if event and domain.relevant_time(event, self.clock()) < bar.expires_at:
                    await self.orders.shorten_hold(order.id, self.clock())

    async def list_bars(self, caller: Identity, organization_id: str, window: Window) -> Page[Bar]:
        """Return a page of the entries that have not expired, newest first."""
        _check_organization(caller, organization_id)
        await self.read_audit.record_view(caller, "organization.view-bars", organization_id)
        lookahead = Window(window.limit + 1, window.offset)
        bars = await self.bars.list_in_force(organization_id, self.clock(), lookahead)
        return page_from_lookahead(bars, window)

    async def lift(self, caller: Identity, organization_id: str, bar_id: str) -> None:
        """Delete an entry, and any other one that has turned out to be about the same person.

        Raises:
            NotFoundError: the organization has no such entry.
        """
        _check_organization(caller, organization_id)

        async def work() -> None:
            bar = await self.bars.get(bar_id)
            if bar is None or bar.organization_id != organization_id:
                raise NotFoundError("no such entry")
            others = await self.bars.list_of_person(bar, self.clock())
            for entry_id in {bar_id, *(entry.id for entry in others)}:
                await self.writer.delete(entry_id)
                await audit.record_team_action(self.outbox, caller, "bar.lift", entry_id)

        await self.transaction(work)

    async def list_tickets(self, caller: Identity, event_id: str) -> Sequence[BarredTicket]:
        """Return the tickets of barred holders to the event's creator or a co-host.

        Raises:
            NotFoundError: no such event.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        tickets = await self.checks.list_tickets(event_id, event, caller.as_user())
        if tickets:
            await self.read_audit.record_view(
                caller, "event.view-barred-tickets", event_id, owner_id=event.creator_id
            )
        return tickets


def _check_organization(caller: Identity, organization_id: str) -> None:
    caller.check_self(organization_id)
    if ORGANIZATION not in caller.roles:
        raise ForbiddenError("only an organization has a barred list")
