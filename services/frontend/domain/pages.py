"""Renders a page's HTML head: title, link preview, structured data and preload hints. No I/O."""

import gzip
import json
import re
from collections.abc import Mapping, Sequence
from html import escape
from typing import Any, Final
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

import msgspec

from services.contracts.branding import Branding, active_branding
from services.contracts.languages import LANGUAGES
from services.frontend.domain.content import Content

THEMES: Final = ("system", "dark", "light")
MAX_SUMMARY: Final = 200
# Strings in the built index.html that mark where page-specific HTML is inserted.
ROOT = '<html lang="en" data-theme="system">'
TITLE = "<title></title>"
APP: Final = '<div id="app"></div>'
MODULE_ATTRIBUTE: Final = re.compile('type="module"|rel="modulepreload"')
END: Final = "</body>"

# The app's routes without the language prefix. A test compares them with web/src/routes.ts.
PAGES: Final = frozenset(
    {
        *("", "explore", "events/new", "events/:id", "events/:id/edit", "events/:id/tickets"),
        *("orders", "orders/:id", "orders/:id/confirmation", "guest/orders", "guest/orders/:id"),
        *("organizer", "organizer/events", "organizer/reviews", "organizer/settings"),
        *("events/:id/sales", "tickets", "verify/:id", "users/:id", "chat", "chat/:id"),
        *("artists", "artists/:id", "events/:id/report"),
        *("door", "notifications", "settings", "settings/:id"),
        *("welcome", "sign-in", "sign-up", "forgotten-password"),
        *("organizer/orders", "organizer/orders/:id", "organizer/attendees", "organizer/messages"),
        *("organizer/payouts", "organizer/payouts/:id", "organizer/door", "organizer/audience"),
        *("organizer/selling", "promoter", "organizer/disputes", "organizer/disputes/:id"),
        "organizer/integrations/keys",
        *("organizer/team", "organizer/audit-log", "teams", "invitations/accept"),
        "organizer/integrations/webhooks",
        "organizer/integrations/widget",
        *("moderation", "moderation/decisions/:id", "reports/:id", "imprint"),
        *("security-notices/:id", "email-change/:id", "authorization"),
        *("admin", "admin/cases/:id", "admin/search", "admin/orders/:id", "admin/verifications"),
        *("admin/payouts", "admin/health", "admin/dead-letters/:id", "admin/audit-log"),
        *("organizer/audience/campaigns", "organizer/audience/campaigns/new"),
        *("organizer/audience/campaigns/:id", "admin/senders"),
        *("admin/second-factor", "admin/users/:id"),
        *("series/:id", "series/:id/dates", "organizer/series/:id"),
        *("download-failed", "transfers", "events/:id/queue", "events/:id/share"),
        *("about", "help", "privacy", "terms", "style", "forbidden", "platform/tonight"),
    }
)

# The srcset widths and sizes of each page's first poster. A test compares them with web/src.
POSTER_WIDTHS: Final = (320, 640, 1280)
POSTER_SIZES: Final = {
    "": "(width < 26rem) 62vw, 16rem",
    "explore": "(width < 33rem) 35vw, 18rem",
    "events/:id": "(width < 40rem) 100vw, 30rem",
}
# The size of the media service's wide pictures, which link previews show.
WIDE_PICTURE_SIZE: Final = {"og:image:width": "1200", "og:image:height": "630"}
# The exact search queries that the app sends when a listing page opens. A browser test checks that
# the app does not repeat them.
HOME_SEARCHES: Final = (
    "limit=20&when=tonight",
    "limit=20&other=popular",
    "limit=20&other=upcoming",
)
EXPLORE_SEARCH: Final = "limit=20&facets=tags%2Ccities%2Cprice&currency=EUR"
# The parameters that change the Explore page. It ignores others, such as those of ad campaigns.
EXPLORE_PARAMETERS: Final = frozenset(
    {
        *("query", "when", "price", "near", "other", "startDate", "endDate", "tags", "cities"),
        *("of", "view"),
    }
)
# The filters that the home page links to. Other searches stay under the API's lower rate limit.
PUBLIC_LISTS: Final = frozenset(
    {
        *("when=now", "when=tonight", "when=weekend"),
        *("other=popular", "other=upcoming", "other=recently_added"),
    }
)


class File(msgspec.Struct, frozen=True):
    """A static file and its compressed versions, by content encoding.

    `plain` is ``None`` if the content can be restored from the gzip version.
    """

    plain: bytes | None
    media_type: str
    etag: str
    coded: Mapping[str, bytes]

    @property
    def content(self) -> bytes:
        """The uncompressed content."""
        return gzip.decompress(self.coded["gzip"]) if self.plain is None else self.plain


class Head(msgspec.Struct, frozen=True, kw_only=True):
    """A page's metadata, content and preloaded data.

    Args:
        title: page title. Empty selects the site name.
        summary: description of one or two sentences.
        picture: URL of the link preview image, if any.
        is_picture_wide: whether `picture` has the size of a large link preview.
        kind: Open Graph type.
        data: schema.org structured data.
        poster: URL of the poster to preload, if any.
        responses: JSON API responses to embed in the page, by request path.
        content: the page's main content, if it has any for anonymous visitors.
        is_cancelled: whether link previews mark the event as cancelled.
        is_unlisted: whether search engines must not index the page.
        slug: the last path segment of the page's readable URL, if it has one.
        next_path: the path of the page that this one currently leads to, if any.
    """

    title: str = ""
    summary: str = ""
    picture: str = ""
    is_picture_wide: bool = False
    kind: str = "website"
    data: Mapping[str, Any] | None = None
    poster: str = ""
    responses: Mapping[str, str] = {}
    content: Content | None = None
    is_cancelled: bool = False
    is_unlisted: bool = False
    slug: str = ""
    next_path: str = ""


class MapSource(msgspec.Struct, frozen=True):
    """The provider of map tiles.

    Args:
        style: URL of a MapLibre style. If it is empty, the app shows no maps.
        dark_style: URL of the style for the dark theme. Defaults to `style`.
        extra_origins: other origins that the styles load from, separated by spaces.
    """

    style: str = ""
    dark_style: str = ""
    extra_origins: str = ""

    @property
    def origins(self) -> str:
        """All origins that the map connects to, separated by spaces."""
        urls = [urlsplit(url) for url in (self.style, self.dark_style) if url]
        origins = {f"{url.scheme}://{url.netloc}" for url in urls}
        return " ".join(sorted(origins.union(self.extra_origins.split())))


class Route(msgspec.Struct, frozen=True):
    """A parsed page URL.

    Args:
        language: the page's language.
        path: the path without the language prefix.
        filters: the Explore page's parameters, as a query string.
        is_short_link: whether the URL is ``/e/<slug>``. `path` is then that of the event's page.
        has_promotion: whether a profile's URL has a promoter's ``ref`` or a promo code.
    """

    language: str
    path: str
    filters: str = ""
    is_short_link: bool = False
    has_promotion: bool = False

    @property
    def page(self) -> str:
        """The matching route pattern in `PAGES`, or the path itself if no pattern matches."""
        segments = self.path.split("/")
        patterns = [
            "/".join([*segments[:index], ":id", *segments[index + 1 :]]) for index in (1, 2, 3)
        ]
        return next((page for page in (self.path, *patterns) if page in PAGES), self.path)

    @property
    def is_known(self) -> bool:
        """Whether the app has such a page."""
        return self.page in PAGES

    @property
    def searches(self) -> Sequence[str]:
        """The query strings of the event searches whose results the page's HTML contains."""
        if self.path == "explore" and not self.filters:
            return [EXPLORE_SEARCH]
        if self.filters in PUBLIC_LISTS:
            return [f"{EXPLORE_SEARCH}&{self.filters}"]
        if self.path != "":
            return ()
        city = city_filter(active_branding().default_city)
        return [f"{search}{city}" for search in HOME_SEARCHES]


class Scripts(msgspec.Struct, frozen=True):
    """URLs of the scripts that each page and each language needs."""

    pages: Mapping[str, Sequence[str]]
    languages: Mapping[str, Sequence[str]]

    def needed(self, route: Route) -> Sequence[str]:
        """Return the URLs of the scripts to preload for a page."""
        return [*self.languages.get(route.language, []), *self.pages.get(route.page, [])]


def parse_route(path: str, language: str, query: str = "") -> Route:
    """Parse a URL's path and query. `language` is used if the path has no language prefix."""
    segments = path.strip("/").split("/")
    if segments[0] in LANGUAGES:
        language = segments.pop(0)
    match segments:
        # Phones capitalize typed text, and posters are often set in capitals.
        case ["e" | "E", slug]:
            return Route(language, f"events/{slug.lower()}", is_short_link=True)
        case ["explore"]:
            filters = [pair for pair in parse_qsl(query) if pair[0] in EXPLORE_PARAMETERS]
            return Route(language, "explore", urlencode(filters))
        case ["users", _] if any(name in {"ref", "code"} for name, _ in parse_qsl(query)):
            return Route(language, "/".join(segments), has_promotion=True)
        case _:
            return Route(language, "/".join(segments))


def city_filter(city: str) -> str:
    """Return the suffix that limits a search to a city, exactly as the web app encodes it."""
    value = '"' + city.replace('"', '""') + '"' if "," in city else city
    return "&cities=" + quote(value, safe="!'()*") if city else ""


def logo_path(branding: Branding) -> str:
    """Return the path of the header's logo, or an empty string for the built-in logo."""
    return f"/assets/logo-{branding.version}.png" if branding.logo else ""


def shortened(text: str) -> str:
    """Collapse whitespace and truncate a text to `MAX_SUMMARY` characters."""
    line = " ".join(text.split())
    return line if len(line) <= MAX_SUMMARY else f"{line[: MAX_SUMMARY - 1].rstrip()}…"


def media_path(url: str) -> str | None:
    """Return a picture's path on the site's own origin, or ``None`` if media does not host it."""
    parts = urlsplit(url)
    return f"/api/media{parts.path}" if (parts.hostname or "").startswith("media.") else None


def image_url(url: str, width: int) -> str:
    """Return the URL of a picture at a width, exactly as the web app builds it."""
    path = media_path(url)
    return f"{path}?width={width}" if path else url


def image_srcset(url: str) -> str:
    """Return the ``srcset`` of a poster."""
    return ", ".join(f"{image_url(url, width)} {width}w" for width in POSTER_WIDTHS)


def with_map(shell: str, source: MapSource) -> str:
    """Add a ``<meta>`` tag with the map tile configuration to the HTML shell."""
    if not source.style:
        return shell
    html = (
        f'<meta name="map" content="{escape(source.style)}" '
        f'data-dark="{escape(source.dark_style)}" data-origins="{escape(source.origins)}">'
    )
    return shell.replace("</head>", f"{html}</head>", 1)


def render_page(
    shell: str,
    origin: str,
    route: Route,
    head: Head,
    theme: str,
    scripts: Scripts,
    texts: Mapping[str, str],
    body: str = APP,
) -> str:
    """Insert a page's metadata, preload hints, content and API responses into the HTML shell.

    Args:
        shell: the built ``index.html``.
        origin: the site's public origin.
        route: the requested page.
        head: the page's metadata.
        theme: the visitor's theme. Unknown values fall back to ``system``.
        scripts: the scripts to preload for each page and language.
        texts: the translated texts in the route's language, by key.
        body: the app's root element, followed by the page's content if it has any.
    """
    valid_theme = theme if theme in THEMES else THEMES[0]
    root = f'<html lang="{route.language}" data-theme="{valid_theme}">'
    preloads = [f'<link rel="modulepreload" href="{url}">' for url in scripts.needed(route)]
    if route.page in POSTER_SIZES:
        preloads += _poster_preload(head.poster, POSTER_SIZES[route.page])
    lines = "".join([*_meta_tags(origin, route, head, texts), *preloads])
    responses = "".join(_embedded_response(path, text) for path, text in head.responses.items())
    html = shell.replace(ROOT, root, 1).replace(TITLE, lines, 1)
    if body != APP:
        # The content needs no script, so its styles, fonts and poster get the bandwidth first.
        html = MODULE_ATTRIBUTE.sub(r'fetchpriority="low" \g<0>', html).replace(APP, body, 1)
    # The embedded responses go last, so that browsers discover scripts and styles first.
    return html.replace(END, f"{responses}{END}", 1)


def _poster_preload(url: str, sizes: str) -> Sequence[str]:
    """Return a preload link for a poster, if the media service hosts the poster."""
    if media_path(url) is None:
        return []
    attributes = f'imagesrcset="{escape(image_srcset(url))}" imagesizes="{escape(sizes)}"'
    return [f'<link rel="preload" as="image" fetchpriority="high" {attributes}>']


def _meta_tags(origin: str, route: Route, head: Head, texts: Mapping[str, str]) -> Sequence[str]:
    branding = active_branding()
    title = f"{head.title} · {branding.name}" if head.title else branding.name
    canonical_url = _link(origin, route.language, route.path)
    preview_title = head.title or branding.name
    if head.is_cancelled:
        preview_title = f"{texts['event.cancelled']} · {preview_title}"
    logo_url = f"{origin}/icon-512.png?v={branding.version}"
    properties = {
        "og:site_name": branding.name,
        "og:type": head.kind,
        "og:title": preview_title,
        "og:description": head.summary,
        "og:url": canonical_url,
        "og:image": head.picture or (logo_url if branding.logo else ""),
        **(WIDE_PICTURE_SIZE if head.is_picture_wide else {}),
    }
    card = "summary_large_image" if head.is_picture_wide else "summary"
    return [
        f"<title>{escape(title)}</title>",
        f'<meta name="description" content="{escape(head.summary)}">',
        *(
            f'<meta property="{key}" content="{escape(text)}">'
            for key, text in properties.items()
            if text
        ),
        f'<meta name="twitter:card" content="{card}">',
        f'<link rel="canonical" href="{escape(canonical_url)}">',
        *(['<meta name="robots" content="noindex">'] if head.is_unlisted else []),
        *(
            _alternate(language, _link(origin, language, route.path))
            for language in branding.languages
        ),
        _alternate("x-default", _link(origin, branding.default_language, route.path)),
        *([_json_ld(head.data)] if head.data else []),
    ]


def _link(origin: str, language: str, path: str) -> str:
    return f"{origin}/{language}/{path}".rstrip("/")


def _alternate(language: str, link: str) -> str:
    return f'<link rel="alternate" hreflang="{language}" href="{escape(link)}">'


def _json_ld(data: Mapping[str, Any]) -> str:
    """Return a JSON-LD script element for search engines."""
    text = json.dumps({"@context": "https://schema.org", **data}, ensure_ascii=False)
    return f'<script type="application/ld+json">{_escape_json(text)}</script>'


def _embedded_response(path: str, text: str) -> str:
    """Return a script element that embeds an API response for the web app to read."""
    content = _escape_json(text)
    return f'<script type="application/json" data-path="{escape(path)}">{content}</script>'


def _escape_json(text: str) -> str:
    """Escape ``<`` in JSON, so that user text cannot close the script element."""
    return text.replace("<", r"\u003c")
