"""In-memory fakes of the chat repositories."""

from collections import Counter
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from operator import attrgetter

from msgspec.structs import replace

from fakes import Clock, Database, Replica, Table
from services.chat.domain import (
    Contact,
    Conversation,
    Message,
    Party,
    Removal,
    RetainedMessage,
    User,
)
from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import REPORTING_PERIOD
from services.kit.http.paging import Window


class Users(Replica[User]):
    async def find(
        self,
        role: str,
        name: str,
        prefix: str,
        *,
        exclude: Collection[str],
        limit: int,
        among: Collection[str] | None = None,
    ) -> Sequence[Party]:
        matches = [
            Party(key, user)
            for key, user in self.items()
            if user.role == role
            and name in user.search_name
            and key.startswith(prefix)
            and (among is None or key in among)
        ]
        matches.sort(key=lambda party: party.user.search_name)
        return [party for party in matches if party.id not in exclude][:limit]


class Messages:
    def __init__(self, database: Database) -> None:
        self.rows: Table[Message] = Table(database)
        self.removed: Table[bool] = Table(database)

    def of(self, conversation_id: str, exclude: Collection[str] = ()) -> list[Message]:
        matches = [
            row
            for row in self.rows.values()
            if row.conversation_id == conversation_id and row.id not in exclude
        ]
        return sorted(matches, key=attrgetter("number"), reverse=True)

    async def get(self, message_id: str) -> Message | None:
        return self.rows.get(message_id)

    async def insert(self, message: Message) -> None:
        assert message.id not in self.rows, "a message stored twice"
        self.rows[message.id] = message

    async def replace(self, message: Message) -> None:
        self.rows[message.id] = message

    async def remove(self, message: Message) -> None:
        del self.rows[message.id]
        self.removed[message.id] = True

    async def get_for_retry(self, message_id: str) -> Message | None:
        if message_id in self.removed:
            raise ConflictError("this message was deleted")
        return self.rows.get(message_id)

    async def page(
        self,
        conversation_id: str,
        window: Window,
        before: int | None,
        *,
        exclude: Collection[str] = (),
    ) -> Sequence[Message]:
        matches = [
            row
            for row in self.of(conversation_id, exclude)
            if before is None or row.number < before
        ]
        return matches[window.offset : window.offset + window.limit + 1]

    async def count_unread_by_conversation(
        self, user_id: str, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, int]:
        return Counter(
            row.conversation_id
            for row in self.rows.values()
            if row.unread_by == user_id
            and row.conversation_id in conversation_ids
            and row.id not in exclude
        )

    async def count_unread(
        self, user_id: str, hidden_senders: Collection[str] = (), *, exclude: Collection[str] = ()
    ) -> int:
        return sum(
            row.unread_by == user_id
            and row.sender_id not in hidden_senders
            and row.id not in exclude
            for row in self.rows.values()
        )

    async def mark_read(
        self, user_id: str, conversation_id: str, newest: int | None = None
    ) -> None:
        for row in self.of(conversation_id):
            if row.unread_by == user_id and (newest is None or row.number <= newest):
                self.rows[row.id] = replace(row, unread_by=None)

    async def iter_sent_by(self, user_id: str) -> AsyncIterator[Message]:
        for row in sorted(self.rows.values(), key=attrgetter("created_at")):
            if row.sender_id == user_id:
                yield row

    async def list_with_pictures(self, user_id: str) -> Sequence[Message]:
        matches = [row for row in self.rows.values() if row.sender_id == user_id]
        return [row for row in matches if row.has_picture]

    async def take_sent_since(self, user_id: str, since: datetime) -> Sequence[Message]:
        recent = [row async for row in self.iter_sent_by(user_id) if row.created_at > since]
        for row in recent:
            del self.rows[row.id]
        return recent

    async def erase_user(self, user_id: str) -> int:
        for row in list(self.rows.values()):
            if row.unread_by == user_id:
                self.rows[row.id] = replace(row, unread_by=None)
        owned = [row.id for row in self.rows.values() if row.sender_id == user_id]
        for message_id in owned:
            del self.rows[message_id]
        return len(owned)


class RetainedMessages:
    def __init__(self, database: Database, clock: Clock) -> None:
        self.rows: Table[RetainedMessage] = Table(database)
        self._clock = clock

    def _reportable(self) -> list[RetainedMessage]:
        since = self._clock() - REPORTING_PERIOD
        return [row for row in self.rows.values() if row.created_at > since]

    async def add(self, messages: Sequence[Message], removal: Removal) -> None:
        for message in messages:
            earlier = self.rows.get(message.id)
            self.rows[message.id] = RetainedMessage(
                id=message.id,
                conversation_id=message.conversation_id,
                sender_id=message.sender_id,
                created_at=message.created_at,
                texts=(*(earlier.texts if earlier else ()), message.content),
                removal=removal,
                has_picture=message.has_picture and removal != "edit",
            )

    async def get(self, message_id: str) -> RetainedMessage | None:
        return next((row for row in self._reportable() if row.id == message_id), None)

    async def page_deleted(
        self, conversation_id: str, recipient_id: str, window: Window, *, exclude: Collection[str]
    ) -> Sequence[RetainedMessage]:
        raise NotImplementedError("tested on a real database")

    async def iter_sent_by(self, user_id: str) -> AsyncIterator[RetainedMessage]:
        for row in self._reportable():
            if row.sender_id == user_id:
                yield row

    async def find_expired_picture(self) -> str | None:
        expired = [row for row in self.rows.values() if row not in self._reportable()]
        return next((row.id for row in expired if row.has_picture), None)

    async def remove(self, message_id: str) -> None:
        del self.rows[message_id]


class Conversations:
    def __init__(self, database: Database, messages: Messages) -> None:
        self.rows: Table[Conversation] = Table(database)
        self._messages = messages
        self._cache: dict[str, Conversation | None] = {}

    async def get(self, conversation_id: str) -> Conversation | None:
        return self.rows.get(conversation_id)

    async def get_cached(self, conversation_id: str) -> Conversation | None:
        return self._cache.setdefault(conversation_id, self.rows.get(conversation_id))

    async def between(self, user_id: str, other_id: str) -> Conversation | None:
        return next(
            (row for row in self.rows.values() if {*row.parties} == {user_id, other_id}), None
        )

    async def open(self, parties: tuple[str, str], at: datetime) -> Conversation:
        conversation = await self.between(*parties)
        if conversation is None:
            # The use cases accept only UUIDs as conversation IDs.
            conversation = Conversation(
                id=f"00000000-0000-4000-8000-{len(self.rows):012}",
                parties=parties,
                revision=0,
                created_at=at,
                updated_at=at,
            )
            self.rows[conversation.id] = conversation
        return conversation

    async def advance(self, conversation_id: str) -> Conversation:
        row = self.rows.get(conversation_id)
        if row is None:
            raise NotFoundError("no such conversation")
        self.rows[row.id] = replace(row, revision=row.revision + 1)
        return self.rows[row.id]

    async def record_message(
        self, conversation_id: str, sender_id: str, at: datetime
    ) -> Conversation:
        del sender_id  # The count of unanswered messages is tested on a real database.
        row = await self.advance(conversation_id)
        self.rows[row.id] = replace(row, updated_at=max(at, row.updated_at))
        return self.rows[row.id]

    def _of_user(self, user_id: str) -> list[Conversation]:
        matches = [row for row in self.rows.values() if user_id in row.parties]
        return sorted(matches, key=attrgetter("updated_at"), reverse=True)

    async def page(
        self, user_id: str, window: Window, hidden_partners: Collection[str] = ()
    ) -> Sequence[Conversation]:
        visible = [
            row for row in self._of_user(user_id) if row.partner(user_id) not in hidden_partners
        ]
        return visible[window.offset : window.offset + window.limit + 1]

    async def latest_messages(
        self, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, Message]:
        matches = {key: self._messages.of(key, exclude) for key in conversation_ids}
        return {key: messages[0] for key, messages in matches.items() if messages}

    async def erase_user(self, user_id: str, now: datetime) -> tuple[int, int]:
        owned = self._of_user(user_id)
        retained = [
            row
            for row in owned
            if self._messages.of(row.id) or now - row.updated_at < REPORTING_PERIOD
        ]
        for row in owned:
            del self.rows[row.id]
        for row in retained:
            first, other = (DELETED_USER_ID if party == user_id else party for party in row.parties)
            self.rows[row.id] = replace(row, parties=(first, other))
        return len(owned) - len(retained), len(retained)


class Contacts:
    def __init__(self, database: Database) -> None:
        self._rows = Replica[Contact](database)

    async def record(self, contacts: Sequence[tuple[Contact, int]]) -> None:
        for contact, version in contacts:
            await self._rows.put(contact.key, contact, version)

    async def get(self, key: str) -> Contact | None:
        return await self._rows.get(key)

    async def list_for_organization(
        self, organization_id: str, among: Collection[str] | None = None
    ) -> Sequence[Contact]:
        own = [row for _, row in self._rows.items() if row.organization_id == organization_id]
        return [row for row in own if row.active and (among is None or row.user_id in among)]

    async def list_for_user(self, user_id: str) -> Sequence[Contact]:
        return [row for _, row in self._rows.items() if row.active and row.user_id == user_id]

    async def erase_user(self, user_id: str) -> int:
        keys = [
            key for key, row in self._rows.items() if user_id in {row.organization_id, row.user_id}
        ]
        return sum([await self._rows.delete(key) for key in keys])


class RateCounters:
    def __init__(self) -> None:
        self._windows: dict[str, tuple[int, datetime]] = {}

    async def increment(self, key: str, now: datetime, window: timedelta) -> tuple[int, datetime]:
        count, end = self._windows.get(key, (0, now))
        if end <= now:
            count = 0
            end = now + window
        self._windows[key] = count + 1, end
        return count + 1, end
