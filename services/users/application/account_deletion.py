"""Deletes an account: first the profile in MongoDB, then the Keycloak account."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from services.contracts.errors import NotFoundError
from services.contracts.messages import UserDeleted, UserErased
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users.application.models import REMOVAL
from services.users.application.ports import Accounts, ModerationData, SecurityData, TeamData, Users
from services.users.application.receipts import Receipts
from services.users.application.teams import record_departure
from services.users.application.throttle import Throttle

REMOVED = {"profiles": 1, "sign-in accounts": 1}


@dataclass(frozen=True, kw_only=True)
class ProfileDeletion:
    """Deletes a user's data from this service's database, without calling Keycloak."""

    users: Users
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    receipts: Receipts
    throttle: Throttle
    teams: TeamData
    security: Sequence[SecurityData]
    moderation: ModerationData

    async def delete_profile(self, user_id: str, subject: str = "") -> str:
        """Delete a profile and publish ``user.deleted`` atomically. Return the receipt ID.

        Also stores a recovery record, so that the Keycloak account is deleted even after a crash.

        Args:
            user_id: the user to delete.
            subject: Keycloak's account ID. If empty, it is looked up during recovery.

        Raises:
            NotFoundError: the user does not exist.
        """

        async def work() -> str:
            user = await self.users.get(user_id)
            if user is None:
                raise NotFoundError("no such user")
            await self.users.remove(user_id)
            for member in await self.teams.memberships(user_id):
                await record_departure(self.outbox, member)
            await self.teams.erase(user_id, user.account.email)
            for data in self.security:
                await data.erase(user_id)
            await self.moderation.erase(user)
            await self.throttle.delete_known_addresses(user_id)
            await self.intents.open(REMOVAL, user_id, account=subject)
            await self.outbox.append(UserDeleted(id=user_id), key=user_id, version=user.version + 1)
            return await self.receipts.open(user_id)

        return await self.transaction(work)


@dataclass(frozen=True, kw_only=True)
class AccountDeletion:
    """Completes a deletion in Keycloak, after `ProfileDeletion` has deleted the profile."""

    accounts: Accounts
    intents: Intents
    transaction: Transaction
    receipts: Receipts
    moderation: ModerationData

    async def recover(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Delete the Keycloak account and record the deletion on the receipt. Idempotent."""
        subject = intent_data["account"]
        if not subject:
            record = await self.accounts.find_by_user_id(user_id)
            subject = record.subject if record else ""
        if subject:
            await self.accounts.remove(subject)
        retained = await self.moderation.retained(user_id)

        async def work() -> None:
            await self.receipts.collect(
                UserErased(user_id=user_id, service="users", removed=REMOVED, retained=retained)
            )
            await self.intents.close(REMOVAL, user_id)

        await self.transaction(work)
