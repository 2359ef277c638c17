"""Lays out the pages of a ticket PDF."""

import base64
import io
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from PIL import Image

from services.contracts.branding import active_branding, language_or_default
from services.contracts.phishing import without_links
from services.kit.logo import scaled_logo
from services.ticketing.core.gateways.typesetter import Typesetter
from services.ticketing.tickets.domain import PrintableTicket
from services.ticketing.tickets.gateways import qr_codes
from services.ticketing.tickets.gateways.text import (
    LABELS,
    entry_terms,
    format_location,
    format_start,
    order_facts,
    title,
    type_and_add_ons,
    void_notice,
    was_simulated,
)

TEMPLATE = Path(__file__).with_name("ticket.typ")
# A small file can decode to a very large image.
MAX_FLYER_PIXELS = 2_000_000
LOGO_SIZE = 128
BUILT_IN_ACCENT = "#ffc933"


def render(
    typesetter: Typesetter,
    tickets: Sequence[PrintableTicket],
    language: str,
    flyer: bytes | None,
    *,
    is_simulated: bool,
) -> bytes:
    """Return a PDF with a page for each ticket.

    If `is_simulated` is set, each page carries a notice that payments are simulated. Tickets that
    were paid in test mode always carry the notice. PDFs are attached to emails, so their texts have
    no links.
    """
    language = language_or_default(language)
    labels = LABELS[language]
    has_notice = is_simulated or any(map(was_simulated, tickets))
    branding = active_branding()
    logo = branding.logo and scaled_logo(branding.logo, LOGO_SIZE)
    data = {
        "site": branding.name,
        "accent": branding.colors.on_dark if branding.has_own_colors else BUILT_IN_ACCENT,
        "title": f"{without_links(title(tickets[0]))} - {labels['ticket']}",
        "language": language,
        "note": labels["simulated"] if has_notice else "",
        "labels": labels,
        "tickets": [_page(printable, language) for printable in tickets],
    }
    return typesetter.compile(
        TEMPLATE,
        json.dumps(data, ensure_ascii=False),
        images={"flyer": _as_svg(flyer) if flyer else "", "logo": _as_svg(logo) if logo else ""},
        page_count=len(tickets),
    )


def _as_svg(picture: bytes) -> str:
    """Wrap a picture in SVG, because Typst's inputs are text. Return "" for an unusable image."""
    try:
        with Image.open(io.BytesIO(picture), formats=["JPEG", "PNG"]) as image:
            if image.width * image.height > MAX_FLYER_PIXELS:
                return ""
            # Typst fails on a damaged PNG, but it embeds a JPEG without decoding it.
            if image.format == "PNG":
                image.load()
            size = f'width="{image.width}" height="{image.height}"'
            url = f"data:{image.get_format_mimetype()};base64,{base64.b64encode(picture).decode()}"
    except OSError:
        return ""
    return f'<svg xmlns="http://www.w3.org/2000/svg" {size}><image {size} href="{url}"/></svg>'


def _page(printable: PrintableTicket, language: str) -> dict[str, Any]:
    labels = LABELS[language]
    order = printable.order
    ticket = printable.ticket
    number = [other.id for other in order.tickets].index(ticket.id) + 1
    event_facts = {
        "date": format_start(printable.event, language),
        "venue": format_location(printable.event),
        "gate": printable.gate_name,
    }
    return {
        "title": without_links(title(printable)),
        "position": labels["position"].format(number=number, count=len(order.tickets)),
        "attendee": without_links(ticket.attendee_name),
        "type": without_links(type_and_add_ons(printable.ticket, language)),
        "eventFacts": _labelled(event_facts, labels),
        "entryRule": entry_terms(printable, language),
        "orderFacts": _labelled(order_facts(printable, language), labels),
        **(
            {"void": void}
            if (void := void_notice(printable, labels))
            else {"code": qr_codes.svg(printable.qr_url), "shortCode": printable.short_code}
        ),
    }


def _labelled(facts: Mapping[str, str], labels: Mapping[str, str]) -> list[tuple[str, str]]:
    return [(labels[key], without_links(value)) for key, value in facts.items() if value]
