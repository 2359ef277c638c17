from collections.abc import AsyncIterator

import pytest

from notifications.campaigns.harness import Site
from services.kit.storage.mongo import Mongo
from services.notifications.storage.campaigns import INDEXES
from stand_ins.mail_server import strict_relay


@pytest.fixture
async def site(database: Mongo) -> AsyncIterator[Site]:
    await database.ensure_indexes(INDEXES)
    async with strict_relay() as relay:
        running = Site(database, relay)
        await running.feature.prepare()
        await running.change_event(1)
        yield running
        relay.is_accepting.set()
        for replica in running.replicas:
            await replica.close()
