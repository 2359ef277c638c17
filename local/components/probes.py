"""Readiness probes for the components of the local stack."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path

import httpx

from eventonight_operator.runtime import ca_bundles
from eventonight_operator.systems.mongodb import connection

Probe = Callable[[], Awaitable[None]]

PROBE_SECONDS = 3.0


class NotReadyError(Exception):
    """A component failed its readiness probe."""


def http(url: str, *, auth: tuple[str, str] | None = None) -> Probe:
    """Return a probe that expects an HTTP status below 400."""

    async def probe() -> None:
        ssl_context = ca_bundles.public()
        async with httpx.AsyncClient(
            timeout=PROBE_SECONDS, auth=auth, verify=ssl_context
        ) as client:
            response = await client.get(url)
        if response.status_code >= httpx.codes.BAD_REQUEST:
            raise NotReadyError(f"{url} returned {response.status_code}")

    return probe


def tcp(port: int, *, send: bytes = b"", expect: bytes = b"") -> Probe:
    """Return a TCP probe that optionally sends lines and looks for `expect` in the reply."""

    async def probe() -> None:
        async with asyncio.timeout(PROBE_SECONDS):
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            try:
                if send:
                    writer.write(send)
                    reply = b"".join([await reader.readline() for _ in send.splitlines()])
                    if expect not in reply:
                        raise NotReadyError(f"port {port} returned {reply!r}")
            finally:
                writer.close()

    return probe


def mongodb(port: int) -> Probe:
    """Return a probe that pings a MongoDB server."""

    async def probe() -> None:
        await connection.ping(f"127.0.0.1:{port}")

    return probe


def command(*arguments: str | Path) -> Probe:
    """Return a probe that runs a command and expects exit status 0."""

    async def probe() -> None:
        process = await asyncio.create_subprocess_exec(
            *map(str, arguments),
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.DEVNULL,
        )
        async with asyncio.timeout(PROBE_SECONDS):
            if await process.wait() != 0:
                raise NotReadyError(f"{arguments[0]} failed")

    return probe
