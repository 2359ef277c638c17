"""Splits text into search tokens, folding case and accents and dropping punctuation."""

import re
import unicodedata
from typing import Final

from services.contracts.folding import fold

MAX_WORDS: Final = 100
MAX_WORD: Final = 40
# Long unspaced text is indexed in windows with this overlap, so short substrings are never split.
STRIDE: Final = MAX_WORD // 2
MAX_QUERY_WORDS: Final = 40
MAX_ABBREVIATION_PART: Final = 2
CODE_POINTS: Final = range(0xA0, 0x1F000)


def _marks_within_words() -> str:
    """Return the Unicode combining marks, such as vowel signs, that count as part of a word."""
    chars = map(chr, CODE_POINTS)
    return "".join(char for char in chars if unicodedata.category(char) in {"Mn", "Mc"})


def _symbols() -> str:
    """Return the Unicode symbols that form a token on their own, such as stars and hearts."""
    return "".join(char for char in map(chr, CODE_POINTS) if unicodedata.category(char) == "So")


RUN: Final = re.compile(rf"(?:[^\W_]|[{_marks_within_words()}])+")
# A flag is two regional indicators. Whole emoji blocks are matched, except for skin tones, so that
# emoji from newer Unicode versions work too.
SYMBOL: Final = re.compile(
    "[\U0001f1e6-\U0001f1ff]{2}"
    rf"|[{_symbols()}\u2194\u25fd\u25fe\U0001f000-\U0001f3fa\U0001f400-\U0001faff]"
)
TOKEN: Final = re.compile(f"{SYMBOL.pattern}|{RUN.pattern}")


def name_key(text: str) -> str:
    """Return a comparison key for a name that ignores case, accents and extra whitespace."""
    return " ".join(fold(text).split())


def tokens(text: str | None, limit: int = MAX_WORDS) -> list[str]:
    """Return up to `limit` unique, normalized tokens of a text, each at most 40 characters long.

    An emoji or symbol is a separate token, even if it is attached to a word.
    """
    return list(dict.fromkeys(token_stream(text)))[:limit]


def token_stream(text: str | None) -> list[str]:
    """Return the normalized tokens of a text in order, including duplicates."""
    return [token for run in TOKEN.findall(fold(text or "")) for token in _windows(run, MAX_WORD)]


def query_tokens(text: str) -> list[str]:
    """Return the unique, normalized tokens of a query. Abbreviations like "R&B" are one token."""
    words: list[str] = []
    for chunk in fold(text).split():
        runs, symbols = _split_runs_and_symbols(chunk)
        joined = "".join(runs)
        short = (
            len(runs) > 1
            and max(map(len, runs)) <= MAX_ABBREVIATION_PART
            and len(joined) <= MAX_WORD
        )
        short = short and not _is_wide(joined)  # Two CJK characters are already a full word.
        words += [joined] if short else [token for run in runs for token in _windows(run, STRIDE)]
        words += symbols
    return list(dict.fromkeys(words))


def compound_tokens(text: str | None) -> list[str]:
    """Return punctuated words with the punctuation removed: "Rock'n'Roll" gives "rocknroll"."""
    punctuated = (word for word in fold(text or "").split()[:MAX_WORDS] if not word.isalnum())
    chunks = (_split_runs_and_symbols(chunk)[0] for chunk in punctuated)
    joined = ("".join(runs) for runs in chunks if len(runs) > 1)
    return [word for word in dict.fromkeys(joined) if len(word) <= MAX_WORD]


def _windows(run: str, length: int) -> list[str]:
    """Truncate a long word, or split it into overlapping windows if its script has no case.

    Chinese, Japanese and Thai do not use spaces, so a whole title can be a single word.
    """
    if len(run) <= length or all(unicodedata.category(char) != "Lo" for char in run):
        return [run[:MAX_WORD]]
    last = len(run) - length
    return [run[start : start + length] for start in (*range(0, last, STRIDE), last)]


def _is_wide(run: str) -> bool:
    return any(unicodedata.east_asian_width(char) == "W" for char in run)


def _split_runs_and_symbols(chunk: str) -> tuple[list[str], list[str]]:
    """Split text without spaces into its alphanumeric runs and its emoji or symbols."""
    tokens = TOKEN.findall(chunk)
    symbols = [token for token in tokens if SYMBOL.fullmatch(token)]
    return [token for token in tokens if not SYMBOL.fullmatch(token)], symbols
