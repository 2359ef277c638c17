"""Tests of the HTML pages and static files that the frontend service returns."""

import asyncio
import gzip
import json
import re
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from unittest.mock import Mock
from urllib.robotparser import RobotFileParser

import httpx
import pytest

from frontend.texts import TEXTS
from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.frontend.application.pages import Pages
from services.frontend.domain import pages
from services.frontend.domain.pages import Head, MapSource, Route
from services.frontend.http.pages import POLICY, build_app, policy_with_tiles
from services.frontend.storage import BuiltApp
from services.kit.runtime.health import Health

ROOT = Path(__file__).parents[2]
ORIGIN = "https://night.example"
SHELL = (
    '<!doctype html><html lang="en" data-theme="system"><head><title></title></head>'
    "<body></body></html>"
)
POSTER = "http://media.night.example/events/e1/poster.jpg"


class PageData:
    """Fake page data source that counts its calls and can simulate an outage."""

    def __init__(self) -> None:
        self.calls = 0
        self.unavailable = False

    async def event(self, event_id: str) -> Head:
        self.calls += 1
        if self.unavailable:
            raise UnavailableError("away")
        if event_id == "off":
            return Head(title="Notte", is_cancelled=True)
        if event_id != "e1":
            raise NotFoundError("none")
        data = {"@type": "Event", "name": "</script><script>alert(1)"}
        return Head(
            title='Notte "rossa" <b>',
            summary="Fino all'alba",
            picture=POSTER,
            data=data,
            poster=POSTER,
            responses={"/api/events/e1": '{"title":"</script><script>alert(1)"}'},
        )

    async def series(self, _: str) -> Head:
        return Head(title="Fridays")

    async def artist(self, _: str) -> Head:
        return Head(title="Mara Volt", kind="profile")

    async def user(self, _: str) -> Head:
        return Head(title="Ada", kind="profile")

    async def search(self, searches: Sequence[str]) -> Head:
        self.calls += 1
        return Head(poster=POSTER, responses={f"/api/events/search?{searches[0]}": "[]"})

    async def sitemap_paths(self) -> Sequence[str]:
        self.calls += 1
        return ["/events/e1"]


@pytest.fixture
def page_data() -> PageData:
    return PageData()


@pytest.fixture
async def site(tmp_path: Path, page_data: PageData) -> AsyncIterator[httpx.AsyncClient]:
    (tmp_path / "assets").mkdir()
    (tmp_path / "index.html").write_text(SHELL)
    texts = {
        language: {"site.summary": "Of the site", "event.cancelled": messages["event.cancelled"]}
        for language, messages in TEXTS.items()
    }
    (tmp_path / "texts.json").write_text(json.dumps(texts))
    scripts = {"pages": {"events/:id": ["/assets/event-1a.js"]}, "languages": {"it": ["/it.js"]}}
    (tmp_path / "scripts.json").write_text(json.dumps(scripts))
    (tmp_path / "assets/main-1a.js").write_text("run()")
    (tmp_path / "assets/main-1a.js.br").write_bytes(b"small")
    (tmp_path / "assets/main-1a.js.gz").write_bytes(gzip.compress(b"run()"))
    (tmp_path / "sw.js").write_text("push()")
    app = BuiltApp(tmp_path)
    pages = Pages(
        shell=app.shell,
        texts=app.texts,
        scripts=app.scripts,
        origin=ORIGIN,
        page_data=page_data,
    )
    litestar_app = build_app(app, pages, Health("frontend", {}))
    transport = httpx.ASGITransport(app=litestar_app)  # type: ignore[arg-type]
    async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
        yield client


async def test_event_page_contains_title_preview_and_language_links(
    site: httpx.AsyncClient,
) -> None:
    response = await site.get("/it/events/e1")
    assert response.status_code == 200
    text = response.text
    assert '<html lang="it"' in text
    assert "<title>Notte &quot;rossa&quot; &lt;b&gt; · EvenToNight</title>" in text
    assert '<meta property="og:title" content="Notte &quot;rossa&quot; &lt;b&gt;">' in text
    assert f'<link rel="canonical" href="{ORIGIN}/it/events/e1">' in text
    for language in LANGUAGES:
        assert f'hreflang="{language}" href="{ORIGIN}/{language}/events/e1"' in text


async def test_cancelled_event_preview_title_has_localized_prefix(site: httpx.AsyncClient) -> None:
    pages = {language: await site.get(f"/{language}/events/off") for language in LANGUAGES}
    assert all(page.status_code == 200 for page in pages.values())
    assert '<meta property="og:title" content="Annullato · Notte">' in pages["it"].text


async def test_event_page_preloads_scripts_and_poster(
    site: httpx.AsyncClient,
) -> None:
    text = (await site.get("/it/events/e1")).text
    assert re.findall(r'rel="modulepreload" href="([^"]+)"', text) == [
        "/it.js",
        "/assets/event-1a.js",
    ]
    assert 'imagesrcset="/api/media/events/e1/poster.jpg?width=320 320w, ' in text
    assert "preload" not in (await site.get("/en/about")).text


def test_poster_preload_sizes_match_web_app() -> None:
    """If the sizes differed, browsers would download the poster twice."""
    widths = ", ".join(map(str, pages.POSTER_WIDTHS))
    assert f"WIDTHS = [{widths}]" in (ROOT / "web/src/kit/pictures.ts").read_text()
    parts = {"": "home/EventShelf", "explore": "EventCard", "events/:id": "details/EventFlyer"}
    for page, name in parts.items():
        assert f'"{pages.POSTER_SIZES[page]}"' in (ROOT / f"web/src/events/{name}.vue").read_text()


@pytest.mark.parametrize("path", ["/en", "/en/explore", "/en/events/e1"])
async def test_public_page_embeds_initial_api_response(site: httpx.AsyncClient, path: str) -> None:
    text = (await site.get(path)).text
    assert 'imagesrcset="/api/media/events/e1/poster.jpg?width=320 320w, ' in text
    (embedded_path,) = re.findall(r'data-path="([^"]+)">.*?</script></body>', text)
    assert embedded_path.startswith("/api/events/")
    assert "<script>alert" not in text


async def test_filtered_or_static_page_embeds_no_search_results(
    site: httpx.AsyncClient, page_data: PageData
) -> None:
    for path in ("/en/explore?query=techno", "/en/explore?when=now&tags=Pop", "/en/tickets"):
        assert "data-path" not in (await site.get(path)).text
    assert page_data.calls == 0


async def test_user_text_cannot_break_out_of_json_ld_script(site: httpx.AsyncClient) -> None:
    text = (await site.get("/en/events/e1")).text
    (data,) = re.findall(r'<script type="application/ld\+json">(.*?)</script>', text)
    assert json.loads(data)["name"] == "</script><script>alert(1)"
    assert "<script>alert" not in text


@pytest.mark.parametrize(
    ("path", "status"),
    [
        ("/", 200),
        ("/en", 200),
        ("/en/explore", 200),
        ("/en/users/u1", 200),
        ("/verify/t1", 200),
        ("/en/events/gone", 404),
        ("/e/gone", 404),
        ("/en/nowhere", 404),
        ("/xx", 404),
        ("/assets/main-0.js", 404),
        ("/wp-login.php", 404),
    ],
)
async def test_known_paths_return_200_and_unknown_paths_404(
    site: httpx.AsyncClient, path: str, status: int
) -> None:
    assert (await site.get(path)).status_code == status


async def test_missing_script_does_not_return_html_shell(site: httpx.AsyncClient) -> None:
    response = await site.get("/assets/gone.js")
    assert "<html" not in response.text


async def test_assets_are_immutable_and_compressed(site: httpx.AsyncClient) -> None:
    response = await site.get("/assets/main-1a.js", headers={"Accept-Encoding": "gzip, br"})
    assert response.headers["content-encoding"] == "br"
    assert "immutable" in response.headers["cache-control"]
    plain = await site.get("/assets/main-1a.js", headers={"Accept-Encoding": "identity"})
    assert (plain.text, plain.headers["content-type"]) == (
        "run()",
        "text/javascript; charset=utf-8",
    )
    worker = await site.get("/sw.js")
    assert worker.headers["cache-control"] == "no-cache"


@pytest.mark.parametrize(
    ("known", "status"),
    [("{}", 304), ("W/{}", 304), ('"older", {}', 304), ("*", 304), ('"older"', 200), ('"*"', 200)],
)
async def test_static_file_with_matching_etag_returns_304(
    site: httpx.AsyncClient, known: str, status: int
) -> None:
    headers = {"If-None-Match": known.format((await site.get("/sw.js")).headers["etag"])}
    assert (await site.get("/sw.js", headers=headers)).status_code == status


async def test_page_uses_visitor_language_and_theme(site: httpx.AsyncClient) -> None:
    german = {"Accept-Language": "de-AT,de;q=0.9,en;q=0.5"}
    assert '<html lang="de" data-theme="system">' in (await site.get("/", headers=german)).text
    chosen = {**german, "Cookie": "language=fr; theme=light"}
    assert '<html lang="fr" data-theme="light">' in (await site.get("/", headers=chosen)).text
    forged = {"Cookie": 'theme="><script>'}
    assert 'data-theme="system"' in (await site.get("/en", headers=forged)).text


async def test_page_csp_allows_no_external_hosts(site: httpx.AsyncClient) -> None:
    policy = (await site.get("/en")).headers["content-security-policy"]
    assert policy == POLICY
    assert "unsafe" not in policy
    assert "http" not in policy


async def test_service_worker_has_same_csp_as_pages(site: httpx.AsyncClient) -> None:
    assert (await site.get("/sw.js")).headers["content-security-policy"] == POLICY


def test_map_style_adds_only_its_origins_to_csp() -> None:
    source = MapSource(
        "https://a.example:8443/light?key=1&v=2", "https://b.example/dark", "https://c.example"
    )
    origins = "https://a.example:8443 https://b.example https://c.example"
    policy = policy_with_tiles(source.origins)
    assert f"connect-src 'self' {origins};" in policy
    assert policy.replace(f" {origins}", "") == POLICY
    page = pages.with_map(SHELL, source)
    assert '<meta name="map" content="https://a.example:8443/light?key=1&amp;v=2"' in page
    assert 'data-dark="https://b.example/dark"' in page


@pytest.mark.usefixtures("site")
async def test_workers_may_connect_to_tile_origins(tmp_path: Path, page_data: PageData) -> None:
    files = BuiltApp(tmp_path)
    site_pages = Pages(
        shell=SHELL, texts={}, scripts=files.scripts, origin=ORIGIN, page_data=page_data
    )
    app = build_app(files, site_pages, Health("frontend", {}), tile_origins="https://a.example")
    transport = httpx.ASGITransport(app=app)  # type: ignore[arg-type]
    async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
        policy = (await client.get("/sw.js")).headers["content-security-policy"]
    assert "connect-src 'self' https://a.example;" in policy


def test_csp_and_shell_are_unchanged_without_map_tiles() -> None:
    assert policy_with_tiles(MapSource().origins) == POLICY
    assert pages.with_map(SHELL, MapSource()) == SHELL


async def test_event_page_uses_site_metadata_during_events_outage(
    site: httpx.AsyncClient, page_data: PageData, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.frontend.application.pages.CACHE_SECONDS", 0)
    page_data.unavailable = True
    response = await site.get("/en/events/e1")
    assert response.status_code == 200
    assert 'content="Of the site"' in response.text
    page_data.unavailable = False
    assert "Notte" in (await site.get("/en/events/e1")).text


async def test_page_data_is_cached_for_half_a_second(
    site: httpx.AsyncClient, page_data: PageData, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.frontend.application.pages.time", time := Mock())
    for now, calls in ((100.0, 2), (100.4, 2), (100.9, 4)):
        time.monotonic.return_value = now
        await site.get("/en/events/e1")
        await site.get("/en/events/gone")
        assert page_data.calls == calls


async def test_concurrent_page_requests_load_data_once(
    site: httpx.AsyncClient, page_data: PageData, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.frontend.application.pages.CACHE_SECONDS", 60)
    await asyncio.gather(*(site.get(f"/{language}/events/e1") for language in LANGUAGES))
    assert page_data.calls == 1


@pytest.mark.parametrize(
    ("path", "is_allowed"),
    [
        ("/e/notte-k7qm4x2p", True),
        ("/api/media/events/e1/poster.jpg?wide=true", True),
        ("/api/events/search?limit=20", True),
        ("/api/users/@sunset", True),
        ("/api/ticketing/events/e1/ticket-types", True),
        ("/api/events/calendar/secret", False),
        ("/api/users/search?prefix=a", False),
        ("/api/ticketing/orders/o1", False),
        ("/api/notifications/unsubscribe/token", False),
    ],
)
async def test_crawlers_may_fetch_only_what_public_pages_need(
    site: httpx.AsyncClient, path: str, *, is_allowed: bool
) -> None:
    rules = RobotFileParser()
    rules.parse((await site.get("/robots.txt")).text.splitlines())
    assert rules.can_fetch("Googlebot", path) == is_allowed


async def test_sitemap_lists_upcoming_events(site: httpx.AsyncClient) -> None:
    assert f"{ORIGIN}/sitemap.xml" in (await site.get("/robots.txt")).text
    assert f"<loc>{ORIGIN}/it/events/e1</loc>" in (await site.get("/sitemap.xml")).text


def test_known_pages_match_web_app_routes() -> None:
    routes = (ROOT / "web/src/routes.ts").read_text()
    paths = set(re.findall(r'path: "([^"]*)"', routes)) - {":rest(.+)"}
    (topics,) = re.findall(r":topic\(([a-z|]+)\)", routes)
    expected = {path for path in paths if "(" not in path} | set(topics.split("|"))
    assert {path.removesuffix("?") for path in expected} | {"chat", "settings"} == pages.PAGES


def test_path_without_language_prefix_uses_visitor_language() -> None:
    assert pages.parse_route("/verify/t1", "it") == Route("it", "verify/t1")
    assert pages.parse_route("/de/explore/", "it") == Route("de", "explore")


async def test_concurrent_sitemap_requests_load_events_once(
    site: httpx.AsyncClient, page_data: PageData
) -> None:
    await asyncio.gather(*(site.get("/sitemap.xml") for _ in range(5)))
    assert page_data.calls == 1
