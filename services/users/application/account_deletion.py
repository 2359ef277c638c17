"""Account deletion: profile and message in one transaction, then the account at Keycloak."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.messages import UserDeleted, UserErased
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users.application.ports import REMOVAL, Accounts, Users
from services.users.application.profiles import check_session
from services.users.application.receipts import Receipts
from services.users.application.throttle import Throttle

REMOVED = {"profiles": 1, "sign-in accounts": 1}


@dataclass(frozen=True, kw_only=True)
class ProfileDeletion:
    """What ends with a profile, in one transaction; Keycloak need not be there."""

    users: Users
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    receipts: Receipts
    throttle: Throttle

    async def delete_profile(self, user_id: str, account: str = "") -> str:
        """Delete a profile, have all else follow, and return the receipt's id.

        Args:
            user_id: whose.
            account: its id at Keycloak, empty where only Keycloak can tell, or has it no more.

        Raises:
            NotFoundError: nobody has this id.
        """

        async def work() -> str:
            user = await self.users.get(user_id)
            if user is None:
                raise NotFoundError("no such user")
            await self.users.remove(user_id)
            await self.throttle.forget(user_id)
            await self.intents.open(REMOVAL, user_id, account=account)
            await self.outbox.append(UserDeleted(id=user_id), key=user_id, version=user.version + 1)
            return await self.receipts.open(user_id)

        return await self.transaction(work)


@dataclass(frozen=True, kw_only=True)
class AccountDeletion(ProfileDeletion):
    """The use cases, on ports."""

    accounts: Accounts

    async def delete(self, caller: Identity, user_id: str) -> str:
        """Delete an account and return its receipt's id; Keycloak, if away, follows later.

        Raises:
            ForbiddenError, NotFoundError: as they say.
            UnauthenticatedError: the caller's session has ended.
            UnavailableError: Keycloak cannot tell whether it has.
        """
        caller.check_self(user_id)
        if await self.users.get(user_id) is None:
            raise NotFoundError("no such user")
        await check_session(self.accounts, caller)
        receipt = await self.delete_profile(user_id, caller.subject)
        with suppress(UnavailableError):
            await self.recover(user_id, {"account": caller.subject})
        return receipt

    async def recover(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Delete the account at Keycloak and report it; safe to run again."""
        account = intent_data["account"]
        if not account:
            known = await self.accounts.by_user_id(user_id)
            account = known.subject if known else ""
        if account:
            await self.accounts.remove(account)

        async def work() -> None:
            await self.receipts.collect(
                UserErased(user_id=user_id, service="users", removed=REMOVED)
            )
            await self.intents.close(REMOVAL, user_id)

        await self.transaction(work)
