"""The response cache of the interactions service."""

from collections.abc import AsyncIterator
from functools import partial
from typing import Any, NamedTuple

import httpx
import pytest

from client import Person, eventually
from in_process.backend import Backend
from interactions.seeding import seed_event
from services.interactions.app import Settings, build
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS
from services.kit.caching.change_stream import ChangeStream
from services.kit.runtime import metrics
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo


class Liked(NamedTuple):
    """A user, an event that the user likes, and the URL path of the event's likes."""

    fan: Person
    event_id: str
    path: str


@pytest.fixture
async def liked(backend: Backend) -> Liked:
    club = await backend.register("organization")
    fan = await backend.register()
    await backend.wait_for_users(club, fan)
    event_id = await seed_event(backend, club, status="PUBLISHED")
    path = f"/events/{event_id}/likes"
    (await backend.interactions("POST", path, headers=fan.auth)).raise_for_status()
    return Liked(fan, event_id, path)


@pytest.fixture
async def lagging_replica(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[httpx.AsyncClient]:
    """An extra replica whose change streams report as healthy but deliver no changes."""
    monkeypatch.setattr(ChangeStream, "is_up_to_date", True)
    service = build(load(Settings, backend.servers.environment("interactions")))
    app: Any = service.app
    transport = httpx.ASGITransport(app=app)
    async with httpx.AsyncClient(transport=transport, base_url="http://replica.test") as client:
        yield client
    for close in service.close:
        await close()


def hits() -> float:
    """Return the number of response cache hits.

    Parsing all of ``/metrics`` can block the event loop, which the services share with the test,
    for so long that the change streams appear to lag and the cache is bypassed.
    """
    [family] = metrics.CACHED.collect()
    labels = {"service": "interactions", "outcome": "hit"}
    return sum(
        sample.value
        for sample in family.samples
        if sample.name.endswith("_total") and sample.labels == labels
    )


async def wait_until_cached(backend: Backend, path: str) -> None:
    before = hits()

    async def is_cached() -> bool:
        await backend.interactions("GET", path)
        return hits() > before

    await eventually(is_cached)


async def test_rating_statistics_are_cached_until_new_review(backend: Backend) -> None:
    club = await backend.register("organization")
    guest = await backend.register()
    await backend.wait_for_users(club, guest)
    event_id = await seed_event(backend, club, [guest])
    path = f"/organizations/{club.id}/reviews/statistics"
    await wait_until_cached(backend, path)
    conditional = {"If-None-Match": (await backend.interactions("GET", path)).headers["etag"]}
    assert (await backend.interactions("GET", path, headers=conditional)).status_code == 304

    review = {"userId": guest.id, "rating": 4, "title": "Bella", "comment": "Ci torno"}
    await backend.interactions(
        "POST", f"/events/{event_id}/reviews", json=review, headers=guest.auth
    )
    own = await backend.interactions("GET", path, headers=conditional | guest.auth)
    assert own.json()["averageRating"] == 4

    async def is_refreshed() -> bool:
        return (await backend.interactions("GET", path, headers=conditional)).content == own.content

    await eventually(is_refreshed)


async def test_unlike_invalidates_local_cache_immediately(
    lagging_replica: httpx.AsyncClient, liked: Liked
) -> None:
    conditional = {"If-None-Match": (await lagging_replica.get(liked.path)).headers["etag"]}
    assert (await lagging_replica.get(liked.path, headers=conditional)).status_code == 304
    await lagging_replica.delete(f"{liked.path}/{liked.fan.id}", headers=liked.fan.auth)
    assert (await lagging_replica.get(liked.path, headers=conditional)).json()["totalItems"] == 0


async def test_hiding_likes_invalidates_local_cache_immediately(
    lagging_replica: httpx.AsyncClient, liked: Liked
) -> None:
    fan = liked.fan
    hiding = {"hidesLikes": True, "hidesAttendance": False}
    assert fan.id in (await lagging_replica.get(liked.path)).text
    await lagging_replica.put(f"/users/{fan.id}/privacy", json=hiding, headers=fan.auth)
    assert fan.id not in (await lagging_replica.get(liked.path)).text


async def test_like_of_another_event_keeps_cached_likes(
    backend: Backend, lagging_replica: httpx.AsyncClient, liked: Liked
) -> None:
    other_id = await seed_event(backend, await backend.register("organization"), status="PUBLISHED")
    await lagging_replica.get(liked.path)
    response = await lagging_replica.post(f"/events/{other_id}/likes", headers=liked.fan.auth)
    response.raise_for_status()
    before = hits()
    await lagging_replica.get(liked.path)
    assert hits() == before + 1


async def test_signed_in_user_bypasses_stale_likes_cache(
    backend: Backend, lagging_replica: httpx.AsyncClient, liked: Liked
) -> None:
    fan = liked.fan
    path = liked.path
    await lagging_replica.get(path)
    await backend.interactions("DELETE", f"{path}/{fan.id}", headers=fan.auth)
    assert (await lagging_replica.get(path)).json()["totalItems"] == 1
    assert (await lagging_replica.get(path, headers=fan.auth)).json()["totalItems"] == 0


async def test_likes_cache_is_invalidated_by_user_or_event_change_elsewhere(
    backend: Backend, liked: Liked
) -> None:
    fan, event_id, path = liked

    async def names(*, fan_is_named: bool) -> bool:
        return (fan.id in (await backend.interactions("GET", path)).text) == fan_is_named

    database = Mongo(backend.servers.environment("interactions")["MONGO_URL"], service="test")
    for hides in (True, False):
        await wait_until_cached(backend, path)
        await MongoPrivacy(database).set_visibility(
            fan.id, likes=hides, attendance=False, shows_future=True
        )
        await eventually(partial(names, fan_is_named=not hides))
    await wait_until_cached(backend, path)
    await database[EVENTS].update_one({"_id": event_id}, {"$set": {"status": "DRAFT"}})
    await eventually(partial(names, fan_is_named=False))
    await database.close()
