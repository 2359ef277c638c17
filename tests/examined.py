"""Counts the documents and index keys that MongoDB examines, with its profiler."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

from services.kit.storage.mongo import Mongo


@dataclass
class Examined:
    documents: int = 0
    keys: int = 0


@asynccontextmanager
async def examined(database: Mongo) -> AsyncIterator[Examined]:
    """Profile a block. The yielded totals are set when the block exits."""
    totals = Examined()
    await database.database.command("profile", 2)
    try:
        yield totals
    finally:
        await database.database.command("profile", 0)
    async for operation in database.database["system.profile"].find():
        totals.documents += operation.get("docsExamined", 0)
        totals.keys += operation.get("keysExamined", 0)
    await database.database.drop_collection("system.profile")
