"""Apple Wallet passes: their contents, their signature and certificate validation."""

import hashlib
import io
import json
import shutil
import subprocess
import zipfile
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, generate_private_key
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID

from services.contracts.errors import UnavailableError
from services.kit.runtime.settings import SettingsError
from services.ticketing.tickets.gateways.apple_wallet import AppleWallet
from ticketing.tickets.test_pdf import tickets

PASS_TYPE = {NameOID.USER_ID: "pass.io.eventonight", NameOID.ORGANIZATIONAL_UNIT_NAME: "TEAM123456"}


class Signer(NamedTuple):
    """A certificate with its key."""

    certificate: x509.Certificate
    key: RSAPrivateKey

    @property
    def pem(self) -> str:
        """The certificate in PEM format."""
        return self.certificate.public_bytes(Encoding.PEM).decode()

    @property
    def key_pem(self) -> str:
        """The private key in PEM format."""
        form = (Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        return self.key.private_bytes(*form).decode()


def signer(names: dict[x509.ObjectIdentifier, str], issuer: Signer | None, days: int) -> Signer:
    """Create a certificate and its key. Without an issuer, the certificate is self-signed."""
    key = generate_private_key(65537, 2048)
    name = x509.Name([x509.NameAttribute(oid, value) for oid, value in names.items()])
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(issuer.certificate.subject if issuer else name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(datetime.now(UTC) - timedelta(days=100))
        .not_valid_after(datetime.now(UTC) + timedelta(days=days))
        .add_extension(x509.BasicConstraints(ca=issuer is None, path_length=None), critical=True)
        .sign(issuer.key if issuer else key, SHA256())
    )
    return Signer(certificate, key)


def is_signed(data: bytes, signature: bytes, ca: Signer, folder: Path) -> bool:
    """Verify with OpenSSL that the data was signed with a certificate issued by the CA."""
    files = {"data": data, "signature": signature, "authority": ca.pem.encode()}
    for name, content in files.items():
        (folder / name).write_bytes(content)
    openssl = shutil.which("openssl") or "openssl"
    arguments = ["-inform", "DER", "-in", "signature", "-content", "data", "-purpose", "any"]
    result = subprocess.run(
        [openssl, "smime", "-verify", *arguments, "-CAfile", "authority"],
        cwd=folder,
        capture_output=True,
        check=False,
    )
    return result.returncode == 0


@pytest.fixture(scope="module")
def ca() -> Signer:
    return signer({NameOID.COMMON_NAME: "Authority"}, None, 100)


@pytest.fixture(scope="module")
def pass_type(ca: Signer) -> Signer:
    return signer(PASS_TYPE, ca, 100)


async def test_wallet_pass_contains_required_files_and_valid_signature(
    ca: Signer, pass_type: Signer, tmp_path: Path
) -> None:
    wallet = AppleWallet(pass_type.pem + ca.pem, pass_type.key_pem, simulated=True)
    (ticket,) = tickets(["王小明"])
    with zipfile.ZipFile(io.BytesIO(await wallet.package(ticket, "it"))) as archive:
        files = {name: archive.read(name) for name in archive.namelist()}
    manifest = json.loads(files["manifest.json"])
    assert set(manifest) == files.keys() - {"manifest.json", "signature"}
    assert {"pass.json", "icon.png", "icon@2x.png"} <= set(manifest)
    assert all(hashlib.sha1(files[name]).hexdigest() == digest for name, digest in manifest.items())  # noqa: S324 - Apple's format
    pass_data = json.loads(files["pass.json"])
    assert pass_data["passTypeIdentifier"] == "pass.io.eventonight"
    assert pass_data["teamIdentifier"] == "TEAM123456"
    assert pass_data["barcodes"][0]["message"] == ticket.qr_url
    assert pass_data["barcodes"][0]["altText"] == ticket.short_code
    assert pass_data["relevantDate"] == "2026-12-31T23:00:00Z"
    ticket_fields = json.dumps(pass_data["eventTicket"], ensure_ascii=False)
    for expected in (
        "王小明",
        "Notte Bianca",
        "venerdì 1 gennaio 2027, 00:00",
        "Pagamento simulato",
    ):
        assert expected in ticket_fields
    # The back shows the seller's name, which must not become a link.
    assert all(field["dataDetectorTypes"] == [] for field in pass_data["eventTicket"]["backFields"])

    assert is_signed(files["manifest.json"], files["signature"], ca, tmp_path)
    assert not is_signed(files["manifest.json"] + b" ", files["signature"], ca, tmp_path)


def test_wallet_with_invalid_certificate_or_key_fails_at_startup(
    ca: Signer, pass_type: Signer
) -> None:
    chain = pass_type.pem + ca.pem
    for certificate, key in (
        ("x", pass_type.key_pem),
        (chain, "x"),
        (chain, ca.key_pem),
        (pass_type.pem, pass_type.key_pem),
        (ca.pem * 2, ca.key_pem),
    ):
        with pytest.raises(SettingsError, match="WALLET_CERTIFICATE"):
            AppleWallet(certificate, key, simulated=False)


async def test_wallet_with_expired_certificate_raises_unavailable(ca: Signer) -> None:
    old = signer(PASS_TYPE, ca, -1)
    wallet = AppleWallet(old.pem + ca.pem, old.key_pem, simulated=False)
    with pytest.raises(UnavailableError, match="has expired"):
        await wallet.package(tickets(["Ada"])[0], "en")
