"""The queue of transactional emails. Sent emails stay stored, so that none is queued twice."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial

import msgspec
from pymongo import IndexModel, UpdateOne

from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.notifications.domain import (
    CAMPAIGN_NOTICE,
    LANES,
    SALE_ALERT,
    TRANSACTIONAL_FOR_BUYERS,
    EmailRecord,
    Lane,
    Notification,
    is_low_priority,
    lane_of,
)

COLLECTION = "email_queue"
RETENTION = timedelta(days=30)
# A worker's lease on an email must outlast all the timeouts of one attempt.
LEASE = timedelta(minutes=3)
# Query limit, well above the number of emails about one order.
MAX_PER_ORDER = 500
# Counting stops here, which is more than any autoscaler needs to know.
MAX_COUNTED = 50_000
# The field `isBulk` holds an email's lane and its priority within the lane. Release 0.2.0 claims
# all values but those of `NEWER_KINDS` (ADR 61), and only that release stores "guest-buyer".
# MongoDB sorts strings before booleans, and dates after them.
NEWER_KIND = "newer-kind"
NEWER_BULK_KIND = "newer-bulk-kind"
# Release 0.2.0 cannot read these kinds, so it must not claim them.
NEWER_KINDS = frozenset({CAMPAIGN_NOTICE, SALE_ALERT})
LOW_PRIORITY = datetime(1970, 1, 1, tzinfo=UTC)
PRIORITIES: Mapping[Lane, Sequence[object]] = {
    "codes": [None],
    "tickets": [False, "guest-buyer", NEWER_KIND],
    "bulk": [True, LOW_PRIORITY, NEWER_BULK_KIND],
}
EVENT_ID = "metadata.eventId"
UNFINISHED: Document = {"dueAt": {"$exists": True}}
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel(["isBulk", "dueAt"], partialFilterExpression=UNFINISHED),
        IndexModel(["isBulk", EVENT_ID, "dueAt"], partialFilterExpression=UNFINISHED),
        IndexModel("userId"),
        IndexModel("about"),
        IndexModel("metadata.orderId", sparse=True),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoEmailQueue:
    """Stores each email as a copy of its notification, with ``dueAt`` until it is finished."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._last_event_id = ""
        self.pollers: Mapping[Lane, Poller] = {
            lane: Poller(partial(mongo.next_due, self._rows, _in_lanes(lane))) for lane in LANES
        }

    async def add(self, notifications: Sequence[Notification]) -> None:
        """Queue an email for each notification that has none yet, in the caller's transaction."""
        await self._write([_insert_if_missing(item) for item in notifications], notifications)

    async def add_or_update(self, notifications: Sequence[Notification]) -> None:
        """Queue emails like `add`, and replace the metadata of those that already exist.

        Metadata with a higher `version` is preserved. A sent email is not sent again.
        """
        writes = []
        for item in notifications:
            not_newer = {"_id": item.id, "metadata.version": {"$lte": item.metadata["version"]}}
            writes.append(_insert_if_missing(item))
            writes.append(UpdateOne(not_newer, {"$set": {"metadata": item.metadata}}))
        await self._write(writes, notifications)

    async def _write(self, writes: Sequence[UpdateOne], emails: Sequence[Notification]) -> None:
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())
        for lane, count in Counter(map(lane_of, emails)).items():
            mongo.after_commit(partial(self.pollers[lane].wake, items=count))

    async def existing_ids(self, notification_ids: Collection[str]) -> Collection[str]:
        """Return the given notification IDs that have a queued or sent transactional email."""
        return await self._rows.distinct("_id", {"_id": {"$in": list(notification_ids)}})

    async def claim(self, lane: Lane, now: datetime) -> Notification | None:
        """Return a lane's next due email, and hide it from other workers during the lease."""
        if lane == "tickets":
            row = await self._claim_round_robin(_in_lanes(lane), now)
        else:
            row = await self._claim(_in_lanes(lane), now, first_by="isBulk")
        return None if row is None else from_document(row, Notification)

    async def _claim_round_robin(self, query: Document, now: datetime) -> Document | None:
        """Claim the oldest email of the next event, so that one event's rush delays no other."""
        later_events = {**query, EVENT_ID: {"$gt": self._last_event_id}}
        row = await self._claim(later_events, now, first_by=EVENT_ID)
        row = row or await self._claim(query, now, first_by=EVENT_ID)
        if row is not None:
            self._last_event_id = row["metadata"].get("eventId") or ""
        return row

    async def _claim(self, query: Document, now: datetime, *, first_by: str) -> Document | None:
        return await mongo.claim_due(self._rows, query, now, until=now + LEASE, first_by=[first_by])

    async def count_due(self, now: datetime) -> Mapping[Lane, int]:
        """Return the number of emails in each lane that are due and not claimed."""
        pipeline: list[Document] = [
            {"$match": {**_in_lanes(*LANES), "dueAt": {"$lte": now}}},
            {"$limit": MAX_COUNTED},
            {"$group": {"_id": "$isBulk", "count": {"$sum": 1}}},
        ]
        counts = {row["_id"]: row["count"] async for row in await self._rows.aggregate(pipeline)}
        return {lane: sum(counts.get(value, 0) for value in PRIORITIES[lane]) for lane in LANES}

    async def postpone(
        self, notification_id: str, until: datetime, *, failed_at: datetime | None = None
    ) -> None:
        """Schedule the next attempt to send a queued email. Pass `failed_at` after a failure."""
        fields = {"dueAt": until}
        if failed_at is not None:
            fields["attemptFailedAt"] = failed_at
        # If the lease has expired, another worker may have sent the email.
        unfinished = {"_id": notification_id, **UNFINISHED}
        await self._rows.update_one(unfinished, {"$set": fields})

    async def finish(self, notification_id: str, outcome: str, at: datetime) -> None:
        """Mark a queued email as finished, so that it is not attempted again."""
        change = {"$unset": {"dueAt": ""}, "$set": {"outcome": outcome, "finishedAt": at}}
        await self._rows.update_one({"_id": notification_id}, change)

    async def list_for_order(self, order_id: str) -> Sequence[EmailRecord]:
        """Return the emails about an order, and those to its buyer about its event."""
        rows = await self._newest({"metadata.orderId": order_id})
        # These kinds are also emailed to the organizer, so they do not identify the buyer.
        shared_kinds = {"refund-failed", "payment-disputed"}
        if buyer_row := next((row for row in rows if row["type"] not in shared_kinds), None):
            query = {
                "userId": buyer_row["userId"],
                "metadata.eventId": buyer_row["metadata"]["eventId"],
                "type": {"$in": [*TRANSACTIONAL_FOR_BUYERS, "organizer-message"]},
            }
            rows += await self._newest(query)
        return msgspec.convert(rows, list[EmailRecord])

    async def _newest(self, query: Document) -> list[Document]:
        rows = self._rows.find(query).sort([("createdAt", -1), ("_id", -1)])
        return await rows.limit(MAX_PER_ORDER).to_list()

    async def erase_user(self, user_id: str) -> None:
        """Delete the queued and sent emails to a user, and those that the user wrote.

        One call handles only as many documents as the transaction's write budget allows.
        """
        query = {"$or": [{"userId": user_id}, {"about": user_id}]}
        await mongo.delete_within_budget(self._rows, query)


def _in_lanes(*lanes: Lane) -> Document:
    """Return the filter for lanes. Listing all values lets the index seek by due time."""
    return {"isBulk": {"$in": [value for lane in lanes for value in PRIORITIES[lane]]}}


def _insert_if_missing(email: Notification) -> UpdateOne:
    priority = LOW_PRIORITY if is_low_priority(email) else PRIORITIES[lane_of(email)][0]
    if email.type in NEWER_KINDS:
        priority = NEWER_BULK_KIND if lane_of(email) == "bulk" else NEWER_KIND
    document = {**to_document(email), "dueAt": email.created_at, "isBulk": priority}
    return UpdateOne({"_id": email.id}, {"$setOnInsert": document}, upsert=True)
