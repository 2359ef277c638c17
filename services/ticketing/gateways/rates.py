"""Exchange rates of the European Central Bank, as they were when the package was made.

They only decide what a search by price finds; nobody pays by them.
"""

from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

import currency_converter
from currency_converter import CurrencyConverter

from services.ticketing.application.ports import PriceRange
from services.ticketing.domain.money import DIGITS, MAX_AMOUNT

LATEST = Path(currency_converter.__file__).with_name("eurofxref.csv")


class CentralBankRates:
    """Prices of one currency in all others."""

    def ranges(self, least: float, most: float | None, currency: str) -> Sequence[PriceRange]:
        """Return what prices in one currency are in each.

        Without a rate, only what needs none is found: what is free, or anything at all.
        """
        if least == 0 and most is None:
            return [PriceRange(other, 0, MAX_AMOUNT) for other in DIGITS]
        known = self._rates.currencies or set()
        others = DIGITS.keys() & known if currency in known else {currency}
        free = [PriceRange(other, 0, 0) for other in DIGITS if least == 0 and other not in others]
        return [*(self._range(least, most, currency, other) for other in sorted(others)), *free]

    def _range(self, least: float, most: float | None, currency: str, other: str) -> PriceRange:
        unit = 10 ** DIGITS[other]
        if other != currency:
            least = self._rates.convert(least, currency, other)
            most = None if most is None else self._rates.convert(most, currency, other)
        # 19.99 * 100 is a little less than 1999.
        highest = MAX_AMOUNT if most is None else min(int(round(most * unit, 6)), MAX_AMOUNT)
        return PriceRange(other, min(int(round(least * unit, 6)), MAX_AMOUNT), highest)

    @cached_property
    def _rates(self) -> CurrencyConverter:
        return CurrencyConverter(str(LATEST))
