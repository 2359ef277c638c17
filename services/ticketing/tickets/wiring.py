"""Wires the reading, signing and printing of tickets."""

from dataclasses import dataclass

import httpx

from services.ticketing.core.wiring import Core, Feature
from services.ticketing.settings import TicketingSettings
from services.ticketing.tickets.application import (
    EntryRulesSource,
    GateNames,
    TicketUseCases,
    Wallet,
)
from services.ticketing.tickets.gateways.flyers import HttpFlyers
from services.ticketing.tickets.gateways.printer import TicketPrinter
from services.ticketing.tickets.http import Dependencies
from services.ticketing.tickets.http.urls import SignedTicketUrls
from services.ticketing.tickets.storage.keys import TicketKeys
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes


@dataclass(frozen=True, kw_only=True)
class Tickets:
    """The tickets feature, and the objects that other features use."""

    feature: Feature
    keys: TicketKeys
    revoked_codes: RevokedTicketCodes
    use_cases: TicketUseCases
    flyers: HttpFlyers


def build(
    core: Core,
    *,
    http_client: httpx.AsyncClient,
    gate_names: GateNames,
    entry_rules: EntryRulesSource,
) -> Tickets:
    """Build the use cases that list and print tickets, and the keys that sign them."""
    settings = core.settings
    keys = TicketKeys(core.database, clock=core.clock)
    revoked_codes = RevokedTicketCodes(core.database, keys)
    flyers = HttpFlyers(media_url=settings.media_url, client=http_client)
    printer = TicketPrinter(
        pdf_printer=core.pdf_printer,
        is_simulated=settings.is_simulated,
        flyers=flyers,
    )
    tickets = TicketUseCases(
        events=core.events,
        users=core.users,
        orders=core.orders,
        gate_names=gate_names,
        entry_rules=entry_rules,
        printer=printer,
        wallet=_build_wallet(settings),
        keys=keys,
        ticket_urls=SignedTicketUrls(settings.app_url, keys),
        restrictions=core.restrictions,
        clock=core.clock,
    )
    return Tickets(
        feature=Feature(
            dependencies=Dependencies(tickets=tickets),
            prepare=[keys.prepare],
            jobs={"ticket keys": keys.renew},
            reapply_revocations=[revoked_codes.reapply, revoked_codes.skip_lost_generations],
        ),
        keys=keys,
        revoked_codes=revoked_codes,
        use_cases=tickets,
        flyers=flyers,
    )


def _build_wallet(settings: TicketingSettings) -> Wallet | None:
    if not settings.wallet_certificate:
        return None
    from services.ticketing.tickets.gateways import apple_wallet  # noqa: PLC0415 - saves 4 MiB

    return apple_wallet.AppleWallet(
        settings.wallet_certificate, settings.wallet_key, simulated=settings.is_simulated
    )
