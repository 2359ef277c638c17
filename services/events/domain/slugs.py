"""Readable event identifiers for URLs, such as ``notte-rosa-k7qm4x2p`` (ADR 53).

A slug is the current title followed by a permanent random code. Only the code identifies the event,
so a link keeps working after the title changes.
"""

import re
import secrets
import unicodedata
from typing import Final

from anyascii import anyascii

# Without vowels, a code cannot spell a word or the name of a route.
ALPHABET: Final = "23456789bcdfghjkmnpqrstvwxz"
CODE_LENGTH: Final = 8
MAX_TITLE_PART: Final = 60
# A short link must fit on one line of a poster.
SHORT_TITLE_PART: Final = 20
_SLUG: Final = re.compile(rf"[a-z0-9-]{{1,{MAX_TITLE_PART}}}-([{ALPHABET}]{{{CODE_LENGTH}}})")


def new_code() -> str:
    """Generate the permanent part of a slug."""
    return "".join(secrets.choice(ALPHABET) for _ in range(CODE_LENGTH))


def build(title: str | None, code: str, max_title_part: int = MAX_TITLE_PART) -> str:
    """Return the slug for a title, transliterated to ASCII and shortened at a word boundary."""
    # Drop emoji first, because transliteration would spell out their names.
    text = "".join(" " if unicodedata.category(char) == "So" else char for char in title or "")
    words = "-".join(re.findall(r"[a-z0-9]+", anyascii(text).lower().replace("'", "")))
    if len(words) > max_title_part:
        words = words[: max_title_part + 1].rsplit("-", 1)[0][:max_title_part]
    return f"{words or 'event'}-{code}"


def code_of(slug: str) -> str | None:
    """Return the code of a slug, or None for any other text, such as an event ID."""
    match = _SLUG.fullmatch(slug)
    return match[1] if match else None
