"""Events and users as the targets of what is done: what is counted at them, and their revisions.

A revision grows with each change, so that two changes of one target are never committed side by
side. In a group commit the first change of a target is a write, which keeps others from it until
the commit; the rest is counted in memory, and written together.
"""

from collections.abc import Mapping

from pymongo import ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.mongo import Collection, Document


async def count(
    targets: Collection, target: str, counts: Mapping[str, int], *, upsert: bool = False
) -> Document | None:
    """Add to counters of a target; return its id, creator and revision, ``None`` without one."""
    changes = {**counts, "revision": 1}
    known = mongo.shared()
    place = f"{targets.name}:{target}"
    if known is not None and place in known:
        known[place] = {**known[place], "revision": known[place]["revision"] + 1}
        await mongo.increment(targets, {target: changes})
        return dict(known[place])
    row = await targets.find_one_and_update(
        {"_id": target},
        {"$inc": changes},
        {"revision": 1, "creatorId": 1},
        upsert=upsert,
        return_document=ReturnDocument.AFTER,
        session=mongo.session(),
    )
    if known is not None and row is not None:
        known[place] = row
    return row
