"""Lets organizations save venues, and search for cities and addresses."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.distance import metres
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    TooManyRequestsError,
    UnavailableError,
)
from services.contracts.folding import fold
from services.contracts.roles import ORGANIZATION
from services.events.application.ports import (
    AddressCache,
    Cities,
    Geocoder,
    GeocoderLimits,
    SavedVenues,
)
from services.events.domain.event import Location
from services.events.domain.venues import MAX_QUERY, MAX_VENUES, VENUE_ID, City, Venue, new_venue
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction

MAX_SUGGESTIONS = 5
SEARCHES_PER_MINUTE = 10
# An address belongs to a listed city of the same name only within this distance of its centre.
CITY_RADIUS_METRES = 50_000

SEARCHES = Counter(
    "eventonight_address_searches_total",
    "Address searches by outcome: cached, fetched, limited (by the caller's rate limit), busy (no "
    "request slot for the geocoder), failed.",
    ["outcome"],
)
VENUES_SAVED = Counter(
    "eventonight_venues_saved_total", "Saved venues that were created or replaced."
)

SearchStatus = Literal["ok", "disabled", "unavailable"]


class AddressResults(NamedTuple):
    """The outcome of an address search."""

    status: SearchStatus
    locations: Sequence[Location] = ()


@dataclass(frozen=True, kw_only=True)
class VenueUseCases:
    """Manages the caller's saved venues. Raises `ForbiddenError` for members."""

    venues: SavedVenues
    outbox: Outbox
    transaction: Transaction

    async def saved(self, caller: Identity) -> list[Venue]:
        """Return the caller's venues, sorted by name."""
        venues = await self.venues.owned_by(_require_organization(caller))
        return sorted(venues, key=lambda venue: fold(venue.location.name or ""))

    async def save(
        self, caller: Identity, venue_id: str, location: Location, time_zone: str | None
    ) -> Venue:
        """Create or replace one of the caller's venues.

        Raises:
            InvalidError: a field is invalid.
            ConflictError: the caller already has `MAX_VENUES` other venues.
        """
        user_id = _require_organization(caller)
        venue = new_venue(venue_id, location, time_zone)

        async def work() -> None:
            if not await self.venues.put(user_id, venue):
                raise ConflictError(f"at most {MAX_VENUES} venues can be saved", code="venue-limit")
            await audit.record_team_action(self.outbox, caller, "venue.save", venue.id)

        await self.transaction(work)
        VENUES_SAVED.inc()
        return venue

    async def delete(self, caller: Identity, venue_id: str) -> None:
        """Delete one of the caller's venues, if it exists.

        Raises:
            InvalidError: the ID is not a UUID.
        """
        user_id = _require_organization(caller)
        if not VENUE_ID.fullmatch(venue_id):
            raise InvalidError("venue_id: expected a UUID", field="venue_id")

        async def work() -> None:
            await self.venues.delete(user_id, venue_id)
            await audit.record_team_action(self.outbox, caller, "venue.delete", venue_id)

        await self.transaction(work)


@dataclass(frozen=True, kw_only=True)
class PlaceSearch:
    """Searches the city list and the optional geocoder. Raises `ForbiddenError` for members."""

    cities: Cities
    geocoder: Geocoder | None
    cache: AddressCache
    limits: GeocoderLimits
    clock: Clock = utc_now

    async def find_cities(self, caller: Identity, prefix: str) -> Sequence[City]:
        """Return the cities with a name that starts with `prefix`, best match first."""
        _require_organization(caller)
        prefix = _search_text("prefix", prefix)
        return await self.cities.search(prefix, MAX_SUGGESTIONS)

    async def find_addresses(self, caller: Identity, address: str) -> AddressResults:
        """Return the locations that match an address or venue name, from the cache if possible.

        Raises:
            InvalidError: the address is too long or contains control characters.
            TooManyRequestsError: the caller made too many uncached searches in this minute.
        """
        user_id = _require_organization(caller)
        address = _search_text("address", address)
        if self.geocoder is None:
            return AddressResults("disabled")
        if not address:
            return AddressResults("ok")
        if (cached := await self.cache.get(address)) is not None:
            SEARCHES.labels("cached").inc()
            return AddressResults("ok", cached)
        await self._check_rate_limit(user_id)
        return await self._fetch(self.geocoder, address)

    async def _check_rate_limit(self, user_id: str) -> None:
        now = self.clock()
        minute = now.replace(second=0, microsecond=0)
        if await self.limits.count_search(user_id, minute) > SEARCHES_PER_MINUTE:
            SEARCHES.labels("limited").inc()
            raise TooManyRequestsError("too many address searches", retry_after=60 - now.second)

    async def _fetch(self, geocoder: Geocoder, address: str) -> AddressResults:
        if not await self.limits.acquire_slot():
            SEARCHES.labels("busy").inc()
            return AddressResults("unavailable")
        try:
            locations = await geocoder.search(address)
        except UnavailableError:
            SEARCHES.labels("failed").inc()
            return AddressResults("unavailable")
        SEARCHES.labels("fetched").inc()
        locations = [await self._with_listed_city(location) for location in locations]
        await self.cache.put(address, locations)
        return AddressResults("ok", locations)

    async def _with_listed_city(self, location: Location) -> Location:
        """Replace the city's name with its name in the city list, such as Milano with Milan."""
        if location.city is None or location.lat is None or location.lon is None:
            return location
        for city in await self.cities.search(location.city, MAX_SUGGESTIONS):
            distance = metres((location.lat, location.lon), (city.lat, city.lon))
            if city.exact and distance <= CITY_RADIUS_METRES:
                return replace(location, city=city.name)
        return location


def _search_text(field: str, value: str) -> str:
    """Validate a search text, which may be blank, and normalize its case and whitespace."""
    text = " ".join(value.split())
    return text and texts.line(field, text, MAX_QUERY).lower()


def _require_organization(caller: Identity) -> str:
    """Return the caller's user ID, or raise `ForbiddenError` if it is not an organization."""
    if caller.user_id is None or ORGANIZATION not in caller.roles:
        raise ForbiddenError("only organizations can manage venues")
    return caller.user_id
