"""Sets up the demo organizations' seller details and payout accounts."""

from typing import Literal

import msgspec

from services.seed.api import Api, SeedError, Session
from services.seed.demo_accounts import DemoAccount


class PaymentSettings(msgspec.Struct, frozen=True, rename="camel"):
    """The part of the installation's payment settings that the seed depends on."""

    payout_mode: Literal["none", "manual", "connect"]
    currencies: list[str]
    requires_seller_approval: bool = False

    def currency_or_default(self, currency: str) -> str:
        """Return the currency if the installation settles in it, and otherwise its first one."""
        return currency if currency in self.currencies else self.currencies[0]


async def load_settings(api: Api) -> PaymentSettings:
    """Fetch the installation's payment settings."""
    response = await api.call("GET", "ticketing/payment-settings", expected={200})
    return msgspec.json.decode(response.content, type=PaymentSettings)


async def set_up(
    api: Api, settings: PaymentSettings, account: DemoAccount, session: Session
) -> bool:
    """Store missing seller details, and complete the payout onboarding if it is required.

    Returns:
        Whether the organization can create paid ticket types. The seed can complete only the
        onboarding of the simulated provider.

    Raises:
        SeedError: the simulated onboarding did not activate the account.
    """
    if account.seller is None or settings.payout_mode == "none":
        return True
    path = f"ticketing/organizations/{session.id}/seller"
    seller = await api.get(path, session)
    if not seller.get("details"):
        details = {
            "legalName": account.seller.legal_name,
            "address": account.seller.address,
            "country": account.seller.country,
            "vatNumber": account.seller.vat_number,
            "email": account.email,
        }
        headers = await api.stepped_up(session)
        await api.call("PUT", path, json=details, headers=headers, expected={200})
    state = seller.get("accountState", "none")
    if settings.payout_mode == "manual" or state == "active":
        return True
    if state not in {"none", "onboarding"}:  # A demo user has restricted or closed the account.
        return False
    onboarding = await api.call(
        "POST",
        f"{path}/onboarding",
        json={"returnUrl": f"{api.gateway}/"},
        headers=await api.stepped_up(session),
        expected={200, 201},
    )
    if not await api.submit_simulator_page(onboarding.json()["url"], "complete"):
        return False
    # Only this request makes ticketing fetch the account's new state.
    if (await api.get(path, session)).get("accountState") != "active":
        raise SeedError(f"the payout account of {account.username} is not active after onboarding")
    return True
