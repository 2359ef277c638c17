"""Tests of readable URLs and of the metadata that is derived from an event."""

import json
import re
from collections.abc import AsyncIterator
from typing import Any
from unittest.mock import patch

import httpx
import pytest

from services.frontend.application.pages import Pages
from services.frontend.domain.pages import ROOT, TITLE, File, Scripts
from services.frontend.gateways.page_data import HttpPageData
from services.frontend.http.pages import build_app
from services.kit.runtime.health import Health

ORIGIN = "https://night.example"
ORGANIZER = {"handle": "luna", "profile": {"name": "Luna", "avatar": ""}}


@pytest.fixture
def event() -> dict[str, Any]:
    return {
        "eventId": "e1",
        "slug": "full-moon",
        "status": "PUBLISHED",
        "isFree": False,
        "date": "2030-06-01T20:00:00",
        "description": "**Three** rooms\nall night\n\n- [Listen](https://radio.example)",
        "organizer": {"userId": "u1", "name": "Luna"},
        "lineup": [{"name": "Mara Volt", "startTime": "23:00"}],
        "priceFrom": {"amount": 12.5, "currency": "EUR"},
    }


@pytest.fixture
async def site(event: dict[str, Any]) -> AsyncIterator[httpx.AsyncClient]:
    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/sitemap":
            item = {"eventId": event["eventId"], "slug": event["slug"]}
            if event["organizer"]:
                item["organizerId"] = event["organizer"]["userId"]
            return httpx.Response(200, json={"items": [item]})
        return httpx.Response(200, json=ORGANIZER if request.url.host == "users" else event)

    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as services:
        pages = Pages(
            shell=ROOT + TITLE,
            summaries={"en": ""},
            scripts=Scripts({}, {}),
            origin=ORIGIN,
            page_data=HttpPageData("http://events", "http://users", services, ORIGIN),
        )
        files: dict[str, File] = {}
        app = build_app(files, pages, Health("frontend", {}))
        transport = httpx.ASGITransport(app=app)  # type: ignore[arg-type]
        async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
            yield client


async def structured_data(site: httpx.AsyncClient) -> Any:
    html = (await site.get("/en/events/full-moon")).text
    (data,) = re.findall(r'ld\+json">(.*?)</script>', html)
    return json.loads(data)


@pytest.mark.parametrize(
    ("path", "location"),
    [
        ("/it/events/e1?ref=a%20b&x=1", "/it/events/full-moon?ref=a%20b&x=1"),
        ("/events/e1", "/events/full-moon"),
        ("/en/users/u1", "/en/users/@luna"),
    ],
)
async def test_id_url_redirects_to_readable_url(
    site: httpx.AsyncClient, path: str, location: str
) -> None:
    response = await site.get(path)
    assert (response.status_code, response.headers["location"]) == (301, location)
    assert (await site.get(location)).status_code == 200


@pytest.mark.parametrize("path", ["/e/old-title?ref=ada&code=VIP", "/E/FULL-MOON", "/en/e/e1"])
async def test_short_link_returns_event_page_without_redirect(
    site: httpx.AsyncClient, path: str
) -> None:
    response = await site.get(path)
    assert response.status_code == 200
    assert f'rel="canonical" href="{ORIGIN}/en/events/full-moon"' in response.text


async def test_sitemap_and_canonical_links_use_readable_urls(site: httpx.AsyncClient) -> None:
    sitemap = (await site.get("/sitemap.xml")).text
    for url in (f"{ORIGIN}/en/events/full-moon", f"{ORIGIN}/en/users/@luna"):
        assert f"<loc>{url}</loc>" in sitemap
        assert f'rel="canonical" href="{url}"' in (await site.get(url)).text


@pytest.mark.parametrize("unlisted", [True, False])
async def test_only_unlisted_event_is_noindex(
    site: httpx.AsyncClient, event: dict[str, Any], *, unlisted: bool
) -> None:
    event["unlisted"] = unlisted
    assert ("noindex" in (await site.get("/en/events/full-moon")).text) == unlisted


async def test_structured_data_has_offer_organizer_and_performers(site: httpx.AsyncClient) -> None:
    data = await structured_data(site)
    assert data["description"] == "Three rooms all night Listen"
    assert (data["offers"]["price"], data["offers"]["priceCurrency"]) == (12.5, "EUR")
    assert data["offers"]["availability"] == "https://schema.org/InStock"
    assert data["organizer"]["name"] == "Luna"
    assert data["performer"] == [{"@type": "PerformingGroup", "name": "Mara Volt"}]


@pytest.mark.parametrize(
    ("change", "availability"),
    [
        ({"soldOut": True}, "https://schema.org/SoldOut"),
        ({"status": "CANCELLED"}, None),
        ({"priceFrom": {"amount": 20, "currency": "EUR", "upcoming": True}}, None),
    ],
)
async def test_unavailable_tickets_are_not_offered(
    site: httpx.AsyncClient, event: dict[str, Any], change: dict[str, Any], availability: str | None
) -> None:
    event.update(change)
    assert (await structured_data(site)).get("offers", {}).get("availability") == availability


async def test_sitemap_drops_event_and_organizer_within_three_seconds(
    site: httpx.AsyncClient, event: dict[str, Any]
) -> None:
    with patch("services.frontend.application.pages.time") as time:
        time.monotonic.return_value = 100.0
        assert "@luna" in (await site.get("/sitemap.xml")).text
        event.update(slug="another-event", organizer=None)
        time.monotonic.return_value = 103.0
        sitemap = (await site.get("/sitemap.xml")).text
    assert "full-moon" not in sitemap
    assert "@luna" not in sitemap
