"""Reviews, and how many gave each rating, counted where it is read: at the event and its makers."""

from collections import Counter
from collections.abc import Collection, Sequence
from typing import Any

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import DuplicateKeyError

from services.contracts.messages import NOBODY
from services.interactions.application.ports import Scope
from services.interactions.domain import RATINGS, Ratings, Review, counted
from services.interactions.storage import days, targets
from services.interactions.storage.days import DAYS, Change
from services.interactions.storage.relations import EVENTS, NEWEST, USERS
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "reviews"
ANSWERED = "answer.userId"
# Where the ratings of a scope are counted; those of one person are few.
COUNTED = {
    "eventId": (EVENTS, ["ratings"]),
    "creatorId": (USERS, ["ratings"]),
    "collaboratorIds": (USERS, ["assistedRatings"]),
    "organizations": (USERS, ["ratings", "assistedRatings"]),
}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([(field, ASCENDING), ("rating", ASCENDING), *NEWEST], name=f"by_{field}")
        for field in (*COUNTED, "userId")
    ]
    + [
        IndexModel(
            [(ANSWERED, ASCENDING), ("rating", ASCENDING), *NEWEST],
            name="by_answer",
            partialFilterExpression={ANSWERED: {"$exists": True}},
        )
    ],
    EVENTS: [
        IndexModel([("creatorId", ASCENDING), ("participants", DESCENDING), ("_id", DESCENDING)]),
        IndexModel("collaboratorIds"),
    ],
}


class MongoReviews:
    """The stored reviews."""

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._rows = database[COLLECTION]

    async def get(self, event_id: str, user_id: str) -> Review | None:
        """Return a review, ``None`` where there is none."""
        query = {"_id": f"{event_id}:{user_id}"}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Review)

    async def insert(self, review: Review) -> int | None:
        """Store a review and return the event's revision, ``None`` where there is one already."""
        try:
            await mongo.insert(self._rows, [_document(review)])
        except DuplicateKeyError:
            return None
        return await self._count_daily(review, {review.rating: 1})

    async def replace(self, old: Review, new: Review) -> int:
        """Store another version of a review and return the event's revision."""
        change = {"$set": _document(new)}
        await self._rows.update_one({"_id": old.id}, change, session=mongo.session())
        same = old.rating == new.rating
        return await self._count_daily(new, {} if same else {old.rating: -1, new.rating: 1})

    async def remove(self, review: Review) -> int:
        """Remove a review and return the event's revision."""
        await self._rows.delete_one({"_id": review.id}, session=mongo.session())
        return await self._count_daily(review, {review.rating: -1})

    async def _count_daily(self, review: Review, by: dict[int, int]) -> int:
        """Count ratings on the day of the review, too; return the event's revision."""
        changes = [_daily(review, rating, number) for rating, number in by.items()]
        await days.count(self._database[DAYS], changes)
        return await self._count(review, by)

    async def _count(self, review: Review, by: dict[int, int]) -> int:
        """Count ratings at the event and who made it; return the event's revision."""
        own = {f"ratings.{rating}": number for rating, number in by.items()}
        assisted = {f"assistedRatings.{rating}": number for rating, number in by.items()}
        if by:
            users = self._database[USERS]
            await targets.count(users, review.creator_id, own)
            for helper in review.collaborator_ids:
                await targets.count(users, helper, assisted)
        row = await targets.count(self._database[EVENTS], review.event_id, own)
        return 0 if row is None else int(row["revision"])

    async def page(self, scope: Scope, asked: Window) -> Sequence[Review]:
        """Return reviews, newest first."""
        rows = self._rows.find(_query(scope), session=mongo.session()).sort(NEWEST)
        found = await rows.skip(asked.offset).limit(asked.limit).to_list()
        return [from_document(row, Review) for row in found]

    async def ratings(self, scope: Scope) -> Ratings:
        """Return how many reviews gave each rating."""
        if scope.field not in COUNTED:
            rows = self._rows.find(_query(scope), {"rating": 1})
            return counted([row["rating"] async for row in rows])
        collection, fields = COUNTED[scope.field]
        row: Document = await self._database[collection].find_one({"_id": scope.value}) or {}
        wanted = RATINGS if scope.rating is None else [str(scope.rating)]
        return {
            rating: sum(row.get(field, {}).get(rating, 0) for field in fields) for rating in wanted
        }

    async def reviewed(self, event_ids: Sequence[str], user_id: str) -> Collection[str]:
        """Return which of these events somebody reviewed."""
        query = {"_id": {"$in": [f"{event_id}:{user_id}" for event_id in event_ids]}}
        return {row["eventId"] async for row in self._rows.find(query, {"eventId": 1})}

    async def forget_event(self, event_id: str) -> None:
        """Remove reviews of an event `within_budget`, and take their ratings off who made it."""
        some = await mongo.within_budget(self._rows, {"eventId": event_id})
        rows = self._rows.find(some, session=mongo.session())
        found = [from_document(row, Review) async for row in rows]
        if not found:
            return
        await days.count(self._database[DAYS], [_daily(one, one.rating, -1) for one in found])
        given = Counter(one.rating for one in found)
        await self._count(found[0], {rating: -number for rating, number in given.items()})
        await self._rows.delete_many(some, session=mongo.session())

    async def forget_user(self, user_id: str) -> int:
        """Remove the reviews that somebody wrote and return how many there were."""
        own = await mongo.within_budget(self._rows, {"userId": user_id}, write_budget.ROUND_TRIPS)
        rows = await self._rows.find(own, session=mongo.session()).to_list()
        for row in rows:
            await self.remove(from_document(row, Review))
        return len(rows)

    async def forget_answers(self, user_id: str) -> int:
        """Remove the answers that somebody gave and return how many there were."""
        query = {ANSWERED: user_id}
        change = {"$set": {"answer": None}}
        return await mongo.update_within_budget(self._rows, query, change)

    async def clear_maker(self, user_id: str) -> int:
        """Take somebody's name off reviews of their events; return how many."""
        made: Document = {"$set": {"creatorId": NOBODY}}
        events = self._database[EVENTS]
        helped = {"collaboratorIds": user_id}
        update = mongo.update_within_budget
        named = {"organizations": user_id}
        await update(events, {"creatorId": user_id}, made)
        await update(events, helped, {"$pull": helped})
        own = await update(self._rows, {"creatorId": user_id}, made | {"$pull": named})
        return own + await update(self._rows, helped, {"$pull": helped | named})


def _daily(review: Review, rating: int, by: int) -> Change:
    return Change(review.creator_id, review.created_at, f"ratings.{rating}", by)


def _document(review: Review) -> Document:
    return {**to_document(review), "organizations": [review.creator_id, *review.collaborator_ids]}


def _query(scope: Scope) -> dict[str, Any]:
    """Return the query of a scope; all ratings are named, so that one index has them in order."""
    rating: Any = {"$in": [int(one) for one in RATINGS]} if scope.rating is None else scope.rating
    return {scope.field: scope.value, "rating": rating}
