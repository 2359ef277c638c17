"""The MongoDB repository of requested resets of second factors."""

from datetime import datetime, timedelta
from functools import partial

from pymongo import IndexModel

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Indexes, Mongo
from services.users.application.security.models import FactorReset

FACTOR_RESETS = "second_factor_resets"
CLAIM_TIMEOUT = timedelta(minutes=1)
# A reset that keeps failing is given up this long after its deadline.
RETRY_PERIOD = timedelta(days=7)

FACTOR_RESET_INDEXES: Indexes = {
    FACTOR_RESETS: [
        IndexModel("dueAt"),
        IndexModel("deadline", expireAfterSeconds=int(RETRY_PERIOD.total_seconds())),
    ]
}


class MongoFactorResets:
    """Implements `FactorResets` and `SecurityData`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[FACTOR_RESETS]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def get(self, user_id: str) -> FactorReset | None:
        """Return an account's reset, or ``None``."""
        row = await self._rows.find_one({"_id": user_id}, session=mongo.session())
        return from_document(row, FactorReset) if row else None

    async def put(self, reset: FactorReset) -> None:
        """Store a reset in place of the account's earlier one."""
        row = to_document(reset) | {"dueAt": reset.starts_at}
        await self._rows.replace_one({"_id": reset.id}, row, upsert=True, session=mongo.session())

    async def claim(self, now: datetime) -> FactorReset | None:
        """Claim a due reset. Unless it is removed, it is due again after `CLAIM_TIMEOUT`."""
        row = await mongo.claim_due(self._rows, {}, now, until=now + CLAIM_TIMEOUT)
        return from_document(row, FactorReset) if row else None

    async def remove(self, reset: FactorReset) -> None:
        """Delete a reset, unless a newer one has replaced it."""
        query = {"_id": reset.id, "noticeId": reset.notice_id}
        await self._rows.delete_one(query, session=mongo.session())

    async def erase(self, user_id: str) -> None:
        """Delete an account's reset."""
        await self._rows.delete_one({"_id": user_id}, session=mongo.session())

    async def discard_restored(self, _: Restore, report: Report) -> None:
        """Delete all resets, because the restore can have lost an objection."""
        for user_id in await self._rows.distinct("_id"):
            detail = "Support must request the reset again."
            await report(
                Finding(kind="second factor reset dropped", subject=user_id, detail=detail)
            )
            await self._rows.delete_one({"_id": user_id})
