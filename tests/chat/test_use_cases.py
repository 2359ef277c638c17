"""The use cases of chat on fakes: who may write to whom, what is unread, and what stays."""

from typing import Any

import pytest

from chat.fakes import Contacts, Conversations, Messages, RateCounters, Users
from fakes import (
    ANOTHER_PICTURE,
    PICTURE,
    Blocks,
    Clock,
    Database,
    Intents,
    Outbox,
    Pictures,
)
from services.chat import messaging
from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.application.pictures import PictureUseCases
from services.chat.application.rate_limits import RateLimits
from services.chat.application.user_data import UserData
from services.chat.domain import MAX_CONTENT, Limits, Message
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
    NOBODY,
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

PEOPLE = {"club": "organization", "band": "organization", "anna": "member", "bruno": "member"}
ALL = Window(100, 0)


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB, BAND, ANNA, BRUNO = map(as_caller, PEOPLE)


LIMITS = Limits(
    messages_per_10_seconds=1_000, conversations_per_hour=1_000, unanswered_messages_per_day=1_000
)


class Context:
    """The whole context on fakes, with two organizations and two members."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.stored = Messages(self.database)
        users = Users(self.database)
        blocks = Blocks(self.database)
        ports: dict[str, Any] = {
            "users": users,
            "blocks": blocks,
            "contacts": Contacts(self.database),
            "conversations": Conversations(self.database, self.stored),
            "messages": self.stored,
            "outbox": self.outbox,
            "transaction": self.database.transaction,
            "clock": self.clock,
        }
        self.messages = MessageUseCases(
            **ports, rate_limits=RateLimits(RateCounters(), LIMITS, self.clock)
        )
        self.conversations = ConversationUseCases(**ports)
        self.data = UserData(**ports)
        self.pictures = PictureUseCases(
            **ports, pictures=Pictures(self.database), intents=self.intents
        )
        erasure = Erasure(
            "chat",
            self.data,
            tombstones=users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        handled = messaging.UseCases(users, blocks, ports["contacts"], erasure)
        self._handlers = messaging.subscriptions.handlers(handled)

    @property
    def messages_out(self) -> list[contracts.Message]:
        return [sent.message for sent in self.outbox.sent]

    async def told(self, message: contracts.Message, version: int = 1) -> None:
        """Handle a message as the consumer does."""
        delivery = Delivery("m", "k", version, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def start(self, caller: Identity, other: str, text: str = "Ciao", key: str = "") -> str:
        """Write to somebody for the first time and return the conversation's id."""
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
        self, caller: Identity, name: str = "", prefix: str = "", asked: Window = ALL
    ) -> list[tuple[bool, str, str]]:
        """Return whether each is a conversation, and who its parties are."""
        page = await self.conversations.search(caller, str(caller.user_id), name, prefix, asked)
        return [(one.id is not None, one.organization.id, one.member.id) for one in page.items]


def _profile(kind: type[contracts.UserProfile], user_id: str, name: str) -> contracts.UserProfile:
    return kind(
        id=user_id,
        username=user_id,
        name=name,
        email="",
        avatar=f"{user_id}.jpg",
        role=PEOPLE[user_id],
    )


@pytest.fixture
async def context() -> Context:
    made = Context()
    for user_id in PEOPLE:
        await made.told(_profile(UserCreated, user_id, user_id.title()))
        await made.told(
            contracts.FollowCreated(
                followed_id="club", follower_id=user_id, follower_name="", follower_avatar=""
            )
        )
    return made


async def test_two_write_in_one_conversation_whoever_begins(context: Context) -> None:
    chat = await context.start(ANNA, "club", "Ci sono tavoli?")
    assert await context.start(CLUB, "anna", "Ne restano due") == chat
    await context.send(ANNA, chat, "Ne prendo uno")
    assert await context.read(CLUB, chat) == ["Ne prendo uno", "Ne restano due", "Ci sono tavoli?"]
    page = await context.conversations.page(ANNA, "anna", ALL)
    assert [(one.organization.id, one.member.id) for one in page.items] == [("club", "anna")]
    first, *_, last = [one for one in context.messages_out if isinstance(one, MessageCreated)]
    assert (first.sender_id, first.receiver_id, first.sender_name) == ("anna", "club", "Anna")
    assert (last.conversation_id, last.message) == (chat, "Ne prendo uno")


async def test_a_member_who_has_a_conversation_writes_there(context: Context) -> None:
    await context.start(ANNA, "club", key="a")
    with pytest.raises(InvalidError, match="recipientId: you have a conversation"):
        await context.start(ANNA, "club")
    # The same message once more is no second start.
    await context.start(ANNA, "club", key="a")
    assert await context.unread(CLUB) == 1


@pytest.mark.parametrize(
    ("caller", "other", "field"),
    [
        (ANNA, "bruno", "recipientId: members write to organizations"),
        (CLUB, "club", "recipientId: expected somebody else"),
        (ANNA, "nobody", "recipientId: no such user"),
        (as_caller("stranger"), "club", "userId: no such user"),
    ],
)
async def test_who_cannot_be_written_to_is_named(
    context: Context, caller: Identity, other: str, field: str
) -> None:
    with pytest.raises(InvalidError, match=field):
        await context.start(caller, other)


async def test_of_two_organizations_the_smaller_id_is_the_organization(context: Context) -> None:
    await context.start(CLUB, "band")
    (found,) = (await context.conversations.page(BAND, "band", ALL)).items
    assert (found.organization.id, found.member.id) == ("band", "club")


@pytest.mark.parametrize("text", ["", " \n", "\u200b", "x" * (MAX_CONTENT + 1)])
async def test_words_are_checked(context: Context, text: str) -> None:
    chat = await context.start(ANNA, "club", "x" * MAX_CONTENT)
    with pytest.raises(InvalidError, match="content: "):
        await context.send(ANNA, chat, text)


async def test_a_picture_is_shown_to_the_two_and_goes_with_its_message(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    sent = await context.send(ANNA, chat)
    place = chat, sent.id
    with pytest.raises(NotFoundError):
        await context.pictures.open(CLUB, "club", *place)
    assert (await context.pictures.attach(ANNA, "anna", *place, PICTURE)).has_picture
    for caller, user_id in ((ANNA, "anna"), (CLUB, "club")):
        assert (await context.pictures.open(caller, user_id, *place)).content == PICTURE
    with pytest.raises(ForbiddenError):
        await context.pictures.open(BRUNO, "bruno", *place)
    other = await context.start(BRUNO, "club")
    with pytest.raises(NotFoundError):
        await context.pictures.open(BRUNO, "bruno", other, sent.id)
    for caller, user_id in ((CLUB, "club"), (BRUNO, "anna")):
        with pytest.raises(ForbiddenError):
            await context.pictures.attach(caller, user_id, *place, ANOTHER_PICTURE)
    await context.told(BlockCreated(blocker_id="club", blocked_id="anna"))
    with pytest.raises(ForbiddenError):
        await context.pictures.attach(ANNA, "anna", *place, ANOTHER_PICTURE)
    await context.told(UserDeleted(id="anna"))
    gone = [one.message_id for one in context.messages_out if isinstance(one, MessageDeleted)]
    assert gone == [sent.id]


async def test_a_message_says_which_night_it_is_about(context: Context) -> None:
    event_id = "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11"
    asked = await context.messages.start(ANNA, "anna", "club", "Tavoli?", None, event_id=event_id)
    told = context.messages_out[-1]
    assert isinstance(told, MessageCreated)
    assert asked.event_id == told.event_id == event_id
    with pytest.raises(InvalidError, match="eventId: expected a UUID"):
        await context.messages.send(ANNA, "anna", asked.conversation_id, "E?", None, event_id="x")


async def test_a_message_sent_again_with_its_key_is_stored_once(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    first = await context.send(ANNA, chat, "Siamo in due", key="k")
    assert await context.send(ANNA, chat, "Siamo in due", key="k") == first
    assert len(context.stored.of(chat)) == 2
    with pytest.raises(KeyReusedError, match="Idempotency-Key"):
        await context.send(ANNA, chat, "Siamo in tre", key="k")
    # Keys are everybody's own.
    await context.send(CLUB, chat, "Siamo in tre", key="k")
    await context.messages.edit(ANNA, "anna", chat, first.id, "Siamo in quattro")
    assert (await context.send(ANNA, chat, "Siamo in due", key="k")).content == "Siamo in quattro"


async def test_what_is_unread_is_what_others_wrote_since(context: Context) -> None:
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


async def test_pages_go_on_where_they_ended_whatever_is_written_meanwhile(context: Context) -> None:
    chat = await context.start(ANNA, "club", "0")
    for number in range(1, 5):
        await context.send(ANNA, chat, str(number))
    assert await context.read(CLUB, chat, Window(2, 0)) == ["4", "3"]
    last = next(one for one in context.stored.of(chat) if one.content == "3")
    await context.send(ANNA, chat, "5")
    assert await context.read(CLUB, chat, Window(2, 0), last.number) == ["2", "1"]


async def test_others_read_and_write_nothing(context: Context) -> None:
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
        context.messages.withdraw(CLUB, "club", chat, message),
    ]
    for attempt in attempts:
        with pytest.raises(ForbiddenError):
            await attempt
    assert [one.content for one in context.stored.of(chat)] == ["Ciao"]


async def test_a_conversation_that_is_none_is_not_found(context: Context) -> None:
    with pytest.raises(InvalidError, match="conversationId"):
        await context.read(ANNA, "x")
    with pytest.raises(NotFoundError):
        await context.read(ANNA, NOBODY)
    with pytest.raises(NotFoundError):
        await context.conversations.between(ANNA, "club", "anna")


async def test_a_message_is_changed_or_taken_back_for_a_quarter_of_an_hour(
    context: Context,
) -> None:
    chat = await context.start(ANNA, "club", "Alle noev")
    message = context.stored.of(chat)[0]
    context.clock.advance(minutes=15)
    edited = await context.messages.edit(ANNA, "anna", chat, message.id, "Alle nove")
    assert (edited.content, edited.number) == ("Alle nove", message.number)
    assert isinstance(context.messages_out[-1], MessageUpdated)
    await context.messages.withdraw(ANNA, "anna", chat, message.id)
    assert isinstance(context.messages_out[-1], MessageDeleted)
    assert await context.unread(CLUB) == 0
    late = await context.send(ANNA, chat)
    context.clock.advance(minutes=15, seconds=1)
    with pytest.raises(ConflictError):
        await context.messages.edit(ANNA, "anna", chat, late.id, "Alle dieci")
    with pytest.raises(ConflictError):
        await context.messages.withdraw(ANNA, "anna", chat, late.id)
    with pytest.raises(NotFoundError):
        await context.messages.withdraw(ANNA, "anna", chat, message.id)


async def test_who_is_blocked_learns_nothing_of_it(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    left = await context.start(BRUNO, "club")
    await context.told(BlockCreated(blocker_id="club", blocked_id="anna"), version=3)
    await context.told(UserDeleted(id="bruno"))
    # An older one comes late.
    await context.told(BlockDeleted(blocker_id="club", blocked_id="anna"), version=2)
    with pytest.raises(ForbiddenError) as blocked:
        await context.send(ANNA, chat)
    with pytest.raises(ForbiddenError, match="you block"):
        await context.send(CLUB, chat)
    with pytest.raises(RefusedError) as gone:
        await context.send(CLUB, left)
    assert "no such" in str(gone.value) or str(gone.value) == str(blocked.value)
    assert await context.read(ANNA, chat) == ["Ciao"]
    await context.told(BlockDeleted(blocker_id="club", blocked_id="anna"), version=4)
    await context.send(ANNA, chat)


async def test_a_blocked_pair_starts_nothing_and_is_not_suggested(context: Context) -> None:
    await context.told(BlockCreated(blocker_id="club", blocked_id="anna"))
    with pytest.raises(InvalidError, match="recipientId: no such user"):
        await context.start(ANNA, "club")
    assert await context.search(ANNA) == [(False, "band", "anna")]
    assert await context.search(CLUB) == [(False, "club", "bruno")]


async def test_search_finds_partners_and_suggests_others(context: Context) -> None:
    await context.start(ANNA, "club")
    await context.told(_profile(UserUpdated, "band", "Bànd del Club"), version=2)
    assert await context.search(ANNA, "CLUB") == [(True, "club", "anna"), (False, "band", "anna")]
    assert await context.search(ANNA, "bànd") == [(False, "band", "anna")]
    assert await context.search(ANNA, "\u0301") == []
    assert await context.search(ANNA, "(") == []
    assert await context.search(ANNA, prefix="ban") == [(False, "band", "anna")]
    assert await context.search(ANNA, asked=Window(20, 1)) == []


async def test_a_partner_of_long_ago_is_not_suggested_as_a_stranger(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.chat.application.conversations.MAX_SEARCHED", Window(0, 0))
    await context.start(ANNA, "club")
    await context.start(BRUNO, "club")
    assert sorted(await context.search(CLUB)) == [(True, "club", "anna"), (True, "club", "bruno")]


async def test_a_late_retry_does_not_bring_back_what_was_taken_back(context: Context) -> None:
    chat = await context.start(ANNA, "club")
    sent = await context.send(ANNA, chat, "Ops", "key")
    await context.messages.withdraw(ANNA, "anna", chat.upper(), sent.id)
    with pytest.raises(ConflictError):
        await context.send(ANNA, chat, "Ops", "key")
    assert await context.read(CLUB, chat.upper()) == ["Ciao"]


async def test_who_leaves_takes_their_words_and_nothing_of_others(context: Context) -> None:
    answered = await context.start(ANNA, "club")
    unanswered = await context.start(BRUNO, "club")
    await context.send(CLUB, answered, "Benvenuta")
    exported = [line.value async for line in context.data.export("anna") if isinstance(line, Item)]
    assert {"conversationId": answered, "content": "Ciao"}.items() <= exported[1].items()
    for user_id in ("anna", "bruno"):
        await context.told(UserDeleted(id=user_id))
    report = context.messages_out[-2]
    assert isinstance(report, UserErased)
    assert (report.removed["messages"], report.kept[0].count) == (1, 1)
    assert await context.unread(CLUB) == 0
    page = await context.conversations.page(CLUB, "club", ALL)
    assert [(one.id, one.member.id, one.member.user.name) for one in page.items] == [
        (answered, NOBODY, "")
    ]
    assert await context.read(CLUB, answered) == ["Benvenuta"]
    with pytest.raises(ForbiddenError):
        await context.send(CLUB, answered)
    with pytest.raises(NotFoundError):
        await context.read(CLUB, unanswered)
    await context.told(BlockCreated(blocker_id="club", blocked_id="anna"))
    assert await context.search(CLUB) == []
