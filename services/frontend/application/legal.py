"""Provides the installation's legal texts and contact address."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from services.frontend.domain.legal import LegalTexts, choose_document


@dataclass(frozen=True, kw_only=True)
class Legal:
    """Reads the legal texts for each request, so that a change needs no restart.

    Args:
        read_translations: Returns a document's texts by language.
        contact_email: The contact address, or an empty string.
    """

    read_translations: Callable[[str], Mapping[str, str]]
    contact_email: str

    def texts(self, language: str) -> LegalTexts:
        """Return each document in the best available language."""
        return LegalTexts(
            contact_email=self.contact_email or None,
            terms=choose_document(self.read_translations("terms"), language),
            privacy=choose_document(self.read_translations("privacy"), language),
            imprint=choose_document(self.read_translations("imprint"), language),
        )
