"""The environment settings of the ticketing service."""

from typing import Annotated, Literal, Self

import msgspec

from services.kit.database_context import DatabaseSettings
from services.kit.http.client_address import ProxyCount
from services.kit.runtime.settings import Url

LIVE_KEYS = ("sk_live_", "rk_live_")


class TicketingSettings(DatabaseSettings, frozen=True, kw_only=True):
    """The environment settings of the ticketing service."""

    payments_provider: Literal["stripe", "simulated", "none"] = "none"
    payments_url: Annotated[
        str,
        msgspec.Meta(pattern="^(https?://.*)?$", description="URL of the payment simulator."),
    ] = ""
    payments_secret_key: str = ""
    payments_webhook_secret: str = ""
    payout_mode: Literal["manual", "connect"] = "manual"
    payout_delay_days: Annotated[int, msgspec.Meta(ge=0, le=90)] = 3
    payout_objection_hours: Annotated[int, msgspec.Meta(ge=0, le=336)] = 72
    payout_require_second_factor: bool = True
    payout_debt_limit: Annotated[int, msgspec.Meta(ge=0, le=1_000_000_000)] = 500
    platform_fee_percent: float = 0
    platform_fee_fixed: Annotated[
        str,
        msgspec.Meta(
            pattern=r"^([A-Z]{3}=\d+(\.\d+)?(,|$))*$", description="Such as EUR=0.37,USD=0.40."
        ),
    ] = ""
    settlement_currencies: Annotated[str, msgspec.Meta(description="Such as EUR,USD.")] = ""
    recovery_orphaned_payments: Literal["refund", "list"] = "refund"
    events_url: Url
    media_url: Url
    users_url: Url
    require_verified_email: bool = True
    require_seller_approval: bool = False
    sends_email: bool = True
    trusted_hops: ProxyCount = 0
    webhooks_allow_loopback: bool = False
    wallet_certificate: str = ""
    wallet_key: str = ""
    google_wallet_issuer_id: Annotated[str, msgspec.Meta(pattern="^[0-9]*$")] = ""
    google_wallet_key: str = ""

    def for_sandbox(self, run_id: str) -> Self:
        """Return settings that sell paid tickets in EUR, whatever the installation's provider.

        The run's ID is the webhook secret, so that the operator can report a payment.
        """
        return msgspec.structs.replace(
            self,
            payments_provider="stripe",
            payments_secret_key="sk_test_journey",  # noqa: S106 - never sent anywhere
            payments_webhook_secret=run_id,
            payout_mode="manual",
            payout_require_second_factor=False,
            platform_fee_percent=5,
            platform_fee_fixed="EUR=0.5",
            settlement_currencies="EUR",
            require_seller_approval=False,
            wallet_certificate="",
            wallet_key="",
            google_wallet_issuer_id="",
            google_wallet_key="",
        )

    @property
    def app_url(self) -> str:
        """The public URL of the web app."""
        return f"{self.public_scheme}://{self.host}"

    @property
    def is_simulated(self) -> bool:
        """Whether payments go to the payment simulator."""
        return self.payments_provider == "simulated"
