"""Creates the repositories of the notifications service and collects their indexes."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.ports import Blocks, Replica, Restrictions, Transaction
from services.kit.storage.replica import BLOCK_INDEXES, USERS_COLLECTION, MongoBlocks, MongoReplica
from services.notifications.application import ports
from services.notifications.domain import Privacy, Profile
from services.notifications.storage import (
    audience,
    campaigns,
    delivery_schedule,
    email_queue,
    notifications,
    subscriptions,
)
from services.notifications.storage.audience import MongoAnnouncements, MongoEvents, MongoInterests
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.email_queue import MongoEmailQueue
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.subscriptions import MongoSubscriptions

INDEXES: Indexes = {
    **notifications.INDEXES,
    **audience.INDEXES,
    **campaigns.INDEXES,
    **delivery_schedule.INDEXES,
    **email_queue.INDEXES,
    **subscriptions.INDEXES,
    **BLOCK_INDEXES,
}


@dataclass(frozen=True, kw_only=True)
class Stores:
    """The repositories of one database, with its transaction runner."""

    notifications: ports.Notifications
    interests: ports.Interests
    events: ports.Events
    announcements: ports.Announcements
    blocks: Blocks
    privacy: Replica[Privacy]
    subscriptions: ports.Subscriptions
    profiles: Replica[Profile]
    email_queue: ports.EmailQueue
    restrictions: Restrictions
    transaction: Transaction


def mongo_stores(
    database: Mongo, restrictions: Restrictions, channels: Sequence[MongoRecipients] = ()
) -> Stores:
    """Create the MongoDB repositories of the notifications service."""
    return Stores(
        notifications=MongoNotifications(database, restrictions, channels=channels),
        interests=MongoInterests(database),
        events=MongoEvents(database),
        announcements=MongoAnnouncements(database),
        blocks=MongoBlocks(database),
        privacy=MongoReplica(database, "privacy", Privacy),
        subscriptions=MongoSubscriptions(database),
        profiles=MongoReplica(database, USERS_COLLECTION, Profile),
        email_queue=MongoEmailQueue(database),
        restrictions=restrictions,
        transaction=database.transaction,
    )
