"""Tickets as PDF: every code is read back, names of any script are printed, and it is cheap."""

import resource
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pypdfium2
import pytest
import typst
import zxingcpp
from msgspec.structs import replace

from services.ticketing.application.tickets import Printed
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import Payment
from services.ticketing.gateways.pdf import FONTS
from services.ticketing.gateways.pdf_printer import PdfPrinter
from services.ticketing.gateways.wording import WORDS, when, where
from ticketing.test_orders import order_of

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
    "🎤",
)
TEN = 10


@pytest.fixture(scope="module")
def printer() -> PdfPrinter:
    return PdfPrinter(simulated=True)


def tickets(names: Sequence[str], title: str = "Notte Bianca") -> list[Printed]:
    order = order_of(*[1_500] * len(names))
    event = Event(
        title=title,
        date="2026-12-31T23:00:00",
        time_zone="Europe/Rome",
        location_name="Teatro Verdi",
    )
    return [
        Printed(
            order=replace(order, created_at=datetime(2026, 5, 1, tzinfo=UTC)),
            ticket=replace(ticket, attendee_name=name, status="ACTIVE"),
            event=event,
            address=f"http://localhost:8080/verify/{ticket.id}?s=1.{'A' * 86}",
        )
        for ticket, name in zip(order.tickets, names, strict=True)
    ]


def texts(document: bytes) -> list[str]:
    return [page.get_textpage().get_text_range() for page in pypdfium2.PdfDocument(document)]


async def test_each_page_has_its_name_and_a_code_that_is_read_back(printer: PdfPrinter) -> None:
    printed = tickets(NAMES)
    document = await printer.pdf(printed, "it")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document
    pages = pypdfium2.PdfDocument(document)
    read = [zxingcpp.read_barcodes(page.render(scale=2).to_pil())[0].text for page in pages]
    assert read == [one.address for one in printed]
    shown = texts(document)
    assert "Ada Lovelace" in shown[0]
    assert "王小明" in shown[1]
    assert "venerdì 1 gennaio 2027, 00:00 (Europe/Rome)" in " ".join(shown[0].split())
    assert "15,00" in shown[0]


@pytest.mark.parametrize("language", [*WORDS, "xx"])
async def test_it_says_in_the_buyers_language_that_nobody_paid(
    printer: PdfPrinter, language: str
) -> None:
    words = WORDS.get(language, WORDS["en"])
    (shown,) = texts(await printer.pdf(tickets(["Ada"]), language))
    assert words["simulated"].split()[0] in shown


@pytest.mark.parametrize(("page", "says_so"), [("cs_test_1", True), ("cs_live_1", False)])
async def test_so_it_does_after_a_change_to_real_payments(page: str, *, says_so: bool) -> None:
    (one,) = tickets(["Ada"])
    paid = replace(one, order=replace(one.order, payment=Payment(page=page)))
    (shown,) = texts(await PdfPrinter(simulated=False).pdf([paid], "en"))
    assert ("Simulated" in shown) is says_so


@pytest.mark.parametrize("name", NAMES)
def test_there_is_a_font_for_every_name(name: str) -> None:
    page = f'#set document(title: "x")\n#set text(font: "Kurinto Sans")\n{name}'
    fonts = typst.Fonts(font_paths=[str(one) for one in FONTS], include_system_fonts=False)
    # The standard refuses a sign that no font has; the font for Tibetan comes with `make web`.
    document = typst.compile(page.encode(), font_paths=fonts, pdf_standards="ua-1")
    assert isinstance(document, bytes)
    # Readers guess where spaces are.
    assert "".join(name.split()) in "".join(texts(document)[0].split())


async def test_signs_that_no_font_has_do_not_keep_anybody_from_their_ticket(
    printer: PdfPrinter,
) -> None:
    document = await printer.pdf(tickets(["Ada 𒀀 \U0001faea", "Bob"], "Fête 🎉 20 €"), "fr")
    assert b"<pdfuaid:part>1</pdfuaid:part>" in document
    assert "Ada" in texts(document)[0]


@pytest.mark.parametrize(
    ("language", "shown"),
    [
        ("en", "Saturday, 16 January 2027, 00:30 (Europe/Rome), the night of Friday"),
        ("de", "Samstag, 16. Januar 2027, 00:30 (Europe/Rome), die Nacht von Freitag"),
        ("es", "sábado, 16 de enero de 2027, 00:30 (Europe/Rome), la noche del viernes"),
    ],
)
def test_a_night_that_begins_after_midnight_is_that_of_the_evening(
    language: str, shown: str
) -> None:
    event = Event(date="2027-01-15T23:30:00", time_zone="Europe/Rome", night_of="2027-01-15")
    assert when(event, language) == shown


def test_a_place_is_told_as_far_as_it_is_known() -> None:
    assert where(Event(location_name="Teatro Verdi", location_address="Via Roma 1, Cesena")) == (
        "Teatro Verdi, Via Roma 1, Cesena"
    )
    assert where(Event(location_address="Cesena")) == "Cesena"
    assert where(Event()) == ""


async def test_names_of_any_length_leave_the_code_readable(printer: PdfPrinter) -> None:
    names = ["W" * 200, "x" * 200, "Ada " * 49, "ي" * 200]
    printed = tickets(names, "M" * 100)
    printed = [replace(one, ticket=replace(one.ticket, type_name="M" * 60)) for one in printed]
    pages = list(pypdfium2.PdfDocument(await printer.pdf(printed, "en")))
    read = [zxingcpp.read_barcodes(page.render(scale=2).to_pil())[0].text for page in pages]
    assert read == [one.address for one in printed]


@pytest.mark.parametrize(
    ("status", "word"),
    [("PENDING_PAYMENT", "unpaid"), ("PAYMENT_FAILED", "unpaid"), ("REFUNDED", "void")],
)
async def test_a_ticket_that_is_not_good_has_no_code(
    printer: PdfPrinter, status: Any, word: str
) -> None:
    (one,) = tickets(["Ada"])
    document = await printer.pdf([replace(one, ticket=replace(one.ticket, status=status))], "en")
    (page,) = pypdfium2.PdfDocument(document)
    assert zxingcpp.read_barcodes(page.render(scale=2).to_pil()) == []
    assert WORDS["en"][word] in " ".join(texts(document)[0].split())


def processor_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


async def test_ten_tickets_cost_less_than_counting_to_five_million(printer: PdfPrinter) -> None:
    await printer.pdf(tickets(["Ada"]), "en")  # fonts are read once
    ratios = []
    for _ in range(5):
        begun = processor_seconds()
        await printer.pdf(tickets(["Ada"] * TEN), "en")
        printed = processor_seconds()
        for _ in range(1_000_000):
            pass
        ratios.append((printed - begun) / (processor_seconds() - printed))
    assert min(ratios) < 5, ratios


@pytest.mark.system
def test_large_documents_leave_no_memory_behind(printer: PdfPrinter) -> None:
    sizes = []
    for run in range(6):
        printer._pdf(tickets([f"{run} {n} {'Ada ' * 40}" for n in range(100)], str(run)), "en")
        sizes.append(int(Path("/proc/self/statm").read_text().split()[1]) * resource.getpagesize())
    assert sizes[-1] - sizes[1] < 40 * 2**20
