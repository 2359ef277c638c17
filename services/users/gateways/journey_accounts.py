"""The Keycloak accounts of the synthetic journey (ADR 106)."""

import re
from typing import Annotated, Literal

import msgspec

from services.contracts import journey
from services.contracts.errors import UnauthenticatedError
from services.users.application.models import Device, Tokens
from services.users.domain import Registration
from services.users.gateways.keycloak import Keycloak

USERNAME = r"\Ajourney-[0-9a-f]{24}\Z"
# Keycloak is real even in a sandbox, so a sandbox must serve no route that changes an account.
SANDBOX_PATHS = ("/login", "/logout")


class _Account(msgspec.Struct, frozen=True):
    role: Literal["member", "organization"]
    username: Annotated[str, msgspec.Meta(pattern=USERNAME)]
    password: str


class JourneyKeycloak(Keycloak):
    """The Keycloak client of a sandbox."""

    async def sign_in(
        self,
        username: str,
        password: str,
        otp: str = "",
        device: Device | None = None,
        *,
        skips_passkey: bool = False,
    ) -> Tokens:
        """Sign in one of the journey's accounts.

        Other names are rejected, because a sandbox forgets failed attempts after each run.
        """
        if not re.search(USERNAME, username):
            raise UnauthenticatedError("wrong username or password")
        return await super().sign_in(username, password, otp, device, skips_passkey=skips_passkey)

    async def replace_account(self, body: bytes) -> None:
        """Re-create the journey's account for a role.

        Args:
            body: a JSON object with ``role``, ``username`` and ``password``.

        Raises:
            msgspec.DecodeError: the body is invalid.
            InvalidError: Keycloak rejected the username or the password.
            UnavailableError: Keycloak is unreachable.
        """
        account = msgspec.json.decode(body, type=_Account)
        user_id = journey.USER_IDS[account.role]
        for row in await self._accounts(user_id):
            await self.remove(row["id"])
        registration = Registration(
            username=account.username,
            email=f"{account.username}@journey.invalid",
            password=account.password,
            role=account.role,
            is_email_verified=True,
        )
        await self.grant_role(await self.create(registration, user_id), account.role)
