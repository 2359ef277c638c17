"""The use cases of interactions on fakes: every refusal, every message, and what others may see."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import date, timedelta
from functools import partial
from typing import Any

import pytest

from fakes import Clock, Database, Intents, Outbox, Replica
from interactions.fakes import Insights, Privacy, PurchaseTimes, Relation, Reviews
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    RefusedError,
)
from services.contracts.messages import (
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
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
from services.interactions.application.attendance import AttendanceUseCases, NightFilter
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases, Words
from services.interactions.application.user_data import UserData
from services.interactions.domain import Day, Event, User
from services.interactions.http.parameters import days
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.multi_pass import MultiPass

PEOPLE = ("club", "band", "anna", "bruno")
ALL = Window(100, 0)
WORDS = Words(5, "Bella serata", "Da rifare")


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB, BAND, ANNA, BRUNO = map(as_caller, PEOPLE)


class Context:
    """The whole context on fakes, with four people and three events of the club's."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        events: Replica[Event] = Replica(self.database)
        users: Replica[User] = Replica(self.database)
        reviews = Reviews(self.database)
        likes = Relation(self.database, events, "likes")
        attendance = Relation(self.database, events, "participants")
        follows = Relation(self.database, users, "followers")
        counted = {"likes": likes, "participants": attendance, "followers": follows}
        ports: dict[str, Any] = {
            "events": events,
            "users": users,
            "reviews": reviews,
            "insights": Insights(events, counted, reviews),
            "privacy": Privacy(users),
            "likes": likes,
            "attendance": attendance,
            "purchase_times": PurchaseTimes(self.database),
            "follows": follows,
            "blocks": Relation(self.database, users),
            "outbox": self.outbox,
            "transaction": self.database.transaction,
            "group_commit": self.database.transaction,
            "clock": self.clock,
        }
        self.likes = LikeUseCases(**ports)
        self.follows = FollowUseCases(**ports)
        self.reviews = ReviewUseCases(**ports)
        self.attendance = AttendanceUseCases(**ports)
        self.privacy = PrivacyUseCases(**ports)
        self.data = UserData(**ports)
        self.insights = InsightUseCases(**ports)
        self.erasure = Erasure(
            "interactions",
            self.data,
            tombstones=users,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        of_events = MultiPass(
            EVENT_ERASURE, self.data.erase_event, self.intents, self.database.transaction
        )
        self._handlers = messaging.subscriptions.handlers(
            messaging.UseCases(
                events, users, self.attendance, self.insights, self.erasure, of_events
            )
        )

    async def told(self, message: Message, version: int = 1) -> None:
        """Handle a message as the consumer does."""
        self.clock.advance(seconds=1)
        delivery = Delivery("m", "k", version, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def bought(self, event_id: str, *people: str) -> None:
        for one in people:
            await self.told(OrderConfirmed(order_id="o", user_id=one, event_id=event_id))


def _registered(name: str) -> UserCreated:
    return UserCreated(
        id=name, username=name, name=name.title(), email="", avatar=f"{name}.jpg", role="member"
    )


@pytest.fixture
async def context() -> Context:
    made = Context()
    for name in PEOPLE:
        await made.told(_registered(name))
    for name, status in (("past", "COMPLETED"), ("next", "PUBLISHED"), ("plan", "DRAFT")):
        helpers = ["band"]
        title = f"Notte {name}"
        await made.told(
            EventCreated(
                event_id=name,
                creator_id="club",
                collaborator_ids=helpers,
                status=status,  # type: ignore[arg-type]
                name=title,
            )
        )
    await made.bought("past", "anna", "bruno")
    return made


Ask = Callable[[Context], Awaitable[object]]
REFUSED: list[tuple[str, type[RefusedError], Ask]] = [
    ("a like of what is unknown", NotFoundError, lambda c: c.likes.like(ANNA, "x")),
    ("a like of a draft", NotFoundError, lambda c: c.likes.like(ANNA, "plan")),
    ("taking back no like", NotFoundError, lambda c: c.likes.unlike(ANNA, "next", "anna")),
    ("taking back another's", ForbiddenError, lambda c: c.likes.unlike(ANNA, "next", "bruno")),
    ("a draft's likes", NotFoundError, lambda c: c.likes.of_event("plan", ALL)),
    ("a draft's participants", NotFoundError, lambda c: c.attendance.of_event(None, "plan", ALL)),
    ("a draft's reviews", NotFoundError, lambda c: c.reviews.of_event("plan", None, ALL)),
    (
        "another's insights",
        ForbiddenError,
        lambda c: c.insights.of_organization(BAND, "club", [date.max], ALL),
    ),
    ("following oneself", ConflictError, lambda c: c.follows.follow(ANNA, "anna", "anna")),
    ("following nobody", NotFoundError, lambda c: c.follows.follow(ANNA, "anna", "x")),
    ("following for another", ForbiddenError, lambda c: c.follows.follow(ANNA, "bruno", "club")),
    ("leaving who is not followed", NotFoundError, lambda c: c.follows.unfollow(ANNA, "anna", "x")),
    ("blocking oneself", ConflictError, lambda c: c.follows.block(ANNA, "anna", "anna")),
    ("blocking nobody", NotFoundError, lambda c: c.follows.block(ANNA, "anna", "x")),
    ("another's blocks", ForbiddenError, lambda c: c.follows.blocked(ANNA, "bruno", ALL)),
    ("another's settings", ForbiddenError, lambda c: c.privacy.get(ANNA, "bruno")),
    (
        "a review before the end",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "next", "anna", WORDS),
    ),
    (
        "a review of one's own",
        InvalidError,
        lambda c: c.reviews.create(BAND, "past", "band", WORDS),
    ),
    ("another's review", ForbiddenError, lambda c: c.reviews.create(ANNA, "past", "bruno", WORDS)),
    (
        "six stars",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "past", "anna", Words(6, "x", None)),
    ),
    (
        "no title",
        InvalidError,
        lambda c: c.reviews.create(ANNA, "past", "anna", Words(5, " ", None)),
    ),
    ("no review to answer", NotFoundError, lambda c: c.reviews.answer(CLUB, "past", "anna", "x")),
]


@pytest.mark.parametrize(("kind", "ask"), [row[1:] for row in REFUSED], ids=[r[0] for r in REFUSED])
async def test_what_is_not_allowed_changes_nothing(
    context: Context, kind: type[RefusedError], ask: Ask
) -> None:
    before = context.outbox.types
    with pytest.raises(kind):
        await ask(context)
    assert context.outbox.types == before


async def test_what_another_client_has_done_already_is_refused_as_no_change(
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
        with pytest.raises((ConflictError, NotFoundError)) as refused:
            await change()
        assert refused.value.code == "no-change"


async def test_a_like_counts_once_and_is_told_with_a_growing_version(context: Context) -> None:
    await context.likes.like(ANNA, "next")
    with pytest.raises(ConflictError):
        await context.likes.like(ANNA, "next")
    await context.likes.like(BRUNO, "next")
    await context.likes.unlike(ANNA, "next", "anna")
    found = await context.likes.of_event("next", ALL)
    assert (found.total, [one.id for one in found.items]) == (1, ["bruno"])
    assert context.outbox.types == [
        ("interactions.like.created", 1),
        ("interactions.like.created", 2),
        ("interactions.like.deleted", 3),
    ]


async def test_a_like_says_whether_it_is_hidden(context: Context) -> None:
    await context.likes.like(BRUNO, "next")
    await context.privacy.change(ANNA, "anna", likes=True, attendance=False)
    await context.likes.like(ANNA, "next")
    sent = [one.message for one in context.outbox.sent]
    likes = [one for one in sent if isinstance(one, LikeCreated)]
    assert [one.hidden for one in likes] == [False, True]


async def test_who_hides_is_named_in_no_list_though_it_was_stored_at_that_moment(
    context: Context,
) -> None:
    await context.likes.like(ANNA, "past")
    # The like's transaction and the change's did not see each other.
    await context.likes.privacy.hide("anna", likes=True, attendance=True, shows_future=True)
    liked = await context.likes.of_event("past", ALL)
    there = await context.attendance.of_event(None, "past", ALL)
    assert [(one.total, one.hidden) for one in (liked, there)] == [(1, 1), (2, 1)]
    assert [[one.id for one in found.items] for found in (liked, there)] == [[], ["bruno"]]


@pytest.mark.parametrize("part", ["\u0308", "\u200b", ""])
def test_a_text_of_nothing_that_is_seen_is_in_no_name(part: str) -> None:
    assert not domain.contains("Notte", part)


async def test_an_unknown_event_or_user_is_not_liked(context: Context) -> None:
    assert not await context.likes.has_liked(None, "x", "anna")
    assert not await context.likes.has_liked(None, "next", "x")


async def test_a_block_ends_follows_both_ways_and_keeps_all_new_ones_out(context: Context) -> None:
    await context.follows.follow(ANNA, "anna", "club")
    await context.follows.follow(CLUB, "club", "anna")
    await context.follows.block(CLUB, "club", "anna")
    assert [kind for kind, _ in context.outbox.types[2:]] == [
        "interactions.block.created",
        "interactions.follow.deleted",
        "interactions.follow.deleted",
    ]
    refusals = ((ANNA, "anna", "club", NotFoundError), (CLUB, "club", "anna", ConflictError))
    for caller, one, other, kind in refusals:
        with pytest.raises(kind):
            await context.follows.follow(caller, one, other)
        assert not await context.follows.is_following(one, other)
    with pytest.raises(NotFoundError):
        await context.likes.like(ANNA, "next")
    await context.follows.unblock(CLUB, "club", "anna")
    await context.likes.like(ANNA, "next")


async def test_block_prevents_answer_but_not_editing_review(context: Context) -> None:
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    await context.reviews.create(BRUNO, "past", "bruno", WORDS)
    await context.follows.block(CLUB, "club", "anna")
    await context.follows.block(BRUNO, "bruno", "club")
    await context.reviews.edit(ANNA, "past", "anna", Words(1, "Mai più", None))
    with pytest.raises(NotFoundError):
        await context.reviews.answer(CLUB, "past", "bruno", "Grazie")
    assert (await context.reviews.get("past", "anna")).rating == 1
    await context.reviews.remove(ANNA, "past", "anna")


async def test_reviews_are_by_guests_once_and_answered_by_who_made_the_night(
    context: Context,
) -> None:
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    with pytest.raises(ConflictError):
        await context.reviews.create(ANNA, "past", "anna", WORDS)
    await context.told(_registered("carla"))
    with pytest.raises(NotFoundError):
        await context.reviews.create(as_caller("carla"), "past", "carla", WORDS)
    await context.reviews.edit(ANNA, "past", "anna", Words(3, None, None))
    with pytest.raises(ForbiddenError):
        await context.reviews.answer(BRUNO, "past", "anna", "Grazie")
    await context.reviews.answer(BAND, "past", "anna", "Grazie")
    await context.reviews.answer(CLUB, "past", "anna", "Grazie mille")
    review = await context.reviews.get("past", "anna")
    assert (review.rating, review.title, review.comment) == (3, "Bella serata", None)
    assert review.answer is not None
    assert (review.answer.user_id, review.answer.text) == ("club", "Grazie mille")
    assert [kind for kind, _ in context.outbox.types] == [
        "interactions.review.created",
        "interactions.review.answered",
    ]
    assert await context.reviews.statistics("band") == {"3": 1}
    await context.reviews.withdraw_answer(CLUB, "past", "anna")
    await context.reviews.remove(ANNA, "past", "anna")
    assert await context.reviews.statistics("club") == {}
    assert [kind for kind, _ in context.outbox.types][2:] == [
        "interactions.review.unanswered",
        "interactions.review.deleted",
    ]


async def test_who_hides_is_counted_and_named_to_nobody_else(context: Context) -> None:
    await context.likes.like(ANNA, "next")
    await context.privacy.change(ANNA, "anna", likes=True, attendance=True)
    context.clock.advance(seconds=1)
    await context.likes.like(ANNA, "past")
    for event_id in ("next", "past"):
        found = await context.likes.of_event(event_id, ALL)
        assert (found.items, found.total, found.hidden) == ([], 1, 1)
        assert not await context.likes.has_liked(BRUNO, event_id, "anna")
        assert await context.likes.has_liked(ANNA, event_id, "anna")
    assert await context.likes.of_user(BRUNO, "anna", ALL) == ([], 2, 2)
    assert await context.likes.of_user(ANNA, "anna", ALL) == (["past", "next"], 2, 0)
    guests = await context.attendance.of_event(BRUNO, "past", ALL)
    assert ([one.id for one in guests.items], guests.total, guests.hidden) == (["bruno"], 2, 1)
    assert await context.attendance.of_user(None, "anna", ALL) == ([], 1, 1)
    assert await context.attendance.took_part(None, "anna", "past") == (False, False)


async def test_friends_come_first_among_the_guests(context: Context) -> None:
    await context.follows.follow(CLUB, "club", "anna")
    for visitor, expected in ((CLUB, ["anna", "bruno"]), (None, ["bruno", "anna"])):
        guests = await context.attendance.of_event(visitor, "past", ALL)
        assert [one.id for one in guests.items] == expected
        assert [one.followed for one in guests.items] == [visitor is CLUB, False]


@pytest.mark.parametrize(
    ("wanted", "found"),
    [
        (NightFilter(), ["next", "past"]),
        (NightFilter(reviewed=True), ["past"]),
        (NightFilter(reviewed=False), ["next"]),
        (NightFilter(status="PUBLISHED"), ["next"]),
        (NightFilter(organization_id="band"), ["next", "past"]),
        (NightFilter(organization_id="anna"), []),
        (NightFilter(title="NÒTTE p"), ["past"]),
        (NightFilter(title=".*"), []),
    ],
)
async def test_nights_are_filtered(context: Context, wanted: NightFilter, found: list[str]) -> None:
    await context.bought("next", "anna")
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    nights, total, hidden = await context.attendance.of_user(ANNA, "anna", ALL, wanted)
    assert ([night.event_id for night in nights], total, hidden) == (found, len(found), 0)


async def test_messages_in_any_order_end_in_the_same_event(context: Context) -> None:
    told: list[tuple[Message, int]] = [
        (EventCompleted(event_id="e"), 3),
        (
            EventUpdated(event_id="e", status="PUBLISHED", name="Nuova", collaborator_ids=["band"]),
            2,
        ),
        (EventCreated(event_id="e", creator_id="club", status="DRAFT", name="Vecchia"), 1),
    ]
    await context.bought("e", "anna")
    for message, version in told:
        await context.told(message, version)
    event = await context.data.events.get("e")
    assert event is not None
    assert (event.creator_id, event.status, event.name) == ("club", "COMPLETED", "Nuova")
    assert (await context.attendance.of_event(None, "e", ALL)).total == 1


async def test_a_second_ticket_and_a_late_one_change_nothing(context: Context) -> None:
    await context.bought("past", "anna")
    await context.told(EventDeleted(event_id="past"))
    await context.bought("past", "anna")
    await context.told(EventCancelled(event_id="past"), 9)
    with pytest.raises(NotFoundError):
        await context.attendance.of_event(None, "past", ALL)
    assert await context.attendance.of_user(None, "anna", ALL) == ([], 0, 0)


async def test_who_left_is_gone_from_every_list_and_count(context: Context) -> None:
    await context.follows.follow(ANNA, "anna", "club")
    await context.follows.follow(CLUB, "club", "anna")
    await context.likes.like(ANNA, "next")
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    await context.reviews.create(BRUNO, "past", "bruno", WORDS)
    await context.reviews.answer(CLUB, "past", "bruno", "Grazie")
    exported = [line async for line in context.data.export("anna") if isinstance(line, Item)]
    assert len(exported) == 6
    await context.told(UserDeleted(id="anna"))
    assert (await context.likes.of_event("next", ALL)).total == 0
    assert (await context.follows.followers("club", ALL)).total == 0
    assert (await context.follows.following("club", ALL)).total == 0
    assert await context.reviews.statistics("club") == {"5": 1}
    await context.told(UserDeleted(id="club"))
    review = await context.reviews.get("past", "bruno")
    assert (review.answer, "club" in {review.creator_id, *review.collaborator_ids}) == (None, False)
    reports = [one.message for one in context.outbox.sent if isinstance(one.message, UserErased)]
    assert [sum(one.removed.values()) for one in reports] == [6, 3]
    assert (reports[1].removed["answers"], reports[1].removed["days"]) == (1, 1)
    assert reports[1].kept[0].count == 1
    await context.intents.sweep({ERASURE: context.erasure.recover})


async def test_likes_of_many_at_once_are_all_counted(context: Context) -> None:
    await asyncio.gather(*(context.likes.like(as_caller(one), "next") for one in PEOPLE))
    assert (await context.likes.of_event("next", ALL)).total == len(PEOPLE)


async def test_insights_are_what_was_done_on_a_day_and_not_undone(context: Context) -> None:
    first = context.clock().date()
    await context.likes.like(ANNA, "past")
    await context.likes.like(BRUNO, "next")
    await context.follows.follow(ANNA, "anna", "club")
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    context.clock.advance(days=1)
    await context.likes.unlike(ANNA, "past", "anna")
    await context.likes.like(ANNA, "next")
    await context.reviews.edit(ANNA, "past", "anna", Words(3, None, None))
    period = days(first.isoformat(), (first + timedelta(2)).isoformat())
    found, events, total = await context.insights.of_organization(
        CLUB, "club", period, Window(1, 0)
    )
    assert found == [
        (period[0], Day(followers=1, likes=1, participants=2, ratings={"3": 1})),
        (period[1], Day(likes=1)),
        (period[2], Day()),
    ]
    assert ([event_id for event_id, _ in events], total) == (["past"], 2)
    # Who collaborates has no part in it.
    found, events, total = await context.insights.of_organization(BAND, "band", period, ALL)
    assert ([day for _, day in found], events, total) == ([Day()] * 3, [], 0)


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
def test_a_period_that_is_refused_names_its_field(first: str, last: str, field: str) -> None:
    with pytest.raises(InvalidError, match=f"^{field}: ") as refused:
        days(first, last)
    assert refused.value.field == field


def test_a_period_has_both_of_its_ends() -> None:
    assert len(days("2026-05-01", "2026-05-01")) == 1
    assert len(days("2023-05-01", "2025-05-01")) == 732
    assert days("9999-12-30", "9999-12-31")[-1] == date.max


@pytest.mark.parametrize("hides", [True, False])
@pytest.mark.parametrize("opts_in", [True, False])
async def test_attendance_is_published_only_after_opt_in(
    context: Context, *, hides: bool, opts_in: bool
) -> None:
    await context.privacy.change(ANNA, "anna", likes=False, attendance=hides, shows_future=opts_in)
    await context.told(OrderConfirmed(order_id="o", user_id="anna", event_id="next"))
    is_published = "interactions.attendance.created" in dict(context.outbox.types)
    assert is_published == (opts_in and not hides)


async def test_who_is_paid_back_does_not_go_unless_they_keep_tickets(context: Context) -> None:
    await context.bought("next", "anna")
    for keeps, goes in ((True, True), (False, False)):
        told = OrderRefunded(order_id="o", user_id="anna", event_id="next", keeps_tickets=keeps)
        await context.told(told)
        found = await context.attendance.took_part(ANNA, "anna", "next")
        assert found == (goes, False)


async def test_what_an_erasure_has_not_reached_yet_is_told_to_nobody(context: Context) -> None:
    await context.likes.like(ANNA, "past")
    await context.likes.users.delete("anna")
    assert not await context.likes.has_liked(None, "past", "anna")


async def test_collaborator_cannot_answer_review_after_leaving(context: Context) -> None:
    await context.reviews.create(ANNA, "past", "anna", WORDS)
    await context.told(EventUpdated(event_id="past", status="COMPLETED", collaborator_ids=[]), 99)
    with pytest.raises(ForbiddenError):
        await context.reviews.answer(BAND, "past", "anna", "Grazie")
