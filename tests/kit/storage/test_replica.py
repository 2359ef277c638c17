"""Tests for `MongoReplica`, the versioned local copy of another service's records."""

import asyncio
import itertools

import msgspec
import pytest

import fakes
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica


class Profile(msgspec.Struct, frozen=True):
    name: str


@pytest.fixture
def replica(database: Mongo) -> MongoReplica[Profile]:
    return MongoReplica(database, "profiles", Profile)


async def test_replica_ignores_versions_older_than_its_own(replica: MongoReplica[Profile]) -> None:
    for name, version in (("first", 1), ("third", 3), ("second", 2)):
        await replica.put("u", Profile(name), version)
    assert await replica.get("u") == Profile("third")
    await replica.put("u", Profile("third, again"), 3)
    assert await replica.get_many(["u", "nobody"]) == {"u": Profile("third, again")}


class Event(msgspec.Struct, frozen=True, omit_defaults=True):
    collaborator: str = ""
    status: str = ""


async def test_partial_updates_converge_in_any_order(database: Mongo) -> None:
    updates = {1: Event("x", "PUBLISHED"), 2: Event("y", "PUBLISHED"), 3: Event(status="COMPLETED")}
    for events in (MongoReplica(database, "events", Event), fakes.Replica[Event](fakes.Database())):
        for order in itertools.permutations(updates):
            for version in order * 2:
                await events.put(str(order), updates[version], version)
            assert await events.get(str(order)) == Event("y", "COMPLETED"), order


async def test_put_many_merges_partial_updates_in_any_order(database: Mongo) -> None:
    updates = {1: Event("x", "PUBLISHED"), 2: Event("y", "PUBLISHED"), 3: Event(status="COMPLETED")}
    events = MongoReplica(database, "events", Event)
    for order in itertools.permutations(updates):
        await events.put_many([(str(order), updates[version], version) for version in order])
        assert await events.get(str(order)) == Event("y", "COMPLETED"), order


async def test_replace_many_stores_newest_versions_and_returns_changes(
    replica: MongoReplica[Profile],
) -> None:
    old = Profile("old")
    new = Profile("new")
    newest = Profile("newest")
    await replica.put("ahead", newest, 3)
    await replica.put("behind", old, 1)
    copies = [("ahead", new, 2), ("behind", newest, 3), ("behind", new, 2), ("unknown", new, 2)]
    assert set(await replica.replace_many(copies)) == {(old, newest), (None, new)}
    expected = {"ahead": newest, "behind": newest, "unknown": new}
    assert await replica.get_many(list(expected)) == expected
    assert await replica.replace_many([("behind", new, 2)]) == []


async def test_replica_does_not_recreate_deleted_record(replica: MongoReplica[Profile]) -> None:
    await replica.put("u", Profile("a"), 1)
    assert not await replica.is_deleted("u")
    assert [await replica.delete("u") for _ in range(2)] == [1, 0]
    await replica.put("u", Profile("a"), 9)
    assert await replica.get("u") is None
    assert await replica.is_deleted("u")


async def test_oversized_ids_do_not_fail_batched_lookup(replica: MongoReplica[Profile]) -> None:
    huge = [str(number) * 1_000_000 for number in range(20)]
    assert await asyncio.gather(*map(replica.get, [*huge, "nobody"])) == [None] * 21
