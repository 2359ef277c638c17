"""The public ``/legal.json`` and ``/.well-known/security.txt`` routes."""

from litestar import MediaType, Router, get
from litestar.di import NamedDependency
from litestar.params import FromQuery

from services.frontend.application.legal import Legal
from services.frontend.domain.legal import LegalTexts
from services.kit.http import app


@get("/legal.json", response_headers={"Cache-Control": "public, max-age=60"}, sync_to_thread=True)
def legal_texts(legal: NamedDependency[Legal], language: FromQuery[str] = "") -> LegalTexts:
    """Return the installation's legal texts and contact address."""
    return legal.texts(language)


@get("/.well-known/security.txt", media_type=MediaType.TEXT, sync_to_thread=False)
def security_txt(legal: NamedDependency[Legal]) -> str:
    """Return the contact for vulnerability reports."""
    return legal.security_txt()


def legal_router(legal: Legal) -> Router:
    """Build the router of the legal texts."""
    return Router(
        "/", route_handlers=[legal_texts, security_txt], dependencies={"legal": app.provided(legal)}
    )
