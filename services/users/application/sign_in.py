"""Registration, login, refresh and logout; each survives a crash between any two steps."""

import uuid
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from typing import Any

import msgspec

from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.messages import UserCreated, UserUpdated
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users import domain
from services.users.application.ports import (
    REGISTRATION,
    REMOVAL,
    Accounts,
    AlreadyRegisteredError,
    Claims,
    Device,
    PasswordChange,
    Tokens,
    Users,
    Verifier,
)
from services.users.application.profiles import Addresses
from services.users.application.throttle import Throttle
from services.users.domain import Registration, User


@dataclass(frozen=True, kw_only=True)
class SignInUseCases:
    """The use cases, on ports."""

    users: Users
    accounts: Accounts
    verifier: Verifier
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    addresses: Addresses
    throttle: Throttle

    async def register(self, registration: Registration, device: Device) -> tuple[User, Tokens]:
        """Make an account and sign it in.

        Rivals for the name or the address wait for each other, so that only the first succeeds.

        Raises:
            InvalidError: the name or address is taken, or Keycloak refuses the password.
            TooManyRequestsError: too many sign in or register at once.
            UnavailableError: the account is made, but could not be signed in.
        """
        async with self.throttle.turn(device.address):
            user, tokens = await self._create_alone(registration, device)
            if tokens is None:
                tokens = await self._own_sign_in(registration, device)
        await self.throttle.signed_in(user.id, device.address)
        return user, tokens

    async def _create_alone(
        self, registration: Registration, device: Device
    ) -> tuple[User, Tokens | None]:
        """Make an account while nobody else tries to; once there is one, no rival need wait."""
        if not await self._is_known(registration):
            async with self._alone(registration.username, registration.email):
                if not await self._is_known(registration):
                    return await self._create(registration, device)
        # A profile may still have an address that Keycloak has no more: Keycloak decides.
        return await self._create(registration, device)

    async def _is_known(self, registration: Registration) -> bool:
        names = {domain.sign_in_name(one) for one in (registration.username, registration.email)}
        return any([await self.users.by_sign_in(name) is not None for name in names])

    @asynccontextmanager
    async def _alone(self, *names: str) -> AsyncIterator[None]:
        """Keep every other registration of a name or an address waiting.

        Names and addresses are one kind, as people sign in with either, and are taken in one order,
        so that no two wait for each other.
        """
        async with AsyncExitStack() as held:
            for name in sorted({domain.sign_in_name(one) for one in names if one}):
                await held.enter_async_context(self.intents.hold(REGISTRATION, name))
            yield

    async def _create(
        self, registration: Registration, device: Device
    ) -> tuple[User, Tokens | None]:
        """Make an account and its profile; tokens only where a sign-in was part of it.

        An intent goes first and is closed with the profile; whatever step a crash comes after,
        the sweeper, a sign-in or the same registration again completes it.
        """
        user_id = str(uuid.uuid4())
        data = {
            "username": registration.username,
            "email": registration.email,
            "role": registration.role,
            "language": registration.language,
        }
        await self.intents.open(REGISTRATION, user_id, **data)
        try:
            subject = await self.accounts.create(registration, user_id)
        except AlreadyRegisteredError as error:
            await self.intents.close(REGISTRATION, user_id)
            return await self._resume(registration, device, error)
        except InvalidError:
            await self.intents.close(REGISTRATION, user_id)
            raise
        await self.throttle.registered(domain.sign_in_name(registration.email), device.address)
        await self.accounts.grant_role(subject, registration.role)
        user, first = await self._complete(registration.user(user_id))
        if not first:
            raise _taken("the username or the e-mail address is taken")
        return user, None

    async def _own_sign_in(self, registration: Registration, device: Device) -> Tokens:
        username = registration.username
        password = registration.password
        try:
            return await self.accounts.sign_in(username, password, device=device)
        except UnauthenticatedError as error:
            raise UnavailableError("the account is made; sign in to it") from error

    async def _resume(
        self, registration: Registration, device: Device, cause: Exception
    ) -> tuple[User, Tokens]:
        """Complete a registration that died before its profile was stored, for its owner only."""
        taken = _taken(str(cause))
        username = registration.username
        if await self.users.by_sign_in(domain.sign_in_name(username)) is not None:
            raise taken from cause
        try:
            tokens = await self.accounts.sign_in(username, registration.password, device=device)
            identity = await self.verifier.verify(tokens.access)
            return await self._resumed(identity, tokens)
        except (UnauthenticatedError, NotFoundError):
            raise taken from cause

    async def _resumed(self, identity: Identity, tokens: Tokens) -> tuple[User, Tokens]:
        if identity.user_id is None or await self.users.get(identity.user_id) is not None:
            raise NotFoundError("nothing is left to complete")
        user, tokens, first = await self._repaired(identity, tokens)
        if not first:
            raise NotFoundError("somebody else has completed it")
        return user, tokens

    async def login(
        self, username: str, password: str, device: Device, otp: str = ""
    ) -> tuple[User, Tokens]:
        """Sign somebody in by username or e-mail; a missing profile is repaired.

        Args:
            username: or e-mail address.
            password: theirs.
            device: where they are; failures are counted by its address.
            otp: the one-time code of an account that has a second factor.

        Raises:
            InvalidError: neither can be right, so that Keycloak is not asked.
            UnauthenticatedError: wrong credentials.
            ForbiddenError: the account's owner has a step to finish at Keycloak first.
            TooManyRequestsError: wrong too often.
            NotFoundError: the account is none of the application's.
        """
        domain.line("username", username, domain.MAX_NAME)
        domain.line("password", password, domain.MAX_NAME)
        name = domain.sign_in_name(username)
        known = await self.users.by_sign_in(name)
        async with self.throttle.attempt(known.id if known else name, device.address):
            code = domain.one_time_code(otp)
            tokens = await self.accounts.sign_in(username, password, code, device)
        identity = await self.verifier.verify(tokens.access)
        if identity.user_id is None:
            raise NotFoundError("the account has no profile here")
        await self.throttle.signed_in(identity.user_id, device.address)
        user = await self.users.get(identity.user_id)
        if user is not None and user.role in identity.roles:
            return await self._followed(user, tokens.claims), tokens
        async with self._alone(tokens.claims.username, tokens.claims.email):
            user, tokens, _ = await self._repaired(identity, tokens)
        return user, tokens

    async def _repaired(self, identity: Identity, tokens: Tokens) -> tuple[User, Tokens, bool]:
        user_id = identity.user_id or ""
        if await self.intents.exists(REMOVAL, user_id):
            raise UnauthenticatedError("wrong username or password")
        known = await self.accounts.by_subject(identity.subject)
        if known is None or known.role not in domain.ROLES:
            raise NotFoundError("the account has no profile here")
        if known.role not in identity.roles:
            await self.accounts.grant_role(known.subject, known.role)
            # Renewed, they have the role; a one-time code would be refused a second time.
            tokens = await self.accounts.refresh(tokens.refresh)
        user = domain.new_user(user_id, known.role, known.username, known.email)
        stored, first = await self._complete(user)
        return stored, tokens, first

    async def _complete(self, user: User) -> tuple[User, bool]:
        """Store a profile once, with its event, end the registration, and tell who was first."""

        async def work() -> tuple[User, bool]:
            stored = await self.users.get(user.id)
            if stored is None:
                await self.users.insert(user)
                created = msgspec.convert(self.addresses.public_profile(user), UserCreated)
                await self.outbox.append(created, key=user.id, version=user.version)
            await self.intents.close(REGISTRATION, user.id)
            return stored or user, stored is None

        return await self.transaction(work)

    async def recover_registration(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Complete a registration whose process died, if Keycloak has its account."""
        known = await self.accounts.by_user_id(user_id)
        if known is not None:
            await self.accounts.grant_role(known.subject, known.role)
            fields = {name: intent_data[name] for name in ("role", "username", "email", "language")}
            await self._complete(domain.new_user(user_id, **fields))

    async def refresh(self, token: str) -> Tokens:
        """Return new tokens for a refresh token.

        Raises:
            InvalidError: the token is refused, or the password was changed since it was issued,
                wherever that was done; 400, since clients loop on 401.
        """
        return (await self._renewed(token))[1]

    async def resume(self, token: str) -> tuple[User, Tokens]:
        """Return new tokens for a refresh token, and whose they are.

        Raises:
            UnauthenticatedError: the session has ended, or the account is gone.
        """
        try:
            user, tokens = await self._renewed(token)
        except InvalidError as error:
            raise UnauthenticatedError("the session has ended") from error
        if user is None:
            raise UnauthenticatedError("the account is gone")
        return user, tokens

    async def _renewed(self, token: str) -> tuple[User | None, Tokens]:
        tokens = await self.accounts.refresh(_refresh_token(token))
        identity = await self.verifier.verify(tokens.access)
        user = await self.users.get(identity.user_id or "")
        if await self._is_outdated(tokens, identity.user_id or ""):
            await self.accounts.sign_out(tokens.refresh)
            raise InvalidError("refreshToken: the password was changed", field="refreshToken")
        return user and await self._followed(user, tokens.claims), tokens

    async def _is_outdated(self, tokens: Tokens, user_id: str) -> bool:
        """Tell whether the password was changed since a token was issued, in another session."""
        changed_at = await self.accounts.password_changed_at(tokens.claims.subject)
        if changed_at <= tokens.renewed_since:
            return False
        kept = await self.users.password_change(user_id)
        return kept != PasswordChange(session=tokens.claims.session, at=changed_at)

    async def _followed(self, user: User, claims: Claims) -> User:
        """Return a user with the name and address that Keycloak has: they are Keycloak's."""
        account = domain.followed(user.account, claims.username, claims.email)
        if account == user.account:
            return user

        async def work() -> User:
            stored = await self.users.get(user.id)
            if stored is None:
                return user
            changed = stored.changed(
                account=domain.followed(stored.account, claims.username, claims.email)
            )
            await self.users.replace(changed)
            updated = msgspec.convert(self.addresses.public_profile(changed), UserUpdated)
            await self.outbox.append(updated, key=changed.id, version=changed.version)
            return changed

        return await self.transaction(work)

    async def logout(self, token: str, *, account_page: bool = False) -> None:
        """End a session, and maybe those of Keycloak's page; an invalid token has none."""
        await self.accounts.sign_out(_refresh_token(token), account_page=account_page)


def _taken(words: str) -> InvalidError:
    return InvalidError(words, code="already-registered", field="username")


def _refresh_token(token: str) -> str:
    return domain.line("refreshToken", token, domain.MAX_TOKEN)
