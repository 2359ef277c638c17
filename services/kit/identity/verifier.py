"""Verifies callers' access tokens against the realm's cached signing keys."""

import base64
import hashlib
import time
from collections import OrderedDict
from collections.abc import Callable
from typing import Any

import msgspec
from joserfc import jws
from joserfc.errors import JoseError

from services.contracts import journey
from services.contracts.errors import ForbiddenError, InvalidError, UnauthenticatedError
from services.contracts.roles import ADMIN, SERVICE, STAFF
from services.contracts.security import STEP_UP_HEADER, STEP_UP_SECONDS
from services.contracts.teams import Permission
from services.kit.identity.signing_keys import SigningKeys

CACHE_SECONDS = 60.0
MAX_CACHED_TOKENS = 10_000
TOKEN_BYTES = 8_192
ALGORITHM = "RS256"
LEEWAY_SECONDS = 5.0
# The `amr` values for a one-time or recovery code, and for a passkey.
SECOND_FACTOR_METHODS = frozenset({"otp", "pop"})
# The event type that identifies a logout token (OpenID Connect Back-Channel Logout 1.0, 2.4).
LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout"


class Identity(msgspec.Struct, frozen=True):
    """An authenticated caller, built from the claims of a verified access token.

    If a team member acts for an organization, `user_id` and `roles` describe the organization. The
    account, session and email fields still describe the member. An API key acts like the member
    who created it, with the key's permissions and without an account or a session.

    Args:
        subject: Keycloak account ID.
        user_id: Application user ID, or ``None`` for service accounts.
        roles: Realm roles.
        client: The OAuth client that the token was issued to.
        expires_at: Token expiry in epoch seconds.
        session: Keycloak session ID. Empty for service accounts.
        issued_at: Token issue time in epoch seconds.
        has_verified_email: The token's ``email_verified`` claim.
        actor_id: User ID of the team member, or ``None`` if the account acts as itself.
        permissions: The team member's permissions. Use `can` to test them.
        event_ids: The events that the team member is limited to, or ``None`` for all events.
        has_second_factor: The user signed in with a second factor (``amr``, RFC 8176).
        email: The token's ``email`` claim. It proves nothing unless `has_verified_email` is set.
        has_stepped_up: The request has a valid step-up token (docs/adr/0092-step-up.md).
        is_suspended: The account `user_id` is suspended. Only secured routes set this.
        api_key_id: The ID of the request's API key. `actor_id` is then the key's creator.
    """

    subject: str
    user_id: str | None
    roles: frozenset[str]
    client: str
    expires_at: float
    session: str = ""
    issued_at: float = 0.0
    has_verified_email: bool = False
    actor_id: str | None = None
    permissions: frozenset[Permission] = frozenset()
    event_ids: frozenset[str] | None = None
    has_second_factor: bool = False
    email: str = ""
    has_stepped_up: bool = False
    is_suspended: bool = False
    api_key_id: str | None = None

    @property
    def verified_email(self) -> str | None:
        """The caller's email address in lower case, or ``None`` unless it is verified."""
        # Some letters, such as the Kelvin sign, become the ASCII letters of another address.
        is_proven = self.has_verified_email and self.email and self.email.isascii()
        return self.email.lower() if is_proven else None

    @property
    def _access_name(self) -> str:
        return "team role" if self.api_key_id is None else "API key"

    def can(self, permission: Permission) -> bool:
        """Return whether the caller has a permission. An account acting as itself has them all."""
        return self.actor_id is None or permission in self.permissions

    def check_permission(self, permission: Permission) -> None:
        """Raise `ForbiddenError` unless the caller has the permission."""
        if not self.can(permission):
            message = f"your {self._access_name} lacks the permission {permission}"
            raise ForbiddenError(message, code="permission-denied")

    def covers_event(self, event_id: str) -> bool:
        """Return whether the caller's event limit, if any, includes the event."""
        return self.event_ids is None or event_id in self.event_ids

    def check_event(self, event_id: str) -> None:
        """Raise `ForbiddenError` if the caller is a team member who is limited to other events."""
        if not self.covers_event(event_id):
            message = f"your {self._access_name} is limited to other events"
            raise ForbiddenError(message, code="permission-denied")

    def check_all_events(self) -> None:
        """Raise `ForbiddenError` if the caller is a team member who is limited to some events."""
        if self.event_ids is not None:
            message = f"your {self._access_name} is limited to some events"
            raise ForbiddenError(message, code="permission-denied")

    def is_account(self, user_id: str | None) -> bool:
        """Return whether the caller is the user's own account, and not a member of its team.

        Use this for personal data, such as the tickets that an organization has bought.
        """
        return self.actor_id is None and self.user_id is not None and self.user_id == user_id

    def acting_user(self) -> str:
        """Return the user ID to record as the author of an action: the team member or the account.

        Raises:
            ForbiddenError: The caller is a service account.
        """
        return self.actor_id or self.as_user()

    def check_verified_email(self) -> None:
        """Check that the caller's email address was verified when the token was issued.

        Raises:
            ForbiddenError: The address was not verified (code ``email-not-verified``).
        """
        if not self.has_verified_email:
            message = "email: verify your address, then refresh your token or sign in again"
            raise ForbiddenError(message, code="email-not-verified", field="email")

    def check_not_api_key(self, action: str) -> None:
        """Raise `ForbiddenError` if the caller is an API key. `action` completes the message."""
        if self.api_key_id is not None:
            raise ForbiddenError(f"an API key cannot {action}", code="permission-denied")

    def check_step_up(self) -> None:
        """Check that the user has recently entered the password, and the second factor if any.

        Call this after the permission checks, so that only entitled users are prompted.

        Raises:
            ForbiddenError: The request has no valid step-up token (code ``step-up-required``), or
                the caller is an API key.
        """
        self.check_not_api_key("do this, because it needs a user's password")
        if not self.has_stepped_up:
            message = f"{STEP_UP_HEADER}: confirm your password with POST /api/users/step-up"
            raise ForbiddenError(message, code="step-up-required")

    def check_self(self, user_id: str) -> None:
        """Raise `ForbiddenError` unless the caller is the given user."""
        if self.user_id != user_id:
            raise ForbiddenError("userId: must be your own user ID")

    def check_service(self) -> None:
        """Raise `ForbiddenError` unless the caller is a service account."""
        if SERVICE not in self.roles:
            raise ForbiddenError("services only")

    def check_administrator(self, *, or_support: bool = False) -> None:
        """Raise `ForbiddenError` unless the caller is an administrator with a second factor.

        With `or_support`, a support agent with a second factor passes too.
        """
        if self.roles.isdisjoint(STAFF if or_support else {ADMIN}) or self.user_id is None:
            raise ForbiddenError("administrators only")
        if not self.has_second_factor:
            message = "set up two-factor authentication, then sign in again with it"
            raise ForbiddenError(message, code="second-factor-required")

    def as_user(self) -> str:
        """Return the caller's user ID.

        Raises:
            ForbiddenError: The caller is a service account.
        """
        if self.user_id is None:
            raise ForbiddenError("users only")
        return self.user_id


class _Header(msgspec.Struct, frozen=True):
    alg: str
    kid: str
    crit: Any = msgspec.UNSET


class _Access(msgspec.Struct, frozen=True):
    roles: tuple[str, ...] = ()


class _Claims(msgspec.Struct, frozen=True):
    sub: str
    iss: str
    exp: float
    iat: float = 0.0
    aud: str | tuple[str, ...] = ()
    azp: str = ""
    sid: str = ""
    nbf: float = 0.0
    auth_time: float = 0.0  # Absent after a password grant.
    typ: str = ""
    user_id: str | None = None
    email: str = ""  # Absent for service accounts.
    email_verified: bool = False
    amr: tuple[str, ...] = ()
    realm_access: _Access = _Access()


class _Logout(msgspec.Struct, frozen=True):
    iss: str
    events: dict[str, Any]
    sid: str


_claims = msgspec.json.Decoder(_Claims)
_logout = msgspec.json.Decoder(_Logout)
_header = msgspec.json.Decoder(_Header)


class TokenVerifier:
    """Verifies a token's signature, issuer, audience and expiry. Caches successes for a minute.

    Args:
        keys: The realm's public keys.
        issuer: The required ``iss`` claim.
        audience: A value that the ``aud`` claim must contain.
        clock: Returns the time in epoch seconds.
        is_sandbox: Accept only the tokens of the synthetic journey, instead of all others.
    """

    def __init__(
        self,
        keys: SigningKeys,
        *,
        issuer: str,
        audience: str,
        clock: Callable[[], float] = time.time,
        is_sandbox: bool = False,
    ) -> None:
        self._is_sandbox = is_sandbox
        self._keys = keys
        self._issuer = issuer
        self._audience = audience
        self._clock = clock
        self._cache: OrderedDict[bytes, tuple[Identity, float]] = OrderedDict()
        self._revocations = 0

    async def verify(self, token: str) -> Identity:
        """Verify an access token and return the caller's identity.

        Raises:
            UnauthenticatedError: The token is not valid for this realm and audience.
            UnavailableError: No signing keys are cached and Keycloak is unreachable.
        """
        if len(token) > TOKEN_BYTES or not token.isascii():
            raise UnauthenticatedError(f"token: expected at most {TOKEN_BYTES} ASCII characters")
        if self._revocations != self._keys.revocations:
            self._revocations = self._keys.revocations
            self._cache.clear()
        digest = hashlib.sha256(token.encode()).digest()
        cached = self._cache.get(digest)
        if cached is not None and self._clock() < cached[1]:
            return cached[0]
        identity = self._identity(await self._signed_payload(token))
        self._cache_identity(digest, identity)
        return identity

    async def with_step_up(self, caller: Identity, token: str) -> Identity:
        """Return the caller with `has_stepped_up` set, if `token` is a valid step-up token.

        A step-up token is a recent ID token for the same account and client. The users service
        hands ID tokens out only after it has checked all of the account's credentials.

        Raises:
            UnavailableError: No signing keys are cached and Keycloak is unreachable.
        """
        try:
            claims = _claims.decode(await self._signed_payload(token[:TOKEN_BYTES]))
        except (UnauthenticatedError, msgspec.DecodeError):
            return caller
        age = self._clock() - (claims.auth_time or claims.iat)
        is_valid = (
            claims.typ == "ID"
            and (claims.iss, claims.sub, claims.azp)
            == (self._issuer, caller.subject, caller.client)
            and -LEEWAY_SECONDS <= age < STEP_UP_SECONDS
        )
        return msgspec.structs.replace(caller, has_stepped_up=is_valid)

    async def ended_session(self, logout_token: str) -> str:
        """Verify a back-channel logout token and return the ID of the ended session.

        Audience and expiry are not checked, because a logout is permanent and affects all clients.

        Raises:
            InvalidError: The token is not a logout token of this realm.
            UnavailableError: No signing keys are cached and Keycloak is unreachable.
        """
        invalid_token = InvalidError(
            "logout_token: expected a logout token from this realm", field="logout_token"
        )
        try:
            claims = _logout.decode(await self._signed_payload(logout_token[:TOKEN_BYTES]))
        except (UnauthenticatedError, msgspec.DecodeError) as error:
            raise invalid_token from error
        if claims.iss != self._issuer or LOGOUT_EVENT not in claims.events:
            raise invalid_token
        return claims.sid

    async def refresh_periodically(self) -> None:
        """Refresh the realm's signing keys until cancelled."""
        await self._keys.refresh_periodically()

    async def _signed_payload(self, token: str) -> bytes:
        try:
            header = _header.decode(_b64decode(token.partition(".")[0]))
            if header.alg != ALGORITHM or header.crit is not msgspec.UNSET:
                raise UnauthenticatedError("token: expected an RS256 signature with a key id")
            key = await self._keys.get(header.kid)
            return jws.deserialize_compact(token, key, algorithms=[ALGORITHM]).payload
        except (JoseError, ValueError, RecursionError) as error:
            raise UnauthenticatedError("token: not a valid signature") from error

    def _identity(self, payload: bytes) -> Identity:
        try:
            claims = _claims.decode(payload)
        except msgspec.DecodeError as error:
            raise UnauthenticatedError("token: not an access token") from error
        now = self._clock()
        audience = (claims.aud,) if isinstance(claims.aud, str) else claims.aud
        if claims.iss != self._issuer:
            raise UnauthenticatedError("token: wrong issuer")
        if self._audience not in audience:
            raise UnauthenticatedError("token: for another audience")
        if claims.typ != "Bearer":
            raise UnauthenticatedError("token: not an access token")
        if claims.exp <= now or claims.nbf > now + LEEWAY_SECONDS:
            raise UnauthenticatedError("token: expired or not yet valid")
        is_synthetic = (
            claims.azp == journey.CLIENT_ID or claims.user_id in journey.USER_IDS.values()
        )
        if is_synthetic != self._is_sandbox:
            raise UnauthenticatedError("token: for another audience")
        return Identity(
            claims.sub,
            # A service account must never act as a user, even if its token has a user_id claim.
            None if SERVICE in claims.realm_access.roles else claims.user_id,
            frozenset(claims.realm_access.roles),
            claims.azp,
            claims.exp,
            claims.sid,
            claims.iat,
            claims.email_verified,
            has_second_factor=not SECOND_FACTOR_METHODS.isdisjoint(claims.amr),
            email=claims.email,
        )

    def _cache_identity(self, digest: bytes, identity: Identity) -> None:
        self._cache[digest] = (
            identity,
            min(identity.expires_at, self._clock() + CACHE_SECONDS),
        )
        while len(self._cache) > MAX_CACHED_TOKENS:
            self._cache.popitem(last=False)


def bearer_token(authorization: str) -> str:
    """Return the bearer token of an `Authorization` header, or an empty string."""
    scheme, _, token = authorization.partition(" ")
    return token.strip() if scheme.lower() == "bearer" else ""


def _b64decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
