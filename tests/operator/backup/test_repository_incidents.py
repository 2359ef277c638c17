"""Deletes from a real restic repository, replaces its credentials, and stops its agent."""

import asyncio
import json
import os
import shutil
import ssl
import sys
import time
import uuid
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, patch

import httpx
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from client import eventually
from eventonight_operator.backup import programs
from eventonight_operator.backup.agent import LISTING_SECONDS, MIN_LAG_SECONDS, Agent
from eventonight_operator.backup.api import api_token
from eventonight_operator.backup.catalogue import DAY
from eventonight_operator.backup.errors import BackupError, ConflictError
from eventonight_operator.backup.repository import Repository, WrongPasswordError
from eventonight_operator.backup.settings import AgentSettings
from eventonight_operator.backup.stores import Stores, connect
from eventonight_operator.backup.writer import Writer
from local import conda
from servers import Servers, free_port

# Every restic command derives a key, which takes half a second.
pytestmark = [pytest.mark.system, pytest.mark.long]

COMMAND = (sys.executable, "-m", "eventonight_operator.backup")
NEW_PASSWORD = {"RESTIC_PASSWORD": "new", "PREVIOUS_PASSWORD": "old"}


@dataclass
class Site:
    environ: dict[str, str]
    folder: Path
    stores: Stores

    @property
    def path(self) -> Path:
        return self.folder / "repository"

    def scratch(self) -> Path:
        path = self.folder / uuid.uuid4().hex
        path.mkdir()
        return path

    def repository(self, **variables: str) -> Repository:
        return Repository(self.environ | variables, self.scratch())

    def writer(self, **variables: str) -> Writer:
        """Return the writer of a newly started agent."""
        return Writer(self.repository(**variables), self.stores, AgentSettings(), self.scratch())

    async def download_latest(self, **variables: str) -> Path:
        """Download everything that a restore of the latest state needs."""
        repository = self.repository(**variables)
        plan = (await repository.catalogue()).plan(None)
        directory = self.scratch()
        for snapshot in (plan.base, *plan.segments):
            await repository.download(snapshot, directory / snapshot.id)
        return directory


@pytest.fixture
async def site(
    servers: Servers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Site]:
    monkeypatch.setenv("PATH", conda.backup_path(print))
    await servers.mongodb()
    paths = servers.setup.paths
    database = f"backup_{uuid.uuid4().hex[:8]}"
    environ = {
        "RESTIC_REPOSITORY": str(tmp_path / "repository"),
        "RESTIC_PASSWORD": "old",
        "SCRATCH_DIRECTORY": str(tmp_path),
        "USERS_DATABASE": database,
        "MONGO_0_URL": f"mongodb://127.0.0.1:{paths.ports['mongod']}/?replicaSet=rs0",
        "MONGO_0_USERNAME": paths.secret("mongodb-admin")["username"],
        "MONGO_0_PASSWORD": paths.secret("mongodb-admin")["password"],
        "MONGO_0_DATABASES": database,
    }
    async with connect(environ, tmp_path) as stores:
        await stores.users.orders.insert_one({"_id": 1})
        yield Site(environ, tmp_path, stores)
        await stores.users.command("dropDatabase")


def delete(pattern: str) -> Callable[[Path], None]:
    def delete_files(repository: Path) -> None:
        for path in repository.glob(pattern):
            path.unlink()

    return delete_files


def roll_back(repository: Path) -> None:
    shutil.rmtree(repository)
    repository.with_name("earlier").rename(repository)


@pytest.mark.parametrize(
    "damage",
    [shutil.rmtree, roll_back, delete("snapshots/*"), delete("data/*/*"), delete("index/*")],
    ids=["emptied", "rolled back", "snapshots", "packs", "index"],
)
async def test_damage_while_agent_is_down_is_reported_until_acknowledged_and_backups_continue(
    site: Site, damage: Callable[[Path], None]
) -> None:
    writer = site.writer()
    await writer.archive()
    shutil.copytree(site.path, site.folder / "earlier")
    await writer.back_up("first")
    assert writer.inventory.loss == ""

    damage(site.path)

    writer = site.writer()
    agent = Agent(writer, AgentSettings())
    await writer.apply_retention(prune=False)
    await agent.run_due_work()
    assert agent.status().loss
    assert not agent.status().error
    await site.download_latest()

    writer = site.writer()
    await writer.apply_retention(prune=False)
    assert writer.inventory.loss == agent.status().loss
    await writer.inventory.acknowledge()
    await writer.apply_retention(prune=True)
    assert writer.inventory.loss == ""
    await site.repository().check()


async def test_running_agent_detects_deleted_packs_and_keeps_damaged_snapshots(site: Site) -> None:
    writer = site.writer()
    await writer.back_up("first")
    now = writer.catalogue.usable_bases[0].end
    agent = Agent(writer, AgentSettings(), lambda: now)
    await agent.run_due_work()
    before = writer.catalogue.snapshots

    delete("data/*/*")(site.path)
    now += LISTING_SECONDS
    await agent.run_due_work()
    await writer.apply_retention(prune=True)

    assert "1 base" in str(agent.status().loss)
    assert writer.catalogue.damaged == before
    await site.download_latest()


async def test_retention_is_no_loss_even_if_agent_is_killed_before_recording_it(site: Site) -> None:
    writer = site.writer()
    await writer.back_up("first")
    await writer.back_up("second")
    later = int(time.time()) + 20 * DAY
    expired = writer.catalogue.expired(later, AgentSettings().backup_retention_days)
    assert "first" in [snapshot.name for snapshot in expired]
    await site.repository().forget(expired, prune=True)

    writer = site.writer()
    with patch("eventonight_operator.backup.writer.time") as clock:
        clock.time.return_value = later
        await writer.archive()
    assert writer.inventory.loss == ""


@pytest.mark.parametrize("interrupted", ["add", "remove"])
async def test_interrupted_password_change_completes_and_retains_backups(
    site: Site, interrupted: str
) -> None:
    await site.writer().back_up("first")
    with pytest.raises(WrongPasswordError, match="previousPassword"):
        await site.writer(RESTIC_PASSWORD="new").archive()
    run = programs.run

    async def crash(*arguments: str, **options: Any) -> bytes:
        if interrupted in arguments:
            raise BackupError("killed")
        return await run(*arguments, **options)

    with patch.object(programs, "run", crash), pytest.raises(BackupError, match="killed"):
        await site.writer(**NEW_PASSWORD).replace_password()
    await site.download_latest(**NEW_PASSWORD)

    agent = Agent(site.writer(**NEW_PASSWORD), AgentSettings())
    await agent.run_due_work()

    assert (agent.status().error, agent.status().loss) == ("", "")
    assert len(list((site.path / "keys").iterdir())) == 1
    with pytest.raises(WrongPasswordError):
        await site.repository().catalogue()
    await site.download_latest(RESTIC_PASSWORD="new")


async def test_another_installation_cannot_replace_password(site: Site) -> None:
    await site.writer().archive()
    marker = {"state": "recovered", "drill": False, "timeline": "000009-a", "previousTimeline": ""}
    await site.stores.users.recovery.insert_one({"_id": "restore", **marker})
    with pytest.raises(ConflictError):
        await site.writer(**NEW_PASSWORD).replace_password()
    await site.repository().catalogue()


async def test_store_that_hangs_is_reported(site: Site) -> None:
    postgres = AsyncMock()
    postgres.fingerprint.side_effect = asyncio.Event().wait
    site.stores = Stores(site.stores.replica_sets, site.stores.users_database, postgres, None)
    now = 0.0
    async with aclosing(site.writer()) as writer:
        agent = Agent(writer, AgentSettings(), lambda: now)
        with patch("eventonight_operator.backup.writer.STORE_WAIT_SECONDS", 0):
            await writer.archive()
        assert agent.status().error == ""
        now += MIN_LAG_SECONDS + 1
        assert agent.status().error.startswith("PostgreSQL: not archived")


async def test_agent_acknowledges_only_with_token_and_archives_once_more_on_sigterm(
    site: Site,
) -> None:
    await site.writer().archive()
    shutil.rmtree(site.path)
    port = free_port()
    environ = {**os.environ, **site.environ, "PORT": str(port), "OPLOG_INTERVAL_SECONDS": "3600"}
    process = await asyncio.create_subprocess_exec(*COMMAND, "agent", env=environ)
    transport = httpx.AsyncHTTPTransport(retries=9)
    client = httpx.AsyncClient(base_url=f"http://127.0.0.1:{port}", transport=transport, timeout=60)

    async def has_window() -> bool:
        return bool((await client.get("/status")).json()["windows"])

    try:
        await eventually(has_window, seconds=180)
        for path in ("/acknowledge", "/reclaim"):
            assert (await client.post(path)).status_code == 401
        assert (await client.get("/status")).json()["loss"]
        headers = {"Authorization": f"Bearer {api_token('old')}"}
        assert (await client.post("/acknowledge", headers=headers)).json()["loss"] == ""
        await site.stores.users.orders.insert_one({"_id": "the last order"})
    finally:
        await client.aclose()
        process.terminate()
        await process.wait()
    assert process.returncode == 0
    slices = (await site.download_latest()).glob("*/slices/*/*.bson")
    assert any(b"the last order" in path.read_bytes() for path in slices)


@asynccontextmanager
async def pod_identity_agent(keys: dict[str, str], token: Path) -> AsyncIterator[dict[str, str]]:
    """Serve the protocol of EKS Pod Identity, and yield the variables that its webhook sets."""

    async def respond(request: web.BaseRequest) -> web.Response:
        if request.headers.get("Authorization") != "valid-token":
            raise web.HTTPForbidden
        return web.json_response(keys)

    async with RawTestServer(respond) as server:
        yield {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": str(server.make_url("/v1/credentials")),
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token),
        }


@asynccontextmanager
async def token_service(keys: dict[str, str], token: Path) -> AsyncIterator[dict[str, str]]:
    """Serve AssumeRoleWithWebIdentity as a proxy for AWS STS, and yield the variables of IRSA."""
    certificate = token.with_name("sts.pem")
    key = token.with_name("sts.key")
    await programs.run(
        *("openssl", "req", "-x509", "-newkey=rsa:2048", "-nodes", "-subj=/CN=sts"),
        *("-addext=subjectAltName=DNS:sts.amazonaws.com", f"-keyout={key}", f"-out={certificate}"),
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    fields = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())
    body = (
        '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">'
        f"<AssumeRoleWithWebIdentityResult><Credentials>{fields}</Credentials>"
        "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"
    )

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        await writer.start_tls(context)
        request = await reader.readuntil(b"-token")
        status = "200 OK" if request.endswith(b"WebIdentityToken=valid-token") else "403 Forbidden"
        writer.write(f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1") as proxy:
        yield {
            "AWS_ROLE_ARN": "arn:aws:iam::111122223333:role/backups",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(token),
            "HTTPS_PROXY": f"http://127.0.0.1:{proxy.sockets[0].getsockname()[1]}",
            "NO_PROXY": "127.0.0.1",
            "SSL_CERT_FILE": str(certificate),
        }


@pytest.mark.parametrize("provider", [pod_identity_agent, token_service])
async def test_backup_and_restore_plan_use_workload_identity_instead_of_access_key(
    servers: Servers, site: Site, provider: Callable[..., Any]
) -> None:
    await servers.object_store()
    store = servers.setup.resource.spec.object_store
    secret = servers.setup.paths.secret(store.secret_ref.name)
    keys = {
        "AccessKeyId": secret["accessKey"],
        "SecretAccessKey": secret["secretKey"],
        "Expiration": "2200-01-01T00:00:00Z",
    }
    token = site.folder / "token"
    token.write_text("valid-token")
    async with provider(keys, token) as variables:
        environ = site.environ | variables
        environ |= {
            "RESTIC_REPOSITORY": f"s3:{store.endpoint}/{store.bucket}/{uuid.uuid4().hex}",
            # The images' client must ignore the identity, and use its own access key.
            "S3_ENDPOINT": store.endpoint,
            "S3_BUCKET": store.bucket,
            "S3_ACCESS_KEY": secret["accessKey"],
            "S3_SECRET_KEY": secret["secretKey"],
        }
        await programs.run(*COMMAND, "create", "identity", environment=environ)
        output = await programs.run(*COMMAND, "restore", "--check", environment=environ)
        assert json.loads(output.splitlines()[-1])["backup"] == "identity"

        token.write_text("revoked-token")
        with pytest.raises(programs.ProgramError):
            await programs.run(*COMMAND, "status", environment=environ)
