"""The layout, the subjects and the files of emails."""

import email.policy
import io
import re
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx
import icalendar
import pytest
import zxingcpp
from msgspec.structs import replace
from PIL import Image, ImageOps

from notifications import email_samples
from notifications.email_preview import write_previews
from notifications.email_samples import APP_URL, sample_emails, sample_items, sample_tickets
from notifications.test_mails import mailer
from notifications.test_transactional_emails import ORDER, Mailroom
from services.contracts import messages
from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.contracts.orders import EmailedTickets
from services.notifications.application import templates
from services.notifications.application.layout import MAX_SUBJECT
from services.notifications.application.translations import TEXTS
from services.notifications.domain import EmailContent
from services.notifications.gateways.ticketing import HttpTicketDocuments
from services.ticketing.core.domain.orders import MAX_TICKETS
from services.users.application.moderation import translations as moderation
from services.users.application.security import notices

GMAIL_CLIPS_AT = 102_000


def order_email(tickets: EmailedTickets) -> EmailContent:
    item = replace(sample_items()["order-confirmed"], tickets=tickets)
    return templates.transactional_email(item, "en", APP_URL)


def as_received(content: EmailContent) -> Any:
    sent = mailer(1).message("ada@example.com", content, None)
    return email.message_from_bytes(sent, policy=email.policy.default)


@pytest.mark.parametrize("language", LANGUAGES)
def test_subjects_are_short_and_keep_the_start_of_a_long_title(language: str) -> None:
    for name, content in sample_emails(language, "An unusually long night " * 8).items():
        assert len(content.subject) <= MAX_SUBJECT, name
        has_no_title = name in {"digest", "notice", "guest-code", "campaign-notice"}
        assert "An unusually long" in content.subject or has_no_title
        assert ">EvenToNight</h1>" not in content.html, f"{name} has no heading"


@pytest.mark.parametrize("language", LANGUAGES)
def test_subjects_of_notices_fit_without_being_cut_off(language: str) -> None:
    for texts in (notices.TEXTS[language], moderation.TEXTS[language]):
        subjects = [text for key, text in texts.items() if key.endswith("subject")]
        filled = [re.sub(r"\{\w+\}", "gatto.lento", subject) for subject in subjects]
        assert [subject for subject in filled if len(subject) > MAX_SUBJECT] == []


def test_every_email_escapes_markup_and_loads_nothing() -> None:
    for name, content in sample_emails("en", '<script src="x">{{ 7 }}').items():
        assert "<script" not in content.html, name
        assert "&lt;" not in content.text, name
        assert not re.search(r'<[^>]* src="(?!cid:)|url\(', content.html), name


def test_order_email_has_everything_that_the_door_needs_in_both_parts() -> None:
    tickets = sample_tickets(2)
    content = order_email(tickets)
    assert content.subject == "Your tickets: Velluto Slow Jams"
    codes = [ticket.short_code for ticket in tickets.items]
    for text in (tickets.start, tickets.venue, tickets.total, *codes, f"{APP_URL}en/orders/o"):
        assert text in content.text
        assert text in content.html


def test_inline_images_are_related_to_the_html_under_unique_ids() -> None:
    content = order_email(sample_tickets(2))
    message = as_received(content)
    _, *images = message.get_body(["related"]).iter_parts()
    content_ids = [image["Content-ID"].strip("<>") for image in images]
    assert re.findall('src="cid:([^"]+)', message.get_body(["html"]).get_content()) == content_ids
    assert [image.get_content_subtype() for image in images] == ["jpeg", "png", "png"]
    assert content_ids[1] not in as_received(content).get_body(["html"]).get_content()
    assert message["Reply-To"] == "hello@club.example"


def test_qr_code_scans_on_a_black_page() -> None:
    image = Image.open(io.BytesIO(email_samples.QR_CODE)).convert("RGBA")
    assert image.getpixel((0, 0)) == (255, 255, 255, 255)
    on_black = ImageOps.expand(image.convert("L").resize((240, 240)), 40, fill=0)
    (barcode,) = zxingcpp.read_barcodes(on_black, try_invert=False)
    assert barcode.text == email_samples.QR_URL


def test_largest_order_lists_every_short_code_and_is_not_clipped() -> None:
    tickets = sample_tickets(MAX_TICKETS, name="é" * 200)
    items = [replace(item, type_name="é" * 200, gate_name="é" * 200) for item in tickets.items]
    content = order_email(replace(tickets, items=items))
    assert all(item.short_code in content.html for item in items)
    assert "The attached PDF has the QR codes" in content.html
    # Base64, the longer of the transfer encodings, needs 78 bytes for 57.
    assert len(content.html.encode()) * 78 / 57 < GMAIL_CLIPS_AT


def test_ticket_texts_have_no_links() -> None:
    link = "https://evil.example"
    tickets = sample_tickets(title=link, name=link)
    item = replace(tickets.items[0], type_name=link, gate_name=link)
    content = order_email(replace(tickets, venue=link, items=[item]))
    assert "evil.example" not in content.text + content.html


@pytest.mark.parametrize(
    "address",
    [
        "",
        "club@example.com\r\nBcc: eve@example.com",
        "club@example.com, eve@example.com",
        "=?utf-8?q?x=0D=0ABcc=3A_eve?=@example.com",
        "zoë@example.com",
    ],
)
def test_unsafe_reply_address_is_omitted(address: str) -> None:
    message = as_received(EmailContent("Notte", "text", "html", reply_to=address))
    assert (message["Reply-To"], message["Bcc"]) == (None, None)


async def test_calendar_file_of_a_change_replaces_that_of_the_order() -> None:
    mailroom = Mailroom()
    await mailroom.schedule(10, location_name="evil.example")
    await mailroom.consume(ORDER)
    entries = []
    for day in (10, 11):
        if day == 11:
            await mailroom.schedule(day)
        await mailroom.flush()
        *_, file = as_received(mailroom.last_content).iter_attachments()
        (entry,) = icalendar.Calendar.from_ical(file.get_content()).events
        assert entry.start == datetime(2030, 6, day, 21, tzinfo=UTC)
        entries.append(entry)
    first, second = entries
    assert first.uid == second.uid == "e"
    assert first.sequence < second.sequence
    assert first["location"] == "evil. example"


@pytest.mark.parametrize(
    "message",
    [
        messages.OrderConfirmed,
        messages.OrderResendRequested,
        messages.OrderRefundHeld,
        messages.OrderRefundFailed,
        messages.OrderDisputed,
    ],
)
async def test_only_the_buyer_is_emailed_in_the_language_of_the_order(message: Any) -> None:
    mailroom = Mailroom()
    fields = {
        "order_id": "o",
        "user_id": "anna",
        "event_id": "e",
        "language": "it",
        "creator_id": "club",
        "amount": 5,
        "currency": "EUR",
    }
    known = {name: value for name, value in fields.items() if name in message.__struct_fields__}
    await mailroom.consume(message(**known))
    emails = {address: text for address, text, _ in await mailroom.flush()}
    assert TEXTS["it"]["email.view-order"] in emails["anna"]
    assert "/it/" not in emails.get("club", "")


@pytest.mark.parametrize(("status", "error"), [(200, NotFoundError), (404, UnavailableError)])
async def test_tickets_are_requested_again_from_a_release_without_the_route(
    status: int, error: type[Exception]
) -> None:
    transport = httpx.MockTransport(lambda _: httpx.Response(status, content=b"null"))
    async with httpx.AsyncClient(transport=transport) as client:
        documents = HttpTicketDocuments("http://ticketing", httpx.Auth(), client)  # type: ignore[arg-type]
        with pytest.raises(error):
            await documents.order_tickets("o", "en")


def test_preview_shows_inline_images(tmp_path: Path) -> None:
    write_previews(tmp_path, "en")
    assert (tmp_path / "guest-order.html").read_text().count('src="data:image/') == 3
