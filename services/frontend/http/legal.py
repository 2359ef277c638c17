"""The public ``/legal.json`` route."""

from litestar import Router, get
from litestar.di import NamedDependency
from litestar.params import FromQuery

from services.contracts.languages import DEFAULT_LANGUAGE
from services.frontend.application.legal import Legal
from services.frontend.domain.legal import LegalTexts
from services.kit.http import app


@get("/legal.json", response_headers={"Cache-Control": "public, max-age=60"}, sync_to_thread=True)
def legal_texts(
    legal: NamedDependency[Legal], language: FromQuery[str] = DEFAULT_LANGUAGE
) -> LegalTexts:
    """Return the installation's legal texts and contact address."""
    return legal.texts(language)


def legal_router(legal: Legal) -> Router:
    """Build the router of the legal texts."""
    return Router("/", route_handlers=[legal_texts], dependencies={"legal": app.provided(legal)})
