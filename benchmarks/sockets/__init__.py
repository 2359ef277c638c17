"""Thousands of sockets: on one replica, and on two that are replaced while people write."""

import asyncio
import itertools
import os
import resource
import signal
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from http import HTTPStatus
from typing import NamedTuple

from benchmarks.measuring import http_client, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure
from benchmarks.sockets.socket_client import AT_ONCE, OLDER, Manners, SocketClient
from client import Person, eventually
from local.processes import memory
from services.kit.live.sockets import ABSENCE_SECONDS, MAX_SOCKETS, SWEEP_SECONDS
from services.kit.runtime.cancellation import cancel_and_wait

SERVICE = "notifications"
PEOPLE, ROLLED_EACH = 250, 4
MESSAGES_PER_SECOND = 10
# Five arrive each second: as many as where each of 5,000 stays for a quarter of an hour.
VISITORS, VISIT_SECONDS = 15, 1.5 * ABSENCE_SECONDS
# A sweep looks at every socket: several have to fall into what is measured.
WRITING_SECONDS = 5 * SWEEP_SECONDS
CONNECT_SECONDS = 120
EXACT, END_BAR, SOCKET_BAR = Bar("at most", 0), Bar("at most", 5), Bar("at most", 60)
LATE_BAR, BACK_BAR = Bar("at most", 1_000), Bar("at most", 10)


class Reader(NamedTuple):
    """Somebody whom the organization writes to, and the path at which it does."""

    person: Person
    path: str


class Sent(NamedTuple):
    """A message: its id, the place of its reader, and when it was sent."""

    id: str
    reader: int
    at: float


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
    person, writer = await env.client.register(), env.organizer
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
    auth, done = await env.sign_in(), asyncio.Event()

    async def write(place: int) -> None:
        at, path = time.perf_counter(), readers[place].path
        answer = await env.client.chat("POST", path, json={"content": "Ciao"}, headers=auth)
        sent.append(Sent(answer.raise_for_status().json()["id"], place, at))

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


def _heard(what: str, crowd: Crowd, sent: Sequence[Sent], bar: Bar | None) -> list[Figure]:
    """Return how many messages a socket did not hear or heard again, and how late they came."""
    counts: Counter[int] = Counter()
    waits = []
    for message in sent:
        for client in crowd[message.reader]:
            times = [at for heard, at in client.heard if heard == message.id]
            counts[min(len(times), 2)] += 1
            waits += [1_000 * (at - message.at) for at in times[:1]]
    return [
        Figure(f"{what}: lost of {counts.total()}", [counts[0]], "count", EXACT),
        Figure(f"{what}: doubled", [counts[2]], "count", EXACT),
        Figure(f"{what}: from POST to socket, p95", [results.quantile(waits, 0.95)], "ms", bar),
    ]


async def _on_one_replica(
    env: Environment, readers: Sequence[Reader], visitors: Sequence[Person], manners: Manners
) -> list[Figure]:
    port, pid, count = env.port(SERVICE), env.pid(SERVICE), len(readers) * MAX_SOCKETS
    what, before = f"{count:,} sockets on one replica, {manners.name}", memory(pid)
    async with _crowd(readers, [port], MAX_SOCKETS, manners) as crowd:
        async with _writing(env, readers) as sent, _visited(visitors, port):
            await asyncio.sleep(WRITING_SECONDS)
        each = (memory(pid) - before) / 1_024 / count
        async with http_client.connections(port, 1) as (line,):
            status = await line.status(http_client.request("GET", "/health/ready", {}))
        found = _heard(what, crowd, sent, LATE_BAR)
        ended = await _end(pid)
    await _started_anew(env)
    return [
        *found,
        Figure(f"{what}: probes refused", [status != HTTPStatus.OK], "count", EXACT),
        Figure(f"{what}: memory of each", [each], "KB", SOCKET_BAR),
        Figure(f"{what}: from SIGTERM to its end", [ended], "s"),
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
    what = f"{len(readers) * ROLLED_EACH:,} sockets rolled, {manners.name}"
    longest = max(seconds for one in itertools.chain(*crowd) for seconds in one.absences)
    return [
        *_heard(what, crowd, sent, LATE_BAR if manners.has_cursor else None),
        Figure(f"{what}: all are back after", [longest], "s", BACK_BAR),
        Figure(f"{what}: from SIGTERM to the end, with half of them", [ended], "s", END_BAR),
    ]
