"""Tests for the HTTP connection pool, using a local server."""

import asyncio
import os
import ssl
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, suppress
from pathlib import Path

import httpx
import pytest

from client import eventually
from services.kit.runtime.http_client import MAX_CONNECTIONS, MAX_IDLE, new_client
from stand_ins.authority import CertificateAuthority


class Server:
    """An HTTP server that echoes the request path and counts connections."""

    url = ""
    accepted = 0
    open = 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.accepted += 1
        self.open += 1
        with suppress(OSError, asyncio.IncompleteReadError):
            while True:
                path = (await reader.readuntil(b"\r\n\r\n")).split()[1]
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(path), path))
        self.open -= 1
        writer.close()

    async def has_only_idle(self) -> bool:
        return self.open <= MAX_IDLE


@pytest.fixture
async def server() -> AsyncIterator[Server]:
    instance = Server()
    listening = await asyncio.start_server(instance.serve, "127.0.0.1", 0, backlog=1_000)
    instance.url = f"http://127.0.0.1:{listening.sockets[0].getsockname()[1]}"
    yield instance
    listening.close()


async def test_sequential_requests_reuse_one_connection(server: Server) -> None:
    async with new_client("test") as client:
        for path in ("/a", "/b", "/c"):
            assert (await client.get(server.url + path)).text == path
    assert server.accepted == 1


async def test_cancelled_requests_do_not_leak_connections(server: Server) -> None:
    async def cancel_after(steps: int) -> None:
        call = asyncio.create_task(client.get(f"{server.url}/cancelled"))
        for _ in range(steps):
            await asyncio.sleep(0)
        call.cancel()
        await asyncio.wait([call])

    async with new_client("test") as client, AsyncExitStack() as stack:
        await asyncio.gather(*(cancel_after(number % 50) for number in range(3 * MAX_CONNECTIONS)))
        urls = [f"{server.url}/{number}" for number in range(MAX_CONNECTIONS)]
        responses = [await stack.enter_async_context(client.stream("GET", url)) for url in urls]
        with pytest.raises(httpx.PoolTimeout):
            await client.get(server.url, timeout=0.05)
        assert [server.url + (await response.aread()).decode() for response in responses] == urls
        await eventually(server.has_only_idle, seconds=10)


@pytest.mark.parametrize("sent", [b"", b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"])
async def test_corrupt_tls_record_raises_read_error(tmp_path: Path, sent: bytes) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(sent)
        os.write(writer.get_extra_info("socket").fileno(), b"not encrypted")
        writer.transport.abort()

    authority = CertificateAuthority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority.certificate())
    listening = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context)
    async with listening, new_client("test", str(authority.file)) as client:
        with pytest.raises(httpx.ReadError, match="SSL"):
            await client.get(f"https://127.0.0.1:{listening.sockets[0].getsockname()[1]}")
