"""What tickets are made into: PDF always, passes where the product has a certificate for them."""

from typing import TypedDict

from services.ticketing.application.tickets import Printer, Wallet
from services.ticketing.gateways.pdf_printer import PdfPrinter
from services.ticketing.gateways.provider import TicketingSettings


class Documents(TypedDict):
    """Who makes them."""

    printer: Printer
    wallet: Wallet | None


def documents(settings: TicketingSettings) -> Documents:
    """Return who makes them; each says so where payments are simulated.

    Raises:
        SettingsError: the certificate cannot sign passes.
    """
    simulated = settings.payments_provider == "simulated"
    wallet = None
    if settings.wallet_certificate:
        from services.ticketing.gateways.apple_wallet import AppleWallet  # noqa: PLC0415 - 4 MiB

        wallet = AppleWallet(settings.wallet_certificate, settings.wallet_key, simulated=simulated)
    return Documents(printer=PdfPrinter(simulated=simulated), wallet=wallet)
