"""Splits texts into words, folded: without case, accents and the signs between them."""

import re
import unicodedata
from typing import Final

from services.contracts.folding import fold

MAX_WORDS: Final = 100
MAX_WORD: Final = 40
# Windows of a long run overlap by so many letters, so each piece of that length is whole in one.
STRIDE: Final = MAX_WORD // 2
MAX_QUERY_WORDS: Final = 40
SHORT: Final = 2
SCANNED: Final = range(0xA0, 0x1F000)


def _marks_within_words() -> str:
    """Return the vowel signs and other marks that stay in a word when accents are taken off."""
    signs = map(chr, SCANNED)
    return "".join(one for one in signs if unicodedata.category(one) in {"Mn", "Mc"})


def _pictures() -> str:
    """Return the signs that stand for something by themselves, like stars, hearts and arrows."""
    return "".join(one for one in map(chr, SCANNED) if unicodedata.category(one) == "So")


RUN: Final = re.compile(rf"(?:[^\W_]|[{_marks_within_words()}])+")
# A flag is a pair of letters. The blocks of emoji are named whole, as they grow with each Unicode,
# without the colours of skin.
PICTURE: Final = re.compile(
    "[\U0001f1e6-\U0001f1ff]{2}"
    rf"|[{_pictures()}\u2194\u25fd\u25fe\U0001f000-\U0001f3fa\U0001f400-\U0001faff]"
)
TOKEN: Final = re.compile(f"{PICTURE.pattern}|{RUN.pattern}")


def name_key(text: str) -> str:
    """Return what tells names apart: neither case nor accents nor spacing do."""
    return " ".join(fold(text).split())


def tokens(text: str | None, limit: int = MAX_WORDS) -> list[str]:
    """Return the folded words of a text, once each, at most so many, each cut to a bound.

    A picture is a word by itself: what is glued to it is found without it.
    """
    return list(dict.fromkeys(token_stream(text)))[:limit]


def token_stream(text: str | None) -> list[str]:
    """Return the words of `tokens` as they stand in the text, repeated ones again."""
    return [one for run in TOKEN.findall(fold(text or "")) for one in _windows(run, MAX_WORD)]


def query_tokens(text: str) -> list[str]:
    """Return the folded words of a query, once each; R&B and the like are one."""
    found: list[str] = []
    for chunk in fold(text).split():
        runs, pictures = _parts(chunk)
        together = "".join(runs)
        short = len(runs) > 1 and max(map(len, runs)) <= SHORT and len(together) <= MAX_WORD
        short = short and not _is_wide(together)  # two ideographs are a whole word
        found += [together] if short else [one for run in runs for one in _windows(run, STRIDE)]
        found += pictures
    return list(dict.fromkeys(found))


def compound_tokens(text: str | None) -> list[str]:
    """Return what words become without the signs inside them: rocknroll of Rock'n'Roll."""
    signed = (one for one in fold(text or "").split()[:MAX_WORDS] if not one.isalnum())
    chunks = (_parts(chunk)[0] for chunk in signed)
    together = ("".join(runs) for runs in chunks if len(runs) > 1)
    return [word for word in dict.fromkeys(together) if len(word) <= MAX_WORD]


def _windows(run: str, length: int) -> list[str]:
    """Return a run cut to a bound; in a script without case, windows of a length that cover it.

    Chinese, Japanese and Thai have no spaces: one run may be a whole title.
    """
    if len(run) <= length or all(unicodedata.category(one) != "Lo" for one in run):
        return [run[:MAX_WORD]]
    last = len(run) - length
    return [run[start : start + length] for start in (*range(0, last, STRIDE), last)]


def _is_wide(run: str) -> bool:
    return any(unicodedata.east_asian_width(one) == "W" for one in run)


def _parts(chunk: str) -> tuple[list[str], list[str]]:
    """Return the runs of letters and figures in a text without spaces, and the pictures in it."""
    tokens = TOKEN.findall(chunk)
    pictures = [token for token in tokens if PICTURE.fullmatch(token)]
    return [token for token in tokens if not PICTURE.fullmatch(token)], pictures
