"""Which payment provider is used: the resource says it, by address and keys."""

from typing import Annotated, Literal

import msgspec

from services.kit.database_context import DatabaseSettings
from services.kit.runtime.settings import SettingsError, Url
from services.ticketing.gateways.stripe import StripePayments

LIVE_KEYS = ("sk_live_", "rk_live_")


class TicketingSettings(DatabaseSettings, frozen=True, kw_only=True):
    """What ticketing needs besides."""

    payments_provider: Literal["stripe", "simulated", "none"] = "none"
    payments_url: Annotated[
        str,
        msgspec.Meta(pattern="^(https?://.*)?$", description="Of the simulation."),
    ] = ""
    payments_secret_key: str = ""
    payments_webhook_secret: str = ""
    events_url: Url
    require_verified_email: bool = True
    wallet_certificate: str = ""
    wallet_key: str = ""


def provider(settings: TicketingSettings) -> StripePayments | None:
    """Return what takes the money, ``None`` where tickets are good at once and unpaid.

    Raises:
        SettingsError: a key is missing, or the simulation would get one that moves real money.
    """
    if settings.payments_provider == "none":
        return None
    key = settings.payments_secret_key
    is_simulated = settings.payments_provider == "simulated"
    if not key or not settings.payments_webhook_secret:
        raise SettingsError("PAYMENTS_SECRET_KEY, PAYMENTS_WEBHOOK_SECRET: expected both")
    if is_simulated and (key.startswith(LIVE_KEYS) or not settings.payments_url):
        words = "the simulation needs an address, and takes no live key"
        raise SettingsError(f"PAYMENTS_URL, PAYMENTS_SECRET_KEY: {words}")
    url = settings.payments_url if is_simulated else ""
    return StripePayments(key, settings.payments_webhook_secret, url)
