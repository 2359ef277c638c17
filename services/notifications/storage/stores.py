"""Everything that notifications store, together."""

from typing import TypedDict

from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.replica import BLOCK_INDEXES, PEOPLE, MongoBlocks, MongoReplica
from services.notifications.domain import Privacy, Profile
from services.notifications.storage import (
    audience,
    channels,
    email_queue,
    notifications,
    subscriptions,
)
from services.notifications.storage.audience import MongoAnnouncements, MongoEvents, MongoInterests
from services.notifications.storage.email_queue import MongoEmailQueue
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.subscriptions import MongoSubscriptions

INDEXES: Indexes = {
    **notifications.INDEXES,
    **audience.INDEXES,
    **channels.INDEXES,
    **email_queue.INDEXES,
    **subscriptions.INDEXES,
    **BLOCK_INDEXES,
}


class Stores(TypedDict):
    """The stores, by the names of the use cases' ports."""

    notifications: MongoNotifications
    interests: MongoInterests
    events: MongoEvents
    announcements: MongoAnnouncements
    blocks: MongoBlocks
    privacy: MongoReplica[Privacy]
    subscriptions: MongoSubscriptions
    profiles: MongoReplica[Profile]
    email_queue: MongoEmailQueue


def stores(database: Mongo) -> Stores:
    """Return the stores of a database."""
    return {
        "notifications": MongoNotifications(database),
        "interests": MongoInterests(database),
        "events": MongoEvents(database),
        "announcements": MongoAnnouncements(database),
        "blocks": MongoBlocks(database),
        "privacy": MongoReplica(database, "privacy", Privacy),
        "subscriptions": MongoSubscriptions(database),
        "profiles": MongoReplica(database, PEOPLE, Profile),
        "email_queue": MongoEmailQueue(database),
    }
