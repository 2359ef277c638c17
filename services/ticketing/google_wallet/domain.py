"""The passes that holders have saved to Google Wallet, and what each may show."""

import hashlib
from datetime import datetime

import msgspec

from services.contracts.errors import UnavailableError
from services.contracts.guest_buyers import is_guest_buyer
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.tickets.domain import is_valid


class ContentRejectedError(UnavailableError):
    """Google has rejected a pass or an event, and would reject the same content again."""


class SavedPass(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One holder's pass for a ticket.

    Args:
        transfer_count: the ticket's count at the time of saving. A transfer ends the pass.
        generation: the only generation that the pass shows. None if it follows reissues.
        synced_version: the state of the order and the event that the pass was last compared with.
        digest: the digest of the content that Google has.
    """

    id: str
    event_id: str
    order_id: str
    ticket_id: str
    language: str
    transfer_count: int
    generation: int | None
    synced_version: str = ""
    digest: str = ""

    def shows_code(self, order: Order, event: Event) -> bool:
        """Return whether the pass may show the ticket's current code."""
        ticket = order.ticket(self.ticket_id)
        is_same_holder = ticket.transfer_count == self.transfer_count
        is_current = self.generation in {None, ticket.generation}
        return is_same_holder and is_current and is_valid(order, ticket, event)


def new_pass(order: Order, ticket: Ticket, language: str) -> SavedPass:
    """Return the current holder's pass. Saving it again results in the same ID.

    A guest buyer's pass does not follow a reissue, because it may come from the leaked link that
    the reissue revokes.
    """
    holder_id = order.holder_of(ticket)
    generation = ticket.generation if is_guest_buyer(holder_id) else None
    return SavedPass(
        id=digest_of([ticket.id, holder_id, ticket.transfer_count, generation]),
        event_id=order.event_id,
        order_id=order.id,
        ticket_id=ticket.id,
        language=language,
        transfer_count=ticket.transfer_count,
        generation=generation,
    )


class PassEvent(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event with saved passes, which a job compares with Google's copy.

    Args:
        id: the event ID.
        expires_at: when the job stops, and deletes the records of the event and its passes.
        digest: the digest of the content that Google has.
        failures: how many comparisons in a row have failed.
    """

    id: str
    expires_at: datetime
    digest: str = ""
    failures: int = 0


def digest_of(content: object) -> str:
    """Return a short hash of a JSON value."""
    return hashlib.sha256(msgspec.json.encode(content)).hexdigest()[:32]
