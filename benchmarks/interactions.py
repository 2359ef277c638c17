"""Likes beside the driver's same transaction; a storm on one event; lists among a million likes."""

import asyncio
import itertools
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, Final

from benchmarks.measuring import figures, http_client, processes, rounds
from benchmarks.measuring.figures import Bar, Figure
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.processes import Program
from benchmarks.measuring.stand import Stand
from interactions.test_storage import ports
from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.roles import MEMBER
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.ports import Scope
from services.interactions.storage import relations, reviews
from services.interactions.storage.relations import MongoRelation
from services.interactions.storage.reviews import MongoReviews
from services.kit import database_context
from services.kit.identity.verifier import Identity
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo
from services.kit.web.paging import Window

COMMITS, LINES = 600, 16
LISTENERS = ("events", "notifications")
MEMBERS, TOGGLES = 200, 50
LIKES, EVENTS, BATCH = 1_000_000, 1_000, 5_000
TRIES, STORM_SECONDS = 50, 300
PAGE: Final = Window(20, 0)
SAMPLES, LATE = 60, 0.95
NOW: Final = datetime.now(UTC)
COMMITS_BAR, WAIT_BAR, EXACT = Bar("at least", 0.6), Bar("at most", 5), Bar("at most", 0)

Ask = Callable[[], Awaitable[Any]]


async def measure(stand: Stand) -> list[Figure]:
    """Return what likes cost, whether a storm is counted exactly, and how long lists take."""
    database = Mongo(stand.url("interactions", "MONGO_URL"), service="bench")
    try:
        counted = [*await _commits(stand, database), *await _storm(stand)]
        return [*counted, *await _lists(database)]
    finally:
        await database.close()


async def _commits(stand: Stand, database: Mongo) -> list[Figure]:
    auth = await stand.sign_in()
    await stand.client.known(stand.organizer)
    url = f"{await stand.servers.mongodb()}/bare_likes?authSource=admin&replicaSet=rs0"
    await _like_once(stand, database, url, auth)
    processes.pin(stand.pid("interactions"), processes.SERVER_CORE)
    async with processes.program("benchmarks.floors.bare_liker", {"MONGO_URL": url}) as bare:
        sides = {
            "product": partial(_product, stand, database, auth),
            "driver": partial(_driver, bare),
        }
        # Who hears of the likes would work on the same two cores.
        with processes.held(*map(stand.pid, LISTENERS)):
            found = await rounds.interleaved(sides)
    speeds = {name: [COMMITS / seconds for seconds in one] for name, one in found.items()}
    ratio = figures.ratios(speeds["product"], speeds["driver"])
    what = f"POST like, {LINES} at a time, commits"
    return [
        Figure(f"{what}, product / driver", ratio, bar=COMMITS_BAR),
        *(Figure(f"{what}, {name}", one, "per s") for name, one in speeds.items()),
    ]


def _events(count: int) -> list[Document]:
    made = {"creatorId": "x", "collaboratorIds": [], "status": "PUBLISHED", "name": "Notte"}
    return [{"_id": uuid.uuid4().hex, "version": 1, **made} for _ in range(count)]


async def _like_once(stand: Stand, database: Mongo, url: str, auth: dict[str, str]) -> None:
    """Make the driver's database, with a copy of a like's message in it."""
    (event,) = _events(1)
    await database["events"].insert_one(event)
    request = http_client.request("POST", f"/events/{event['_id']}/likes", auth)
    await http_client.once(stand.port("interactions"), request, 201)
    bare = Mongo(url, service="bench")
    try:
        await bare.ensure_indexes(
            {**database_context.INDEXES, **relations.INDEXES, **reviews.INDEXES}
        )
        message = await database["outbox"].find_one({"key": event["_id"]}) or {}
        await bare["outbox"].insert_one(message)
        await bare["events"].insert_many(_events(COMMITS))
    finally:
        await bare.close()


async def _product(stand: Stand, database: Mongo, auth: dict[str, str]) -> float:
    """Return the seconds of as many likes, each of an event of its own."""
    events = _events(COMMITS)
    await database["events"].insert_many(events)
    asked = [http_client.request("POST", f"/events/{one['_id']}/likes", auth) for one in events]
    async with http_client.connections(stand.port("interactions"), LINES) as lines:
        return await http_client.as_fast_as_it_goes(lines, asked, 201)


async def _driver(bare: Program) -> float:
    return float(await bare.ask(f"{COMMITS} {LINES}"))


async def _insist(ask: Ask) -> None:
    """Ask as clients do: again while the database is busy, until it is done or was done before."""
    for _ in range(TRIES):
        with suppress(*mongo.FAILURES):
            with suppress(ConflictError, NotFoundError):
                await ask()
            return
    raise WrongAnswerError(f"busy {TRIES} times")


async def _storm(stand: Stand) -> list[Figure]:
    """Have many users toggle their like of one event, each on one of two replicas.

    It has a database of its own: in the product's, whoever is told of 10,000 toggles would take
    most of the processor meanwhile.
    """
    url = f"{await stand.servers.mongodb()}/storm?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    await database.ensure_indexes(
        {**database_context.INDEXES, **relations.INDEXES, **reviews.INDEXES}
    )
    other = database.reopened()
    replicas = [LikeUseCases(**ports(one)) for one in (database, other)]
    (event,) = _events(1)
    users = [f"toggling-{number}" for number in range(MEMBERS)]
    await database["events"].insert_one(event)
    await database["users"].insert_many([{"_id": one, "version": 1} for one in users])

    async def toggle(number: int) -> None:
        caller = Identity("s", users[number], frozenset({MEMBER}), "web", 0.0)
        likes = replicas[number % len(replicas)]
        for _ in range(TOGGLES // 2):
            await _insist(partial(likes.like, caller, event["_id"]))
            await _insist(partial(likes.unlike, caller, event["_id"], users[number]))
        await _insist(partial(likes.like, caller, event["_id"]))

    started = time.monotonic()
    try:
        async with asyncio.timeout(STORM_SECONDS):
            await asyncio.gather(*map(toggle, range(MEMBERS)))
        seconds = time.monotonic() - started
        row = await database["events"].find_one({"_id": event["_id"]}) or {}
    finally:
        await other.close()
        await database.close()
    what = f"{MEMBERS} users toggle a like {TOGGLES} times"
    return [
        Figure(f"{what}, likes counted wrongly", [abs(row["likes"] - MEMBERS)], "count", EXACT),
        Figure(what, [seconds], "s"),
    ]


async def _lists(database: Mongo) -> list[Figure]:
    """Return how long lists and statistics take beside a find by id."""
    await _fill(database)
    likes = MongoRelation(database, "likes", of="events", counter="likes")
    stored, makers = MongoReviews(database), Scope("creatorId", "maker")
    rows = database["likes"]

    async def find() -> Any:
        return await rows.find({"target": "e7"}).limit(PAGE.limit).to_list()

    sides: dict[str, Ask] = {
        "find": find,
        "likes of an event": partial(likes.users, "e7", PAGE),
        "likes of a user": partial(likes.ties, "u7", PAGE),
        "statistics of an organization": partial(stored.ratings, makers),
    }
    found = await rounds.interleaved({name: partial(_turn, ask) for name, ask in sides.items()})
    return [
        Figure(
            f"{name}, among {LIKES:,}, p95 / driver's find",
            figures.ratios(one, found["find"]),
            bar=WAIT_BAR,
        )
        for name, one in found.items()
        if name != "find"
    ]


async def _fill(database: Mongo) -> None:
    """Store a million likes of a thousand events, and an organization with 100,000 ratings."""
    left = _likes()
    while batch := list(itertools.islice(left, BATCH)):
        await database["likes"].insert_many(batch, ordered=False)
    ratings = {str(rating): 20_000 for rating in range(1, 6)}
    await database["users"].insert_one({"_id": "maker", "version": 1, "ratings": ratings})


def _likes() -> Iterator[Document]:
    for number in range(LIKES):
        target, user_id = f"e{number % EVENTS}", f"u{number // EVENTS}"
        pair = {"_id": f"{target}:{user_id}", "target": target, "userId": user_id}
        yield {**pair, "hidden": False, "createdAt": NOW - timedelta(seconds=number)}


async def _turn(ask: Ask) -> float:
    """Return the 95th percentile of an answer's milliseconds."""
    waits = []
    for _ in range(SAMPLES):
        started = time.perf_counter()
        await ask()
        waits.append((time.perf_counter() - started) * 1000)
    return figures.quantile(waits, LATE)
