"""The fictional members and organizations of the demo data."""

from pathlib import Path
from typing import Literal

import msgspec

DATA_DIRECTORY = Path(__file__).with_name("data")
PASSWORD = "notteBuona24!"  # noqa: S105 - the demo accounts' password is public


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
