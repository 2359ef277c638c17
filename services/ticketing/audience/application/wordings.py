"""The translated texts of consent and of the unsubscribe page."""

from pathlib import Path

from services.contracts.translations import Catalog

WORDINGS = Catalog(Path(__file__).parent / "languages")
