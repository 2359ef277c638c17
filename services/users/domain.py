"""What an account is and which values it may hold; no I/O."""

import re
import unicodedata
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES, first_language
from services.contracts.roles import MEMBER, ORGANIZATION

ROLES: Final = (MEMBER, ORGANIZATION)
GENDERS: Final = ("male", "female", "other")

MAX_NAME = 255
MAX_LANGUAGE = 35
# Keycloak cannot make a client while somebody has the name of its account.
SERVICE_ACCOUNTS = "service-account-"
MAX_BIO = 2_000
MAX_INTERESTS = 40
MAX_CONTACTS = 20
MAX_TOKEN = 8_192

_EMAIL = re.compile(rf"[^@\s\"(),:;<>\[\]\\]{{1,64}}@(?:{texts.LABEL}\.)+{texts.LABEL}")
_LANGUAGE = re.compile(r"([a-z]{2})(-[A-Za-z0-9]{2,8})*")
_LOOKALIKES = frozenset({"LATIN", "CYRILLIC", "GREEK", "ARMENIAN", "CHEROKEE", "COPTIC"})


class Account(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """How somebody signs in and what they prefer."""

    username: str
    email: str
    dark_mode: bool = False
    language: str = DEFAULT_LANGUAGE
    gender: str | None = None
    birth_date: datetime | None = None
    interests: tuple[str, ...] | None = None


class Profile(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What everybody may see; ``avatar`` is ``None`` for the default picture."""

    name: str
    avatar: str | None = None
    bio: str | None = None
    contacts: tuple[str, ...] | None = None


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Somebody with an account, and the version of what is known of them."""

    id: str
    role: str
    account: Account
    profile: Profile
    version: int = 1

    def changed(self, *, account: Account | None = None, profile: Profile | None = None) -> "User":
        """Return the user after a change, one version on."""
        return replace(
            self,
            account=account or self.account,
            profile=profile or self.profile,
            version=self.version + 1,
        )

    def with_avatar(self, avatar: str | None) -> "User":
        """Return the user with another picture, ``None`` for the default one."""
        return self.changed(profile=replace(self.profile, avatar=avatar))


@dataclass(frozen=True, kw_only=True)
class Registration:
    """A checked wish to register."""

    username: str
    email: str
    password: str = field(repr=False)
    role: str
    language: str = DEFAULT_LANGUAGE
    mail_language: str = DEFAULT_LANGUAGE

    def user(self, user_id: str) -> User:
        """Return the new user with its defaults."""
        return new_user(user_id, self.role, self.username, self.email, self.language)


def new_user(
    user_id: str, role: str, username: str, email: str, language: str = DEFAULT_LANGUAGE
) -> User:
    """Return a user as it is right after registration."""
    return User(
        id=user_id,
        role=role,
        account=Account(username=username, email=email, language=language),
        profile=Profile(name=username),
    )


def registration(
    username: str,
    email: str,
    password: str,
    role: str,
    *,
    language: str | None = None,
    accept_language: str = "",
) -> Registration:
    """Return a checked registration.

    Args:
        username: as it was sent.
        email: where mails go.
        password: the new one.
        role: member or organization.
        language: of the profile. Clients that do not send it set it once somebody is signed in.
        accept_language: what the first mail is written in until then.

    Raises:
        InvalidError: names the field that is blank or not of its form.
    """
    if role not in ROLES:
        raise InvalidError(f"role: expected one of {', '.join(ROLES)}", field="role")
    address = unicodedata.normalize("NFKC", texts.plain("email", email, MAX_NAME))
    if not _EMAIL.fullmatch(address) or "=?" in address:  # a mail's header would decode that
        raise InvalidError("email: expected an address like name@example.com", field="email")
    name = _free_username(username, address)
    chosen = spoken_language(language) if language else None
    return Registration(
        username=name,
        email=address,
        password=secret("password", password),
        role=role,
        language=chosen or DEFAULT_LANGUAGE,
        mail_language=chosen or first_language(accept_language),
    )


def _free_username(username: str, address: str) -> str:
    """Return a new username that is in nobody else's way."""
    name = new_username(username)
    # People sign in with either, so somebody else's address as a name would keep them out for good.
    if _EMAIL.fullmatch(sign_in_name(name)) and sign_in_name(name) != sign_in_name(address):
        raise InvalidError("username: an e-mail address must be your own", field="username")
    if sign_in_name(name).startswith(SERVICE_ACCOUNTS):
        raise InvalidError(f"username: must not begin with {SERVICE_ACCOUNTS}", field="username")
    return name


def spoken_language(value: str) -> str:
    """Return a language with its region as it was sent, or the default for one we do not speak.

    Clients switch to what they read here, and send what they show with every sign-in: one that was
    refused could not be changed any more.

    Raises:
        InvalidError: blank or too long.
    """
    chosen = texts.plain("language", value, MAX_LANGUAGE)
    known = _LANGUAGE.fullmatch(chosen)
    return chosen if known and known[1] in LANGUAGES else DEFAULT_LANGUAGE


def one_time_code(value: str) -> str:
    """Return a code without the spaces that apps show it with.

    Raises:
        InvalidError: so long that Keycloak would not read the request, or with control characters.
    """
    return line("otp", "".join(value.split()), MAX_NAME)


def new_username(value: str) -> str:
    """Return a trimmed username that looks like what it is.

    Raises:
        InvalidError: blank, too long, with characters that are not seen, or with a word of letters
            from alphabets that look alike.
    """
    name = texts.plain("username", value, MAX_NAME)
    for word in unicodedata.normalize("NFKC", name).split():
        scripts = {unicodedata.name(one, "").partition(" ")[0] for one in word if one.isalpha()}
        if len(scripts & _LOOKALIKES) > 1:
            raise InvalidError("username: mixes alphabets in one word", field="username")
    return name


def sign_in_name(username: str) -> str:
    """Return what tells usernames apart: case, width, composition and spacing do not."""
    return " ".join(unicodedata.normalize("NFKC", username).lower().split())


def secret(name: str, value: str) -> str:
    """Return a new password in the one form that it is kept in (RFC 8265, OpaqueString).

    Raises:
        InvalidError: blank, too long, or with control characters.
    """
    if not value.strip():
        raise InvalidError(f"{name}: must not be blank", field=name)
    return _opaque(line(name, value, MAX_NAME))


def _opaque(value: str) -> str:
    """Return a text whose accents are composed and whose spaces are all the usual one."""
    spaced = "".join(" " if unicodedata.category(one) == "Zs" else one for one in value)
    return unicodedata.normalize("NFC", spaced)


def password_forms(value: str) -> tuple[str, ...]:
    """Return what a password may be kept as, each once, ours first.

    One that was set on Keycloak's own page is kept as the browser sent it.
    """
    forms = (
        _opaque(value),
        value,
        *(unicodedata.normalize(form, value) for form in ("NFC", "NFD")),
    )
    return tuple(dict.fromkeys(forms))


def line(name: str, value: str, longest: int) -> str:
    """Return a text of at most so many characters as it is, all on one line.

    Raises:
        InvalidError: names the field.
    """
    if len(value) > longest:
        raise InvalidError(f"{name}: at most {longest} characters", field=name)
    return texts.sound(name, value)


def bio(value: str | None) -> str | None:
    """Return what somebody says of themselves; blank is nothing.

    Raises:
        InvalidError: longer than 2,000 characters, or nothing to see.
    """
    if value is None or not value.strip():
        return None
    return texts.paragraphs("bio", value, MAX_BIO)


def gender(value: str | None) -> str | None:
    """Return a gender or none.

    Raises:
        InvalidError: not one of ``GENDERS``.
    """
    if value is not None and value not in GENDERS:
        raise InvalidError(f"gender: expected one of {', '.join(GENDERS)}", field="gender")
    return value


def birth_date(text: str | None) -> datetime | None:
    """Return a day of the calendar as its midnight in UTC, wherever it was written.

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
    """Return interests without repetitions.

    Raises:
        InvalidError: too many or too long.
    """
    if values is None:
        return None
    if len(values) > MAX_INTERESTS:
        raise InvalidError(f"interests: at most {MAX_INTERESTS}", field="interests")
    return tuple(dict.fromkeys(texts.line("interests", value, MAX_NAME) for value in values))


def contacts(values: list[str] | None, role: str) -> tuple[str, ...] | None:
    """Return an organization's links; members have none.

    Raises:
        InvalidError: not an http(s) address with a host, or too many.
    """
    if values is None or role != ORGANIZATION:
        return None
    if len(values) > MAX_CONTACTS:
        raise InvalidError(f"contacts: at most {MAX_CONTACTS}", field="contacts")
    return tuple(texts.web_address("contacts", value) for value in values)


def followed(account: Account, username: str, email: str) -> Account:
    """Return an account with the name and address that Keycloak has; empty where it tells none."""
    if username and sign_in_name(username) != sign_in_name(account.username):
        account = replace(account, username=username)
    if email and sign_in_name(email) != sign_in_name(account.email):
        account = replace(account, email=email)
    return account
