"""Creates the nights of a series, and gives them the series' poster and tickets (ADR 119)."""

import dataclasses
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, timedelta
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import NotFoundError, RefusedError, UnavailableError
from services.contracts.messages import CollaboratorInvited, Message
from services.contracts.roles import ORGANIZATION
from services.contracts.teams import Permission
from services.events.application import outgoing_messages
from services.events.application.models import Profile
from services.events.application.ports import (
    EventRepository,
    PosterAccess,
    Publications,
    SaleSetups,
    SeriesRepository,
    UserRelations,
)
from services.events.domain.event import Event, Status, first_popularity
from services.events.domain.publication import Field
from services.events.domain.series import Series
from services.events.domain.visibility import Visibility
from services.kit.delegations import Delegations
from services.kit.pictures import OwnedPicture
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction

# If a replica dies during a visit, another one takes over after this time.
CLAIM = timedelta(minutes=1)
VISIT_INTERVAL = timedelta(hours=1)
# A co-host gets one notification for nights that are created this close together.
BURST = timedelta(minutes=15)

NIGHTS = Counter("eventonight_series_nights_created_total", "Nights that series have created.")

log = logs.get(__name__)


class _OutdatedError(Exception):
    """The night was changed, or another replica has done the work."""


@dataclass(frozen=True, kw_only=True)
class SeriesNights:
    """Creates and prepares nights. Every step is idempotent, so any replica can repeat it."""

    series: SeriesRepository
    events: EventRepository
    publications: Publications
    profiles: Replica[Profile]
    relations: UserRelations
    sale_setups: SaleSetups
    poster: OwnedPicture[Event]
    poster_access: PosterAccess
    delegations: Delegations
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Visit the series that are due until the task is cancelled."""
        await self.series.poller.run(self.visit_next)

    async def visit_next(self) -> bool:
        """Create and prepare the nights of one series. Return False if no series is due."""
        until = (self.clock() + CLAIM).replace(microsecond=0)
        series_id = await self.series.claim(self.clock(), until)
        if series_id is None:
            return False
        try:
            await self.create_due(series_id)
            is_prepared = await self._prepare_all(series_id)
        except UnavailableError as error:
            log.warning("series postponed", series_id=series_id, error=error.message)
            return True
        series = await self.series.get(series_id)
        is_done = series is None or (is_prepared and series.is_over(self.clock()))
        await self.series.release(
            series_id, until, None if is_done else self.clock() + VISIT_INTERVAL
        )
        return True

    async def create_due(self, series_id: str) -> None:
        """Create the nights that are due, each in a transaction with its slot.

        Raises:
            UnavailableError: the membership of a co-host's inviter cannot be looked up.
        """
        series = await self.series.get(series_id)
        if series is None or series.is_paused:
            return
        if series.creator_id in self.restrictions.active.hidden_users:
            return
        for slot in series.free_slots(self.clock()):
            co_host_ids = await self.regular_co_hosts(series)
            if await self.transaction(partial(self._create, series_id, slot, co_host_ids)):
                NIGHTS.inc()

    async def _create(self, series_id: str, slot: date, co_host_ids: Sequence[str]) -> bool:
        series = await self.series.get(series_id)
        upcoming = await self.series.upcoming_nights(series_id, self.clock())
        if series is None or slot not in series.free_slots(self.clock(), events=upcoming):
            return False
        await self.insert(series.new_night(slot, self.clock()), co_host_ids)
        # Replicas that race for a slot conflict on this write.
        await self.series.save(series.with_slots(self.clock(), [slot]))
        return True

    async def regular_co_hosts(self, series: Series) -> Sequence[str]:
        """Return the co-hosts to invite to a new night. Call it before the transaction.

        They are those of the latest night, so a removal, an objection or an erasure needs to know
        nothing about series.
        """
        night = await self.series.latest_regular_night(series.id)
        if night is None:
            return ()
        return [
            co_host_id
            for co_host_id in night.co_host_ids
            if not await self.delegations.is_lapsed(
                night.creator_id, night.inviter_of(co_host_id), Permission.EDIT_EVENTS, night.id
            )
        ]

    async def insert(self, night: Event, co_host_ids: Sequence[str]) -> None:
        """Store a new night and invite its co-hosts, in the caller's transaction."""
        creator = await self.profiles.get(night.creator_id)
        night = replace(night, creator_name=creator.name if creator else None)
        notified_ids: Sequence[str] = ()
        if co_host_ids and (
            latest := await self.series.latest_regular_night(night.series_id or "")
        ):
            night = await self._with_invitees(night, latest, co_host_ids)
            if night.created_at - latest.created_at < BURST:
                notified_ids = latest.invited_ids
        await self.events.insert(night, first_popularity(night.created_at))
        invitations: list[Message] = [
            CollaboratorInvited(
                event_id=night.id,
                event_name=night.title or "",
                creator_id=night.creator_id,
                creator_name=night.creator_name or "",
                invitee_id=invitee_id,
            )
            for invitee_id in night.invited_ids
            if invitee_id not in notified_ids
        ]
        await self.outbox.append(
            outgoing_messages.created(night),
            *invitations,
            key=night.id,
            version=night.version,
            subjects=outgoing_messages.subjects(night),
        )
        self.publications.wake_after_commit(night)

    async def _with_invitees(
        self, night: Event, latest: Event, co_host_ids: Sequence[str]
    ) -> Event:
        visible_ids = Visibility(self.restrictions.active).visible_users(co_host_ids)
        profiles = await self.profiles.get_many(visible_ids)
        blocked_ids = await self.relations.blocked_ids(night.creator_id)
        invited_ids = tuple(
            user_id
            for user_id in latest.co_host_ids
            if user_id in profiles and profiles[user_id].role == ORGANIZATION
            if user_id not in blocked_ids
        )
        inviters = tuple(item for item in latest.inviters if item.collaborator_id in invited_ids)
        return replace(night, invited_ids=invited_ids, inviters=inviters)

    async def _prepare_all(self, series_id: str) -> bool:
        """Prepare the upcoming nights, and return whether none was rejected."""
        is_prepared = True
        for night in await self.series.upcoming_nights(series_id, self.clock()):
            try:
                await self.prepare(night)
            except UnavailableError:
                raise
            except RefusedError as error:
                log.warning("night not prepared", event_id=night.id, code=error.code)
                is_prepared = False
        return is_prepared

    async def prepare(self, night: Event) -> None:
        """Copy the poster and the tickets that a night still needs from its series.

        Raises:
            UnavailableError: the media or ticketing service is unavailable.
            ConflictError: the organizer may not offer the series' paid tickets.
        """
        occurrence = night.occurrence
        if occurrence is None or night.status not in {Status.DRAFT, Status.PUBLISHED}:
            return
        if Field.POSTER in occurrence.pending:
            with suppress(_OutdatedError, NotFoundError):
                await self._copy_poster(night, occurrence.series_id)
        if Field.TICKETS in occurrence.pending:
            with suppress(_OutdatedError):
                current = await self._get_pending(night, Field.TICKETS, night.id)
                await self.sale_setups.apply(
                    occurrence.series_id, outgoing_messages.created(current)
                )
                await self.transaction(partial(self._finish, night, Field.TICKETS))

    async def _copy_poster(self, night: Event, series_id: str) -> None:
        series = await self.series.get(series_id)
        picture = (
            await self.poster.pictures.content(series_id) if series and series.poster else None
        )
        get = partial(self._get_pending, night, Field.POSTER)

        async def save(current: Event, url: str | None) -> None:
            await self.poster.save(_without_pending(current, Field.POSTER), url)

        poster = dataclasses.replace(self.poster, save=save)
        if picture is None:
            await poster.remove(night.id, get)
            await self.transaction(partial(self._finish, night, Field.POSTER))
            return
        if night.status is Status.DRAFT and night.preview_token:
            await self.poster_access.restrict(night.id, night.preview_token)
        await poster.replace(night.id, picture.content, get)

    async def _get_pending(self, night: Event, field: Field, event_id: str) -> Event:
        """Load a night again, and check that it still waits for the same copy."""
        current = await self.events.get(event_id)
        if current is None or current.occurrence is None or night.occurrence is None:
            raise _OutdatedError
        is_same_request = current.occurrence.revision == night.occurrence.revision
        if not is_same_request or field not in current.occurrence.pending:
            raise _OutdatedError
        return current

    async def _finish(self, night: Event, field: Field) -> None:
        current = await self._get_pending(night, field, night.id)
        await self.events.save(_without_pending(current, field))


def _without_pending(night: Event, field: Field) -> Event:
    if night.occurrence is None:
        return night
    pending = tuple(other for other in night.occurrence.pending if other is not field)
    return replace(night, occurrence=replace(night.occurrence, pending=pending))
