"""Renders the web app's HTML pages with their metadata, and lists the sitemap URLs."""

import asyncio
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Protocol, runtime_checkable

import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.translations import Catalog
from services.frontend.domain.pages import FIRST_SEARCHES, File, Head, Route, Scripts, render_page
from services.kit.runtime import logs

# Page data is cached so that a popular page does not cause one API call per visitor. The app
# displays this data, so it must be less than a second old (docs/adr/0036-response-cache.md).
CACHE_SECONDS = 0.5
# A hidden event must leave the sitemap within 5 seconds, and the events service needs about one.
SITEMAP_SECONDS = 3.0
MAX_CACHED_PAGES = 2_000
# Not-found results are cached by path too, so limit the path length. No valid ID is this long.
MAX_PATH = 200
LOAD_TIMEOUT_SECONDS = 1.0
# Embedded search results only save the app one request, so listing pages wait briefly for them.
SEARCH_TIMEOUT_SECONDS = 0.25
TEXTS = Catalog(Path(__file__).with_name("languages"))

log = logs.get(__name__)


@runtime_checkable
class Files(Protocol):
    """The web app's static files."""

    def get(self, name: str) -> File | None:
        """Return a static file, or ``None`` if it does not exist."""
        ...


class PageData(Protocol):
    """Loads the events and profiles shown on pages.

    Methods raise `UnavailableError` if the service that owns the data is unreachable.
    """

    async def event(self, event_id: str) -> Head:
        """Return the metadata of an event's page.

        Raises:
            NotFoundError: the event does not exist or is not public.
        """
        ...

    async def user(self, user_id: str) -> Head:
        """Return the metadata of a profile page, or raise `NotFoundError`."""
        ...

    async def search(self, searches: Sequence[str]) -> Head:
        """Run event searches until one has results. Return the responses to embed in the HTML."""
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


@dataclass
class _SitemapCache:
    """Cached page paths for the public sitemap."""

    paths: Sequence[str] | None = None
    expires_at: float = 0.0
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


@dataclass(frozen=True, kw_only=True)
class Pages:
    """Renders the web app's HTML pages.

    Args:
        shell: the built ``index.html``.
        summaries: the site description, by language.
        scripts: the scripts to preload for each page and language.
        origin: the site's public origin.
        page_data: loads the events and profiles shown on pages.
    """

    shell: str
    summaries: Mapping[str, str]
    scripts: Scripts
    origin: str
    page_data: PageData
    _heads: OrderedDict[str, tuple[float, Head | None]] = field(default_factory=OrderedDict)
    _sitemap_cache: _SitemapCache = field(default_factory=_SitemapCache)

    async def page(self, route: Route, theme: str) -> Page | Moved:
        """Render a page, unless it has a more readable URL than the requested one."""
        site_head = Head(summary=self.summaries.get(route.language, ""))
        head = await self._head(route, site_head) if route.is_known else None
        if head and head.slug and head.slug != route.path.rpartition("/")[2]:
            # A redirect would cost the visitors of a short link another round trip.
            if not route.is_short_link:
                return Moved(head.slug)
            route = msgspec.structs.replace(route, path=f"events/{head.slug}")
        texts = TEXTS[route.language]
        html = render_page(
            self.shell, self.origin, route, head or site_head, theme, self.scripts, texts
        )
        return Page(html, exists=head is not None)

    async def sitemap(self) -> Sequence[str]:
        """Return the sitemap URLs: main pages, upcoming events and organizers, in every language.

        Raises:
            UnavailableError: the upcoming events could not be loaded.
        """
        cache = self._sitemap_cache
        requested_at = time.monotonic()
        async with cache.lock:
            if cache.expires_at <= requested_at:
                # After a failure, queued requests fail too. The old paths may be hidden by now.
                cache.paths = None
                cache.expires_at = time.monotonic() + SITEMAP_SECONDS
                cache.paths = await self.page_data.sitemap_paths()
        if cache.paths is None:
            raise UnavailableError("upcoming events are not loaded yet")
        paths = ["", "/explore", "/about", "/help", *cache.paths]
        return [f"{self.origin}/{language}{path}" for path in paths for language in self.summaries]

    async def _head(self, route: Route, site_head: Head) -> Head | None:
        """Return a page's metadata, or ``None`` if its event or user does not exist.

        Results are cached briefly. If loading fails or times out, the default `site_head` is used.
        """
        load = self._loader(route)
        path = route.path
        if load is None:
            return site_head
        if len(path) > MAX_PATH:
            return None
        expires_at, head = self._heads.get(path, (0.0, None))
        if expires_at <= (now := time.monotonic()):
            seconds = SEARCH_TIMEOUT_SECONDS if path in FIRST_SEARCHES else LOAD_TIMEOUT_SECONDS
            try:
                async with asyncio.timeout(seconds):
                    head = await load()
            except NotFoundError:
                head = None
            except (TimeoutError, UnavailableError) as error:
                log.info("page data unavailable, using defaults", path=path, error=repr(error))
                return site_head
            self._heads[path] = (now + CACHE_SECONDS, head)
            if len(self._heads) > MAX_CACHED_PAGES:
                self._heads.popitem(last=False)
        return head and msgspec.structs.replace(head, summary=head.summary or site_head.summary)

    def _loader(self, route: Route) -> Callable[[], Awaitable[Head]] | None:
        """Return the function that loads a page's data, or ``None`` if the page needs no data."""
        if route.path in FIRST_SEARCHES:
            searches = FIRST_SEARCHES[route.path]
            return None if route.has_query else partial(self.page_data.search, searches)
        kind, _, rest = route.path.partition("/")
        loaders = {"events": self.page_data.event, "users": self.page_data.user}
        if kind not in loaders or "/" in rest or rest == "new":
            return None
        return partial(loaders[kind], rest)
