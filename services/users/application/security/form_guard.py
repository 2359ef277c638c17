"""Applies the limits of this service's sign-in routes to Keycloak's sign-in form (ADR 93)."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from services.contracts.errors import InvalidError
from services.users import domain
from services.users.application.ports import Accounts, SignInRecords, Users
from services.users.application.throttle import Throttle, unknown_account

# The fields with which a user selects a second factor or presents a passkey. Neither is a guess.
HARMLESS_FIELDS: Final = frozenset(
    {
        *("tryAnotherWay", "authenticationExecution"),
        *("clientDataJSON", "authenticatorData", "signature", "credentialId", "userHandle"),
        "error",
    }
)
MAX_SUBMISSIONS: Final = 20


@dataclass(frozen=True, kw_only=True)
class FormGuard:
    """Counts each submission as a failed sign-in. A completed sign-in resets the count."""

    users: Users
    accounts: Accounts
    records: SignInRecords
    throttle: Throttle

    async def admit(self, tab_id: str, fields: Sequence[tuple[str, str]], ip_address: str) -> None:
        """Count a submission against every account that was named in its browser tab.

        The form for a one-time code names no account, and its other fields prove nothing.

        Args:
            tab_id: Keycloak's ID of the authentication session.
            fields: the names and values of the form.
            ip_address: the client's IP address.

        Raises:
            InvalidError: the tab has named no account, or has used up its submissions.
            TooManyRequestsError: an account or the IP address is blocked.
        """
        if HARMLESS_FIELDS.issuperset(name for name, _ in fields):
            return
        names = [value for name, value in fields if name == "username"]
        if len(names) > 1:
            raise InvalidError("username: expected one value", field="username")
        named = [await self._account(name) for name in names]
        form = await self.records.add_submission(tab_id, named)
        if not form.accounts or form.count > MAX_SUBMISSIONS:
            raise _start_again()
        for account in form.accounts:
            await self.throttle.count_as_failure(account, ip_address)

    async def check_credentials_unchanged(self, tab_id: str) -> None:
        """Stop a tab that authenticated before the account's newest password or second factor.

        Keycloak would let an attacker who keeps such a page open set a new credential. Each tab
        can therefore set only one.

        Raises:
            InvalidError: an account that the tab has named has a newer credential, or no password.
            UnavailableError: Keycloak is unreachable.
        """
        form = await self.records.form(tab_id)
        if form is None:
            return
        for user_id in await self.users.get_many(form.accounts):
            record = await self.accounts.find_by_user_id(user_id)
            if record is None:
                raise _start_again()
            changed_at = await self.accounts.password_changed_at(record.subject)
            factors = await self.accounts.second_factors(record.subject)
            has_newer_factor = any(factor.created_at > form.started_at for factor in factors)
            if has_newer_factor or not 0 < changed_at <= form.started_at.timestamp():
                raise _start_again()

    async def _account(self, typed_name: str) -> str:
        # Keycloak trims all of these characters, as Java's String.trim does.
        name = domain.sign_in_name(typed_name.strip("".join(map(chr, range(ord(" ") + 1)))))
        user = await self.users.find_by_sign_in_name(name)
        return user.id if user else unknown_account(name)


def _start_again() -> InvalidError:
    return InvalidError("tab_id: start the sign-in again", field="tab_id")
