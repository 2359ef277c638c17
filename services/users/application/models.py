"""Data classes for tokens, Keycloak accounts and password resets."""

import msgspec

# Kinds of intents. An intent records an unfinished operation, for recovery after a crash.
REGISTRATION = "registration"
REMOVAL = "removal"
AVATAR = "avatar"
EMAIL = "email"
PASSWORD = "password"  # noqa: S105 - an intent kind, not a secret

# Reset links are short-lived, because Keycloak does not revoke them when the password changes.
PASSWORD_RESET_SECONDS = 3_600


class ResetRequest(msgspec.Struct, frozen=True):
    """A queued request for a password reset email. The address may not belong to any account."""

    id: str
    email: str


class Claims(msgspec.Struct, frozen=True, kw_only=True):
    """The claims of a Keycloak access token. Missing claims are empty strings.

    Args:
        subject: Keycloak's account ID.
        session: Keycloak's session ID.
        username: the username in lower case.
        email: the account's email address.
        methods: the second factors of the sign-in (``amr``).
    """

    subject: str = msgspec.field(name="sub")
    session: str = msgspec.field(name="sid", default="")
    username: str = msgspec.field(name="preferred_username", default="")
    email: str = ""
    methods: tuple[str, ...] = msgspec.field(name="amr", default=())


class Tokens(msgspec.Struct, frozen=True):
    """The result of a sign-in or a token refresh.

    Args:
        access: the access token.
        refresh: the refresh token.
        expires_in: lifetime of the access token, in seconds.
        refresh_expires_in: lifetime of the refresh token, in seconds.
        claims: the access token's claims.
        previous_issued_at: issue time of the exchanged refresh token, in epoch seconds.
        step_up: the ID token. It proves a recent authentication, so a refresh leaves it empty.
    """

    access: str
    refresh: str
    expires_in: int
    refresh_expires_in: int
    claims: Claims
    previous_issued_at: int = 0
    step_up: str = ""


class Device(msgspec.Struct, frozen=True):
    """The IP address and browser of a sign-in, for the user's list of sessions."""

    address: str
    user_agent: str = ""


class PasswordChange(msgspec.Struct, frozen=True):
    """The login session that changed a password, and the time of the change in epoch seconds."""

    session: str
    at: int


class AccountRecord(msgspec.Struct, frozen=True):
    """An account as stored in Keycloak. Missing attributes are empty strings."""

    subject: str
    user_id: str
    username: str
    email: str
    role: str
    is_verified: bool = False
    created_at: float = 0.0  # In epoch seconds.
    is_enabled: bool = True


class AlreadyRegisteredError(Exception):
    """Keycloak already has an account with the username or email address."""
