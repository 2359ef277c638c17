"""Routes for saved venues, and for the city and address search of the event editor."""

from typing import Annotated

import msgspec
from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.events.application.venues import PlaceSearch, SearchStatus, VenueUseCases
from services.events.domain.event import Location
from services.events.domain.venues import Venue
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission

Venues = NamedDependency[VenueUseCases]
Places = NamedDependency[PlaceSearch]

ADDRESS_ATTRIBUTION = "© OpenStreetMap contributors"
CITY_ATTRIBUTION = "GeoNames (CC BY 4.0)"


class VenueInput(Input, frozen=True, kw_only=True):
    """A venue to save."""

    location: Annotated[
        Location,
        about(
            "The venue's address. `name` and `city` are required.",
            {"name": "Sala Ponente", "city": "Rimini", "lat": 44.06, "lon": 12.57},
        ),
    ]
    time_zone: Annotated[str | None, about("IANA time zone of the venue.", "Europe/Rome")] = None


class VenueView(View, frozen=True, kw_only=True):
    """A saved venue."""

    venue_id: Annotated[str, about("ID that the client chose for the venue.")]
    location: Annotated[Location, about("Name, address and coordinates of the venue.")]
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None


class VenueList(View, frozen=True, kw_only=True):
    """All of an organization's saved venues."""

    items: Annotated[list[VenueView], about("Up to 100 venues, sorted by name.")]


class CityView(View, frozen=True, kw_only=True):
    """A city."""

    name: Annotated[str, about("Name to use as the city of an event.")]
    country_code: Annotated[str, about("ISO 3166-1 alpha-2 country code.")]
    lat: Annotated[float, about("Latitude in degrees.")]
    lon: Annotated[float, about("Longitude in degrees.")]
    time_zone: Annotated[str, about("IANA time zone of the city.")]
    exact: Annotated[bool, about("Whether the prefix is the city's full name in some language.")]
    state: Annotated[str | None, about("State or region.")] = None


class CityList(View, frozen=True, kw_only=True):
    """Matching cities, and the attribution to show with them."""

    items: Annotated[list[CityView], about("Up to five cities.")]
    attribution: Annotated[str, about("Credit for the data source. Show it with the results.")]


class AddressList(View, frozen=True, kw_only=True):
    """Matching addresses, and the attribution to show with them."""

    status: Annotated[
        SearchStatus,
        about("`disabled` without a geocoder, and `unavailable` if it failed or is busy."),
    ]
    items: Annotated[list[Location], about("Up to five addresses.")]
    attribution: Annotated[str, about("Credit for the data source. Show it with the results.")]


class VenueController(Controller):
    """Venue routes, which only organizations may use."""

    tags = ("venues",)
    security = BEARER

    @get(
        "/venues",
        responses=documented(401, 403, 503),
        summary="List saved venues",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
        operation_id="listVenues",
    )
    async def saved(self, caller: Caller, venues: Venues) -> VenueList:
        """Return the caller's saved venues, sorted by name. There are at most 100."""
        return VenueList(items=[_view(venue) for venue in await venues.saved(caller)])

    @put(
        "/venues/{venue_id:str}",
        responses=documented(400, 401, 403, 503, codes={409: ["venue-limit"]}),
        summary="Save a venue",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="saveVenue",
    )
    async def save(
        self, venue_id: FromPath[str], data: JSONBody[VenueInput], caller: Caller, venues: Venues
    ) -> VenueView:
        """Create or replace a saved venue. Existing events are not changed."""
        return _view(await venues.save(caller, venue_id, data.location, data.time_zone))

    @delete(
        "/venues/{venue_id:str}",
        responses=documented(400, 401, 403, 503),
        summary="Delete a saved venue",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="deleteVenue",
    )
    async def remove(self, venue_id: FromPath[str], caller: Caller, venues: Venues) -> None:
        """Delete a saved venue, if it exists. Existing events are not changed."""
        await venues.delete(caller, venue_id)

    @get(
        "/cities",
        responses=documented(400, 401, 403, 503),
        summary="Search cities",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
        operation_id="searchCities",
    )
    async def cities(
        self, caller: Caller, places: Places, prefix: FromQuery[str | None] = None
    ) -> CityList:
        """Return up to five cities with over 15,000 inhabitants. Use `name` as an event's city."""
        cities = await places.find_cities(caller, prefix or "")
        items = [CityView(**msgspec.structs.asdict(city)) for city in cities]
        return CityList(items=items, attribution=CITY_ATTRIBUTION)

    @get(
        "/addresses",
        responses=documented(400, 401, 403, 429, 503),
        summary="Search addresses",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
        operation_id="searchAddresses",
    )
    async def addresses(
        self, caller: Caller, places: Places, address: FromQuery[str | None] = None
    ) -> AddressList:
        """Return up to five results from the geocoder. Do not use this route for autocomplete."""
        status, locations = await places.find_addresses(caller, address or "")
        return AddressList(status=status, items=list(locations), attribution=ADDRESS_ATTRIBUTION)


def _view(venue: Venue) -> VenueView:
    return VenueView(venue_id=venue.id, location=venue.location, time_zone=venue.time_zone)
