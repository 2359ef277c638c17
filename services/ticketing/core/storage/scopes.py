"""Locks standing scopes, and finds the nights of a series."""

import hashlib

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.scopes import Standing
from services.ticketing.core.storage import events

# One document per organization, under a hash of its ID.
LOCKS = "standing_locks"


class MongoStandingScopes:
    """What the local copy of an event provides for the scope of one event."""

    def __init__(self, database: Mongo) -> None:
        self._locks = database[LOCKS]
        self._events = database[events.COLLECTION]

    async def lock(self, scope: Standing) -> None:
        """Lock all standing scopes of an organization until the transaction ends."""
        key = hashlib.sha256(scope.organization_id.encode()).hexdigest()
        await self._locks.update_one({"_id": key}, mongo.LOCK, upsert=True, session=mongo.session())

    async def exists(self, scope: Standing) -> bool:
        """Return whether a scope is an organization, or a series that has a night of it."""
        if not scope.series_id:
            return True
        query = {"creatorId": scope.organization_id, "seriesId": scope.series_id}
        return await self._events.find_one(query, {"_id": 1}, session=mongo.session()) is not None
