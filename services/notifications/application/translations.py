"""The translated texts of emails, web push messages and unsubscribe pages."""

from pathlib import Path
from typing import Final

from services.contracts.branding import language_or_default
from services.contracts.translations import Catalog
from services.notifications.domain import Kind

TEXTS: Final = Catalog(Path(__file__).with_name("languages"))


def supported_language(language: str) -> str:
    """Map a language tag such as de-CH to an offered language, or else to the default."""
    return language_or_default(language.partition("-")[0].lower())


def translate(language: str, key: str, /, **values: object) -> str:
    """Return a text for any language tag, with its placeholders filled in."""
    return TEXTS.translate(supported_language(language), key, **values)


def has_outcome_text(kind: Kind, outcome: str) -> bool:
    """Return whether an outcome has a text. A newer release can publish other outcomes."""
    return TEXTS.has(f"outcome.{kind}.{outcome}")
