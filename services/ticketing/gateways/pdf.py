"""Tickets as PDF, in the buyer's language: a page each, readable by screen readers (PDF/UA-1)."""

import json
import unicodedata
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final
from zoneinfo import ZoneInfo

import manimgx_fonts
import typst
import weblate_fonts
import zxingcpp
from babel.dates import format_date

from services.ticketing.application.tickets import Printed
from services.ticketing.gateways.wording import (
    WORDS,
    known,
    price,
    title,
    was_simulated,
    when,
    where,
    why_void,
)

TEMPLATE = Path(__file__).with_name("ticket.typ")
# Kurinto Sans has every living script but three. Noto Sans has Khmer and Burmese, and emoji; what
# `make web` brings has Tibetan.
FONTS = (
    Path(weblate_fonts.__file__).parent / "static" / "weblate_fonts" / "kurinto" / "ttf",
    Path(manimgx_fonts.__file__).parent,
    Path(__file__).parents[1] / "files",
)
# The arrows; symbols in front of them are those of money, marks and degrees, which fonts have.
FIRST_SYMBOL: Final = "\u2190"
# Of the plane that has all living scripts.
LAST_COMMON: Final = "\uffff"
# typst keeps what it laid out for ten more compilations, up to a megabyte for each page.
KEPT_COMPILATIONS = 10
MAX_KEPT_PAGES = 10


class Typesetter:
    """Sets tickets with typst; making one reads the fonts.

    Args:
        simulated: whether no real money is paid now; each page says so then, or if none was paid.
    """

    def __init__(self, *, simulated: bool) -> None:
        self._simulated = simulated
        self._compiler = _compiler()

    def pdf(self, tickets: Sequence[Printed], language: str) -> bytes:
        """Return a PDF with a page for each ticket; for one thread at a time."""
        data = json.dumps(self._data(tickets, known(language)), ensure_ascii=False)
        printed = _compile(self._compiler, data)
        if len(tickets) > MAX_KEPT_PAGES:
            _evict()
        return printed

    def _data(self, tickets: Sequence[Printed], language: str) -> dict[str, Any]:
        words = WORDS[language]
        is_simulated = self._simulated or any(map(was_simulated, tickets))
        return {
            "title": f"{title(tickets[0])} - {words['ticket']}",
            "language": language,
            "note": words["simulated"] if is_simulated else "",
            "codeMeaning": words["code"],
            "once": words["once"],
            "tickets": [_page(one, language) for one in tickets],
        }


def _compiler() -> typst.Compiler:
    """Return a compiler with fonts for most scripts; the machine's own add what they have."""
    fonts = typst.Fonts(font_paths=[str(folder) for folder in FONTS])
    return typst.Compiler(str(TEMPLATE), font_paths=fonts)


def _compile(compiler: typst.Compiler, data: str) -> bytes:
    # The standard forbids signs that no font here has: emoji first, then ancient scripts.
    for text in (data, _without_symbols(data), _without_rare_signs(data)):
        with suppress(typst.TypstError):
            return _bytes(compiler.compile(sys_inputs={"data": text}, pdf_standards="ua-1"))
    return _bytes(compiler.compile(sys_inputs={"data": data}))


def _evict() -> None:
    """Have typst forget its layouts; it has no call for that, but counts empty documents, too."""
    for _ in range(KEPT_COMPILATIONS + 1):
        typst.compile(b"", ignore_system_fonts=True)


def _without_symbols(text: str) -> str:
    return "".join(
        one for one in text if one < FIRST_SYMBOL or unicodedata.category(one) not in {"So", "Sk"}
    )


def _without_rare_signs(text: str) -> str:
    return "".join(one for one in _without_symbols(text) if one <= LAST_COMMON)


def _bytes(compiled: Any) -> bytes:
    return compiled if isinstance(compiled, bytes) else b""


def _page(one: Printed, language: str) -> dict[str, Any]:
    words = WORDS[language]
    order = one.order
    ticket = one.ticket
    bought = order.created_at.astimezone(ZoneInfo(one.event.time_zone or "UTC"))
    return {
        "title": title(one),
        "when": when(one.event, language),
        "where": where(one.event),
        "attendee": ticket.attendee_name,
        "type": ticket.type_name,
        "facts": [
            [words["price"], price(one, language)],
            [words["bought"], format_date(bought.date(), "long", locale=language)],
            [words["ticket"], ticket.id],
            [words["event"], order.event_id],
        ],
        **({"void": void} if (void := why_void(one, words)) else {"code": _code(one.address)}),
    }


def _code(address: str) -> str:
    """Return an address as a QR code, drawn as SVG."""
    code = zxingcpp.create_barcode(address, zxingcpp.BarcodeFormat.QRCode, ec_level="M")
    return code.to_svg()
