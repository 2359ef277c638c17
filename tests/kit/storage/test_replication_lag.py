"""What only the primary has is acknowledged to nobody: a failover would roll it back."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial

import pytest
from pymongo import WriteConcern
from pymongo.errors import PyMongoError

from interactions import test_storage as interactions
from services.contracts.errors import RefusedError, UnavailableError
from services.interactions import domain
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.likes import LikeUseCases
from services.kit.caching.change_stream import ChangeStream
from services.kit.messaging.consumer import DuplicateMessageError
from services.kit.messaging.inbox import Inbox
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo
from services.kit.storage.ports import Block
from services.kit.storage.replica import MongoBlocks
from services.ticketing.application.ports import News
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import Payment
from services.ticketing.storage.provider_news import MongoProviderNews
from services.ticketing.storage.rush import RushCommit
from services.ticketing.storage.stores import INDEXES
from ticketing.test_storage import EVENT, Replica, sell

pytestmark = pytest.mark.system


@pytest.fixture(autouse=True)
def _short_transactions(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each of them waits for a majority until its time is over."""
    monkeypatch.setattr(mongo, "TRANSACTION_SECONDS", 3.0)
    monkeypatch.setattr(mongo, "COMMIT_SECONDS", 0.2)


@asynccontextmanager
async def lagging(database: Mongo, collection: str) -> AsyncIterator[None]:
    """Keep the majority commit point where it is, as secondaries do that fall behind."""
    await database.database.create_collection(collection, check_exists=False)
    admin = database.database.client.admin
    await admin.command("configureFailPoint", "disableSnapshotting", mode="alwaysOn")
    try:
        yield
    finally:
        await admin.command("configureFailPoint", "disableSnapshotting", mode="off")
        await database["caught_up"].insert_one({})


async def store_on_primary(database: Mongo, collection: str, row: mongo.Document) -> None:
    await database[collection].with_options(write_concern=WriteConcern(1)).insert_one(row)


async def test_a_message_is_a_duplicate_only_once_its_effect_is_replicated(database: Mongo) -> None:
    claim = partial(Inbox(database).once, "m")
    async with lagging(database, "inbox"):
        await store_on_primary(database, "inbox", {"_id": "m"})
        with pytest.raises(UnavailableError):
            await database.transaction(claim)
    with pytest.raises(DuplicateMessageError):
        await database.transaction(claim)


async def test_a_webhook_came_before_only_once_it_is_replicated(database: Mongo) -> None:
    add = partial(MongoProviderNews(database).add, News(id="n", payment=Payment()))
    async with lagging(database, "payment_news"):
        await store_on_primary(database, "payment_news", {"_id": "n"})
        # The server gives up waiting for a majority; of its two errors the driver raises the other.
        gives_up = {
            "failCommands": ["insert"],
            "namespace": database["payment_news"].full_name,
            "writeConcernError": {"code": 64, "errmsg": "waiting for replication timed out"},
        }
        await database.database.client.admin.command(
            "configureFailPoint", "failCommand", mode={"times": 1}, data=gives_up
        )
        with pytest.raises(UnavailableError):
            await add()
    assert await add() is False


async def test_an_order_that_may_be_stored_is_not_refused(database: Mongo) -> None:
    async with lagging(database, "orders"):
        with pytest.raises(PyMongoError):
            await RushCommit(database)(partial(mongo.insert, database["orders"], [{}]))
    assert await database["orders"].count_documents({}) == 1


async def test_a_transaction_sees_copies_of_the_one_before_it(database: Mongo) -> None:
    """Their locks do not conflict, so it must know what that one wrote."""
    found: list[Block] = []

    async def look() -> None:
        found.extend(await MongoBlocks(database).between("a", "b"))

    async with lagging(database, "blocks"):
        row = {"_id": "a:b", "blockerId": "a", "blockedId": "b", "active": True}
        await store_on_primary(database, "blocks", row)
        with pytest.raises(PyMongoError):
            await database.transaction(look)
    assert [block.blocker_id for block in found] == ["a"]


async def test_a_repeated_purchase_is_not_told_that_its_key_is_used_up(mongo_url: str) -> None:
    """A client would take a new key then, and buy twice."""
    shop = Replica(mongo_url)
    await shop.database.ensure_indexes(INDEXES)
    await shop.ports["events"].put(EVENT, Event(creator_id="club", status="PUBLISHED"), 1)
    buy = partial(shop.buy, (await sell(shop)).id, "anna", key="the-same-key")
    async with lagging(shop.database, "orders"):
        with pytest.raises(PyMongoError):
            await buy()
        with pytest.raises(UnavailableError):
            await buy()
    assert [(await buy()).id] == await shop.database["orders"].distinct("_id")
    await shop.database.close()


async def test_a_new_change_stream_tells_of_what_no_read_could_see_yet(database: Mongo) -> None:
    changed = asyncio.Queue[list[str]]()
    opened = asyncio.Event()
    stream = ChangeStream(database["a"], "", changed=changed.put_nowait, interrupted=opened.set)
    async with lagging(database, "a"):
        await store_on_primary(database, "a", {"_id": "late"})
        following = asyncio.create_task(stream.run())
        await asyncio.wait_for(opened.wait(), 10)
    try:
        assert await asyncio.wait_for(changed.get(), 10) == ["late"]
    finally:
        await cancel_and_wait(following)


@pytest.mark.parametrize("action", ["like", "follow", "unblock"])
async def test_a_repetition_is_no_change_only_once_it_is_replicated(
    database: Mongo, action: str
) -> None:
    """Clients take that refusal for success."""
    ports = interactions.ports(database)
    anna = interactions.as_caller("anna")
    for name in ("anna", "bruno", "club"):
        await ports["users"].put(name, domain.User(name=name), 1)
    await ports["events"].put("e", domain.Event(creator_id="club", status="PUBLISHED"), 1)
    follows = FollowUseCases(**ports)
    await follows.block(anna, "anna", "bruno")
    await database.database.create_collection("follows")
    act = {
        "like": partial(LikeUseCases(**ports).like, anna, "e"),
        "follow": partial(follows.follow, anna, "anna", "club"),
        "unblock": partial(follows.unblock, anna, "anna", "bruno"),
    }[action]
    async with lagging(database, "likes"):
        for _ in range(2):
            with pytest.raises(PyMongoError):
                await act()
    with pytest.raises(RefusedError) as refused:
        await act()
    assert refused.value.code == "no-change"
