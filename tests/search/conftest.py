import uuid
from collections.abc import AsyncIterator

import pytest

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus
from search.corpus import COUNT, NOW, SearchCorpus, handwritten_events
from servers import Servers
from services.events.storage.events import MongoEvents
from services.kit.storage.mongo import Mongo


@pytest.fixture(scope="session")
async def corpus(servers: Servers) -> AsyncIterator[SearchCorpus]:
    name = f"t_{uuid.uuid4().hex[:12]}"
    url = f"{await servers.mongodb()}/{name}?authSource=admin"
    database = Mongo(url, service="test")
    samples = [*Corpus(NOW.replace(tzinfo=None)).events(COUNT), *handwritten_events()]
    events = MongoEvents(database)
    await fill(database, samples)
    yield SearchCorpus(database, events, samples)
    await database.database.client.drop_database(name)
    await database.close()
