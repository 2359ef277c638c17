"""Parses Kubernetes CPU and memory quantities."""

from decimal import Decimal

_FACTORS = {
    "m": Decimal("0.001"),
    "k": Decimal(10) ** 3,
    "M": Decimal(10) ** 6,
    "G": Decimal(10) ** 9,
    "T": Decimal(10) ** 12,
    "Ki": Decimal(2) ** 10,
    "Mi": Decimal(2) ** 20,
    "Gi": Decimal(2) ** 30,
    "Ti": Decimal(2) ** 40,
}


def amount(text: str) -> Decimal | None:
    """Parse a quantity such as ``100m`` or ``256Mi``. Return ``None`` if it is invalid."""
    for unit in sorted(_FACTORS, key=len, reverse=True):
        number = text.removesuffix(unit)
        if number != text and _is_number(number):
            return Decimal(number) * _FACTORS[unit]
    return Decimal(text) if _is_number(text) else None


def _is_number(text: str) -> bool:
    return text.replace(".", "", 1).isdecimal()
