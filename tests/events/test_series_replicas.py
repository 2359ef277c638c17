"""Replicas, crashes and restores create each night once, and bring no withdrawn night back."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace as with_fields
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

import fakes
from events.test_recurrence import NOW, SERIES
from services.contracts.errors import ConflictError, UnavailableError
from services.contracts.messages import EventCreated, EventPublished, PublicationFailed
from services.events.application.cancellation import EventCanceller
from services.events.application.night_edits import NightEdits
from services.events.application.ports import PosterAccess, SaleSetups, UserRelations
from services.events.application.publication import HOLD_INTERVAL, MAX_DELAY, ScheduledPublication
from services.events.application.series_data import SeriesRecovery
from services.events.application.series_nights import CLAIM, SeriesNights
from services.events.domain.event import Event, Location, Status
from services.events.domain.publication import Failure, Publication
from services.events.domain.series import Template
from services.events.storage.events import MongoEvents
from services.events.storage.series import MongoPublications, MongoSeries
from services.kit.delegations import Delegations
from services.kit.messaging import outbox
from services.kit.pictures import OwnedPicture
from services.kit.restore_hooks import Restore
from services.kit.storage import revocations
from services.kit.storage.mongo import Mongo
from services.kit.storage.revocations import Revocations

FRIDAYS = replace(SERIES, template=Template(title="Venerdì", location=Location(city="Roma")))
# Four weeks are published, and two more are drafts.
NIGHTS = 6


class KilledError(Exception):
    """The process has died."""


class Replica:
    """The series jobs of one process, on the shared database."""

    def __init__(self, database: Mongo, clock: fakes.Clock) -> None:
        memory = fakes.Database()
        self.database = database
        self.series = MongoSeries(database)
        self.events = MongoEvents(database)
        self.sale_setups = AsyncMock(SaleSetups)
        self.restrictions = fakes.Restrictions()
        publications = MongoPublications(database)
        messages = outbox.Outbox(database)
        delegations = Delegations(memberships=fakes.NoMemberships(), restrictions=self.restrictions)
        self.revoked = Revocations(database, "publication")
        self.canceller = EventCanceller(
            events=self.events, outbox=messages, revoked_publications=self.revoked
        )
        self.nights = SeriesNights(
            series=self.series,
            events=self.events,
            publications=publications,
            profiles=fakes.Replica(memory),
            relations=AsyncMock(UserRelations),
            sale_setups=self.sale_setups,
            poster=OwnedPicture[Event](
                "poster",
                fakes.Pictures(memory),
                intents=fakes.Intents(memory),
                transaction=database.transaction,
                find=self.events.get,
                address_of=lambda event: event.poster,
                save=AsyncMock(),
            ),
            poster_access=AsyncMock(PosterAccess),
            delegations=delegations,
            restrictions=self.restrictions,
            outbox=messages,
            transaction=database.transaction,
            clock=clock,
        )
        self.edits = NightEdits(
            series=self.series, events=self.events, publications=publications, clock=clock
        )
        self.publication = ScheduledPublication(
            events=self.events,
            series=self.series,
            publications=publications,
            nights=self.nights,
            night_edits=self.edits,
            canceller=self.canceller,
            poster_access=AsyncMock(PosterAccess),
            delegations=delegations,
            restrictions=self.restrictions,
            outbox=messages,
            transaction=database.transaction,
            clock=clock,
        )
        self.recovery = SeriesRecovery(
            series=self.series,
            events=self.events,
            publication=self.publication,
            revoked_publications=self.revoked,
            revoked_rules=Revocations(database, "series-rule"),
            transaction=database.transaction,
            clock=clock,
        )

    async def work(self) -> None:
        await until_idle(self.nights.visit_next)
        await until_idle(self.publication.publish_next)

    async def upcoming(self) -> list[Event]:
        return list(await self.series.upcoming_nights(FRIDAYS.id, NOW))

    async def count(self, message: Any) -> int:
        query = {"routingKey": message.routing_key}
        return await self.database[outbox.COLLECTION].count_documents(query)

    async def restore_revocations(self) -> None:
        rows = await self.database[revocations.COLLECTION].find().to_list()
        await self.database[revocations.RESTORED].insert_many(rows)
        for _ in range(2):
            await self.recovery.reapply_revocations(Restore(id="r", target=NOW), AsyncMock())


async def until_idle(step: Callable[[], Awaitable[bool]]) -> None:
    while await step():
        pass


@pytest.fixture
def clock() -> fakes.Clock:
    clock = fakes.Clock()
    clock.now = NOW
    return clock


@pytest.fixture
async def replica(database: Mongo, clock: fakes.Clock) -> Replica:
    replica = Replica(database, clock)
    await replica.series.save(FRIDAYS, due_at=NOW)
    return replica


async def test_three_replicas_one_killed_create_and_publish_each_night_once(
    database: Mongo, clock: fakes.Clock, replica: Replica
) -> None:
    commits = 0

    async def dying_transaction(work: Callable[[], Awaitable[Any]]) -> Any:
        async def die_before_third_commit() -> Any:
            nonlocal commits
            result = await work()
            commits += 1
            if commits == 3:
                raise KilledError
            return result

        return await database.transaction(die_before_third_commit)

    with pytest.raises(KilledError):
        await with_fields(replica.nights, transaction=dying_transaction).visit_next()
    assert len(await replica.upcoming()) == 2

    clock.now += CLAIM
    replicas = [Replica(database, clock) for _ in range(3)]
    # A claim can expire while its holder still works, so all three also race without one.
    await asyncio.gather(*(other.nights.create_due(FRIDAYS.id) for other in replicas))
    await asyncio.gather(*(other.work() for other in replicas))

    nights = await replica.upcoming()
    assert [night.id for night in nights] == list(map(FRIDAYS.night_id, FRIDAYS.free_slots(NOW)))
    assert [night.status for night in nights] == [Status.PUBLISHED] * 4 + [Status.DRAFT] * 2
    assert (await replica.count(EventCreated), await replica.count(EventPublished)) == (NIGHTS, 4)

    clock.advance(weeks=1)
    await asyncio.gather(*(other.work() for other in replicas))
    assert (await replica.count(EventCreated), await replica.count(EventPublished)) == (7, 5)


async def test_night_waits_for_its_tickets_and_reports_a_long_outage(
    clock: fakes.Clock, replica: Replica
) -> None:
    replica.sale_setups.apply.side_effect = UnavailableError("down")

    await replica.work()
    assert (await replica.count(EventPublished), await replica.count(PublicationFailed)) == (0, 0)

    clock.now += MAX_DELAY
    await replica.work()
    first = (await replica.upcoming())[0]
    assert first.publication is not None
    assert (first.status, first.publication.failure) == (Status.DRAFT, Failure.UNAVAILABLE)
    assert (await replica.count(EventPublished), await replica.count(PublicationFailed)) == (0, 4)


async def test_night_with_rejected_tickets_stays_a_draft(replica: Replica) -> None:
    replica.sale_setups.apply.side_effect = ConflictError("no", code="payout-account-required")

    await replica.work()

    failures = [
        night.publication and night.publication.failure for night in await replica.upcoming()
    ]
    assert failures == [Failure.TICKETS_REJECTED] * 4 + [None] * 2


async def test_series_of_a_removed_member_publishes_nothing(replica: Replica) -> None:
    await replica.series.save(replace(FRIDAYS, managed_by="former manager"))

    await replica.work()

    first = (await replica.upcoming())[0]
    assert first.publication is not None
    assert first.publication.failure is Failure.MEMBER_REMOVED
    assert await replica.count(EventPublished) == 0


@pytest.mark.parametrize("existed_at_target", [True, False])
async def test_deleted_night_does_not_publish_itself_after_a_restore(
    database: Mongo, clock: fakes.Clock, replica: Replica, *, existed_at_target: bool
) -> None:
    if existed_at_target:
        await replica.nights.create_due(FRIDAYS.id)
    backup = {name: await database[name].find().to_list() for name in ("series", "events")}
    await replica.work()
    deleted = (await replica.upcoming())[-1]
    await database.transaction(lambda: replica.canceller.cancel_or_delete(deleted))
    clock.advance(hours=2)
    await replica.work()
    assert await replica.events.get(deleted.id) is None

    for name, rows in backup.items():
        await database[name].delete_many({})
        with suppress(TypeError):  # The driver rejects an empty list.
            await database[name].insert_many(rows)
    await replica.restore_revocations()
    clock.advance(weeks=3)
    await replica.work()

    restored = await replica.events.get(deleted.id)
    assert (restored and restored.status) == (Status.DRAFT if existed_at_target else None)
    published = [night for night in await replica.upcoming() if night.status is Status.PUBLISHED]
    assert deleted.date is not None
    assert published[-1].date == deleted.date + timedelta(weeks=1)


async def test_series_that_ended_after_the_target_is_paused(
    database: Mongo, clock: fakes.Clock, replica: Replica
) -> None:
    await replica.work()
    await Revocations(database, "series-rule").add(f"{FRIDAYS.id}:{FRIDAYS.version}")

    await replica.restore_revocations()
    clock.advance(weeks=2)
    await replica.work()

    assert (await replica.count(EventCreated), await replica.count(EventPublished)) == (NIGHTS, 4)
    assert await replica.count(PublicationFailed) == 2


@pytest.mark.parametrize("fate", ["postponed", "unscheduled", "failed", "deleted", "old release"])
async def test_nights_wait_until_the_first_one_is_published(
    clock: fakes.Clock, replica: Replica, fate: str
) -> None:
    first_id = FRIDAYS.night_id(FRIDAYS.rule.starts_on)
    await replica.series.save(replace(FRIDAYS, awaited_id=first_id))
    await replica.nights.create_due(FRIDAYS.id)
    first, second, *_ = await replica.upcoming()
    later = NOW + timedelta(days=1)
    scheduled = Publication(at=later, due_at=later, scheduled_by=FRIDAYS.creator_id)
    failed = replace(scheduled, due_at=None, failure=Failure.RESTORED)
    publication = {"postponed": scheduled, "failed": failed}.get(fate)
    await replica.events.save(replace(first, publication=publication))
    if fate == "deleted":
        await replica.events.remove(first.id)

    for _ in range(2):
        await replica.work()
        clock.now += HOLD_INTERVAL
    assert (await replica.count(EventPublished), await replica.count(PublicationFailed)) == (0, 0)

    opener = second if fate == "deleted" else first
    if fate == "old release":
        await replica.events.save(replace(first, status=Status.PUBLISHED, publication=None))
    else:
        await replica.events.save(replace(opener, publication=scheduled))
    clock.now = later
    await replica.work()

    statuses = [night.status for night in await replica.upcoming() if night.id != first_id]
    assert statuses == [Status.PUBLISHED] * 3 + [Status.DRAFT] * 2


async def test_date_gets_no_night_while_another_one_is_moved_there(
    clock: fakes.Clock, replica: Replica
) -> None:
    await replica.work()
    last = (await replica.upcoming())[-1]
    assert last.date is not None
    await replica.events.save(replace(last, date=last.date + timedelta(weeks=1), end_date=None))
    clock.advance(weeks=1)

    await replica.nights.create_due(FRIDAYS.id)
    assert await replica.count(EventCreated) == NIGHTS

    await replica.events.save(last)
    await replica.nights.create_due(FRIDAYS.id)
    assert await replica.count(EventCreated) == NIGHTS + 1
