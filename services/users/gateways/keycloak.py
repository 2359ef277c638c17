"""Keycloak client for accounts and sessions. Translates failures into the service's errors."""

import asyncio
import base64
import contextlib
import copy
import itertools
from collections.abc import AsyncIterator, Awaitable
from datetime import UTC, datetime
from typing import Any, Self, TypeVar
from urllib.parse import quote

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
from services.users.application.security.models import SECOND_FACTOR_TYPES, SecondFactor
from services.users.domain import Registration, User, password_forms, sign_in_name
from services.users.gateways import keycloak_export

T = TypeVar("T")
CALL_SECONDS = 10
PAGE_SIZE = 100
VERIFICATION_SECONDS = 86_400
# Up to this many login sessions are revoked one by one. With more, one call revokes all of the
# account's sessions.
MAX_INDIVIDUAL_REVOCATIONS = 30
MAX_CONCURRENT_REVOCATIONS = 10
PROFILE_FIELDS = ("username", "email", "firstName", "lastName")
ACCOUNT_CONSOLE_CLIENT = "account-console"
# Readable messages, by field, for errors that Keycloak reports only as an internal code.
FIELD_ERROR_MESSAGES = {"email": "expected an address like name@example.com"}
# Prefix of Keycloak's error codes for password policy violations.
POLICY_ERROR_PREFIX = "invalidPassword"
# Keycloak's error for a correct password on an account with a pending required action.
REQUIRED_ACTION = "Account is not fully set up"
# The roles that this service needs to create accounts and assign their roles.
MANAGEMENT_ROLES = frozenset({"manage-users", "view-realm"})


class Keycloak:
    """Manages the accounts and sessions of a Keycloak realm.

    Args:
        base: Keycloak's in-cluster URL.
        realm: the realm name.
        issuer: the realm's public URL, used to link to the account console.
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
        login: ConfidentialClient,
        tokens: ServiceTokens,
        client: httpx.AsyncClient,
    ) -> None:
        url = f"{base.rstrip('/')}/"
        # python-keycloak's HTTP clients are replaced below, to add our authentication and CA
        # bundle. Passing the shared TLS context stops the unused clients from loading CAs.
        options: dict[str, Any] = {"timeout": CALL_SECONDS, "verify": default_ssl_context()}
        self._openid = KeycloakOpenID(url, realm, login.client_id, **options)
        self._openid.connection.async_s = self._client = _authenticated(client, login)
        self._tokens_url = f"{url}realms/{realm}/protocol/openid-connect/token"
        self._keys_url = f"{url}realms/{realm}/protocol/openid-connect/certs"
        self._no_realm_url = f"{url}realms/{realm}-ping"
        self._admin = KeycloakAdmin(url, realm_name=realm, **options)
        self._admin.connection.async_s = _authenticated(client, tokens)
        self._path = f"admin/realms/{realm}"
        self._account_page = f"{issuer.rstrip('/')}/account"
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
        """Yield every account that has a user ID. Do not add or delete accounts meanwhile."""
        for first in itertools.count(step=PAGE_SIZE):
            query = {"first": first, "max": PAGE_SIZE, "briefRepresentation": False}
            rows = await _call(self._admin.a_get_users(query))
            for record in map(_account_record, rows):
                if record.user_id:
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
        self, username: str, password: str, otp: str = "", device: Device | None = None
    ) -> Tokens:
        """Exchange a password and an optional one-time code for tokens.

        Raises:
            UnauthenticatedError: the credentials are wrong, or the account is locked or disabled.
                The code is ``otp-required`` if a one-time code is missing, whatever the password.
            ForbiddenError: the account has a required action, such as replacing a temporary
                password.
        """
        name = sign_in_name(username)
        headers = self._headers(device) if device else {}
        for form in password_forms(password):
            try:
                return _tokens(await _call(self._token(name, form, otp, headers), 400, 401))
            except KeycloakError as error:
                if _error_message(error) == REQUIRED_ACTION:
                    message = f"complete the account setup first, at {self._account_page}"
                    raise ForbiddenError(message, code="required-action") from error
        raise await self._sign_in_error(name, otp)

    async def _sign_in_error(self, name: str, otp: str) -> UnauthenticatedError:
        wrong = "wrong username or password"
        if otp:
            return UnauthenticatedError(f"{wrong}, or a wrong or used one-time code")
        try:
            if not await self._has_otp(name):
                return UnauthenticatedError(wrong)
        except UnavailableError:  # Report a failed sign-in, so that the throttle counts it.
            return UnauthenticatedError(f"{wrong}, or a one-time code is missing")
        message = "this account also requires a one-time code"
        return UnauthenticatedError(message, code="otp-required", field="otp")

    def _headers(self, device: Device) -> dict[str, str]:
        """Return headers that make Keycloak record the user's browser and IP for the session."""
        headers = {"User-Agent": device.user_agent}
        # Over plain HTTP, Keycloak rejects sign-ins from public IP addresses.
        if self._account_page.startswith("https:"):
            # IPv6 clients are identified by their /64 network, so remove the prefix length.
            headers["X-Forwarded-For"] = device.address.partition("/")[0]
        return headers

    async def _token(self, name: str, password: str, otp: str, headers: dict[str, str]) -> Any:
        """Request tokens directly, since python-keycloak shares headers between all requests."""
        form = {
            "grant_type": "password",
            "client_id": self._client_id,
            "scope": "openid",
            "username": name,
            "password": password,
            **({"otp": otp} if otp else {}),
        }
        try:
            response = await self._client.post(
                self._tokens_url, data=form, headers=headers, timeout=CALL_SECONDS
            )
        except httpx.HTTPError as error:
            raise KeycloakConnectionError("token request failed") from error
        return raise_error_from_response(response, KeycloakPostError)

    async def _has_otp(self, name: str) -> bool:
        # A name with "@" can be a username or an email address, so check both.
        for kind in ("username", "email") if "@" in name else ("username",):
            for row in await _call(self._admin.a_get_users({"exact": True, kind: name})):
                credentials = await _call(self._admin.a_get_credentials(row["id"]))
                if any(entry["type"] == "otp" for entry in credentials):
                    return True
        return False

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

    async def sign_out(self, token: str, *, account_page: bool = False) -> None:
        """Revoke a refresh token's session. An invalid token is ignored.

        With `account_page`, also revoke the user's Keycloak account console sessions.
        """
        with contextlib.suppress(KeycloakError):
            await _call(self._openid.a_logout(token), 400)
            if not account_page:
                return
            # Keycloak has just accepted the token, so its claims can be trusted.
            subject = _payload(token, Claims).subject
            rows = await _call_or_none(self._admin.a_get_sessions(subject)) or ()
            await self._revoke(
                subject,
                [row["id"] for row in rows if ACCOUNT_CONSOLE_CLIENT in row["clients"].values()],
            )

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

    async def has_session(self, subject: str, session: str) -> bool:
        """Return whether a login session of the account is still active."""
        rows = await _call_or_none(self._admin.a_get_sessions(subject))
        return session in {row["id"] for row in rows or ()}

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
                self._revoke_session(session)
                for session in sessions[start : start + MAX_CONCURRENT_REVOCATIONS]
            )
            await asyncio.gather(*calls)

    async def _revoke_session(self, session: str) -> None:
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
        response = await self._client.post(self._tokens_url, data=form, timeout=CALL_SECONDS)
        grants = _payload(response.raise_for_status().json()["access_token"], _Grants)
        management = grants.resource_access.get("realm-management", _Roles())
        if SERVICE not in grants.realm_access.roles or MANAGEMENT_ROLES - management.roles:
            raise UnavailableError("the service's Keycloak client does not have its roles yet")


def _authenticated(client: httpx.AsyncClient, auth: httpx.Auth) -> httpx.AsyncClient:
    """Return a copy of an HTTP client that shares its connection pool but uses `auth`."""
    authenticated = copy.copy(client)
    authenticated.auth = auth
    return authenticated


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
        created_at=datetime.fromtimestamp(row.get("createdDate", 0) / 1000, UTC),
        remaining=details.get("remainingCodes"),
    )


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
