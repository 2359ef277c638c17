"""Request and response schemas of the users API."""

from typing import Annotated

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.contracts.languages import LANGUAGES
from services.contracts.messages import RetainedData
from services.kit.http.schemas import Input, PageView, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.models import Tokens
from services.users.application.profiles import ProfileUseCases
from services.users.application.receipts import Receipt
from services.users.application.security.models import AddedFactor
from services.users.domain import (
    GENDERS,
    MAX_BIO,
    MAX_CONTACTS,
    MAX_INTERESTS,
    MAX_NAME,
    ROLES,
    User,
)

POLICY = "New password. The default policy requires 8 characters and rejects common passwords."
PASSWORD = "notteBuona24!"  # noqa: S105 - the public password of the demo accounts
NEW_PASSWORD = "buonaNotte25!"  # noqa: S105 - an example
OTP = about("One-time code. Required if the account uses two-factor authentication.", "")
Role = Annotated[
    str,
    about("Account type. Only organizations can publish events.", "member"),
    Meta(extra_json_schema={"enum": list(ROLES)}),
]
LANGUAGE = about(f"Preferred language: {', '.join(LANGUAGES)}.", "it")


class PasswordRequest(Input, frozen=True):
    """A request to change the password."""

    current_password: Annotated[str, about("The account's current password.", PASSWORD)]
    new_password: Annotated[str, about(POLICY, NEW_PASSWORD)]
    confirm_password: Annotated[str, about("Must equal `newPassword`.", NEW_PASSWORD)]
    otp: Annotated[str, OTP] = ""


class AccountChange(Input, frozen=True):
    """New account preferences. Omitted or null fields are cleared."""

    dark_mode: Annotated[bool, about("Whether the user prefers the dark theme.", example=True)]
    language: Annotated[str, LANGUAGE]
    gender: Annotated[str | None, about(f"Gender: {', '.join(GENDERS)}.", "other")] = None
    birth_date: Annotated[
        str | None,
        about(
            "Date of birth, as an ISO 8601 date or timestamp in the past.",
            "1995-04-12T00:00:00.000Z",
        ),
    ] = None
    interests: Annotated[
        list[str] | None,
        about(f"The user's interests, at most {MAX_INTERESTS}.", ["Techno", "Jazz"]),
    ] = None


class ProfileChange(Input, frozen=True):
    """New public profile. Omitted or null fields are cleared."""

    name: Annotated[str, about(f"Display name, at most {MAX_NAME} characters.", "Alba Rossi")]
    bio: Annotated[
        str | None, about(f"Profile text, at most {MAX_BIO} characters.", "Ballo fino all'alba")
    ] = None
    contacts: Annotated[
        list[str] | None,
        about(
            f"An organization's contact URLs, at most {MAX_CONTACTS}.", ["https://alba.example.com"]
        ),
    ] = None


class UserChange(Input, frozen=True):
    """Replacement values for all editable fields of a user."""

    account: Annotated[AccountChange, about("The new account preferences.")] = msgspec.field(
        name="accountDTO"
    )
    profile: Annotated[ProfileChange, about("The new public profile.")] = msgspec.field(
        name="profileDTO"
    )


class AccountView(View, frozen=True, kw_only=True):
    """Account details. Only the username is public. Other fields are returned to the owner."""

    username: Annotated[str, about("Unique username.")]
    email: Annotated[str | None, about("Email address of the account.")] = None
    dark_mode: Annotated[bool | None, about("Whether the user prefers the dark theme.")] = None
    language: Annotated[str | None, about("Preferred language, such as `en`.")] = None
    gender: Annotated[str | None, about("`male`, `female` or `other`, if stated.")] = None
    birth_date: Annotated[Timestamp | None, about("Date of birth, if stated.")] = None
    interests: Annotated[list[str] | None, about("Interests that the user stated.")] = None


class ProfileView(View, frozen=True, kw_only=True):
    """A user's public profile."""

    name: Annotated[str, about("Display name of the user.")]
    avatar: Annotated[str, about("URL of the avatar image.")]
    bio: Annotated[str | None, about("Text that the user wrote for the profile.")] = None
    contacts: Annotated[list[str] | None, about("Contact URLs of an organization.")] = None


class UserView(View, frozen=True, kw_only=True):
    """A user."""

    id: Annotated[str, about("ID of the user.")]
    role: Role
    account: Annotated[AccountView, about("The username, and private settings for the owner.")]
    profile: Annotated[ProfileView, about("The public profile.")]
    handle: Annotated[str | None, about("An organization's permanent name in URLs.")] = None


class SearchPage(PageView[UserView], frozen=True, kw_only=True):
    """A page of user search results."""

    items: Annotated[list[UserView], about("The users on this page.")] = msgspec.field(name="data")


class AvatarView(View, frozen=True, kw_only=True):
    """The URL of a user's avatar."""

    user_id: Annotated[str, about("ID of the user.")]
    avatar_url: Annotated[str, about("URL of the avatar image.")]


class AvatarForm(Input, frozen=True):
    """Multipart form with a picture."""

    avatar: Annotated[
        UploadFile | None,
        Meta(
            description="A JPEG, PNG, WebP, GIF or AVIF file of at most 5 MB. Omit it to restore "
            "the default avatar."
        ),
    ] = None


class LoginRequest(Input, frozen=True):
    """Sign-in credentials. The example values belong to a demo account."""

    username: Annotated[str, about("Username or email address.", "alice95@example.com")]
    password: Annotated[str, about("The account's password.", PASSWORD)]
    otp: Annotated[str, OTP] = ""


class AuthorizationRequest(Input, frozen=True):
    """Options of a sign-in on Keycloak's page."""

    language: Annotated[str, LANGUAGE]
    username: Annotated[
        str, about("The name to fill in.", "alice95"), Meta(max_length=MAX_NAME)
    ] = ""
    add: Annotated[
        AddedFactor | None, about("The second factor to set up afterwards.", "passkey")
    ] = None


class AuthorizationView(View, frozen=True):
    """The page on which the user signs in."""

    url: Annotated[str, about("URL of Keycloak's sign-in page.")]


class AuthorizationCode(Input, frozen=True):
    """The result of a sign-in on Keycloak's page."""

    code: Annotated[
        str, about("The `code` from the URL fragment.", "6f1d0c.8a2b4e"), Meta(max_length=MAX_NAME)
    ]


class RegistrationRequest(Input, frozen=True):
    """A request to create an account.

    If ``language`` is omitted, the profile uses English and the verification email follows the
    Accept-Language header.
    """

    username: Annotated[
        str, about(f"Unique username, at most {MAX_NAME} characters.", "alba.rossi")
    ]
    email: Annotated[
        str,
        about("Unique email address. It receives a verification link.", "alba.rossi@example.com"),
    ]
    password: Annotated[str, about(POLICY, PASSWORD)]
    role: Role
    language: Annotated[str | None, LANGUAGE] = None


class BrowserRegistrationRequest(Input, frozen=True, kw_only=True):
    """A request to create an account. It needs a `username`, a `name`, or both."""

    username: Annotated[
        str | None, about("Unique username. If omitted, one is generated.", "alba.rossi")
    ] = None
    name: Annotated[
        str | None, about("Public display name. Defaults to the username.", "Alba Rossi")
    ] = None
    email: Annotated[
        str,
        about("Unique email address. It receives a verification link.", "alba.rossi@example.com"),
    ]
    password: Annotated[str, about(POLICY, PASSWORD)]
    role: Role
    language: Annotated[str | None, LANGUAGE] = None
    invitation_token: Annotated[
        Annotated[str, Meta(max_length=MAX_NAME)] | None,
        about("Token of a team invitation to `email`. It replaces the verification link.", ""),
    ] = None


class TokenRequest(Input, frozen=True):
    """A refresh token."""

    refresh_token: Annotated[
        str, about("The refresh token from the latest sign-in or refresh.", "eyJhbGciOi…")
    ]


class ForgottenRequest(Input, frozen=True):
    """A request for a password reset email."""

    email: Annotated[str, about("The account's email address.", "alice95@example.com")]


class TokensView(View, frozen=True, kw_only=True):
    """An access token and a refresh token, with their lifetimes in seconds."""

    access_token: Annotated[str, about("JWT to send as `Authorization: Bearer <token>`.")]
    refresh_token: Annotated[str, about("Token for `refreshTokens` and `signOut`.")]
    expires_in: Annotated[int, about("Lifetime of the access token, in seconds.")]
    refresh_expires_in: Annotated[int, about("Lifetime of the refresh token, in seconds.")]


class LoginView(TokensView, frozen=True, kw_only=True):
    """The signed-in user, with an access token and a refresh token."""

    id: Annotated[str, about("ID of the user.")]
    role: Role
    account: Annotated[AccountView, about("The username, and private settings for the owner.")]
    profile: Annotated[ProfileView, about("The public profile.")]


class SessionView(View, frozen=True, kw_only=True):
    """The signed-in user, with an access token and its lifetime in seconds."""

    id: Annotated[str, about("ID of the user.")]
    role: Role
    account: Annotated[AccountView, about("The username, and private settings for the owner.")]
    profile: Annotated[ProfileView, about("The public profile.")]
    access_token: Annotated[str, about("JWT to send as `Authorization: Bearer <token>`.")]
    expires_in: Annotated[int, about("Lifetime of the access token, in seconds.")]
    step_up_token: Annotated[
        str | None,
        about(
            "Token for `X-Step-Up-Token`. Absent after a refresh, or if step-up needs `emailCode`."
        ),
    ] = None


class Key(View, frozen=True, kw_only=True):
    """A public key as base64 of its DER SPKI form."""

    kid: Annotated[str, about("Key ID, as in the header of an access token.")]
    public_key: Annotated[str, about("RSA public key in DER SPKI form, base64.")]


class KeysView(View, frozen=True, kw_only=True):
    """The RSA public keys that verify access tokens."""

    keys: Annotated[list[Key], about("The keys that access tokens can be signed with.")]


class ReportView(View, frozen=True):
    """One service's erasure report: removed records by kind, and retained data with reasons."""

    service: Annotated[str, about("Name of the reporting service.")]
    reported_at: Annotated[Timestamp, about("Time at which the service reported.")]
    removed: Annotated[dict[str, int], about("Number of deleted records by category.")]
    retained: Annotated[list[RetainedData], about("The records that were not deleted.")]


class ReceiptView(View, frozen=True):
    """An account deletion receipt."""

    id: Annotated[str, about("ID of the receipt. It grants access, so treat it as a secret.")]
    requested_at: Annotated[Timestamp, about("Time at which the account was deleted.")]
    expires_at: Annotated[Timestamp, about("Time at which the receipt will be deleted.")]
    complete: Annotated[bool, about("Whether every service has reported.")]
    waiting_for: Annotated[list[str], about("Names of the services that have not reported yet.")]
    services: Annotated[list[ReportView], about("The reports received so far.")]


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


def profile_view(profiles: ProfileUseCases, user: User) -> ProfileView:
    """Build a user's public profile."""
    profile = user.profile
    return ProfileView(
        name=profile.name,
        avatar=profiles.urls.avatar(user),
        bio=profile.bio,
        contacts=None if profile.contacts is None else list(profile.contacts),
    )


def user_view(profiles: ProfileUseCases, user: User) -> UserView:
    """Build a user's entry in search results, without contact URLs or private fields."""
    profile = msgspec.structs.replace(profile_view(profiles, user), contacts=None)
    name = AccountView(username=user.account.username)
    return UserView(id=user.id, role=user.role, account=name, profile=profile, handle=user.handle)


def login_view(profiles: ProfileUseCases, user: User, tokens: Tokens) -> LoginView:
    """Build the response to a token-based sign-in."""
    return LoginView(
        id=user.id,
        role=user.role,
        account=account_view(user),
        profile=profile_view(profiles, user),
        access_token=tokens.access,
        refresh_token=tokens.refresh,
        expires_in=tokens.expires_in,
        refresh_expires_in=tokens.refresh_expires_in,
    )


def session_view(profiles: ProfileUseCases, user: User, tokens: Tokens) -> SessionView:
    """Build the response to a cookie-based sign-in, which omits the refresh token."""
    return SessionView(
        id=user.id,
        role=user.role,
        account=account_view(user),
        profile=profile_view(profiles, user),
        access_token=tokens.access,
        step_up_token=tokens.step_up or None,
        expires_in=tokens.expires_in,
    )


def tokens_view(tokens: Tokens) -> TokensView:
    """Build the response to a token refresh."""
    return TokensView(
        access_token=tokens.access,
        refresh_token=tokens.refresh,
        expires_in=tokens.expires_in,
        refresh_expires_in=tokens.refresh_expires_in,
    )


def receipt_view(receipt: Receipt) -> ReceiptView:
    """Build the response for a deletion receipt."""
    return ReceiptView(
        id=receipt.id,
        requested_at=instant_text(receipt.requested_at),
        expires_at=instant_text(receipt.expires_at),
        complete=not receipt.waiting_for,
        waiting_for=receipt.waiting_for,
        services=[
            ReportView(
                report.service, instant_text(report.reported_at), report.removed, report.retained
            )
            for report in receipt.reports
        ],
    )
