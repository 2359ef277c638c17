"""The MongoDB repository of audit entries. It has no way to change or delete one."""

from collections.abc import AsyncIterator, Collection
from datetime import timedelta

import msgspec
from pymongo import DESCENDING, IndexModel

from services.kit.http.paging import Page, Window
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Indexes, Mongo
from services.users.application.audit_log import READ, AuditEntry, AuditFilter
from services.users.storage.pages import read_page

AUDIT_LOG = "audit_log"
RETENTION = timedelta(days=730)
NEWEST_FIRST = [("occurredAt", DESCENDING), ("_id", DESCENDING)]
# Only these actions are hidden with their case. For a cancellation or refund, the caller supplies
# the case ID, and could choose one that hides the entry from another administrator.
CASE_STEP = {"$regex": r"^(case|decision|report)\."}

AUDIT_INDEXES: Indexes = {
    AUDIT_LOG: [
        IndexModel(NEWEST_FIRST),
        *(
            IndexModel([field.encode_name, *NEWEST_FIRST])
            for field in msgspec.structs.fields(AuditFilter)
        ),
        IndexModel(["ownerId", *NEWEST_FIRST]),
        IndexModel(["recordIds", *NEWEST_FIRST]),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ]
}


class MongoAuditEntries:
    """Implements `AuditEntries`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[AUDIT_LOG]

    async def append(self, entry: AuditEntry) -> None:
        """Store an entry, unless its ID exists."""
        row = to_document(entry) | {"expiresAt": entry.occurred_at + RETENTION}
        await self._rows.update_one({"_id": entry.id}, {"$setOnInsert": row}, upsert=True)

    async def search(
        self, conditions: AuditFilter, window: Window, *, excluded_case_ids: Collection[str] = ()
    ) -> Page[AuditEntry]:
        """Return matching entries, newest first, without the steps of the excluded cases."""
        query = {field: value for field, value in msgspec.to_builtins(conditions).items() if value}
        query.setdefault("action", {"$ne": READ})
        if conditions.action == READ and conditions.target_id:
            query["recordIds"] = query.pop("targetId")
        if excluded_case_ids:
            excluded = {"$in": list(excluded_case_ids)}
            query["$nor"] = [{"caseId": excluded, "action": CASE_STEP}, {"recordIds": excluded}]
        return await read_page(self._rows.find(query).sort(NEWEST_FIRST), AuditEntry, window)

    async def of_organization(self, organization_id: str, window: Window) -> Page[AuditEntry]:
        """Return the actions for an organization and on its records, newest first."""
        query = {"$or": [{"organizationId": organization_id}, {"ownerId": organization_id}]}
        return await read_page(self._rows.find(query).sort(NEWEST_FIRST), AuditEntry, window)

    async def all_of_actor(self, user_id: str) -> AsyncIterator[AuditEntry]:
        """Yield a user's actions, newest first."""
        async for row in self._rows.find({"actorId": user_id}).sort(NEWEST_FIRST):
            yield from_document(row, AuditEntry)

    async def count_actions(self, user_id: str) -> int:
        """Count the entries that name an account as actor or organization."""
        # Entries with the account as their target would reveal reports and lookups.
        fields = ("actorId", "organizationId")
        return await self._rows.count_documents({"$or": [{field: user_id} for field in fields]})
