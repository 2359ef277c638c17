"""Runs a reconfigured service process or a TCP proxy alongside the shared stack."""

import asyncio
import contextlib
import os
import sys
from collections.abc import AsyncIterator, Mapping
from pathlib import Path

import httpx

from client import Client, eventually
from eventonight_operator.runtime import ca_bundles
from servers import free_port

ROOT = Path(__file__).parents[2]


@contextlib.asynccontextmanager
async def service(
    product: Client, name: str, *, folder: Path = ROOT, environment: Mapping[str, str] | None = None
) -> AsyncIterator[str]:
    """Run an extra service process and yield its URL.

    `folder` holds the source code, and `environment` overrides environment variables.
    """
    port = free_port()
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "services", "run", name),
        cwd=folder,
        env={
            "PATH": os.environ["PATH"],
            "HOME": str(Path.home()),
            **product.servers.environment(name),
            **(environment or {}),
            "PORT": str(port),
        },
        stdout=asyncio.subprocess.DEVNULL,
    )
    url = f"http://127.0.0.1:{port}"
    try:
        await eventually(lambda: _alive(url), seconds=60)
        assert process.returncode is None
        yield url
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()


async def _alive(url: str) -> bool:
    async with httpx.AsyncClient(verify=ca_bundles.public()) as client:
        with contextlib.suppress(httpx.TransportError):
            return (await client.get(f"{url}/health/live")).is_success
    return False


class TcpGate:
    """A TCP proxy that counts JWKS requests.

    `mode` is "open" (forward requests), "silent" (drop requests) or "closed" (close connections).
    """

    def __init__(self, target: int) -> None:
        self.port = free_port()
        self.mode = "open"
        self.fetches = 0
        self._target = target

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    @contextlib.asynccontextmanager
    async def listening(self) -> AsyncIterator["TcpGate"]:
        server = await asyncio.start_server(self._serve, "127.0.0.1", self.port)
        async with server:
            yield self

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            if self.mode == "closed":
                self.fetches += 1
            else:
                await self._forward(reader, writer)
        writer.close()

    async def _forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        upstream_reader, upstream_writer = await asyncio.open_connection("127.0.0.1", self._target)
        copy_responses = asyncio.create_task(_copy(upstream_reader, writer))
        try:
            while chunk := await reader.read(65_536):
                self.fetches += chunk.count(b"/certs ")
                if self.mode == "open":
                    upstream_writer.write(chunk)
        finally:
            copy_responses.cancel()
            upstream_writer.close()


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while chunk := await reader.read(65_536):
        writer.write(chunk)
        await writer.drain()
