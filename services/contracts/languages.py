"""The supported user interface languages."""

from typing import Final

LANGUAGES: Final = ("en", "it", "de", "es", "fr")
DEFAULT_LANGUAGE: Final = LANGUAGES[0]


def first_language(accept_language: str) -> str:
    """Return the first supported language in an Accept-Language header, or the default."""
    requested = (language.strip()[:2].lower() for language in accept_language.split(","))
    return next((language for language in requested if language in LANGUAGES), DEFAULT_LANGUAGE)
