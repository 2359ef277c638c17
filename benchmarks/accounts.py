"""The users service's own part of a registration and of a sign-in; the rest is Keycloak's."""

from collections.abc import Awaitable, Callable
from functools import partial

from benchmarks.measuring import interleave, processes
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure

REQUESTS, ROUNDS = 20, 5
BARS = {"registration": Bar("at most", 45), "sign-in": Bar("at most", 15)}


async def measure(env: Environment) -> list[Figure]:
    """Return the processor time of each, one at a time."""
    cost = partial(_milliseconds, env.pid("users"))
    sides = {
        "registration": partial(cost, env.client.register),
        "sign-in": partial(cost, env.sign_in),
    }
    costs = await interleave.interleaved(sides, ROUNDS)
    return [Figure(f"{name}, processor time", costs[name], "ms", BARS[name]) for name in sides]


async def _milliseconds(pid: int, request: Callable[[], Awaitable[object]]) -> float:
    before = processes.cpu_seconds(pid)
    for _ in range(REQUESTS):
        await request()
    return (processes.cpu_seconds(pid) - before) / REQUESTS * 1000
