"""Socket cursors after a restore, on a real MongoDB and a real Socket.IO server."""

from collections.abc import AsyncIterator
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import AsyncMock
from uuid import uuid4

import pytest

from fakes import Restrictions
from notifications.fakes import Sockets
from notifications.test_realtime import Replica, numbers
from realtime_client import connected_client
from services.kit.restore_hooks import Restore
from services.kit.runtime.clock import utc_now
from services.kit.sequences import EPOCH
from services.kit.storage.mongo import Mongo
from services.notifications.app import build_use_cases
from services.notifications.realtime.pushes import NO_REPLAY
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.recovery import SequenceRecovery
from services.notifications.storage.stores import mongo_stores

pytestmark = pytest.mark.shared_database

FLOOR = 200_000_000


@pytest.fixture
async def url(database: Mongo) -> AsyncIterator[str]:
    store: Any = MongoNotifications(database, Restrictions())
    async with Replica(store, None).running() as replica:
        yield replica.url


async def notify(database: Mongo, count: int) -> None:
    notifier = build_use_cases(mongo_stores(database, Restrictions()), Sockets()).notifier
    for _ in range(count):
        await database.transaction(partial(notifier.notify, "like", ["anna"], {}, uuid4().hex))


async def recover(database: Mongo) -> None:
    recovery = SequenceRecovery(database, clock=lambda: EPOCH + timedelta(seconds=FLOOR))
    await recovery.skip_lost_numbers(Restore(id="restore", target=utc_now()), AsyncMock())


@pytest.mark.parametrize("restored", [0, 1])
async def test_lost_cursor_resyncs_and_misses_no_new_notification(
    database: Mongo, url: str, restored: int
) -> None:
    await notify(database, restored)
    await recover(database)
    await notify(database, 3)
    async with connected_client(url, token="anna", cursor=2) as client:
        await client.wait_for("resumed")
        assert client.events("resync") == [{}]
        assert numbers(client) == [FLOOR + 1, FLOOR + 2, FLOOR + 3]


async def test_only_cursors_outside_the_restored_sequence_resync(database: Mongo, url: str) -> None:
    await recover(database)
    assert await MongoNotifications(database, Restrictions()).latest_sequence_numbers(["anna"]) == {
        "anna": FLOOR
    }
    await notify(database, 1)
    invalid = []
    for cursor in (0, FLOOR - 1, FLOOR, FLOOR + 1, FLOOR + 2, NO_REPLAY):
        async with connected_client(url, token="anna", cursor=cursor) as client:
            await client.wait_for("resumed")
            if client.events("resync"):
                invalid.append(cursor)
    assert invalid == [FLOOR - 1, FLOOR + 2]


async def test_legacy_client_after_restore_gets_no_resync_event(database: Mongo, url: str) -> None:
    await notify(database, 1)
    await recover(database)
    async with connected_client(url, token="anna") as legacy:
        await notify(database, 1)
        # A cursor that is ahead of the replica triggers the delivery without waiting for a poll.
        async with connected_client(url, token="anna", cursor=NO_REPLAY):
            await legacy.wait_for("like")
        assert [event for event, _ in legacy.received] == ["registered", "like"]
