"""Publishes drafts at a scheduled time, and reports those that cannot be published (ADR 120)."""

from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    RefusedError,
    UnavailableError,
)
from services.contracts.messages import ActionAudited, PublicationFailed
from services.contracts.teams import Permission
from services.events.application import outgoing_messages
from services.events.application.cancellation import EventCanceller
from services.events.application.night_edits import NightEdits
from services.events.application.ports import (
    EventRepository,
    PosterAccess,
    Publications,
    SeriesRepository,
)
from services.events.application.series_nights import SeriesNights
from services.events.domain.event import Event, Status, naive, with_slug
from services.events.domain.publication import Failure, Field, Publication
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.delegations import Delegations
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, local_text, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Restrictions, Transaction

RETRY_DELAY = timedelta(seconds=30)
# An outage that lasts longer than this is reported to the organizer.
MAX_DELAY = timedelta(hours=1)
# Release 0.2.0 publishes a first night without releasing the others, so they check it themselves.
HOLD_INTERVAL = timedelta(hours=1)

PUBLICATIONS = Counter(
    "eventonight_scheduled_publications_total",
    "Attempts to publish a scheduled draft: published, postponed, failed, skipped.",
    ["outcome"],
)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class ScheduledPublication:
    """Schedules the publication of drafts, and carries it out."""

    events: EventRepository
    series: SeriesRepository
    publications: Publications
    nights: SeriesNights
    night_edits: NightEdits
    canceller: EventCanceller
    poster_access: PosterAccess
    delegations: Delegations
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def schedule(self, caller: Identity, event_id: str, at: datetime) -> None:
        """Schedule or reschedule the publication of a draft.

        Raises:
            ForbiddenError: the caller is not the event's creator.
            ConflictError: the event is not a draft.
            InvalidError: the draft is incomplete, or the time is not between now and its start.
        """

        async def work() -> None:
            event = await self._get_draft(caller, event_id)
            event.check_publishable(self.clock())
            if at <= self.clock() or (event.date is not None and naive(at) >= event.date):
                message = "publishAt: expected a time in the future and before the event's start"
                raise InvalidError(message, field="publishAt")
            publication = Publication(at=at, due_at=at, scheduled_by=caller.acting_user())
            await self._replace(event, publication)
            await audit.record_team_action(
                self.outbox, caller, "event.schedule-publication", event_id
            )

        await self.transaction(work)

    async def unschedule(self, caller: Identity, event_id: str) -> None:
        """Keep a draft from publishing itself. Raises like `schedule`."""

        async def work() -> None:
            await self._replace(await self._get_draft(caller, event_id), None)
            await audit.record_team_action(
                self.outbox, caller, "event.unschedule-publication", event_id
            )

        await self.transaction(work)

    async def _get_draft(self, caller: Identity, event_id: str) -> Event:
        event = await self.events.get(event_id)
        if event is None or event.creator_id != caller.user_id:
            raise ForbiddenError("only the creator can publish an event")
        if event.status is not Status.DRAFT:
            raise ConflictError(f"status: the event is {event.status.value}", field="status")
        return event

    async def _replace(self, event: Event, publication: Publication | None) -> None:
        await self.canceller.revoke_publication(event)
        changed = event.next(publication=publication)
        await self.events.save(changed)
        self.publications.wake_after_commit(changed)

    async def run(self) -> None:
        """Publish due drafts until the task is cancelled."""
        await self.publications.poller.run(self.publish_next)

    async def publish_next(self) -> bool:
        """Attempt one publication. Return False if none is due."""
        event_id = await self.publications.claim(self.clock(), self.clock() + RETRY_DELAY)
        event = await self.events.get(event_id) if event_id else None
        if event is None or event.publication is None:
            return event_id is not None
        if event.publication.is_held and await self.transaction(partial(self._hold, event.id)):
            return True
        try:
            failure = await self._prepare(event, event.publication)
        except UnavailableError as error:
            log.warning("publication postponed", event_id=event.id, error=error.message)
            # A new night is due from its creation, even if its regular time was earlier.
            if self.clock() < max(event.publication.at, event.created_at) + MAX_DELAY:
                PUBLICATIONS.labels("postponed").inc()
                return True
            failure = Failure.UNAVAILABLE
        outcome = await self.transaction(
            partial(self._conclude, event.id, event.publication, failure)
        )
        PUBLICATIONS.labels(outcome).inc()
        if outcome == "published":
            with suppress(UnavailableError):  # Media also does this on `event.published`.
                await self.poster_access.make_public(event.id)
        return True

    async def _hold(self, event_id: str) -> bool:
        """Postpone or release a waiting night. Return False if the attempt has to go on."""
        now = self.clock()
        event = await self.events.get(event_id)
        publication = event.publication if event else None
        if not (event and publication and publication.is_held and publication.due_at):
            return True
        series = await self.series.get(event.series_id or "")
        has_started = event.date is not None and event.date <= naive(now)
        if series is None or has_started or event.status is not Status.DRAFT:
            return False
        first = await self.events.get(series.awaited_id) if series.awaited_id else None
        if series.awaited_id is None or (first and first.status is not Status.DRAFT):
            await self.night_edits.release(series)
        else:
            postponed = replace(publication, due_at=now + HOLD_INTERVAL)
            await self.events.save(replace(event, publication=postponed))
        return True

    async def _prepare(self, event: Event, publication: Publication) -> Failure | None:
        """Run the checks that need other services, and complete a night of a series."""
        if event.status is not Status.DRAFT:
            return None
        if await self._is_restricted(event, publication):
            return Failure.RESTRICTED
        user_id = publication.scheduled_by
        if user_id is None and (series := await self.series.get(event.series_id or "")):
            user_id = series.managed_by
        if await self.delegations.is_lapsed(
            event.creator_id, user_id, Permission.EDIT_EVENTS, event.id
        ):
            return Failure.MEMBER_REMOVED
        try:
            await self.nights.prepare(event)
        except UnavailableError:
            raise
        except ConflictError:
            return Failure.TICKETS_REJECTED
        except RefusedError:
            return Failure.INCOMPLETE  # The media service rejected the poster.
        return None

    async def _is_restricted(self, event: Event, publication: Publication) -> bool:
        """Return whether an event is hidden, or its series would repeat a hidden night."""
        visibility = Visibility(self.restrictions.active)
        if visibility.is_hidden(event):
            return True
        if event.series_id is None or publication.scheduled_by is not None:
            return False
        return any(
            visibility.is_hidden(night) and _content(night) == _content(event)
            for night in await self.series.upcoming_nights(event.series_id, self.clock())
        )

    async def _conclude(self, event_id: str, checked: Publication, failure: Failure | None) -> str:
        event = await self.events.get(event_id)
        publication = event.publication if event else None
        if event is None or publication is None or publication.due_at is None:
            return "skipped"
        if (publication.at, publication.scheduled_by) != (checked.at, checked.scheduled_by):
            return "skipped"
        if event.status is not Status.DRAFT:  # Release 0.2.0 publishes without clearing the field.
            await self.events.save(replace(event, publication=None))
            return "skipped"
        if failure := failure or self._find_failure(event):
            await self.fail(event, failure)
            return "failed"
        if event.occurrence and event.occurrence.pending:
            return "postponed"  # The series changed during this attempt.
        await self._publish(event)
        return "published"

    def _find_failure(self, event: Event) -> Failure | None:
        try:
            event.check_publishable(self.clock())
        except InvalidError as error:
            is_past = error.field == "date" and event.date is not None
            return Failure.DATE_PASSED if is_past else Failure.INCOMPLETE
        return None

    async def _publish(self, draft: Event) -> None:
        event = with_slug(draft.next(publication=None).with_status(Status.PUBLISHED, self.clock()))
        if event.occurrence is not None:
            event = await self.night_edits.track(draft, event)
        await self.events.save(event)
        await self.outbox.append(
            outgoing_messages.updated(event),
            *outgoing_messages.status_changed(draft, event),
            key=event.id,
            version=event.version,
            subjects=outgoing_messages.subjects(event),
        )
        entry = ActionAudited(
            organization_id=event.creator_id, action="event.publish", target_id=event.id
        )
        await audit.record(self.outbox, entry)

    async def fail(self, event: Event, failure: Failure) -> None:
        """Stop a scheduled publication and notify the organizer, in the caller's transaction."""
        if event.publication is None:
            return
        failed = event.next(publication=replace(event.publication, due_at=None, failure=failure))
        await self.events.save(failed)
        message = PublicationFailed(
            event_id=event.id,
            creator_id=event.creator_id,
            event_name=event.title,
            date=local_text(event.date) if event.date else None,
            series_id=event.series_id,
            reason=failure.value,
        )
        await self.outbox.append(message, key=event.id, version=failed.version)


def _content(night: Event) -> tuple[str | None, str | None, bool]:
    """Return a night's title and description, and whether it has a poster of its own."""
    has_own_poster = night.occurrence is not None and Field.POSTER in night.occurrence.edited
    return night.title, night.description, has_own_poster
