"""Tests for TLS certificate verification of RabbitMQ, Keycloak and S3 with a private CA."""

import asyncio
import contextlib
import json
import re
from collections.abc import AsyncIterator
from functools import cache
from pathlib import Path

import msgspec
import pytest
from joserfc.jwk import RSAKey

from local import stack
from servers import Servers
from services.contracts.errors import UnavailableError
from services.kit.identity.signing_keys import SigningKeys
from services.kit.messaging.broker import Broker
from services.kit.runtime import http_client
from services.media.gateways.store import ObjectStore
from stand_ins.authority import CertificateAuthority, tls_proxy

UNTRUSTED = "certificate verify failed"
UNTRUSTED_CASES = ["another authority", "no authority", "another name"]


class Trust(msgspec.Struct, frozen=True):
    """A server certificate and the CA file that the client trusts."""

    certificate: Path
    ca_file: str


def trust(folder: Path, case: str) -> Trust:
    authority = CertificateAuthority(folder / "ours")
    other = CertificateAuthority(folder / "theirs")
    ca_files = {"another authority": str(other.file), "no authority": ""}
    host = "elsewhere.example" if case == "another name" else "127.0.0.1"
    return Trust(authority.certificate(host), ca_files.get(case, str(authority.file)))


@pytest.fixture
def trusted(tmp_path: Path) -> Trust:
    return trust(tmp_path, "right")


@pytest.fixture(params=UNTRUSTED_CASES)
def untrusted(tmp_path: Path, request: pytest.FixtureRequest) -> Trust:
    return trust(tmp_path, request.param)


def amqps(vhost: str, port: int, ca_file: str) -> str:
    url = re.sub(r"127\.0\.0\.1:\d+", f"127.0.0.1:{port}", vhost.replace("amqp:", "amqps:"))
    return f"{url}?cafile={ca_file}" if ca_file else url


async def test_broker_publishes_over_tls_with_trusted_certificate(
    servers: Servers, vhost: str, trusted: Trust
) -> None:
    async with tls_proxy(servers.setup.paths.ports["rabbitmq"], trusted.certificate) as port:
        broker = Broker(amqps(vhost, port, trusted.ca_file), service="test")
        await broker.publish("user.created", b"{}", message_id="1", key="1")
        await broker.close()


async def test_untrusted_broker_certificate_error_names_host_without_credentials(
    servers: Servers, vhost: str, untrusted: Trust
) -> None:
    async with tls_proxy(servers.setup.paths.ports["rabbitmq"], untrusted.certificate) as port:
        broker = Broker(amqps(vhost, port, untrusted.ca_file), service="test")
        with pytest.raises(
            ConnectionError, match=f"amqps://127.0.0.1:{port}: .*{UNTRUSTED}"
        ) as caught:
            await broker.ping()
        assert "@" not in str(caught.value)


@contextlib.asynccontextmanager
async def key_server() -> AsyncIterator[int]:
    """Serve a JWKS with one key, and yield the server's port."""
    key = RSAKey.generate_key(2048, {"kid": "k"}).as_dict(private=False)
    body = json.dumps({"keys": [key]}).encode()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n"
        writer.write(head.encode() + body)
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    yield server.sockets[0].getsockname()[1]
    server.close()


async def test_signing_keys_are_fetched_with_trusted_certificate(trusted: Trust) -> None:
    async with (
        key_server() as plain,
        tls_proxy(plain, trusted.certificate) as port,
        http_client.new_client("test", trusted.ca_file) as client,
    ):
        assert list(await SigningKeys(f"https://127.0.0.1:{port}", client).all()) == ["k"]


async def test_default_tls_context_trusts_ssl_cert_file(
    trusted: Trust, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", trusted.ca_file)
    monkeypatch.setattr(
        http_client, "default_ssl_context", cache(http_client.default_ssl_context.__wrapped__)
    )
    async with (
        key_server() as plain,
        tls_proxy(plain, trusted.certificate) as port,
        http_client.new_client("test") as client,
    ):
        assert list(await SigningKeys(f"https://127.0.0.1:{port}", client).all()) == ["k"]


async def test_signing_key_fetch_fails_with_untrusted_certificate(
    untrusted: Trust, capsys: pytest.CaptureFixture[str]
) -> None:
    async with (
        key_server() as plain,
        tls_proxy(plain, untrusted.certificate) as port,
        http_client.new_client("test", untrusted.ca_file) as client,
    ):
        with pytest.raises(UnavailableError):
            await SigningKeys(f"https://127.0.0.1:{port}", client).all()
    logged = capsys.readouterr()
    assert re.search(f"https://127.0.0.1:{port}.*{UNTRUSTED}", logged.out + logged.err)


async def object_store(servers: Servers, port: int, ca_file: str) -> ObjectStore:
    await servers.need("s3")
    await stack.create_bucket(servers.setup)
    spec = servers.setup.resource.spec.object_store
    keys = servers.setup.paths.secret(spec.secret_ref.name)
    login = keys["accessKey"], keys["secretKey"]
    return ObjectStore(f"https://127.0.0.1:{port}", spec.bucket, *login, "any", ca_file)


async def test_object_store_works_with_trusted_certificate(
    servers: Servers, trusted: Trust
) -> None:
    async with tls_proxy(servers.setup.paths.ports["s3"], trusted.certificate) as port:
        store = await object_store(servers, port, trusted.ca_file)
        await store.put("tls/picture", b"content", "image/png")
        assert await store.head("tls/picture") is not None
        await store.delete("tls/picture")


async def test_object_store_fails_with_untrusted_certificate(
    servers: Servers, untrusted: Trust, capsys: pytest.CaptureFixture[str]
) -> None:
    async with tls_proxy(servers.setup.paths.ports["s3"], untrusted.certificate) as port:
        store = await object_store(servers, port, untrusted.ca_file)
        with pytest.raises(UnavailableError):
            await store.head("tls/picture")
    logged = capsys.readouterr()
    output = logged.out + logged.err
    assert f"https://127.0.0.1:{port}" in output
    assert "certificate is not trusted" in output
