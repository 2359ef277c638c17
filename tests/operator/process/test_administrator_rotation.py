"""Tests for rotating the servers' administrators, with a real API server and real servers."""

import asyncio
import base64
import json
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import Any

import aio_pika
import httpx
import pytest
from pymongo import AsyncMongoClient
from pymongo.errors import OperationFailure

from client import eventually
from cluster.apiserver import TOKEN
from cluster.installation import Installation
from eventonight_operator.controller.installation import Installation as Systems
from eventonight_operator.engine.annotations import ROTATION_RESULT
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.kube.access import from_kubeconfig
from eventonight_operator.kube.client import MANAGER, Kube
from eventonight_operator.kube.server_secrets import LABELS
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec import decode
from eventonight_operator.systems.credentials import Credentials
from eventonight_operator.systems.server_administrators import KIND

pytestmark = pytest.mark.apiserver

MONGODB, RABBITMQ, KEYCLOAK = SECRETS = ("mongodb-admin", "rabbitmq-admin", "keycloak-admin")
LEAKED = "the-leaked-password"
NEW = "the-new-password"


class Administrators:
    """An account of the test's own on each shared server."""

    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.username = f"admin-{installation.unique_name}"
        self.ports = installation.servers.setup.paths.ports

    async def set_passwords(self, password: str) -> None:
        """Create the accounts, or change their password."""
        await self.remove()
        servers = self.installation.servers
        async with AsyncMongoClient[dict[str, Any]](await servers.mongodb()) as client:
            await client.admin.command("createUser", self.username, pwd=password, roles=["root"])
        async with await servers.rabbitmq() as broker:
            user = {"password": password, "tags": "administrator"}
            (await broker.put(f"users/{self.username}", json=user)).raise_for_status()
            rights = dict.fromkeys(("configure", "write", "read"), ".*")
            await broker.put(f"permissions/%2F/{self.username}", json=rights)
        async with self.installation.keycloak() as keycloak:
            login = {"type": "password", "value": password}
            account = {"username": self.username, "enabled": True, "credentials": [login]}
            created = await keycloak.post("/admin/realms/master/users", json=account)
            role = (await keycloak.get("/admin/realms/master/roles/admin")).json()
            await keycloak.post(f"{created.headers['Location']}/role-mappings/realm", json=[role])

    async def remove(self) -> None:
        servers = self.installation.servers
        async with AsyncMongoClient[dict[str, Any]](await servers.mongodb()) as client:
            if (await client.admin.command("usersInfo", self.username))["users"]:
                await client.admin.command("dropUser", self.username)
        async with await servers.rabbitmq() as broker:
            await broker.delete(f"users/{self.username}")
        async with self.installation.keycloak() as keycloak:
            path = "/admin/realms/master/users"
            for user in (await keycloak.get(path, params={"username": self.username})).json():
                await keycloak.delete(f"{path}/{user['id']}")

    async def create_secrets(self, data: Mapping[str, str], *, generated: bool) -> None:
        """Create the Secrets with the Job's labels, either as the Job or as a user."""
        for name in SECRETS:
            await self.installation.delete("secrets", name)
            response = await self.installation.http.post(
                self.installation.path("secrets"),
                params={"fieldManager": MANAGER if generated else "kubectl"},
                json={
                    "metadata": {"name": name, "labels": LABELS},
                    "stringData": {"username": self.username, **data},
                },
            )
            response.raise_for_status()

    @asynccontextmanager
    async def credentials(self) -> AsyncIterator[Credentials]:
        """Yield the system that rotates, as a newly started operator builds it."""
        installation = self.installation
        name = f"kubeconfig-{installation.unique_name}"
        kubeconfig = installation.api.kubeconfig_of(TOKEN, name, installation.namespace)
        async with Kube(await from_kubeconfig(str(kubeconfig))) as kube:
            yield Systems(decode(installation.document), kube).credentials

    async def secret(self, name: str) -> dict[str, str]:
        secret = await self.installation.get("secrets", name) or {}
        return {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}

    def mongodb(self, password: str) -> AsyncMongoClient[dict[str, Any]]:
        host = f"127.0.0.1:{self.ports['mongod']}"
        return AsyncMongoClient(
            host, username=self.username, password=password, directConnection=True
        )

    async def token(self, **form: str) -> httpx.Response:
        realm = f"http://127.0.0.1:{self.ports['keycloak']}/realms/master"
        async with httpx.AsyncClient(timeout=30) as http:
            url = f"{realm}/protocol/openid-connect/token"
            return await http.post(url, data={"client_id": "admin-cli", **form})

    async def accepts(self, name: str, password: str) -> bool:
        if name == KEYCLOAK:
            login = {"username": self.username, "password": password}
            return (await self.token(grant_type="password", **login)).is_success
        if name == RABBITMQ:
            async with await self.installation.servers.rabbitmq() as broker:
                return (await broker.get("users", auth=(self.username, password))).is_success
        async with self.mongodb(password) as client:
            try:
                await client.admin.command("usersInfo", 1)
            except OperationFailure:
                return False
        return True


@pytest.fixture
async def administrators(installation: Installation) -> AsyncIterator[Administrators]:
    keyfile = installation.servers.setup.paths.secret("mongodb-keyfile")
    await installation.secret("mongodb-keyfile", dict(keyfile))
    spec = installation.document["spec"]
    spec["mongodb"]["replicaSets"][0]["keyfileSecretRef"] = {"name": "mongodb-keyfile"}
    administrators = Administrators(installation)
    await administrators.set_passwords(LEAKED)
    yield administrators
    await administrators.remove()


async def run_pass(credentials: Credentials) -> Outcome:
    context = ReconcileContext(InMemoryInventory(), Ownership("default/test"))
    return await attempt(credentials, context, skip=lambda action: action.kind != KIND)


async def test_rotation_ends_passwords_and_sessions(administrators: Administrators) -> None:
    await administrators.create_secrets({"password": LEAKED}, generated=True)
    login = {"username": administrators.username, "password": LEAKED}
    sessions = [
        (await administrators.token(grant_type="password", scope=scope, **login)).json()
        for scope in ("openid", "offline_access")
    ]
    url = f"amqp://{administrators.username}:{LEAKED}@127.0.0.1:{administrators.ports['rabbitmq']}"
    async with (
        administrators.credentials() as credentials,
        administrators.mongodb(LEAKED) as mongodb,
        await aio_pika.connect(url) as amqp,
    ):
        closed = asyncio.Event()
        amqp.close_callbacks.add(lambda *_: closed.set())
        await mongodb.admin.command("usersInfo", 1)
        # Keycloak revokes only the tokens of earlier seconds.
        await asyncio.sleep(1)

        rotation = await credentials.rotate("administrators")
        outcome = await run_pass(credentials)

        assert {*rotation.new} == {action.name for action in outcome.done} == {*SECRETS}, outcome
        await asyncio.wait_for(closed.wait(), 30)
        with pytest.raises(OperationFailure):
            await mongodb.admin.command("usersInfo", 1)
    for session in sessions:
        refresh = {"grant_type": "refresh_token", "refresh_token": session["refresh_token"]}
        assert not (await administrators.token(**refresh)).is_success
    for name in SECRETS:
        secret = await administrators.secret(name)
        assert secret.keys() == {"username", "password"}
        assert await administrators.accepts(name, secret["password"]), name
        assert not await administrators.accepts(name, LEAKED), name


async def test_rotation_interrupted_after_changing_servers_is_completed(
    administrators: Administrators,
) -> None:
    await administrators.set_passwords(NEW)
    data = {"password": NEW, "previousPassword": LEAKED}
    await administrators.create_secrets(data, generated=True)
    async with administrators.credentials() as credentials:
        await run_pass(credentials)
    for name in SECRETS:
        assert "previousPassword" not in await administrators.secret(name)
        assert await administrators.accepts(name, NEW), name


async def test_provided_secret_is_applied_but_never_written(administrators: Administrators) -> None:
    await administrators.create_secrets({"password": LEAKED}, generated=False)
    async with administrators.credentials() as credentials:
        rotation = await credentials.rotate("administrators")
    assert (rotation.new, len(rotation.skipped)) == ([], len(SECRETS))
    data = {"password": NEW, "previousPassword": LEAKED}
    await administrators.create_secrets(data, generated=False)
    async with administrators.credentials() as credentials:
        assert len((await run_pass(credentials)).done) == len(SECRETS)
    for name in SECRETS:
        assert await administrators.accepts(name, NEW), name
        assert data.items() <= (await administrators.secret(name)).items()


async def test_unreachable_server_keeps_its_previous_password_and_delays_no_other(
    installation: Installation, administrators: Administrators
) -> None:
    installation.document["spec"]["messaging"]["connection"]["managementURL"] = "http://127.0.0.1:1"
    await administrators.create_secrets({"password": LEAKED}, generated=True)
    async with administrators.credentials() as credentials:
        await credentials.rotate("administrators")
    async with administrators.credentials() as credentials:
        assert (await run_pass(credentials)).reason == "BrokerUnreachable"
        assert not await administrators.accepts(KEYCLOAK, LEAKED)
        rotation = await credentials.rotate("administrators")
    assert rotation.skipped == [f"secret {RABBITMQ} is still being rotated"]
    assert (await administrators.secret(RABBITMQ))["previousPassword"] == LEAKED


async def test_operator_rotates_administrators_without_reporting_drift(
    installation: Installation, administrators: Administrators
) -> None:
    await installation.secret("mail", {"username": "mailer", "password": "of-the-mailer"})
    spec = installation.document["spec"]
    spec["identity"]["realm"]["mail"] |= {"encryption": "TLS", "secretRef": {"name": "mail"}}
    spec["reconciliation"] = {"driftPolicy": "Report", "interval": "300s"}
    await administrators.create_secrets({"password": LEAKED}, generated=True)
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("Ready", "True")
    await installation.annotate(rotate="administrators")

    async def result() -> str:
        annotations = (await installation.resource())["metadata"]["annotations"]
        return str(annotations.get(ROTATION_RESULT, ""))

    assert set(json.loads(await eventually(result, seconds=60))["new"]) == set(SECRETS)
    await installation.wait_for_condition("Ready", "True")
    for name in SECRETS:
        assert not await administrators.accepts(name, LEAKED), name
    assert (await installation.resource())["status"]["drift"]["objects"] == []
