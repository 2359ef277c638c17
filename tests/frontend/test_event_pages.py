"""Tests of readable URLs, and of the metadata and content of public pages."""

import asyncio
import json
import re
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from html import unescape
from pathlib import Path
from typing import Any
from unittest.mock import patch

import httpx
import pytest

from frontend.texts import TEXTS
from services.contracts.languages import LANGUAGES
from services.frontend.application.pages import Pages
from services.frontend.domain.content import Event, distribute
from services.frontend.domain.pages import APP, END, EXPLORE_SEARCH, ROOT, TITLE, File, Scripts
from services.frontend.gateways.page_data import HttpPageData
from services.frontend.http.pages import build_app
from services.kit.runtime.health import Health

ORIGIN = "https://night.example"
REPOSITORY = Path(__file__).parents[2]
URLS = {name: f"http://{name}" for name in ("events", "users", "ticketing")}
PUBLIC_PAGES = ["/en", "/en/explore", "/en/events/full-moon", "/en/users/@luna"]


@pytest.fixture
def event() -> dict[str, Any]:
    return {
        "eventId": "e1",
        "slug": "full-moon",
        "status": "PUBLISHED",
        "isFree": False,
        "title": "Full Moon",
        "poster": "https://media.night.example/events/e1/poster.jpg",
        "date": "2030-06-01T20:00:00",
        "endDate": "2030-06-02T03:00:00",
        "nightOf": "2030-06-01",
        "timeZone": "Europe/Rome",
        "location": {"name": "Teatro Brina", "city": "Cesena"},
        "description": "**Three** rooms\nall night\n\n- [Listen](https://radio.example)",
        "organizer": {"userId": "u1", "name": "Luna"},
        "lineup": [{"name": "Mara Volt", "startTime": "23:00"}],
        "priceFrom": {"amount": 12.5, "currency": "EUR"},
    }


class Services:
    """Responds like the events, users and ticketing services. `slow_host` never responds."""

    def __init__(self, event: dict[str, Any]) -> None:
        self.event = event
        self.user: dict[str, Any] = {
            "id": "u1",
            "role": "organization",
            "handle": "luna",
            "profile": {"name": "Luna", "avatar": "", "bio": "Parties by the sea"},
        }
        self.ticket_type = {"type": "Balcony", "price": 30, "currency": "EUR"}
        self.terms: dict[str, Any] = {}
        self.artist: dict[str, Any] = {"artistId": "a1", "slug": "mara-volt", "name": "Mara & Volt"}
        self.nights = [event]
        self.slow_host = ""
        self.requests: list[httpx.Request] = []

    async def respond(self, request: httpx.Request) -> httpx.Response:
        self.requests.append(request)
        if request.url.host == self.slow_host:
            await asyncio.Event().wait()
        event = self.event
        organizer_id = event["organizer"]["userId"] if event["organizer"] else ""
        is_listed = request.url.params.get("status", "PUBLISHED") == event["status"]
        bodies = {
            "/sitemap": {"items": [{**event, "organizerId": organizer_id}]},
            "/search": {"items": [event] if is_listed else []},
            "/series/s1": {
                "title": "Fridays",
                "poster": event["poster"],
                "nights": self.nights,
                "unlisted": event.get("unlisted", False),
            },
            "/events/e1": self.terms,
            "/artists/old-name": self.artist,
            "/artists/mara-volt": self.artist,
            "/artists/a1/events": {"items": [event]},
            "/events/e1/ticket-types": [self.ticket_type],
        }
        subject = self.user if request.url.host == "users" else event
        return httpx.Response(200, json=bodies.get(request.url.path, subject))


@pytest.fixture
def services(event: dict[str, Any]) -> Services:
    return Services(event)


@pytest.fixture
async def site(
    services: Services, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[httpx.AsyncClient]:
    set_timeouts(monkeypatch, 60, "SUBJECT", "SEARCH", "TICKETING")
    async with httpx.AsyncClient(transport=httpx.MockTransport(services.respond)) as api:
        pages = Pages(
            shell=ROOT + TITLE + APP + END,
            texts=TEXTS,
            scripts=Scripts({}, {}),
            origin=ORIGIN,
            page_data=HttpPageData(URLS, api, ORIGIN),
            clock=lambda: datetime(2030, 5, 1, tzinfo=UTC),
        )
        files: dict[str, File] = {}
        app = build_app(files, pages, Health("frontend", {}))
        transport = httpx.ASGITransport(app=app)  # type: ignore[arg-type]
        async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
            yield client


def set_timeouts(monkeypatch: pytest.MonkeyPatch, seconds: float, *names: str) -> None:
    for name in names:
        monkeypatch.setattr(f"services.frontend.gateways.page_data.{name}_SECONDS", seconds)


async def visible_text(site: httpx.AsyncClient, path: str) -> str:
    """Return the text of a page's main content, with single spaces."""
    html = (await site.get(path)).raise_for_status().text
    content = html.partition('<div id="prerendered" role="main">')[2].partition("<script")[0]
    return " ".join(unescape(re.sub(r"<[^>]*>", " ", content)).split())


async def embedded_paths(site: httpx.AsyncClient, path: str) -> list[str]:
    return re.findall(r'data-path="([^"]+)"', unescape((await site.get(path)).text))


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


async def test_event_page_shows_its_facts_without_javascript(site: httpx.AsyncClient) -> None:
    text = await visible_text(site, "/e/full-moon")
    facts = ["Full Moon", "1 June 2030", "22:00 \N{EN DASH} 05:00", "Teatro Brina, Cesena"]
    for fact in (*facts, "Balcony €30", "From €12.50", "Mara Volt", "Three rooms"):
        assert fact in text
    html = (await site.get("/e/full-moon")).text
    assert 'src="/api/media/events/e1/poster.jpg?width=640" alt="Flyer for Full Moon"' in html


@pytest.mark.parametrize("language", LANGUAGES)
async def test_every_public_page_shows_event_in_every_language(
    site: httpx.AsyncClient, language: str
) -> None:
    for path in (*PUBLIC_PAGES, "/en?fbclid=1", "/en/explore?other=popular&utm_source=story"):
        text = await visible_text(site, path.replace("/en", f"/{language}", 1))
        assert "Teatro Brina, Cesena" in text, path
        assert "<" not in text, path
        assert re.search(r"12[.,]50", text), path


async def test_home_page_shows_each_event_once(site: httpx.AsyncClient) -> None:
    assert (await visible_text(site, "/en")).count("Full Moon") == 1


async def test_pages_embed_their_first_responses(site: httpx.AsyncClient) -> None:
    assert await embedded_paths(site, "/en/events/full-moon") == [
        "/api/events/full-moon",
        "/api/ticketing/events/e1",
        "/api/ticketing/events/e1/ticket-types",
    ]
    assert await embedded_paths(site, "/en/explore?when=now") == [
        f"/api/events/search?{EXPLORE_SEARCH}&when=now"
    ]
    assert "/api/users/@luna" in await embedded_paths(site, "/en/users/@luna")


async def test_link_preview_has_wide_picture_date_and_price(site: httpx.AsyncClient) -> None:
    html = (await site.get("/it/events/full-moon")).text
    tags = dict(re.findall(r'<meta (?:property|name)="([^"]+)" content="([^"]*)"', html))
    assert tags["og:image"] == f"{ORIGIN}/api/media/events/e1/poster.jpg?wide=true"
    assert (tags["og:image:width"], tags["og:image:height"]) == ("1200", "630")
    assert tags["twitter:card"] == "summary_large_image"
    assert tags["og:description"].startswith(
        "sab 1 giu, 22:00 \N{EN DASH} 05:00 · Da 12,50 € · Teatro Brina, Cesena · Three rooms"
    )


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"status": "CANCELLED"}, TEXTS["en"]["event.cancelledNotice"]),
        ({"status": "COMPLETED"}, TEXTS["en"]["event.endedNotice"]),
        ({"soldOut": True}, "Sold out"),
        ({"priceFrom": None, "isFree": True}, "Free"),
    ],
)
async def test_event_without_tickets_on_sale_shows_no_starting_price(
    site: httpx.AsyncClient, event: dict[str, Any], change: dict[str, Any], expected: str
) -> None:
    event.update(change)
    text = await visible_text(site, "/en/events/full-moon")
    assert expected in text
    assert "From €" not in text


@pytest.mark.parametrize(("varies", "expected"), [(False, "Free"), (True, "From €0")])
async def test_event_is_called_free_only_without_paid_tickets(
    site: httpx.AsyncClient, event: dict[str, Any], *, varies: bool, expected: str
) -> None:
    event["priceFrom"] = {"amount": 0, "currency": "EUR", "varies": varies}
    assert f" · {expected} · " in (await site.get("/en/events/full-moon")).text


async def test_stopped_sale_lists_no_ticket_types(
    site: httpx.AsyncClient, services: Services
) -> None:
    services.terms["salesStopped"] = True
    assert "Balcony" not in await visible_text(site, "/en/events/full-moon")


@pytest.mark.parametrize("path", PUBLIC_PAGES)
async def test_user_text_is_escaped(site: httpx.AsyncClient, services: Services, path: str) -> None:
    attack = '"><evil x=</script>'
    services.event.update(
        title=attack,
        description=attack,
        poster=f"https://media.night.example/{attack}",
        location={"name": attack, "road": attack},
        organizer={"userId": attack, "name": attack},
        lineup=[{"name": attack}],
    )
    services.ticket_type.update(type=attack, description=attack)
    services.user["profile"] = {"name": attack, "bio": attack, "avatar": attack}
    html = (await site.get(path)).text
    assert "&lt;evil" in html
    assert "<evil" not in html


@pytest.mark.parametrize("path", PUBLIC_PAGES)
async def test_page_data_is_loaded_without_visitor_credentials(
    site: httpx.AsyncClient, services: Services, path: str
) -> None:
    await site.get(path, headers={"Authorization": "Bearer secret", "Cookie": "session=secret"})
    assert services.requests
    assert not any("secret" in str(request.headers.raw) for request in services.requests)


async def test_profile_with_a_promoter_ref_has_no_link_without_it(site: httpx.AsyncClient) -> None:
    link = 'href="/en/events/'
    assert link in (await site.get("/en/users/@luna")).text
    assert link not in (await site.get("/en/users/@luna?ref=zoe")).text


async def test_member_profile_is_noindex(site: httpx.AsyncClient, services: Services) -> None:
    assert "noindex" not in (await site.get("/en/users/@luna")).text
    services.user.update(role="member", handle="")
    assert "noindex" in (await site.get("/en/users/u2")).text


async def test_event_page_shows_starting_price_while_ticketing_hangs(
    site: httpx.AsyncClient, services: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_timeouts(monkeypatch, 0.01, "TICKETING")
    services.slow_host = "ticketing"
    assert "Tickets From €12.50" in await visible_text(site, "/en/events/full-moon")


@pytest.mark.parametrize("path", PUBLIC_PAGES[:3])
async def test_page_is_empty_shell_while_events_hangs(
    site: httpx.AsyncClient, services: Services, monkeypatch: pytest.MonkeyPatch, path: str
) -> None:
    set_timeouts(monkeypatch, 0.01, "SUBJECT", "SEARCH")
    services.slow_host = "events"
    response = await site.get(path)
    assert response.status_code == 200
    assert response.text.endswith(APP + END)


async def test_service_worker_shell_has_no_content(site: httpx.AsyncClient) -> None:
    """The service worker shows this page for every URL while the device is offline."""
    (path,) = re.findall(r'SHELL = "(.+)"', (REPOSITORY / "web/public/sw.js").read_text())
    assert (await site.get(path)).text.endswith(APP + END)


def test_templates_name_existing_components_and_texts() -> None:
    for template in (REPOSITORY / "services/frontend/application/templates").iterdir():
        source = template.read_text()
        for name in re.findall(r'scoped\("(.+?)"\)', source):
            assert "<style scoped>" in (REPOSITORY / f"web/src/{name}.vue").read_text()
        keys = re.findall(r"""\b(?:t|text)\(["']([\w.]+\w)["']""", source)
        assert set(keys) <= TEXTS["en"].keys()


async def test_artist_page_has_link_preview_and_is_indexed_only_with_an_event(
    site: httpx.AsyncClient, services: Services, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.frontend.application.pages.CACHE_SECONDS", 0)
    moved = await site.get("/en/artists/old-name?source=follow")
    assert moved.headers["Location"].endswith("mara-volt?source=follow")
    html = (await site.get("/en/artists/mara-volt")).text
    assert '<meta property="og:title" content="Mara &amp; Volt">' in html
    assert "/events/e1/poster.jpg?wide=true" in html
    assert "noindex" in html
    services.artist["latestEvent"] = {"title": "Full Moon"}
    assert "noindex" not in (await site.get("/en/artists/mara-volt")).text


@pytest.mark.parametrize("prefix", ["", "/it"])
async def test_series_url_leads_to_the_next_night_on_sale_and_keeps_the_query(
    site: httpx.AsyncClient, services: Services, prefix: str
) -> None:
    services.nights.insert(0, {**services.event, "slug": "last-night", "status": "COMPLETED"})

    response = await site.get(f"{prefix}/series/s1?ref=zoe&source=campaign")

    assert response.status_code == 302
    assert response.headers["Location"] == f"{prefix}/events/full-moon?ref=zoe&source=campaign"
    assert (await site.get(f"{prefix}/series/s1/dates")).status_code == 200


async def test_series_without_a_next_night_has_a_page_with_a_link_preview(
    site: httpx.AsyncClient, services: Services
) -> None:
    services.nights.clear()

    html = (await site.get("/series/s1")).raise_for_status().text

    assert '<meta property="og:title" content="Fridays">' in html
    assert f'content="{ORIGIN}/api/media/events/e1/poster.jpg?wide=true"' in html


async def test_unlisted_series_is_not_indexed(site: httpx.AsyncClient, services: Services) -> None:
    services.event["unlisted"] = True

    assert '<meta name="robots" content="noindex">' in (await site.get("/series/s1/dates")).text


def test_home_page_rows_have_one_card_for_a_series() -> None:
    events = [
        Event(event_id=name, series_id=series_id, status="PUBLISHED", is_free=True)
        for name, series_id in [("a", "s1"), ("b", "s1"), ("c", ""), ("d", "")]
    ]
    rows = distribute([events, events], [2, 2])
    assert [[event.event_id for event in row] for row in rows] == [["a", "c"], ["d"]]
