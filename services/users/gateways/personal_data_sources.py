"""Fetches a user's personal data and pictures from the other services."""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from urllib.parse import quote

import httpx
import msgspec

from services.contracts import personal_data
from services.contracts.errors import UnavailableError
from services.contracts.personal_data import MAX_LINE_BYTES, End, ExportLine
from services.kit.identity.service_tokens import ServiceTokens

CALL_SECONDS = 8.0


class HttpPeers:
    """HTTP client for the other services' internal export endpoints.

    Args:
        urls: base URLs by service name, from the ``PEERS`` setting.
        media_url: base URL of the media service.
        tokens: provides service tokens.
        client: HTTP client.
    """

    def __init__(
        self,
        urls: Mapping[str, str],
        media_url: str,
        tokens: ServiceTokens,
        client: httpx.AsyncClient,
    ) -> None:
        self._urls = urls
        self._media_url = media_url.rstrip("/")
        self._tokens = tokens
        self._client = client
        self.names = tuple(urls)

    async def lines(self, name: str, user_id: str) -> AsyncIterator[ExportLine]:
        """Stream the personal data that a service stores about a user.

        Raises:
            UnavailableError: the service is unreachable, or its response is incomplete.
        """
        path = personal_data.PATH.format(user_id=quote(user_id, safe=""))
        try:
            async with self._stream(f"{self._urls[name].rstrip('/')}{path}") as response:
                async for line in _decode_lines(response.raise_for_status().aiter_bytes()):
                    yield line
        except (httpx.HTTPError, msgspec.DecodeError, EOFError) as error:
            raise UnavailableError(f"{name} returned incomplete data; try again later") from error

    @asynccontextmanager
    async def picture(self, key: str) -> AsyncIterator[AsyncIterator[bytes] | None]:
        """Open a picture as a byte stream, or yield ``None`` if it does not exist.

        Raises:
            UnavailableError: the media service is unreachable, or the download is interrupted.
        """
        try:
            async with self._stream(
                f"{self._media_url}/internal/pictures/{quote(key)}"
            ) as response:
                missing = response.status_code == httpx.codes.NOT_FOUND
                yield None if missing else response.raise_for_status().aiter_bytes()
        except httpx.HTTPError as error:
            raise UnavailableError("media did not send every picture; try again later") from error

    @asynccontextmanager
    async def _stream(self, url: str) -> AsyncIterator[httpx.Response]:
        stream = self._client.stream("GET", url, auth=self._tokens, timeout=CALL_SECONDS)
        async with stream as response:
            yield response


async def _decode_lines(chunks: AsyncIterator[bytes]) -> AsyncIterator[ExportLine]:
    """Yield export lines. Raise `EOFError` if the end marker is missing or its count is wrong."""
    count = 0
    async for text in _split(chunks):
        line = personal_data.decode(text)
        if isinstance(line, End):
            if line.lines != count:
                raise EOFError(f"expected {line.lines} export lines, received {count}")
            return
        count += 1
        yield line
    raise EOFError("export has no end marker")


async def _split(chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
    rest = b""
    async for chunk in chunks:
        *lines, rest = (rest + chunk).split(b"\n")
        if max(len(rest), *map(len, lines), 0) > MAX_LINE_BYTES:
            raise EOFError("a line is too long")
        for line in lines:
            yield line
    if rest:
        yield rest
