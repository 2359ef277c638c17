"""Tests for the operator process against a real API server, MongoDB, RabbitMQ and Keycloak."""

import asyncio
import time
from typing import Any

import httpx
import pytest

from client import eventually
from cluster.installation import NAME, Installation, Operator, TcpProxy
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.apiserver
WRITES = "eventonight_operator_external_writes_total"
PASSES = "eventonight_operator_reconcile_total"
CORRECTIONS = "eventonight_operator_drift_corrections_total"


async def start_installation(installation: Installation, **spec: Any) -> Operator:
    installation.document["spec"] |= spec
    await installation.create()
    operator = installation.operator()
    await installation.wait_for_condition("Ready", "True")
    return operator


QUEUES = ("queue_created", "queue_declared", "queue_deleted")
ADMINISTRATION = (
    *("createUser", "updateUser", "grantRolesToUser", "revokeRolesFromUser", "dropUser"),
    *("replSetInitiate", "replSetReconfig"),
)


async def changes_counted(installation: Installation) -> dict[str, Any]:
    """Return the change counters and definitions that the backend servers themselves report."""
    servers = installation.servers
    realm = f"/admin/realms/{installation.unique_name}"
    async with await servers.rabbitmq() as broker:
        churn = (await broker.get("overview")).json()["churn_rates"]
        definitions = (await broker.get("definitions")).json()
    store = Mongo(f"{await servers.mongodb()}/admin?authSource=admin", service="test")
    commands = (await store.database.command("serverStatus"))["metrics"]["commands"]
    await store.close()
    async with installation.keycloak() as keycloak:
        admin_events = (await keycloak.get(f"{realm}/admin-events")).json()
    return {
        "broker": {name: churn.get(name, 0) for name in QUEUES},
        "definitions": definitions,
        "mongodb": {name: commands[name]["total"] for name in ADMINISTRATION},
        "keycloak": admin_events,
    }


async def changes_settled(installation: Installation) -> dict[str, Any] | None:
    """Return the change counters if they are stable. RabbitMQ statistics lag by up to 5 s."""
    counted = await changes_counted(installation)
    await asyncio.sleep(6)
    return counted if await changes_counted(installation) == counted else None


@pytest.mark.parametrize("seconds", [15, pytest.param(600, marks=pytest.mark.long)])
async def test_operator_provisions_everything_then_stops_writing(
    installation: Installation, seconds: int
) -> None:
    operator = await start_installation(installation)
    resource = await installation.resource()
    assert resource["status"]["observedGeneration"] == resource["metadata"]["generation"]
    declared = installation.document["spec"]
    services = len(declared["services"])
    queues = declared["messaging"]["queues"]
    # Each queue also has a dead letter queue.
    count = sum(queue["partitions"] + 1 for queue in queues)
    assert resource["status"]["summary"] == {
        "services": f"{services}/{services}",
        "queues": f"{count}/{count}",
        "realm": installation.unique_name,
        "mongo": "1/1",
    }
    realm = f"/admin/realms/{installation.unique_name}"
    async with installation.keycloak() as keycloak:
        response = await keycloak.put(f"{realm}/events/config", json={"adminEventsEnabled": True})
        response.raise_for_status()
    counted = await eventually(lambda: changes_settled(installation), seconds=40)
    before = len(list(installation.api.writes()))
    # The status can still change between Ready and the first quiet pass.
    resource = await installation.resource()
    written = await operator.metric(WRITES)
    passes = await operator.metric(PASSES)
    await asyncio.sleep(seconds)
    assert await operator.metric(PASSES) > passes + 10
    assert await changes_counted(installation) == counted
    assert await operator.metric(WRITES) == written
    assert installation.writes(before) == []
    assert (await installation.resource())["metadata"] == resource["metadata"]
    # Confirm that Keycloak's admin events would have recorded a change.
    async with installation.keycloak() as keycloak:
        (await keycloak.put(realm, json={"displayName": "Another"})).raise_for_status()
    assert (await changes_counted(installation))["keycloak"] != counted["keycloak"]


CHILDREN = ["deployments", "services", "poddisruptionbudgets"]


async def test_kubernetes_drift_is_repaired_immediately(installation: Installation) -> None:
    services = [
        {key: item for key, item in service.items() if key != "replicas"}
        for service in installation.document["spec"]["services"]
    ]
    await start_installation(
        installation,
        services=services,
        defaults={"image": "eventonight:test", "replicas": 2},
        reconciliation={"interval": "300s"},
    )
    owner = (await installation.resource())["metadata"]["uid"]
    for plural in CHILDREN:
        old = await installation.get(plural, "users")
        assert old is not None
        started = time.monotonic()
        await installation.delete(plural, "users")

        async def is_recreated(plural: str = plural, old: Any = old) -> bool:
            current = await installation.get(plural, "users")
            return current is not None and current["metadata"]["uid"] != old["metadata"]["uid"]

        await eventually(is_recreated, seconds=10)
        assert time.monotonic() - started < 10
        current = await installation.get(plural, "users")
        assert current is not None
        assert current["metadata"]["ownerReferences"][0]["uid"] == owner
    await installation.patch("deployments", "events", {"spec": {"replicas": 7}})

    async def undone() -> bool:
        current = await installation.get("deployments", "events")
        return current is not None and current["spec"]["replicas"] == 2

    await eventually(undone, seconds=10)
    await installation.wait_for_event("DriftCorrected")


async def test_scale_subresource_skips_services_with_explicit_replicas(
    installation: Installation,
) -> None:
    services = installation.document["spec"]["services"]
    del services[0]["replicas"]
    await start_installation(installation)
    before = {
        deployment["metadata"]["name"]: deployment
        for deployment in await installation.items("deployments")
    }
    await installation.patch("eventonights", NAME, {"spec": {"replicas": 4}}, "scale")
    await installation.wait_for_condition("Ready", "True")
    after = {
        deployment["metadata"]["name"]: deployment
        for deployment in await installation.items("deployments")
    }
    assert after["users"]["spec"]["replicas"] == 4
    for name in ("events", "media"):
        assert after[name]["metadata"]["generation"] == before[name]["metadata"]["generation"]
    status = (await installation.resource())["status"]
    assert {"name": "users", "ready": 4, "wanted": 4} in status["services"]


async def test_operator_leaves_replica_count_to_autoscaler(installation: Installation) -> None:
    services = installation.document["spec"]["services"]
    services[0]["replicas"] = 3
    await start_installation(installation)
    scaled = {"name": "users", "port": services[0]["port"]}
    scaled["autoscaling"] = {"minReplicas": 2, "maxReplicas": 6}
    await installation.edit({"services": [scaled, *services[1:]]})
    await installation.wait_for_condition("Ready", "True")
    deployment = await installation.get("deployments", "users")
    assert deployment is not None
    # The count must survive the handover. Simply dropping the field would reset it to 1.
    assert deployment["spec"]["replicas"] == 3
    await installation.patch("deployments", "users", {"spec": {"replicas": 5}}, "scale")
    await asyncio.sleep(8)
    deployment = await installation.get("deployments", "users")
    assert deployment is not None
    assert deployment["spec"]["replicas"] == 5
    owners = [
        entry["manager"]
        for entry in deployment["metadata"]["managedFields"]
        if "f:replicas" in entry["fieldsV1"].get("f:spec", {})
    ]
    assert "eventonight-operator" not in owners
    scaler = await installation.get("horizontalpodautoscalers", "users")
    assert scaler is not None
    assert scaler["spec"]["maxReplicas"] == 6
    await installation.edit({"services": services})
    await installation.wait_for_condition("Ready", "True")
    assert await installation.get("horizontalpodautoscalers", "users") is None
    deployment = await installation.get("deployments", "users")
    assert deployment is not None
    assert deployment["spec"]["replicas"] == 3


async def test_broker_and_realm_drift_is_repaired_and_reported(installation: Installation) -> None:
    operator = await start_installation(installation)
    vhost = installation.unique_name
    user = f"{installation.unique_name}-media"
    async with await installation.servers.rabbitmq() as broker, installation.keycloak() as realms:
        base = f"/admin/realms/{installation.unique_name}"
        person = {"username": "kept", "enabled": True, "email": "kept@example.com"}
        (await realms.post(f"{base}/users", json=person)).raise_for_status()
        (user_before,) = (await realms.get(f"{base}/users?username=kept")).json()
        (client,) = (await realms.get(f"{base}/clients?clientId=users-service")).json()
        await broker.delete(f"queues/{vhost}/users_queue")
        everything = {"configure": ".*", "write": ".*", "read": ".*"}
        await broker.put(f"permissions/{vhost}/{user}", json=everything)
        await broker.delete(f"policies/{vhost}/media_queue")
        await realms.put(
            f"{base}/clients/{client['id']}", json={"clientId": "users-service", "enabled": False}
        )
        await realms.delete(f"{base}/roles/member")

        async def repaired() -> bool:
            queue = await broker.get(f"queues/{vhost}/users_queue")
            rights = (await broker.get(f"permissions/{vhost}/{user}")).json()
            policy = await broker.get(f"policies/{vhost}/media_queue")
            role = await realms.get(f"{base}/roles/member")
            (current_client,) = (await realms.get(f"{base}/clients?clientId=users-service")).json()
            return (
                queue.is_success
                and queue.json()["arguments"]["x-queue-type"] == "quorum"
                and rights["configure"] == "^$"
                and policy.is_success
                and role.is_success
                and bool(current_client["enabled"])
            )

        await eventually(repaired, seconds=60)
        (user_after,) = (await realms.get(f"{base}/users?username=kept")).json()
        assert user_after["id"] == user_before["id"]
        (after,) = (await realms.get(f"{base}/clients?clientId=users-service")).json()
        assert (after["id"], after["secret"]) == (client["id"], client["secret"])

    async def is_reported() -> bool:
        drift = (await installation.resource())["status"]["drift"]
        both = {"queue/users_queue", "role/member"} <= set(drift["objects"])
        return both and bool(drift["corrections"] == await operator.metric(CORRECTIONS) >= 5)

    # Repairs are reported at the end of each system's reconcile pass.
    await eventually(is_reported)
    await installation.wait_for_condition("Ready", "True")
    await installation.wait_for_event("DriftCorrected")


async def test_changing_delivery_limit_preserves_queued_messages(
    installation: Installation,
) -> None:
    await start_installation(installation)
    vhost = installation.unique_name
    async with await installation.servers.rabbitmq() as broker:
        for _ in range(50):
            await installation.publish(broker)
        queues = installation.document["spec"]["messaging"]["queues"]
        desired = [{**queue, "deliveryLimit": 50} for queue in queues]
        await installation.edit({"messaging": {"queues": desired}})
        await installation.wait_for_condition("Ready", "True")
        policy = (await broker.get(f"policies/{vhost}/users_queue")).json()
        assert policy["definition"]["delivery-limit"] == 50

        async def counted() -> bool:
            queue = (await broker.get(f"queues/{vhost}/users_queue")).json()
            return bool(queue.get("messages") == 50)

        await eventually(counted)


async def test_paused_installation_repairs_drift_only_after_resume(
    installation: Installation,
) -> None:
    await start_installation(installation)
    await installation.annotate(paused="true")
    await installation.wait_for_condition("Paused", "True", "ReconcilePaused")
    assert await installation.condition("Ready") == ("Unknown", "ReconcilePaused")
    async with await installation.servers.rabbitmq() as broker:
        path = f"queues/{installation.unique_name}/media_queue"
        await broker.delete(path)
        await installation.delete("deployments", "media")
        await asyncio.sleep(8)
        assert (await broker.get(path)).status_code == 404
        assert await installation.get("deployments", "media") is None
        await installation.annotate(paused=None)
        await installation.wait_for_condition("Ready", "True")
        assert (await broker.get(path)).is_success
    assert await installation.condition("Paused") == ("False", "AllReady")


async def test_drift_policy_report_does_not_repair_drift(installation: Installation) -> None:
    await start_installation(
        installation, reconciliation={"interval": "2s", "driftPolicy": "Report"}
    )
    async with await installation.servers.rabbitmq() as broker:
        path = f"queues/{installation.unique_name}/media_queue"
        await broker.delete(path)
        await installation.wait_for_condition("DriftDetected", "True")
        await asyncio.sleep(4)
        assert (await broker.get(path)).status_code == 404
        assert (await installation.condition("MessagingReady"))[0] == "False"
        drift = (await installation.resource())["status"]["drift"]
        assert "queue/media_queue" in drift["objects"]
        assert drift["corrections"] == 0
        # Spec changes are not drift, so they are still applied.
        queues = installation.document["spec"]["messaging"]["queues"]
        desired = [{**queue, "deliveryLimit": 50} for queue in queues]
        await installation.edit({"messaging": {"queues": desired}})
        await installation.wait_for_condition("Ready", "True")
        assert (await broker.get(path)).is_success


async def test_keycloak_outage_backs_off_and_does_not_block_other_systems(
    installation: Installation,
) -> None:
    proxy = TcpProxy(installation.servers.setup.paths.ports["keycloak"])
    await proxy.open()
    spec = installation.document["spec"]
    spec["identity"]["keycloak"]["url"] = f"http://127.0.0.1:{proxy.port}"
    operator = await start_installation(installation)
    await proxy.block()
    blocked_at = time.monotonic()
    await installation.wait_for_condition(
        "IdentityReady", "False", "KeycloakUnreachable", seconds=30
    )
    await installation.wait_for_condition("Degraded", "True", "KeycloakUnreachable")
    assert (await installation.resource())["status"]["summary"]["realm"] == "unknown"
    spec["services"][0]["replicas"] = 4
    await installation.edit({"services": spec["services"]})

    async def scaled() -> bool:
        deployment = await installation.get("deployments", "users")
        return deployment is not None and deployment["spec"]["replicas"] == 4

    await eventually(scaled, seconds=10)
    async with await installation.servers.rabbitmq() as broker:
        path = f"queues/{installation.unique_name}/media_queue"
        await broker.delete(path)

        async def is_recreated() -> bool:
            return bool((await broker.get(path)).is_success)

        await eventually(is_recreated, seconds=30)
    await asyncio.sleep(max(0.0, 45 - (time.monotonic() - blocked_at)))
    # Expect one request for the edit, then retries 2, 4, 8, 16 and 32 seconds apart.
    assert proxy.rejected_connections <= 10
    await proxy.reopen()
    await installation.wait_for_condition("Ready", "True", seconds=90)
    await proxy.close()
    assert operator.process.poll() is None
    await installation.wait_for_event("KeycloakUnreachable")


async def test_operator_restart_preserves_condition_timestamps(installation: Installation) -> None:
    operator = await start_installation(installation)
    before = (await installation.resource())["status"]
    operator.stop()
    second = installation.operator()

    async def has_reconciled() -> bool:
        try:
            return await second.metric(PASSES) >= 10
        except httpx.HTTPError:
            return False

    await eventually(has_reconciled, seconds=60)
    assert (await installation.resource())["status"] == before
