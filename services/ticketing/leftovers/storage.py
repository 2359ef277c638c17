"""Finds the records of other features by the team member who added them."""

from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import timedelta
from typing import NamedTuple

from pymongo import IndexModel

from services.contracts.leftovers import MAX_LABELS, Leftover, LeftoverKey, LeftoverKind
from services.contracts.messages import DELETED_USER_ID
from services.kit.runtime.clock import Clock, local_text
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.storage import events, orders
from services.ticketing.door.storage import devices
from services.ticketing.promo_codes import storage as promo_codes
from services.ticketing.promoters import storage as promoters

# A door stays open for up to a day after the end, which defaults to a day after the start.
RECENT = timedelta(days=2)
INDEXES: mongo.Indexes = {
    orders.COLLECTION: [
        IndexModel("guest.addedBy", sparse=True),
        IndexModel("outside.addedBy", sparse=True),
    ],
    promo_codes.COLLECTION: [IndexModel("addedBy", sparse=True)],
    promoters.COLLECTION: [IndexModel("addedBy", sparse=True)],
}


class Source(NamedTuple):
    """Where the records of one kind are stored.

    Args:
        is_valid: selects the records that still have an effect.
        label: the expression for a record's name.
        group_id: the expression for `LeftoverKey.id`.
        author: the path of the field with `LeftoverKey.added_by`.
    """

    collection: str
    is_valid: Document
    label: object = "$name"
    group_id: object = "$_id"
    author: str = "addedBy"


def _devices(kind: str) -> Source:
    # A device without an author was added by the organization's own account.
    return Source(devices.COLLECTION, {"kind": kind, "isRevoked": None, "addedBy": {"$ne": None}})


def _guests(kind: str) -> Source:
    return Source(
        orders.COLLECTION,
        {"guest.kind": kind, "status": "COMPLETED", "tickets.status": "ACTIVE"},
        label={"$first": "$tickets.attendeeName"},
        group_id="$eventId",
        author="guest.addedBy",
    )


SOURCES: Mapping[LeftoverKind, Source] = {
    "lead-device": _devices("lead"),
    "scanner": _devices("scanner"),
    "promoter-link": Source(promoters.COLLECTION, {"tokenDigest": {"$ne": None}}),
    "promo-code": Source(
        promo_codes.COLLECTION,
        {"isDisabled": {"$ne": True}, **promo_codes.HAS_USE_LEFT},
        label="$text",
        group_id={"$ifNull": ["$batchId", "$_id"]},
    ),
    "guest-list": _guests("guest-list"),
    "complimentary": _guests("complimentary"),
    "outside-tickets": Source(
        orders.COLLECTION,
        {"outside.source": {"$exists": True}, "tickets.status": "ACTIVE"},
        label={"$first": "$tickets.attendeeName"},
        group_id="$eventId",
        author="outside.addedBy",
    ),
}


class Records(NamedTuple):
    """The IDs of the records of one `LeftoverKey`. They all have the same event or scope key."""

    event_id: str
    ids: Sequence[str]


class MongoLeftovers:
    """Queries across the collections in `SOURCES`."""

    def __init__(self, database: Mongo, clock: Clock) -> None:
        self._database = database
        self._clock = clock

    async def iter_by_organization(
        self, organization_id: str, member_id: str | None
    ) -> AsyncIterator[tuple[str, Leftover]]:
        """Yield the event ID and the item for the records of one member, or else of all members.

        The records of one member include those without an author. Items have no event titles.
        """
        authors = {"$in": [member_id, None]} if member_id else {"$nin": [organization_id, None]}
        for kind, source in SOURCES.items():
            scope = await self._scope(organization_id, kind)
            key = {"id": source.group_id, "author": f"${source.author}", "eventId": "$eventId"}
            labels = {"$firstN": {"input": source.label, "n": MAX_LABELS}}
            stages: list[Document] = [
                {"$match": {"$and": [scope, source.is_valid, {source.author: authors}]}},
                {"$group": {"_id": key, "count": {"$sum": 1}, "labels": labels}},
                {"$sort": {"_id.author": -1, "_id.eventId": 1, "_id.id": 1}},
            ]
            async for row in await self._database[source.collection].aggregate(stages):
                group = row["_id"]
                leftover = Leftover(
                    key=LeftoverKey(kind=kind, id=group["id"], added_by=group.get("author")),
                    count=row["count"],
                    labels=[label for label in row["labels"] if label],
                    event_titles=[],
                )
                yield group["eventId"], leftover

    async def find(self, organization_id: str, key: LeftoverKey) -> Records | None:
        """Return an organization's valid records with a key, or None if there are none."""
        source = SOURCES[key.kind]
        has_key = {
            source.author: key.added_by,
            "$expr": {"$eq": [source.group_id, {"$literal": key.id}]},
        }
        query = {"$and": [await self._scope(organization_id, key.kind), source.is_valid, has_key]}
        cursor = self._database[source.collection].find(query, ["eventId"], session=mongo.session())
        rows = await cursor.to_list()
        return Records(rows[0]["eventId"], [row["_id"] for row in rows]) if rows else None

    async def _scope(self, organization_id: str, kind: LeftoverKind) -> Document:
        """Return the filter for an organization's records that can still be used."""
        if kind == "promoter-link":
            return {"organizationId": organization_id}
        since = {"$gte": local_text(self._clock() - RECENT)}
        query: Document = {"$or": [{"date": None}, {"date": since}, {"endDate": since}]}
        scope: Document = {}
        if SOURCES[kind].collection == devices.COLLECTION:
            as_organizer = [{"creatorId": organization_id}, {"collaboratorIds": organization_id}]
            query["$and"] = [{"$or": as_organizer}]
            is_usable = {"$not": {"$lte": self._clock()}}
            scope = {"organizationId": organization_id, "pairingExpiresAt": is_usable}
        else:
            query["creatorId"] = organization_id
        rows = self._database[events.COLLECTION]
        event_ids = await rows.distinct("_id", query, session=mongo.session())
        scope["eventId"] = {"$in": event_ids}
        is_standing = {"organizationId": organization_id}
        return {"$or": [scope, is_standing]} if kind == "promo-code" else scope

    async def set_author(self, kind: LeftoverKind, ids: Sequence[str], user_id: str) -> None:
        """Make a user the author of records."""
        source = SOURCES[kind]
        await self._database[source.collection].update_many(
            {"_id": {"$in": list(ids)}}, {"$set": {source.author: user_id}}, session=mongo.session()
        )

    async def forget_author(self, user_id: str) -> None:
        """Anonymize the author of links, codes and tickets, up to the write limit."""
        for kind in ("promoter-link", "promo-code", "guest-list", "outside-tickets"):
            source = SOURCES[kind]
            await mongo.update_within_budget(
                self._database[source.collection],
                {source.author: user_id},
                {"$set": {source.author: DELETED_USER_ID}},
            )
