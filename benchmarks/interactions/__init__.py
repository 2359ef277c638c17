"""Benchmarks of like throughput, a burst of likes on one event, and list latency."""

import asyncio
import itertools
import json
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, Final

import pymongo

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Check, Figure, Ratio
from client import Person, eventually
from services.contracts.messages import LikeCreated
from services.interactions.app import build_use_cases
from services.interactions.storage.stores import INDEXES, mongo_stores
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.messaging import inbox
from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.restrictions import MongoRestrictions

COMMITS = 600
CONCURRENCY = 16
CONSUMERS = ("events", "notifications")
MEMBERS = 200
TOGGLES = 50
LIKES = 1_000_000
EVENTS = 1_000
BATCH = 5_000
CONSUME_TIMEOUT_SECONDS = 600
LIKE: Final = {"routingKey": LikeCreated.routing_key}
PAGE: Final = Window(20, 0)
SAMPLES = 60
P95 = 0.95
# A bulk insert can exceed the default timeout during a MongoDB checkpoint.
FILL_SECONDS = 120.0
NOW: Final = datetime.now(UTC)

Operation = Callable[[], Awaitable[Any]]


async def measure(env: Environment) -> list[Figure]:
    """Measure like throughput, count accuracy after a burst of likes, and list latency."""
    database = Mongo(env.setting("interactions", "MONGO_URL"), service="bench")
    try:
        figures = [*await _throughput(env, database), *await _burst(env, database)]
        return [*figures, *await _lists(database)]
    finally:
        await database.close()


async def _throughput(env: Environment, database: Mongo) -> list[Figure]:
    auth = env.organizer.auth
    await env.client.wait_for_users(env.organizer)
    url = f"{await env.servers.mongodb()}/bare_likes?authSource=admin&replicaSet=rs0"
    await _prepare_baseline(env, database, url, auth)
    processes.pin(env.pid("interactions"), processes.SERVER_CORE)
    async with processes.program(
        "benchmarks.baselines.like_writer", {"MONGO_URL": url}
    ) as baseline:
        variants = {
            "product": partial(_product, env, database, auth),
            "driver": partial(_driver, baseline),
        }
        # Suspend the consumers of like messages, which would compete for the two CPU cores.
        async with env.without_consumers(*CONSUMERS):
            timings = await interleave.interleaved(variants)
    rates = {name: [COMMITS / seconds for seconds in values] for name, values in timings.items()}
    ratio = results.ratios(rates["product"], rates["driver"])
    label = f"POST like, concurrency {CONCURRENCY}, throughput"
    return [
        Ratio(f"{label}, product / driver", ratio, key="like", higher_is_better=True),
        *(Figure(f"{label}, {name}", values, "per s") for name, values in rates.items()),
    ]


def _events(count: int) -> list[Document]:
    fields = {"creatorId": "x", "collaboratorIds": [], "status": "PUBLISHED", "name": "Notte"}
    return [{"_id": uuid.uuid4().hex, "version": 1, **fields} for _ in range(count)]


async def _prepare_baseline(
    env: Environment, database: Mongo, url: str, auth: dict[str, str]
) -> None:
    """Create the baseline's database with events and a copy of a real like's outbox row."""
    (event,) = _events(1)
    await database["events"].insert_one(event)
    request = http_client.request("POST", f"/events/{event['_id']}/likes", auth)
    await http_client.once(env.port("interactions"), request, 201)
    baseline = Mongo(url, service="bench")
    try:
        await baseline.ensure_indexes({**database_context.INDEXES, **INDEXES})
        message = await database["outbox"].find_one(LIKE, sort=[("_id", -1)]) or {}
        await baseline["outbox"].insert_one(message)
        await baseline["events"].insert_many(_events(COMMITS))
    finally:
        await baseline.close()


async def _product(env: Environment, database: Mongo, auth: dict[str, str]) -> float:
    """Like ``COMMITS`` different events over HTTP and return the elapsed seconds."""
    events = _events(COMMITS)
    await database["events"].insert_many(events)
    requests = [
        http_client.request("POST", f"/events/{event['_id']}/likes", auth) for event in events
    ]
    async with http_client.connections(env.port("interactions"), CONCURRENCY) as pool:
        return await http_client.send_all(pool, requests, 201)


async def _driver(baseline: Program) -> float:
    return float(await baseline.send(f"{COMMITS} {CONCURRENCY}"))


async def _burst(env: Environment, database: Mongo) -> list[Figure]:
    """Measure many users concurrently toggling their like of one event on two replicas."""
    members = [await env.client.register() for _ in range(MEMBERS)]
    event_id = await env.client.create_event(env.organizer)
    path = f"/events/{event_id}/likes"
    await env.wait_until_idle()
    async with env.replica("interactions") as second:
        ports = [env.port("interactions"), second]
        started = time.monotonic()
        since = datetime.now(UTC)
        await asyncio.gather(*map(partial(_toggle, path), members, itertools.cycle(ports)))
        ended = time.monotonic()
        request = http_client.request("GET", path, members[0].auth)
        pages = [json.loads(await http_client.once(port, request, 200)) for port in ports]
    count_error = sum(abs(page["totalItems"] - MEMBERS) for page in pages)
    rows = database["outbox"].find(
        {**LIKE, "createdAt": {"$gte": since}}, {"key": 1, "messageId": 1}
    )
    last_message_ids = list(
        {row["key"]: row["messageId"] async for row in rows.sort("version")}.values()
    )
    consumed_at = await asyncio.gather(
        *(_wait_until_consumed(env, service, last_message_ids) for service in CONSUMERS)
    )
    label = f"{MEMBERS} users toggle a like {TOGGLES} times"
    consumed = (max(consumed_at) - started) / (ended - started)
    return [
        Figure(label, [ended - started], "s"),
        Ratio(f"{label}, time to consume / time to write", [consumed], key="consumers"),
        Check(f"{label}, error in the like count on two replicas", [count_error], at_most=0),
        *(
            Figure(f"{label}, consumer lag of {name}", [at - ended], "s")
            for name, at in zip(CONSUMERS, consumed_at, strict=True)
        ),
    ]


async def _toggle(path: str, member: Person, port: int) -> None:
    """Like and unlike an event repeatedly, ending with a like."""
    like = http_client.request("POST", path, member.auth), 201
    unlike = http_client.request("DELETE", f"{path}/{member.id}", member.auth), 200
    async with http_client.connections(port, 1) as (connection,):
        for request in (*(like, unlike) * (TOGGLES // 2), like):
            await connection.send(*request)


async def _wait_until_consumed(env: Environment, service: str, message_ids: list[str]) -> float:
    """Wait until a service has consumed the messages, then return `time.monotonic()`."""
    database = Mongo(env.setting(service, "MONGO_URL"), service="bench")

    async def has_all() -> bool:
        query = {"_id": {"$in": message_ids}}
        return await database[inbox.COLLECTION].count_documents(query) == MEMBERS

    try:
        await eventually(has_all, seconds=CONSUME_TIMEOUT_SECONDS)
        return time.monotonic()
    finally:
        await database.close()


async def _lists(database: Mongo) -> list[Figure]:
    """Measure the latency of like lists and review statistics relative to a driver query."""
    await _fill(database)
    stores = mongo_stores(
        database, Outbox(database), MongoRestrictions(database), "http://media.example"
    )
    likes = build_use_cases(stores).likes
    reviews = build_use_cases(stores).reviews
    rows = database["likes"]

    async def find() -> Any:
        return await rows.find({"target": "e7"}).limit(PAGE.limit).to_list()

    variants: dict[str, Operation] = {
        "find": find,
        "event-likes": partial(likes.list_for_event, "e7", PAGE),
        "user-likes": partial(likes.list_for_user, None, "u7", PAGE),
        "review-statistics": partial(reviews.statistics, "maker"),
    }
    timings = await interleave.interleaved(
        {name: partial(_p95_latency, operation) for name, operation in variants.items()}
    )
    return [
        Ratio(
            f"{name}, {LIKES:,} likes stored, p95, use case / driver query",
            results.ratios(values, timings["find"]),
            key=name,
        )
        for name, values in timings.items()
        if name != "find"
    ]


async def _fill(database: Mongo) -> None:
    """Store a million likes of a thousand events, and an organization with 100,000 ratings."""
    remaining = _likes()
    while batch := list(itertools.islice(remaining, BATCH)):
        with pymongo.timeout(FILL_SECONDS):
            await database["likes"].insert_many(batch, ordered=False)
    events = [{**event, "_id": f"e{number}"} for number, event in enumerate(_events(EVENTS))]
    await database["events"].insert_many(events)
    member = {"version": 1, "role": "member", "username": "ada", "name": "Ada"}
    await database["users"].insert_many({**member, "_id": f"u{n}"} for n in range(LIKES // EVENTS))
    ratings = {str(rating): 20_000 for rating in range(1, 6)}
    await database["users"].insert_one({**member, "_id": "maker", "ratings": ratings})


def _likes() -> Iterator[Document]:
    for number in range(LIKES):
        target = f"e{number % EVENTS}"
        user_id = f"u{number // EVENTS}"
        pair = {"_id": f"{target}:{user_id}", "target": target, "userId": user_id}
        yield {**pair, "hidden": False, "createdAt": NOW - timedelta(seconds=number)}


async def _p95_latency(operation: Operation) -> float:
    """Return the p95 latency of an operation in milliseconds."""
    latencies = []
    for _ in range(SAMPLES):
        started = time.perf_counter()
        await operation()
        latencies.append((time.perf_counter() - started) * 1000)
    return results.quantile(latencies, P95)
