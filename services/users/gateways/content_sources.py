"""Fetches reported content from the services that own it."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass
from urllib.parse import quote

import httpx
import msgspec

from services.contracts.errors import UnavailableError
from services.contracts.moderation import SNAPSHOT_PATH, Snapshot, TargetType
from services.kit.pictures import Picture
from services.kit.runtime import logs
from services.users.application.moderation.models import Target

CALL_SECONDS = 5.0
# Any visitor can cause a copy to be stored in MongoDB, so the copy is a small one.
PICTURE_WIDTH = 640
MAX_PICTURE_BYTES = 1_000_000
OWNING_SERVICES = {
    TargetType.EVENT: "events",
    TargetType.REVIEW: "interactions",
    TargetType.MESSAGE: "chat",
}

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class HttpContentSources:
    """Implements `ContentSources`. ``urls`` are the base URLs of the services, by name."""

    urls: Mapping[str, str]
    media_url: str
    tokens: httpx.Auth
    client: httpx.AsyncClient

    async def snapshot(self, target: Target, reporter_id: str | None) -> Snapshot | None:
        """Return a target's current content, or ``None`` if it does not exist.

        Raises:
            UnavailableError: the service is unreachable, or its response is invalid.
        """
        base_url = self.urls.get(OWNING_SERVICES[target.type])
        if base_url is None:
            return None
        try:
            response = await self.client.get(
                base_url.rstrip("/") + SNAPSHOT_PATH.format(target_id=quote(target.id, safe=":")),
                params={"reporterId": reporter_id} if reporter_id else {},
                auth=self.tokens,
                timeout=CALL_SECONDS,
            )
            if response.status_code in {httpx.codes.NOT_FOUND, httpx.codes.BAD_REQUEST}:
                return None
            return msgspec.json.decode(response.raise_for_status().content, type=Snapshot)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("the content cannot be read; try again later") from error

    async def picture(self, key: str) -> Picture | None:
        """Return a resized picture. Return ``None`` on any failure, so that no report is lost."""
        try:
            async with asyncio.timeout(CALL_SECONDS):
                return await self._download(key)
        except (httpx.HTTPError, TimeoutError, UnavailableError) as error:
            log.warning("snapshot picture not copied", error=type(error).__name__)
            return None

    async def _download(self, key: str) -> Picture | None:
        url = f"{self.media_url.rstrip('/')}/internal/pictures/{quote(key)}"
        async with self.client.stream(
            "GET", url, params={"width": PICTURE_WIDTH}, auth=self.tokens, timeout=CALL_SECONDS
        ) as response:
            content = bytearray()
            async for chunk in response.raise_for_status().aiter_bytes():
                content += chunk
                if len(content) > MAX_PICTURE_BYTES:
                    return None
            return Picture(bytes(content), response.headers["Content-Type"])
