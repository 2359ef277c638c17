"""The events API as a whole: its controllers, the form of its errors, and its parameters."""

from services.events.domain.search.criteria import MAX_CITIES, MAX_TEXT, SORTS
from services.events.domain.times import WHENS
from services.events.http.calendars import CalendarController
from services.events.http.collaborations import CollaborationController
from services.events.http.controllers import EventController
from services.events.http.feed import FeedController
from services.events.http.internal import details_of
from services.events.http.search import SearchController
from services.kit.http.api_docs.openapi import Parameters, described, idempotency_key, whole_number
from services.kit.http.app import Api
from services.kit.http.error_responses import error_object

MOMENT = "A date and time without a zone, in UTC; a mere date is its whole day."
LOCAL = "date-time without a zone"
CSV = "comma-separated list"
# Each value in a parameter of its own, or all in one with commas between them.
LIST = {"type": "array", "items": {"type": "string", "format": "a value, or several with commas"}}

PARAMETERS: Parameters = {
    "event_id": described("The event's id.", "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11", format="uuid"),
    "organization_id": described(
        "The organization's id.", "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10", format="id of a user"
    ),
    "Idempotency-Key": idempotency_key("event"),
    "secret": described("The end of the calendar's address.", "x", format="opaque"),
    "category": described("A category of tags; an unknown one has none.", "Venue", format="name"),
    "limit": described("How many events a page has; 10 by default, never over 20.", 10)
    | whole_number(1),
    "offset": described("How many events to pass over; not beside a cursor.", 0) | whole_number(0),
    "cursor": described(
        "The `nextCursor` of the page before; all other parameters stay as they were.",
        "",
        format="opaque",
    ),
    "facets": described(
        "What to count the found events by: of tags, cities, price and date; adds the total.",
        "tags,cities",
        format=CSV,
    ),
    "status": described(
        "Statuses to look among: PUBLISHED (the default), CANCELLED, COMPLETED, and DRAFT beside "
        "one's own organizationId. Unknown ones are left out; none but such is the default.",
        ["PUBLISHED", "CANCELLED"],
        **LIST,
    ),
    "title": described(
        "Words of the title, typos forgiven.", "mezzanotte", format="words", maxLength=MAX_TEXT
    ),
    "query": described(
        "Words of the title, the place's name or its city, typos forgiven.",
        "musica cesena",
        format="words",
        maxLength=MAX_TEXT,
    ),
    "tags": described(
        "Tags of which an event has at least one; `GET /tags` lists them.",
        ["Party", "Club"],
        **LIST,
    ),
    "startDate": described(
        f"The earliest start, itself included. {MOMENT}", "2026-12-01T20:00:00", format=LOCAL
    ),
    "endDate": described(
        f"The latest start, itself included. {MOMENT}", "2026-12-31T23:59:59", format=LOCAL
    ),
    "organizationId": described(
        "The id of an organization that made an event or collaborates on it.",
        "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10",
        format="id of a user",
    ),
    "city": described("Words of the city's name.", "Cesena", format="words", maxLength=MAX_TEXT),
    "cities": described(
        f"Whole names of cities of which an event is in one, at most {MAX_CITIES}; case and "
        'accents do not count. A name with commas stands in double quotes, like `"Paris, TX"`, '
        "quotes inside doubled; as events name it, it may do without.",
        ["Cesena", "Forlì"],
        **LIST,
    ),
    "location_name": described(
        "Words of the place's name.", "Teatro Verdi", format="words", maxLength=MAX_TEXT
    ),
    "sortBy": described(
        f"What to sort by: {', '.join(SORTS)}; date by default.", "date", format="name"
    ),
    "sortOrder": described("asc (the default) or desc.", "asc", format="name"),
    "near": described(
        "Sorts by the distance from here: latitude from -90 to 90, longitude from -180 to 180.",
        "44.14,12.24",
        format="latitude,longitude in degrees",
    ),
    "price": described(
        "The least and the highest price of a ticket, from 0 on; the highest may be Infinity. "
        "From 0 on free events are found, too. Only tickets that can be bought now count.",
        "0,20",
        format="least,highest",
    ),
    "currency": described(
        "The ISO 4217 currency of `price` and of the price facet. The default is USD. Ticket "
        "prices in other currencies are converted.",
        "EUR",
        format="currency",
    ),
    "other": described(
        "A list of its own: upcoming, popular, recently_added or feed (events with one of `tags` "
        "first).",
        "upcoming",
        format="name",
    ),
    "when": described(
        f"{', '.join(WHENS)}: what is on and not over, now, between six in the evening and six in "
        "the morning, or so from Friday to Monday. Without `status` among published and completed "
        "events, because an event without an end date is completed at its start.",
        "tonight",
        format="name",
    ),
    "ifStatus": described(
        "The status that the caller takes the event to have; with another, nothing is done.",
        "DRAFT",
        format="name",
    ),
    "timeZone": described(
        "Whose days and nights `when` and `facets=date` mean; left out, that of the place: at "
        "`near`, or of most of what is found.",
        "Europe/Rome",
        format="name of a time zone",
    ),
}

API = Api(
    summary="Events: drafting, publishing, finding.",
    routes=[
        EventController,
        SearchController,
        FeedController,
        CalendarController,
        CollaborationController,
        details_of,
    ],
    error_format=error_object,
    parameters=PARAMETERS,
)
