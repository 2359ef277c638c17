"""Events on the wire: what clients send and what they read."""

import functools
import json
from datetime import datetime
from typing import Annotated, Literal

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.contracts import nights, texts
from services.contracts.errors import InvalidError
from services.contracts.pictures import address_now
from services.events.domain import event as domain
from services.events.domain import times
from services.events.domain.event import Draft, Event, Location, Status
from services.kit.http.schemas import Input, PageView, View, about
from services.kit.runtime.clock import instant_text, local_text, parse_local
from services.kit.runtime.time_zones import zone_at, zone_of

# Some 2 kB each with its event, 30 at most.
KEPT_VIEWS = 512

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"


class EventInput(Input, frozen=True, kw_only=True):
    """An event as its author gives it; a draft may lack anything but its status."""

    status: Annotated[str, about("DRAFT or PUBLISHED; later CANCELLED.", "DRAFT")]
    creator_id: Annotated[
        str | None, about("Your own id; of no effect on an event that is there.", EXAMPLE_ID)
    ] = None
    title: Annotated[
        str | None,
        about(f"From {domain.MIN_TITLE} to {domain.MAX_TITLE} characters.", "Mezzanotte in Piazza"),
    ] = None
    description: Annotated[
        str | None,
        about(f"At most {domain.MAX_DESCRIPTION} characters.", "Musica dal vivo fino all'alba"),
    ] = None
    tags: Annotated[list[str] | None, about("Some of `GET /tags`.", ["Party", "Club"])] = None
    location: Annotated[
        Location | None,
        about(
            "The place; coordinates in degrees, both or none.",
            {"name": "Teatro Verdi", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        ),
    ] = None
    clear: Annotated[
        tuple[Literal["title", "description", "location"], ...],
        about(
            "What an update takes away: without a value it keeps the one that is there. Only a "
            "draft can do without title and location.",
            ["description"],
        ),
    ] = ()
    date: Annotated[
        str | None, about("When it begins, in UTC, without a zone.", "2030-06-01T20:00:00")
    ] = None
    end_date: Annotated[
        str | msgspec.UnsetType | None,
        about(
            "As `date`. Without one a night ends in its morning; an update without one keeps the "
            "length, null takes it away.",
            "2030-06-02T03:00:00",
        ),
    ] = msgspec.UNSET
    time_zone: Annotated[
        str | None,
        about("That of the place, an IANA name; by default as its coordinates say.", "Europe/Rome"),
    ] = None
    collaborator_ids: Annotated[
        list[str] | None,
        about(
            f"At most {domain.MAX_COLLABORATORS} organizations. New ones are invited, and become "
            "collaborators when they accept. Leaving one out removes it or its invitation.",
            [],
        ),
    ] = None


class EventView(View, frozen=True, kw_only=True):
    """An event as everybody reads it; ``ongoing`` is there, and true, while it is on.

    ``nightOf`` is the day, at its place, on which its night began: until six in the morning, that
    of the day before.

    Only the creator receives ``invitedIds``, and only when reading a single event.
    """

    event_id: str
    status: str
    instant: str
    creator_id: str
    is_free: bool
    collaborator_ids: list[str]
    title: str | None = None
    description: str | None = None
    poster: str | None = None
    tags: list[str] | None = None
    date: str | None = None
    end_date: str | None = None
    night_of: str | None = None
    time_zone: str | None = None
    ongoing: bool | None = None
    archived: bool | None = None
    invited_ids: list[str] | None = None
    location: Location | None = None


class EventPage(PageView[EventView], frozen=True, kw_only=True):
    """A page of events."""

    items: list[EventView]


class FacetValue(View, frozen=True, kw_only=True):
    """A value, how many events have it; a stretch of time with the parameters that choose it."""

    value: str
    count: int
    start_date: str | None = None
    end_date: str | None = None


class SearchPage(EventPage, frozen=True, kw_only=True):
    """A page of a search.

    ``nextCursor`` is there while more follows; ``facets`` and ``total`` if they were asked for,
    ``totalIsExact`` false where more match than were counted; ``didYouMean`` names parameters to
    change (empty: leave out) where nothing was found; ``timeZone`` is the one whose days and nights
    were meant.
    """

    next_cursor: str | None = None
    total: int | None = None
    total_is_exact: bool | None = None
    facets: dict[str, list[FacetValue]] | None = None
    did_you_mean: dict[str, str] | None = None
    time_zone: str | None = None


class NamedView(View, frozen=True, kw_only=True):
    """A user by name."""

    user_id: str
    name: str


class ReasonView(View, frozen=True, kw_only=True):
    """Why a night is in a feed, and what that is about.

    ``code`` is FOLLOWED_ORGANIZATION or FRIENDS_GOING, with users; LIKED_TAGS, with tags; NEAR,
    with whole kilometres; or POPULAR.
    """

    code: str
    users: list[NamedView] | None = None
    tags: list[str] | None = None
    kilometres: int | None = None


class FeedEvent(EventView, frozen=True, kw_only=True):
    """An event with up to three reasons, the strongest first."""

    reasons: list[ReasonView]


class FeedView(View, frozen=True, kw_only=True):
    """A page of a feed; ``nextCursor`` is there while more follows."""

    items: list[FeedEvent]
    limit: int
    has_more: bool
    next_cursor: str | None = None


class MutedInput(Input, frozen=True):
    """All organizations, by their ids, and tags that a feed leaves out."""

    organizations: Annotated[list[str], about("Their ids.", [])]
    tags: Annotated[list[str], about("Some of `GET /tags`.", ["Karaoke"])]


class MutedView(View, frozen=True, kw_only=True):
    """What a feed leaves out."""

    organizations: list[str]
    tags: list[str]


class CalendarView(View, frozen=True):
    """Where calendar programs read somebody's nights; keep it to yourself."""

    url: str


class CreatedView(View, frozen=True, kw_only=True):
    """A new event's id; ``error`` when its poster could not be stored (207)."""

    event_id: str
    error: str | None = None


class TagCategory(View, frozen=True):
    """A category and its tags, in the order to show them."""

    category: str
    tags: list[str]


def draft(event_input: EventInput) -> Draft:
    """Return the checked values; an unknown status is a draft.

    Raises:
        InvalidError: names the field.
    """
    known = {status.value: status for status in Status}
    place = domain.location(event_input.location)
    return Draft(
        status=known.get(event_input.status.strip().upper(), Status.DRAFT),
        title=domain.title(event_input.title),
        description=domain.description(event_input.description),
        tags=domain.tags(event_input.tags),
        location=place,
        place_zone=_zone(place),
        date=_date("date", event_input.date),
        end_date=None
        if event_input.end_date is msgspec.UNSET
        else _date("endDate", event_input.end_date),
        keeps_length=event_input.end_date is msgspec.UNSET,
        time_zone=texts.time_zone(event_input.time_zone),
        collaborator_ids=domain.collaborators(event_input.collaborator_ids),
        cleared=frozenset(event_input.clear),
    )


def _zone(place: Location | None) -> str | None:
    if place is None:
        return None
    if place.lat is None or place.lon is None:
        return zone_of(place.country_code or "")
    return zone_at(place.lat, place.lon)


def _date(field: str, text: str | None) -> datetime | None:
    if text is None or not text.strip():
        return None
    try:
        moment = parse_local(text.strip())
    except ValueError as error:
        raise InvalidError(f"{field}: {error}", field=field) from error
    times.check_year(field, moment)
    return moment


@functools.lru_cache(maxsize=KEPT_VIEWS)
def view(event: Event, media: str) -> EventView:
    """Return an event for the wire; ``media`` is the public address of pictures.

    Views are kept by all that the event says, so none is ever old: different pages show much the
    same events, and building twenty views was a sixth of what a page costs the service.
    """
    return EventView(
        event_id=event.id,
        status=event.status.value,
        instant=instant_text(event.created_at),
        creator_id=event.creator_id,
        is_free=event.is_free,
        collaborator_ids=list(event.collaborator_ids),
        title=event.title,
        description=event.description,
        poster=_poster_url(event, media),
        tags=list(event.tags) or None,
        date=None if event.date is None else local_text(event.date),
        end_date=None if event.end_date is None else local_text(event.end_date),
        night_of=None if event.date is None else str(nights.night_of(event.date, event.time_zone)),
        time_zone=event.time_zone,
        ongoing=event.ongoing or None,
        archived=event.is_archived or None,
        location=event.location,
    )


def _poster_url(event: Event, media: str) -> str:
    if event.poster is None:
        return f"{media}/events/default.jpg"
    url = address_now(media, event.poster)
    if event.status is Status.DRAFT and event.preview_token:
        return f"{url}?preview={event.preview_token}"
    return url


POSTER = "A JPEG, PNG, WebP, GIF or AVIF of at most 5 MB."


EVENT_EXAMPLE = json.dumps(
    {
        "creatorId": EXAMPLE_ID,
        "status": "DRAFT",
        "title": "Mezzanotte in Piazza",
        "description": "Musica dal vivo fino all'alba",
        "date": "2030-06-01T20:00:00",
        "location": {"name": "Teatro Verdi", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        "tags": ["Party", "Club"],
        "collaboratorIds": [],
    }
)


class EventForm(Input, frozen=True):
    """Multipart form: ``event`` is JSON text, ``poster`` a picture."""

    event: Annotated[
        str,
        Meta(
            description="The event as JSON text: a part without a file name.",
            examples=[EVENT_EXAMPLE],
            extra_json_schema={
                "contentMediaType": "application/json",
                "contentSchema": {"$ref": "#/components/schemas/EventInput"},
            },
        ),
    ]
    poster: Annotated[
        UploadFile | None, Meta(description=f"{POSTER} Needed unless the event is a draft.")
    ] = None


class PosterForm(Input, frozen=True):
    """Multipart form with a picture."""

    poster: Annotated[UploadFile, Meta(description=POSTER)]
