"""What users hide, in the database."""

from services.interactions.storage.relations import USERS
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo


class MongoPrivacy:
    """What users hide, with what else is known of them."""

    def __init__(self, database: Mongo) -> None:
        self._users = database[USERS]

    async def hide(
        self, user_id: str, *, likes: bool, attendance: bool, shows_future: bool
    ) -> bool:
        """Store what somebody hides; ``False`` where they are not known."""
        change = {
            "$set": {
                "hidesLikes": likes,
                "hidesAttendance": attendance,
                "showsFutureAttendance": shows_future,
            }
        }
        done = await self._users.update_one({"_id": user_id}, change, session=mongo.session())
        return done.matched_count == 1
