"""MongoDB repositories of moderation cases, reports and snapshot pictures."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime
from functools import partial

from pymongo import ASCENDING, DESCENDING, IndexModel, ReturnDocument

from services.contracts.moderation import REPORTING_PERIOD
from services.kit.http.paging import Page, Window
from services.kit.pictures import Picture
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.tombstones import pseudonym
from services.users.application.moderation.models import (
    RETENTION,
    WAITING,
    Case,
    CaseFilter,
    DeletedAccount,
    QueueItem,
    QueueKind,
    Report,
    Target,
)
from services.users.storage.pages import read_page

CASES = "moderation_cases"
REPORTS = "moderation_reports"
PICTURES = "moderation_pictures"
VERSIONS = "moderation_versions"
QUEUE_ITEMS = "moderation_queue_items"
DELETED_ACCOUNTS = "moderation_deleted_accounts"
MAX_CASES_PER_ACCOUNT = 500
MAX_SUCCESSORS = 20
QUEUE_POLL_SECONDS = 60.0
LAST_CHANGED_FIRST = [("updatedAt", DESCENDING), ("_id", ASCENDING)]
LONGEST_WAITING_FIRST = [("waitingSince", ASCENDING), ("_id", ASCENDING)]
# Any visitor can open cases, so these must not displace the decided ones from a limited list.
LAST_MEASURE_FIRST = [("lastMeasureAt", DESCENDING), ("_id", ASCENDING)]
NEWEST_FIRST = [("createdAt", DESCENDING), ("_id", ASCENDING)]

MODERATION_INDEXES: Indexes = {
    CASES: [
        IndexModel(LAST_CHANGED_FIRST),
        IndexModel(["status", *LONGEST_WAITING_FIRST]),
        IndexModel(["accountIds", *LAST_MEASURE_FIRST]),
        IndexModel("addressDigests"),
        IndexModel("target.id"),
        IndexModel("decisions.id"),
        IndexModel("restrictions.target"),
        IndexModel("dueAt", sparse=True),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    REPORTS: [
        IndexModel(["caseId", "caseVersion"]),
        IndexModel(["reporter.userId", *NEWEST_FIRST]),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    DELETED_ACCOUNTS: [
        IndexModel("addressDigest"),
        IndexModel("successorIds"),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    PICTURES: [IndexModel("caseId"), IndexModel("expiresAt", expireAfterSeconds=0)],
}


class MongoCases:
    """Stores each case with its decisions in one document. Implements `Cases`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[CASES]
        self._versions = database[VERSIONS]
        self._evidence = (database[REPORTS], database[PICTURES])
        self.expiry_poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def get(self, case_id: str) -> Case | None:
        """Return a case, or ``None``."""
        return await self._find_one({"_id": case_id})

    async def get_many(self, case_ids: Collection[str]) -> Mapping[str, Case]:
        """Return the cases that exist, by ID."""
        return {case.id: case for case in await self._find({"_id": {"$in": list(case_ids)}})}

    async def find_by_decision(self, decision_id: str) -> Case | None:
        """Return the case that contains a decision, or ``None``."""
        return await self._find_one({"decisions.id": decision_id})

    async def find_due(self, now: datetime) -> Case | None:
        """Return a case with a measure whose end time has passed, or ``None``."""
        return await self._find_one({"dueAt": {"$lte": now}})

    async def find_by_account(self, user_id: str) -> Sequence[Case]:
        """Return up to `MAX_CASES_PER_ACCOUNT` cases about an account or its content."""
        return await self._find({"accountIds": user_id})

    async def ids_by_accounts(self, user_ids: Collection[str]) -> Sequence[str]:
        """Return the IDs of all cases about these accounts or their content."""
        return await self._rows.distinct("_id", {"accountIds": {"$in": list(user_ids)}})

    async def find_by_address(self, digest: str) -> Sequence[Case]:
        """Return up to `MAX_CASES_PER_ACCOUNT` cases whose owner had a hashed email address."""
        return await self._find({"addressDigests": digest})

    async def _find_one(self, query: Document) -> Case | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Case)

    async def _find(self, query: Document) -> Sequence[Case]:
        rows = self._rows.find(query, session=mongo.session()).sort(LAST_MEASURE_FIRST)
        return [from_document(row, Case) async for row in rows.limit(MAX_CASES_PER_ACCOUNT)]

    async def search(self, conditions: CaseFilter, window: Window) -> Page[Case]:
        """Return waiting cases oldest first, and any other selection by its last change."""
        is_queue = conditions.statuses and set(conditions.statuses) <= set(WAITING)
        order = LONGEST_WAITING_FIRST if is_queue else LAST_CHANGED_FIRST
        return await read_page(self._rows.find(_query(conditions)).sort(order), Case, window)

    async def count(self, conditions: CaseFilter) -> int:
        """Count the matching cases."""
        return await self._rows.count_documents(_query(conditions))

    async def save(self, case: Case) -> None:
        """Insert or update a case, and schedule the expiry of its measures and evidence."""
        session = mongo.session()
        document = _document(case)
        end_times = (decision.ruling.ends_at for decision in case.decisions_in_force)
        due_at = min(filter(None, end_times), default=None)
        change = [*merge_update(case, document), {"$set": {"dueAt": due_at or "$$REMOVE"}}]
        before = await self._rows.find_one_and_update(
            {"_id": case.id}, change, projection=["expiresAt"], upsert=True, session=session
        )
        if before is not None and before.get("expiresAt") != document["expiresAt"]:
            expiry = {"$set": {"expiresAt": document["expiresAt"]}}
            for rows in self._evidence:
                await rows.update_many({"caseId": case.id}, expiry, session=session)
        if due_at is not None:
            mongo.after_commit(partial(self.expiry_poller.wake, due_at))

    async def remove(self, case_id: str) -> None:
        """Delete a case."""
        await self._rows.delete_one({"_id": case_id}, session=mongo.session())

    async def measures(self, targets: Collection[Target]) -> Mapping[Target, list[str]]:
        """Return the measures in force against each target, combined from all cases."""
        query = {"restrictions.target": {"$in": [target.key for target in targets]}}
        rows = await self._rows.distinct("restrictions", query, session=mongo.session())
        return {
            target: sorted(row["measure"] for row in rows if row["target"] == target.key)
            for target in targets
        }

    async def next_restriction_version(self) -> int:
        """Return a version that is higher than all earlier ones.

        The write makes concurrent changes of measures conflict, so that each sees the result of
        the other. The version is at least the time in milliseconds, so a restore cannot lower it.
        """
        version = {"$max": [{"$add": ["$version", 1]}, {"$toLong": "$$NOW"}]}
        row = await self._versions.find_one_and_update(
            {"_id": "restrictions"},
            [{"$set": {"version": version}}],
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return int((row or {})["version"])


def _document(case: Case) -> Document:
    """Convert a case to a document, adding the derived fields that queries use."""
    measure_times = [
        decision.decided_at for decision in case.decisions if decision.ruling.is_adverse
    ]
    return {
        **to_document(case),
        "status": case.status,
        "accountIds": case.account_ids,
        "waitingSince": case.waiting_since,
        "lastMeasureAt": max(measure_times, default=None),
        "restrictions": [
            {"target": target.key, "measure": measure.value}
            for target, measure in sorted(case.restrictions)
        ],
        "expiresAt": None if case.is_active else case.updated_at + RETENTION,
    }


def _query(conditions: CaseFilter) -> Document:
    fields = {
        "status": {"$in": conditions.statuses} if conditions.statuses else None,
        "target.type": conditions.target_type,
        "target.id": conditions.target_id,
        "accountIds": conditions.account_id,
        "$nor": [{"accountIds": user_id} for user_id in conditions.excluded_account_ids],
    }
    return {field: value for field, value in fields.items() if value}


class MongoReports:
    """Stores reports and pictures until they expire with their case. Implements `Reports`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[REPORTS]
        self._pictures = database[PICTURES]

    async def get(self, report_id: str) -> Report | None:
        """Return a report, or ``None``."""
        row = await self._rows.find_one({"_id": report_id}, session=mongo.session())
        return None if row is None else from_document(row, Report)

    async def add(self, report: Report, picture: Picture | None) -> None:
        """Store a report and its picture. `MongoCases.save` sets their expiry."""
        session = mongo.session()
        shared = {"caseId": report.target.case_id}
        await self._rows.insert_one(to_document(report) | shared, session=session)
        if picture is not None:
            content = {"content": picture.content, "mediaType": picture.media_type}
            change = {"$set": shared, "$setOnInsert": content}
            await self._pictures.update_one(
                {"_id": report.picture_id}, change, upsert=True, session=session
            )

    async def picture(self, picture_id: str) -> Picture | None:
        """Return a snapshot's picture, or ``None``."""
        row = await self._pictures.find_one({"_id": picture_id})
        return None if row is None else Picture(row["content"], row["mediaType"])

    async def of_case(self, case_id: str, window: Window) -> Page[Report]:
        """Return a case's reports, newest first."""
        rows = self._rows.find({"caseId": case_id}).sort("caseVersion", DESCENDING)
        return await read_page(rows, Report, window)

    async def of_reporter(self, user_id: str, window: Window) -> Page[Report]:
        """Return a user's reports, newest first."""
        rows = self._rows.find(_sent_by(user_id)).sort(NEWEST_FIRST)
        return await read_page(rows, Report, window)

    async def all_of_reporter(self, user_id: str) -> AsyncIterator[Report]:
        """Yield all of a user's reports, newest first."""
        async for row in self._rows.find(_sent_by(user_id)).sort(NEWEST_FIRST):
            yield from_document(row, Report)

    async def claim_outcome_emails(self, case_id: str, version: int) -> Sequence[Report]:
        """Mark reports up to a case version as notified, within the write budget. Return them."""
        session = mongo.session()
        query = {"caseId": case_id, "caseVersion": {"$lte": version}, "needsOutcomeEmail": True}
        limit = write_budget.ROWS_PER_PASS // write_budget.ROUND_TRIPS + 1
        waiting = await self._rows.find(query, limit=limit, session=session).to_list()
        rows = write_budget.take(waiting, write_budget.ROUND_TRIPS)
        await self._rows.update_many(
            {"_id": {"$in": [row["_id"] for row in rows]}},
            {"$set": {"needsOutcomeEmail": False}},
            session=session,
        )
        return [from_document(row, Report) for row in rows]

    async def erase_reporter(self, user_id: str) -> None:
        """Remove a user's identity and text from their reports. Grounds and snapshots remain."""
        change = {"$set": {"reporter": {}, "explanation": "", "needsOutcomeEmail": False}}
        await self._rows.update_many({"reporter.userId": user_id}, change, session=mongo.session())

    async def remove_of_case(self, case_id: str) -> None:
        """Delete a case's reports and pictures."""
        for rows in (self._rows, self._pictures):
            await rows.delete_many({"caseId": case_id}, session=mongo.session())


class MongoQueueItems:
    """Stores one document per kind and subject. Implements `QueueItems`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[QUEUE_ITEMS]
        self.poller = Poller(max_seconds=QUEUE_POLL_SECONDS)

    async def add(self, kind: QueueKind, account_ids: Sequence[str], subject_id: str) -> None:
        """Store an item about a case or seller. It has no user ID, so it needs no erasure."""
        fields = {"kind": kind, "accountDigests": [pseudonym(user_id) for user_id in account_ids]}
        key = {"_id": pseudonym(f"{kind}:{subject_id}")}
        await self._rows.update_one(key, {"$set": fields}, upsert=True, session=mongo.session())
        mongo.after_commit(self.poller.wake)

    async def exist(self) -> bool:
        """Return whether any item is stored."""
        return await self._rows.find_one({}, {"_id": 1}) is not None

    async def take(self) -> Sequence[QueueItem]:
        """Delete and return as many items as one transaction can handle."""
        session = mongo.session()
        rows = await self._rows.find(limit=write_budget.ROWS_PER_PASS, session=session).to_list()
        await self._rows.delete_many(
            {"_id": {"$in": [row["_id"] for row in rows]}}, session=session
        )
        return [from_document(row, QueueItem) for row in rows]


class MongoDeletedAccounts:
    """Stores deleted accounts under their pseudonyms. Implements `DeletedAccounts`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[DELETED_ACCOUNTS]

    async def add(self, user_id: str, address_digest: str) -> None:
        """Store a deleted account for the reporting period. It is no longer a successor."""
        await self.remove_successor(user_id)
        fields = {"addressDigest": address_digest, "expiresAt": utc_now() + REPORTING_PERIOD}
        key = {"_id": pseudonym(user_id)}
        await self._rows.update_one(key, {"$set": fields}, upsert=True, session=mongo.session())

    async def remove_successor(self, user_id: str) -> None:
        """Remove an account from the successors of all deleted accounts."""
        successor = {"successorIds": user_id}
        await self._rows.update_many(successor, {"$pull": successor}, session=mongo.session())

    async def add_successor(self, address_digest: str, user_id: str) -> None:
        """Record that an account uses the email address of recently deleted accounts."""
        query = {"addressDigest": address_digest, "successorIds": {"$ne": user_id}}
        change = {"$push": {"successorIds": {"$each": [user_id], "$slice": -MAX_SUCCESSORS}}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def get(self, user_id: str) -> DeletedAccount | None:
        """Return a recently deleted account, or ``None``."""
        row = await self._rows.find_one({"_id": pseudonym(user_id)}, session=mongo.session())
        return None if row is None else from_document(row, DeletedAccount)


def _sent_by(user_id: str) -> Document:
    """Match a user's reports, without the cases that the user opened as an administrator."""
    return {"reporter.userId": user_id, "ground": {"$ne": None}}
