"""Checks a signed-in user's credentials again, before a sensitive action (ADR 92)."""

from dataclasses import dataclass

from services.contracts.errors import InvalidError, NotFoundError, UnauthenticatedError
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.users import domain
from services.users.application.ports import Accounts, Users
from services.users.application.security.models import PASSKEY_REQUIRED
from services.users.application.throttle import Throttle


@dataclass(frozen=True, kw_only=True)
class StepUp:
    """Exchanges a password and a one-time code for a step-up token."""

    users: Users
    accounts: Accounts
    throttle: Throttle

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
        """Return a step-up token, which is the ID token of a session that ends immediately.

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
        user = await self.users.get(caller.as_user())
        if user is None:
            raise NotFoundError("no such user")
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
