"""Sellers: the legal details, payout account and debt of an organization."""

import re
from collections.abc import Mapping
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError

AccountState = Literal["none", "onboarding", "active", "restricted", "closed"]
# What the provider reports. "incomplete" means that information is missing or under review.
AccountStatus = Literal["incomplete", "active", "rejected", "closed"]
MAX_NAME: Final = 200
MAX_ADDRESS: Final = 300
MAX_EMAIL: Final = 254
MAX_VAT_NUMBER: Final = 30


class SellerDetails(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The seller as printed on receipts. `country` is an ISO 3166-1 alpha-2 code."""

    legal_name: str
    address: str = ""
    country: str = ""
    email: str = ""
    vat_number: str = ""

    def validated(self) -> "SellerDetails":
        """Return a copy with validated and trimmed values.

        Raises:
            InvalidError: a field is invalid.
        """
        if not re.fullmatch(r"[A-Z]{2}", self.country):
            raise InvalidError("country: expected a two-letter code such as IT", field="country")
        email = texts.plain("email", self.email, MAX_EMAIL)
        if not texts.EMAIL.fullmatch(email):
            raise InvalidError("email: expected an email address", field="email")
        vat_number = self.vat_number and texts.plain("vatNumber", self.vat_number, MAX_VAT_NUMBER)
        return SellerDetails(
            legal_name=texts.line("legalName", self.legal_name, MAX_NAME),
            address=texts.line("address", self.address, MAX_ADDRESS),
            country=self.country,
            email=email,
            vat_number=vat_number,
        )


class Seller(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An organization that sells tickets.

    A seller has its own ID, so that its receipts and payouts outlive the user account.

    Args:
        user_id: the organization's user ID. It is empty after the account has been deleted.
        account_id: the ID of the connected account at the payment provider.
        debts: what the seller owes after refunding money that was paid out, in minor units by
            currency.
    """

    id: str
    user_id: str = ""
    details: SellerDetails | None = None
    account_id: str = ""
    account_state: AccountState = "none"
    debts: Mapping[str, int] = {}

    def with_account_status(self, status: AccountStatus) -> "Seller":
        """Return a copy whose account state follows from the provider's status."""
        if status in {"active", "closed"}:
            return replace(self, account_state=status)
        is_onboarding = status == "incomplete" and self.account_state == "onboarding"
        return replace(self, account_state="onboarding" if is_onboarding else "restricted")

    def debt(self, currency: str) -> int:
        """Return the debt in one currency, in minor units."""
        return self.debts.get(currency, 0)

    def with_added_debt(self, currency: str, amount: int) -> "Seller":
        """Return a copy with a higher debt, or a lower one if `amount` is negative."""
        return replace(self, debts={**self.debts, currency: self.debt(currency) + amount})
