"""Servers that prove who they are: by an authority of one's own, to the operator."""

import asyncio
import contextlib
import subprocess
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import msgspec
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator import spec
from eventonight_operator.engine.environment import CA_DIRECTORY, resolve, variables_for
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import ManagedSecret
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec import Messaging, MongoDB, Unsafe
from eventonight_operator.spec.identity import Identity
from eventonight_operator.systems.credentials import Credentials
from eventonight_operator.systems.keycloak import Keycloak
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ
from eventonight_operator.systems.workloads import manifests
from local import fetch
from local.ports import free_ports
from servers import Servers
from services.kit.storage.mongo import Mongo as Database
from stand_ins.authority import Authority, tls_front

OWNER = Ownership("default/test")
KEY = "k" * 64
WRONG = ["another authority", "no authority", "another name"]
RESPONSE = b"HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}"


class Secrets:
    """Secrets in memory."""

    def __init__(self, pem: str) -> None:
        self.data: dict[str, dict[str, str]] = {
            "admin": {"username": "admin", "password": "admin-of-the-test"},
            "key": {"key": KEY},
            "users": {"username": "users", "password": "users-of-the-test"},
            "ca": {"ca.crt": pem},
        }

    async def get(self, name: str) -> dict[str, str] | None:
        return self.data.get(name)

    async def put(self, name: str, data: Any) -> None:
        self.data[name] = dict(data)

    async def list_managed(self) -> dict[str, ManagedSecret]:
        return {}


class Trust:
    """A server's certificate, and what its operator was given to check it by."""

    def __init__(self, folder: Path, case: str) -> None:
        self.authority = Authority(folder / "ours")
        other = Authority(folder / "theirs")
        host = "elsewhere.example" if case == "another name" else "127.0.0.1"
        self.certificate = self.authority.certificate(host)
        self.secrets = Secrets(other.pem if case == "another authority" else self.authority.pem)
        self.given = {} if case == "no authority" else {"caSecretRef": {"name": "ca"}}


@pytest.fixture
def right(tmp_path: Path) -> Trust:
    return Trust(tmp_path, "right")


@pytest.fixture(params=WRONG)
def wrong(tmp_path: Path, request: pytest.FixtureRequest) -> Trust:
    return Trust(tmp_path, request.param)


def assert_untrusted(outcome: Outcome, place: str) -> None:
    assert outcome.fault
    assert outcome.reason.endswith("Unreachable")
    assert place in outcome.message
    assert "certificate is not trusted" in outcome.message


def broker(port: int, trust: Trust) -> RabbitMQ:
    connection = {
        **DOCUMENT["spec"]["messaging"]["connection"],
        "managementURL": f"https://127.0.0.1:{port}",
        "adminSecretRef": {"name": "admin"},
        **trust.given,
    }
    wanted = {"connection": connection, "vhost": "tls", "exchanges": [], "queues": []}
    wanted |= {"bindings": [], "users": []}
    return RabbitMQ(msgspec.convert(wanted, Messaging), Unsafe(), trust.secrets)


@pytest.mark.system
async def test_broker_is_managed_if_its_authority_vouches_for_it(
    servers: Servers, right: Trust
) -> None:
    await servers.need("rabbitmq")
    right.secrets.data["admin"] = servers.setup.paths.secret("rabbitmq-admin")
    plain = servers.setup.paths.ports["rabbitmq_management"]
    async with tls_front(plain, right.certificate) as port:
        assert await broker(port, right).observe()


@contextlib.asynccontextmanager
async def nothing_there() -> AsyncIterator[int]:
    """Answer every request on a free port with 404."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(RESPONSE)
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    yield server.sockets[0].getsockname()[1]
    server.close()


async def test_broker_that_nobody_vouches_for_is_refused(wrong: Trust) -> None:
    async with nothing_there() as plain, tls_front(plain, wrong.certificate) as port:
        outcome = await attempt(broker(port, wrong), ReconcileContext(InMemoryInventory(), OWNER))
    assert_untrusted(outcome, f"https://127.0.0.1:{port}")


def keycloak(port: int, trust: Trust) -> Keycloak:
    place = {"url": f"https://127.0.0.1:{port}", "adminSecretRef": {"name": "admin"}}
    identity = {**DOCUMENT["spec"]["identity"], "keycloak": place | trust.given, "clients": []}
    return Keycloak(msgspec.convert(identity, Identity), trust.secrets)


async def test_keycloak_is_reached_if_its_authority_vouches_for_it(right: Trust) -> None:
    async with nothing_there() as plain, tls_front(plain, right.certificate) as port:
        outcome = await attempt(keycloak(port, right), ReconcileContext(InMemoryInventory(), OWNER))
    assert "certificate" not in outcome.message
    assert "404" in outcome.message


async def test_keycloak_that_nobody_vouches_for_is_refused(wrong: Trust) -> None:
    async with nothing_there() as plain, tls_front(plain, wrong.certificate) as port:
        outcome = await attempt(keycloak(port, wrong), ReconcileContext(InMemoryInventory(), OWNER))
    assert_untrusted(outcome, f"https://127.0.0.1:{port}")


@contextlib.contextmanager
def member(folder: Path, trust: Trust, port: int) -> Any:
    """Run a member that takes nothing but TLS."""
    fetch.fetch_all(lambda _: None)
    home = folder / "member"
    home.mkdir()
    keyfile = folder / "key"
    keyfile.write_text(KEY)
    keyfile.chmod(0o400)
    words = [str(fetch.program("mongod")), "--dbpath", str(home), "--replSet", "rs0"]
    words += ["--port", str(port), "--bind_ip", "127.0.0.1", "--keyFile", str(keyfile)]
    words += ["--nounixsocket", "--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "50"]
    words += ["--tlsMode", "requireTLS", "--tlsCertificateKeyFile", str(trust.certificate)]
    words += ["--tlsCAFile", str(trust.authority.file)]
    words += ["--tlsAllowConnectionsWithoutCertificates"]
    with (
        (folder / "log").open("wb") as log,
        subprocess.Popen(words, stdout=log, stderr=log) as process,
    ):
        yield
        process.kill()


def database(port: int, trust: Trust, *, tls: bool = True) -> Mongo:
    wanted = {
        "members": 1,
        "hosts": [f"127.0.0.1:{port}"],
        "tls": tls,
        "keyfileSecretRef": {"name": "key"},
        "adminSecretRef": {"name": "admin"},
        "databases": [{"name": "d", "user": "users", "secretRef": {"name": "users"}}],
        **(trust.given if tls else {}),
    }
    return Mongo(msgspec.convert({"replicaSets": [wanted]}, MongoDB), trust.secrets)


async def until_told(system: Mongo, words: str) -> Outcome:
    """Look until the member is up and the words are told, for at most a minute."""
    async with asyncio.timeout(60):
        while True:
            outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER))
            if words in outcome.message and (words or outcome.ready):
                return outcome
            await asyncio.sleep(0.2)


@pytest.mark.system
async def test_set_is_made_and_used_by_tls_if_its_authority_vouches_for_it(
    right: Trust, tmp_path: Path
) -> None:
    port = free_ports()["mongod"]
    password = right.secrets.data["users"]["password"]
    login = f"users:{password}@127.0.0.1:{port}"
    options = f"authSource=d&replicaSet=rs0&tls=true&tlsCAFile={right.authority.file}"
    with member(tmp_path, right, port):
        await until_told(database(port, right), "")
        opened = Database(f"mongodb://{login}/d?{options}", service="test")
        await opened.ping()
        await opened.close()
        unencrypted = await attempt(
            database(port, right, tls=False), ReconcileContext(InMemoryInventory(), OWNER)
        )
        assert unencrypted.reason == "DatabaseUnreachable"
        assert f"127.0.0.1:{port}" in unencrypted.message


@pytest.mark.long
@pytest.mark.system
async def test_set_that_nobody_vouches_for_is_refused(wrong: Trust, tmp_path: Path) -> None:
    port = free_ports()["mongod"]
    with member(tmp_path, wrong, port):
        outcome = await until_told(database(port, wrong), "certificate is not trusted")
    assert_untrusted(outcome, f"127.0.0.1:{port}")


def with_authorities() -> spec.EvenToNight:
    document = msgspec.json.decode(msgspec.json.encode(DOCUMENT))
    wanted = document["spec"]
    reference = {"caSecretRef": {"name": "ca"}}
    wanted["defaults"] = {**wanted.get("defaults", {}), "image": "product:1"}
    wanted["messaging"]["connection"] |= {"url": "amqps://mq.example:5671", **reference}
    wanted["identity"]["keycloak"] |= {"url": "https://id.example", **reference}
    wanted["objectStore"] |= {"endpoint": "https://s3.example", **reference}
    wanted["cache"] = {"url": "rediss://cache.example:6380/0", **reference}
    wanted["mongodb"]["replicaSets"][0] |= {"tls": True, **reference}
    return spec.decode(document)


@pytest.mark.parametrize(
    ("service", "files"),
    [
        ("users", {"keycloak.crt", "rabbitmq.crt", "mongodb.crt", "redis.crt"}),
        ("media", {"keycloak.crt", "rabbitmq.crt", "s3.crt", "redis.crt"}),
    ],
)
def test_pods_have_the_authorities_of_what_they_reach(service: str, files: set[str]) -> None:
    resource = with_authorities()
    deployment = next(
        one
        for one in manifests.of_resource(resource, {})
        if (one["kind"], one["metadata"]["name"]) == ("Deployment", service)
    )
    pod = deployment["spec"]["template"]["spec"]
    (volume,) = (one for one in pod["volumes"] if one["name"] == "authorities")
    sources = [one["secret"] for one in volume["projected"]["sources"]]
    assert {one["items"][0]["path"] for one in sources} == files
    assert {(one["name"], one["items"][0]["key"]) for one in sources} == {("ca", "ca.crt")}
    mounts = {one["name"]: one["mountPath"] for one in pod["containers"][0]["volumeMounts"]}
    assert mounts["authorities"] == CA_DIRECTORY


def test_services_are_told_where_the_authorities_are() -> None:
    wanted = with_authorities().spec
    keys = ("username", "password", "clientId", "clientSecret", "accessKey", "secretKey")
    told: dict[str, str] = {}
    for service in ("users", "media"):
        variables = variables_for(wanted, service, address=lambda one: f"http://{one.name}")
        told |= resolve(variables, lambda _: dict.fromkeys(keys, "x"))
    assert told["AMQP_URL"].endswith(
        f"@mq.example:5671/eventonight?cafile={CA_DIRECTORY}/rabbitmq.crt"
    )
    assert told["MONGO_URL"].endswith(f"&tls=true&tlsCAFile={CA_DIRECTORY}/mongodb.crt")
    for part in ("keycloak", "s3", "redis"):
        assert told[f"{part.upper()}_CA_FILE"] == f"{CA_DIRECTORY}/{part}.crt"


@pytest.mark.parametrize(
    ("content", "words"),
    [
        ({}, "key ca.crt is missing"),
        ({"ca.crt": "a certificate"}, "ca.crt: expected CA certificates"),
        (
            {"ca.crt": "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"},
            "ca.crt: expected CA certificates",
        ),
    ],
)
async def test_secret_without_authorities_is_told_of(content: dict[str, str], words: str) -> None:
    secrets: Any = Secrets("")
    secrets.data["ca"] = content
    system = Credentials(with_authorities().spec, secrets, secrets)
    steps = system.plan(await system.desired(), await system.observe(), ())
    (step,) = (one for one in steps if one.name == "ca")
    assert (step.verb, step.reason) == ("blocked", "SecretInvalid")
    assert words in step.changes[0]


async def test_authorities_may_be_several_with_comments_between_them(tmp_path: Path) -> None:
    two = [Authority(tmp_path / name).pem for name in ("a", "b")]
    secrets: Any = Secrets("\n# Überprüft\n".join(two))
    system = Credentials(with_authorities().spec, secrets, secrets)
    observed = await system.observe()
    assert observed["secret", "ca"]["state"] == "usable"
