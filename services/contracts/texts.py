"""Texts, web addresses and dates as people give them: one check for each kind, used everywhere.

A check returns the value as it is to be kept, or raises `InvalidError` with the field and what
was expected. What nobody can see is no text: a name of zero-width spaces is refused like a blank.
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

MAX_URL: Final = 2_048
MAX_HOST = 253
MAX_PORT = 65_535
EARLIEST_BIRTH: Final = datetime(1900, 1, 1, tzinfo=UTC)
LINES: Final = "\n\r\t"
# Files of the time zones' database that are no place's zone: what a server is set to, and a blank.
NO_PLACES: Final = frozenset({"localtime", "Factory"})

# Fillers, the blank Braille pattern and the null notehead: they count as letters or signs, and
# have no picture.
BLANKS: Final = frozenset("\u115f\u1160\u2800\u3164\uffa0\U0001d159")
# What `str.isspace` says of each, and what looks the same.
SPACES: Final = (
    "\t\n\v\f\r\x1c\x1d\x1e\x1f \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007"
    "\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000\u200b\u2060\ufeff" + "".join(sorted(BLANKS))
)
# Controls, surrogates, line separators.
UNSOUND: Final = frozenset({"Cc", "Cs", "Zl", "Zp"})
# They turn the text around them, too, so that something else is read than what is stored.
TURNING: Final = frozenset("\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069")
# Closed embeddings and isolates keep to themselves: phones copy numbers and names within them.
_ENCLOSED = re.compile(
    "[\u202a\u202b]([^\n\r\u202a-\u202e\u2066-\u2069]*)\u202c"
    "|[\u2066-\u2068]([^\n\r\u202a-\u202e\u2066-\u2069]*)\u2069"
)
# What `folded` leaves apart, and people type for each other.
_ALIKE: Final = {one: row for row in ("i\u0131", "oø", "lł", "dđð", "'\u2019\u02bc") for one in row}
_FIRST_ALIKE: Final = {ord(one): row[0] for one, row in _ALIKE.items()}
# Never seen whatever their category: joiners and selectors, tags, and what is no character.
UNSEEN: Final = re.compile(
    "[\u034f\u17b4\u17b5\u180b-\u180f\u2065\ufdd0-\ufdef\ufe00-\ufe0f\ufff0-\ufff8\ufffe\uffff"
    "\U000e0000-\U000e0fff]"
)
SIGNS_OUTSIDE_ADDRESSES: Final = frozenset('<>"`\\')
LABEL: Final = r"[^\W_](?:[\w-]{0,61}[^\W_])?"
# Most addresses and names have nothing in them that needs a look at each character.
_PLAIN_ADDRESS = re.compile(r"[!#-;=?-\[\]^_a-~]+")
_HOST = re.compile(rf"(?:{LABEL}\.)*{LABEL}\.?")
_PORT = re.compile(r"[0-9]{1,5}", re.ASCII)


def is_invisible(character: str) -> bool:
    """Tell whether a character has no picture and takes no room, or is a blank that is no space."""
    return (
        character in BLANKS
        or unicodedata.category(character) in {"Cf", "Co"}
        or UNSEEN.match(character) is not None
    )


def shows(text: str) -> bool:
    """Tell whether there is anything to see: more than spaces, marks and what is invisible."""
    return any(
        unicodedata.category(character) not in {"Cc", "Cs", "Mn", "Mc", "Me", "Zl", "Zp", "Zs"}
        and not is_invisible(character)
        for character in text
    )


def trimmed(text: str) -> str:
    """Return a text without the spaces, and what is seen as none, at both ends."""
    return text.strip(SPACES)


def line(field: str, value: str, longest: int, *, shortest: int = 1) -> str:
    """Return a trimmed text of one line that shows something.

    Raises:
        InvalidError: names the field.
    """
    text = _of_length(field, trimmed(value), longest, shortest)
    if text.isascii() and text.isprintable() and len(text) >= max(shortest, 1):
        return text
    if not shows(text):
        raise InvalidError(f"{field}: must not be blank, expected a visible text", field=field)
    if sum(not is_invisible(character) for character in text) < shortest:
        raise InvalidError(f"{field}: expected {shortest} to {longest} characters", field=field)
    return sound(field, text)


def paragraphs(field: str, value: str, longest: int) -> str:
    """Return a text that shows something, as it is; it may have several lines.

    Raises:
        InvalidError: names the field.
    """
    text = _of_length(field, value, longest)
    if not shows(text):
        raise InvalidError(f"{field}: must not be blank, expected a visible text", field=field)
    sound(field, _ENCLOSED.sub(r"\1\2", text), allowed=LINES)
    return text


def _of_length(field: str, text: str, longest: int, shortest: int = 1) -> str:
    """Return the text unless it is too long: asked first, as all else looks at each character."""
    if len(text) > longest:
        between = f"expected {shortest} to {longest}" if shortest > 1 else f"at most {longest}"
        raise InvalidError(f"{field}: {between} characters", field=field)
    return text


def plain(field: str, value: str, longest: int) -> str:
    """Return a trimmed text of one line in which everything is seen: names that tell apart.

    Raises:
        InvalidError: names the field.
    """
    text = line(field, value, longest)
    if value.strip() != text or (not text.isascii() and any(map(is_invisible, text))):
        raise InvalidError(f"{field}: must not contain invisible characters", field=field)
    return text


def sound(field: str, value: str, *, allowed: str = "") -> str:
    """Return a text without characters that break lines, databases or the text around it.

    Raises:
        InvalidError: names the field.
    """
    if value.isprintable():
        return value
    for character in value:
        if character in TURNING:
            raise InvalidError(f"{field}: must not turn the direction of text", field=field)
        if unicodedata.category(character) in UNSOUND and character not in allowed:
            raise InvalidError(f"{field}: must not contain control characters", field=field)
    return value


def web_address(field: str, value: str) -> str:
    """Return the address of a page: http or https, a host, no account, no spaces.

    Raises:
        InvalidError: names the field.
    """
    text = value.strip()
    if len(text) > MAX_URL:
        raise InvalidError(f"{field}: at most {MAX_URL} characters", field=field)
    if not _is_web_address(text):
        expected = "expected a web address like https://example.com, without user or password"
        raise InvalidError(f"{field}: {expected}", field=field)
    return text


@lru_cache(maxsize=64)  # in a rush everybody names the same ones
def _is_web_address(text: str) -> bool:
    if not _PLAIN_ADDRESS.fullmatch(text) and (
        not text.isprintable() or any(_is_foreign(character) for character in text)
    ):
        return False
    try:
        parts = urlsplit(text)
        return parts.scheme in {"http", "https"} and _is_host(parts)
    except ValueError:
        return False


def _is_foreign(character: str) -> bool:
    return character.isspace() or character in SIGNS_OUTSIDE_ADDRESSES or is_invisible(character)


def _is_host(parts: SplitResult) -> bool:
    """Tell whether what stands between the slashes is a host, perhaps with a port."""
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
    # The vowel signs of Indian scripts and Thai are no letters to a pattern; none comes first.
    letters = ".".join(label[:1] + _without_marks(label[1:]) for label in name.split("."))
    return len(name) <= MAX_HOST and _HOST.fullmatch(letters) is not None


def _without_marks(text: str) -> str:
    return "".join(one for one in text if unicodedata.category(one) not in {"Mn", "Mc"})


def birth_date(field: str, value: datetime, now: datetime) -> datetime:
    """Return a date of birth of somebody who may be alive.

    Raises:
        InvalidError: names the field.
    """
    if not EARLIEST_BIRTH <= value <= now:
        raise InvalidError(f"{field}: expected a date from 1900-01-01 to today", field=field)
    return value


def folded(value: str) -> str:
    """Return a text for comparison: no case, no accents, no outer space."""
    decomposed = unicodedata.normalize("NFKD", value.casefold())
    bare = "".join(one for one in decomposed if not unicodedata.combining(one))
    return bare.casefold().strip()


def alike(letter: str) -> str:
    """Return a folded letter together with those that a search takes for the same: l and ł."""
    return _ALIKE.get(letter, letter)


def pattern(wanted: str) -> str:
    """Return a regular expression for a folded text, with `alike` letters for each other."""
    return "".join(f"[{_ALIKE[one]}]" if one in _ALIKE else re.escape(one) for one in wanted)


def contains(name: str, part: str) -> bool:
    """Tell whether a folded name has a typed text in it; one of mere accents is in none."""
    wanted = _unified(part)
    return bool(wanted) and wanted in name.translate(_FIRST_ALIKE)


@lru_cache(maxsize=1)  # it is looked for in thousands of names, one after the other
def _unified(part: str) -> str:
    return folded(part).translate(_FIRST_ALIKE)


@cache
def _time_zones() -> frozenset[str]:
    return frozenset(available_timezones()) - NO_PLACES


def time_zone(value: str | None) -> str | None:
    """Return the name of a time zone; blank is none.

    Raises:
        InvalidError: not one of the IANA database.
    """
    name = (value or "").strip()
    if name and name not in _time_zones():
        expected = "expected the name of a zone like Europe/Rome"
        raise InvalidError(f"timeZone: {expected}", field="timeZone")
    return name or None
