"""Tests of the installation's branding in the pages and files of the frontend service."""

import base64
import hashlib
import json
import re
import shutil
from collections.abc import AsyncIterator
from html import escape, unescape
from pathlib import Path

import httpx
import pytest
from msgspec.structs import replace

from frontend.test_pages import ORIGIN, ROOT, PageData
from frontend.texts import TEXTS
from own_branding import BRANDING, NAME, is_logo
from services.contracts.branding import Branding, activate_branding
from services.frontend.application.content import Wording, render_content
from services.frontend.application.pages import Pages
from services.frontend.domain.content import Event, ListContent
from services.frontend.domain.legal import choose_document
from services.frontend.domain.pages import Route
from services.frontend.http.pages import build_app
from services.frontend.storage import BuiltApp
from services.kit.runtime.clock import utc_now
from services.kit.runtime.health import Health


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A build output with the real shell, manifest, icons and service worker."""
    shutil.copytree(ROOT / "web/public", tmp_path, dirs_exist_ok=True)
    shutil.copy(ROOT / "web/index.html", tmp_path)
    (tmp_path / "texts.json").write_text(json.dumps(TEXTS))
    (tmp_path / "scripts.json").write_text('{"pages": {}, "languages": {}}')
    return tmp_path


@pytest.fixture
async def site(folder: Path, own_branding: None) -> AsyncIterator[httpx.AsyncClient]:
    del own_branding
    app = BuiltApp(folder)
    pages = Pages(
        shell=app.shell, texts=app.texts, scripts=app.scripts, origin=ORIGIN, page_data=PageData()
    )
    litestar_app = build_app(app, pages, Health("frontend", {}))
    transport = httpx.ASGITransport(app=litestar_app)  # type: ignore[arg-type]
    async with httpx.AsyncClient(transport=transport, base_url=ORIGIN) as client:
        yield client


def content_of(app: BuiltApp, name: str) -> bytes:
    file = app.get(name)
    assert file is not None
    return file.content


def test_default_branding_keeps_built_in_name_icons_and_colors(folder: Path) -> None:
    app = BuiltApp(folder)
    assert "<style>" not in app.shell
    assert 'href="/icon.svg"' in app.shell
    assert content_of(app, "icon-192.png") == (folder / "icon-192.png").read_bytes()
    manifest = json.loads(content_of(app, "app.webmanifest"))
    assert manifest["name"] == manifest["short_name"] == "EvenToNight"
    assert manifest["icons"][-1]["purpose"] == "any maskable"


async def test_page_has_escaped_name_and_logo_as_preview(site: httpx.AsyncClient) -> None:
    html = (await site.get("/it/about")).text
    assert "eventonight" not in html.lower()
    assert "<b>" not in html
    assert f"<title>{escape(NAME)}</title>" in html
    assert f'<meta property="og:site_name" content="{escape(NAME)}">' in html
    (picture,) = re.findall(r'og:image" content="([^"]+)"', html)
    assert is_logo((await site.get(picture)).content, 512)
    (settings,) = map(json.loads, map(unescape, re.findall(r'"branding" content="(.+?)"', html)))
    assert settings["name"] == NAME
    assert settings["defaultCity"] == BRANDING.default_city
    assert settings["languages"] == ["it", "en"]
    assert is_logo((await site.get(settings["logo"])).content, 96)


async def test_accent_style_is_allowed_by_its_hash(site: httpx.AsyncClient) -> None:
    response = await site.get("/it/about")
    (style,) = re.findall(r"<style>(.+)</style>", response.text)
    digest = base64.b64encode(hashlib.sha256(style.encode()).digest()).decode()
    assert f"style-src 'self' 'sha256-{digest}';" in response.headers["content-security-policy"]
    assert f"--lamp:{BRANDING.colors.fill};" in style
    tokens = (ROOT / "web/src/styles/tokens.css").read_text()
    assert [name for name in re.findall(r"--[\w-]+:", style) if name not in tokens] == []


async def test_manifest_and_icons_have_name_and_logo(site: httpx.AsyncClient) -> None:
    manifest = (await site.get("/app.webmanifest")).json()
    assert manifest["name"] == manifest["short_name"] == NAME
    svg, *icons = manifest["icons"]
    assert "data:image/png" in (await site.get(svg["src"])).text
    for icon in icons:
        assert icon["src"].endswith(BRANDING.version)
        assert "purpose" not in icon
        assert is_logo((await site.get(icon["src"])).content, int(icon["sizes"].partition("x")[0]))
    assert is_logo((await site.get("/favicon.ico")).content, 32)
    assert f'href="/icon-180.png?v={BRANDING.version}"' in (await site.get("/it/about")).text


@pytest.mark.usefixtures("own_branding")
@pytest.mark.parametrize("change", [{"languages": ("it",)}, {"colors": Branding().colors}])
def test_service_worker_changes_with_the_shell(folder: Path, change: dict[str, object]) -> None:
    before = content_of(BuiltApp(folder), "sw.js")
    activate_branding(replace(BRANDING, **change))
    app = BuiltApp(folder)
    script = content_of(app, "sw.js")
    assert script != before
    (settings,) = map(json.loads, re.findall(rb"const BRANDING = (.+);", script))
    assert settings["name"] == NAME
    assert settings["version"] in app.shell
    assert is_logo(content_of(app, settings["files"][0].removeprefix("/")), 96)


@pytest.mark.parametrize(
    ("path", "accepted", "location"),
    [
        ("/de", "de", "/it"),
        ("/de/events/e1?ref=ada&code=X", "de,en", "/en/events/e1?ref=ada&code=X"),
        ("/fr/e/notte", "", "/it/e/notte"),
    ],
)
async def test_language_that_is_not_offered_redirects_temporarily(
    site: httpx.AsyncClient, path: str, accepted: str, location: str
) -> None:
    response = await site.get(path, headers={"Accept-Language": accepted, "Cookie": "language=de"})
    assert (response.status_code, response.headers["location"]) == (302, location)


async def test_only_offered_languages_are_linked(site: httpx.AsyncClient) -> None:
    html = (await site.get("/about", headers={"Accept-Language": "de"})).text
    assert '<html lang="it"' in html
    links = re.findall(rf'hreflang="(.+?)" href="{ORIGIN}/(\w+)', html)
    assert links == [("it", "it"), ("en", "en"), ("x-default", "it")]
    sitemap = (await site.get("/sitemap.xml")).text
    assert set(re.findall(rf"{ORIGIN}/(\w+)", sitemap)) == {"it", "en"}


@pytest.mark.usefixtures("own_branding")
def test_home_page_shows_name_logo_and_default_city() -> None:
    route = Route("it", "")
    assert route.searches[0] == "limit=20&when=tonight&cities=%22L'Aquila%2C%20Citt%C3%A0%22"
    event = Event(event_id="e", status="PUBLISHED", is_free=True)
    wording = Wording(language="it", texts=TEXTS["it"], today=utc_now().date())
    html = render_content(route, ListContent([[event], [], []]), wording)
    assert "<b>" not in html
    assert f">{NAME}</span>" in unescape(html)
    assert f">{BRANDING.default_city}</option>" in unescape(html)
    assert f"Stasera a {BRANDING.default_city}</h2>" in unescape(html)
    assert f"/assets/logo-{BRANDING.version}.png" in html


@pytest.mark.usefixtures("own_branding")
def test_untranslated_legal_text_falls_back_to_default_language() -> None:
    document = choose_document({"en": "Terms", "it": "Termini"}, "fr")
    assert document is not None
    assert document.language == "it"
