"""Local copy of user profiles, searchable by name."""

import re
from collections.abc import Collection, Sequence

from pymongo import ASCENDING, IndexModel

from services.chat.domain import Party, User
from services.contracts import texts
from services.kit.storage.mongo import Document, Indexes
from services.kit.storage.replica import USERS_COLLECTION, MongoUserReplica

INDEXES: Indexes = {
    USERS_COLLECTION: [
        IndexModel([("role", ASCENDING), ("searchName", ASCENDING), ("_id", ASCENDING)])
    ]
}


class MongoUsers(MongoUserReplica[User]):
    """Local copy of user profiles, searchable by name."""

    async def find(
        self,
        role: str,
        name: str,
        prefix: str,
        *,
        exclude: Collection[str],
        limit: int,
        among: Collection[str] | None = None,
    ) -> Sequence[Party]:
        """Search users by role, name and ID prefix, sorted by name."""
        query: Document = {
            "role": role,
            "searchName": {"$regex": texts.search_pattern(name)},
            "_id": {"$nin": list(exclude), "$regex": f"^{re.escape(prefix)}"},
        }
        if among is not None:
            query["_id"]["$in"] = list(among)
        order = [("searchName", ASCENDING), ("_id", ASCENDING)]
        ids = [
            row["_id"] async for row in self._rows.find(query, {"_id": 1}).sort(order).limit(limit)
        ]
        users = await self.get_many(ids)
        return [Party(user_id, users[user_id]) for user_id in ids if user_id in users]
