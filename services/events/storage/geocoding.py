"""The geocoder's result cache and rate limits, which all replicas share through MongoDB."""

import asyncio
import hashlib
import time
from collections.abc import Sequence
from datetime import datetime, timedelta

import msgspec
from pymongo import IndexModel, ReturnDocument

from services.events.domain.event import Location
from services.kit.runtime.clock import utc_now
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.tombstones import pseudonym

CACHE = "address_cache"
SEARCH_COUNTS = "address_search_counts"
GEOCODING_INDEXES: Indexes = {
    name: [IndexModel("expiresAt", expireAfterSeconds=0, name="expiresAt_ttl")]
    for name in (CACHE, SEARCH_COUNTS)
}
CACHE_RETENTION = timedelta(days=7)
COUNT_RETENTION = timedelta(minutes=2)
# Nominatim's usage policy allows one request per second. The rest is a margin for network jitter.
REQUEST_INTERVAL = timedelta(seconds=1.1)
MAX_WAIT_SECONDS = 3.0
POLL_SECONDS = 0.2


class MongoAddressCache:
    """Caches one geocoder's results under a hash of the search text."""

    def __init__(self, database: Mongo, geocoder_url: str) -> None:
        self._rows = database[CACHE]
        self._geocoder_url = geocoder_url

    async def get(self, address: str) -> list[Location] | None:
        """Return the cached results of a search, or None on a cache miss."""
        row = await self._rows.find_one({"_id": self._key(address)})
        return msgspec.convert(row["locations"], list[Location]) if row else None

    async def put(self, address: str, locations: Sequence[Location]) -> None:
        """Cache the results of a search, even if there are none."""
        row = {
            "locations": msgspec.to_builtins(locations),
            "expiresAt": utc_now() + CACHE_RETENTION,
        }
        await self._rows.replace_one({"_id": self._key(address)}, row, upsert=True)

    def _key(self, address: str) -> str:
        return hashlib.sha256(f"{self._geocoder_url} {address}".encode()).hexdigest()


class MongoGeocoderLimits:
    """Counts each caller's searches, and spaces out the requests to the geocoder."""

    def __init__(self, database: Mongo) -> None:
        self._database = database

    async def count_search(self, user_id: str, minute: datetime) -> int:
        """Record a search, and return the user's number of searches in that minute."""
        row = await self._database[SEARCH_COUNTS].find_one_and_update(
            {"_id": f"{pseudonym(user_id)}:{minute.isoformat()}"},
            {"$inc": {"count": 1}, "$set": {"expiresAt": minute + COUNT_RETENTION}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        return int(row["count"]) if row else 1

    async def acquire_slot(self) -> bool:
        """Wait until a request may be sent. Return False after `MAX_WAIT_SECONDS`."""
        # The lease is never released, so the next request has to wait until it expires.
        lease = Lease(self._database, "geocoder", term=REQUEST_INTERVAL)
        deadline = time.monotonic() + MAX_WAIT_SECONDS
        while not await lease.claim():
            if time.monotonic() >= deadline:
                return False
            await asyncio.sleep(POLL_SECONDS)
        return True
