"""The feed: its order and its reasons as pure functions, and its use cases on fakes."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from events.test_use_cases import BAND, CLUB, MEDIA, NIGHT, Context, as_caller, context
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
from services.events.domain.feed import MAX_REASONS, Code, Muted, Taste, ranked

__all__ = ["context"]
NOW = datetime(2026, 5, 1, 20, tzinfo=UTC)
PEOPLE = ("club", "band", "anna", "bea")
TAGS = ("Party", "Rock", "Pub", "Dinner")
ANNA = as_caller("anna")

people = st.sampled_from(PEOPLE)
tags = st.sampled_from(TAGS)
nights = st.lists(
    st.builds(
        Event,
        id=st.integers(0, 30).map(str),
        creator_id=people,
        status=st.sampled_from(Status),
        created_at=st.just(NOW),
        tags=st.lists(tags, unique=True).map(tuple),
        location=st.none() | st.builds(Location, lat=st.floats(43, 45), lon=st.floats(11, 13)),
        date=st.none() | st.integers(-50, 500).map(lambda h: naive(NOW) + timedelta(hours=h)),
    ),
    unique_by=lambda event: event.id,
    max_size=12,
)
tastes = st.builds(
    Taste,
    followed=st.frozensets(people),
    tags=st.dictionaries(tags, st.integers(0, 9)),
    going=st.dictionaries(st.integers(0, 30).map(str), st.lists(people, unique=True)),
    popular=st.frozensets(st.integers(0, 30).map(str)),
    here=st.none() | st.just((44.1, 12.2)),
    muted=st.builds(Muted, st.lists(people).map(tuple), st.lists(tags).map(tuple)),
)


@given(nights, tastes, st.randoms())
def test_the_order_does_not_depend_on_where_nights_come_from(
    events: list[Event], taste: Taste, random: Any
) -> None:
    others = [*events, *events]
    random.shuffle(others)
    assert ranked(others, taste, NOW) == ranked(events, taste, NOW)


@given(nights, tastes)
def test_a_feed_has_what_is_to_come_and_not_muted_once_each(
    events: list[Event], taste: Taste
) -> None:
    shown = [entry.event_id for entry in ranked(events, taste, NOW)]
    wanted = {
        event.id
        for event in events
        if event.status is Status.PUBLISHED
        and event.date is not None
        and event.date > naive(NOW)
        and event.creator_id not in taste.muted.organizations
        and not set(event.tags) & set(taste.muted.tags)
    }
    assert len(shown) == len(wanted)
    assert set(shown) == wanted


@given(nights, tastes)
def test_reasons_are_few_true_and_about_something(events: list[Event], taste: Taste) -> None:
    by_id = {event.id: event for event in events}
    for entry in ranked(events, taste, NOW):
        event = by_id[entry.event_id]
        codes = [reason.code for reason in entry.reasons]
        assert len(codes) <= MAX_REASONS
        assert codes == sorted(codes, key=list(Code).index)
        for reason in entry.reasons:
            if reason.code is Code.FOLLOWED_ORGANIZATION:
                assert set(reason.user_ids) == {event.creator_id} <= taste.followed
            if reason.code is Code.FRIENDS_GOING:
                assert reason.user_ids
                assert set(reason.user_ids) <= set(taste.going[event.id])
            if reason.code is Code.LIKED_TAGS:
                assert reason.tags
                assert set(reason.tags) <= set(event.tags)


@given(nights, tastes)
def test_to_follow_somebody_never_puts_their_nights_further_down(
    events: list[Event], taste: Taste
) -> None:
    def places(taste: Taste) -> list[int]:
        made_by = {event.id: event.creator_id for event in events}
        order = [made_by[entry.event_id] for entry in ranked(events, taste, NOW)]
        return [place for place, maker in enumerate(order) if maker == "club"]

    wanted = msgspec.structs.replace(taste, followed=taste.followed | {"club"})
    before = places(taste)
    after = places(wanted)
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


def why(page: FeedPage) -> dict[str, list[str]]:
    return {item.event.id: [reason.code.value for reason in item.reasons] for item in page.items}


async def feed(context: Context, **options: Any) -> FeedPage:
    return await context.feed.page(ANNA, 20, **{"here": None, "cursor": None} | options)


async def test_a_feed_says_whom_one_follows_until_one_does_no_longer(context: Context) -> None:
    event_id = await context.create()
    assert why(await feed(context)) == {event_id: []}
    await context.handle(follow("anna", "club"), version=2)
    assert why(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
    await context.handle(FollowDeleted(followed_id="club", follower_id="anna"), version=3)
    await context.handle(follow("anna", "club"), version=2)
    assert why(await feed(context)) == {event_id: []}


@pytest.mark.parametrize("pair", [("anna", "club"), ("club", "anna")])
async def test_a_block_keeps_both_out_of_each_others_feeds(
    context: Context, pair: tuple[str, str]
) -> None:
    event_id = await context.create()
    assert why(await feed(context)) == {event_id: []}
    blocked = {"blocker_id": pair[0], "blocked_id": pair[1]}
    await context.handle(BlockCreated(**blocked), version=2)
    assert why(await feed(context)) == {}
    await context.handle(BlockDeleted(**blocked), version=3)
    assert why(await feed(context)) == {event_id: []}


async def test_who_blocks_the_reader_is_not_named_on_the_next_page(context: Context) -> None:
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    for _ in range(2):
        event_id = await context.create(replace(NIGHT, collaborator_ids=()))
        await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    cursor = (await context.feed.page(ANNA, 1, here=None, cursor=None)).cursor
    assert list(why(await feed(context, cursor=cursor)).values()) == [["FRIENDS_GOING"]]
    await context.handle(BlockCreated(blocker_id="band", blocked_id="anna"))
    assert list(why(await feed(context, cursor=cursor)).values()) == [[]]


async def test_who_has_left_has_no_feed(context: Context) -> None:
    """Their token may be good for some time."""
    await context.handle(UserDeleted(id="anna"))
    with pytest.raises(NotFoundError):
        await feed(context)
    with pytest.raises(NotFoundError):
        await context.feed.mute(ANNA, [], ["Karaoke"])


async def test_a_night_is_in_the_feed_once_it_is_published(context: Context) -> None:
    assert why(await feed(context)) == {}
    event_id = await context.create()
    (published,) = [one for one in context.outbox.sent if isinstance(one.message, EventPublished)]
    await context.handle(published.message)
    assert why(await feed(context)) == {event_id: []}


async def test_a_feed_learns_from_likes_which_nights_please(context: Context) -> None:
    liked = await context.create(replace(NIGHT, tags=("Rock",)))
    other = await context.create(replace(NIGHT, tags=("Rock", "Pub")), BAND)
    await context.handle(like("anna", liked))
    assert why(await feed(context))[other] == ["LIKED_TAGS"]
    await context.handle(LikeDeleted(event_id=liked, user_id="anna"), version=2)
    assert why(await feed(context))[other] == []


async def test_a_like_that_was_taken_back_makes_no_night_popular(context: Context) -> None:
    event_id = await context.create()
    before = await context.popularity(event_id)
    for version in range(1, 120, 2):
        await context.handle(like("anna", event_id), version=version)
        await context.handle(LikeDeleted(event_id=event_id, user_id="anna"), version=version + 1)
    assert await context.popularity(event_id) == pytest.approx(before, abs=1e-6)
    await context.handle(like("anna", event_id), version=121)
    assert await context.popularity(event_id) > before + 0.5


async def test_friends_who_hide_are_not_named_even_in_a_feed_of_before(context: Context) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    before = await feed(context)
    assert why(before) == {event_id: ["FOLLOWED_ORGANIZATION", "FRIENDS_GOING"]}
    hides = PrivacyUpdated(user_id="band", hides_likes=False, hides_attendance=True)
    await context.handle(hides)
    assert why(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
    context.clock.advance(minutes=2)
    assert why(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}


@pytest.mark.parametrize("arrivals", [(0, 1, 2), (0, 2, 1), (2, 0, 1)])
async def test_who_was_paid_back_and_buys_again_goes(
    context: Context, arrivals: tuple[int, ...]
) -> None:
    ids: Any = {"event_id": await context.create(), "user_id": "band"}
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    told = [
        (OrderConfirmed(order_id="first", **ids), 2),
        (OrderRefunded(order_id="first", keeps_tickets=False, **ids), 3),
        (OrderConfirmed(order_id="second", **ids), 2),
    ]
    for second in arrivals:
        await context.handle(*told[second], second=second)
    assert "FRIENDS_GOING" in why(await feed(context))[ids["event_id"]]


async def test_who_was_paid_back_does_not_go_also_after_the_night_was_moved(
    context: Context,
) -> None:
    ids: Any = {"event_id": await context.create(), "user_id": "band", "order_id": "o"}
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(**ids))
    await context.handle(OrderRefunded(keeps_tickets=False, **ids), second=1)
    await context.handle(EventUpdated(event_id=ids["event_id"], status="PUBLISHED"))
    assert "FRIENDS_GOING" not in why(await feed(context))[ids["event_id"]]


async def test_friends_go_to_a_night_until_it_ends_also_after_it_was_postponed(
    context: Context,
) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OPT_IN)
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    later = replace(NIGHT, date=(NIGHT.date or NOW) + timedelta(days=7))
    await context.use_cases.update(CLUB, event_id, later)
    (told,) = [one.message for one in context.outbox.sent if isinstance(one.message, EventUpdated)]
    await context.handle(told)
    context.clock.advance(days=(NIGHT.date or NOW).day - NOW.day + 3)
    assert "FRIENDS_GOING" in why(await feed(context))[event_id]


async def test_pages_are_of_one_feed_without_what_was_cancelled(context: Context) -> None:
    ids = [
        await context.create(replace(NIGHT, date=(NIGHT.date or NOW) + timedelta(days=day)))
        for day in range(5)
    ]
    first = await context.feed.page(ANNA, 2, here=None, cursor=None)
    await context.use_cases.delete(CLUB, ids[2])
    await context.create()
    second = await context.feed.page(ANNA, 2, here=None, cursor=first.cursor)
    shown = [item.event.id for page in (first, second) for item in page.items]
    assert shown == [ids[0], ids[1], ids[3], ids[4]]
    assert second.cursor is None
    with pytest.raises(InvalidError, match="cursor"):
        await context.feed.page(BAND, 2, here=None, cursor=first.cursor)
    await context.feed.feeds.forget("anna")
    with pytest.raises(InvalidError, match="no longer kept"):
        await context.feed.page(ANNA, 2, here=None, cursor=first.cursor)


async def test_the_first_page_of_a_new_feed_reads_only_its_own_events(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    for _ in range(5):
        await context.create()
    get_many = AsyncMock(wraps=context.events.get_many)
    monkeypatch.setattr(context.events, "get_many", get_many)
    page = await context.feed.page(ANNA, 2, here=None, cursor=None)
    assert (len(page.items), page.cursor is None) == (2, False)
    assert [len(call.args[0]) for call in get_many.call_args_list] == [3]


async def test_what_is_muted_is_left_out_at_once(context: Context) -> None:
    event_id = await context.create(replace(NIGHT, tags=("Rock",)))
    other = await context.create(NIGHT, BAND)
    assert set(why(await feed(context))) == {event_id, other}
    assert await context.feed.mute(ANNA, ["band"], ["rock"]) == Muted(("band",), ("Rock",))
    assert why(await feed(context)) == {}
    assert await context.feed.muted(ANNA) == Muted(("band",), ("Rock",))


async def test_what_is_muted_is_left_out_of_the_next_page_too(context: Context) -> None:
    dates = [(NIGHT.date or NOW) + timedelta(days=day) for day in range(3)]
    tags = (("Jazz",), ("Rock",), ("Jazz",))
    ids = [
        await context.create(replace(NIGHT, date=at, tags=tag))
        for at, tag in zip(dates, tags, strict=True)
    ]
    first = await context.feed.page(ANNA, 1, here=None, cursor=None)
    assert [item.event.id for item in first.items] == ids[:1]
    await context.feed.mute(ANNA, [], ["rock"])
    second = await context.feed.page(ANNA, 1, here=None, cursor=first.cursor)
    assert [item.event.id for item in second.items] == ids[2:]


@pytest.mark.parametrize(
    ("organizations", "tags", "words"),
    [
        (["nobody"], [], "organizations: no user nobody"),
        ([], ["Polka"], "tags: there is no tag Polka"),
        (["club"] * 501, [], "organizations: at most 500"),
    ],
)
async def test_only_what_there_is_can_be_muted(
    context: Context, organizations: list[str], tags: list[str], words: str
) -> None:
    with pytest.raises(InvalidError, match=words):
        await context.feed.mute(ANNA, organizations, tags)


async def test_a_service_has_no_feed(context: Context) -> None:
    with pytest.raises(ForbiddenError):
        await context.feed.page(MEDIA, 2, here=None, cursor=None)


async def test_nothing_ties_anybody_to_who_left_or_what_is_gone(context: Context) -> None:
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


async def test_friend_without_opt_in_is_not_named(context: Context) -> None:
    event_id = await context.create()
    await context.handle(follow("anna", "band"))
    await context.handle(OrderConfirmed(order_id="o", event_id=event_id, user_id="band"))
    assert why(await feed(context)) == {event_id: ["FOLLOWED_ORGANIZATION"]}
