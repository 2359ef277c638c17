"""Property tests of feed ranking, and tests of the feed use cases on in-memory fakes."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from events.test_use_cases import BAND, CLUB, MEDIA, PUBLISHED, Context, as_caller, context
from services.contracts.errors import ForbiddenError, InvalidError, NotFoundError
from services.contracts.messages import (
    BlockCreated,
    BlockDeleted,
    EventDeleted,
    EventPublished,
    EventUpdated,
    FollowCreated,
    FollowDeleted,
    LikeCreated,
    LikeDeleted,
    OrderConfirmed,
    OrderRefunded,
    PrivacyUpdated,
    UserDeleted,
)
from services.contracts.personal_data import Item
from services.events.application.feed import FeedPage
from services.events.domain.event import Event, Location, Status, naive
from services.events.domain.feed import MAX_REASONS, FeedSignals, Muted, ReasonCode, ranked

__all__ = ["context"]
NOW = datetime(2026, 5, 1, 20, tzinfo=UTC)
USER_IDS = ("club", "band", "anna", "bea")
TAGS = ("Party", "Rock", "Pub", "Dinner")
ANNA = as_caller("anna")

user_ids = st.sampled_from(USER_IDS)
tags = st.sampled_from(TAGS)
event_lists = st.lists(
    st.builds(
        Event,
        id=st.integers(0, 30).map(str),
        creator_id=user_ids,
        status=st.sampled_from(Status),
        created_at=st.just(NOW),
        tags=st.lists(tags, unique=True).map(tuple),
        location=st.none() | st.builds(Location, lat=st.floats(43, 45), lon=st.floats(11, 13)),
        date=st.none() | st.integers(-50, 500).map(lambda h: naive(NOW) + timedelta(hours=h)),
    ),
    unique_by=lambda event: event.id,
    max_size=12,
)
feed_signals = st.builds(
    FeedSignals,
    followed=st.frozensets(user_ids),
    tags=st.dictionaries(tags, st.integers(0, 9)),
    going=st.dictionaries(st.integers(0, 30).map(str), st.lists(user_ids, unique=True)),
    popular=st.frozensets(st.integers(0, 30).map(str)),
    origin=st.none() | st.just((44.1, 12.2)),
    muted=st.builds(Muted, st.lists(user_ids).map(tuple), st.lists(tags).map(tuple)),
)


@given(event_lists, feed_signals, st.randoms())
def test_feed_ranking_is_independent_of_input_order(
    events: list[Event], signals: FeedSignals, random: Any
) -> None:
    others = [*events, *events]
    random.shuffle(others)
    assert ranked(others, signals, NOW) == ranked(events, signals, NOW)


@given(event_lists, feed_signals)
def test_feed_contains_each_upcoming_unmuted_event_once(
    events: list[Event], signals: FeedSignals
) -> None:
    shown = [entry.event_id for entry in ranked(events, signals, NOW)]
    wanted = {
        event.id
        for event in events
        if event.status is Status.PUBLISHED
        and event.date is not None
        and event.date > naive(NOW)
        and event.creator_id not in signals.muted.organizations
        and not set(event.tags) & set(signals.muted.tags)
    }
    assert len(shown) == len(wanted)
    assert set(shown) == wanted


@given(event_lists, feed_signals)
def test_feed_reasons_are_limited_sorted_and_consistent_with_signals(
    events: list[Event], signals: FeedSignals
) -> None:
    by_id = {event.id: event for event in events}
    for entry in ranked(events, signals, NOW):
        event = by_id[entry.event_id]
        codes = [reason.code for reason in entry.reasons]
        assert len(codes) <= MAX_REASONS
        assert codes == sorted(codes, key=list(ReasonCode).index)
        for reason in entry.reasons:
            if reason.code is ReasonCode.FOLLOWED_ORGANIZATION:
                assert set(reason.user_ids) == {event.creator_id} <= signals.followed
            if reason.code is ReasonCode.FRIENDS_GOING:
                assert reason.user_ids
                assert set(reason.user_ids) <= set(signals.going[event.id])
            if reason.code is ReasonCode.LIKED_TAGS:
                assert reason.tags
                assert set(reason.tags) <= set(event.tags)


@given(event_lists, feed_signals)
def test_following_organization_never_lowers_rank_of_its_events(
    events: list[Event], signals: FeedSignals
) -> None:
    def ranks(signals: FeedSignals) -> list[int]:
        creators = {event.id: event.creator_id for event in events}
        order = [creators[entry.event_id] for entry in ranked(events, signals, NOW)]
        return [rank for rank, creator in enumerate(order) if creator == "club"]

    wanted = msgspec.structs.replace(signals, followed=signals.followed | {"club"})
    before = ranks(signals)
    after = ranks(wanted)
    assert all(new <= old for old, new in zip(before, after, strict=True))


OPT_IN = PrivacyUpdated(
    user_id="band", hides_likes=False, hides_attendance=False, shows_future_attendance=True
)


def follow(follower: str, followed: str) -> FollowCreated:
    return FollowCreated(
        followed_id=followed, follower_id=follower, follower_name="x", follower_avatar="x"
    )


def like(user_id: str, event_id: str) -> LikeCreated:
    return LikeCreated(
        creator_id="club",
        event_id=event_id,
        event_name="x",
        user_id=user_id,
        user_name="x",
        user_avatar="x",
    )


def reason_codes(page: FeedPage) -> dict[str, list[str]]:
    return {item.event.id: [reason.code.value for reason in item.reasons] for item in page.items}


async def feed(context: Context, **options: Any) -> FeedPage:
    return await context.feed.page(ANNA, 20, **{"origin": None, "cursor": None} | options)


async def test_feed_shows_follow_reason_until_unfollow(context: Context) -> None:
    event_id = await context.create()
    assert reason_codes(await feed(context)) == {event_id: []}
    await context.handle(follow("anna", "club"), version=2)
    assert reason_codes(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
    await context.handle(FollowDeleted(followed_id="club", follower_id="anna"), version=3)
    await context.handle(follow("anna", "club"), version=2)
    assert reason_codes(await feed(context)) == {event_id: []}


@pytest.mark.parametrize("pair", [("anna", "club"), ("club", "anna")])
async def test_block_in_either_direction_hides_events_from_feed(
    context: Context, pair: tuple[str, str]
) -> None:
    event_id = await context.create()
    assert reason_codes(await feed(context)) == {event_id: []}
    blocked = {"blocker_id": pair[0], "blocked_id": pair[1]}
    await context.handle(BlockCreated(**blocked), version=2)
    assert reason_codes(await feed(context)) == {}
    await context.handle(BlockDeleted(**blocked), version=3)
    assert reason_codes(await feed(context)) == {event_id: []}


async def test_friend_who_blocks_user_is_omitted_from_next_feed_page(context: Context) -> None:
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    for _ in range(2):
        event_id = await context.create(replace(PUBLISHED, collaborator_ids=()))
        await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    cursor = (await context.feed.page(ANNA, 1, origin=None, cursor=None)).cursor
    assert list(reason_codes(await feed(context, cursor=cursor)).values()) == [["FRIENDS_GOING"]]
    await context.handle(BlockCreated(blocker_id="band", blocked_id="anna"))
    assert list(reason_codes(await feed(context, cursor=cursor)).values()) == [[]]


async def test_feed_of_deleted_user_raises_not_found(context: Context) -> None:
    """An access token can remain valid for a while after its account is deleted."""
    await context.handle(UserDeleted(id="anna"))
    with pytest.raises(NotFoundError):
        await feed(context)
    with pytest.raises(NotFoundError):
        await context.feed.mute(ANNA, [], ["Karaoke"])


async def test_published_event_appears_in_own_feed_immediately_and_in_others_after_a_minute(
    context: Context,
) -> None:
    await context.feed.page(CLUB, 20, origin=None, cursor=None)
    assert reason_codes(await feed(context)) == {}
    event_id = await context.create()
    (published,) = [
        sent for sent in context.outbox.sent if isinstance(sent.message, EventPublished)
    ]
    await context.handle(published.message)
    own_page = await context.feed.page(CLUB, 20, origin=None, cursor=None)
    assert reason_codes(own_page) == {event_id: []}
    assert reason_codes(await feed(context)) == {}
    context.clock.advance(minutes=1)
    assert reason_codes(await feed(context)) == {event_id: []}


async def test_feed_recommends_tags_of_liked_events(context: Context) -> None:
    liked = await context.create(replace(PUBLISHED, tags=("Rock",)))
    other = await context.create(replace(PUBLISHED, tags=("Rock", "Pub")), BAND)
    await context.handle(like("anna", liked))
    assert reason_codes(await feed(context))[other] == ["LIKED_TAGS"]
    await context.handle(LikeDeleted(event_id=liked, user_id="anna"), version=2)
    assert reason_codes(await feed(context))[other] == []


async def test_repeated_like_and_unlike_leaves_popularity_unchanged(context: Context) -> None:
    event_id = await context.create()
    before = await context.popularity(event_id)
    for version in range(1, 120, 2):
        await context.handle(like("anna", event_id), version=version)
        await context.handle(LikeDeleted(event_id=event_id, user_id="anna"), version=version + 1)
    assert await context.popularity(event_id) == pytest.approx(before, abs=1e-6)
    await context.handle(like("anna", event_id), version=121)
    assert await context.popularity(event_id) > before + 0.5


async def test_friend_hiding_attendance_is_omitted_from_stored_feed(context: Context) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    before = await feed(context)
    assert reason_codes(before) == {event_id: ["FOLLOWED_ORGANIZATION", "FRIENDS_GOING"]}
    hides = PrivacyUpdated(user_id="band", hides_likes=False, hides_attendance=True)
    await context.handle(hides)
    assert reason_codes(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
    context.clock.advance(minutes=2)
    assert reason_codes(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}


@pytest.mark.parametrize("arrivals", [(0, 1, 2), (0, 2, 1), (2, 0, 1)])
async def test_friend_who_buys_again_after_refund_counts_as_attending(
    context: Context, arrivals: tuple[int, ...]
) -> None:
    ids: Any = {"event_id": await context.create(), "user_id": "band"}
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    messages = [
        (OrderConfirmed(order_id="first", **ids), 2),
        (OrderRefunded(order_id="first", keeps_tickets=False, **ids), 3),
        (OrderConfirmed(order_id="second", **ids), 2),
    ]
    for second in arrivals:
        await context.handle(*messages[second], second=second)
    assert "FRIENDS_GOING" in reason_codes(await feed(context))[ids["event_id"]]


async def test_refunded_friend_does_not_count_as_attending_after_event_update(
    context: Context,
) -> None:
    ids: Any = {"event_id": await context.create(), "user_id": "band", "order_id": "o"}
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(**ids))
    await context.handle(OrderRefunded(keeps_tickets=False, **ids), second=1)
    await context.handle(EventUpdated(event_id=ids["event_id"], status="PUBLISHED"))
    assert "FRIENDS_GOING" not in reason_codes(await feed(context))[ids["event_id"]]


async def test_friend_still_counts_as_attending_after_postponement(
    context: Context,
) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    later = replace(PUBLISHED, date=(PUBLISHED.date or NOW) + timedelta(days=7))
    await context.use_cases.update(CLUB, event_id, later)
    (message,) = [
        sent.message for sent in context.outbox.sent if isinstance(sent.message, EventUpdated)
    ]
    await context.handle(message)
    context.clock.advance(days=(PUBLISHED.date or NOW).day - NOW.day + 3)
    assert "FRIENDS_GOING" in reason_codes(await feed(context))[event_id]


async def test_feed_pagination_is_stable_and_skips_cancelled_events(context: Context) -> None:
    ids = [
        await context.create(replace(PUBLISHED, date=(PUBLISHED.date or NOW) + timedelta(days=day)))
        for day in range(5)
    ]
    first = await context.feed.page(ANNA, 2, origin=None, cursor=None)
    await context.use_cases.delete(CLUB, ids[2])
    await context.create()
    second = await context.feed.page(ANNA, 2, origin=None, cursor=first.cursor)
    shown = [item.event.id for page in (first, second) for item in page.items]
    assert shown == [ids[0], ids[1], ids[3], ids[4]]
    assert second.cursor is None
    with pytest.raises(InvalidError, match="cursor"):
        await context.feed.page(BAND, 2, origin=None, cursor=first.cursor)
    await context.feed.feeds.erase("anna")
    with pytest.raises(InvalidError, match="cursor: expired"):
        await context.feed.page(ANNA, 2, origin=None, cursor=first.cursor)


async def test_first_feed_page_loads_only_one_page_of_events(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    for _ in range(5):
        await context.create()
    get_many = AsyncMock(wraps=context.events.get_many)
    monkeypatch.setattr(context.events, "get_many", get_many)
    page = await context.feed.page(ANNA, 2, origin=None, cursor=None)
    assert (len(page.items), page.cursor is None) == (2, False)
    assert [len(call.args[0]) for call in get_many.call_args_list] == [3]


async def test_mute_applies_to_feed_immediately(context: Context) -> None:
    event_id = await context.create(replace(PUBLISHED, tags=("Rock",)))
    other = await context.create(PUBLISHED, BAND)
    assert set(reason_codes(await feed(context))) == {event_id, other}
    assert await context.feed.mute(ANNA, ["band"], ["rock"]) == Muted(("band",), ("Rock",))
    assert reason_codes(await feed(context)) == {}
    assert await context.feed.muted(ANNA) == Muted(("band",), ("Rock",))


async def test_mute_applies_to_next_page_of_stored_feed(context: Context) -> None:
    dates = [(PUBLISHED.date or NOW) + timedelta(days=day) for day in range(3)]
    tags = (("Jazz",), ("Rock",), ("Jazz",))
    ids = [
        await context.create(replace(PUBLISHED, date=at, tags=tag))
        for at, tag in zip(dates, tags, strict=True)
    ]
    first = await context.feed.page(ANNA, 1, origin=None, cursor=None)
    assert [item.event.id for item in first.items] == ids[:1]
    await context.feed.mute(ANNA, [], ["rock"])
    second = await context.feed.page(ANNA, 1, origin=None, cursor=first.cursor)
    assert [item.event.id for item in second.items] == ids[2:]


@pytest.mark.parametrize(
    ("organizations", "tags", "error_message"),
    [
        (["nobody"], [], "organizations: no user nobody"),
        ([], ["Polka"], "tags: there is no tag Polka"),
        (["club"] * 501, [], "organizations: at most 500"),
    ],
)
async def test_muting_unknown_or_too_many_values_is_rejected(
    context: Context, organizations: list[str], tags: list[str], error_message: str
) -> None:
    with pytest.raises(InvalidError, match=error_message):
        await context.feed.mute(ANNA, organizations, tags)


async def test_feed_request_by_service_is_forbidden(context: Context) -> None:
    with pytest.raises(ForbiddenError):
        await context.feed.page(MEDIA, 2, origin=None, cursor=None)


async def test_follows_and_likes_are_erased_with_their_target(context: Context) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(like("anna", event_id))
    await context.handle(EventDeleted(event_id=event_id))
    await context.handle(UserDeleted(id="band"))
    await context.handle(follow("anna", "band"), version=5)
    lines = [line async for line in context.user_data.export("anna")]
    items = [line.value for line in lines if isinstance(line, Item)]
    assert not any({"follow", "like"} & item.keys() for item in items)


async def test_friend_without_opt_in_is_not_shown_as_attending(context: Context) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    assert reason_codes(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
