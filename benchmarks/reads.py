"""An event read with a verified token, beside the same find without framework or token."""

import json
import uuid
from functools import partial

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.results import Figure, Ratio
from local import ports

REQUESTS = 2_500
LINES = 8
CALM_ROUNDS = 3

Place = tuple[int, int]


async def measure(env: Environment) -> list[Figure]:
    """Return processor time per request, and how long single requests take when it is calm."""
    event = await env.client.create_event(env.organizer)
    asked = http_client.request("GET", f"/{event}", await env.sign_in())
    port = ports.free_ports()["events"]
    settings = {"PORT": str(port), "MONGO_URL": env.url("events", "MONGO_URL")}
    async with processes.program("benchmarks.floors.bare_server", settings) as bare:
        await http_client.until_open(port)
        processes.pin(env.pid("events"), processes.SERVER_CORE)
        places = {"product": (env.port("events"), env.pid("events")), "reference": (port, bare.pid)}
        await _check_same_answer(asked, *(place[0] for place in places.values()))
        cold = await _cold(places, event, (await env.client.register()).auth)
        return [*await _costs(places, asked), cold, *await _waits(places, asked)]


async def _check_same_answer(asked: bytes, *listeners: int) -> None:
    answers = [json.loads(await http_client.once(port, asked, 200)) for port in listeners]
    if answers[0] != answers[1]:
        raise WrongAnswerError(f"the responses differ: {answers}")


async def _costs(places: dict[str, Place], asked: bytes) -> list[Figure]:
    sides = {
        name: partial(http_client.processor_time, port, asked, [pid], count=REQUESTS, lines=LINES)
        for name, (port, pid) in places.items()
    }
    costs = await interleave.interleaved(sides)
    ratios = results.ratios(costs["product"], costs["reference"])
    return [
        Ratio("GET event as its organizer, CPU time, product / reference", ratios, key="organizer"),
        *(
            Figure(f"GET event as its organizer, CPU time, {name}", cost, "µs")
            for name, cost in costs.items()
        ),
    ]


async def _cold(places: dict[str, Place], event_id: str, auth: dict[str, str]) -> Figure:
    """Return what a member's read costs that is not kept yet: each has an address of its own."""

    async def cost(port: int, pid: int) -> float:
        paths = (f"/{event_id}?n={uuid.uuid4().hex}" for _ in range(REQUESTS))
        requests = [http_client.request("GET", path, auth) for path in paths]
        async with http_client.connections(port, LINES) as lines:
            before = processes.cpu_seconds(pid)
            await http_client.as_fast_as_it_goes(lines, requests, 200)
            return processes.cpu_seconds(pid) - before

    sides = {name: partial(cost, *place) for name, place in places.items()}
    ratios = results.ratios(*(await interleave.interleaved(sides)).values())
    return Ratio("GET event, cache miss, CPU time, product / reference", ratios, key="cache-miss")


async def _waits(places: dict[str, Place], asked: bytes) -> list[Figure]:
    sides = {
        name: partial(http_client.calm_waits, port, asked) for name, (port, _) in places.items()
    }
    waits = await interleave.interleaved(sides, CALM_ROUNDS)
    return [
        Figure(
            f"GET event, p{percent} at {http_client.CALM_PER_SECOND:g}/s, {name}",
            [results.quantile(one, percent / 100) * 1000 for one in found],
            "ms",
        )
        for name, found in waits.items()
        for percent in (50, 99)
    ]
