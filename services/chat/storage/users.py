"""The copies of users, found by name."""

import re
from collections.abc import Collection, Sequence

from pymongo import ASCENDING, IndexModel

from services.chat.domain import Party, User
from services.contracts import texts
from services.kit.storage.mongo import Document, Indexes
from services.kit.storage.replica import PEOPLE, MongoPeople

INDEXES: Indexes = {
    PEOPLE: [IndexModel([("role", ASCENDING), ("searchName", ASCENDING), ("_id", ASCENDING)])]
}


class MongoUsers(MongoPeople[User]):
    """The copies of users."""

    async def find(
        self,
        role: str,
        name: str,
        prefix: str,
        *,
        besides: Collection[str],
        limit: int,
        among: Collection[str] | None = None,
    ) -> Sequence[Party]:
        """Return users of a role by name, besides some."""
        query: Document = {
            "role": role,
            "searchName": {"$regex": texts.pattern(name)},
            "_id": {"$nin": list(besides), "$regex": f"^{re.escape(prefix)}"},
        }
        if among is not None:
            query["_id"]["$in"] = list(among)
        order = [("searchName", ASCENDING), ("_id", ASCENDING)]
        ids = [
            row["_id"] async for row in self._rows.find(query, {"_id": 1}).sort(order).limit(limit)
        ]
        users = await self.get_many(ids)
        return [Party(one, users[one]) for one in ids if one in users]
