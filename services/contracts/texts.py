"""Validators for user-supplied text, URLs and dates, and helpers for matching names.

A validator returns the value to store, or raises `InvalidError` with the field name. Text that
consists only of invisible characters, such as zero-width spaces, counts as blank.
"""

import re
import unicodedata
from datetime import UTC, datetime
from functools import cache, lru_cache
from ipaddress import IPv4Address, IPv6Address
from typing import Final
from urllib.parse import SplitResult, urlsplit
from zoneinfo import available_timezones

from services.contracts.errors import InvalidError

MAX_URL_LENGTH: Final = 2_048
MAX_HOST_LENGTH = 253
MAX_PORT = 65_535
EARLIEST_BIRTH: Final = datetime(1900, 1, 1, tzinfo=UTC)
MULTILINE_WHITESPACE: Final = "\n\r\t"
# Entries of the tz database that are not real time zones.
PSEUDO_ZONES: Final = frozenset({"localtime", "Factory"})

# Hangul fillers, the blank Braille pattern and the null notehead. Unicode classifies them as
# letters or symbols, but they render as blank space.
BLANKS: Final = frozenset("\u115f\u1160\u2800\u3164\uffa0\U0001d159")
# All `str.isspace` characters, plus other characters that render as blank space.
SPACES: Final = (
    "\t\n\v\f\r\x1c\x1d\x1e\x1f \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007"
    "\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000\u200b\u2060\ufeff" + "".join(sorted(BLANKS))
)
# The Unicode categories of control characters, surrogates, and line and paragraph separators.
CONTROL_CATEGORIES: Final = frozenset({"Cc", "Cs", "Zl", "Zp"})
# Bidirectional controls can reorder the surrounding text and so disguise its content.
BIDI_CONTROLS: Final = frozenset("\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069")
# Terminated bidirectional embeddings and isolates do not affect the surrounding text. Phones add
# them around copied numbers and names.
_TERMINATED_BIDI = re.compile(
    "[\u202a\u202b]([^\n\r\u202a-\u202e\u2066-\u2069]*)\u202c"
    "|[\u2066-\u2068]([^\n\r\u202a-\u202e\u2066-\u2069]*)\u2069"
)
# Characters that stay distinct after folding, but that users type interchangeably.
_EQUIVALENTS: Final = {
    char: group for group in ("i\u0131", "oø", "lł", "dđð", "'\u2019\u02bc") for char in group
}
_TO_CANONICAL: Final = {ord(char): group[0] for char, group in _EQUIVALENTS.items()}
# Invisible regardless of Unicode category: joiners, variation selectors, tags and noncharacters.
INVISIBLE: Final = re.compile(
    "[\u034f\u17b4\u17b5\u180b-\u180f\u2065\ufdd0-\ufdef\ufe00-\ufe0f\ufff0-\ufff8\ufffe\uffff"
    "\U000e0000-\U000e0fff]"
)
FORBIDDEN_URL_CHARACTERS: Final = frozenset('<>"`\\')
LABEL: Final = r"[^\W_](?:[\w-]{0,61}[^\W_])?"
EMAIL: Final = re.compile(rf"[^@\s\"(),:;<>\[\]\\]{{1,64}}@(?:{LABEL}\.)+{LABEL}")
# Fast path: a plain ASCII URL needs no per-character check.
_ASCII_URL = re.compile(r"[!#-;=?-\[\]^_a-~]+")
_HOST = re.compile(rf"(?:{LABEL}\.)*{LABEL}\.?")
_PORT = re.compile(r"[0-9]{1,5}", re.ASCII)


def is_invisible(character: str) -> bool:
    """Return whether a character has no visible glyph. Ordinary whitespace does not count."""
    return (
        character in BLANKS
        or unicodedata.category(character) in {"Cf", "Co"}
        or INVISIBLE.match(character) is not None
    )


def has_visible_content(text: str) -> bool:
    """Return whether the text has more than whitespace, marks and invisible characters."""
    return any(
        unicodedata.category(character) not in {"Cc", "Cs", "Mn", "Mc", "Me", "Zl", "Zp", "Zs"}
        and not is_invisible(character)
        for character in text
    )


def trimmed(text: str) -> str:
    """Strip whitespace and blank-looking characters from both ends of the text."""
    return text.strip(SPACES)


def line(field: str, value: str, max_length: int, *, min_length: int = 1) -> str:
    """Validate a single line of text and return it trimmed.

    Raises:
        InvalidError: The text is blank, has the wrong length, or contains control characters.
    """
    text = _check_length(field, trimmed(value), max_length, min_length)
    if text.isascii() and text.isprintable() and len(text) >= max(min_length, 1):
        return text
    if not has_visible_content(text):
        raise InvalidError(f"{field}: must not be blank, expected a visible text", field=field)
    if sum(not is_invisible(character) for character in text) < min_length:
        raise InvalidError(
            f"{field}: expected {min_length} to {max_length} characters", field=field
        )
    return without_controls(field, text)


def paragraphs(field: str, value: str, max_length: int) -> str:
    """Validate multi-line text and return it unchanged.

    Raises:
        InvalidError: The text is blank, is too long, or contains control characters.
    """
    text = _check_length(field, value, max_length)
    if not has_visible_content(text):
        raise InvalidError(f"{field}: must not be blank, expected a visible text", field=field)
    without_controls(field, _TERMINATED_BIDI.sub(r"\1\2", text), allowed=MULTILINE_WHITESPACE)
    return text


def _check_length(field: str, text: str, max_length: int, min_length: int = 1) -> str:
    """Reject overlong text before other validators inspect every character."""
    if len(text) > max_length:
        expected = (
            f"expected {min_length} to {max_length}" if min_length > 1 else f"at most {max_length}"
        )
        raise InvalidError(f"{field}: {expected} characters", field=field)
    return text


def plain(field: str, value: str, max_length: int) -> str:
    """Validate a single line without invisible characters, such as a key, and return it trimmed.

    Raises:
        InvalidError: The text is not a valid `line`, or contains invisible characters.
    """
    text = line(field, value, max_length)
    if value.strip() != text or (not text.isascii() and any(map(is_invisible, text))):
        raise InvalidError(f"{field}: must not contain invisible characters", field=field)
    return text


def without_controls(field: str, value: str, *, allowed: str = "") -> str:
    """Validate that the text has no control characters other than `allowed`, and return it.

    Raises:
        InvalidError: The text contains control or bidirectional formatting characters.
    """
    if value.isprintable():
        return value
    for character in value:
        if character in BIDI_CONTROLS:
            raise InvalidError(f"{field}: must not contain text direction controls", field=field)
        if unicodedata.category(character) in CONTROL_CATEGORIES and character not in allowed:
            raise InvalidError(f"{field}: must not contain control characters", field=field)
    return value


def web_url(field: str, value: str) -> str:
    """Validate an HTTP or HTTPS URL and return it trimmed.

    Raises:
        InvalidError: The URL is too long, has no valid host, or contains credentials or spaces.
    """
    text = value.strip()
    if len(text) > MAX_URL_LENGTH:
        raise InvalidError(f"{field}: at most {MAX_URL_LENGTH} characters", field=field)
    if not _is_web_url(text):
        expected = "expected a web address like https://example.com, without user or password"
        raise InvalidError(f"{field}: {expected}", field=field)
    return text


@lru_cache(maxsize=64)  # Checkout requests repeat the same redirect URLs.
def _is_web_url(text: str) -> bool:
    if not _ASCII_URL.fullmatch(text) and (
        not text.isprintable() or any(_is_forbidden_in_url(character) for character in text)
    ):
        return False
    try:
        parts = urlsplit(text)
        return parts.scheme in {"http", "https"} and _is_host(parts)
    except ValueError:
        return False


def _is_forbidden_in_url(character: str) -> bool:
    return character.isspace() or character in FORBIDDEN_URL_CHARACTERS or is_invisible(character)


def _is_host(parts: SplitResult) -> bool:
    """Return whether a URL's authority is a valid host with an optional port."""
    name, colon, port = parts.netloc.rpartition(":")
    if parts.netloc.endswith("]") or not colon:
        name = parts.netloc
        colon = ""
        port = ""
    if colon and not (_PORT.fullmatch(port) and 0 < int(port) <= MAX_PORT):
        return False
    if name.startswith("[") and name.endswith("]"):
        return IPv6Address(name[1:-1]).scope_id is None
    if name.rstrip(".").rpartition(".")[2].isdecimal():
        return IPv4Address(name) is not None
    # The pattern does not match Indic and Thai vowel signs. Allow them except at a label's start.
    letters = ".".join(label[:1] + _without_marks(label[1:]) for label in name.split("."))
    return len(name) <= MAX_HOST_LENGTH and _HOST.fullmatch(letters) is not None


def _without_marks(text: str) -> str:
    return "".join(char for char in text if unicodedata.category(char) not in {"Mn", "Mc"})


def birth_date(field: str, value: datetime, now: datetime) -> datetime:
    """Validate a date of birth and return it.

    Raises:
        InvalidError: The date is before 1900 or in the future.
    """
    if not EARLIEST_BIRTH <= value <= now:
        raise InvalidError(f"{field}: expected a date from 1900-01-01 to today", field=field)
    return value


def folded(value: str) -> str:
    """Normalize text for comparison by removing case, accents and surrounding whitespace."""
    decomposed = unicodedata.normalize("NFKD", value.casefold())
    unaccented = "".join(char for char in decomposed if not unicodedata.combining(char))
    return unaccented.casefold().strip()


def equivalent_letters(letter: str) -> str:
    """Return all letters that a search treats as equal to a folded letter, such as l and ł."""
    return _EQUIVALENTS.get(letter, letter)


def search_pattern(query: str) -> str:
    """Return a regular expression for a folded query that also matches equivalent letters."""
    return "".join(
        f"[{_EQUIVALENTS[char]}]" if char in _EQUIVALENTS else re.escape(char) for char in query
    )


def contains(name: str, query: str) -> bool:
    """Return whether a folded name contains the query. A query of only accents never matches."""
    canonical = _canonical(query)
    return bool(canonical) and canonical in name.translate(_TO_CANONICAL)


@lru_cache(maxsize=1)  # One query is compared with thousands of names in a row.
def _canonical(query: str) -> str:
    return folded(query).translate(_TO_CANONICAL)


@cache
def _time_zones() -> frozenset[str]:
    return frozenset(available_timezones()) - PSEUDO_ZONES


def time_zone(value: str | None) -> str | None:
    """Validate a time zone name and return it, or return ``None`` for a blank value.

    Raises:
        InvalidError: The name is not in the IANA time zone database.
    """
    name = (value or "").strip()
    if name and name not in _time_zones():
        expected = "expected the name of a zone like Europe/Rome"
        raise InvalidError(f"timeZone: {expected}", field="timeZone")
    return name or None
