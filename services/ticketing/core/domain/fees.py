"""The platform fee, and the payment settings of the installation."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Final, Literal

import msgspec

from services.contracts.errors import InvalidError
from services.ticketing.core.domain import money

MAX_FEE_PERCENT: Final = 50
PayoutMode = Literal["none", "manual", "connect"]


class Fee(msgspec.Struct, frozen=True, kw_only=True):
    """The platform fee of an order: `rate` in basis points, plus `fixed` in minor units."""

    rate: int = 0
    fixed: int = 0

    def on(self, subtotal: int, currency: str) -> int:
        """Return the fee for an order whose tickets cost `subtotal`. A free order has no fee."""
        if not subtotal:
            return 0
        return money.fraction(subtotal, self.rate, 10_000, unit=money.step(currency)) + self.fixed


class PaymentSettings(msgspec.Struct, frozen=True, kw_only=True):
    """How the installation charges fees and pays organizers.

    Args:
        payout_mode: "none" if the installation has no payment provider.
        is_live: whether the provider moves real money.
        requires_seller_approval: whether only verified organizations can add paid tickets.
        requires_verified_email: whether paid tickets need a verified email address.
        payout_delay: the time from the end of an event to its payout.
        objection_period: how long owners can object to a change of the payout details. Zero
            disables the pause of payouts.
        requires_second_factor: whether only a user with a second factor can control payouts.
        debt_limit: the debt up to which a seller's buyers are refunded without an administrator,
            in major units of the default currency.
        fee_rate: the percentage of the platform fee, in basis points.
        fixed_fees: the fixed part of the platform fee, in minor units by currency.
        currencies: the currencies that tickets can be sold in. The first one is the default.
    """

    payout_mode: PayoutMode = "none"
    is_live: bool = False
    requires_seller_approval: bool = False
    requires_verified_email: bool = False
    payout_delay: timedelta = timedelta(days=3)
    objection_period: timedelta = timedelta(0)
    requires_second_factor: bool = False
    debt_limit: int = 500
    fee_rate: int = 0
    fixed_fees: Mapping[str, int] = {}
    currencies: tuple[str, ...] = (
        money.DEFAULT_CURRENCY,
        *sorted(money.DIGITS.keys() - {money.DEFAULT_CURRENCY}),
    )

    def fee(self, currency: str) -> Fee:
        """Return the fee for new events in a currency."""
        return Fee(rate=self.fee_rate, fixed=self.fixed_fees.get(currency, 0))

    def check_currency(self, currency: str) -> None:
        """Raise `InvalidError` unless the installation settles in a currency."""
        if currency not in self.currencies:
            expected = f"expected one of {', '.join(sorted(self.currencies))}"
            raise InvalidError(f"currency: {expected}", field="currency")
