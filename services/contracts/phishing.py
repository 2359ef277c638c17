"""Keeps user-written text from posing as the site or from linking elsewhere (ADR 97)."""

import functools
import re
import unicodedata
from collections.abc import Collection, Mapping
from typing import Final

from anyascii import anyascii

from services.contracts.branding import active_branding
from services.contracts.errors import InvalidError
from services.contracts.folding import fold
from services.contracts.roles import PLATFORM

# Letters of other alphabets that look like a Latin letter, but are transliterated as another one.
_LOOKALIKES: Final = {
    "a": "\u0245\u039b\u13aa\ua4ee",
    "c": "\u0421\u0441\u03f2\u03f9\u13df\ua4da",
    "d": "\u13a0\ua4d3",
    "e": "\u0404\u0454\u03a3\u13ac\ua4f0\u2d39",
    "g": "\u0581\u13c0\u13f3\ua4d6",
    "h": "\u041d\u043d\u0397\u04ba\u04bb\u13bb\u13c2\ua4e7",
    "i": "\u04c0\u04cf\u01c0\u13a5\ua4f2\u2d4f\u05d5\u0627",
    "m": "\u13b7\ua4df",
    "n": "\u043f\u0418\u0438\u03b7\u03c0\u0578\u057c\ua4e0",
    "o": "\u03c3\u0398\u13be\ua4f3\u2d54\u05e1\u0647\u3007",
    "p": "\u0420\u0440\u03a1\u03c1\u13e2\ua4d1",
    "r": "\u0433\u042f\u044f\u13a1\u13d2\ua4e3",
    "s": "\u0405\u0455\u054f\u13da\ua4e2",
    "t": "\u13a2\ua4d4",
    "u": "\u03c5\u054d\u057d\ua4f4",
    "v": "\u03bd\u0474\u0475\u13d9\ua4e6\u2d38\u2228",
    "y": "\u0423\u0443\u04ae\u04af\u13a9\ua4ec",
}
_TO_LATIN: Final = {ord(char): latin for latin, chars in _LOOKALIKES.items() for char in chars}
# A digit or symbol can stand for a letter or be a separator, so each name is read in several ways.
_DIGITS: Final = str.maketrans("01345679", "oieasgtg")
_READINGS: Final[tuple[Mapping[int, int | str], ...]] = (
    {},
    _DIGITS,
    {**_DIGITS, ord("2"): "to"},
    _DIGITS | str.maketrans("!|@$+", "iiast"),
)


def _skeleton(text: str) -> str:
    """Reduce lower-case ASCII to its letters, without repetitions and with look-alikes merged."""
    letters = re.sub("[^a-z]", "", text).replace("l", "i").replace("rn", "m")
    return re.sub(r"(.)\1+", r"\1", letters)


def _any_of(words: str) -> str:
    # A letter that ends one word and starts the next occurs only once in a skeleton.
    skeletons = {_skeleton(word) for word in words.split()}
    return "|".join(f"(?:{word[0]}|(?<={word[0]})){word[1:]}" for word in sorted(skeletons))


_SITE: Final = re.compile("eventoni(?:ght|gth|te)")
_FAN: Final = re.compile(f"eventonight(?:{_any_of('fan fans fanclub fanpage')})")
# "Eleven Tonight" and "Steven Tonight" contain the product's name by accident.
_ENDS_IN_EVEN: Final = re.compile(r"\b(?:seven|eleven|steven)(?![a-z])")
_STAFF_WORDS: Final = _any_of(
    "admin administrator administration moderator moderation support helpdesk security staff "
    "system noreply billing verification customerservice customercare trustandsafety trustsafety "
    "amministratore amministrazione moderatore moderazione assistenza supporto sicurezza "
    "servizioclienti kundenservice kundendienst sicherheit sicherheitsteam "
    "administrador administracion moderador moderacion soporte seguridad atencionalcliente "
    "administrateur moderateur assistance securite serviceclient"
)
_FILLER_WORDS: Final = _any_of(
    "the official team account accounts customer site platform ticket tickets payment payments "
    "service center centre desk department alert notice etn "
    "ufficiale clienti di offiziell offizieller konto kunden oficial equipo cuenta tecnico de "
    "officiel equipe compte client technique"
)
_STAFF: Final = re.compile(
    f"(?:{_FILLER_WORDS})*(?:{_STAFF_WORDS})(?:{_STAFF_WORDS}|{_FILLER_WORDS})*"
)
# "Bass & Soul" and "Bass and Soul" are the same name.
_CONJUNCTIONS: Final = "and n e ed und y et"
_CONJUNCTION: Final = re.compile(
    rf"[&+]|(?<=\S) (?:{'|'.join(_CONJUNCTIONS.split())}) ", re.IGNORECASE
)
# Longer names are not mistaken for a job title, and the limit bounds the pattern's backtracking.
_MAX_STAFF_LETTERS: Final = 60

_DOTS: Final = ".\u3002\uff0e\uff61\u2024\ufe52"
_LINK_BREAKS: Final = re.compile(
    # A dot that a top-level domain can follow. "S.r.l." and "Vol.2" have none.
    rf"(?<=\S)[{_DOTS}](?=[^\s!-@\[-`{{-~\u00bb\u2019\u201c\u201d])(?![A-Za-z](?:[\s.,)]|$))"
    # The last dot of an IPv4 address.
    r"|(?<=[0-9])\.[0-9]{1,3}\.[0-9]{1,3}\.(?=[0-9])"
    # The end of a URL scheme, and the start of a Windows network path.
    r"|(?<=[A-Za-z]):(?=[/\\])|\\(?=\\)"
)


def _to_ascii(name: str) -> str:
    folded = fold(unicodedata.normalize("NFKC", name).translate(_TO_LATIN))
    # An emoji is transliterated as its name, such as ":star:", but it reads as a separator.
    return "".join(part for part in map(anyascii, folded) if not part.startswith(":")).lower()


def _name_skeleton(name: str) -> str:
    """Return a skeleton that retains digits as letters, so that "Club 27" is not "Club 54"."""
    return _skeleton(_to_ascii(name).translate(_DIGITS | str.maketrans("28", "zb")))


@functools.lru_cache(maxsize=4)
def _site_pattern(site_name: str, words: str) -> re.Pattern[str] | None:
    skeletons = (_name_skeleton(part) for part in _CONJUNCTION.split(site_name))
    parts = [f"(?:{_any_of(skeleton)})" for skeleton in skeletons if skeleton]
    name = f"(?:{_any_of(_CONJUNCTIONS)})?".join(parts)
    return re.compile(f"(?:{words})*{name}(?:{words})*") if name else None


def _is_site_name_with(name: str, words: str) -> bool:
    """Return whether a name consists of the installation's name and any number of `words`.

    The installation's name can be a common word, so other names may contain it.
    """
    site_name = active_branding().name
    pattern = _site_pattern(site_name, words)
    skeleton = _name_skeleton(name)
    is_short = len(skeleton) <= _MAX_STAFF_LETTERS + len(_name_skeleton(site_name))
    return bool(pattern and is_short and pattern.fullmatch(skeleton))


def _is_site_name(name: str) -> bool:
    return _is_site_name_with(name, _FILLER_WORDS)


def imitates_site(name: str) -> bool:
    """Return whether a name contains the product's name, or poses as the site's staff.

    Case, spacing, punctuation, accents, invisible characters and look-alike letters are ignored.
    The installation's name alone is no imitation, because its operator can be an organizer too.
    """
    if _is_site_name_with(name, f"{_STAFF_WORDS}|{_FILLER_WORDS}") and not _is_site_name(name):
        return True
    text = _ENDS_IN_EVEN.sub("x", _to_ascii(name))
    for variant in (text, text.rstrip("0123456789")):
        if _FAN.fullmatch(_skeleton(variant)):
            return False
        for reading in _READINGS:
            skeleton = _skeleton(variant.translate(reading))
            is_short = len(skeleton) <= _MAX_STAFF_LETTERS
            if _SITE.search(skeleton) or (is_short and _STAFF.fullmatch(skeleton)):
                return True
    return False


def check_name(field: str, name: str, *, current: str = "", roles: Collection[str] = ()) -> None:
    """Check that a name which other users see as a sender does not imitate the site.

    Args:
        field: The API name of the field.
        name: The requested name.
        current: The stored name. It stays valid, so that an older account can save other changes.
        roles: The caller's roles. An account with the platform role belongs to the site.

    Raises:
        InvalidError: The name imitates the site or its staff (code ``reserved-name``).
    """
    if name != current and PLATFORM not in roles and (imitates_site(name) or _is_site_name(name)):
        message = f"{field}: must not imitate {active_branding().name} or its staff"
        raise InvalidError(message, code="reserved-name", field=field)


def without_links(text: str) -> str:
    """Add spaces to URLs and domain names, so that mail clients and PDF viewers do not link them.

    For example, ``https://example.com`` becomes ``https: //example. com``.
    """
    return _LINK_BREAKS.sub(r"\g<0> ", text)
