"""What the use cases need from outside, and the values that pass."""

from collections.abc import Mapping, Sequence
from typing import Protocol

import msgspec

from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.users.domain import Registration, User

REGISTRATION = "registration"
REMOVAL = "removal"
AVATAR = "avatar"
# For how long a mailed link sets a new password. Keycloak lets it do so after another way did, so
# it must not be open long.
PASSWORD_RESET_SECONDS = 3_600
PASSWORD = "password"  # noqa: S105 - a kind of matter, not a secret


class ResetRequest(msgspec.Struct, frozen=True):
    """A wish for the mail that resets a password; the address may be nobody's."""

    id: str
    email: str


class Claims(msgspec.Struct, frozen=True, kw_only=True):
    """What Keycloak says in an access token of whom it is for; empty texts where it says nothing.

    Args:
        subject: Keycloak's id of the account.
        session: its id.
        username: as Keycloak writes it, in small letters.
        email: the account's address.
    """

    subject: str = msgspec.field(name="sub")
    session: str = msgspec.field(name="sid", default="")
    username: str = msgspec.field(name="preferred_username", default="")
    email: str = ""


class Tokens(msgspec.Struct, frozen=True):
    """What a sign-in or a refresh yields; lifetimes in seconds.

    Args:
        access: for requests.
        refresh: for the next refresh.
        expires_in: of the access token.
        refresh_expires_in: of the refresh token.
        claims: what the access token says.
        renewed_since: when the refresh token was issued that these were had for, in epoch seconds.
    """

    access: str
    refresh: str
    expires_in: int
    refresh_expires_in: int
    claims: Claims
    renewed_since: int = 0


class Device(msgspec.Struct, frozen=True):
    """Where somebody signs in, by which they recognise the session later."""

    address: str
    user_agent: str = ""


class PasswordChange(msgspec.Struct, frozen=True):
    """Which session changed a password, and when, in epoch seconds."""

    session: str
    at: int


class Credential(msgspec.Struct, frozen=True):
    """What Keycloak knows of an account; empty texts where it knows nothing."""

    subject: str
    user_id: str
    username: str
    email: str
    role: str
    is_verified: bool = False


class AlreadyRegisteredError(Exception):
    """Keycloak has an account with that username or e-mail."""


class Users(Protocol):
    """The stored users."""

    async def get(self, user_id: str) -> User | None: ...
    async def by_sign_in(self, name: str) -> User | None: ...
    async def insert(self, user: User) -> bool: ...
    async def replace(self, user: User) -> None: ...
    async def keep_password_change(self, user_id: str, change: PasswordChange) -> None: ...
    async def password_change(self, user_id: str) -> PasswordChange | None: ...
    async def expect_reset(self, subject: str, since: int, seconds: int) -> None: ...
    async def expected_resets(self) -> Mapping[str, int]: ...
    async def forget_reset(self, subject: str) -> None: ...
    async def remove(self, user_id: str) -> bool: ...
    async def search(self, prefix: str, role: str | None, asked: Window) -> Page[User]: ...


class Accounts(Protocol):
    """Keycloak's side of users."""

    async def create(self, registration: Registration, user_id: str) -> str: ...
    async def grant_role(self, subject: str, role: str) -> None: ...
    async def by_user_id(self, user_id: str) -> Credential | None: ...
    async def by_subject(self, subject: str) -> Credential | None: ...
    async def set_locale(self, user_id: str, language: str) -> None: ...
    async def kept(self, subject: str) -> Mapping[str, Sequence[Mapping[str, object]]]: ...
    async def remove(self, subject: str) -> None: ...
    async def set_password(self, subject: str, password: str) -> None: ...
    async def sign_in(
        self, username: str, password: str, otp: str = "", device: Device | None = None
    ) -> Tokens: ...
    async def refresh(self, token: str) -> Tokens: ...
    async def sign_out(self, token: str, *, account_page: bool = False) -> None: ...
    async def password_changed_at(self, subject: str) -> int: ...
    async def has_session(self, subject: str, session: str) -> bool: ...
    async def end_sessions(
        self, subject: str, *, but: str = "", until: int | None = None
    ) -> None: ...
    async def send_verification(self, subject: str) -> None: ...
    async def subject_of(self, email: str) -> str | None: ...
    async def send_password_reset(self, subject: str) -> None: ...


class ResetRequests(Protocol):
    """Reset mails that were asked for and not sent yet; one that cannot be sent soon expires."""

    async def count(self) -> int: ...
    async def add(self, email: str) -> None: ...
    async def claim(self) -> ResetRequest | None: ...
    async def remove(self, request_id: str) -> None: ...


class Verifier(Protocol):
    """Tells whose token it is."""

    async def verify(self, token: str) -> Identity: ...
