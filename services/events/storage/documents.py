"""Converts events to and from MongoDB documents, including the derived search fields."""

from collections.abc import Sequence

from services.contracts.folding import fold
from services.events.domain.event import Event
from services.events.domain.search import shingles, tokenizer
from services.events.storage.search import places, price_bins, term_pairs
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document

# Event fields that are computed on every read, from prices, measures and the current time.
COMPUTED = {"isFree", "isHidden", "ongoing", "offers"}
NAIVE_DATES = ("date", "endDate", "announcedDate", "soldDate", "soldEndDate")
# Limit the title sort key so that it fits in a pagination cursor. Unicode normalization can expand
# one character into as many as 18.
MAX_TITLE_KEY = 200
# Limit the indexed words of each organizer and artist name, because a line-up can have many names.
MAX_NAME_WORDS = 8


def new_document(event: Event, popularity: float, prices: Sequence[Document] = ()) -> Document:
    """Build the document of a new event. See `MongoEvents.set_price` for the `prices` format."""
    return {"_id": event.id, "popularity": popularity, **price_fields(prices), **document(event)}


def document(event: Event) -> Document:
    """Return the document fields to set when an event is saved."""
    stored = {name: value for name, value in to_document(event).items() if name not in COMPUTED}
    return {
        **stored,
        "geo": point(event),
        "endsAt": event.ends_at,
        "organizations": [event.creator_id, *event.collaborator_ids],
        **search_fields(event),
    }


def search_fields(event: Event) -> Document:
    """Derive an event's search fields: title and city keys, terms, term pairs and place ID."""
    city = None if event.location is None else event.location.city
    coordinates = point(event)
    terms = [f"{field}:{word}" for field, word in search_terms(event)]
    return {
        "titleKey": fold(event.title or "")[:MAX_TITLE_KEY],
        "cityKey": tokenizer.name_key(city or ""),
        "terms": [*terms, *shingles.title_terms(event.title)],
        term_pairs.FIELD: term_pairs.pair_hashes(terms),
        "placeId": None if coordinates is None else places.id_of(coordinates),
    }


def search_terms(event: Event) -> list[tuple[str, str]]:
    """Return (field code, word) pairs for title (t), venue (n), city (c), people (p), tags (g)."""
    place = event.location
    texts = {
        "t": event.title,
        "n": None if place is None else place.name,
        "c": None if place is None else place.city,
    }
    words = [(field, word) for field, text in texts.items() for word in _words(text)]
    names = dict.fromkeys(("p", word) for name in people(event) for word in name_words(name))
    return [*words, *names, *(("g", tag) for tag in event.tags)]


def people(event: Event) -> list[str | None]:
    """Return the names of an event's organizer and acts."""
    return [event.creator_name, *(act.name for act in event.lineup)]


def name_words(name: str | None) -> list[str]:
    """Return the indexed words of an organizer's or artist's name."""
    return _words(name)[:MAX_NAME_WORDS]


def _words(text: str | None) -> list[str]:
    return list(dict.fromkeys([*tokenizer.tokens(text), *tokenizer.compound_tokens(text)]))


def price_fields(prices: Sequence[Document]) -> Document:
    """Return the event document fields that are derived from ticket prices."""
    amounts = [entry["price"] for entry in prices] or [0.0]
    return {
        "prices": list(prices),
        "isFree": not prices,
        "leastPrice": min(amounts),
        "priceBins": price_bins.bins_for_prices(amounts),
    }


def event(row: Document) -> Event:
    """Convert a MongoDB document to an event."""
    # PyMongo returns timezone-aware datetimes, but event dates are naive UTC.
    dates = {name: row[name].replace(tzinfo=None) for name in NAIVE_DATES if row.get(name)}
    offers = [entry for entry in row["prices"] if "amount" in entry]
    return from_document({**row, **dates, "isFree": not row["prices"], "offers": offers}, Event)


def point(event: Event) -> Document | None:
    """Return an event's coordinates as a GeoJSON point, or None if it has none."""
    place = event.location
    if place is None or place.lat is None or place.lon is None:
        return None
    return {"type": "Point", "coordinates": [place.lon, place.lat]}
