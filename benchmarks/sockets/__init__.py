"""Message delivery to thousands of sockets, on one replica and during a rolling restart."""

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
from benchmarks.sockets.socket_client import (
    CURSOR_CLIENT,
    LEGACY_CLIENT,
    ReconnectPolicy,
    SocketClient,
)
from client import Person, eventually
from local.processes import memory
from services.kit.runtime.cancellation import cancel_and_wait
from services.notifications.realtime.sockets import (
    MAX_SOCKETS,
    OFFLINE_DELAY_SECONDS,
    SWEEP_SECONDS,
)

SERVICE = "notifications"
RECIPIENTS = 250
RESTART_SOCKETS_PER_USER = 4
MESSAGES_PER_SECOND = 10
# Five visitors connect per second, the rate of 5,000 users with 15-minute sessions.
VISITORS = 15
VISIT_SECONDS = 1.5 * OFFLINE_DELAY_SECONDS
# The measurement must span several of the server's periodic sweeps over all sockets.
WRITING_SECONDS = 5 * SWEEP_SECONDS
CONNECT_SECONDS = 120
ROUNDS = 5


class Recipient(NamedTuple):
    """A user who receives chat messages, and the URL path for posting messages to that user."""

    person: Person
    path: str


class SentMessage(NamedTuple):
    """A sent message: its ID, its recipient's index, and the start and duration of its POST."""

    id: str
    recipient: int
    sent_at: float
    post_seconds: float


SocketGroups = Sequence[Sequence[SocketClient]]


async def measure(env: Environment) -> list[Figure]:
    """Measure delivery latency and check that each socket receives its messages exactly once."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    recipients = [await _create_recipient(env) for _ in range(RECIPIENTS)]
    visitors = [await env.client.register() for _ in range(VISITORS)]
    await env.wait_until_idle()
    return [
        *await _on_one_replica(env, recipients, visitors, CURSOR_CLIENT),
        *await _on_one_replica(env, recipients, visitors, LEGACY_CLIENT),
        *await _rolling_restart(env, recipients, CURSOR_CLIENT),
        *await _rolling_restart(env, recipients, LEGACY_CLIENT),
    ]


async def _create_recipient(env: Environment) -> Recipient:
    person = await env.client.register()
    writer = env.organizer
    conversation_id = await env.client.start_conversation(person, writer)
    return Recipient(person, f"/users/{writer.id}/conversations/{conversation_id}/messages")


@asynccontextmanager
async def _open_sockets(
    recipients: Sequence[Recipient],
    ports: Sequence[int],
    sockets_per_user: int,
    policy: ReconnectPolicy,
) -> AsyncIterator[SocketGroups]:
    """Open sockets for each recipient, distributing the recipients across the replicas."""
    sockets = []
    for index, (person, _) in enumerate(recipients):
        first = index % len(ports)
        preferred = [*ports[first:], *ports[:first]]
        sockets.append(
            [SocketClient(preferred, person.access, policy) for _ in range(sockets_per_user)]
        )
    async with asyncio.TaskGroup() as group:
        running = []
        for clients in sockets:
            running += [group.create_task(client.run()) for client in clients]
            await _wait_until_connected([clients])
        yield sockets
        await cancel_and_wait(*running)


async def _wait_until_connected(sockets: SocketGroups) -> None:
    async with asyncio.timeout(CONNECT_SECONDS):
        for client in itertools.chain(*sockets):
            await client.connected.wait()


@asynccontextmanager
async def _visitor_traffic(visitors: Sequence[Person], port: int) -> AsyncIterator[None]:
    """Connect and disconnect visitors at a steady rate while the context is active."""

    async def visit(index: int, person: Person) -> None:
        await asyncio.sleep(2 * VISIT_SECONDS * index / len(visitors))
        while True:
            async with _open_sockets([Recipient(person, "")], [port], 1, CURSOR_CLIENT):
                await asyncio.sleep(VISIT_SECONDS)
            await asyncio.sleep(VISIT_SECONDS)

    async with asyncio.TaskGroup() as group:
        running = [group.create_task(visit(*visitor)) for visitor in enumerate(visitors)]
        yield
        await cancel_and_wait(*running)


@asynccontextmanager
async def _sending_messages(
    env: Environment, recipients: Sequence[Recipient]
) -> AsyncIterator[list[SentMessage]]:
    """Send chat messages in the background. On exit, wait for late or duplicate deliveries."""
    sent: list[SentMessage] = []
    auth = env.organizer.auth
    done = asyncio.Event()

    async def write(index: int) -> None:
        timestamp = time.perf_counter()
        path = recipients[index].path
        response = await env.client.chat("POST", path, json={"content": "Ciao"}, headers=auth)
        post_seconds = time.perf_counter() - timestamp
        sent.append(
            SentMessage(response.raise_for_status().json()["id"], index, timestamp, post_seconds)
        )

    async def keep_writing() -> None:
        indexes = itertools.cycle(range(len(recipients)))
        while not done.is_set():
            group.create_task(write(next(indexes)))
            await asyncio.sleep(1 / MESSAGES_PER_SECOND)

    async with asyncio.TaskGroup() as group:
        group.create_task(keep_writing())
        yield sent
        done.set()
    await asyncio.sleep(2 * SWEEP_SECONDS)


def _delivery_figures(
    label: str, sockets: SocketGroups, sent: Sequence[SentMessage]
) -> list[Figure]:
    """Report lost deliveries, duplicate deliveries and delivery latency."""
    counts: Counter[int] = Counter()
    latencies = []
    for message in sent:
        for client in sockets[message.recipient]:
            times = [
                timestamp for message_id, timestamp in client.received if message_id == message.id
            ]
            counts[min(len(times), 2)] += 1
            latencies += [1_000 * (timestamp - message.sent_at) for timestamp in times[:1]]
    return [
        Check(f"{label}, lost deliveries out of {counts.total()}", [counts[0]], at_most=0),
        Check(f"{label}, duplicate deliveries", [counts[2]], at_most=0),
        Figure(f"{label}, delivery latency, p95", [results.quantile(latencies, 0.95)], "ms"),
    ]


def _delivery_ratio(
    label: str, sockets: SocketGroups, sent: Sequence[SentMessage], policy: ReconnectPolicy
) -> Ratio:
    """Compare the delivery latency of messages with the latency of the POSTs that sent them."""
    ratios = [
        (received_at - message.sent_at) / message.post_seconds
        for message in sent
        for client in sockets[message.recipient]
        for message_id, received_at in client.received
        if message_id == message.id
    ]
    size = len(ratios) // ROUNDS
    medians = [statistics.median(ratios[n * size : (n + 1) * size]) for n in range(ROUNDS)]
    key = "delivery" if policy.has_cursor else "legacy-delivery"
    return Ratio(f"{label}, delivery latency / POST latency", medians, key=key)


async def _on_one_replica(
    env: Environment,
    recipients: Sequence[Recipient],
    visitors: Sequence[Person],
    policy: ReconnectPolicy,
) -> list[Figure]:
    port = env.port(SERVICE)
    pid = env.pid(SERVICE)
    count = len(recipients) * MAX_SOCKETS
    label = f"{count:,} sockets on one replica, {policy.name}"
    before = memory(pid)
    async with _open_sockets(recipients, [port], MAX_SOCKETS, policy) as sockets:
        async with _sending_messages(env, recipients) as sent, _visitor_traffic(visitors, port):
            await asyncio.sleep(WRITING_SECONDS)
        kib_per_socket = (memory(pid) - before) / 1_024 / count
        async with http_client.connections(port, 1) as (connection,):
            status = await connection.status(http_client.request("GET", "/health/ready", {}))
        figures = [
            *_delivery_figures(label, sockets, sent),
            _delivery_ratio(label, sockets, sent, policy),
        ]
        shutdown_seconds = await _terminate(pid)
    await _wait_for_restart(env)
    return [
        *figures,
        Check(f"{label}, failed readiness probes", [status != HTTPStatus.OK], at_most=0),
        Figure(f"{label}, memory per socket", [kib_per_socket], "KiB"),
        Figure(f"{label}, shutdown time", [shutdown_seconds], "s"),
    ]


async def _terminate(pid: int) -> float:
    """Send SIGTERM to a process and return the seconds it takes to exit."""

    async def is_gone() -> bool:
        return not processes.exists(pid)

    started = time.perf_counter()
    os.kill(pid, signal.SIGTERM)
    await eventually(is_gone, seconds=CONNECT_SECONDS, every=0.02)
    return time.perf_counter() - started


async def _wait_for_restart(env: Environment) -> None:
    await http_client.until_ready(env.port(SERVICE))
    processes.pin(env.pid(SERVICE), processes.SERVER_CORE, processes.load_core())


async def _rolling_restart(
    env: Environment, recipients: Sequence[Recipient], policy: ReconnectPolicy
) -> list[Figure]:
    """Measure message delivery while two replicas are restarted one after the other."""
    async with AsyncExitStack() as second:
        ports = [env.port(SERVICE), await second.enter_async_context(env.replica(SERVICE))]
        async with (
            _open_sockets(recipients, ports, RESTART_SOCKETS_PER_USER, policy) as sockets,
            _sending_messages(env, recipients) as sent,
        ):
            shutdown_seconds = await _terminate(env.pid(SERVICE))
            await _wait_for_restart(env)
            await _wait_until_connected(sockets)
            await second.aclose()
            await second.enter_async_context(env.replica(SERVICE, ports[1]))
            await _wait_until_connected(sockets)
    label = (
        f"{len(recipients) * RESTART_SOCKETS_PER_USER:,} sockets, rolling restart, {policy.name}"
    )
    longest = max(
        seconds for client in itertools.chain(*sockets) for seconds in client.reconnect_seconds
    )
    return [
        *_delivery_figures(label, sockets, sent),
        Figure(f"{label}, longest reconnection time", [longest], "s"),
        Figure(f"{label}, shutdown time of one replica", [shutdown_seconds], "s"),
    ]
