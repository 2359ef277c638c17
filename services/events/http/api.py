"""Defines the events API: controllers, error format and OpenAPI parameter descriptions."""

from typing import TypedDict

from services.events.application.administration import Administration
from services.events.application.artist_administration import ArtistAdministration
from services.events.application.artists import ArtistFollowing, ArtistUseCases
from services.events.application.calendars import CalendarUseCases
from services.events.application.co_hosts import CoHostReview
from services.events.application.collaborations import CollaborationUseCases
from services.events.application.events import EventUseCases
from services.events.application.feed import FeedUseCases
from services.events.application.publication import ScheduledPublication
from services.events.application.search import SearchEvents
from services.events.application.series import SeriesUseCases
from services.events.application.series_changes import SeriesChanges
from services.events.application.venues import PlaceSearch, VenueUseCases
from services.events.domain.event import Status
from services.events.domain.search.criteria import MAX_CITIES, MAX_TEXT, SORTS
from services.events.domain.times import WHEN_VALUES
from services.events.domain.venues import MAX_QUERY
from services.events.http.admin import AdminEventController
from services.events.http.artists import ARTIST_PARAMETERS, AdminArtistController, ArtistController
from services.events.http.calendars import CalendarController
from services.events.http.collaborations import CollaborationController
from services.events.http.controllers import EventController, MediaUrl
from services.events.http.feed import FeedController
from services.events.http.internal import get_event_details, get_snapshot
from services.events.http.leftovers import LeftoverController
from services.events.http.search import SearchController
from services.events.http.series import SERIES_PARAMETERS, PublicationController, SeriesController
from services.events.http.sitemap import list_sitemap_events
from services.events.http.venues import VenueController
from services.kit.http.api_docs.openapi import (
    Parameters,
    described,
    idempotency_key,
    integer_parameter,
)
from services.kit.http.app import Api
from services.kit.http.client_address import TrustedProxies
from services.kit.http.error_responses import error_object
from services.kit.http.leftovers import LEFTOVER_PARAMETERS

MOMENT = "UTC, without an offset. A date without a time includes that whole day."
LOCAL = "date-time-local"
CSV = "comma-separated list"
# A list parameter can be repeated or given once with comma-separated values.
LIST = {"type": "array", "items": {"type": "string", "format": "a value, or several with commas"}}

PARAMETERS: Parameters = {
    "event_id": described(
        "ID of the event. `getEvent` also accepts a slug.",
        "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11",
        format="id",
    ),
    "organization_id": described(
        "ID of the organization.", "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10", format="id"
    ),
    "venue_id": described(
        "ID of the saved venue, chosen by the client.",
        "7c1d2f60-3b5e-4a89-b1c4-9e0f5d6a2b37",
        format="uuid",
    ),
    "prefix": described(
        "The first two or more letters of a city's name, in any language.",
        "Milano",
        format="words",
        maxLength=MAX_QUERY,
    ),
    "address": described(
        "Address or venue name. Omit it to check whether a geocoder is configured.",
        "Via Roma 2, Rimini",
        format="words",
        maxLength=MAX_QUERY,
    ),
    "Idempotency-Key": idempotency_key("event"),
    "secret": described("Secret from the personal calendar URL.", "x", format="opaque"),
    "category": described("Name of the tag category.", "Venue", format="name"),
    "limit": described("Page size. The default is 10 and the maximum is 20.", 10)
    | integer_parameter(1),
    "offset": described("Number of events to skip. Cannot be combined with `cursor`.", 0)
    | integer_parameter(0),
    "cursor": described(
        "The `nextCursor` of the previous page. Filters and sort order must be unchanged.",
        "",
        format="opaque",
    ),
    "facets": described(
        "Facets to count results by: `tags`, `cities`, `price`, `date`. Also returns `total`.",
        "tags,cities",
        format=CSV,
    ),
    "status": described(
        "Statuses to include: PUBLISHED (default), CANCELLED, COMPLETED or DRAFT. DRAFT requires "
        "your own `organizationId`. Unknown values are ignored.",
        ["PUBLISHED", "CANCELLED"],
        **LIST,
    ),
    "title": described(
        "Text to search for in the title. Tolerates typos.",
        "mezzanotte",
        format="words",
        maxLength=MAX_TEXT,
    ),
    "query": described(
        "Text to search for in the title, venue name, city, organizer name, line-up and tags. "
        "Tolerates typos.",
        "musica cesena",
        format="words",
        maxLength=MAX_TEXT,
    ),
    "tags": described(
        "Only return events with at least one of these tags. See `GET /tags`.",
        ["Party", "Club"],
        **LIST,
    ),
    "startDate": described(
        f"Earliest event start, inclusive. {MOMENT}", "2026-12-01T20:00:00", format=LOCAL
    ),
    "endDate": described(
        f"Latest event start, inclusive. {MOMENT}", "2026-12-31T23:59:59", format=LOCAL
    ),
    "organizationId": described(
        "Only return events that this organization created or collaborates on. With your own ID, "
        "unlisted events are included.",
        "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10",
        format="id",
    ),
    "organizerId": described(
        "Only return events that this organization created or collaborates on.",
        "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10",
        format="id",
    ),
    "q": described(
        "An event's ID or slug, or prefixes of words in its title, venue name, city, organizer "
        "name or line-up.",
        "mezzanotte",
        format="words",
        maxLength=MAX_TEXT,
    ),
    "city": described(
        "In a search, text to find in the city name. In the feed, the full name of a city.",
        "Cesena",
        format="words",
        maxLength=MAX_TEXT,
    ),
    "cities": described(
        f"Only return events in one of these cities (at most {MAX_CITIES}). Full names are "
        'compared, ignoring case and accents. Quote names with commas as in CSV: `"Paris, TX"`. '
        "Names returned by the `cities` facet need no quotes.",
        ["Cesena", "Forlì"],
        **LIST,
    ),
    "location_name": described(
        "Text to search for in the venue name.", "Teatro Brina", format="words", maxLength=MAX_TEXT
    ),
    "sortBy": described(
        f"Sort field: {', '.join(SORTS)}. `instant` is the creation time. The default is "
        "relevance for text searches and date otherwise.",
        "date",
        format="name",
    ),
    "sortOrder": described("Sort direction: `asc` (default) or `desc`.", "asc", format="name"),
    "near": described(
        "Rank nearby events first. Latitude is -90 to 90 and longitude is -180 to 180.",
        "44.14,12.24",
        format="latitude,longitude in degrees",
    ),
    "price": described(
        "Minimum and maximum ticket price. The maximum may be `Infinity`. A minimum of 0 includes "
        "free events. Only tickets currently on sale are considered.",
        "0,20",
        format="min,max",
    ),
    "currency": described(
        "The ISO 4217 currency of `price` and of the price facet. The default is USD. Ticket "
        "prices in other currencies are converted.",
        "EUR",
        format="currency",
    ),
    "other": described(
        "Preset list: `upcoming`, `popular`, `recently_added` or `feed`. `feed` lists events with "
        "one of `tags` first instead of filtering by them.",
        "upcoming",
        format="name",
    ),
    "when": described(
        f"Only return events in the rest of a period: {', '.join(WHEN_VALUES)}. Tonight is "
        "18:00 to 06:00, and the weekend is Friday 18:00 to Monday 06:00. A date (YYYY-MM-DD) "
        "returns the events with that `nightOf`. In each case, `status` defaults "
        "to PUBLISHED and COMPLETED, because an event without an end date completes at its start.",
        "tonight",
        format="name",
    ),
    "immediate": described(
        "Without a step-up token, fail with `step-up-required` instead of delaying the effect.",
        example=False,
        type="boolean",
    ),
    "ifStatus": described(
        "Expected status of the event. If the status differs, the event is left unchanged.",
        "DRAFT",
        enum=list(Status.__members__),
    ),
    "timeZone": described(
        "IANA time zone for `when` and the date facet. Defaults to the zone at `near`, or else "
        "the most common zone among the results.",
        "Europe/Rome",
        format="name of a time zone",
    ),
}

API = Api(
    summary="Create, publish and search events.",
    routes=[
        EventController,
        PublicationController,
        SeriesController,
        SearchController,
        FeedController,
        CalendarController,
        CollaborationController,
        LeftoverController,
        VenueController,
        ArtistController,
        AdminArtistController,
        AdminEventController,
        list_sitemap_events,
        get_event_details,
        get_snapshot,
    ],
    legacy_error_format=error_object,
    parameters={**PARAMETERS, **LEFTOVER_PARAMETERS, **SERIES_PARAMETERS, **ARTIST_PARAMETERS},
)


class RouteDependencies(TypedDict):
    """The objects that Litestar injects into route handlers, by argument name."""

    events: EventUseCases
    administration: Administration
    collaborations: CollaborationUseCases
    co_host_review: CoHostReview
    publication: ScheduledPublication
    series: SeriesUseCases
    series_changes: SeriesChanges
    search: SearchEvents
    feed: FeedUseCases
    calendars: CalendarUseCases
    venues: VenueUseCases
    artists: ArtistUseCases
    artist_following: ArtistFollowing
    artist_administration: ArtistAdministration
    places: PlaceSearch
    media: MediaUrl
    trusted_proxies: TrustedProxies
