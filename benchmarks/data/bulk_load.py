"""Bulk loading of generated events in the storage format of the events service."""

from collections.abc import Iterable
from itertools import islice

import pymongo

from benchmarks.data.corpus import GeneratedEvent
from services.events.storage import documents
from services.events.storage.events import COLLECTION, INDEXES, MongoEvents
from services.events.storage.search.places import COLLECTION as PLACES
from services.events.storage.search.term_index import COLLECTION as TERMS
from services.events.storage.search.term_index import RECOUNT_INTERVAL, TermIndex
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Document, Mongo

# Load into a staging collection, because a running service rebuilds missing indexes, and inserts
# are several times slower during an index build.
STAGING = "staged_events"
BATCH = 1_000
BATCH_SECONDS = 60.0


async def fill(database: Mongo, events: Iterable[GeneratedEvent]) -> None:
    """Replace all stored events with generated events and rebuild the search term index."""
    for name in (COLLECTION, STAGING, TERMS, PLACES):
        await database[name].drop()
    await database.ensure_indexes(INDEXES)
    maintenance = MongoEvents(database).index_maintenance
    remaining = iter(events)
    while batch := list(islice(remaining, BATCH)):
        with pymongo.timeout(BATCH_SECONDS):
            event_documents = [_document(generated) for generated in batch]
            await maintenance.index(event_documents)
            await database[STAGING].insert_many(event_documents, ordered=False)
    await database.ensure_indexes({STAGING: INDEXES[COLLECTION]})
    await database[STAGING].rename(COLLECTION, dropTarget=True)
    term_index = TermIndex(
        database, database[COLLECTION], clock=lambda: utc_now() + 2 * RECOUNT_INTERVAL
    )
    while await term_index.recount(BATCH):
        pass


def _document(generated: GeneratedEvent) -> Document:
    prices = [
        {"id": f"{generated.event.id}-{number}", "price": price}
        for number, price in enumerate(generated.prices)
    ]
    return documents.new_document(generated.event, generated.popularity, prices)
