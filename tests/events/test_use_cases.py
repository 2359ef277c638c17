"""The use cases of events on fakes: every refusal, every message, and every crash."""

import asyncio
import itertools
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock

import msgspec
import pytest

from events.fakes import Calendars, Events, Feeds, Orders, PosterAccess, Tastes
from fakes import (
    ANOTHER_PICTURE,
    NO_PICTURE,
    PICTURE,
    Clock,
    Database,
    Intents,
    Outbox,
    Pictures,
    Replica,
    each_crash,
)
from services.contracts.errors import (
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    RefusedError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.messages import (
    NOBODY,
    EventCreated,
    EventPublished,
    LikeCreated,
    LikeDeleted,
    Message,
    OrderConfirmed,
    TicketTypeCreated,
    TicketTypeDeleted,
    TicketTypeUpdated,
    UserCreated,
    UserDeleted,
    UserErased,
    UserProfile,
    UserUpdated,
)
from services.contracts.personal_data import File, Item
from services.contracts.roles import MEMBER, ORGANIZATION, SERVICE
from services.events import messaging
from services.events.application.background_changes import BackgroundChanges
from services.events.application.events import EventUseCases
from services.events.application.feed import FeedUseCases
from services.events.application.ports import POSTER, Privacy, Profile
from services.events.application.search import SearchEvents
from services.events.application.user_data import UserData
from services.events.domain.event import Draft, Event, Location, Status
from services.events.domain.search.criteria import Criteria
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.multi_pass import MultiPass
from services.kit.runtime.clock import instant_text

DATE = datetime(2026, 5, 9, 21)  # noqa: DTZ001 - dates of events have no zone
DRAFT = Draft(status=Status.DRAFT, title="Gran Notte")
NIGHT = Draft(
    status=Status.PUBLISHED,
    title="Gran Notte",
    date=DATE,
    location=Location(name="Teatro Verdi", city="Cesena"),
    collaborator_ids=("band",),
)
PEOPLE = {"club": ORGANIZATION, "band": ORGANIZATION, "rival": ORGANIZATION, "anna": MEMBER}


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset({PEOPLE[user_id]}), "web", 0.0)


CLUB = as_caller("club")
BAND = as_caller("band")
MEDIA = Identity("s", None, frozenset({SERVICE}), "media", 0.0)


class Context:
    """The use cases of events, and the fakes they stand on."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.database = Database()
        self.events = Events(self.database)
        self.profiles: Replica[Profile] = Replica(self.database)
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.posters = Pictures(self.database)
        storage: Any = {
            "events": self.events,
            "outbox": self.outbox,
            "transaction": self.database.transaction,
            "clock": self.clock,
        }
        self.orders = Orders()
        tastes = Tastes(self.database)
        self.use_cases = EventUseCases(
            **storage,
            profiles=self.profiles,
            posters=self.posters,
            intents=self.intents,
            group_commit=self.database.transaction,
            orders=self.orders,
            poster_access=PosterAccess(),
            tastes=tastes,
        )
        self.background = BackgroundChanges(**storage)
        cursors = Cursors(lambda: "secret")
        self.privacy: Replica[Privacy] = Replica(self.database)
        self.feed = FeedUseCases(
            self.events,
            Feeds(self.database, self.events),
            tastes,
            self.profiles,
            self.privacy,
            cursors,
            self.clock,
        )
        calendars = Calendars(self.database)
        self.user_data = UserData(
            self.events, self.use_cases, self.background, self.feed, calendars
        )
        self.erasure = Erasure(
            "events",
            self.user_data,
            tombstones=self.profiles,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        self.search = SearchEvents(events=self.events, cursors=cursors, clock=self.clock)

    async def create(self, draft: Draft = NIGHT, caller: Identity = CLUB) -> str:
        """Store an event with a poster, unless it is a draft, and return its id."""
        poster = None if draft.status is Status.DRAFT else PICTURE
        alone = replace(draft, collaborator_ids=None)
        created = await self.use_cases.create(caller, caller.user_id or "", alone, poster)
        if accepted := draft.collaborator_ids:
            event = await self.stored(created.id)
            await self.events.save(msgspec.structs.replace(event, collaborator_ids=accepted))
        return created.id

    async def stored(self, event_id: str) -> Event:
        event = await self.events.get(event_id)
        assert event is not None
        return event

    async def popularity(self, event_id: str) -> float:
        """Return an event's popularity."""
        return (await self.events.popularities([event_id]))[event_id]

    async def sweep(self) -> None:
        """Finish what a dead process left."""
        await self.intents.sweep(
            {POSTER: self.use_cases.poster.recover, ERASURE: self.erasure.recover}
        )

    async def handle(self, message: Message, version: int = 1, *, second: int = 0) -> None:
        """Handle a message as the consumer does, in one transaction."""
        of_events = MultiPass(
            EVENT_ERASURE, self.feed.forget, self.intents, self.database.transaction
        )
        moves = MultiPass("rescheduling", self.feed.moved, self.intents, self.database.transaction)
        use_cases = messaging.UseCases(
            self.background, self.feed, self.user_data, self.erasure, of_events, moves
        )
        handler = messaging.subscriptions.handlers(use_cases)[type(message)]
        delivery = Delivery(
            "m", "k", version, instant_text(self.clock() + timedelta(seconds=second))
        )
        await self.database.transaction(lambda: handler(message, delivery))


@pytest.fixture
async def context() -> Context:
    made = Context()
    for user_id, role in PEOPLE.items():
        await made.profiles.put(user_id, Profile(role, user_id.title()), 1)
    return made


# Creating


async def test_create_appends_created_and_published(context: Context) -> None:
    event_id = await context.create()
    created, published = context.outbox.sent
    assert (created.key, created.version) == (published.key, published.version) == (event_id, 1)
    assert isinstance(created.message, EventCreated)
    assert isinstance(published.message, EventPublished)
    assert published.message.creator_name == "Club"
    assert (await context.stored(event_id)).poster == context.posters.address(event_id)
    assert context.intents.open_kinds == []


async def test_create_of_a_draft_appends_created_only(context: Context) -> None:
    await context.create(DRAFT)
    assert context.outbox.types == [("event.created", 1)]


@pytest.mark.parametrize(
    ("caller", "creator_id", "draft", "poster", "refusal"),
    [
        (BAND, "club", NIGHT, PICTURE, "creatorId: is not yours"),
        (MEDIA, "club", NIGHT, PICTURE, "creatorId: is not yours"),
        (as_caller("anna"), "anna", NIGHT, PICTURE, "creatorId: only organizations"),
        (CLUB, "club", NIGHT, None, "poster: is needed"),
        (CLUB, "club", NIGHT, NO_PICTURE, "file: expected a picture"),
        (CLUB, "club", replace(NIGHT, status=Status.CANCELLED), PICTURE, "status: a new event"),
        (CLUB, "club", replace(NIGHT, status=Status.COMPLETED), PICTURE, "status: a new event"),
        (CLUB, "club", replace(NIGHT, title=None), PICTURE, "title: is needed"),
        (CLUB, "club", replace(NIGHT, location=None), PICTURE, "location: is needed"),
        (CLUB, "club", replace(NIGHT, date=DATE - timedelta(days=9)), PICTURE, "date: must be"),
        (CLUB, "club", replace(NIGHT, end_date=DATE - timedelta(1)), PICTURE, "endDate"),
        (CLUB, "club", replace(DRAFT, collaborator_ids=("anna",)), None, "collaboratorIds: not"),
        (CLUB, "club", replace(DRAFT, collaborator_ids=("x",)), None, "collaboratorIds: not"),
    ],
)
async def test_create_refuses_and_leaves_nothing(
    context: Context,
    caller: Identity,
    creator_id: str,
    draft: Draft,
    poster: bytes | None,
    refusal: str,
) -> None:
    with pytest.raises(RefusedError, match=refusal):
        await context.use_cases.create(caller, creator_id, draft, poster)
    assert (context.outbox.sent, context.posters.stored) == ([], {})
    assert context.intents.open_kinds == []


@pytest.mark.parametrize(("draft", "poster"), [(NIGHT, PICTURE), (DRAFT, None)])
async def test_create_with_the_token_of_a_deleted_account_is_refused(
    context: Context, draft: Draft, poster: bytes | None
) -> None:
    await context.handle(UserDeleted(id="club"))
    told = context.outbox.types
    with pytest.raises(ForbiddenError, match="this account is gone"):
        await context.use_cases.create(CLUB, "club", draft, poster)
    assert (context.posters.stored, context.outbox.types) == ({}, told)


async def test_a_removed_poster_does_not_come_back_by_an_upload_that_failed_before(
    context: Context,
) -> None:
    event_id = await context.create()
    context.posters.answers_too_late = True
    with pytest.raises(UnavailableError):
        await context.use_cases.set_poster(CLUB, event_id, PICTURE + b"new")
    context.posters.answers_too_late = False
    context.posters.away = True
    await context.use_cases.set_poster(CLUB, event_id, None)
    context.posters.away = False
    await context.sweep()
    assert ((await context.stored(event_id)).poster, context.posters.stored) == (None, {})


async def test_create_without_media_stores_the_event_and_tells_of_its_poster(
    context: Context,
) -> None:
    context.posters.away = True
    created = await context.use_cases.create(CLUB, "club", NIGHT, PICTURE)
    assert created.poster_error == "no answer"
    context.posters.away = False
    await context.sweep()
    assert (await context.stored(created.id)).poster is None
    assert context.outbox.types[:2] == [("event.created", 1), ("event.published", 1)]


async def test_an_update_that_changes_nothing_is_not_told_of(context: Context) -> None:
    event_id = await context.create()
    before = await context.stored(event_id)
    told = context.outbox.types
    await context.use_cases.update(CLUB, event_id, NIGHT)
    assert (await context.stored(event_id), context.outbox.types) == (before, told)
    await context.use_cases.update(CLUB, event_id, replace(NIGHT, title="Another"))
    assert (await context.stored(event_id)).version == before.version + 1


async def test_create_whose_poster_arrives_late_shows_it_after_recovery(context: Context) -> None:
    context.posters.answers_too_late = True
    event_id = await context.create()
    context.posters.answers_too_late = False
    assert (await context.stored(event_id)).poster is None
    await context.sweep()
    assert (await context.stored(event_id)).poster == context.posters.address(event_id)
    assert context.outbox.types[2:] == [("event.updated", 2)]


async def test_create_cut_off_anywhere_is_whole_or_leaves_no_poster(context: Context) -> None:
    async for _ in each_crash(context.database, context.create):
        await context.sweep()
        stored = {sent.key for sent in context.outbox.sent}
        assert set(context.posters.stored) == stored
        assert context.intents.open_kinds == []


async def test_create_that_was_recovered_meanwhile_stores_nothing(context: Context) -> None:
    context.posters.meanwhile = context.sweep
    with pytest.raises(UnavailableError, match="took too long"):
        await context.create()
    assert (context.outbox.sent, context.posters.stored) == ([], {})


# Reading


async def test_get_shows_a_draft_to_who_edits_it_only(context: Context) -> None:
    event_id = await context.create(replace(DRAFT, collaborator_ids=("band",)))
    for visitor in (CLUB, BAND):
        assert (await context.use_cases.get(visitor, event_id)).id == event_id
    for stranger in (None, as_caller("rival"), as_caller("anna"), MEDIA):
        with pytest.raises(NotFoundError):
            await context.use_cases.get(stranger, event_id)


async def test_get_and_list_show_a_past_event_as_completed(context: Context) -> None:
    event_id = await context.create()
    context.clock.advance(days=8, hours=2)
    (listed,) = (await context.use_cases.list_published()).items
    shown = await context.use_cases.get(None, event_id)
    assert (shown.status, shown.ongoing) == (Status.COMPLETED, True)
    assert listed == shown


# Rights

Action = Callable[[Context, Identity, str], Awaitable[object]]


def updating(**changes: Any) -> Action:
    return lambda context, caller, event_id: context.use_cases.update(
        caller, event_id, replace(NIGHT, **changes)
    )


ACTIONS: dict[str, tuple[Action, set[str]]] = {
    "edit": (updating(title="Altra Notte"), {"club", "band"}),
    "move": (updating(date=DATE + timedelta(days=1)), {"club"}),
    "cancel": (updating(status=Status.CANCELLED), {"club"}),
    "name collaborators": (updating(collaborator_ids=("band", "rival")), {"club"}),
    "delete": (
        lambda context, caller, event_id: context.use_cases.delete(caller, event_id),
        {"club"},
    ),
    "set_poster": (
        lambda context, caller, event_id: context.use_cases.set_poster(
            caller, event_id, ANOTHER_PICTURE
        ),
        {"club", "band"},
    ),
    "remove poster": (
        lambda context, caller, event_id: context.use_cases.set_poster(caller, event_id, None),
        {"club", "band"},
    ),
}


@pytest.mark.parametrize("name", ACTIONS)
async def test_change_is_for_its_kind_of_caller_and_a_refused_one_changes_nothing(
    context: Context, name: str
) -> None:
    act, allowed = ACTIONS[name]
    for caller in (MEDIA, *map(as_caller, PEOPLE)):
        event_id = await context.create()
        before = context.outbox.sent, await context.stored(event_id)
        if caller.user_id in allowed:
            await act(context, caller, event_id)
            assert len(context.outbox.sent) > len(before[0])
        else:
            with pytest.raises(ForbiddenError):
                await act(context, caller, event_id)
            assert (context.outbox.sent, await context.stored(event_id)) == before


async def test_update_and_delete_of_no_event_are_refused_like_somebody_elses(
    context: Context,
) -> None:
    for name in ("edit", "delete"):
        with pytest.raises(ForbiddenError, match="not yours"):
            await ACTIONS[name][0](context, CLUB, "x")


# Changing


async def test_update_appends_what_changed_with_the_next_version(context: Context) -> None:
    event_id = await context.create(DRAFT)
    await context.use_cases.update(CLUB, event_id, replace(DRAFT, title="Another"))
    await context.use_cases.update(CLUB, event_id, NIGHT)
    await context.use_cases.update(CLUB, event_id, replace(NIGHT, status=Status.CANCELLED))
    assert context.outbox.types[1:] == [
        ("event.updated", 2),
        *(("event.updated", 3), ("event.published", 3), ("event.collaborator.invited", 3)),
        *(("event.updated", 4), ("event.cancelled", 4)),
    ]


@pytest.mark.parametrize(
    ("draft", "field"),
    [
        (replace(NIGHT, status=Status.DRAFT), "status"),
        (replace(NIGHT, status=Status.COMPLETED), "status"),
        (replace(NIGHT, date=None), "date"),
        (replace(NIGHT, date=DATE - timedelta(days=9)), "date"),
        (replace(NIGHT, collaborator_ids=("anna",)), "collaboratorIds"),
    ],
)
async def test_update_names_what_a_published_event_may_not_become(
    context: Context, draft: Draft, field: str
) -> None:
    event_id = await context.create()
    with pytest.raises(InvalidError) as refusal:
        await context.use_cases.update(CLUB, event_id, draft)
    assert refusal.value.field == field
    assert (await context.stored(event_id)).version == 1


async def test_update_and_poster_of_a_past_event_are_refused(context: Context) -> None:
    event_id = await context.create()
    context.clock.advance(days=9)
    with pytest.raises(InvalidError, match="not changed any more"):
        await context.use_cases.update(CLUB, event_id, NIGHT)
    with pytest.raises(InvalidError, match="keeps its poster"):
        await context.use_cases.set_poster(CLUB, event_id, ANOTHER_PICTURE)


async def test_delete_cancels_what_is_published_and_removes_it_the_second_time(
    context: Context,
) -> None:
    event_id = await context.create()
    outcomes = [await context.use_cases.delete(CLUB, event_id) for _ in range(2)]
    assert outcomes == ["cancelled", "deleted"]
    assert context.outbox.types[2:] == [("event.cancelled", 2), ("event.deleted", 3)]
    assert await context.events.get(event_id) is None


async def test_deleting_twice_at_once_only_cancels(context: Context) -> None:
    """Who clicks twice on "cancel" still has the event, and its guests see what became of it."""
    event_id = await context.create()
    both = asyncio.Barrier(2)

    async def once_both_have_come(work: Callable[[], Awaitable[Any]]) -> Any:
        await both.wait()
        return await context.database.transaction(work)

    use_cases = replace(context.use_cases, transaction=once_both_have_come)
    outcomes = await asyncio.gather(*(use_cases.delete(CLUB, event_id) for _ in range(2)))
    assert outcomes == ["cancelled"] * 2
    assert context.outbox.types[2:] == [("event.cancelled", 2)]


# Posters


async def test_set_poster_of_no_event_is_not_found(context: Context) -> None:
    with pytest.raises(NotFoundError):
        await context.use_cases.set_poster(CLUB, "x", PICTURE)


@pytest.mark.parametrize("poster", [ANOTHER_PICTURE, None], ids=["another", "the default"])
async def test_set_poster_cut_off_anywhere_agrees_with_the_event_after_recovery(
    context: Context, poster: bytes | None
) -> None:
    async def change() -> None:
        await context.use_cases.set_poster(CLUB, event_id, poster)

    event_id = await context.create()
    async for _ in each_crash(context.database, change):
        await context.sweep()
        named = (await context.stored(event_id)).poster
        assert (named is None) == (event_id not in context.posters.stored)
        await context.use_cases.set_poster(CLUB, event_id, PICTURE)
    assert context.posters.stored.get(event_id) == poster
    assert context.intents.open_kinds == []


@pytest.mark.parametrize("fault", ["away", "no picture"])
async def test_set_poster_that_cannot_be_stored_keeps_the_one_before(
    context: Context, fault: str
) -> None:
    event_id = await context.create()
    before = await context.stored(event_id)
    context.posters.away = fault == "away"
    with pytest.raises(RefusedError):
        await context.use_cases.set_poster(CLUB, event_id, NO_PICTURE)
    context.posters.away = False
    await context.sweep()
    assert await context.stored(event_id) == before
    assert context.posters.stored[event_id] == PICTURE


async def test_set_poster_of_an_event_deleted_meanwhile_leaves_no_picture(
    context: Context,
) -> None:
    event_id = await context.create(DRAFT)
    context.posters.meanwhile = lambda: context.use_cases.delete(CLUB, event_id)
    with pytest.raises(ForbiddenError):
        await context.use_cases.set_poster(CLUB, event_id, PICTURE)
    await context.sweep()
    assert context.posters.stored == {}


async def test_set_poster_at_once_keeps_event_and_picture_in_agreement(context: Context) -> None:
    event_id = await context.create()
    posters = (ANOTHER_PICTURE, None, PICTURE, None)
    changes = (context.use_cases.set_poster(CLUB, event_id, poster) for poster in posters)
    await asyncio.gather(*changes)
    assert (await context.stored(event_id)).poster is None
    assert (context.posters.stored, context.intents.open_kinds) == ({}, [])
    assert (await context.stored(event_id)).version == 1 + len(posters)


async def test_remove_poster_works_while_media_is_away(context: Context) -> None:
    event_id = await context.create()
    context.posters.away = True
    await context.use_cases.set_poster(CLUB, event_id, None)
    assert (await context.stored(event_id)).poster is None


# What no request does


async def test_complete_past_completes_each_past_event_once(context: Context) -> None:
    past = await context.create()
    await context.create(replace(NIGHT, date=DATE + timedelta(days=30)))
    assert await context.background.complete_past() == 0
    context.clock.advance(days=9)
    assert [await context.background.complete_past() for _ in range(2)] == [1, 0]
    (sent,) = context.outbox.sent[4:]
    assert (sent.key, sent.version, sent.message.routing_key) == (past, 2, "event.completed")


async def test_completion_rests_until_the_next_full_second(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(asyncio, "sleep", sleep := AsyncMock(side_effect=InterruptedError))
    context.clock.advance(milliseconds=750)
    with pytest.raises(InterruptedError):
        await context.background.run_completion()
    sleep.assert_awaited_once_with(0.25)


async def test_ticket_messages_make_an_event_cost_and_free_again(context: Context) -> None:
    event_id = await context.create()
    free = []
    for message in (
        TicketTypeCreated(event_id=event_id, ticket_type_id="t", price=9),
        TicketTypeUpdated(ticket_type_id="t", price=10),
        TicketTypeDeleted(ticket_type_id="t"),
        TicketTypeUpdated(ticket_type_id="t", price=10),
        TicketTypeCreated(event_id="x", ticket_type_id="u", price=9),
    ):
        await context.handle(message)
        free.append((await context.stored(event_id)).is_free)
    assert free == [False, False, True, True, True]


async def test_likes_and_orders_raise_popularity_and_orders_more(context: Context) -> None:
    liked = await context.create()
    ordered = await context.create()
    before = await context.popularity(liked)
    who: Any = {"user_id": "anna", "user_name": "Anna", "user_avatar": ""}
    for event_id in (liked, "x"):
        await context.handle(
            LikeCreated(creator_id="club", event_id=event_id, event_name="", **who)
        )
        await context.handle(OrderConfirmed(order_id="o", user_id="anna", event_id=ordered))
    assert before < await context.popularity(liked) < await context.popularity(ordered)
    assert await context.events.popularities(["x"]) == {}


@pytest.mark.parametrize("order", list(itertools.permutations([1, 2, 3])))
async def test_a_like_counts_as_its_newest_message_says_in_any_order(
    context: Context, order: tuple[int, ...]
) -> None:
    toggled = await context.create()
    once = await context.create()
    who: Any = {"creator_id": "club", "event_name": "", "user_name": "", "user_avatar": ""}
    for version in order:
        liked = LikeCreated(user_id="anna", event_id=toggled, **who)
        taken_back = LikeDeleted(user_id="anna", event_id=toggled)
        await context.handle(taken_back if version == 2 else liked, version, second=version)
    await context.handle(LikeCreated(user_id="anna", event_id=once, **who), second=3)
    expected = pytest.approx(await context.popularity(once), abs=1e-6)
    assert await context.popularity(toggled) == expected


async def test_the_likes_of_who_has_left_count_no_longer(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.kit.runtime.write_budget.ROWS_PER_PASS", 10)  # two likes
    event_ids = [await context.create() for _ in range(3)]
    before = [await context.popularity(event_id) for event_id in event_ids]
    who: Any = {"creator_id": "club", "event_name": "", "user_name": "", "user_avatar": ""}
    for event_id in event_ids:
        await context.handle(LikeCreated(user_id="anna", event_id=event_id, **who))
    await context.handle(UserDeleted(id="anna"))
    await context.sweep()
    after = [await context.popularity(event_id) for event_id in event_ids]
    assert after == pytest.approx(before, abs=1e-6)


# People


def profile(kind: type[UserProfile], name: str) -> UserProfile:
    """Return the message of a new organization by a name."""
    email = "new@example.com"
    return kind(id="new", username="new", name=name, email=email, avatar="", role=ORGANIZATION)


async def test_user_messages_keep_the_latest_version_whatever_their_order(
    context: Context,
) -> None:
    await context.handle(profile(UserUpdated, "third"), version=3)
    await context.handle(profile(UserCreated, "first"), version=1)
    await context.handle(profile(UserUpdated, "second"), version=2)
    known = await context.profiles.get("new")
    assert known is not None
    assert known.name == "third"


async def test_user_message_after_the_deletion_brings_nobody_back(context: Context) -> None:
    await context.handle(UserDeleted(id="new"), version=3)
    await context.handle(profile(UserUpdated, "late"), version=2)
    assert await context.profiles.get("new") is None


async def test_a_night_is_cancelled_whose_maker_left_before_it_however_late_that_is_heard(
    context: Context,
) -> None:
    event_id = await context.create()
    context.clock.advance(days=10)
    await context.handle(UserDeleted(id="club"), second=-10 * 86_400)
    assert (await context.stored(event_id)).status is Status.CANCELLED


async def test_deleted_user_leaves_no_draft_and_events_that_name_nobody(context: Context) -> None:
    past = await context.create()
    context.clock.advance(days=9)
    coming = replace(NIGHT, date=DATE + timedelta(days=30))
    published = await context.create(coming)
    draft = await context.create(DRAFT)
    helped = await context.create(replace(coming, collaborator_ids=("club",)), BAND)
    count = len(context.outbox.sent)
    await context.handle(UserDeleted(id="club"))
    assert await context.events.get(draft) is None
    events = [await context.stored(event_id) for event_id in (past, published, helped)]
    assert [event.creator_id for event in events] == [NOBODY, NOBODY, "band"]
    assert [event.status for event in events] == [
        Status.PUBLISHED,
        Status.CANCELLED,
        Status.PUBLISHED,
    ]
    assert events[2].collaborator_ids == ()
    assert {
        (sent.key, *(sent.message.routing_key, sent.version))
        for sent in context.outbox.sent[count:]
    } == {
        (published, "event.cancelled", 2),
        (draft, "event.deleted", 2),
        ("club", "user.erased", 1),
    }


@pytest.mark.parametrize("is_completed", [False, True])
async def test_deleted_user_leaves_no_night_that_goes_on(
    context: Context, *, is_completed: bool
) -> None:
    event_id = await context.create()
    context.clock.now = DATE.replace(tzinfo=UTC) + timedelta(hours=1)
    if is_completed:
        await context.background.complete_past()
    await context.handle(UserDeleted(id="club"))
    event = await context.stored(event_id)
    assert (event.status, event.creator_id) == (Status.CANCELLED, NOBODY)
    assert ("event.cancelled", 2 + is_completed) in context.outbox.types


async def test_deleted_user_is_reported_with_what_was_removed_and_kept(context: Context) -> None:
    await context.create()
    await context.create(DRAFT)
    await context.create(replace(DRAFT, collaborator_ids=("club",)), BAND)
    await context.handle(UserDeleted(id="club"))
    report = context.outbox.sent[-1].message
    assert isinstance(report, UserErased)
    assert report.removed == {
        "drafts": 1,
        "collaborations": 1,
        "feed preferences": 0,
        "profile copies": 1,
        "calendar addresses": 0,
    }
    assert [(kept.kind, kept.count) for kept in report.kept] == [("events", 1)]


async def test_erasure_takes_what_was_under_way_by_a_second_look(context: Context) -> None:
    await context.handle(UserDeleted(id="club"))
    late = Event(id="late", creator_id="club", status=Status.DRAFT, created_at=context.clock())
    await context.events.insert(late, 0.0)
    await context.sweep()
    await context.erasure.recover("club", {})
    assert await context.events.get("late") is None
    assert context.outbox.types == [("user.erased", 1), ("event.deleted", 2)]


async def test_export_names_own_events_with_posters_and_those_helped_with(
    context: Context,
) -> None:
    own = await context.create()
    await context.create(replace(DRAFT, title="Insieme", collaborator_ids=("club",)), BAND)
    lines = [line async for line in context.user_data.export("club")]
    items = [line.value for line in lines if isinstance(line, Item)]
    assert [item.get("title") or item["name"] for item in items] == [
        "Gran Notte",
        "Insieme",
        "Club",
    ]
    assert [line.key for line in lines if isinstance(line, File)] == [f"events/{own}/poster.jpg"]


# Searching


@pytest.mark.parametrize(
    ("visitor", "error"),
    [(None, UnauthenticatedError), (BAND, ForbiddenError), (MEDIA, ForbiddenError), (CLUB, None)],
)
async def test_search_shows_drafts_to_their_organization_only(
    context: Context, visitor: Identity | None, error: type[RefusedError] | None
) -> None:
    event_id = await context.create(DRAFT)
    asked = Criteria(statuses=frozenset({Status.DRAFT}), organization_id="club")
    if error is None:
        found = await context.search.search(visitor, asked, Window(9, 0))
        assert [event.id for event in found.page.items] == [event_id]
    else:
        with pytest.raises(error):
            await context.search.search(visitor, asked, Window(9, 0))


async def test_search_without_statuses_shows_everything_to_the_organization_only(
    context: Context,
) -> None:
    await context.create(DRAFT)
    await context.create()
    asked = Criteria(statuses=None, organization_id="club")
    found = [await context.search.search(one, asked, Window(9, 0)) for one in (CLUB, BAND, None)]
    assert [len(result.page.items) for result in found] == [2, 1, 1]


async def test_search_cursor_leads_to_the_next_page_of_the_same_search(context: Context) -> None:
    made = {await context.create() for _ in range(3)}
    first = await context.search.search(None, Criteria(), Window(2, 0))
    rest = await context.search.search(None, Criteria(), Window(2, 0), cursor=first.cursor)
    assert {event.id for event in [*first.page.items, *rest.page.items]} == made
    assert rest.cursor is None
    other = Criteria(tags=("Party",))
    with pytest.raises(InvalidError, match="cursor"):
        await context.search.search(None, other, Window(2, 0), cursor=first.cursor)


async def test_search_that_finds_nothing_suggests_the_least_change(context: Context) -> None:
    await context.create()
    asked = Criteria(tags=("Party",), city_lists=(("cesena",),))
    found = await context.search.search(None, asked, Window(9, 0), facets=("tags",))
    assert (found.page.items, found.suggestion) == ([], {"tags": ""})
    assert found.facets is not None
    assert found.facets.total == 0


async def test_search_for_what_no_event_can_have_finds_nothing_and_says_why(
    context: Context,
) -> None:
    await context.create()
    asked = Criteria(unreadable=("startDate",))
    found = await context.search.search(None, asked, Window(9, 0), facets=("tags",))
    assert (found.page.items, found.suggestion) == ([], {"startDate": ""})


async def test_search_for_tonight_means_the_night_of_the_place(context: Context) -> None:
    context.clock.advance(days=8)
    await context.create(replace(NIGHT, time_zone="Europe/Rome"))
    found = await context.search.search(None, Criteria(when="tonight"), Window(9, 0))
    assert (len(found.page.items), found.zone) == (1, "Europe/Rome")
    context.clock.advance(days=-2)
    assert not (
        await context.search.search(None, Criteria(when="tonight"), Window(9, 0))
    ).page.items


async def test_an_event_that_is_postponed_at_its_start_is_not_completed(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    event_id = await context.create()

    async def found_before(*_: object) -> list[str]:
        return [event_id]

    monkeypatch.setattr(context.background.events, "past", found_before)
    assert await context.background.complete_past() == 0


async def test_a_key_counts_for_its_sender_and_while_its_event_exists(context: Context) -> None:
    create = context.use_cases.create
    first = await create(CLUB, "club", DRAFT, None, "k")
    assert await create(CLUB, "club", DRAFT, None, "k") == first
    assert await create(BAND, "band", DRAFT, None, "k") != first
    with pytest.raises(KeyReusedError):
        await create(CLUB, "club", DRAFT, PICTURE, "k")
    await context.use_cases.delete(CLUB, first.id)
    # Other contexts keep a tombstone of that id.
    assert await create(CLUB, "club", DRAFT, None, "k") != first
