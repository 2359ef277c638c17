"""Stores campaigns and the queue of their emails. `campaigns/ports.py` describes the methods."""

import secrets
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import cast

from pymongo import DESCENDING, IndexModel, ReturnDocument, UpdateOne

from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime.clock import instant_text, parse_instant
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo, revocations
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.revocations import Revocations
from services.notifications.domain.campaigns import (
    MAX_UNFINISHED,
    REPUTATION_PERIOD,
    Campaign,
    Delivery,
    Outcome,
    ReportKind,
    SenderPauseReason,
    Standing,
)

CAMPAIGNS = "campaigns"
DELIVERIES = "campaign_deliveries"
STANDINGS = "campaign_senders"
TESTS = "campaign_tests"
PACE = "campaign_pace"
TOKEN_BYTES = 16
# Query limit, well above the number of campaigns that a real organizer sends in a month.
MAX_RECENT = 1_000
# Small writes let the event loop send codes and tickets in between.
INSERT_BATCH = 500
SCHEDULED: Document = {"dueAt": {"$exists": True}}
INDEXES: Indexes = {
    **revocations.INDEXES,
    CAMPAIGNS: [
        IndexModel(["organizationId", "createdAt"]),
        IndexModel(["organizationId", "status"]),
        IndexModel(["organizationId", "lastSentAt"]),
        IndexModel("dueAt", partialFilterExpression=SCHEDULED),
        IndexModel("approvedBy", sparse=True),
    ],
    DELIVERIES: [
        IndexModel(["campaignId", "dueAt"], partialFilterExpression=SCHEDULED),
        IndexModel(["campaignId", "outcome"]),
        IndexModel("organizationId"),
        IndexModel("token"),
        IndexModel("finishedAt", expireAfterSeconds=int(REPUTATION_PERIOD.total_seconds())),
    ],
    STANDINGS: [IndexModel("pausedAt", sparse=True)],
    TESTS: [IndexModel("userId"), IndexModel("hour", expireAfterSeconds=7_200)],
}


class MongoCampaigns:
    """Stores campaigns, with the extra fields `turnAt` and `lastSentAt`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[CAMPAIGNS]
        self._progress = Revocations(database, "campaign progress")
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def get(self, campaign_id: str) -> Campaign | None:
        """Return a campaign, if it exists."""
        return _campaign(await self._rows.find_one({"_id": campaign_id}, session=mongo.session()))

    async def lock(self, campaign_id: str) -> Campaign | None:
        """Return a campaign, and make concurrent changes wait for the current transaction."""
        query = {"_id": campaign_id}
        return _campaign(
            await self._rows.find_one_and_update(query, mongo.LOCK, session=mongo.session())
        )

    async def save(self, campaign: Campaign) -> None:
        """Store a campaign, and wake the workers when it is due."""
        change = merge_update(campaign, to_document(campaign))
        await self._rows.update_one(
            {"_id": campaign.id}, change, upsert=True, session=mongo.session()
        )
        if campaign.due_at is not None:
            mongo.after_commit(partial(self.poller.wake, campaign.due_at))

    async def delete(self, campaign_id: str) -> None:
        """Delete a campaign."""
        await self._rows.delete_one({"_id": campaign_id}, session=mongo.session())

    async def page(self, organization_id: str, window: Window) -> Page[Campaign]:
        """Return an organization's campaigns, newest first."""
        rows = self._rows.find({"organizationId": organization_id}).sort("createdAt", DESCENDING)
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return page_from_lookahead([from_document(row, Campaign) async for row in rows], window)

    async def unfinished(self, organization_id: str) -> Sequence[Campaign]:
        """Return an organization's campaigns that are not done."""
        query = {"organizationId": organization_id, "status": {"$ne": "done"}}
        rows = self._rows.find(query, session=mongo.session()).limit(MAX_UNFINISHED)
        return [from_document(row, Campaign) async for row in rows]

    async def sent_since(self, organization_id: str, since: datetime) -> Sequence[Campaign]:
        """Return an organization's campaigns that have sent an email since a time."""
        query = {"organizationId": organization_id, "lastSentAt": {"$gte": since}}
        rows = self._rows.find(query, session=mongo.session()).sort("lastSentAt", DESCENDING)
        return [from_document(row, Campaign) async for row in rows.limit(MAX_RECENT)]

    async def claim(self, now: datetime, until: datetime) -> Campaign | None:
        """Lease a due campaign of the organization that has waited longest for its turn."""
        return _campaign(
            await mongo.claim_due(self._rows, {}, now, until=until, first_by=["turnAt"])
        )

    async def release(self, campaign_id: str, due_at: datetime) -> None:
        """End the lease on a campaign, but not before the time for which it is scheduled."""
        change = [{"$set": {"dueAt": {"$max": [due_at, "$sendAt"]}}}]
        await self._rows.update_one({"_id": campaign_id, **SCHEDULED}, change)
        self.poller.wake(due_at)

    async def end_turn(self, organization_id: str) -> None:
        """Put all campaigns of an organization behind those of the others."""
        query = {"organizationId": organization_id, "status": "sending"}
        await self._rows.update_many(query, {"$currentDate": {"turnAt": True}})

    async def count_outcome(self, campaign_id: str, outcome: Outcome, now: datetime) -> None:
        """Count an email, unless the campaign is complete and was therefore counted again."""
        query = {"_id": campaign_id, "$or": [{"status": {"$ne": "done"}}, {"reason": "requested"}]}
        change = {"$inc": {f"counts.{outcome}": 1}, "$max": {"lastSentAt": now}}
        await self._rows.update_one(query, change)

    async def count_report(self, campaign_id: str, kind: ReportKind, *, is_excused: bool) -> None:
        """Count a bounce or a complaint."""
        groups = ["counts", "excused"] if is_excused else ["counts"]
        change = {"$inc": {f"{group}.{kind}s": 1 for group in groups}}
        await self._rows.update_one({"_id": campaign_id}, change, session=mongo.session())

    async def excuse(self, organization_id: str) -> None:
        """Leave the organization's emails so far out of the limits."""
        query = {"organizationId": organization_id, "lastSentAt": {"$exists": True}}
        change = [{"$set": {"excused": "$counts"}}]
        await self._rows.update_many(query, change, session=mongo.session())

    async def log_progress(self, campaign_id: str, now: datetime) -> None:
        """Record in the revocation log that a campaign has started or stopped sending."""
        await self._progress.add(f"{campaign_id} {instant_text(now)}")

    async def logged_progress(self) -> AsyncIterator[tuple[str, datetime]]:
        """Yield the entries of `log_progress` from the newest backup."""
        async for subject in self._progress.restored():
            campaign_id, logged_at = subject.split()
            yield campaign_id, parse_instant(logged_at)

    async def active_ids(self) -> AsyncIterator[str]:
        """Yield the IDs of all scheduled and sending campaigns."""
        async for row in self._rows.find(SCHEDULED, {"_id": 1}):
            yield row["_id"]

    async def of_user(self, user_id: str) -> AsyncIterator[Campaign]:
        """Yield the campaigns that a user owns or has approved."""
        query = {"$or": [{"organizationId": user_id}, {"approvedBy": user_id}]}
        async for row in self._rows.find(query):
            yield from_document(row, Campaign)

    async def erase_user(self, user_id: str) -> int:
        """Delete a user's campaigns and anonymize their approvals, within the write budget."""
        count = await mongo.delete_within_budget(self._rows, {"organizationId": user_id})
        change = {"$set": {"approvedBy": DELETED_USER_ID}}
        await mongo.update_within_budget(self._rows, {"approvedBy": user_id}, change)
        return count


def _campaign(row: Document | None) -> Campaign | None:
    return None if row is None else from_document(row, Campaign)


class MongoDeliveries:
    """Stores one document per campaign and contact, with `dueAt` until it is finished."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[DELIVERIES]

    async def add(self, campaign: Campaign, contact_ids: Sequence[str], now: datetime) -> None:
        """Queue an email for each contact that has none in this campaign."""
        fields = {"campaignId": campaign.id, "organizationId": campaign.organization_id}

        def insert(contact_id: str) -> UpdateOne:
            token = secrets.token_hex(TOKEN_BYTES)
            row = {**fields, "contactId": contact_id, "token": token, "dueAt": now}
            key = {"_id": f"{campaign.id}:{contact_id}"}
            return UpdateOne(key, {"$setOnInsert": row}, upsert=True)

        for start in range(0, len(contact_ids), INSERT_BATCH):
            writes = [
                insert(contact_id) for contact_id in contact_ids[start : start + INSERT_BATCH]
            ]
            await self._rows.bulk_write(writes, ordered=False)

    async def due_ids(self, campaign_id: str, now: datetime, limit: int) -> Sequence[str]:
        """Return the IDs of the deliveries that have been due longest."""
        rows = self._rows.find({"campaignId": campaign_id, "dueAt": {"$lte": now}}, {"_id": 1})
        return [row["_id"] async for row in rows.sort("dueAt").limit(limit)]

    async def claim(self, ids: Sequence[str], now: datetime, until: datetime) -> Sequence[Delivery]:
        """Lease and return those of the deliveries that are still due."""
        query = {"_id": {"$in": list(ids)}}
        claim = {"claim": secrets.token_hex(8)}
        change = {"$set": {"dueAt": until, **claim}}
        await self._rows.update_many({**query, "dueAt": {"$lte": now}}, change)
        return [from_document(row, Delivery) async for row in self._rows.find(query | claim)]

    async def release(self, ids: Sequence[str], due_at: datetime, *, has_failed: bool) -> None:
        """Schedule the next attempt of unfinished deliveries."""
        if ids:
            change = {"$set": {"dueAt": due_at}, "$inc": {"attempts": int(has_failed)}}
            await self._rows.update_many({"_id": {"$in": list(ids)}, **SCHEDULED}, change)

    async def try_finish(self, delivery_id: str, outcome: Outcome, now: datetime) -> bool:
        """Finish a delivery. Return False if another worker has finished it."""
        query = {"_id": delivery_id, "outcome": {"$exists": False}}
        change = {"$unset": {"dueAt": ""}, "$set": {"outcome": outcome, "finishedAt": now}}
        return (await self._rows.update_one(query, change)).matched_count == 1

    async def next_due(self, campaign_id: str) -> datetime | None:
        """Return when a campaign's next delivery is due, or None if all are finished."""
        return await mongo.next_due(self._rows, {"campaignId": campaign_id})

    async def count_outcomes(self, campaign_id: str) -> Mapping[str, int]:
        """Count a campaign's finished deliveries by outcome."""
        stages: list[Document] = [
            {"$match": {"campaignId": campaign_id}},
            {"$group": {"_id": "$outcome", "count": {"$sum": 1}}},
        ]
        return {row["_id"]: row["count"] async for row in await self._rows.aggregate(stages)}

    async def discard_unfinished(self, campaign_id: str, now: datetime) -> None:
        """Let the unfinished deliveries of a stopped campaign expire like the finished ones."""
        change = {"$unset": {"dueAt": ""}, "$set": {"finishedAt": now}}
        await self._rows.update_many({"campaignId": campaign_id, **SCHEDULED}, change)

    async def unreported(self, tokens: Collection[str]) -> Sequence[Delivery]:
        """Return the deliveries that have one of these tokens, and no report yet."""
        query = {"token": {"$in": list(tokens)}, "report": {"$exists": False}}
        rows = self._rows.find(query).limit(len(tokens))
        return [from_document(row, Delivery) async for row in rows]

    async def try_report(self, delivery_id: str, kind: ReportKind) -> bool:
        """Mark a delivery in the current transaction. Return False if it has a report already."""
        query = {"_id": delivery_id, "report": {"$exists": False}}
        change = {"$set": {"report": kind}}
        result = await self._rows.update_one(query, change, session=mongo.session())
        return result.matched_count == 1

    async def erase_user(self, user_id: str) -> int:
        """Delete an organization's deliveries, within the write budget."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": user_id})


class MongoStandings:
    """Stores the pauses of senders, and the allowances for test emails."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[STANDINGS]
        self._tests = database[TESTS]
        self._pauses = Revocations(database, "sender pause")

    async def get(self, organization_id: str) -> Standing:
        """Return an organization's standing."""
        key = {"_id": organization_id}
        return from_document(await self._rows.find_one(key) or key, Standing)

    async def lock(self, organization_id: str) -> Standing:
        """Return the standing, and serialize the transactions that lock it."""
        key = {"_id": organization_id}
        row = await self._rows.find_one_and_update(
            key, mongo.LOCK, upsert=True, session=mongo.session()
        )
        return from_document(row or key, Standing)

    async def save(self, standing: Standing) -> None:
        """Store a standing in the current transaction. A pause also enters the revocation log."""
        change = merge_update(standing, to_document(standing))
        await self._rows.update_one(
            {"_id": standing.id}, change, upsert=True, session=mongo.session()
        )
        if standing.paused_at is not None:
            paused_at = instant_text(standing.paused_at)
            await self._pauses.add(f"{standing.id} {standing.reason} {paused_at}")

    async def paused(self, window: Window) -> Page[Standing]:
        """Return the paused senders, longest paused first."""
        rows = self._rows.find({"pausedAt": {"$exists": True}}).sort("pausedAt")
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return page_from_lookahead([from_document(row, Standing) async for row in rows], window)

    async def logged_pauses(self) -> AsyncIterator[tuple[str, SenderPauseReason, datetime]]:
        """Yield the organization, reason and time of each pause in the newest backup."""
        async for subject in self._pauses.restored():
            organization_id, reason, paused_at = subject.split()
            yield organization_id, cast("SenderPauseReason", reason), parse_instant(paused_at)

    async def count_test(self, user_id: str, now: datetime) -> int:
        """Count a test email, and return the user's number in the current hour."""
        hour = now.replace(minute=0, second=0, microsecond=0)
        row = await self._tests.find_one_and_update(
            {"_id": f"{user_id} {instant_text(hour)}"},
            {"$inc": {"count": 1}, "$set": {"userId": user_id, "hour": hour}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        return int(row["count"]) if row else 1

    async def erase_user(self, user_id: str) -> None:
        """Delete a user's standing and allowances."""
        await self._rows.delete_one({"_id": user_id}, session=mongo.session())
        await self._tests.delete_many({"userId": user_id}, session=mongo.session())


class MongoPace:
    """One document with the start of the next batch, on the database's clock."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[PACE]

    async def remaining(self) -> timedelta:
        """Return the time until the next batch may start."""
        fields = {"milliseconds": {"$subtract": ["$nextAt", "$$NOW"]}}
        row = await self._rows.find_one({"_id": PACE}, fields)
        return timedelta(milliseconds=max(row["milliseconds"], 0) if row else 0)

    async def try_take(self, duration: timedelta) -> bool:
        """Start a batch that uses up this much time. Return False if it is too early."""
        query = {"_id": PACE, "$expr": {"$lte": ["$nextAt", "$$NOW"]}}
        next_at = {"$add": ["$$NOW", round(duration.total_seconds() * 1_000)]}
        result = await self._rows.update_one(query, [{"$set": {"nextAt": next_at}}])
        return result.matched_count == 1

    async def prepare(self) -> None:
        """Create the document."""
        change = {"$setOnInsert": {"nextAt": datetime.fromtimestamp(0, UTC)}}
        await self._rows.update_one({"_id": PACE}, change, upsert=True)
