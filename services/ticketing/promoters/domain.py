"""Promoters: people who share an event's link with their own `ref` (ADR 82)."""

from datetime import datetime
from typing import Final

import msgspec

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.ticketing.core.domain.refs import MAX_REF, parse_ref

MAX_PROMOTERS: Final = 200
MAX_NAME: Final = 60


class Promoter(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A promoter of one event.

    Args:
        created_at: only orders from this time on count, so that a reused `ref` reveals no sales of
            a deleted promoter.
        token_digest: the digest of the secret that opens the promoter's sales. It is None if the
            secret was revoked without a replacement.
        added_by: the user who created or kept the secret. Release 0.2.0 set none.
    """

    id: str
    event_id: str
    organization_id: str
    name: str
    ref: str
    created_at: datetime
    token_digest: str | None = None
    added_by: str | None = None


class PromoterTotals(msgspec.Struct, frozen=True):
    """The orders, tickets and revenue (in minor units) of a promoter, after refunds."""

    orders: int = 0
    sold: int = 0
    revenue: int = 0


def valid_ref(text: str) -> str:
    """Validate and return the `ref` of a new promoter.

    Raises:
        InvalidError: the `ref` is malformed.
    """
    ref = parse_ref(text)
    if ref is None:
        expected = f"a letter or digit, then up to {MAX_REF - 1} letters, digits, '-' or '_'"
        raise InvalidError(f"ref: expected {expected}", field="ref")
    return ref


def valid_name(text: str) -> str:
    """Validate and return the name of a promoter.

    Raises:
        InvalidError: the name is blank or too long.
    """
    return texts.line("name", text, MAX_NAME)
