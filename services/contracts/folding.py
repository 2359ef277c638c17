"""Case and accent folding, shared by the searches for events, attendees and orders."""

import re
import unicodedata
from typing import Final

from services.contracts.texts import is_invisible

# Letters that Unicode does not decompose into a base letter and an accent.
UNDECOMPOSABLE_LETTERS: Final = str.maketrans(
    {
        "ø": "o",
        "ł": "l",
        "đ": "d",
        "ð": "d",
        "þ": "th",
        "æ": "ae",
        "œ": "oe",
        "\N{LATIN SMALL LETTER DOTLESS I}": "i",
        "\N{ARABIC TATWEEL}": "",  # A purely typographic elongation.
    }
)
# The first two characters are emoji that NFKD would decompose into plain punctuation. The others
# are typographic variants of the ASCII apostrophe and hyphen.
PUNCTUATION: Final = str.maketrans(
    "\u203c\u2049\u2018\u2019\u02bc\u00b4\u2010\u2011\u2012\u2013",
    "\u2757\u2753" + "'" * 4 + "-" * 4,
)


def fold(text: str) -> str:
    """Lower-case the text and remove accents and invisible characters."""
    if text.isascii():
        return text.lower()
    decomposed = unicodedata.normalize("NFKD", text.casefold().translate(PUNCTUATION))
    # Fold again: styled capitals (mathematical bold, script) have a case only after NFKD.
    letters = decomposed.casefold().translate(UNDECOMPOSABLE_LETTERS)
    return "".join(character for character in letters if not _is_ignored(character))


def _is_ignored(character: str) -> bool:
    return bool(unicodedata.combining(character)) or (
        not character.isascii()
        and (is_invisible(character) or unicodedata.category(character) == "Me")
    )


def is_same_name(query: str, name: str) -> bool:
    """Return whether a query is a whole name, ignoring case, accents and spacing."""
    return fold(query).split() == fold(name).split()


def searchable(text: str) -> str:
    """Return a text without case, accents and apostrophes, in which to look for `search_words`."""
    return fold(text).replace("'", "")


def search_words(query: str) -> list[str]:
    """Return the distinct words of a query, in their `searchable` form."""
    return list(dict.fromkeys(re.findall(r"[^\s,\x00-]+", searchable(query))))


def matches_words(query: str, text: str) -> bool:
    """Return whether every word of a query occurs in a text, in any order.

    Case, accents and apostrophes are ignored. A query without any word matches nothing.
    """
    words = search_words(query)
    searchable_text = searchable(text)
    return bool(words) and all(word in searchable_text for word in words)
