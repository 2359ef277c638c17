"""The rules for transferring a ticket to another user (ADR 80)."""

from datetime import UTC, datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import Order, Ticket, has_entered
from services.ticketing.core.domain.ticket_codes import MAX_GENERATION

TransferStatus = Literal["offered", "accepted", "withdrawn", "expired"]
OFFER_DURATION: Final = timedelta(hours=48)
# Each transfer uses one of the code's generations. The rest remain for reissues.
MAX_TRANSFERS: Final = 10
# How many links one user can create for one ticket.
MAX_OFFERS: Final = 20


class TicketTransfer(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A holder's offer to give one ticket to the first user who accepts its link.

    Args:
        is_emailed: whether the offer was sent to an address. Its `GuestLink` has the same ID.
        closed_at: when the status stopped being "offered".
    """

    id: str
    ticket_id: str
    event_id: str
    type_name: str
    sender_id: str
    status: TransferStatus
    created_at: datetime
    expires_at: datetime
    recipient_id: str | None = None
    is_emailed: bool = False
    closed_at: datetime | None = None

    def status_at(self, now: datetime, event: Event | None) -> TransferStatus:
        """Return the status, including an expiry that the background job has not stored yet."""
        has_expired = self.expires_at <= now or not _takes_place(event, now)
        return "expired" if self.status == "offered" and has_expired else self.status

    def closed(self, status: TransferStatus, now: datetime) -> "TicketTransfer":
        """Return a copy with a final status."""
        return replace(self, status=status, closed_at=now)


def expiry(event: Event, now: datetime) -> datetime:
    """Return when a new offer expires: after 48 hours, or when the event completes if earlier."""
    end = datetime.fromisoformat(event.end_date) if event.end_date else start_time(event)
    if end is None:
        return now + OFFER_DURATION
    return min(now + OFFER_DURATION, end.replace(tzinfo=UTC))


def _takes_place(event: Event | None, now: datetime) -> bool:
    # Reviews open when an event completes, and each further holder could write one.
    if event is None or event.status in {"CANCELLED", "COMPLETED"}:
        return False
    return now < expiry(event, now)


def check_transferable(order: Order, ticket: Ticket, event: Event, now: datetime) -> None:
    """Check that a ticket may change its holder.

    Raises:
        ConflictError: with the code ``transfers-disabled``, ``transfer-limit`` or
            ``not-transferable``.
    """
    if event.blocks_transfers:
        raise ConflictError("the organizer does not allow transfers", code="transfers-disabled")
    if not _takes_place(event, now):
        raise not_transferable("the event is cancelled or completed")
    if ticket.status != "ACTIVE" or order.payment.disputed:
        raise not_transferable("the ticket is used, listed for resale, disputed or not valid")
    if order.payment.fraud_warnings:
        raise not_transferable("the card issuer has reported the payment as possible fraud")
    if has_entered(ticket):
        raise not_transferable("the ticket has been scanned at the door")
    if ticket.transfer_count >= MAX_TRANSFERS or ticket.generation >= MAX_GENERATION:
        message = f"a ticket can be transferred at most {MAX_TRANSFERS} times"
        raise ConflictError(message, code="transfer-limit")


def not_transferable(message: str) -> ConflictError:
    """Return the error for a ticket whose state prevents a transfer."""
    return ConflictError(message, code="not-transferable")


def handed_over(order: Order, ticket: Ticket, recipient_id: str, attendee_name: str) -> Ticket:
    """Return a copy of a ticket with its new holder, and with a code that replaces the old one."""
    return replace(
        ticket,
        holder_id=None if recipient_id == order.buyer_id else recipient_id,
        attendee_name=attendee_name,
        generation=ticket.next_generation,
        transfer_count=ticket.transfer_count + 1,
    )
