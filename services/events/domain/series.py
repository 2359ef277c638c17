"""A series: the template and the rule from which its nights are created (ADR 119)."""

import uuid
from collections.abc import Collection, Iterable
from datetime import UTC, date, datetime, time, timedelta
from typing import Final

import msgspec
from msgspec.structs import asdict, replace

from services.contracts import nights
from services.contracts.errors import ConflictError, InvalidError
from services.events.domain.event import Event, Location, Status, naive
from services.events.domain.lineup import Act
from services.events.domain.publication import Field, Occurrence, Publication
from services.events.domain.recurrence import Hours, Rule

DEFAULT_WEEKS_AHEAD: Final = 4
MAX_WEEKS_AHEAD: Final = 12
# A night is a draft for this long before its publication, so that it can get its own line-up.
DRAFT_PERIOD: Final = timedelta(weeks=2)
PUBLICATION_TIME: Final = time(12)
# One transaction changes all upcoming nights.
MAX_UPCOMING: Final = 40
MAX_ADDED_AHEAD: Final = timedelta(days=366)
# The fields that are one attribute of both `Event` and `Template`.
ATTRIBUTES: Final = {
    Field.TITLE: "title",
    Field.DESCRIPTION: "description",
    Field.LOCATION: "location",
    Field.TAGS: "tags",
    Field.LINEUP: "lineup",
    Field.MINIMUM_AGE: "minimum_age",
    Field.LAST_ENTRY: "last_entry",
    Field.DRESS_CODE: "dress_code",
    Field.ACCESSIBILITY: "accessibility",
    Field.UNLISTED: "is_unlisted",
}
# Other services store these fields, so they are copied after the night's transaction.
COPIED_LATER: Final = (Field.POSTER, Field.TICKETS)


class Template(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The content of a new night."""

    title: str | None = None
    description: str | None = None
    location: Location | None = None
    tags: tuple[str, ...] = ()
    lineup: tuple[Act, ...] = ()
    minimum_age: int | None = None
    last_entry: str | None = None
    dress_code: str | None = None
    accessibility: str | None = None
    is_unlisted: bool = False

    def with_fields_of(self, event: Event, fields: Collection[Field]) -> "Template":
        """Return a copy with some fields of an event."""
        names = [name for field, name in ATTRIBUTES.items() if field in fields]
        return replace(self, **{name: getattr(event, name) for name in names})


class Series(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A recurring event.

    Attributes:
        slug_code: the permanent part of the slug in the series' URL.
        secret: the UUID from which the IDs of the nights are derived. The ID of an unlisted night
            must not be guessable (ADR 53).
        managed_by: the user who last changed the series. Nights publish themselves only while
            this user may edit the organization's events.
        weeks_ahead: how long before its date a night is published.
        earlier_dates: the dates that previous rules still have before this one starts.
        awaited_id: the first night, until it is published. No night publishes itself earlier.
        is_private: no night was ever listed, so the series' ID is a secret that opens its nights.
        rule_version: increases with every change of the rule.
        used_slots: the upcoming dates that have or had a night, and therefore get no other.
        poster: the URL of the series' own copy of the poster, which is never public.
        is_paused: a restore lost a change, so the series waits for its organizer.
    """

    id: str
    creator_id: str
    created_at: datetime
    slug_code: str
    secret: str
    managed_by: str
    rule: Rule
    hours: Hours
    template: Template
    weeks_ahead: int = DEFAULT_WEEKS_AHEAD
    earlier_dates: tuple[date, ...] = ()
    awaited_id: str | None = None
    is_private: bool = False
    version: int = 1
    rule_version: int = 1
    used_slots: tuple[date, ...] = ()
    poster: str | None = None
    is_paused: bool = False

    def tonight(self, now: datetime) -> date:
        """Return the current night-of date at the venue."""
        return nights.night_of(naive(now), self.hours.time_zone)

    def is_over(self, now: datetime) -> bool:
        """Return whether the rule has no more dates."""
        return self.rule.until is not None and self.rule.until < self.tonight(now)

    def dates(self, first: date, last: date) -> list[date]:
        """Return the regular dates in an inclusive range."""
        last = min(last, self.rule.until or last)
        earlier = [day for day in self.earlier_dates if first <= day <= last]
        return earlier + self.rule.dates(first, last)

    def free_slots(
        self, now: datetime, last: date | None = None, *, events: Iterable[Event] = ()
    ) -> list[date]:
        """Return the future dates without a night, by default those that are due for one.

        A date is not free while one of `events` has been moved to it.
        """
        taken = {*self.used_slots, *occupied_dates(events)}
        tonight = self.tonight(now)
        last = last or tonight + timedelta(weeks=self.weeks_ahead) + DRAFT_PERIOD
        return [
            slot
            for slot in self.dates(tonight, last)
            if slot not in taken and self.hours.on(slot)[0] > naive(now)
        ]

    def with_slots(
        self, now: datetime, used: Collection[date], freed: Collection[date] = ()
    ) -> "Series":
        """Return a copy with other used slots. Past slots are dropped."""
        slots = set(self.used_slots).difference(freed).union(used)
        # A day's margin covers a change of the time zone.
        first = self.tonight(now) - timedelta(days=1)
        return replace(self, used_slots=tuple(sorted(slot for slot in slots if slot >= first)))

    def night_id(self, slot: date, *, is_extra: bool = False) -> str:
        """Return the ID of a new night. Every replica derives the same one, also after a restore.

        A slot that a change of the rule has freed gets a new ID, because other services never
        accept the ID of a deleted event again. So does a date that is added twice.
        """
        generation = f"added:{self.version}" if is_extra else f"rule:{self.rule_version}"
        return self._derived(f"{generation}:{slot}")

    def preview_token(self, owner_id: str) -> str:
        """Return the secret that protects the poster of a draft night, or that of the series."""
        return self._derived(f"preview:{owner_id}")

    def _derived(self, name: str) -> str:
        return str(uuid.uuid5(uuid.UUID(self.secret), name))

    def publication(self, event_id: str, start: datetime) -> Publication:
        """Return the publication of a night: at noon, `weeks_ahead` before its night-of date."""
        day = nights.night_of(start, self.hours.time_zone) - timedelta(weeks=self.weeks_ahead)
        at = nights.instant(datetime.combine(day, PUBLICATION_TIME), self.hours.time_zone)
        at = at.replace(tzinfo=UTC)
        return Publication(at=at, due_at=at, is_held=self.awaited_id not in {None, event_id})

    def new_night(self, slot: date, now: datetime, *, is_extra: bool = False) -> Event:
        """Return a scheduled draft that still needs its poster and tickets."""
        start, end = self.hours.on(slot)
        event_id = self.night_id(slot, is_extra=is_extra)
        return Event(
            id=event_id,
            creator_id=self.creator_id,
            status=Status.DRAFT,
            created_at=now,
            date=start,
            end_date=end,
            time_zone=self.hours.time_zone,
            preview_token=self.preview_token(event_id),
            publication=self.publication(event_id, start),
            occurrence=Occurrence(
                series_id=self.id, slot=slot, is_extra=is_extra, pending=COPIED_LATER
            ),
            **asdict(self.template),
        )


def check_weeks_ahead(weeks: int) -> None:
    """Raise `InvalidError` unless nights may be published this many weeks ahead."""
    if not 1 <= weeks <= MAX_WEEKS_AHEAD:
        raise InvalidError(f"weeksAhead: expected 1 to {MAX_WEEKS_AHEAD}", field="weeksAhead")


def occupied_dates(events: Iterable[Event]) -> set[date]:
    """Return the night-of dates on which these events take place."""
    return {
        nights.night_of(event.date, event.time_zone)
        for event in events
        if event.date and event.status is not Status.CANCELLED
    }


def check_vacant(days: Collection[date], events: Iterable[Event]) -> None:
    """Raise `ConflictError` if one of a series' nights is on one of these dates."""
    if not occupied_dates(events).isdisjoint(days):
        message = "date: the series already has a night on this date"
        raise ConflictError(message, code="date-taken", field="date")


def check_publication_time(old: Event, new: Event) -> None:
    """Raise `InvalidError` if a draft moves to before the publication that a user scheduled."""
    publication = new.publication if new.status is Status.DRAFT else None
    if not (publication and publication.scheduled_by and publication.due_at):
        return
    if new.date and new.date != old.date and new.date <= naive(publication.at):
        message = "publishAt: must be before the new date. Change or cancel the publication first"
        raise InvalidError(message, field="publishAt")


def hours_of(event: Event) -> Hours:
    """Return an event's hours, or raise `InvalidError` if it has no date."""
    if event.date is None:
        raise InvalidError("date: is needed for a series", field="date")
    return Hours.of(event.date, event.end_date, event.time_zone)


def changed_fields(old: Event, new: Event) -> list[Field]:
    """Return the fields in which two versions of an event differ, except poster and tickets."""
    fields = [key for key, name in ATTRIBUTES.items() if getattr(old, name) != getattr(new, name)]
    if (old.date, old.end_date, old.time_zone) != (new.date, new.end_date, new.time_zone):
        fields.append(Field.TIME)
    if set(old.co_host_ids) != set(new.co_host_ids):
        fields.append(Field.CO_HOSTS)
    return fields


def with_edited(event: Event, fields: Collection[Field]) -> Event:
    """Return a copy of a night that keeps these fields when its series changes."""
    occurrence = event.occurrence
    if occurrence is None:
        return event
    edited = tuple(field for field in Field if field in {*occurrence.edited, *fields})
    pending = tuple(field for field in occurrence.pending if field not in fields)
    decision = None if Field.TIME in fields else occurrence.decision
    return replace(
        event, occurrence=replace(occurrence, edited=edited, pending=pending, decision=decision)
    )


def track_edit(old: Event, new: Event) -> Event:
    """Record an edit of a single event, and drop the schedule of one that is published."""
    new = with_edited(new, changed_fields(old, new))
    return new if new.status is Status.DRAFT else replace(new, publication=None)


def without_edited(event: Event, fields: Collection[Field]) -> Event:
    """Return a copy of a night whose fields have become those of its series."""
    occurrence = event.occurrence
    if occurrence is None:
        return event
    is_moved = event.date and nights.night_of(event.date, event.time_zone) != occurrence.slot
    # The series takes over the hours of a night, but not its date.
    regular = set(fields) - ({Field.TIME} if is_moved else set())
    edited = tuple(field for field in occurrence.edited if field not in regular)
    return replace(event, occurrence=replace(occurrence, edited=edited))


def with_pending(event: Event, fields: Collection[Field]) -> Event:
    """Return a copy of a night that has to get these fields from its series again."""
    occurrence = event.occurrence
    if occurrence is None or not fields:
        return event
    pending = tuple(field for field in COPIED_LATER if field in {*occurrence.pending, *fields})
    revision = occurrence.revision + 1
    return replace(event, occurrence=replace(occurrence, pending=pending, revision=revision))
