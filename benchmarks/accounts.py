"""CPU time of the users service for registration and sign-in, relative to a plain route.

Latency is information only, because the test Keycloak hashes passwords at a reduced cost.
"""

import json
import statistics
import time
import uuid
from typing import NamedTuple

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.plain_app import PLAIN_REQUEST, plain_app
from benchmarks.measuring.results import Figure, Ratio
from client import PASSWORD, random_ip_header

REQUESTS = 20
PLAIN_REQUESTS = 3_000


class Cost(NamedTuple):
    """The server's CPU time per request and the median latency, in milliseconds."""

    cpu: float
    latency: float


async def measure(env: Environment) -> list[Figure]:
    """Measure registration and sign-in, one request at a time."""
    processes.pin(env.pid("users"), processes.SERVER_CORE)
    rounds = []
    async with plain_app() as (port, pid):
        for _ in range(interleave.ROUNDS + 1):
            costs = await _account_costs(env.port("users"), env.pid("users"))
            costs["plain"] = await _cost(port, pid, [PLAIN_REQUEST] * PLAIN_REQUESTS, 200)
            rounds.append(costs)
    # The first round is a warm-up.
    return [*_figures("registration", rounds[1:]), *_figures("sign-in", rounds[1:])]


def _figures(operation: str, rounds: list[dict[str, Cost]]) -> list[Figure]:
    cpu = [costs[operation].cpu for costs in rounds]
    ratios = results.ratios(cpu, [costs["plain"].cpu for costs in rounds])
    return [
        Ratio(f"{operation}, CPU time, product / plain route", ratios, key=operation),
        Figure(f"{operation}, CPU time", cpu, "ms"),
        Figure(f"{operation}, p50 latency", [costs[operation].latency for costs in rounds], "ms"),
    ]


async def _account_costs(port: int, pid: int) -> dict[str, Cost]:
    names = [f"u-{uuid.uuid4().hex[:10]}" for _ in range(REQUESTS)]
    logins = [{"username": name, "password": PASSWORD} for name in names]
    registrations = [
        {**body, "email": f"{body['username']}@example.com", "role": "member"} for body in logins
    ]
    return {
        "registration": await _cost(
            port, pid, [_post("/register", body) for body in registrations], 201
        ),
        "sign-in": await _cost(port, pid, [_post("/login", body) for body in logins], 200),
    }


def _post(path: str, body: object) -> bytes:
    headers = {**random_ip_header(), "Content-Type": "application/json"}
    return http_client.request("POST", path, headers, json.dumps(body).encode())


async def _cost(port: int, pid: int, requests: list[bytes], status: int) -> Cost:
    latencies = []
    before = processes.cpu_seconds(pid)
    async with http_client.connections(port, 1) as (connection,):
        for request in requests:
            started = time.perf_counter()
            await connection.send(request, status)
            latencies.append(time.perf_counter() - started)
    cpu = (processes.cpu_seconds(pid) - before) / len(requests)
    return Cost(1_000 * cpu, 1_000 * statistics.median(latencies))
