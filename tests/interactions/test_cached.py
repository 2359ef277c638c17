"""What guests read often of interactions, on the running product."""

from functools import partial

from prometheus_client.parser import text_string_to_metric_families

from client import Client, eventually
from interactions.nights import night
from services.interactions.storage.privacy import MongoPrivacy
from services.interactions.storage.relations import EVENTS
from services.kit.storage.mongo import Mongo

# So many changes in a row that the change stream lets them gather.
CHANGES = 30


async def hits(product: Client) -> float:
    """Return how many answers came from memory."""
    families = text_string_to_metric_families((await product.interactions("GET", "/metrics")).text)
    samples = [one for family in families if "cache" in family.name for one in family.samples]
    return sum(
        one.value for one in samples if one.name.endswith("_total") and "hit" in one.labels.values()
    )


async def until_kept(product: Client, path: str) -> None:
    before = await hits(product)

    async def is_kept() -> bool:
        await product.interactions("GET", path)
        return await hits(product) > before

    await eventually(is_kept)


async def test_ratings_are_kept_until_somebody_reviews(product: Client) -> None:
    club, guest = await product.register("organization"), await product.register()
    await product.known(club, guest)
    event_id = await night(product, club, [guest])
    path = f"/organizations/{club.id}/reviews/statistics"
    await until_kept(product, path)
    known = {"If-None-Match": (await product.interactions("GET", path)).headers["etag"]}
    assert (await product.interactions("GET", path, headers=known)).status_code == 304

    review = {"userId": guest.id, "rating": 4, "title": "Bella", "comment": "Ci torno"}
    await product.interactions(
        "POST", f"/events/{event_id}/reviews", json=review, headers=guest.auth
    )
    own = await product.interactions("GET", path, headers=known | guest.auth)
    assert own.json()["averageRating"] == 4

    async def is_told() -> bool:
        return (await product.interactions("GET", path, headers=known)).content == own.content

    await eventually(is_told)


async def test_a_like_and_its_hiding_end_what_this_replica_keeps_at_once(product: Client) -> None:
    club, fan = await product.register("organization"), await product.register()
    await product.known(club, fan)
    path = f"/events/{await night(product, club, status='PUBLISHED')}/likes"
    await until_kept(product, path)
    known = {"If-None-Match": (await product.interactions("GET", path)).headers["etag"]}
    assert (await product.interactions("GET", path, headers=known)).status_code == 304

    for _ in range(CHANGES):
        await product.interactions("DELETE", f"{path}/{fan.id}", headers=fan.auth)
        assert (await product.interactions("GET", path)).json()["totalItems"] == 0
        await product.interactions("POST", path, headers=fan.auth)
        assert (await product.interactions("GET", path, headers=known)).json()["totalItems"] == 1
    for hides in (True, False) * CHANGES:
        body = {"hidesLikes": hides, "hidesAttendance": False}
        await product.interactions("PUT", f"/users/{fan.id}/privacy", json=body, headers=fan.auth)
        assert (fan.id in (await product.interactions("GET", path)).text) != hides


async def test_who_likes_is_kept_until_a_user_or_the_event_changes_elsewhere(
    product: Client,
) -> None:
    club, fan = await product.register("organization"), await product.register()
    await product.known(club, fan)
    event_id = await night(product, club, status="PUBLISHED")
    path = f"/events/{event_id}/likes"
    await product.interactions("POST", path, headers=fan.auth)

    async def names(*, fan_is_named: bool) -> bool:
        return (fan.id in (await product.interactions("GET", path)).text) == fan_is_named

    database = Mongo(product.servers.environment("interactions")["MONGO_URL"], service="test")
    for hides in (True, False):
        await until_kept(product, path)
        await MongoPrivacy(database).hide(fan.id, likes=hides, attendance=False)
        await eventually(partial(names, fan_is_named=not hides))
    await until_kept(product, path)
    await database[EVENTS].update_one({"_id": event_id}, {"$set": {"status": "DRAFT"}})
    await eventually(partial(names, fan_is_named=False))
    await database.close()
