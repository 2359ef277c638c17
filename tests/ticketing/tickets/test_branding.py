"""Tests of the installation's branding in ticket PDFs and wallet passes."""

import io
import json
import zipfile
from unittest.mock import AsyncMock

import pypdfium2
import pytest
from cryptography.x509.oid import NameOID
from joserfc.jwk import RSAKey
from PIL import ImageColor

from own_branding import BRANDING, LOGO_COLOR, NAME, is_logo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.gateways.typesetter import Typesetter
from services.ticketing.google_wallet.gateways import GoogleWallet
from services.ticketing.tickets.gateways.apple_wallet import AppleWallet
from services.ticketing.tickets.gateways.pages import render
from ticketing.google_wallet.fake_google import ISSUER_ID, FakeGoogle
from ticketing.tickets.test_apple_wallet import PASS_TYPE, signer
from ticketing.tickets.test_pdf import texts, tickets

pytestmark = pytest.mark.usefixtures("own_branding")
ACCENT = ImageColor.getrgb(BRANDING.colors.on_dark)


def test_ticket_pdf_has_name_logo_accent_and_an_offered_language() -> None:
    content = render(Typesetter(), tickets(["Ada"]), "de", None, is_simulated=False)
    assert b"<pdfuaid:part>1</pdfuaid:part>" in content
    assert b"EvenToNight" not in content
    (text,) = texts(content)
    assert NAME in text
    assert "gennaio" in text
    document = pypdfium2.PdfDocument(content)
    assert document.get_metadata_dict()["Author"] == NAME
    picture = document[0].render(scale=2).to_pil().convert("RGB")
    assert {LOGO_COLOR, ACCENT} <= {color for _, color in picture.getcolors(2**20)}


async def test_apple_pass_has_name_logo_and_accent() -> None:
    ca = signer({NameOID.COMMON_NAME: "Authority"}, None, 100)
    pass_type = signer(PASS_TYPE, ca, 100)
    wallet = AppleWallet(pass_type.pem + ca.pem, pass_type.key_pem, simulated=False)
    with zipfile.ZipFile(io.BytesIO(await wallet.package(tickets(["Ada"])[0], "it"))) as archive:
        text = archive.read("pass.json").decode()
        assert is_logo(archive.read("icon.png"), 29)
        assert is_logo(archive.read("logo@2x.png"), 100)
    assert "EvenToNight" not in text
    pass_data = json.loads(text)
    assert pass_data["organizationName"] == pass_data["logoText"] == NAME
    assert pass_data["labelColor"] == f"rgb{ACCENT}"


def test_google_pass_has_name_and_logo() -> None:
    key_file = FakeGoogle(RSAKey.generate_key(2048)).key_file
    wallet = GoogleWallet(ISSUER_ID, key_file, app_url="https://x.example", client=AsyncMock())
    resource = wallet.event_class("e", Event(), tickets(["Ada"])[0].entry_rules)
    assert "EvenToNight" not in json.dumps(resource)
    assert resource["issuerName"] == NAME
    assert resource["logo"]["sourceUri"]["uri"].startswith("https://x.example/icon-512.png")
