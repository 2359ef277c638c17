"""The interactive page of a service's API: Swagger UI, served from its package's files here.

Requests go to the address that the page came from, whatever the gateway calls it; who signs in on
the page stays signed in on it. Nothing is loaded from another host, which the page's policy holds.
"""

import functools
import gzip
import hashlib
from collections.abc import Mapping
from html import escape
from importlib import util
from pathlib import Path
from typing import NamedTuple

from services.contracts.errors import NotFoundError

PACKAGE = "drf_spectacular_sidecar"
FOLDER = Path("static") / PACKAGE / "swagger-ui-dist"
OWN = Path(__file__).parent
# Swagger UI sets styles on elements and draws its icons from data addresses.
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data: blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'"
)
PAGE_HEADERS = {"Content-Security-Policy": POLICY, "Cache-Control": "no-cache"}
# By name, so that nothing else of the package can be asked for.
_MEDIA_TYPES = {
    "swagger-ui.css": "text/css",
    "swagger-ui-bundle.js": "text/javascript",
    "favicon-32x32.png": "image/png",
    "docs.css": "text/css",
    "docs.js": "text/javascript",
}


class Asset(NamedTuple):
    """A file of the page, as it is and compressed, by coding."""

    content: bytes
    media_type: str
    etag: str
    coded: Mapping[str, bytes]


def page(title: str, summary: str, root: str = "") -> str:
    """Return the page; its addresses are relative, so that it works below any prefix.

    Args:
        title: of the API.
        summary: what the service does.
        root: the way from the page to where `docs` is, empty or ``../``.
    """
    return (
        "<!doctype html><html lang=en><head><meta charset=utf-8>"
        "<meta name=viewport content='width=device-width, initial-scale=1'>"
        f"<title>{escape(title)}</title><link rel=icon href='{root}docs/favicon-32x32.png'>"
        f"<link rel=stylesheet href='{root}docs/swagger-ui.css'>"
        f"<link rel=stylesheet href='{root}docs/docs.css'>"
        f"<script defer src='{root}docs/swagger-ui-bundle.js'></script>"
        f"<script defer src='{root}docs/docs.js'></script></head>"
        f"<body><div id=viewer></div><noscript><h1>{escape(title)}</h1><p>{escape(summary)}</p>"
        f"<p>This page needs scripts; <a href='{root}openapi.json'>the OpenAPI document</a> does "
        "not.</p></noscript></body></html>"
    )


@functools.lru_cache(maxsize=len(_MEDIA_TYPES))
def asset(name: str) -> Asset:
    """Return a file of the page.

    Raises:
        NotFoundError: the page has no such file.
    """
    if name not in _MEDIA_TYPES:
        raise NotFoundError("no such page")
    folder = OWN if name.startswith("docs.") else _package()
    content = (folder / name).read_bytes()
    etag = hashlib.sha256(content).hexdigest()[:32]
    coded = {"gzip": gzip.compress(content, mtime=0)}
    return Asset(content, _MEDIA_TYPES[name], f'"{etag}"', coded)


def _package() -> Path:
    """Return the folder of the viewer's files; the package itself is made for Django."""
    found = util.find_spec(PACKAGE)
    if found is None or found.origin is None:
        raise NotFoundError("the viewer is not installed")
    return Path(found.origin).parent / FOLDER
