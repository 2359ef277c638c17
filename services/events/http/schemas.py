"""Request and response schemas of the events API, and their conversion to domain objects."""

import functools
import json
from datetime import datetime
from typing import Annotated, Literal

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.contracts import nights, texts
from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.contracts.pictures import current_picture_url
from services.events.domain import event as domain
from services.events.domain import lineup, offers, slugs, times
from services.events.domain.event import Event, EventValues, Location, Status
from services.events.domain.feed import ReasonCode
from services.events.domain.lineup import (
    MAX_ACCESSIBILITY,
    MAX_ACTS,
    MAX_DRESS_CODE,
    MAX_MINIMUM_AGE,
    Act,
)
from services.events.domain.publication import Failure
from services.kit.http.schemas import (
    CursorPage,
    Date,
    Input,
    NaiveTimestamp,
    PageView,
    Timestamp,
    View,
    about,
)
from services.kit.runtime.clock import instant_text, local_text, parse_local
from services.kit.runtime.time_zones import zone_at, zone_of

# Size of the LRU cache of event views. An entry takes about 2 kB, and at most 80 kB.
VIEW_CACHE_SIZE = 512

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"

Clearable = Literal[
    "title",
    "description",
    "location",
    "lineup",
    "minimumAge",
    "lastEntry",
    "dressCode",
    "accessibility",
    "unlisted",
]
# The values of `clear` whose attribute has a different name.
CLEARED_ATTRIBUTES = {
    "minimumAge": "minimum_age",
    "lastEntry": "last_entry",
    "dressCode": "dress_code",
    "unlisted": "is_unlisted",
}


class EventInput(Input, frozen=True, kw_only=True):
    """The fields of an event to create or update. A draft may be incomplete."""

    status: Annotated[
        str,
        about("DRAFT or PUBLISHED, or CANCELLED in an update. Unknown values mean DRAFT.", "DRAFT"),
        Meta(extra_json_schema={"x-extensible-enum": ["DRAFT", "PUBLISHED", "CANCELLED"]}),
    ]
    creator_id: Annotated[
        str | None, about("Your user ID. Required on creation and ignored on update.", EXAMPLE_ID)
    ] = None
    title: Annotated[
        str | None,
        about(
            f"Event title, {domain.MIN_TITLE} to {domain.MAX_TITLE} characters.",
            "Mezzanotte in Piazza",
        ),
    ] = None
    description: Annotated[
        str | None,
        about(
            f"Event description, at most {domain.MAX_DESCRIPTION} characters.",
            "Musica dal vivo fino all'alba",
        ),
    ] = None
    tags: Annotated[list[str] | None, about("Tag names from `GET /tags`.", ["Party", "Club"])] = (
        None
    )
    location: Annotated[
        Location | None,
        about(
            "The venue. `lat` and `lon` are in degrees and must be given together.",
            {"name": "Teatro Brina", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        ),
    ] = None
    lineup: Annotated[
        list[Act] | None,
        about(
            f"At most {MAX_ACTS} acts, in display order. Replaces the whole line-up.",
            [{"name": "Mara Volt", "startTime": "23:30", "endTime": "01:00", "stage": "Main room"}],
        ),
    ] = None
    minimum_age: Annotated[
        int | None, about(f"Minimum age in years, 1 to {MAX_MINIMUM_AGE}.", 18)
    ] = None
    last_entry: Annotated[
        str | None, about("Time of last entry as `HH:MM`, in the venue's time zone.", "02:00")
    ] = None
    dress_code: Annotated[
        str | None, about(f"Dress code, at most {MAX_DRESS_CODE} characters.", "No sportswear")
    ] = None
    accessibility: Annotated[
        str | None,
        about(
            f"Accessibility information, at most {MAX_ACCESSIBILITY} characters.",
            "Step-free entrance",
        ),
    ] = None
    unlisted: Annotated[
        bool | None,
        Meta(description="Whether the event can be reached only by its link.", examples=[False]),
    ] = None
    clear: Annotated[
        tuple[Clearable, ...],
        about(
            "Fields to remove in an update, since omitting them keeps their values. The title and "
            "location can only be removed from a draft.",
            ["description"],
        ),
    ] = ()
    date: Annotated[
        str | None, about("Start time in UTC, without an offset.", "2030-06-01T20:00:00")
    ] = None
    end_date: Annotated[
        str | msgspec.UnsetType | None,
        about(
            "End time in UTC, without an offset. Defaults to 06:00 local time, at least four hours "
            "after the start. In an update, omit it to keep the duration or set null to remove it.",
            "2030-06-02T03:00:00",
        ),
    ] = msgspec.UNSET
    time_zone: Annotated[
        str | None,
        about("IANA time zone of the venue. Derived from the location by default.", "Europe/Rome"),
    ] = None
    collaborator_ids: Annotated[
        list[str] | None,
        about(
            f"At most {domain.MAX_COLLABORATORS} organizations. New ones are invited, and become "
            "collaborators when they accept. Leaving one out removes it or its invitation.",
            [],
        ),
    ] = None


class NamedView(View, frozen=True, kw_only=True):
    """A user's ID and display name."""

    user_id: Annotated[str, about("ID of the user.")]
    name: Annotated[str, about("Display name of the user.")]


class PriceView(View, frozen=True, kw_only=True):
    """A ticket price in major units of an ISO 4217 currency."""

    amount: Annotated[float, about("Price in major units, such as dollars.")]
    currency: Annotated[str, about("ISO 4217 currency code.")]
    upcoming: Annotated[bool | None, about("True until the ticket goes on sale, then absent.")] = (
        None
    )
    varies: Annotated[
        bool | None,
        about("True if a more expensive ticket is on sale or will go on sale, else absent."),
    ] = None


class EventView(View, frozen=True, kw_only=True):
    """An event."""

    event_id: Annotated[str, about("ID of the event.")]
    status: Annotated[EventStatus, about("Lifecycle status. COMPLETED is set automatically.")]
    instant: Annotated[Timestamp, about("Time at which the event was created.")]
    creator_id: Annotated[str, about("User ID of the organization that created the event.")]
    is_free: Annotated[bool, about("Whether the event is listed as free of charge.")]
    collaborator_ids: Annotated[list[str], about("User IDs of the co-hosting organizations.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    description: Annotated[str | None, about("The organizer's description, in Markdown.")] = None
    poster: Annotated[str | None, about("URL of the poster, or of the default poster.")] = None
    tags: Annotated[list[str] | None, about("Tag names from `listTags`.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    end_date: Annotated[NaiveTimestamp | None, about("End in UTC, without an offset.")] = None
    night_of: Annotated[
        Date | None,
        about("Local date of the event. A start before 06:00 counts as the previous day."),
    ] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    ongoing: Annotated[bool | None, about("True while the event is in progress, else absent.")] = (
        None
    )
    archived: Annotated[
        bool | None, about("True if the organizer removed the event from lists, else absent.")
    ] = None
    invited_ids: Annotated[
        list[str] | None,
        about("User IDs with a pending invitation. Only for the creator, in `getEvent`."),
    ] = None
    cancellation_due_at: Annotated[
        Timestamp | None,
        about("When a delayed cancellation takes effect. Only for the creator, in `getEvent`."),
    ] = None
    location: Annotated[Location | None, about("The venue and its address.")] = None
    slug: Annotated[
        str | None, about("Name of the event in URLs. Absent if the event was never listed.")
    ] = None
    short_path: Annotated[
        str | None,
        about(
            "Path of the event's short link on the website. It stays valid when the title changes, "
            "and accepts the parameters `code` and `ref`. Absent for drafts and hidden events.",
            "/e/notte-rosa-k7qm4x2p",
        ),
    ] = None
    organizer: Annotated[
        NamedView | None, about("The creator. Absent if the account was deleted.")
    ] = None
    price_from: Annotated[
        PriceView | None,
        about("The cheapest ticket on sale, or else the cheapest that will go on sale."),
    ] = None
    sold_out: Annotated[
        bool | None, about("True if no tickets are left and no more will go on sale, else absent.")
    ] = None
    unlisted: Annotated[
        bool | None, about("True if the event can be reached only by its link, else absent.")
    ] = None
    is_hidden: Annotated[
        bool | None,
        about(
            "True if an administrator has hidden the event or its creator, else absent. Only the "
            "creator and buyers can read such an event. Buyers get its title, times and venue."
        ),
    ] = None
    lineup: Annotated[list[Act] | None, about("The acts, in display order.")] = None
    minimum_age: Annotated[int | None, about("Minimum age for entry, in years.")] = None
    last_entry: Annotated[
        str | None, about("Time of last entry as `HH:MM`, in the venue's time zone.")
    ] = None
    dress_code: Annotated[str | None, about("The organizer's rules on clothing.")] = None
    accessibility: Annotated[str | None, about("Accessibility information for the venue.")] = None
    series_id: Annotated[str | None, about("ID of the series that the event belongs to.")] = None
    publish_at: Annotated[
        Timestamp | None, about("When the draft publishes itself, or should have.")
    ] = None
    publication_held: Annotated[
        bool | None, about("True while the draft also waits for the first night of its series.")
    ] = None
    publication_failure: Annotated[
        Failure | None, about("Why the draft was not published at `publishAt`.")
    ] = None


class EventPage(PageView[EventView], frozen=True, kw_only=True):
    """A page of events."""

    items: Annotated[list[EventView], about("The events on this page.")]


class FacetValue(View, frozen=True, kw_only=True):
    """A facet value and its event count."""

    value: Annotated[str, about("The tag, city, price range or period.")]
    count: Annotated[int, about("Number of matching events with this value.")]
    start_date: Annotated[
        NaiveTimestamp | None,
        about("The `startDate` filter for this period. Only in the date facet."),
    ] = None
    end_date: Annotated[
        NaiveTimestamp | None,
        about("The `endDate` filter for this period. Only in the date facet."),
    ] = None


class SearchPage(EventPage, frozen=True, kw_only=True):
    """A page of search results."""

    next_cursor: Annotated[
        str | None, about("The `cursor` of the next page. Absent on the last page.")
    ] = None
    total: Annotated[
        int | None, about("Number of matches. Present if facets were requested, except under load.")
    ] = None
    total_is_exact: Annotated[bool | None, about("False if counting stopped at 1,000.")] = None
    facets: Annotated[
        dict[str, list[FacetValue]] | None,
        about("Result counts for each requested facet. Absent under load."),
    ] = None
    sampled_facets: Annotated[
        list[str] | None,
        about("The facets whose counting stopped at 1,000 events. Their counts are lower bounds."),
    ] = None
    did_you_mean: Annotated[
        dict[str, str] | None,
        about("Parameter values to try if nothing matched. Omit those with an empty value."),
    ] = None
    time_zone: Annotated[
        str | None, about("IANA time zone used for `when` and the date facet.")
    ] = None


class NamedArtistView(View, frozen=True, kw_only=True):
    """An artist's ID and name in a line-up."""

    artist_id: Annotated[str, about("ID of the artist.")]
    name: Annotated[str, about("Name of the act.")]


class ReasonView(View, frozen=True, kw_only=True):
    """A reason why an event is recommended in the feed."""

    code: Annotated[ReasonCode, about("The kind of reason.")]
    users: Annotated[
        list[NamedView] | None,
        about("The followed users, for FOLLOWED_ORGANIZATION and FRIENDS_GOING."),
    ] = None
    artists: Annotated[
        list[NamedArtistView] | None, about("The followed artists, for FOLLOWED_ARTIST.")
    ] = None
    tags: Annotated[list[str] | None, about("The matching tags, for LIKED_TAGS.")] = None
    kilometres: Annotated[int | None, about("Distance to the venue, for NEAR.")] = None


class FeedEvent(EventView, frozen=True, kw_only=True):
    """An event in the feed, with up to three reasons for recommending it, strongest first."""

    reasons: Annotated[list[ReasonView], about("Up to three reasons, strongest first.")]


class FeedView(CursorPage[FeedEvent], frozen=True, kw_only=True):
    """A page of the feed."""

    items: Annotated[list[FeedEvent], about("The events on this page.")]


class MutedInput(Input, frozen=True):
    """The complete lists of organizations and tags to exclude from the feed."""

    organizations: Annotated[list[str], about("IDs of the organizations to mute.", [])]
    tags: Annotated[list[str], about("Tags to mute, from `GET /tags`.", ["Karaoke"])]


class MutedView(View, frozen=True, kw_only=True):
    """The organizations and tags that are excluded from the feed."""

    organizations: Annotated[list[str], about("User IDs of the muted organizations.")]
    tags: Annotated[list[str], about("Names of the muted tags.")]


class CalendarView(View, frozen=True):
    """The secret subscription URL of a personal calendar."""

    url: Annotated[str, about("iCalendar URL. It works without a token, so treat it as a secret.")]


class CreatedView(View, frozen=True, kw_only=True):
    """The ID of a new event."""

    event_id: Annotated[str, about("ID of the event.")]
    error: Annotated[str | None, about("Why the poster was not stored. Only with status 207.")] = (
        None
    )


class TagCategory(View, frozen=True):
    """A tag category and its tags, in display order."""

    category: Annotated[str, about("Name of the category.")]
    tags: Annotated[list[str], about("Tag names, in display order.")]


def event_values(event_input: EventInput) -> EventValues:
    """Validate and convert an event request body. An unknown status is treated as DRAFT.

    Raises:
        InvalidError: a field is invalid.
    """
    known = {status.value: status for status in Status}
    place = domain.location(event_input.location)
    return EventValues(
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
        keeps_duration=event_input.end_date is msgspec.UNSET,
        time_zone=texts.time_zone(event_input.time_zone),
        collaborator_ids=domain.collaborators(event_input.collaborator_ids),
        lineup=lineup.acts(event_input.lineup),
        minimum_age=lineup.minimum_age(event_input.minimum_age),
        last_entry=lineup.clock_time("lastEntry", event_input.last_entry),
        dress_code=lineup.dress_code(event_input.dress_code),
        accessibility=lineup.accessibility(event_input.accessibility),
        is_unlisted=event_input.unlisted,
        cleared=frozenset(CLEARED_ATTRIBUTES.get(name, name) for name in event_input.clear),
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


@functools.lru_cache(maxsize=VIEW_CACHE_SIZE)
def view(event: Event, media: str) -> EventView:
    """Convert an event to its API representation. `media` is the public base URL of posters.

    The cache key is the whole immutable event, so cached views are never stale. Without the cache,
    building views took a sixth of the CPU time of a result page.
    """
    publication = event.publication if event.status is Status.DRAFT else None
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
        slug=event.slug_code and slugs.build(event.title, event.slug_code),
        short_path=_short_path(event),
        organizer=_organizer(event),
        price_from=_price_from(event),
        sold_out=(event.status is not Status.CANCELLED and offers.is_sold_out(event.offers))
        or None,
        unlisted=event.is_unlisted or None,
        is_hidden=event.is_hidden or None,
        lineup=list(event.lineup) or None,
        minimum_age=event.minimum_age,
        last_entry=event.last_entry,
        dress_code=event.dress_code,
        accessibility=event.accessibility,
        series_id=event.series_id,
        publish_at=instant_text(publication.at) if publication else None,
        publication_held=True if publication and publication.is_held else None,
        publication_failure=publication.failure if publication else None,
    )


def _short_path(event: Event) -> str | None:
    if event.status is Status.DRAFT or event.is_hidden or event.id == domain.HIDDEN_EVENT.id:
        return None
    if event.slug_code is None:
        # The event was never listed, so its link must be as hard to guess as its ID (ADR 53).
        return f"/e/{event.id}"
    return f"/e/{slugs.build(event.title, event.slug_code, slugs.SHORT_TITLE_PART)}"


def _organizer(event: Event) -> NamedView | None:
    name = event.creator_name
    return NamedView(user_id=event.creator_id, name=name) if name else None


def _price_from(event: Event) -> PriceView | None:
    offer = offers.cheapest(event.offers)
    if offer is None or event.status in {Status.CANCELLED, Status.COMPLETED}:
        return None
    return PriceView(
        amount=offer.amount,
        currency=offer.currency,
        upcoming=offer.availability is offers.Availability.UPCOMING or None,
        varies=offers.has_higher_price(event.offers, offer.amount) or None,
    )


def _poster_url(event: Event, media: str) -> str:
    if event.poster is None:
        return f"{media}/events/default.jpg"
    url = current_picture_url(media, event.poster)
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
        "location": {"name": "Teatro Brina", "city": "Cesena", "lat": 44.14, "lon": 12.24},
        "tags": ["Party", "Club"],
        "collaboratorIds": [],
    }
)


class EventForm(Input, frozen=True):
    """A multipart form with the event as JSON and its poster image."""

    event: Annotated[
        str,
        Meta(
            description="The event as JSON. Send it as a text field, not as a file.",
            examples=[EVENT_EXAMPLE],
            extra_json_schema={
                "contentMediaType": "application/json",
                "contentSchema": {"$ref": "#/components/schemas/EventInput"},
            },
        ),
    ]
    poster: Annotated[
        UploadFile | None, Meta(description=f"{POSTER} Required unless the event is a draft.")
    ] = None


class PosterForm(Input, frozen=True):
    """A multipart form with a poster image."""

    poster: Annotated[UploadFile, Meta(description=POSTER)]
