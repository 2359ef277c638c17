"""The user model and the validation rules for accounts and profiles. No I/O."""

import re
import secrets
import unicodedata
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final

import msgspec
from anyascii import anyascii
from msgspec.structs import replace

from services.contracts import phishing, texts
from services.contracts.branding import active_branding, first_language
from services.contracts.errors import InvalidError
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES
from services.contracts.roles import MEMBER, ORGANIZATION

ROLES: Final = (MEMBER, ORGANIZATION)
GENDERS: Final = ("male", "female", "other")

MAX_NAME = 255
MAX_LANGUAGE = 35
MAX_USERNAME_PREFIX = 20
# Reserved prefix: Keycloak cannot create a client if a user has its service account's name.
SERVICE_ACCOUNT_PREFIX = "service-account-"
MAX_BIO = 2_000
MAX_INTERESTS = 40
MAX_CONTACTS = 20
MAX_TOKEN = 8_192
MAX_HANDLE_STEM = 40
# Marks a handle in a URL, so that a handle can never be mistaken for a user ID or an API route.
HANDLE_PREFIX = "@"

_LANGUAGE = re.compile(r"([a-z]{2})(-[A-Za-z0-9]{2,8})*")
_LOOKALIKES = frozenset({"LATIN", "CYRILLIC", "GREEK", "ARMENIAN", "CHEROKEE", "COPTIC"})


class Account(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A user's sign-in names and private preferences."""

    username: str
    email: str
    dark_mode: bool = False
    language: str = DEFAULT_LANGUAGE
    gender: str | None = None
    birth_date: datetime | None = None
    interests: tuple[str, ...] | None = None


class Profile(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A user's public profile. ``avatar`` is ``None`` for the default picture."""

    name: str
    avatar: str | None = None
    bio: str | None = None
    contacts: tuple[str, ...] | None = None


class ScheduledDeletion(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A deletion that waits for an objection to the security notice ``notice_id``."""

    notice_id: str
    due_at: datetime


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A registered user. ``version`` increases with every change.

    ``handle`` is an organization's permanent name in URLs. Members have none.
    """

    id: str
    role: str
    account: Account
    profile: Profile
    version: int = 1
    handle: str | None = None
    deletion: ScheduledDeletion | None = None

    def changed(self, *, account: Account | None = None, profile: Profile | None = None) -> "User":
        """Return a copy of the user with the given changes and the next version number."""
        return replace(
            self,
            account=account or self.account,
            profile=profile or self.profile,
            version=self.version + 1,
        )

    def with_avatar(self, avatar: str | None) -> "User":
        """Return a copy of the user with a new avatar URL, or ``None`` for the default."""
        return self.changed(profile=replace(self.profile, avatar=avatar))


@dataclass(frozen=True, kw_only=True)
class Registration:
    """A validated registration request.

    ``is_email_verified`` is set if the request came with a secret that was sent to the address.
    """

    username: str
    email: str
    password: str = field(repr=False)
    role: str
    language: str = DEFAULT_LANGUAGE
    mail_language: str = DEFAULT_LANGUAGE
    name: str | None = None
    is_email_verified: bool = False

    def user(self, user_id: str) -> User:
        """Build the user for this registration, with default settings."""
        return new_user(
            user_id, self.role, self.username, self.email, self.language, name=self.name
        )


def new_user(
    user_id: str,
    role: str,
    username: str,
    email: str,
    language: str = DEFAULT_LANGUAGE,
    *,
    name: str | None = None,
) -> User:
    """Return a newly registered user with default settings."""
    return User(
        id=user_id,
        role=role,
        account=Account(username=username, email=email, language=language),
        profile=Profile(name=name or username),
    )


def handle_candidates(user: User) -> list[str]:
    """Return the handles to try for a new user, most readable first. Members get no handle."""
    if user.role != ORGANIZATION:
        return []
    # The name defaults to the username, which can be an email address. Its domain is omitted.
    name = user.profile.name.lstrip("@").partition("@")[0]
    words = re.findall(r"[a-z0-9]+", anyascii(name).lower().replace("'", ""))
    stem = "-".join(words)[:MAX_HANDLE_STEM].rstrip("-")
    if not stem or phishing.imitates_site(stem):
        stem = "organizer"
    return [stem, f"{stem}-{user.id[:4]}", f"{stem}-{user.id}"]


def registration(
    username: str | None,
    email: str,
    password: str,
    role: str,
    *,
    name: str | None = None,
    language: str | None = None,
    accept_language: str = "",
) -> Registration:
    """Validate and normalize a registration request.

    Args:
        username: the requested username, or None to generate one from `name`.
        email: the email address.
        password: the new password.
        role: ``member`` or ``organization``.
        name: the display name. It defaults to the username.
        language: the profile's language, if the client sent one.
        accept_language: the Accept-Language header, used for emails if `language` is missing.

    Raises:
        InvalidError: a field is blank or malformed, or a name imitates the site.
    """
    if role not in ROLES:
        raise InvalidError(f"role: expected one of {', '.join(ROLES)}", field="role")
    address = email_address(email)
    if name is not None:
        name = texts.line("name", name, MAX_NAME)
        # Browsers sometimes fill the name field with the email address.
        if "@" in unicodedata.normalize("NFKC", name):
            raise InvalidError("name: is public and cannot contain an @ sign", field="name")
        phishing.check_name("name", name)
    if username is None:
        username = _generate_username(name)
    else:
        phishing.check_name("username", texts.plain("username", username, MAX_NAME))
    chosen = supported_language(language) if language else None
    return Registration(
        username=_unreserved_username(username, address),
        name=name,
        email=address,
        password=new_password("password", password),
        role=role,
        language=chosen or active_branding().default_language,
        mail_language=chosen or first_language(accept_language),
    )


def email_address(value: str) -> str:
    """Validate and normalize an email address.

    Raises:
        InvalidError: the address is malformed.
    """
    address = unicodedata.normalize("NFKC", texts.plain("email", value, MAX_NAME))
    if not texts.EMAIL.fullmatch(address) or "=?" in address:  # "=?" starts a MIME encoded word.
        raise InvalidError("email: expected an address like name@example.com", field="email")
    return address


def _generate_username(name: str | None) -> str:
    """Return a first name with a random suffix. Usernames are public, so the email is not used."""
    if name is None:
        raise InvalidError("username: is required unless a name is given", field="username")
    first_name = name.partition(" ")[0]
    prefix = re.sub("[^a-z]", "", unicodedata.normalize("NFKD", first_name).lower())
    prefix = prefix[:MAX_USERNAME_PREFIX]
    if not prefix or phishing.imitates_site(prefix):
        prefix = MEMBER
    return f"{prefix}-{secrets.token_hex(4)}"


def _unreserved_username(username: str, address: str) -> str:
    """Validate a username, rejecting reserved names and other people's email addresses."""
    name = new_username(username)
    # Sign-in accepts a username or an email address, so using another person's address as a
    # username would lock that person out.
    if texts.EMAIL.fullmatch(sign_in_name(name)) and sign_in_name(name) != sign_in_name(address):
        raise InvalidError("username: an e-mail address must be your own", field="username")
    if sign_in_name(name).startswith(SERVICE_ACCOUNT_PREFIX):
        raise InvalidError(
            f"username: must not begin with {SERVICE_ACCOUNT_PREFIX}", field="username"
        )
    return name


def supported_language(value: str) -> str:
    """Return a language tag unchanged if it is supported, otherwise the default language.

    Unsupported languages are not rejected, because clients send their current language
    automatically and the user could not correct it.

    Raises:
        InvalidError: the value is blank or too long.
    """
    chosen = texts.plain("language", value, MAX_LANGUAGE)
    match = _LANGUAGE.fullmatch(chosen)
    return chosen if match and match[1] in LANGUAGES else active_branding().default_language


def one_time_code(value: str) -> str:
    """Remove the spaces that authenticator apps show in a one-time code.

    Raises:
        InvalidError: the code is too long or contains control characters.
    """
    return line("otp", "".join(value.split()), MAX_NAME)


def new_username(value: str) -> str:
    """Trim a username and check that it cannot visually impersonate another.

    Raises:
        InvalidError: the name is blank or too long, has invisible characters, or mixes look-alike
            alphabets in one word.
    """
    name = texts.plain("username", value, MAX_NAME)
    for word in unicodedata.normalize("NFKC", name).split():
        scripts = {unicodedata.name(char, "").partition(" ")[0] for char in word if char.isalpha()}
        if len(scripts & _LOOKALIKES) > 1:
            raise InvalidError("username: mixes alphabets in one word", field="username")
    return name


def sign_in_name(username: str) -> str:
    """Normalize a username or email for comparison: NFKC, lower case and single spaces."""
    return " ".join(unicodedata.normalize("NFKC", username).lower().split())


def new_password(name: str, value: str) -> str:
    """Validate a new password and normalize it for storage (RFC 8265, OpaqueString).

    Raises:
        InvalidError: the password is blank or too long, or contains control characters.
    """
    if not value.strip():
        raise InvalidError(f"{name}: must not be blank", field=name)
    return _opaque_string(line(name, value, MAX_NAME))


def _opaque_string(value: str) -> str:
    """Replace all Unicode spaces with ASCII spaces and normalize to NFC."""
    spaced = "".join(" " if unicodedata.category(char) == "Zs" else char for char in value)
    return unicodedata.normalize("NFC", spaced)


def password_forms(value: str) -> tuple[str, ...]:
    """Return the distinct Unicode forms of a password to try at sign-in, the normalized first.

    A password that was set on Keycloak's own page is stored without normalization.
    """
    forms = (
        _opaque_string(value),
        value,
        *(unicodedata.normalize(form, value) for form in ("NFC", "NFD")),
    )
    return tuple(dict.fromkeys(forms))


def line(name: str, value: str, max_length: int) -> str:
    """Check that a field is a single line of at most `max_length` characters, and return it.

    Raises:
        InvalidError: the value is too long or contains control characters.
    """
    if len(value) > max_length:
        raise InvalidError(f"{name}: at most {max_length} characters", field=name)
    return texts.without_controls(name, value)


def bio(value: str | None) -> str | None:
    """Validate a profile's bio. A blank bio becomes ``None``.

    Raises:
        InvalidError: the bio exceeds 2,000 characters or has no visible text.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("bio", value, MAX_BIO)


def gender(value: str | None) -> str | None:
    """Validate an optional gender.

    Raises:
        InvalidError: not one of ``GENDERS``.
    """
    if value is not None and value not in GENDERS:
        raise InvalidError(f"gender: expected one of {', '.join(GENDERS)}", field="gender")
    return value


def birth_date(text: str | None) -> datetime | None:
    """Parse a birth date as UTC, ignoring any offset so that the calendar day does not shift.

    Raises:
        InvalidError: not an ISO 8601 date.
    """
    if text is None:
        return None
    try:
        return datetime.fromisoformat(text).replace(tzinfo=UTC)
    except ValueError as error:
        raise InvalidError(
            "birthDate: expected an instant like 1990-01-01T00:00:00Z", field="birthDate"
        ) from error


def interests(values: list[str] | None) -> tuple[str, ...] | None:
    """Validate a user's interests and remove duplicates.

    Raises:
        InvalidError: there are too many interests, or one is blank or too long.
    """
    if values is None:
        return None
    if len(values) > MAX_INTERESTS:
        raise InvalidError(f"interests: at most {MAX_INTERESTS}", field="interests")
    return tuple(dict.fromkeys(texts.line("interests", value, MAX_NAME) for value in values))


def contacts(values: list[str] | None, role: str) -> tuple[str, ...] | None:
    """Validate an organization's contact URLs. Return ``None`` for members.

    Raises:
        InvalidError: a value is not an HTTP(S) URL, or there are too many.
    """
    if values is None or role != ORGANIZATION:
        return None
    if len(values) > MAX_CONTACTS:
        raise InvalidError(f"contacts: at most {MAX_CONTACTS}", field="contacts")
    return tuple(texts.web_url("contacts", value) for value in values)


def with_keycloak_identity(account: Account, username: str, email: str) -> Account:
    """Return the account with Keycloak's username and email. Empty values are ignored."""
    if username and sign_in_name(username) != sign_in_name(account.username):
        account = replace(account, username=username)
    if email and sign_in_name(email) != sign_in_name(account.email):
        account = replace(account, email=email)
    return account
