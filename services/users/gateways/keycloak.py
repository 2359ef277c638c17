"""Keycloak client for accounts and sessions. Translates failures into the service's errors."""

import asyncio
import base64
import contextlib
import hashlib
import itertools
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from datetime import UTC, datetime
from functools import partial
from typing import Any, Self, TypeVar
from urllib.parse import quote, urlencode

import httpx
import msgspec
from keycloak import KeycloakAdmin, KeycloakOpenID
from keycloak.exceptions import (
    KeycloakConnectionError,
    KeycloakError,
    KeycloakGetError,
    KeycloakPostError,
    raise_error_from_response,
)

from services.contracts import journey
from services.contracts.errors import (
    ForbiddenError,
    InvalidError,
    UnauthenticatedError,
    UnavailableError,
)
from services.contracts.roles import PLATFORM, SERVICE
from services.kit.database_context import DatabaseContext, DatabaseSettings
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.runtime.http_client import default_ssl_context
from services.users.application.models import (
    PASSWORD_RESET_SECONDS,
    AccountRecord,
    AlreadyRegisteredError,
    Claims,
    Device,
    Tokens,
)
from services.users.application.security.models import (
    AUTHENTICATOR,
    SECOND_FACTOR_TYPES,
    AddedFactor,
    CredentialChange,
    LoginSession,
    SecondFactor,
)
from services.users.domain import Registration, User, password_forms, sign_in_name
from services.users.gateways import keycloak_export
from services.users.gateways.restart_transport import RestartTransport

T = TypeVar("T")
CALL_SECONDS = 10
PAGE_SIZE = 100
VERIFICATION_SECONDS = 86_400
# Up to this many login sessions are revoked one by one. With more, one call revokes all of the
# account's sessions.
MAX_INDIVIDUAL_REVOCATIONS = 30
MAX_CONCURRENT_REVOCATIONS = 10
PROFILE_FIELDS = ("username", "email", "firstName", "lastName")
# Each further authenticator costs a password check. Keycloak's sign-in page offers all of them.
MAX_TRIED_AUTHENTICATORS = 5
# Keycloak's application-initiated action for each second factor.
ACTIONS: Mapping[AddedFactor, str] = {
    "authenticator": "CONFIGURE_TOTP",
    "passkey": "webauthn-register",
    "recovery-codes": "CONFIGURE_RECOVERY_AUTHN_CODES",
}
# Readable messages, by field, for errors that Keycloak reports only as an internal code.
FIELD_ERROR_MESSAGES = {"email": "expected an address like name@example.com"}
# Prefix of Keycloak's error codes for password policy violations.
POLICY_ERROR_PREFIX = "invalidPassword"
# Keycloak's error for a correct password on an account with a pending required action.
REQUIRED_ACTION = "Account is not fully set up"
# The roles that this service needs to create accounts, assign their roles and read the event log.
MANAGEMENT_ROLES = frozenset({"manage-users", "view-realm", "view-events"})


class Keycloak:
    """Manages the accounts and sessions of a Keycloak realm.

    Args:
        base: Keycloak's in-cluster URL.
        realm: the realm name.
        issuer: the realm's public URL.
        redirect_uri: the page of the web app to which Keycloak's sign-in page returns.
        login: credentials of this service's confidential client.
        tokens: provides service tokens for the admin API.
        client: HTTP client.
    """

    def __init__(
        self,
        base: str,
        realm: str,
        *,
        issuer: str,
        redirect_uri: str,
        login: ConfidentialClient,
        tokens: ServiceTokens,
        client: httpx.AsyncClient,
    ) -> None:
        url = f"{base.rstrip('/')}/"
        # python-keycloak's HTTP clients are replaced below, to add our authentication and CA
        # bundle. Passing the shared TLS context stops the unused clients from loading CAs.
        options: dict[str, Any] = {"timeout": CALL_SECONDS, "verify": default_ssl_context()}
        self._openid = KeycloakOpenID(url, realm, login.client_id, **options)
        transport = RestartTransport(client)
        self._openid.connection.async_s = httpx.AsyncClient(transport=transport, auth=login)
        # Health checks must not wait for a restart.
        self._client = client
        self._login = login
        self._tokens_url = f"{url}realms/{realm}/protocol/openid-connect/token"
        self._keys_url = f"{url}realms/{realm}/protocol/openid-connect/certs"
        self._no_realm_url = f"{url}realms/{realm}-ping"
        self._admin = KeycloakAdmin(url, realm_name=realm, **options)
        self._admin.connection.async_s = httpx.AsyncClient(transport=transport, auth=tokens)
        self._path = f"admin/realms/{realm}"
        self._sign_in_page = f"{issuer.rstrip('/')}/protocol/openid-connect/auth"
        self._redirect_uri = redirect_uri
        self._client_id = login.client_id
        self._roles: dict[str, dict[str, Any]] = {}
        self._is_provisioned = False

    @classmethod
    def from_settings(cls, context: DatabaseContext, settings: DatabaseSettings) -> Self:
        """Create a client for the realm configured in the service's settings."""
        return cls(
            settings.keycloak_url,
            settings.keycloak_realm,
            issuer=settings.token_issuer,
            redirect_uri=f"{settings.public_scheme}://{settings.host}/authorization",
            login=context.login,
            tokens=context.tokens,
            client=context.client,
        )

    async def create(self, registration: Registration, user_id: str) -> str:
        """Create an enabled account with its password, and return Keycloak's account ID.

        Raises:
            AlreadyRegisteredError: the username or email address is taken.
            InvalidError: Keycloak rejected a value, such as a weak password.
        """
        body = {
            **_new_account(registration.user(user_id), registration.mail_language),
            "emailVerified": registration.is_email_verified,
            "credentials": [
                {"type": "password", "value": registration.password, "temporary": False}
            ],
        }
        subject: str = await _submit(self._admin.a_create_user(body))
        return subject

    async def recreate(self, user: User) -> None:
        """Create an account without a password for an existing profile. Raises like `create`."""
        body = _new_account(user, user.account.language)
        await self.grant_role(await _submit(self._admin.a_create_user(body)), user.role)

    async def all_accounts(self) -> AsyncIterator[AccountRecord]:
        """Yield the account of every real user. Do not add or delete accounts meanwhile."""
        for first in itertools.count(step=PAGE_SIZE):
            query = {"first": first, "max": PAGE_SIZE, "briefRepresentation": False}
            rows = await _call(self._admin.a_get_users(query))
            for record in map(_account_record, rows):
                if record.user_id and record.user_id not in journey.USER_IDS.values():
                    yield record
            if not rows:
                return

    async def user_ids_with_role(self, role: str) -> list[str]:
        """Return the user IDs of the enabled accounts that have a realm role."""
        query = {"briefRepresentation": False}
        rows = await _call(self._admin.a_get_realm_role_members(role, query))
        records = [_account_record(row) for row in rows if row.get("enabled")]
        return [record.user_id for record in records if record.user_id]

    async def grant_role(self, subject: str, role: str) -> None:
        """Assign a realm role to an account."""
        if role in self._roles:
            assignment = self._admin.a_assign_realm_roles(subject, [self._roles[role]])
            # A 404 means the role was re-created and the cached ID is stale, so look it up again.
            with contextlib.suppress(KeycloakError):
                await _call(assignment, httpx.codes.NOT_FOUND)
                return
        self._roles[role] = await _call(self._admin.a_get_realm_role(quote(role, safe="")))
        await _call(self._admin.a_assign_realm_roles(subject, [self._roles[role]]))

    async def roles(self, subject: str) -> set[str]:
        """Return the names of an account's realm roles, including inherited ones."""
        rows = await _call_or_none(self._admin.a_get_composite_realm_roles_of_user(subject)) or ()
        return {row["name"] for row in rows}

    async def set_platform_role(self, user_id: str, *, granted: bool) -> None:
        """Grant or revoke a user's platform administrator role. Idempotent."""
        record = await self.find_by_user_id(user_id)
        if record is None:
            raise UnavailableError("account not found in Keycloak")
        if granted:
            await self.grant_role(record.subject, PLATFORM)
            return
        role = await _call(self._admin.a_get_realm_role(PLATFORM))
        await _call(self._admin.a_delete_realm_roles_of_user(record.subject, [role]))

    async def find_by_user_id(self, user_id: str) -> AccountRecord | None:
        """Return the Keycloak account with the application's user ID, or ``None``."""
        rows = await self._accounts(user_id)
        return _account_record(rows[0]) if rows else None

    async def _accounts(self, user_id: str) -> list[dict[str, Any]]:
        query = {"q": f"custom_user_id:{user_id}", "briefRepresentation": False}
        return await _call(self._admin.a_get_users(query))

    async def find_by_subject(self, subject: str) -> AccountRecord | None:
        """Return the account with Keycloak's account ID, or ``None``."""
        row = await _call_or_none(self._admin.a_get_user(subject))
        return _account_record(row) if row else None

    async def set_locale(self, user_id: str, language: str) -> None:
        """Set the language of a user's Keycloak emails and pages, if the account exists."""
        for row in await self._accounts(user_id):
            attributes = row.get("attributes", {})
            if attributes.get("locale") != [language]:
                # An update with attributes clears any omitted profile field, so resend those
                # fields. Omit `enabled`, because a stale value could undo a concurrent ban.
                body = {
                    **{name: row[name] for name in PROFILE_FIELDS if name in row},
                    "attributes": {**attributes, "locale": [language]},
                }
                await _call(self._admin.a_update_user(row["id"], body))

    async def set_email(self, subject: str, email: str) -> None:
        """Set an account's email address and mark it as verified. Raises like `create`.

        Keycloak then rejects the reset and verification links that it sent to the old address.
        """
        row = await _call(self._admin.a_get_user(subject))
        body = {
            **{name: row[name] for name in (*PROFILE_FIELDS, "attributes") if name in row},
            "email": email,
            "emailVerified": True,
        }
        await _submit(self._admin.a_update_user(subject, body))

    async def remove_password(self, subject: str) -> None:
        """Delete an account's password, so that the user must reset it."""
        for row in await _call(self._admin.a_get_credentials(subject)):
            if row["type"] == "password":
                await self.remove_credential(subject, row["id"])

    async def export(self, subject: str) -> dict[str, list[dict[str, Any]]]:
        """Return the personal data that Keycloak stores about an account, by export section."""
        admin = self._admin
        record = await _call(admin.a_get_user(subject))
        groups = await _call(admin.a_get_user_groups(subject))
        roles = await _call(admin.a_get_all_roles_of_user(subject))
        credentials = await _call(admin.a_get_credentials(subject))
        sessions = await _call(admin.a_get_sessions(subject))
        consents = await _call(admin.a_user_consents(subject))
        linked = await _call(admin.a_get_user_social_logins(subject))
        return {
            "sign-in": [keycloak_export.account(record, groups, roles)],
            "credentials": [keycloak_export.credential(entry) for entry in credentials],
            "sessions": [keycloak_export.session(entry) for entry in sessions],
            "consents": [keycloak_export.consent(entry) for entry in consents],
            "linked accounts": [keycloak_export.linked_account(entry) for entry in linked],
        }

    async def remove(self, subject: str) -> None:
        """Delete a Keycloak account if it exists."""
        await _call_or_none(self._admin.a_delete_user(subject))

    async def set_password(self, subject: str, password: str) -> None:
        """Set a password.

        Raises:
            InvalidError: the password violates the realm's policy.
        """
        await _submit(self._admin.a_set_user_password(subject, password, temporary=False))

    async def sign_in(
        self,
        username: str,
        password: str,
        otp: str = "",
        device: Device | None = None,
        *,
        skips_passkey: bool = False,
    ) -> Tokens:
        """Exchange a password and an optional one-time code for tokens.

        Keycloak's password grant ignores passkeys, so this method rejects the accounts that
        depend on one, unless `skips_passkey` is set.

        Raises:
            UnauthenticatedError: the credentials are wrong, or the account is locked or disabled.
                The code is ``otp-required`` or ``passkey-required`` if a second factor is missing,
                whatever the password.
            ForbiddenError: the account has a required action, such as replacing a temporary
                password.
        """
        name = sign_in_name(username)
        grant = partial(self._password_grant, name, password, otp, self._headers(device))
        tokens = await grant()
        if tokens is None:
            return await self._retry_or_reject(name, otp, grant, skips_passkey=skips_passkey)
        if not skips_passkey and _needs_passkey(await self.second_factors(tokens.claims.subject)):
            await self.sign_out(tokens.refresh)
            raise _passkey_error()
        return tokens

    async def _password_grant(
        self, name: str, password: str, otp: str, headers: dict[str, str]
    ) -> Tokens | None:
        for form in password_forms(password):
            fields = {
                "grant_type": "password",
                "scope": "openid",
                "username": name,
                "password": form,
            }
            try:
                call = self._token(fields | ({"otp": otp} if otp else {}), headers)
                return _tokens(await _call(call, 400, 401))
            except KeycloakError as error:
                if _error_message(error) == REQUIRED_ACTION:
                    message = "complete the account setup first, on the web app's sign-in page"
                    raise ForbiddenError(message, code="required-action") from error
        return None

    async def _retry_or_reject(
        self,
        name: str,
        otp: str,
        grant: Callable[[], Awaitable[Tokens | None]],
        *,
        skips_passkey: bool,
    ) -> Tokens:
        """Try a rejected code on the other authenticators, or raise the error for the account."""
        wrong = "wrong username or password"
        try:
            subject = await self._find_subject(name)
            factors = await self.second_factors(subject) if subject else []
            authenticators = [factor for factor in factors if factor.type == AUTHENTICATOR]
            # The password grant checks a code only against the first authenticator.
            for authenticator in authenticators[1:MAX_TRIED_AUTHENTICATORS] if otp else ():
                path = f"{self._path}/users/{subject}/credentials/{authenticator.id}/moveToFirst"
                await _call_or_none(_read(self._admin.connection.a_raw_post(path, "")))
                if tokens := await grant():
                    return tokens
        except (
            UnavailableError
        ) as error:  # Report a failed sign-in, so that the throttle counts it.
            raise UnauthenticatedError(f"{wrong}, or a second factor is missing") from error
        if _needs_passkey(factors) and not skips_passkey:
            raise _passkey_error()
        if otp:
            raise UnauthenticatedError(f"{wrong}, or a wrong or used one-time code")
        if authenticators:
            message = "this account also requires a one-time code"
            raise UnauthenticatedError(message, code="otp-required", field="otp")
        raise UnauthenticatedError(wrong)

    def _headers(self, device: Device | None) -> dict[str, str]:
        """Return the header that makes Keycloak record the user's IP address for the session."""
        # Over plain HTTP, Keycloak rejects sign-ins from public IP addresses.
        if device is None or not self._sign_in_page.startswith("https:"):
            return {}
        # IPv6 clients are identified by their /64 network, so remove the prefix length.
        return {"X-Forwarded-For": device.address.partition("/")[0]}

    async def _token(self, fields: dict[str, str], headers: dict[str, str]) -> Any:
        """Request tokens directly, since python-keycloak shares headers between all requests."""
        form = {"client_id": self._client_id, **fields}
        try:
            response = await self._openid.connection.async_s.post(
                self._tokens_url, data=form, headers=headers, timeout=CALL_SECONDS
            )
        except httpx.HTTPError as error:
            raise KeycloakConnectionError("token request failed") from error
        return raise_error_from_response(response, KeycloakPostError)

    async def _find_subject(self, name: str) -> str | None:
        # Keycloak reads a name with "@" as an email address first, and then as a username.
        for kind in ("email", "username") if "@" in name else ("username",):
            if rows := await _call(self._admin.a_get_users({"exact": True, kind: name})):
                return str(rows[0]["id"])
        return None

    def authorization_url(
        self, verifier: str, language: str, username: str, added_factor: AddedFactor | None
    ) -> str:
        """Return the URL of Keycloak's sign-in page, for the code flow with PKCE (RFC 7636)."""
        digest = hashlib.sha256(verifier.encode()).digest()
        query = {
            "client_id": self._client_id,
            "redirect_uri": self._redirect_uri,
            "response_type": "code",
            "response_mode": "fragment",  # This keeps the code out of access logs.
            "scope": "openid",
            "code_challenge": base64.urlsafe_b64encode(digest).decode().rstrip("="),
            "code_challenge_method": "S256",
            "ui_locales": language,
            **({"login_hint": username} if username else {}),
            **({"kc_action": ACTIONS[added_factor]} if added_factor else {}),
        }
        return f"{self._sign_in_page}?{urlencode(query)}"

    async def redeem_code(self, code: str, verifier: str) -> Tokens:
        """Exchange an authorization code for tokens.

        Raises:
            UnauthenticatedError: the code is invalid or used, or does not match the verifier.
        """
        fields = {
            "grant_type": "authorization_code",
            "code": code,
            "code_verifier": verifier,
            "redirect_uri": self._redirect_uri,
        }
        try:
            return _tokens(await _call(self._token(fields, {}), 400, 401))
        except KeycloakError as error:
            raise UnauthenticatedError("code: invalid, expired or used", field="code") from error

    async def refresh(self, token: str) -> Tokens:
        """Exchange a refresh token for new tokens.

        Raises:
            InvalidError: the token is invalid or expired.
        """
        try:
            tokens = _tokens(await _call(self._openid.a_refresh_token(token), 400, 401))
        except KeycloakError as error:
            message = "refreshToken: invalid or expired"
            raise InvalidError(message, field="refreshToken") from error
        issued_at = _payload(token, _Issued).iat
        return msgspec.structs.replace(tokens, previous_issued_at=issued_at, step_up="")

    async def sign_out(self, token: str, *, keep: str = "") -> None:
        """Revoke a refresh token's session, unless its ID is `keep`. Ignore an invalid token."""
        with contextlib.suppress(KeycloakError, IndexError, ValueError):
            if not keep or _payload(token, Claims).session != keep:
                await _call(self._openid.a_logout(token), 400)

    async def password_changed_at(self, subject: str) -> int:
        """Return when an account's password was set, in epoch seconds, or 0 if it has none."""
        rows = await _call(self._admin.a_get_credentials(subject))
        dates = [row.get("createdDate", 0) for row in rows if row["type"] == "password"]
        return max(dates, default=0) // 1000

    async def second_factors(self, subject: str) -> list[SecondFactor]:
        """Return an account's authenticators, passkeys and recovery codes, in order of priority."""
        rows = await _call_or_none(self._admin.a_get_credentials(subject)) or ()
        return [_second_factor(row) for row in rows if row["type"] in SECOND_FACTOR_TYPES]

    async def remove_credential(self, subject: str, credential_id: str) -> None:
        """Delete one of an account's credentials, if it exists."""
        await _call_or_none(self._admin.a_delete_credential(subject, credential_id))

    async def credential_changes(self, since: datetime) -> AsyncIterator[CredentialChange]:
        """Yield the credentials that users have set on Keycloak's pages, oldest first."""
        for first in itertools.count(step=PAGE_SIZE):
            query = {
                "type": "UPDATE_CREDENTIAL",
                "dateFrom": int(since.timestamp() * 1000),
                "direction": "asc",
                "first": first,
                "max": PAGE_SIZE,
            }
            rows = await _call(self._admin.a_get_events(query))
            for row in rows:
                yield _credential_change(row)
            if len(rows) < PAGE_SIZE:
                return

    async def sessions(self, subject: str) -> list[LoginSession]:
        """Return an account's active sessions."""
        return [
            LoginSession(
                id=row["id"],
                ip_address=row.get("ipAddress", ""),
                started_at=_time(row["start"]),
                used_at=_time(row["lastAccess"]),
            )
            for row in await _call_or_none(self._admin.a_get_sessions(subject)) or ()
        ]

    async def has_session(self, subject: str, session: str) -> bool:
        """Return whether a login session of the account is still active."""
        return any(active.id == session for active in await self.sessions(subject))

    async def revoke_sessions(
        self, subject: str, *, keep: str = "", until: int | None = None
    ) -> None:
        """Revoke an account's sessions.

        If too many sessions match, all sessions are revoked, including `keep`. An attacker
        therefore cannot preserve a session by opening very many.

        Args:
            subject: Keycloak's account ID.
            keep: the ID of a session to leave active.
            until: revoke only sessions that started up to this time, in epoch seconds.
        """
        rows = await _call(self._admin.a_get_sessions(subject))
        old = [row for row in rows if until is None or row["start"] // 1000 <= until]
        await self._revoke(subject, [row["id"] for row in old if row["id"] != keep])

    async def _revoke(self, subject: str, sessions: list[str]) -> None:
        if len(sessions) > MAX_INDIVIDUAL_REVOCATIONS:
            await _call(self._admin.a_user_logout(subject))
            return
        for start in range(0, len(sessions), MAX_CONCURRENT_REVOCATIONS):
            calls = (
                self.revoke_session(session)
                for session in sessions[start : start + MAX_CONCURRENT_REVOCATIONS]
            )
            await asyncio.gather(*calls)

    async def revoke_session(self, session: str) -> None:
        """Revoke one session, if it is active."""
        call = self._admin.connection.a_raw_delete(f"{self._path}/sessions/{session}")
        await _call_or_none(_read(call))

    async def send_verification(self, subject: str) -> None:
        """Send an email verification link through Keycloak."""
        # Use a raw request, because python-keycloak's method cannot set the link's lifespan.
        path = f"{self._path}/users/{subject}/send-verify-email"
        call = self._admin.connection.a_raw_put(path, "", **self._link(VERIFICATION_SECONDS))
        await _call_or_none(_read(call))

    async def find_subject_by_email(self, email: str) -> str | None:
        """Return Keycloak's account ID for an email address, or ``None``."""
        rows = await _call(self._admin.a_get_users({"exact": True, "email": email}))
        return str(rows[0]["id"]) if rows else None

    async def send_password_reset(self, subject: str) -> None:
        """Send a password reset link through Keycloak."""
        options = self._link(PASSWORD_RESET_SECONDS)
        call = self._admin.a_send_update_account(subject, ["UPDATE_PASSWORD"], **options)
        await _call_or_none(call)

    def _link(self, seconds: int) -> dict[str, Any]:
        # The client ID determines where Keycloak's confirmation page links back to.
        return {"client_id": self._client_id, "lifespan": seconds}

    async def ping(self) -> None:
        """Raise an error unless the Keycloak realm is provisioned and its database is reachable."""
        # Do not reuse the connection: it could reach a pod that new connections cannot.
        no_keep_alive = {"Connection": "close"}
        keys = await self._client.get(self._keys_url, headers=no_keep_alive, timeout=CALL_SECONDS)
        keys.raise_for_status()
        # Keycloak caches its signing keys, so test its database by requesting an unknown realm.
        looked_up = await self._client.get(self._no_realm_url, timeout=CALL_SECONDS)
        if looked_up.is_server_error:
            looked_up.raise_for_status()
        if not self._is_provisioned:
            await self._check_roles()
            self._is_provisioned = True

    async def _check_roles(self) -> None:
        """Raise an error unless this service's client exists and has its roles.

        A new realm serves its keys long before the operator has created the clients. The token is
        not cached, because it may lack roles.
        """
        form = {"grant_type": "client_credentials"}
        response = await self._client.post(
            self._tokens_url, data=form, auth=self._login, timeout=CALL_SECONDS
        )
        grants = _payload(response.raise_for_status().json()["access_token"], _Grants)
        management = grants.resource_access.get("realm-management", _Roles())
        if SERVICE not in grants.realm_access.roles or MANAGEMENT_ROLES - management.roles:
            raise UnavailableError("the service's Keycloak client does not have its roles yet")


async def _call(call: Awaitable[T], *expected_statuses: int) -> T:
    """Await a Keycloak call and return its result.

    Raises:
        KeycloakError: the response status is one of `expected_statuses`.
        UnavailableError: Keycloak is unreachable, or returned any other error.
    """
    try:
        return await call
    except KeycloakError as error:
        status = error.response_code
        if status in expected_statuses:
            raise
        message = f"Keycloak answered {status}" if status else "sign-in is not available right now"
        raise UnavailableError(message) from error


async def _call_or_none(call: Awaitable[T]) -> T | None:
    """Await a Keycloak call and return its result, or ``None`` on a 404."""
    try:
        return await _call(call, httpx.codes.NOT_FOUND)
    except KeycloakError:
        return None


async def _submit(call: Awaitable[object]) -> Any:
    """Await a Keycloak call that submits user input, and translate validation errors.

    Raises:
        AlreadyRegisteredError: the username or email address is taken.
        InvalidError: Keycloak rejected a value.
    """
    try:
        return await _call(call, httpx.codes.BAD_REQUEST, httpx.codes.CONFLICT)
    except KeycloakError as error:
        if error.response_code == httpx.codes.CONFLICT:
            raise AlreadyRegisteredError("the username or the e-mail address is taken") from error
        body = _error_body(error)
        field = body.get("field")
        message = _error_message(error)
        if str(body.get("error", "")).startswith(POLICY_ERROR_PREFIX):
            field = "password"
            message = message.removeprefix("Invalid password: ")
        if " " not in message:  # An internal error code, which is not meaningful to users.
            message = FIELD_ERROR_MESSAGES.get(str(field), "this value is not allowed")
        raise InvalidError(f"{field}: {message}" if field else message, field=field) from error


async def _read(call: Awaitable[httpx.Response]) -> object:
    """Decode the response of a raw Keycloak request, raising `KeycloakError` on failure."""
    return raise_error_from_response(await call, KeycloakGetError)


def _tokens(fields: dict[str, Any]) -> Tokens:
    return Tokens(
        fields["access_token"],
        fields["refresh_token"],
        int(fields["expires_in"]),
        int(fields["refresh_expires_in"]),
        _payload(fields["access_token"], Claims),
        step_up=fields.get("id_token", ""),
    )


class _Roles(msgspec.Struct, frozen=True):
    roles: frozenset[str] = frozenset()


class _Grants(msgspec.Struct, frozen=True):
    realm_access: _Roles = _Roles()
    resource_access: dict[str, _Roles] = {}


class _Issued(msgspec.Struct, frozen=True):
    iat: int


def _payload(token: str, kind: type[T]) -> T:
    """Decode a JWT's payload without verifying it. Only for tokens that Keycloak just checked."""
    payload = token.split(".")[1]
    padded = payload + "=" * (-len(payload) % 4)
    return msgspec.json.decode(base64.urlsafe_b64decode(padded), type=kind)


def _new_account(user: User, locale: str) -> dict[str, Any]:
    return {
        "username": sign_in_name(user.account.username),
        "email": user.account.email,
        "enabled": True,
        "attributes": {
            "custom_user_id": [user.id],
            "registered_username": [user.account.username],
            "registered_role": [user.role],
            "locale": [locale],
        },
    }


def _account_record(row: dict[str, Any]) -> AccountRecord:
    attributes = row.get("attributes", {})

    def first(name: str, default: str = "") -> str:
        return str(next(iter(attributes.get(name, [])), default))

    return AccountRecord(
        subject=row["id"],
        user_id=first("custom_user_id"),
        username=first("registered_username", row.get("username", "")),
        email=row.get("email", ""),
        role=first("registered_role"),
        is_verified=bool(row.get("emailVerified")),
        created_at=row.get("createdTimestamp", 0) / 1000,
        is_enabled=row.get("enabled", True),
    )


def _second_factor(row: dict[str, Any]) -> SecondFactor:
    details = msgspec.json.decode(row.get("credentialData") or "{}")
    return SecondFactor(
        id=row["id"],
        type=row["type"],
        label=row.get("userLabel") or "",
        created_at=_time(row.get("createdDate", 0)),
        remaining=details.get("remainingCodes"),
    )


def _needs_passkey(factors: Sequence[SecondFactor]) -> bool:
    """Return whether an account has a second factor, but none that the password grant checks."""
    return bool(factors) and all(factor.type != AUTHENTICATOR for factor in factors)


def _passkey_error() -> UnauthenticatedError:
    message = "this account also requires a passkey; sign in with the web app"
    return UnauthenticatedError(message, code="passkey-required")


def _credential_change(row: dict[str, Any]) -> CredentialChange:
    details = row.get("details") or {}
    return CredentialChange(
        id=row["id"],
        subject=row["userId"],
        # The session starts after the change, with the ID of the authentication.
        session=row.get("sessionId") or details.get("code_id", ""),
        type=details.get("credential_type", ""),
        occurred_at=_time(row["time"]),
    )


def _time(milliseconds: int) -> datetime:
    return datetime.fromtimestamp(milliseconds / 1000, UTC)


def _error_body(error: KeycloakError) -> dict[str, Any]:
    try:
        body: dict[str, Any] = msgspec.json.decode(error.response_body or b"")
    except ValueError:
        return {}
    return body


def _error_message(error: KeycloakError) -> str:
    body = _error_body(error)
    message = str(body.get("errorMessage") or body.get("error_description") or "")
    for index, value in enumerate(body.get("params") or []):
        message = message.replace(f"{{{index}}}", str(value))
    return message
