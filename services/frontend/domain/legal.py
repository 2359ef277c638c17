"""The installation's legal texts: their format and the choice of a language."""

import re
from collections.abc import Mapping

import msgspec

from services.contracts.branding import active_branding
from services.contracts.languages import LANGUAGES

_HEADING = re.compile(r"^#+ +(.*)$", re.MULTILINE)
_BLANK_LINE = re.compile(r"\n\s*\n")


class Section(msgspec.Struct, frozen=True):
    """A heading and its paragraphs, as plain text. The first section may have no heading."""

    title: str
    paragraphs: list[str]


class LegalDocument(msgspec.Struct, frozen=True):
    """A legal text in one language."""

    language: str
    sections: list[Section]


class LegalTexts(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The contact address and the legal texts. Each is ``None`` unless it is configured."""

    contact_email: str | None
    terms: LegalDocument | None
    privacy: LegalDocument | None
    imprint: LegalDocument | None


def choose_document(texts: Mapping[str, str], language: str) -> LegalDocument | None:
    """Parse the text in the requested language, or else in the default, or else in any other."""
    for candidate in (language, active_branding().default_language, *LANGUAGES):
        if sections := _parse_sections(texts.get(candidate, "")):
            return LegalDocument(candidate, sections)
    return None


def _parse_sections(text: str) -> list[Section]:
    """Split a text at its Markdown headings and blank lines."""
    parts = ["", *_HEADING.split(text)]
    return [
        Section(title.strip(), _BLANK_LINE.split(body.strip()) if body.strip() else [])
        for title, body in zip(parts[::2], parts[1::2], strict=True)
        if title or body.strip()
    ]
