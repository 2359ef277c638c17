"""Stores ticket transfers, and their entries in the revocation log."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.order_changes import OUTDATED_FIELDS
from services.ticketing.core.storage.user_digests import UserDigests
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes
from services.ticketing.transfers.domain import MAX_OFFERS, TicketTransfer

COLLECTION = "ticket_transfers"
RETENTION = timedelta(days=180)
OFFERED: Document = {"status": "offered"}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("ticketId", unique=True, partialFilterExpression=OFFERED),
        IndexModel("expiresAt", partialFilterExpression=OFFERED),
        IndexModel(["senderId", "ticketId"]),
        IndexModel("recipientId", sparse=True),
        IndexModel("closedAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoTicketTransfers:
    """The MongoDB repository of ticket transfers."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self.poller = Poller(partial(mongo.next_due, self._rows, OFFERED, "expiresAt"))

    async def get(self, transfer_id: str) -> TicketTransfer | None:
        """Return a transfer, or None."""
        return await self._find({"_id": transfer_id})

    async def find_offered(self, ticket_id: str) -> TicketTransfer | None:
        """Return the open offer of a ticket, or None."""
        return await self._find({"ticketId": ticket_id, **OFFERED})

    async def next_expired(self, now: datetime) -> TicketTransfer | None:
        """Return an open offer whose time has run out, or None."""
        return await self._find({"expiresAt": {"$lte": now}, **OFFERED})

    async def _find(self, query: Document) -> TicketTransfer | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, TicketTransfer)

    async def count_offers(self, ticket_id: str, sender_id: str) -> int:
        """Count the transfers of any status that a user has created for a ticket."""
        query = {"senderId": sender_id, "ticketId": ticket_id}
        return await self._rows.count_documents(query, session=mongo.session())

    async def emailed_at(self, ticket_id: str, sender_id: str) -> Sequence[datetime]:
        """Return when a user sent offers of a ticket by email, most recent first."""
        query = {"senderId": sender_id, "ticketId": ticket_id, "isEmailed": True}
        rows = self._rows.find(query, session=mongo.session()).sort(orders.NEWEST)
        return [row["createdAt"] async for row in rows.limit(MAX_OFFERS)]

    async def replace_user(self, old_id: str, new_id: str) -> None:
        """Move the transfers that one user sent or accepted to another user."""
        for field in ("senderId", "recipientId"):
            change = {"$set": {field: new_id}}
            await self._rows.update_many({field: old_id}, change, session=mongo.session())

    async def insert(self, transfer: TicketTransfer) -> None:
        """Store a new offer. Concurrent transactions for one ticket conflict on a unique index."""
        await self._rows.insert_one(to_document(transfer), session=mongo.session())
        mongo.after_commit(partial(self.poller.wake, transfer.expires_at))

    async def save(self, transfer: TicketTransfer) -> None:
        """Store a transfer that was read in the same transaction."""
        update = merge_update(transfer, to_document(transfer))
        await self._rows.update_one({"_id": transfer.id}, update, session=mongo.session())

    async def expire_all(self, now: datetime) -> None:
        """Make every open offer expire no later than `now`."""
        await self._rows.update_many(OFFERED, {"$min": {"expiresAt": now}})

    async def list_by_user(self, user_id: str, window: Window) -> Sequence[TicketTransfer]:
        """Return a page of the transfers that a user sent or accepted, newest first."""
        rows = self._rows.find(_of_user(user_id)).sort(orders.NEWEST).skip(window.offset)
        return [from_document(row, TicketTransfer) async for row in rows.limit(window.limit)]

    async def iter_by_user(self, user_id: str) -> AsyncIterator[TicketTransfer]:
        """Iterate over the transfers that a user sent or accepted."""
        async for row in self._rows.find(_of_user(user_id)).batch_size(orders.BATCH):
            yield from_document(row, TicketTransfer)

    async def erase_user(self, user_id: str) -> int:
        """Delete a user's unaccepted offers, and remove the user's ID from accepted transfers.

        Returns:
            The number of transfers changed, up to the transaction's write limit.
        """
        unaccepted = {"senderId": user_id, "status": {"$ne": "accepted"}}
        count = await mongo.delete_within_budget(self._rows, unaccepted)
        for field in ("senderId", "recipientId"):
            query = {field: user_id, "status": "accepted"}
            change = {"$set": {field: DELETED_USER_ID}}
            count += await mongo.update_within_budget(self._rows, query, change)
        return count


def _of_user(user_id: str) -> Document:
    return {"$or": [{"senderId": user_id}, {"recipientId": user_id}]}


class MongoReceivedTickets:
    """Export and erasure of the tickets that a user holds in other users' orders."""

    def __init__(self, database: Mongo) -> None:
        self._orders = database[orders.COLLECTION]

    async def iter_by_holder(self, user_id: str) -> AsyncIterator[tuple[Order, Ticket]]:
        """Iterate over the tickets that a user has received, with their orders."""
        async for row in self._orders.find({"tickets.holderId": user_id}).batch_size(orders.BATCH):
            order = from_document(row, Order)
            for ticket in holders.tickets_of(order, user_id):
                yield order, ticket

    async def anonymize_holder(self, user_id: str) -> Sequence[tuple[Order, Order]]:
        """Anonymize received tickets up to the write limit. Return each order before and after."""
        fields = {"tickets.$[held].holderId": DELETED_USER_ID, "tickets.$[held].attendeeName": ""}
        removed = dict.fromkeys(["tickets.$[held].answers", *OUTDATED_FIELDS], "")
        change = {"$set": fields, "$unset": removed, "$inc": {"version": 1}}
        return await orders.bulk_change(
            self._orders, {"tickets.holderId": user_id}, change, {"held.holderId": user_id}
        )


class MongoTransferLog:
    """Records accepted transfers for a restore. Erasure cannot reach the log, so IDs are hashed."""

    def __init__(self, database: Mongo, revoked_codes: RevokedTicketCodes) -> None:
        self._digests = UserDigests(database, "ticket holder")
        self._revocations = Revocations(database, "ticket holder")
        self._revoked_codes = revoked_codes

    async def add(self, ticket: Ticket, recipient_id: str) -> None:
        """Record a ticket's latest transfer and the code that it replaced."""
        await self._revoked_codes.add(ticket.id, ticket.generation - 1)
        digest = self._digests.of(recipient_id)
        await self._revocations.add(f"{ticket.id}:{ticket.transfer_count}:{digest}")

    async def restored(self) -> Mapping[str, tuple[int, str]]:
        """Return the number and the recipient's digest of the last transfer, by ticket ID."""
        latest: dict[str, tuple[int, str]] = {}
        async for subject in self._revocations.restored():
            ticket_id, count, digest = subject.split(":")
            latest[ticket_id] = max(latest.get(ticket_id, (0, "")), (int(count), digest))
        return latest

    async def user_ids(self, digests: Collection[str]) -> Mapping[str, str]:
        """Return the IDs of the existing users and guest buyers by digest."""
        return await self._digests.user_ids(digests)
