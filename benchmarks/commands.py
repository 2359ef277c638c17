"""The caller's processor time for a command to the database: the kit beside the raw driver."""

import asyncio
import time

import uvloop

from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Figure, Ratio
from services.kit.storage.mongo import Collection, Mongo

COUNT = 800


async def measure(env: Environment) -> list[Figure]:
    """Return the ratio for commands one at a time and sixteen at a time, on the services' loop."""
    url = f"{await env.servers.mongodb()}/commands?authSource=admin&replicaSet=rs0"
    return [await asyncio.to_thread(uvloop.run, _figure(url, at_once)) for at_once in (1, 16)]


async def _figure(url: str, at_once: int) -> Figure:
    database = Mongo(url, service="bench")
    await database["rows"].insert_one({"_id": at_once})

    async def patched() -> float:
        return await _seconds(database["rows"], at_once)

    async def raw() -> float:
        with raw_driver():
            return await patched()

    costs = await interleave.interleaved({"kit": patched, "raw": raw})
    await database.close()
    label = f"find by ID, concurrency {at_once}, CPU time, kit / raw driver"
    return Ratio(label, results.ratios(*costs.values()), key=f"concurrency-{at_once}")


async def _seconds(rows: Collection, at_once: int) -> float:
    async def find() -> None:
        for _ in range(COUNT // at_once):
            await rows.find_one({"_id": at_once})

    started = time.thread_time()
    await asyncio.gather(*(find() for _ in range(at_once)))
    return time.thread_time() - started
