"""Maintains the counters and revisions on event and user documents.

Every change increments the revision, so concurrent changes of one document conflict. In a group
commit, the first change is written immediately to lock the document. Later changes are summed in
memory and written together.
"""

from collections.abc import Mapping

from pymongo import ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.mongo import Collection, Document


async def count(
    targets: Collection, target: str, counts: Mapping[str, int], *, upsert: bool = False
) -> Document | None:
    """Increment the counters and revision of an event or user.

    Return the document's ID, creator and revision, or None if it does not exist.
    """
    changes = {**counts, "revision": 1}
    locked = mongo.group_state()
    key = f"{targets.name}:{target}"
    if locked is not None and key in locked:
        locked[key] = {**locked[key], "revision": locked[key]["revision"] + 1}
        await mongo.increment(targets, {target: changes})
        return dict(locked[key])
    row = await targets.find_one_and_update(
        {"_id": target},
        {"$inc": changes},
        {"revision": 1, "creatorId": 1},
        upsert=upsert,
        return_document=ReturnDocument.AFTER,
        session=mongo.session(),
    )
    if locked is not None and row is not None:
        locked[key] = row
    return row
