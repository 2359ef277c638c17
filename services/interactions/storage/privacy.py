"""Stores users' privacy settings."""

from collections.abc import Sequence

from services.interactions.storage.relations import USERS
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo


class MongoPrivacy:
    """Stores privacy settings in the local copy of each user's profile."""

    def __init__(self, database: Mongo) -> None:
        self._users = database[USERS]

    async def set_visibility(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        """Store a user's privacy settings. Return False if the user is unknown.

        `likes` and `attendance` are True to hide that activity. `shows_future` is True to show
        attendance at upcoming events.
        """
        change = {
            "$set": {
                "hidesLikes": likes,
                "hidesAttendance": attendance,
                "showsFutureAttendance": shows_future,
            }
        }
        result = await self._users.update_one({"_id": user_id}, change, session=mongo.session())
        return result.matched_count == 1

    async def lock(self, user_ids: Sequence[str]) -> None:
        """Make concurrent changes of these users' settings conflict with this transaction."""
        query = {"_id": {"$in": list(user_ids)}}
        await self._users.update_many(query, mongo.LOCK, session=mongo.session())
