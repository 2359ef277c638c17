"""Passes the notification of a burst on to its next event when the first is gone (ADR 124)."""

from collections.abc import Sequence

from pymongo import UpdateOne

from services.kit.storage import mongo
from services.kit.storage.mongo import Collection, Document, Mongo
from services.kit.storage.ports import Restrictions
from services.notifications.storage.audience import MongoEvents


class Bursts:
    """Rewrites the `new_event` notifications that stand for several events."""

    def __init__(self, database: Mongo, rows: Collection, restrictions: Restrictions) -> None:
        self._rows = rows
        self._events = MongoEvents(database)
        self._restrictions = restrictions

    async def pass_on(
        self, rows: Sequence[Document], gone_ids: Sequence[str], *, keeps_last: bool
    ) -> set[str]:
        """Replace a first event that is gone, and return the IDs of the notifications that stay.

        With `keeps_last`, a notification without another public event keeps its first one.
        """
        bursts = [
            row
            for row in rows
            if row.get("moreEventIds") and row["metadata"]["eventId"] in gone_ids
        ]
        if not bursts:
            return set()
        more_ids = {key for row in bursts for key in row["moreEventIds"]}
        events = await self._events.get_many(list(more_ids))
        public_ids = {
            key for key, item in events.items() if item.is_public and not item.is_unlisted
        }
        hidden_ids = self._restrictions.active.hidden_events
        writes = {}
        for row in bursts:
            metadata = dict(row["metadata"])
            remaining = [key for key in row["moreEventIds"] if key in public_ids]
            # If all are hidden, the notification is hidden with them until a reversal.
            remaining = [key for key in remaining if key not in hidden_ids] or remaining
            if remaining:
                metadata |= {"eventId": remaining[0], "eventName": events[remaining[0]].name}
                # The artists may have played only at the event that is gone.
                metadata.pop("artistNames", None)
            elif not keeps_last:
                continue
            metadata.pop("moreEvents", None)
            if further_ids := remaining[1:]:
                metadata["moreEvents"] = len(further_ids)
            about = [metadata["creatorId"], metadata["eventId"]]
            change = {"metadata": metadata, "about": about, "moreEventIds": further_ids}
            writes[row["_id"]] = UpdateOne({"_id": row["_id"]}, {"$set": change})
        if writes:
            await self._rows.bulk_write(list(writes.values()), session=mongo.session())
        return set(writes)
