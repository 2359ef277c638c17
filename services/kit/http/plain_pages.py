"""Small HTML pages that links in emails open. They work without JavaScript and without the app."""

from collections.abc import Callable
from html import escape

from litestar import MediaType, Response

from services.contracts.branding import active_branding, first_language
from services.contracts.errors import NotFoundError
from services.kit.http.app import AnyRequest

# A page loads no external resources and may post only to this server.
HEADERS = {
    "Content-Security-Policy": "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'",
    "Referrer-Policy": "no-referrer",
}
STYLE = (
    ":root{color-scheme:light dark;font:1.1rem/1.5 system-ui}"
    "body{max-width:30rem;margin:20vh auto;padding:0 1rem;text-align:center}"
    "button{font:inherit;font-weight:600;padding:.7rem 1.4rem;border:1px solid transparent;"
    "border-radius:.5rem;background:CanvasText;color:Canvas;cursor:pointer}"
)


def plain_page(language: str, *, text: str = "", button: str = "") -> Response[str]:
    """Return a page with a text, and with a button that posts to the page's own URL."""
    paragraph = f"<p>{escape(text)}</p>" if text else ""
    form = f'<form method="post"><button>{escape(button)}</button></form>' if button else ""
    name = escape(active_branding().name)
    page = (
        f'<!doctype html><html lang="{escape(language)}"><meta charset="utf-8">'
        f'<meta name="viewport" content="width=device-width"><title>{name}</title>'
        f"<style>{STYLE}</style><body><h1>{name}</h1>{paragraph}{form}</body></html>"
    )
    return Response(page, headers=HEADERS, media_type=MediaType.HTML)


def broken_link_page(
    request: AnyRequest, error: NotFoundError, text: Callable[[str], str]
) -> Response[str]:
    """Return a 404 page with `text(language)` for a browser. Raise the error for other clients."""
    if MediaType.HTML not in request.headers.get("accept", ""):
        raise error
    language = first_language(request.headers.get("accept-language", ""))
    page = plain_page(language, text=text(language))
    page.status_code = 404
    return page
