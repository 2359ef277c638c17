"""Stores saved venues in one document per organization, so that their limit is atomic."""

import msgspec

from services.events.domain.venues import MAX_VENUES, Venue
from services.kit.storage import mongo
from services.kit.storage.documents import merge_expression
from services.kit.storage.mongo import Mongo

COLLECTION = "saved_venues"


class MongoSavedVenues:
    """The MongoDB repository of saved venues."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def owned_by(self, user_id: str) -> list[Venue]:
        """Return an organization's venues."""
        row = await self._rows.find_one({"_id": user_id})
        return msgspec.convert(row["venues"], list[Venue]) if row else []

    async def put(self, user_id: str, venue: Venue) -> bool:
        """Add or replace a venue. Return False if a new venue would exceed `MAX_VENUES`."""
        owner = {"_id": user_id}
        session = mongo.session()
        document = msgspec.to_builtins(venue)
        await self._rows.update_one(
            owner, {"$setOnInsert": {"venues": []}}, upsert=True, session=session
        )
        may_add = {"venues.id": {"$ne": venue.id}, f"venues.{MAX_VENUES - 1}": {"$exists": False}}
        result = await self._rows.update_one(
            {**owner, **may_add}, {"$push": {"venues": document}}, session=session
        )
        if not result.matched_count:
            is_edited = {"$eq": ["$$venue.id", {"$literal": venue.id}]}
            item = {"$cond": [is_edited, merge_expression(venue, document, "$$venue"), "$$venue"]}
            venues = {"$map": {"input": "$venues", "as": "venue", "in": item}}
            result = await self._rows.update_one(
                {**owner, "venues.id": venue.id}, [{"$set": {"venues": venues}}], session=session
            )
        return result.matched_count == 1

    async def delete(self, user_id: str, venue_id: str) -> None:
        """Delete a venue, if the organization has it."""
        await self._rows.update_one(
            {"_id": user_id}, {"$pull": {"venues": {"id": venue_id}}}, session=mongo.session()
        )

    async def erase(self, user_id: str) -> int:
        """Delete all of an organization's venues and return their number."""
        row = await self._rows.find_one_and_delete({"_id": user_id}, session=mongo.session())
        return len(row["venues"]) if row else 0
