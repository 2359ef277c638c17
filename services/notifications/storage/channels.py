"""To whom news is due by mail and by push: parts of each reader's document, beside their number.

Of each channel, ``at`` is when what a reader was told goes out, and ``retryAt`` when what was begun
is begun again: what is told meanwhile has its own time. Until ``claimedUntil`` one worker sends.
Of those who are due, the lowest ``priority`` is first: that of the most urgent news that they have.
"""

from datetime import datetime, timedelta

import msgspec
from pymongo import IndexModel, ReturnDocument

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.notifications.application.ports import Recipient
from services.notifications.domain import MAIL_PAUSE, PUSHED, Channel, Notification, Preferences

READERS = "readers"
KIND_SETS = ("muted", "mailed", "pushed")
# Longer than all timeouts of one delivery.
LEASE = timedelta(minutes=3)
# A fan-out to 100,000 takes up to hours. What is not named is for one reader, and has 0.
PRIORITIES = {
    "event-cancelled": 1,
    "event-changed": 1,
    "reminder": 2,
    "new_event": 3,
    "friend-goes": 3,
}
INDEXES: Indexes = {
    READERS: [
        IndexModel(
            [f"{channel}.priority", f"{channel}.{field}"],
            partialFilterExpression={f"{channel}.{field}": {"$exists": True}},
        )
        for channel in ("mail", "push")
        for field in ("at", "retryAt")
    ]
}


class MongoRecipients:
    """The readers, by when news is due to them by one channel."""

    def __init__(self, database: Mongo, channel: Channel, *, clock: Clock = utc_now) -> None:
        self._readers = database[READERS]
        self._channel = channel
        self._clock = clock

    async def claim(self) -> Recipient | None:
        """Return somebody to whom news is due; nobody else gets them while it is sent."""
        now = self._clock()
        channel = self._channel
        # Each is named, so that the index skips who is not due; news during a claim ends with none.
        priority = {f"{channel}.priority": {"$in": [None, 0, *PRIORITIES.values()]}}
        due = [{**priority, f"{channel}.{field}": {"$lte": now}} for field in ("at", "retryAt")]
        row = await self._readers.find_one_and_update(
            {
                "$or": due,
                f"{channel}.claimedUntil": {"$not": {"$gt": now}},
            },
            {
                "$unset": {f"{channel}.at": ""},
                "$set": {
                    f"{channel}.retryAt": now + MAIL_PAUSE,
                    f"{channel}.claimedUntil": now + LEASE,
                },
                "$inc": {f"{channel}.tries": 1},
            },
            sort=[(f"{channel}.priority", 1)],
            return_document=ReturnDocument.AFTER,
        )
        if row is None:
            return None
        return Recipient(
            user_id=row["_id"],
            number=row["number"],
            told=row[channel].get("told", 0),
            tries=row[channel]["tries"],
            preferences=preferences(row),
        )

    async def postpone(self, recipient: Recipient, until: datetime) -> None:
        """Have what was claimed be due again at a moment; it counts as no try."""
        channel = self._channel
        change = {"$set": {f"{channel}.retryAt": until}, "$inc": {f"{channel}.tries": -1}}
        await self._readers.update_one({"_id": recipient.user_id}, change)
        await self.release(recipient)

    async def release(self, recipient: Recipient) -> None:
        """End a claim that failed: it is due again with the next news, or after its pause."""
        change = {"$unset": {f"{self._channel}.claimedUntil": ""}}
        await self._readers.update_one({"_id": recipient.user_id}, change)

    async def finish(self, recipient: Recipient, *, is_sent: bool) -> None:
        """Note that news was sent, or that there was none."""
        progress: Document = {f"{self._channel}.told": recipient.number}
        if is_sent:
            progress[f"{self._channel}.sentAt"] = self._clock()
        fields = ("retryAt", "tries", "claimedUntil", "priority")
        over = {f"{self._channel}.{field}": "" for field in fields}
        await self._readers.update_one(
            {"_id": recipient.user_id}, {"$set": progress, "$unset": over}
        )


def preferences(reader: Document) -> Preferences:
    """Return what a reader's document says they want, but for the kinds of a newer version."""
    stored = reader.get("preferences", {})
    kinds = {name: PUSHED.intersection(stored[name]) for name in KIND_SETS if name in stored}
    return msgspec.convert(stored | kinds, Preferences)


def woken(reader: Document, chosen: Preferences, now: datetime) -> Document:
    """Return how a reader's document changes by wishes that let waiting news go sooner."""
    waits_until = preferences(reader).awake(now)
    awake = chosen.awake(now)
    # With its pause, so that switching quiet hours on and off brings no more mails than news does.
    earliest = {"mail": max(awake, now + MAIL_PAUSE), "push": awake}
    due = {
        f"{channel}.at": at
        for channel, at in earliest.items()
        if at < waits_until and waits_until in map(reader.get(channel, {}).get, ("at", "retryAt"))
    }
    if preferences(reader).daily and not chosen.daily and "at" in reader.get("mail", {}):
        due["mail.at"] = earliest["mail"]
    return {"$min": due} if due else {}


def caught_up(reader: Document) -> Document:
    """Return what keeps older news off idle channels, which new wishes would otherwise send."""
    idle = [one for one in ("mail", "push") if {"at", "retryAt"}.isdisjoint(reader.get(one, {}))]
    return {"$max": {f"{one}.told": reader.get("number", 0) for one in idle}} if idle else {}


def counted(reader: Document, news: Notification, now: datetime) -> Document:
    """Return how a reader's document changes by news: one more, due by each channel they have."""
    chosen = preferences(reader)
    mailed_at = reader.get("mail", {}).get("sentAt")
    due: Document = {}
    for channel, at in chosen.due(news.type, now, mailed_at).items():
        if channel == "mail" or reader.get("hasDevices"):
            due |= {f"{channel}.at": at, f"{channel}.priority": PRIORITIES.get(news.type, 0)}
    return {"$inc": {"number": 1}} | ({"$min": due} if due else {})
