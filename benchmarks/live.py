"""Benchmarks of chat throughput, message delivery latency and notification fan-out."""

import asyncio
import time
from collections.abc import Sequence

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.interleave import ROUNDS
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Figure, Ratio
from client import Person, eventually
from local.processes import memory
from realtime_client import RealtimeClient, connected_client
from services.chat.storage import conversations, messages
from services.kit import database_context
from services.kit.storage.mongo import Mongo

MESSAGES = 60
FOLLOWERS = 100_000
BATCH = 10_000
COMMITS = 320
CONCURRENCY = 16
FOLLOW_SECONDS = 0.25
STORED_SECONDS = 240.0


async def measure(env: Environment) -> list[Figure]:
    """Measure chat latency and throughput, and the time to notify 100,000 followers."""
    members = [await env.client.register() for _ in range(2 * CONCURRENCY)]
    ids = [await env.client.start_conversation(member, env.organizer) for member in members]
    paths = [
        f"/users/{member.id}/conversations/{key}/messages"
        for member, key in zip(members, ids, strict=True)
    ]
    url = await _prepare_baseline(env)
    async with processes.program(
        "benchmarks.baselines.message_writer", {"MONGO_URL": url}
    ) as baseline:
        figures = await _latency(env, members[0], paths[0], baseline)
        figures += await _throughput(env, members, paths, baseline)
    await env.wait_until_idle()
    return [*figures, *await _fan_out(env, members)]


async def _prepare_baseline(env: Environment) -> str:
    """Copy chat documents into a database for the baseline and return its URL."""
    url = f"{await env.servers.mongodb()}/bare_chat?authSource=admin&replicaSet=rs0"
    database, baseline = (
        Mongo(database_url, service="bench")
        for database_url in (env.setting("chat", "MONGO_URL"), url)
    )
    await baseline.ensure_indexes(
        {**database_context.INDEXES, **conversations.INDEXES, **messages.INDEXES}
    )
    for name in ("conversations", "messages", "outbox"):
        await baseline[name].insert_many(await database[name].find().to_list(2 * CONCURRENCY))
    await database.close()
    await baseline.close()
    return url


async def _latency(env: Environment, member: Person, path: str, baseline: Program) -> list[Figure]:
    """Measure message delivery latency relative to two driver commits.

    A delivery needs one commit to store the message and one to assign its sequence number.
    """
    p50 = []
    p99 = []
    baseline_p50 = []
    token = env.organizer.access
    async with (
        env.process("notifications", 0) as (port, pid),
        connected_client(env.servers.url("notifications"), token=token) as first,
        connected_client(f"http://127.0.0.1:{port}", token=token) as second,
    ):
        await env.wait_until_idle(pid)
        for _ in range(ROUNDS + 1):
            latencies = [
                await message_latency(env, member, path, (first, second)) for _ in range(MESSAGES)
            ]
            p50.append(results.quantile(latencies, 0.5))
            p99.append(results.quantile(latencies, 0.99))
            pairs = [1_000 * float(await baseline.send("2 1")) for _ in range(MESSAGES)]
            baseline_p50.append(results.quantile(pairs, 0.5))
    label = "message delivery to two replicas"
    return [
        Figure(f"{label}, p50", p50[1:], "ms"),
        Figure(f"{label}, p99", p99[1:], "ms"),
        Figure("two driver commits, p50", baseline_p50[1:], "ms"),
        Ratio(
            f"{label} / two driver commits", results.ratios(p50, baseline_p50)[1:], key="delivery"
        ),
    ]


async def message_latency(
    env: Environment, member: Person, path: str, sockets: Sequence[RealtimeClient]
) -> float:
    """Send a chat message and return the milliseconds until all sockets have received it."""
    count = len(sockets[0].events("message")) + 1
    started = time.perf_counter()
    response = await env.client.chat("POST", path, json={"content": "Ciao"}, headers=member.auth)
    response.raise_for_status()
    for socket in sockets:
        await socket.wait_for("message", count)
    return 1_000 * (max(socket.received_at for socket in sockets) - started)


async def _throughput(
    env: Environment, members: Sequence[Person], paths: Sequence[str], baseline: Program
) -> list[Figure]:
    content_type = {"Content-Type": "application/json"}
    body = b'{"content": "Ciao"}'
    requests = [
        http_client.request("POST", path, member.auth | content_type, body)
        for member, path in zip(members, paths, strict=True)
    ] * (COMMITS // len(members))

    async def product() -> float:
        async with http_client.connections(env.port("chat"), CONCURRENCY) as pool:
            return COMMITS / await http_client.send_all(pool, requests, 201)

    async def driver() -> float:
        return COMMITS / float(await baseline.send(f"{COMMITS} {CONCURRENCY}"))

    processes.pin(env.pid("chat"), processes.SERVER_CORE)
    # Suspend the notifications service, which would compete for the two CPU cores.
    with processes.suspended(env.pid("notifications")):
        rates = await interleave.interleaved({"product": product, "driver": driver}, 5)
    label = f"POST message, concurrency {CONCURRENCY}, throughput"
    ratio = results.ratios(*rates.values())
    return [
        Ratio(f"{label}, product / driver", ratio, key="message", higher_is_better=True),
        *(Figure(f"{label}, {name}", values, "per s") for name, values in rates.items()),
    ]


async def _fan_out(env: Environment, members: Sequence[Person]) -> list[Figure]:
    """Measure notifying 100,000 followers of an event while new follows share the queue."""
    followed = await env.client.register("organization")
    await env.client.wait_for_users(followed)
    await env.wait_until_idle()
    database = Mongo(env.setting("notifications", "MONGO_URL"), service="bench")
    for start in range(0, FOLLOWERS, BATCH):
        rows = [_follow(f"f{n:06}", env.organizer.id) for n in range(start, start + BATCH)]
        await database["interests"].insert_many(rows)
    pid = env.pid("notifications")
    started = time.monotonic()
    before = memory(pid)
    event_id = await env.client.create_event(env.organizer)
    async with connected_client(env.servers.url("notifications"), token=followed.access) as socket:
        latencies = [await _follow_latency(env, member, followed, socket) for member in members]

    async def stored() -> bool:
        return await database["notifications"].count_documents({"about": event_id}) == FOLLOWERS

    await eventually(stored, seconds=STORED_SECONDS, every=0.5)
    seconds = time.monotonic() - started
    await database.close()
    label = f"fan-out to {FOLLOWERS:,} followers"
    return [
        Figure(label, [seconds], "s"),
        Figure(
            f"{label}, p95 of concurrent notifications", [results.quantile(latencies, 0.95)], "ms"
        ),
        Figure(f"{label}, memory growth", [(memory(pid) - before) / 2**20], "MiB"),
    ]


async def _follow_latency(
    env: Environment, member: Person, followed: Person, socket: RealtimeClient
) -> float:
    """Follow a user and return the notification latency in milliseconds, after a short pause."""
    count = len(socket.events("follow")) + 1
    started = time.perf_counter()
    path = f"/users/{member.id}/following"
    body = {"followedId": followed.id}
    response = await env.client.interactions("POST", path, json=body, headers=member.auth)
    response.raise_for_status()
    await socket.wait_for("follow", count)
    latency = 1_000 * (socket.received_at - started)
    await asyncio.sleep(FOLLOW_SECONDS)
    return latency


def _follow(follower_id: str, followed_id: str) -> dict[str, object]:
    follow = {"userId": follower_id, "subjectId": followed_id, "active": True, "version": 1}
    return {"_id": f"{follower_id}:{followed_id}", **follow}
