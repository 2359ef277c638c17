"""Looks up email recipients for other services, so that they need not store email addresses."""

from dataclasses import dataclass

from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError
from services.users.application.ports import Accounts, Users


@dataclass(frozen=True)
class Contacts:
    """Combines a user's email address from Keycloak with the language from the profile."""

    users: Users
    accounts: Accounts

    async def get(self, user_id: str) -> Contact:
        """Return a user's email address, its verification status and the user's language.

        Raises:
            NotFoundError: the user does not exist.
            UnavailableError: Keycloak is unreachable.
        """
        user = await self.users.get(user_id)
        account = await self.accounts.find_by_user_id(user_id)
        if user is None or account is None:
            raise NotFoundError("no such user")
        return Contact(account.email, account.is_verified, user.account.language)
