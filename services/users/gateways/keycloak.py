"""Keycloak's accounts and sign-in, each call with a timeout and with failures in our own words."""

import asyncio
import base64
import contextlib
import copy
from collections.abc import Awaitable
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
from services.contracts.roles import PLATFORM
from services.kit.database_context import DatabaseContext, DatabaseSettings
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.runtime.http_client import public_trust
from services.users.application.ports import (
    PASSWORD_RESET_SECONDS,
    AlreadyRegisteredError,
    Claims,
    Credential,
    Device,
    Tokens,
)
from services.users.domain import Registration, password_forms, sign_in_name
from services.users.gateways import keycloak_export

T = TypeVar("T")
CALL_SECONDS = 10
VERIFICATION_SECONDS = 86_400
# Of one account's sessions, one by one.
MAX_ENDED = 30
AT_ONCE = 10
PROFILE = ("username", "email", "firstName", "lastName")
ACCOUNT_PAGE = "account-console"
# What Keycloak has only an inner code for, by field.
REFUSED = {"email": "expected an address like name@example.com"}
# How the codes begin by which it refuses a password.
WEAK = "invalidPassword"
# What Keycloak says of a right password while the account has a required action.
REQUIRED_ACTION = "Account is not fully set up"


class Keycloak:
    """The realm's accounts.

    Args:
        base: Keycloak's address for calls inside the cluster.
        realm: the realm.
        issuer: the realm's public address, where people find their account's own page.
        login: our confidential client.
        tokens: our own token, for administration.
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
        # For the library's own clients, which are replaced: each would read all authorities.
        options: dict[str, Any] = {"timeout": CALL_SECONDS, "verify": public_trust()}
        self._open = KeycloakOpenID(url, realm, login.client_id, **options)
        self._open.connection.async_s = self._client = _authenticated(client, login)
        self._tokens_url = f"{url}realms/{realm}/protocol/openid-connect/token"
        self._keys_url = f"{url}realms/{realm}/protocol/openid-connect/certs"
        self._no_realm_url = f"{url}realms/{realm}-ping"
        self._admin = KeycloakAdmin(url, realm_name=realm, **options)
        self._admin.connection.async_s = _authenticated(client, tokens)
        self._path = f"admin/realms/{realm}"
        self._account_page = f"{issuer.rstrip('/')}/account"
        self._client_id = login.client_id
        self._roles: dict[str, dict[str, Any]] = {}

    @classmethod
    def of(cls, context: DatabaseContext, settings: DatabaseSettings) -> Self:
        """Return the accounts of the realm that the service's settings name."""
        return cls(
            settings.keycloak_url,
            settings.keycloak_realm,
            issuer=settings.token_issuer,
            login=context.login,
            tokens=context.tokens,
            client=context.client,
        )

    async def create(self, registration: Registration, user_id: str) -> str:
        """Make an enabled account with its password, in one call, and return its id at Keycloak.

        Raises:
            AlreadyRegisteredError: username or e-mail is taken.
            InvalidError: Keycloak refuses a value, the password's policy among them.
        """
        body = {
            "username": sign_in_name(registration.username),
            "email": registration.email,
            "enabled": True,
            "credentials": [
                {"type": "password", "value": registration.password, "temporary": False}
            ],
            "attributes": {
                "custom_user_id": [user_id],
                "registered_username": [registration.username],
                "registered_role": [registration.role],
                "locale": [registration.mail_language],
            },
        }
        subject: str = await _checked_input(self._admin.a_create_user(body))
        return subject

    async def grant_role(self, subject: str, role: str) -> None:
        """Give an account a role."""
        if role in self._roles:
            known = self._admin.a_assign_realm_roles(subject, [self._roles[role]])
            # Where there is none of this id any more, the role was made anew.
            with contextlib.suppress(KeycloakError):
                await _answer(known, httpx.codes.NOT_FOUND)
                return
        self._roles[role] = await _answer(self._admin.a_get_realm_role(quote(role, safe="")))
        await _answer(self._admin.a_assign_realm_roles(subject, [self._roles[role]]))

    async def set_platform(self, user_id: str, *, granted: bool) -> None:
        """Give an account the role of those who run the product, or take it back; twice is fine."""
        known = await self.by_user_id(user_id)
        if known is None:
            raise UnavailableError("Keycloak does not know the account")
        if granted:
            await self.grant_role(known.subject, PLATFORM)
            return
        role = await _answer(self._admin.a_get_realm_role(PLATFORM))
        await _answer(self._admin.a_delete_realm_roles_of_user(known.subject, [role]))

    async def by_user_id(self, user_id: str) -> Credential | None:
        """Return what Keycloak knows of a user."""
        rows = await self._accounts(user_id)
        return _credential(rows[0]) if rows else None

    async def _accounts(self, user_id: str) -> list[dict[str, Any]]:
        query = {"q": f"custom_user_id:{user_id}", "briefRepresentation": False}
        return await _answer(self._admin.a_get_users(query))

    async def by_subject(self, subject: str) -> Credential | None:
        """Return what Keycloak knows of an account."""
        row = await _answer_if_any(self._admin.a_get_user(subject))
        return _credential(row) if row else None

    async def set_locale(self, user_id: str, language: str) -> None:
        """Have Keycloak write to a user in a language, if it knows both; twice is fine."""
        for row in await self._accounts(user_id):
            attributes = row.get("attributes", {})
            if attributes.get("locale") != [language]:
                # Keycloak empties what is left out of the profile once there are attributes.
                # No more than that: `enabled`, as it was read, would undo a ban of this moment.
                body = {
                    **{name: row[name] for name in PROFILE if name in row},
                    "attributes": {**attributes, "locale": [language]},
                }
                await _answer(self._admin.a_update_user(row["id"], body))

    async def kept(self, subject: str) -> dict[str, list[dict[str, Any]]]:
        """Return everything that Keycloak keeps of an account, by kind."""
        admin = self._admin
        known = await _answer(admin.a_get_user(subject))
        groups = await _answer(admin.a_get_user_groups(subject))
        roles = await _answer(admin.a_get_all_roles_of_user(subject))
        credentials = await _answer(admin.a_get_credentials(subject))
        sessions = await _answer(admin.a_get_sessions(subject))
        consents = await _answer(admin.a_user_consents(subject))
        linked = await _answer(admin.a_get_user_social_logins(subject))
        return {
            "sign-in": [keycloak_export.account(known, groups, roles)],
            "credentials": [keycloak_export.credential(one) for one in credentials],
            "sessions": [keycloak_export.session(one) for one in sessions],
            "consents": [keycloak_export.consent(one) for one in consents],
            "linked accounts": [keycloak_export.linked_account(one) for one in linked],
        }

    async def remove(self, subject: str) -> None:
        """Delete an account; one that is gone is fine."""
        await _answer_if_any(self._admin.a_delete_user(subject))

    async def set_password(self, subject: str, password: str) -> None:
        """Set a password.

        Raises:
            InvalidError: the policy refuses it.
        """
        await _checked_input(self._admin.a_set_user_password(subject, password, temporary=False))

    async def sign_in(
        self, username: str, password: str, otp: str = "", device: Device | None = None
    ) -> Tokens:
        """Exchange a password, and a one-time code where the account has one, for tokens.

        Raises:
            UnauthenticatedError: wrong, locked for a while, or disabled; its code says whether the
                account wants a one-time code and none was given, be the password right or wrong.
            ForbiddenError: right, but the account's owner has something to do first, such as
                choosing another password in place of one that an administrator set.
        """
        name = sign_in_name(username)
        headers = self._headers(device) if device else {}
        for form in password_forms(password):
            try:
                return _tokens(await _answer(self._token(name, form, otp, headers), 400, 401))
            except KeycloakError as error:
                if _words(error) == REQUIRED_ACTION:
                    message = f"this account has a step to finish first, at {self._account_page}"
                    raise ForbiddenError(message, code="required-action") from error
        raise await self._refusal(name, otp)

    async def _refusal(self, name: str, otp: str) -> UnauthenticatedError:
        wrong = "wrong username or password"
        if otp:
            return UnauthenticatedError(f"{wrong}, or a wrong or used one-time code")
        try:
            if not await self._has_otp(name):
                return UnauthenticatedError(wrong)
        except UnavailableError:  # the guess was made all the same, and has to count
            return UnauthenticatedError(f"{wrong}, or a one-time code is missing")
        message = "this account signs in with a one-time code as well"
        return UnauthenticatedError(message, code="otp-required", field="otp")

    def _headers(self, device: Device) -> dict[str, str]:
        """Return what Keycloak notes of a session; else each would have our address and client."""
        headers = {"User-Agent": device.user_agent}
        # On plain http it refuses to sign in whoever has a public address.
        if self._account_page.startswith("https:"):
            # Of an IPv6 network, its first address.
            headers["X-Forwarded-For"] = device.address.partition("/")[0]
        return headers

    async def _token(self, name: str, password: str, otp: str, headers: dict[str, str]) -> Any:
        """Ask for tokens; the package's own method has the headers of one call in all others."""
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
            raise KeycloakConnectionError("no answer") from error
        return raise_error_from_response(response, KeycloakPostError)

    async def _has_otp(self, name: str) -> bool:
        # A username may look like an address.
        for kind in ("username", "email") if "@" in name else ("username",):
            for row in await _answer(self._admin.a_get_users({"exact": True, kind: name})):
                credentials = await _answer(self._admin.a_get_credentials(row["id"]))
                if any(one["type"] == "otp" for one in credentials):
                    return True
        return False

    async def refresh(self, token: str) -> Tokens:
        """Exchange a refresh token for new tokens.

        Raises:
            InvalidError: it is refused.
        """
        try:
            tokens = _tokens(await _answer(self._open.a_refresh_token(token), 400, 401))
        except KeycloakError as error:
            message = "refreshToken: invalid or expired"
            raise InvalidError(message, field="refreshToken") from error
        return msgspec.structs.replace(tokens, renewed_since=_payload(token, _Issued).iat)

    async def sign_out(self, token: str, *, account_page: bool = False) -> None:
        """End the session of a refresh token; an invalid one has none.

        With `account_page` those of Keycloak's own page end, too, in whichever browser they are.
        """
        with contextlib.suppress(KeycloakError):
            await _answer(self._open.a_logout(token), 400)
            if not account_page:
                return
            # Keycloak has just found the token genuine.
            subject = _payload(token, Claims).subject
            rows = await _answer_if_any(self._admin.a_get_sessions(subject)) or ()
            await self._end(
                subject, [row["id"] for row in rows if ACCOUNT_PAGE in row["clients"].values()]
            )

    async def password_changed_at(self, subject: str) -> int:
        """Return when an account's password was set, in epoch seconds; 0 where it has none."""
        rows = await _answer(self._admin.a_get_credentials(subject))
        dates = [row.get("createdDate", 0) for row in rows if row["type"] == "password"]
        return max(dates, default=0) // 1000

    async def has_session(self, subject: str, session: str) -> bool:
        """Tell whether a session of an account still lives."""
        rows = await _answer_if_any(self._admin.a_get_sessions(subject))
        return session in {row["id"] for row in rows or ()}

    async def end_sessions(self, subject: str, *, but: str = "", until: int | None = None) -> None:
        """End an account's sessions, but for one and those that began later.

        Of very many, all end: a thief must not keep one by beginning more than are ended.

        Args:
            subject: whose.
            but: the session that goes on.
            until: the last epoch second in which sessions began that end.
        """
        rows = await _answer(self._admin.a_get_sessions(subject))
        old = [row for row in rows if until is None or row["start"] // 1000 <= until]
        await self._end(subject, [row["id"] for row in old if row["id"] != but])

    async def _end(self, subject: str, sessions: list[str]) -> None:
        if len(sessions) > MAX_ENDED:
            await _answer(self._admin.a_user_logout(subject))
            return
        for start in range(0, len(sessions), AT_ONCE):
            ends = (self._end_session(one) for one in sessions[start : start + AT_ONCE])
            await asyncio.gather(*ends)

    async def _end_session(self, session: str) -> None:
        ended = self._admin.connection.a_raw_delete(f"{self._path}/sessions/{session}")
        await _answer_if_any(_read(ended))

    async def send_verification(self, subject: str) -> None:
        """Have Keycloak mail a link that verifies the address."""
        # The package's own method cannot say for how long the link is good.
        path = f"{self._path}/users/{subject}/send-verify-email"
        sent = self._admin.connection.a_raw_put(path, "", **self._link(VERIFICATION_SECONDS))
        await _answer_if_any(_read(sent))

    async def subject_of(self, email: str) -> str | None:
        """Return the account that has an address."""
        rows = await _answer(self._admin.a_get_users({"exact": True, "email": email}))
        return str(rows[0]["id"]) if rows else None

    async def send_password_reset(self, subject: str) -> None:
        """Have Keycloak mail a link that sets a new password."""
        options = self._link(PASSWORD_RESET_SECONDS)
        sent = self._admin.a_send_update_account(subject, ["UPDATE_PASSWORD"], **options)
        await _answer_if_any(sent)

    def _link(self, seconds: int) -> dict[str, Any]:
        # Of the client, Keycloak takes where the link's last page leads back to.
        return {"client_id": self._client_id, "lifespan": seconds}

    async def ping(self) -> None:
        """Raise unless the realm answers, and the database beneath it."""
        # A connection that is kept goes on to a pod that new ones are not led to.
        anew = {"Connection": "close"}
        keys = await self._client.get(self._keys_url, headers=anew, timeout=CALL_SECONDS)
        keys.raise_for_status()
        # The keys come from a cache; that a realm does not exist is looked up each time.
        looked_up = await self._client.get(self._no_realm_url, timeout=CALL_SECONDS)
        if looked_up.is_server_error:
            looked_up.raise_for_status()


def _authenticated(client: httpx.AsyncClient, auth: httpx.Auth) -> httpx.AsyncClient:
    """Return a client that authenticates each call, over the connections of another one."""
    made = copy.copy(client)
    made.auth = auth
    return made


async def _answer(call: Awaitable[T], *refusals: int) -> T:
    """Return what Keycloak answers.

    Raises:
        KeycloakError: it refuses with one of these statuses.
        UnavailableError: it does not answer, or refuses with another one.
    """
    try:
        return await call
    except KeycloakError as error:
        status = error.response_code
        if status in refusals:
            raise
        words = f"Keycloak answered {status}" if status else "sign-in is not available right now"
        raise UnavailableError(words) from error


async def _answer_if_any(call: Awaitable[T]) -> T | None:
    """Return what Keycloak answers about an object, ``None`` where it is gone."""
    try:
        return await _answer(call, httpx.codes.NOT_FOUND)
    except KeycloakError:
        return None


async def _checked_input(call: Awaitable[object]) -> Any:
    """Send what somebody wrote, and return the answer.

    Raises:
        AlreadyRegisteredError: another account has it.
        InvalidError: Keycloak refuses it; names the field, if it tells which.
    """
    try:
        return await _answer(call, httpx.codes.BAD_REQUEST, httpx.codes.CONFLICT)
    except KeycloakError as error:
        if error.response_code == httpx.codes.CONFLICT:
            raise AlreadyRegisteredError("the username or the e-mail address is taken") from error
        body = _error_body(error)
        field = body.get("field")
        words = _words(error)
        if str(body.get("error", "")).startswith(WEAK):
            field = "password"
            words = words.removeprefix("Invalid password: ")
        if " " not in words:  # one of Keycloak's inner codes, which say nothing to people
            words = REFUSED.get(str(field), "this value is not allowed")
        raise InvalidError(f"{field}: {words}" if field else words, field=field) from error


async def _read(call: Awaitable[httpx.Response]) -> object:
    """Return what a response says that the package has no method for."""
    return raise_error_from_response(await call, KeycloakGetError)


def _tokens(fields: dict[str, Any]) -> Tokens:
    return Tokens(
        fields["access_token"],
        fields["refresh_token"],
        int(fields["expires_in"]),
        int(fields["refresh_expires_in"]),
        _payload(fields["access_token"], Claims),
    )


class _Issued(msgspec.Struct, frozen=True):
    iat: int


def _payload(token: str, kind: type[T]) -> T:
    """Return what a token says that Keycloak itself has just issued or accepted."""
    payload = token.split(".")[1]
    padded = payload + "=" * (-len(payload) % 4)
    return msgspec.json.decode(base64.urlsafe_b64decode(padded), type=kind)


def _credential(row: dict[str, Any]) -> Credential:
    attributes = row.get("attributes", {})

    def first(name: str, other: str = "") -> str:
        return str(next(iter(attributes.get(name, [])), other))

    return Credential(
        subject=row["id"],
        user_id=first("custom_user_id"),
        username=first("registered_username", row.get("username", "")),
        email=row.get("email", ""),
        role=first("registered_role"),
        is_verified=bool(row.get("emailVerified")),
    )


def _error_body(error: KeycloakError) -> dict[str, Any]:
    try:
        body: dict[str, Any] = msgspec.json.decode(error.response_body or b"")
    except ValueError:
        return {}
    return body


def _words(error: KeycloakError) -> str:
    body = _error_body(error)
    words = str(body.get("errorMessage") or body.get("error_description") or "")
    for index, value in enumerate(body.get("params") or []):
        words = words.replace(f"{{{index}}}", str(value))
    return words
