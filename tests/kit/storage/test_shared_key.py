"""Tests for `SharedKey`, the random key shared by a service's replicas."""

import asyncio
import uuid

import pytest

from services.contracts.errors import UnavailableError
from services.kit.storage.mongo import Mongo
from services.kit.storage.shared_key import SharedKey

REPLICAS = 8


async def test_concurrently_starting_replicas_get_same_key(database: Mongo) -> None:
    name = uuid.uuid4().hex
    replicas = [SharedKey(database, name) for _ in range(REPLICAS)]
    await asyncio.gather(*(replica.prepare() for replica in replicas))
    (key,) = {replica() for replica in replicas}
    other = SharedKey(database, f"{name}-other")
    await other.prepare()
    assert other() != key


async def test_shared_key_raises_unavailable_before_it_is_loaded(database: Mongo) -> None:
    with pytest.raises(UnavailableError, match="starting"):
        SharedKey(database, "x")()
