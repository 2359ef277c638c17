"""What the payment provider told by webhooks."""

from datetime import timedelta

from pymongo import IndexModel
from pymongo.errors import DuplicateKeyError

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Mongo
from services.ticketing.application.ports import News

COLLECTION = "payment_news"
RETENTION = timedelta(days=30)
# The process that took news in gives it its effect; after that long another one does.
CLAIM_TIMEOUT = timedelta(seconds=10)
# News of what else the account is paid for never finds an order: it waits a share of its age more.
BACKOFF_SHARE = 0.1
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("dueAt", partialFilterExpression={"dueAt": {"$exists": True}}),
        IndexModel("receivedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="expiry"),
    ],
}


class MongoProviderNews:
    """What the provider told, stored until it has had its effect, and a month longer."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock

    async def add(self, news: News) -> bool:
        """Store news; ``False`` if it came before.

        Raises:
            UnavailableError: it came before, but a failover may still undo that.
        """
        now = self._clock()
        row = {**to_document(news), "receivedAt": now, "dueAt": now + CLAIM_TIMEOUT}
        try:
            await self._rows.insert_one(row)
        except DuplicateKeyError:
            await mongo.wait_until_replicated(self._rows, news.id)
            return False
        return True

    async def done(self, news_id: str) -> None:
        """Note that news has had its effect."""
        change = {"$unset": {"dueAt": ""}}
        await self._rows.update_one({"_id": news_id}, change, session=mongo.session())

    async def claim(self) -> News | None:
        """Return news that waits for its effect; nobody else gets it for a while."""
        now = self._clock()
        backoff = {"$multiply": [{"$subtract": [now, "$receivedAt"]}, BACKOFF_SHARE]}
        until = {"$add": [now + CLAIM_TIMEOUT, backoff]}
        row = await mongo.claim_due(self._rows, {}, now, until=until)
        return None if row is None else from_document(row, News)
