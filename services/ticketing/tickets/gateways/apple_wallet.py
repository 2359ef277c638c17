"""Tickets as passes for Apple Wallet, signed with the certificate of a pass type."""

import asyncio
import hashlib
import io
import json
import zipfile
from datetime import UTC, datetime
from typing import Any, Final

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key, pkcs7
from cryptography.x509.oid import NameOID
from PIL import Image, ImageColor, ImageDraw

from services.contracts.branding import active_branding, language_or_default
from services.contracts.errors import UnavailableError
from services.kit.logo import scaled_logo
from services.kit.runtime.metrics import Gauge
from services.kit.runtime.settings import SettingsError
from services.ticketing.core.domain import add_ons
from services.ticketing.core.domain.events import start_time
from services.ticketing.tickets.domain import PrintableTicket
from services.ticketing.tickets.gateways.text import (
    LABELS,
    entry_terms,
    format_location,
    format_start,
    order_facts,
    title,
    type_name,
    was_simulated,
)

# Maps pass.json fields to the subject attributes of Apple's Pass Type ID certificate.
SUBJECT_FIELDS: Final = {
    "passTypeIdentifier": NameOID.USER_ID,
    "teamIdentifier": NameOID.ORGANIZATIONAL_UNIT_NAME,
}
BACKGROUND = (23, 19, 41)
BUILT_IN_ACCENT = "#ffb454"
# Icon sizes in pixels, for standard and high-density screens.
ICONS: Final = {"icon.png": 29, "icon@2x.png": 58, "icon@3x.png": 87}
LOGOS: Final = {"logo.png": 50, "logo@2x.png": 100, "logo@3x.png": 150}
DETACHED: Final = (pkcs7.PKCS7Options.DetachedSignature, pkcs7.PKCS7Options.Binary)

CERTIFICATE_EXPIRY = Gauge(
    "eventonight_certificate_ends_timestamp_seconds",
    "Expiry time of a signing certificate, such as the Apple Wallet certificate.",
    ["certificate"],
)


class AppleWallet:
    """Creates signed Apple Wallet passes.

    Args:
        certificate: the Pass Type ID certificate followed by Apple's issuing certificate, as PEM.
        key: the certificate's unencrypted private key, as PEM.
        simulated: whether payments are simulated. If so, each pass carries a notice.

    Raises:
        SettingsError: the certificate chain or the key is invalid.
    """

    def __init__(self, certificate: str, key: str, *, simulated: bool) -> None:
        signer = _signer(certificate, key)
        if signer is None:
            raise SettingsError(
                "WALLET_CERTIFICATE, WALLET_KEY: expected a Pass Type ID certificate followed by "
                "its issuer's certificate, and the unencrypted RSA key, all in PEM format"
            )
        (self._certificate, *self._issuers), self._key = signer
        CERTIFICATE_EXPIRY.labels("wallet").set(self._certificate.not_valid_after_utc.timestamp())
        self._names = {
            field: _name(self._certificate, oid) for field, oid in SUBJECT_FIELDS.items()
        }
        self._simulated = simulated
        self._icons = _icons()

    async def package(self, ticket: PrintableTicket, language: str) -> bytes:
        """Return a .pkpass file: a ZIP archive with the pass data, icons and signature.

        Raises:
            UnavailableError: the certificate has expired.
        """
        if datetime.now(UTC) > self._certificate.not_valid_after_utc:
            raise UnavailableError("passes cannot be signed: the certificate has expired")
        return await asyncio.to_thread(self._package, ticket, language_or_default(language))

    def _package(self, ticket: PrintableTicket, language: str) -> bytes:
        pass_data = self._names | _pass_data(ticket, language, simulated=self._simulated)
        files = {"pass.json": json.dumps(pass_data, ensure_ascii=False).encode(), **self._icons}
        # Apple requires a signed manifest that lists the SHA-1 hash of each file.
        hashes = {
            name: hashlib.sha1(data, usedforsecurity=False).hexdigest()
            for name, data in files.items()
        }
        manifest = json.dumps(hashes).encode()
        files |= {"manifest.json": manifest, "signature": self._signature(manifest)}
        package = io.BytesIO()
        with zipfile.ZipFile(package, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, data in files.items():
                archive.writestr(name, data)
        return package.getvalue()

    def _signature(self, data: bytes) -> bytes:
        builder = pkcs7.PKCS7SignatureBuilder().set_data(data)
        builder = builder.add_signer(self._certificate, self._key, SHA256())
        for issuer in self._issuers:
            builder = builder.add_certificate(issuer)
        return builder.sign(Encoding.DER, DETACHED)


def _signer(certificate: str, key: str) -> tuple[list[x509.Certificate], RSAPrivateKey] | None:
    """Parse the certificate chain and its private key. Return None if they cannot sign passes."""
    try:
        certificates = x509.load_pem_x509_certificates(certificate.encode())
        private_key = load_pem_private_key(key.encode(), password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return None
    first = certificates[0]
    is_pair = private_key.public_key() == first.public_key()
    is_complete = len(certificates) > 1 and all(
        _name(first, oid) for oid in SUBJECT_FIELDS.values()
    )
    if isinstance(private_key, RSAPrivateKey) and is_pair and is_complete:
        return certificates, private_key
    return None


def _name(certificate: x509.Certificate, oid: x509.ObjectIdentifier) -> str:
    attributes = certificate.subject.get_attributes_for_oid(oid)
    return str(attributes[0].value) if attributes else ""


def _pass_data(printable: PrintableTicket, language: str, *, simulated: bool) -> dict[str, Any]:
    labels = LABELS[language]
    branding = active_branding()
    ticket = printable.ticket
    start = start_time(printable.event)
    facts = order_facts(printable, language)
    back_fields = [(key, labels[key], value) for key, value in facts.items()]
    back_fields.append(("entry", labels["code"], entry_terms(printable, language)))
    back_fields.append(("addOns", labels["addOns"], add_ons.summary(ticket.add_ons)))
    if simulated or was_simulated(printable):
        back_fields.append(("simulated", "", labels["simulated"]))
    return {
        "formatVersion": 1,
        "serialNumber": ticket.id,
        "organizationName": branding.name,
        **({"logoText": branding.name} if branding.logo else {}),
        "description": f"{title(printable)} - {labels['ticket']}",
        "backgroundColor": f"rgb{BACKGROUND}",
        "labelColor": f"rgb{ImageColor.getrgb(_accent())}",
        "foregroundColor": "rgb(255, 255, 255)",
        **({"relevantDate": f"{start:%Y-%m-%dT%H:%M:%SZ}"} if start else {}),
        "barcodes": [
            {
                "format": "PKBarcodeFormatQR",
                "message": printable.qr_url,
                "altText": printable.short_code,
                "messageEncoding": "iso-8859-1",
            }
        ],
        "eventTicket": {
            "primaryFields": _fields(("event", labels["event"], title(printable))),
            "secondaryFields": _fields(
                ("when", labels["date"], format_start(printable.event, language))
            ),
            "auxiliaryFields": _fields(
                ("where", labels["venue"], format_location(printable.event)),
                ("attendee", type_name(printable.ticket, language), ticket.attendee_name),
            ),
            # Wallet would otherwise turn a URL or phone number in the seller's name into a link.
            "backFields": [{**field, "dataDetectorTypes": []} for field in _fields(*back_fields)],
        },
    }


def _fields(*fields: tuple[str, str, str]) -> list[dict[str, str]]:
    """Return fields of a pass, without those that have no value."""
    return [
        {"key": key, "value": value, **({"label": label} if label else {})}
        for key, label, value in fields
        if value
    ]


def _accent() -> str:
    branding = active_branding()
    return branding.colors.on_dark if branding.has_own_colors else BUILT_IN_ACCENT


def _icons() -> dict[str, bytes]:
    """Return the app icon as PNG files in the sizes that a wallet pass requires."""
    if logo := active_branding().logo:
        return {name: scaled_logo(logo, size) for name, size in (ICONS | LOGOS).items()}
    return {name: _icon(size) for name, size in ICONS.items()}


def _icon(size: int) -> bytes:
    image = Image.new("RGB", (size, size), BACKGROUND)
    ImageDraw.Draw(image).ellipse([size // 4, size // 4, 3 * size // 4, 3 * size // 4], _accent())
    buffer = io.BytesIO()
    image.save(buffer, "PNG")
    return buffer.getvalue()
