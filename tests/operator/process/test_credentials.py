"""Tests for credential sync and rotation against a real API server and real backends."""

import base64
from functools import partial
from typing import Any

import aio_pika
import pytest
from pymongo import AsyncMongoClient
from pymongo.errors import OperationFailure

from client import eventually
from cluster.installation import Installation

pytestmark = pytest.mark.apiserver
CHECKSUM = "eventonight.io/credentials"


async def start_installation(installation: Installation) -> None:
    installation.document["spec"]["reconciliation"] = {"interval": "300s"}
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("Ready", "True")


async def values(installation: Installation, name: str) -> dict[str, str]:
    secret = await installation.get("secrets", name)
    assert secret is not None
    return {key: base64.b64decode(item).decode() for key, item in secret["data"].items()}


async def broker_accepts(installation: Installation, credentials: dict[str, str]) -> bool:
    port = installation.servers.setup.paths.ports["rabbitmq"]
    login = f"{credentials['username']}:{credentials['password']}"
    try:
        async with await aio_pika.connect(
            f"amqp://{login}@127.0.0.1:{port}/{installation.unique_name}", timeout=10
        ):
            return True
    except aio_pika.exceptions.AMQPError:
        return False


async def database_accepts(installation: Installation, credentials: dict[str, str]) -> bool:
    port = installation.servers.setup.paths.ports["mongod"]
    client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
        f"127.0.0.1:{port}",
        username=credentials["username"],
        password=credentials["password"],
        authSource=f"{installation.unique_name}_users_db",
        directConnection=True,
    )
    async with client:
        try:
            await client[f"{installation.unique_name}_users_db"].command("connectionStatus")
        except OperationFailure:
            return False
    return True


async def credentials_checksum(installation: Installation, name: str) -> str:
    deployment = await installation.get("deployments", name)
    assert deployment is not None
    return str(deployment["spec"]["template"]["metadata"]["annotations"][CHECKSUM])


async def test_edited_secret_updates_broker_and_restarts_pods(installation: Installation) -> None:
    await start_installation(installation)
    old = await values(installation, "users-rabbitmq")
    checksums = {
        name: await credentials_checksum(installation, name) for name in ("users", "events")
    }
    assert await broker_accepts(installation, old)
    await installation.patch(
        "secrets", "users-rabbitmq", {"stringData": {"password": "another-one"}}
    )
    new = {**old, "password": "another-one"}
    await eventually(lambda: broker_accepts(installation, new), seconds=60)
    assert not await broker_accepts(installation, old)

    async def rolled() -> bool:
        return await credentials_checksum(installation, "users") != checksums["users"]

    await eventually(rolled, seconds=60)
    assert await credentials_checksum(installation, "events") == checksums["events"]
    await installation.wait_for_condition("Ready", "True")
    # Applying a changed Secret does not count as drift.
    assert (await installation.resource())["status"]["drift"]["corrections"] == 0


async def test_deleted_secret_is_recreated_with_working_password(
    installation: Installation,
) -> None:
    await start_installation(installation)
    old = await values(installation, "users-mongodb")
    assert await database_accepts(installation, old)
    await installation.delete("secrets", "users-mongodb")

    async def is_recreated() -> bool:
        secret = await installation.get("secrets", "users-mongodb")
        return secret is not None

    await eventually(is_recreated, seconds=30)
    new = await values(installation, "users-mongodb")
    assert new["password"] != old["password"]
    await eventually(lambda: database_accepts(installation, new), seconds=60)
    assert not await database_accepts(installation, old)


async def realm_accepts(installation: Installation, credentials: dict[str, str]) -> bool:
    form = {"grant_type": "client_credentials", "client_id": credentials["clientId"]}
    async with installation.keycloak() as http:
        path = f"/realms/{installation.unique_name}/protocol/openid-connect/token"
        response = await http.post(
            path, data={**form, "client_secret": credentials["clientSecret"]}
        )
    return response.is_success


async def add_pod(installation: Installation, service: str) -> None:
    """Create a pod from the current template of the service's Deployment."""
    deployment = await installation.get("deployments", service)
    assert deployment is not None
    template = deployment["spec"]["template"]
    container = {"name": service, "image": "eventonight:test"}
    # The operator counts only pods owned by a ReplicaSet of the Deployment.
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{service}-1", "uid": "1"}
    metadata = template["metadata"]
    labels = {**metadata["labels"], "pod-template-hash": "1"}
    body = {
        "metadata": {
            **metadata,
            "name": f"{service}-old",
            "labels": labels,
            "ownerReferences": [owner],
        },
        "spec": {"containers": [container], "automountServiceAccountToken": False},
    }
    response = await installation.http.post(installation.path("pods"), json=body)
    assert response.status_code == 201, response.text


ACCEPTS = {
    "users-client": realm_accepts,
    "users-rabbitmq": broker_accepts,
    "users-mongodb": database_accepts,
}


async def test_old_credentials_stay_valid_until_no_pod_uses_them(
    installation: Installation,
) -> None:
    await start_installation(installation)
    await add_pod(installation, "users")
    old = {name: await values(installation, name) for name in ACCEPTS}
    checksum = await credentials_checksum(installation, "users")
    await installation.annotate(rotate="all")

    async def rolled() -> bool:
        return await credentials_checksum(installation, "users") != checksum

    await eventually(rolled, seconds=60)
    new = {name: await values(installation, name) for name in ACCEPTS}
    for name in ("users-rabbitmq", "users-mongodb"):
        await eventually(partial(ACCEPTS[name], installation, new[name]), seconds=60)
    # A second rotation waits for the first to finish, even after a spec change.
    await installation.annotate(rotate="messaging")
    await installation.edit({"gateway": {"burst": 300}})
    await installation.wait_for_condition("IdentityReady", "False", "Progressing")
    assert await values(installation, "users-rabbitmq") == new["users-rabbitmq"]
    for name, accepts in ACCEPTS.items():
        assert await accepts(installation, old[name]), name
    accepted = await values(installation, "users-client-accepted")
    assert accepted["clientSecret"] == old["users-client"]["clientSecret"]

    await installation.delete("pods", "users-old?gracePeriodSeconds=0")

    async def rotated_again() -> bool:
        return await values(installation, "users-rabbitmq") != new["users-rabbitmq"]

    await eventually(rotated_again, seconds=60)
    await installation.wait_for_condition("IdentityReady", "True")
    for name, accepts in ACCEPTS.items():
        latest = await values(installation, name)
        await eventually(partial(accepts, installation, latest), seconds=60)
        assert not await accepts(installation, old[name]), name
    assert (await installation.resource())["status"]["drift"]["corrections"] == 0


async def test_rotation_changes_only_requested_group_and_removes_annotation(
    installation: Installation,
) -> None:
    await start_installation(installation)
    names = ("users-rabbitmq", "media-rabbitmq", "users-mongodb", "users-client")
    old = {name: await values(installation, name) for name in names}
    await installation.annotate(rotate="messaging")

    async def is_annotation_removed() -> bool:
        annotations = (await installation.resource())["metadata"].get("annotations") or {}
        return "eventonight.io/rotate" not in annotations

    await eventually(is_annotation_removed, seconds=30, every=0.02)
    await installation.wait_for_condition("Ready", "True")
    new = {name: await values(installation, name) for name in names}
    assert new["users-rabbitmq"] != old["users-rabbitmq"]
    assert new["media-rabbitmq"] != old["media-rabbitmq"]
    assert new["users-mongodb"] == old["users-mongodb"]
    assert new["users-client"] == old["users-client"]
    assert not await broker_accepts(installation, old["users-rabbitmq"])
    assert await broker_accepts(installation, new["users-rabbitmq"])
    await installation.wait_for_event("CredentialsRotated")
    await installation.annotate(rotate="everything")
    await eventually(is_annotation_removed, seconds=30)
    await installation.wait_for_event("InvalidReference")


INVALID_SECRETS = [
    ("users-rabbitmq", {"password": "trailing\n"}, "stray whitespace"),
    ("users-rabbitmq", {"password": "pass/word@"}, "letters, digits"),
    ("users-mongodb", {"username": "somebody"}, "must be users"),
    ("users-client", {"clientSecret": ""}, "clientSecret is missing"),
]


@pytest.mark.parametrize(
    ("name", "data", "expected"), INVALID_SECRETS, ids=[case[2] for case in INVALID_SECRETS]
)
async def test_invalid_secret_is_reported_and_not_modified(
    installation: Installation, name: str, data: dict[str, str], expected: str
) -> None:
    await start_installation(installation)
    await installation.patch("secrets", name, {"stringData": data})
    await installation.wait_for_condition("CredentialsSynced", "False", "SecretInvalid", seconds=30)
    conditions = (await installation.resource())["status"]["conditions"]
    (message,) = [
        condition["message"] for condition in conditions if condition["type"] == "CredentialsSynced"
    ]
    assert expected in message
    assert next(iter(data.values())) not in message or not next(iter(data.values()))
    assert data.items() <= (await values(installation, name)).items()


async def test_changed_admin_secret_is_detected_immediately(
    installation: Installation,
) -> None:
    await start_installation(installation)  # The periodic pass runs only every 300 s.
    right = await values(installation, "rabbitmq-admin")
    wrong = {"stringData": {"password": "changed-by-hand"}}
    await installation.patch("secrets", "rabbitmq-admin", wrong)
    await installation.wait_for_condition(
        "MessagingReady", "False", "BrokerUnauthorized", seconds=10
    )
    await installation.patch("secrets", "rabbitmq-admin", {"stringData": right})
    await installation.wait_for_condition("Ready", "True", seconds=10)


async def test_missing_admin_secret_is_reported(installation: Installation) -> None:
    installation.document["spec"]["reconciliation"] = {"interval": "2s"}
    await installation.delete("secrets", "rabbitmq-admin")
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("CredentialsSynced", "False", "SecretMissing")
    await installation.wait_for_condition("MessagingReady", "False", "SecretMissing")
    await installation.wait_for_condition("IdentityReady", "True")
    credentials = installation.servers.setup.paths.secrets.read("rabbitmq-admin") or {}
    await installation.secret("rabbitmq-admin", credentials)
    await installation.wait_for_condition("Ready", "True", seconds=100)
