"""The response cache of interactions, as guests see it."""

from collections.abc import AsyncIterator
from functools import partial
from typing import Any, NamedTuple

import httpx
import pytest
from prometheus_client.parser import text_string_to_metric_families

from client import Person, eventually
from in_process.backend import Backend
from interactions.nights import night
from services.interactions.app import Settings, build
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS
from services.kit.caching.change_stream import ChangeStream
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo


class Liked(NamedTuple):
    """Somebody, the event that they like, and the path of its likes."""

    fan: Person
    event_id: str
    path: str


@pytest.fixture
async def liked(backend: Backend) -> Liked:
    club = await backend.register("organization")
    fan = await backend.register()
    await backend.known(club, fan)
    event_id = await night(backend, club, status="PUBLISHED")
    path = f"/events/{event_id}/likes"
    (await backend.interactions("POST", path, headers=fan.auth)).raise_for_status()
    return Liked(fan, event_id, path)


@pytest.fixture
async def deaf(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[httpx.AsyncClient]:
    """One more replica, whose change streams seem whole but have told nothing yet."""
    monkeypatch.setattr(ChangeStream, "is_whole", True)
    service = build(load(Settings, backend.servers.environment("interactions")))
    app: Any = service.app
    transport = httpx.ASGITransport(app=app)
    async with httpx.AsyncClient(transport=transport, base_url="http://replica.test") as client:
        yield client
    for close in service.close:
        await close()


async def hits(backend: Backend) -> float:
    """Return how many answers came from memory."""
    families = text_string_to_metric_families((await backend.interactions("GET", "/metrics")).text)
    samples = [one for family in families if "cache" in family.name for one in family.samples]
    return sum(
        one.value for one in samples if one.name.endswith("_total") and "hit" in one.labels.values()
    )


async def until_kept(backend: Backend, path: str) -> None:
    before = await hits(backend)

    async def is_kept() -> bool:
        await backend.interactions("GET", path)
        return await hits(backend) > before

    await eventually(is_kept)


async def test_ratings_are_kept_until_somebody_reviews(backend: Backend) -> None:
    club = await backend.register("organization")
    guest = await backend.register()
    await backend.known(club, guest)
    event_id = await night(backend, club, [guest])
    path = f"/organizations/{club.id}/reviews/statistics"
    await until_kept(backend, path)
    known = {"If-None-Match": (await backend.interactions("GET", path)).headers["etag"]}
    assert (await backend.interactions("GET", path, headers=known)).status_code == 304

    review = {"userId": guest.id, "rating": 4, "title": "Bella", "comment": "Ci torno"}
    await backend.interactions(
        "POST", f"/events/{event_id}/reviews", json=review, headers=guest.auth
    )
    own = await backend.interactions("GET", path, headers=known | guest.auth)
    assert own.json()["averageRating"] == 4

    async def is_told() -> bool:
        return (await backend.interactions("GET", path, headers=known)).content == own.content

    await eventually(is_told)


async def test_a_like_ends_what_its_replica_keeps_at_once(
    deaf: httpx.AsyncClient, liked: Liked
) -> None:
    known = {"If-None-Match": (await deaf.get(liked.path)).headers["etag"]}
    assert (await deaf.get(liked.path, headers=known)).status_code == 304
    await deaf.delete(f"{liked.path}/{liked.fan.id}", headers=liked.fan.auth)
    assert (await deaf.get(liked.path, headers=known)).json()["totalItems"] == 0


async def test_who_hides_is_gone_from_that_replica_at_once(
    deaf: httpx.AsyncClient, liked: Liked
) -> None:
    fan = liked.fan
    hiding = {"hidesLikes": True, "hidesAttendance": False}
    assert fan.id in (await deaf.get(liked.path)).text
    await deaf.put(f"/users/{fan.id}/privacy", json=hiding, headers=fan.auth)
    assert fan.id not in (await deaf.get(liked.path)).text


async def test_who_is_signed_in_sees_the_own_like_on_any_replica(
    backend: Backend, deaf: httpx.AsyncClient, liked: Liked
) -> None:
    fan = liked.fan
    path = liked.path
    await deaf.get(path)
    await backend.interactions("DELETE", f"{path}/{fan.id}", headers=fan.auth)
    assert (await deaf.get(path)).json()["totalItems"] == 1
    assert (await deaf.get(path, headers=fan.auth)).json()["totalItems"] == 0


async def test_who_likes_is_kept_until_a_user_or_the_event_changes_elsewhere(
    backend: Backend, liked: Liked
) -> None:
    fan, event_id, path = liked

    async def names(*, fan_is_named: bool) -> bool:
        return (fan.id in (await backend.interactions("GET", path)).text) == fan_is_named

    database = Mongo(backend.servers.environment("interactions")["MONGO_URL"], service="test")
    for hides in (True, False):
        await until_kept(backend, path)
        await MongoPrivacy(database).hide(fan.id, likes=hides, attendance=False, shows_future=True)
        await eventually(partial(names, fan_is_named=not hides))
    await until_kept(backend, path)
    await database[EVENTS].update_one({"_id": event_id}, {"$set": {"status": "DRAFT"}})
    await eventually(partial(names, fan_is_named=False))
    await database.close()
