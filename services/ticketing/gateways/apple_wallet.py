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
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    load_pem_private_key,
    pkcs7,
)
from cryptography.x509.oid import NameOID
from PIL import Image, ImageDraw
from prometheus_client import Gauge

from services.contracts.errors import UnavailableError
from services.kit.runtime.settings import SettingsError
from services.ticketing.application.tickets import Printed
from services.ticketing.domain.events import begins
from services.ticketing.gateways.wording import (
    WORDS,
    known,
    price,
    title,
    was_simulated,
    when,
    where,
)

# What Apple's certificates of pass types say in their subject.
NAMES: Final = {
    "passTypeIdentifier": NameOID.USER_ID,
    "teamIdentifier": NameOID.ORGANIZATIONAL_UNIT_NAME,
}
NIGHT = (23, 19, 41)
AMBER = (255, 180, 84)
# In points; the larger ones are for screens with more pixels.
ICONS: Final = {"icon.png": 29, "icon@2x.png": 58, "icon@3x.png": 87}
DETACHED: Final = (pkcs7.PKCS7Options.DetachedSignature, pkcs7.PKCS7Options.Binary)

CERTIFICATE_ENDS = Gauge(
    "eventonight_certificate_ends_timestamp_seconds",
    "When a certificate that the product signs with ends.",
    ["certificate"],
)


class AppleWallet:
    """Makes passes.

    Args:
        certificate: PEM of the pass type's certificate, then of Apple's that issued it.
        key: PEM of the certificate's private key, without a password.
        simulated: whether no real money is paid; each pass says so then.

    Raises:
        SettingsError: they are not such a certificate and its key.
    """

    def __init__(self, certificate: str, key: str, *, simulated: bool) -> None:
        signer = _signer(certificate, key)
        if signer is None:
            raise SettingsError(
                "WALLET_CERTIFICATE, WALLET_KEY: expected PEM of a pass type's certificate, "
                "of its issuer's, and of its RSA key without a password"
            )
        (self._certificate, *self._issuers), self._key = signer
        CERTIFICATE_ENDS.labels("wallet").set(self._certificate.not_valid_after_utc.timestamp())
        self._names = {field: _name(self._certificate, oid) for field, oid in NAMES.items()}
        self._simulated = simulated
        self._icons = _icons()

    async def package(self, ticket: Printed, language: str) -> bytes:
        """Return a pass: a ZIP archive with its texts, its pictures and its signature.

        Raises:
            UnavailableError: the certificate has ended.
        """
        if datetime.now(UTC) > self._certificate.not_valid_after_utc:
            raise UnavailableError("passes cannot be signed: the certificate has ended")
        return await asyncio.to_thread(self._package, ticket, known(language))

    def _package(self, ticket: Printed, language: str) -> bytes:
        texts = self._names | _texts(ticket, language, simulated=self._simulated)
        files = {"pass.json": json.dumps(texts, ensure_ascii=False).encode(), **self._icons}
        # Apple's format: the list of files has their SHA-1, and the list is signed.
        listed = {
            name: hashlib.sha1(data, usedforsecurity=False).hexdigest()
            for name, data in files.items()
        }
        manifest = json.dumps(listed).encode()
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
    """Return a pass type's certificate with its issuer's, and its key, if they are that."""
    try:
        certificates = x509.load_pem_x509_certificates(certificate.encode())
        known = load_pem_private_key(key.encode(), password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return None
    first = certificates[0]
    is_pair = known.public_key() == first.public_key()
    is_complete = len(certificates) > 1 and all(_name(first, oid) for oid in NAMES.values())
    if isinstance(known, RSAPrivateKey) and is_pair and is_complete:
        return certificates, known
    return None


def _name(certificate: x509.Certificate, oid: x509.ObjectIdentifier) -> str:
    found = certificate.subject.get_attributes_for_oid(oid)
    return str(found[0].value) if found else ""


def _texts(one: Printed, language: str, *, simulated: bool) -> dict[str, Any]:
    words = WORDS[language]
    ticket = one.ticket
    begin = begins(one.event)
    back = [("price", words["price"], price(one, language)), ("ticket", words["ticket"], ticket.id)]
    if simulated or was_simulated(one):
        back.append(("simulated", "", words["simulated"]))
    return {
        "formatVersion": 1,
        "serialNumber": ticket.id,
        "organizationName": "EvenToNight",
        "description": f"{title(one)} - {words['ticket']}",
        "backgroundColor": f"rgb{NIGHT}",
        "labelColor": f"rgb{AMBER}",
        "foregroundColor": "rgb(255, 255, 255)",
        **({"relevantDate": f"{begin:%Y-%m-%dT%H:%M:%SZ}"} if begin else {}),
        "barcodes": [
            {
                "format": "PKBarcodeFormatQR",
                "message": one.address,
                "messageEncoding": "iso-8859-1",
            }
        ],
        "eventTicket": {
            "primaryFields": _fields(("event", words["event"], title(one))),
            "secondaryFields": _fields(("when", "", when(one.event, language))),
            "auxiliaryFields": _fields(
                ("where", "", where(one.event)),
                ("attendee", ticket.type_name, ticket.attendee_name),
            ),
            "backFields": _fields(*back),
        },
    }


def _fields(*fields: tuple[str, str, str]) -> list[dict[str, str]]:
    """Return fields of a pass, without those that have no value."""
    return [
        {"key": key, "value": value, **({"label": label} if label else {})}
        for key, label, value in fields
        if value
    ]


def _icons() -> dict[str, bytes]:
    """Return the product's icon, a sun above the night, in the sizes that a pass needs."""
    return {name: _icon(size) for name, size in ICONS.items()}


def _icon(size: int) -> bytes:
    picture = Image.new("RGB", (size, size), NIGHT)
    ImageDraw.Draw(picture).ellipse([size // 4, size // 4, 3 * size // 4, 3 * size // 4], AMBER)
    drawn = io.BytesIO()
    picture.save(drawn, "PNG")
    return drawn.getvalue()
