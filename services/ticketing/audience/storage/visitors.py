"""Finds the subscribers who have tickets for events, from the current state of the orders."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

import msgspec
from pymongo import DESCENDING

from services.contracts.guest_buyers import is_guest_buyer, order_id_of, recipient_id
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.accounting.domain.identities import mailbox_key
from services.ticketing.audience.domain.contacts import Contact
from services.ticketing.audience.domain.segments import Condition
from services.ticketing.audience.storage import contacts
from services.ticketing.audience.storage.contacts import BATCH, subscribers_of
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import MAX_TICKETS, SOLD, Order
from services.ticketing.core.storage import events, guest_links, orders

MAX_EVENTS = 5_000
# Years of weekly events would exceed the database timeout in one query.
EVENTS_PER_QUERY = 10
HAS_TICKET: Document = {"$or": [{"status": {"$in": list(SOLD)}}, orders.IS_LISTED]}
WAS_CHECKED_IN: Document = {"usedAt": {"$type": "date"}}
# The ID of an account or of a guest link, or the address of a guest buyer.
HOLDER: Document = {"$ifNull": ["$tickets.holderId", "$guestBuyer.email", "$userId"]}


class _Subscriber(NamedTuple):
    id: str
    mailbox_key: str
    account_id: str | None
    bought_event_ids: Sequence[str]
    attended_event_ids: Sequence[str]


class MongoVisitors:
    """Read-only queries that join contacts with orders."""

    def __init__(self, database: Mongo) -> None:
        self._contacts = database[contacts.COLLECTION]
        self._events = database[events.COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._users = database[USERS_COLLECTION]
        self._guest_links = database[guest_links.COLLECTION]

    async def own_events(self, organization_id: str) -> Mapping[str, Event]:
        """Return the latest events that an organization created by ID, without drafts."""
        query = {"creatorId": organization_id, "status": {"$ne": "DRAFT"}}
        rows = self._events.find(query, ["date", "locationAddress"])
        rows = rows.sort("date", DESCENDING).limit(MAX_EVENTS)
        return {row["_id"]: msgspec.convert(row, Event) async for row in rows}

    async def account_ids(self, subscribers: Collection[Contact]) -> Mapping[str, list[str]]:
        """Return each contact's account and the other accounts of its mailbox, by contact ID."""
        keys = {contact.id: mailbox_key(contact.email) for contact in subscribers}
        query = {"mailbox_key": {"$in": list(keys.values())}}
        rows = await self._users.find(query, ["mailbox_key"]).limit(BATCH).to_list()
        return {
            contact.id: sorted(
                {row["_id"] for row in rows if row["mailbox_key"] == keys[contact.id]}
                | ({contact.account_id} if contact.account_id else set())
            )
            for contact in subscribers
        }

    async def orders_of_guest(self, guest_id: str, event_id: str) -> list[Order]:
        """Return the orders in which a guest buyer's order or link can hold tickets."""
        either = [
            {"_id": order_id_of(guest_id)},
            {"tickets.holderId": guest_id, "eventId": event_id},
        ]
        rows = self._orders.find({"$or": either}, session=mongo.session()).limit(MAX_TICKETS)
        return [from_document(row, Order) async for row in rows]

    async def subscriber_ids(
        self, organization_id: str, conditions: Sequence[Condition], after: str = ""
    ) -> list[str]:
        """Return the IDs above `after` of the subscribers who meet all conditions, ascending."""
        query = {**subscribers_of(organization_id), "_id": {"$gt": after}}
        fields = ["email", "accountId", "boughtEventIds", "attendedEventIds"]
        rows = self._contacts.find(query, fields if conditions else ["_id"])
        rows = rows.sort("_id").batch_size(BATCH)
        if not conditions:
            return [row["_id"] async for row in rows]
        subscribers = [
            _Subscriber(
                row["_id"],
                mailbox_key(row["email"]),
                row.get("accountId"),
                row.get("boughtEventIds", ()),
                row.get("attendedEventIds", ()),
            )
            async for row in rows
        ]
        for condition in conditions:
            holders = await self._holders(condition) if subscribers else set()
            subscribers = [item for item in subscribers if _meets(item, condition, holders)]
        return [subscriber.id for subscriber in subscribers]

    async def _holders(self, condition: Condition) -> set[str]:
        """Return the account IDs and the mailbox keys of the holders of a condition's tickets."""
        ticket = WAS_CHECKED_IN if condition.needs_check_in else HAS_TICKET
        holders: set[str] = set()
        for event_ids in _batches(list(condition.event_ids), EVENTS_PER_QUERY):
            stages: list[Document] = [
                {"$match": {"eventId": {"$in": event_ids}, "tickets": {"$elemMatch": ticket}}},
                {"$unwind": "$tickets"},
                {"$match": _within_ticket(ticket)},
                {"$group": {"_id": HOLDER}},
            ]
            rows = await self._orders.aggregate(stages, batchSize=BATCH)
            holders.update([row["_id"] async for row in rows])
        keys: set[str] = set()
        for batch in _batches(list(holders), BATCH):
            keys |= await self._keys(batch)
        return keys

    async def _keys(self, holders: Collection[str]) -> set[str]:
        emails = [holder for holder in holders if "@" in holder]
        user_ids = {holder for holder in holders if "@" not in holder}
        link_ids = [order_id_of(user_id) for user_id in user_ids if is_guest_buyer(user_id)]
        account_ids = user_ids - set(map(recipient_id, link_ids))
        emails += await self._guest_links.distinct("email", {"_id": {"$in": link_ids}})
        keys = await self._users.distinct("mailbox_key", {"_id": {"$in": list(account_ids)}})
        return {*account_ids, *keys, *map(mailbox_key, emails)}


def _batches(values: list[str], size: int) -> list[list[str]]:
    return [values[start : start + size] for start in range(0, len(values), size)]


def _within_ticket(query: Document) -> Document:
    """Return a filter on tickets as a filter on orders whose tickets were unwound."""
    if "$or" in query:
        return {"$or": [_within_ticket(branch) for branch in query["$or"]]}
    return {f"tickets.{field}": value for field, value in query.items()}


def _meets(subscriber: _Subscriber, condition: Condition, holders: Collection[str]) -> bool:
    past_ids = subscriber.bought_event_ids
    if condition.needs_check_in:
        past_ids = subscriber.attended_event_ids
    has_ticket = (
        subscriber.mailbox_key in holders
        or subscriber.account_id in holders
        or not condition.event_ids.isdisjoint(past_ids)
    )
    return has_ticket != condition.is_negated
