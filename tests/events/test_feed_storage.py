"""Tests of feed and user relation storage against a real MongoDB."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import replace

from services.events.application.models import Relation, RelationKind
from services.events.domain.event import Event, Status, first_popularity, naive, with_vote
from services.events.domain.feed import Entry, FeedSignals, Muted, Reason, ReasonCode
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.feeds import (
    FEED_INDEXES,
    MAX_CANDIDATES_PER_QUERY,
    MAX_PER_USER,
    MongoFeeds,
)
from services.events.storage.user_relations import MAX_LIKED, RELATION_INDEXES, MongoUserRelations
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

NOW = datetime.now(UTC).replace(microsecond=0)


def make_event(event_id: str, **fields: object) -> Event:
    date = naive(NOW) + timedelta(days=1)
    event = Event(id=event_id, creator_id="x", status=Status.PUBLISHED, created_at=NOW, date=date)
    return replace(event, **fields)


@pytest.fixture
async def relations(database: Mongo) -> MongoUserRelations:
    await database.ensure_indexes({**INDEXES, **FEED_INDEXES, **RELATION_INDEXES})
    return MongoUserRelations(database)


async def test_relation_keeps_newest_version_in_any_delivery_order(
    relations: MongoUserRelations,
) -> None:
    follows = Relation(RelationKind.FOLLOW, "anna", "club")
    ended = Relation(RelationKind.FOLLOW, "anna", "club", NOW)
    await relations.put(ended, 2)
    await relations.put(follows, 1)
    assert await relations.followed("anna") == []
    await relations.put(follows, 3)
    await relations.put(ended, 2)
    assert await relations.followed("anna") == ["club"]
    await relations.put(Relation(RelationKind.LIKE, "anna", "e", None, ("Rock", "Pub")), 1)
    assert await relations.liked_tags("anna") == ["Rock", "Pub"]


async def test_block_applies_in_both_directions_until_removed(
    relations: MongoUserRelations,
) -> None:
    await relations.put(Relation(RelationKind.BLOCK, "anna", "club"), 1)
    await relations.put(Relation(RelationKind.BLOCK, "bea", "anna"), 1)
    assert sorted(await relations.blocked_ids("anna")) == ["bea", "club"]
    assert await relations.blocked_ids("club") == ["anna"]
    await relations.put(Relation(RelationKind.BLOCK, "anna", "club", NOW), 2)
    assert await relations.blocked_ids("anna") == ["bea"]


async def test_attendance_excludes_ended_events_and_refunded_users(
    relations: MongoUserRelations,
) -> None:
    for user_id, event_id, hours in (("anna", "e", 1), ("bea", "e", 1), ("anna", "over", -1)):
        until = NOW + timedelta(hours=hours)
        await relations.put(Relation(RelationKind.ATTENDANCE, user_id, event_id, until), 1)
    later = NOW + timedelta(hours=1)
    await relations.put(Relation(RelationKind.ATTENDANCE, "carla", "e", later, is_refunded=True), 1)
    assert await relations.attended_or_liked("carla", NOW) == {}
    assert [await relations.refunded(name, NOW) for name in ("carla", "anna")] == [["e"], []]
    going = await relations.attendees_by_event(["anna", "bea", "carla"], NOW)
    assert {key: sorted(ids) for key, ids in going.items()} == {"e": ["anna", "bea"]}


async def test_feeds_can_be_invalidated_and_erasure_removes_user_from_feeds_and_mutes(
    database: Mongo, relations: MongoUserRelations
) -> None:
    feeds = MongoFeeds(database)
    reason = Reason(code=ReasonCode.FRIENDS_GOING, user_ids=("bea",))
    await database["profiles"].insert_one({"_id": "anna"})

    async def latest(origin: tuple[float, float] | None = None) -> str | None:
        version = await feeds.version("anna")
        feed = await feeds.latest("anna", origin, NOW - timedelta(minutes=1), 1, version=version)
        assert feed is None or feed[1] == [Entry("e", (reason,))]
        return feed and feed[0]

    feed_id = await feeds.store("anna", None, NOW, [Entry("e", (reason,)), Entry("f", ())])
    assert await latest() == feed_id
    assert await latest((44.0, 12.0)) is None
    assert await feeds.entries(feed_id, 0, 1) == [Entry("e", (reason,))]
    assert await feeds.entries(feed_id, 2, 1) == []
    await feeds.invalidate("anna")
    assert await latest() is None
    # A build that started before the invalidation finishes after it.
    await feeds.store("anna", None, NOW, [], version=0)
    assert await latest() is None
    feed_id = await feeds.store("anna", None, NOW, [Entry("e", (reason,))], version=1)
    assert await latest() == feed_id
    await feeds.erase("bea")
    assert await feeds.entries(feed_id, 0, 1) is None
    await relations.mute("anna", Muted(("bea", "club")))
    await relations.put(Relation(RelationKind.FOLLOW, "anna", "bea"), 1)
    assert await relations.erase("bea") == 1
    assert await relations.muted("anna") == Muted(("club",))


async def test_feed_candidates_cover_every_reason_and_exclude_past_and_cancelled_events(
    database: Mongo, relations: MongoUserRelations
) -> None:
    del relations
    events = MongoEvents(database)
    high_popularity = first_popularity(NOW)
    for _ in range(9):
        high_popularity = with_vote(high_popularity, NOW)
    far = naive(NOW) + timedelta(days=90)
    stored = {
        make_event("followed", creator_id="club", date=far): 0.0,
        make_event("liked", tags=("Rock",), date=far): 0.0,
        make_event("friends", date=far): 0.0,
        make_event("popular", date=far): high_popularity,
        make_event("over", creator_id="club", date=naive(NOW) - timedelta(days=1)): high_popularity,
        make_event("cancelled", creator_id="club", status=Status.CANCELLED): high_popularity,
        **{
            make_event(f"next {n}", date=naive(NOW) + timedelta(hours=n + 1)): 0.0
            for n in range(90)
        },
    }
    for event, popularity in stored.items():
        await events.insert(event, popularity)
    signals = FeedSignals(
        followed=frozenset({"club"}), tags={"Rock": 1}, going={"friends": ["bea"]}
    )
    candidates, popular = await MongoFeeds(database).candidates(signals, NOW)
    ids = {event.id for event in candidates}
    assert {"followed", "liked", "friends", "popular", "next 0"} <= ids
    assert not {"over", "cancelled"} & ids
    assert popular == {"popular"}


@pytest.mark.parametrize("muted", [(), ("busy",)])
async def test_organization_with_many_events_does_not_crowd_out_other_feed_candidates(
    database: Mongo, relations: MongoUserRelations, muted: tuple[str, ...]
) -> None:
    del relations
    events = MongoEvents(database)
    later = naive(NOW) + timedelta(days=20)
    for number in range(MAX_CANDIDATES_PER_QUERY + 1):
        await events.insert(make_event(f"busy {number}", creator_id="busy"), 0.0)
    for creator in ("followed", "other"):
        await events.insert(make_event(creator, creator_id=creator, date=later), 0.0)
    signals = FeedSignals(followed=frozenset({"busy", "followed"}), muted=Muted(muted))
    candidates, _ = await MongoFeeds(database).candidates(signals, NOW)
    creators = {event.creator_id for event in candidates}
    assert creators == {"followed", "other" if muted else "busy"}


@pytest.mark.usefixtures("relations")
async def test_events_with_muted_tag_do_not_count_towards_candidate_limit(database: Mongo) -> None:
    events = MongoEvents(database)
    for number in range(MAX_CANDIDATES_PER_QUERY):
        await events.insert(make_event(str(number), tags=("Rock",)), 0.0)
    await events.insert(make_event("later", date=naive(NOW) + timedelta(days=20)), 0.0)
    candidates, _ = await MongoFeeds(database).candidates(
        FeedSignals(muted=Muted(tags=("Rock",))), NOW
    )
    assert [event.id for event in candidates] == ["later"]


async def test_liked_tags_come_from_most_recent_likes(relations: MongoUserRelations) -> None:
    likes = [
        Relation(RelationKind.LIKE, "anna", str(n), None, ("Pub",), since=NOW)
        for n in range(MAX_LIKED)
    ]
    likes.append(
        Relation(RelationKind.LIKE, "anna", "e", None, ("Rock",), since=NOW + timedelta(days=1))
    )
    await relations.replace_many([(like, 1) for like in likes])
    assert "Rock" in await relations.liked_tags("anna")


async def test_storing_feed_beyond_user_limit_deletes_oldest(database: Mongo) -> None:
    feeds = MongoFeeds(database)
    others = await feeds.store("bea", None, NOW, [])
    moments = [NOW + timedelta(seconds=number) for number in range(MAX_PER_USER + 1)]
    first, second, *_ = [await feeds.store("anna", None, at, []) for at in moments]
    assert [await feeds.entries(feed_id, 0, 1) for feed_id in (others, first, second)] == [
        [],
        None,
        [],
    ]
