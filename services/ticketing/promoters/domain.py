"""Promoters: people who share links with their own `ref` (ADR 82, ADR 122)."""

from collections.abc import Iterable
from datetime import datetime
from typing import Final

import msgspec

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.ticketing.core.domain import scopes
from services.ticketing.core.domain.commissions import Commission
from services.ticketing.core.domain.refs import MAX_REF, parse_ref

MAX_PROMOTERS: Final = 200
MAX_NAME: Final = 60
MAX_NIGHTS: Final = 200


class Promoter(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A promoter of an event, a series or an organization.

    Args:
        event_id: the key of the promoter's scope, which is an event's ID unless it is standing.
        commission: what new orders earn.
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
    commission: Commission | None = None

    @property
    def scope(self) -> scopes.Scope:
        """The event, series or organization that the promoter belongs to."""
        return scopes.from_key(self.event_id)


class PromoterTotals(msgspec.Struct, frozen=True):
    """A promoter's orders, tickets, revenue and commission (in minor units), after refunds."""

    currency: str
    orders: int = 0
    sold: int = 0
    revenue: int = 0
    earned: int = 0

    def plus(self, other: "PromoterTotals | None") -> "PromoterTotals":
        """Return the sum with other totals in the same currency."""
        if other is None:
            return self
        return PromoterTotals(
            currency=self.currency,
            orders=self.orders + other.orders,
            sold=self.sold + other.sold,
            revenue=self.revenue + other.revenue,
            earned=self.earned + other.earned,
        )


def by_currency(totals: Iterable[PromoterTotals]) -> list[PromoterTotals]:
    """Return one sum for each currency, in alphabetical order."""
    sums: dict[str, PromoterTotals] = {}
    for item in totals:
        sums[item.currency] = item.plus(sums.get(item.currency))
    return [sums[currency] for currency in sorted(sums)]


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
