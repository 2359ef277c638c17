"""Stores barred lists, and finds the accounts and tickets of barred people."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

import msgspec
from pymongo import DESCENDING, IndexModel

from services.contracts.guest_buyers import is_guest_buyer, order_id_of, recipient_id
from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.barred_list.domain import MAX_ENTRIES, Bar, address_keys, ticket_key
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.storage import events, guest_links, orders

COLLECTION = "bars"
# Safety limits, far above the accounts and tickets of the people on one list.
MAX_ACCOUNTS = 10_000
MAX_ORDERS = 5_000
MAX_EVENTS = 1_000
ADDRESS_PATHS = ("guestBuyer.email", "guest.email")
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["organizationId", "createdAt"]),
        IndexModel("keys"),
        IndexModel("subjectId", sparse=True),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    USERS_COLLECTION: [IndexModel("username")],
    guest_links.COLLECTION: [IndexModel("eventId")],
    orders.COLLECTION: [
        IndexModel(["eventId", path], partialFilterExpression={path: {"$exists": True}})
        for path in ADDRESS_PATHS
    ],
}


class MongoBars:
    """The MongoDB repository of bars. A TTL index deletes an entry when it expires."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._users = database[USERS_COLLECTION]
        self._find_by_keys = mongo.SharedRead(self._find_each)

    async def try_lock(self, organization_id: str) -> bool:
        """Conflict with other additions to a list. Return False if its organization is unknown."""
        query = {"_id": organization_id}
        result = await self._users.update_one(query, mongo.LOCK, session=mongo.session())
        return bool(result.matched_count)

    async def save(self, bar: Bar) -> None:
        """Store an entry that is new or was read in the same transaction."""
        update = merge_update(bar, to_document(bar))
        await self._rows.update_one({"_id": bar.id}, update, upsert=True, session=mongo.session())

    async def get(self, bar_id: str) -> Bar | None:
        """Return an entry, or None."""
        row = await self._rows.find_one({"_id": bar_id}, session=mongo.session())
        return from_document(row, Bar) if row else None

    async def list_of_person(self, bar: Bar, at: datetime) -> list[Bar]:
        """Return the list's entries in force that share an account or a mailbox, newest first."""
        query = {
            "organizationId": bar.organization_id,
            "keys": {"$in": [key for key in bar.keys if not key.startswith("ticket_")]},
            "expiresAt": {"$gt": at},
        }
        rows = self._rows.find(query, session=mongo.session()).sort("createdAt", DESCENDING)
        return [from_document(row, Bar) async for row in rows.limit(MAX_ENTRIES)]

    async def delete(self, bar_id: str) -> None:
        """Delete an entry, if it exists."""
        await self._rows.delete_one({"_id": bar_id}, session=mongo.session())

    async def count(self, organization_id: str) -> int:
        """Count the entries of an organization."""
        query = {"organizationId": organization_id}
        return await self._rows.count_documents(query, session=mongo.session())

    async def list_in_force(
        self, organization_id: str, at: datetime, window: Window | None = None
    ) -> list[Bar]:
        """Return the entries that are in force at a time, newest first."""
        window = window or Window(MAX_ENTRIES, 0)
        query = {"organizationId": organization_id, "expiresAt": {"$gt": at}}
        rows = self._rows.find(query).sort([("createdAt", DESCENDING), ("_id", DESCENDING)])
        return [
            from_document(row, Bar) async for row in rows.skip(window.offset).limit(window.limit)
        ]

    async def find_by_keys(self, organization_id: str, keys: Collection[str]) -> Sequence[Bar]:
        """Return the entries that have one of the keys. Concurrent calls share one query."""
        return await self._find_by_keys((organization_id, frozenset(keys)))

    async def _find_each(
        self, lookups: Sequence[tuple[str, frozenset[str]]]
    ) -> Sequence[Sequence[Bar]]:
        query = {
            "organizationId": {"$in": list({organization_id for organization_id, _ in lookups})},
            "keys": {"$in": list({key for _, keys in lookups for key in keys})},
        }
        rows = self._rows.find(query, session=mongo.session())
        bars = [from_document(row, Bar) async for row in rows]
        return [
            [bar for bar in bars if bar.organization_id == owner_id and keys & set(bar.keys)]
            for owner_id, keys in lookups
        ]

    async def iter_by(self, field: str, user_id: str) -> AsyncIterator[Bar]:
        """Yield the entries whose `organizationId` or `subjectId` is a user."""
        async for row in self._rows.find({field: user_id}):
            yield from_document(row, Bar)

    async def add_account(self, user_id: str, guest_id: str, address_key: str) -> None:
        """Extend the bars of a guest buyer or of an address to an account, on every list."""
        session = mongo.session()
        query = {"$or": [{"subjectId": guest_id}, {"keys": address_key}]}
        await self._rows.update_many(query, {"$addToSet": {"keys": user_id}}, session=session)
        change = {"$set": {"subjectId": user_id}}
        await self._rows.update_many({"subjectId": guest_id}, change, session=session)

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete a list up to the write limit, and return the number of entries."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})

    async def remove_user(self, user_id: str) -> int:
        """Remove a user's ID and username, and return the number of entries about the user."""
        change = {"$pull": {"keys": user_id}, "$unset": {"subjectId": "", "username": ""}}
        count = await mongo.update_within_budget(self._rows, {"subjectId": user_id}, change)
        await mongo.update_within_budget(
            self._rows, {"keys": user_id}, {"$pull": {"keys": user_id}}
        )
        return count


class Holding(NamedTuple):
    """A ticket in any status, and the bar of its holder."""

    order: Order
    ticket: Ticket
    bar: Bar


class MongoPeople:
    """Reads who is behind accounts, guest buyers' links and tickets."""

    def __init__(self, database: Mongo) -> None:
        self._users = database[USERS_COLLECTION]
        self._events = database[events.COLLECTION]
        self._links = database[guest_links.COLLECTION]
        self._orders = database[orders.COLLECTION]

    async def find_account(self, username: str) -> str | None:
        """Return the ID of the account with a username, or None."""
        row = await self._users.find_one({"username": username}, ["_id"])
        return row["_id"] if row else None

    async def accounts(self, keys: Collection[str]) -> Mapping[str, str]:
        """Return the address key of each account that has one of these keys, by account ID."""
        query = {"mailbox_key": {"$in": list(keys)}}
        rows = self._users.find(query, ["mailbox_key"]).limit(MAX_ACCOUNTS)
        return {row["_id"]: row["mailbox_key"] async for row in rows}

    async def keys_of_user(self, user_id: str) -> set[str]:
        """Return the keys of an account, or of the owner of a guest buyer's link."""
        session = mongo.session()
        if is_guest_buyer(user_id):
            link = await self._links.find_one({"_id": order_id_of(user_id)}, session=session)
            return address_keys(link.get("email", "")) if link else set()
        user = await self._users.find_one({"_id": user_id}, session=session) or {}
        return {user_id, user.get("mailbox_key", "")} - {"", DELETED_USER_ID}

    async def keys_of_holder(self, order: Order, ticket: Ticket) -> set[str]:
        """Return the keys of a ticket's holder. There are none for a holder with only a name."""
        recipient = order.guest_buyer or order.guest
        if recipient is not None and ticket.holder_id is None:
            return address_keys(recipient.email)
        return await self.keys_of_user(order.holder_of(ticket))

    async def open_event_ids(self, organization_id: str, now: datetime) -> list[str]:
        """Return the IDs of an organization's events that have not ended."""
        query = {"creatorId": organization_id, "status": {"$in": ["PUBLISHED", "COMPLETED"]}}
        rows = self._events.find(query).sort("date", DESCENDING).limit(MAX_EVENTS)
        return [row["_id"] async for row in rows if not msgspec.convert(row, Event).has_ended(now)]

    async def holdings(self, event_ids: Collection[str], bars: Sequence[Bar]) -> list[Holding]:
        """Return the tickets of barred people for these events."""
        by_key = {key: bar for bar in bars for key in bar.keys}
        if not by_key:
            return []
        of_events = {"eventId": {"$in": list(event_ids)}}
        by_key |= {user_id: by_key[key] for user_id, key in (await self.accounts(by_key)).items()}
        async for link in self._links.find(of_events, ["email"]):
            if bar := _bar_of(by_key, address_keys(link.get("email", ""))):
                by_key[recipient_id(link["_id"])] = bar
        user_ids = [key for key in by_key if ":" not in key]
        ticket_ids = [key.partition(":")[0] for key in by_key if key.startswith("ticket_")]
        queries: list[Document] = [
            {"userId": {"$in": user_ids}},
            {"tickets.holderId": {"$in": user_ids}},
            {"tickets.id": {"$in": ticket_ids}},
        ]
        for path in ADDRESS_PATHS:
            emails = await self._orders.distinct(path, {**of_events, path: {"$exists": True}})
            barred = [email for email in emails if _bar_of(by_key, address_keys(email))]
            queries += [{path: {"$in": barred}}] if barred else []
        found: dict[str, Order] = {}
        for query in queries:
            rows = self._orders.find({**of_events, **query}).limit(MAX_ORDERS)
            found |= {row["_id"]: from_document(row, Order) async for row in rows}
        return [
            Holding(order, ticket, bar)
            for order in found.values()
            for ticket in order.tickets
            if (bar := _bar_of(by_key, _keys_in_order(order, ticket)))
        ]


def _keys_in_order(order: Order, ticket: Ticket) -> list[str]:
    recipient = None if ticket.holder_id else order.guest_buyer or order.guest
    email = recipient.email if recipient else ""
    return [ticket_key(ticket), order.holder_of(ticket), *address_keys(email)]


def _bar_of(by_key: Mapping[str, Bar], keys: Collection[str]) -> Bar | None:
    return next((by_key[key] for key in keys if key in by_key), None)
