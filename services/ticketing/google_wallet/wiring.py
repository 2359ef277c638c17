"""Wires Google Wallet."""

from functools import partial

from services.kit.runtime import http_client
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.google_wallet import storage
from services.ticketing.google_wallet.application import GooglePasses
from services.ticketing.google_wallet.gateways import GoogleWallet
from services.ticketing.google_wallet.http import Dependencies
from services.ticketing.tickets.application import TicketUseCases


def build(core: Core, *, tickets: TicketUseCases) -> Feature:
    """Build the use cases for passes. Without an issuer ID, no job runs."""
    settings = core.settings
    repository = storage.MongoPasses(core.database)
    # The service's shared client may trust only the CA of Keycloak.
    client = http_client.new_client("ticketing") if settings.google_wallet_issuer_id else None
    wallet = None
    if client is not None:
        wallet = GoogleWallet(
            settings.google_wallet_issuer_id,
            settings.google_wallet_key,
            app_url=settings.app_url,
            client=client,
            clock=core.clock,
        )
    passes = GooglePasses(
        wallet=wallet,
        passes=repository,
        tickets=tickets,
        events=core.events,
        orders=core.orders,
        clock=core.clock,
    )
    sync = partial(repository.poller.run, passes.sync_next)
    return Feature(
        dependencies=Dependencies(google_passes=passes),
        indexes=[storage.INDEXES],
        jobs={"google wallet": sync} if wallet else {},
        close=[client.aclose] if client else [],
        reapply_revocations=[repository.forget_digests],
    )
