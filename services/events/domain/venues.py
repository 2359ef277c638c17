"""Saved venues, and the cities of the offline city list."""

import re
from typing import Final

import msgspec

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.contracts.folding import fold
from services.events.domain import event
from services.events.domain.event import Location

MAX_VENUES: Final = 100
MAX_QUERY: Final = 200
VENUE_ID: Final = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")


class Venue(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A venue that an organization saved. Events copy its values and do not refer to it."""

    id: str
    location: Location
    time_zone: str | None = None


class City(msgspec.Struct, frozen=True, kw_only=True):
    """A result of a city search.

    Attributes:
        state: the state's postal code, for cities in the United States.
        exact: whether the search text is one of the city's full names.
    """

    name: str
    state: str | None
    country_code: str
    lat: float
    lon: float
    time_zone: str
    exact: bool


def new_venue(venue_id: str, location: Location, time_zone: str | None) -> Venue:
    """Validate and normalize a venue.

    Raises:
        InvalidError: the ID is not a UUID, the name or city is missing, or a field is invalid.
    """
    if not VENUE_ID.fullmatch(venue_id):
        raise InvalidError("venue_id: expected a UUID", field="venue_id")
    normalized = event.location(location)
    if normalized is None or normalized.name is None or normalized.city is None:
        raise InvalidError("location: needs a name and a city", field="location")
    return Venue(id=venue_id, location=normalized, time_zone=texts.time_zone(time_zone))


def city_key(name: str) -> str:
    """Return the search key of a city name, which ignores case, accents and punctuation."""
    return " ".join(re.findall(r"\w+", fold(name)))
