"""Erasure of an organization with 100,000 reviews and followers, in passes."""

import time
from collections.abc import Awaitable, Callable

import pymongo

from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Figure, Ratio
from services.interactions.storage import relations, reviews
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo

ROWS = 100_000
ORGANIZATION_ID = "club"
FILL_SECONDS = 300.0
REFERENCE_ROWS = 1_000
ROUNDS = 5


async def measure(env: Environment) -> list[Figure]:
    """Measure the duration of the passes and check that they leave no rows."""
    url = f"{await env.servers.mongodb()}/erased?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    follows = relations.MongoRelation(database, "follows", of="users", counter="followers")

    async def erase() -> None:
        await follows.delete_for_target(ORGANIZATION_ID)
        await reviews.MongoReviews(database).anonymize_organizer(ORGANIZATION_ID)

    await _fill(database)
    await env.wait_until_idle()
    seconds, reference = await _passes(database, erase)
    rows_left = await _count_remaining(database)
    await database.close()
    # Passes over follows and over reviews differ in cost, so each round samples both.
    ratios = [sum(seconds[n::ROUNDS]) / sum(reference[n::ROUNDS]) for n in range(ROUNDS)]
    return [
        Check("rows left after all passes", [rows_left], at_most=0),
        Ratio(f"duration, pass / bulk update of {REFERENCE_ROWS:,} rows", ratios, key="pass"),
        Figure(f"duration of each of {len(seconds)} passes", seconds, "s"),
        Figure("duration of all passes", [sum(seconds)], "s"),
    ]


async def _passes(
    database: Mongo, erase: Callable[[], Awaitable[None]]
) -> tuple[list[float], list[float]]:
    """Return the seconds of each erasure pass, and of the reference update that follows it."""

    async def run_pass() -> bool:
        with write_budget.limited() as budget:
            await erase()
        return budget.is_exceeded

    seconds = []
    reference = []
    has_more = True
    while has_more:
        started = time.perf_counter()
        has_more = await database.transaction(run_pass)
        seconds.append(time.perf_counter() - started)
        started = time.perf_counter()
        await database["reference"].update_many({}, {"$inc": {"version": 1}})
        reference.append(time.perf_counter() - started)
    return seconds, reference


async def _fill(database: Mongo) -> None:
    await database.ensure_indexes({**relations.INDEXES, **reviews.INDEXES})
    rows = [{"_id": f"r{n}", "userId": f"u{n}", "createdAt": utc_now()} for n in range(ROWS)]
    review = {
        "creatorId": ORGANIZATION_ID,
        "organizations": [ORGANIZATION_ID],
        "rating": 5,
        "comment": "Bella " * 30,
    }
    with pymongo.timeout(FILL_SECONDS):
        await database["follows"].insert_many({**row, "target": ORGANIZATION_ID} for row in rows)
        await database["reviews"].insert_many({**row, **review} for row in rows)
        await database["reference"].insert_many(rows[:REFERENCE_ROWS])


async def _count_remaining(database: Mongo) -> int:
    with pymongo.timeout(FILL_SECONDS):
        follows = await database["follows"].count_documents({"target": ORGANIZATION_ID})
        return follows + await database["reviews"].count_documents(
            {"organizations": ORGANIZATION_ID}
        )
