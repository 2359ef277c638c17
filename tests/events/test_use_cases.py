"""Tests of the events use cases on in-memory fakes: errors, messages and crash recovery."""

import asyncio
import itertools
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest.mock import AsyncMock, MagicMock

import msgspec
import pytest

from events.fakes import (
    CalendarSecrets,
    Events,
    Feeds,
    HiddenContent,
    NoSeries,
    Orders,
    PosterAccess,
    SavedVenues,
    UserRelations,
)
from fakes import (
    ANOTHER_PICTURE,
    INVALID_PICTURE,
    PICTURE,
    Clock,
    Database,
    Intents,
    NoMemberships,
    Outbox,
    Pictures,
    Replica,
    Restrictions,
    SingleMemberGroups,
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
    DELETED_USER_ID,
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
from services.events.application.artist_announcements import ArtistAnnouncer
from services.events.application.artist_ports import Artists
from services.events.application.artists import ArtistData, ArtistLinks
from services.events.application.background_changes import BackgroundChanges
from services.events.application.cancellation import EventCanceller
from services.events.application.co_hosts import CoHostReview, CoHosts
from services.events.application.delayed_cancellations import DelayedCancellations
from services.events.application.enforcement import Enforcement
from services.events.application.events import POSTER_INTENT, EventUseCases
from services.events.application.feed import FeedUseCases
from services.events.application.models import Privacy, Profile
from services.events.application.night_edits import NightEdits
from services.events.application.ports import RevocationLog
from services.events.application.search import SearchEvents
from services.events.application.user_data import UserData
from services.events.domain.event import Event, EventValues, Location, Status
from services.events.domain.search.criteria import Criteria
from services.kit.chunked_job import ChunkedJob
from services.kit.delegations import Delegations
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erasure
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.runtime.clock import instant_text

DATE = datetime(2026, 5, 9, 21)  # noqa: DTZ001 - event dates are naive UTC
DRAFT = EventValues(status=Status.DRAFT, title="Gran Notte")
PUBLISHED = EventValues(
    status=Status.PUBLISHED,
    title="Gran Notte",
    date=DATE,
    location=Location(name="Teatro Brina", city="Cesena"),
    collaborator_ids=("band",),
)
ROLES = {"club": ORGANIZATION, "band": ORGANIZATION, "rival": ORGANIZATION, "anna": MEMBER}


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset({ROLES[user_id]}), "web", 0.0, has_stepped_up=True)


CLUB = as_caller("club")
BAND = as_caller("band")
MEDIA = Identity("s", None, frozenset({SERVICE}), "media", 0.0)


class Context:
    """The events use cases, wired to in-memory fakes."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.database = Database()
        self.events = Events(self.database)
        self.profiles: Replica[Profile] = Replica(self.database)
        self.outbox = Outbox(self.database)
        self.intents = Intents(self.database)
        self.posters = Pictures(self.database)
        canceller = EventCanceller(
            events=self.events, outbox=self.outbox, revoked_publications=AsyncMock(RevocationLog)
        )
        self.orders = Orders()
        self.restrictions = Restrictions()
        relations = UserRelations(self.database)
        self.use_cases = EventUseCases(
            events=self.events,
            canceller=canceller,
            co_hosts=CoHosts(
                events=self.events,
                delegations=Delegations(
                    memberships=NoMemberships(), restrictions=self.restrictions
                ),
                revocations=AsyncMock(RevocationLog),
                outbox=self.outbox,
            ),
            outbox=self.outbox,
            transaction=self.database.transaction,
            clock=self.clock,
            profiles=self.profiles,
            night_edits=AsyncMock(NightEdits),
            artist_links=ArtistLinks(artists=AsyncMock(Artists), restrictions=self.restrictions),
            posters=self.posters,
            intents=self.intents,
            group_commit=SingleMemberGroups(self.database.transaction),
            orders=self.orders,
            poster_access=PosterAccess(),
            restrictions=self.restrictions,
            relations=relations,
        )
        self.cancellations = DelayedCancellations(
            events=self.events,
            orders=self.orders,
            canceller=canceller,
            transaction=self.database.transaction,
            clock=self.clock,
        )
        self.background = BackgroundChanges(
            profiles=self.profiles,
            events=self.events,
            outbox=self.outbox,
            transaction=self.database.transaction,
            clock=self.clock,
        )
        cursors = Cursors(lambda: "secret")
        self.privacy: Replica[Privacy] = Replica(self.database)
        feeds = Feeds(self.database, self.events)
        self.feed = FeedUseCases(
            events=self.events,
            feeds=feeds,
            relations=relations,
            profiles=self.profiles,
            privacy=self.privacy,
            cursors=cursors,
            restrictions=self.restrictions,
            clock=self.clock,
        )
        self.enforcement = Enforcement(
            restrictions=self.restrictions,
            hidden_content=HiddenContent(self.database, self.events),
            feeds=feeds,
            outbox=self.outbox,
        )
        artist_data = MagicMock(ArtistData)  # Artists are tested on a real database.
        artist_data.erase.return_value = {}
        self.user_data = UserData(
            series=NoSeries(),
            events=self.events,
            user_events=self.events,
            canceller=canceller,
            background=self.background,
            enforcement=self.enforcement,
            feeds=feeds,
            relations=relations,
            profiles=self.profiles,
            privacy=self.privacy,
            calendar_secrets=CalendarSecrets(self.database),
            venues=SavedVenues(self.database),
            artists=artist_data,
            clock=self.clock,
        )
        self.erasure = Erasure(
            "events",
            self.user_data,
            tombstones=self.profiles,
            outbox=self.outbox,
            intents=self.intents,
            transaction=self.database.transaction,
        )
        self.search = SearchEvents(
            events=self.events, cursors=cursors, restrictions=self.restrictions, clock=self.clock
        )

    async def create(self, draft: EventValues = PUBLISHED, caller: Identity = CLUB) -> str:
        """Create an event and return its ID. Published events get a poster."""
        poster = None if draft.status is Status.DRAFT else PICTURE
        without_collaborators = replace(draft, collaborator_ids=None)
        created = await self.use_cases.create(
            caller, caller.user_id or "", without_collaborators, poster
        )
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
        """Run crash recovery for all open intents."""
        await self.intents.sweep(
            {POSTER_INTENT: self.use_cases.poster.recover, ERASURE: self.erasure.recover}
        )

    async def handle(self, message: Message, version: int = 1, *, second: int = 0) -> None:
        """Handle a message as the consumer does, in one transaction."""
        event_erasure = ChunkedJob(
            EVENT_ERASURE, self.feed.erase_event, self.intents, self.database.transaction
        )
        rescheduling = ChunkedJob(
            "rescheduling", self.feed.update_attendance_end, self.intents, self.database.transaction
        )
        use_cases = messaging.UseCases(
            artist_announcer=AsyncMock(ArtistAnnouncer),
            co_host_review=AsyncMock(CoHostReview),
            cancellations=self.cancellations,
            background=self.background,
            enforcement=self.enforcement,
            feed=self.feed,
            profiles=self.profiles,
            privacy=self.privacy,
            user_data=self.user_data,
            erasure=self.erasure,
            event_erasure=event_erasure,
            rescheduling=rescheduling,
            renaming=ChunkedJob(
                "renaming",
                self.background.copy_creator_name,
                self.intents,
                self.database.transaction,
            ),
        )
        handler = messaging.subscriptions.handlers(use_cases)[type(message)]
        delivery = Delivery(
            "m", "k", version, instant_text(self.clock() + timedelta(seconds=second))
        )
        await self.database.transaction(lambda: handler(message, delivery))


@pytest.fixture
async def context() -> Context:
    context = Context()
    for user_id, role in ROLES.items():
        await context.profiles.put(user_id, Profile(role, user_id.title()), 1)
    return context


# Creating


async def test_create_published_event_emits_created_and_published_messages(
    context: Context,
) -> None:
    event_id = await context.create()
    created, published = context.outbox.sent
    assert (created.key, created.version) == (published.key, published.version) == (event_id, 1)
    assert isinstance(created.message, EventCreated)
    assert isinstance(published.message, EventPublished)
    assert published.message.creator_name == "Club"
    assert (await context.stored(event_id)).poster == context.posters.address(event_id)
    assert context.intents.open_kinds == []


async def test_create_draft_emits_only_created_message(context: Context) -> None:
    await context.create(DRAFT)
    assert context.outbox.types == [("event.created", 1)]


@pytest.mark.parametrize(
    ("caller", "creator_id", "draft", "poster", "error_message"),
    [
        (BAND, "club", PUBLISHED, PICTURE, "creatorId: must be your own user ID"),
        (MEDIA, "club", PUBLISHED, PICTURE, "creatorId: must be your own user ID"),
        (as_caller("anna"), "anna", PUBLISHED, PICTURE, "creatorId: only organizations"),
        (CLUB, "club", PUBLISHED, None, "poster: is needed"),
        (CLUB, "club", PUBLISHED, INVALID_PICTURE, "file: expected a picture"),
        (CLUB, "club", replace(PUBLISHED, status=Status.CANCELLED), PICTURE, "status: a new event"),
        (CLUB, "club", replace(PUBLISHED, status=Status.COMPLETED), PICTURE, "status: a new event"),
        (CLUB, "club", replace(PUBLISHED, title=None), PICTURE, "title: is needed"),
        (CLUB, "club", replace(PUBLISHED, location=None), PICTURE, "location: is needed"),
        (CLUB, "club", replace(PUBLISHED, date=DATE - timedelta(days=9)), PICTURE, "date: must be"),
        (CLUB, "club", replace(PUBLISHED, end_date=DATE - timedelta(1)), PICTURE, "endDate"),
        (CLUB, "club", replace(DRAFT, collaborator_ids=("anna",)), None, "collaboratorIds: not"),
        (CLUB, "club", replace(DRAFT, collaborator_ids=("x",)), None, "collaboratorIds: not"),
    ],
)
async def test_create_with_invalid_request_is_rejected_and_stores_nothing(
    context: Context,
    caller: Identity,
    creator_id: str,
    draft: EventValues,
    poster: bytes | None,
    error_message: str,
) -> None:
    with pytest.raises(RefusedError, match=error_message):
        await context.use_cases.create(caller, creator_id, draft, poster)
    assert (context.outbox.sent, context.posters.stored) == ([], {})
    assert context.intents.open_kinds == []


@pytest.mark.parametrize(("draft", "poster"), [(PUBLISHED, PICTURE), (DRAFT, None)])
async def test_create_by_deleted_account_is_forbidden(
    context: Context, draft: EventValues, poster: bytes | None
) -> None:
    await context.handle(UserDeleted(id="club"))
    messages_before = context.outbox.types
    with pytest.raises(ForbiddenError, match="this account was deleted"):
        await context.use_cases.create(CLUB, "club", draft, poster)
    assert (context.posters.stored, context.outbox.types) == ({}, messages_before)


async def test_removed_poster_is_not_restored_by_recovery_of_failed_upload(
    context: Context,
) -> None:
    event_id = await context.create()
    context.posters.loses_responses = True
    with pytest.raises(UnavailableError):
        await context.use_cases.set_poster(CLUB, event_id, PICTURE + b"new")
    context.posters.loses_responses = False
    context.posters.unavailable = True
    await context.use_cases.set_poster(CLUB, event_id, None)
    context.posters.unavailable = False
    await context.sweep()
    assert ((await context.stored(event_id)).poster, context.posters.stored) == (None, {})


async def test_create_with_media_unavailable_stores_event_and_reports_poster_error(
    context: Context,
) -> None:
    context.posters.unavailable = True
    created = await context.use_cases.create(CLUB, "club", PUBLISHED, PICTURE)
    assert created.poster_error == "no answer"
    context.posters.unavailable = False
    await context.sweep()
    assert (await context.stored(created.id)).poster is None
    assert context.outbox.types[:2] == [("event.created", 1), ("event.published", 1)]


async def test_update_without_changes_publishes_no_message(context: Context) -> None:
    event_id = await context.create()
    before = await context.stored(event_id)
    messages_before = context.outbox.types
    await context.use_cases.update(CLUB, event_id, PUBLISHED)
    assert (await context.stored(event_id), context.outbox.types) == (before, messages_before)
    await context.use_cases.update(CLUB, event_id, replace(PUBLISHED, title="Another"))
    assert (await context.stored(event_id)).version == before.version + 1


async def test_create_with_timed_out_upload_sets_poster_after_recovery(context: Context) -> None:
    context.posters.loses_responses = True
    event_id = await context.create()
    context.posters.loses_responses = False
    assert (await context.stored(event_id)).poster is None
    await context.sweep()
    assert (await context.stored(event_id)).poster == context.posters.address(event_id)
    assert context.outbox.types[2:] == [("event.updated", 2)]


async def test_create_crashing_at_any_step_leaves_no_orphaned_poster(context: Context) -> None:
    async for _ in each_crash(context.database, context.create):
        await context.sweep()
        stored = {sent.key for sent in context.outbox.sent}
        assert set(context.posters.stored) == stored
        assert context.intents.open_kinds == []


async def test_create_fails_if_sweeper_recovers_its_intent_first(context: Context) -> None:
    context.posters.after_next_write = context.sweep
    with pytest.raises(UnavailableError, match="took too long"):
        await context.create()
    assert (context.outbox.sent, context.posters.stored) == ([], {})


# Reading


async def test_get_draft_succeeds_only_for_creator_and_collaborators(context: Context) -> None:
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


# Permissions

Action = Callable[[Context, Identity, str], Awaitable[object]]


def updating(**changes: Any) -> Action:
    return lambda context, caller, event_id: context.use_cases.update(
        caller, event_id, replace(PUBLISHED, **changes)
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
async def test_event_change_without_permission_is_forbidden_and_has_no_effect(
    context: Context, name: str
) -> None:
    act, allowed = ACTIONS[name]
    for caller in (MEDIA, *map(as_caller, ROLES)):
        event_id = await context.create()
        before = context.outbox.sent, await context.stored(event_id)
        if caller.user_id in allowed:
            await act(context, caller, event_id)
            assert len(context.outbox.sent) > len(before[0])
        else:
            with pytest.raises(ForbiddenError):
                await act(context, caller, event_id)
            assert (context.outbox.sent, await context.stored(event_id)) == before


async def test_update_and_delete_of_unknown_event_are_forbidden(
    context: Context,
) -> None:
    for name in ("edit", "delete"):
        with pytest.raises(ForbiddenError, match="not an organizer"):
            await ACTIONS[name][0](context, CLUB, "x")


# Updating


async def test_update_emits_messages_with_incremented_version(context: Context) -> None:
    event_id = await context.create(DRAFT)
    await context.use_cases.update(CLUB, event_id, replace(DRAFT, title="Another"))
    await context.use_cases.update(CLUB, event_id, PUBLISHED)
    await context.use_cases.update(CLUB, event_id, replace(PUBLISHED, status=Status.CANCELLED))
    assert context.outbox.types[1:] == [
        ("event.updated", 2),
        ("security.notice.requested", 1),
        *(("event.updated", 3), ("event.published", 3), ("event.collaborator.invited", 3)),
        *(("event.updated", 4), ("event.cancelled", 4)),
    ]


@pytest.mark.parametrize(
    ("draft", "field"),
    [
        (replace(PUBLISHED, status=Status.DRAFT), "status"),
        (replace(PUBLISHED, status=Status.COMPLETED), "status"),
        (replace(PUBLISHED, date=None), "date"),
        (replace(PUBLISHED, date=DATE - timedelta(days=9)), "date"),
        (replace(PUBLISHED, collaborator_ids=("anna",)), "collaboratorIds"),
    ],
)
async def test_invalid_update_of_published_event_reports_field(
    context: Context, draft: EventValues, field: str
) -> None:
    event_id = await context.create()
    with pytest.raises(InvalidError) as raised:
        await context.use_cases.update(CLUB, event_id, draft)
    assert raised.value.field == field
    assert (await context.stored(event_id)).version == 1


async def test_completed_event_rejects_update_and_new_poster(context: Context) -> None:
    event_id = await context.create()
    context.clock.advance(days=9)
    with pytest.raises(InvalidError, match="completed event cannot be changed"):
        await context.use_cases.update(CLUB, event_id, PUBLISHED)
    with pytest.raises(InvalidError, match="keeps its poster"):
        await context.use_cases.set_poster(CLUB, event_id, ANOTHER_PICTURE)


async def test_delete_cancels_published_event_and_second_delete_removes_it(
    context: Context,
) -> None:
    event_id = await context.create()
    outcomes = [await context.use_cases.delete(CLUB, event_id) for _ in range(2)]
    assert outcomes == ["cancelled", "deleted"]
    assert context.outbox.types[2:] == [("event.cancelled", 2), ("event.deleted", 3)]
    assert await context.events.get(event_id) is None


async def test_two_concurrent_deletes_only_cancel_event(context: Context) -> None:
    """A double click on "cancel" must not delete the event after cancelling it."""
    event_id = await context.create()
    barrier = asyncio.Barrier(2)

    async def synchronized_transaction(work: Callable[[], Awaitable[Any]]) -> Any:
        await barrier.wait()
        return await context.database.transaction(work)

    use_cases = replace(context.use_cases, transaction=synchronized_transaction)
    outcomes = await asyncio.gather(*(use_cases.delete(CLUB, event_id) for _ in range(2)))
    assert outcomes == ["cancelled"] * 2
    assert context.outbox.types[2:] == [("event.cancelled", 2)]


# Posters


async def test_set_poster_of_unknown_event_raises_not_found(context: Context) -> None:
    with pytest.raises(NotFoundError):
        await context.use_cases.set_poster(CLUB, "x", PICTURE)


@pytest.mark.parametrize("poster", [ANOTHER_PICTURE, None], ids=["another", "the default"])
async def test_set_poster_crashing_at_any_step_is_consistent_after_recovery(
    context: Context, poster: bytes | None
) -> None:
    async def change() -> None:
        await context.use_cases.set_poster(CLUB, event_id, poster)

    event_id = await context.create()
    async for _ in each_crash(context.database, change):
        await context.sweep()
        poster_url = (await context.stored(event_id)).poster
        assert (poster_url is None) == (event_id not in context.posters.stored)
        await context.use_cases.set_poster(CLUB, event_id, PICTURE)
    assert context.posters.stored.get(event_id) == poster
    assert context.intents.open_kinds == []


@pytest.mark.parametrize("fault", ["unavailable", "no picture"])
async def test_failed_poster_upload_keeps_previous_poster(context: Context, fault: str) -> None:
    event_id = await context.create()
    before = await context.stored(event_id)
    context.posters.unavailable = fault == "unavailable"
    with pytest.raises(RefusedError):
        await context.use_cases.set_poster(CLUB, event_id, INVALID_PICTURE)
    context.posters.unavailable = False
    await context.sweep()
    assert await context.stored(event_id) == before
    assert context.posters.stored[event_id] == PICTURE


async def test_set_poster_during_event_deletion_leaves_no_image(
    context: Context,
) -> None:
    event_id = await context.create(DRAFT)
    context.posters.after_next_write = lambda: context.use_cases.delete(CLUB, event_id)
    with pytest.raises(ForbiddenError):
        await context.use_cases.set_poster(CLUB, event_id, PICTURE)
    await context.sweep()
    assert context.posters.stored == {}


async def test_concurrent_poster_changes_keep_event_and_image_consistent(context: Context) -> None:
    event_id = await context.create()
    posters = (ANOTHER_PICTURE, None, PICTURE, None)
    changes = (context.use_cases.set_poster(CLUB, event_id, poster) for poster in posters)
    await asyncio.gather(*changes)
    assert (await context.stored(event_id)).poster is None
    assert (context.posters.stored, context.intents.open_kinds) == ({}, [])
    assert (await context.stored(event_id)).version == 1 + len(posters)


async def test_remove_poster_succeeds_while_media_is_unavailable(context: Context) -> None:
    event_id = await context.create()
    context.posters.unavailable = True
    await context.use_cases.set_poster(CLUB, event_id, None)
    assert (await context.stored(event_id)).poster is None


# Background changes


async def test_complete_past_completes_each_past_event_once(context: Context) -> None:
    past = await context.create()
    await context.create(replace(PUBLISHED, date=DATE + timedelta(days=30)))
    assert await context.background.complete_past() == 0
    context.clock.advance(days=9)
    assert [await context.background.complete_past() for _ in range(2)] == [1, 0]
    (sent,) = context.outbox.sent[4:]
    assert (sent.key, sent.version, sent.message.routing_key) == (past, 2, "event.completed")


async def test_ticket_type_messages_update_is_free(context: Context) -> None:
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


async def test_orders_raise_popularity_more_than_likes(context: Context) -> None:
    liked = await context.create()
    ordered = await context.create()
    before = await context.popularity(liked)
    like_fields: Any = {"user_id": "anna", "user_name": "Anna", "user_avatar": ""}
    for event_id in (liked, "x"):
        await context.handle(
            LikeCreated(creator_id="club", event_id=event_id, event_name="", **like_fields)
        )
        await context.handle(OrderConfirmed(order_id="o", user_id="anna", event_id=ordered))
    assert before < await context.popularity(liked) < await context.popularity(ordered)
    assert await context.events.popularities(["x"]) == {}


async def test_batch_of_orders_counts_like_separate_orders(context: Context) -> None:
    batched = await context.create()
    separate = await context.create()
    now = context.clock()
    await context.background.count_orders(
        [(batched, now), ("x", now), (separate, now), (batched, now)]
    )
    await context.background.count_orders([(separate, now)])
    assert await context.popularity(batched) == await context.popularity(separate)


@pytest.mark.parametrize("order", list(itertools.permutations([1, 2, 3])))
async def test_popularity_follows_newest_like_version_in_any_delivery_order(
    context: Context, order: tuple[int, ...]
) -> None:
    toggled = await context.create()
    once = await context.create()
    like_fields: Any = {"creator_id": "club", "event_name": "", "user_name": "", "user_avatar": ""}
    for version in order:
        liked = LikeCreated(user_id="anna", event_id=toggled, **like_fields)
        unliked = LikeDeleted(user_id="anna", event_id=toggled)
        await context.handle(unliked if version == 2 else liked, version, second=version)
    await context.handle(LikeCreated(user_id="anna", event_id=once, **like_fields), second=3)
    expected = pytest.approx(await context.popularity(once), abs=1e-6)
    assert await context.popularity(toggled) == expected


async def test_user_deletion_subtracts_likes_from_popularity(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "services.kit.runtime.write_budget.ROWS_PER_PASS", 10
    )  # Two likes per pass.
    event_ids = [await context.create() for _ in range(3)]
    before = [await context.popularity(event_id) for event_id in event_ids]
    like_fields: Any = {"creator_id": "club", "event_name": "", "user_name": "", "user_avatar": ""}
    for event_id in event_ids:
        await context.handle(LikeCreated(user_id="anna", event_id=event_id, **like_fields))
    await context.handle(UserDeleted(id="anna"))
    await context.sweep()
    after = [await context.popularity(event_id) for event_id in event_ids]
    assert after == pytest.approx(before, abs=1e-6)


# User data


def profile(kind: type[UserProfile], name: str) -> UserProfile:
    """Build a profile message for an organization with the given name."""
    email = "new@example.com"
    return kind(id="new", username="new", name=name, email=email, avatar="", role=ORGANIZATION)


async def test_profile_replica_keeps_newest_version_in_any_delivery_order(
    context: Context,
) -> None:
    await context.handle(profile(UserUpdated, "third"), version=3)
    await context.handle(profile(UserCreated, "first"), version=1)
    await context.handle(profile(UserUpdated, "second"), version=2)
    known = await context.profiles.get("new")
    assert known is not None
    assert known.name == "third"


async def test_publication_corrects_creator_name_that_changed_during_creation(
    context: Context,
) -> None:
    event_id = await context.create()
    await context.profiles.put("club", Profile(ORGANIZATION, "Renamed"), 2)
    await context.handle(context.outbox.sent[-1].message)
    assert (await context.stored(event_id)).creator_name == "Renamed"


async def test_late_profile_update_does_not_restore_deleted_user(context: Context) -> None:
    await context.handle(UserDeleted(id="new"), version=3)
    await context.handle(profile(UserUpdated, "late"), version=2)
    assert await context.profiles.get("new") is None


async def test_delayed_user_deletion_cancels_event_that_ended_in_the_meantime(
    context: Context,
) -> None:
    event_id = await context.create()
    context.clock.advance(days=10)
    await context.handle(UserDeleted(id="club"), second=-10 * 86_400)
    assert (await context.stored(event_id)).status is Status.CANCELLED


async def test_user_deletion_removes_drafts_and_anonymizes_events(context: Context) -> None:
    past = await context.create()
    context.clock.advance(days=9)
    upcoming = replace(PUBLISHED, date=DATE + timedelta(days=30))
    published = await context.create(upcoming)
    draft = await context.create(DRAFT)
    collaborated = await context.create(replace(upcoming, collaborator_ids=("club",)), BAND)
    count = len(context.outbox.sent)
    await context.handle(UserDeleted(id="club"))
    assert await context.events.get(draft) is None
    events = [await context.stored(event_id) for event_id in (past, published, collaborated)]
    assert [event.creator_id for event in events] == [DELETED_USER_ID, DELETED_USER_ID, "band"]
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
async def test_user_deletion_cancels_ongoing_event(context: Context, *, is_completed: bool) -> None:
    event_id = await context.create()
    context.clock.now = DATE.replace(tzinfo=UTC) + timedelta(hours=1)
    if is_completed:
        await context.background.complete_past()
    await context.handle(UserDeleted(id="club"))
    event = await context.stored(event_id)
    assert (event.status, event.creator_id) == (Status.CANCELLED, DELETED_USER_ID)
    assert ("event.cancelled", 2 + is_completed) in context.outbox.types


async def test_erasure_report_counts_removed_and_retained_records(context: Context) -> None:
    await context.create()
    await context.create(DRAFT)
    await context.create(replace(DRAFT, collaborator_ids=("club",)), BAND)
    await context.handle(UserDeleted(id="club"))
    report = context.outbox.sent[-1].message
    assert isinstance(report, UserErased)
    assert report.removed == {
        "drafts": 1,
        "series": 0,
        "collaborations": 1,
        "feed preferences": 0,
        "profile copies": 1,
        "calendar addresses": 0,
        "saved venues": 0,
    }
    assert [(retained.kind, retained.count) for retained in report.retained] == [("events", 1)]


async def test_second_erasure_pass_deletes_draft_created_during_deletion(context: Context) -> None:
    await context.handle(UserDeleted(id="club"))
    late = Event(id="late", creator_id="club", status=Status.DRAFT, created_at=context.clock())
    await context.events.insert(late, 0.0)
    await context.sweep()
    await context.erasure.recover("club", {})
    assert await context.events.get("late") is None
    assert context.outbox.types == [("user.erased", 1), ("event.deleted", 2)]


async def test_export_includes_own_events_posters_and_collaborations(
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
    criteria = Criteria(statuses=frozenset({Status.DRAFT}), organization_id="club")
    if error is None:
        result = await context.search.search(visitor, criteria, Window(9, 0))
        assert [event.id for event in result.page.items] == [event_id]
    else:
        with pytest.raises(error):
            await context.search.search(visitor, criteria, Window(9, 0))


async def test_search_without_statuses_includes_drafts_only_for_owner(
    context: Context,
) -> None:
    await context.create(DRAFT)
    await context.create()
    criteria = Criteria(statuses=None, organization_id="club")
    results = [
        await context.search.search(visitor, criteria, Window(9, 0))
        for visitor in (CLUB, BAND, None)
    ]
    assert [len(result.page.items) for result in results] == [2, 1, 1]


async def test_search_cursor_continues_only_the_same_search(context: Context) -> None:
    event_ids = {await context.create() for _ in range(3)}
    first = await context.search.search(None, Criteria(), Window(2, 0))
    rest = await context.search.search(None, Criteria(), Window(2, 0), cursor=first.cursor)
    assert {event.id for event in [*first.page.items, *rest.page.items]} == event_ids
    assert rest.cursor is None
    other = Criteria(tags=("Party",))
    with pytest.raises(InvalidError, match="cursor"):
        await context.search.search(None, other, Window(2, 0), cursor=first.cursor)


async def test_search_without_results_suggests_filter_to_remove(context: Context) -> None:
    await context.create()
    criteria = Criteria(tags=("Party",), city_lists=(("cesena",),))
    result = await context.search.search(None, criteria, Window(9, 0), facets=("tags",))
    assert (result.page.items, result.suggestion) == ([], {"tags": ""})
    assert result.facets is not None
    assert result.facets.total == 0


async def test_search_with_unparsable_filter_is_empty_and_suggests_removing_it(
    context: Context,
) -> None:
    await context.create()
    criteria = Criteria(unparsable=("startDate",))
    result = await context.search.search(None, criteria, Window(9, 0), facets=("tags",))
    assert (result.page.items, result.suggestion) == ([], {"startDate": ""})


async def test_search_for_tonight_uses_time_zone_of_results(context: Context) -> None:
    context.clock.advance(days=8)
    await context.create(replace(PUBLISHED, time_zone="Europe/Rome"))
    result = await context.search.search(None, Criteria(when="tonight"), Window(9, 0))
    assert (len(result.page.items), result.zone) == (1, "Europe/Rome")
    context.clock.advance(days=-2)
    assert not (
        await context.search.search(None, Criteria(when="tonight"), Window(9, 0))
    ).page.items


async def test_completion_skips_event_postponed_after_query(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    event_id = await context.create()

    async def stale_query(*_: object) -> list[str]:
        return [event_id]

    monkeypatch.setattr(context.background.events, "due_for_completion", stale_query)
    assert await context.background.complete_past() == 0


async def test_idempotency_key_is_per_creator_and_expires_with_event(context: Context) -> None:
    create = context.use_cases.create
    first = await create(CLUB, "club", DRAFT, None, "k")
    assert await create(CLUB, "club", DRAFT, None, "k") == first
    assert await create(BAND, "band", DRAFT, None, "k") != first
    with pytest.raises(KeyReusedError):
        await create(CLUB, "club", DRAFT, PICTURE, "k")
    await context.use_cases.delete(CLUB, first.id)
    # The new event needs a new ID, because other services keep a tombstone of the deleted ID.
    assert await create(CLUB, "club", DRAFT, None, "k") != first
