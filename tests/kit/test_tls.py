"""Servers that prove who they are: by an authority of one's own, to the services' clients."""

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
from stand_ins.authority import Authority, tls_front

UNTRUSTED = "certificate verify failed"
WRONG = ["another authority", "no authority", "another name"]


class Trust(msgspec.Struct, frozen=True):
    """A server's certificate, and the authorities that its client was given."""

    certificate: Path
    ca_file: str


def trust(folder: Path, case: str) -> Trust:
    authority = Authority(folder / "ours")
    other = Authority(folder / "theirs")
    given = {"another authority": str(other.file), "no authority": ""}
    host = "elsewhere.example" if case == "another name" else "127.0.0.1"
    return Trust(authority.certificate(host), given.get(case, str(authority.file)))


@pytest.fixture
def right(tmp_path: Path) -> Trust:
    return trust(tmp_path, "right")


@pytest.fixture(params=WRONG)
def wrong(tmp_path: Path, request: pytest.FixtureRequest) -> Trust:
    return trust(tmp_path, request.param)


def amqps(vhost: str, port: int, ca_file: str) -> str:
    url = re.sub(r"127\.0\.0\.1:\d+", f"127.0.0.1:{port}", vhost.replace("amqp:", "amqps:"))
    return f"{url}?cafile={ca_file}" if ca_file else url


async def test_broker_publishes_to_a_server_that_its_authority_vouches_for(
    servers: Servers, vhost: str, right: Trust
) -> None:
    async with tls_front(servers.setup.site.ports["rabbitmq"], right.certificate) as port:
        broker = Broker(amqps(vhost, port, right.ca_file), service="test")
        await broker.publish("user.created", b"{}", message_id="1", key="1")
        await broker.close()


async def test_broker_names_a_server_that_nobody_vouches_for(
    servers: Servers, vhost: str, wrong: Trust
) -> None:
    async with tls_front(servers.setup.site.ports["rabbitmq"], wrong.certificate) as port:
        broker = Broker(amqps(vhost, port, wrong.ca_file), service="test")
        with pytest.raises(
            ConnectionError, match=f"amqps://127.0.0.1:{port}: .*{UNTRUSTED}"
        ) as told:
            await broker.ping()
        assert "@" not in str(told.value)


@contextlib.asynccontextmanager
async def key_server() -> AsyncIterator[int]:
    """Answer every request on a free port with a set of one key."""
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


async def test_keys_come_from_a_keycloak_that_its_authority_vouches_for(right: Trust) -> None:
    async with (
        key_server() as plain,
        tls_front(plain, right.certificate) as port,
        http_client.new_client("test", right.ca_file) as client,
    ):
        assert list(await SigningKeys(f"https://127.0.0.1:{port}", client).all()) == ["k"]


async def test_publicly_known_authorities_are_read_for_the_first_handshake(
    right: Trust, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", right.ca_file)
    monkeypatch.setattr(http_client, "public_trust", cache(http_client.public_trust.__wrapped__))
    async with (
        key_server() as plain,
        tls_front(plain, right.certificate) as port,
        http_client.new_client("test") as client,
    ):
        assert not http_client.public_trust().get_ca_certs()
        assert list(await SigningKeys(f"https://127.0.0.1:{port}", client).all()) == ["k"]


async def test_keys_from_a_keycloak_that_nobody_vouches_for_are_refused(
    wrong: Trust, capsys: pytest.CaptureFixture[str]
) -> None:
    async with (
        key_server() as plain,
        tls_front(plain, wrong.certificate) as port,
        http_client.new_client("test", wrong.ca_file) as client,
    ):
        with pytest.raises(UnavailableError):
            await SigningKeys(f"https://127.0.0.1:{port}", client).all()
    logged = capsys.readouterr()
    assert re.search(f"https://127.0.0.1:{port}.*{UNTRUSTED}", logged.out + logged.err)


async def object_store(servers: Servers, port: int, ca_file: str) -> ObjectStore:
    await servers.need("s3")
    await stack.make_bucket(servers.setup)
    spec = servers.setup.resource.spec.object_store
    keys = servers.setup.site.secret(spec.secret_ref.name)
    login = keys["accessKey"], keys["secretKey"]
    return ObjectStore(f"https://127.0.0.1:{port}", spec.bucket, *login, "any", ca_file)


async def test_pictures_go_to_a_store_that_its_authority_vouches_for(
    servers: Servers, right: Trust
) -> None:
    async with tls_front(servers.setup.site.ports["s3"], right.certificate) as port:
        store = await object_store(servers, port, right.ca_file)
        await store.put("tls/picture", b"content", "image/png")
        assert await store.head("tls/picture") is not None
        await store.delete("tls/picture")


async def test_a_store_that_nobody_vouches_for_is_refused(
    servers: Servers, wrong: Trust, capsys: pytest.CaptureFixture[str]
) -> None:
    async with tls_front(servers.setup.site.ports["s3"], wrong.certificate) as port:
        store = await object_store(servers, port, wrong.ca_file)
        with pytest.raises(UnavailableError):
            await store.head("tls/picture")
    logged = capsys.readouterr()
    words = logged.out + logged.err
    assert f"https://127.0.0.1:{port}" in words
    assert "certificate is not trusted" in words
