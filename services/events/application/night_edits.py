"""Keeps a series consistent when one of its nights is moved or published (ADR 119)."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.events.application.ports import EventRepository, Publications, SeriesRepository
from services.events.domain import series as domain
from services.events.domain.event import Event, Status, naive
from services.events.domain.series import Series
from services.kit.runtime.clock import Clock, utc_now


@dataclass(frozen=True, kw_only=True)
class NightEdits:
    """Applies the effects of a night's edit to its series, in the caller's transaction."""

    series: SeriesRepository
    events: EventRepository
    publications: Publications
    clock: Clock = utc_now

    async def track(self, old: Event, new: Event) -> Event:
        """Return the edited night as the caller must save it.

        Raises:
            ConflictError: the night moves to the date of another night.
        """
        series = await self.series.get(new.series_id or "")
        if series is None:
            return new
        if new.date != old.date:
            new = await self._move(series, old, new)
        if new.status is not Status.PUBLISHED:
            return new
        if series.is_private and not new.is_unlisted:
            # A listed night makes the series' ID public.
            series = replace(series, is_private=False)
            await self.series.save(series)
        is_first = series.awaited_id == new.id
        if is_first or (old.status is Status.DRAFT and await self.has_lost_first_night(series)):
            await self.release(series)
        return new

    async def _move(self, series: Series, old: Event, new: Event) -> Event:
        days = domain.occupied_dates([new]) - domain.occupied_dates([old])
        domain.check_vacant(days, await self.series.upcoming_nights(series.id, self.clock()))
        # This write conflicts with the creation of a night on the same date.
        await self.series.save(series, due_at=self.clock())
        publication = new.publication
        if new.date and publication and publication.due_at and publication.scheduled_by is None:
            new = replace(new, publication=series.publication(new.id, new.date))
            self.publications.wake_after_commit(new)
        return new

    async def has_lost_first_night(self, series: Series) -> bool:
        """Return whether the awaited night was deleted or missed, so that any night replaces it."""
        if series.awaited_id is None:
            return False
        first = await self.events.get(series.awaited_id)
        return first is None or (first.date is not None and first.date <= naive(self.clock()))

    async def release(self, series: Series) -> None:
        """Let the nights that waited for the first one publish themselves."""
        now = self.clock()
        await self.series.save(replace(series, awaited_id=None))
        for night in await self.series.upcoming_nights(series.id, now):
            publication = night.publication
            if publication and publication.is_held and publication.due_at:
                at = max(publication.at, now)
                publication = replace(publication, at=at, due_at=at, is_held=False)
                released = replace(night, publication=publication)
                await self.events.save(released)
                self.publications.wake_after_commit(released)
