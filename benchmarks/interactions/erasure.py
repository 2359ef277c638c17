"""Erasing an organization with 100,000 reviews and followers: in one transaction, and in passes."""

import time
from collections.abc import Awaitable, Callable
from contextlib import suppress

import pymongo

from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure
from services.interactions.storage import relations, reviews
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

ROWS, CLUB, FILL_SECONDS = 100_000, "club", 300.0


async def measure(env: Environment) -> list[Figure]:
    """Return what each way leaves of the rows, and how long passes take."""
    url = f"{await env.servers.mongodb()}/erased?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    follows = relations.MongoRelation(database, "follows", of="users", counter="followers")

    async def erase() -> None:
        await follows.forget_target(CLUB)
        await reviews.MongoReviews(database).clear_maker(CLUB)

    await _fill(database)
    with suppress(*mongo.FAILURES):
        await database.transaction(erase)
    at_once = await _left(database)
    await env.calm()
    seconds = await _passes(database, erase)
    in_passes = await _left(database)
    await database.close()
    return [
        Figure("rows left after one transaction", [at_once], "count"),
        Figure("rows left after passes", [in_passes], "count", Bar("at most", 0)),
        Figure(f"each of {len(seconds)} passes", seconds, "s"),
        Figure("all passes", [sum(seconds)], "s"),
    ]


async def _passes(database: Mongo, erase: Callable[[], Awaitable[None]]) -> list[float]:
    async def one() -> bool:
        with write_budget.limited() as budget:
            await erase()
        return budget.is_exceeded

    seconds, has_more = [], True
    while has_more:
        started = time.perf_counter()
        has_more = await database.transaction(one)
        seconds.append(time.perf_counter() - started)
    return seconds


async def _fill(database: Mongo) -> None:
    await database.ensure_indexes({**relations.INDEXES, **reviews.INDEXES})
    rows = [{"_id": f"r{n}", "userId": f"u{n}", "createdAt": utc_now()} for n in range(ROWS)]
    review = {"creatorId": CLUB, "organizations": [CLUB], "rating": 5, "comment": "Bella " * 30}
    with pymongo.timeout(FILL_SECONDS):
        await database["follows"].insert_many({**row, "target": CLUB} for row in rows)
        await database["reviews"].insert_many({**row, **review} for row in rows)


async def _left(database: Mongo) -> int:
    with pymongo.timeout(FILL_SECONDS):
        follows = await database["follows"].count_documents({"target": CLUB})
        return follows + await database["reviews"].count_documents({"organizations": CLUB})
