"""The report queries on a real MongoDB, without their background job."""

from zoneinfo import ZoneInfo

from services.kit.storage.mongo import Mongo
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.orders import MongoOrders
from services.ticketing.reports.storage.sales import MongoSales
from services.ticketing.reports.storage.summaries import COLLECTION, MongoSummaries
from ticketing.wiring import all_indexes

UTC_ZONE = ZoneInfo("UTC")


class Reports:
    def __init__(self, database: Mongo) -> None:
        self.database = database
        self.orders = MongoOrders(database)
        self.summaries = MongoSummaries(database, self.orders.changed_events)
        self.sales = MongoSales(database, self.summaries)

    @classmethod
    async def open(cls, database: Mongo) -> "Reports":
        names = (orders.COLLECTION, COLLECTION)
        await database.ensure_indexes({name: all_indexes()[name] for name in names})
        return cls(database)

    async def summarize(self) -> None:
        """Do one round of the job, which visits the events that were written or read."""
        for event_id in self.orders.changed_events.take():
            while await self.summaries.update_batch(event_id):
                pass
