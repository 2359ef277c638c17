"""Fetches event flyers from the media service, for ticket PDFs and emails."""

import asyncio
import time
from dataclasses import dataclass, field
from functools import partial

import httpx

from services.contracts import pictures
from services.kit.caching.expiring_cache import ExpiringCache
from services.kit.runtime import logs
from services.kit.runtime.metrics import Counter

TIMEOUT_SECONDS = 2.0
# Flyers are skipped for a while after this many timeouts in a row, or each email of a sale would
# wait. A single timeout is normal when a busy media service first resizes a flyer.
MAX_TIMEOUTS = 4
PAUSE_SECONDS = 15.0
MAX_BYTES = 1_000_000
# About 250 dpi at the printed size. The media service stores a copy of this width for the web app.
WIDTH = 640
# A replaced flyer has the same URL, so tickets can show the old one for this time.
CACHE_SECONDS = 30.0
MAX_CACHED = 32

OMITTED_FLYERS = Counter(
    "eventonight_ticket_flyers_omitted_total",
    "Ticket PDFs and emails without their flyer, because it was unavailable or too large.",
)
log = logs.get(__name__)


@dataclass(kw_only=True)
class HttpFlyers:
    """Reads flyers from the media service. The host of their public URL is ignored."""

    media_url: str
    client: httpx.AsyncClient
    timeouts_in_a_row: int = 0
    paused_until: float = 0.0
    cache: ExpiringCache[tuple[str, int], bytes | None] = field(
        default_factory=lambda: ExpiringCache(seconds=CACHE_SECONDS, max_entries=MAX_CACHED)
    )

    async def get(self, poster_url: str, width: int = WIDTH) -> bytes | None:
        """Return a flyer as JPEG or PNG, or None if it is unavailable, slow or too large."""
        path = pictures.PATH.search(poster_url)
        if path is None:
            return None
        try:
            flyer = await self.cache.get((path[0], width), partial(self._fetch, path[0], width))
        except (httpx.HTTPError, TimeoutError):
            flyer = None
        if flyer is None:
            OMITTED_FLYERS.inc()
        return flyer

    async def _fetch(self, path: str, width: int) -> bytes | None:
        """Return a flyer, or None if it is missing or too large. Raise for a temporary failure."""
        if time.monotonic() < self.paused_until:
            raise TimeoutError
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                flyer = await self._download(self.media_url.rstrip("/") + path, width)
        except (httpx.HTTPError, TimeoutError) as error:
            if isinstance(error, TimeoutError):
                self._count_timeout()
            log.warning("flyer omitted from ticket", path=path, error=repr(error))
            raise
        self.timeouts_in_a_row = 0
        if flyer is None:
            log.warning("flyer omitted from ticket", path=path, error="missing or too large")
        return flyer

    def _count_timeout(self) -> None:
        self.timeouts_in_a_row += 1
        if self.timeouts_in_a_row >= MAX_TIMEOUTS:
            self.paused_until = time.monotonic() + PAUSE_SECONDS

    async def _download(self, url: str, width: int) -> bytes | None:
        content = bytearray()
        async with self.client.stream(
            "GET", url, params={"width": width}, headers={"Accept": "image/jpeg, image/png"}
        ) as response:
            if response.status_code == httpx.codes.NOT_FOUND:
                return None
            async for chunk in response.raise_for_status().aiter_bytes():
                content += chunk
                if len(content) > MAX_BYTES:
                    return None
        return bytes(content)
