"""Users on the wire: what clients send and what they read."""

from typing import Annotated, Any

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.contracts.languages import LANGUAGES
from services.contracts.messages import Kept
from services.kit.http.schemas import Input, PageView, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.ports import Tokens
from services.users.application.profiles import AccountUseCases
from services.users.application.receipts import Receipt
from services.users.domain import (
    GENDERS,
    MAX_BIO,
    MAX_CONTACTS,
    MAX_INTERESTS,
    MAX_NAME,
    User,
)

POLICY = "As the realm demands: by default 8 characters, with a small letter, a digit and a sign."
PASSWORD = "notteBuona24!"  # noqa: S105 - that of every demo account
NEW_PASSWORD = "buonaNotte25!"  # noqa: S105 - an example
OTP = about("The one-time code, where the account has a second factor.", "")
LANGUAGE = about(f"One of {', '.join(LANGUAGES)}.", "it")


class PasswordRequest(Input, frozen=True):
    """The old password once, the new one twice."""

    current_password: Annotated[str, about("The one in force.", PASSWORD)]
    new_password: Annotated[str, about(POLICY, NEW_PASSWORD)]
    confirm_password: Annotated[str, about("The new one again.", NEW_PASSWORD)]
    otp: Annotated[str, OTP] = ""


class AccountChange(Input, frozen=True):
    """New preferences; what is absent or null is removed."""

    dark_mode: Annotated[bool, about("Whether pages are dark.", example=True)]
    language: Annotated[str, LANGUAGE]
    gender: Annotated[str | None, about(f"One of {', '.join(GENDERS)}.", "other")] = None
    birth_date: Annotated[
        str | None, about("A past day or instant, as in ISO 8601.", "1995-04-12T00:00:00.000Z")
    ] = None
    interests: Annotated[
        list[str] | None, about(f"At most {MAX_INTERESTS} words.", ["Techno", "Jazz"])
    ] = None


class ProfileChange(Input, frozen=True):
    """New profile; what is absent or null is removed."""

    name: Annotated[str, about(f"At most {MAX_NAME} characters.", "Alba Rossi")]
    bio: Annotated[str | None, about(f"At most {MAX_BIO} characters.", "Ballo fino all'alba")] = (
        None
    )
    contacts: Annotated[
        list[str] | None,
        about(f"At most {MAX_CONTACTS} web or e-mail addresses.", ["https://alba.example.com"]),
    ] = None


class UserChange(Input, frozen=True):
    """Everything a user may edit, whole."""

    account: AccountChange = msgspec.field(name="accountDTO")
    profile: ProfileChange = msgspec.field(name="profileDTO")


class AccountView(View, frozen=True, kw_only=True):
    """An account; everybody sees the username, its owner the rest too."""

    username: str
    email: str | None = None
    dark_mode: bool | None = None
    language: str | None = None
    gender: str | None = None
    birth_date: str | None = None
    interests: list[str] | None = None


class ProfileView(View, frozen=True, kw_only=True):
    """A profile as everybody sees it."""

    name: str
    avatar: str
    bio: str | None = None
    contacts: list[str] | None = None


class UserView(View, frozen=True, kw_only=True):
    """A user; the account is whole for its owner only."""

    id: str
    role: str
    account: AccountView
    profile: ProfileView


class SearchPage(PageView[UserView], frozen=True, kw_only=True):
    """Found users."""

    items: list[UserView] = msgspec.field(name="data")


class AvatarView(View, frozen=True, kw_only=True):
    """Where the picture is."""

    user_id: str
    avatar_url: str


class AvatarForm(Input, frozen=True):
    """Multipart form with a picture."""

    avatar: Annotated[
        UploadFile | None,
        Meta(
            description="A JPEG, PNG, WebP, GIF or AVIF of at most 5 MB; without one the default "
            "picture is set."
        ),
    ] = None


class LoginRequest(Input, frozen=True):
    """Credentials. The examples are a demo account's."""

    username: Annotated[str, about("Or the e-mail address.", "alice95@example.com")]
    password: Annotated[str, about("The one in force.", PASSWORD)]
    otp: Annotated[str, OTP] = ""


class RegistrationRequest(Input, frozen=True):
    """A wish to register.

    Without a ``language`` the profile's is English, and the first mail is in that of the request.
    """

    username: Annotated[str, about(f"Free; at most {MAX_NAME} characters.", "alba.rossi")]
    email: Annotated[str, about("Free; a link is sent to it.", "alba.rossi@example.com")]
    password: Annotated[str, about(POLICY, PASSWORD)]
    role: Annotated[str, about("Either member or organization.", "member")]
    language: Annotated[str | None, LANGUAGE] = None


class TokenRequest(Input, frozen=True):
    """A refresh token."""

    refresh_token: Annotated[str, about("The last one that was answered.", "eyJhbGciOi…")]


class ForgottenRequest(Input, frozen=True):
    """The address to send the mail to."""

    email: Annotated[str, about("An account's.", "alice95@example.com")]


class TokensView(View, frozen=True, kw_only=True):
    """Tokens; lifetimes in seconds."""

    access_token: str
    refresh_token: str
    expires_in: int
    refresh_expires_in: int


class LoginView(TokensView, frozen=True, kw_only=True):
    """Who signed in, and their tokens."""

    id: str
    role: str
    account: AccountView
    profile: ProfileView


class SessionView(View, frozen=True, kw_only=True):
    """Who signed in, and an access token for as many seconds."""

    id: str
    role: str
    account: AccountView
    profile: ProfileView
    access_token: str
    expires_in: int


class Key(View, frozen=True, kw_only=True):
    """A public key as base64 of its DER SPKI form."""

    kid: str
    public_key: str


class KeysView(View, frozen=True, kw_only=True):
    """The realm's RSA keys."""

    keys: list[Key]


class ReportView(View, frozen=True):
    """What one service removed, by kind, and what it kept and why."""

    service: str
    reported_at: str
    removed: dict[str, int]
    kept: list[Kept]


class ReceiptView(View, frozen=True):
    """A receipt of a deletion; complete once nobody is waited for."""

    id: str
    requested_at: str
    expires_at: str
    complete: bool
    waiting_for: list[str]
    services: list[ReportView]


def account_view(user: User) -> AccountView:
    """Return the account as its owner sees it."""
    account = user.account
    return AccountView(
        username=account.username,
        email=account.email,
        dark_mode=account.dark_mode,
        language=account.language,
        gender=account.gender,
        birth_date=None if account.birth_date is None else instant_text(account.birth_date),
        interests=None if account.interests is None else list(account.interests),
    )


def profile_view(accounts: AccountUseCases, user: User) -> ProfileView:
    """Return the profile as everybody sees it."""
    profile = user.profile
    return ProfileView(
        name=profile.name,
        avatar=accounts.addresses.avatar(user),
        bio=profile.bio,
        contacts=None if profile.contacts is None else list(profile.contacts),
    )


def user_view(accounts: AccountUseCases, user: User) -> UserView:
    """Return a user as everybody sees one in a list."""
    profile = msgspec.structs.replace(profile_view(accounts, user), contacts=None)
    name = AccountView(username=user.account.username)
    return UserView(id=user.id, role=user.role, account=name, profile=profile)


def login_view(accounts: AccountUseCases, user: User, tokens: Tokens) -> LoginView:
    """Return the answer of a sign-in."""
    return LoginView(
        id=user.id,
        role=user.role,
        account=account_view(user),
        profile=profile_view(accounts, user),
        **token_fields(tokens),
    )


def session_view(accounts: AccountUseCases, user: User, tokens: Tokens) -> SessionView:
    """Return what a page may know of its session."""
    return SessionView(
        id=user.id,
        role=user.role,
        account=account_view(user),
        profile=profile_view(accounts, user),
        access_token=tokens.access,
        expires_in=tokens.expires_in,
    )


def token_fields(tokens: Tokens) -> dict[str, Any]:
    """Return the fields that every response with tokens has."""
    return {
        "access_token": tokens.access,
        "refresh_token": tokens.refresh,
        "expires_in": tokens.expires_in,
        "refresh_expires_in": tokens.refresh_expires_in,
    }


def receipt_view(receipt: Receipt) -> ReceiptView:
    """Return a receipt as its owner reads it."""
    return ReceiptView(
        id=receipt.id,
        requested_at=instant_text(receipt.requested_at),
        expires_at=instant_text(receipt.expires_at),
        complete=not receipt.waiting_for,
        waiting_for=receipt.waiting_for,
        services=[
            ReportView(one.service, instant_text(one.reported_at), one.removed, one.kept)
            for one in receipt.reports
        ],
    )
