"""A minimal HTTP client for load generation, so that client overhead does not distort results."""

import asyncio
import time
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from http import HTTPStatus
from typing import Self

from benchmarks.measuring.processes import cpu_seconds
from client import eventually

RESPONSE_TIMEOUT_SECONDS = 60.0
LOW_LOAD_CONNECTIONS = 8
LOW_LOAD_RATE = 100.0
LOW_LOAD_SECONDS = 3.0
# Timers in an idle process fire 1 to 2.5 ms late, which would distort low-load latencies.
TIMER_SLACK_SECONDS = 0.003


class UnexpectedResultError(Exception):
    """An unexpected result that invalidates the measurement."""


class Connection:
    """An HTTP keep-alive connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    @classmethod
    async def open(cls, port: int) -> Self:
        """Connect to a port on localhost."""
        return cls(*await asyncio.open_connection("127.0.0.1", port))

    async def send(self, request: bytes, expected: int) -> bytes:
        """Send an encoded request and return the response body.

        Raises:
            UnexpectedResultError: The response status differs from ``expected``.
        """
        status, body = await self.exchange(request)
        if status != expected:
            raise UnexpectedResultError(f"{status} instead of {expected}: {body[:300]!r}")
        return body

    async def status(self, request: bytes) -> int:
        """Send an encoded request and return the response status."""
        return (await self.exchange(request))[0]

    async def exchange(self, request: bytes) -> tuple[int, bytes]:
        """Send an encoded request and return the response status and body."""
        async with asyncio.timeout(RESPONSE_TIMEOUT_SECONDS):
            self._writer.write(request)
            head = await self._reader.readuntil(b"\r\n\r\n")
            length = head.lower().partition(b"content-length:")[2].partition(b"\r\n")[0]
            return int(head[9:12]), await self._reader.readexactly(int(length or 0))

    def close(self) -> None:
        """Close the connection."""
        self._writer.close()


def request(method: str, path: str, headers: dict[str, str], body: bytes = b"") -> bytes:
    """Encode an HTTP/1.1 request."""
    head = [f"{method} {path} HTTP/1.1", "Host: localhost"]
    head += [f"{name}: {value}" for name, value in headers.items()]
    head += [f"Content-Length: {len(body)}"] if body else []
    return "\r\n".join([*head, "", ""]).encode() + body


async def until_open(port: int, seconds: float = 30) -> None:
    """Wait until a local port accepts connections."""

    async def opens() -> bool:
        try:
            (await Connection.open(port)).close()
        except OSError:
            return False
        return True

    await eventually(opens, seconds=seconds)


async def until_ready(port: int) -> None:
    """Wait until the readiness probe of the service on ``port`` succeeds."""
    await until_open(port)

    async def is_ready() -> bool:
        async with connections(port, 1) as (connection,):
            return await connection.status(request("GET", "/health/ready", {})) == HTTPStatus.OK

    await eventually(is_ready)


@asynccontextmanager
async def connections(port: int, count: int) -> AsyncIterator[list[Connection]]:
    """Open ``count`` connections and close them when the context exits."""
    opened = [await Connection.open(port) for _ in range(count)]
    try:
        yield opened
    finally:
        for connection in opened:
            connection.close()


async def once(port: int, raw_request: bytes, expected: int) -> bytes:
    """Send one request on a new connection and return the response body."""
    async with connections(port, 1) as (connection,):
        return await connection.send(raw_request, expected)


async def send_all(pool: Sequence[Connection], requests: Sequence[bytes], expected: int) -> float:
    """Send the requests as fast as the connections allow and return the elapsed seconds."""
    remaining = iter(requests)

    async def work(connection: Connection) -> None:
        for raw_request in remaining:
            await connection.send(raw_request, expected)

    started = time.perf_counter()
    await asyncio.gather(*(work(connection) for connection in pool))
    return time.perf_counter() - started


async def send_at_rate(
    pool: Sequence[Connection],
    raw_request: bytes,
    expected: int,
    *,
    per_second: float,
    seconds: float,
    spin_seconds: float = 0,
) -> list[float]:
    """Send a request at a fixed rate and return each latency in seconds.

    Latency is measured from the scheduled send time to avoid coordinated omission. For the last
    ``spin_seconds`` before each send, the clock is polled because timers are imprecise.
    """
    loop = asyncio.get_running_loop()
    first = loop.time() + 0.05
    planned = [first + n / per_second for n in range(int(per_second * seconds))]

    async def work(connection: Connection, moments: list[float]) -> list[float]:
        latencies = []
        for moment in moments:
            await asyncio.sleep(max(moment - spin_seconds - loop.time(), 0))
            while loop.time() < moment:  # noqa: ASYNC110 - deliberate busy wait
                await asyncio.sleep(0)
            await connection.send(raw_request, expected)
            latencies.append(loop.time() - moment)
        return latencies

    shares = [planned[n :: len(pool)] for n in range(len(pool))]
    latencies = await asyncio.gather(*(work(*pair) for pair in zip(pool, shares, strict=True)))
    return [seconds for share in latencies for seconds in share]


async def cpu_time_per_request(
    port: int, raw_request: bytes, pids: Sequence[int], *, count: int, concurrency: int
) -> float:
    """Return the CPU time that the given processes use per request, in microseconds."""
    async with connections(port, concurrency) as opened:
        before = sum(map(cpu_seconds, pids))
        await send_all(opened, [raw_request] * count, 200)
        return (sum(map(cpu_seconds, pids)) - before) / count * 1e6


async def low_load_latencies(port: int, raw_request: bytes) -> list[float]:
    """Return request latencies in seconds at a low request rate."""
    async with connections(port, LOW_LOAD_CONNECTIONS) as opened:
        rate = {"per_second": LOW_LOAD_RATE, "seconds": LOW_LOAD_SECONDS}
        return await send_at_rate(
            opened, raw_request, 200, **rate, spin_seconds=TIMER_SLACK_SECONDS
        )
