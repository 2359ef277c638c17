"""The supported user interface languages. `branding.py` selects those that are offered."""

from typing import Final

LANGUAGES: Final = ("en", "it", "de", "es", "fr")
DEFAULT_LANGUAGE: Final = LANGUAGES[0]


def date_locale(language: str) -> str:
    """Return the Babel locale for dates. English dates are British, with the day first."""
    return "en_GB" if language == "en" else language
