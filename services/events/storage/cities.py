"""Searches the offline city list, a read-only SQLite file that `scripts/cities` builds."""

import asyncio
import sqlite3
from contextlib import closing
from pathlib import Path

import msgspec

from services.events.domain.venues import City, city_key

DATABASE_FILE = Path(__file__).parents[1] / "files" / "cities.sqlite"
MIN_PREFIX = 2
SEARCH = """
SELECT name, state, country_code, lat, lon, time_zone, max(key = :key) AS exact
FROM names JOIN cities ON cities.id = names.city_id
WHERE key BETWEEN :key AND :key || char(0x10FFFF)
GROUP BY city_id
ORDER BY max((key = :key) * weight) DESC, max(weight) DESC
LIMIT :limit
"""


class SqliteCities:
    """The GeoNames cities with more than 15,000 inhabitants, searchable in many languages."""

    async def search(self, prefix: str, limit: int) -> list[City]:
        """Return cities with a name that starts with `prefix`, exact and large ones first."""
        key = city_key(prefix)
        return await asyncio.to_thread(_search, key, limit) if len(key) >= MIN_PREFIX else []


def _search(key: str, limit: int) -> list[City]:
    uri = f"{DATABASE_FILE.as_uri()}?mode=ro&immutable=1"
    with closing(sqlite3.connect(uri, uri=True)) as connection:
        connection.row_factory = sqlite3.Row
        rows = connection.execute(SEARCH, {"key": key, "limit": limit})
        cities = [msgspec.convert(dict(row), City, strict=False) for row in rows]
    # Alternate names include nicknames and historical names, so they only count for the best match.
    return cities[:1] + [city for city in cities[1:] if city_key(city.name).startswith(key)]
