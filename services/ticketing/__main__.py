"""Prints an event's accounts: ``python -m services.ticketing EVENT``, beside the service."""

import os
import sys

import uvloop

from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Mongo
from services.ticketing.application.statement import Statement, StatementUseCases
from services.ticketing.storage.stores import stores


async def statement(mongo_url: str, event_id: str) -> Statement:
    """Return an event's statement from ticketing's database."""
    database = Mongo(mongo_url, service="statement")
    try:
        ports = {**stores(database), "outbox": Outbox(database)}
        return await StatementUseCases(**ports, transaction=database.snapshot).of(event_id)
    finally:
        await database.close()


async def main(event_id: str) -> int:
    """Print an event's accounts and return 1 if they do not add up, or there are none."""
    found = await statement(os.environ["MONGO_URL"], event_id)
    if not found.types:
        sys.stderr.write(f"nothing was ever sold for an event {event_id}\n")
        return 1
    sys.stdout.write(f"{found}\n")
    return int(bool(found.problems))


if __name__ == "__main__":
    sys.exit(uvloop.run(main(sys.argv[1])))
