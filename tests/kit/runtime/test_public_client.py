"""The client for users' URLs reaches no private address, and survives hostile servers."""

import asyncio
import socket
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import httpx
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from services.kit.runtime import public_client
from services.kit.runtime.public_client import PrivateAddressError, is_public, new_client

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nSet-Cookie: a=b\r\n\r\n"
ENDLESS = b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n"


@asynccontextmanager
async def server(
    head: bytes = OK, repeated: bytes = b"", tls: ssl.SSLContext | None = None
) -> AsyncIterator[tuple[int, list[bytes]]]:
    """Yield the port of a server that sends `head` and then repeats bytes, and its requests."""
    requests: list[bytes] = []

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError, asyncio.IncompleteReadError):
            requests.append(await reader.readuntil(b"\r\n\r\n"))
            writer.write(head)
            while repeated:
                writer.write(repeated)
                await writer.drain()
                await asyncio.sleep(0.005)
        writer.close()

    async with await asyncio.start_server(handle, "127.0.0.1", 0, ssl=tls) as listener:
        yield listener.sockets[0].getsockname()[1], requests


async def post(url: str, *exempt_hosts: str, seconds: float = 30) -> int:
    async with new_client(exempt_hosts=exempt_hosts) as client:
        status = await public_client.post(client, url, b"", {}, seconds)
        assert not client.cookies
        return status


def set_dns(monkeypatch: pytest.MonkeyPatch, *responses: list[str]) -> list[bytes]:
    """Resolve names to each list of addresses in turn, and return the list of lookups."""
    lookups: list[bytes] = []
    real = socket.getaddrinfo

    def resolve(host: Any, *arguments: Any, **options: Any) -> Any:
        if host not in {"hooks.example", b"hooks.example", b"other.example"}:
            return real(host, *arguments, **options)
        lookups.append(host)
        addresses = responses[min(len(lookups), len(responses)) - 1]
        return [record for address in addresses for record in real(address, *arguments, **options)]

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    return lookups


@pytest.mark.parametrize(
    "address",
    [
        *("0.0.0.1", "10.1.2.3", "100.100.100.200", "127.0.0.2", "168.63.129.16", "172.31.0.1"),
        *("169.254.169.254", "192.0.0.192", "192.168.1.1", "224.0.0.1", "255.255.255.255"),
        *("::", "::1", "::7f00:1", "::ffff:127.0.0.1", "::ffff:0:7f00:1", "64:ff9b::7f00:1"),
        *("64:ff9b::a9fe:a9fe", "64:ff9b:1::808:808", "2002:7f00:1::", "2001:0:808:808::1"),
        *("fd00:ec2::254", "fe80::1", "fec0::1", "ff02::1", "2606:4700::1111%eth0"),
    ],
)
def test_private_address_is_not_public_in_any_form(address: str) -> None:
    assert not is_public(ip_address(address))


@pytest.mark.parametrize("address", ["8.8.8.8", "2606:4700::1111", "64:ff9b::808:808"])
def test_internet_address_is_public(address: str) -> None:
    assert is_public(ip_address(address))


@pytest.mark.parametrize(
    "host", ["127.0.0.1", "localhost", "2130706433", "0x7f.1", "127.1", "0", "[::ffff:127.0.0.1]"]
)
async def test_loopback_is_not_reached_by_any_spelling(host: str) -> None:
    async with server() as (port, requests):
        with pytest.raises(PrivateAddressError):
            await post(f"http://{host}:{port}/")
    assert requests == []


async def test_connection_uses_the_checked_address_despite_dns_rebinding(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # Tests use only the loopback network, so one of its addresses stands for a public one.
    monkeypatch.setattr(public_client, "is_public", lambda address: str(address) == "127.0.0.2")
    lookups = set_dns(monkeypatch, ["127.0.0.2", "127.0.0.1"], ["127.0.0.1"])
    async with server() as (port, requests):
        with pytest.raises(httpx.ConnectError):
            await post(f"http://hooks.example:{port}/")
        assert len(lookups) == 1
        with pytest.raises(PrivateAddressError):
            await post(f"http://hooks.example:{port}/")
    assert requests == []


async def test_certificate_is_verified_for_the_name_at_the_first_reachable_address(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    pem = tmp_path / "server.pem"
    pem.write_bytes(self_signed("hooks.example"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem)
    trusted = ssl.create_default_context(cafile=pem)
    monkeypatch.setattr(public_client, "default_ssl_context", lambda: trusted)
    set_dns(monkeypatch, ["127.0.0.2", "127.0.0.1"])
    async with server(tls=tls) as (port, requests):
        assert await post(f"https://hooks.example:{port}/", "hooks.example") == 200
        with pytest.raises(httpx.ConnectError, match="CERTIFICATE_VERIFY_FAILED"):
            await post(f"https://other.example:{port}/", "other.example")
    (request,) = requests
    assert b"Host: hooks.example:" in request


def self_signed(name: str) -> bytes:
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    now = datetime.now(UTC)
    builder = x509.CertificateBuilder(
        subject, subject, key.public_key(), 1, now - timedelta(days=1), now + timedelta(days=1)
    )
    names = x509.SubjectAlternativeName([x509.DNSName(name)])
    certificate = builder.add_extension(names, critical=False).sign(key, SHA256())
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return private + certificate.public_bytes(Encoding.PEM)


async def test_redirect_is_not_followed() -> None:
    async with server() as (target, reached):
        head = f"HTTP/1.1 307 Moved\r\nLocation: http://127.0.0.1:{target}/\r\n\r\n".encode()
        async with server(head) as (port, _):
            assert await post(f"http://127.0.0.1:{port}/", "127.0.0.1") == 307
    assert reached == []


async def test_proxy_from_the_environment_is_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    async with server() as (port, requests):
        for name in ("http_proxy", "https_proxy", "all_proxy"):
            monkeypatch.setenv(name, f"http://127.0.0.1:{port}")
        monkeypatch.setenv("no_proxy", "example.org")
        with pytest.raises(PrivateAddressError):
            await post("http://127.0.0.2/")
    assert requests == []


@pytest.mark.parametrize(
    ("repeated", "seconds"), [(b"x" * 65_536, 3_600), (b"x", 0.05)], ids=["huge", "slow"]
)
async def test_endless_body_is_abandoned_and_not_decompressed(
    monkeypatch: pytest.MonkeyPatch, repeated: bytes, seconds: float
) -> None:
    monkeypatch.setattr(public_client, "BODY_SECONDS", seconds)
    async with server(ENDLESS, repeated) as (port, _), asyncio.timeout(30):
        assert await post(f"http://127.0.0.1:{port}/", "127.0.0.1") == 200


@pytest.mark.parametrize("repeated", [b"H", b"HTTP/1.1 103 Early Hints\r\n\r\n"])
async def test_endless_head_times_out(repeated: bytes) -> None:
    async with server(b"", repeated) as (port, _), asyncio.timeout(30):
        with pytest.raises(httpx.TimeoutException):
            await post(f"http://127.0.0.1:{port}/", "127.0.0.1", seconds=0.1)
