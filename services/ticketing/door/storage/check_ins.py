"""Voids all early check-ins of an event with a constant number of commands."""

from datetime import datetime
from functools import reduce

from msgspec.structs import replace
from pymongo import UpdateOne

from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Mongo
from services.ticketing.core.application.ports import OrderObserver
from services.ticketing.core.domain import check_ins
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders
from services.ticketing.door.storage import scans

CHECK_IN_FIELDS = ("usedAt", "admissionKey", "door")


class MongoCheckIns:
    """Writes orders without `OrderWriter`, because a check-in affects neither stock nor money."""

    def __init__(self, database: Mongo, observer: OrderObserver | None) -> None:
        self._observer = observer
        self._orders = database[orders.COLLECTION]
        self._scans = database[scans.COLLECTION]

    async def void_before(self, event_id: str, moment: datetime) -> None:
        """Make the tickets that were used before a time usable again, and void those scans."""
        session = mongo.session()
        query = {"eventId": event_id, "status": "COMPLETED", "tickets.usedAt": {"$lt": moment}}
        writes = []
        changes: list[tuple[Order | None, Order]] = []
        async for row in self._orders.find(query, session=session).batch_size(orders.BATCH):
            order = from_document(row, Order)
            ticket_ids = [
                ticket.id
                for ticket in order.tickets
                if ticket.status == "USED" and ticket.used_at and ticket.used_at < moment
            ]
            writes += [_void(order, ticket_id) for ticket_id in ticket_ids]
            voided = reduce(check_ins.voided, ticket_ids, order)
            version = row.get("version", 0) + len(ticket_ids)
            changes.append((order, replace(voided, version=version)))
        if writes:
            await self._orders.bulk_write(writes, session=session)
            if self._observer is not None:
                await self._observer.record(changes)
        earlier = {"eventId": event_id, "at": {"$lt": moment}, "affectsState": True}
        await self._scans.update_many(earlier, scans.VOID, session=session)


def _void(order: Order, ticket_id: str) -> UpdateOne:
    change = {
        "$set": {"tickets.$.status": check_ins.voided(order, ticket_id).ticket(ticket_id).status},
        "$unset": {f"tickets.$.{name}": "" for name in CHECK_IN_FIELDS},
        "$inc": {"version": 1},
    }
    return UpdateOne({"_id": order.id, "tickets.id": ticket_id}, change)
