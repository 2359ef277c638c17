"""The web app's pages and files, as browsers and search engines get them."""

import asyncio
import gzip
import json
import re
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from unittest.mock import Mock

import httpx
import pytest

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.frontend import domain
from services.frontend.application import Pages
from services.frontend.domain import Address, Head, MapSource
from services.frontend.gateways import HttpSubjects
from services.frontend.http import POLICY, build_app, policy_with
from services.frontend.storage import BuiltApp
from services.kit.runtime.health import Health

ROOT = Path(__file__).parents[2]
ORIGIN = "https://night.example"
SHELL = (
    '<!doctype html><html lang="en" data-theme="system"><head><title>EvenToNight</title></head>'
    "<body></body></html>"
)
POSTER = "http://media.night.example/events/e1/poster.jpg"


class Subjects:
    """One event and one user; everything else is gone, or away."""

    def __init__(self) -> None:
        self.asked = 0
        self.away = False

    async def event(self, event_id: str) -> Head:
        self.asked += 1
        if self.away:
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
            answers={"/api/events/e1": '{"title":"</script><script>alert(1)"}'},
        )

    async def user(self, _: str) -> Head:
        return Head(title="Ada", kind="profile")

    async def search(self, searches: Sequence[str]) -> Head:
        self.asked += 1
        if self.away:
            await asyncio.Event().wait()
        return Head(poster=POSTER, answers={f"/api/events/search?{searches[0]}": "[]"})

    async def coming(self) -> Sequence[str]:
        self.asked += 1
        return ["e1"]


@pytest.fixture
def subjects() -> Subjects:
    return Subjects()


@pytest.fixture
async def site(tmp_path: Path, subjects: Subjects) -> AsyncIterator[httpx.AsyncClient]:
    (tmp_path / "assets").mkdir()
    (tmp_path / "index.html").write_text(SHELL)
    (tmp_path / "summaries.json").write_text(json.dumps(dict.fromkeys(LANGUAGES, "Of the site")))
    scripts = {"pages": {"events/:id": ["/assets/event-1a.js"]}, "languages": {"it": ["/it.js"]}}
    (tmp_path / "scripts.json").write_text(json.dumps(scripts))
    (tmp_path / "assets/main-1a.js").write_text("run()")
    (tmp_path / "assets/main-1a.js.br").write_bytes(b"small")
    (tmp_path / "assets/main-1a.js.gz").write_bytes(gzip.compress(b"run()"))
    (tmp_path / "sw.js").write_text("push()")
    app = BuiltApp(tmp_path)
    pages = Pages(
        shell=app.shell,
        summaries=app.summaries,
        scripts=app.scripts,
        origin=ORIGIN,
        subjects=subjects,
    )
    made = build_app(app, pages, Health("frontend", {}))
    transport = httpx.ASGITransport(app=made)  # type: ignore[arg-type]
    async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
        yield client


async def test_an_event_is_told_of_before_any_script_runs(site: httpx.AsyncClient) -> None:
    response = await site.get("/it/events/e1")
    assert response.status_code == 200
    text = response.text
    assert '<html lang="it"' in text
    assert "<title>Notte &quot;rossa&quot; &lt;b&gt; · EvenToNight</title>" in text
    assert '<meta property="og:title" content="Notte &quot;rossa&quot; &lt;b&gt;">' in text
    assert f'<link rel="canonical" href="{ORIGIN}/it/events/e1">' in text
    for language in LANGUAGES:
        assert f'hreflang="{language}" href="{ORIGIN}/{language}/events/e1"' in text


async def test_the_preview_of_a_cancelled_night_says_so(site: httpx.AsyncClient) -> None:
    pages = {language: await site.get(f"/{language}/events/off") for language in LANGUAGES}
    assert all(page.status_code == 200 for page in pages.values())
    assert '<meta property="og:title" content="Annullato · Notte">' in pages["it"].text


async def test_a_page_names_what_its_scripts_would_only_ask_for_later(
    site: httpx.AsyncClient,
) -> None:
    text = (await site.get("/it/events/e1")).text
    assert re.findall(r'rel="modulepreload" href="([^"]+)"', text) == [
        "/it.js",
        "/assets/event-1a.js",
    ]
    assert 'imagesrcset="/api/media/events/e1/poster.jpg?width=320 320w, ' in text
    assert "preload" not in (await site.get("/en/about")).text


def test_a_poster_is_named_as_the_app_asks_for_it() -> None:
    """Otherwise browsers would load two."""
    widths = ", ".join(map(str, domain.POSTER_WIDTHS))
    assert f"WIDTHS = [{widths}]" in (ROOT / "web/src/kit/pictures.ts").read_text()
    parts = {"": "home/EventShelf", "explore": "EventCard", "events/:id": "details/EventPage"}
    for page, name in parts.items():
        assert f'"{domain.POSTER_SIZES[page]}"' in (ROOT / f"web/src/events/{name}.vue").read_text()


@pytest.mark.parametrize("path", ["/en", "/en/explore", "/en/events/e1"])
async def test_what_strangers_see_first_comes_with_the_page(
    site: httpx.AsyncClient, path: str
) -> None:
    text = (await site.get(path)).text
    assert 'imagesrcset="/api/media/events/e1/poster.jpg?width=320 320w, ' in text
    (answer,) = re.findall(r'data-answer="([^"]+)">.*?</script></body>', text)
    assert answer.startswith("/api/events/")
    assert "<script>alert" not in text


async def test_a_search_comes_with_the_page_that_it_is_made_on_alone(
    site: httpx.AsyncClient, subjects: Subjects
) -> None:
    for path in ("/en/explore?when=weekend", "/en/help"):
        assert "data-answer" not in (await site.get(path)).text
    assert subjects.asked == 0


async def test_a_page_of_many_events_does_not_wait_for_them(
    site: httpx.AsyncClient, subjects: Subjects
) -> None:
    subjects.away = True
    async with asyncio.timeout(5):
        response = await site.get("/en")
    assert response.status_code == 200
    assert "data-answer" not in response.text
    assert 'content="Of the site"' in response.text


async def test_a_quiet_night_has_the_page_begin_with_the_next_ones() -> None:
    coming = {"eventId": "e2", "status": "PUBLISHED", "isFree": True, "poster": POSTER}

    def answer(request: httpx.Request) -> httpx.Response:
        found = [] if "tonight" in str(request.url) else [coming]
        return httpx.Response(200, json={"items": found})

    async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as client:
        subjects = HttpSubjects("http://events", "http://users", client)
        head = await subjects.search(domain.FIRST_SEARCHES[""])
    assert list(head.answers) == [
        "/api/events/search?limit=12&when=tonight",
        "/api/events/search?limit=12&other=upcoming",
    ]
    assert head.poster == POSTER


async def test_texts_of_people_cannot_end_the_data_of_a_page(site: httpx.AsyncClient) -> None:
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
        ("/en/nowhere", 404),
        ("/xx", 404),
        ("/assets/main-0.js", 404),
        ("/wp-login.php", 404),
    ],
)
async def test_what_is_not_there_is_not_found(
    site: httpx.AsyncClient, path: str, status: int
) -> None:
    assert (await site.get(path)).status_code == status


async def test_a_script_that_is_gone_is_no_page(site: httpx.AsyncClient) -> None:
    """A browser that runs a page as a script shows nothing but an error."""
    response = await site.get("/assets/gone.js")
    assert "<html" not in response.text


async def test_files_never_change_and_go_out_compressed(site: httpx.AsyncClient) -> None:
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
async def test_a_file_is_not_sent_to_who_has_it(
    site: httpx.AsyncClient, known: str, status: int
) -> None:
    headers = {"If-None-Match": known.format((await site.get("/sw.js")).headers["etag"])}
    assert (await site.get("/sw.js", headers=headers)).status_code == status


async def test_a_page_is_in_the_readers_language_and_theme(site: httpx.AsyncClient) -> None:
    german = {"Accept-Language": "de-AT,de;q=0.9,en;q=0.5"}
    assert '<html lang="de" data-theme="system">' in (await site.get("/", headers=german)).text
    chosen = {**german, "Cookie": "language=fr; theme=light"}
    assert '<html lang="fr" data-theme="light">' in (await site.get("/", headers=chosen)).text
    forged = {"Cookie": 'theme="><script>'}
    assert 'data-theme="system"' in (await site.get("/en", headers=forged)).text


async def test_pages_may_load_nothing_from_elsewhere(site: httpx.AsyncClient) -> None:
    policy = (await site.get("/en")).headers["content-security-policy"]
    assert policy == POLICY
    assert "unsafe" not in policy
    assert "http" not in policy


async def test_a_worker_may_not_do_more_than_its_page(site: httpx.AsyncClient) -> None:
    assert (await site.get("/sw.js")).headers["content-security-policy"] == POLICY


def test_the_host_of_the_maps_tiles_is_all_that_pages_may_ask_besides() -> None:
    source = MapSource("https://tiles.example:8443/{z}/{x}/{y}.png?key=1", 'Maps "R" <us>')
    policy = policy_with(source.host)
    assert "connect-src 'self' https://tiles.example:8443;" in policy
    assert policy.replace(" https://tiles.example:8443", "") == POLICY
    page = domain.with_map(SHELL, source)
    assert f'<meta name="map" content="{source.tiles}"' in page
    assert 'data-attribution="Maps &quot;R&quot; &lt;us&gt;"' in page


def test_without_tiles_pages_ask_nobody() -> None:
    assert policy_with(MapSource().host) == POLICY
    assert domain.with_map(SHELL, MapSource()) == SHELL


async def test_a_page_is_served_while_nobody_can_say_what_it_shows(
    site: httpx.AsyncClient, subjects: Subjects
) -> None:
    subjects.away = True
    response = await site.get("/en/events/e1")
    assert response.status_code == 200
    assert 'content="Of the site"' in response.text
    subjects.away = False
    assert "Notte" in (await site.get("/en/events/e1")).text


async def test_many_readers_of_a_page_are_one_question_for_less_than_a_second(
    site: httpx.AsyncClient, subjects: Subjects, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.frontend.application.time", time := Mock())
    for now, asked in ((100.0, 2), (100.4, 2), (100.9, 4)):
        time.monotonic.return_value = now
        await site.get("/en/events/e1")
        await site.get("/en/events/gone")
        assert subjects.asked == asked


async def test_search_engines_learn_of_the_events(site: httpx.AsyncClient) -> None:
    assert f"{ORIGIN}/sitemap.xml" in (await site.get("/robots.txt")).text
    assert f"<loc>{ORIGIN}/it/events/e1</loc>" in (await site.get("/sitemap.xml")).text


def test_every_page_of_the_app_is_known_here() -> None:
    routes = (ROOT / "web/src/routes.ts").read_text()
    paths = set(re.findall(r'path: "([^"]*)"', routes)) - {":rest(.+)"}
    (topics,) = re.findall(r":topic\(([a-z|]+)\)", routes)
    expected = {one for one in paths if "(" not in one} | set(topics.split("|"))
    assert {one.removesuffix("?") for one in expected} | {"chat"} == domain.PAGES


def test_a_path_without_a_language_is_in_the_readers() -> None:
    assert domain.address("/verify/t1", "it") == Address("it", "verify/t1")
    assert domain.address("/de/explore/", "it") == Address("de", "explore")


async def test_the_sitemap_is_not_searched_for_each_who_asks(
    site: httpx.AsyncClient, subjects: Subjects
) -> None:
    await asyncio.gather(*(site.get("/sitemap.xml") for _ in range(5)))
    assert subjects.asked == 1
