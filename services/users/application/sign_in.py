"""Registration, sign-in, token refresh and sign-out, with recovery after crashes."""

import secrets
import uuid
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from typing import Any

import msgspec

from services.contracts.branding import language_or_default
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.messages import UserCreated, UserUpdated
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users import domain
from services.users.application.models import (
    REGISTRATION,
    REMOVAL,
    AlreadyRegisteredError,
    Device,
    PasswordChange,
    Tokens,
)
from services.users.application.ports import (
    Accounts,
    ModerationData,
    NameReservations,
    SignInRecords,
    Users,
    Verifier,
)
from services.users.application.profiles import PublicUrls
from services.users.application.security.models import AddedFactor
from services.users.application.throttle import Throttle, unknown_account
from services.users.domain import Registration, User

TAKEN = "the username or the e-mail address is taken"
VERIFIER_BYTES = 32


@dataclass(frozen=True, kw_only=True)
class SignInUseCases:
    """Registers users and manages their Keycloak sessions."""

    users: Users
    accounts: Accounts
    verifier: Verifier
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    urls: PublicUrls
    throttle: Throttle
    records: SignInRecords
    moderation: ModerationData
    reservations: NameReservations

    async def register(self, registration: Registration, device: Device) -> tuple[User, Tokens]:
        """Create an account and sign the user in.

        Concurrent registrations of one username or email address are serialized. The first wins.

        Raises:
            InvalidError: the username or email is taken, or the password violates the policy.
            TooManyRequestsError: too many password checks are queued, the IP address has
                registered too often, or the email address has had too many verification emails.
            UnavailableError: Keycloak is unreachable, or the new account could not be signed in.
        """
        recipient = domain.sign_in_name(registration.email)
        await self.throttle.consume_registration_quota(device.address, recipient)
        async with self.throttle.slot(device.address):
            user, tokens = await self._create_locked(registration, device)
            if tokens is None:
                tokens = await self._sign_in_new_account(registration, device)
        await self._record_sign_in(user.id, tokens, device)
        return user, tokens

    async def _create_locked(
        self, registration: Registration, device: Device
    ) -> tuple[User, Tokens | None]:
        """Create an account, locking its username and email unless a profile already has them."""
        if not await self._has_profile(registration):
            async with self._lock_names(registration.username, registration.email):
                if not await self._has_profile(registration):
                    return await self._create(registration, device)
        # The profile's email address may be outdated, so let Keycloak decide whether it is taken.
        return await self._create(registration, device)

    async def _has_profile(self, registration: Registration) -> bool:
        names = {
            domain.sign_in_name(value) for value in (registration.username, registration.email)
        }
        return any([await self.users.find_by_sign_in_name(name) is not None for name in names])

    @asynccontextmanager
    async def _lock_names(self, *names: str) -> AsyncIterator[None]:
        """Lock usernames and email addresses against concurrent registration.

        They share one namespace, since users can sign in with either. The locks are acquired in
        sorted order to avoid deadlocks.
        """
        async with AsyncExitStack() as locks:
            for name in sorted({domain.sign_in_name(value) for value in names if value}):
                await locks.enter_async_context(self.intents.hold(REGISTRATION, name))
            yield

    async def _create(
        self, registration: Registration, device: Device
    ) -> tuple[User, Tokens | None]:
        """Create a Keycloak account and its profile.

        A recovery record (intent) exists until the profile is stored, so that the registration can
        be completed after a crash. Tokens are returned only if an interrupted registration was
        resumed.
        """
        if await self._is_reserved(registration):
            raise _already_registered(TAKEN)
        user_id = str(uuid.uuid4())
        data = {
            "username": registration.username,
            "email": registration.email,
            "role": registration.role,
            "language": registration.language,
            "display_name": registration.name,
        }
        await self.intents.open(REGISTRATION, user_id, **data)
        try:
            subject = await self.accounts.create(registration, user_id)
        except AlreadyRegisteredError as error:
            await self.intents.close(REGISTRATION, user_id)
            return await self._resume_registration(registration, device, error)
        except InvalidError:
            await self.intents.close(REGISTRATION, user_id)
            raise
        # A change of address may have released the name in Keycloak since the first check.
        if await self._is_reserved(registration):
            await self.accounts.remove(subject)
            await self.intents.close(REGISTRATION, user_id)
            raise _already_registered(TAKEN)
        await self.accounts.grant_role(subject, registration.role)
        user, is_new = await self._complete(registration.user(user_id))
        if not is_new:
            raise _already_registered(TAKEN)
        return user, None

    async def _is_reserved(self, registration: Registration) -> bool:
        names = (registration.username, registration.email)
        return await self.reservations.is_reserved([domain.sign_in_name(name) for name in names])

    async def _sign_in_new_account(self, registration: Registration, device: Device) -> Tokens:
        username = registration.username
        password = registration.password
        try:
            return await self.accounts.sign_in(username, password, device=device)
        except UnauthenticatedError as error:
            raise UnavailableError("the account was created; please sign in") from error

    async def _resume_registration(
        self, registration: Registration, device: Device, cause: Exception
    ) -> tuple[User, Tokens]:
        """Complete an interrupted registration, if the password matches the Keycloak account."""
        taken = _already_registered(str(cause))
        username = registration.username
        if await self.users.find_by_sign_in_name(domain.sign_in_name(username)) is not None:
            raise taken from cause
        try:
            tokens = await self.accounts.sign_in(username, registration.password, device=device)
            identity = await self.verifier.verify(tokens.access)
            return await self._finish_resumed(identity, tokens)
        except (UnauthenticatedError, NotFoundError):
            raise taken from cause

    async def _finish_resumed(self, identity: Identity, tokens: Tokens) -> tuple[User, Tokens]:
        if identity.user_id is None or await self.users.get(identity.user_id) is not None:
            raise NotFoundError("no interrupted registration")
        user, tokens, is_new = await self._repair(identity, tokens)
        if not is_new:
            raise NotFoundError("another request completed the registration")
        return user, tokens

    async def login(
        self, username: str, password: str, device: Device, otp: str = ""
    ) -> tuple[User, Tokens]:
        """Sign a user in, and restore a missing profile or role.

        Args:
            username: the username or email address.
            password: the user's password.
            device: the client. Failures are counted by its IP address.
            otp: the one-time code, if the account has a second factor.

        Raises:
            InvalidError: the username, password or code is malformed.
            UnauthenticatedError: the credentials are wrong.
            ForbiddenError: the account has a pending required action in Keycloak.
            TooManyRequestsError: there were too many failed attempts.
            NotFoundError: the Keycloak account does not belong to this application.
            UnavailableError: Keycloak is unreachable.
        """
        domain.line("username", username, domain.MAX_NAME)
        domain.line("password", password, domain.MAX_NAME)
        name = domain.sign_in_name(username)
        existing = await self.users.find_by_sign_in_name(name)
        async with self.throttle.attempt(
            existing.id if existing else unknown_account(name), device.address
        ):
            code = domain.one_time_code(otp)
            tokens = await self.accounts.sign_in(username, password, code, device)
        return await self._signed_in(tokens, device)

    def start_authorization(
        self, language: str, username: str, added_factor: AddedFactor | None
    ) -> tuple[str, str]:
        """Return the URL of Keycloak's sign-in page, and the PKCE verifier for its code.

        Args:
            language: the language of Keycloak's pages.
            username: the name to fill in, or an empty string.
            added_factor: the second factor that the user sets up after signing in.
        """
        verifier = secrets.token_urlsafe(VERIFIER_BYTES)
        language = language_or_default(language)
        return self.accounts.authorization_url(verifier, language, username, added_factor), verifier

    async def complete_authorization(
        self, code: str, verifier: str, device: Device
    ) -> tuple[User, Tokens]:
        """Sign in the user who has returned from Keycloak's sign-in page.

        Raises:
            UnauthenticatedError: the code is invalid, used, or was issued to another browser.
            NotFoundError: the Keycloak account does not belong to this application.
            UnavailableError: Keycloak is unreachable.
        """
        return await self._signed_in(await self.accounts.redeem_code(code, verifier), device)

    async def _record_sign_in(self, user_id: str, tokens: Tokens, device: Device) -> None:
        await self.throttle.record_success(user_id, device.address)
        await self.records.set_user_agent(tokens.claims.session, user_id, device.user_agent)
        security_log.event("signed in", account_id=user_id, methods=tokens.claims.methods)

    async def _signed_in(self, tokens: Tokens, device: Device) -> tuple[User, Tokens]:
        identity = await self.verifier.verify(tokens.access)
        if identity.user_id is None:
            raise NotFoundError("the account has no profile here")
        await self._record_sign_in(identity.user_id, tokens, device)
        user = await self.users.get(identity.user_id)
        if user is not None and user.role in identity.roles:
            return await self._signed_in_user(user, tokens), tokens
        async with self._lock_names(tokens.claims.username, tokens.claims.email):
            user, tokens, _ = await self._repair(identity, tokens)
        return user, tokens

    async def _repair(self, identity: Identity, tokens: Tokens) -> tuple[User, Tokens, bool]:
        user_id = identity.user_id or ""
        if await self.intents.exists(REMOVAL, user_id):
            raise UnauthenticatedError("wrong username or password")
        record = await self.accounts.find_by_subject(identity.subject)
        if record is None or record.role not in domain.ROLES:
            raise NotFoundError("the account has no profile here")
        if record.role not in identity.roles:
            await self.accounts.grant_role(record.subject, record.role)
            # Refresh to get tokens with the role. Signing in again would reuse the one-time code.
            tokens = await self.accounts.refresh(tokens.refresh)
        user = domain.new_user(user_id, record.role, record.username, record.email)
        stored, is_new = await self._complete(user)
        return stored, tokens, is_new

    async def _complete(self, user: User) -> tuple[User, bool]:
        """Store a new profile, publish ``user.created`` and delete the crash recovery record.

        Return the stored user, and whether this call created the profile.
        """

        async def work() -> tuple[User, bool]:
            stored = await self.users.get(user.id)
            is_new = stored is None
            if stored is None:
                stored = await self._with_handle(user)
                await self.users.insert(stored)
                await self.moderation.link(stored)
                created = msgspec.convert(self.urls.public_profile(user), UserCreated)
                await self.outbox.append(created, key=user.id, version=user.version)
            await self.intents.close(REGISTRATION, user.id)
            return stored, is_new

        return await self.transaction(work)

    async def _with_handle(self, user: User) -> User:
        """Give a new organization the first free handle, in the current transaction."""
        for handle in domain.handle_candidates(user):
            if await self.users.reserve_handle(handle):
                return msgspec.structs.replace(user, handle=handle)
        return user

    async def recover_registration(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Complete a registration after a crash, if its Keycloak account was created."""
        record = await self.accounts.find_by_user_id(user_id)
        if record is not None:
            await self.accounts.grant_role(record.subject, record.role)
            user = domain.new_user(
                user_id,
                role=intent_data["role"],
                username=intent_data["username"],
                email=intent_data["email"],
                language=intent_data["language"],
                name=intent_data.get("display_name"),
            )
            await self._complete(user)

    async def refresh(self, token: str) -> Tokens:
        """Exchange a refresh token for new tokens.

        Raises:
            InvalidError: the token is invalid or older than the password. The status is 400,
                because clients respond to 401 by refreshing again.
            UnavailableError: Keycloak is unreachable.
        """
        return (await self._renew(token))[1]

    async def resume(self, token: str) -> tuple[User, Tokens]:
        """Exchange a refresh token for new tokens, and return them with the user.

        Raises:
            UnauthenticatedError: the session is no longer active, or the account was deleted.
            UnavailableError: Keycloak is unreachable.
        """
        try:
            user, tokens = await self._renew(token)
        except InvalidError as error:
            raise UnauthenticatedError("the session has ended") from error
        if user is None:
            raise UnauthenticatedError("the account was deleted")
        return user, tokens

    async def _renew(self, token: str) -> tuple[User | None, Tokens]:
        tokens = await self.accounts.refresh(_refresh_token(token))
        identity = await self.verifier.verify(tokens.access)
        user = await self.users.get(identity.user_id or "")
        if await self._is_outdated(tokens, identity.user_id or ""):
            await self.accounts.sign_out(tokens.refresh)
            raise InvalidError("refreshToken: the password was changed", field="refreshToken")
        return user and await self._signed_in_user(user, tokens), tokens

    async def _is_outdated(self, tokens: Tokens, user_id: str) -> bool:
        """Return whether another login session changed the password since the last refresh."""
        changed_at = await self.accounts.password_changed_at(tokens.claims.subject)
        if changed_at <= tokens.previous_issued_at:
            return False
        last_change = await self.users.password_change(user_id)
        return last_change != PasswordChange(session=tokens.claims.session, at=changed_at)

    async def _signed_in_user(self, user: User, tokens: Tokens) -> User:
        """Return the user with the names in new tokens, unless the account awaits its deletion."""
        if user.deletion is not None:
            await self.accounts.sign_out(tokens.refresh)
            message = "this account is being deleted; the link in our email cancels the deletion"
            raise UnauthenticatedError(message, code="deletion-scheduled")
        return await self.sync_names(
            user, username=tokens.claims.username, email=tokens.claims.email
        )

    async def sync_names(self, user: User, *, username: str = "", email: str) -> User:
        """Update the profile if the username or email address has changed in Keycloak."""
        account = domain.with_keycloak_identity(user.account, username, email)
        if account == user.account:
            return user

        async def work() -> User:
            stored = await self.users.get(user.id)
            if stored is None:
                return user
            changed = stored.changed(
                account=domain.with_keycloak_identity(stored.account, username, email)
            )
            await self.users.replace(changed)
            await self.moderation.link(changed)
            updated = msgspec.convert(self.urls.public_profile(changed), UserUpdated)
            await self.outbox.append(updated, key=changed.id, version=changed.version)
            return changed

        return await self.transaction(work)

    async def logout(self, token: str) -> None:
        """Revoke the login session that a refresh token belongs to."""
        await self.accounts.sign_out(_refresh_token(token))

    async def replace_session(self, old_token: str, new_tokens: Tokens) -> None:
        """Revoke a browser's previous session after a new sign-in, if that is possible.

        Keycloak continues a session if the same browser signs in on its page again.
        """
        with suppress(InvalidError, UnavailableError):
            if old_token:
                await self.accounts.sign_out(
                    _refresh_token(old_token), keep=new_tokens.claims.session
                )


def _already_registered(message: str) -> InvalidError:
    return InvalidError(message, code="already-registered", field="username")


def _refresh_token(token: str) -> str:
    return domain.line("refreshToken", token, domain.MAX_TOKEN)
