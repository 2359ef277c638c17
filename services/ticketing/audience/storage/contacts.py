"""Stores contacts and suppressions."""

import re
from collections.abc import AsyncIterator, Collection, Sequence
from datetime import datetime

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import BulkWriteError

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.audience.domain.contacts import Contact, Suppression, mailbox_of

COLLECTION = "audience_contacts"
SUPPRESSIONS = "audience_suppressions"
BATCH = 1_000
# A safety limit, well above the number of organizations that one person subscribes to.
MAX_PER_PERSON = 500
# An organizer must not be able to make an unsubscription too large for its transaction.
MAX_VARIANTS = 20
DUPLICATE_KEY = 11_000
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("organizationId", ASCENDING), *NEWEST]),
        IndexModel(["organizationId", "isSubscribed", "_id"]),
        IndexModel("email"),
        IndexModel("accountId", sparse=True),
        IndexModel("records.orderId", sparse=True),
        IndexModel("eraseAt", expireAfterSeconds=0, sparse=True),
    ],
    SUPPRESSIONS: [IndexModel("mailbox")],
}


def subscribers_of(organization_id: str) -> Document:
    """Return the filter for an organization's subscribers."""
    return {"organizationId": organization_id, "isSubscribed": True}


class MongoContacts:
    """The MongoDB repository of contacts."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def get(self, contact_id: str) -> Contact | None:
        """Return a contact, or None."""
        row = await self._rows.find_one({"_id": contact_id}, session=mongo.session())
        return None if row is None else from_document(row, Contact)

    async def get_many(self, contact_ids: Collection[str]) -> list[Contact]:
        """Return the contacts that exist, in the order of their IDs."""
        query = {"_id": {"$in": list(contact_ids)}}
        return await self._list(query, len(contact_ids)) if contact_ids else []

    async def existing_ids(self, contact_ids: Collection[str]) -> Collection[str]:
        """Return the IDs that belong to a contact."""
        return set(await self._rows.distinct("_id", {"_id": {"$in": list(contact_ids)}}))

    async def list_by_account(self, account_id: str, email: str | None = None) -> list[Contact]:
        """Return the contacts of an account, and those of its verified address if it is given."""
        either = [{"accountId": account_id}, *([{"email": email}] if email else [])]
        return await self._list({"$or": either}, MAX_PER_PERSON)

    async def list_subscribed_variants(self, contact_id: str) -> list[Contact]:
        """Return up to `MAX_VARIANTS` subscribers that share a contact's mailbox."""
        query = {"_id": {"$regex": f"^{mailbox_of(contact_id)}"}, "isSubscribed": True}
        return await self._list(query, MAX_VARIANTS)

    async def list_by_order(self, order_id: str) -> list[Contact]:
        """Return the contacts that have a record about an order."""
        return await self._list({"records.orderId": order_id}, MAX_PER_PERSON)

    async def _list(self, query: Document, limit: int) -> list[Contact]:
        rows = self._rows.find(query, session=mongo.session()).limit(limit)
        contacts = [from_document(row, Contact) async for row in rows]
        return sorted(contacts, key=lambda contact: contact.id)

    async def search(self, organization_id: str, text: str, window: Window) -> list[Contact]:
        """Return up to one more than a page of contacts whose address has a text, newest first."""
        query: Document = {"organizationId": organization_id}
        if text:
            query["email"] = {"$regex": re.escape(text)}
        rows = self._rows.find(query).sort(NEWEST).skip(window.offset).limit(window.limit + 1)
        return [from_document(row, Contact) async for row in rows]

    async def iter_by_organization(self, organization_id: str) -> AsyncIterator[Contact]:
        """Yield all contacts of an organization."""
        async for row in self._rows.find({"organizationId": organization_id}).batch_size(BATCH):
            yield from_document(row, Contact)

    async def count(self, organization_id: str) -> int:
        """Count an organization's contacts, whether or not they are subscribed."""
        return await self._rows.count_documents({"organizationId": organization_id})

    async def count_subscribers(self, organization_id: str) -> int:
        """Count an organization's subscribers."""
        return await self._rows.count_documents(subscribers_of(organization_id))

    async def save(self, contact: Contact) -> None:
        """Store a contact that is new or was read in the same transaction."""
        update = merge_update(contact, to_document(contact))
        by_id = {"_id": contact.id}
        await self._rows.update_one(by_id, update, upsert=True, session=mongo.session())

    async def insert_missing(self, contacts: Sequence[Contact]) -> int:
        """Store the contacts that do not exist, outside a transaction. Return their number."""
        if not contacts:
            return 0
        try:
            await self._rows.insert_many(map(to_document, contacts), ordered=False)
        except BulkWriteError as error:
            codes = {item["code"] for item in error.details["writeErrors"]}
            if codes != {DUPLICATE_KEY} or error.details["writeConcernErrors"]:
                raise
            return int(error.details["nInserted"])
        return len(contacts)

    async def link_account(self, email: str, account_id: str) -> None:
        """Record that an account has proven the address of the contacts that have no account."""
        query = {"email": email, "accountId": None}
        await self._rows.update_many(query, {"$set": {"accountId": account_id}})

    async def add_past_visit(self, contact_id: str, event_id: str, *, was_checked_in: bool) -> None:
        """Add an event to the past visits of a contact, if the contact is subscribed."""
        fields = ["boughtEventIds", *(["attendedEventIds"] if was_checked_in else [])]
        await self._rows.update_one(
            {"_id": contact_id, "isSubscribed": True},
            {"$addToSet": dict.fromkeys(fields, event_id)},
            session=mongo.session(),
        )

    async def delete(self, contact_id: str) -> None:
        """Delete a contact, if it exists."""
        await self._rows.delete_one({"_id": contact_id}, session=mongo.session())

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's contacts up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})


class MongoSuppressions:
    """The MongoDB repository of suppressions. They never expire."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[SUPPRESSIONS]

    async def list_by_mailboxes(self, contact_ids: Collection[str]) -> list[Suppression]:
        """Return the suppressions of these contacts, and of the variants of their addresses."""
        query = {"mailbox": {"$in": [mailbox_of(contact_id) for contact_id in contact_ids]}}
        rows = self._rows.find(query, session=mongo.session())
        return [from_document(row, Suppression) async for row in rows]

    async def add(self, contact_id: str, reason: str, at: datetime) -> bool:
        """Store a suppression, or renew its time. Return whether it is new."""
        change = {
            "$max": {"at": at},
            "$setOnInsert": {"reason": reason, "mailbox": mailbox_of(contact_id)},
        }
        result = await self._rows.update_one(
            {"_id": contact_id}, change, upsert=True, session=mongo.session()
        )
        return result.upserted_id is not None

    async def delete(self, contact_id: str) -> None:
        """Lift a suppression."""
        await self._rows.delete_one({"_id": contact_id}, session=mongo.session())

    async def delete_by_prefix(self, prefix: str) -> int:
        """Delete one organization's suppressions up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"_id": {"$regex": f"^{prefix}"}})
