"""Prints the sales statement of an event: ``python -m services.ticketing EVENT_ID``."""

import os
import sys

import uvloop

from services.kit.storage.mongo import Mongo
from services.ticketing.application.statement import Statement, StatementUseCases
from services.ticketing.storage.ledger import MongoLedger
from services.ticketing.storage.orders import MongoOrders
from services.ticketing.storage.ticket_types import MongoTicketTypes


async def statement(mongo_url: str, event_id: str) -> Statement:
    """Build an event's sales statement (stock and money totals) from the ticketing database."""
    database = Mongo(mongo_url, service="statement")
    try:
        statements = StatementUseCases(
            ticket_types=MongoTicketTypes(database),
            orders=MongoOrders(database),
            ledger=MongoLedger(database),
            snapshot=database.snapshot,
        )
        return await statements.build(event_id)
    finally:
        await database.close()


async def main(event_id: str) -> int:
    """Print an event's statement. Return 1 if it is inconsistent or has no ticket types."""
    event_statement = await statement(os.environ["MONGO_URL"], event_id)
    if not event_statement.types:
        sys.stderr.write(f"no ticket types found for event {event_id}\n")
        return 1
    sys.stdout.write(f"{event_statement}\n")
    return int(bool(event_statement.problems))


if __name__ == "__main__":
    sys.exit(uvloop.run(main(sys.argv[1])))
