"""Cost of an authenticated event read, relative to a minimal ASGI app with the same query."""

import json
import uuid
from functools import partial

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import UnexpectedResultError
from benchmarks.measuring.results import Figure, Ratio
from local import ports

REQUESTS = 2_500
CONCURRENCY = 8
LOW_LOAD_ROUNDS = 3

PortAndPid = tuple[int, int]


async def measure(env: Environment) -> list[Figure]:
    """Measure the CPU time per event read and the latency under low load."""
    event = await env.client.create_event(env.organizer)
    request = http_client.request("GET", f"/{event}", env.organizer.auth)
    port = ports.free_ports()["events"]
    settings = {"PORT": str(port), "MONGO_URL": env.setting("events", "MONGO_URL")}
    async with processes.program("benchmarks.baselines.event_server", settings) as baseline:
        await http_client.until_open(port)
        processes.pin(env.pid("events"), processes.SERVER_CORE)
        servers = {
            "product": (env.port("events"), env.pid("events")),
            "reference": (port, baseline.pid),
        }
        await _check_same_response(request, *(server[0] for server in servers.values()))
        cache_miss = await _cache_miss(servers, event, (await env.client.register()).auth)
        return [*await _costs(servers, request), cache_miss, *await _latencies(servers, request)]


async def _check_same_response(request: bytes, *server_ports: int) -> None:
    responses = [json.loads(await http_client.once(port, request, 200)) for port in server_ports]
    if responses[0] != responses[1]:
        raise UnexpectedResultError(f"the responses differ: {responses}")


async def _costs(servers: dict[str, PortAndPid], request: bytes) -> list[Figure]:
    variants = {
        name: partial(
            http_client.cpu_time_per_request,
            port,
            request,
            [pid],
            count=REQUESTS,
            concurrency=CONCURRENCY,
        )
        for name, (port, pid) in servers.items()
    }
    costs = await interleave.interleaved(variants)
    ratios = results.ratios(costs["product"], costs["reference"])
    return [
        Ratio("GET event as its organizer, CPU time, product / reference", ratios, key="organizer"),
        *(
            Figure(f"GET event as its organizer, CPU time, {name}", cost, "µs")
            for name, cost in costs.items()
        ),
    ]


async def _cache_miss(
    servers: dict[str, PortAndPid], event_id: str, auth: dict[str, str]
) -> Figure:
    """Measure the CPU time of event reads that miss the response cache, using unique URLs."""

    async def cost(port: int, pid: int) -> float:
        paths = (f"/{event_id}?n={uuid.uuid4().hex}" for _ in range(REQUESTS))
        requests = [http_client.request("GET", path, auth) for path in paths]
        async with http_client.connections(port, CONCURRENCY) as pool:
            before = processes.cpu_seconds(pid)
            await http_client.send_all(pool, requests, 200)
            return processes.cpu_seconds(pid) - before

    variants = {name: partial(cost, *server) for name, server in servers.items()}
    ratios = results.ratios(*(await interleave.interleaved(variants)).values())
    return Ratio("GET event, cache miss, CPU time, product / reference", ratios, key="cache-miss")


async def _latencies(servers: dict[str, PortAndPid], request: bytes) -> list[Figure]:
    variants = {
        name: partial(http_client.low_load_latencies, port, request)
        for name, (port, _) in servers.items()
    }
    latencies = await interleave.interleaved(variants, LOW_LOAD_ROUNDS)
    return [
        Figure(
            f"GET event, p{percent} at {http_client.LOW_LOAD_RATE:g}/s, {name}",
            [results.quantile(samples, percent / 100) * 1000 for samples in rounds],
            "ms",
        )
        for name, rounds in latencies.items()
        for percent in (50, 99)
    ]
