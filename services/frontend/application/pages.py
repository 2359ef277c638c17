"""Renders the web app's HTML pages with their metadata and content, and the sitemap."""

import asyncio
import time
from collections import OrderedDict
from collections.abc import Callable, Coroutine, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Protocol, runtime_checkable
from xml.sax.saxutils import escape

import msgspec

from services.contracts.branding import active_branding
from services.contracts.errors import NotFoundError, UnavailableError
from services.frontend.application.content import Wording, render_content
from services.frontend.domain.content import EventContent
from services.frontend.domain.pages import APP, THEMES, File, Head, Route, Scripts, render_page
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now

# Page data is cached so that a popular page does not cause one API call per visitor. The app
# displays this data, so it must be less than a second old (docs/adr/0036-response-cache.md).
CACHE_SECONDS = 0.5
# A hidden event must leave the sitemap within 5 seconds, and the events service needs about one.
SITEMAP_SECONDS = 3.0
MAX_CACHED_PAGES = 2_000
# Not-found results are cached by path too, so limit the path length. No valid ID is this long.
MAX_PATH = 200

Loader = Callable[[], Coroutine[Any, Any, Head]]

log = logs.get(__name__)


@runtime_checkable
class Files(Protocol):
    """The web app's static files."""

    def get(self, name: str) -> File | None:
        """Return a static file, or ``None`` if it does not exist."""
        ...


class PageData(Protocol):
    """Loads the events and profiles shown on pages.

    Methods raise `UnavailableError` if the service that owns the data is unreachable or slow.
    """

    async def event(self, event_id: str) -> Head:
        """Return the metadata and content of an event's page.

        Raises:
            NotFoundError: the event does not exist or is not public.
        """
        ...

    async def series(self, series_id: str) -> Head:
        """Return the metadata of a series and the path of its next night, or raise like `event`."""
        ...

    async def user(self, user_id: str) -> Head:
        """Return the metadata and content of a profile page, or raise `NotFoundError`."""
        ...

    async def artist(self, artist_id: str) -> Head:
        """Return the metadata of an artist's page, or raise `NotFoundError`."""
        ...

    async def search(self, searches: Sequence[str]) -> Head:
        """Run event searches, and return their results as the content of a listing page."""
        ...

    async def sitemap_paths(self) -> Sequence[str]:
        """Return the page paths of upcoming events and their organizers."""
        ...


class Page(msgspec.Struct, frozen=True):
    """A rendered page. If the page does not exist, the app shows a "not found" message."""

    html: str
    exists: bool


class Moved(msgspec.Struct, frozen=True):
    """The page was requested by ID or by an old slug. `slug` replaces the last path segment."""

    slug: str


class Forwarded(msgspec.Struct, frozen=True):
    """The permanent URL of a series leads to its next night. `path` has no language prefix."""

    path: str


@dataclass
class _CachedPage:
    """A page's data, which concurrent requests share, and the variants of its HTML."""

    expires_at: float
    head: asyncio.Task[Head | None]
    rendered: dict[tuple[str, str, bool], Page] = field(default_factory=dict)


@dataclass
class _SitemapCache:
    """The rendered sitemap, which has thousands of URLs."""

    xml: bytes | None = None
    expires_at: float = 0.0
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


@dataclass(frozen=True, kw_only=True)
class Pages:
    """Renders the web app's HTML pages.

    Args:
        shell: the built ``index.html``.
        texts: the web app's translations, by language and key.
        scripts: the scripts to preload for each page and language.
        origin: the site's public origin.
        page_data: loads the events and profiles shown on pages.
    """

    shell: str
    texts: Mapping[str, Mapping[str, str]]
    scripts: Scripts
    origin: str
    page_data: PageData
    clock: Clock = utc_now
    _cache: OrderedDict[tuple[str, str], _CachedPage] = field(default_factory=OrderedDict)
    _sitemap_cache: _SitemapCache = field(default_factory=_SitemapCache)

    async def page(self, route: Route, theme: str) -> Page | Moved | Forwarded:
        """Render a page, unless it has a more readable URL than the requested one."""
        load = self._loader(route)
        if not route.is_known or (load and len(route.path) > MAX_PATH):
            return self._render(route, None, theme)
        if load is None:
            return self._render(route, Head(), theme)
        cached = self._cached(route, load)
        head = await asyncio.shield(cached.head)
        if head and head.next_path and route.page == "series/:id":
            return Forwarded(head.next_path)
        if head and head.slug and head.slug != route.path.rpartition("/")[2]:
            # A redirect would cost the visitors of a short link another round trip.
            if not route.is_short_link:
                return Moved(head.slug)
            route = msgspec.structs.replace(route, path=f"events/{head.slug}")
        variant = (route.language, theme if theme in THEMES else THEMES[0], route.has_promotion)
        if variant not in cached.rendered:
            cached.rendered[variant] = self._render(route, head, theme)
        return cached.rendered[variant]

    def _render(self, route: Route, head: Head | None, theme: str) -> Page:
        """Render a page. Without a `head`, the page does not exist."""
        texts = self.texts[route.language]
        wording = Wording(language=route.language, texts=texts, today=self.clock().date())
        shown = head or Head()
        content = shown.content
        summary = wording.preview(content) if isinstance(content, EventContent) else shown.summary
        shown = msgspec.structs.replace(shown, summary=summary or texts["site.summary"])
        body = render_content(route, content, wording) if content else APP
        html = render_page(self.shell, self.origin, route, shown, theme, self.scripts, texts, body)
        return Page(html, exists=head is not None)

    async def sitemap(self) -> bytes:
        """Return the XML sitemap: main pages, upcoming events and organizers, per language.

        Raises:
            UnavailableError: the upcoming events could not be loaded.
        """
        cache = self._sitemap_cache
        requested_at = time.monotonic()
        async with cache.lock:
            if cache.expires_at <= requested_at:
                # After a failure, queued requests fail too. The old paths may be hidden by now.
                cache.xml = None
                cache.expires_at = time.monotonic() + SITEMAP_SECONDS
                cache.xml = self._render_sitemap(await self.page_data.sitemap_paths())
        if cache.xml is None:
            raise UnavailableError("upcoming events are not loaded yet")
        return cache.xml

    def _render_sitemap(self, page_paths: Sequence[str]) -> bytes:
        paths = ["", "/explore", "/about", "/help", *page_paths]
        languages = active_branding().languages
        urls = (f"{self.origin}/{language}{path}" for path in paths for language in languages)
        links = "".join(f"<url><loc>{escape(url)}</loc></url>" for url in urls)
        namespace = "http://www.sitemaps.org/schemas/sitemap/0.9"
        return f'<urlset xmlns="{namespace}">{links}</urlset>'.encode()

    def _cached(self, route: Route, load: Loader) -> _CachedPage:
        """Return a page's cache entry, and start to load its data if the entry is new."""
        now = time.monotonic()
        # All entries have the same lifetime, so the first one expires first.
        while self._cache and (
            next(iter(self._cache.values())).expires_at <= now
            or len(self._cache) > MAX_CACHED_PAGES
        ):
            self._cache.popitem(last=False)
        key = (route.path, route.filters)
        if key not in self._cache:
            head = asyncio.create_task(_load_head(route, load))
            self._cache[key] = _CachedPage(now + CACHE_SECONDS, head)
        return self._cache[key]

    def _loader(self, route: Route) -> Loader | None:
        """Return the function that loads a page's data, or ``None`` if the page needs no data."""
        if route.searches:
            return partial(self.page_data.search, route.searches)
        if route.page in {"series/:id", "series/:id/dates"}:
            return partial(self.page_data.series, route.path.split("/")[1])
        loaders = {"events/:id": self.page_data.event, "users/:id": self.page_data.user}
        loaders["artists/:id"] = self.page_data.artist
        load = loaders.get(route.page)
        return load and partial(load, route.path.partition("/")[2])


async def _load_head(route: Route, load: Loader) -> Head | None:
    """Return a page's data, or ``None`` if its event or user does not exist.

    If a service is unavailable, the page has no data, and the web app requests the data itself.
    """
    try:
        return await load()
    except NotFoundError:
        return None
    except UnavailableError as error:
        log.info("page data unavailable, using defaults", path=route.path, error=repr(error))
        return Head()
