"""The address behind a guest buyer's received ticket, waiting list entry or chat (ADR 101)."""

from datetime import datetime

import msgspec

from services.contracts.guest_buyers import recipient_id


class GuestMessage(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A message from a guest buyer to an organizer."""

    name: str
    text: str
    sent_at: datetime


class GuestLink(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What `GuestBuyer` is to an order: an email address, and a link that opens one thing.

    Args:
        id: starts with ``entry_`` for a waiting list entry, ``transfer_`` for an emailed transfer,
            ``holder_`` for a transfer that was accepted with a guest token, or ``contact_`` for a
            conversation with the organizer.
        email: the address in lower case. It is empty once an account has claimed the link.
        mailbox_id: the keyed hash that the limits per buyer count by.
        generation: how often the link was revoked. Earlier tokens are rejected.
        is_invitation: whether the link belongs to an emailed transfer that was not accepted.
        erase_at: when the retention job erases the link.
        messages: what the owner has written to the organizer, for the data export.
    """

    id: str
    event_id: str
    email: str = ""
    language: str = "en"
    mailbox_id: str = ""
    generation: int = 0
    is_invitation: bool = False
    erase_at: datetime | None = None
    messages: tuple[GuestMessage, ...] = ()

    @property
    def user_id(self) -> str:
        """The ID with which the link's owner authenticates, holds a ticket and gets emails."""
        return recipient_id(self.id)
