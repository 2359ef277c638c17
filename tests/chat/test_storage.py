"""Two processes on one database: one conversation for a pair, each message stored once."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from chat.test_use_cases import LIMITS
from services.chat.application.conversations import ConversationUseCases
from services.chat.application.messages import MessageUseCases
from services.chat.application.rate_limits import RateLimits
from services.chat.application.user_data import UserData
from services.chat.domain import Contact, Message, User
from services.chat.storage import contacts, conversations, messages, users
from services.chat.storage.contacts import MongoContacts
from services.chat.storage.conversations import MongoConversations
from services.chat.storage.messages import MongoMessages
from services.chat.storage.rate_counters import MongoRateCounters
from services.chat.storage.users import MongoUsers
from services.contracts.errors import ConflictError, InvalidError
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.outbox import Outbox
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import BLOCK_INDEXES, MongoBlocks

pytestmark = pytest.mark.shared_database

ALL = Window(100, 0)
RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)


def ports(database: Mongo) -> dict[str, Any]:
    return {
        "users": MongoUsers(database, User, "http://media.here"),
        "blocks": MongoBlocks(database),
        "contacts": MongoContacts(database),
        "conversations": MongoConversations(database),
        "messages": MongoMessages(database),
        "outbox": Outbox(database),
        "transaction": GroupCommit(database),
    }


def message_use_cases(stores: dict[str, Any]) -> MessageUseCases:
    # A transaction's session only works with the client that started it.
    counters = MongoRateCounters(stores["contacts"]._rows.database)
    return MessageUseCases(**stores, rate_limits=RateLimits(counters, LIMITS))


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB = as_caller("club")
ANNA = as_caller("anna")


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[dict[str, Any]]]:
    """The ports of two processes on one database that knows some people."""
    other = database.reopened()
    found = [ports(database), ports(other)]
    own = {**conversations.INDEXES, **messages.INDEXES, **users.INDEXES, **BLOCK_INDEXES}
    await database.ensure_indexes({**database_context.INDEXES, **own, **contacts.INDEXES})
    for name, role in (("club", "organization"), ("anna", "member"), ("bruno", "member")):
        await found[0]["users"].put(name, User(role=role, name=name, search_name=name), 1)
        await found[0]["contacts"].record(
            Contact(organization_id="club", user_id=name, kind="follower"), 1
        )
    yield found
    await other.close()


async def test_first_messages_sent_at_once_are_in_one_conversation(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    services = [message_use_cases(one) for one in replicas]
    pairs = [(CLUB, "anna") if number % 2 else (ANNA, "club") for number in range(20)]
    found = await asyncio.gather(
        *(
            services[number // 2 % 2].start(caller, str(caller.user_id), other, str(number), None)
            for number, (caller, other) in enumerate(pairs)
        ),
        return_exceptions=True,
    )
    stored = [one for one in found if isinstance(one, Message)]
    # A member who comes after them all is shown to the conversation that there is.
    assert all(isinstance(one, Message | InvalidError) for one in found), found
    assert len(stored) >= 10
    assert len({one.conversation_id for one in stored}) == 1
    assert sorted(one.number for one in stored) == list(range(1, len(stored) + 1))
    assert await database["conversations"].count_documents({}) == 1
    assert await database["messages"].count_documents({}) == len(stored)
    assert await database["outbox"].count_documents({}) == len(stored)


async def test_a_message_sent_many_times_at_once_with_its_key_is_stored_once(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    services = [message_use_cases(one) for one in replicas]
    chat = (await services[0].start(ANNA, "anna", "club", "Ciao", None)).conversation_id
    sent = await asyncio.gather(
        *(
            services[number % 2].send(ANNA, "anna", chat, "Siamo in due", "k")
            for number in range(12)
        )
    )
    assert len({one.id for one in sent}) == 1
    assert await database["messages"].count_documents({}) == 2
    assert await ConversationUseCases(**replicas[0]).unread(CLUB, "club") == 2


async def test_nothing_scans_a_collection(replicas: list[dict[str, Any]], database: Mongo) -> None:
    one = replicas[0]
    writing = message_use_cases(one)
    finding = ConversationUseCases(**one)
    data = UserData(**one)
    await one["blocks"].set_block("club", "x", 1, active=True)
    RECORDER.commands.clear()
    RECORDER.on = True
    chat = (await writing.start(ANNA, "anna", "club", "Ciao", "k")).conversation_id
    answer = await writing.send(CLUB, "club", chat, "Benvenuta", None)
    await writing.edit(CLUB, "club", chat, answer.id, "Benvenuti")
    (listed,) = (await finding.page(ANNA, "anna", ALL)).items
    assert (listed.unread, listed.newest and listed.newest.content) == (1, "Benvenuti")
    found = (await finding.search(CLUB, "club", "N", "", ALL)).items
    assert [(summary.id, summary.member.id) for summary in found] == [
        (chat, "anna"),
        (None, "bruno"),
    ]
    assert await finding.unread(ANNA, "anna") == 1
    await finding.between(ANNA, "club", "anna")
    thread = await writing.page(ANNA, "anna", chat, ALL, answer.number + 1)
    assert [message.content for message in thread.page.items] == ["Benvenuti", "Ciao"]
    assert await finding.unread(ANNA, "anna") == 0
    await writing.withdraw(CLUB, "club", chat, answer.id)
    assert len([line async for line in data.export("club")]) == 9
    await database.transaction(lambda: data.erase("anna"))
    assert (await finding.page(CLUB, "club", ALL)).items == []
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 30
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_a_retry_that_a_withdrawal_overtakes_brings_nothing_back(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    service = message_use_cases(replicas[0])
    sent = await service.start(ANNA, "anna", "club", "Ciao", "key")

    async def after_the_withdrawal(work: Callable[[], Awaitable[Message]]) -> Message:
        await service.withdraw(ANNA, "anna", sent.conversation_id, sent.id)
        return await database.transaction(work)

    overtaken = message_use_cases(replicas[0] | {"transaction": after_the_withdrawal})
    with pytest.raises(ConflictError, match="taken back"):
        await overtaken.send(ANNA, "anna", sent.conversation_id, "Ciao", "key")
