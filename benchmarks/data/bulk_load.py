"""Writes made-up nights as the product writes events, but many at once."""

from collections.abc import Iterable
from itertools import islice

import pymongo

from benchmarks.data.corpus import Night
from services.events.storage import documents
from services.events.storage.events import COLLECTION, INDEXES, MongoEvents
from services.events.storage.search.places import COLLECTION as PLACES
from services.events.storage.search.term_index import COLLECTION as WORDS
from services.events.storage.search.term_index import COUNTED_FOR, TermIndex
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Document, Mongo

# A running service builds missing indexes, and what is stored during a build costs several times.
STAGING = "staged_events"
BATCH = 1_000
BATCH_SECONDS = 60.0


async def fill(database: Mongo, nights: Iterable[Night]) -> None:
    """Store nights in place of what there is, with their words, and count these."""
    for name in (COLLECTION, STAGING, WORDS, PLACES):
        await database[name].drop()
    await database.ensure_indexes(INDEXES)
    maintenance = MongoEvents(database).index_maintenance
    left = iter(nights)
    while batch := list(islice(left, BATCH)):
        with pymongo.timeout(BATCH_SECONDS):
            made = [_document(night) for night in batch]
            await maintenance.index(made)
            await database[STAGING].insert_many(made, ordered=False)
    await database.ensure_indexes({STAGING: INDEXES[COLLECTION]})
    await database[STAGING].rename(COLLECTION, dropTarget=True)
    later = TermIndex(database, database[COLLECTION], clock=lambda: utc_now() + 2 * COUNTED_FOR)
    while await later.recount(BATCH):
        pass


def _document(night: Night) -> Document:
    prices = [
        {"id": f"{night.event.id}-{number}", "price": price}
        for number, price in enumerate(night.prices)
    ]
    return documents.new_document(night.event, night.popularity, prices)
