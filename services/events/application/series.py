"""Starts and reads series, and adds single dates to them (ADR 119)."""

import uuid
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, timedelta

import msgspec
from msgspec.structs import replace

from services.contracts import nights
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    UnavailableError,
)
from services.contracts.roles import ORGANIZATION
from services.contracts.teams import Permission
from services.events.application import outgoing_messages
from services.events.application.co_hosts import CoHosts
from services.events.application.night_edits import NightEdits
from services.events.application.ports import (
    EventRepository,
    PosterAccess,
    Publications,
    SaleSetups,
    SeriesRepository,
)
from services.events.application.series_nights import SeriesNights
from services.events.domain import series as domain
from services.events.domain import slugs
from services.events.domain.event import Event, Status, naive
from services.events.domain.publication import Field, Occurrence
from services.events.domain.recurrence import Rule
from services.events.domain.series import MAX_ADDED_AHEAD, MAX_UPCOMING, Series, Template
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.delegations import Delegations
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.pictures import OwnedPicture, Pictures
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Intents, Outbox, Restrictions, Transaction

SERIES_POSTER_INTENT = "series poster"
MAX_RUNNING = 30
LATER_DATES = 3
_ID_NAMESPACE = uuid.UUID("6f1d3c0a-52b7-5e49-9a38-0c7e4b2d91f6")


class PublicSeries(msgspec.Struct, frozen=True):
    """The public data of a series. `cover` is its next night, or else its last one."""

    series: Series
    cover: Event
    nights: Sequence[Event]


class Schedule(msgspec.Struct, frozen=True):
    """A series for its organizer. `later_dates` are the next dates that have no night yet."""

    series: Series
    nights: Sequence[Event]
    later_dates: Sequence[date]
    needs_confirmation: bool
    has_lost_first_night: bool


def series_poster(
    series: SeriesRepository, posters: Pictures, intents: Intents, transaction: Transaction
) -> OwnedPicture[Series]:
    """Return the saga for a series' own poster, which media stores like that of a draft."""

    async def save(owner: Series, url: str | None) -> None:
        await series.save(replace(owner, poster=url))

    return OwnedPicture(
        SERIES_POSTER_INTENT,
        posters,
        intents=intents,
        transaction=transaction,
        find=series.get,
        address_of=lambda owner: owner.poster,
        save=save,
    )


async def get_own(repository: SeriesRepository, caller: Identity, series_id: str) -> Series:
    """Return a series of the caller, or raise `ForbiddenError`. Co-hosts have no rights to it."""
    series = await repository.get(series_id)
    if series is None or series.creator_id != caller.user_id:
        raise ForbiddenError("you are not the organizer of this series")
    return series


def check_not_hidden(visibility: Visibility, event: Event) -> None:
    """Raise `ConflictError` for a hidden event, whose content must not reach other nights."""
    if visibility.is_hidden(event):
        message = "eventId: a hidden event cannot be repeated"
        raise ConflictError(message, code="event-hidden", field="eventId")


@dataclass(frozen=True, kw_only=True)
class SeriesUseCases:
    """Starts, lists and reads series."""

    series: SeriesRepository
    events: EventRepository
    publications: Publications
    nights: SeriesNights
    night_edits: NightEdits
    sale_setups: SaleSetups
    poster: OwnedPicture[Series]
    poster_access: PosterAccess
    co_hosts: CoHosts
    delegations: Delegations
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def start(self, caller: Identity, event_id: str, rule: Rule, weeks_ahead: int) -> Series:
        """Make an event the first night of a new series. A draft then publishes itself too.

        Raises:
            ForbiddenError: the caller is not the event's creator, or is an API key and the event
                has co-hosts.
            InvalidError: the event cannot be published, or the rule does not start on its date.
            ConflictError: the event is hidden or in a series, or there are too many series.
            UnavailableError: the poster or the tickets could not be copied.
        """
        rule.check()
        domain.check_weeks_ahead(weeks_ahead)
        # A retry gets the same ID, so it overwrites what a failed attempt left in other services.
        series_id = str(uuid.uuid5(_ID_NAMESPACE, event_id))
        secret = str(uuid.uuid4())

        async def build() -> tuple[Series, Event]:
            event = await self._get_repeatable(caller, event_id, rule)
            series = Series(
                id=series_id,
                creator_id=event.creator_id,
                created_at=self.clock(),
                slug_code=slugs.new_code(),
                secret=secret,
                managed_by=caller.acting_user(),
                rule=rule,
                hours=domain.hours_of(event),
                template=Template().with_fields_of(event, list(Field)),
                weeks_ahead=weeks_ahead,
                awaited_id=event.id if event.status is Status.DRAFT else None,
                is_private=event.is_unlisted and event.slug_code is None,
                used_slots=(rule.starts_on,),
            )
            return series, replace(
                event, occurrence=Occurrence(series_id=series_id, slot=rule.starts_on)
            )

        await build()  # Only the creator may take the lock.
        async with self.poster.intents.hold(SERIES_POSTER_INTENT, series_id):
            series, event = await build()
            await self.sale_setups.take(series_id, outgoing_messages.created(event))
            poster = await self._copy_poster(series, event)

            async def work() -> Series:
                series, event = await build()
                series = replace(series, poster=poster)
                await self._insert(caller, series, event)
                return series

            series = await self.transaction(work)
        with suppress(UnavailableError):  # The job creates them otherwise.
            await self.nights.create_due(series_id)
        return series

    async def _get_repeatable(self, caller: Identity, event_id: str, rule: Rule) -> Event:
        event = await self.events.get(event_id)
        if event is None or event.creator_id != caller.user_id:
            raise ForbiddenError("only the creator can repeat an event")
        if event.co_host_ids:
            caller.check_not_api_key("repeat an event that has co-hosts")
        if event.occurrence is not None:
            message = "eventId: the event already belongs to a series"
            raise ConflictError(message, code="already-in-series", field="eventId")
        check_not_hidden(Visibility(self.restrictions.active), event)
        event.with_status(Status.PUBLISHED, self.clock())
        if event.date is None or rule.starts_on != nights.night_of(event.date, event.time_zone):
            message = "rule.startsOn: expected the event's night-of date"
            raise InvalidError(message, field="rule.startsOn")
        if rule.until is not None and rule.until < rule.starts_on:
            raise InvalidError("rule.until: must not be before startsOn", field="rule.until")
        if await self.series.count_running(event.creator_id) >= MAX_RUNNING:
            message = f"an organization can run at most {MAX_RUNNING} series"
            raise ConflictError(message, code="series-limit")
        return event

    async def _copy_poster(self, series: Series, event: Event) -> str | None:
        picture = await self.poster.pictures.content(event.id) if event.poster else None
        if picture is None:
            return None
        await self.poster_access.restrict(series.id, series.preview_token(series.id))
        return await self.poster.upload_for_new_owner(series.id, picture.content)

    async def _insert(self, caller: Identity, series: Series, event: Event) -> None:
        is_scheduled = event.publication is not None and event.publication.due_at is not None
        if event.status is Status.DRAFT and event.date and not is_scheduled:
            event = replace(event, publication=series.publication(event.id, event.date))
        await self.series.save(series, due_at=self.clock())
        await self.co_hosts.save(event)
        self.publications.wake_after_commit(event)
        await audit.record_team_action(
            self.outbox, caller, "series.create", series.id, event_id=event.id
        )
        if series.poster is not None:
            await self.poster.finish(series.id)

    async def add_night(self, caller: Identity, series_id: str, day: date) -> Event:
        """Create a night on any date. No other night changes.

        Raises:
            ForbiddenError: the series is not the caller's, or an API key would invite a co-host.
            InvalidError: the night would have started, or is more than a year ahead.
            ConflictError: the series has a night on that date, or too many upcoming nights.
        """
        co_host_ids = await self.nights.regular_co_hosts(
            await get_own(self.series, caller, series_id)
        )
        if co_host_ids:
            caller.check_not_api_key("add a night to a series that has co-hosts")

        async def work() -> Event:
            series = await get_own(self.series, caller, series_id)
            await self._check_addable(series, day)
            series = replace(series, version=series.version + 1, managed_by=caller.acting_user())
            night = series.new_night(day, self.clock(), is_extra=True)
            await self.nights.insert(night, co_host_ids)
            await self.series.save(series.with_slots(self.clock(), [day]), due_at=self.clock())
            await audit.record_team_action(
                self.outbox, caller, "series.add-date", series.id, event_id=night.id
            )
            return night

        return await self.transaction(work)

    async def _check_addable(self, series: Series, day: date) -> None:
        now = self.clock()
        tonight = series.tonight(now)
        if not tonight <= day <= tonight + MAX_ADDED_AHEAD or series.hours.on(day)[0] <= naive(now):
            raise InvalidError("date: expected a night within the next year", field="date")
        upcoming = await self.series.upcoming_nights(series.id, now)
        if len(upcoming) >= MAX_UPCOMING:
            message = f"a series can have at most {MAX_UPCOMING} upcoming nights"
            raise ConflictError(message, code="series-limit")
        domain.check_vacant([day], upcoming)

    async def list_own(self, caller: Identity, window: Window) -> Page[Series]:
        """Return the caller's series, newest first. Raises `ForbiddenError` for other roles."""
        if ORGANIZATION not in caller.roles:
            raise ForbiddenError("only organizations have series")
        return await self.series.page(caller.as_user(), window)

    async def schedule(self, caller: Identity, series_id: str) -> Schedule:
        """Return the caller's series with all its upcoming nights."""
        series = await get_own(self.series, caller, series_id)
        now = self.clock()
        visibility = Visibility(self.restrictions.active, caller.user_id)
        upcoming = await self.series.upcoming_nights(series.id, now)
        is_lapsed = await self.delegations.is_lapsed(
            series.creator_id, series.managed_by, Permission.EDIT_EVENTS, series.id
        )
        later_dates = series.free_slots(
            now, series.tonight(now) + timedelta(days=366), events=upcoming
        )
        return Schedule(
            series,
            [visibility.redact(night).with_current_status(now) for night in upcoming],
            later_dates[:LATER_DATES],
            needs_confirmation=series.is_paused or is_lapsed,
            has_lost_first_night=await self.night_edits.has_lost_first_night(series),
        )

    async def public(self, id_or_slug: str) -> PublicSeries:
        """Return a series' published nights, without those that are unlisted or hidden.

        The ID of a private series is a secret like that of an unlisted event, and opens its nights.

        Raises:
            NotFoundError: the series does not exist, or has never had such a night.
        """
        series = await self.series.get(id_or_slug)
        if series is None:
            raise NotFoundError("no such series")
        now = self.clock()
        visibility = Visibility(self.restrictions.active)
        latest = await self.series.latest_published_night(series.id, visibility)
        # Release 0.2.0 can list a night without recording that in the series.
        is_secret = series.is_private and id_or_slug == series.id and latest is None
        if is_secret:
            latest = await self.series.latest_published_night(series.id, visibility, unlisted=True)
        upcoming = [
            visibility.redact(night).with_current_status(now)
            for night in await self.series.upcoming_nights(series.id, now)
            if night.status in {Status.PUBLISHED, Status.COMPLETED}
            if (is_secret or not night.is_unlisted) and not visibility.is_hidden(night)
        ]
        cover = next(iter(upcoming), latest)
        if cover is None:
            raise NotFoundError("no such series")
        return PublicSeries(series, cover, upcoming)
