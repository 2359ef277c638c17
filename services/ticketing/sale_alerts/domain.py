"""Sale alerts: requests for one email when tickets of an event go on sale (ADR 125)."""

from collections.abc import Iterable
from datetime import datetime, timedelta

import msgspec

from services.ticketing.core.domain.ticket_types import TicketType

# The notifications service stops retrying an email after three days.
RETENTION_AFTER_RELEASE = timedelta(days=4)


class SaleAlert(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One person's request. It is no consent to any other email, and the organizer cannot see it.

    Args:
        id: a keyed hash of the event and the address, so that an address has one alert per event.
        started_type_ids: the ticket types whose sale had started before the request. A returned
            early-bird ticket must not use up the alert for the next release.
        user_id: the account. A guest has `email` and `language` instead.
        erase_at: when a TTL index deletes the alert. It is set when the email is requested.
    """

    id: str
    event_id: str
    created_at: datetime
    started_type_ids: tuple[str, ...] = ()
    user_id: str | None = None
    email: str = ""
    language: str = ""
    erase_at: datetime | None = None

    @property
    def is_waiting(self) -> bool:
        """Whether the email has not been requested yet."""
        return self.erase_at is None

    @property
    def revocation_subject(self) -> str:
        """Identifies this request, but not a later one of the same address."""
        return f"{self.id} {self.created_at.timestamp():.0f}"


def upcoming_ids(ticket_types: Iterable[TicketType], now: datetime) -> set[str]:
    """Return the IDs of the public ticket types whose general sale has not started."""
    return {item.id for item in _public(ticket_types, now) if not _has_started(item, now)}


def on_sale_ids(ticket_types: Iterable[TicketType], now: datetime) -> set[str]:
    """Return the IDs of the public ticket types that are in their general sale."""
    return {item.id for item in _public(ticket_types, now) if _has_started(item, now)}


def _public(ticket_types: Iterable[TicketType], now: datetime) -> list[TicketType]:
    return [
        item
        for item in ticket_types
        if item.is_open and not item.is_hidden and (item.sale_end is None or now < item.sale_end)
    ]


def _has_started(ticket_type: TicketType, now: datetime) -> bool:
    is_due = ticket_type.sale_start is None or ticket_type.sale_start <= now
    return is_due and not ticket_type.awaits_waiting_lists
