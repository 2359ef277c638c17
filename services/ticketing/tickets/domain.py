"""The data that a ticket PDF or a wallet pass shows."""

from datetime import datetime
from typing import Literal

import msgspec

from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket


class EntryRules(msgspec.Struct, frozen=True, kw_only=True):
    """What the door's rules mean for a ticket's holder.

    Args:
        last_entry: when the door closes, or None if it is open until the event ends.
        scans_end_at: when the door's devices stop scanning.
    """

    reentry: Literal["never", "after-check-out", "free"] = "never"
    last_entry: datetime | None = None
    scans_end_at: datetime | None = None

    def allows_reentry(self, now: datetime) -> bool:
        """Return whether the door still scans the codes of used tickets."""
        return self.reentry != "never" and self._is_scanning(now)

    def needs_code(self, used: Ticket, now: datetime) -> bool:
        """Return whether a used ticket can still be scanned, to re-enter or to redeem an add-on."""
        has_units = any(add_on.redeemed < add_on.quantity for add_on in used.add_ons)
        return self.allows_reentry(now) or (has_units and self._is_scanning(now))

    def _is_scanning(self, now: datetime) -> bool:
        return self.scans_end_at is None or now < self.scans_end_at


def is_valid(order: Order, ticket: Ticket, event: Event) -> bool:
    """Return whether a ticket is paid and not revoked. A valid ticket can be a used one."""
    # A used ticket keeps its status through a dispute or a full refund.
    is_revoked = ticket.status == "USED" and (order.status == "CANCELLED" or order.payment.disputed)
    return ticket.status in {"ACTIVE", "USED"} and not is_revoked and event.status != "CANCELLED"


class PrintableTicket(msgspec.Struct, frozen=True, kw_only=True):
    """A ticket with the data needed to render it as a PDF page or a wallet pass.

    Args:
        qr_url: the signed verification URL in the ticket's QR code.
        short_code: the code that door staff can type instead.
        seller_name: the name of the event's creator. It is empty if the account was deleted.
        gate_name: the ticket's only gate. It is empty unless the event is in strict mode.
        is_event_hidden: whether moderation hides the event or its organizer.
    """

    order: Order
    ticket: Ticket
    event: Event
    qr_url: str
    short_code: str
    seller_name: str = ""
    gate_name: str = ""
    entry_rules: EntryRules = EntryRules()
    is_event_hidden: bool = False

    @property
    def flyer_url(self) -> str | None:
        """The URL of the flyer to show with the ticket."""
        # A flyer can show a link or a QR code, and a guest of the organizer did not ask for it.
        return None if self.order.guest or self.is_event_hidden else self.event.poster
