"""Events as documents: the facts, and what they are found and sorted by."""

from collections.abc import Sequence

from services.contracts.folding import fold
from services.events.domain.event import Event
from services.events.domain.search import shingles, tokenizer
from services.events.storage.search import places, price_bins, term_pairs
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document

# What is decided anew whenever an event is read: by its prices, and by the clock.
COMPUTED = {"isFree", "ongoing"}
NAIVE_DATES = ("date", "endDate", "announcedDate", "soldDate", "soldEndDate")
# A cursor has to hold it, and folding makes up to 18 characters of one.
MAX_TITLE_KEY = 200


def new_document(event: Event, popularity: float, prices: Sequence[Document] = ()) -> Document:
    """Return the document of a new event; ``prices`` are rows of ``id`` and ``price``."""
    return {"_id": event.id, "popularity": popularity, **price_fields(prices), **document(event)}


def document(event: Event) -> Document:
    """Return the fields of an event that a save writes."""
    stored = {name: value for name, value in to_document(event).items() if name not in COMPUTED}
    return {
        **stored,
        "geo": point(event),
        "endsAt": event.ends_at,
        "organizations": [event.creator_id, *event.collaborator_ids],
        **search_fields(event),
    }


def search_fields(event: Event) -> Document:
    """Return what a search compares: folded texts, the terms and their pairs, and the place."""
    city = None if event.location is None else event.location.city
    at = point(event)
    terms = [f"{field}:{word}" for field, word in search_terms(event)]
    return {
        "titleKey": fold(event.title or "")[:MAX_TITLE_KEY],
        "cityKey": tokenizer.name_key(city or ""),
        "terms": [*terms, *shingles.of_title(event.title)],
        term_pairs.FIELD: term_pairs.of(terms),
        "spot": None if at is None else places.name(at),
    }


def search_terms(event: Event) -> list[tuple[str, str]]:
    """Return the words of title (t), place (n), city (c), and tags (g), each with its field."""
    place = event.location
    texts = {
        "t": event.title,
        "n": None if place is None else place.name,
        "c": None if place is None else place.city,
    }
    found = [
        (field, word)
        for field, text in texts.items()
        for word in dict.fromkeys([*tokenizer.tokens(text), *tokenizer.compound_tokens(text)])
    ]
    return [*found, *(("g", tag) for tag in event.tags)]


def price_fields(prices: Sequence[Document]) -> Document:
    """Return the fields of an event that its ticket types' prices decide."""
    amounts = [one["price"] for one in prices] or [0.0]
    return {
        "prices": list(prices),
        "isFree": not prices,
        "leastPrice": min(amounts),
        "priceBins": price_bins.of(amounts),
    }


def event(row: Document) -> Event:
    """Return the event of a document."""
    # The driver reads every date as UTC.
    dates = {name: row[name].replace(tzinfo=None) for name in NAIVE_DATES if row.get(name)}
    return from_document({**row, **dates, "isFree": not row["prices"]}, Event)


def point(event: Event) -> Document | None:
    """Return where an event is as GeoJSON."""
    place = event.location
    if place is None or place.lat is None or place.lon is None:
        return None
    return {"type": "Point", "coordinates": [place.lon, place.lat]}
