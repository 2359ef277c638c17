"""Where users can be written to, for other services: asked for each mail, so that none keeps it."""

from dataclasses import dataclass

from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError
from services.users.application.ports import Accounts, Users


@dataclass(frozen=True)
class Contacts:
    """Addresses as Keycloak has them, and languages as profiles do."""

    users: Users
    accounts: Accounts

    async def get(self, user_id: str) -> Contact:
        """Return where a user can be written to.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: Keycloak does not answer.
        """
        user = await self.users.get(user_id)
        account = await self.accounts.by_user_id(user_id)
        if user is None or account is None:
            raise NotFoundError("no such user")
        return Contact(account.email, account.is_verified, user.account.language)
