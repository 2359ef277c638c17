"""Rules for guest buyers, who give an email address instead of signing in (ADRs 81 and 100)."""

import ipaddress
import math
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import TooManyRequestsError
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import LINK_LOCK_DURATION, GuestBuyer, Order

HOUR: Final = timedelta(hours=1)
DAY: Final = timedelta(days=1)
CODE_DIGITS: Final = 6
CODE_LIFETIME = timedelta(minutes=10)
MAX_ATTEMPTS: Final = 5
# After this many codes for one mailbox in a day, each further code allows only one attempt.
SUSPICIOUS_CODE_COUNT: Final = 20
# How long a used code is accepted again, so that a client can retry after a lost response.
RETRY_WINDOW = timedelta(minutes=1)
# Long enough to cancel on the payment page and start a second checkout.
TOKEN_LIFETIME = timedelta(hours=1)
# Covers the longest wait in the queue and on the payment page.
RETURN_TOKEN_LIFETIME = timedelta(minutes=90)
CORRECTION_PERIOD = DAY
MAX_CORRECTIONS: Final = 3
# Replaces an address that a restore has brought back although the buyer had corrected it.
LOST_ADDRESS: Final = "unknown@address.invalid"
# How long the address and the names are retained once the order no longer needs them.
RETENTION = timedelta(days=30)

# A sender is one client IP address that requests codes for one mailbox.
# A network is an IPv6 /48, because one subscriber can have that many /64 client addresses.
Scope = Literal["mailbox", "sender", "client", "network"]
# The maximum number of codes per period. The limit per sender is below the limit per mailbox, so
# one client cannot lock a mailbox. The mailbox has no daily limit, so any lock ends within an hour.
# The limit per client is high, because a venue's Wi-Fi or a mobile carrier shares one IP address.
SEND_LIMITS: Final[Mapping[Scope, Mapping[timedelta, int]]] = {
    "mailbox": {HOUR: 6},
    "sender": {HOUR: 4, DAY: 8},
    "client": {HOUR: 1_000, DAY: 2_000},
    "network": {HOUR: 2_000, DAY: 4_000},
}
NETWORK_PREFIX: Final = 48
# The installation's limit per clock hour. Confirmed codes do not count, so a rush stays below it.
MAX_UNCONFIRMED_CODES = 10_000


class Confirmation(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A request to confirm an email address. The code is derived from `id` and is not stored."""

    id: str
    email: str
    language: str
    expires_at: datetime
    attempts_left: int
    used_at: datetime | None = None


class ConfirmedAddress(msgspec.Struct, frozen=True, array_like=True):
    """The content of a guest token."""

    email: str
    language: str
    expires_at: datetime


def check_send_limits(sent: Mapping[Scope, Sequence[datetime]], now: datetime) -> None:
    """Check that another code may be sent. `sent` has the times of earlier codes, newest first.

    Raises:
        TooManyRequestsError: a limit is reached.
    """
    ends = [
        sent[scope][limit - 1] + period
        for scope in sent
        for period, limit in SEND_LIMITS[scope].items()
        if len(sent[scope]) >= limit
    ]
    if (end := max(ends, default=now)) > now:
        raise too_many_codes(end - now)


def too_many_codes(wait: timedelta) -> TooManyRequestsError:
    """Return the error for a limit on codes that ends after `wait`."""
    seconds = math.ceil(wait.total_seconds())
    message = f"email: too many codes requested: try again in {math.ceil(seconds / 60)} min"
    return TooManyRequestsError(message, retry_after=seconds, code="too-many-codes")


def network_of(client_address: str) -> str | None:
    """Return the /48 network of an IPv6 client, or None for any other client."""
    try:
        return str(ipaddress.IPv6Network(client_address).supernet(new_prefix=NETWORK_PREFIX))
    except ValueError:
        return None


def hour_of(moment: datetime) -> datetime:
    """Return the start of the clock hour that contains a moment."""
    return moment.replace(minute=0, second=0, microsecond=0)


def allowed_attempts(sent_to_mailbox: Sequence[datetime]) -> int:
    """Return how often a new code may be entered, given the mailbox's codes of the last day."""
    return MAX_ATTEMPTS if len(sent_to_mailbox) < SUSPICIOUS_CODE_COUNT else 1


def is_correctable(order: Order, now: datetime) -> bool:
    """Return whether the buyer may replace the address of an order that they have paid for.

    A stranger can confirm a mistyped address, so that is final only with the buyer's approval.
    """
    buyer = order.guest_buyer
    if buyer is None or not (buyer.is_unconfirmed or buyer.locked_until):
        return False
    if buyer.email == LOST_ADDRESS:
        return True
    is_paid = order.was_confirmed or (order.status == "PENDING" and order.payment.is_processing)
    is_recent = now < order.created_at + CORRECTION_PERIOD
    return is_paid and is_recent and buyer.corrections < MAX_CORRECTIONS


def is_link_locked(buyer: GuestBuyer, now: datetime) -> bool:
    """Return whether the emailed link can only read the order, and confirms no address yet."""
    return buyer.locked_until is not None and now < buyer.locked_until


def has_recipient(order: Order) -> bool:
    """Return whether a guest buyer's order may send email. Typing an address is not enough."""
    buyer = order.guest_buyer or GuestBuyer()
    is_paid = order.payment.received > 0
    return not buyer.is_unconfirmed or (is_paid and buyer.email not in {"", LOST_ADDRESS})


def corrected(order: Order, buyer: GuestBuyer, email: str, now: datetime) -> Order:
    """Return a copy with another address, a new link, and new codes for the buyer's tickets."""
    changed_buyer = replace(
        buyer,
        email=email,
        is_unconfirmed=True,
        link_generation=buyer.link_generation + 1,
        corrections=buyer.corrections + 1,
        locked_until=now + LINK_LOCK_DURATION,
    )
    tickets = tuple(
        ticket if ticket.holder_id else replace(ticket, generation=ticket.next_generation)
        for ticket in order.tickets
    )
    return replace(order, guest_buyer=changed_buyer, tickets=tickets, version=order.version + 1)


def claimed(order: Order, user_id: str) -> Order:
    """Return a copy of a guest buyer's order that belongs to an account."""
    tickets = tuple(
        replace(ticket, holder_id=None) if ticket.holder_id == user_id else ticket
        for ticket in order.tickets
    )
    return replace(order, user_id=user_id, guest_buyer=None, tickets=tickets)


def anonymized(order: Order) -> Order:
    """Return a copy of a guest buyer's order without the address, the names and the answers.

    `mailbox_id` remains until the event has ended, or erasing would reset the buyer's limits.
    The name on a transferred ticket belongs to its holder.
    """
    return replace(
        order,
        user_id=DELETED_USER_ID,
        guest_buyer=GuestBuyer(),
        answers=(),
        tickets=tuple(
            ticket if ticket.holder_id else replace(ticket, attendee_name="", answers=())
            for ticket in order.tickets
        ),
        purchase_digest="",  # The digest is a hash of the address and the names.
    )


def needs_buyer(order: Order, event: Event | None, now: datetime) -> bool:
    """Return whether the buyer must stay reachable, for the event or because of money."""
    is_refunding = any(refund.state == "pending" for refund in order.payment.refunds)
    disputes = (*order.payment.disputes, *order.payment.unescalated_inquiries)
    is_disputed = any(dispute.state == "open" for dispute in disputes)
    if order.status == "PENDING" or order.owed or is_disputed or is_refunding:
        return True
    return order.was_confirmed and event is not None and not event.has_ended(now)
