"""Loads the texts of statements of reasons and moderation emails."""

from collections.abc import Mapping
from functools import cache
from pathlib import Path

import msgspec

FOLDER = Path(__file__).parent / "languages"


@cache
def catalog(language: str) -> Mapping[str, str]:
    """Return the text templates of a supported language, by key."""
    return msgspec.json.decode((FOLDER / f"{language}.json").read_bytes(), type=dict[str, str])


def translate(language: str, key: str, **values: str) -> str:
    """Return a text with its placeholders filled in."""
    return catalog(language)[key].format(**values)
