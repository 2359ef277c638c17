"""Wires the users service."""

from services.kit.database_context import PictureContext, PictureSettings
from services.kit.http.client_address import ProxyCount, TrustedProxies
from services.kit.runtime.settings import Peers, addresses
from services.kit.service import Service
from services.users import messaging
from services.users.application.exports import Exports
from services.users.application.profiles import Addresses
from services.users.application.receipts import Receipts
from services.users.application.throttle import Throttle
from services.users.application.use_cases import UseCases
from services.users.gateways.export_archive import ZipArchive
from services.users.gateways.keycloak import Keycloak
from services.users.gateways.personal_data_sources import HttpPeers
from services.users.http.api import API
from services.users.storage import (
    COLLECTION,
    INDEXES,
    MongoCounters,
    MongoReceipts,
    MongoResetRequests,
    MongoUsers,
)


class Settings(PictureSettings, frozen=True, kw_only=True):
    """What users needs besides."""

    peers: Peers
    trusted_hops: ProxyCount = 0
    send_verification: bool = True


def build(settings: Settings) -> Service:
    """Return the service; nothing is connected to yet."""
    context = PictureContext("users", settings)
    database = context.database
    tokens = context.tokens
    client = context.client
    users = MongoUsers(database)
    others = addresses(settings.peers)
    proxies = TrustedProxies(settings.trusted_hops)
    keycloak = Keycloak.of(context, settings)
    peers = HttpPeers(others, settings.media_url, tokens, client)
    use_cases = UseCases(
        {"users": users, **context.ports},
        accounts=keycloak,
        verifier=context.verifier,
        pictures=context.pictures,
        addresses=Addresses(settings.public_url("media"), settings.public_url("users")),
        throttle=Throttle(MongoCounters(database)),
        reset_requests=MongoResetRequests(database),
        exports=Exports(users=users, accounts=keycloak, peers=peers, archive=ZipArchive),
        receipts=Receipts(MongoReceipts(database), (context.name, *others)),
        verifies_new=settings.send_verification,
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, use_cases),
        export=use_cases.exports.export,
        dependencies={**vars(use_cases), "keys": context.keys, "trusted_proxies": proxies},
        checks={"keycloak": keycloak.ping},
        jobs=use_cases.passwords.jobs,
        indexes=INDEXES,
        recovery_handlers=use_cases.recovery_handlers(),
        cached={COLLECTION: ""},
    )
