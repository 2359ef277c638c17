"""Use cases and message handlers of the chat service, tested with fakes."""

from typing import Any

import pytest

from chat.fakes import Contacts, Conversations, Messages, RateCounters, RetainedMessages, Users
from fakes import (
    ANOTHER_PICTURE,
    PICTURE,
    Blocks,
    Clock,
    Database,
    Intents,
    Outbox,
    Pictures,
    Restrictions,
    SingleMemberGroups,
)
from services.chat import messaging
from services.chat.app import build_use_cases
from services.chat.application.pictures import PictureUseCases
from services.chat.domain import MAX_CONTENT, MAX_EDITS, Limits, Message
from services.chat.storage.stores import Stores
from services.contracts import messages as contracts
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    RefusedError,
)
from services.contracts.messages import (
    DELETED_USER_ID,
    BlockCreated,
    BlockDeleted,
    MessageCreated,
    MessageDeleted,
    MessageUpdated,
    UserCreated,
    UserDeleted,
    UserErased,
    UserUpdated,
)
from services.contracts.personal_data import Item
from services.kit.erasure import Erasure
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery

ROLES = {"club": "organization", "band": "organization", "anna": "member", "bruno": "member"}
ALL = Window(100, 0)


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB, BAND, ANNA, BRUNO = map(as_caller, ROLES)


LIMITS = Limits(
    messages_per_10_seconds=1_000, conversations_per_hour=1_000, unanswered_messages_per_day=1_000
)


class Context:
    """The chat service wired to in-memory fakes."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.stored = Messages(self.database)
        users = Users(self.database)
        blocks = Blocks(self.database)
        stores = Stores(
            users=users,
            blocks=blocks,
            contacts=Contacts(self.database),
            conversations=Conversations(self.database, self.stored),
            messages=self.stored,
            retained=RetainedMessages(self.database, self.clock),
            rate_counters=RateCounters(),
            restrictions=Restrictions(),
            outbox=self.outbox,
            group_commit=SingleMemberGroups(self.database.transaction),
        )
        use_cases = build_use_cases(stores, LIMITS, self.clock)
        self.messages = use_cases.messages
        self.conversations = use_cases.conversations
        self.data = use_cases.user_data
        self.pictures = PictureUseCases(
            access=use_cases.access,
            changes=use_cases.changes,
            messages=self.stored,
            restrictions=stores.restrictions,
            pictures=Pictures(self.database),
            intents=self.intents,
            transaction=self.database.transaction,
        )
        erasure = Erasure(
            "chat",
            self.data,
            tombstones=users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        dependencies = messaging.UseCases(
            users, blocks, stores.contacts, erasure, stores.restrictions, self.messages
        )
        self._handlers = messaging.subscriptions.handlers(dependencies)

    @property
    def messages_out(self) -> list[contracts.Message]:
        return [sent.message for sent in self.outbox.sent]

    async def consume(self, message: contracts.Message, version: int = 1) -> None:
        """Handle a message as the consumer does."""
        delivery = Delivery("m", "k", version, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def start(self, caller: Identity, other: str, text: str = "Ciao", key: str = "") -> str:
        """Send a first message, and return the conversation's ID."""
        self.clock.advance(seconds=1)
        sent = await self.messages.start(caller, str(caller.user_id), other, text, key or None)
        return sent.conversation_id

    async def send(
        self, caller: Identity, conversation_id: str, text: str = "Ciao", key: str = ""
    ) -> Message:
        self.clock.advance(seconds=1)
        user_id = str(caller.user_id)
        return await self.messages.send(caller, user_id, conversation_id, text, key or None)

    async def read(self, caller: Identity, conversation_id: str, *page: Any) -> list[str]:
        thread = await self.messages.page(
            caller, str(caller.user_id), conversation_id, *(page or (ALL,))
        )
        return [message.content for message in thread.page.items]

    async def unread(self, caller: Identity) -> int:
        return await self.conversations.unread(caller, str(caller.user_id))

    async def search(
        self, caller: Identity, name: str = "", prefix: str = "", window: Window = ALL
    ) -> list[tuple[bool, str, str]]:
        """Return (is an existing conversation, organization ID, member ID) for each result."""
        page = await self.conversations.search(caller, str(caller.user_id), name, prefix, window)
        return [(item.id is not None, item.organization.id, item.member.id) for item in page.items]


def _profile(kind: type[contracts.UserProfile], user_id: str, name: str) -> contracts.UserProfile:
    return kind(
        id=user_id,
        username=user_id,
        name=name,
        email="",
        avatar=f"{user_id}.jpg",
        role=ROLES[user_id],
    )


@pytest.fixture
async def context() -> Context:
    service = Context()
    for user_id in ROLES:
        await service.consume(_profile(UserCreated, user_id, user_id.title()))
        await service.consume(
            contracts.FollowCreated(
                followed_id="club", follower_id=user_id, follower_name="", follower_avatar=""
            )
        )
    return service


async def test_starting_from_either_side_uses_one_conversation(context: Context) -> None:
    chat = await context.start(ANNA, "club", "Ci sono tavoli?")
    assert await context.start(CLUB, "anna", "Ne restano due") == chat
    await context.send(ANNA, chat, "Ne prendo uno")
    assert await context.read(CLUB, chat) == ["Ne prendo uno", "Ne restano due", "Ci sono tavoli?"]
    page = await context.conversations.page(ANNA, "anna", ALL)
    assert [(item.organization.id, item.member.id) for item in page.items] == [("club", "anna")]
    first, *_, last = [item for item in context.messages_out if isinstance(item, MessageCreated)]
    assert (first.sender_id, first.receiver_id, first.sender_name) == ("anna", "club", "Anna")
    assert (last.conversation_id, last.message) == (chat, "Ne prendo uno")


async def test_member_cannot_start_existing_conversation_again(context: Context) -> None:
    await context.start(ANNA, "club", key="a")
    with pytest.raises(InvalidError, match="recipientId: a conversation with this user"):
        await context.start(ANNA, "club")
    # A retry with the same idempotency key is accepted.
    await context.start(ANNA, "club", key="a")
    assert await context.unread(CLUB) == 1


@pytest.mark.parametrize(
    ("caller", "other", "field"),
    [
        (ANNA, "bruno", "recipientId: members can only message organizations"),
        (CLUB, "club", "recipientId: expected another user"),
        (ANNA, "nobody", "recipientId: no such user"),
        (as_caller("stranger"), "club", "userId: no such user"),
    ],
)
async def test_start_with_invalid_participant_names_the_field(
    context: Context, caller: Identity, other: str, field: str
) -> None:
    with pytest.raises(InvalidError, match=field):
        await context.start(caller, other)


async def test_conversation_of_two_organizations_puts_smaller_id_first(context: Context) -> None:
    await context.start(CLUB, "band")
    (summary,) = (await context.conversations.page(BAND, "band", ALL)).items
    assert (summary.organization.id, summary.member.id) == ("band", "club")


@pytest.mark.parametrize("text", ["", " \n", "\u200b", "x" * (MAX_CONTENT + 1)])
async def test_blank_or_oversized_content_is_rejected(context: Context, text: str) -> None:
    chat = await context.start(ANNA, "club", "x" * MAX_CONTENT)
    with pytest.raises(InvalidError, match="content: "):
        await context.send(ANNA, chat, text)


async def test_picture_is_private_to_participants_and_deleted_with_account(
    context: Context,
) -> None:
    chat = await context.start(ANNA, "club")
    sent = await context.send(ANNA, chat)
    ids = chat, sent.id
    with pytest.raises(NotFoundError):
        await context.pictures.open(CLUB, "club", *ids)
    assert (await context.pictures.attach(ANNA, "anna", *ids, PICTURE)).has_picture
    for caller, user_id in ((ANNA, "anna"), (CLUB, "club")):
        assert (await context.pictures.open(caller, user_id, *ids)).content == PICTURE
    with pytest.raises(ForbiddenError):
        await context.pictures.open(BRUNO, "bruno", *ids)
    other = await context.start(BRUNO, "club")
    with pytest.raises(NotFoundError):
        await context.pictures.open(BRUNO, "bruno", other, sent.id)
    for caller, user_id in ((CLUB, "club"), (BRUNO, "anna")):
        with pytest.raises(ForbiddenError):
            await context.pictures.attach(caller, user_id, *ids, ANOTHER_PICTURE)
    with pytest.raises(ConflictError, match="already has a picture"):
        await context.pictures.attach(ANNA, "anna", *ids, ANOTHER_PICTURE)
    await context.consume(BlockCreated(blocker_id="club", blocked_id="anna"))
    with pytest.raises(ForbiddenError):
        await context.pictures.attach(ANNA, "anna", *ids, ANOTHER_PICTURE)
    await context.consume(UserDeleted(id="anna"))
    deleted = [item.message_id for item in context.messages_out if isinstance(item, MessageDeleted)]
    assert deleted == [sent.id]
    assert not await context.pictures.expire_next()
    assert (await context.messages.snapshot(sent.id, "club")).picture_key

    context.clock.advance(days=14)
    with pytest.raises(NotFoundError):
        await context.messages.snapshot(sent.id, "club")
    assert await context.pictures.expire_next()
    assert await context.pictures.pictures.content(sent.id) is None


async def test_report_contains_every_version_of_an_edited_message(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    sent = await context.send(ANNA, chat, "A threat")
    for number in range(MAX_EDITS):
        await context.messages.edit(ANNA, "anna", chat, sent.id, f"Ciao {number}")
    with pytest.raises(ConflictError, match="10 times"):
        await context.messages.edit(ANNA, "anna", chat, sent.id, "Ciao")

    text = (await context.messages.snapshot(sent.id, "club")).text
    assert text.startswith("Version 1:\n> A threat\n")
    assert text.endswith("Version 11:\n> Ciao 9")


async def test_message_event_id_is_validated_and_published(context: Context) -> None:
    event_id = "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11"
    message = await context.messages.start(ANNA, "anna", "club", "Tavoli?", None, event_id=event_id)
    published = context.messages_out[-1]
    assert isinstance(published, MessageCreated)
    assert message.event_id == published.event_id == event_id
    with pytest.raises(InvalidError, match="eventId: expected a UUID"):
        await context.messages.send(ANNA, "anna", message.conversation_id, "E?", None, event_id="x")


async def test_retry_with_same_idempotency_key_stores_one_message(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    first = await context.send(ANNA, chat, "Siamo in due", key="k")
    assert await context.send(ANNA, chat, "Siamo in due", key="k") == first
    assert len(context.stored.of(chat)) == 2
    with pytest.raises(KeyReusedError, match="Idempotency-Key"):
        await context.send(ANNA, chat, "Siamo in tre", key="k")
    # Idempotency keys are scoped to the sender.
    await context.send(CLUB, chat, "Siamo in tre", key="k")
    await context.messages.edit(ANNA, "anna", chat, first.id, "Siamo in quattro")
    assert (await context.send(ANNA, chat, "Siamo in due", key="k")).content == "Siamo in quattro"


async def test_unread_count_covers_received_messages_until_read(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    await context.send(ANNA, chat)
    assert (await context.unread(CLUB), await context.unread(ANNA)) == (2, 0)
    assert (await context.conversations.get(CLUB, "club", chat)).unread == 2
    newest = context.stored.of(chat)[0]
    await context.read(CLUB, chat, ALL, newest.number)
    assert await context.unread(CLUB) == 1
    await context.messages.read(BRUNO, "bruno", chat)
    assert await context.unread(CLUB) == 1
    await context.messages.read(CLUB, "club", chat)
    assert await context.unread(CLUB) == 0


async def test_cursor_pagination_is_unaffected_by_new_messages(context: Context) -> None:
    chat = await context.start(ANNA, "club", "0")
    for number in range(1, 5):
        await context.send(ANNA, chat, str(number))
    assert await context.read(CLUB, chat, Window(2, 0)) == ["4", "3"]
    last = next(item for item in context.stored.of(chat) if item.content == "3")
    await context.send(ANNA, chat, "5")
    assert await context.read(CLUB, chat, Window(2, 0), last.number) == ["2", "1"]


async def test_access_to_other_users_messages_is_forbidden(context: Context) -> None:
    chat = await context.start(ANNA, "club", key="k")
    message = context.stored.of(chat)[0].id
    attempts = [
        context.read(BRUNO, chat),
        context.send(BRUNO, chat),
        context.conversations.get(BRUNO, "bruno", chat),
        context.conversations.get(BRUNO, "anna", chat),
        context.conversations.page(BRUNO, "anna", ALL),
        context.conversations.search(BRUNO, "anna", "", "", ALL),
        context.conversations.unread(BRUNO, "anna"),
        context.conversations.between(BRUNO, "club", "anna"),
        context.messages.start(BRUNO, "anna", "band", "Ciao", None),
        context.messages.read(BRUNO, "anna", chat),
        context.messages.page(BRUNO, "anna", chat, ALL),
        context.messages.edit(CLUB, "club", chat, message, "Falso"),
        context.messages.delete_message(CLUB, "club", chat, message),
    ]
    for attempt in attempts:
        with pytest.raises(ForbiddenError):
            await attempt
    assert [item.content for item in context.stored.of(chat)] == ["Ciao"]


async def test_malformed_or_unknown_conversation_id_is_rejected(context: Context) -> None:
    with pytest.raises(InvalidError, match="conversationId"):
        await context.read(ANNA, "x")
    with pytest.raises(NotFoundError):
        await context.read(ANNA, DELETED_USER_ID)
    with pytest.raises(NotFoundError):
        await context.conversations.between(ANNA, "club", "anna")


async def test_message_can_be_edited_or_deleted_for_15_minutes(
    context: Context,
) -> None:
    chat = await context.start(ANNA, "club", "Alle noev")
    message = context.stored.of(chat)[0]
    context.clock.advance(minutes=15)
    edited = await context.messages.edit(ANNA, "anna", chat, message.id, "Alle nove")
    assert (edited.content, edited.number) == ("Alle nove", message.number)
    assert isinstance(context.messages_out[-1], MessageUpdated)
    await context.messages.delete_message(ANNA, "anna", chat, message.id)
    assert isinstance(context.messages_out[-1], MessageDeleted)
    assert await context.unread(CLUB) == 0
    late = await context.send(ANNA, chat)
    context.clock.advance(minutes=15, seconds=1)
    with pytest.raises(ConflictError):
        await context.messages.edit(ANNA, "anna", chat, late.id, "Alle dieci")
    with pytest.raises(ConflictError):
        await context.messages.delete_message(ANNA, "anna", chat, late.id)
    with pytest.raises(NotFoundError):
        await context.messages.delete_message(ANNA, "anna", chat, message.id)


async def test_blocked_sender_gets_error_that_does_not_reveal_block(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    left = await context.start(BRUNO, "club")
    await context.consume(BlockCreated(blocker_id="club", blocked_id="anna"), version=3)
    await context.consume(UserDeleted(id="bruno"))
    # An outdated unblock message arrives out of order.
    await context.consume(BlockDeleted(blocker_id="club", blocked_id="anna"), version=2)
    with pytest.raises(ForbiddenError) as blocked:
        await context.send(ANNA, chat)
    with pytest.raises(ForbiddenError, match="you have blocked"):
        await context.send(CLUB, chat)
    with pytest.raises(RefusedError) as deleted:
        await context.send(CLUB, left)
    assert "no such" in str(deleted.value) or str(deleted.value) == str(blocked.value)
    assert await context.read(ANNA, chat) == ["Ciao"]
    await context.consume(BlockDeleted(blocker_id="club", blocked_id="anna"), version=4)
    await context.send(ANNA, chat)


async def test_block_prevents_new_conversation_and_suggestion(context: Context) -> None:
    await context.consume(BlockCreated(blocker_id="club", blocked_id="anna"))
    with pytest.raises(InvalidError, match="recipientId: no such user"):
        await context.start(ANNA, "club")
    assert await context.search(ANNA) == [(False, "band", "anna")]
    assert await context.search(CLUB) == [(False, "club", "bruno")]


async def test_search_finds_partners_and_suggests_others(context: Context) -> None:
    await context.start(ANNA, "club")
    await context.consume(_profile(UserUpdated, "band", "Bànd del Club"), version=2)
    assert await context.search(ANNA, "CLUB") == [(True, "club", "anna"), (False, "band", "anna")]
    assert await context.search(ANNA, "bànd") == [(False, "band", "anna")]
    assert await context.search(ANNA, "\u0301") == []
    assert await context.search(ANNA, "(") == []
    assert await context.search(ANNA, prefix="ban") == [(False, "band", "anna")]
    assert await context.search(ANNA, window=Window(20, 1)) == []


async def test_search_returns_old_conversation_instead_of_suggestion(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.chat.application.conversations.MAX_SEARCHED", Window(0, 0))
    await context.start(ANNA, "club")
    await context.start(BRUNO, "club")
    assert sorted(await context.search(CLUB)) == [(True, "club", "anna"), (True, "club", "bruno")]


async def test_late_retry_does_not_restore_deleted_message(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    sent = await context.send(ANNA, chat, "Ops", "key")
    await context.messages.delete_message(ANNA, "anna", chat.upper(), sent.id)
    with pytest.raises(ConflictError):
        await context.send(ANNA, chat, "Ops", "key")
    assert await context.read(CLUB, chat.upper()) == ["Ciao"]


async def test_user_deletion_removes_only_that_users_messages(context: Context) -> None:
    answered = await context.start(ANNA, "club")
    unanswered = await context.start(BRUNO, "club")
    await context.send(CLUB, answered, "Benvenuta")
    context.clock.advance(days=14)  # Recent messages would remain reportable.
    exported = [line.value async for line in context.data.export("anna") if isinstance(line, Item)]
    assert {"conversationId": answered, "content": "Ciao"}.items() <= exported[1].items()
    for user_id in ("anna", "bruno"):
        await context.consume(UserDeleted(id=user_id))
    report = context.messages_out[-2]
    assert isinstance(report, UserErased)
    assert (report.removed["messages"], report.retained[0].count) == (1, 1)
    assert await context.unread(CLUB) == 0
    page = await context.conversations.page(CLUB, "club", ALL)
    assert [(item.id, item.member.id, item.member.user.name) for item in page.items] == [
        (answered, DELETED_USER_ID, "")
    ]
    assert await context.read(CLUB, answered) == ["Benvenuta"]
    with pytest.raises(ForbiddenError):
        await context.send(CLUB, answered)
    with pytest.raises(NotFoundError):
        await context.read(CLUB, unanswered)
    await context.consume(BlockCreated(blocker_id="club", blocked_id="anna"))
    assert await context.search(CLUB) == []
