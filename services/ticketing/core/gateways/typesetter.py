"""Compiles Typst templates to accessible PDFs (PDF/UA-1)."""

import unicodedata
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import typst

from services.contracts.branding import active_branding

# Templates import each other by paths that start here.
ROOT = Path(__file__).parents[2]
# `make web` builds the fonts with web/build/ticket-fonts.js.
FONTS_DIRECTORY = ROOT / "files" / "fonts"
# Symbols before the Unicode Arrows block, such as © and °, are always covered by the fonts.
FIRST_SYMBOL: Final = "\u2190"
# The last code point of Unicode's Basic Multilingual Plane.
LAST_BMP_CHARACTER: Final = "\uffff"
# Typst caches layouts for ten compilations, using up to 1 MB per page.
CACHED_COMPILATIONS = 10
MAX_CACHED_PAGES = 10


class Typesetter:
    """Compiles templates with one shared set of fonts. Creating an instance loads the fonts."""

    def __init__(self) -> None:
        self._fonts = load_fonts()
        self._compilers: dict[Path, typst.Compiler] = {}

    def compile(
        self,
        template: Path,
        data: str,
        *,
        images: Mapping[str, str] | None = None,
        page_count: int = 1,
    ) -> bytes:
        """Return a document as a PDF. This method is not thread-safe.

        Args:
            template: a Typst file in the ticketing package.
            data: the JSON text that the template reads from ``sys.inputs.data``.
            images: more entries of ``sys.inputs``, as SVG text.
            page_count: the expected number of pages. A long document is not left in the cache.
        """
        if template not in self._compilers:
            self._compilers[template] = typst.Compiler(
                str(template), root=str(ROOT), font_paths=self._fonts
            )
        inputs = {"author": active_branding().name, **(images or {})}
        document = _compile(self._compilers[template], data, inputs)
        if page_count > MAX_CACHED_PAGES:
            _evict()
        return document


def load_fonts() -> typst.Fonts:
    """Load only the bundled fonts, so that tickets look the same on every machine.

    Raises:
        FileNotFoundError: the fonts have not been built.
    """
    directories = sorted(str(path) for path in FONTS_DIRECTORY.glob("*/"))
    if not directories:
        raise FileNotFoundError(f"no fonts in {FONTS_DIRECTORY}: run `make web`")
    return typst.Fonts(
        font_paths=[*directories], include_system_fonts=False, include_embedded_fonts=False
    )


def _compile(compiler: typst.Compiler, data: str, inputs: Mapping[str, str]) -> bytes:
    # PDF/UA forbids missing glyphs, so retry without emoji and then without rare characters.
    for text in _text_variants(data):
        with suppress(typst.TypstError):
            return _bytes(
                compiler.compile(sys_inputs={"data": text, **inputs}, pdf_standards="ua-1")
            )
    return _bytes(compiler.compile(sys_inputs={"data": data, **inputs}))


def _text_variants(text: str) -> Iterator[str]:
    yield text
    yield _without_symbols(text)
    yield _without_rare_characters(text)


def _evict() -> None:
    """Evict Typst's layout cache by compiling empty documents. Typst has no API for eviction."""
    for _ in range(CACHED_COMPILATIONS + 1):
        typst.compile(b"", ignore_system_fonts=True)


def _without_symbols(text: str) -> str:
    return "".join(
        character
        for character in text
        if character < FIRST_SYMBOL or unicodedata.category(character) not in {"So", "Sk"}
    )


def _without_rare_characters(text: str) -> str:
    return "".join(
        character for character in _without_symbols(text) if character <= LAST_BMP_CHARACTER
    )


def _bytes(compiled: Any) -> bytes:
    return compiled if isinstance(compiled, bytes) else b""
