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

from services.contracts.errors import ForbiddenError, InvalidError, UnauthenticatedError
from services.contracts.roles import PLATFORM, SERVICE
from services.kit.identity.signing_keys import SigningKeys

VERDICT_SECONDS = 60.0
MAX_CACHED_VERDICTS = 10_000
TOKEN_BYTES = 8_192
ALGORITHM = "RS256"
LEEWAY_SECONDS = 5.0
# What a logout token is about: OpenID Connect Back-Channel Logout 1.0, section 2.4.
LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout"


class Identity(msgspec.Struct, frozen=True):
    """A verified caller.

    Args:
        subject: Keycloak's id of the account.
        user_id: the application's id; ``None`` for service accounts.
        roles: realm roles.
        client: the client that the token was issued to.
        expires_at: epoch seconds.
        session: Keycloak's id of the session; empty for service accounts.
        issued_at: epoch seconds.
        has_verified_email: the token's ``email_verified`` claim.
    """

    subject: str
    user_id: str | None
    roles: frozenset[str]
    client: str
    expires_at: float
    session: str = ""
    issued_at: float = 0.0
    has_verified_email: bool = False

    def check_verified_email(self) -> None:
        """Check that the caller's email address was verified when the token was issued.

        Raises:
            ForbiddenError: with the code ``email-not-verified``.
        """
        if not self.has_verified_email:
            message = "email: verify your address, then refresh your token or sign in again"
            raise ForbiddenError(message, code="email-not-verified", field="email")

    def check_self(self, user_id: str) -> None:
        """Check that the caller is the user in question.

        Raises:
            ForbiddenError: for somebody else.
        """
        if self.user_id != user_id:
            raise ForbiddenError("userId: is not yours")

    def check_service(self) -> None:
        """Check that the caller is a service.

        Raises:
            ForbiddenError: anybody else.
        """
        if SERVICE not in self.roles:
            raise ForbiddenError("services only")

    def check_platform(self) -> None:
        """Check that the caller runs the product.

        Raises:
            ForbiddenError: anybody else.
        """
        if PLATFORM not in self.roles:
            raise ForbiddenError("for those who run the product")

    def as_user(self) -> str:
        """Return the application's id of a caller who is a user.

        Raises:
            ForbiddenError: a service.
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
    typ: str = ""
    user_id: str | None = None
    email_verified: bool = False
    realm_access: _Access = _Access()


class _Logout(msgspec.Struct, frozen=True):
    iss: str
    events: dict[str, Any]
    sid: str


_claims = msgspec.json.Decoder(_Claims)
_logout = msgspec.json.Decoder(_Logout)
_header = msgspec.json.Decoder(_Header)


class TokenVerifier:
    """Checks signature, issuer, audience and expiry; remembers verdicts for up to a minute.

    Args:
        keys: the realm's public keys.
        issuer: the only accepted ``iss``.
        audience: must be in ``aud``.
        clock: epoch seconds.
    """

    def __init__(
        self,
        keys: SigningKeys,
        *,
        issuer: str,
        audience: str,
        clock: Callable[[], float] = time.time,
    ) -> None:
        self._keys = keys
        self._issuer = issuer
        self._audience = audience
        self._clock = clock
        self._verdicts: OrderedDict[bytes, tuple[Identity, float]] = OrderedDict()
        self._revocations = 0

    async def verify(self, token: str) -> Identity:
        """Return whose token it is.

        Raises:
            UnauthenticatedError: not a valid access token of this realm for this audience.
            UnavailableError: no key is known yet and Keycloak does not answer.
        """
        if len(token) > TOKEN_BYTES or not token.isascii():
            raise UnauthenticatedError(f"token: expected at most {TOKEN_BYTES} ASCII characters")
        if self._revocations != self._keys.revocations:
            self._revocations = self._keys.revocations
            self._verdicts.clear()
        digest = hashlib.sha256(token.encode()).digest()
        known = self._verdicts.get(digest)
        if known is not None and self._clock() < known[1]:
            return known[0]
        identity = self._identity(await self._signed_payload(token))
        self._remember(digest, identity)
        return identity

    async def ended_session(self, logout_token: str) -> str:
        """Return which session ended, as Keycloak tells it.

        For which client and until when the token counts does not matter: a session that ended has
        ended for all clients and for good.

        Raises:
            InvalidError: not a logout token of this realm.
            UnavailableError: as `verify`.
        """
        wrong = InvalidError("logout_token: expected one of this realm", field="logout_token")
        try:
            claims = _logout.decode(await self._signed_payload(logout_token[:TOKEN_BYTES]))
        except (UnauthenticatedError, msgspec.DecodeError) as error:
            raise wrong from error
        if claims.iss != self._issuer or LOGOUT_EVENT not in claims.events:
            raise wrong
        return claims.sid

    async def keep_fresh(self) -> None:
        """Keep the realm's keys fresh until cancelled."""
        await self._keys.keep_fresh()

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
            raise UnauthenticatedError("token: of another issuer")
        if self._audience not in audience:
            raise UnauthenticatedError("token: for another audience")
        if claims.typ != "Bearer":
            raise UnauthenticatedError("token: not an access token")
        if claims.exp <= now or claims.nbf > now + LEEWAY_SECONDS:
            raise UnauthenticatedError("token: expired or not yet valid")
        return Identity(
            claims.sub,
            # An attribute on its account at Keycloak must not make a service into a person.
            None if SERVICE in claims.realm_access.roles else claims.user_id,
            frozenset(claims.realm_access.roles),
            claims.azp,
            claims.exp,
            claims.sid,
            claims.iat,
            claims.email_verified,
        )

    def _remember(self, digest: bytes, identity: Identity) -> None:
        self._verdicts[digest] = (
            identity,
            min(identity.expires_at, self._clock() + VERDICT_SECONDS),
        )
        while len(self._verdicts) > MAX_CACHED_VERDICTS:
            self._verdicts.popitem(last=False)


def bearer_token(authorization: str) -> str:
    """Return the token in an `Authorization` header, an empty text where there is none."""
    scheme, _, token = authorization.partition(" ")
    return token.strip() if scheme.lower() == "bearer" else ""


def _b64decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
