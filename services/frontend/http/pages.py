"""HTTP routes for the web app's static files, HTML pages, robots.txt and sitemap."""

import base64
import gzip
import hashlib
import re
from collections.abc import Sequence
from http import HTTPStatus
from typing import Final
from urllib.parse import quote

from litestar import Litestar, MediaType, Response, Router, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.branding import active_branding, first_language
from services.contracts.errors import NotFoundError
from services.frontend.application.pages import Files, Forwarded, Moved, Pages
from services.frontend.domain.pages import parse_route
from services.kit.http import app
from services.kit.http.app import AnyRequest
from services.kit.http.error_responses import exception_handler, plain_text
from services.kit.runtime.health import Health

# The Content Security Policy allows only same-origin scripts and styles. Images may also use data:
# and blob: URLs, because pictures are previewed before they are uploaded.
POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; "
    "img-src 'self' data: blob:; connect-src 'self'; manifest-src 'self'; worker-src 'self'; "
    "media-src 'self' blob:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
)
PAGE_HEADERS: Final = {
    "Referrer-Policy": "strict-origin-when-cross-origin",
    "Permissions-Policy": "camera=(self), geolocation=(self), microphone=()",
    "Cache-Control": "no-cache",
    "Vary": "Accept-Encoding, Accept-Language, Cookie",
}
ASSETS: Final = "assets/"
IMMUTABLE: Final = "public, max-age=31536000, immutable"
THEME_COOKIE: Final = "theme"
LANGUAGE_COOKIE: Final = "language"
# Crawlers need the pictures and the API requests of public pages to render them. Some crawlers
# apply the first matching rule and others the longest, so the more specific rules come first.
CRAWLER_RULES: Final = (
    "Disallow: /api/events/calendar/",
    "Disallow: /api/users/search",
    "Disallow: /api/interactions/events/*/views",
    "Allow: /api/media/",
    "Allow: /api/events/",
    "Allow: /api/users/",
    "Allow: /api/interactions/",
    "Allow: /api/ticketing/events/",
    "Allow: /api/ticketing/organizations/",
    "Allow: /api/ticketing/payment-settings",
    "Disallow: /api/",
)


@get("/robots.txt", media_type=MediaType.TEXT, sync_to_thread=False)
def robots(pages: NamedDependency[Pages]) -> str:
    """Return robots.txt."""
    lines = ["User-agent: *", *CRAWLER_RULES, f"Sitemap: {pages.origin}/sitemap.xml"]
    return "".join(f"{line}\n" for line in lines)


@get("/sitemap.xml", media_type=MediaType.XML)
async def sitemap(pages: NamedDependency[Pages]) -> bytes:
    """Return the XML sitemap."""
    return await pages.sitemap()


@get("/")
async def home_page(
    request: AnyRequest,
    files: NamedDependency[Files],
    pages: NamedDependency[Pages],
    policy: NamedDependency[str],
) -> Response[bytes]:
    """Return the home page."""
    return await read(request, "", files, pages, policy)


@get("/{path:path}")
async def file_or_page(
    request: AnyRequest,
    path: FromPath[str],
    files: NamedDependency[Files],
    pages: NamedDependency[Pages],
    policy: NamedDependency[str],
) -> Response[bytes]:
    """Return the static file or HTML page at a path."""
    return await read(request, path.strip("/"), files, pages, policy)


async def read(
    request: AnyRequest, path: str, files: Files, pages: Pages, policy: str
) -> Response[bytes]:
    """Build the response for a static file or an HTML page.

    Raises:
        NotFoundError: the path names a missing file. Browsers must not get HTML for a script.
    """
    file = files.get(path)
    if file is not None:
        cache_control = IMMUTABLE if path.startswith(ASSETS) else "no-cache"
        response = app.file_response(request, file, cache_control)
        # A web worker uses the CSP header of its own script, not the page's header.
        response.headers["Content-Security-Policy"] = policy
        return response
    if path.startswith(ASSETS) or "." in path.rpartition("/")[2]:
        raise NotFoundError("no such file")
    saved_language = app.cookie(request, LANGUAGE_COOKIE) or ""
    language = first_language(f"{saved_language},{request.headers.get('accept-language', '')}")
    query = request.scope["query_string"].decode("latin-1")
    route = parse_route(path, language, query)
    if route.language not in active_branding().languages:
        # Bookmarks and sent emails outlive the choice of languages.
        return _redirect(
            request, f"/{language}{path.removeprefix(route.language)}", HTTPStatus.FOUND
        )
    page = await pages.page(route, app.cookie(request, THEME_COOKIE) or "")
    if isinstance(page, Moved):
        return _redirect(request, f"/{path.rpartition('/')[0]}/{page.slug}")
    if isinstance(page, Forwarded):
        prefix = path.removesuffix(route.path).rstrip("/")
        return _redirect(
            request, f"/{prefix}{page.path}" if prefix else page.path, HTTPStatus.FOUND
        )
    status = HTTPStatus.OK if page.exists else HTTPStatus.NOT_FOUND
    headers = {**PAGE_HEADERS, "Content-Security-Policy": policy}
    content = page.html.encode()
    if "gzip" in request.headers.get("accept-encoding", ""):
        headers["Content-Encoding"] = "gzip"
        content = gzip.compress(content, 1)
    return Response(content, status_code=status, media_type=MediaType.HTML, headers=headers)


def _redirect(
    request: AnyRequest, path: str, status: HTTPStatus = HTTPStatus.MOVED_PERMANENTLY
) -> Response[bytes]:
    """Redirect to a path, keeping the query string."""
    location = quote(path, safe="/@")
    if query := request.scope["query_string"]:
        location += f"?{quote(query, safe='%&=+')}"
    # A cached redirect would loop if an event got an earlier title, and with it its slug, back.
    headers = {"Location": location, "Cache-Control": "no-store"}
    return Response(b"", status_code=status, media_type=MediaType.TEXT, headers=headers)


def policy_with_tiles(tile_origins: str) -> str:
    """Return the Content Security Policy, extended to allow the map's origins, if any."""
    directive = "connect-src 'self'"
    return POLICY.replace(directive, f"{directive} {tile_origins}") if tile_origins else POLICY


def with_inline_hashes(policy: str, shell: str) -> str:
    """Add the hashes of the shell's inline scripts and styles to a Content Security Policy."""
    for tag in ("script", "style"):
        directive = f"{tag}-src 'self'"
        for source in re.findall(f"<{tag}>(.*?)</{tag}>", shell, re.DOTALL):
            digest = base64.b64encode(hashlib.sha256(source.encode()).digest()).decode()
            policy = policy.replace(directive, f"{directive} 'sha256-{digest}'")
    return policy


def build_app(
    files: Files,
    pages: Pages,
    health: Health,
    tile_origins: str = "",
    extra_routers: Sequence[Router] = (),
) -> Litestar:
    """Build the frontend's Litestar application."""
    policy = with_inline_hashes(policy_with_tiles(tile_origins), pages.shell)
    litestar_app = Litestar(
        route_handlers=[*app.PROBES, robots, sitemap, *extra_routers, home_page, file_or_page],
        dependencies={
            "files": app.provided(files),
            "pages": app.provided(pages),
            "policy": app.provided(policy),
        },
        exception_handlers={Exception: exception_handler(plain_text)},
        openapi_config=None,
        logging_config=None,
    )
    litestar_app.state.health = health
    return litestar_app
