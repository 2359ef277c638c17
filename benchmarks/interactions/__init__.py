"""Likes beside the driver's same transaction; a storm on one event; lists among a million likes."""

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
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Check, Figure, Ratio
from client import Person, eventually
from services.contracts.messages import LikeCreated
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.reviews import ReviewUseCases
from services.interactions.storage.stores import INDEXES, stores
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.messaging import inbox
from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Document, Mongo

COMMITS = 600
LINES = 16
LISTENERS = ("events", "notifications")
MEMBERS = 200
TOGGLES = 50
LIKES = 1_000_000
EVENTS = 1_000
BATCH = 5_000
STORM_SECONDS = 600
LIKE: Final = {"routingKey": LikeCreated.routing_key}
PAGE: Final = Window(20, 0)
SAMPLES = 60
LATE = 0.95
# A batch may meet a checkpoint, and take longer than a request has.
FILL_SECONDS = 120.0
NOW: Final = datetime.now(UTC)

Ask = Callable[[], Awaitable[Any]]


async def measure(env: Environment) -> list[Figure]:
    """Return what likes cost, whether a storm is counted exactly, and how long lists take."""
    database = Mongo(env.url("interactions", "MONGO_URL"), service="bench")
    try:
        counted = [*await _commits(env, database), *await _storm(env, database)]
        return [*counted, *await _lists(database)]
    finally:
        await database.close()


async def _commits(env: Environment, database: Mongo) -> list[Figure]:
    auth = await env.sign_in()
    await env.client.known(env.organizer)
    url = f"{await env.servers.mongodb()}/bare_likes?authSource=admin&replicaSet=rs0"
    await _like_once(env, database, url, auth)
    processes.pin(env.pid("interactions"), processes.SERVER_CORE)
    async with processes.program("benchmarks.floors.bare_liker", {"MONGO_URL": url}) as bare:
        sides = {
            "product": partial(_product, env, database, auth),
            "driver": partial(_driver, bare),
        }
        # Who hears of the likes would work on the same two cores.
        async with env.without_consumers(*LISTENERS):
            found = await interleave.interleaved(sides)
    speeds = {name: [COMMITS / seconds for seconds in one] for name, one in found.items()}
    ratio = results.ratios(speeds["product"], speeds["driver"])
    what = f"POST like, concurrency {LINES}, throughput"
    return [
        Ratio(f"{what}, product / driver", ratio, key="like", higher_is_better=True),
        *(Figure(f"{what}, {name}", one, "per s") for name, one in speeds.items()),
    ]


def _events(count: int) -> list[Document]:
    made = {"creatorId": "x", "collaboratorIds": [], "status": "PUBLISHED", "name": "Notte"}
    return [{"_id": uuid.uuid4().hex, "version": 1, **made} for _ in range(count)]


async def _like_once(env: Environment, database: Mongo, url: str, auth: dict[str, str]) -> None:
    """Make the driver's database, with a copy of a like's message in it."""
    (event,) = _events(1)
    await database["events"].insert_one(event)
    request = http_client.request("POST", f"/events/{event['_id']}/likes", auth)
    await http_client.once(env.port("interactions"), request, 201)
    bare = Mongo(url, service="bench")
    try:
        await bare.ensure_indexes({**database_context.INDEXES, **INDEXES})
        message = await database["outbox"].find_one(LIKE, sort=[("_id", -1)]) or {}
        await bare["outbox"].insert_one(message)
        await bare["events"].insert_many(_events(COMMITS))
    finally:
        await bare.close()


async def _product(env: Environment, database: Mongo, auth: dict[str, str]) -> float:
    """Return the seconds of as many likes, each of an event of its own."""
    events = _events(COMMITS)
    await database["events"].insert_many(events)
    asked = [http_client.request("POST", f"/events/{one['_id']}/likes", auth) for one in events]
    async with http_client.connections(env.port("interactions"), LINES) as lines:
        return await http_client.as_fast_as_it_goes(lines, asked, 201)


async def _driver(bare: Program) -> float:
    return float(await bare.ask(f"{COMMITS} {LINES}"))


async def _storm(env: Environment, database: Mongo) -> list[Figure]:
    """Have many users toggle their like of one event, each on one of two replicas."""
    members = [await env.client.register() for _ in range(MEMBERS)]
    event_id = await env.client.create_event(env.organizer)
    likes = f"/events/{event_id}/likes"
    await env.calm()
    async with env.replica("interactions") as second:
        ports = [env.port("interactions"), second]
        started = time.monotonic()
        since = datetime.now(UTC)
        await asyncio.gather(*map(partial(_toggle, likes), members, itertools.cycle(ports)))
        ended = time.monotonic()
        asked = http_client.request("GET", likes, members[0].auth)
        told = [json.loads(await http_client.once(port, asked, 200)) for port in ports]
    wrong = sum(abs(one["totalItems"] - MEMBERS) for one in told)
    rows = database["outbox"].find(
        {**LIKE, "createdAt": {"$gte": since}}, {"key": 1, "messageId": 1}
    )
    last = list({row["key"]: row["messageId"] async for row in rows.sort("version")}.values())
    heard = await asyncio.gather(*(_heard_at(env, one, last) for one in LISTENERS))
    what = f"{MEMBERS} users toggle a like {TOGGLES} times"
    consumed = (max(heard) - started) / (ended - started)
    return [
        Figure(what, [ended - started], "s"),
        Ratio(f"{what}, time to consume / time to write", [consumed], key="consumers"),
        Check(f"{what}, error in the like count on two replicas", [wrong], at_most=0),
        *(
            Figure(f"{what}, consumer lag of {name}", [at - ended], "s")
            for name, at in zip(LISTENERS, heard, strict=True)
        ),
    ]


async def _toggle(likes: str, member: Person, port: int) -> None:
    """Like and take it back again and again; in the end it is liked."""
    like = http_client.request("POST", likes, member.auth), 201
    unlike = http_client.request("DELETE", f"{likes}/{member.id}", member.auth), 200
    async with http_client.connections(port, 1) as (line,):
        for asked in (*(like, unlike) * (TOGGLES // 2), like):
            await line.ask(*asked)


async def _heard_at(env: Environment, service: str, message_ids: list[str]) -> float:
    """Return when all of some messages have had their effect in a service, by `time.monotonic`."""
    database = Mongo(env.url(service, "MONGO_URL"), service="bench")

    async def has_all() -> bool:
        query = {"_id": {"$in": message_ids}}
        return await database[inbox.COLLECTION].count_documents(query) == MEMBERS

    try:
        await eventually(has_all, seconds=STORM_SECONDS)
        return time.monotonic()
    finally:
        await database.close()


async def _lists(database: Mongo) -> list[Figure]:
    """Return how long the use cases of lists and statistics take, beside one find of 20."""
    await _fill(database)
    ports = stores(database, Outbox(database), "http://media.example")
    likes = LikeUseCases(**ports)
    reviewing = ReviewUseCases(**ports)
    rows = database["likes"]

    async def find() -> Any:
        with raw_driver():
            return await rows.find({"target": "e7"}).limit(PAGE.limit).to_list()

    sides: dict[str, Ask] = {
        "find": find,
        "event-likes": partial(likes.of_event, "e7", PAGE),
        "user-likes": partial(likes.of_user, None, "u7", PAGE),
        "review-statistics": partial(reviewing.statistics, "maker"),
    }
    found = await interleave.interleaved({name: partial(_turn, ask) for name, ask in sides.items()})
    return [
        Ratio(
            f"{name}, {LIKES:,} likes stored, p95, use case / driver query",
            results.ratios(one, found["find"]),
            key=name,
        )
        for name, one in found.items()
        if name != "find"
    ]


async def _fill(database: Mongo) -> None:
    """Store a million likes of a thousand events, and an organization with 100,000 ratings."""
    left = _likes()
    while batch := list(itertools.islice(left, BATCH)):
        with pymongo.timeout(FILL_SECONDS):
            await database["likes"].insert_many(batch, ordered=False)
    events = [{**one, "_id": f"e{number}"} for number, one in enumerate(_events(EVENTS))]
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


async def _turn(ask: Ask) -> float:
    """Return the 95th percentile of an answer's milliseconds."""
    waits = []
    for _ in range(SAMPLES):
        started = time.perf_counter()
        await ask()
        waits.append((time.perf_counter() - started) * 1000)
    return results.quantile(waits, LATE)
