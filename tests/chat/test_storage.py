"""Chat storage with two concurrent replicas on one MongoDB database."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import replace
from typing import Any

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from chat.test_use_cases import LIMITS
from fakes import Clock, Restrictions, SingleMemberGroups
from services.chat.app import build_use_cases
from services.chat.application.messages import MessageUseCases
from services.chat.domain import Contact, Limits, Message, User
from services.chat.storage.stores import INDEXES, Stores, mongo_stores
from services.contracts.errors import ConflictError, InvalidError, TooManyRequestsError
from services.contracts.moderation import REPORTING_PERIOD
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.outbox import Outbox
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

ALL = Window(100, 0)
RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)


def build_stores(database: Mongo) -> Stores:
    return mongo_stores(database, Outbox(database), Restrictions(), "http://media.here")


def message_use_cases(stores: Stores) -> MessageUseCases:
    return build_use_cases(stores, LIMITS).messages


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB = as_caller("club")
ANNA = as_caller("anna")


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[Stores]]:
    """The repositories of two replicas that share a database with three users."""
    other = database.reopened()
    stores = [build_stores(database), build_stores(other)]
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    for name, role in (("club", "organization"), ("anna", "member"), ("bruno", "member")):
        await stores[0].users.put(name, User(role=role, name=name, search_name=name), 1)
        await stores[0].contacts.record(
            [(Contact(organization_id="club", user_id=name, kind="follower"), 1)]
        )
    yield stores
    await other.close()


async def test_concurrent_first_messages_share_one_conversation(
    replicas: list[Stores], database: Mongo
) -> None:
    services = [message_use_cases(stores) for stores in replicas]
    pairs = [(CLUB, "anna") if number % 2 else (ANNA, "club") for number in range(20)]
    results = await asyncio.gather(
        *(
            services[number // 2 % 2].start(caller, str(caller.user_id), other, str(number), None)
            for number, (caller, other) in enumerate(pairs)
        ),
        return_exceptions=True,
    )
    stored = [result for result in results if isinstance(result, Message)]
    # A member who starts after the conversation exists gets an `InvalidError`.
    assert all(isinstance(result, Message | InvalidError) for result in results), results
    assert len(stored) >= 10
    assert len({result.conversation_id for result in stored}) == 1
    assert sorted(result.number for result in stored) == list(range(1, len(stored) + 1))
    assert await database["conversations"].count_documents({}) == 1
    assert await database["messages"].count_documents({}) == len(stored)
    assert await database["outbox"].count_documents({}) == len(stored)


async def test_concurrent_sends_with_same_idempotency_key_store_one_message(
    replicas: list[Stores], database: Mongo
) -> None:
    services = [message_use_cases(stores) for stores in replicas]
    chat = (await services[0].start(ANNA, "anna", "club", "Ciao", None)).conversation_id
    sent = await asyncio.gather(
        *(
            services[number % 2].send(ANNA, "anna", chat, "Siamo in due", "k")
            for number in range(12)
        )
    )
    assert len({result.id for result in sent}) == 1
    assert await database["messages"].count_documents({}) == 2
    assert await build_use_cases(replicas[0], LIMITS).conversations.unread(CLUB, "club") == 2


async def test_unanswered_limit_ignores_retries_and_resets_after_reply_or_one_day(
    replicas: list[Stores],
) -> None:
    clock = Clock()
    limits = Limits(
        messages_per_10_seconds=99, conversations_per_hour=99, unanswered_messages_per_day=2
    )
    service = build_use_cases(replicas[0], limits, clock).messages
    chat = (await service.start(CLUB, "club", "anna", "Ciao", None)).conversation_id

    async def exhaust_limit(*keys: str) -> None:
        for key in keys:
            await service.send(ANNA, "anna", chat, "Ciao", key)
        with pytest.raises(TooManyRequestsError, match="wait for a reply"):
            await service.send(ANNA, "anna", chat, "Ciao", None)

    await exhaust_limit("a", "a", "b", "b")
    await service.send(CLUB, "club", chat, "Eccoci", None)
    await exhaust_limit("c", "d")
    clock.advance(hours=23)
    await exhaust_limit()
    clock.advance(hours=1)
    await exhaust_limit("e", "f")


async def test_queries_use_no_collection_scan(replicas: list[Stores], database: Mongo) -> None:
    stores = replicas[0]
    messages = message_use_cases(stores)
    conversations = build_use_cases(stores, LIMITS).conversations
    data = build_use_cases(stores, LIMITS).user_data
    await stores.blocks.set_block("club", "x", 1, active=True)
    RECORDER.commands.clear()
    RECORDER.on = True
    chat = (await messages.start(ANNA, "anna", "club", "Ciao", "k")).conversation_id
    reply = await messages.send(CLUB, "club", chat, "Benvenuta", None)
    await messages.edit(CLUB, "club", chat, reply.id, "Benvenuti")
    (listed,) = (await conversations.page(ANNA, "anna", ALL)).items
    assert (listed.unread, listed.newest and listed.newest.content) == (1, "Benvenuti")
    results = (await conversations.search(CLUB, "club", "N", "", ALL)).items
    assert [(summary.id, summary.member.id) for summary in results] == [
        (chat, "anna"),
        (None, "bruno"),
    ]
    assert await conversations.unread(ANNA, "anna") == 1
    await conversations.between(ANNA, "club", "anna")
    thread = await messages.page(ANNA, "anna", chat, ALL, reply.number + 1)
    assert [message.content for message in thread.page.items] == ["Benvenuti", "Ciao"]
    assert await conversations.unread(ANNA, "anna") == 0
    await messages.delete_message(CLUB, "club", chat, reply.id)
    assert len([line async for line in data.export("club")]) == 11
    await database.transaction(lambda: data.erase("anna"))
    (deleted,) = (await messages.page_deleted(CLUB, "club", chat, ALL)).items
    assert deleted.texts == ("Ciao",)
    stored = await database["conversations"].find_one({"_id": chat})
    assert stored is not None
    assert stored["expiresAt"] - stored["updatedAt"] == REPORTING_PERIOD
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 30
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_retry_racing_with_deletion_does_not_restore_message(
    replicas: list[Stores], database: Mongo
) -> None:
    service = message_use_cases(replicas[0])
    sent = await service.start(ANNA, "anna", "club", "Ciao", "key")

    async def after_the_withdrawal(work: Callable[[], Awaitable[Any]]) -> Any:
        await service.delete_message(ANNA, "anna", sent.conversation_id, sent.id)
        return await database.transaction(work)

    overtaken = message_use_cases(
        replace(replicas[0], group_commit=SingleMemberGroups(after_the_withdrawal))
    )
    with pytest.raises(ConflictError, match="was deleted"):
        await overtaken.send(ANNA, "anna", sent.conversation_id, "Ciao", "key")
    with pytest.raises(ConflictError, match="was deleted"):
        await service.start(ANNA, "anna", "club", "Ciao", "key")
    assert await replicas[0].messages.get(sent.id) is None
    assert [set(row) async for row in database["messages"].find()] == [{"_id", "removedAt"}]


async def test_batch_of_contacts_skips_deleted_accounts(database: Mongo) -> None:
    stores = build_stores(database)
    await stores.users.delete("gone")
    contacts = [
        Contact(organization_id=organization_id, user_id=user_id, kind="follower")
        for organization_id, user_id in (("gone", "anna"), ("club", "gone"), ("club", "anna"))
    ]
    await stores.contacts.record([(contact, 1) for contact in contacts])
    stored = [await stores.contacts.get(contact.key) for contact in contacts]
    assert stored == [None, None, contacts[2]]
