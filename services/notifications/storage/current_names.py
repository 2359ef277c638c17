"""Replaces the names stored in notifications with the current ones when they are read."""

from collections.abc import Sequence

from msgspec.structs import replace

from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.notifications.domain import Notification, Profile
from services.notifications.storage.audience import MongoEvents

# The metadata names a user in the fields <role>Id, <role>Name and <role>Avatar.
ROLES = ("user", "follower", "creator", "organization", "sender")


class CurrentNames:
    """Looks up current names, avatars and titles in the local copies of users and events."""

    def __init__(self, database: Mongo) -> None:
        self._profiles = MongoReplica(database, USERS_COLLECTION, Profile)
        self._events = MongoEvents(database)

    async def apply(self, notifications: Sequence[Notification]) -> Sequence[Notification]:
        """Return copies of notifications with current user names, avatars and event titles.

        Only existing metadata fields are replaced, so anonymous notifications stay anonymous.
        """
        profiles = await self._profiles.get_many(_named_ids(notifications, ROLES))
        events = await self._events.get_many(_named_ids(notifications, ["event"]))
        updated = []
        for notification in notifications:
            stored = notification.metadata
            current: dict[str, str] = {}
            for role in ROLES:
                if profile := profiles.get(stored.get(f"{role}Id", "")):
                    current |= {f"{role}Name": profile.name, f"{role}Avatar": profile.avatar}
            event = events.get(stored.get("eventId", ""))
            if event and event.name:
                current["eventName"] = event.name
            metadata = {key: current.get(key, value) for key, value in stored.items()}
            updated.append(replace(notification, metadata=metadata))
        return updated


def _named_ids(notifications: Sequence[Notification], roles: Sequence[str]) -> list[str]:
    ids = {item.metadata.get(f"{role}Id") for item in notifications for role in roles}
    return list(filter(None, ids))
