"""Tests of the gateway probe against a server that keeps connections alive."""

import asyncio

import httpx
import pytest
from prometheus_client import REGISTRY

from services.frontend.gateways.probe import probe


def success() -> float | None:
    return REGISTRY.get_sample_value("eventonight_gateway_probe_success", {"service": "frontend"})


@pytest.mark.parametrize(("status", "expected"), [(200, 1), (404, 0)])
async def test_probe_succeeds_only_with_2xx_on_new_connection(status: int, expected: int) -> None:
    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while await reader.read(4_096):
            writer.write(b"HTTP/1.1 %d -\r\nContent-Length: 0\r\n\r\n" % status)
        writer.close()

    server = await asyncio.start_server(respond, "127.0.0.1", 0)
    url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/ping"
    async with server, httpx.AsyncClient() as client:
        await probe(url, client)
        assert success() == expected
        server.close()
        await probe(url, client)
        assert success() == 0
