"""Tests of the lists of pictures that moderation hides."""

from itertools import permutations
from unittest.mock import Mock, patch

import pytest

from fakes import Clock, Database
from media.fakes import ObjectStore
from services.contracts.errors import UnavailableError
from services.media.application.hidden_pictures import LISTS, HiddenPictures
from services.media.domain import Owner

AVATAR = Owner("users", "anna")
POSTER = Owner("events", "party")


@pytest.fixture
def store() -> ObjectStore:
    return ObjectStore(Database(), Clock())


@pytest.mark.parametrize("versions", list(permutations([1, 9, 10])))
async def test_highest_version_wins_despite_duplicates_and_reordering(
    store: ObjectStore, versions: tuple[int, ...]
) -> None:
    owners_by_version = {1: [AVATAR], 9: [], 10: [POSTER]}
    pictures = HiddenPictures(store)
    for version in versions * 2:
        await pictures.replace_list("list", version, owners_by_version[version])
    assert await pictures.hides(POSTER)
    assert not await pictures.hides(AVATAR)
    assert len([key for key in store.objects if key.startswith(LISTS)]) == 1
    assert POSTER.id not in repr(store.objects)


async def test_picture_stays_hidden_while_another_list_contains_it(store: ObjectStore) -> None:
    pictures = HiddenPictures(store)
    await pictures.replace_list("event", 1, [POSTER])
    await pictures.replace_list("organization", 1, [AVATAR, POSTER])
    await pictures.replace_list("organization", 2, [])
    assert await pictures.hides(POSTER)
    assert not await pictures.hides(AVATAR)


async def test_other_replica_applies_each_change_within_one_second(store: ObjectStore) -> None:
    timer = Mock(return_value=0.0)
    replica = HiddenPictures(store, timer=timer)
    assert not await replica.hides(AVATAR)
    for version, owners in enumerate([[AVATAR], []]):
        await HiddenPictures(store).replace_list("list", version, owners)
        timer.return_value += 1.0
        assert await replica.hides(AVATAR) == bool(owners)


async def test_preload_reads_only_nonempty_lists_before_first_request(store: ObjectStore) -> None:
    await HiddenPictures(store).replace_list("hidden", 1, [POSTER])
    await HiddenPictures(store).replace_list("reversed", 2, [])
    replica = HiddenPictures(store)
    with patch.object(store, "get", wraps=store.get) as get:
        await replica.preload()
        get.assert_awaited_once()
        assert await replica.hides(POSTER)
        get.assert_awaited_once()


async def test_first_request_loads_lists_after_outage_during_preload(store: ObjectStore) -> None:
    await HiddenPictures(store).replace_list("hidden", 1, [POSTER])
    replica = HiddenPictures(store)
    with patch.object(store, "get", side_effect=UnavailableError("the store is down")):
        await replica.preload()
    assert await replica.hides(POSTER)
