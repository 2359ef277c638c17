"""The fictional members and organizations of the demo data."""

from pathlib import Path
from typing import Literal

import msgspec

DATA_DIRECTORY = Path(__file__).with_name("data")
PASSWORD = "notteBuona24!"  # noqa: S105 - the demo accounts' password is public


class Seller(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An organization's details on receipts, and the terms of all its ticket sales.

    Attributes:
        vat_rate: the VAT in percent that its prices include.
        passes_fee: whether buyers pay the platform fee on top of the price.
        refund_policy: the percentage refunded, keyed by the deadline in hours before the start.
    """

    legal_name: str
    address: str
    country: str
    vat_number: str
    vat_rate: int
    passes_fee: bool = False
    refund_policy: dict[int, int] = {}


class DemoAccount(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A demo account. `logo` and `palette` select its picture, and `follows` lists usernames."""

    username: str
    role: Literal["member", "organization"]
    name: str
    language: str
    bio: str
    palette: str
    logo: str = "initials"
    interests: tuple[str, ...] = ()
    follows: tuple[str, ...] = ()
    birth_year: int = 0
    seller: Seller | None = None

    @property
    def email(self) -> str:
        """The account's email address, derived from the username."""
        return f"{self.username}@example.com"


ACCOUNTS = {
    account.username: account
    for account in msgspec.yaml.decode(
        (DATA_DIRECTORY / "accounts.yaml").read_bytes(), type=list[DemoAccount]
    )
}
MEMBERS = [account for account in ACCOUNTS.values() if account.role == "member"]
ORGANIZATIONS = [account for account in ACCOUNTS.values() if account.role == "organization"]
