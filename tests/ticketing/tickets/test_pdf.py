"""Ticket PDFs: scannable QR codes, font coverage, translations and resource use."""

import asyncio
import io
import resource
import unicodedata
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, Mock

import httpx
import pypdfium2
import pytest
import typst
import zxingcpp
from msgspec.structs import replace
from PIL import Image, ImageChops

from services.contracts.languages import LANGUAGES
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import GuestListEntry, Payment
from services.ticketing.core.domain.zones import Rate, TableBooking
from services.ticketing.core.gateways.pdf_printer import PdfPrinter
from services.ticketing.core.gateways.typesetter import Typesetter, load_fonts
from services.ticketing.tickets.domain import PrintableTicket
from services.ticketing.tickets.gateways import flyers
from services.ticketing.tickets.gateways.pages import render
from services.ticketing.tickets.gateways.printer import TicketPrinter
from services.ticketing.tickets.gateways.text import LABELS, format_location, format_start
from ticketing.core.test_orders import order_of

NAMES = (
    "Ada Lovelace",
    "王小明",
    "محمد علي",
    "Ольга",
    "สวัสดี",
    "Дмитрий",
    "דוד",
    "राम",
    "Ζωή",
    "だいき",
    "김철수",
    "সত্যজিৎ রায়",
    "தமிழ் செல்வன்",
    "አበበ",
    "សុខា",
    "အောင်ဆန်း",
    "བསྟན་འཛིན",
    "ສົມໃຈ",
    "සුනිල්",
    "Արամ",
    "გიორგი",
    "Łukasz Dvořák",
    "ᐃᓄᒃ",
    "ⵎⴰⵙⵉⵏ",
    "🎤",
)
TEN = 10


@pytest.fixture(scope="module")
def printer() -> TicketPrinter:
    return TicketPrinter(pdf_printer=PdfPrinter(), is_simulated=True)


def tickets(names: Sequence[str], title: str = "Notte Bianca") -> list[PrintableTicket]:
    order = order_of(*[1_500] * len(names))
    event = Event(
        title=title,
        date="2026-12-31T23:00:00",
        time_zone="Europe/Rome",
        location_name="Teatro Brina",
        poster="https://media.example/events/1/poster.jpg",
    )
    return [
        PrintableTicket(
            order=replace(order, created_at=datetime(2026, 5, 1, tzinfo=UTC)),
            ticket=replace(ticket, attendee_name=name, status="ACTIVE"),
            event=event,
            seller_name="Club Aurora",
            qr_url=f"http://localhost:8080/verify/{ticket.id.upper():A<134}",
            short_code="K7QM-4X2P-9ACD",
        )
        for ticket, name in zip(order.tickets, names, strict=True)
    ]


def texts(document: bytes) -> list[str]:
    return [page.get_textpage().get_text_range() for page in pypdfium2.PdfDocument(document)]


async def test_pdf_page_has_attendee_name_and_scannable_qr_code(printer: TicketPrinter) -> None:
    printables = tickets(NAMES)
    document = await printer.pdf(printables, "it")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document
    pages = pypdfium2.PdfDocument(document)
    scanned = [zxingcpp.read_barcodes(page.render(scale=2).to_pil())[0].text for page in pages]
    assert scanned == [printable.qr_url for printable in printables]
    text = texts(document)
    assert "Ada Lovelace" in text[0]
    assert "K7QM-4X2P-9ACD" in text[0]
    assert "王小明" in text[1]
    assert "venerdì 1 gennaio 2027, 00:00" in " ".join(text[0].split())
    assert "15,00" in text[0]


@pytest.mark.parametrize("deposit", [10_000, 0])
async def test_table_ticket_mentions_a_deposit_only_if_there_is_one(
    printer: TicketPrinter, deposit: int
) -> None:
    (printable,) = tickets(["Ada"])
    rate = Rate(name="Bottle", price=30_000, included_guests=4, deposit=deposit)
    table = TableBooking(
        zone_id="vip", zone_name="VIP", rate=rate, party_size=7, state="expected", hold_minutes=60
    )
    printable = replace(printable, order=replace(printable.order, table=table))

    (text,) = texts(await printer.pdf([printable], "en"))

    assert ("deposit" in text.lower(), "100.00" in text) == (bool(deposit), bool(deposit))
    assert "15.00" not in text


@pytest.mark.parametrize("language", [*LANGUAGES, "xx"])
async def test_simulated_payment_notice_is_printed_in_buyers_language(
    printer: TicketPrinter, language: str
) -> None:
    labels = LABELS[language if language in LANGUAGES else "en"]
    (text,) = texts(await printer.pdf(tickets(["Ada"]), language))
    assert labels["simulated"].split()[0] in text


@pytest.mark.parametrize(("session_id", "has_notice"), [("cs_test_1", True), ("cs_live_1", False)])
async def test_test_mode_ticket_keeps_simulation_notice_after_switch_to_live_payments(
    session_id: str, *, has_notice: bool
) -> None:
    (printable,) = tickets(["Ada"])
    paid = replace(
        printable, order=replace(printable.order, payment=Payment(session_id=session_id))
    )
    (text,) = texts(
        await TicketPrinter(pdf_printer=PdfPrinter(), is_simulated=False).pdf([paid], "en")
    )
    assert ("Simulated" in text) is has_notice


@pytest.mark.parametrize("name", NAMES)
def test_bundled_fonts_cover_names_in_each_script(name: str) -> None:
    page = f'#set document(title: "x")\n#set text(font: ("Noto Sans", "Vazirmatn"))\n{name}'
    fonts = load_fonts()
    # Compiling as PDF/UA fails if a character has no glyph.
    document = typst.compile(page.encode(), font_paths=fonts, pdf_standards="ua-1")
    assert isinstance(document, bytes)
    # PDF text extraction does not preserve spaces reliably.
    assert "".join(name.split()) in "".join(texts(document)[0].split())


async def render_name(printer: TicketPrinter, printable: PrintableTicket, name: str) -> Image.Image:
    renamed = replace(printable, ticket=replace(printable.ticket, attendee_name=name))
    document = await printer.pdf([renamed], "en")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document, "a glyph is missing"
    image: Image.Image = pypdfium2.PdfDocument(document)[0].render().to_pil()
    return image.convert("L")


@pytest.mark.parametrize(
    ("letters", "mark"),
    [
        ("ɔɛ", "\u0301"),
        ("ия", "\u0301"),
        ("ąę", "\u0303"),
        ("λπ", "\u0301"),
        ("აო", "\u0308"),
        ("ݨݙ", "\u064e"),
        ("ᏣᏍ", "\u0304"),
        ("ܡܢ", "\u0308"),
        ("คม", "\u0303"),
        ("ⵣⵎ", "\u0304"),
        ("かき", "\u309a"),
        ("12", "\ufe0f\u20e3"),
    ],
)
async def test_letter_with_combining_mark_is_drawn(
    printer: TicketPrinter, letters: str, mark: str
) -> None:
    # Text extraction also returns letters that were not drawn, so compare the pixels.
    (printable,) = tickets(["Ada"])
    images = [await render_name(printer, printable, f"K{letter}{mark}") for letter in letters]
    assert ImageChops.difference(*images).getbbox() is not None


async def test_decomposed_name_looks_like_composed_name(printer: TicketPrinter) -> None:
    (printable,) = tickets(["Ada"])
    name = "Dvořák 김철수"
    composed = await render_name(printer, printable, name)
    decomposed = await render_name(printer, printable, unicodedata.normalize("NFD", name))
    assert ImageChops.difference(composed, decomposed).getbbox() is None


async def test_pdf_with_unsupported_characters_is_still_generated(
    printer: TicketPrinter,
) -> None:
    document = await printer.pdf(tickets(["Ada 𒀀 \U0001faea", "Bob"], "Fête 🎉 20 €"), "fr")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document
    assert "Ada" in texts(document)[0]


@pytest.mark.parametrize(
    ("language", "expected"),
    [
        ("en", "Saturday, 16 January 2027, 00:30 (Friday night)"),
        ("de", "Samstag, 16. Januar 2027, 00:30 (Freitagnacht)"),
        ("es", "sábado, 16 de enero de 2027, 00:30 (noche del viernes)"),
    ],
)
def test_start_after_midnight_is_labelled_with_previous_evening(
    language: str, expected: str
) -> None:
    event = Event(date="2027-01-15T23:30:00", time_zone="Europe/Rome", night_of="2027-01-15")
    assert format_start(event, language) == expected


def test_formatted_location_omits_missing_name_or_address() -> None:
    assert format_location(
        Event(location_name="Teatro Brina", location_address="Via Roma 1, Cesena")
    ) == ("Teatro Brina, Via Roma 1, Cesena")
    assert format_location(Event(location_address="Cesena")) == "Cesena"
    assert format_location(Event()) == ""


async def test_qr_code_stays_scannable_with_very_long_names(printer: TicketPrinter) -> None:
    names = ["W" * 200, "x" * 200, "Ada " * 49, "ي" * 200]
    printables = tickets(names, "M" * 100)
    printables = [
        replace(printable, ticket=replace(printable.ticket, type_name="M" * 60))
        for printable in printables
    ]
    pages = list(pypdfium2.PdfDocument(await printer.pdf(printables, "en")))
    scanned = [zxingcpp.read_barcodes(page.render(scale=2).to_pil())[0].text for page in pages]
    assert scanned == [printable.qr_url for printable in printables]


@pytest.mark.parametrize(
    ("status", "label"),
    [("PENDING_PAYMENT", "unpaid"), ("PAYMENT_FAILED", "unpaid"), ("REFUNDED", "void")],
)
async def test_unpaid_or_refunded_ticket_is_printed_without_qr_code(
    printer: TicketPrinter, status: Any, label: str
) -> None:
    (printable,) = tickets(["Ada"])
    document = await printer.pdf(
        [replace(printable, ticket=replace(printable.ticket, status=status))], "en"
    )
    (page,) = pypdfium2.PdfDocument(document)
    assert zxingcpp.read_barcodes(page.render(scale=2).to_pil()) == []
    assert LABELS["en"][label] in " ".join(texts(document)[0].split())


def jpeg(width: int, height: int) -> bytes:
    buffer = io.BytesIO()
    Image.new("RGB", (width, height), "red").save(buffer, "JPEG")
    return buffer.getvalue()


async def print_with_flyer(response: httpx.Response | None) -> pypdfium2.PdfPage:
    """Print a ticket while the media service returns `response`, or hangs if it is None."""

    async def respond(request: httpx.Request) -> httpx.Response:
        assert request.url.host == "media"
        return response or await asyncio.Future[httpx.Response]()

    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        source = flyers.HttpFlyers(media_url="http://media", client=client)
        document = await TicketPrinter(
            pdf_printer=PdfPrinter(), is_simulated=False, flyers=source
        ).pdf(tickets(["Ada"]), "en")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document
    (page,) = pypdfium2.PdfDocument(document)
    return page


@pytest.mark.parametrize("height", [200, 3_000])
async def test_flyer_keeps_its_aspect_ratio_on_one_page(height: int) -> None:
    page = await print_with_flyer(httpx.Response(200, content=jpeg(640, height)))
    (image,) = [item for item in page.get_objects() if isinstance(item, pypdfium2.PdfImage)]
    left, bottom, right, top = image.get_bounds()
    assert (top - bottom) / (right - left) == pytest.approx(height / 640, rel=0.01)


@pytest.mark.parametrize(
    "response",
    [
        None,
        httpx.Response(503),
        httpx.Response(200, content=b"not an image"),
        httpx.Response(200, content=jpeg(8, 8) + bytes(flyers.MAX_BYTES)),
        httpx.Response(200, content=jpeg(640, 4_000)),
    ],
    ids=["slow", "unavailable", "corrupt", "too large", "too many pixels"],
)
async def test_ticket_with_unusable_flyer_is_printed_without_it(
    response: httpx.Response | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(flyers, "TIMEOUT_SECONDS", 0.05)
    page = await print_with_flyer(response)
    assert not any(isinstance(item, pypdfium2.PdfImage) for item in page.get_objects())
    assert zxingcpp.read_barcodes(page.render(scale=2).to_pil())


async def test_flyers_are_skipped_for_a_while_after_timeouts_in_a_row() -> None:
    timeouts = [TimeoutError] * flyers.MAX_TIMEOUTS
    found = httpx.Response(200, content=b"flyer")
    respond = Mock(side_effect=[*timeouts[1:], found, *timeouts, found])
    poster = tickets(["Ada"])[0].flyer_url or ""
    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        source = flyers.HttpFlyers(media_url="http://media", client=client)
        widths = range(2 * flyers.MAX_TIMEOUTS + 1)  # Each width has its own cache entry.
        results = [await source.get(poster, width) for width in widths]
        assert results.count(b"flyer") == 1
        assert respond.call_count == 2 * flyers.MAX_TIMEOUTS
        source.paused_until -= flyers.PAUSE_SECONDS
        assert await source.get(poster) == b"flyer"


@pytest.mark.parametrize(("status", "request_count"), [(200, 1), (404, 1), (503, 2)])
async def test_flyer_is_fetched_again_only_after_a_temporary_failure(
    status: int, request_count: int
) -> None:
    respond = Mock(side_effect=lambda _: httpx.Response(status, content=b"flyer"))
    poster = tickets(["Ada"])[0].flyer_url or ""
    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        source = flyers.HttpFlyers(media_url="http://media", client=client)
        for _ in range(2):
            results = await asyncio.gather(*(source.get(poster) for _ in range(5)))
            assert results == [b"flyer" if status == 200 else None] * 5
    assert respond.call_count == request_count


@pytest.mark.parametrize("image_format", ["JPEG", "PNG"])
async def test_ticket_with_truncated_flyer_is_printed(image_format: str) -> None:
    buffer = io.BytesIO()
    Image.effect_noise((64, 90), 90).save(buffer, image_format)
    page = await print_with_flyer(httpx.Response(200, content=buffer.getvalue()[:2_000]))
    assert zxingcpp.read_barcodes(page.render(scale=2).to_pil())


async def test_complimentary_ticket_has_no_links_and_no_flyer() -> None:
    link = "evil.example"
    (ticket,) = tickets([link], title=link)
    ticket = replace(
        ticket,
        order=replace(ticket.order, guest=GuestListEntry(kind="complimentary")),
        ticket=replace(ticket.ticket, type_name=link),
        event=replace(ticket.event, location_name=link),
        seller_name=link,
    )
    source = AsyncMock()
    printer = TicketPrinter(pdf_printer=PdfPrinter(), is_simulated=False, flyers=source)
    (text,) = texts(await printer.pdf([ticket], "en"))
    assert (text.count("evil. example"), text.count(link)) == (5, 0)
    source.get.assert_not_called()


def cpu_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


async def test_rendering_ten_tickets_stays_within_cpu_budget(printer: TicketPrinter) -> None:
    await printer.pdf(tickets(["Ada"]), "en")  # Load the fonts before measuring.
    ratios = []
    for _ in range(5):
        started_at = cpu_seconds()
        await printer.pdf(tickets(["Ada"] * TEN), "en")
        rendered_at = cpu_seconds()
        for _ in range(1_000_000):
            pass
        ratios.append((rendered_at - started_at) / (cpu_seconds() - rendered_at))
    assert min(ratios) < 5, ratios


def resident_bytes() -> int:
    return int(Path("/proc/self/statm").read_text().split()[1]) * resource.getpagesize()


@pytest.mark.system
def test_rendering_large_pdfs_does_not_leak_memory() -> None:
    # This test does not await, so that no other task of the process allocates memory meanwhile.
    typesetter = Typesetter()
    sizes = []
    for run in range(6):
        names = [f"{run} {n} {'Ada ' * 40}" for n in range(100)]
        render(typesetter, tickets(names, str(run)), "en", None, is_simulated=False)
        sizes.append(resident_bytes())
    assert sizes[-1] - sizes[1] < 40 * 2**20
