"""Replace the events in a database with generated ones: ``load_events.py COUNT``.

Reads ``MONGO_URL``. ``PYTHONPATH`` selects the checkout whose storage format is written.
"""

import asyncio
import os
import sys
from datetime import UTC, datetime, timedelta

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus
from services.kit.storage.mongo import Mongo

# No generated event starts or ends during a measurement.
FIRST_EVENT_AFTER = timedelta(days=4)


async def main(count: int) -> None:
    """Store `count` generated events."""
    corpus = Corpus(datetime.now(UTC).replace(tzinfo=None) + FIRST_EVENT_AFTER)
    database = Mongo(os.environ["MONGO_URL"], service="bench")
    try:
        await fill(database, corpus.events(count))
    finally:
        await database.close()


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1])))
