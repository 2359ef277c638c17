"""The event entity: validation, status transitions, edit permissions and popularity."""

import math
import unicodedata
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, time
from enum import StrEnum
from typing import Annotated, Any, Final

import msgspec
from msgspec import Meta
from msgspec.structs import asdict, replace

from services.contracts import nights, texts
from services.contracts.errors import ForbiddenError, InvalidError
from services.contracts.messages import DELETED_USER_ID, HIDDEN_EVENT_ID, Inviter
from services.events.domain import slugs, times
from services.events.domain.lineup import Act, with_kept_links
from services.events.domain.offers import Offer
from services.events.domain.publication import Decision, Occurrence, Publication

TAGS: Final[dict[str, tuple[str, ...]]] = {
    "EventType": ("Live Music", "Concert", "DJ Set", "Party", "Dinner", "Karaoke", "Show"),
    "Venue": ("Club", "Pub", "Bar", "Restaurant", "Theatre", "Outdoor"),
    "MusicStyle": (
        "Electronic",
        "Pop",
        "Hip Hop",
        "Rock",
        "Reggaeton",
        "Commercial",
        "Techno",
        "House",
        "Drum and Bass",
        "Trance",
        "Disco",
        "Dubstep",
        "UK Garage",
        "Afrobeats",
        "R&B",
        "Latin",
        "Reggae",
        "Jazz",
        "Funk and Soul",
        "Indie",
        "Punk",
        "Metal",
        "Ambient",
    ),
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
# The attributes that an update keeps unless it sets or clears them, each with its cleared value.
KEPT_IF_OMITTED: Final[dict[str, object]] = {
    "title": None,
    "description": None,
    "location": None,
    "lineup": (),
    "minimum_age": None,
    "last_entry": None,
    "dress_code": None,
    "accessibility": None,
    "is_unlisted": False,
}
# The attributes that collaborators cannot change, each with its name in error messages.
CREATOR_ONLY: Final = {
    "is_unlisted": "visibility",
    "date": "date",
    "end_date": "date",
    "time_zone": "time zone",  # It determines the end of an event without an end date.
    "location": "place",
    "minimum_age": "minimum age",
    "last_entry": "last entry",
    "collaborator_ids": "collaborators",
    "invited_ids": "collaborators",
}


class Status(StrEnum):
    """The lifecycle status of an event."""

    DRAFT = "DRAFT"
    PUBLISHED = "PUBLISHED"
    CANCELLED = "CANCELLED"
    COMPLETED = "COMPLETED"


# Status changes that an organizer may request. COMPLETED is only ever set automatically.
TRANSITIONS: Final = {
    Status.DRAFT: {Status.DRAFT, Status.PUBLISHED},
    Status.PUBLISHED: {Status.PUBLISHED, Status.CANCELLED},
    Status.CANCELLED: {Status.CANCELLED},
}


class Location(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The venue of an event. `lat` and `lon` are in degrees and must be given together."""

    name: Annotated[str | None, Meta(description="Name of the venue.")] = None
    country: Annotated[str | None, Meta(description="Name of the country.")] = None
    country_code: Annotated[str | None, Meta(description="ISO 3166-1 alpha-2 country code.")] = None
    state: Annotated[str | None, Meta(description="State or region.")] = None
    province: Annotated[str | None, Meta(description="Province or county.")] = None
    city: Annotated[str | None, Meta(description="Name of the city or town.")] = None
    road: Annotated[str | None, Meta(description="Street name, without the number.")] = None
    postcode: Annotated[str | None, Meta(description="Postal code.")] = None
    house_number: Annotated[str | int | None, Meta(description="Number of the building.")] = None
    lat: Annotated[float | None, Meta(description="Latitude in degrees.")] = None
    lon: Annotated[float | None, Meta(description="Longitude in degrees.")] = None
    link: Annotated[str | None, Meta(description="URL of the venue on a map.")] = None

    @property
    def street(self) -> str:
        """The road and house number, omitting whichever is missing."""
        return " ".join(str(part) for part in (self.road, self.house_number) if part)

    @property
    def address(self) -> str | None:
        """The street and city on one line, or None if both are missing."""
        return ", ".join(part for part in (self.street, self.city) if part) or None


class PendingCancellation(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A cancellation that waits for objections. `description` then replaces the event's."""

    due_at: datetime
    description: str | None = None


class Event(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An event. Its start and end dates are naive UTC.

    Attributes:
        poster: the poster's URL, or None for the default poster.
        time_zone: the IANA time zone of the venue, if known.
        changed_at: when the event was last updated.
        ongoing: whether the event is in progress. Computed on read and never stored.
        invited_ids: organizations with a pending invitation, which grants no rights.
        invitations_held_until: no invitee can accept before this time, so that owners can object.
        inviters: who invited each collaborator and invitee. Release 0.2.0 did not record them.
        announced_date: the start before any short-notice corrections. See `rescheduling`.
        sold_date: the start before the first edit that followed an order.
        sold_end_date: the end before that edit.
        restricted_at: when an entry rule of the published event last became stricter.
        has_orders: whether an order confirmation was received. It can lag behind ticketing.
        pending_cancellation: a cancellation that was requested without step-up (ADR 98).
        is_archived: the event was deleted but has orders. It is read-only and in no list.
        preview_token: the secret in the poster's URL while the event is a draft.
        last_entry: the time of last entry, as "HH:MM" at the venue.
        is_unlisted: the event can be reached only by its link (ADR 53).
        slug_code: the permanent part of the slug, assigned when the event is first listed.
        creator_name: a copy of the creator's display name.
        offers: the prices of the ticket types. Saving the event does not change them.
        is_hidden: a moderation measure hides the event. Computed on read and never stored.
        is_hidden_permanently: the creator's account was deleted while it was hidden.
        publication: when the draft publishes itself, or why it did not.
        occurrence: the event's place in its series, if it has one.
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
    inviters: tuple[Inviter, ...] = ()
    invitations_held_until: datetime | None = None
    announced_date: datetime | None = None
    sold_date: datetime | None = None
    sold_end_date: datetime | None = None
    restricted_at: datetime | None = None
    has_orders: bool = False
    pending_cancellation: PendingCancellation | None = None
    is_archived: bool = False
    preview_token: str = ""
    lineup: tuple[Act, ...] = ()
    minimum_age: int | None = None
    last_entry: str | None = None
    dress_code: str | None = None
    accessibility: str | None = None
    is_unlisted: bool = False
    slug_code: str | None = None
    creator_name: str | None = None
    offers: tuple[Offer, ...] = ()
    is_hidden: bool = False
    is_hidden_permanently: bool = False
    publication: Publication | None = None
    occurrence: Occurrence | None = None

    @property
    def series_id(self) -> str | None:
        """The ID of the event's series, if it has one."""
        return self.occurrence.series_id if self.occurrence else None

    @property
    def decision(self) -> Decision | None:
        """What a change of the series has left for the organizer to decide about this night."""
        is_open = self.status in {Status.DRAFT, Status.PUBLISHED}
        return self.occurrence.decision if self.occurrence and is_open else None

    @property
    def ends_at(self) -> datetime | None:
        """The effective end: `end_date`, or 06:00 local time (at least 4 hours after start)."""
        date = self.date
        return None if date is None else nights.end_of(date, self.end_date, self.time_zone)

    def with_current_status(self, now: datetime) -> "Event":
        """Return a copy of the event with `status` and `ongoing` computed for time `now`."""
        now = naive(now)
        return replace(self, status=self.status_at(now), ongoing=self.ongoing_at(now))

    def ongoing_at(self, now: datetime) -> bool:
        """Return whether the event is in progress at time `now`."""
        return self._has_started(now) and self.changes_at(now) is not None

    def changes_at(self, now: datetime) -> datetime | None:
        """Return when the event next starts or ends, or None if it will do neither."""
        if self.status not in {Status.PUBLISHED, Status.COMPLETED}:
            return None
        # Compute the end only for started events, because it needs a time zone conversion.
        moment = self.ends_at if self._has_started(now) else self.date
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
        """Return a copy that invites newly listed organizations and removes all others."""
        members = {self.creator_id, *self.collaborator_ids}
        return replace(
            self,
            collaborator_ids=tuple(key for key in self.collaborator_ids if key in user_ids),
            invited_ids=tuple(key for key in user_ids if key not in members),
        )

    @property
    def co_host_ids(self) -> tuple[str, ...]:
        """The collaborators and the invitees."""
        return self.collaborator_ids + self.invited_ids

    def inviter_of(self, co_host_id: str | None) -> str | None:
        """Return the ID of the user who invited a co-host, or None if it is unknown."""
        user_ids = {inviter.collaborator_id: inviter.user_id for inviter in self.inviters}
        return user_ids.get(co_host_id or "")

    def with_inviter(self, user_id: str, co_host_ids: Sequence[str]) -> "Event":
        """Return a copy in which a user invited these co-hosts, without former co-hosts."""
        other_ids = set(self.co_host_ids) - set(co_host_ids)
        others = [inviter for inviter in self.inviters if inviter.collaborator_id in other_ids]
        added = [Inviter(collaborator_id=key, user_id=user_id) for key in co_host_ids]
        return replace(self, inviters=(*others, *added))

    def without_co_host(self, co_host_id: str) -> "Event":
        """Return a copy without a collaborator or invitee."""
        others = [key for key in self.co_host_ids if key != co_host_id]
        inviters = [inviter for inviter in self.inviters if inviter.collaborator_id != co_host_id]
        return replace(self.with_collaborators(others), inviters=tuple(inviters))

    def _has_started(self, now: datetime) -> bool:
        return self.date is not None and self.date <= naive(now)

    def may_edit(self, user_id: str | None) -> bool:
        """Return whether a user is the event's creator or one of its collaborators."""
        return user_id is not None and user_id in {self.creator_id, *self.collaborator_ids}

    def is_visible_to(self, user_id: str | None) -> bool:
        """Return whether a user may view the event. Drafts are visible only to their editors."""
        return self.status is not Status.DRAFT or self.may_edit(user_id)

    def with_status(self, status: Status, now: datetime) -> "Event":
        """Return a copy of the event with a new status, after validating the transition.

        Raises:
            InvalidError: the transition is not allowed, or the event cannot be published.
        """
        self.check_transition(status, now)
        moved = replace(self, status=status)
        if status is Status.PUBLISHED:
            moved.check_publishable(now)
        return moved

    def check_transition(self, status: Status, now: datetime) -> None:
        """Check that the event may change from its current status to `status`.

        Raises:
            InvalidError: the transition is not allowed, or the event is archived or completed.
        """
        if self.is_archived:
            raise InvalidError("status: an archived event cannot be changed", field="status")
        current = self.status_at(now)
        if current is Status.COMPLETED:
            raise InvalidError("status: a completed event cannot be changed", field="status")
        if status not in TRANSITIONS[current]:
            raise InvalidError(f"status: {current} cannot become {status}", field="status")

    def check_permission(self, user_id: str | None, changed: "Event | None") -> None:
        """Check that a user may make a change to the event.

        Collaborators may edit the content, such as the title, line-up and poster. Only the creator
        may delete the event or change its status, visibility, dates, time zone, location, minimum
        age, last entry or collaborators. Dates are restricted because moving an event to the
        present would complete it irreversibly.

        Args:
            user_id: the user making the change.
            changed: the event after the change, or None for a deletion.

        Raises:
            ForbiddenError: the user may not make this change.
        """
        if not self.may_edit(user_id):
            raise ForbiddenError("you are not an organizer of this event")
        if user_id == self.creator_id:
            return
        if changed is None:
            raise ForbiddenError("only the creator can delete an event")
        if changed.status is not self.status:
            raise ForbiddenError("only the creator can publish or cancel an event")
        for name, label in CREATOR_ONLY.items():
            if getattr(changed, name) != getattr(self, name):
                raise ForbiddenError(f"only the creator can change an event's {label}")

    def check_publishable(self, now: datetime) -> None:
        """Check that the event has a title, a location and a start date in the future.

        Raises:
            InvalidError: a field is missing, or the date is in the past.
        """
        for name in ("title", "location", "date"):
            if getattr(self, name) is None:
                raise InvalidError(f"{name}: is needed to publish", field=name)
        if self.date is not None and self.date <= naive(now):
            raise InvalidError("date: must be in the future to publish", field="date")

    def next(self, **changes: Any) -> "Event":
        """Return a copy of the event with `changes` applied and the version incremented."""
        return replace(self, version=self.version + 1, **changes)


# The placeholder for clients that load the event of a review whose event is unlisted (ADR 53).
HIDDEN_EVENT: Final = Event(
    id=HIDDEN_EVENT_ID,
    creator_id=DELETED_USER_ID,
    status=Status.COMPLETED,
    created_at=datetime.fromtimestamp(0, UTC),
    title="Private event",
    location=Location(name="Private venue"),
    date=datetime.fromisoformat("1970-01-01T12:00:00"),
    is_unlisted=True,
)


@dataclass(frozen=True, kw_only=True)
class EventValues:
    """Validated field values from a request to create or update an event. None means omitted.

    Attributes:
        keeps_duration: the request omitted the end date, so the event keeps its duration.
        place_zone: the time zone derived from the location.
        cleared: the names of the attributes to remove, from `KEPT_IF_OMITTED`.
    """

    status: Status
    title: str | None = None
    description: str | None = None
    tags: tuple[str, ...] = ()
    location: Location | None = None
    date: datetime | None = None
    end_date: datetime | None = None
    keeps_duration: bool = False
    time_zone: str | None = None
    place_zone: str | None = None
    collaborator_ids: tuple[str, ...] | None = None
    lineup: tuple[Act, ...] | None = None
    minimum_age: int | None = None
    last_entry: str | None = None
    dress_code: str | None = None
    accessibility: str | None = None
    is_unlisted: bool | None = None
    cleared: frozenset[str] = frozenset()

    def applied_to(self, event: Event, now: datetime) -> Event:
        """Return the next version of an event, with these values applied.

        Omitted tags and an omitted date are removed. Other omitted fields are kept. The time zone
        is kept unless a new zone or location is given. An omitted last entry moves with the start.

        Raises:
            InvalidError: the status change is not allowed, or the resulting event is invalid.
        """
        event.check_transition(self.status, now)
        if self.status is Status.CANCELLED and event.has_orders:
            # Cancelling ignores other edits, so that buyers still recognize the event they booked.
            # Only the description may change, to explain the cancellation.
            return event.next(status=self.status, description=self.description or event.description)
        for name in ("title", "location"):
            if name in self.cleared and self.status is not Status.DRAFT:
                raise InvalidError(f"{name}: can only be removed from a draft", field=name)
        changed = event.next(
            **{name: self._value_after(event, name) for name in KEPT_IF_OMITTED},
            tags=self.tags,
            date=self.date,
            end_date=self._end_after(event),
            time_zone=self._zone_after(event),
            status=self.status,
        )
        times.check_end(changed.date, changed.end_date)
        if self.last_entry is None and changed.date != event.date:
            changed = replace(changed, last_entry=_moved_last_entry(event, changed))
        if self.collaborator_ids is not None:
            changed = changed.with_collaborators(self.collaborator_ids)
        if changed.status is Status.PUBLISHED and event.ongoing_at(now):
            _check_ongoing_edit(event, changed, now)
        elif changed.status is Status.PUBLISHED:
            changed.check_publishable(now)
        return changed

    def _value_after(self, event: Event, name: str) -> object:
        if name in self.cleared:
            return KEPT_IF_OMITTED[name]
        if name == "lineup" and self.lineup is not None:
            return with_kept_links(self.lineup, event.lineup)
        value = getattr(self, name)
        return getattr(event, name) if value is None else value

    def _zone_after(self, event: Event) -> str | None:
        """Return the event's time zone after the update. A new location can change the zone."""
        moved = self.location not in {None, event.location}
        return self.time_zone or (moved and self.place_zone) or event.time_zone or self.place_zone

    def _end_after(self, event: Event) -> datetime | None:
        """Return the event's end date after the update."""
        if not self.keeps_duration or self.date is None:
            return self.end_date
        if event.date is None or event.end_date is None:
            return None
        return self.date + (event.end_date - event.date)


def _moved_last_entry(event: Event, changed: Event) -> str | None:
    """Return the time of day that is as long after the new start as it was after the old one."""
    if not (changed.last_entry and event.date and changed.date):
        return changed.last_entry
    old_start = nights.local(event.date, event.time_zone)
    new_start = nights.local(changed.date, changed.time_zone)
    last_entry = datetime.combine(old_start, time.fromisoformat(changed.last_entry))
    return f"{last_entry + (new_start - old_start):%H:%M}"


def _check_ongoing_edit(event: Event, changed: Event, now: datetime) -> None:
    if changed.date != event.date:
        raise InvalidError("date: cannot be changed after the event has started", field="date")
    if not changed.end_date or changed.end_date <= naive(now):
        raise InvalidError("endDate: must be in the future", field="endDate")


def with_slug(event: Event) -> Event:
    """Assign a slug when an event is first listed. Until then, only its random ID leads to it."""
    if event.slug_code or event.status is not Status.PUBLISHED or event.is_unlisted:
        return event
    return replace(event, slug_code=slugs.new_code())


def naive(moment: datetime) -> datetime:
    """Convert a datetime to naive UTC. A naive datetime is returned unchanged."""
    return moment.astimezone(UTC).replace(tzinfo=None) if moment.tzinfo else moment


def collaborators(values: list[str] | None) -> tuple[str, ...] | None:
    """Return collaborator IDs trimmed and deduplicated, or None if the field was omitted.

    Raises:
        InvalidError: there are too many IDs, or an ID is too long.
    """
    if values is None:
        return None
    ids = tuple(dict.fromkeys(value.strip() for value in values if value.strip()))
    if len(ids) > MAX_COLLABORATORS:
        message = f"collaboratorIds: at most {MAX_COLLABORATORS}"
        raise InvalidError(message, field="collaboratorIds")
    if any(len(value) > MAX_ID for value in ids):
        message = f"collaboratorIds: expected ids of at most {MAX_ID} characters"
        raise InvalidError(message, field="collaboratorIds")
    return ids


def title(value: str | None) -> str | None:
    """Validate and trim an event title. Return None if it is blank.

    Raises:
        InvalidError: the title is not 3 to 200 characters long, or has no visible characters.
    """
    if value is None or not value.strip():
        return None
    return texts.line("title", value, MAX_TITLE, min_length=MIN_TITLE)


def description(value: str | None) -> str | None:
    """Validate an event description. Return None if it is blank.

    Raises:
        InvalidError: the description exceeds 5,000 characters, or has no visible characters.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("description", value, MAX_DESCRIPTION)


def tags(values: list[str] | None) -> tuple[str, ...]:
    """Return tags in their canonical spelling, dropping duplicates and unknown tags."""
    known = (TAG_BY_NAME.get(value.strip().casefold()) for value in values or ())
    return tuple(dict.fromkeys(tag for tag in known if tag is not None))


def location(value: Location | None) -> Location | None:
    """Validate and normalize a location, dropping coordinates that are out of range.

    Raises:
        InvalidError: the location has neither a name nor a city, or a field is invalid.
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
    has_valid_coordinates = (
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
        lat=value.lat if has_valid_coordinates else None,
        lon=value.lon if has_valid_coordinates else None,
    )


def _place_text(name: str, value: str | int | None) -> str | None:
    text = "" if value is None else str(value).strip()
    if not text:
        return None
    field = f"location.{name}"
    if name == "link":
        return texts.web_url(field, text)
    # Truncate first, because NFC normalization takes quadratic time on a long run of accents. NFC
    # merges at most four characters into one, so valid text is never truncated.
    collapsed = " ".join(text.split())[: 4 * MAX_LOCATION_TEXT + 8]
    # Normalize Unicode so that equal place names compare equal in filters and facets.
    normalized = unicodedata.normalize("NFC", collapsed)
    return texts.line(field, normalized, MAX_LOCATION_TEXT)


def first_popularity(moment: datetime) -> float:
    """Return the popularity of a new event, which counts as one vote at its creation time.

    Popularity is log2 of the sum of vote weights. A vote weighs twice as much as one cast a
    half-life earlier (forward decay), so stored scores never need to be recomputed.
    """
    return moment.timestamp() / HALF_LIFE_SECONDS


def with_vote(popularity: float, moment: datetime, weight: float = 1.0) -> float:
    """Return an event's popularity after adding a vote (a like or an order) cast at `moment`."""
    vote = moment.timestamp() / HALF_LIFE_SECONDS + math.log2(weight)
    high = max(popularity, vote)
    low = min(popularity, vote)
    return high + math.log2(1.0 + 2.0 ** (low - high))


def without_vote(popularity: float, moment: datetime, minimum: float) -> float:
    """Return an event's popularity after removing a vote.

    Args:
        popularity: the score including the vote.
        moment: when the vote was cast.
        minimum: the event's initial popularity, a lower bound against rounding errors.
    """
    share = 2.0 ** (moment.timestamp() / HALF_LIFE_SECONDS - popularity)
    return max(popularity + math.log2(1.0 - share), minimum) if share < 1.0 else minimum
