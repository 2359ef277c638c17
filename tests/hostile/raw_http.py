"""A raw TCP client for sending malformed or slow HTTP requests."""

import asyncio
import contextlib
import os
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from client import Client

MAX_RESPONSE_BYTES = 1_000_000


@dataclass(frozen=True)
class RawResponse:
    """An HTTP response. The status is 0 if the connection closed or timed out without one."""

    status: int
    body: bytes
    seconds: float
    headers: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Endpoint:
    """The port and Host header of a service or the gateway. `source` is the client's IP."""

    port: int
    host: str
    source: str = "127.0.0.1"

    def head(self, line: str, *headers: str) -> bytes:
        """Return the request line and headers, including the terminating blank line."""
        lines = [f"{line} HTTP/1.1", f"Host: {self.host}", *headers, "", ""]
        return "\r\n".join(lines).encode("latin-1")

    @contextlib.asynccontextmanager
    async def open(self) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
        local_address = (self.source, 0)
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", self.port, local_addr=local_address
        )
        try:
            yield reader, writer
        finally:
            writer.close()
            with contextlib.suppress(OSError):
                await writer.wait_closed()

    async def send(
        self,
        head: bytes,
        *parts: bytes | float,
        seconds: float = 5.0,
        repeat: bytes = b"",
        every: float = 0,
    ) -> RawResponse:
        """Send `head` and `parts`, then keep sending `repeat` if it is set.

        A float in `parts` is a pause in seconds. The returned status is 0 if no response arrives
        within `seconds` plus the pauses.
        """
        async with self.open() as (reader, writer):
            started = time.monotonic()
            repeating = asyncio.create_task(_write(writer, (head, *parts), repeat, every))
            try:
                async with asyncio.timeout(seconds + sum(p for p in parts if isinstance(p, float))):
                    return await _read(reader, started, headers_only=head[:5] == b"HEAD ")
            except TimeoutError:
                return RawResponse(0, b"", time.monotonic() - started)
            finally:
                repeating.cancel()
                await asyncio.gather(repeating, return_exceptions=True)


async def _write(
    writer: asyncio.StreamWriter, parts: tuple[bytes | float, ...], repeat: bytes, every: float
) -> None:
    for part in parts:
        if isinstance(part, float):
            await asyncio.sleep(part)
        else:
            writer.write(part)
            await writer.drain()
    while repeat:
        await asyncio.sleep(every)
        writer.write(repeat)
        await writer.drain()


async def _read(reader: asyncio.StreamReader, started: float, *, headers_only: bool) -> RawResponse:
    try:
        head = await reader.readuntil(b"\r\n\r\n")
        status, *lines = head.decode("latin-1").split("\r\n")
        headers = {
            name.lower(): value for name, _, value in (line.partition(": ") for line in lines)
        }
        size = 0 if headers_only else int(headers.get("content-length", "-1"))
        body = await (reader.readexactly(size) if size >= 0 else reader.read(MAX_RESPONSE_BYTES))
    except (asyncio.IncompleteReadError, ConnectionError):
        return RawResponse(0, b"", time.monotonic() - started)
    return RawResponse(int(status.split(" ")[1]), body, time.monotonic() - started, headers)


def endpoints(product: Client, service: str) -> dict[str, Endpoint]:
    """Return a service's direct endpoint and its endpoint on the gateway."""
    paths = product.servers.setup.paths
    return {
        "service": Endpoint(paths.ports[service], "x"),
        "gateway": Endpoint(paths.ports["gateway"], f"{service}.{paths.host}"),
    }


def time_limit() -> float:
    """Return a time limit of one second, scaled up by the load average per CPU."""
    return max(1.0, os.getloadavg()[0] / (os.cpu_count() or 1))
