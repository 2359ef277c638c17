"""Address search against a local HTTP server that responds like Nominatim and Photon."""

import asyncio
import json
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

import httpx
import pytest
from aiohttp import test_utils, web
from msgspec.structs import replace

from services.contracts.errors import TooManyRequestsError
from services.events.application.venues import SEARCHES_PER_MINUTE, PlaceSearch
from services.events.domain.event import Location
from services.events.gateways import geocoder
from services.events.storage import geocoding
from services.events.storage.cities import SqliteCities
from services.kit.identity.verifier import Identity
from services.kit.runtime import http_client
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo

ORGANIZER = Identity("account", "organizer", frozenset({"organization"}), "web", 0)
NOMINATIM_PLACE = {
    "place_id": 1,
    "lat": "45.45",
    "lon": "9.17",
    "category": "amenity",
    "name": "Sala Ponente",
    "address": {"house_number": "2", "road": "Via Roma", "city": "Milano", "country_code": "it"},
}
PHOTON_FEATURE = {
    "type": "Feature",
    "geometry": {"type": "Point", "coordinates": [9.17, 45.45]},
    "properties": {
        "osm_id": 1,
        "type": "house",
        "name": "Sala Ponente",
        "housenumber": "2",
        "street": "Via Roma",
        "city": "Milano",
        "countrycode": "IT",
    },
}
LOCATION = Location(
    name="Sala Ponente",
    road="Via Roma",
    house_number="2",
    city="Milan",
    country_code="IT",
    lat=45.45,
    lon=9.17,
)


@dataclass
class Provider:
    database: Mongo
    client: httpx.AsyncClient
    url: str = ""
    body: Any = field(default_factory=list)
    status: int = 200
    delay: float = 0
    requests: list[web.BaseRequest] = field(default_factory=list)

    async def respond(self, request: web.BaseRequest) -> web.Response:
        self.requests.append(request)
        await asyncio.sleep(self.delay)
        return web.Response(text=json.dumps(self.body), status=self.status)

    def new_replica(self, api: geocoder.GeocoderApi = "nominatim") -> PlaceSearch:
        now = utc_now()
        return PlaceSearch(
            cities=SqliteCities(),
            geocoder=geocoder.HttpGeocoder(
                api=api, base_url=self.url, site_url="https://night.example", client=self.client
            ),
            cache=geocoding.MongoAddressCache(self.database, self.url),
            limits=geocoding.MongoGeocoderLimits(self.database),
            clock=lambda: now,
        )


@pytest.fixture
async def provider(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Provider]:
    monkeypatch.setattr(geocoding, "REQUEST_INTERVAL", timedelta(0))
    async with http_client.new_client("events") as client:
        provider = Provider(database, client)
        async with test_utils.RawTestServer(provider.respond) as server:
            provider.url = str(server.make_url("/"))
            yield provider


@pytest.mark.parametrize(
    ("api", "url", "body"),
    [
        (
            "nominatim",
            "/search?q=via+roma&format=jsonv2&addressdetails=1&limit=5",
            [NOMINATIM_PLACE],
        ),
        ("photon", "/api?q=via+roma&limit=5", {"features": [PHOTON_FEATURE]}),
    ],
)
async def test_results_are_converted_and_cached_for_all_replicas(
    provider: Provider, api: geocoder.GeocoderApi, url: str, body: Any
) -> None:
    provider.body = body
    for address in ("Via Roma", " via  ROMA"):
        results = await provider.new_replica(api).find_addresses(ORGANIZER, address)
        assert results == ("ok", [LOCATION])
    (request,) = provider.requests
    assert request.raw_path == url
    assert request.headers["User-Agent"] == "EvenToNight (+https://night.example)"


async def test_distant_namesake_keeps_its_name_and_invalid_result_is_dropped(
    provider: Provider,
) -> None:
    provider.body = [NOMINATIM_PLACE | {"lat": "30.7"}, NOMINATIM_PLACE | {"name": "x" * 501}]
    results = await provider.new_replica().find_addresses(ORGANIZER, "Milano")
    assert [location.city for location in results.locations] == ["Milano"]


@pytest.mark.parametrize(
    "failure",
    [
        {"status": 429},
        {"body": "<html>"},
        {"body": [NOMINATIM_PLACE] * 2_000},
        {"delay": 2},
        {"url": "http://127.0.0.1:1"},
    ],
    ids=["rejected", "malformed", "too large", "too slow", "unreachable"],
)
async def test_geocoder_failure_is_reported_and_not_cached(
    provider: Provider, failure: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(geocoder, "TIMEOUT_SECONDS", 0.3)
    vars(provider).update(failure)
    search = provider.new_replica()
    assert (await search.find_addresses(ORGANIZER, "rimini")).status == "unavailable"
    assert await search.cache.get("rimini") is None


async def test_rate_limit_applies_per_caller_and_only_to_uncached_searches(
    provider: Provider,
) -> None:
    search = provider.new_replica()
    for number in range(SEARCHES_PER_MINUTE):
        await search.find_addresses(ORGANIZER, f"Via Roma {number}")
    with pytest.raises(TooManyRequestsError):
        await search.find_addresses(ORGANIZER, "Rimini")
    assert (await search.find_addresses(ORGANIZER, "Via Roma 1")).status == "ok"
    other = replace(ORGANIZER, user_id="other")
    assert (await search.find_addresses(other, "Rimini")).status == "ok"


async def test_replicas_together_send_one_request_per_interval(
    provider: Provider, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(geocoding, "REQUEST_INTERVAL", timedelta(minutes=1))
    monkeypatch.setattr(geocoding, "MAX_WAIT_SECONDS", 0.1)
    results = await asyncio.gather(
        *(provider.new_replica().find_addresses(ORGANIZER, address) for address in "abc")
    )
    assert sorted(result.status for result in results) == ["ok", "unavailable", "unavailable"]
    assert len(provider.requests) == 1
