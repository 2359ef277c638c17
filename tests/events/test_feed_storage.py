"""What feeds are made of, in a real database."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import replace

from services.events.application.ports import Tie, TieKind
from services.events.domain.event import Event, Status, first_popularity, naive, with_vote
from services.events.domain.feed import Code, Entry, Muted, Reason, Taste
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.feeds import FEED_INDEXES, MAX_OF_EACH, MAX_PER_USER, MongoFeeds
from services.events.storage.tastes import MAX_LIKED, TASTE_INDEXES, MongoTastes
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

NOW = datetime.now(UTC).replace(microsecond=0)


def night(event_id: str, **fields: object) -> Event:
    date = naive(NOW) + timedelta(days=1)
    event = Event(id=event_id, creator_id="x", status=Status.PUBLISHED, created_at=NOW, date=date)
    return replace(event, **fields)


@pytest.fixture
async def tastes(database: Mongo) -> MongoTastes:
    await database.ensure_indexes({**INDEXES, **FEED_INDEXES, **TASTE_INDEXES})
    return MongoTastes(database)


async def test_the_newest_version_of_a_tie_counts_in_whatever_order_it_is_told(
    tastes: MongoTastes,
) -> None:
    follows = Tie(TieKind.FOLLOW, "anna", "club")
    ended = Tie(TieKind.FOLLOW, "anna", "club", NOW)
    await tastes.put(ended, 2)
    await tastes.put(follows, 1)
    assert await tastes.followed("anna") == []
    await tastes.put(follows, 3)
    await tastes.put(ended, 2)
    assert await tastes.followed("anna") == ["club"]
    await tastes.put(Tie(TieKind.LIKE, "anna", "e", None, ("Rock", "Pub")), 1)
    assert await tastes.liked_tags("anna") == ["Rock", "Pub"]


async def test_a_block_counts_for_both_until_it_ends(tastes: MongoTastes) -> None:
    await tastes.put(Tie(TieKind.BLOCK, "anna", "club"), 1)
    await tastes.put(Tie(TieKind.BLOCK, "bea", "anna"), 1)
    assert sorted(await tastes.apart("anna")) == ["bea", "club"]
    assert await tastes.apart("club") == ["anna"]
    await tastes.put(Tie(TieKind.BLOCK, "anna", "club", NOW), 2)
    assert await tastes.apart("anna") == ["bea"]


async def test_who_goes_is_told_until_the_night_is_over(tastes: MongoTastes) -> None:
    for user_id, event_id, hours in (("anna", "e", 1), ("bea", "e", 1), ("anna", "over", -1)):
        until = NOW + timedelta(hours=hours)
        await tastes.put(Tie(TieKind.ATTENDANCE, user_id, event_id, until), 1)
    later = NOW + timedelta(hours=1)
    await tastes.put(Tie(TieKind.ATTENDANCE, "carla", "e", later, is_refunded=True), 1)
    assert await tastes.nights("carla", NOW) == {}
    assert [await tastes.refunded(name, NOW) for name in ("carla", "anna")] == [["e"], []]
    going = await tastes.going(["anna", "bea", "carla"], NOW)
    assert {key: sorted(ids) for key, ids in going.items()} == {"e": ["anna", "bea"]}


async def test_nobody_who_left_is_in_a_feed_or_muted(database: Mongo, tastes: MongoTastes) -> None:
    feeds = MongoFeeds(database)
    why = Reason(code=Code.FRIENDS_GOING, user_ids=("bea",))

    async def latest(here: tuple[float, float] | None = None) -> str | None:
        found = await feeds.latest("anna", here, NOW - timedelta(minutes=1), 1)
        assert found is None or found[1] == [Entry("e", (why,))]
        return found and found[0]

    feed_id = await feeds.store("anna", None, NOW, [Entry("e", (why,)), Entry("f", ())])
    assert await latest() == feed_id
    assert await latest((44.0, 12.0)) is None
    assert await feeds.entries(feed_id, 0, 1) == [Entry("e", (why,))]
    assert await feeds.entries(feed_id, 2, 1) == []
    await feeds.outdate("anna")
    assert await latest() is None
    feed_id = await feeds.store("anna", None, NOW, [Entry("e", (why,))])
    await feeds.outdate_all(NOW - timedelta(seconds=1))
    assert await latest() == feed_id
    await feeds.outdate_all(NOW)
    assert await latest() is None
    await feeds.forget("bea")
    assert await feeds.entries(feed_id, 0, 1) is None
    await tastes.mute("anna", Muted(("bea", "club")))
    await tastes.put(Tie(TieKind.FOLLOW, "anna", "bea"), 1)
    assert await tastes.forget("bea") == 1
    assert await tastes.muted("anna") == Muted(("club",))


async def test_candidates_come_for_each_reason_and_only_what_is_to_come(
    database: Mongo, tastes: MongoTastes
) -> None:
    del tastes
    events = MongoEvents(database)
    loved = first_popularity(NOW)
    for _ in range(9):
        loved = with_vote(loved, NOW)
    far = naive(NOW) + timedelta(days=90)
    stored = {
        night("followed", creator_id="club", date=far): 0.0,
        night("liked", tags=("Rock",), date=far): 0.0,
        night("friends", date=far): 0.0,
        night("popular", date=far): loved,
        night("over", creator_id="club", date=naive(NOW) - timedelta(days=1)): loved,
        night("cancelled", creator_id="club", status=Status.CANCELLED): loved,
        **{night(f"next {n}", date=naive(NOW) + timedelta(hours=n + 1)): 0.0 for n in range(90)},
    }
    for event, popularity in stored.items():
        await events.insert(event, popularity)
    taste = Taste(followed=frozenset({"club"}), tags={"Rock": 1}, going={"friends": ["bea"]})
    found, popular = await MongoFeeds(database).candidates(taste, NOW)
    ids = {event.id for event in found}
    assert {"followed", "liked", "friends", "popular", "next 0"} <= ids
    assert not {"over", "cancelled"} & ids
    assert popular == {"popular"}


@pytest.mark.parametrize("muted", [(), ("busy",)])
async def test_an_organization_with_many_nights_leaves_room_for_others(
    database: Mongo, tastes: MongoTastes, muted: tuple[str, ...]
) -> None:
    del tastes
    events = MongoEvents(database)
    later = naive(NOW) + timedelta(days=20)
    for number in range(MAX_OF_EACH + 1):
        await events.insert(night(f"busy {number}", creator_id="busy"), 0.0)
    for maker in ("followed", "other"):
        await events.insert(night(maker, creator_id=maker, date=later), 0.0)
    taste = Taste(followed=frozenset({"busy", "followed"}), muted=Muted(muted))
    found, _ = await MongoFeeds(database).candidates(taste, NOW)
    makers = {event.creator_id for event in found}
    assert makers == {"followed", "other" if muted else "busy"}


@pytest.mark.usefixtures("tastes")
async def test_a_muted_tag_leaves_room_for_others(database: Mongo) -> None:
    events = MongoEvents(database)
    for number in range(MAX_OF_EACH):
        await events.insert(night(str(number), tags=("Rock",)), 0.0)
    await events.insert(night("later", date=naive(NOW) + timedelta(days=20)), 0.0)
    found, _ = await MongoFeeds(database).candidates(Taste(muted=Muted(tags=("Rock",))), NOW)
    assert [event.id for event in found] == ["later"]


async def test_the_last_likes_make_a_taste(tastes: MongoTastes) -> None:
    likes = [Tie(TieKind.LIKE, "anna", str(n), None, ("Pub",), since=NOW) for n in range(MAX_LIKED)]
    likes.append(Tie(TieKind.LIKE, "anna", "e", None, ("Rock",), since=NOW + timedelta(days=1)))
    await tastes.replace_many([(like, 1) for like in likes])
    assert "Rock" in await tastes.liked_tags("anna")


async def test_only_the_last_feeds_of_a_user_are_kept(database: Mongo) -> None:
    feeds = MongoFeeds(database)
    others = await feeds.store("bea", None, NOW, [])
    moments = [NOW + timedelta(seconds=number) for number in range(MAX_PER_USER + 1)]
    first, second, *_ = [await feeds.store("anna", None, at, []) for at in moments]
    assert [await feeds.entries(one, 0, 1) for one in (others, first, second)] == [[], None, []]
