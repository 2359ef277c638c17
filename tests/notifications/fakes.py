"""In-memory fakes of the notifications repositories and the Socket.IO server."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from operator import attrgetter

from msgspec.structs import replace

from fakes import Database, Replica, Table
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.notifications.domain import (
    LANES,
    Announcement,
    EmailRecord,
    Event,
    Interest,
    Kind,
    Lane,
    ListVersion,
    Notification,
    Preferences,
    Push,
    PushedKind,
    Subscription,
    guest_subject_id,
    lane_of,
)


class Notifications:
    def __init__(self, database: Database) -> None:
        self.rows: Table[Notification] = Table(database)
        self._numbers: Table[int] = Table(database)
        self._preferences: Table[Preferences] = Table(database)
        self._partners: Table[bool] = Table(database)

    async def add_partners(self, pairs: Sequence[tuple[str, str]]) -> None:
        for user_id, other_id in pairs:
            self._partners[f"{user_id}:{other_id}"] = True
            self._partners[f"{other_id}:{user_id}"] = True

    async def are_partners(self, user_id: str, other_id: str) -> bool:
        return f"{user_id}:{other_id}" in self._partners

    async def append(self, notifications: Sequence[Notification]) -> Sequence[Notification]:
        stored = []
        for item in notifications:
            muted = (await self.preferences(item.user_id)).muted
            if item.id not in self.rows and item.type not in muted:
                self._numbers[item.user_id] = self._numbers.get(item.user_id, 0) + 1
                self.rows[item.id] = replace(item, number=self._numbers[item.user_id])
                stored.append(self.rows[item.id])
        return stored

    def _listed(
        self, user_id: str, version: ListVersion, *, unread_only: bool
    ) -> list[Notification]:
        user_rows = [row for row in self.rows.values() if row.user_id == user_id]
        matches = [
            row for row in user_rows if version in row.lists and not (unread_only and row.read)
        ]
        return sorted(matches, key=attrgetter("number"), reverse=True)

    async def page(
        self, user_id: str, version: ListVersion, window: Window, *, unread_only: bool = False
    ) -> Sequence[Notification]:
        matches = self._listed(user_id, version, unread_only=unread_only)
        return matches[window.offset : window.offset + window.limit]

    async def list_before(
        self, user_id: str, number: int | None, limit: int, *, with_blocked: bool = False
    ) -> Sequence[Notification]:
        del with_blocked  # Blocks are applied by the query, which the storage tests cover.
        matches = self._listed(user_id, "v2", unread_only=False)
        return [row for row in matches if number is None or row.number < number][:limit]

    async def count(self, user_id: str, version: ListVersion, *, unread_only: bool = False) -> int:
        return len(self._listed(user_id, version, unread_only=unread_only))

    async def mark_read(
        self,
        user_id: str,
        version: ListVersion = "v2",
        *,
        ids: Collection[str] | None = None,
        newest: int | None = None,
    ) -> int:
        chosen = [
            row
            for row in self._listed(user_id, version, unread_only=False)
            if (ids is None or row.id in ids) and (newest is None or row.number <= newest)
        ]
        for row in chosen:
            self.rows[row.id] = replace(row, read=True)
        return len(chosen)

    async def preferences(self, user_id: str) -> Preferences:
        return self._preferences.get(user_id, Preferences())

    async def set_preferences(self, user_id: str, preferences: Preferences) -> None:
        self._preferences[user_id] = preferences

    async def disable_emails(self, user_id: str) -> None:
        preferences = await self.preferences(user_id)
        self._preferences[user_id] = replace(preferences, mailed=frozenset())

    async def unread_after(
        self, user_id: str, number: int, kinds: Collection[PushedKind], limit: int
    ) -> Sequence[Notification]:
        matches = [row for row in self.rows.values() if row.user_id == user_id and not row.read]
        matches.sort(key=attrgetter("number"), reverse=True)
        return [row for row in matches if row.number > number and row.type in kinds][:limit]

    async def is_signed_out(self, user_id: str, session: str) -> bool:
        del user_id, session
        return False

    async def run_pending_deletions(self) -> None:
        """Do nothing, because this fake deletes everything immediately."""

    async def list_for_message(self, message_id: str) -> Sequence[Notification]:
        return [
            row for row in self.rows.values() if row.type == "message" and message_id in row.about
        ]

    async def find_new_events(
        self, user_ids: Collection[str], creator_id: str, event_id: str, *, since: datetime
    ) -> Sequence[Notification]:
        return [
            row
            for row in self.rows.values()
            if row.type == "new_event" and row.user_id in user_ids and creator_id in row.about
            if row.created_at > since or event_id in {*row.about, *row.more_event_ids}
        ]

    async def pass_on_bursts(self, event_id: str) -> None:
        if any(event_id in row.about and row.more_event_ids for row in self.rows.values()):
            raise NotImplementedError("passing on a burst needs the MongoDB repository")

    async def save_contents(self, notifications: Sequence[Notification]) -> None:
        for item in notifications:
            self.rows[item.id] = item

    async def update_metadata(self, about: str, metadata: Mapping[str, str]) -> None:
        for row in list(self.rows.values()):
            if about in row.about:
                self.rows[row.id] = replace(row, metadata={**row.metadata, **metadata})

    async def lock(self, kind: Kind) -> None:
        """Transactions on fakes never overlap."""

    async def delete_by_kind(
        self, kind: Kind, *about: str, user_id: str | None = None, any_of: Collection[str] = ()
    ) -> None:
        for row in list(self.rows.values()):
            if any_of and set(any_of).isdisjoint(row.about):
                continue
            is_match = row.type == kind and set(about) <= set(row.about)
            if is_match and user_id in {None, row.user_id}:
                del self.rows[row.id]

    async def remove(self, about: str) -> None:
        await self.erase_user(about)

    async def erase_user(self, user_id: str) -> int:
        ids = [row.id for row in self.rows.values() if user_id in {row.user_id, *row.about}]
        for key in ids:
            del self.rows[key]
        self._numbers.pop(user_id, None)
        return len(ids)


class Subscriptions:
    def __init__(self, database: Database) -> None:
        self.rows: Table[tuple[str, str, Subscription, int]] = Table(database)

    async def put(self, user_id: str, session: str, subscription: Subscription) -> None:
        self.rows[subscription.endpoint] = user_id, session, subscription, 0

    async def list_for_user(self, user_id: str) -> Mapping[Subscription, int]:
        return {
            device: number for owner, _, device, number in self.rows.values() if owner == user_id
        }

    async def mark_delivered(self, subscription: Subscription, number: int) -> None:
        owner, session, _, _ = self.rows[subscription.endpoint]
        self.rows[subscription.endpoint] = owner, session, subscription, number

    async def remove(self, endpoint: str, user_id: str | None = None) -> None:
        if endpoint in self.rows and user_id in {None, self.rows[endpoint][0]}:
            del self.rows[endpoint]

    async def delete_all_for(self, user_id: str) -> int:
        endpoints = [endpoint for endpoint, (owner, *_) in self.rows.items() if owner == user_id]
        for endpoint in endpoints:
            del self.rows[endpoint]
        return len(endpoints)


class Interests(Replica[Interest]):
    async def inactive_subject_ids(
        self, user_id: str, subject_ids: Collection[str]
    ) -> Collection[str]:
        known = {interest.subject_id for _, interest in self.items() if interest.user_id == user_id}
        return known.intersection(subject_ids).difference(await self.list_subject_ids(user_id))

    async def count_liked(self, user_ids: Collection[str]) -> Mapping[tuple[str, str], int]:
        active = [
            interest
            for _, interest in self.items()
            if interest.active and interest.user_id in user_ids
        ]
        return Counter(
            (interest.user_id, interest.creator_id) for interest in active if interest.creator_id
        )

    async def users(self, subject_id: str, after: str, limit: int) -> Sequence[str]:
        matches = [
            interest
            for _, interest in self.items()
            if interest.active and interest.subject_id in {subject_id, guest_subject_id(subject_id)}
        ]
        return sorted(interest.user_id for interest in matches if interest.user_id > after)[:limit]

    async def followed(self, user_ids: Collection[str]) -> Collection[str]:
        return {row.subject_id for _, row in self.items() if row.active}.intersection(user_ids)

    async def buyers(self, event_id: str, among: Collection[str]) -> Collection[str]:
        subject_ids = {event_id, guest_subject_id(event_id)}
        orders = [row for _, row in self.items() if row.is_order and row.subject_id in subject_ids]
        return {row.user_id for row in orders if row.active and row.user_id in among}

    async def list_subject_ids(self, user_id: str) -> Sequence[str]:
        matches = [
            interest
            for _, interest in self.items()
            if interest.active and interest.user_id == user_id
        ]
        return [interest.subject_id for interest in matches]

    async def delete_all_for(self, entity_id: str) -> int:
        keys = [key for key, _ in self.items() if entity_id in key.split(":")]
        return len([await self.delete(key) for key in keys])


class Events(Replica[Event]):
    async def detach_events(self, creator_id: str) -> Sequence[str]:
        event_ids = [key for key, event in self.items() if event.creator_id == creator_id]
        for event_id in event_ids:
            self.change(event_id, creator_id=None)
        return event_ids

    async def erase_creator(self, user_id: str) -> None:
        await self.detach_events(user_id)

    async def published_by(self, creator_id: str) -> Mapping[str, Event]:
        return {
            key: event
            for key, event in self.items()
            if event.is_public and event.creator_id == creator_id
        }

    async def starting_between(self, first: str, last: str) -> Mapping[str, Event]:
        return {
            key: event
            for key, event in self.items()
            if event.is_public and first < str(event.date) <= last
        }


class Announcements:
    def __init__(self, database: Database) -> None:
        self.poller = Poller()
        self.rows: Table[Announcement] = Table(database)
        self.done: Table[bool] = Table(database)

    async def insert(self, *announcements: Announcement) -> None:
        for announcement in announcements:
            if announcement.id not in self.rows:
                self.rows[announcement.id] = announcement

    async def claim(self) -> Announcement | None:
        pending = [row for row in self.rows.values() if row.id not in self.done]
        if not pending:
            return None
        self.rows[pending[0].id] = self.rows.pop(pending[0].id)  # the others go first next time
        return pending[0]

    async def advance(self, announcement: Announcement, position: str | None) -> None:
        if position is None:
            self.done[announcement.id] = True
        else:
            self.rows[announcement.id] = replace(announcement, position=position)

    async def stop(self, kind: Kind, event_id: str, user_ids: Collection[str]) -> None:
        for row in self.rows.values():
            if row.type == kind and event_id in row.about and row.subject_id in user_ids:
                self.done[row.id] = True

    async def is_pending(self, subject_id: str) -> bool:
        rows = self.rows.values()
        return any(row.subject_id == subject_id and row.id not in self.done for row in rows)

    async def remove(self, about: str, kind: Kind | None = None) -> int:
        named = [row for row in self.rows.values() if about in row.about]
        ids = [row.id for row in named if kind in {None, row.type}]
        for key in ids:
            del self.rows[key]
        return len(ids)


class Sockets:
    """Records pushes by user and sequence number, so a retried transaction adds no duplicates."""

    def __init__(self) -> None:
        self.pushes: dict[tuple[str, int], Push] = {}
        self.disconnected: set[str] = set()

    def push(self, pushes: Mapping[str, Push]) -> None:
        self.pushes |= {(user_id, push.number): push for user_id, push in pushes.items()}

    def of(self, user_id: str) -> list[Push]:
        return [self.pushes[key] for key in sorted(self.pushes) if key[0] == user_id]

    async def end_session(self, session: str) -> None:
        """Do nothing, because this fake has no connections to close."""

    def disconnect_user(self, user_id: str) -> None:
        self.disconnected.add(user_id)

    async def is_online(self, user_id: str) -> bool:
        return any(key[0] == user_id for key in self.pushes)


class EmailQueue:
    def __init__(self, database: Database) -> None:
        self.pollers: Mapping[Lane, Poller] = {lane: Poller() for lane in LANES}
        self.rows: Table[Notification] = Table(database)
        self._due: Table[datetime] = Table(database)

    async def add(self, notifications: Sequence[Notification]) -> None:
        for item in notifications:
            if item.id not in self.rows:
                self.rows[item.id] = item
                self._due[item.id] = item.created_at

    async def add_or_update(self, notifications: Sequence[Notification]) -> None:
        await self.add(notifications)
        for item in notifications:
            if self.rows[item.id].metadata["version"] <= item.metadata["version"]:
                self.rows[item.id] = replace(self.rows[item.id], metadata=item.metadata)

    async def existing_ids(self, notification_ids: Collection[str]) -> Collection[str]:
        return [key for key in notification_ids if key in self.rows]

    async def claim(self, lane: Lane, now: datetime) -> Notification | None:
        return next(iter(self._due_in(lane, now)), None)

    async def count_due(self, now: datetime) -> Mapping[Lane, int]:
        return {lane: len(self._due_in(lane, now)) for lane in LANES}

    def _due_in(self, lane: Lane, now: datetime) -> list[Notification]:
        due = [self.rows[key] for key, due_at in self._due.items() if due_at <= now]
        return [email for email in due if lane_of(email) == lane]

    async def postpone(
        self, notification_id: str, until: datetime, *, failed_at: datetime | None = None
    ) -> None:
        self._due[notification_id] = until
        del failed_at  # The delivery history is tested on a real database.

    async def finish(self, notification_id: str, outcome: str, at: datetime) -> None:
        del outcome, at
        del self._due[notification_id]

    async def list_for_order(self, order_id: str) -> Sequence[EmailRecord]:
        rows = [row for row in self.rows.values() if row.metadata.get("orderId") == order_id]
        return [EmailRecord(type=row.type, created_at=row.created_at) for row in rows]

    async def erase_user(self, user_id: str) -> None:
        for key in [
            key for key, item in self.rows.items() if user_id in {item.user_id, *item.about}
        ]:
            del self.rows[key]
            self._due.pop(key, None)
