"""Stores reviews, and maintains rating counts on the event and organizer documents."""

from collections import Counter
from collections.abc import Collection, Sequence
from typing import Any

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import DuplicateKeyError

from services.contracts.messages import DELETED_USER_ID
from services.interactions.domain import (
    RATINGS,
    HiddenContent,
    Ratings,
    Review,
    ReviewFilter,
    count_ratings,
)
from services.interactions.storage import daily_counts, target_counters
from services.interactions.storage.daily_counts import DAILY_COUNTS, Change
from services.interactions.storage.relations import EVENTS, NEWEST, USERS
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "reviews"
REPLY_AUTHOR = "reply.userId"
MAX_HIDDEN = 5_000
# Maps a review filter field to the collection and fields that store its rating counts. Counts by
# author are not stored, but computed on demand.
RATING_COUNTERS = {
    "eventId": (EVENTS, ["ratings"]),
    "creatorId": (USERS, ["ratings"]),
    "collaboratorIds": (USERS, ["assistedRatings"]),
    "organizations": (USERS, ["ratings", "assistedRatings"]),
}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([(field, ASCENDING), ("rating", ASCENDING), *NEWEST])
        for field in (*RATING_COUNTERS, "userId")
    ]
    + [
        IndexModel(
            [(REPLY_AUTHOR, ASCENDING), ("rating", ASCENDING), *NEWEST],
            partialFilterExpression={REPLY_AUTHOR: {"$exists": True}},
        )
    ],
    EVENTS: [
        IndexModel([("creatorId", ASCENDING), ("participants", DESCENDING), ("_id", DESCENDING)]),
        IndexModel("collaboratorIds"),
    ],
}


class MongoReviews:
    """MongoDB repository of reviews."""

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._rows = database[COLLECTION]

    async def get(self, event_id: str, user_id: str) -> Review | None:
        """Return a user's review of an event, or None if there is none."""
        query = {"_id": f"{event_id}:{user_id}"}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Review)

    async def insert(self, review: Review) -> int | None:
        """Store a review, and return the event's new revision or None for a duplicate."""
        try:
            await mongo.insert(self._rows, [_document(review)])
        except DuplicateKeyError:
            return None
        return await self._count_daily(review, {review.rating: 1})

    async def replace(self, old: Review, new: Review) -> int:
        """Overwrite a review, update the rating counts, and return the event's new revision."""
        change = merge_update(new, _document(new))
        await self._rows.update_one({"_id": old.id}, change, session=mongo.session())
        same = old.rating == new.rating
        return await self._count_daily(new, {} if same else {old.rating: -1, new.rating: 1})

    async def remove(self, review: Review) -> int:
        """Remove a review and return the event's revision."""
        await self._rows.delete_one({"_id": review.id}, session=mongo.session())
        return await self._count_daily(review, {review.rating: -1})

    async def _count_daily(self, review: Review, by: dict[int, int]) -> int:
        """Update the daily and total rating counts, and return the event's new revision."""
        changes = [_daily(review, rating, number) for rating, number in by.items()]
        await daily_counts.count(self._database[DAILY_COUNTS], changes)
        return await self._count(review, by)

    async def _count(self, review: Review, by: dict[int, int]) -> int:
        """Update the rating counts of the event and its organizers. Return the event's revision."""
        own = {f"ratings.{rating}": number for rating, number in by.items()}
        assisted = {f"assistedRatings.{rating}": number for rating, number in by.items()}
        if by:
            users = self._database[USERS]
            await target_counters.count(users, review.creator_id, own)
            for collaborator_id in review.collaborator_ids:
                await target_counters.count(users, collaborator_id, assisted)
        row = await target_counters.count(self._database[EVENTS], review.event_id, own)
        return 0 if row is None else int(row["revision"])

    async def page(self, review_filter: ReviewFilter, window: Window) -> Sequence[Review]:
        """Return a page of the reviews that match a filter, newest first."""
        rows = self._rows.find(_visible_query(review_filter), session=mongo.session()).sort(NEWEST)
        documents = await rows.skip(window.offset).limit(window.limit).to_list()
        return [from_document(row, Review) for row in documents]

    async def ratings(self, review_filter: ReviewFilter) -> Ratings:
        """Return how many reviews gave each rating."""
        if review_filter.field not in RATING_COUNTERS:
            rows = self._rows.find(_visible_query(review_filter), {"rating": 1})
            return count_ratings([row["rating"] async for row in rows])
        collection, fields = RATING_COUNTERS[review_filter.field]
        row: Document = (
            await self._database[collection].find_one({"_id": review_filter.value}) or {}
        )
        selected = RATINGS if review_filter.rating is None else [str(review_filter.rating)]
        totals = {
            rating: sum(row.get(field, {}).get(rating, 0) for field in fields)
            for rating in selected
        }
        # The counters include hidden reviews, so that reversing a measure needs no write.
        hidden = await self._hidden_ratings(review_filter)
        return {rating: max(total - hidden.get(rating, 0), 0) for rating, total in totals.items()}

    async def _hidden_ratings(self, review_filter: ReviewFilter) -> Ratings:
        conditions = _hidden_conditions(review_filter.hidden)
        if not conditions:
            return {}
        stages: list[Document] = [
            {"$match": {**_query(review_filter), "$or": conditions}},
            {"$sortByCount": "$rating"},
        ]
        return {str(row["_id"]): row["count"] async for row in await self._rows.aggregate(stages)}

    async def list_hidden(self, review_filter: ReviewFilter) -> Sequence[Review]:
        """Return up to 5,000 reviews that the filter excludes only because they are hidden."""
        conditions = _hidden_conditions(review_filter.hidden)
        if not conditions:
            return []
        rows = self._rows.find({**_query(review_filter), "$or": conditions}).limit(MAX_HIDDEN)
        return [from_document(row, Review) async for row in rows]

    async def reviewed_event_ids(self, event_ids: Sequence[str], user_id: str) -> Collection[str]:
        """Return the given event IDs that the user has reviewed."""
        query = {"_id": {"$in": [f"{event_id}:{user_id}" for event_id in event_ids]}}
        return {row["eventId"] async for row in self._rows.find(query, {"eventId": 1})}

    async def erase_event(self, event_id: str) -> None:
        """Delete an event's reviews, and subtract their ratings from the statistics.

        One call handles only as many documents as the transaction's write budget allows.
        """
        batch = await mongo.within_budget(self._rows, {"eventId": event_id})
        rows = self._rows.find(batch, session=mongo.session())
        reviews = [from_document(row, Review) async for row in rows]
        if not reviews:
            return
        await daily_counts.count(
            self._database[DAILY_COUNTS], [_daily(review, review.rating, -1) for review in reviews]
        )
        ratings = Counter(review.rating for review in reviews)
        await self._count(reviews[0], {rating: -number for rating, number in ratings.items()})
        await self._rows.delete_many(batch, session=mongo.session())

    async def erase_user(self, user_id: str) -> int:
        """Delete the reviews that a user wrote, and return the count.

        One call handles only as many documents as the transaction's write budget allows.
        """
        own = await mongo.within_budget(self._rows, {"userId": user_id}, write_budget.ROUND_TRIPS)
        rows = await self._rows.find(own, session=mongo.session()).to_list()
        for row in rows:
            await self.remove(from_document(row, Review))
        return len(rows)

    async def delete_replies_by(self, user_id: str) -> int:
        """Delete an organizer's replies to reviews, and return the count.

        One call handles only as many documents as the transaction's write budget allows.
        """
        query = {REPLY_AUTHOR: user_id}
        change = {"$set": {"reply": None}}
        return await mongo.update_within_budget(self._rows, query, change)

    async def anonymize_organizer(self, user_id: str) -> int:
        """Remove an organizer's ID from events and reviews. Return the number of reviews.

        One call handles only as many documents as the transaction's write budget allows.
        """
        clear_creator: Document = {"$set": {"creatorId": DELETED_USER_ID}}
        events = self._database[EVENTS]
        as_collaborator = {"collaboratorIds": user_id}
        update = mongo.update_within_budget
        as_organizer = {"organizations": user_id}
        await update(events, {"creatorId": user_id}, clear_creator)
        await update(events, as_collaborator, {"$pull": as_collaborator})
        own = await update(
            self._rows, {"creatorId": user_id}, clear_creator | {"$pull": as_organizer}
        )
        return own + await update(
            self._rows, as_collaborator, {"$pull": as_collaborator | as_organizer}
        )


def _daily(review: Review, rating: int, by: int) -> Change:
    return Change(review.creator_id, review.created_at, f"ratings.{rating}", by)


def _document(review: Review) -> Document:
    return {**to_document(review), "organizations": [review.creator_id, *review.collaborator_ids]}


def _query(review_filter: ReviewFilter) -> dict[str, Any]:
    """Build a review query. Listing all ratings lets MongoDB sort with the compound index."""
    rating: Any = (
        {"$in": [int(value) for value in RATINGS]}
        if review_filter.rating is None
        else review_filter.rating
    )
    return {review_filter.field: review_filter.value, "rating": rating}


def _visible_query(review_filter: ReviewFilter) -> Document:
    conditions = _hidden_conditions(review_filter.hidden)
    return _query(review_filter) | ({"$nor": conditions} if conditions else {})


def _hidden_conditions(hidden: HiddenContent) -> list[Document]:
    """Return the query conditions, any of which hides a review. See `Review.is_hidden_by`."""
    not_viewer = {"$ne": hidden.viewer_id}
    conditions: list[Document] = []
    if user_ids := list(hidden.user_ids):
        conditions += [{"userId": {"$in": user_ids}}, {"creatorId": {"$in": user_ids}}]
    if event_ids := list(hidden.restrictions.hidden_events):
        conditions.append({"eventId": {"$in": event_ids}, "creatorId": not_viewer})
    if review_ids := list(hidden.restrictions.hidden_reviews):
        conditions.append({"_id": {"$in": review_ids}, "userId": not_viewer})
    return conditions
