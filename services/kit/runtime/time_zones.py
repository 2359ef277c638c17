"""Offline time zone lookup by coordinates (tzfpy) or by country (tzdata)."""

from functools import cache
from importlib import resources

# Overrides for countries whose first zone in zone.tab is not the most populous one.
MOST_POPULOUS = {
    "AU": "Australia/Sydney",
    "BR": "America/Sao_Paulo",
    "CA": "America/Toronto",
    "RU": "Europe/Moscow",
    "UA": "Europe/Kyiv",
}


def zone_at(lat: float, lon: float) -> str | None:
    """Return the IANA time zone at coordinates in degrees, or ``None`` if there is none.

    The first call loads the zone boundaries, which takes 0.1 s and retains 33 MiB.
    """
    import tzfpy  # noqa: PLC0415

    return tzfpy.get_tz(lon, lat) or None


def zone_of(country_code: str) -> str | None:
    """Return the most populous IANA time zone of an ISO 3166 country, or ``None`` if unknown."""
    return _zones_by_country().get(country_code.upper())


@cache
def _zones_by_country() -> dict[str, str]:
    table = resources.files("tzdata.zoneinfo").joinpath("zone.tab").read_text(encoding="utf-8")
    rows = [line.split() for line in table.splitlines() if not line.startswith("#")]
    return {code: zone for code, _, zone, *_ in reversed(rows)} | MOST_POPULOUS
