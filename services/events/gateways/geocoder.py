"""Client of the Nominatim and Photon search APIs."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Literal

import httpx
import msgspec
import structlog

from services.contracts.errors import InvalidError, UnavailableError
from services.events.domain import event
from services.events.domain.event import Location

TIMEOUT_SECONDS = 5.0
MAX_RESULTS = 5
MAX_RESPONSE_BYTES = 256 * 1_024

GeocoderApi = Literal["nominatim", "photon"]

log = structlog.get_logger()


class _NominatimPlace(msgspec.Struct):
    """A result in Nominatim's `jsonv2` format."""

    lat: float
    lon: float
    name: str | None = None
    address: dict[str, str] = {}

    def location(self) -> Location:
        address = self.address
        levels = ("city", "town", "village", "municipality", "hamlet")
        city = next((address[level] for level in levels if level in address), None)
        return Location(
            name=None if self.name in {address.get("road"), city} else self.name,
            road=address.get("road"),
            house_number=address.get("house_number"),
            postcode=address.get("postcode"),
            city=city,
            state=address.get("state"),
            country=address.get("country"),
            country_code=address.get("country_code"),
            lat=self.lat,
            lon=self.lon,
        )


class _PhotonProperties(msgspec.Struct):
    type: str | None = None
    name: str | None = None
    street: str | None = None
    housenumber: str | None = None
    postcode: str | None = None
    city: str | None = None
    state: str | None = None
    country: str | None = None
    countrycode: str | None = None


class _Point(msgspec.Struct):
    coordinates: tuple[float, float]


class _PhotonFeature(msgspec.Struct):
    """A Photon result. A street or city has its own name only in `name`."""

    geometry: _Point
    properties: _PhotonProperties

    def location(self) -> Location:
        place = self.properties
        lon, lat = self.geometry.coordinates
        return Location(
            name=None if place.type in {"street", "city"} else place.name,
            road=place.name if place.type == "street" else place.street,
            house_number=place.housenumber,
            postcode=place.postcode,
            city=place.name if place.type == "city" else place.city,
            state=place.state,
            country=place.country,
            country_code=place.countrycode,
            lat=lat,
            lon=lon,
        )


class _PhotonResponse(msgspec.Struct):
    features: list[_PhotonFeature]


@dataclass(frozen=True, kw_only=True)
class HttpGeocoder:
    """Searches a geocoder. Requests identify the installation by `site_url`, but not the user."""

    api: GeocoderApi
    base_url: str
    site_url: str
    client: httpx.AsyncClient

    async def search(self, address: str) -> list[Location]:
        """Return up to `MAX_RESULTS` locations, omitting those that are not valid for an event.

        Raises:
            UnavailableError: the request failed or timed out, or the response is invalid.
        """
        search = self._search_photon if self.api == "photon" else self._search_nominatim
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                candidates = await search(address)
        except (httpx.HTTPError, TimeoutError, msgspec.DecodeError, ValueError) as error:
            log.warning("geocoder request failed", error=repr(error))
            raise UnavailableError("the geocoder is unavailable") from error
        locations = []
        for candidate in candidates[:MAX_RESULTS]:
            with suppress(InvalidError):
                locations.append(event.location(candidate))
        return [location for location in locations if location is not None]

    async def _search_nominatim(self, address: str) -> list[Location]:
        body = await self._get("search", {"q": address, "format": "jsonv2", "addressdetails": "1"})
        # Nominatim sends coordinates as strings.
        places = msgspec.json.decode(body, type=list[_NominatimPlace], strict=False)
        return [place.location() for place in places]

    async def _search_photon(self, address: str) -> list[Location]:
        response = msgspec.json.decode(await self._get("api", {"q": address}), type=_PhotonResponse)
        return [feature.location() for feature in response.features]

    async def _get(self, path: str, params: Mapping[str, str]) -> bytearray:
        # The response is not decompressed, because a small body could expand beyond the limit.
        headers = {"User-Agent": f"EvenToNight (+{self.site_url})", "Accept-Encoding": "identity"}
        async with self.client.stream(
            "GET",
            f"{self.base_url.rstrip('/')}/{path}",
            params={**params, "limit": MAX_RESULTS},
            headers=headers,
            timeout=TIMEOUT_SECONDS,
        ) as response:
            # The message of `raise_for_status` would put the search text into the log.
            if not response.is_success:
                raise ValueError(f"HTTP status {response.status_code}")
            body = bytearray()
            async for chunk in response.aiter_raw():
                body += chunk
                if len(body) > MAX_RESPONSE_BYTES:
                    raise ValueError("response too large")
            return body
