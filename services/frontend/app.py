"""Settings and dependency wiring of the frontend service."""

from functools import partial

import httpx

from services.frontend.application.legal import Legal
from services.frontend.application.pages import Pages
from services.frontend.application.sale_health import SaleHealthCheck
from services.frontend.domain.pages import MapSource, with_map
from services.frontend.gateways.page_data import HttpPageData
from services.frontend.gateways.probe import probe_periodically
from services.frontend.gateways.prometheus import HttpPrometheus
from services.frontend.http.legal import legal_router
from services.frontend.http.pages import build_app
from services.frontend.http.sale_health import router
from services.frontend.storage import BuiltApp, read_legal_translations
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier
from services.kit.runtime import http_client
from services.kit.runtime.health import Health
from services.kit.runtime.settings import CallerSettings, Origins, StyleUrl, Url
from services.kit.service import Service


class Settings(CallerSettings, frozen=True, kw_only=True):
    """Settings of the frontend service. `consoles` is a space-separated list of ``name=URL``."""

    events_url: Url
    users_url: Url
    ticketing_url: Url
    map_style: StyleUrl = ""
    map_dark_style: StyleUrl = ""
    map_extra_origins: Origins = ""
    prometheus_url: Url = ""
    prometheus_namespace: str = ""
    probe_url: Url = ""
    consoles: str = ""
    legal_directory: str = ""
    contact_email: str = ""


def build_sale_health_check(settings: Settings, client: httpx.AsyncClient) -> SaleHealthCheck:
    """Build the use case that reports the health of ticket sales."""
    url = settings.prometheus_url
    consoles = dict(entry.split("=", 1) for entry in settings.consoles.split())
    monitoring = HttpPrometheus(url, settings.prometheus_namespace, client) if url else None
    return SaleHealthCheck(monitoring=monitoring, consoles=consoles)


def build_legal(settings: Settings) -> Legal:
    """Build the use case that provides the legal texts."""
    return Legal(
        read_translations=partial(read_legal_translations, settings.legal_directory),
        contact_email=settings.contact_email,
    )


def build(settings: Settings) -> Service:
    """Build the frontend service without opening any connections."""
    map_source = MapSource(
        style=settings.map_style,
        dark_style=settings.map_dark_style,
        extra_origins=settings.map_extra_origins,
    )
    app = BuiltApp()
    client = http_client.new_client("frontend")
    origin = f"{settings.public_scheme}://{settings.host}"
    pages = Pages(
        shell=with_map(app.shell, map_source),
        texts=app.texts,
        scripts=app.scripts,
        origin=origin,
        page_data=HttpPageData(
            urls={
                "events": settings.events_url,
                "users": settings.users_url,
                "ticketing": settings.ticketing_url,
            },
            client=client,
            origin=origin,
        ),
    )
    # There are no readiness checks, because pages are served even if other services are down.
    health = Health("frontend", {})
    sale_health = build_sale_health_check(settings, client)
    site = build_app(
        files=app,
        pages=pages,
        health=health,
        tile_origins=map_source.origins,
        extra_routers=[router(sale_health), legal_router(build_legal(settings))],
    )
    keycloak_client = http_client.new_client("frontend", settings.keycloak_ca_file)
    keys = SigningKeys(settings.realm_url, keycloak_client)
    issuer = settings.token_issuer
    site.state.verifier = TokenVerifier(keys, issuer=issuer, audience=settings.token_audience)
    site.state.sessions = SessionCheck(settings.realm_url, keycloak_client)
    early_jobs = {"keys": keys.refresh_periodically}
    close = [client.aclose, keycloak_client.aclose]
    jobs = (
        {"probe": partial(probe_periodically, url, client)} if (url := settings.probe_url) else {}
    )
    return Service(
        name="frontend", app=site, health=health, early_jobs=early_jobs, jobs=jobs, close=close
    )
