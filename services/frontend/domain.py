"""A page's head: what is said of it before any script runs; no I/O."""

import gzip
import json
from collections.abc import Mapping, Sequence
from html import escape
from typing import Any, Final
from urllib.parse import urlsplit

import msgspec

from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES

SITE: Final = "EvenToNight"
THEMES: Final = ("system", "dark", "light")
CANCELLED: Final = {
    "en": "Cancelled",
    "it": "Annullato",
    "de": "Abgesagt",
    "es": "Cancelado",
    "fr": "Annulé",
}
MAX_SUMMARY: Final = 200
# What the built page has where ours goes.
ROOT = '<html lang="en" data-theme="system">'
TITLE = f"<title>{SITE}</title>"
END: Final = "</body>"

# The addresses of the app, below that of the language; a test compares them with web/src/routes.ts.
PAGES: Final = frozenset(
    {
        *("", "explore", "events/new", "events/:id", "events/:id/edit", "events/:id/tickets"),
        *("orders", "orders/:id", "invitations"),
        *("events/:id/sales", "tickets", "verify/:id", "users/:id", "insights", "chat", "chat/:id"),
        *("notifications", "settings", "welcome", "sign-in", "sign-up", "forgotten-password"),
        *("about", "help", "privacy", "terms", "style", "forbidden", "platform/tonight"),
    }
)

# How the app asks for the first poster of each page; a test compares them with web/src, too.
POSTER_WIDTHS: Final = (320, 640, 1280)
POSTER_SIZES: Final = {
    "": "(width < 26rem) 62vw, 16rem",
    "explore": "(width < 33rem) 35vw, 18rem",
    "events/:id": "(width < 40rem) 100vw, 30rem",
}
# What the app searches first on pages of many events, word for word; each if the one before finds
# nothing. A browser test sees that it does not ask again.
FIRST_SEARCHES: Final = {
    "": ("limit=12&when=tonight", "limit=12&other=upcoming"),
    "explore": ("limit=20&facets=tags%2Ccities%2Cprice&currency=EUR",),
}


class File(msgspec.Struct, frozen=True):
    """A file, and the same compressed, by coding; `plain` is ``None`` where gzip's form has it."""

    plain: bytes | None
    media_type: str
    etag: str
    coded: Mapping[str, bytes]

    @property
    def content(self) -> bytes:
        """What is in it."""
        return gzip.decompress(self.coded["gzip"]) if self.plain is None else self.plain


class Head(msgspec.Struct, frozen=True, kw_only=True):
    """What is said of a page.

    Args:
        title: its own, empty for that of the site.
        summary: a sentence or two.
        picture: address of a picture, if it has one.
        kind: its type in the Open Graph protocol.
        data: what schema.org calls it.
        poster: address of the first poster that the app shows there, if any.
        answers: what the app asks services for first, as JSON by path.
        is_cancelled: whether previews of links to it have to say so.
    """

    title: str = ""
    summary: str = ""
    picture: str = ""
    kind: str = "website"
    data: Mapping[str, Any] | None = None
    poster: str = ""
    answers: Mapping[str, str] = {}
    is_cancelled: bool = False


class MapSource(msgspec.Struct, frozen=True):
    """Whose pictures are on the map.

    Args:
        tiles: address of a tile, with its place in braces; empty for a map of coasts alone.
        attribution: whom the map names as their source.
    """

    tiles: str = ""
    attribution: str = ""

    @property
    def host(self) -> str:
        """Where the tiles are, with scheme and port; empty for nowhere."""
        return self.tiles and "{0.scheme}://{0.netloc}".format(urlsplit(self.tiles))


class Address(msgspec.Struct, frozen=True):
    """A page of the app: its language, the path below it, and whether something is chosen on it."""

    language: str
    path: str
    has_query: bool = False

    @property
    def page(self) -> str:
        """Which one of `PAGES` it is; its own path where the app has no such page."""
        first, *rest = self.path.split("/")
        general = "/".join([first, ":id", *rest[1:]])
        return general if self.path not in PAGES and general in PAGES else self.path

    @property
    def known(self) -> bool:
        """Whether the app has such a page."""
        return self.page in PAGES


class Scripts(msgspec.Struct, frozen=True):
    """Addresses of the scripts that each page and each language needs."""

    pages: Mapping[str, Sequence[str]]
    languages: Mapping[str, Sequence[str]]

    def needed(self, where: Address) -> Sequence[str]:
        """Return what a page would otherwise ask for one after the other."""
        return [*self.languages.get(where.language, []), *self.pages.get(where.page, [])]


def address(path: str, language: str, *, has_query: bool = False) -> Address:
    """Return which page a path is; without a language in it, it is in that of the reader."""
    first, _, rest = path.strip("/").partition("/")
    if first in LANGUAGES:
        return Address(first, rest, has_query)
    return Address(language, path.strip("/"), has_query)


def shortened(text: str) -> str:
    """Return the beginning of a text as one line."""
    line = " ".join(text.split())
    return line if len(line) <= MAX_SUMMARY else f"{line[: MAX_SUMMARY - 1].rstrip()}…"


def with_map(shell: str, source: MapSource) -> str:
    """Return the built page with what the map reads of its source."""
    if not source.tiles:
        return shell
    tiles = escape(source.tiles)
    attribution = escape(source.attribution)
    found = f'<meta name="map" content="{tiles}" data-attribution="{attribution}">'
    return shell.replace("</head>", f"{found}</head>", 1)


def page(shell: str, origin: str, where: Address, head: Head, theme: str, scripts: Scripts) -> str:
    """Return the built page with its head.

    Args:
        shell: the built page.
        origin: the site's own address.
        where: which page it is.
        head: what is said of it.
        theme: the reader's; an unknown one is the system's.
        scripts: what pages need.
    """
    shown = theme if theme in THEMES else THEMES[0]
    root = f'<html lang="{where.language}" data-theme="{shown}">'
    early = [f'<link rel="modulepreload" href="{one}">' for one in scripts.needed(where)]
    if where.page in POSTER_SIZES:
        early += _poster(head.poster, POSTER_SIZES[where.page])
    lines = "".join([*_lines(origin, where, head), *early])
    answers = "".join(_answer(path, text) for path, text in head.answers.items())
    found = shell.replace(ROOT, root, 1).replace(TITLE, lines, 1)
    # Behind everything that browsers have to load.
    return found.replace(END, f"{answers}{END}", 1)


def _poster(url: str, sizes: str) -> Sequence[str]:
    """Return what has browsers load a poster of media before any script asks for it."""
    parts = urlsplit(url)
    if not (parts.hostname or "").startswith("media."):
        return []
    chosen = ", ".join(f"/api/media{parts.path}?width={one} {one}w" for one in POSTER_WIDTHS)
    choice = f'imagesrcset="{escape(chosen)}" imagesizes="{escape(sizes)}"'
    return [f'<link rel="preload" as="image" fetchpriority="high" {choice}>']


def _lines(origin: str, where: Address, head: Head) -> Sequence[str]:
    title = f"{head.title} · {SITE}" if head.title else SITE
    own = _link(origin, where.language, where.path)
    prefix = f"{CANCELLED[where.language]} · " if head.is_cancelled else ""
    properties = {
        "og:site_name": SITE,
        "og:type": head.kind,
        "og:title": prefix + (head.title or SITE),
        "og:description": head.summary,
        "og:url": own,
        "og:image": head.picture,
    }
    return [
        f"<title>{escape(title)}</title>",
        f'<meta name="description" content="{escape(head.summary)}">',
        *(
            f'<meta property="{key}" content="{escape(text)}">'
            for key, text in properties.items()
            if text
        ),
        f'<link rel="canonical" href="{escape(own)}">',
        *(_alternate(one, _link(origin, one, where.path)) for one in LANGUAGES),
        _alternate("x-default", _link(origin, DEFAULT_LANGUAGE, where.path)),
        *([_data(head.data)] if head.data else []),
    ]


def _link(origin: str, language: str, path: str) -> str:
    return f"{origin}/{language}/{path}".rstrip("/")


def _alternate(language: str, link: str) -> str:
    return f'<link rel="alternate" hreflang="{language}" href="{escape(link)}">'


def _data(data: Mapping[str, Any]) -> str:
    """Return data for search engines."""
    text = json.dumps({"@context": "https://schema.org", **data}, ensure_ascii=False)
    return f'<script type="application/ld+json">{_inert(text)}</script>'


def _answer(path: str, text: str) -> str:
    """Return an answer for the app; see web/src/api/early.ts."""
    return f'<script type="application/json" data-answer="{escape(path)}">{_inert(text)}</script>'


def _inert(text: str) -> str:
    """Return JSON in which no text can end its element, or begin another one."""
    return text.replace("<", r"\u003c")
