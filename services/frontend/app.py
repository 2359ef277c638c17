"""Wires the web service."""

from functools import partial

import httpx

from services.frontend import domain
from services.frontend.application import Pages
from services.frontend.domain import MapSource
from services.frontend.gateways import HttpSubjects, keep_probing
from services.frontend.http import build_app
from services.frontend.storage import BuiltApp
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier
from services.kit.runtime import http_client
from services.kit.runtime.health import Health
from services.kit.runtime.settings import CallerSettings, TileUrl, Url
from services.kit.service import Service
from services.sale_health.application import SaleNights
from services.sale_health.gateways import HttpPrometheus
from services.sale_health.http import router


class Settings(CallerSettings, frozen=True, kw_only=True):
    """What web needs besides; `consoles` are `name=address`, with spaces between them."""

    events_url: Url
    users_url: Url
    map_tiles: TileUrl = ""
    map_attribution: str = ""
    prometheus_url: Url = ""
    prometheus_namespace: str = ""
    probe_url: Url = ""
    consoles: str = ""


def sale_nights(settings: Settings, client: httpx.AsyncClient) -> SaleNights:
    """Return what tells how tonight's sale goes."""
    place = settings.prometheus_url
    namespace = settings.prometheus_namespace
    consoles = dict(one.split("=", 1) for one in settings.consoles.split())
    watcher = HttpPrometheus(place, namespace, client) if place else None
    return SaleNights(watcher=watcher, consoles=consoles)


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    source = MapSource(settings.map_tiles, settings.map_attribution)
    app = BuiltApp()
    client = http_client.new_client("frontend")
    pages = Pages(
        shell=domain.with_map(app.shell, source),
        summaries=app.summaries,
        scripts=app.scripts,
        origin=f"{settings.public_scheme}://{settings.host}",
        subjects=HttpSubjects(settings.events_url, settings.users_url, client),
    )
    # Pages are served whether or not others answer.
    health = Health("frontend", {})
    site = build_app(app, pages, health, source.host, [router(sale_nights(settings, client))])
    asks_keycloak = http_client.new_client("frontend", settings.keycloak_ca_file)
    keys = SigningKeys(settings.realm_url, asks_keycloak)
    issuer = settings.token_issuer
    site.state.verifier = TokenVerifier(keys, issuer=issuer, audience=settings.token_audience)
    first = {"keys": keys.keep_fresh}
    close = [client.aclose, asks_keycloak.aclose]
    jobs = {"probe": partial(keep_probing, url, client)} if (url := settings.probe_url) else {}
    return Service(
        name="frontend", app=site, health=health, first_jobs=first, jobs=jobs, close=close
    )
