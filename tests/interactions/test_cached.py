"""What guests read often of interactions, on the running product."""

from prometheus_client.parser import text_string_to_metric_families

from client import Client, eventually
from interactions.nights import night


async def hits(product: Client) -> float:
    """Return how many answers came from memory."""
    families = text_string_to_metric_families((await product.interactions("GET", "/metrics")).text)
    samples = [one for family in families if "cache" in family.name for one in family.samples]
    return sum(
        one.value for one in samples if one.name.endswith("_total") and "hit" in one.labels.values()
    )


async def test_ratings_are_kept_until_somebody_reviews(product: Client) -> None:
    club, guest = await product.register("organization"), await product.register()
    await product.known(club, guest)
    event_id = await night(product, club, [guest])
    path, before = f"/organizations/{club.id}/reviews/statistics", await hits(product)

    async def is_kept() -> bool:
        await product.interactions("GET", path)
        return await hits(product) > before

    await eventually(is_kept)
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


async def test_who_likes_is_sent_again_only_after_a_change(product: Client) -> None:
    club, guest = await product.register("organization"), await product.register()
    await product.known(club, guest)
    path = f"/events/{await night(product, club, status='PUBLISHED')}/likes"
    known = {"If-None-Match": (await product.interactions("GET", path)).headers["etag"]}
    assert (await product.interactions("GET", path, headers=known)).status_code == 304
    await product.interactions("POST", path, headers=guest.auth)
    assert (await product.interactions("GET", path, headers=known)).json()["totalItems"] == 1
