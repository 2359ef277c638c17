"""Daily activity counters, with one document per organization and UTC day.

Counters change in the same transaction as the action, and always on the day of the original action.
For example, an unlike decrements the day of the like. No counter is therefore negative, and the
daily counts add up to the current totals.
"""

from collections import Counter
from collections.abc import Iterable
from datetime import date, datetime
from typing import NamedTuple

from services.contracts.messages import DELETED_USER_ID
from services.kit.storage import mongo
from services.kit.storage.mongo import Collection

DAILY_COUNTS = "daily_counts"


class Change(NamedTuple):
    """An increment of an organization's counter for the day that contains `at`."""

    organization_id: str | None
    at: datetime
    counter: str
    by: int


def day_id(organization_id: str, day: date) -> str:
    """Return the ID of a daily counts document. An organization's IDs sort by date."""
    return f"{organization_id}:{day.isoformat()}"


async def count(days: Collection, changes: Iterable[Change]) -> None:
    """Apply increments to the daily counters, skipping unknown and deleted organizations."""
    totals: dict[str, Counter[str]] = {}
    for change in changes:
        if change.organization_id and change.organization_id != DELETED_USER_ID:
            day = day_id(change.organization_id, change.at.date())
            totals.setdefault(day, Counter())[change.counter] += change.by
    await _lock_days(days, totals)
    await mongo.increment(days, totals)


async def _lock_days(days: Collection, totals: dict[str, Counter[str]]) -> None:
    """Lock the daily counter documents early when several requests share a transaction.

    Each day's first increment is written immediately and removed from `totals`. A write conflict at
    the end of the transaction would force all of its requests to retry.
    """
    locked = mongo.group_state()
    if locked is None:
        return
    for day in totals.keys() - locked.keys():
        change = {"$inc": totals.pop(day)}
        await days.update_one({"_id": day}, change, upsert=True, session=mongo.session())
        locked[day] = True
