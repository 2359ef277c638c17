"""Thousands of sockets: on one replica, and on two that are replaced while people write."""

import asyncio
import itertools
import os
import resource
import signal
import statistics
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from http import HTTPStatus
from typing import NamedTuple

from benchmarks.measuring import http_client, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Figure, Ratio
from benchmarks.sockets.socket_client import AT_ONCE, OLDER, Manners, SocketClient
from client import Person, eventually
from local.processes import memory
from services.kit.runtime.cancellation import cancel_and_wait
from services.notifications.realtime.sockets import ABSENCE_SECONDS, MAX_SOCKETS, SWEEP_SECONDS

SERVICE = "notifications"
PEOPLE = 250
ROLLED_EACH = 4
MESSAGES_PER_SECOND = 10
# Five arrive each second: as many as where each of 5,000 stays for a quarter of an hour.
VISITORS = 15
VISIT_SECONDS = 1.5 * ABSENCE_SECONDS
# A sweep looks at every socket: several have to fall into what is measured.
WRITING_SECONDS = 5 * SWEEP_SECONDS
CONNECT_SECONDS = 120
ROUNDS = 5


class Reader(NamedTuple):
    """Somebody whom the organization writes to, and the path at which it does."""

    person: Person
    path: str


class Sent(NamedTuple):
    """A sent message: its ID, its reader's index, and the start and duration of its POST."""

    id: str
    reader: int
    at: float
    post_seconds: float


Crowd = Sequence[Sequence[SocketClient]]


async def measure(env: Environment) -> list[Figure]:
    """Return whether everybody hears everything once, and how soon."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    readers = [await _reader(env) for _ in range(PEOPLE)]
    visitors = [await env.client.register() for _ in range(VISITORS)]
    await env.calm()
    return [
        *await _on_one_replica(env, readers, visitors, AT_ONCE),
        *await _on_one_replica(env, readers, visitors, OLDER),
        *await _rolled(env, readers, AT_ONCE),
        *await _rolled(env, readers, OLDER),
    ]


async def _reader(env: Environment) -> Reader:
    person = await env.client.register()
    writer = env.organizer
    conversation_id = await env.client.converse(person, writer)
    return Reader(person, f"/users/{writer.id}/conversations/{conversation_id}/messages")


@asynccontextmanager
async def _crowd(
    readers: Sequence[Reader], ports: Sequence[int], each: int, manners: Manners
) -> AsyncIterator[Crowd]:
    """Keep so many sockets of each reader open; the readers prefer the replicas in turn."""
    crowd = []
    for place, (person, _) in enumerate(readers):
        first = place % len(ports)
        preferred = [*ports[first:], *ports[:first]]
        crowd.append([SocketClient(preferred, person.access, manners) for _ in range(each)])
    async with asyncio.TaskGroup() as group:
        running = []
        for clients in crowd:
            running += [group.create_task(one.run()) for one in clients]
            await _connected([clients])
        yield crowd
        await cancel_and_wait(*running)


async def _connected(crowd: Crowd) -> None:
    async with asyncio.timeout(CONNECT_SECONDS):
        for one in itertools.chain(*crowd):
            await one.connected.wait()


@asynccontextmanager
async def _visited(visitors: Sequence[Person], port: int) -> AsyncIterator[None]:
    """Have people come and go for the length of a block, evenly spread."""

    async def visit(place: int, person: Person) -> None:
        await asyncio.sleep(2 * VISIT_SECONDS * place / len(visitors))
        while True:
            async with _crowd([Reader(person, "")], [port], 1, AT_ONCE):
                await asyncio.sleep(VISIT_SECONDS)
            await asyncio.sleep(VISIT_SECONDS)

    async with asyncio.TaskGroup() as group:
        running = [group.create_task(visit(*one)) for one in enumerate(visitors)]
        yield
        await cancel_and_wait(*running)


@asynccontextmanager
async def _writing(env: Environment, readers: Sequence[Reader]) -> AsyncIterator[list[Sent]]:
    """Write to the readers in turn for a block's length; then wait for what comes late or twice."""
    sent: list[Sent] = []
    auth = await env.sign_in()
    done = asyncio.Event()

    async def write(place: int) -> None:
        at = time.perf_counter()
        path = readers[place].path
        answer = await env.client.chat("POST", path, json={"content": "Ciao"}, headers=auth)
        post_seconds = time.perf_counter() - at
        sent.append(Sent(answer.raise_for_status().json()["id"], place, at, post_seconds))

    async def keep_writing() -> None:
        places = itertools.cycle(range(len(readers)))
        while not done.is_set():
            group.create_task(write(next(places)))
            await asyncio.sleep(1 / MESSAGES_PER_SECOND)

    async with asyncio.TaskGroup() as group:
        group.create_task(keep_writing())
        yield sent
        done.set()
    await asyncio.sleep(2 * SWEEP_SECONDS)


def _heard(what: str, crowd: Crowd, sent: Sequence[Sent]) -> list[Figure]:
    """Return how many messages a socket did not hear or heard again, and how late they came."""
    counts: Counter[int] = Counter()
    waits = []
    for message in sent:
        for client in crowd[message.reader]:
            times = [at for heard, at in client.heard if heard == message.id]
            counts[min(len(times), 2)] += 1
            waits += [1_000 * (at - message.at) for at in times[:1]]
    return [
        Check(f"{what}, lost deliveries out of {counts.total()}", [counts[0]], at_most=0),
        Check(f"{what}, duplicate deliveries", [counts[2]], at_most=0),
        Figure(f"{what}, delivery latency, p95", [results.quantile(waits, 0.95)], "ms"),
    ]


def _delivery_ratio(label: str, crowd: Crowd, sent: Sequence[Sent], manners: Manners) -> Ratio:
    """Compare the delivery latency of messages with the latency of the POSTs that sent them."""
    ratios = [
        (received_at - message.at) / message.post_seconds
        for message in sent
        for client in crowd[message.reader]
        for message_id, received_at in client.heard
        if message_id == message.id
    ]
    size = len(ratios) // ROUNDS
    medians = [statistics.median(ratios[n * size : (n + 1) * size]) for n in range(ROUNDS)]
    key = "delivery" if manners.has_cursor else "legacy-delivery"
    return Ratio(f"{label}, delivery latency / POST latency", medians, key=key)


async def _on_one_replica(
    env: Environment, readers: Sequence[Reader], visitors: Sequence[Person], manners: Manners
) -> list[Figure]:
    port = env.port(SERVICE)
    pid = env.pid(SERVICE)
    count = len(readers) * MAX_SOCKETS
    what = f"{count:,} sockets on one replica, {manners.name}"
    before = memory(pid)
    async with _crowd(readers, [port], MAX_SOCKETS, manners) as crowd:
        async with _writing(env, readers) as sent, _visited(visitors, port):
            await asyncio.sleep(WRITING_SECONDS)
        each = (memory(pid) - before) / 1_024 / count
        async with http_client.connections(port, 1) as (line,):
            status = await line.status(http_client.request("GET", "/health/ready", {}))
        found = [*_heard(what, crowd, sent), _delivery_ratio(what, crowd, sent, manners)]
        ended = await _end(pid)
    await _started_anew(env)
    return [
        *found,
        Check(f"{what}, failed readiness probes", [status != HTTPStatus.OK], at_most=0),
        Figure(f"{what}, memory per socket", [each], "KiB"),
        Figure(f"{what}, shutdown time", [ended], "s"),
    ]


async def _end(pid: int) -> float:
    """Tell a process to end, and return after how many seconds it is gone."""

    async def is_gone() -> bool:
        return not processes.exists(pid)

    started = time.perf_counter()
    os.kill(pid, signal.SIGTERM)
    await eventually(is_gone, seconds=CONNECT_SECONDS, every=0.02)
    return time.perf_counter() - started


async def _started_anew(env: Environment) -> None:
    await http_client.until_ready(env.port(SERVICE))
    processes.pin(env.pid(SERVICE), processes.SERVER_CORE, processes.other_core())


async def _rolled(env: Environment, readers: Sequence[Reader], manners: Manners) -> list[Figure]:
    """Replace each of two replicas, the second once the first is ready again and all are back."""
    async with AsyncExitStack() as second:
        ports = [env.port(SERVICE), await second.enter_async_context(env.replica(SERVICE))]
        async with (
            _crowd(readers, ports, ROLLED_EACH, manners) as crowd,
            _writing(env, readers) as sent,
        ):
            ended = await _end(env.pid(SERVICE))
            await _started_anew(env)
            await _connected(crowd)
            await second.aclose()
            await second.enter_async_context(env.replica(SERVICE, ports[1]))
            await _connected(crowd)
    what = f"{len(readers) * ROLLED_EACH:,} sockets, rolling restart, {manners.name}"
    longest = max(seconds for one in itertools.chain(*crowd) for seconds in one.absences)
    return [
        *_heard(what, crowd, sent),
        Figure(f"{what}, longest reconnection time", [longest], "s"),
        Figure(f"{what}, shutdown time of one replica", [ended], "s"),
    ]
