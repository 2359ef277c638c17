"""Text folding, shared by the searches for events, attendees and orders."""

import re
import unicodedata
from typing import Final

from services.contracts.texts import is_invisible

# Letters that Unicode does not take apart into a letter and an accent.
WHOLE_LETTERS: Final = str.maketrans(
    {
        "ø": "o",
        "ł": "l",
        "đ": "d",
        "ð": "d",
        "þ": "th",
        "æ": "ae",
        "œ": "oe",
        "\N{LATIN SMALL LETTER DOTLESS I}": "i",
        "\N{ARABIC TATWEEL}": "",  # only stretches a word
    }
)
# Unicode takes the first two, which are pictures, apart into plain marks of punctuation. The others
# are what phones and word processors write for the keyboard's apostrophe and hyphen.
PUNCTUATION: Final = str.maketrans(
    "\u203c\u2049\u2018\u2019\u02bc\u00b4\u2010\u2011\u2012\u2013",
    "\u2757\u2753" + "'" * 4 + "-" * 4,
)


def fold(text: str) -> str:
    """Return a text without case, accents and what is not seen."""
    if text.isascii():
        return text.lower()
    decomposed = unicodedata.normalize("NFKD", text.casefold().translate(PUNCTUATION))
    # Once more: capitals in the bold and script styles of posters have a case only by now.
    letters = decomposed.casefold().translate(WHOLE_LETTERS)
    return "".join(one for one in letters if not _is_left_out(one))


def _is_left_out(character: str) -> bool:
    return bool(unicodedata.combining(character)) or (
        not character.isascii()
        and (is_invisible(character) or unicodedata.category(character) == "Me")
    )


def matches_words(query: str, text: str) -> bool:
    """Return whether every word of a query occurs in a text, in any order.

    Case, accents and apostrophes are ignored. A query without any word matches nothing.
    """
    words = re.findall(r"[^\s,-]+", fold(query).replace("'", ""))
    folded_text = fold(text).replace("'", "")
    return bool(words) and all(word in folded_text for word in words)
