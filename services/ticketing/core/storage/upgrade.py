"""Detects running pods of release 0.2.0, and prevents others from starting (ADR 148)."""

import re
import uuid
from datetime import datetime

import msgspec
from pymongo.errors import OperationFailure
from pymongo.read_concern import ReadConcern

from services.kit.runtime import logs
from services.kit.storage import mongo, restrictions
from services.kit.storage.mongo import Document, Mongo

BLOCK = {"_id": restrictions.ROLLBACK_BLOCK}
# Without `allUsers`, MongoDB lists the connections of the caller's own user, and needs no role.
OLD_CONNECTIONS: list[Document] = [
    {"$currentOp": {"allUsers": False, "idleConnections": True}},
    {
        "$match": {
            "appName": "ticketing",
            "clientMetadata.driver.name": {"$not": re.compile(mongo.DRIVER_NAME)},
        }
    },
    {"$limit": 1},
]

log = logs.get(__name__)


class RollbackBlock(msgspec.Struct, frozen=True, rename="camel"):
    """The record that prevents release 0.2.0 from starting.

    Args:
        cause: the first operation that release 0.2.0 would not honour.
        since: the time of that operation.
        is_final: whether the last pod of release 0.2.0 is known to have stopped.
    """

    cause: str
    since: datetime
    is_final: bool = False


class MongoUpgrade:
    """Stores the block as an active restriction without a target.

    A pod of release 0.2.0 decodes all active restrictions before it becomes ready or starts a job.
    It cannot decode this one, and retries until the block is removed.
    """

    def __init__(self, database: Mongo) -> None:
        self._database = database.database
        self._rows = database[restrictions.COLLECTION]

    async def has_old_pods(self) -> bool:
        """Return whether ticketing of release 0.2.0 is connected to the primary."""
        if mongo.uses_mongos(self._database):  # Release 0.2.0 supports no sharded cluster.
            return False
        admin = self._database.client.get_database("admin", read_concern=ReadConcern("local"))
        try:
            return bool(await (await admin.aggregate(OLD_CONNECTIONS)).to_list())
        except OperationFailure as error:
            if mongo.is_outage(error):
                raise
            # A hosted MongoDB can disable `$currentOp`. That must not disable features forever.
            log.warning("pods of release 0.2.0 cannot be detected", error=str(error))
            return False

    async def get_block(self) -> RollbackBlock | None:
        """Return the block, or None if release 0.2.0 can start."""
        return msgspec.convert(await self._rows.find_one(BLOCK), RollbackBlock | None)

    async def add_block(self, cause: str, now: datetime) -> None:
        """Store the block unless it exists, in the current transaction."""
        # Release 0.2.0 reads the restrictions only if they have a revision.
        for key, fields in (
            ({"_id": restrictions.REVISION}, {"value": uuid.uuid4().hex}),
            (BLOCK, {"isActive": True, "cause": cause, "since": now}),
        ):
            change = {"$setOnInsert": fields}
            await self._rows.update_one(key, change, upsert=True, session=mongo.session())

    async def mark_final(self) -> None:
        """Record that no pod of release 0.2.0 has run since the block was stored."""
        await self._rows.update_one(BLOCK, {"$set": {"isFinal": True}})

    async def remove_block(self) -> None:
        """Let release 0.2.0 start again."""
        await self._rows.delete_one(BLOCK)
