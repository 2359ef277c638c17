"""The time zone of a place, by coordinates or country; packages know both, as of their release."""

from functools import cache
from importlib import resources

# Of these countries, zone.tab names a zone at their edge first.
MOST_POPULOUS = {
    "AU": "Australia/Sydney",
    "BR": "America/Sao_Paulo",
    "CA": "America/Toronto",
    "RU": "Europe/Moscow",
    "UA": "Europe/Kyiv",
}


def zone_at(lat: float, lon: float) -> str | None:
    """Return the IANA name of the zone at a position in degrees, ``None`` where there is none.

    The first call of a process reads the borders: a tenth of a second, and 33 MiB that stay.
    """
    import tzfpy  # noqa: PLC0415

    return tzfpy.get_tz(lon, lat) or None


def zone_of(country_code: str) -> str | None:
    """Return the IANA name of the zone that most people of a country live in, by its ISO 3166 code.

    ``None`` for an unknown one.
    """
    return _zones_by_country().get(country_code.upper())


@cache
def _zones_by_country() -> dict[str, str]:
    table = resources.files("tzdata.zoneinfo").joinpath("zone.tab").read_text(encoding="utf-8")
    rows = [line.split() for line in table.splitlines() if not line.startswith("#")]
    return {code: zone for code, _, zone, *_ in reversed(rows)} | MOST_POPULOUS
