"""Registration and sign-in, one at a time: the users service's own part, and the whole wait.

The wait is compared with the baseline's. Each side has a Keycloak of its own for that, which hashes
passwords at their true cost; the one of the tests and of other benchmarks does not.
"""

import asyncio
import json
import os
import statistics
import subprocess
import time
import uuid
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from benchmarks import ROOT
from benchmarks.measuring import baseline, http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure
from client import PASSWORD, from_elsewhere
from servers import free_port

REQUESTS, ROUNDS = 20, 5
# Java compiles what runs often; a Keycloak that stays up has done so.
WARMING_ROUNDS = 4
START_SECONDS = 240
OWN_BARS = {"registration": Bar("at most", 45), "sign-in": Bar("at most", 15)}
WAIT_BAR = Bar("at most", 0.75)


class Cost(NamedTuple):
    """Milliseconds of one request: the service's processor time, and the median wait."""

    own: float
    wait: float


async def measure(env: Environment) -> list[Figure]:
    """Return the processor time of each, and how long it takes beside the baseline."""
    async with (
        _served(env, ROOT, "") as product,
        _served(env, baseline.home(), baseline.JAVA_OPTIONS) as before,
    ):
        sides = {"product": partial(_turn, *product), "baseline": partial(_turn, *before)}
        turns = await interleave.interleaved(sides, WARMING_ROUNDS + ROUNDS)
    return [
        figure
        for kind in OWN_BARS
        for figure in _figures(kind, *([one[kind] for one in turns[s][-ROUNDS:]] for s in sides))
    ]


def _figures(kind: str, product: list[Cost], before: list[Cost]) -> list[Figure]:
    waits = [[one.wait for one in side] for side in (product, before)]
    return [
        Figure(f"{kind}, processor time", [one.own for one in product], "ms", OWN_BARS[kind]),
        Figure(f"{kind}, p50, product / baseline", results.ratios(*waits), bar=WAIT_BAR),
        Figure(f"{kind}, p50, product", waits[0], "ms"),
        Figure(f"{kind}, p50, baseline", waits[1], "ms"),
    ]


@asynccontextmanager
async def _served(env: Environment, home: Path, java: str) -> AsyncIterator[tuple[int, int]]:
    """Run a users service with a Keycloak of its own; yield the service's port and process."""
    part, port = env.servers.supervisor.parts["keycloak"], free_port()
    replaced = ("--http-port", "--http-management-port", "--spi-password-hashing")
    words = [word for word in part.command if not word.startswith(replaced)]
    keycloak = await asyncio.create_subprocess_exec(
        *(*words, f"--http-port={port}", f"--http-management-port={free_port()}"),
        env={**os.environ, **part.environment, "JAVA_OPTS_APPEND": java},
        stdout=subprocess.DEVNULL,
    )
    try:
        processes.pin(keycloak.pid, processes.SERVER_CORE, processes.other_core())
        await http_client.until_open(port, START_SECONDS)
        async with env.process("users", 0, home, KEYCLOAK_URL=f"http://127.0.0.1:{port}") as served:
            yield served
    finally:
        await processes.end(keycloak)


async def _turn(port: int, pid: int) -> dict[str, Cost]:
    names = [f"u-{uuid.uuid4().hex[:10]}" for _ in range(REQUESTS)]
    logins = [{"username": name, "password": PASSWORD} for name in names]
    people = [
        {**one, "email": f"{one['username']}@example.com", "role": "member"} for one in logins
    ]
    return {
        "registration": await _cost(port, pid, [_post("/register", one) for one in people], 201),
        "sign-in": await _cost(port, pid, [_post("/login", one) for one in logins], 200),
    }


def _post(path: str, body: object) -> bytes:
    headers = {**from_elsewhere(), "Content-Type": "application/json"}
    return http_client.request("POST", path, headers, json.dumps(body).encode())


async def _cost(port: int, pid: int, requests: list[bytes], status: int) -> Cost:
    waits, before = [], processes.cpu_seconds(pid)
    async with http_client.connections(port, 1) as (line,):
        for one in requests:
            started = time.perf_counter()
            await line.ask(one, status)
            waits.append(time.perf_counter() - started)
    own = (processes.cpu_seconds(pid) - before) / len(requests)
    return Cost(1_000 * own, 1_000 * statistics.median(waits))
