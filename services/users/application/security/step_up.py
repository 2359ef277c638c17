"""Checks a signed-in user's credentials again, before a sensitive action (ADR 92)."""

from contextlib import suppress
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.users import domain
from services.users.application.models import Tokens
from services.users.application.ports import Accounts, Users
from services.users.application.security.email_codes import EmailCodes
from services.users.application.security.models import PASSKEY_REQUIRED
from services.users.application.throttle import Throttle


@dataclass(frozen=True, kw_only=True)
class StepUp:
    """Exchanges a password and a one-time code for a step-up token."""

    users: Users
    accounts: Accounts
    throttle: Throttle
    email_codes: EmailCodes

    async def create_token(
        self, caller: Identity, password: str, otp: str, email_code: str, ip_address: str
    ) -> str:
        """Return a step-up token. Raises like `confirm`, and like `EmailCodes.check`."""
        user = await self._user(caller)
        if not await self.email_codes.is_required(user):
            return await self.confirm(caller, password, otp, ip_address)
        # The emailed code is checked first, because Keycloak accepts a one-time code only once.
        code_id = await self.email_codes.check(user.id, email_code)
        # Keycloak's page cannot ask for the emailed code, so that code replaces a recent passkey.
        token = await self.confirm(caller, password, otp, ip_address, skips_passkey=True)
        await self.email_codes.redeem(code_id)
        return token

    async def restrict_sign_in(self, user: domain.User, tokens: Tokens) -> Tokens:
        """Remove the step-up token from a sign-in's tokens if the user needs an emailed code."""
        with suppress(UnavailableError):
            if not await self.email_codes.is_required(user):
                return tokens
        return replace(tokens, step_up="")

    async def confirm(
        self,
        caller: Identity,
        password: str,
        otp: str,
        ip_address: str,
        *,
        field: str = "password",
        skips_passkey: bool = False,
    ) -> str:
        """Check the credentials, and return the ID token of a session that ends immediately.

        Args:
            caller: the signed-in user.
            password: the account's password.
            otp: the one-time code, if the account has a second factor.
            ip_address: failures are counted by this address.
            field: the name of the password in errors.
            skips_passkey: accept the password of an account that also needs a passkey.

        Raises:
            InvalidError: the password or the code is missing or wrong. The status is 400, because
                clients respond to 401 by refreshing their token.
            ForbiddenError: the account has a required action in Keycloak.
            NotFoundError: the user does not exist.
            TooManyRequestsError: too many password checks have failed or are queued.
            UnavailableError: Keycloak is unreachable.
        """
        user = await self._user(caller)
        domain.line(field, password, domain.MAX_NAME)
        try:
            async with self.throttle.attempt(user.id, ip_address):
                code = domain.one_time_code(otp)
                tokens = await self.accounts.sign_in(
                    user.account.username, password, code, skips_passkey=skips_passkey
                )
        except UnauthenticatedError as error:
            if error.field == "otp" or error.code == PASSKEY_REQUIRED:
                raise InvalidError(error.message, code=error.code, field=error.field) from error
            raise InvalidError(f"{field}: is wrong", field=field) from error
        await self.accounts.sign_out(tokens.refresh)
        await self.throttle.record_success(user.id, ip_address)
        security_log.event("credentials confirmed", account_id=user.id)
        return tokens.step_up

    async def _user(self, caller: Identity) -> domain.User:
        user = await self.users.get(caller.as_user())
        if user is None:
            raise NotFoundError("no such user")
        return user
