"""The app's files and pages over HTTP."""

import base64
import gzip
import hashlib
import re
from collections.abc import Sequence
from http import HTTPStatus
from typing import Final
from xml.sax.saxutils import escape

from litestar import Litestar, MediaType, Response, Router, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import NotFoundError
from services.contracts.languages import first_language
from services.frontend import domain
from services.frontend.application import Files, Pages
from services.kit.http import app
from services.kit.http.app import AnyRequest
from services.kit.http.error_responses import exception_handler, plain_text
from services.kit.runtime.health import Health

# Scripts and styles from here alone. Pictures may be data: posters are cut to size on the page.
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
FOREVER: Final = "public, max-age=31536000, immutable"
THEME_COOKIE: Final = "theme"
LANGUAGE_COOKIE: Final = "language"


@get("/robots.txt", media_type=MediaType.TEXT, sync_to_thread=False)
def robots(pages: NamedDependency[Pages]) -> str:
    """Tell search engines what to read."""
    return f"User-agent: *\nDisallow: /api/\nSitemap: {pages.origin}/sitemap.xml\n"


@get("/sitemap.xml", media_type=MediaType.XML)
async def sitemap(pages: NamedDependency[Pages]) -> str:
    """List what search engines are to know."""
    links = "".join(f"<url><loc>{escape(one)}</loc></url>" for one in await pages.sitemap())
    return f'<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">{links}</urlset>'


@get("/")
async def first(
    request: AnyRequest,
    files: NamedDependency[Files],
    pages: NamedDependency[Pages],
    policy: NamedDependency[str],
) -> Response[bytes]:
    """Return the first page."""
    return await read(request, "", files, pages, policy)


@get("/{path:path}")
async def other(
    request: AnyRequest,
    path: FromPath[str],
    files: NamedDependency[Files],
    pages: NamedDependency[Pages],
    policy: NamedDependency[str],
) -> Response[bytes]:
    """Return a file, or the page at an address."""
    return await read(request, path.strip("/"), files, pages, policy)


async def read(
    request: AnyRequest, path: str, files: Files, pages: Pages, policy: str
) -> Response[bytes]:
    """Return what is at a path.

    Raises:
        NotFoundError: a file that is not there: a script must not get a page instead.
    """
    found = files.get(path)
    if found is not None:
        kept = FOREVER if path.startswith(ASSETS) else "no-cache"
        response = app.file_response(request, found, kept)
        # A worker has the policy of its own file, not that of the page.
        response.headers["Content-Security-Policy"] = POLICY
        return response
    if path.startswith(ASSETS) or "." in path.rpartition("/")[2]:
        raise NotFoundError("no such file")
    wanted = app.cookie(request, LANGUAGE_COOKIE) or request.headers.get("accept-language") or ""
    has_query = bool(request.scope["query_string"])
    where = domain.address(path, first_language(wanted), has_query=has_query)
    text, is_there = await pages.page(where, app.cookie(request, THEME_COOKIE) or "")
    status = HTTPStatus.OK if is_there else HTTPStatus.NOT_FOUND
    headers = {**PAGE_HEADERS, "Content-Security-Policy": policy}
    content = text.encode()
    if "gzip" in request.headers.get("accept-encoding", ""):
        headers["Content-Encoding"] = "gzip"
        content = gzip.compress(content, 1)
    return Response(content, status_code=status, media_type=MediaType.HTML, headers=headers)


def policy_with(tiles_host: str) -> str:
    """Return the pages' policy; the host of the map's tiles, if any, is all that it has more."""
    own = "connect-src 'self'"
    return POLICY.replace(own, f"{own} {tiles_host}") if tiles_host else POLICY


def with_inline_scripts(policy: str, shell: str) -> str:
    """Return a policy that permits the scripts inside the built page, by their hashes."""
    scripts = re.findall(r"<script>(.*?)</script>", shell, re.DOTALL)
    hashes = [base64.b64encode(hashlib.sha256(one.encode()).digest()).decode() for one in scripts]
    own = "script-src 'self'"
    return policy.replace(own, " ".join([own, *(f"'sha256-{one}'" for one in hashes)]))


def build_app(
    files: Files,
    pages: Pages,
    health: Health,
    tiles_host: str = "",
    beside: Sequence[Router] = (),
) -> Litestar:
    """Return the service's application; `beside` the pages there may be other routes."""
    policy = with_inline_scripts(policy_with(tiles_host), pages.shell)
    made = Litestar(
        route_handlers=[*app.PROBES, robots, sitemap, *beside, first, other],
        dependencies={
            "files": app.provided(files),
            "pages": app.provided(pages),
            "policy": app.provided(policy),
        },
        exception_handlers={Exception: exception_handler(plain_text)},
        openapi_config=None,
        logging_config=None,
    )
    made.state.health = health
    return made
