"""A plain Litestar application, used as a reference by several benchmarks."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from benchmarks.measuring import http_client, processes
from servers import free_port

PLAIN_REQUEST = http_client.request("GET", "/events/any/ticket-types", {})


@asynccontextmanager
async def plain_app() -> AsyncIterator[tuple[int, int]]:
    """Run `sold_out_server` on the server core. Yield its port and process ID."""
    port = free_port()
    async with processes.program(
        "benchmarks.baselines.sold_out_server", {"PORT": str(port)}
    ) as program:
        await http_client.until_open(port)
        yield port, program.pid
