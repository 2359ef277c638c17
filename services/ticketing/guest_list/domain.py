"""Guest list entries and complimentary tickets: zero-price orders that no account owns.

Their `user_id` is `DELETED_USER_ID`. Every service already treats such an order as having no
buyer, so it creates no attendance, review right, chat contact or notification.
"""

import hashlib
import math
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.addresses import mailbox
from services.contracts.errors import ConflictError, TooManyRequestsError
from services.contracts.languages import DEFAULT_LANGUAGE
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import order_numbers
from services.ticketing.core.domain.emails import LIMIT_PERIOD, check_daily_limit
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.issuing import StockForecast
from services.ticketing.core.domain.orders import (
    MAX_ATTENDEE_NAME,
    MAX_TICKETS,
    SOLD,
    Checkout,
    GuestKind,
    GuestListEntry,
    Order,
    Ticket,
    has_entered,
    refunded,
)
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.guest_hosts.domain import Allowances, name_key

MAX_PLUS_ONES: Final = 20
MAX_NOTE: Final = 200
MAX_COMPLIMENTARY_TICKETS: Final = 10
# How many complimentary orders an organization can send in 24 hours, across all its events.
DAILY_EMAIL_LIMIT: Final = 100
# How long a cancelled order keeps its guest. Its email is retried for three days.
CANCELLED_RETENTION = timedelta(days=7)


class Invitation(msgspec.Struct, frozen=True, kw_only=True):
    """A request to give tickets away. `quantity` includes the named guest."""

    kind: GuestKind
    type_id: str
    name: str
    quantity: int
    valid_until: datetime | None = None
    email: str = ""
    language: str = DEFAULT_LANGUAGE
    note: str = ""
    host: str = ""

    @property
    def digest(self) -> str:
        """A SHA-256 hash of the request, used to detect a reused idempotency key."""
        fields = msgspec.structs.asdict(self)
        # Release 0.2.0 must compute the same digest, and it has no note and no host.
        known = {
            name: value for name, value in fields.items() if value or name not in {"note", "host"}
        }
        return hashlib.sha256(msgspec.json.encode(known)).hexdigest()

    def to_order(
        self, order_id: str, ticket_type: TicketType, event: Event, now: datetime
    ) -> Order:
        """Build a confirmed order without a price, a fee or a buyer."""
        return Order(
            id=order_id,
            number=order_numbers.generate(),
            user_id=DELETED_USER_ID,
            event_id=ticket_type.event_id,
            currency=ticket_type.currency,
            tickets=_new_tickets(
                order_id, ticket_type.id, ticket_type.name, self.name, self.quantity
            ),
            status="COMPLETED",
            created_at=now,
            held_until=now,
            checkout=Checkout(
                success_url="",
                cancel_url="",
                title=event.title,
                language=self.language,
                ends_at=now,
            ),
            purchase_digest=self.digest,
            refund_policy=(),
            guest=GuestListEntry(kind=self.kind, email=self.email),
            valid_until=self.valid_until,
        )


class GuestRow(NamedTuple):
    """One guest of an import. An existing entry keeps the values that are None.

    Args:
        names_type: whether the row itself names the ticket type. Otherwise `type_id` is a default.
    """

    name: str
    type_id: str
    names_type: bool = False
    host: str = ""
    quantity: int | None = None
    note: str | None = None

    @property
    def key(self) -> tuple[str, str]:
        """What identifies the entry. Two hosts can each invite a person with the same name."""
        return name_key(self.name), name_key(self.host)


class SentEmail(msgspec.Struct, frozen=True):
    """The recipient and time of a complimentary order."""

    email: str
    sent_at: datetime


def guest_name(value: str) -> str:
    """Validate and return a guest's name, or raise `InvalidError`."""
    return texts.line("name", value, MAX_ATTENDEE_NAME)


def optional_line(field: str, value: str | None, max_length: int) -> str:
    """Validate and return a text that may be empty, or raise `InvalidError`."""
    return texts.line(field, value, max_length) if value else ""


def check_email_limits(recent: Sequence[SentEmail], email: str, now: datetime) -> None:
    """Check the limits on complimentary tickets per organization and per recipient.

    Args:
        recent: the organization's emails of the last 24 hours, most recent first.
        email: the next recipient.
        now: the current time.

    Raises:
        TooManyRequestsError: a limit is reached.
    """
    if len(recent) >= DAILY_EMAIL_LIMIT:
        until = recent[DAILY_EMAIL_LIMIT - 1].sent_at + LIMIT_PERIOD
        raise TooManyRequestsError(
            f"at most {DAILY_EMAIL_LIMIT} emails with complimentary tickets in 24 hours",
            retry_after=max(math.ceil((until - now).total_seconds()), 1),
            code="daily-limit",
        )
    target = mailbox(email)
    check_daily_limit([sent.sent_at for sent in recent if mailbox(sent.email) == target], now)


def valid_tickets(order: Order) -> list[Ticket]:
    """Return the tickets of an order that have not been revoked."""
    return [ticket for ticket in order.tickets if ticket.status in SOLD]


def edited(order: Order, name: str, quantity: int, valid_until: datetime | None) -> Order:
    """Return a copy of a guest list entry with another name, party size and cut-off time.

    Raises:
        ConflictError: more guests than `quantity` have arrived, or the entry is too large.
    """
    missing = quantity - len(valid_tickets(order))
    if missing < 0:
        unused_ids = [ticket.id for ticket in order.tickets if ticket.status == "ACTIVE"]
        if len(unused_ids) < -missing:
            message = "plusOnes: more guests than this have already arrived"
            raise ConflictError(message, code="guests-arrived", field="plusOnes")
        order = refunded(order, unused_ids[missing:], "CANCELLED")
    first = order.tickets[0]
    added = _new_tickets(order.id, first.type_id, first.type_name, name, missing)
    tickets = (*order.tickets, *added)
    # Revoked tickets stay in the order, so repeated edits would let it grow without limit.
    if len(tickets) > MAX_TICKETS:
        message = "plusOnes: was changed too often: remove the guest and add them again"
        raise ConflictError(message, field="plusOnes")
    return replace(_with_name(replace(order, tickets=tickets), name), valid_until=valid_until)


def entry_of(order: Order) -> GuestListEntry:
    """Return the guest list fields of an order that was given away."""
    return order.guest or GuestListEntry(kind="guest-list")


def with_remarks(order: Order, event: Event, *, note: str, host: str) -> Order:
    """Return a copy of a guest list entry with another note and host."""
    organization_id = event.creator_id if host else None
    entry = replace(entry_of(order), note=note, host=host, organization_id=organization_id)
    return replace(order, guest=entry)


def check_host_change(order: Order, host: str) -> None:
    """Raise `ConflictError` if an entry would change its host after a guest has arrived."""
    has_arrived = any(ticket.status == "USED" or has_entered(ticket) for ticket in order.tickets)
    if has_arrived and name_key(host) != name_key(entry_of(order).host):
        message = "host: cannot change after a guest of this entry has arrived"
        raise ConflictError(message, code="host-fixed", field="host")


def added_for_host(before: Order, after: Order) -> int:
    """Return how many more people of its host an entry has after a change."""
    has_same_host = name_key(entry_of(before).host) == name_key(entry_of(after).host)
    return len(valid_tickets(after)) - (len(valid_tickets(before)) if has_same_host else 0)


def attributed_to(order: Order, user_id: str) -> Order:
    """Return a copy of an order with the user responsible for it."""
    return replace(order, guest=order.guest and replace(order.guest, added_by=user_id))


def revoked(order: Order) -> Order:
    """Return a copy of an order without its unused tickets.

    If none of the guests of a guest list entry has arrived, the name and the note are erased too.
    """
    if not order.has_tickets("ACTIVE"):
        return order
    order = refunded(order, None, "CANCELLED")
    if order.status == "CANCELLED" and order.guest and order.guest.kind == "guest-list":
        return replace(
            _with_name(order, ""), purchase_digest="", guest=replace(order.guest, note="")
        )
    return order


def without_ticket(order: Order, ticket_id: str) -> Order:
    """Return a copy of an order with one ticket revoked, unless that ticket is already invalid."""
    valid_ids = [ticket.id for ticket in valid_tickets(order)]
    if ticket_id not in valid_ids:
        return order
    if valid_ids == [ticket_id] and order.has_tickets("ACTIVE"):
        return revoked(order)
    return refunded(order, [ticket_id], "CANCELLED")


def _with_name(order: Order, name: str) -> Order:
    tickets = tuple(replace(ticket, attendee_name=name) for ticket in order.tickets)
    return replace(order, tickets=tickets)


def _new_tickets(
    order_id: str, type_id: str, type_name: str, name: str, count: int
) -> tuple[Ticket, ...]:
    # Strict mode derives the gate from the first four digits, and a party must enter together.
    gate_digits = order_id.removeprefix("order_")[:4]
    return tuple(
        Ticket(
            id=f"ticket_{gate_digits}{str(uuid.uuid4())[4:]}",
            type_id=type_id,
            type_name=type_name,
            attendee_name=name,
            price=0,
            status="ACTIVE",
        )
        for _ in range(count)
    )


class GuestTotals(NamedTuple):
    """The numbers of orders, of their valid tickets, and of the tickets that were checked in."""

    orders: int = 0
    tickets: int = 0
    arrived: int = 0


@dataclass(frozen=True, kw_only=True)
class ImportPlanner:
    """Decides what the rows of one import do. Each decision updates `stock` and `allowances`."""

    event: Event
    valid_until: datetime | None
    stock: StockForecast
    allowances: Allowances
    now: datetime

    def plan(self, row: GuestRow, stored: Order | None) -> Order:
        """Return the entry for a row, given the entry that has the row's key.

        Raises:
            InvalidError: the host or the ticket type does not exist.
            ConflictError: the allowance or the stock is too small, or the entry cannot change.
        """
        if stored and row.names_type and row.type_id != stored.tickets[0].type_id:
            message = "ticketType: cannot change: remove the guest and add them again"
            raise ConflictError(message, code="type-fixed", field="ticketType")
        stored_quantity = len(valid_tickets(stored)) if stored else 0
        quantity = row.quantity or stored_quantity or 1
        added = quantity - stored_quantity
        host = self.allowances.check(row.host, added)
        if stored:
            order = edited(stored, row.name, quantity, self.valid_until or stored.valid_until)
            if added > 0:
                self.stock.take(stored.tickets[0].type_id, added)
        else:
            invitation = Invitation(
                kind="guest-list",
                type_id=row.type_id,
                name=row.name,
                quantity=quantity,
                valid_until=self.valid_until,
            )
            ticket_type = self.stock.take(row.type_id, quantity)
            order = invitation.to_order(f"order_{uuid.uuid4()}", ticket_type, self.event, self.now)
        self.allowances.count(host, added)
        note = entry_of(order).note if row.note is None else row.note
        return with_remarks(order, self.event, note=note, host=host)
