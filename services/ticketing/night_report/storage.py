"""The queries of the night report that no other feature has."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from datetime import UTC, date, datetime, time

import msgspec

from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.add_ons.domain.redemptions import conflicts
from services.ticketing.add_ons.storage import MongoAddOnOrders
from services.ticketing.box_office.domain.shifts import Shift
from services.ticketing.box_office.storage import SHIFTS
from services.ticketing.core.storage.orders import BATCH
from services.ticketing.door.storage import scans
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.night_report.domain.report import DeviceRow
from services.ticketing.night_report.domain.tally import takings_of

_IS_SCAN: Document = {"$in": ["$action", ["in", "out"]]}
_IS_ACCEPTED: Document = {"$eq": [{"$ifNull": ["$verdict", "accepted"]}, "accepted"]}
# What one row of the scan log adds to the counts of its device.
_COUNTS: Mapping[str, Document] = {
    "scans": {"$toInt": _IS_SCAN},
    "rejected": {"$toInt": {"$and": [_IS_SCAN, {"$not": _IS_ACCEPTED}]}},
    "undos": {"$toInt": {"$and": [{"$eq": ["$action", "undo"]}, _IS_ACCEPTED]}},
    "overrides": {"$toInt": {"$and": ["$overrideReason", _IS_ACCEPTED]}},
    "conflicts": {"$cond": ["$effect.conflict", 1, 0]},
    "walk_ins": {"$cond": [{"$eq": ["$action", "walk-in"]}, {"$max": ["$effect.walkIns", 0]}, 0]},
}


class MongoDeviceActivity:
    """Counts the rows of the scan log and the redemptions by device."""

    def __init__(self, database: Mongo) -> None:
        self._scans = database[scans.COLLECTION]
        self._devices = MongoDevices(database)
        self._add_on_orders = MongoAddOnOrders(database)

    async def list_by_event(self, event_id: str) -> Sequence[DeviceRow]:
        """Return the paired devices, oldest first, and then the other sources of scans."""
        # A scan that both the server and its device decided has two rows, and counts once.
        by_scan = {name: {"$max": count} for name, count in _COUNTS.items()}
        by_device = {name: {"$sum": f"${name}"} for name in _COUNTS}
        stages: list[Document] = [
            {"$match": {"eventId": event_id, "isSale": None}},
            {"$group": {"_id": {"device": "$deviceId", "scan": "$scanId"}, **by_scan}},
            {"$group": {"_id": "$_id.device", **by_device}},
            {"$sort": {"_id": -1}},
        ]
        counts = {row.pop("_id"): row async for row in await self._scans.aggregate(stages)}
        for device_id, redemptions in (await self._redemptions(event_id)).items():
            counts.setdefault(device_id, {}).update(redemptions)
        rows = [
            {
                **counts.pop(device.id, {}),
                "id": device.id,
                "name": device.name,
                "last_seen_at": device.last_seen_at,
                "unsent_scans": 0 if device.is_revoked else device.unsent_scans,
            }
            for device in await self._devices.list_by_event(event_id)
            if device.last_seen_at is not None
        ]
        rows += [{**figures, "id": device_id} for device_id, figures in counts.items()]
        return msgspec.convert(rows, list[DeviceRow])

    async def _redemptions(self, event_id: str) -> Mapping[str, Counter[str]]:
        counts: defaultdict[str, Counter[str]] = defaultdict(Counter)
        async for order in self._add_on_orders.iter_by_event(event_id):
            for add_on in (item for ticket in order.tickets for item in ticket.add_ons):
                for item in add_on.redemptions:
                    counts[item.device_id]["redemptions"] += 1
                    if item.is_undone:
                        counts[item.undone_by or item.device_id]["redemption_undos"] += 1
                for item, _ in conflicts(add_on):
                    counts[item.device_id]["redemption_conflicts"] += 1
        return counts


class MongoDoorRevenue:
    """Adds up the counted shifts for the sales report and the dashboard."""

    def __init__(self, database: Mongo) -> None:
        self._shifts = database[SHIFTS]

    async def of_event(self, event_id: str) -> Mapping[str, int]:
        """Return an event's door revenue by currency."""
        return await self._sum({"eventId": event_id})

    async def of_period(self, organization_id: str, first: date, last: date) -> Mapping[str, int]:
        """Return the revenue by currency of the shifts that were opened on these UTC days."""
        period = {
            "$gte": datetime.combine(first, time.min, UTC),
            "$lte": datetime.combine(last, time.max, UTC),
        }
        return await self._sum({"organizationId": organization_id, "openedAt": period})

    async def _sum(self, query: Document) -> Mapping[str, int]:
        revenue: Counter[str] = Counter()
        async for row in self._shifts.find(query).batch_size(BATCH):
            shift = from_document(row, Shift)
            if takings := takings_of(shift):
                revenue[shift.currency] += takings.cash + takings.card
        return revenue
