"""Tests for deletion and adoption against a real API server and real backends."""

import asyncio
import signal
import time

import pytest

from client import eventually
from cluster.installation import NAME, PROVIDED_SECRETS, Installation, TcpProxy
from eventonight_operator.systems.rabbitmq import owner_markers

pytestmark = pytest.mark.apiserver


async def start_installation(installation: Installation) -> None:
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("Ready", "True")


async def wait_until_deleted(installation: Installation, seconds: float) -> float:
    """Wait until the resource is gone, and return how long that took."""
    started = time.monotonic()

    async def check() -> bool:
        return await installation.get("eventonights", NAME) is None

    await eventually(check, seconds=seconds)
    return time.monotonic() - started


async def vhosts(installation: Installation) -> list[str]:
    async with await installation.servers.rabbitmq() as broker:
        return [vhost["name"] for vhost in (await broker.get("vhosts")).json()]


async def realm_status(installation: Installation) -> int:
    async with installation.keycloak() as realms:
        return (await realms.get(f"/admin/realms/{installation.unique_name}")).status_code


async def test_recreated_resource_adopts_retained_objects(installation: Installation) -> None:
    installation.document["spec"]["deletionPolicy"] = "Retain"
    await start_installation(installation)
    resource = await installation.resource()
    assert "finalizers" not in resource["metadata"]
    await installation.delete("eventonights", NAME)
    await wait_until_deleted(installation, 10)
    assert installation.unique_name in await vhosts(installation)
    assert await realm_status(installation) == 200
    await installation.wait_for_event("Retained")
    await installation.create()
    await installation.wait_for_condition("Ready", "True")
    await installation.wait_for_event("Adopted")


async def test_delete_policy_removes_managed_objects_even_when_paused(
    installation: Installation,
) -> None:
    await start_installation(installation)
    await installation.annotate(paused="true")
    await installation.wait_for_condition("Paused", "True")
    await installation.delete("eventonights", NAME)
    assert await wait_until_deleted(installation, 60) < 60
    assert installation.unique_name not in await vhosts(installation)
    assert await realm_status(installation) == 404
    assert await installation.items("deployments") == []
    remaining = {secret["metadata"]["name"] for secret in await installation.items("secrets")}
    assert remaining == set(PROVIDED_SECRETS)
    async with await installation.servers.rabbitmq() as broker:
        users = {user["name"] for user in (await broker.get("users")).json()}
    assert f"{installation.unique_name}-users" not in users


async def test_realm_with_adopted_role_is_retained_and_reported(
    installation: Installation,
) -> None:
    await start_installation(installation)
    role = {"name": "theirs"}
    async with installation.keycloak() as realms:
        (
            await realms.post(f"/admin/realms/{installation.unique_name}/roles", json=role)
        ).raise_for_status()
    roles = [*installation.document["spec"]["identity"]["roles"], role["name"]]
    await installation.edit({"identity": {"roles": roles}})
    await installation.wait_for_event("Adopted")
    await installation.delete("eventonights", NAME)
    await wait_until_deleted(installation, 60)
    assert await realm_status(installation) == 200
    await installation.wait_for_event("Retained")


async def test_deletion_policy_can_be_overridden_per_system(installation: Installation) -> None:
    spec = installation.document["spec"]
    spec["deletionPolicy"] = "Retain"
    spec["identity"]["deletionPolicy"] = "Delete"
    await start_installation(installation)
    await installation.delete("eventonights", NAME)
    await wait_until_deleted(installation, 60)
    assert installation.unique_name in await vhosts(installation)
    assert await realm_status(installation) == 404
    remaining = {secret["metadata"]["name"] for secret in await installation.items("secrets")}
    assert "users-rabbitmq" in remaining
    assert "users-client" not in remaining


async def test_non_empty_queue_blocks_deletion_until_allowed(
    installation: Installation,
) -> None:
    await start_installation(installation)
    vhost = installation.unique_name
    async with await installation.servers.rabbitmq() as broker:
        await installation.publish(broker)
        await installation.delete("eventonights", NAME)
        await installation.wait_for_condition("DeletionBlocked", "True", "QueueNotEmpty")
        await asyncio.sleep(5)
        queue = (await broker.get(f"queues/{vhost}/users_queue")).json()
        assert queue["messages"] == 1
    await installation.wait_for_event("QueueNotEmpty")
    await installation.edit({"unsafe": {"allowNonEmptyQueueDeletion": True}})
    await wait_until_deleted(installation, 60)
    assert vhost not in await vhosts(installation)


async def test_deletion_resumes_after_operator_restart(installation: Installation) -> None:
    await start_installation(installation)
    installation.operators[0].stop(signal.SIGKILL)
    await installation.delete("eventonights", NAME)
    installation.operator()
    await wait_until_deleted(installation, 90)
    assert installation.unique_name not in await vhosts(installation)
    assert await realm_status(installation) == 404


async def test_deletion_orphans_objects_on_unreachable_backends(installation: Installation) -> None:
    ports = installation.servers.setup.paths.ports
    spec = installation.document["spec"]
    proxies = [TcpProxy(ports["keycloak"]), TcpProxy(ports["rabbitmq_management"])]
    for proxy in proxies:
        await proxy.open()
    spec["identity"]["keycloak"]["url"] = f"http://127.0.0.1:{proxies[0].port}"
    spec["messaging"]["connection"]["managementURL"] = f"http://127.0.0.1:{proxies[1].port}"
    await start_installation(installation)
    for proxy in proxies:
        await proxy.block()
    await installation.delete("eventonights", NAME)
    assert 90 < await wait_until_deleted(installation, 150) < 150
    events = await installation.items("events")
    notes = " ".join(event["note"] for event in events if event["reason"] == "Orphaned")
    assert f"rabbitmq/vhost/{installation.unique_name}" in notes
    assert f"keycloak/realm/{installation.unique_name}" in notes
    for proxy in proxies:
        await proxy.close()


async def test_operator_removes_finalizer_when_namespace_terminates(
    installation: Installation,
) -> None:
    """No namespace controller is running, so the test sends SIGTERM to the operator itself."""
    proxy = TcpProxy(installation.servers.setup.paths.ports["keycloak"])
    await proxy.open()
    installation.document["spec"]["identity"]["keycloak"]["url"] = f"http://127.0.0.1:{proxy.port}"
    await start_installation(installation)
    await proxy.block()
    await installation.delete_namespace()
    assert installation.operators[0].stop() == 0
    assert "finalizers" not in (await installation.resource())["metadata"]
    await proxy.close()


async def test_differing_realm_is_adopted_only_with_policy_always(
    installation: Installation,
) -> None:
    async with installation.keycloak() as realms:
        body = {"realm": installation.unique_name, "enabled": True, "accessTokenLifespan": 77}
        (await realms.post("/admin/realms", json=body)).raise_for_status()
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("IdentityReady", "False", "AdoptionConflict")
    await installation.wait_for_condition("MessagingReady", "True")
    conditions = (await installation.resource())["status"]["conditions"]
    (message,) = [
        condition["message"] for condition in conditions if condition["type"] == "IdentityReady"
    ]
    assert "accessTokenLifespan: 77 -> 3600" in message
    async with installation.keycloak() as realms:
        realm = (await realms.get(f"/admin/realms/{installation.unique_name}")).json()
        assert realm["accessTokenLifespan"] == 77
        await installation.edit({"reconciliation": {"adoptionPolicy": "Always"}})
        await installation.wait_for_condition("Ready", "True")
    async with installation.keycloak() as realms:
        realm = (await realms.get(f"/admin/realms/{installation.unique_name}")).json()
        assert realm["accessTokenLifespan"] == 3600
    await installation.wait_for_event("Adopted")


async def test_unowned_deployment_is_not_modified(installation: Installation) -> None:
    foreign = {
        "metadata": {"name": "users"},
        "spec": {
            "selector": {"matchLabels": {"app": "theirs"}},
            "template": {
                "metadata": {"labels": {"app": "theirs"}},
                "spec": {"containers": [{"name": "theirs", "image": "theirs"}]},
            },
        },
    }
    response = await installation.http.post(installation.path("deployments"), json=foreign)
    assert response.is_success, response.text
    await installation.create()
    installation.operator()
    await installation.wait_for_condition("ServicesAvailable", "False", "AdoptionConflict")
    deployment = await installation.get("deployments", "users")
    assert deployment is not None
    assert deployment["spec"]["template"]["spec"]["containers"][0]["image"] == "theirs"


@pytest.mark.parametrize("is_ours", [True, False])
async def test_vhost_at_new_broker_url_is_deleted_only_with_owner_marker(
    installation: Installation, *, is_ours: bool
) -> None:
    await start_installation(installation)
    installation.operators[0].stop(signal.SIGTERM)
    vhost = installation.unique_name
    if not is_ours:  # Simulate a different broker that has a vhost of the same name.
        async with await installation.servers.rabbitmq() as broker:
            (await broker.delete(owner_markers.path(f"vhost/{vhost}"))).raise_for_status()
    url = installation.document["spec"]["messaging"]["connection"]["managementURL"]
    other = {"managementURL": url.replace("127.0.0.1", "localhost")}
    await installation.edit({"messaging": {"connection": other}})
    installation.operator()

    async def has_arrived() -> bool:
        status = (await installation.resource())["status"]
        is_checked = any("localhost" in server for server in status["servers"])
        return is_checked and f"rabbitmq/vhost/{vhost}" in status["inventory"]

    await eventually(has_arrived, seconds=60)
    await installation.delete("eventonights", NAME)
    await wait_until_deleted(installation, 60)
    assert (vhost not in await vhosts(installation)) is is_ours
