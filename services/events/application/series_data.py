"""Export, erasure and restore of series and scheduled publications."""

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from msgspec import to_builtins
from msgspec.structs import replace

from services.contracts.messages import EventDeleted
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.events.application.ports import (
    EventRepository,
    Publications,
    RevocationLog,
    SeriesRepository,
)
from services.events.application.publication import ScheduledPublication
from services.events.domain.event import Event, Status
from services.events.domain.publication import Failure
from services.events.domain.series import DRAFT_PERIOD, MAX_WEEKS_AHEAD
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Transaction


@dataclass(frozen=True, kw_only=True)
class SeriesData:
    """Exports and erases an organization's series."""

    series: SeriesRepository
    publications: Publications
    outbox: Outbox

    async def erase(self, user_id: str) -> int:
        """Delete a user's series within the write budget, and return their number.

        Call it before the user's events are erased, so that no new night can follow.
        """
        owned = [series async for series in self.series.iterate(user_id)]
        batch = write_budget.take(owned, write_budget.ROUND_TRIPS)
        for series in batch:
            await self.series.remove(series.id)
            # The media service stores the poster as that of an event with the series' ID.
            message = EventDeleted(event_id=series.id)
            await self.outbox.append(message, key=series.id, version=series.version + 1)
        await self.series.clear_manager(user_id)
        await self.publications.clear_scheduler(user_id)
        return len(batch)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a user's series for the data export."""
        yield Section(name="series", about="Your recurring events.")
        async for series in self.series.iterate(user_id):
            yield Item(
                {
                    "seriesId": series.id,
                    "createdAt": instant_text(series.created_at),
                    "rule": to_builtins(series.rule),
                    "hours": to_builtins(series.hours),
                    "weeksAhead": series.weeks_ahead,
                    **to_builtins(series.template),
                }
            )
            if series.poster is not None:
                about = f"the flyer for the series {series.template.title}"
                yield File(key=f"events/{series.id}/poster.jpg", about=about)


@dataclass(frozen=True, kw_only=True)
class SeriesRecovery:
    """Keeps a restore from publishing what an organizer has withdrawn since its target.

    Attributes:
        revoked_publications: `<event ID>:<version>` of the nights and scheduled drafts that were
            deleted, cancelled, moved or rescheduled.
        revoked_rules: `<series ID>:<version>` of the rules that were changed or ended.
    """

    series: SeriesRepository
    events: EventRepository
    publication: ScheduledPublication
    revoked_publications: RevocationLog
    revoked_rules: RevocationLog
    transaction: Transaction
    clock: Clock = utc_now

    async def reapply_revocations(self, _: Restore, report: Report) -> None:
        """Stop the drafts, nights and series that the revocation log names."""
        event_versions = await _latest_versions(self.revoked_publications)
        rule_versions = await _latest_versions(self.revoked_rules)
        for event_id, version in event_versions.items():
            if await self.transaction(partial(self._stop_draft, event_id, version)):
                await report(Finding(kind="publication stopped", subject=event_id))
        for series_id in [series.id async for series in self.series.iterate()]:
            for event_id in await self.transaction(partial(self._skip, series_id, event_versions)):
                await report(Finding(kind="night skipped", subject=event_id))
            version = rule_versions.get(series_id, 0)
            if version and await self.transaction(partial(self._pause, series_id, version)):
                await report(Finding(kind="series paused", subject=series_id))

    async def _stop_draft(self, event_id: str, version: int) -> bool:
        event = await self.events.get(event_id)
        return event is not None and event.version <= version and await self._stop(event)

    async def _stop(self, event: Event) -> bool:
        is_scheduled = event.publication is not None and event.publication.due_at is not None
        if event.status is not Status.DRAFT or not is_scheduled:
            return False
        await self.publication.fail(event, Failure.RESTORED)
        return True

    async def _skip(self, series_id: str, event_versions: Mapping[str, int]) -> list[str]:
        """Use up the slots of the nights that were created and withdrawn after the target."""
        series = await self.series.get(series_id)
        if series is None:
            return []
        now = self.clock()
        last = series.tonight(now) + timedelta(weeks=MAX_WEEKS_AHEAD) + DRAFT_PERIOD
        slots = [
            slot for slot in series.free_slots(now, last) if series.night_id(slot) in event_versions
        ]
        if slots:
            await self.series.save(series.with_slots(now, slots))
        return [series.night_id(slot) for slot in slots]

    async def _pause(self, series_id: str, version: int) -> bool:
        series = await self.series.get(series_id)
        if series is None or series.version > version:
            return False
        await self.series.save(replace(series, is_paused=True))
        for night in await self.series.upcoming_nights(series_id, self.clock()):
            await self._stop(night)
        return True


async def _latest_versions(revocations: RevocationLog) -> dict[str, int]:
    versions: dict[str, int] = {}
    async for subject in revocations.restored():
        record_id, _, version = subject.rpartition(":")
        versions[record_id] = max(int(version), versions.get(record_id, 0))
    return versions
