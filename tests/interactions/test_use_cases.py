"""Use cases and message handlers of the interactions service, tested with fakes."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import date, timedelta
from functools import partial
from typing import Literal
from unittest.mock import AsyncMock

import pytest

from fakes import Clock, Database, Intents, Outbox, Replica, Restrictions, SingleMemberGroups
from interactions.fakes import Insights, Privacy, PurchaseTimes, Relation, Reviews
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    RefusedError,
)
from services.contracts.messages import (
    ActionAudited,
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
    EventPublished,
    EventUpdated,
    LikeCreated,
    Message,
    OrderConfirmed,
    OrderRefunded,
    UserCreated,
    UserDeleted,
    UserErased,
)
from services.contracts.personal_data import Item
from services.interactions import domain, messaging
from services.interactions.app import build_use_cases
from services.interactions.application.attendance import ParticipationFilter
from services.interactions.application.ports import PageViews, Suggestions
from services.interactions.application.reviews import ReviewContent
from services.interactions.application.transactions import Transactions
from services.interactions.domain import Day, Event, User
from services.interactions.storage.stores import Stores
from services.kit.chunked_job import ChunkedJob
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure
from services.kit.http.paging import Window
from services.kit.http.report_parameters import parse_days
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery

USER_IDS = ("club", "band", "anna", "bruno")
ALL = Window(100, 0)
REVIEW = ReviewContent(5, "Bella serata", "Da rifare")


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB, BAND, ANNA, BRUNO = map(as_caller, USER_IDS)


class Context:
    """The interactions service wired to in-memory fakes."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        events: Replica[Event] = Replica(self.database)
        users: Replica[User] = Replica(self.database)
        reviews = Reviews(self.database)
        likes = Relation[Literal["likes"]](self.database, "likes", events, "likes")
        attendance = Relation[Literal["attendance"]](
            self.database, "attendance", events, "participants"
        )
        follows = Relation[Literal["follows"]](self.database, "follows", users, "followers")
        self.stores = Stores(
            events=events,
            users=users,
            reviews=reviews,
            insights=Insights(
                events, {"likes": likes, "participants": attendance, "followers": follows}, reviews
            ),
            # test_page_views.py tests page views on a real database.
            page_views=AsyncMock(PageViews),
            privacy=Privacy(users),
            # test_suggestions.py tests suggestions on a real database.
            suggestions=AsyncMock(Suggestions),
            likes=likes,
            attendance=attendance,
            purchase_times=PurchaseTimes(self.database),
            follows=follows,
            blocks=Relation(self.database, "blocks", users),
            restrictions=Restrictions(),
            outbox=self.outbox,
            transactions=Transactions(
                single=self.database.transaction,
                grouped=SingleMemberGroups(self.database.transaction),
            ),
        )
        use_cases = build_use_cases(self.stores, self.clock)
        self.likes = use_cases.likes
        self.follows = use_cases.follows
        self.reviews = use_cases.reviews
        self.attendance = use_cases.attendance
        self.privacy = use_cases.privacy
        self.data = use_cases.user_data
        self.insights = use_cases.insights
        self.erasure = Erasure(
            "interactions",
            self.data,
            tombstones=users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        event_erasure = ChunkedJob(
            EVENT_ERASURE, self.data.erase_event, self.intents, self.database.transaction
        )
        self._handlers = messaging.subscriptions.handlers(
            messaging.UseCases(
                events,
                users,
                self.attendance,
                self.insights,
                self.erasure,
                event_erasure,
                self.stores.restrictions,
            )
        )

    async def consume(self, message: Message, version: int = 1) -> None:
        """Handle a message as the consumer does."""
        self.clock.advance(seconds=1)
        delivery = Delivery("m", "k", version, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def bought(self, event_id: str, *user_ids: str) -> None:
        for user_id in user_ids:
            await self.consume(OrderConfirmed(order_id="o", user_id=user_id, event_id=event_id))


def _registered(name: str) -> UserCreated:
    return UserCreated(
        id=name, username=name, name=name.title(), email="", avatar=f"{name}.jpg", role="member"
    )


@pytest.fixture
async def context() -> Context:
    service = Context()
    for name in USER_IDS:
        await service.consume(_registered(name))
    for name, status in (("past", "COMPLETED"), ("next", "PUBLISHED"), ("plan", "DRAFT")):
        collaborator_ids = ["band"]
        title = f"Notte {name}"
        await service.consume(
            EventCreated(
                event_id=name,
                creator_id="club",
                collaborator_ids=collaborator_ids,
                status=status,  # type: ignore[arg-type]
                name=title,
            )
        )
    await service.bought("past", "anna", "bruno")
    return service


Action = Callable[[Context], Awaitable[object]]
REJECTED: list[tuple[str, type[RefusedError], Action]] = [
    ("liking an unknown event", NotFoundError, lambda c: c.likes.like(ANNA, "x")),
    ("a like of a draft", NotFoundError, lambda c: c.likes.like(ANNA, "plan")),
    ("unliking without a like", NotFoundError, lambda c: c.likes.unlike(ANNA, "next", "anna")),
    ("unliking as another user", ForbiddenError, lambda c: c.likes.unlike(ANNA, "next", "bruno")),
    ("a draft's likes", NotFoundError, lambda c: c.likes.list_for_event("plan", ALL)),
    (
        "a draft's participants",
        NotFoundError,
        lambda c: c.attendance.list_for_event(None, "plan", ALL),
    ),
    ("a draft's reviews", NotFoundError, lambda c: c.reviews.list_for_event("plan", None, ALL)),
    (
        "another's insights",
        ForbiddenError,
        lambda c: c.insights.get_statistics(BAND, "club", [date.max], ALL),
    ),
    ("following oneself", ConflictError, lambda c: c.follows.follow(ANNA, "anna", "anna")),
    ("following an unknown user", NotFoundError, lambda c: c.follows.follow(ANNA, "anna", "x")),
    ("following for another", ForbiddenError, lambda c: c.follows.follow(ANNA, "bruno", "club")),
    (
        "unfollowing without a follow",
        NotFoundError,
        lambda c: c.follows.unfollow(ANNA, "anna", "x"),
    ),
    ("blocking oneself", ConflictError, lambda c: c.follows.block(ANNA, "anna", "anna")),
    ("blocking an unknown user", NotFoundError, lambda c: c.follows.block(ANNA, "anna", "x")),
    ("another's blocks", ForbiddenError, lambda c: c.follows.blocked(ANNA, "bruno", ALL)),
    ("another's settings", ForbiddenError, lambda c: c.privacy.get(ANNA, "bruno")),
    (
        "a review before the end",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "next", "anna", REVIEW),
    ),
    (
        "a review of one's own event",
        InvalidError,
        lambda c: c.reviews.create(BAND, "past", "band", REVIEW),
    ),
    ("another's review", ForbiddenError, lambda c: c.reviews.create(ANNA, "past", "bruno", REVIEW)),
    (
        "six stars",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "past", "anna", ReviewContent(6, "x", None)),
    ),
    (
        "no title",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "past", "anna", ReviewContent(5, " ", None)),
    ),
    ("no review to reply to", NotFoundError, lambda c: c.reviews.reply(CLUB, "past", "anna", "x")),
]


@pytest.mark.parametrize(
    ("kind", "action"), [row[1:] for row in REJECTED], ids=[r[0] for r in REJECTED]
)
async def test_rejected_action_publishes_no_message(
    context: Context, kind: type[RefusedError], action: Action
) -> None:
    before = context.outbox.types
    with pytest.raises(kind):
        await action(context)
    assert context.outbox.types == before


async def test_repeated_action_is_rejected_with_no_change_code(
    context: Context,
) -> None:
    await context.follows.block(ANNA, "anna", "bruno")
    for change in (
        partial(context.likes.like, ANNA, "next"),
        partial(context.likes.unlike, ANNA, "next", "anna"),
        partial(context.follows.follow, ANNA, "anna", "club"),
        partial(context.follows.unfollow, ANNA, "anna", "club"),
        partial(context.follows.unblock, ANNA, "anna", "bruno"),
    ):
        await change()
        with pytest.raises((ConflictError, NotFoundError)) as error:
            await change()
        assert error.value.code == "no-change"


async def test_like_counts_once_and_publishes_increasing_versions(context: Context) -> None:
    await context.likes.like(ANNA, "next")
    with pytest.raises(ConflictError):
        await context.likes.like(ANNA, "next")
    await context.likes.like(BRUNO, "next")
    await context.likes.unlike(ANNA, "next", "anna")
    result = await context.likes.list_for_event("next", ALL)
    assert (result.total, [item.id for item in result.items]) == (1, ["bruno"])
    assert context.outbox.types == [
        ("interactions.like.created", 1),
        ("interactions.like.created", 2),
        ("interactions.like.deleted", 3),
    ]


async def test_like_message_includes_hidden_flag(context: Context) -> None:
    await context.likes.like(BRUNO, "next")
    await context.privacy.change(ANNA, "anna", likes=True, attendance=False)
    await context.likes.like(ANNA, "next")
    sent = [item.message for item in context.outbox.sent]
    likes = [item for item in sent if isinstance(item, LikeCreated)]
    assert [item.hidden for item in likes] == [False, True]


async def test_lists_apply_current_privacy_settings_to_stale_entries(
    context: Context,
) -> None:
    await context.likes.like(ANNA, "past")
    # Simulate a privacy change that missed a concurrent like.
    await context.stores.privacy.set_visibility(
        "anna", likes=True, attendance=True, shows_future=True
    )
    liked = await context.likes.list_for_event("past", ALL)
    participants = await context.attendance.list_for_event(None, "past", ALL)
    assert [(item.total, item.hidden) for item in (liked, participants)] == [(1, 1), (2, 1)]
    assert [[item.id for item in result.items] for result in (liked, participants)] == [
        [],
        ["bruno"],
    ]


@pytest.mark.parametrize("part", ["\u0308", "\u200b", ""])
def test_invisible_search_text_matches_no_name(part: str) -> None:
    assert not domain.contains("Notte", part)


async def test_has_liked_is_false_for_unknown_event_or_user(context: Context) -> None:
    assert not await context.likes.has_liked(None, "x", "anna")
    assert not await context.likes.has_liked(None, "next", "x")


async def test_block_removes_follows_and_prevents_new_follows_and_likes(context: Context) -> None:
    await context.follows.follow(ANNA, "anna", "club")
    await context.follows.follow(CLUB, "club", "anna")
    await context.follows.block(CLUB, "club", "anna")
    assert [kind for kind, _ in context.outbox.types[2:]] == [
        "interactions.block.created",
        "interactions.follow.deleted",
        "interactions.follow.deleted",
    ]
    cases = ((ANNA, "anna", "club", NotFoundError), (CLUB, "club", "anna", ConflictError))
    for caller, user_id, other_id, kind in cases:
        with pytest.raises(kind):
            await context.follows.follow(caller, user_id, other_id)
        assert not await context.follows.is_following(user_id, other_id)
    with pytest.raises(NotFoundError):
        await context.likes.like(ANNA, "next")
    await context.follows.unblock(CLUB, "club", "anna")
    await context.likes.like(ANNA, "next")


async def test_block_prevents_reply_but_not_editing_review(context: Context) -> None:
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    await context.reviews.create(BRUNO, "past", "bruno", REVIEW)
    await context.follows.block(CLUB, "club", "anna")
    await context.follows.block(BRUNO, "bruno", "club")
    await context.reviews.edit(ANNA, "past", "anna", ReviewContent(1, "Mai più", None))
    with pytest.raises(NotFoundError):
        await context.reviews.reply(CLUB, "past", "bruno", "Grazie")
    assert (await context.reviews.get("past", "anna")).rating == 1
    await context.reviews.remove(ANNA, "past", "anna")


async def test_attendees_review_once_and_only_organizers_reply(
    context: Context,
) -> None:
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    with pytest.raises(ConflictError):
        await context.reviews.create(ANNA, "past", "anna", REVIEW)
    await context.consume(_registered("carla"))
    with pytest.raises(NotFoundError):
        await context.reviews.create(as_caller("carla"), "past", "carla", REVIEW)
    await context.reviews.edit(ANNA, "past", "anna", ReviewContent(3, None, None))
    with pytest.raises(ForbiddenError):
        await context.reviews.reply(BRUNO, "past", "anna", "Grazie")
    await context.reviews.reply(BAND, "past", "anna", "Grazie")
    await context.reviews.reply(CLUB, "past", "anna", "Grazie mille")
    review = await context.reviews.get("past", "anna")
    assert (review.rating, review.title, review.comment) == (3, "Bella serata", None)
    assert review.reply is not None
    assert (review.reply.user_id, review.reply.text) == ("club", "Grazie mille")
    assert [kind for kind, _ in context.outbox.types] == [
        "interactions.review.created",
        "interactions.review.replied",
    ]
    assert await context.reviews.statistics("band") == {"3": 1}
    await context.reviews.delete_reply(CLUB, "past", "anna")
    await context.reviews.remove(ANNA, "past", "anna")
    assert await context.reviews.statistics("club") == {}
    assert [kind for kind, _ in context.outbox.types][2:] == [
        "interactions.review.reply-deleted",
        "interactions.review.deleted",
    ]


async def test_hidden_activity_is_counted_but_anonymous(context: Context) -> None:
    await context.likes.like(ANNA, "next")
    await context.privacy.change(ANNA, "anna", likes=True, attendance=True)
    context.clock.advance(seconds=1)
    await context.likes.like(ANNA, "past")
    for event_id in ("next", "past"):
        result = await context.likes.list_for_event(event_id, ALL)
        assert (result.items, result.total, result.hidden) == ([], 1, 1)
        assert not await context.likes.has_liked(BRUNO, event_id, "anna")
        assert await context.likes.has_liked(ANNA, event_id, "anna")
    assert await context.likes.list_for_user(BRUNO, "anna", ALL) == ([], 2, 2)
    assert await context.likes.list_for_user(ANNA, "anna", ALL) == (["past", "next"], 2, 0)
    guests = await context.attendance.list_for_event(BRUNO, "past", ALL)
    assert ([item.id for item in guests.items], guests.total, guests.hidden) == (["bruno"], 2, 1)
    assert await context.attendance.list_for_user(None, "anna", ALL) == ([], 1, 1)
    assert await context.attendance.participation_status(None, "anna", "past") == (False, False)


async def test_participant_list_starts_with_followed_users(context: Context) -> None:
    await context.follows.follow(CLUB, "club", "anna")
    for visitor, expected in ((CLUB, ["anna", "bruno"]), (None, ["bruno", "anna"])):
        guests = await context.attendance.list_for_event(visitor, "past", ALL)
        assert [item.id for item in guests.items] == expected
        assert [item.followed for item in guests.items] == [visitor is CLUB, False]


@pytest.mark.parametrize(
    ("filters", "expected"),
    [
        (ParticipationFilter(), ["next", "past"]),
        (ParticipationFilter(reviewed=True), ["past"]),
        (ParticipationFilter(reviewed=False), ["next"]),
        (ParticipationFilter(status="PUBLISHED"), ["next"]),
        (ParticipationFilter(organization_id="band"), ["next", "past"]),
        (ParticipationFilter(organization_id="anna"), []),
        (ParticipationFilter(title="NÒTTE p"), ["past"]),
        (ParticipationFilter(title=".*"), []),
    ],
)
async def test_participation_filter_returns_matching_events(
    context: Context, filters: ParticipationFilter, expected: list[str]
) -> None:
    await context.bought("next", "anna")
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    items, total, hidden = await context.attendance.list_for_user(ANNA, "anna", ALL, filters)
    assert ([item.event_id for item in items], total, hidden) == (expected, len(expected), 0)


async def test_draft_is_not_replicated(context: Context) -> None:
    await context.consume(EventUpdated(event_id="plan", status="DRAFT", name="Nuova"), 2)
    assert await context.stores.events.get("plan") is None


async def test_out_of_order_event_messages_converge(context: Context) -> None:
    messages: list[tuple[Message, int]] = [
        (EventCompleted(event_id="e"), 3),
        (
            EventUpdated(event_id="e", status="PUBLISHED", name="Nuova", collaborator_ids=["band"]),
            2,
        ),
        (EventCreated(event_id="e", creator_id="club", status="DRAFT", name="Vecchia"), 1),
        (EventPublished(event_id="e", creator_id="club", creator_name="", name="Nuova"), 2),
    ]
    await context.bought("e", "anna")
    for message, version in messages:
        await context.consume(message, version)
    event = await context.data.events.get("e")
    assert event is not None
    assert (event.creator_id, event.status, event.name) == ("club", "COMPLETED", "Nuova")
    assert (await context.attendance.list_for_event(None, "e", ALL)).total == 1


async def test_duplicate_or_late_order_does_not_restore_deleted_event(context: Context) -> None:
    await context.bought("past", "anna")
    await context.consume(EventDeleted(event_id="past"))
    await context.bought("past", "anna")
    await context.consume(EventCancelled(event_id="past"), 9)
    with pytest.raises(NotFoundError):
        await context.attendance.list_for_event(None, "past", ALL)
    assert await context.attendance.list_for_user(None, "anna", ALL) == ([], 0, 0)


async def test_deleted_user_is_removed_from_lists_and_counts(context: Context) -> None:
    await context.follows.follow(ANNA, "anna", "club")
    await context.follows.follow(CLUB, "club", "anna")
    await context.likes.like(ANNA, "next")
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    await context.reviews.create(BRUNO, "past", "bruno", REVIEW)
    await context.reviews.reply(CLUB, "past", "bruno", "Grazie")
    exported = [line async for line in context.data.export("anna") if isinstance(line, Item)]
    assert len(exported) == 6
    await context.consume(UserDeleted(id="anna"))
    assert (await context.likes.list_for_event("next", ALL)).total == 0
    assert (await context.follows.followers("club", ALL)).total == 0
    assert (await context.follows.following("club", ALL)).total == 0
    assert await context.reviews.statistics("club") == {"5": 1}
    await context.consume(UserDeleted(id="club"))
    review = await context.reviews.get("past", "bruno")
    assert (review.reply, "club" in {review.creator_id, *review.collaborator_ids}) == (None, False)
    reports = [item.message for item in context.outbox.sent if isinstance(item.message, UserErased)]
    assert [sum(item.removed.values()) for item in reports] == [6, 3]
    assert (reports[1].removed["replies"], reports[1].removed["days"]) == (1, 1)
    assert reports[1].retained[0].count == 1
    await context.intents.sweep({ERASURE: context.erasure.recover})


async def test_concurrent_likes_are_all_counted(context: Context) -> None:
    await asyncio.gather(*(context.likes.like(as_caller(item), "next") for item in USER_IDS))
    assert (await context.likes.list_for_event("next", ALL)).total == len(USER_IDS)


async def test_daily_insights_exclude_undone_actions(context: Context) -> None:
    first = context.clock().date()
    await context.likes.like(ANNA, "past")
    await context.likes.like(BRUNO, "next")
    await context.follows.follow(ANNA, "anna", "club")
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    context.clock.advance(days=1)
    await context.likes.unlike(ANNA, "past", "anna")
    await context.likes.like(ANNA, "next")
    await context.reviews.edit(ANNA, "past", "anna", ReviewContent(3, None, None))
    period = parse_days(first.isoformat(), (first + timedelta(2)).isoformat())
    result, events, total = await context.insights.get_statistics(
        CLUB, "club", period, Window(1, 0)
    )
    assert result == [
        (period[0], Day(followers=1, likes=1, participants=2, ratings={"3": 1})),
        (period[1], Day(likes=1)),
        (period[2], Day()),
    ]
    assert ([event_id for event_id, _ in events], total) == (["past"], 2)
    # An event counts only for its creator, not for collaborators.
    result, events, total = await context.insights.get_statistics(BAND, "band", period, ALL)
    assert ([day for _, day in result], events, total) == ([Day()] * 3, [], 0)


@pytest.mark.parametrize(
    ("first", "last", "field"),
    [
        ("", "2026-05-01", "from"),
        ("20260501", "2026-05-01", "from"),
        ("2026-05-01", "2026-02-30", "to"),
        ("2026-05-02", "2026-05-01", "to"),
        ("2026-05-01", "2028-05-02", "to"),
        ("0001-01-01", "9999-12-31", "to"),
    ],
)
def test_invalid_period_error_names_its_field(first: str, last: str, field: str) -> None:
    with pytest.raises(InvalidError, match=f"^{field}: ") as error:
        parse_days(first, last)
    assert error.value.field == field


def test_period_includes_first_and_last_day() -> None:
    assert len(parse_days("2026-05-01", "2026-05-01")) == 1
    assert len(parse_days("2023-05-01", "2025-05-01")) == 732
    assert parse_days("9999-12-30", "9999-12-31")[-1] == date.max


@pytest.mark.parametrize("hides", [True, False])
@pytest.mark.parametrize("opts_in", [True, False])
async def test_attendance_is_published_only_after_opt_in(
    context: Context, *, hides: bool, opts_in: bool
) -> None:
    await context.privacy.change(ANNA, "anna", likes=False, attendance=hides, shows_future=opts_in)
    await context.consume(OrderConfirmed(order_id="o", user_id="anna", event_id="next"))
    is_published = "interactions.attendance.created" in dict(context.outbox.types)
    assert is_published == (opts_in and not hides)


async def test_refund_removes_attendance_unless_tickets_remain(context: Context) -> None:
    await context.bought("next", "anna")
    for keeps, attends in ((True, True), (False, False)):
        refund = OrderRefunded(order_id="o", user_id="anna", event_id="next", keeps_tickets=keeps)
        await context.consume(refund)
        result = await context.attendance.participation_status(ANNA, "anna", "next")
        assert result == (attends, False)


async def test_like_of_partly_erased_user_is_hidden(context: Context) -> None:
    await context.likes.like(ANNA, "past")
    await context.likes.users.delete("anna")
    assert not await context.likes.has_liked(None, "past", "anna")


async def test_collaborator_cannot_reply_to_review_after_leaving(context: Context) -> None:
    await context.reviews.create(ANNA, "past", "anna", REVIEW)
    await context.consume(
        EventUpdated(event_id="past", status="COMPLETED", collaborator_ids=[]), 99
    )
    with pytest.raises(ForbiddenError):
        await context.reviews.reply(BAND, "past", "anna", "Grazie")


async def test_team_member_changes_of_reply_are_audited(context: Context) -> None:
    await context.reviews.create(ANNA, "past", "anna", ReviewContent(5, "Notte", None))
    member = Identity("s", "club", frozenset({"organization"}), "web", 0.0, actor_id="bruno")
    await context.reviews.reply(CLUB, "past", "anna", "Grazie")
    await context.reviews.reply(member, "past", "anna", "Grazie mille")
    await context.reviews.delete_reply(member, "past", "anna")
    assert context.outbox.audited == [
        ActionAudited(
            actor_id="bruno", organization_id="club", action=action, target_id="past:anna"
        )
        for action in ("review.reply", "review.delete-reply")
    ]
