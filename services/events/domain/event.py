"""What an event is, when it may be published, and how it may change; no I/O."""

import math
import unicodedata
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import StrEnum
from typing import Any, Final

import msgspec
from msgspec.structs import asdict, replace

from services.contracts import nights, texts
from services.contracts.errors import ForbiddenError, InvalidError
from services.events.domain import times

TAGS: Final[dict[str, tuple[str, ...]]] = {
    "EventType": ("Live Music", "Concert", "DJ Set", "Party", "Dinner", "Karaoke", "Show"),
    "Venue": ("Club", "Pub", "Bar", "Restaurant", "Theatre", "Outdoor"),
    "MusicStyle": ("Electronic", "Pop", "Hip Hop", "Rock", "Reggaeton", "Commercial"),
    "Special": ("Halloween", "Christmas", "New Year", "Carnival", "Private Event"),
    "Target": ("Students", "Over 18", "Over 30", "Family Friendly"),
    "Extra": ("Dress Code", "White Party", "Black Party", "Free Entry", "Reservations Required"),
}
TAG_BY_NAME: Final = {tag.casefold(): tag for tags in TAGS.values() for tag in tags}
MIN_TITLE = 3
MAX_TITLE = 200
MAX_DESCRIPTION = 5_000
MAX_LOCATION_TEXT = 500
MAX_COLLABORATORS = 50
MAX_ID = 100
HALF_LIFE_SECONDS = 7 * 86_400.0


class Status(StrEnum):
    """Where an event stands."""

    DRAFT = "DRAFT"
    PUBLISHED = "PUBLISHED"
    CANCELLED = "CANCELLED"
    COMPLETED = "COMPLETED"


# What an author may do; that a published event is completed is the work of time alone.
MOVES: Final = {
    Status.DRAFT: {Status.DRAFT, Status.PUBLISHED},
    Status.PUBLISHED: {Status.PUBLISHED, Status.CANCELLED},
    Status.CANCELLED: {Status.CANCELLED},
}


class Location(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A place; every key is optional. Coordinates are in degrees, both or none."""

    name: str | None = None
    country: str | None = None
    country_code: str | None = None
    state: str | None = None
    province: str | None = None
    city: str | None = None
    road: str | None = None
    postcode: str | None = None
    house_number: str | int | None = None
    lat: float | None = None
    lon: float | None = None
    link: str | None = None

    @property
    def street(self) -> str:
        """The road with its number, as far as they are known."""
        return " ".join(str(part) for part in (self.road, self.house_number) if part)

    @property
    def address(self) -> str | None:
        """Street and city, as far as they are known."""
        return ", ".join(part for part in (self.street, self.city) if part) or None


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event; dates are naive and UTC by convention, ``poster`` none for the default one.

    ``time_zone`` is that of its place, as far as it is known; ``changed_at`` is when its last
    version was stored; ``ongoing`` is told of what is shown and never stored.

    Attributes:
        invited_ids: organizations with a pending invitation, which grants no rights.
        announced_date: the start before any short-notice corrections. See `rescheduling`.
        sold_date: the start before the first edit that followed an order.
        sold_end_date: the end before that edit.
        has_orders: whether an order confirmation was received. It can lag behind ticketing.
        is_archived: the event was deleted but has orders. It is unlisted and read-only.
        preview_token: the secret in the poster's URL while the event is a draft.
    """

    id: str
    creator_id: str
    status: Status
    created_at: datetime
    title: str | None = None
    description: str | None = None
    poster: str | None = None
    tags: tuple[str, ...] = ()
    location: Location | None = None
    date: datetime | None = None
    end_date: datetime | None = None
    time_zone: str | None = None
    collaborator_ids: tuple[str, ...] = ()
    is_free: bool = True
    version: int = 1
    changed_at: datetime | None = None
    ongoing: bool = False
    invited_ids: tuple[str, ...] = ()
    announced_date: datetime | None = None
    sold_date: datetime | None = None
    sold_end_date: datetime | None = None
    has_orders: bool = False
    is_archived: bool = False
    preview_token: str = ""

    @property
    def ends_at(self) -> datetime | None:
        """When it is over: at its end, else in the morning after it began."""
        date = self.date
        return None if date is None else nights.end_of(date, self.end_date, self.time_zone)

    def with_current_status(self, now: datetime) -> "Event":
        """Return a copy with `status` and `ongoing` as they are at an instant."""
        return replace(self, status=self.status_at(now), ongoing=self.ongoing_at(now))

    def ongoing_at(self, now: datetime) -> bool:
        """Tell whether the event is on."""
        return self._has_begun(now) and self.changes_at(now) is not None

    def changes_at(self, now: datetime) -> datetime | None:
        """Return when time next changes what is shown of the event, ``None`` where it does not."""
        if self.status not in {Status.PUBLISHED, Status.COMPLETED}:
            return None
        # The end takes a time zone to find: most of what is listed is to come, and does without.
        moment = self.ends_at if self._has_begun(now) else self.date
        return moment if moment is not None and moment > naive(now) else None

    def status_at(self, now: datetime) -> Status:
        """Return the status at an instant.

        A published event completes at its end date, or at its start if it has no end date.
        """
        completes_at = self.end_date or self.date
        if self.status is Status.PUBLISHED and completes_at and completes_at <= naive(now):
            return Status.COMPLETED
        return self.status

    def with_collaborators(self, user_ids: Sequence[str]) -> "Event":
        """Return a copy that invites the new organizations in a list and drops those not in it."""
        members = {self.creator_id, *self.collaborator_ids}
        return replace(
            self,
            collaborator_ids=tuple(key for key in self.collaborator_ids if key in user_ids),
            invited_ids=tuple(key for key in user_ids if key not in members),
        )

    def _has_begun(self, now: datetime) -> bool:
        return self.date is not None and self.date <= naive(now)

    def may_edit(self, user_id: str | None) -> bool:
        """Tell whether somebody made the event or collaborates on it."""
        return user_id is not None and user_id in {self.creator_id, *self.collaborator_ids}

    def seen_by(self, user_id: str | None) -> bool:
        """Tell whether somebody may see the event at all."""
        return self.status is not Status.DRAFT or self.may_edit(user_id)

    def moved(self, status: Status, now: datetime) -> "Event":
        """Return the event with a status it may move to.

        Raises:
            InvalidError: the move is not allowed, or the event may not be published.
        """
        self.check_move(status, now)
        moved = replace(self, status=status)
        if status is Status.PUBLISHED:
            moved.check_publishable(now)
        return moved

    def check_move(self, status: Status, now: datetime) -> None:
        """Check that an event, as it is now, may get a status.

        Raises:
            InvalidError: it may not.
        """
        if self.is_archived:
            raise InvalidError("status: an archived event cannot be changed", field="status")
        present = self.status_at(now)
        if present is Status.COMPLETED:
            raise InvalidError("status: a completed event is not changed any more", field="status")
        if status not in MOVES[present]:
            raise InvalidError(f"status: {present} cannot become {status}", field="status")

    def check_right(self, user_id: str | None, changed: "Event | None") -> None:
        """Check that somebody may make a change, whatever the way they asked for it.

        Who made the event may do everything. Its collaborators edit what it says and shows.
        Whether, when and where it is, and who else collaborates, is its creator's alone: a date of
        now would complete an event for good as surely as a status would cancel it.

        Args:
            user_id: who asks.
            changed: the event afterwards, ``None`` for removed.

        Raises:
            ForbiddenError: they may not.
        """
        if not self.may_edit(user_id):
            raise ForbiddenError("this event is not yours")
        if user_id == self.creator_id:
            return
        if changed is None:
            raise ForbiddenError("only the creator deletes an event")
        if changed.status is not self.status:
            raise ForbiddenError("only the creator publishes or cancels an event")
        if (changed.date, changed.end_date) != (self.date, self.end_date):
            raise ForbiddenError("only the creator chooses an event's date")
        # Without an end of its own a night lasts until the morning of its zone.
        if changed.time_zone != self.time_zone:
            raise ForbiddenError("only the creator chooses an event's time zone")
        if changed.location != self.location:
            raise ForbiddenError("only the creator chooses an event's place")
        if (changed.collaborator_ids, changed.invited_ids) != (
            self.collaborator_ids,
            self.invited_ids,
        ):
            raise ForbiddenError("only the creator chooses an event's collaborators")

    def check_publishable(self, now: datetime) -> None:
        """Check that an event is whole and still to come.

        Raises:
            InvalidError: names the field that is missing or past.
        """
        for name in ("title", "location", "date"):
            if getattr(self, name) is None:
                raise InvalidError(f"{name}: is needed to publish", field=name)
        if self.date is not None and self.date <= naive(now):
            raise InvalidError("date: must be in the future to publish", field="date")

    def next(self, **changes: Any) -> "Event":
        """Return the event after a change, one version on."""
        return replace(self, version=self.version + 1, **changes)


@dataclass(frozen=True, kw_only=True)
class Draft:
    """Checked values of an event as its author gives them; ``None`` was not given.

    ``cleared`` names texts, or the place, that were taken away; only a draft can do without them.
    Where ``keeps_length``, nothing was said of the end: an event lasts as long as before.
    ``place_zone`` is the zone of the place's coordinates.
    """

    status: Status
    title: str | None = None
    description: str | None = None
    tags: tuple[str, ...] = ()
    location: Location | None = None
    date: datetime | None = None
    end_date: datetime | None = None
    keeps_length: bool = False
    time_zone: str | None = None
    place_zone: str | None = None
    collaborator_ids: tuple[str, ...] | None = None
    cleared: frozenset[str] = frozenset()

    def applied_to(self, event: Event, now: datetime) -> Event:
        """Return an event with these values.

        Texts, place and collaborators stay if they are not given, tags and date go; so does the
        time zone, unless the place is the same.

        Raises:
            InvalidError: as `Event.moved`, or something is taken away that only a draft lacks.
        """
        event.check_move(self.status, now)
        if self.status is Status.CANCELLED and event.has_orders:
            # Buyers must recognize the event that they booked. The description can give a reason.
            return event.next(status=self.status, description=self.description or event.description)
        for name in ("title", "location"):
            if name in self.cleared and self.status is not Status.DRAFT:
                raise InvalidError(f"{name}: only a draft can do without", field=name)
        changed = event.next(
            **{
                name: None if name in self.cleared else getattr(self, name) or getattr(event, name)
                for name in ("title", "description", "location")
            },
            tags=self.tags,
            date=self.date,
            end_date=self._end_after(event),
            time_zone=self._zone_after(event),
            status=self.status,
        )
        times.check_end(changed.date, changed.end_date)
        if self.collaborator_ids is not None:
            changed = changed.with_collaborators(self.collaborator_ids)
        if changed.status is Status.PUBLISHED and event.ongoing_at(now):
            _check_ongoing_edit(event, changed, now)
        elif changed.status is Status.PUBLISHED:
            changed.check_publishable(now)
        return changed

    def _zone_after(self, event: Event) -> str | None:
        """Return the zone of an event with these values: it stays as long as its place does."""
        moved = self.location not in {None, event.location}
        return self.time_zone or (moved and self.place_zone) or event.time_zone or self.place_zone

    def _end_after(self, event: Event) -> datetime | None:
        """Return the end of an event with these values."""
        if not self.keeps_length or self.date is None:
            return self.end_date
        if event.date is None or event.end_date is None:
            return None
        return self.date + (event.end_date - event.date)


def _check_ongoing_edit(event: Event, changed: Event, now: datetime) -> None:
    if changed.date != event.date:
        raise InvalidError("date: cannot be changed after the event has started", field="date")
    if not changed.end_date or changed.end_date <= naive(now):
        raise InvalidError("endDate: must be in the future", field="endDate")


def naive(moment: datetime) -> datetime:
    """Return an instant as a date-time without zone, in UTC."""
    return moment.astimezone(UTC).replace(tzinfo=None) if moment.tzinfo else moment


def collaborators(values: list[str] | None) -> tuple[str, ...] | None:
    """Return the ids of collaborators, once each; none given is not the same as none at all.

    Raises:
        InvalidError: too many, or not ids.
    """
    if values is None:
        return None
    ids = tuple(dict.fromkeys(one.strip() for one in values if one.strip()))
    if len(ids) > MAX_COLLABORATORS:
        limit = f"collaboratorIds: at most {MAX_COLLABORATORS}"
        raise InvalidError(limit, field="collaboratorIds")
    if any(len(one) > MAX_ID for one in ids):
        limit = f"collaboratorIds: expected ids of at most {MAX_ID} characters"
        raise InvalidError(limit, field="collaboratorIds")
    return ids


def title(value: str | None) -> str | None:
    """Return a trimmed title.

    Raises:
        InvalidError: not of 3 to 200 characters, or nothing to see.
    """
    if value is None or not value.strip():
        return None
    return texts.line("title", value, MAX_TITLE, shortest=MIN_TITLE)


def description(value: str | None) -> str | None:
    """Return a description.

    Raises:
        InvalidError: longer than 5,000 characters, or nothing to see.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("description", value, MAX_DESCRIPTION)


def tags(values: list[str] | None) -> tuple[str, ...]:
    """Return the known tags among values, once each, as they are displayed."""
    known = (TAG_BY_NAME.get(value.strip().casefold()) for value in values or ())
    return tuple(dict.fromkeys(tag for tag in known if tag is not None))


def location(value: Location | None) -> Location | None:
    """Return a checked place; coordinates out of range are dropped.

    Raises:
        InvalidError: neither name nor city, or a text or a link that is none.
    """
    if value is None:
        return None
    lines = {
        name: _place_text(name, text)
        for name, text in asdict(value).items()
        if name not in {"lat", "lon"}
    }
    if not any(lines.values()) and value.lat is None and value.lon is None:
        return None
    if lines["name"] is None and lines["city"] is None:
        raise InvalidError("location: needs a name or a city", field="location")
    code = lines.pop("country_code")
    inside = (
        value.lat is not None
        and value.lon is not None
        and math.isfinite(value.lat)
        and math.isfinite(value.lon)
        and abs(value.lat) <= 90  # noqa: PLR2004 - degrees of latitude
        and abs(value.lon) <= 180  # noqa: PLR2004 - degrees of longitude
    )
    return Location(
        **lines,
        country_code=code.upper() if code else None,
        lat=value.lat if inside else None,
        lon=value.lon if inside else None,
    )


def _place_text(name: str, value: str | int | None) -> str | None:
    text = "" if value is None else str(value).strip()
    if not text:
        return None
    field = f"location.{name}"
    if name == "link":
        return texts.web_address(field, text)
    # Sorting a long row of accents takes quadratic time; four characters become one at best.
    words = " ".join(text.split())[: 4 * MAX_LOCATION_TEXT + 8]
    # One spelling, however it was typed: names of places are counted and compared.
    spelled = unicodedata.normalize("NFC", words)
    return texts.line(field, spelled, MAX_LOCATION_TEXT)


def first_popularity(moment: datetime) -> float:
    """Return the popularity of an event with one vote, cast when it was made.

    Popularity is the base-2 logarithm of a sum of votes, each doubling in weight per half-life
    that it is younger, so that it never has to be computed anew: older votes lose by standing
    still.
    """
    return moment.timestamp() / HALF_LIFE_SECONDS


def with_vote(popularity: float, moment: datetime, weight: float = 1.0) -> float:
    """Return the popularity after one more vote."""
    vote = moment.timestamp() / HALF_LIFE_SECONDS + math.log2(weight)
    high = max(popularity, vote)
    low = min(popularity, vote)
    return high + math.log2(1.0 + 2.0 ** (low - high))


def without_vote(popularity: float, moment: datetime, least: float) -> float:
    """Return the popularity without a vote that was cast at a moment.

    Args:
        popularity: with the vote.
        moment: when it was cast.
        least: the popularity with no vote but the first one; rounding may lead below it.
    """
    share = 2.0 ** (moment.timestamp() / HALF_LIFE_SECONDS - popularity)
    return max(popularity + math.log2(1.0 - share), least) if share < 1.0 else least
