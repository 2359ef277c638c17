"""Pages of the app, each with a head that says what it shows."""

import asyncio
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Protocol, runtime_checkable

import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.frontend import domain
from services.frontend.domain import Address, File, Head, Scripts
from services.kit.runtime import logs

# A popular page must not ask for each of its readers. But the app shows the answers that come with
# it, and nobody is to see what is older than a second (docs/adr/0036-response-cache.md).
KEPT_SECONDS = 0.5
SITEMAP_SECONDS = 30.0
MAX_KEPT = 2_000
# No id is that long; what is not found is kept by its path, too.
MAX_PATH = 200
ANSWER_SECONDS = 1.0
# Pages of many events say the same without them: they wait no longer than the app would gain.
SEARCH_SECONDS = 0.25

log = logs.get(__name__)


@runtime_checkable
class Files(Protocol):
    """The files of the app."""

    def get(self, name: str) -> File | None:
        """Return a file, ``None`` where there is none."""
        ...


class Subjects(Protocol):
    """What pages are about."""

    async def event(self, event_id: str) -> Head:
        """Return what is said of an event.

        Raises:
            NotFoundError: there is none for everybody to see.
            UnavailableError: that cannot be told now.
        """
        ...

    async def user(self, user_id: str) -> Head:
        """Return what is said of a user; raises as `event`."""
        ...

    async def search(self, searches: Sequence[str]) -> Head:
        """Return what is found by the first search that finds any; raises as `event`."""
        ...

    async def coming(self) -> Sequence[str]:
        """Return the ids of the events to come; raises as `event`."""
        ...


@dataclass
class _Coming:
    """The ids in the sitemap, kept: they cost up to fifty searches, and anybody may ask."""

    ids: Sequence[str] | None = None
    until: float = 0.0
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


@dataclass(frozen=True, kw_only=True)
class Pages:
    """The app's pages.

    Args:
        shell: the built page.
        summaries: what the site is, by language.
        scripts: what pages need.
        origin: the site's own address.
        subjects: what pages are about.
    """

    shell: str
    summaries: Mapping[str, str]
    scripts: Scripts
    origin: str
    subjects: Subjects
    _heads: OrderedDict[str, tuple[float, Head | None]] = field(default_factory=OrderedDict)
    _coming: _Coming = field(default_factory=_Coming)

    async def page(self, where: Address, theme: str) -> tuple[str, bool]:
        """Return a page, and whether there is something at its address.

        The page of what is gone is the same: the app says so, in the reader's language.
        """
        site = Head(summary=self.summaries.get(where.language, ""))
        head = await self._head(where, site) if where.known else None
        text = domain.page(self.shell, self.origin, where, head or site, theme, self.scripts)
        return text, head is not None

    async def sitemap(self) -> Sequence[str]:
        """Return the addresses that search engines are to know."""
        coming = self._coming
        async with coming.lock:
            if coming.until <= time.monotonic():
                # First, so that who waits behind a failure has those of before.
                coming.until = time.monotonic() + SITEMAP_SECONDS
                coming.ids = await self.subjects.coming()
        if coming.ids is None:
            raise UnavailableError("the events to come are not known yet")
        paths = ["", "/explore", "/about", "/help", *(f"/events/{one}" for one in coming.ids)]
        return [f"{self.origin}/{language}{path}" for path in paths for language in self.summaries]

    async def _head(self, where: Address, site: Head) -> Head | None:
        """Return what is said of a page, ``None`` where what it was about is gone."""
        ask = self._question(where)
        path = where.path
        if ask is None:
            return site
        if len(path) > MAX_PATH:
            return None
        until, head = self._heads.get(path, (0.0, None))
        if until <= (asked_at := time.monotonic()):
            seconds = SEARCH_SECONDS if path in domain.FIRST_SEARCHES else ANSWER_SECONDS
            try:
                async with asyncio.timeout(seconds):
                    head = await ask()
            except NotFoundError:
                head = None
            except (TimeoutError, UnavailableError) as error:
                log.info("a page does not say what it shows", path=path, error=repr(error))
                return site
            self._heads[path] = (asked_at + KEPT_SECONDS, head)
            if len(self._heads) > MAX_KEPT:
                self._heads.popitem(last=False)
        return head and msgspec.structs.replace(head, summary=head.summary or site.summary)

    def _question(self, where: Address) -> Callable[[], Awaitable[Head]] | None:
        """Return what asks for the subject of a page; ``None`` for pages that have none."""
        if where.path in domain.FIRST_SEARCHES:
            searches = domain.FIRST_SEARCHES[where.path]
            return None if where.has_query else partial(self.subjects.search, searches)
        kind, _, rest = where.path.partition("/")
        asked = {"events": self.subjects.event, "users": self.subjects.user}
        if kind not in asked or "/" in rest or rest == "new":
            return None
        return partial(asked[kind], rest)
