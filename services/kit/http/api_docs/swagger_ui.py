"""The Swagger UI page that each service serves under ``/docs`` (ADR 19).

The service serves all assets itself. The Content Security Policy blocks other hosts.
"""

import functools
import gzip
import hashlib
from collections.abc import Mapping
from html import escape
from pathlib import Path
from typing import NamedTuple

from services.contracts.errors import NotFoundError

MODULE_DIR = Path(__file__).parent
# `make web` copies these files from the npm package swagger-ui-dist.
DIST_DIR = MODULE_DIR / "files"
# Swagger UI needs inline styles, and data URLs for its icons.
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data: blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'"
)
PAGE_HEADERS = {"Content-Security-Policy": POLICY, "Cache-Control": "no-cache"}
# The allowlist of files that can be requested, with their media types.
_MEDIA_TYPES = {
    "swagger-ui.css": "text/css",
    "swagger-ui-bundle.js": "text/javascript",
    "favicon-32x32.png": "image/png",
    "docs.css": "text/css",
    "docs.js": "text/javascript",
}


class Asset(NamedTuple):
    """A static file of the docs page. ``coded`` has compressed variants by content encoding."""

    content: bytes
    media_type: str
    etag: str
    coded: Mapping[str, bytes]


def page(title: str, summary: str, root: str = "") -> str:
    """Return the docs page's HTML. Its URLs are relative, so it works under any path prefix.

    Args:
        title: API title.
        summary: Short description of the service.
        root: Relative path from the page to the service root, either empty or ``../``.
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
    """Load a static file of the docs page.

    Raises:
        NotFoundError: The name is unknown, or `make web` has not copied the Swagger UI files.
    """
    if name not in _MEDIA_TYPES:
        raise NotFoundError("no such page")
    path = (MODULE_DIR if name.startswith("docs.") else DIST_DIR) / name
    if not path.is_file():
        raise NotFoundError("the viewer is not installed")
    content = path.read_bytes()
    etag = hashlib.sha256(content).hexdigest()[:32]
    coded = {"gzip": gzip.compress(content, mtime=0)}
    return Asset(content, _MEDIA_TYPES[name], f'"{etag}"', coded)
