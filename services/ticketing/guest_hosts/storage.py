"""Stores hosts, and counts their guests."""

from collections.abc import AsyncIterator, Sequence

from msgspec.structs import replace
from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import SOLD
from services.ticketing.core.domain.scopes import from_key, key_of, standing_scopes
from services.ticketing.core.storage import events, orders
from services.ticketing.guest_hosts.domain import MAX_HOSTS, Allowances, Host, host_id

COLLECTION = "guest_hosts"
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel("eventId"), IndexModel("organizationId")],
    orders.COLLECTION: [
        IndexModel(
            ["guest.organizationId", "eventId"],
            partialFilterExpression={"guest.organizationId": {"$exists": True}},
        )
    ],
}


class MongoHosts:
    """The MongoDB repository of hosts."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]

    async def get(self, host_id: str) -> Host | None:
        """Return a host, or None."""
        row = await self._rows.find_one({"_id": host_id}, session=mongo.session())
        return None if row is None else from_document(row, Host)

    async def list_by_scopes(self, *keys: str) -> Sequence[Host]:
        """Return the hosts of several scopes, in the order of the keys."""
        rows = self._rows.find({"eventId": {"$in": keys}}, session=mongo.session())
        hosts = [from_document(row, Host) async for row in rows.limit(MAX_HOSTS * len(keys))]
        return sorted(hosts, key=lambda host: keys.index(host.event_id))

    async def allowances(self, event_id: str, event: Event) -> Allowances:
        """Return the hosts of an event, of its series and of its creator, with their guests."""
        wider = reversed(standing_scopes(event))
        hosts = await self.list_by_scopes(*map(key_of, wider), event_id)
        query = {"guest.organizationId": event.creator_id, "eventId": event_id}
        sums = {
            "entries": {"$sum": 1},
            "people": orders.ticket_count(SOLD),
            "arrived": orders.ticket_count({"USED"}),
        }
        stages: list[Document] = [
            {"$match": {**query, "status": "COMPLETED"}},
            {"$group": {"_id": "$guest.host", **sums}},
        ]
        rows = await self._orders.aggregate(stages, session=mongo.session())
        totals = [(row["_id"], row["entries"], row["people"], row["arrived"]) async for row in rows]
        return Allowances(hosts, totals)

    async def save(self, host: Host) -> None:
        """Store a host, and replace the one with the same scope and name."""
        update = merge_update(host, to_document(host))
        await self._rows.update_one({"_id": host.id}, update, upsert=True, session=mongo.session())

    async def copy(self, source_id: str, event_id: str) -> None:
        """Add an event's own hosts to its duplicate, which keeps the hosts that it has."""
        own_ids = {host.id for host in await self.list_by_scopes(event_id)}
        copies = [
            replace(host, id=host_id(event_id, host.name), event_id=event_id)
            for host in await self.list_by_scopes(source_id)
        ]
        for host in [host for host in copies if host.id not in own_ids][: MAX_HOSTS - len(own_ids)]:
            await self.save(host)

    async def delete(self, host_id: str) -> None:
        """Delete a host, if it exists."""
        await self._rows.delete_one({"_id": host_id}, session=mongo.session())

    async def delete_without_event(self) -> None:
        """Delete the hosts of events that were deleted."""
        event = {"from": events.COLLECTION, "localField": "_id", "foreignField": "_id"}
        stages: list[Document] = [
            {"$group": {"_id": "$eventId"}},
            {"$lookup": {**event, "as": "events"}},
            {"$match": {"events": []}},
        ]
        keys = [row["_id"] async for row in await self._rows.aggregate(stages)]
        if event_ids := [key for key in keys if isinstance(from_key(key), str)]:
            await self._rows.delete_many({"eventId": {"$in": event_ids}})

    async def iter_by_organization(self, organization_id: str) -> AsyncIterator[Host]:
        """Yield the hosts of all scopes of an organization."""
        async for row in self._rows.find({"organizationId": organization_id}):
            yield from_document(row, Host)

    async def erase(self, organization_id: str) -> int:
        """Delete an organization's hosts and their names on entries, up to the write limit."""
        anonymize = {
            "$unset": {"guest.host": "", "guest.organizationId": ""},
            "$inc": {"version": 1},
        }
        await mongo.update_within_budget(
            self._orders, {"guest.organizationId": organization_id}, anonymize
        )
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})
