"""Stores the links of guest buyers to received tickets and waiting list entries."""

from collections.abc import Collection, Sequence
from datetime import datetime

from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain.guest_links import GuestLink

COLLECTION = "guest_links"
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("email", sparse=True),
        IndexModel(["mailboxId", "eventId"]),
        IndexModel(["eraseAt", "eventId"]),
    ]
}


class MongoGuestLinks:
    """The MongoDB repository of guest links."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._revocations = Revocations(database, "guest link")

    async def get(self, link_id: str) -> GuestLink | None:
        """Return a link, or None."""
        row = await self._rows.find_one({"_id": link_id}, session=mongo.session())
        return None if row is None else from_document(row, GuestLink)

    async def list_by_email(self, email: str, limit: int) -> Sequence[GuestLink]:
        """Return the links of an exact address, without open invitations and conversations."""
        return await self._list({"email": email, "isInvitation": None, "messages": None}, limit)

    async def find_conversation(self, email: str, event_id: str) -> GuestLink | None:
        """Return the link under which an address has written to an event's organizer, or None."""
        query = {"email": email, "eventId": event_id, "messages": {"$exists": True}}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, GuestLink)

    async def list_due(self, now: datetime, limit: int) -> Sequence[GuestLink]:
        """Return links whose erase time has come."""
        return await self._list({"eraseAt": {"$lte": now}}, limit)

    async def _list(self, query: Document, limit: int) -> Sequence[GuestLink]:
        return [from_document(row, GuestLink) async for row in self._rows.find(query).limit(limit)]

    async def insert(self, link: GuestLink) -> None:
        """Store a new link. The write is not buffered in a group commit."""
        await self._rows.insert_one(to_document(link), session=mongo.session())

    async def save(self, link: GuestLink) -> None:
        """Store a link that was read in the same transaction."""
        update = merge_update(link, to_document(link))
        await self._rows.update_one({"_id": link.id}, update, session=mongo.session())

    async def keep(self, link_id: str) -> None:
        """Turn an invitation into a link that lasts until after the event."""
        change = {"$unset": {"isInvitation": "", "eraseAt": ""}}
        await self._rows.update_one({"_id": link_id}, change, session=mongo.session())

    async def delete(self, link_id: str) -> None:
        """Delete a link, if it exists."""
        await self._rows.delete_one({"_id": link_id}, session=mongo.session())

    async def revoke(self, link_id: str) -> None:
        """Invalidate a link's current token, also for the time after a restore."""
        if link := await self.get(link_id):
            await self._revocations.add(f"{link_id}:{link.generation}")
            await self._reject_up_to(link_id, link.generation)

    async def reapply_revocations(self) -> None:
        """Invalidate the tokens that were revoked after a restore's target."""
        async for subject in self._revocations.restored():
            link_id, _, generation = subject.rpartition(":")
            await self._reject_up_to(link_id, int(generation))

    async def _reject_up_to(self, link_id: str, generation: int) -> None:
        change = {"$max": {"generation": generation + 1}}
        await self._rows.update_one({"_id": link_id}, change, session=mongo.session())

    async def unscheduled_event_ids(self) -> Collection[str]:
        """Return the events that have links without an erase time."""
        return await self._rows.distinct("eventId", {"eraseAt": None})

    async def schedule_erasure(self, event_ids: Collection[str], at: datetime) -> None:
        """Set the missing erase times of these events' links."""
        query = {"eraseAt": None, "eventId": {"$in": list(event_ids)}}
        await self._rows.update_many(query, {"$set": {"eraseAt": at}})
