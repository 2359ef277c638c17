"""A promoter's commission. It is only reported: the platform does not pay it out (ADR 122)."""

import msgspec


class Commission(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """Either a share of the ticket price or an amount per ticket.

    Args:
        rate: the share in basis points.
        amount: the amount in minor units of `currency`. Orders in other currencies earn nothing.
    """

    rate: int = 0
    amount: int = 0
    currency: str | None = None


class Referral(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The promoter of an order, and their commission at the time of the order."""

    promoter_id: str
    commission: Commission | None = None


class EarnedCommission(msgspec.Struct, frozen=True):
    """What the orders with one `ref` have earned for an event, in minor units."""

    ref: str
    amount: int
