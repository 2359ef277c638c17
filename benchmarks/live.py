"""What a chat message costs, how soon it is on another screen, and a big audience."""

import asyncio
import dataclasses
import time
from collections.abc import Sequence

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.interleave import ROUNDS
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Figure, Ratio
from client import Person, eventually
from local.processes import memory
from phone import Phone, phone
from services.chat.storage import conversations, messages
from services.kit import database_context
from services.kit.storage.mongo import Mongo

MESSAGES = 60
FOLLOWERS = 100_000
BATCH = 10_000
COMMITS = 320
LINES = 16
FOLLOW_SECONDS = 0.25
STORED_SECONDS = 240.0


async def measure(env: Environment) -> list[Figure]:
    """Return how long messages take, and notifications of 100,000 followers."""
    members = [await env.client.register() for _ in range(2 * LINES)]
    ids = [await env.client.converse(one, env.organizer) for one in members]
    paths = [
        f"/users/{one.id}/conversations/{key}/messages"
        for one, key in zip(members, ids, strict=True)
    ]
    url = await _copied(env)
    async with processes.program("benchmarks.floors.bare_chatter", {"MONGO_URL": url}) as bare:
        found = await _latency(env, members[0], paths[0], bare)
        found += await _commits(env, members, paths, bare)
    await env.calm()
    return [*found, *await _publication(env, members)]


async def _copied(env: Environment) -> str:
    """Make the driver's database of copies of chat's rows, and return its address."""
    url = f"{await env.servers.mongodb()}/bare_chat?authSource=admin&replicaSet=rs0"
    database, bare = (Mongo(one, service="bench") for one in (env.url("chat", "MONGO_URL"), url))
    await bare.ensure_indexes(
        {**database_context.INDEXES, **conversations.INDEXES, **messages.INDEXES}
    )
    for name in ("conversations", "messages", "outbox"):
        await bare[name].insert_many(await database[name].find().to_list(2 * LINES))
    await database.close()
    await bare.close()
    return url


async def _latency(env: Environment, member: Person, path: str, bare: Program) -> list[Figure]:
    """Measure it beside two of the driver's commits: one stores a message, one numbers its push."""
    typical = []
    late = []
    floor = []
    token = await _token(env)
    async with (
        env.process("notifications", 0) as (port, pid),
        phone(env.servers.url("notifications"), token=token) as first,
        phone(f"http://127.0.0.1:{port}", token=token) as second,
    ):
        await env.calm(pid)
        for _ in range(ROUNDS + 1):
            found = [await _sent(env, member, path, (first, second)) for _ in range(MESSAGES)]
            typical.append(results.quantile(found, 0.5))
            late.append(results.quantile(found, 0.99))
            pairs = [1_000 * float(await bare.ask("2 1")) for _ in range(MESSAGES)]
            floor.append(results.quantile(pairs, 0.5))
    what = "message delivery to two replicas"
    return [
        Figure(f"{what}, p50", typical[1:], "ms"),
        Figure(f"{what}, p99", late[1:], "ms"),
        Figure("two driver commits, p50", floor[1:], "ms"),
        Ratio(f"{what} / two driver commits", results.ratios(typical, floor)[1:], key="delivery"),
    ]


async def _sent(env: Environment, member: Person, path: str, phones: Sequence[Phone]) -> float:
    """Return after how many milliseconds a message was heard on the last of some sockets."""
    count = len(phones[0].events("message")) + 1
    started = time.perf_counter()
    answer = await env.client.chat("POST", path, json={"content": "Ciao"}, headers=member.auth)
    answer.raise_for_status()
    for socket in phones:
        await socket.has_heard("message", count)
    return 1_000 * (max(socket.heard_at for socket in phones) - started)


async def _commits(
    env: Environment, members: Sequence[Person], paths: Sequence[str], bare: Program
) -> list[Figure]:
    kind = {"Content-Type": "application/json"}
    body = b'{"content": "Ciao"}'
    asked = [
        http_client.request("POST", path, one.auth | kind, body)
        for one, path in zip(members, paths, strict=True)
    ] * (COMMITS // len(members))

    async def product() -> float:
        async with http_client.connections(env.port("chat"), LINES) as lines:
            return COMMITS / await http_client.as_fast_as_it_goes(lines, asked, 201)

    async def driver() -> float:
        return COMMITS / float(await bare.ask(f"{COMMITS} {LINES}"))

    processes.pin(env.pid("chat"), processes.SERVER_CORE)
    # It would work on the same two cores.
    with processes.held(env.pid("notifications")):
        speeds = await interleave.interleaved({"product": product, "driver": driver}, 5)
    what = f"POST message, concurrency {LINES}, throughput"
    ratio = results.ratios(*speeds.values())
    return [
        Ratio(f"{what}, product / driver", ratio, key="message", higher_is_better=True),
        *(Figure(f"{what}, {name}", one, "per s") for name, one in speeds.items()),
    ]


async def _publication(env: Environment, members: Sequence[Person]) -> list[Figure]:
    """Tell 100,000 followers of an event, while follows come by the same queue."""
    organizer = dataclasses.replace(env.organizer, access=await _token(env))
    followed = await env.client.register("organization")
    await env.client.known(followed)
    await env.calm()
    database = Mongo(env.url("notifications", "MONGO_URL"), service="bench")
    for start in range(0, FOLLOWERS, BATCH):
        rows = [_follow(f"f{n:06}", organizer.id) for n in range(start, start + BATCH)]
        await database["interests"].insert_many(rows)
    pid = env.pid("notifications")
    started = time.monotonic()
    before = memory(pid)
    event_id = await env.client.create_event(organizer)
    async with phone(env.servers.url("notifications"), token=followed.access) as theirs:
        waits = [await _followed(env, member, followed, theirs) for member in members]

    async def stored() -> bool:
        return await database["notifications"].count_documents({"about": event_id}) == FOLLOWERS

    await eventually(stored, seconds=STORED_SECONDS, every=0.5)
    seconds = time.monotonic() - started
    await database.close()
    what = f"fan-out to {FOLLOWERS:,} followers"
    return [
        Figure(what, [seconds], "s"),
        Figure(f"{what}, p95 of concurrent notifications", [results.quantile(waits, 0.95)], "ms"),
        Figure(f"{what}, memory growth", [(memory(pid) - before) / 2**20], "MiB"),
    ]


async def _followed(env: Environment, member: Person, followed: Person, theirs: Phone) -> float:
    """Return after how many milliseconds a follow was heard; the next one waits a moment."""
    count = len(theirs.events("follow")) + 1
    started = time.perf_counter()
    path = f"/users/{member.id}/following"
    body = {"followedId": followed.id}
    answer = await env.client.interactions("POST", path, json=body, headers=member.auth)
    answer.raise_for_status()
    await theirs.has_heard("follow", count)
    waited = 1_000 * (theirs.heard_at - started)
    await asyncio.sleep(FOLLOW_SECONDS)
    return waited


async def _token(env: Environment) -> str:
    return (await env.sign_in())["Authorization"].removeprefix("Bearer ")


def _follow(follower_id: str, followed_id: str) -> dict[str, object]:
    follow = {"userId": follower_id, "subjectId": followed_id, "active": True, "version": 1}
    return {"_id": f"{follower_id}:{followed_id}", **follow}
