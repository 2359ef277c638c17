"""The time zone of a place, by coordinates or country; packages know both, as of their release."""

import asyncio
from functools import cache
from importlib import resources

import tzfpy


def zone_at(lat: float, lon: float) -> str | None:
    """Return the IANA name of the zone at a position in degrees, ``None`` where there is none."""
    return tzfpy.get_tz(lon, lat) or None


@cache
def zone_of(country_code: str) -> str | None:
    """Return the IANA name of the zone that most people of a country live in, by its ISO 3166 code.

    ``None`` for an unknown one.
    """
    for line in resources.files("tzdata.zoneinfo").joinpath("zone.tab").open(encoding="utf-8"):
        # A country's zones stand in the order of how many live there.
        code, *rest = line.split()
        if code == country_code.upper():
            return rest[1]
    return None


async def prepare() -> None:
    """Read the borders, a tenth of a second and 33 MiB, before the first request needs them."""
    await asyncio.to_thread(zone_at, 0.0, 0.0)
