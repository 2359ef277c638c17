"""Entries of a barred list, and the keys by which they recognize a person (ADR 138)."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.addresses import canonical
from services.contracts.errors import InvalidError
from services.ticketing.accounting.domain.identities import mailbox_key
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import Ticket

MAX_ENTRIES: Final = 2_000
MAX_NAME: Final = 200
MAX_REASON: Final = 300
MAX_DURATION: Final = timedelta(days=3 * 366)
# Domains that deliver to the same mailboxes.
DOMAIN_ALIASES: Final = ({"gmail.com", "googlemail.com"}, {"icloud.com", "me.com", "mac.com"})


class Bar(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One entry of an organization's barred list.

    Args:
        name: the person's name as the organizer entered it. It is shown, and never compared.
            It is empty if a restore has re-created the entry.
        keys: account IDs, `address_keys` and `ticket_key` values. The organizer never sees them.
        email: the address, if the organizer entered one.
        username: the username, if the organizer entered one.
        subject_id: the account or the guest buyer that was barred by username or by ticket.
    """

    id: str
    organization_id: str
    name: str
    keys: tuple[str, ...]
    created_at: datetime
    expires_at: datetime
    reason: str = ""
    email: str = ""
    username: str = ""
    subject_id: str | None = None


def merged(new: Bar, earlier: Bar) -> Bar:
    """Return an earlier entry, extended by a new one about the same person. It ends no sooner."""
    # The username is erased with its subject, so both must come from the same entry.
    subject = earlier if new.subject_id is None else new
    return replace(
        earlier,
        name=new.name or earlier.name,
        reason=new.reason or earlier.reason,
        keys=tuple(sorted({*earlier.keys, *new.keys})),
        expires_at=max(earlier.expires_at, new.expires_at),
        email=new.email or earlier.email,
        username=subject.username,
        subject_id=subject.subject_id,
    )


def with_user_ids(bar: Bar, convert: Callable[[str], str | None]) -> Bar:
    """Return an entry with converted user IDs, and without anything that the organizer typed."""
    keys = (key if ":" in key else convert(key) for key in bar.keys)
    return Bar(
        id=bar.id,
        organization_id=bar.organization_id,
        name="",
        keys=tuple(filter(None, keys)),
        created_at=bar.created_at,
        expires_at=bar.expires_at,
        subject_id=bar.subject_id and convert(bar.subject_id),
    )


def address_keys(email: str) -> set[str]:
    """Return the keys of an address. Case, dots, a "+tag" and the domain's form do not matter."""
    if not email:
        return set()
    local_part, _, domain = canonical(email).rpartition("@")
    domains = next((aliases for aliases in DOMAIN_ALIASES if domain in aliases), {domain})
    return {mailbox_key(f"{local_part}@{alias}") for alias in domains}


def ticket_key(ticket: Ticket) -> str:
    """Return the key of a ticket with its current holder. It outlasts the holder's erasure."""
    return f"{ticket.id}:{ticket.transfer_count}"


def relevant_time(event: Event, now: datetime) -> datetime:
    """Return the time at which a bar must be in force to apply to an event."""
    start = start_time(event)
    return now if start is None else max(now, start.replace(tzinfo=UTC))


def valid_expiry(expires_at: datetime, now: datetime) -> datetime:
    """Validate and return the end of a bar, or raise `InvalidError`."""
    if expires_at.tzinfo is None or not now < expires_at <= now + MAX_DURATION:
        message = "expiresAt: expected a time with an offset, within the next three years"
        raise InvalidError(message, field="expiresAt")
    return expires_at.astimezone(UTC)
